"""Split brain and lost writes of a trial, reported for each data store."""

from collections.abc import Sequence
from pathlib import Path

import pytest

import sengu
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.commands.inject.remarks import list_remarks
from sengu.experiments.commands.inject.report import TrialReport
from sengu.experiments.outcomes.failure_modes import possible_faults
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.harm import (
    AffectedApplications,
    StoreDamage,
    describe_lost_writes,
    harm_of,
)
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.experiments.text.outcomes.fault_table import row_of
from sengu.sim.clock import NS_PER_S

CLIENT = "applications: {app: {instances: [web], stores: [shop]}}\n"
STORES = {
    "redis": "redis: {shop: {master: a, replicas: [b], restart: null}}\n"
    "sentinel: {shop: [a, b, c]}\n",
    "postgresql": "postgresql: {shop: [a, b]}\n"
    "patroni: {shop: {postgresql: {use-pg-rewind: yes}}}\netcd: [a, b, c]\n",
    "redis-cluster": "redis-cluster: {shop: {shards: [[a, b], [c, d], [e, f]]}}\n",
}
SCRIPT = '''
def promoter(host):
    """Promotes b as soon as a is silent, and never looks back."""
    while True:
        try:
            yield host.ask("redis@a", "PING")
        except OSError:
            yield host.ask("redis@b", "REPLICAOF NO ONE")
        yield host.timeout(1)
'''


def _simulate(
    design: str, directory: Path, *faults: str, until: str, scripts: Sequence[str] = ()
) -> tuple[Trial, list[StoreDamage]]:
    file = directory / "design.yaml"
    file.write_text(design)
    loaded = sengu.design(str(file), scripts=scripts)
    trial = run_trial(plan_trials(loaded, faults, until=until)[1][0])
    return trial, harm_of(trial)


@pytest.mark.parametrize("system", STORES)
def test_writes_stranded_on_a_replaced_master_are_reported(system: str, tmp_path: Path) -> None:
    """Writes that only a partitioned, replaced master has count as lost."""
    hosts = "hosts: {east: [a, web], west: [b, c, d, e, f]}\n"
    design = f"{hosts}{STORES[system]}{CLIENT}"
    _, (harm, *_) = _simulate(design, tmp_path, "cut east-west at 60s", until="5min")
    (old,), (count,) = harm.only_on, harm.only_on.values()
    assert old.endswith("@a") and 100 < count <= 12_000
    assert count == pytest.approx(harm.lost, abs=1.5)
    assert f"{count:,.0f} are only on {old}, which has been replaced" in harm.where


def test_writes_of_a_dead_server_are_lost_when_it_returns(tmp_path: Path) -> None:
    """Writes that only a dead master has are not reported as "0 writes lost" (redis#12570)."""
    design = f"hosts: [a, b, c, web]\n{STORES['redis']}{CLIENT}"
    outage = "down redis@a at 60s for 7min"
    _, stranded = _simulate(design, tmp_path, outage, "down redis@b at 6min", until="15min")
    _, lost = _simulate(design, tmp_path, outage, "down redis@b at 6min for 10min", until="20min")
    count = round(stranded[0].lost)
    assert count > 10_000
    assert describe_lost_writes(stranded) == (
        f"{count} acknowledged writes lost: {count:,} are only on redis@b, "
        "which is down and has been replaced; they are lost unless someone recovers them"
    )
    assert describe_lost_writes(lost) == f"{count} acknowledged writes lost"


def test_writes_stranded_on_each_mysql_master_are_reported(tmp_path: Path) -> None:
    """After two masters fail in turn, the report lists the writes that only each one has."""
    design = "hosts: [a, b, c, web]\nmysql: {shop: [a, b]}\nmysqlfailover: {monitor: c}\n"
    faults = "down mysql@a at 60s for 7min", "down mysql@b at 6min"
    _, (harm,) = _simulate(design + CLIENT, tmp_path, *faults, until="15min")
    assert harm.only_on.keys() == {"mysql@a", "mysql@b"}
    assert min(harm.only_on.values()) > 10_000


def test_an_unresolved_split_brain_is_reported_to_the_end(tmp_path: Path) -> None:
    """A script that leaves two masters is reported, even though all clients are served."""
    script = tmp_path / "promoter.py"
    script.write_text(SCRIPT)
    design = (
        "hosts: {a: east, b: west, c: middle}\nredis: {shop: [a, b]}\n"
        "applications: {web: {instances: [a, b], stores: [shop]}}\n"
        "scripts: {promoter: c}\n"
    )
    outage = "isolate a at 60s for 60s"
    trial, harm = _simulate(design, tmp_path, outage, until="20min", scripts=[str(script)])
    assert "redis@a, redis@b: both accept writes" in " ".join(list_remarks(trial))
    assert "only one of the masters can keep its writes" in describe_lost_writes(harm)
    _, timeline = record_timeline(trial.config)
    assert timeline.intervals["end_s"].max() - timeline.origin_s == pytest.approx(1200)


def test_each_store_has_its_own_harm(tmp_path: Path) -> None:
    """Split brain and lost writes are attributed to the store in which they occur."""
    design = (
        "hosts: [a, b, c, web]\nredis: {sessions: [a, b]}\nsentinel: {sessions: [a, b, c]}\n"
        "postgresql: {orders: [a, b]}\n"
        "patroni: {orders: {postgresql: {use-pg-rewind: yes}}}\netcd: [a, b, c]\n"
        "applications: {shop: {instances: [web], stores: [sessions, orders]}}\n"
    )
    trial, harm = _simulate(design, tmp_path, "hang patroni@a at 60s", until="5min")
    summary = TrialReport(trial.config).summary()
    assert "Split brain in orders at least until patroni@a is back" in summary
    lost = round(harm[1].lost)
    # Writes in flight to a replica may be lost with the master; commits that waited for it are not.
    _, crashed = _simulate(design, tmp_path, "down a at 60s", until="5min")
    assert "(0 or 1 of sessions, " in describe_lost_writes(crashed)
    assert lost > 1000 and f" lost (0 of sessions, {lost:,} of orders)" in describe_lost_writes(
        harm
    )


def test_a_partial_outage_names_the_affected_application() -> None:
    """If only one of two applications is down, the summary names that application."""
    design = (
        "hosts: [a, b, web]\nmysql: {here: {master: a}, there: {master: b}}\n"
        "applications: {shop: {instances: [web], stores: [here]},"
        " stall: {instances: [web], stores: [there]}}\n"
    )
    affected = AffectedApplications()
    configs = plan_trials(design, ["down b at 60s for 1min"], until="10min")[1]
    trial = run_trial(configs[0], affected.attach)
    assert affected.names == ["stall"]
    assert TrialReport(trial.config).summary().startswith("Users of stall were down for")


def test_the_load_balancer_removes_a_hung_instance() -> None:
    """If this fails, the replay of a 30 s failover shows an outage of ten minutes."""
    design = (
        "hosts: [a, b, c]\nredis: {shop: [a, b]}\nsentinel: {shop: [a, b, c]}\n"
        "applications: {web: {instances: [a, c], stores: [shop]}}\n"
    )
    report = TrialReport(plan_trials(design, ["hang a at 60s for 10min"])[1][0])
    assert report.trial.total_downtime_s == pytest.approx(34, abs=5)


def test_a_fault_on_a_dead_process_gets_a_hint(tmp_path: Path) -> None:
    """Restarting a process that is still down prints the command that ends the fault."""
    design = f"hosts: [a, b, c, web]\n{STORES['redis']}{CLIENT}"
    faults = "down redis@a at 60s", "restart redis@a at 8min after 1s"
    trial, _ = _simulate(design, tmp_path, *faults, until="10min")
    assert "To end that fault at this time: down redis@a at 60s for 7min" in " ".join(
        list_remarks(trial)
    )


def test_a_partial_outage_reports_the_share_of_users(tmp_path: Path) -> None:
    """A partition that affects one of two sites is reported as an outage for half the users."""
    file = tmp_path / "two-rooms.yaml"
    file.write_text(
        "hosts: {app1: a, app2: b, db1: a, db2: b, w: c}\n"
        "postgresql: {orders: [db1, db2]}\n"
        "patroni: {orders: {postgresql: {use-pg-rewind: yes}}}\netcd: [db1, db2, w]\n"
        "redis: {sessions: [db1, db2]}\nsentinel: {sessions: [db1, db2, w]}\n"
        "applications: {shop: {instances: [app1, app2], stores: [orders, sessions]}}\n"
    )
    design, wanted = sengu.design(str(file)).spec, {"cut a-b", "hang patroni@db1"}
    faults = [fault for fault in possible_faults(design, 1800 * NS_PER_S) if fault.name in wanted]
    outcomes = survey_faults(design, faults, trials=1, seed=0, workers=1)
    titles = " ".join(build_finding(outcome, design).title for outcome in outcomes)
    assert "a and b are partitioned, half of the users are down until" in titles
    assert "two masters of orders accept writes until" in titles
    rows = {str(row["fault"]): row for row in map(row_of, map(FaultCase, outcomes))}
    assert rows["cut a-b"]["unserved_share"] == 0.5
    assert rows["hang patroni@db1"]["writes_lost_of"] == "orders"
