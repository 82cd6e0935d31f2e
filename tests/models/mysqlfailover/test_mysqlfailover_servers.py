"""mysqlfailover with the MySQL model: server options that help or block a failover."""

import pytest

from sengu.experiments.assessment.candidates.changes import candidate_fixes
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.application import pool
from tests.support.short_trials import downtime_s, parse_design, run_faults

PAIR = """
hosts: [a, b, mon, web]
mysql: {db: {master: a, slaves: [b], io-thread-lag: 1s, sql-thread-lag: 2ms, crash-recovery: 1s}}
mysqlfailover: {monitor: {host: mon, daemon: yes}}
applications: {app: [web]}
"""
DEAD = "down mysql@a at 60s"


def semi_sync(where: str, timeout: str = "infinite") -> tuple[str, ...]:
    """Return the settings for semi-sync, with the master's side enabled as ``where`` says."""
    options = f"master-enabled={where}", "slave-enabled=yes", f"master-timeout={timeout}"
    return tuple(f"mysql.db.rpl-semi-sync-{option}" for option in options)


def writers(trial: Trial) -> str:
    """Return the hosts of the servers that accept writes at the end."""
    return "".join(server.process.host.name for server in trial.world.stores["db"].writable_masters)


@pytest.mark.parametrize("timeout", ["infinite", "46d"])
def test_semi_sync_without_a_timeout_on_every_server_blocks_the_failover(timeout: str) -> None:
    """If this fails, a setting that blocked three of three real failovers would look safe."""
    trial = run_faults(PAIR, DEAD, until_s=3600, sets=semi_sync("yes", timeout))
    manager = trial.world.managers["db"]
    assert trial.world.stores["db"].servers["mysql@a"].is_master
    assert not trial.world.stores["db"].servers["mysql@b"].is_master
    assert manager.stage == "repair"
    assert "rpl_semi_sync_master_enabled" in manager.obstacle.text


def test_semi_sync_on_the_master_only_loses_nothing_and_fences() -> None:
    """If this fails, the correct use of semi-sync would block the failover or lose writes."""
    fault = "restart mysql@a at 60s after 90s"
    trial = run_faults(PAIR, fault, until_s=600, sets=semi_sync("master"))
    assert (writers(trial), trial.writes_lost) == ("b", 0)
    assert downtime_s(trial) < 45


def test_a_client_leaves_a_master_that_waits_for_a_replica() -> None:
    """If this fails, a client would ignore its timeout, and never find the new master."""
    faults = "cut a-b at 60s", "cut a-mon at 60s refuse"
    sets = (*semi_sync("master"), "endpoint.db={ttl: 1s}")
    trial = run_faults(PAIR, *faults, until_s=2000, sets=sets)
    assert trial.world.instances[0].pools[0].server is trial.world.stores["db"].servers["mysql@b"]


@pytest.mark.parametrize(
    "faults",
    [("down b at 60s for 50min",), ("cut a-b at 60s", "cut a-mon at 40min refuse")],
    ids=["replica returns", "failover"],
)
def test_futile_reconnections_are_skipped(faults, monkeypatch) -> None:
    """If this fails, a long block is slow to simulate, or clients miss its end."""
    sets = (*semi_sync("master"), "endpoint.db={ttl: 1s}")
    skipping = run_faults(PAIR, *faults, until_s=5000, sets=sets)
    monkeypatch.setattr(pool, "MAX_FUTILE_TIMEOUTS", 10**9)
    exact = run_faults(PAIR, *faults, until_s=5000, sets=sets)
    assert 2000 < downtime_s(exact) < 4500
    assert downtime_s(skipping) == pytest.approx(downtime_s(exact), abs=2)
    client, retrying = (trial.world.instances[0].pools[0] for trial in (skipping, exact))
    assert client.attempts < retrying.attempts / 5
    assert client.blocked_timeouts == 0


def test_no_candidate_fix_blocks_the_replicas() -> None:
    """If this fails, an infinite timeout could be advised for servers that may be replicas."""
    for sets in ((), semi_sync("yes", "10s")):
        fixes = [fix.settings for fix in candidate_fixes(parse_design(PAIR, sets), ())]
        endless = [fix for fix in fixes if any("timeout=infinite" in setting for setting in fix)]
        assert endless == [semi_sync("master")]


FORCED = "mysqlfailover.monitor.force=yes"


def test_a_replica_that_is_down_at_start_up_is_never_reconnected() -> None:
    """If this fails, a monitor that started too early would seem to protect the master."""
    faults = "restart mysql@b at 10s after 20s", "restart monitor@mon at 12s after 3s"
    assert (
        not run_faults(PAIR, *faults, until_s=90, sets=(FORCED,)).world.managers["db"].is_protected
    )
    assert (
        writers(run_faults(PAIR, *faults, "down mysql@a at 90s", until_s=300, sets=(FORCED,))) == ""
    )


def test_discovery_skips_a_stopped_replica() -> None:
    """If this fails, a replica that has not replicated since its restart would be promoted."""
    faults = "restart mysql@b at 10s after 2s", "restart monitor@mon at 20s after 2s", DEAD
    options = "slaves=[]", "discover-slaves-login=yes", "force=yes"
    sets = tuple(f"mysqlfailover.monitor.{option}" for option in options)
    assert writers(run_faults(PAIR, *faults, until_s=300, sets=sets)) == "b"
    stopped = (*sets, "mysql.db.skip-slave-start=yes")
    assert writers(run_faults(PAIR, *faults, until_s=300, sets=stopped)) == ""


@pytest.mark.parametrize(("force", "writing"), [("no", ""), ("yes", "b")])
def test_force_accepts_a_candidate_without_the_replication_account(
    force: str, writing: str
) -> None:
    """If this fails, `force` would affect only the registration."""
    sets = "mysql.db.rpl-user=no", f"mysqlfailover.monitor.force={force}"
    assert writers(run_faults(PAIR, DEAD, until_s=300, sets=sets)) == writing


@pytest.mark.parametrize(("version", "read_only"), [("1.6.2", True), ("1.6.5", False)])
def test_catching_up_clears_read_only_on_the_supplier(version: str, read_only: bool) -> None:
    """If this fails, a replica would seem protected from writes after a failover by 1.6.5."""
    options = "slaves=[b, web]", "read-only=replicas", "version=5.6"
    sets = *(f"mysql.db.{option}" for option in options), f"mysqlfailover.monitor.version={version}"
    trial = run_faults(PAIR, "cut a-b at 30s", DEAD, until_s=300, sets=sets)
    assert trial.world.stores["db"].servers["mysql@web"].read_only == read_only


@pytest.mark.parametrize(
    ("site", "network", "is_quick"),
    [
        ("x", "reported-in-site", True),
        ("x", "dropped", False),
        ("y", "reported-in-site", False),
        ("y", "reported", True),
    ],
)
def test_a_dead_host_is_detected_quickly_only_if_it_is_reported(
    site: str, network: str, is_quick: bool
) -> None:
    """If this fails, the assumption that turns 1 min into 16 min could not be changed."""
    design = PAIR.replace("[a, b, mon, web]", f"{{a: {site}, b: x, mon: x, web: x}}")
    sets = (f"network.unreachable-hosts={network}",)
    trials = [
        run_faults(design, "down a at 60s", until_s=660, sets=sets, replication=n) for n in range(6)
    ]
    assert any(writers(trial) == "b" for trial in trials) == is_quick


def test_a_reset_ends_an_open_connection() -> None:
    """If this fails, a firewall rule added during the tool's ping would delay it for 15 min."""
    for at_s in range(60, 78, 2):
        assert writers(run_faults(PAIR, f"cut mon-a at {at_s}s refuse", until_s=130)) == "ab"


def test_a_restart_loop_costs_no_events() -> None:
    """If this fails, a monitor that cannot reach its master would slow long incidents down."""
    faults = "down a at 60s for 10h", "kill monitor@mon at 61s"
    trial = run_faults(PAIR, *faults, until_s=40_000, sets=(FORCED,))
    assert sum(record.event == "exit" for record in trial.world.trace.records) < 10
