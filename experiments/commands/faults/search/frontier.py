"""The frontier of a search: the states seen so far, and the choice of the next chain.

Each harmless trial passes through some states. A state that has been seen before, up to symmetry,
adds nothing. The search continues from a new state by replaying the chain up to it, and then
starting or repairing a fault. It prefers states without redundancy, and rarely visited ones.

One move is deterministic: if the service survived a fault by failing over, the same fault is
applied to the new master. This removes the servers that the service depends on, one by one.
"""

from __future__ import annotations

from bisect import bisect
from collections import deque
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from math import prod
from typing import Final, NamedTuple, TypeVar

from sengu.experiments.commands.faults.search.chain import (
    TICK_NS,
    Candidate,
    Chain,
    ChainStep,
    round_to_seconds,
)
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.shrinking import state_before
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.commands.faults.search.states import Phase
from sengu.sim.clock import NS_PER_S
from sengu.sim.streams import Streams

T = TypeVar("T")

P_REPAIR_ONLY: Final = 0.15
"""Heuristic: the share of moves that repair a fault earlier instead of adding one."""

P_PURSUIT: Final = 0.5
"""Heuristic: the share of moves that repeat a fault on the new master, while any are queued."""

AROUND_TIMER: Final = (0.5, 0.9, 1.2, 2.2)
"""Heuristic: durations as multiples of a timeout: well below, just below, just above, double."""


class Opening(NamedTuple):
    """A way to reach a state: a chain, and the phase of its trial, which ends at ``end_ns``."""

    chain: Chain
    phase: Phase
    end_ns: int


@dataclass
class _Cell:
    """An abstract state with its priority, its visit count, and the ways to reach it."""

    priority: float = 0.0
    visits: int = 0
    openings: dict[Hashable, tuple[Opening, float]] = field(default_factory=dict)


class Frontier:
    """The states that a search can expand, by the number of faults that lead to them."""

    def __init__(self, experiment: Experiment, space: FaultSpace) -> None:
        self._experiment, self._space = experiment, space
        self._random = Streams(experiment.seed, 0).stream("search")
        self._levels: dict[int, dict[Hashable, _Cell]] = {}
        self._pursuits: deque[Chain] = deque()

    @property
    def state_count(self) -> int:
        """The number of distinct states seen."""
        return len({key for cells in self._levels.values() for key in cells})

    def add(self, run: Run) -> None:
        """Record the states that a harmless run passed through after its last fault began."""
        chain, space = run.chain, self._space
        cells = self._levels.setdefault(len(chain.steps), {})
        faults = tuple(space.signature(step.fault) for step in chain.steps)
        prior = prod(step.fault.weight for step in chain.steps) ** (1 / len(faults))
        ends_ns = [phase.start_ns for phase in run.phases[1:]]
        ends_ns.append(run.phases[-1].start_ns + space.detection_ns)
        for phase, end_ns in zip(run.phases, ends_ns, strict=True):
            if phase.start_ns < chain.steps[-1].at_ns or not _tick_range(
                phase.start_ns, end_ns, TICK_NS
            ):
                continue
            # A state that lasts less than a second is hard to hit, by chance or on purpose.
            weight = prior * min(1.0, (end_ns - phase.start_ns) / NS_PER_S)
            cell = cells.setdefault(self._key(phase), _Cell())
            cell.priority = max(cell.priority, weight * self._estimate_danger(run, phase))
            active = tuple(step.is_active(phase.start_ns + 1) for step in chain.steps)
            cell.openings.setdefault((faults, active), (Opening(chain, phase, end_ns), weight))
        self._follow_master(run)

    def propose(self, depth: int) -> Chain | None:
        """Return a chain of at most ``depth`` faults to try next; None if the draw fails."""
        if self._pursuits and self._random.uniform() < P_PURSUIT:
            chain = self._pursuits.popleft()
            return chain if len(chain.steps) <= depth else None
        levels = [level for level in sorted(self._levels) if level <= depth and self._levels[level]]
        if not levels:
            return None
        # From the deepest level no fault can be added.
        level = self._choose(levels, lambda level: P_REPAIR_ONLY if level == depth else 1.0)
        cells = [*self._levels[level].values()]
        cell = self._choose(cells, lambda cell: cell.priority / (1 + cell.visits))
        cell.visits += 1
        opening, _ = self._choose([*cell.openings.values()], lambda entry: entry[1])
        at_ns = self._draw_time(opening)
        if level == depth or self._random.uniform() < P_REPAIR_ONLY:
            return self._repair(opening.chain, at_ns)
        return self._extend(opening, at_ns)

    # Scoring ---------------------------------------------------------------------------------

    def _key(self, phase: Phase) -> Hashable:
        """Return a key for a state that ignores host names."""
        servers = sorted(
            (self._space.roles[server.host], *server[2:], server.address in phase.stale)
            for server in phase.state.servers
        )
        return *servers, phase.state.control, phase.state.service

    def _estimate_danger(self, run: Run, phase: Phase) -> float:
        """Estimate how close a state is to the harm. All factors are heuristic."""
        state, goal = phase.state, self._experiment.goal.name
        running = [server for server in state.servers if server.running]
        behind = [server for server in running if not (server.accepts or server.in_sync)]
        stale = [server for server in running if server.address in phase.stale]
        masters, masters_at_rest = (
            sum(server.is_master for server in seen.servers)
            for seen in (state, run.phases[0].state)
        )
        halted = len(state.servers) - len(running)
        signs: dict[str, float] = {
            "split-brain": 8 if masters > masters_at_rest else 1,
            "lost-writes": 8 if stale or (behind and state.service != "down") else 1,
            "outage": 3 ** min(halted, 3),
        }
        danger = 1.0 if state.service == "good" else 3.0
        near_miss = 2 if run.harm else 1
        return danger * near_miss * signs.get(goal, max(signs.values()))

    def _estimate_dependence(self, fault: Candidate, opening: Opening, at_ns: int) -> float:
        """Estimate how much the service depends on a fault's hosts. All factors are heuristic."""
        phase = opening.phase
        weights = {host: 0.2 if host in self._space.bystanders else 1.0 for host in fault.hosts}
        for server in phase.state.servers:
            if server.host in weights and server.running and server.address not in phase.stale:
                importance = 6.0 if server.is_master else 4.0 if server.in_sync else 2.0
                weights[server.host] = max(weights[server.host], importance)
        for step in opening.chain.steps:
            if step.is_active(at_ns) and step.fault.target in weights:
                weights[step.fault.target] /= 10  # the whole host has already failed
        return prod(weights.values()) ** (1 / len(weights)) if weights else 1.0

    # Moves -----------------------------------------------------------------------------------

    def _draw_time(self, opening: Opening) -> int:
        """Draw a time just after the state begins, just before it ends, or in between."""
        span = opening.phase.start_ns, opening.end_ns
        ticks = _tick_range(*span, NS_PER_S) or _tick_range(*span, TICK_NS)
        return self._random.choice((ticks[0], ticks[-1], *(self._random.choice(ticks),) * 2))

    def _follow_master(self, run: Run) -> None:
        """Queue the same fault on the new master, if the chain has applied it to every master."""
        steps, long_ns = run.chain.steps, self._space.long_ns
        last = steps[-1]
        if last.fault.weight < 1 or last.lasts_ns not in (0, long_ns):
            return
        if any(not step.fault.is_same_except_target(last.fault) for step in steps):
            return
        old_masters = state_before(run, last).writers
        later = (phase for phase in run.phases if phase.start_ns >= last.at_ns)
        moved = next((phase for phase in later if phase.state.writers - old_masters), None)
        if moved is None:
            return
        masters = moved.state.writers - old_masters
        at_ns = round_to_seconds(moved.start_ns + self._space.detection_ns)
        for faults in self._space.candidates.values():
            for fault in faults:
                if fault.is_same_except_target(last.fault) and {*fault.hosts} == masters:
                    following = ChainStep(fault, at_ns, last.lasts_ns)
                    # Earlier faults that have a duration last until the new one ends.
                    extended = (
                        step._replace(lasts_ns=step.lasts_ns and following.end_ns - step.at_ns)
                        for step in steps
                    )
                    self._pursuits.append(Chain((*extended, following), run.chain.seed))

    def _repair(self, chain: Chain, at_ns: int) -> Chain | None:
        """Repair one of the active faults at ``at_ns``; return None if no fault is active."""
        active = [index for index, step in enumerate(chain.steps) if step.is_active(at_ns)]
        return _with_repair_at(chain, self._random.choice(active), at_ns) if active else None

    def _extend(self, opening: Opening, at_ns: int) -> Chain:
        """Add a fault at ``at_ns``. Each active fault ends then, a little later, or much later."""
        variant = self._choose([*self._space.candidates], lambda variant: variant.weight)
        candidates = self._space.candidates[variant]
        fault = self._choose(
            candidates, lambda fault: self._estimate_dependence(fault, opening, at_ns)
        )
        is_long = self._random.uniform() < 0.6
        lasts_ns = (self._space.long_ns if is_long else self._draw_duration()) * fault.has_duration
        chain = opening.chain
        for index, step in enumerate(chain.steps):
            if step.is_active(at_ns):
                ends = (at_ns, at_ns + self._draw_duration(), at_ns + self._space.long_ns)
                chain = _with_repair_at(chain, index, self._random.choice(ends))
        return chain._replace(steps=(*chain.steps, ChainStep(fault, at_ns, lasts_ns)))

    def _draw_duration(self) -> int:
        """Draw a duration near one of the design's timeouts, usually the failure detection time."""
        timer_ns = self._random.choice(self._space.timers_ns)
        timer_ns = self._random.choice((timer_ns, self._space.detection_ns))
        return round_to_seconds(timer_ns * self._random.choice(AROUND_TIMER))

    def _choose(self, items: Sequence[T], weight: Callable[[T], float]) -> T:
        totals = [*accumulate(map(weight, items))]
        return items[bisect(totals, self._random.uniform() * totals[-1], hi=len(items) - 1)]


def _with_repair_at(chain: Chain, index: int, at_ns: int) -> Chain:
    step = chain.steps[index]
    return chain.with_step(index, step._replace(lasts_ns=at_ns - step.at_ns))


def _tick_range(start_ns: int, end_ns: int, tick_ns: int) -> range:
    """Return the multiples of a tick strictly between two times."""
    return range((start_ns // tick_ns + 1) * tick_ns, end_ns, tick_ns)
