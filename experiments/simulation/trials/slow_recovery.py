"""Continue a trial whose harm has outlasted it, to see whether the service is only slow."""

from typing import Final

from sengu.experiments.simulation.trials.trial import Trial
from sengu.sim.clock import NS_PER_S

_FIRST_EXTENSION_NS: Final = 600 * NS_PER_S
_MAX_EXTENSIONS: Final = 7
_MAX_EXTENSION_EVENTS: Final = 1000
"""Heuristic: the limits of the wait for a slow recovery. Each extension doubles the wait."""

_HARMFUL: Final = ("down", "split-brain")


def await_recovery(trial: Trial) -> int:
    """Continue a finished trial; return the extra time within which it recovers, or else 0.

    The trial's meters are closed, so it must be run again to measure that time.
    """
    kernel = trial.world.kernel
    service = trial.world.service
    max_events = kernel.events + _MAX_EXTENSION_EVENTS

    waited_ns = 0
    for doublings in range(_MAX_EXTENSIONS):
        if service.availability_class not in _HARMFUL or kernel.events > max_events:
            break
        waited_ns = _FIRST_EXTENSION_NS << doublings
        kernel.run_until(trial.end_ns + waited_ns)

    has_recovered = service.availability_class not in _HARMFUL
    return waited_ns if has_recovered else 0
