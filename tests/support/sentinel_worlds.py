"""Run trials of ``sentinel-3-hosts``, configured like the measured clusters.

Each of the hosts a, b and c runs a Sentinel and a Redis server.
"""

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
    """Run the design with the overrides ``sets`` and the scripted ``faults``."""
    spec = design_of("sentinel-3-hosts", (*AS_MEASURED, *sets))
    config = TrialConfig(
        spec, parse_script(spec, faults), until_s * NS_PER_S, 0, replication, engine
    )
    return run_trial(config, *attach)


def log_of(result: Trial) -> EventLog:
    """Return the events from the first fault on, timed in seconds after it."""
    return EventLog(result.world.trace.records, result.fault_ns)


def only(event: Event | None) -> Event:
    """Return an event, asserting that it occurred."""
    assert event is not None
    return event
