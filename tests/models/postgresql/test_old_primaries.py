"""The return of an old PostgreSQL primary: whether it can follow, and its repair if not."""

import sengu
from sengu.experiments.commands.inject.remarks import list_remarks
from sengu.experiments.outcomes.consequences import simulate_consequences
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S
from tests.support.patroni_trials import PatroniTrial
from tests.support.people_worlds import OperatorWorld

ISOLATE_PRIMARY = "isolate a at 0s for 2min"
NO_REWIND = "postgresql.use-pg-rewind=no"


def follows(result: PatroniTrial, host: str) -> bool:
    (primary,) = result.store.writable_masters
    server = result.store.servers[f"postgresql@{host}"]
    return server in result.store.servers[primary.address].streaming_standbys


def test_a_shutdown_alone_keeps_an_old_primary_out() -> None:
    """A server that PostgreSQL rejects with "new timeline forked off" does not rejoin.

    Measured with PostgreSQL 15.18 and Patroni 4.1.5: after a partition without a single write, the
    old primary never received another row.
    """
    result = PatroniTrial(ISOLATE_PRIMARY, sets=(NO_REWIND,), until_s=300)
    assert result.store.lost_writes == 0
    assert result.at("diverged", "postgresql@a") < 200
    assert not follows(result, "a")
    assert follows(PatroniTrial(ISOLATE_PRIMARY, until_s=300), "a")


def test_a_crashed_primary_follows_without_a_rewind() -> None:
    """A crash needs no base backup; the real PostgreSQL 15.18 resumed streaming."""
    result = PatroniTrial("down a at 0s for 60s", sets=(NO_REWIND,), until_s=300)
    assert result.new_primary
    assert follows(result, "a")


def test_a_primary_that_shut_down_cleanly_follows_after_a_rewind() -> None:
    """If this fails, crash recovery after pg_rewind would make the server diverge again."""
    result = PatroniTrial(ISOLATE_PRIMARY, "shutdown a at 1s for 3min", until_s=600)
    assert result.at("running pg_rewind", "patroni@a") < 600
    assert follows(result, "a")


def test_two_servers_do_not_survive_a_second_failure_without_a_rewind() -> None:
    """If this fails, a design would count as protected by a copy that no longer receives writes."""
    result = PatroniTrial(
        ISOLATE_PRIMARY, sets=(NO_REWIND,), also=("postgresql.pg.replicas=[b]",), until_s=300
    )
    assert result.writes_to == ["b"]
    assert not result.cluster.is_protected
    # `sengu faults` says "(unprotected)" then.
    assert simulate_consequences(result.trial.config, passes=False).protection == "by a person"


def test_diverged_standby_is_reported() -> None:
    """A trial does not look healthy if one of three servers is permanently out."""
    remarks = " ".join(
        list_remarks(PatroniTrial(ISOLATE_PRIMARY, sets=(NO_REWIND,), until_s=300).trial)
    )
    assert "postgresql@a no longer replicates" in remarks and "patronictl reinit" in remarks
    assert "no longer replicates" not in " ".join(
        list_remarks(PatroniTrial(ISOLATE_PRIMARY, until_s=300).trial)
    )


MANUAL_FAILOVER = """
title: people promote
hosts: {a: {site: x}, b: {site: x}, c: {site: x}}
network: {within-site: 0.2ms}
postgresql: {pg: {primary: a, replicas: [b], restart: 1s}}
applications:
  shop: {instances: {web1: c}, stores: {pg: {resolver: hosts, write-rate: 20/s}}, restart: 1s}
"""


def test_advice_without_patroni_does_not_mention_it() -> None:
    """If this fails, the user would be told to run a program that the design does not have."""
    design = sengu.parse_design(MANUAL_FAILOVER).spec
    script = parse_script(design, ["kill web1@c at 60s"])
    trial = run_trial(TrialConfig(design, script, 600 * NS_PER_S))
    old, new = trial.world.stores["pg"].servers.values()
    new.promote()
    trial.world.kernel.run_until(trial.end_ns + 60 * NS_PER_S)
    old.stop("fast")
    trial.world.kernel.run_until(trial.end_ns + 120 * NS_PER_S)
    old.start(standby=True, primary=new)
    trial.world.kernel.run_until(trial.end_ns + 180 * NS_PER_S)
    remarks = " ".join(list_remarks(trial))
    assert "postgresql@a no longer replicates" in remarks and "pg_basebackup" in remarks
    assert "patroni" not in remarks.lower()


def test_operator_rebuilds_a_diverged_server() -> None:
    """An old primary does not stay out forever if an operator is there to repair it."""
    world = OperatorWorld(
        "patroni-3-hosts",
        f"patroni.pg.{NO_REWIND}",
        "operator.restore-redundancy={after: 10min}",
        faults=(ISOLATE_PRIMARY,),
    )
    store = world.world.stores["pg"]
    world.run_until(600.0)
    assert world.log("diverged", "postgresql@a")
    world.run_until(1200.0)
    assert len(world.log("restores")) == 1
    (primary,) = store.writable_masters
    assert len(store.servers[primary.address].streaming_standbys) == 2
