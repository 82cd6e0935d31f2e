"""The smallest design change that removes or limits a chain, verified by searching again.

The candidates and their costs come from ``fmea``, as for every other command.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache, partial
from itertools import cycle, islice, pairwise
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Chain, ChainStep, round_to_seconds
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.config_files.base import instructions
from sengu.experiments.fixes.candidates.changes import candidate_fixes, guessed_fixes
from sengu.experiments.fixes.candidates.redundancy import preserve_redundancy
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.differences.regressions import Regression
from sengu.experiments.simulation.maps import MapInOrder
from sengu.models.assembly.design.design import DesignSpec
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


NO_HELP: Final = inf
"""The harm that is recorded for a change that neither removes nor limits a chain."""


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
    def serious_count(self) -> int:
        """The number of serious regressions."""
        return sum(regression.is_serious for regression in self.regressions)

    @property
    def sort_key(self) -> tuple[bool, int, float]:
        """A sort key: complete fixes first, then few serious regressions, then the least harm."""
        leaves_harm = self.harm != 0
        return leaves_harm, self.serious_count, self.harm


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

    @cache
    def search_again(change: ProposedChange) -> ChainSearch:
        design = evaluator.build(Scenario(change.settings))
        assert design is not None
        space = FaultSpace(design, search.space.variants)
        new_search = ChainSearch(experiment._replace(design=design), space, search.depth)
        return new_search.run(budget, map_over)

    remedies: dict[Chain, ChainRemedy] = {}
    changes_by_run = _screen_changes(evaluator, experiment, runs, map_over)
    for run, changes in zip(runs, changes_by_run, strict=True):
        ranked = _rank_remedies(evaluator, experiment, run, changes)
        if not ranked:
            continue

        best, *others = ranked
        alternatives = [
            other.change for other in others if other.harm == best.harm and other.serious_count == 0
        ]

        verification = search_again(best.change)
        still_harmful = verification.harmful_runs
        remedies[run.chain] = best._replace(
            steps=evaluator.list_steps(best.change),
            searched=verification.searched.total(),
            remaining=still_harmful[0] if still_harmful else None,
            crashed=len(verification.crashes),
            alternatives=tuple(alternatives),
        )
    return remedies


def _screen_changes(
    evaluator: FixEvaluator, experiment: Experiment, runs: Sequence[Run], map_over: MapInOrder
) -> Iterator[list[ProposedChange]]:
    """Yield, for each run, the changes that help with its original timing, best first."""
    if not runs:
        return

    guesses = guessed_fixes(experiment.design)
    candidates = candidate_fixes(experiment.design, [experiment.goal.remedied_as])

    # Skip changes that are invalid, change nothing, or give the same design as an earlier one.
    designs: dict[ProposedChange, DesignSpec] = {}
    for change in (*candidates, *guesses):
        design = evaluator.build(Scenario(change.settings))
        if design is not None and design not in (experiment.design, *designs.values()):
            designs[change] = design

    harms_by_design = experiment.map(map_over, partial(_run_each, runs), list(designs.values()))
    harms_by_change = dict(zip(designs, harms_by_design, strict=True))

    def rank(run_index: int, change: ProposedChange) -> tuple[float, bool, bool, int]:
        harms = harms_by_change[change]
        is_guess = change in guesses
        needs_host = any(setting.startswith("hosts.") for setting in change.settings)
        # Of equally good changes, prefer the one that helps against most chains.
        unhelped_count = harms.count(NO_HELP)
        return harms[run_index], is_guess, needs_host, unhelped_count

    for index in range(len(runs)):
        helpful = [change for change, harms in harms_by_change.items() if harms[index] < NO_HELP]
        yield sorted(helpful, key=partial(rank, index))


def _run_each(runs: Sequence[Run], experiment: Experiment, design: DesignSpec) -> list[float]:
    """Run each chain once in a changed design; return its harm as `_worst_harm` does."""
    return [_worst_harm(experiment, design, run, [run.chain]) for run in runs]


def _rank_remedies(
    evaluator: FixEvaluator, experiment: Experiment, run: Run, changes: Sequence[ProposedChange]
) -> list[ChainRemedy]:
    """Evaluate changes until one is ideal or the budget ends; return the remedies, best first."""
    unevaluated = _evaluate_changes(evaluator, experiment, run, changes)
    remedies = []
    for remedy in islice(unevaluated, evaluator.budget.evaluated):
        remedies.append(remedy)
        is_ideal = remedy.harm == 0 and remedy.serious_count == 0
        if is_ideal:
            break
    return sorted(remedies, key=lambda remedy: remedy.sort_key)


def _evaluate_changes(
    evaluator: FixEvaluator, experiment: Experiment, run: Run, changes: Sequence[ProposedChange]
) -> Iterator[ChainRemedy]:
    """Yield a remedy for each change that keeps redundancy and helps at all timings of a chain."""
    # The original timing is tried with every seed, and each other timing with one.
    variations = [run.chain._replace(seed=seed) for seed in experiment.seeds]
    random = Streams(experiment.seed, 0).stream("search", "retiming")
    for seed in islice(cycle(experiment.seeds), RETIMINGS):
        variations.append(_retime(run.chain, random)._replace(seed=seed))

    def measure_harm(change: ProposedChange, chains: Sequence[Chain]) -> float:
        design = evaluator.build(Scenario(change.settings))
        if design is None:
            return NO_HELP
        return _worst_harm(experiment, design, run, chains)

    def still_helps(change: ProposedChange) -> bool:
        return measure_harm(change, [run.chain]) < NO_HELP

    for change in changes:
        safe_change = preserve_redundancy(evaluator, change, still_helps)
        if safe_change is None:
            continue

        harm = measure_harm(safe_change, variations)
        if harm < NO_HELP:
            regressions = tuple(evaluator.regressions(safe_change))
            yield ChainRemedy(change=safe_change, harm=harm, regressions=regressions)


def _worst_harm(
    experiment: Experiment, design: DesignSpec, run: Run, chains: Sequence[Chain]
) -> float:
    """Return the worst harm that ``chains``, variations of ``run``, cause in a changed design.

    The result is 0 if the harm stays below the threshold, or `NO_HELP` if too much of it remains.
    """
    changed = Experiment(design, experiment.goal, experiment.seed)
    max_harm = max(experiment.goal.threshold, LIMITED * run.harm)

    worst = 0.0
    for chain in chains:
        try:
            rerun = changed.run(chain)
        except ValueError:
            return NO_HELP  # The change only moves a process that the chain targets.
        if rerun.error or rerun.harm > max_harm:
            return NO_HELP

        steady_state = rerun.phases[0].state
        if steady_state.service == "down":
            return NO_HELP  # The changed design is down even before the first fault.

        if changed.is_harmful(rerun):
            worst = max(worst, rerun.harm)
    return worst


def _retime(chain: Chain, random: Stream) -> Chain:
    """Return the chain with its faults and repairs in the same order, but at other times."""
    starts_ns = {step.at_ns for step in chain.steps}
    ends_ns = {step.end_ns for step in chain.steps}
    times_ns = sorted(starts_ns | ends_ns)

    # The first time stays, and each gap is scaled by a log-uniform factor.
    low, high = STRETCH
    new_times_ns = {times_ns[0]: times_ns[0]}
    for before_ns, after_ns in pairwise(times_ns):
        factor = low * (high / low) ** random.uniform()
        gap_ns = round_to_seconds(factor * (after_ns - before_ns))
        new_times_ns[after_ns] = new_times_ns[before_ns] + gap_ns

    steps = []
    for step in chain.steps:
        at_ns = new_times_ns[step.at_ns]
        end_ns = new_times_ns[step.end_ns]
        steps.append(ChainStep(step.fault, at_ns=at_ns, lasts_ns=end_ns - at_ns))
    return Chain(tuple(steps), chain.seed)
