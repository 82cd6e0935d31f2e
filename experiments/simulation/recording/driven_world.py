"""A world with its recorder, which somebody drives: to a time, or from fault to fault.

Whatever is simulated here is one: a year of a study, an incident that is replayed, a fault that is
tried. Those who try many things in one design put its world back in between (:class:`Beginning`).
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Generic, NamedTuple, TypeVar

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.checkpoint import Checkpoint, SnapshotError
from sengu.sim.clock import YEAR_NS
from sengu.sim.engine import Engine, Kernel
from sengu.sim.recorded_faults import RecordedFault

T = TypeVar("T")


@dataclass(frozen=True)
class RunOrder:
    """The parameters of a run; ``horizon_ns`` is one year by default."""

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    seed: int = 0
    replication: int = 0
    horizon_ns: int = YEAR_NS
    engine: Engine = "fast"


class DrivenWorld(NamedTuple):
    """A world that is built and has not begun, with its recorder."""

    world: World
    recorder: Recorder

    @property
    def kernel(self) -> Kernel:
        """The kernel of the world."""
        return self.world.kernel

    def strike(self, number: int, length: float | None = None) -> None:
        """Strike a source of faults now; nothing happens while its last fault stands, as by nature.

        ``length``: which share of its faults is shorter than this one; None: as it is drawn.
        """
        source = self.world.sources[number]
        if length is not None and (drawn := source.drawn_length):
            drawn[1].put(length)
        source.trigger()
        self.kernel.settle()


def recorded(
    order: RunOrder,
    *,
    traced: bool = False,
    driven: bool = False,
    faults: Sequence[RecordedFault] | None = None,
) -> DrivenWorld:
    """Build the world of a run; ``driven``, and ``faults`` that strike in place of others, are
    those of `build_world`.
    """
    kernel = Kernel(engine=order.engine, seed=order.seed, replication=order.replication)
    of = {"traced": traced, "driven": driven}
    world = build_world(order.design, order.profile, kernel, faults=faults, **of)
    return DrivenWorld(world, Recorder(world))


class Beginning(Generic[T]):
    """A world as ``make`` leaves it, which can be so again and again.

    ``once``: that will hardly be asked for, so how the world stands is not noted.
    """

    def __init__(self, make: Callable[[], T], *, once: bool = False) -> None:
        self._make = make
        self._made: T | None = make()
        self._start: Checkpoint | None = None
        if not once:
            # What somebody's own script has begun cannot be put back.
            with suppress(SnapshotError):
                self._start = Checkpoint(self._made)

    def again(self) -> T:
        """Put it back, or make it anew; what was had before is no longer valid."""
        made = self._made
        if self._start is not None:
            self._start.restore()
        else:
            self._made = None
        return self._make() if made is None else made
