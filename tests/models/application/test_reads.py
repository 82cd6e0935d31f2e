"""Reads from replicas, and clients that find their server among several hosts."""

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.shipped_specs import design_of

READS = "applications.shop.stores.cart.reads={rate: 950/s}"


def run_fault(fault: str, engine: Engine = "fast") -> Trial:
    design = design_of("keepalived-pair", (READS,))
    order = TrialConfig(design, parse_script(design, (fault,)), from_seconds(60.0), engine=engine)
    return run_trial(order)


def test_reads_continue_without_a_master() -> None:
    """If this fails, a readable store counts as down while its master is being replaced."""
    seconds = run_fault("hang redis@db1 at 10s for 2s").class_seconds()
    assert seconds["degraded"] == pytest.approx(2.0, abs=0.1)
    assert "down" not in seconds


def test_reads_fail_with_their_replica() -> None:
    """If this fails, the loss of a replica has no effect on reads."""
    trial = run_fault("down db2 at 10s for 20s")
    reads = [pool.reads for instance in trial.world.instances for pool in instance.pools]
    assert all(pool is not None and pool.is_serving for pool in reads)
    assert trial.class_seconds()["down"] == pytest.approx(6.0, abs=1.1)


def test_reads_follow_the_virtual_ip() -> None:
    """If this fails, reads through an HAProxy pair stop when the first HAProxy fails."""
    listen = "{of: cart, check: tcp-check, expect: 'role:slave', inter: 1s}"
    design = design_of(
        "keepalived-pair",
        (
            f"haproxy.lb.listen.cart-replicas={listen}",
            "applications.shop.stores.cart.reads={rate: 950/s, haproxy: cart-replicas}",
        ),
    )
    script = parse_script(design, ("down lb1 at 10s for 5min",))
    trial = run_trial(TrialConfig(design, script, from_seconds(200.0)))
    assert 3.0 < trial.class_seconds()["down"] < 12.0


def test_engines_agree_on_reads() -> None:
    """If this fails, the fast engine skips events that affect a replica's clients."""
    stories = [
        [
            str(record)
            for record in run_fault("isolate db2 at 10s for 15s", engine).world.trace.records
        ]
        for engine in ("naive", "fast", "audit")
    ]
    assert stories[0] == stories[1] == stories[2]


def test_a_client_finds_the_master_among_several_hosts() -> None:
    """If this fails, a multi-host connection string ends up on a replica."""
    sets = tuple(
        f"applications.shop.stores.cart.{setting}" for setting in ("resolver=hosts", "haproxy=null")
    )
    design = design_of("keepalived-pair", sets)
    script = parse_script(design, ("down db1 at 10s for 60s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(40.0)))
    servers = {pool.server for instance in trial.world.instances for pool in instance.pools}
    assert servers == set(trial.world.stores["cart"].writable_masters)
