"""``sengu faults``: every part fails once, and the table says what a trial would show."""

from __future__ import annotations

import json
import shlex

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.fmea.changes import AWAY, LOST, TWO_MASTERS, Change, changes
from sengu.experiments.fmea.consequences import Consequences, Return
from sengu.experiments.fmea.contrast import contrast_designs
from sengu.experiments.fmea.failure_modes import (
    REPAIRED_NS,
    possible_faults,
    possible_pairs,
)
from sengu.experiments.fmea.survey import FaultOutcome, survey_faults
from sengu.experiments.simulation.trials.trial import names_of
from sengu.experiments.spec.catalogue import load_design

DESIGN = "deck-redis"


@pytest.fixture(scope="module")
def found() -> sengu.Faults:
    return sengu.faults(DESIGN, trials=2, workers=1)


def of(found: sengu.Faults, name: str) -> FaultOutcome:
    return next(one for one in found.found if one.fault == name)


def test_every_part_fails_in_every_way() -> None:
    """A host, process or link would be left out, and its failure found in production."""
    design = load_design("deck-full")[1]
    names = {one.name for one in possible_faults(design, REPAIRED_NS)}
    programs = names_of(design).processes
    assert len(programs) > 40
    assert names == {
        *(
            f"{kind} {host}"
            for host in design.hosts
            for kind in ("down", "hang", "isolate", "slow")
        ),
        *(f"{kind} {one}" for one in programs for kind in ("kill", "restart", "hang")),
        "down east",
        "down west",
        "cut east-west",
        *(f"stop-all {store}" for store in design.stores),
        *(f"logins {one}" for one in programs if one.startswith(("mysql@", "redis@"))),
    }


def test_the_failures_of_the_talk_are_found() -> None:
    """Whoever has the talk's design would not learn what went wrong with it."""
    design = load_design("deck-full")[1]
    asked = ("cut east-west", "kill redis@a01", "kill b1@b01", "kill b2@b02", "down admin01")
    possible = [one for one in possible_faults(design, REPAIRED_NS) if one.name in asked]
    found = {one.fault: one for one in survey_faults(design, possible, trials=4, seed=0, workers=1)}
    cut, redis, first, second, monitor = (found[name] for name in asked)
    # The Sentinels of one side promote a second master.
    assert cut.split_brain_s > 1800
    assert cut.writes_lost > 10_000
    # After a failover, most Sentinels run beside the new master.
    assert (redis.service, redis.unprotected) == ("by itself", True)
    # The first line of the hosts file gets every request.
    assert first.down_worst_s > 2 * second.down_worst_s
    # Nobody notices that the host of mysqlfailover is gone, and nobody would replace the master.
    assert (monitor.service, monitor.unprotected) == ("never gone", True)


def test_a_second_fault_strikes_while_the_first_lasts() -> None:
    """Pairs would be two single faults, one after the other."""
    pairs = possible_pairs(load_design(DESIGN)[1], REPAIRED_NS)
    first, second = next(one for one in pairs if one.name == "down a01, then kill redis@a02").script
    assert first.lasts_ns is not None
    assert first.at_ns < second.at_ns < first.at_ns + first.lasts_ns


@pytest.mark.parametrize(
    ("fault", "service", "unprotected"),
    [
        ("kill redis@a01", "by itself", True),
        ("hang app1@a01", "after repair", False),
        ("cut east-west", "by a person", True),
        ("kill consul@a02", "never gone", False),
    ],
)
def test_who_brings_service_back(
    found: sengu.Faults, fault: str, service: Return, unprotected: bool
) -> None:
    """An engineer would go to bed although somebody has to act."""
    one = of(found, fault)
    assert (one.service, one.unprotected) == (service, unprotected)


def test_the_worst_comes_first_and_its_command_shows_it(
    found: sengu.Faults, capsys: pytest.CaptureFixture[str]
) -> None:
    """The command would draw another trial than the one whose numbers stand in the table."""
    assert found.rows[0]["fault"] == "cut east-west"
    row = next(row for row in found.rows if row["fault"] == "kill redis@a01")
    program, *words = shlex.split(str(row["command"]))
    assert (program, words[-2]) == ("sengu", "--timeline")
    assert main([*words[:-2], "--json"]) == 0
    seconds = json.loads(capsys.readouterr().out)["seconds"]
    assert seconds["down"] == pytest.approx(row["down_worst_s"], abs=1e-3)


def test_only_what_a_change_touches_is_shown(found: sengu.Faults) -> None:
    """A check of a pull request would fail by chance."""
    slower = sengu.design(DESIGN).set("sentinel.foo.down-after-milliseconds", "50s")
    changed = sengu.faults(slower, trials=2, workers=1).against(found)
    failovers = {"isolate a01", "down a01", "hang redis@a01", "kill redis@a01"}
    assert {one.fault for one in changed.worse} == failovers
    assert changed.better == []


def finding(fault: str, down_s: float, service: Return = "by itself") -> FaultOutcome:
    one = Consequences(down_s, 0.0, 0.0, service, "never gone", "never gone")
    return FaultOutcome(fault, (f"{fault} at 60s",), "5min", 0, (one,))


def changed(before: list[FaultOutcome], now: list[FaultOutcome]) -> list[Change]:
    """The changes from one to the other of two equal designs."""
    design = load_design(DESIGN)[1]
    return changes((design, before), (design, now))


def test_a_change_is_worse_or_better() -> None:
    """A slower failover would pass as no change, or an improvement as a problem."""
    before = [finding("kill a", 10.0), finding("kill b", 40.0), finding("kill c", 5.0)]
    now = [finding("kill a", 20.0), finding("kill b", 10.0), finding("kill c", 5.5)]
    now.append(finding("kill d", 1800.0, "by a person"))
    found = [(one.fault, one.direction) for one in changed(before, now)]
    assert found == [("kill a", 1), ("kill d", 1), ("kill b", -1)]


@pytest.mark.parametrize(
    ("now", "reason"),
    [
        (Consequences(9.0, 1830.0, 0.0, "by itself", "after repair", "never gone"), TWO_MASTERS),
        (Consequences(9.0, 0.0, 90_542.0, "by itself", "never gone", "never gone"), LOST),
        (Consequences(90.0, 0.0, 0.0, "by itself", "never gone", "never gone"), AWAY),
        (Consequences(9.0, 0.0, 0.0, "by itself", "never gone", "never gone"), ""),
    ],
)
def test_a_check_counts_what_is_worse_in_any_column(now: Consequences, reason: str) -> None:
    """A change that halves the downtime would pass with two masters for half an hour."""
    before = finding("isolate a", 50.0)
    after = FaultOutcome("isolate a", before.orders, "5min", 0, (now,))
    assert [one.exceeds(60.0) for one in changed([before], [after])] == [reason]


def test_a_wait_for_old_connections_is_told() -> None:
    """If this fails, a failover that worked is blamed for what a pool of connections does."""

    def said(**more: str) -> str:
        pool = {"client": "sqlalchemy", "write-rate": "1/s", "workers": 1, **more}
        design = {
            "hosts": ["a", "b", "web"],
            "postgresql": {"pg": ["a", "b"]},
            "endpoint": {"pg": {"failover": "20s"}},
            "applications": {"app": {"instances": ["web"], "stores": {"pg": pool}}},
        }
        found = sengu.faults(sengu.design(design), trials=1)
        return " ".join(one for one in found.parts() if isinstance(one, str))

    assert "do not lead there for 15 min" in said()
    assert "connections" not in said(
        **{"read-timeout": "1s", "connect-timeout": "1s", "max-lifetime": "10s"}
    )


TWO_SITES = """
hosts: {app1: fra, app2: ber, db1: fra, db2: ber, w: office}
postgresql: {orders: [db1, db2]}
patroni: [orders]
etcd: [db1, db2, w]
applications: {shop: {instances: [app1, app2], stores: [orders]}}
"""


def against(now: str, before: str = TWO_SITES, trials: int = 1) -> sengu.FaultChanges:
    """What a change makes better or worse."""
    one, other = (
        sengu.faults(sengu.design(text), trials=trials, workers=1) for text in (now, before)
    )
    return one.against(other)


@pytest.mark.parametrize("site", ["fra", "muc"])
def test_all_in_one_site_is_worse(site: str) -> None:
    """The loss of the only site would count as harmless, and a check would let it pass."""
    found = against(TWO_SITES.replace("fra", site).replace("ber", site).replace("office", site))
    worst = found.worse[0]
    assert (worst.fault, worst.exceeds(60.0)) == (f"down {site}", AWAY)
    assert worst.before is not None and worst.before.fault == "down fra"


@pytest.mark.slow
def test_other_names_are_no_change() -> None:
    """Who renames a server would be told of a fault that is new, and of one that is gone."""
    renamed = TWO_SITES
    for name, other in (("db", "pg-"), ("app1", "web"), ("fra", "east"), ("orders", "main")):
        renamed = renamed.replace(name, other)
    found = against(renamed, trials=4)
    assert (found.worse, found.better) == ([], [])


@pytest.mark.slow
def test_one_more_of_a_kind_is_no_change() -> None:
    """A check would fail whenever somebody adds an application server."""
    more = TWO_SITES.replace("db1: fra", "app3: fra, db1: fra").replace("app2]", "app2, app3]")
    # What three of them write and lose on a master that is replaced is more, and is told.
    for found in (against(more), against(TWO_SITES, more)):
        changed = {change.fault for change in (*found.worse, *found.better)}
        assert changed == {"hang patroni@db1", "partition fra"}


def told_of(**texts: str) -> list[str]:
    """What single faults say of some designs."""
    specs = {name: sengu.design(text).spec for name, text in texts.items()}
    found = {name: sengu.faults(sengu.design(text), trials=3).found for name, text in texts.items()}
    return [one.text for one in contrast_designs(specs, found)]


@pytest.mark.slow
def test_a_comparison_says_which_design_goes_on() -> None:
    """Somebody would put everything into one site, as the yearly numbers are the same."""
    one_site = TWO_SITES.replace("ber", "fra").replace("office", "fra")
    lost, cut, *_ = told_of(two=TWO_SITES, one=one_site)
    assert lost.startswith("When the site fra is lost, “two” goes on within ")
    assert lost.endswith(" and “one” does not until it is back.")
    # What speaks for the other design is told as well.
    assert cut.startswith("When ber and fra are partitioned, half of the users of “two” are")
    assert cut.endswith("; “one” has no such link.")
    none, shared = told_of(a=one_site, b=one_site)
    assert none == "No single fault distinguishes “a” and “b”."
    # Who asks which of two is right should not take either for good.
    assert shared.startswith("The same with each: ")


def test_who_goes_on_with_two_masters_does_not_come_off_best() -> None:
    """Somebody would move a Sentinel into the branch, and lose orders whenever the line fails."""
    design = (
        "hosts: {{hq1: head, hq2: head, br1: branch, br2: branch, app1: head, app2: branch}}\n"
        "redis: {{orders: [hq1, br1]}}\nsentinel: {{orders: [{}]}}\n"
        "applications: {{books: {{instances: [app1, app2], stores: [orders]}}}}\n"
    )
    said = told_of(old=design.format("hq1, hq2, br1"), new=design.format("hq1, br1, br2"))
    (cut,) = (one for one in said if one.startswith("When branch and head are part"))
    assert cut.endswith("; but two masters accept writes with “new”, and not with “old”.")


@pytest.mark.slow
def test_more_application_servers_do_not_come_off_best_by_a_threshold() -> None:
    """Somebody would buy servers, as one of 21 is too small a share of the users to count."""
    design = (
        "hosts: {{db1: fra, db2: fra, 'app[1-{0}]': fra}}\npostgresql: {{shop: [db1, db2]}}\n"
        "applications: {{web: {{instances: 'app[1-{0}]', stores: [shop]}}}}\n"
    )
    first, shared, counted = told_of(few=design.format(10), many=design.format(21))
    assert first.startswith("No single fault ")
    assert shared.startswith("The same with each: when the primary's host (db1) dies")
    assert "10% with “few”, which counts as down. With “many” they are too few" in counted


def test_a_wait_that_depends_on_the_leader_tells_nothing_apart() -> None:
    """A fourth Consul server would look better, as the first one leads less often."""
    design = (
        "hosts: {{adl: [c1, c2, c3, c4, pay1, pay2, shop1]}}\n"
        "consul: {{servers: [{}], services: {{pay: {{of: pay, http-check: {{interval: 10s}}}}}}}}\n"
        "applications:\n  pay: {{instances: [pay1, pay2], traffic: internal}}\n"
        "  shop: {{instances: [shop1], calls: {{pay: {{resolver: consul}}}}}}\n"
    )
    named = {"three": design.format("c1, c2, c3"), "four": design.format("c1, c2, c3, c4")}
    assert not [one for one in told_of(**named) if "users wait" in one]
