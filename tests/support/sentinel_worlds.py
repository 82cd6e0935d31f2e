"""Trials of ``sentinel-3-hosts`` as measured: hosts a, b, c with a Sentinel and a Redis each."""

from __future__ import annotations

from sengu.experiments.simulation.trials.event_log import Event, EventLog
from sengu.experiments.simulation.trials.trial import (
    Attach,
    Trial,
    TrialConfig,
    parse_script,
    run_trial,
)
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine
from tests.support.shipped_specs import AS_MEASURED, design_of


def trial(
    *faults: str,
    until_s: int,
    replication: int = 0,
    sets: tuple[str, ...] = (),
    engine: Engine = "fast",
    attach: tuple[Attach, ...] = (),
) -> Trial:
    """Run the design with these values changed, under this script."""
    spec = design_of("sentinel-3-hosts", (*AS_MEASURED, *sets))
    order = TrialConfig(
        spec, parse_script(spec, faults), until_s * NS_PER_S, 0, replication, engine
    )
    return run_trial(order, *attach)


def log_of(done: Trial) -> EventLog:
    """Return what was logged from the first fault on, in seconds since then."""
    return EventLog(done.world.trace.records, done.fault_ns)


def only(event: Event | None) -> Event:
    """Return an event that must have happened."""
    assert event is not None
    return event
