"""``sengu faults`` injects every failure mode, and its table agrees with the trials."""

import json
import shlex

import pytest

import sengu
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.differences.changes import (
    LOST,
    OUTAGE,
    TWO_MASTERS,
    FaultChange,
    find_changes,
)
from sengu.experiments.cli import main
from sengu.experiments.commands.faults import answer
from sengu.experiments.outcomes.consequences import Consequences, Return
from sengu.experiments.outcomes.failure_modes import (
    REPAIRED_NS,
    possible_faults,
    possible_pairs,
)
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.catalogue import load_design
from tests.support.single_faults import make_outcome as outcome_with

DESIGN = "deck-redis"


@pytest.fixture(scope="module")
def table() -> sengu.Faults:
    return sengu.faults(DESIGN, trials=2, workers=1)


def outcome_of(table: sengu.Faults, name: str) -> FaultOutcome:
    return next(outcome for outcome in table.outcomes if outcome.fault == name)


def test_every_part_fails_in_every_way() -> None:
    """A host, process or link would be left out, and its failure found in production."""
    design = load_design("deck-full")[1]
    names = {mode.name for mode in possible_faults(design, REPAIRED_NS)}
    programs = list_targets(design).processes
    assert len(programs) > 40
    assert names == {
        *(
            f"{kind} {host}"
            for host in design.hosts
            for kind in ("down", "hang", "isolate", "slow", "disk-stall")
        ),
        *(f"{kind} {process}" for process in programs for kind in ("kill", "restart", "hang")),
        "down east",
        "down west",
        "cut east-west",
        *(f"stop-all {store}" for store in design.stores),
        *(f"logins {one}" for one in programs if one.startswith(("mysql@", "redis@"))),
    }


def test_the_failures_of_the_talk_are_found() -> None:
    """The design of the talk would not show the failures that the talk reports."""
    design = load_design("deck-full")[1]
    names = ("cut east-west", "kill redis@a01", "kill b1@b01", "kill b2@b02", "down admin01")
    possible = [mode for mode in possible_faults(design, REPAIRED_NS) if mode.name in names]
    outcomes = {
        outcome.fault: outcome
        for outcome in survey_faults(design, possible, trials=4, seed=0, workers=1)
    }
    cut, redis, first, second, monitor = (outcomes[name] for name in names)
    # The Sentinels of one side promote a second master.
    assert cut.split_brain_s > 1800
    assert cut.writes_lost > 10_000
    # After a failover, most Sentinels run beside the new master.
    assert (redis.service, redis.unprotected) == ("by itself", True)
    # The first line of the hosts file gets every request.
    assert first.down_worst_s > 2 * second.down_worst_s
    # The loss of mysqlfailover's host goes unnoticed, and leaves no failover.
    assert (monitor.service, monitor.unprotected) == ("never gone", True)


def test_the_faults_of_a_pair_overlap() -> None:
    """Pairs would be two single faults, one after the other."""
    pairs = possible_pairs(load_design(DESIGN)[1], REPAIRED_NS)
    first, second = next(
        pair for pair in pairs if pair.name == "down a01, then kill redis@a02"
    ).script
    assert first.lasts_ns is not None
    assert first.at_ns < second.at_ns < first.at_ns + first.lasts_ns


@pytest.mark.parametrize(
    ("fault", "service", "unprotected"),
    [
        ("kill redis@a01", "by itself", True),
        ("hang app1@a01", "never gone", False),
        ("cut east-west", "by a person", True),
        ("kill consul@a02", "never gone", False),
    ],
)
def test_the_kind_of_recovery(
    table: sengu.Faults, fault: str, service: Return, unprotected: bool
) -> None:
    """The table would promise automatic recovery where an operator must act."""
    outcome = outcome_of(table, fault)
    assert (outcome.service, outcome.unprotected) == (service, unprotected)


def test_the_worst_comes_first_and_its_command_shows_it(
    table: sengu.Faults, capsys: pytest.CaptureFixture[str]
) -> None:
    """The command would replay a different trial from the one in the table."""
    assert table.rows[0]["fault"] == "cut east-west"
    row = next(row for row in table.rows if row["fault"] == "kill redis@a01")
    program, *words = shlex.split(str(row["command"]))
    assert (program, words[-2]) == ("sengu", "--timeline")
    assert main([*words[:-2], "--json"]) == 0
    seconds = json.loads(capsys.readouterr().out)["seconds"]
    assert seconds["down"] == pytest.approx(row["down_worst_s"], abs=1e-3)


def test_only_what_a_change_touches_is_shown(table: sengu.Faults) -> None:
    """A check of a pull request would fail by chance."""
    slower = sengu.design(DESIGN).set("sentinel.foo.down-after-milliseconds", "50s")
    changed = sengu.faults(slower, trials=2, workers=1).against(table)
    failovers = {"isolate a01", "down a01", "hang a01", "hang redis@a01", "kill redis@a01"}
    assert {change.name for change in changed.worse if not change.placement.moves} == failovers
    assert changed.better == []


def make_outcome(fault: str, down_s: float, service: Return = "by itself") -> FaultOutcome:
    trial = Consequences(down_s, 0.0, 0.0, service, "never gone", "never gone")
    return outcome_with(fault, trial)


def changed(before: list[FaultOutcome], now: list[FaultOutcome]) -> list[FaultChange]:
    """Return the changes between two sets of outcomes of one design."""
    design = load_design(DESIGN)[1]
    return find_changes((design, before), (design, now))


def test_a_change_is_worse_or_better() -> None:
    """A slower failover would pass as no change, or an improvement as a problem."""
    before = [
        make_outcome("kill a", 10.0),
        make_outcome("kill b", 40.0),
        make_outcome("kill c", 5.0),
    ]
    now = [make_outcome("kill a", 20.0), make_outcome("kill b", 10.0), make_outcome("kill c", 5.5)]
    now.append(make_outcome("kill d", 1800.0, "by a person"))
    verdicts = [(change.fault, change.verdict) for change in changed(before, now)]
    assert verdicts == [("kill a", "worse"), ("kill d", "worse"), ("kill b", "better")]


@pytest.mark.parametrize(
    ("now", "reason"),
    [
        (Consequences(9.0, 1830.0, 0.0, "by itself", "after repair", "never gone"), TWO_MASTERS),
        (Consequences(9.0, 0.0, 90_542.0, "by itself", "never gone", "never gone"), LOST),
        (Consequences(90.0, 0.0, 0.0, "by itself", "never gone", "never gone"), OUTAGE),
        (Consequences(9.0, 0.0, 0.0, "by itself", "never gone", "never gone"), ""),
    ],
)
def test_a_check_counts_what_is_worse_in_any_column(now: Consequences, reason: str) -> None:
    """A change that halves the downtime would pass with two masters for half an hour."""
    before = make_outcome("isolate a", 50.0)
    after = outcome_with("isolate a", now)
    assert [change.exceeds(60.0) for change in changed([before], [after])] == [reason]


@pytest.mark.usefixtures("few_trials")
def test_stale_connections_are_reported() -> None:
    """A successful failover would be blamed for the stale connections of a pool."""

    def causes(**options: str) -> str:
        pool = {"client": "sqlalchemy", "write-rate": "1/s", "workers": 1, **options}
        design = {
            "hosts": ["a", "b", "web"],
            "postgresql": {"pg": ["a", "b"]},
            "endpoint": {"pg": {"failover": "20s"}},
            "applications": {"app": {"instances": ["web"], "stores": {"pg": pool}}},
        }
        findings = sengu.faults(sengu.design(design), trials=1).findings
        return " ".join(finding.cause for finding in findings)

    assert "clients wait on old connections" in causes()
    assert "connections" not in causes(
        **{"read-timeout": "1s", "connect-timeout": "1s", "max-lifetime": "10s"}
    )


TWO_SITES = """
hosts: {app1: fra, app2: ber, db1: fra, db2: ber, w: office}
postgresql: {orders: [db1, db2]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
etcd: [db1, db2, w]
applications: {shop: {instances: [app1, app2], stores: [orders]}}
"""


def against(now: str, before: str = TWO_SITES, trials: int = 1) -> sengu.FaultChanges:
    """Compare the single faults of two designs."""
    first, other = (
        sengu.faults(sengu.design(text), trials=trials, workers=1) for text in (now, before)
    )
    return first.against(other)


@pytest.mark.parametrize("site", ["fra", "muc"])
def test_all_in_one_site_is_worse(site: str) -> None:
    """The loss of the only site would count as harmless, and a check would let it pass."""
    result = against(TWO_SITES.replace("fra", site).replace("ber", site).replace("office", site))
    worst = result.worse[0]
    assert (worst.fault, worst.exceeds(60.0)) == (f"down {site}", OUTAGE)
    assert worst.before is not None and worst.before.fault == "down fra"


@pytest.mark.slow
def test_renaming_is_no_change() -> None:
    """Renaming a server would report one new fault, and one that is gone."""
    renamed = TWO_SITES
    for name, other in (("db", "pg-"), ("app1", "web"), ("fra", "east"), ("orders", "main")):
        renamed = renamed.replace(name, other)
    result = against(renamed, trials=4)
    assert (result.worse, result.better) == ([], [])


@pytest.mark.slow
def test_another_equivalent_host_is_no_change() -> None:
    """The faults of an added application server would be reported as new."""
    more = TWO_SITES.replace("db1: fra", "app3: fra, db1: fra").replace("app2]", "app2, app3]")
    # These changes are real: more writes are lost, and a cut stops another share of the users.
    for result in (against(more), against(TWO_SITES, more)):
        changed = {change.name for change in (*result.worse, *result.better)}
        assert changed == {
            "hang patroni@db1",
            "partition fra",
            "partition ber",
            "cut ber-fra",
            "partition fra with db2 as master",
            "partition ber with db2 as master",
            "cut ber-fra with db2 as master",
        }


def test_a_row_s_command_replays_the_changed_design(tmp_path, monkeypatch) -> None:
    """If this fails, the command of a row would replay the file without its changes."""
    monkeypatch.chdir(tmp_path)
    text = "{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}"
    (tmp_path / "shop.yaml").write_text(text)
    changed = sengu.design("shop.yaml").set("redis.db.restart", "9s")

    with_file = sengu.faults(changed, trials=1, workers=1)
    assert with_file.rows[0]["command"].startswith(
        "sengu inject shop.yaml --set redis.db.restart=9s "
    )

    without_file = sengu.faults(sengu.parse_design(text), trials=1, workers=1)
    assert {row["command"] for row in without_file.rows} == {""}
    assert without_file.commands == []


@pytest.mark.usefixtures("few_trials")
def test_a_display_in_python_starts_no_search(monkeypatch) -> None:
    """If this fails, the last line of a notebook's cell would take minutes."""
    searches = []
    monkeypatch.setattr(answer, "plan_changes", lambda *_: searches.append(1) or AdvicePlan())
    design = sengu.parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
    result = sengu.faults(design, workers=1)

    assert answer.SEARCH_HINT in str(result) and not searches
    assert result.findings and not searches
    assert result.json() and searches
    assert answer.SEARCH_HINT not in str(result)
