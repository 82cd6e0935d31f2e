"""Reads from replicas, and clients that find their server among several hosts."""

from __future__ import annotations

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.shipped_specs import design_of

READS = "applications.shop.stores.cart.reads={rate: 950/s}"


def tried(fault: str, engine: Engine = "fast") -> Trial:
    design = design_of("keepalived-pair", (READS,))
    order = TrialConfig(design, parse_script(design, (fault,)), from_seconds(60.0), engine=engine)
    return run_trial(order)


def test_reads_go_on_without_a_master() -> None:
    """If this fails, a store that can be read counts as down while its master is replaced."""
    seconds = tried("hang redis@db1 at 10s for 2s").class_seconds()
    assert seconds["degraded"] == pytest.approx(2.0, abs=0.1)
    assert "down" not in seconds


def test_reads_fail_with_their_replica() -> None:
    """If this fails, the loss of a replica costs nobody anything."""
    trial = tried("down db2 at 10s for 20s")
    reads = [pool.reads for one in trial.world.instances for pool in one.pools]
    assert all(one is not None and one.serves for one in reads)
    assert trial.class_seconds()["down"] == pytest.approx(6.0, abs=1.1)


def test_reads_follow_the_address_that_moves() -> None:
    """If this fails, the reads of a pair of HAProxies end with the first of them."""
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
    """If this fails, a replica's clients sleep through what concerns them."""
    stories = [
        [str(record) for record in tried("isolate db2 at 10s for 15s", engine).world.trace.records]
        for engine in ("naive", "fast", "audit")
    ]
    assert stories[0] == stories[1] == stories[2]


def test_a_client_finds_the_master_among_several_hosts() -> None:
    """If this fails, an address that names all servers leads to a replica."""
    sets = tuple(
        f"applications.shop.stores.cart.{one}" for one in ("resolver=hosts", "haproxy=null")
    )
    design = design_of("keepalived-pair", sets)
    script = parse_script(design, ("down db1 at 10s for 60s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(40.0)))
    led_to = {pool.server for one in trial.world.instances for pool in one.pools}
    assert led_to == set(trial.world.stores["cart"].accepting)
