"""The search loop, which runs rounds of chains until the budget or the candidates run out.

All chains of a round are chosen before any of them runs, and their results are read in order. The
outcome therefore depends on the seed and the budget, never on the workers.
"""

from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from itertools import cycle
from typing import Final

from sengu.experiments.commands.faults.search.chain import (
    Candidate,
    Chain,
    ChainStep,
    round_to_seconds,
)
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.frontier import Frontier
from sengu.experiments.commands.faults.search.shrinking import drop_faults, subsumes
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.outcomes.failure_modes import BEGINS_NS, REPAIRED_NS
from sengu.experiments.simulation.maps import MapInOrder

MAX_MECHANISMS: Final = 5
"""Heuristic: the maximum number of chains in a result."""

MIN_ROUND: Final = 12
MAX_ROUND: Final = 4096
"""The smallest and the largest number of chains in a round.

Rounds grow with the search: early results guide it most, and large rounds keep many workers busy.
"""

BATCH: Final = 16
"""Heuristic: the number of chains per worker task; a task takes a few tenths of a second."""

MAX_DRAWS: Final = 20
"""Heuristic: the draws allowed per chain of a round before the space counts as exhausted."""

MIN_PRIORITY: Final = 0.02
"""Heuristic: below this priority, a single fault is tried only with the standard long duration."""

ALL_SEEDS_PRIORITY: Final = 3
"""Heuristic: a single fault of at least this priority is tried with every seed."""


class ChainSearch:
    """A guided search for harmful chains.

    Attributes:
        searched: the number of chains tried, by length.
        crashes: the runs of `experiment` in which a model raised an exception.
        frontier: the states that were reached without harm.
        near_miss: the run with the most harm below the threshold, if any did harm.
    """

    def __init__(
        self,
        experiment: Experiment,
        space: FaultSpace,
        depth: int,
        *,
        wanted: int = MAX_MECHANISMS,
        singles_first: bool = False,
    ) -> None:
        """Prepare a search for ``wanted`` mechanisms.

        With ``singles_first``, all single faults are tried before any longer chain. Otherwise they
        get a third of each round, so that a small budget also reaches longer chains.
        """
        self.crashes: list[Run] = []
        self.experiment = experiment._replace(on_crash=self.crashes.append)
        self.space = space
        self.depth = depth
        self.searched = Counter[int]()
        self.frontier = Frontier(experiment, space)
        self.near_miss: Run | None = None

        self._wanted = wanted
        self._singles_first = singles_first
        self._harmful: list[Run] = []
        self._singles = deque(_plan_single_faults(space, experiment.seeds))
        self._tried: set[Chain] = set()

    @property
    def harmful_runs(self) -> list[Run]:
        """One harmful run for each mechanism: the shortest chains first, then the most harmful."""
        runs = sorted(self._harmful, key=lambda run: (len(run.chain.steps), -run.harm))
        return runs[: self._wanted]

    @property
    def untried_single_count(self) -> int:
        """The number of planned single faults that the budget did not reach."""
        return sum(chain not in self._tried for chain in self._singles)

    def run(
        self,
        budget: int,
        map_over: MapInOrder = map,
        on_progress: Callable[[int], object] = lambda chains: None,
    ) -> ChainSearch:
        """Search until ``budget`` chains have been tried; report each round to ``on_progress``."""
        while chains := self.next_round(budget):
            self.evaluate(chains, map_over)
            on_progress(len(chains))
        return self

    def next_round(self, budget: int) -> list[Chain]:
        """Choose the chains of the next round; an empty list ends the search."""
        searched = self.searched.total()
        size = min(max(searched // 8, MIN_ROUND), MAX_ROUND, budget - searched)
        depth = self._useful_depth
        if self._singles_first and self._singles:
            size = min(size, len(self._singles))
            depth = 1
        if depth == 0:
            return []

        # Planned single faults fill the first round, and a third of a round with longer chains.
        singles_quota = size if depth == 1 or searched == 0 else size // 3
        ends_with_singles = depth == 1 and self.depth > 1

        chains: list[Chain] = []
        for _ in range(size * MAX_DRAWS):
            if len(chains) == size or (ends_with_singles and not self._singles):
                break

            chain: Chain | None
            if self._singles and (len(chains) < singles_quota or self.frontier.state_count == 0):
                chain = self._singles.popleft()
            else:
                chain = self.frontier.propose(depth)

            if chain is not None and chain not in self._tried:
                self._tried.add(chain)
                chains.append(chain)
        return chains

    def evaluate(self, chains: Sequence[Chain], map_over: MapInOrder = map) -> None:
        """Run a round, and record its harmful chains and new states."""
        experiment = self.experiment
        new_harmful: list[Run] = []
        for run in experiment.map(map_over, Experiment.run, chains, BATCH):
            self.searched[len(run.chain.steps)] += 1
            if experiment.is_harmful(run):
                known_runs = (*self._harmful, *new_harmful)
                if not any(subsumes(known, run) for known in known_runs):
                    new_harmful.append(run)
            elif not run.error:
                self._record_harmless(run)

        for minimised in experiment.map(map_over, drop_faults, new_harmful):
            self._record_harmful(minimised)

    def _record_harmless(self, run: Run) -> None:
        """Add a run's states to the frontier, and keep it if it is the nearest miss so far."""
        self.frontier.add(run)

        worst_so_far = self.near_miss.harm if self.near_miss else 0.0
        if run.harm > worst_so_far:
            self.near_miss = run

    def _record_harmful(self, run: Run) -> None:
        """Keep a run with a new mechanism, and drop the longer runs that it makes redundant."""
        if any(subsumes(known, run) for known in self._harmful):
            return

        kept = []
        for known in self._harmful:
            is_longer = len(known.chain.steps) > len(run.chain.steps)
            if not (is_longer and subsumes(run, known)):
                kept.append(known)
        self._harmful = [*kept, run]

    @property
    def _useful_depth(self) -> int:
        """The maximum chain length that is still worth trying.

        Once enough harmful chains are known, only shorter chains can improve the result.
        """
        runs = self.harmful_runs
        if len(runs) < self._wanted:
            return self.depth

        longest = runs[-1].chain
        return len(longest.steps) - 1


def _plan_single_faults(space: FaultSpace, seeds: Sequence[int]) -> Iterator[Chain]:
    """Yield a chain for each distinct fault and duration, highest priority first."""
    priorities = _prioritise_single_faults(space)
    steps = sorted(priorities, key=lambda step: -priorities[step])

    first_seeds = dict(zip(steps, cycle(seeds), strict=False))
    for step, seed in first_seeds.items():
        yield Chain((step,), seed)

    # The harm may depend on an election, so the likeliest faults are tried with all seeds.
    for step, first_seed in first_seeds.items():
        if priorities[step] >= ALL_SEEDS_PRIORITY:
            yield from (Chain((step,), seed) for seed in seeds if seed != first_seed)


def _prioritise_single_faults(space: FaultSpace) -> dict[ChainStep, float]:
    """Return the single faults to try, each with its weight times a factor for its duration."""
    faults_by_signature: dict[object, Candidate] = {}
    for faults in space.candidates.values():
        for fault in faults:
            faults_by_signature.setdefault(space.signature(fault), fault)

    factors_by_duration = {
        space.long_ns: 1.0,
        round_to_seconds(space.detection_ns / 3): 0.2,  # ends before it is detected
        round_to_seconds(space.detection_ns * 1.2): 0.1,  # ends just after it is detected
        REPAIRED_NS: 0.02,
    }

    priorities: dict[ChainStep, float] = {}
    for fault in faults_by_signature.values():
        weight = fault.weight
        if fault.target in space.design.sites:
            weight *= 2  # the hosts of a site fail together
        elif space.bystanders.intersection(fault.hosts):
            weight /= 10

        for duration_ns, factor in factors_by_duration.items():
            priority = weight * factor
            if factor == 1.0 or priority >= MIN_PRIORITY:
                lasts_ns = duration_ns if fault.has_duration else 0
                step = ChainStep(fault, at_ns=BEGINS_NS, lasts_ns=lasts_ns)
                priorities.setdefault(step, priority)
    return priorities
