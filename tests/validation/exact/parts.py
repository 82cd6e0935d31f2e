"""Building blocks of the exact models: failing units, repair crews, and an outage meter."""

from collections.abc import Callable
from typing import Final

from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Distribution, Exponential, Fixed
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, source_path
from sengu.sim.faults import Effect, FaultBoard
from sengu.sim.metering import StateMeter
from sengu.sim.repair import Crew
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch

HOUR_S: Final = 3600.0
YEAR_H: Final = 8766.0


def hours(count: float) -> int:
    """Convert hours to nanoseconds."""
    return from_seconds(count * HOUR_S)


def exponential_h(mean_h: float) -> Exponential:
    """Return an exponential distribution with a mean in hours."""
    return Exponential(mean_h * HOUR_S)


def board_of(kernel: Kernel) -> FaultBoard:
    """Return a fault board without a trace."""
    return FaultBoard(kernel, Trace(enabled=False))


def make_crew(kernel: Kernel, size: int, fix: Distribution, path: str = "crew") -> Crew:
    """Return a crew with no response time, as in the textbook models."""
    return Crew(kernel, path, size, Fixed(0.0), fix, Trace(enabled=False))


class Unit(Entity):
    """A unit that is either working or failed."""

    good: bool = state(True)

    def is_good(self) -> bool:
        """Return whether the unit works; meters take this method as their reading."""
        return self.good

    def effect(self) -> Effect:
        """Return the effect of a fault: the unit is failed while the fault is active."""
        return Effect(self._fail, self._recover)

    def _fail(self) -> None:
        self.good = False

    def _recover(self) -> None:
        self.good = True


def wear(
    kernel: Kernel,
    board: FaultBoard,
    target: str,
    effect: Effect,
    every: Distribution,
    *,
    lasts: Distribution | None = None,
    crew: Crew | None = None,
    cause: str = "wear",
) -> FaultSource:
    """Make ``target`` fail after uptimes drawn from ``every``, for ``lasts`` or until repaired."""
    path = source_path(cause, target)
    return FaultSource(kernel, board, path, cause, "down", [(target, effect)], every, lasts, crew)


def make_failing_units(
    kernel: Kernel, board: FaultBoard, count: int, every: Distribution, *, crew: Crew
) -> tuple[Unit, ...]:
    """Return ``count`` units that share an uptime distribution and a repair crew."""
    units = tuple(Unit(kernel, f"unit/{number}") for number in range(count))
    for unit in units:
        wear(kernel, board, unit.path, unit.effect(), every, crew=crew)
    return units


class Outages:
    """The duration and number of periods in which a condition was false."""

    def __init__(self, kernel: Kernel, path: str, good: Callable[[], bool]) -> None:
        self.meter = StateMeter(kernel, path, good, initial=True)
        self.count = 0
        self._warm_up_down_ns = 0
        self._watch = Watch(kernel, f"{path}/turns", good, self._on_change, initial=True)

    def _on_change(self, good: bool) -> None:
        self.count += not good

    def restart(self) -> None:
        """Discard the measurements so far, to end a warm-up."""
        self.count = 0
        self.meter.close()
        self._warm_up_down_ns = self.meter.totals_ns.get(False, 0)

    def down_h(self) -> float:
        """Return the downtime so far, in hours."""
        self.meter.close()
        down_ns = self.meter.totals_ns.get(False, 0) - self._warm_up_down_ns
        return to_seconds(down_ns) / HOUR_S
