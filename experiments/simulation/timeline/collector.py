"""Record the state of each timeline lane while a world runs, with one meter for each lane."""

from functools import partial

from sengu.experiments.simulation.timeline.lanes import lower_lanes, upper_lanes
from sengu.experiments.simulation.timeline.named_lanes import BlockerRecorder
from sengu.experiments.simulation.trials.unserved import UnservedMeter
from sengu.experiments.simulation.world.outage_stage import OutageStage
from sengu.experiments.simulation.world.world import World
from sengu.models.base.stores.failover import Manager
from sengu.models.base.system import Lane
from sengu.sim.metering import StateMeter
from sengu.sim.watch import Watch


class Collector:
    """A recorder of lane states. Create it before the run starts.

    `bars` returns the intervals of a lane as (state, start_ns, end_ns).
    """

    def __init__(self, world: World, outage: OutageStage | None = None) -> None:
        """Start recording; with ``outage``, also which programs block users."""
        self.world = world
        self.blockers = None if outage is None else BlockerRecorder(world, outage)
        self.unserved = UnservedMeter(world, "timeline/unserved")
        self.kinds: dict[str, str] = {}
        self.groups: dict[str, str] = {}
        self._bars: dict[str, list[tuple[str, int, int]]] = {}
        self._meters: list[StateMeter[str]] = []

        upper = upper_lanes(world)
        lower = lower_lanes(world)
        self._upper = [lane.name for lane in upper]
        self._lower = [lane.name for lane in lower]
        self._monitors: dict[str, list[str]] = {name: [] for name in world.stores}
        for lane in (*upper, *lower):
            self._add_lane(lane)

        for manager in world.managers.values():
            self._add_monitors(manager)
            # An operator may start another monitor during the run.
            path = f"timeline/monitors/{manager.store.name}"
            names = partial(_monitors, manager)
            on_change = partial(self._on_monitors_changed, manager)
            Watch(world.kernel, path, names, on_change, initial=names())

    def _on_monitors_changed(self, manager: Manager, names: tuple[str, ...]) -> None:
        self._add_monitors(manager)

    def _add_monitors(self, manager: Manager) -> None:
        for lane in manager.lanes:
            if lane.name not in self.kinds:
                self._monitors[manager.store.name].append(lane.name)
                self._add_lane(lane)

    def _add_lane(self, lane: Lane) -> None:
        self.kinds[lane.name] = lane.kind
        self.groups[lane.name] = lane.group or lane.name
        self._bars[lane.name] = []

        path = f"timeline/{lane.name}"
        # The first reading is taken when the kernel next settles, at the same simulated time.
        meter = StateMeter(self.world.kernel, path, lane.read, initial="")
        meter.listen(partial(self._record, lane.name))
        self._meters.append(meter)

    def _record(self, lane: str, state: str, start_ns: int, end_ns: int) -> None:
        bars = self._bars[lane]
        if bars:
            last_state, last_start_ns, last_end_ns = bars[-1]
            if last_state == state and last_end_ns == start_ns:
                bars[-1] = (state, last_start_ns, end_ns)
                return
        bars.append((state, start_ns, end_ns))

    def close(self) -> None:
        """Close the intervals that are still open."""
        for meter in self._meters:
            meter.close()
        if self.blockers is not None:
            self.blockers.meter.close()

    @property
    def lanes(self) -> list[str]:
        """The lanes from top to bottom."""
        monitors = (lane for lanes in self._monitors.values() for lane in lanes)
        return [*self._upper, *monitors, *self._lower]

    def bars(self, lane: str) -> list[tuple[str, int, int]]:
        """Return the intervals of a lane."""
        return self._bars[lane]


def _monitors(manager: Manager) -> tuple[str, ...]:
    return tuple(lane.name for lane in manager.lanes)
