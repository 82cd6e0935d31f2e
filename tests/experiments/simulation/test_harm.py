"""What a trial says of two masters and of lost writes, store by store."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.inject.answer import plan_trials
from sengu.experiments.commands.inject.remarks import list_remarks
from sengu.experiments.commands.inject.report import TrialReport
from sengu.experiments.fmea.failure_modes import possible_faults
from sengu.experiments.fmea.findings import build_finding
from sengu.experiments.fmea.survey import survey_faults
from sengu.experiments.fmea.table import row_of
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.harm import (
    AffectedApplications,
    Harm,
    describe_lost_writes,
    harm_of,
)
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.sim.clock import NS_PER_S

CLIENT = "applications: {app: {instances: [web], stores: [shop]}}\n"
STORES = {
    "redis": "redis: {shop: {master: a, replicas: [b], restart: null}}\n"
    "sentinel: {shop: [a, b, c]}\n",
    "postgresql": "postgresql: {shop: [a, b]}\npatroni: [shop]\netcd: [a, b, c]\n",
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


def _tried(
    design: str, folder: Path, *faults: str, until: str, scripts: Sequence[str] = ()
) -> tuple[Trial, list[Harm]]:
    file = folder / "design.yaml"
    file.write_text(design)
    chosen = sengu.design(str(file), scripts=scripts)
    trial = run_trial(plan_trials(chosen, faults, until=until)[1][0])
    return trial, harm_of(trial)


@pytest.mark.parametrize("system", STORES)
def test_writes_that_only_a_wrong_master_has_are_told(system: str, tmp_path: Path) -> None:
    """If this fails, a trial says that nothing is lost, while a cut-off master has it alone."""
    hosts = "hosts: {east: [a, web], west: [b, c, d, e, f]}\n"
    design = f"{hosts}{STORES[system]}{CLIENT}"
    _, (harm, *_) = _tried(design, tmp_path, "cut east-west at 60s", until="5min")
    (old,), (count,) = harm.only_on, harm.only_on.values()
    assert old.endswith("@a") and 100 < count <= 12_000
    assert count == pytest.approx(harm.lost, abs=1.5)
    assert f"{count:,.0f} are only on {old}, which has been replaced" in harm.where


def test_writes_of_a_dead_server_are_lost_when_it_returns(tmp_path: Path) -> None:
    """If this fails, "0 writes lost" stands over what only a dead master has (redis#12570)."""
    design = f"hosts: [a, b, c, web]\n{STORES['redis']}{CLIENT}"
    away = "down redis@a at 60s for 7min"
    _, left = _tried(design, tmp_path, away, "down redis@b at 6min", until="15min")
    _, lost = _tried(design, tmp_path, away, "down redis@b at 6min for 10min", until="20min")
    count = round(left[0].lost)
    assert count > 10_000
    assert describe_lost_writes(left) == (
        f"{count} acknowledged writes lost: {count:,} are only on redis@b, "
        "which is down, and are lost when it returns"
    )
    assert describe_lost_writes(lost) == f"{count} acknowledged writes lost"


def test_old_masters_of_mysql_are_told_of(tmp_path: Path) -> None:
    """If this fails, nobody learns that the server which took over last has orders alone."""
    design = "hosts: [a, b, c, web]\nmysql: {shop: [a, b]}\nmysqlfailover: {monitor: c}\n"
    faults = "down mysql@a at 60s for 7min", "down mysql@b at 6min"
    _, (harm,) = _tried(design + CLIENT, tmp_path, *faults, until="15min")
    assert harm.only_on.keys() == {"mysql@a", "mysql@b"}
    assert min(harm.only_on.values()) > 10_000


def test_a_split_brain_without_an_end_is_told_to_its_end(tmp_path: Path) -> None:
    """If this fails, a script that leaves two masters looks perfect, as all clients are served."""
    script = tmp_path / "promoter.py"
    script.write_text(SCRIPT)
    design = (
        "hosts: {a: east, b: west, c: middle}\nredis: {shop: [a, b]}\n"
        "applications: {web: {instances: [a, b], stores: [shop]}}\n"
        "scripts: {promoter: c}\n"
    )
    away = "isolate a at 60s for 60s"
    trial, harm = _tried(design, tmp_path, away, until="20min", scripts=[str(script)])
    assert "redis@a, redis@b: both accept writes" in " ".join(list_remarks(trial))
    assert "only one master can stay" in describe_lost_writes(harm)
    _, timeline = record_timeline(trial.config)
    assert timeline.intervals["end_s"].max() - timeline.origin_s == pytest.approx(1200)


def test_each_store_has_its_own_harm(tmp_path: Path) -> None:
    """If this fails, two masters of the sessions read as two masters of the orders."""
    design = (
        "hosts: [a, b, c, web]\nredis: {sessions: [a, b]}\nsentinel: {sessions: [a, b, c]}\n"
        "postgresql: {orders: [a, b]}\npatroni: [orders]\netcd: [a, b, c]\n"
        "applications: {shop: {instances: [web], stores: [sessions, orders]}}\n"
    )
    trial, harm = _tried(design, tmp_path, "hang patroni@a at 60s", until="5min")
    assert "Split brain in orders for" in TrialReport(trial.config).summary()
    lost = round(harm[1].lost)
    # What was on its way to a replica may be lost with the master, and commits that waited are not.
    _, crashed = _tried(design, tmp_path, "down a at 60s", until="5min")
    assert "(0 or 1 of sessions, " in describe_lost_writes(crashed)
    assert lost > 1000 and f" lost (0 of sessions, {lost:,} of orders)" in describe_lost_writes(
        harm
    )


def test_who_is_down_is_named_where_others_are_served() -> None:
    """If this fails, all customers are told of an outage that one of two shops has."""
    design = (
        "hosts: [a, b, web]\nmysql: {here: {master: a}, there: {master: b}}\n"
        "applications: {shop: {instances: [web], stores: [here]},"
        " stall: {instances: [web], stores: [there]}}\n"
    )
    struck = AffectedApplications()
    orders = plan_trials(design, ["down b at 60s for 1min"], until="10min")[1]
    trial = run_trial(orders[0], struck.attach)
    assert struck.names == ["stall"]
    assert TrialReport(trial.config).summary().startswith("Users of stall were down for")


def test_downtime_from_a_hung_instance_is_named() -> None:
    """If this fails, the replay of a 30 s failover shows an unexplained outage of ten minutes."""
    design = (
        "hosts: [a, b, c]\nredis: {shop: [a, b]}\nsentinel: {shop: [a, b, c]}\n"
        "applications: {web: {instances: [a, c], stores: [shop]}}\n"
    )
    report = TrialReport(plan_trials(design, ["hang a at 60s for 10min"])[1][0])
    assert report.trial.unserved_s - report.hung_instance_s == pytest.approx(34, abs=5)
    assert "is due to a hung application instance" in report.summary()


def test_a_fault_that_strikes_what_is_gone_is_told_why(tmp_path: Path) -> None:
    """If this fails, timers are blamed for a server that was never started again."""
    design = f"hosts: [a, b, c, web]\n{STORES['redis']}{CLIENT}"
    faults = "down redis@a at 60s", "restart redis@a at 8min after 1s"
    trial, _ = _tried(design, tmp_path, *faults, until="10min")
    assert "To end it at this time: down redis@a at 60s for 7min" in " ".join(list_remarks(trial))


def test_some_users_are_not_all_users(tmp_path: Path) -> None:
    """If this fails, who was served all the time reads that users are not (two rooms, one cut)."""
    file = tmp_path / "two-rooms.yaml"
    file.write_text(
        "hosts: {app1: a, app2: b, db1: a, db2: b, w: c}\n"
        "postgresql: {orders: [db1, db2]}\npatroni: [orders]\netcd: [db1, db2, w]\n"
        "redis: {sessions: [db1, db2]}\nsentinel: {sessions: [db1, db2, w]}\n"
        "applications: {shop: {instances: [app1, app2], stores: [orders, sessions]}}\n"
    )
    design, wanted = sengu.design(str(file)).spec, {"cut a-b", "hang patroni@db1"}
    tried = [fault for fault in possible_faults(design, 1800 * NS_PER_S) if fault.name in wanted]
    outcomes = survey_faults(design, tried, trials=1, seed=0, workers=1)
    titles = " ".join(build_finding(outcome, design).title for outcome in outcomes)
    assert "a and b are partitioned, half of the users are down until" in titles
    assert "two masters of orders accept writes until" in titles
    rows = {str(row["fault"]): row for row in map(row_of, outcomes)}
    assert rows["cut a-b"]["unserved_share"] == 0.5
    assert rows["hang patroni@db1"]["writes_lost_of"] == "orders"
