"""Rollout strategies, and the search for the one with the least user impact."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.plan.rollout import Gap, RolloutResult, simulate_rollout
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.world.planned_rounds import CAREFUL, CARELESS, RolloutPolicy, Work
from sengu.models.assembly.design.design import DesignSpec

_IN_PLACE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="served")
WITH_CARE: Final = (
    CAREFUL,
    _IN_PLACE,
    RolloutPolicy(masters_first=False, hands_over="plain", waits="served"),
)
"""Tried in this order. Of two that cost the same the first is better: a hand-over can be given up,
and a failover cannot."""

_WORTH_S: Final = 0.5
"""Chosen: nobody types more commands for less."""


class RolloutStrategy(NamedTuple):
    """A rollout strategy with its simulated trials, sorted by cost."""

    manner: RolloutPolicy
    courses: tuple[RolloutResult, ...]

    @property
    def middle(self) -> RolloutResult:
        """The median trial."""
        return self.courses[len(self.courses) // 2]

    @property
    def cost(self) -> tuple[bool, float]:
        """Whether the median trial is unfinished, and the mean harm of all trials, s.

        The mean varies less than the median.
        """
        waits = [compute_cost(trial)[1] for trial in self.courses]
        return compute_cost(self.middle)[0], sum(waits) / len(waits)


def compute_cost(course: RolloutResult) -> tuple[bool, float]:
    """Return whether a trial is unfinished, and its harm, s.

    Harm is the time without writes, plus that of lost writes, plus that of split brain.
    """
    unfinished = course.given_up or not course.served
    return unfinished, longest_wait_s(course.writes) + course.lost_s + longest_wait_s(
        course.two_masters
    )


def longest_wait_s(gaps: Iterable[Gap], start_s: float = 0.0, end_s: float = float("inf")) -> float:
    """Return the total wait of the most affected application or store, s."""
    waits: dict[str, float] = {}
    for gap in gaps:
        waits[gap.application] = waits.get(gap.application, 0.0) + gap.within(start_s, end_s)
    return max(waits.values(), default=0.0)


def simulate_strategy(
    design: DesignSpec,
    work: Work,
    manner: RolloutPolicy,
    *,
    trials: int,
    seed: int,
    finished: Callable[[int], object] = lambda number: None,
) -> RolloutStrategy:
    """Simulate a strategy ``trials`` times, each at another phase of all timers."""
    courses = []
    for number in range(trials):
        courses.append(simulate_rollout(design, work, manner, seed=seed, replication=number))
        collect_after_trial()
        finished(1)
    return RolloutStrategy(manner, tuple(sorted(courses, key=compute_cost)))


def search_strategies(
    design: DesignSpec,
    work: Work,
    *,
    trials: int,
    seed: int,
    finished: Callable[[int], object] = lambda number: None,
) -> tuple[RolloutStrategy, RolloutStrategy]:
    """Return the naive rollout and the best one found."""

    def one_way(manner: RolloutPolicy, part: Work = work) -> RolloutStrategy:
        return simulate_strategy(design, part, manner, trials=trials, seed=seed)

    careless, *ways = [
        simulate_strategy(design, work, manner, trials=trials, seed=seed, finished=finished)
        for manner in (CARELESS, *WITH_CARE)
    ]
    if any(design.hosts[target.rpartition("@")[2]].hands_over for target in work.targets):
        # A drain would hand over by itself. People do it first, to see it done and to choose when.
        ways = [way for way in ways if way.manner.hands_over != "no"]
    parts = _split_by_store(design, work)
    if len(parts) > 1:
        own = tuple(
            (
                store,
                choose_cheapest([one_way(manner, part) for manner in WITH_CARE]).manner.hands_over,
            )
            for store, part in parts.items()
        )
        if len({way for _, way in own}) > 1:
            ways.append(one_way(_IN_PLACE._replace(own=own)))
    if all(target.startswith("patroni@") for target in work.targets):
        ways.append(one_way(_IN_PLACE._replace(paused=True)))
    best = choose_cheapest(ways)
    if best.cost[0]:
        # Some clients never find another master, and nobody can wait for them.
        best = choose_cheapest(
            [best, *(one_way(way.manner._replace(waits="in-step")) for way in ways)]
        )
    if choose_cheapest([best, careless]) is careless:
        # Its order may be the better one. But whoever follows a runbook looks between the steps.
        best = choose_cheapest([best, one_way(CARELESS._replace(waits=best.manner.waits))])
    return careless, best


def _split_by_store(design: DesignSpec, work: Work) -> dict[str, Work]:
    """Return the work on the hosts of each store that has some."""
    hosts: dict[str, set[str]] = {}
    for program in design.programs():
        if program.system.stores_data:
            hosts.setdefault(program.group, set()).add(program.host)
    parts = {
        store: tuple(target for target in work.targets if target.rpartition("@")[2] in among)
        for store, among in sorted(hosts.items())
    }
    return {store: work._replace(targets=part) for store, part in parts.items() if part}


def choose_cheapest(ways: Sequence[RolloutStrategy]) -> RolloutStrategy:
    """Return the cheapest strategy; a later one must save enough to justify its commands."""
    best = ways[0]
    for way in ways[1:]:
        (stays, cost_s), (best_stays, best_s) = way.cost, best.cost
        if stays < best_stays or (stays == best_stays and cost_s < best_s - _WORTH_S):
            best = way
    return best
