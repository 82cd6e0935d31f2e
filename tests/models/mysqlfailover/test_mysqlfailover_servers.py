"""mysqlfailover with the MySQL model: server options that help or block a failover."""

from __future__ import annotations

import pytest

from sengu.experiments.fmea.candidates import candidate_fixes
from sengu.experiments.simulation.trials.trial import Trial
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
    assert "rpl_semi_sync_master_enabled" in manager.obstacle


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


def test_no_candidate_fix_blocks_the_replicas() -> None:
    """If this fails, an infinite timeout could be advised for servers that may be replicas."""
    for sets in ((), semi_sync("yes", "10s"), semi_sync("yes")):
        fixes = [fix.settings for fix in candidate_fixes(parse_design(PAIR, sets), ())]
        endless = [fix for fix in fixes if any("timeout=infinite" in setting for setting in fix)]
        assert endless == [semi_sync("master")]
