"""Simulate incidents: the regenerative cycles of a world, from one state at rest to the next.

A world is at rest when nothing is scheduled but the next fault. If faults come by exponential
distributions, what follows depends only on the state at rest, and not on the past. So incidents are
cycles between two regenerations, and the states at rest form a Markov chain (a Markov renewal
process). One world simulates a *stream*: a few incidents, one after the other, each started as a
proposal says.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, lru_cache, reduce
from operator import xor
from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.driven_world import DrivenWorld, RunOrder, build_run
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.simulation.recording.rows import Point, run_row
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import fault_laws
from sengu.experiments.study.estimators.importance_sampling.martingale_control import (
    AwaitedDurations,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    DIMENSIONS,
    NO_FAULT,
    Mixture,
    Start,
    index_at,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Exponential
from sengu.sim.streams import Streams

STREAM_SIZE: Final = 32
"""Incidents of a stream. So few, because forced faults lead away from the state in which years
begin, and a year has a dozen incidents."""

_SOBOL_POINTS: Final = 32
"""So many streams share evenly spread starts: a power of two, as Sobol points want it."""

_SOBOL: Final = (
    (16, 8, 4, 2, 1),
    (16, 24, 20, 30, 17),
    (16, 24, 12, 18, 29),
    (16, 24, 4, 10, 31),
    (16, 8, 4, 22, 31),
    (16, 8, 12, 6, 25),
)
"""The directions of each dimension, in 32nds."""

FIXED_COST: Final = 20
"""What an incident costs beside its events, measured: mostly its share in building the world."""

_LONGEST_NS: Final = YEAR_NS // 12
"""An incident that has not come to rest by then is taken to be one that never does."""


class NotExact(ValueError):
    """The design under its profile cannot be simulated one incident at a time; says why."""


@dataclass(frozen=True)
class StreamOrder:
    """The parameters of a stream of incidents; ``column`` of ``runs`` is their metric."""

    design: DesignSpec
    profile: ProfileSpec
    seed: int
    number: int
    column: str
    proposal: Mixture


class Cycle(NamedTuple):
    """One simulated incident.

    Attributes:
        state_before, state_after: of the world at rest, before its first fault and after its end.
        start: how it began.
        lasted_s: from its first fault to the rest after it.
        value: what it added to the column of its order.
        awaited: how much of the value is due to awaited durations that were longer than expected
            (``martingale_control.py``).
        cost: how many events would take as long to simulate.
        split_unserved_s: its seconds of split brain in which users were not served.
    """

    state_before: str
    state_after: str
    start: Start
    lasted_s: float
    value: float
    awaited: float
    cost: int
    split_unserved_s: float = 0.0


def driven_world(design: DesignSpec, profile: ProfileSpec, seed: int, number: int) -> DrivenWorld:
    """Build a world whose faults strike only on demand; raises NotExact if that is not exact."""
    if profile.planned:
        raise NotExact(f"planned work ({', '.join(sorted(profile.planned))}) comes by the calendar")
    made = build_run(RunOrder("", design, "", profile, seed, number), driven=True)
    _check_regenerative(made.world)
    return made


def _check_regenerative(world: World) -> None:
    """Raise NotExact unless the future of the world at rest depends on its state alone.

    That it comes to rest at all shows when it is simulated.
    """
    if not world.sources:
        raise NotExact("no fault of the profile strikes anything in the design")
    for source in world.sources:
        if not isinstance(source.every, Exponential):
            law = type(source.every).__name__.lower()
            raise NotExact(
                f"{source.path.removeprefix('fault/')}: its distribution ({law}) remembers when "
                "it struck last; only exponential ones forget"
            )
    if world.swaps:
        raise NotExact(f"planned swaps of {', '.join(sorted(world.swaps))} come by the calendar")


def simulate_stream(order: StreamOrder) -> list[Cycle]:
    """The incidents of one stream; raises NotExact if one of them does not come to rest."""
    incidents = list(_Stream(order).incidents())
    collect_after_run()
    return incidents


def even_points(seed: int, number: int) -> list[list[float]]:
    """The uniform numbers that choose the starts of a stream, a list for each incident.

    The first incidents of 32 streams have evenly spread ones, as have the second, and so on: Sobol
    points, shifted at random and dealt out at random (randomised quasi-Monte Carlo: R. Cranley and
    T. N. L. Patterson, SIAM J. Numer. Anal. 13 (1976) 904-914). Within a stream nothing is even: a
    fault would then be followed by other faults more often than by itself.
    """
    group, member = divmod(number, _SOBOL_POINTS)
    found = []
    for order, shifts in _dealt(seed, group):
        point = sobol_points()[order[member]]
        found.append([(one + shift) % 1.0 or 0.5 for one, shift in zip(point, shifts, strict=True)])
    return found


@lru_cache(maxsize=1)
def _dealt(seed: int, group: int) -> list[tuple[tuple[int, ...], list[float]]]:
    """For each incident: which stream of a group gets which point, and how far all are shifted."""
    random, found = Streams(seed, group), []
    for place in range(STREAM_SIZE):
        stream = random.stream("incident-mode", "even", str(place))
        order = stream.shuffled(range(_SOBOL_POINTS))
        found.append((order, [stream.uniform() for _ in range(DIMENSIONS)]))
    return found


@cache
def sobol_points() -> list[list[float]]:
    """The first points of ``scipy.stats.qmc.Sobol``; to import that takes as long as 300 incidents.

    The binary digits of a point's number in Gray code choose the directions that make it up.
    """
    codes = [number ^ number >> 1 for number in range(_SOBOL_POINTS)]
    return [[_chosen(directions, code) / _SOBOL_POINTS for directions in _SOBOL] for code in codes]


def _chosen(directions: tuple[int, ...], code: int) -> int:
    chosen = (one for place, one in enumerate(directions) if code >> place & 1)
    return reduce(xor, chosen, 0)


class _Stream:
    """A world that is driven from incident to incident."""

    def __init__(self, order: StreamOrder) -> None:
        self.order = order
        self.driven = driven_world(order.design, order.profile, order.seed, order.number)
        self.world, self.recorder = self.driven
        self.kernel = self.world.kernel
        self.awaited = AwaitedDurations(self.recorder)
        self.random = self.kernel.stream("incident-mode")
        self.laws = fault_laws(self.world)
        self.shares = self.laws.rates_per_s / self.laws.rate_per_s

    def incidents(self) -> Iterator[Cycle]:
        """Yield all of them, in order."""
        self._run_to_rest(self._gap_ns(), self._any_source())
        state = repr(read_rest_state(self.world))
        total, awaited = self._totals()
        for point in even_points(self.order.seed, self.order.number):
            planned = self.order.proposal.in_state(state).sample(point)
            self.kernel.run_until(self.kernel.now + self._gap_ns())
            start_ns, events = self.kernel.now, self.kernel.events
            split_s = self.recorder.split_unserved_s
            start = self._strike_as(planned)
            state_now = repr(read_rest_state(self.world))
            total_now, awaited_now = self._totals()
            yield Cycle(
                state,
                state_now,
                start,
                to_seconds(self.kernel.now - start_ns),
                total_now - total,
                awaited_now - awaited,
                FIXED_COST + self.kernel.events - events,
                self.recorder.split_unserved_s - split_s,
            )
            state, total, awaited = state_now, total_now, awaited_now

    def _strike_as(self, planned: Start) -> Start:
        """Strike as planned, and run until the world is at rest; return what came of the plan."""
        start_ns, uniform = self.kernel.now, 1.0 - planned.p_longer
        self.driven.trigger(planned.first_fault, uniform)
        second_ns = start_ns + round(planned.second_after_s * 1e9)
        met = self._run_to_rest(second_ns, planned.second_fault, planned.duration_s)
        if length := self.world.sources[planned.first_fault].drawn_length:
            # If nobody came to repair the fault, the next repair must draw another number.
            length[1].discard(uniform)
        if met:
            return planned
        rest_after_s = to_seconds(self.kernel.now - start_ns)
        return planned._replace(second_fault=NO_FAULT, second_after_s=rest_after_s)

    def _run_to_rest(self, next_ns: int, source: int, repair_s: float = 0.0) -> bool:
        """Run until nothing is scheduled; ``source`` strikes at ``next_ns``, then others by nature.

        Return whether any has struck before the world was at rest. ``repair_s``: the length of a
        forced repair, which may be longer than any natural one.
        """
        latest_ns, met = self.kernel.now + round(repair_s * 1e9) + _LONGEST_NS, False
        while (due_ns := self.kernel.next_due_ns()) is not None:
            if self.kernel.now > latest_ns:
                raise NotExact(
                    "an incident does not come to rest within a month: something in the design "
                    "goes on for ever (monitors without a majority), or faults always overlap"
                )
            if due_ns >= next_ns:
                self.kernel.run_until(next_ns)
                self.driven.trigger(source)
                met = True
                source, next_ns = self._any_source(), self.kernel.now + self._gap_ns()
            else:
                self.kernel.step()
        return met

    def _gap_ns(self) -> int:
        """Draw a time to the next fault of any source."""
        wait_s = -math.log(self.random.uniform()) / self.laws.rate_per_s
        return int(wait_s * 1e9)

    def _any_source(self) -> int:
        """Draw a source by its natural rate."""
        return index_at(self.shares, self.random.uniform())

    def _totals(self) -> tuple[float, float]:
        """The column so far, and how much of it is due to longer awaited durations."""
        column = self.order.column
        if not self.kernel.now:
            return 0.0, 0.0
        self.recorder.close()
        # Incidents of the recorder are not needed here, and would add up in memory.
        self.recorder.incidents.clear()
        total = float(run_row(Point("", "", 0), self.recorder)[column])
        return total, self.awaited.excess_s.get(column, 0.0)
