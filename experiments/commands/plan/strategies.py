"""Rollout strategies, and the search for the one with the least user impact."""

from collections.abc import Callable, Iterable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.plan.rollout import FailurePeriod, RolloutResult, simulate_rollout
from sengu.experiments.simulation.recording.garbage import collect_after_trial
from sengu.experiments.simulation.world.planned_rounds import CAREFUL, CARELESS, RolloutPolicy, Work
from sengu.models.assembly.design.design import DesignSpec

_IN_PLACE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="served")
CANDIDATE_POLICIES: Final = (
    CAREFUL,
    _IN_PLACE,
    RolloutPolicy(masters_first=False, hands_over="plain", waits="served"),
)
"""The candidate policies, in order of preference if their costs are equal.

A switchover is preferred because it can be aborted, unlike a failover.
"""

_MIN_SAVING_S: Final = 0.5
"""Heuristic: the minimum saving that justifies a strategy with more commands."""


class RolloutStrategy(NamedTuple):
    """A rollout strategy with its simulated trials.

    Attributes:
        manner: the rollout policy.
        courses: the result of each trial, sorted by cost.
    """

    manner: RolloutPolicy
    courses: tuple[RolloutResult, ...]

    @property
    def middle(self) -> RolloutResult:
        """The median trial."""
        return self.courses[len(self.courses) // 2]

    @property
    def cost(self) -> tuple[bool, float]:
        """Whether the median trial is unfinished, and the mean impact of all trials in seconds.

        The mean is used because it is less noisy than the median.
        """
        waits = [compute_cost(trial)[1] for trial in self.courses]
        return compute_cost(self.middle)[0], sum(waits) / len(waits)


def compute_cost(trial: RolloutResult) -> tuple[bool, float]:
    """Return whether a trial is unfinished, and its impact in seconds.

    The impact is the sum of the time without writes, lost writes in seconds of traffic, and the
    time in split brain.
    """
    unfinished = trial.given_up or not trial.served
    split_brain_s = compute_longest_wait_s(trial.two_masters)
    return unfinished, compute_longest_wait_s(trial.writes) + trial.lost_s + split_brain_s


def compute_longest_wait_s(
    gaps: Iterable[FailurePeriod], start_s: float = 0.0, end_s: float = float("inf")
) -> float:
    """Return the total wait of the most affected application or store, in seconds."""
    waits: dict[str, float] = {}
    for gap in gaps:
        waits[gap.application] = waits.get(gap.application, 0.0) + gap.within(start_s, end_s)
    return max(waits.values(), default=0.0)


def simulate_strategy(
    design: DesignSpec,
    work: Work,
    policy: RolloutPolicy,
    *,
    trials: int,
    seed: int,
    on_finished: Callable[[int], object] = lambda number: None,
) -> RolloutStrategy:
    """Simulate a strategy ``trials`` times, each with different timer phases."""
    results = []
    for number in range(trials):
        results.append(simulate_rollout(design, work, policy, seed=seed, replication=number))
        collect_after_trial()
        on_finished(1)
    return RolloutStrategy(policy, tuple(sorted(results, key=compute_cost)))


def search_strategies(
    design: DesignSpec,
    work: Work,
    *,
    trials: int,
    seed: int,
    on_finished: Callable[[int], object] = lambda number: None,
) -> tuple[RolloutStrategy, RolloutStrategy]:
    """Return the naive rollout and the best one found."""

    def simulate(policy: RolloutPolicy, part: Work = work) -> RolloutStrategy:
        return simulate_strategy(design, part, policy, trials=trials, seed=seed)

    naive, *candidates = [
        simulate_strategy(design, work, policy, trials=trials, seed=seed, on_finished=on_finished)
        for policy in (CARELESS, *CANDIDATE_POLICIES)
    ]
    if any(design.hosts[target.rpartition("@")[2]].hands_over for target in work.targets):
        # A drain would switch over by itself, but operators prefer to control and watch it.
        candidates = [strategy for strategy in candidates if strategy.manner.hands_over != "no"]
    parts = _split_by_store(design, work)
    if len(parts) > 1:
        store_policies = tuple(
            (
                store,
                choose_cheapest(
                    [simulate(policy, part) for policy in CANDIDATE_POLICIES]
                ).manner.hands_over,
            )
            for store, part in parts.items()
        )
        if len({strategy for _, strategy in store_policies}) > 1:
            candidates.append(simulate(_IN_PLACE._replace(own=store_policies)))
    if all(target.startswith("patroni@") for target in work.targets):
        candidates.append(simulate(_IN_PLACE._replace(paused=True)))
    best = choose_cheapest(candidates)
    if best.cost[0]:
        # Some clients never find the new master, so the rollout cannot wait for them.
        best = choose_cheapest(
            [
                best,
                *(simulate(strategy.manner._replace(waits="in-step")) for strategy in candidates),
            ]
        )
    if choose_cheapest([best, naive]) is naive:
        # The naive order may be better, but a runbook still waits between the steps.
        best = choose_cheapest([best, simulate(CARELESS._replace(waits=best.manner.waits))])
    return naive, best


def _split_by_store(design: DesignSpec, work: Work) -> dict[str, Work]:
    """Split the work by the data store whose hosts it affects."""
    hosts: dict[str, set[str]] = {}
    for program in design.programs():
        if program.system.stores_data:
            hosts.setdefault(program.group, set()).add(program.host)
    parts = {
        store: tuple(target for target in work.targets if target.rpartition("@")[2] in store_hosts)
        for store, store_hosts in sorted(hosts.items())
    }
    return {store: work._replace(targets=part) for store, part in parts.items() if part}


def choose_cheapest(strategies: Sequence[RolloutStrategy]) -> RolloutStrategy:
    """Return the cheapest strategy, preferring earlier ones unless the saving is substantial."""
    best = strategies[0]
    for strategy in strategies[1:]:
        (is_unfinished, cost_s), (is_best_unfinished, best_s) = strategy.cost, best.cost
        if is_unfinished < is_best_unfinished or (
            is_unfinished == is_best_unfinished and cost_s < best_s - _MIN_SAVING_S
        ):
            best = strategy
    return best
