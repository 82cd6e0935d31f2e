"""Estimate the yearly harm from single incidents, by stratified sampling.

A year's downtime is a sum over the faults of its profile: how often each comes, times what one of
them brings. So one incident of each kind tells more than a year does, in which most are alike. The
lengths of a fault are spread over its distribution, the long ones closer to each other, as only
these replace a master; each incident counts for the share of the distribution that it stands for.

What an incident brings depends on what others have left: a master at its second place may have the
majority of its monitors beside it. So each world has lived for some part of a year before.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import pairwise
from statistics import fmean
from typing import Final, NamedTuple

from sengu.experiments.fmea.symmetry import HostSymmetry
from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    Resettable,
    RunOrder,
    build_run,
)
from sengu.experiments.simulation.recording.failovers import SILENCES
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.trial import REST_NS
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.service_state import SecondClass
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S, YEAR_NS, from_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.streams import Stream, Streams

PARTS: Final = 8
"""Chosen: into so many parts the lengths of a fault are cut. Each has a world of its own, as much
depends on how a world stands, such as whether etcd's leader is beside the primary."""

_MUCH: Final = 0.2
"""Chosen: a fault that stands for this share of the time of the one that stands longest is tried
at several lengths in each world. Of others one is enough: measured, the ranges of a year stay as
they are, and two thirds of the incidents are saved."""

_LONG_S: Final = 60.0
"""Of faults that mostly are shorter, only the longest replace a master: these have the smallest
parts. What others bring grows with their length, and the longest take most time to simulate."""

_OF_SILENCES: Final = 2
"""Chosen: at so many lengths in each part, if it is a silence. Whether it replaces the master
depends on its length alone."""

_OF_OTHERS: Final = 4
"""Chosen: if it is another fault, the lengths are from every fourth part. What they bring depends
on what earlier ones have left, which differs between the worlds."""

REPLICATIONS: Final = 4
"""Chosen: so many times the incidents of a year are simulated, each time at other moments and with
other lengths. All commands take the same ones, and so tell the same numbers of a design."""

_LONGEST_NS: Final = 24 * 3600 * NS_PER_S
"""A world that does not come to rest is watched for so long."""

_HARMS: Final[frozenset[SecondClass]] = frozenset({"down", "split-brain"})

DEAD_S: Final = 1800.0
"""How long a host stays dead; mysqlfailover notices a silent one after 15 to 22 min."""


class IncidentSource(NamedTuple):
    """A recurring fault of a profile, on one target.

    Attributes:
        number: its place among the sources of a world.
        a_year: how often it comes.
        every: the distribution of the time between two, which may say how surely it is known.
        is_silence: nothing dies, and everything goes on when it is over.
        length: the distribution of how long it lasts; None if that is always the same.
        weighs: it stands for so much of a year that the range depends on its lengths.
    """

    number: int
    cause: str
    target: str
    a_year: float
    is_silence: bool
    length: Distribution | None
    every: Distribution | None = None
    weighs: bool = False

    @property
    def stands_s(self) -> float:
        """For how long it stands in a year."""
        return 0.0 if self.length is None else self.a_year * self.length.mean_s


@dataclass(frozen=True)
class YearlyHarm:
    """The yearly harm from one source of incidents, or from many.

    ``down_s``: the headline downtime, of which ``split_unserved_s`` fall into a split brain.
    ``writes_lost_of``: the same by data store.
    """

    down_s: float = 0.0
    split_brain_s: float = 0.0
    writes_lost: float = 0.0
    needless_failovers: float = 0.0
    writes_lost_of: Mapping[str, float] = field(default_factory=dict)
    split_unserved_s: float = 0.0

    @property
    def class_down_s(self) -> float:
        """The downtime outside split brain, which the JSON keys named after the downtime hold."""
        return max(0.0, self.down_s - self.split_unserved_s)

    @property
    def trouble_s(self) -> float:
        """How long users are not served, or two masters accept writes."""
        return self.class_down_s + self.split_brain_s

    def __add__(self, other: YearlyHarm) -> YearlyHarm:
        mine, its = self.writes_lost_of, other.writes_lost_of
        return YearlyHarm(
            self.down_s + other.down_s,
            self.split_brain_s + other.split_brain_s,
            self.writes_lost + other.writes_lost,
            self.needless_failovers + other.needless_failovers,
            {store: mine.get(store, 0.0) + its.get(store, 0.0) for store in {**mine, **its}},
            self.split_unserved_s + other.split_unserved_s,
        )

    def times(self, factor: float) -> YearlyHarm:
        """All of it as many times."""
        return YearlyHarm(
            factor * self.down_s,
            factor * self.split_brain_s,
            factor * self.writes_lost,
            factor * self.needless_failovers,
            {store: factor * lost for store, lost in self.writes_lost_of.items()},
            factor * self.split_unserved_s,
        )


class YearSample(NamedTuple):
    """One replication of the estimate: the harm from a sample of incidents.

    Attributes:
        waits_s: how long users wait when the host of a master dies for good, trial by trial; the
            mean of all masters.
        a_year: what a source brings in a year, by its number.
    """

    waits_s: tuple[float, ...]
    a_year: Mapping[int, YearlyHarm]


def sources_of(design: DesignSpec, profile: ProfileSpec) -> list[IncidentSource]:
    """Return the recurring faults that a profile brings to a design."""
    world = build_world(design, profile, Kernel(), traced=False, driven=True)
    found = [
        IncidentSource(
            number,
            source.cause,
            ", ".join(source.targets),
            YEAR_NS / NS_PER_S / source.every.mean_s,
            profile.faults[source.cause].fault in SILENCES,
            source.drawn_length and source.drawn_length[0],
            profile.faults[source.cause].every,
        )
        for number, source in enumerate(world.sources)
    ]
    much_s = _MUCH * max((one.stands_s for one in found), default=0.0)
    return [one._replace(weighs=one.stands_s > much_s) for one in found]


def masters_of(design: DesignSpec) -> list[str]:
    """The hosts whose death makes a replica take over; all hosts if there is no such thing."""
    return sorted({one.copies for one in design.programs() if one.copies} or design.hosts)


def sample_year(
    design: DesignSpec,
    profile: ProfileSpec,
    sources: Sequence[IncidentSource],
    seed: int,
    number: int,
    *,
    by_time_outs: bool = False,
) -> YearSample:
    """Simulate an incident of each source in each of a few worlds; each number has others.

    Every design meets the same ones: faults of the same lengths, at the same moments. Of equal
    hosts only the first has any, which stand for those of all.
    ``by_time_outs``: the designs differ in nothing else. Then users' waits are measured, too, and
    nothing was silent before, or each choice would have a past of its own.
    """
    streams = Streams(seed, number)
    lived = streams.stream("tuning", "lived")
    moments = [(part + lived.uniform()) / PARTS for part in lived.shuffled(range(PARTS))]
    parts = [
        streams.stream("tuning", one.cause, one.target).shuffled(range(PARTS)) for one in sources
    ]
    equals, firsts = HostSymmetry(design), dict[tuple[str, str], int]()
    stands_for = [
        firsts.setdefault((one.cause, equals.first(one.target)), one.number) for one in sources
    ]
    waits, a_year = [], dict.fromkeys(stands_for, YearlyHarm())
    for place, moment in enumerate(moments):
        order = design, profile, seed, number * PARTS + place
        if by_time_outs:
            masters = masters_of(design)
            stage = _IncidentRig(*order, once=len(masters) == 1)
            waits.append(fmean(map(stage.wait_s, masters)))
        stage = _IncidentRig(*order, lived_ns=round(moment * YEAR_NS), silences=not by_time_outs)
        for source, part in zip(sources, parts, strict=True):
            if source.number in a_year:
                a_year[source.number] += stage.part_of_year(source, part[place])
        del stage
        collect_after_run()
    numbers = (source.number for source in sources)
    return YearSample(
        tuple(waits), {one: a_year[first] for one, first in zip(numbers, stands_for, strict=True)}
    )


class _IncidentRig:
    """A world at rest, to which one incident after the other happens.

    It has lived for some time, with ``silences`` or without, and is as faults have left it.
    ``once``: only one will happen to it.
    """

    def __init__(
        self,
        design: DesignSpec,
        profile: ProfileSpec,
        seed: int,
        number: int,
        *,
        lived_ns: int = 0,
        silences: bool = True,
        once: bool = False,
    ) -> None:
        self.streams = Streams(seed, number)
        order = RunOrder("", design, "", profile, seed, number)
        self._beginning = Resettable(partial(_lived, order, lived_ns, silences=silences), once=once)

    def _begin(self, *name: str) -> Stream:
        """Begin again, and run to some moment of every timer's cycle."""
        self.driven = self._beginning.reset()
        self.world, self.recorder = self.driven
        self.kernel = self.world.kernel
        random = self.streams.stream("tuning", *name)
        self.kernel.run_until(self.kernel.now + random.between(0, REST_NS))
        return random

    def wait_s(self, host: str) -> float:
        """How long users wait when a host dies for good."""
        self._begin("death", host)
        death = parse_fault(f"down {host} at 0s", self.world.targets.names)
        struck = replace(death, at_ns=self.kernel.now)
        struck.schedule(self.world.board, self.world.targets)
        self.kernel.run_until(self.kernel.now + from_seconds(DEAD_S))
        self.recorder.close()
        return self.recorder.seconds("down")

    def part_of_year(self, source: IncidentSource, part: int) -> YearlyHarm:
        """The yearly harm from the incidents of a source in one stratum of its durations."""
        total = YearlyHarm()
        for place, (low, high, times) in enumerate(_lengths(source, part)):
            random = self._begin(source.cause, source.target, str(place))
            uniform = low + (high - low) * random.uniform()
            total += self._incident(source, uniform).times(times * (high - low) * source.a_year)
        return total

    def _incident(self, source: IncidentSource, uniform: float) -> YearlyHarm:
        """Strike a source and wait until the world is at rest; ``uniform`` chooses the length."""
        if _harm(self.world) is not None:
            return YearlyHarm()  # for good, and told of what began it
        before = self._so_far()
        self.driven.trigger(source.number, uniform)
        _rest(self.world)
        if _harm(self.world) is not None:
            # Nobody ends it.
            self.kernel.run_until(max(YEAR_NS, self.kernel.now))
        return self._so_far() + before.times(-1.0)

    def _so_far(self) -> YearlyHarm:
        """The total harm of all incidents in this world."""
        recorder = self.recorder
        recorder.close()
        recorder.incidents.clear()
        return YearlyHarm(
            recorder.unserved_s,
            recorder.seconds("split-brain"),
            recorder.writes_lost,
            float(recorder.failovers.needless),
            {name: store.lost for name, store in self.world.stores.items()},
            recorder.split_unserved_s,
        )


def _lived(order: RunOrder, until_ns: int, *, silences: bool) -> DrivenWorld:
    """A world to which faults have come by themselves until some time, and what they began is over.

    Those that strike later are told to.
    """
    made = build_run(order, driven=not until_ns)
    if until_ns:
        sources, causes = made.world.sources, order.profile.faults
        for source in sources:
            if not silences and causes[source.cause].fault in SILENCES:
                source.disable_random_arrivals()
        made.kernel.run_until(until_ns)
        for source in sources:
            source.disable_random_arrivals()
        _rest(made.world)
    return made


def _rest(world: World) -> None:
    """Go on until nothing is scheduled; if something always is, for a day."""
    kernel = world.kernel
    latest_ns = kernel.now + _LONGEST_NS
    while (due_ns := kernel.next_due_ns()) is not None:
        if due_ns >= (latest_ns if _harm(world) is None else YEAR_NS):
            break
        kernel.step()


def _harm(world: World) -> SecondClass | None:
    """Return the current harm: down, split brain, or None."""
    second = world.service.second
    return second if second in _HARMS else None


def _lengths(source: IncidentSource, part: int) -> Iterator[tuple[float, float, float]]:
    """Between which shares of its law the lengths of incidents are, and how often each counts."""
    if source.is_silence:
        several = _OF_SILENCES if source.weighs else 1
        ends = (_share_below(source, part + place / several) for place in range(several + 1))
        yield from ((low, high, 1.0) for low, high in pairwise(ends))
        return
    apart = _OF_OTHERS if source.weighs else PARTS
    others = range(part, part + (1 if source.length is None else PARTS), apart)
    for other in others:
        low, high = (_share_below(source, end) for end in (other % PARTS, other % PARTS + 1))
        yield low, high, 1 / len(others)


def _share_below(source: IncidentSource, part: float) -> float:
    """The share of the incidents of a source that are in the parts before this one."""
    if source.length is None:
        return part / PARTS
    return 1 - (1 - part / PARTS) ** (3 if source.length.mean_s < _LONG_S else 2)
