"""The frontier of a search: the states seen so far, and the choice of the next chain.

Each harmless trial passes through some states. A state that has been seen before, up to symmetry,
adds nothing. The search continues from a new state by replaying the chain up to it, and then
starting or repairing a fault. It prefers states without redundancy, and rarely visited ones.

One move is deterministic: if the service survived a fault by failing over, the same fault is
applied to the new master. This removes the servers that the service depends on, one by one.
"""

from bisect import bisect
from collections import deque
from collections.abc import Callable, Collection, Hashable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from math import prod
from typing import Final, NamedTuple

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
from sengu.experiments.commands.faults.search.states import Phase, ServerState, State
from sengu.sim.clock import NS_PER_S
from sengu.sim.streams import Streams

P_REPAIR_ONLY: Final = 0.15
"""Heuristic: the share of moves that repair a fault earlier instead of adding one."""

P_PURSUIT: Final = 0.5
"""Heuristic: the share of moves that repeat a fault on the new master, while any are queued."""

P_LONG_FAULT: Final = 0.6
"""Heuristic: the share of added faults that last until the design has reacted."""

AROUND_TIMER: Final = (0.5, 0.9, 1.2, 2.2)
"""Heuristic: durations as multiples of a timeout: well below, just below, just above, double."""


class Opening(NamedTuple):
    """A way to reach a state, and the time span in which the next move can be made.

    Attributes:
        chain: the faults that lead to the state.
        phase: the state and its start time in the chain's trial.
        end_ns: the time at which the state ends.
        weight: the relative frequency with which this opening is chosen.
    """

    chain: Chain
    phase: Phase
    end_ns: int
    weight: float


@dataclass
class _SeenState:
    """An abstract state with its priority, its visit count, and the ways to reach it."""

    priority: float = 0.0
    visits: int = 0
    openings: dict[Hashable, Opening] = field(default_factory=dict)


class Frontier:
    """The states that a search can expand, by the length of the chains that lead to them."""

    def __init__(self, experiment: Experiment, space: FaultSpace) -> None:
        self._experiment = experiment
        self._space = space
        self._random = Streams(experiment.seed, 0).stream("search")
        self._states_by_length: dict[int, dict[Hashable, _SeenState]] = {}
        # The chains that repeat a fault on the new master; see `_follow_master`.
        self._pursuits: deque[Chain] = deque()

    @property
    def state_count(self) -> int:
        """The number of distinct states seen."""
        return len({*states for states in self._states_by_length.values()})

    def add(self, run: Run) -> None:
        """Record the states that a harmless run passed through after its last fault began."""
        steps = run.chain.steps
        states = self._states_by_length.setdefault(len(steps), {})
        signatures = tuple(self._space.signature(step.fault) for step in steps)
        chain_weight = _geometric_mean([step.fault.weight for step in steps])

        # A phase ends when the next begins. The last one is given the detection time.
        ends_ns = [phase.start_ns for phase in run.phases[1:]]
        ends_ns.append(run.phases[-1].start_ns + self._space.detection_ns)

        for phase, end_ns in zip(run.phases, ends_ns, strict=True):
            if phase.start_ns < steps[-1].at_ns:
                continue
            if not _tick_range(phase.start_ns, end_ns, TICK_NS):
                continue  # No fault can be timed to begin within this phase.

            # A state that lasts less than a second is hard to hit, by chance or on purpose.
            duration_s = (end_ns - phase.start_ns) / NS_PER_S
            weight = chain_weight * min(1.0, duration_s)

            seen = states.setdefault(self._state_key(phase), _SeenState())
            seen.priority = max(seen.priority, weight * self._estimate_danger(run, phase))

            # Openings are equivalent if they have the same faults, and the same ones are active.
            active_flags = tuple(step.is_active(phase.start_ns + 1) for step in steps)
            opening = Opening(chain=run.chain, phase=phase, end_ns=end_ns, weight=weight)
            seen.openings.setdefault((signatures, active_flags), opening)

        self._follow_master(run)

    def propose(self, depth: int) -> Chain | None:
        """Return a chain of at most ``depth`` faults to try next; None if the draw fails."""
        if self._pursuits and self._random.uniform() < P_PURSUIT:
            chain = self._pursuits.popleft()
            return chain if len(chain.steps) <= depth else None

        lengths = sorted(
            length
            for length, states in self._states_by_length.items()
            if length <= depth and states
        )
        if not lengths:
            return None

        # A chain of the maximum length cannot get another fault, only an earlier repair.
        length = self._choose(lengths, lambda length: P_REPAIR_ONLY if length == depth else 1.0)
        states = list(self._states_by_length[length].values())
        state = self._choose(states, lambda state: state.priority / (1 + state.visits))
        state.visits += 1

        opening = self._choose(list(state.openings.values()), lambda opening: opening.weight)
        at_ns = self._draw_time(opening)
        if length == depth or self._random.uniform() < P_REPAIR_ONLY:
            return self._repair(opening.chain, at_ns)
        return self._extend(opening, at_ns)

    # Scoring ---------------------------------------------------------------------------------

    def _state_key(self, phase: Phase) -> Hashable:
        """Return a key for a state that ignores host names."""
        servers = sorted(
            (
                self._space.roles[server.host],
                server.status,
                server.running,
                server.is_master,
                server.accepts,
                server.in_sync,
                server.address in phase.stale,
            )
            for server in phase.state.servers
        )
        return *servers, phase.state.control, phase.state.service

    def _estimate_danger(self, run: Run, phase: Phase) -> float:
        """Estimate how close a state is to the harm, from 1 upwards. All factors are heuristic."""
        state = phase.state
        steady_state = run.phases[0].state
        running = [server for server in state.servers if server.running]
        halted_count = len(state.servers) - len(running)

        has_extra_master = _count_masters(state) > _count_masters(steady_state)
        has_stale_server = any(server.address in phase.stale for server in running)
        has_lagging_server = any(not (server.accepts or server.in_sync) for server in running)
        may_lose_writes = has_stale_server or (has_lagging_server and state.service != "down")

        factors_by_goal: dict[str, float] = {
            "split-brain": 8 if has_extra_master else 1,
            "lost-writes": 8 if may_lose_writes else 1,
            "outage": 3 ** min(halted_count, 3),
        }
        # A search for any harm takes the greatest factor.
        goal_factor = factors_by_goal.get(self._experiment.goal.name, max(factors_by_goal.values()))

        service_factor = 1.0 if state.service == "good" else 3.0
        near_miss_factor = 2 if run.harm else 1
        return service_factor * near_miss_factor * goal_factor

    def _estimate_dependence(self, fault: Candidate, opening: Opening, at_ns: int) -> float:
        """Estimate how much the service depends on a fault's hosts. All factors are heuristic."""
        if not fault.hosts:
            return 1.0

        weights = {host: 0.2 if host in self._space.bystanders else 1.0 for host in fault.hosts}
        for server in opening.phase.state.servers:
            has_current_data = server.running and server.address not in opening.phase.stale
            if server.host in weights and has_current_data:
                weights[server.host] = max(weights[server.host], _weigh_server(server))

        for step in opening.chain.steps:
            if step.is_active(at_ns) and step.fault.target in weights:
                weights[step.fault.target] /= 10  # the whole host has already failed
        return _geometric_mean(weights.values())

    # Moves -----------------------------------------------------------------------------------

    def _draw_time(self, opening: Opening) -> int:
        """Draw a time just after the state begins, just before it ends, or in between."""
        start_ns = opening.phase.start_ns
        times_ns = _tick_range(start_ns, opening.end_ns, NS_PER_S)
        if not times_ns:
            times_ns = _tick_range(start_ns, opening.end_ns, TICK_NS)

        # Half of the draws are uniform, and a quarter are at each end.
        uniform_ns = self._random.choice(times_ns)
        return self._random.choice((times_ns[0], times_ns[-1], uniform_ns, uniform_ns))

    def _follow_master(self, run: Run) -> None:
        """Queue the same fault on the new master, if the chain has applied it to every master."""
        steps = run.chain.steps
        last = steps[-1]
        is_rare = last.fault.weight < 1
        has_other_duration = last.lasts_ns not in (0, self._space.long_ns)
        if is_rare or has_other_duration:
            return
        if not all(step.fault.is_same_except_target(last.fault) for step in steps):
            return

        old_masters = state_before(run, last).writers
        for phase in run.phases:
            new_masters = phase.state.writers - old_masters
            if phase.start_ns >= last.at_ns and new_masters:
                break
        else:
            return  # There was no failover.

        at_ns = round_to_seconds(phase.start_ns + self._space.detection_ns)
        for faults in self._space.candidates.values():
            for fault in faults:
                if fault.is_same_except_target(last.fault) and set(fault.hosts) == new_masters:
                    new_step = ChainStep(fault, at_ns=at_ns, lasts_ns=last.lasts_ns)
                    self._pursuits.append(_with_overlapping_step(run.chain, new_step))

    def _repair(self, chain: Chain, at_ns: int) -> Chain | None:
        """Repair one of the active faults at ``at_ns``; return None if no fault is active."""
        active = [index for index, step in enumerate(chain.steps) if step.is_active(at_ns)]
        if not active:
            return None
        return _with_repair_at(chain, self._random.choice(active), at_ns)

    def _extend(self, opening: Opening, at_ns: int) -> Chain:
        """Add a fault at ``at_ns``. Each active fault ends then, a little later, or much later."""
        space = self._space
        variant = self._choose(list(space.candidates), lambda variant: variant.weight)
        fault = self._choose(
            space.candidates[variant],
            lambda fault: self._estimate_dependence(fault, opening, at_ns),
        )

        is_long = self._random.uniform() < P_LONG_FAULT
        lasts_ns = space.long_ns if is_long else self._draw_duration()
        new_step = ChainStep(fault, at_ns=at_ns, lasts_ns=lasts_ns if fault.has_duration else 0)

        chain = opening.chain
        for index, step in enumerate(opening.chain.steps):
            if step.is_active(at_ns):
                ends_ns = (at_ns, at_ns + self._draw_duration(), at_ns + space.long_ns)
                chain = _with_repair_at(chain, index, self._random.choice(ends_ns))
        return chain._replace(steps=(*chain.steps, new_step))

    def _draw_duration(self) -> int:
        """Draw a duration near one of the design's timeouts, usually the failure detection time."""
        any_timer_ns = self._random.choice(self._space.timers_ns)
        timer_ns = self._random.choice((any_timer_ns, self._space.detection_ns))
        return round_to_seconds(timer_ns * self._random.choice(AROUND_TIMER))

    def _choose[T](self, items: Sequence[T], weight: Callable[[T], float]) -> T:
        """Draw an item with a probability that is proportional to its weight."""
        cumulative = list(accumulate(weight(item) for item in items))
        point = self._random.uniform() * cumulative[-1]
        return items[bisect(cumulative, point, hi=len(items) - 1)]


def _count_masters(state: State) -> int:
    return sum(server.is_master for server in state.servers)


def _weigh_server(server: ServerState) -> float:
    """Return how much the service depends on a running server that has the recent writes."""
    if server.is_master:
        return 6.0
    return 4.0 if server.in_sync else 2.0


def _geometric_mean(weights: Collection[float]) -> float:
    mean: float = prod(weights) ** (1 / len(weights))
    return mean


def _with_overlapping_step(chain: Chain, new_step: ChainStep) -> Chain:
    """Append a fault, and make the earlier faults that have a duration end together with it."""
    steps = []
    for step in chain.steps:
        lasts_ns = new_step.end_ns - step.at_ns if step.lasts_ns else 0
        steps.append(step._replace(lasts_ns=lasts_ns))
    return Chain((*steps, new_step), chain.seed)


def _with_repair_at(chain: Chain, index: int, at_ns: int) -> Chain:
    """Return a copy of a chain in which the fault at ``index`` ends at ``at_ns``."""
    step = chain.steps[index]
    return chain.with_step(index, step._replace(lasts_ns=at_ns - step.at_ns))


def _tick_range(start_ns: int, end_ns: int, tick_ns: int) -> range:
    """Return the multiples of a tick strictly between two times."""
    first_ns = (start_ns // tick_ns + 1) * tick_ns
    return range(first_ns, end_ns, tick_ns)
