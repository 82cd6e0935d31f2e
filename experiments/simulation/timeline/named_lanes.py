"""The lanes that a timeline must show: the programs that users waited for, and user scripts."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.simulation.timeline.lanes import (
    NAMES_PREFIX,
    find_templated_host,
    make_names_reader,
    name_lane,
)
from sengu.experiments.simulation.trials.stale_names import describe_lost_naming
from sengu.experiments.simulation.world.world import World
from sengu.models.application.pool import Pool
from sengu.models.base.hosts.process import Process
from sengu.sim.clock import NS_PER_S
from sengu.sim.metering import StateMeter
lazy from sengu.experiments.simulation.timeline.marks import MarkedEvent
lazy from sengu.experiments.simulation.world.outage_stage import Blocker, OutageStage

_LONG_NS: Final = 60 * NS_PER_S
_MAJOR_SHARE: Final = 0.25
"""Heuristic: a further program is shown if it blocks users this long, or for this share."""


class Suspect(NamedTuple):
    """The lane of a blocking program. One lane stands for all of the same ``program``."""

    program: str
    lane: str
    host: str = ""


class BlockerRecorder:
    """A recorder of the programs that block users at each moment."""

    def __init__(self, world: World, outage: OutageStage) -> None:
        self._world = world
        self._outage = outage
        self._processes = _index_processes(world)
        self._intervals: list[tuple[frozenset[Suspect], int, int]] = []
        self.meter = StateMeter(world.kernel, "timeline/blockers", self._read, frozenset[Suspect]())
        self.meter.listen(self._record)

    def measure(self, start_ns: int, end_ns: int) -> dict[Suspect, int]:
        """Return how long the main programs' lanes blocked users, the worst program first."""
        lanes_ns = Counter[Suspect]()
        programs_ns = Counter[str]()
        outage_ns = 0
        for suspects, start, end in self._intervals:
            lasted_ns = min(end, end_ns) - max(start, start_ns)
            if suspects and lasted_ns > 0:
                outage_ns += lasted_ns
                lanes_ns.update(dict.fromkeys(suspects, lasted_ns))
                programs_ns.update({suspect.program: lasted_ns for suspect in suspects})

        least_ns = min(_LONG_NS, _MAJOR_SHARE * outage_ns, max(programs_ns.values(), default=0))
        main = sorted(suspect for suspect in lanes_ns if programs_ns[suspect.program] >= least_ns)
        main.sort(key=lambda suspect: (-programs_ns[suspect.program], -lanes_ns[suspect]))
        return {suspect: lanes_ns[suspect] for suspect in main}

    def _record(self, suspects: frozenset[Suspect], start_ns: int, end_ns: int) -> None:
        self._intervals.append((suspects, start_ns, end_ns))

    def _read(self) -> frozenset[Suspect]:
        blockers = self._outage.ranked_blockers()
        return frozenset(suspect for blocker in blockers for suspect in self._blame(blocker))

    def _blame(self, blocker: Blocker) -> Iterator[Suspect]:
        """Yield the lanes that show why an instance's requests fail."""
        world = self._world
        stage, instance, needs = blocker
        if not isinstance(needs, Pool):
            yield self._suspect(needs or instance.process)
            return

        if describe_lost_naming(world, needs):
            yield Suspect("consul", "consul")

        proxy = needs.resolution.proxy
        if proxy is not None and (not proxy.running or stage == "publish"):
            yield self._suspect(proxy)
        elif not world.stores[needs.store].writable_masters:
            for lane in world.managers[needs.store].lanes:
                yield Suspect(f"{lane.kind}/{needs.store}", lane.name)
        else:
            names = list(self._list_stale_names(needs.store)) if stage == "publish" else []
            yield from names or [self._suspect(instance.process)]

    def _suspect(self, process: Process) -> Suspect:
        return self._processes.get(process.path, Suspect(process.path, process.path))

    def _list_stale_names(self, store: str) -> Iterator[Suspect]:
        world = self._world
        for name in world.service.published:
            if name.store.name == store and name.state != "right":
                yield Suspect(f"name/{store}", name_lane(name))

        host = find_templated_host(world)
        if world.names is not None and host and make_names_reader(world.names, host)() != "current":
            yield Suspect("names", NAMES_PREFIX + host, host)


def _index_processes(world: World) -> dict[str, Suspect]:
    """Return the suspect for each process of the design, by its path."""
    suspects = {}
    for program in world.service.design.programs():
        path = f"{program.process}@{program.host}"
        suspects[path] = Suspect(f"{program.system.name}/{program.group}", path, program.host)
    return suspects


def find_named_lanes(
    world: World,
    blocked_ns: Mapping[Suspect, int],
    eventful: Mapping[str, bool],
    marks: Iterable[MarkedEvent],
) -> list[str]:
    """Return a lane for the main blocker, for each script, and for each further blocker.

    ``eventful`` has an entry for each lane. Of several instances, the one that blocked users for
    longest is chosen, or else the one with most to show.
    """
    mark_counts = Counter(mark.lane for mark in marks)

    def rank(suspect: Suspect) -> tuple[int, int, bool]:
        return blocked_ns.get(suspect, 0), mark_counts[suspect.lane], eventful[suspect.lane]

    def choose_lanes(suspects: Sequence[Suspect]) -> list[str]:
        by_program = defaultdict(list)
        for suspect in suspects:
            if suspect.lane in eventful:
                by_program[suspect.program].append(suspect)
        return [max(instances, key=rank).lane for instances in by_program.values()]

    blockers = choose_lanes(list(blocked_ns))
    processes = _index_processes(world)
    scripts = choose_lanes([processes[script.process.path] for script in world.scripts.values()])
    return list(dict.fromkeys([*blockers[:1], *scripts, *blockers[1:]]))
