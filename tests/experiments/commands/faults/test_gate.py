"""A gate judges every row of the table: each fault, wherever a failover leaves the masters."""

import json
import shlex
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.cli.demo import DESIGN, FIXED_DESIGN
from tests.support.parameters import seeds_by_tier

WITH_CHECK = DESIGN.replace("[shop]}}", "[shop], readiness-check: {fail-open: yes}}}")
PAIR = """\
hosts: [a, b, c, w]
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {down-after-milliseconds: 5s, processes: [a, b, c]}}
applications: {web: {instances: [w, c], stores: [shop]}}
"""
NEVER_BACK = PAIR.replace("appendonly: yes", "appendonly: yes, replica-priorities: {a: 0}")
"""After a failover to b, Sentinel has no replica that it may promote."""


def check(design: str, against: str | None = None, **options) -> sengu.Faults:
    """Run the gate on a design's text."""
    old = sengu.design(against) if against else None
    return sengu.faults(sengu.design(design), against=old, max_down="60s", workers=1, **options)


def test_a_loss_that_is_fatal_only_after_a_failover_fails(tmp_path: Path, capsys) -> None:
    """The gate would pass a design whose own verdict calls it fatal."""
    path = tmp_path / "shop.yaml"
    path.write_text(DESIGN)
    words = ["faults", str(path), "--max-down", "60s", "--no-fixes", "--workers", "1"]
    assert main([*words, "--repeat", "2"]) == 1

    printed = capsys.readouterr()
    assert "down west with b as master" in printed.err
    assert "site west is lost, with b as master" in printed.out.partition("Over 60s")[2]


def test_a_change_is_blamed_only_for_the_harm_that_it_adds() -> None:
    """The gate would blame a split brain that both designs have, and omit the new outage."""
    (reason,) = check(DESIGN, against=WITH_CHECK, trials=2).ending.why
    assert reason.startswith("service is down for more than 60s after ")
    assert "cut east-west with b as master" in reason


def test_a_change_that_prevents_the_next_failover_fails() -> None:
    """A pull request would pass although the design then survives only one failover."""
    result = check(NEVER_BACK, against=PAIR, trials=2)
    assert result.ending.why == ("service is down for more than 60s after down b with b as master",)

    (row,) = (row for row in result.rows if row["fault"] == "down b")
    assert (row["placement"], row["before_placement"]) == ("shop on b", "shop on b")
    assert row["before_down_worst_s"] < 60 < row["down_worst_s"]


def test_renamed_hosts_are_compared_after_a_failover_too() -> None:
    """A new name for the replica would hide that its failover has become impossible."""
    renamed = NEVER_BACK.replace("b,", "second,").replace("[b]", "[second]")
    (reason,) = check(renamed, against=PAIR, trials=1).ending.why
    assert reason.endswith("after down second with second as master")


def test_a_further_replica_passes() -> None:
    """The death of a new replica as master would count as a new outage."""
    slow = PAIR.replace("5s", "90s").replace("[w, c]", "[w]")
    assert check(slow.replace("[b]", "[b, c]"), against=slow, trials=2).ending.exit_code == 0


def test_the_advised_design_passes_with_a_third_site() -> None:
    """No design could pass a gate, or it would excuse a loss that needs an operator."""
    assert check(FIXED_DESIGN.replace("c: west", "c: north")).ending.why == ()
    assert check(FIXED_DESIGN).ending.why == ("service is down for more than 60s after down west",)


@pytest.mark.parametrize("seed", seeds_by_tier(range(10), merge=1, nightly=9))
def test_equal_designs_pass(seed: int) -> None:
    """A gate would fail by chance, as a row with more trials has a worse worst trial."""
    result = check(DESIGN, against=DESIGN, seed=seed)
    assert (result.ending.exit_code, result.worse, result.better) == (0, [], [])


def test_a_row_after_a_failover_is_exported_and_replayed(tmp_path: Path, capsys) -> None:
    """The frame would give the loss of west one second, and the command would replay that."""
    path = tmp_path / "shop.yaml"
    path.write_text(DESIGN)
    frame = sengu.faults(path, trials=1, workers=1).frame.set_index(["fault", "placement"])
    assert frame.index.is_unique
    assert frame.loc[("down west", "as designed"), "down_worst_s"] < 60

    moved = frame.loc["down west", "shop on b"]
    assert moved["service_returns"] == "after repair"

    _, *words, _, _ = shlex.split(moved["command"])
    assert main([*words, "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["seconds"]["down"] > 1800


MONITORED = """\
hosts: [db1, db2, ops, w]
mysql: {orders: {version: "5.7", gtid-mode: yes, master: db1, slaves: [db2]}}
mysqlfailover: {monitor: {host: ops, restart: 5s, force: yes, tcp-retries2: 5, tcp-syn-retries: 2}}
applications: {web: {instances: [w], stores: [orders]}}
"""


def test_a_failover_that_a_restart_now_disarms_fails() -> None:
    """The gate would pass a monitor that is useless after its next restart."""
    unforced = MONITORED.replace("force: yes", "force: no")
    result = check(unforced, against=MONITORED, trials=2)
    assert result.ending.exit_code == 1
    assert "reboot ops, then down db1" in [row["fault"] for row in result.rows]
    assert "ops is rebooted, then db1 dies" in " ".join(str(result).split())

    # An old weakness is no regression.
    assert check(unforced, against=unforced, trials=1).ending.exit_code == 0


def test_a_new_placement_is_compared_with_its_own_store() -> None:
    """The cell "before" would show the figures of another store's failover."""
    before = (
        "hosts: {a: east, b: west, c: west, d: east, w: east}\n"
        "redis: {shop: [a, b], cache: [d, c]}\n"
        "sentinel: {shop: {processes: [a, b, c]}, cache: {processes: [a, d, c]}}\n"
        "applications: {web: {instances: [w], stores: [shop, cache]}}\n"
    )
    now = before.replace("[a, b],", "{master: a, replicas: [e]},").replace(
        "w: east", "w: east, e: north"
    )
    result = check(
        now.replace("shop: {master", "shop: {min-replicas-to-write: 1, master"), before, trials=1
    )

    moved = [change for change in result.worse if change.placement.host == "e"]
    assert moved
    assert all(change.old_placement.store in ("", "shop") for change in moved)
    assert "(when " in str(result)
