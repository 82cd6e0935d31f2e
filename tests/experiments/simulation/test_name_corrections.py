"""On-call operators correct a master's name while a fault keeps the name service wrong."""

from dataclasses import replace

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.people_worlds import ACKNOWLEDGE_S, PEOPLE, RESTART_S, OperatorWorld
from tests.support.short_trials import parse_design

DESIGN = """
hosts: {dc: [r1, r2, ops, web]}
redis: {shop: {master: r1, replicas: [r2], appendonly: yes}}
sentinel: {shop: {processes: [r1, r2, ops], down-after-milliseconds: 5s}}
consul: {servers: [ops]}
names: {hosts: [web]}
applications: {web: {instances: [web], stores: {shop: {resolver: %s}}}}
"""
RESPONSE_S = 120.0 + ACKNOWLEDGE_S + RESTART_S
FAILOVER = "down redis@r1 at 10min for 2min"


def run_attended(client: str, *faults: str) -> Trial:
    design = parse_design(DESIGN % client)
    script = parse_script(design, faults)
    return run_trial(TrialConfig(design, script, from_seconds(6 * 3600), people=PEOPLE))


def count_events(trial: Trial, event: str) -> int:
    return sum(record.event == event for record in trial.world.trace.records)


@pytest.mark.parametrize(
    ("client", "program"),
    [
        ("consul-template", "consul-template@web"),
        ("consul-template, runtime: go", "consul-template@web"),
        ("consul-template, runtime: jvm", "consul-template@web"),
        ("consul-template", "consul@r2"),
        ("consul", "consul@r2"),
        ("consul", "consul@web"),
        ("consul", "consul@ops"),
    ],
)
def test_the_outage_ends_when_the_operator_responds(client: str, program: str) -> None:
    """If this fails, a wrong name is an outage until its fault is repaired."""
    trial = run_attended(client, f"down {program} at 60s", FAILOVER)
    # With a stale name, the old master serves for 10 s after its return.
    assert RESPONSE_S - 11.0 < trial.total_downtime_s < RESPONSE_S + 3.0
    assert count_events(trial, "corrects-name") == 1
    assert not count_events(trial, "escalated")
    assert not trial.world.processes[program].alive


@pytest.mark.parametrize(("lasts", "corrections"), [("1h", 1), ("1d", 2)])
def test_the_name_follows_a_failover_only_after_the_repair(lasts: str, corrections: int) -> None:
    """If this fails, a correction outlasts its fault, or repairs the name service."""
    fault = f"down consul-template@web at 60s for {lasts}"
    trial = run_attended("consul-template", fault, FAILOVER, "down redis@r2 at 3h for 2min")
    assert count_events(trial, "corrects-name") == corrections
    assert trial.total_downtime_s == pytest.approx(corrections * RESPONSE_S, abs=45.0)
    audited = run_trial(replace(trial.config, engine="audit"))
    assert audited.world.trace.records == trial.world.trace.records


def test_a_name_is_pinned_if_consul_cannot_publish_it() -> None:
    """If this fails, operators keep sending a registration that has already failed."""
    faults = ("down consul01 at 10s", "down consul02 at 10s", "down mysql@db01 at 60s")
    world = OperatorWorld("deck-mysql", faults=faults)
    world.run_until(3600.0)
    assert len(world.log("corrects-name")) == 2
    assert RESPONSE_S < world.close().class_seconds("down") < 2 * RESPONSE_S


def test_no_name_is_pinned_on_a_host_that_users_cannot_reach() -> None:
    """If this fails, operators send writes to an isolated master, and close the alert."""
    world = OperatorWorld("deck-redis", faults=("isolate a02 at 60s", "down a01 at 30min"))
    world.run_until(3600.0)
    assert world.log("corrects-settings")
    assert not world.log("corrects-name")
