"""The smallest design change that removes or limits a chain, verified by searching again.

The candidates and their costs come from ``fmea``, as for every other command.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import cycle, islice, pairwise
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Chain, ChainStep, round_to_seconds
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.fixes.candidates import candidate_fixes, guessed_fixes
from sengu.experiments.fixes.redundancy import preserve_redundancy
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.regressions import Regression
from sengu.experiments.simulation.maps import MapInOrder
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base import instructions
from sengu.models.base.system import ProposedChange
from sengu.sim.streams import Stream, Streams

RETIMINGS: Final = 16
STRETCH: Final = (0.5, 5.0)
"""Heuristic: the number of other timings of a chain, and the range of their scale factors.

A change that only shifts the harmful window fixes nothing. Each chain is therefore also tried with
`RETIMINGS` other timings, in which each gap between events is scaled by a factor in `STRETCH`.
"""

LIMITED: Final = 1 / 3
"""Heuristic: a change limits a chain if at most this share of the harm remains."""


class ChainRemedy(NamedTuple):
    """A change that removes or limits a chain.

    Attributes:
        change: the instruction, and its ``--set`` arguments.
        harm: the chain's greatest harm with the change, over several timings and seeds; 0 if it
            stays below the threshold.
        regressions: the single faults that the change makes worse, the most serious first.
        searched: the number of chains that a new search tried with the change.
        remaining: the shortest harmful chain that the new search found, if any.
        crashed: the number of chains on which the simulator failed.
        alternatives: other changes that do as well at all timings, and have no serious regression.
        steps: the lines and commands that apply the change to the real programs.
    """

    change: ProposedChange
    harm: float
    regressions: tuple[Regression, ...]
    searched: int = 0
    remaining: Run | None = None
    crashed: int = 0
    alternatives: tuple[ProposedChange, ...] = ()
    steps: tuple[instructions.Step, ...] = ()

    @property
    def sort_key(self) -> tuple[bool, int, float]:
        """A sort key that prefers a complete fix, and then one with few serious regressions."""
        serious = sum(regression.is_serious for regression in self.regressions)
        return bool(self.harm), serious, self.harm


def find_remedies(
    evaluator: FixEvaluator,
    search: ChainSearch,
    runs: Sequence[Run],
    budget: int,
    map_over: MapInOrder,
) -> dict[Chain, ChainRemedy]:
    """Return a remedy for each chain that has one.

    Each remedy is verified by a new search of at most ``budget`` chains.
    """
    experiment = search.experiment
    remedies: dict[Chain, ChainRemedy] = {}
    searches: dict[ProposedChange, ChainSearch] = {}
    for run, changes in zip(runs, _screen(evaluator, experiment, runs, map_over), strict=True):
        evaluated = []
        for remedy in islice(
            _evaluate(evaluator, experiment, run, changes), evaluator.budget.evaluated
        ):
            evaluated.append(remedy)
            if not any(remedy.sort_key):
                break
        if not evaluated:
            continue
        best, *others = sorted(evaluated, key=lambda remedy: remedy.sort_key)
        if best.change not in searches:
            design = evaluator.build(Scenario(best.change.settings))
            assert design is not None
            space = FaultSpace(design, search.space.variants)
            changed = experiment._replace(design=design)
            searches[best.change] = ChainSearch(changed, space, search.depth).run(budget, map_over)
        verification = searches[best.change]
        remedies[run.chain] = best._replace(
            steps=evaluator.list_steps(best.change),
            searched=verification.searched.total(),
            remaining=next(iter(verification.harmful_runs), None),
            crashed=len(verification.crashes),
            alternatives=tuple(
                other.change
                for other in others
                if other.harm == best.harm and not other.sort_key[1]
            ),
        )
    return remedies


def _screen(
    evaluator: FixEvaluator, experiment: Experiment, runs: Sequence[Run], map_over: MapInOrder
) -> Iterator[list[ProposedChange]]:
    """Yield, for each run, the changes that help with its original timing, best first."""
    if not runs:
        return
    guesses = guessed_fixes(experiment.design)
    designs: dict[ProposedChange, DesignSpec] = {}
    for change in (*candidate_fixes(experiment.design, [experiment.goal.remedied_as]), *guesses):
        design = evaluator.build(Scenario(change.settings))
        if design is not None and design not in (experiment.design, *designs.values()):
            designs[change] = design
    screened = experiment.map(map_over, partial(_run_each, runs), [*designs.values()])
    harms = dict(zip(designs, screened, strict=True))

    def rank(index: int, change: ProposedChange) -> tuple[object, ...]:
        needs_host = any(setting.startswith("hosts.") for setting in change.settings)
        # Of equally good changes, prefer the one that helps against most chains.
        return harms[change][index], change in guesses, needs_host, harms[change].count(inf)

    for index in range(len(runs)):
        yield sorted(
            (change for change in harms if harms[change][index] < inf), key=partial(rank, index)
        )


def _run_each(runs: Sequence[Run], experiment: Experiment, design: DesignSpec) -> list[float]:
    """Run each chain once in a changed design; return its harm as `_worst_harm` does."""
    return [_worst_harm(experiment, design, run, [run.chain]) for run in runs]


def _evaluate(
    evaluator: FixEvaluator, experiment: Experiment, run: Run, changes: Sequence[ProposedChange]
) -> Iterator[ChainRemedy]:
    """Yield a remedy for each change that keeps redundancy and helps at all timings of a chain."""
    random = Streams(experiment.seed, 0).stream("search", "retiming")
    timings = [run.chain] * len(experiment.seeds)
    timings += [_retime(run.chain, random) for _ in range(RETIMINGS)]
    chains = [
        timing._replace(seed=seed)
        for timing, seed in zip(timings, cycle(experiment.seeds), strict=False)
    ]

    def measure_harm(change: ProposedChange, candidates: Sequence[Chain]) -> float:
        design = evaluator.build(Scenario(change.settings))
        return inf if design is None else _worst_harm(experiment, design, run, candidates)

    for change in changes:
        safe = preserve_redundancy(
            evaluator, change, lambda combined: measure_harm(combined, [run.chain]) < inf
        )
        if safe is not None and (harm := measure_harm(safe, chains)) < inf:
            yield ChainRemedy(safe, harm, tuple(evaluator.regressions(safe)))


def _worst_harm(
    experiment: Experiment, design: DesignSpec, run: Run, chains: Sequence[Chain]
) -> float:
    """Return the worst harm that ``chains`` cause in a changed design.

    The result is 0 if the harm stays below the threshold, and infinite if the change does not help.
    """
    changed = Experiment(design, experiment.goal, experiment.seed)
    worst, limit = 0.0, max(changed.goal.threshold, LIMITED * run.harm)
    for timing in chains:
        try:
            rerun = changed.run(timing)
        except ValueError:
            return inf  # The change only moves a process that the chain targets.
        if rerun.error or rerun.harm > limit or rerun.phases[0].state.service == "down":
            return inf
        worst = max(worst, rerun.harm * changed.is_harmful(rerun))
    return worst


def _retime(chain: Chain, random: Stream) -> Chain:
    """Return the chain with its faults and repairs in the same order, but at other times."""
    times_ns = sorted({time_ns for step in chain.steps for time_ns in (step.at_ns, step.end_ns)})
    moved = {times_ns[0]: times_ns[0]}
    low, high = STRETCH
    for before_ns, after_ns in pairwise(times_ns):
        factor = low * (high / low) ** random.uniform()
        moved[after_ns] = moved[before_ns] + round_to_seconds(factor * (after_ns - before_ns))
    steps = (
        ChainStep(step.fault, moved[step.at_ns], moved[step.end_ns] - moved[step.at_ns])
        for step in chain.steps
    )
    return Chain(tuple(steps), chain.seed)
