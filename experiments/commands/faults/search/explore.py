"""The search loop, which runs rounds of chains until the budget or the candidates run out.

All chains of a round are chosen before any of them runs, and their results are read in order. The
outcome therefore depends on the seed and the budget, never on the workers.
"""

from __future__ import annotations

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
from sengu.experiments.fmea.failure_modes import BEGINS_NS, REPAIRED_NS
from sengu.experiments.simulation.maps import MapInOrder

MAX_MECHANISMS: Final = 5
"""Heuristic: the maximum number of chains in a result."""

ROUND: Final = range(12, 4097)
"""The range of round sizes.

Rounds grow with the search: early results guide it most, and large rounds keep many workers busy.
"""

BATCH: Final = 16
"""Heuristic: the number of chains per worker task; a task takes a few tenths of a second."""

MAX_DRAWS: Final = 20
"""Heuristic: the draws allowed per chain of a round before the space counts as exhausted."""

ALL_WORLDS_WEIGHT: Final = 3
"""Heuristic: a long single fault of at least this weight is tried with every seed."""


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
        self.space, self.depth = space, depth
        self.searched = Counter[int]()
        self.frontier = Frontier(experiment, space)
        self.near_miss: Run | None = None
        self._wanted, self._singles_first = wanted, singles_first
        self._harmful: list[Run] = []
        self._planned = deque(_single_faults(space, experiment.seeds))
        self._tried: set[Chain] = set()

    @property
    def harmful_runs(self) -> list[Run]:
        """One harmful run for each mechanism: the shortest chains first, then the most harmful."""
        runs = sorted(self._harmful, key=lambda run: (len(run.chain.steps), -run.harm))
        return runs[: self._wanted]

    @property
    def untried_single_count(self) -> int:
        """The number of planned single faults that the budget did not reach."""
        return sum(chain not in self._tried for chain in self._planned)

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
        """Choose the chains of a round."""
        done, depth = self.searched.total(), self._useful_depth
        size = min(max(done // 8, ROUND[0]), ROUND[-1], budget - done)
        if self._singles_first and self._planned:
            size, depth = min(size, len(self._planned)), 1
        if not depth:
            return []
        planned = size if depth == 1 or not done else size // 3
        chains: list[Chain] = []
        for _ in range(size * MAX_DRAWS):
            is_planned = self._planned and (len(chains) < planned or not self.frontier.state_count)
            if len(chains) == size or (depth < self.depth and depth == 1 and not self._planned):
                break
            chain = self._planned.popleft() if is_planned else self.frontier.propose(depth)
            if chain is not None and chain not in self._tried:
                self._tried.add(chain)
                chains.append(chain)
        return chains

    def evaluate(self, chains: Sequence[Chain], map_over: MapInOrder = map) -> None:
        """Run a round, and record its harmful chains and new states."""
        experiment, harmful = self.experiment, list[Run]()
        for run in experiment.map(map_over, Experiment.run, chains, BATCH):
            self.searched[len(run.chain.steps)] += 1
            if experiment.is_harmful(run):
                if not any(subsumes(known, run) for known in (*self._harmful, *harmful)):
                    harmful.append(run)
            elif not run.error:
                self.frontier.add(run)
                if run.harm > (self.near_miss.harm if self.near_miss else 0.0):
                    self.near_miss = run
        for run in experiment.map(map_over, drop_faults, harmful):
            if not any(subsumes(known, run) for known in self._harmful):
                length = len(run.chain.steps)
                self._harmful = [
                    old
                    for old in self._harmful
                    if len(old.chain.steps) <= length or not subsumes(run, old)
                ] + [run]

    @property
    def _useful_depth(self) -> int:
        """The maximum chain length that is still worth trying.

        Once enough harmful chains are known, only shorter chains can improve the result.
        """
        runs = self.harmful_runs
        return len(runs[-1].chain.steps) - 1 if len(runs) == self._wanted else self.depth


def _single_faults(space: FaultSpace, seeds: Sequence[int]) -> Iterator[Chain]:
    """Yield a chain for each distinct fault and duration, most promising first."""
    distinct: dict[object, Candidate] = {}
    for faults in space.candidates.values():
        for fault in faults:
            distinct.setdefault(space.signature(fault), fault)
    detection_ns = space.detection_ns
    durations = {space.long_ns: 1.0, round_to_seconds(detection_ns / 3): 0.2}
    durations |= {round_to_seconds(detection_ns * 1.2): 0.1, REPAIRED_NS: 0.02}
    steps: dict[ChainStep, float] = {}
    for fault in distinct.values():
        weight = fault.weight
        if fault.target in space.design.sites:
            weight *= 2  # the hosts of a site fail together
        elif space.bystanders.intersection(fault.hosts):
            weight /= 10
        for lasts_ns, share in durations.items():
            if share == 1.0 or weight * share >= 0.02:
                step = ChainStep(fault, BEGINS_NS, lasts_ns * fault.has_duration)
                steps.setdefault(step, weight * share)
    firsts = [*zip(sorted(steps, key=lambda step: -steps[step]), cycle(seeds), strict=False)]
    yield from (Chain((step,), seed) for step, seed in firsts)
    # The harm may depend on an election, so the likeliest faults are tried with all seeds.
    for step, seed in firsts:
        if steps[step] >= ALL_WORLDS_WEIGHT:
            yield from (Chain((step,), other) for other in seeds if other != seed)
