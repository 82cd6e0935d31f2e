"""Simulate incidents: the regenerative cycles of a world, between quiescent states.

A world is quiescent (at rest) when nothing but the next fault is scheduled. With exponential times
between faults, its future then depends only on its state. Incidents are therefore regenerative
cycles, and the quiescent states form a Markov chain (a Markov renewal process). One world simulates
a *stream* of consecutive incidents, each started according to a proposal.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, lru_cache, reduce
from operator import xor
from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.driven_world import DrivenWorld, RunConfig, build_run
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.simulation.recording.rows import Point, run_row
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    fault_distributions,
)
from sengu.experiments.study.estimators.importance_sampling.martingale_control import (
    AwaitedDurations,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    DIMENSIONS,
    NO_FAULT,
    Mixture,
    Start,
    sample_index,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS, to_seconds
from sengu.sim.distributions import Exponential
from sengu.sim.streams import Streams

STREAM_SIZE: Final = 32
"""The number of incidents per stream.

It is small because forced faults drive the world away from its initial state, and a year has only
about a dozen incidents.
"""

_SOBOL_POINTS: Final = 32
"""The number of streams that share a set of Sobol points; it must be a power of two."""

_SOBOL: Final = (
    (16, 8, 4, 2, 1),
    (16, 24, 20, 30, 17),
    (16, 24, 12, 18, 29),
    (16, 24, 4, 10, 31),
    (16, 8, 4, 22, 31),
    (16, 8, 12, 6, 25),
)
"""The Sobol direction numbers of each dimension, in units of 1/32."""

FIXED_COST: Final = 20
"""The measured overhead of an incident, in events; mostly its share of building the world."""

_LONGEST_NS: Final = YEAR_NS // 12
"""The duration after which an incident is assumed never to end."""


class IncidentModeError(ValueError):
    """Raised if incident mode does not apply to a design and profile; the message says why."""


@dataclass(frozen=True)
class StreamConfig:
    """The parameters of a stream of incidents; ``column`` names their metric in ``runs``."""

    design: DesignSpec
    profile: ProfileSpec
    seed: int
    number: int
    column: str
    proposal: Mixture


class Cycle(NamedTuple):
    """One simulated incident.

    Attributes:
        state_before, state_after: the quiescent states before and after it.
        start: its initial conditions.
        lasted_s: the time from its first fault until the world is quiescent.
        value: its contribution to the estimated column.
        awaited: the part of the value that is due to longer than expected repairs
            (``martingale_control.py``).
        cost: its simulation cost, in events.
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
    """Build a world whose faults occur only on demand; raises IncidentModeError if unsupported."""
    if profile.planned:
        raise IncidentModeError(
            f"planned work ({', '.join(sorted(profile.planned))}) runs on a fixed schedule"
        )
    run = build_run(RunConfig("", design, "", profile, seed, number), driven=True)
    _check_regenerative(run.world)
    return run


def _check_regenerative(world: World) -> None:
    """Raise IncidentModeError unless the future of the quiescent world depends only on its state.

    Only simulation can show whether the world becomes quiescent at all.
    """
    if not world.sources:
        raise IncidentModeError("no fault of the profile affects anything in the design")
    for source in world.sources:
        if not isinstance(source.every, Exponential):
            name = type(source.every).__name__.lower()
            raise IncidentModeError(
                f"{source.path.removeprefix('fault/')}: the {name} distribution is not "
                "memoryless; incident mode needs exponential times between faults"
            )
    if world.swaps:
        raise IncidentModeError(
            f"planned swaps of {', '.join(sorted(world.swaps))} run on a fixed schedule"
        )


def simulate_stream(config: StreamConfig) -> list[Cycle]:
    """Simulate the incidents of one stream; raises IncidentModeError if one never ends."""
    incidents = list(_Stream(config).incidents())
    collect_after_run()
    return incidents


def stratified_points(seed: int, number: int) -> list[list[float]]:
    """Return the uniform numbers that select each incident's start in a stream.

    Across 32 streams, the nth incidents get randomly shifted and permuted Sobol points (randomised
    quasi-Monte Carlo: R. Cranley and T. N. L. Patterson, SIAM J. Numer. Anal. 13 (1976) 904-914).
    Points are not stratified within a stream, because a fault would then repeat less often than it
    should.
    """
    group, member = divmod(number, _SOBOL_POINTS)
    points = []
    for permutation, shifts in _permutations(seed, group):
        point = sobol_points()[permutation[member]]
        points.append(
            [(value + shift) % 1.0 or 0.5 for value, shift in zip(point, shifts, strict=True)]
        )
    return points


@lru_cache(maxsize=1)
def _permutations(seed: int, group: int) -> list[tuple[tuple[int, ...], list[float]]]:
    """Return each incident's permutation of the points among a group's streams, and its shift."""
    random, permutations = Streams(seed, group), []
    for index in range(STREAM_SIZE):
        stream = random.stream("incident-mode", "even", str(index))
        permutation = stream.shuffled(range(_SOBOL_POINTS))
        permutations.append((permutation, [stream.uniform() for _ in range(DIMENSIONS)]))
    return permutations


@cache
def sobol_points() -> list[list[float]]:
    """Return the first points of ``scipy.stats.qmc.Sobol``, without its slow import.

    The bits of a point's index in Gray code select the direction numbers that are XORed.
    """
    codes = [number ^ number >> 1 for number in range(_SOBOL_POINTS)]
    return [
        [_xor_directions(directions, code) / _SOBOL_POINTS for directions in _SOBOL]
        for code in codes
    ]


def _xor_directions(directions: tuple[int, ...], code: int) -> int:
    chosen = (direction for bit, direction in enumerate(directions) if code >> bit & 1)
    return reduce(xor, chosen, 0)


class _Stream:
    """A world in which a sequence of forced incidents is simulated."""

    def __init__(self, config: StreamConfig) -> None:
        self.config = config
        self.driven = driven_world(config.design, config.profile, config.seed, config.number)
        self.world, self.recorder = self.driven
        self.kernel = self.world.kernel
        self.awaited = AwaitedDurations(self.recorder)
        self.random = self.kernel.stream("incident-mode")
        self.distributions = fault_distributions(self.world)
        self.shares = self.distributions.rates_per_s / self.distributions.rate_per_s

    def incidents(self) -> Iterator[Cycle]:
        """Yield the stream's incidents in order."""
        self._run_until_quiescent(self._draw_gap_ns(), self._draw_source())
        state = repr(read_rest_state(self.world))
        total, awaited = self._running_totals()
        for point in stratified_points(self.config.seed, self.config.number):
            planned = self.config.proposal.in_state(state).sample(point)
            self.kernel.run_until(self.kernel.now + self._draw_gap_ns())
            start_ns, events = self.kernel.now, self.kernel.events
            split_s = self.recorder.split_unserved_s
            start = self._inject(planned)
            state_now = repr(read_rest_state(self.world))
            total_now, awaited_now = self._running_totals()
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

    def _inject(self, planned: Start) -> Start:
        """Inject the planned faults, run until quiescent, and return the actual start."""
        start_ns, uniform = self.kernel.now, 1.0 - planned.p_longer
        self.driven.trigger(planned.first_fault, uniform)
        second_ns = start_ns + round(planned.second_after_s * 1e9)
        overlapped = self._run_until_quiescent(second_ns, planned.second_fault, planned.duration_s)
        if duration_source := self.world.sources[planned.first_fault].random_duration_source:
            # If this fault was never repaired, the next repair must draw a new number.
            duration_source[1].discard(uniform)
        if overlapped:
            return planned
        rest_after_s = to_seconds(self.kernel.now - start_ns)
        return planned._replace(second_fault=NO_FAULT, second_after_s=rest_after_s)

    def _run_until_quiescent(self, next_ns: int, source: int, repair_s: float = 0.0) -> bool:
        """Run until quiescent. ``source`` fails at ``next_ns``, and later faults occur at random.

        Returns whether any fault occurred before the world was quiescent. ``repair_s`` is the
        length of a forced repair, which may exceed any natural one.
        """
        latest_ns, overlapped = self.kernel.now + round(repair_s * 1e9) + _LONGEST_NS, False
        while (due_ns := self.kernel.next_due_ns()) is not None:
            if self.kernel.now > latest_ns:
                raise IncidentModeError(
                    "an incident did not end within a month: either a program retries forever "
                    "(such as monitors without a majority), or faults always overlap"
                )
            if due_ns >= next_ns:
                self.kernel.run_until(next_ns)
                self.driven.trigger(source)
                overlapped = True
                source, next_ns = self._draw_source(), self.kernel.now + self._draw_gap_ns()
            else:
                self.kernel.step()
        return overlapped

    def _draw_gap_ns(self) -> int:
        """Draw the time until the next fault of any source."""
        wait_s = -math.log(self.random.uniform()) / self.distributions.rate_per_s
        return int(wait_s * 1e9)

    def _draw_source(self) -> int:
        """Draw a fault source, with probability proportional to its rate."""
        return sample_index(self.shares, self.random.uniform())

    def _running_totals(self) -> tuple[float, float]:
        """Return the column's running total, and the part due to longer than expected repairs."""
        column = self.config.column
        if not self.kernel.now:
            return 0.0, 0.0
        self.recorder.close()
        # The recorder's incidents are not needed here, and would accumulate.
        self.recorder.incidents.clear()
        total = float(run_row(Point("", "", 0), self.recorder)[column])
        return total, self.awaited.excess_s.get(column, 0.0)
