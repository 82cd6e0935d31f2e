"""The trials behind a verdict. A fault gets more of them where a few could miss an outcome.

Eight trials miss an outcome of 4 % more often than not. The loss of a master's host therefore gets
30. A loss whose trials end in different ways gets 100, unless its first 30 show that it is fatal.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.weaknesses import (
    MAX_PLACEMENTS,
    Tables,
    screen_placements,
)
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds, list_failovers
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FATAL, MANY_TRIALS, NEW_SHARE, Harm
from sengu.experiments.outcomes.placements import (
    INITIAL,
    Placement,
    join_placements,
    reached_placements,
)
from sengu.experiments.outcomes.trial_summary import TrialSummary

_MAX_GROWTH: Final = 13
"""Heuristic: a fault gets at most this many times the table's trials, so few trials stay few."""

_MAX_VARYING: Final = 10
"""Heuristic: the losses that get `MANY_TRIALS`; a table has no more rows."""


def choose_many_seeds(evaluator: FixEvaluator) -> range:
    """Return the seeds of a fault whose trials differ, unless the user has fixed their number."""
    seeds = evaluator.seeds
    if evaluator.has_fixed_trials:
        return seeds
    trials = min(MANY_TRIALS, _MAX_GROWTH * len(seeds))
    return range(seeds.start, seeds.start + trials)


def extend_trials(
    evaluator: FixEvaluator, scenario: Scenario, outcomes: Iterable[FaultOutcome], seeds: range
) -> dict[FailureMode, FaultOutcome]:
    """Return some outcomes with at least these seeds; only the missing trials are simulated."""
    extended = {outcome.mode: outcome for outcome in outcomes}

    # Every caller takes the same stages, so that the evaluator's cache serves all of them.
    stages = sorted({evaluator.seeds.stop, choose_failover_seeds(evaluator).stop, seeds.stop})
    start = evaluator.seeds.start
    for stop in stages[: stages.index(seeds.stop) + 1]:
        short = [mode for mode, outcome in extended.items() if outcome.seeds.stop < stop]
        for mode, further in evaluator.trials.replay(scenario, short, range(start, stop)).items():
            earlier = extended[mode].trials[: start - evaluator.seeds.start]
            trials = earlier + further.trials
            extended[mode] = replace(further, first_seed=evaluator.seeds.start, trials=trials)
        start = stop
    return extended


def extend_varying(
    evaluator: FixEvaluator, scenario: Scenario, outcomes: Iterable[FaultOutcome]
) -> dict[FailureMode, FaultOutcome]:
    """Return some outcomes with many trials, but stop early for those that are clearly fatal."""
    many_seeds = choose_many_seeds(evaluator)
    first_seeds = min(choose_failover_seeds(evaluator), many_seeds, key=len)
    extended = extend_trials(evaluator, scenario, outcomes, first_seeds)

    undecided = [outcome for outcome in extended.values() if not _is_clearly_fatal(outcome)]
    return extended | extend_trials(evaluator, scenario, undecided, many_seeds)


def _is_clearly_fatal(outcome: FaultOutcome) -> bool:
    """Return whether a fatal harm is frequent enough to count as new beside a design without it."""
    summary = TrialSummary(outcome)
    return any(summary.share_of(harm) >= NEW_SHARE for harm in FATAL)


def collect_evidence(
    evaluator: FixEvaluator, outcomes: Sequence[FaultOutcome], weaknesses: Sequence[Finding]
) -> Tables:
    """Return the trials of the unchanged design, in each placement that its failovers reach."""
    tables = {INITIAL: {outcome.mode: outcome for outcome in outcomes}}
    for placement, screened in screen_placements(evaluator).items():
        tables[placement] = dict(screened)

    for weakness in weaknesses:
        if weakness.placement != INITIAL:
            table = tables.setdefault(weakness.placement, {})
            table.update((outcome.mode, outcome) for outcome in weakness.outcomes)

    # The screening skips a host that is like another master's, but its own loss needs a verdict.
    losses = [outcome for outcome in outcomes if outcome.mode.fault.is_loss]
    for placement in reached_placements(losses)[:MAX_PLACEMENTS]:
        scenario = Scenario((), placement)
        death = evaluator.variants.faults(scenario).get(lose_host(placement.host))
        if death and placement not in tables:
            tables[placement] = evaluator.trials.replay(scenario, [death])

    for placement in join_placements(evaluator.design.spec, list(tables)):
        tables[placement] = screen_sites(evaluator, placement) | tables.get(placement, {})

    return add_trials(evaluator, (), {key: list(table.values()) for key, table in tables.items()})


def screen_sites(evaluator: FixEvaluator, placement: Placement) -> dict[FailureMode, FaultOutcome]:
    """Return one trial of each loss or partition of a site, in a placement."""
    scenario = Scenario((), placement)
    faults = evaluator.variants.faults(scenario)
    modes = [
        mode for fault, mode in faults.items() if fault.depends_on_placement and not fault.host
    ]
    return evaluator.trials.replay(scenario, modes, evaluator.seeds[:1])


def add_trials(
    evaluator: FixEvaluator, settings: Settings, tables: Tables, doubtful: Collection[Fault] = ()
) -> Tables:
    """Return some tables with enough trials of each loss.

    ``doubtful`` are the losses whose trials differ in a design with which this one is compared.
    """
    initial = _extend_initial(evaluator, Scenario(settings), tables[INITIAL], doubtful)
    extended: dict[Placement, Sequence[FaultOutcome]] = {INITIAL: initial}
    for placement, table in tables.items():
        if placement != INITIAL:
            scenario = Scenario(settings, placement)
            extended[placement] = _extend_moved(evaluator, scenario, table, initial)
    return extended


def _extend_initial(
    evaluator: FixEvaluator,
    scenario: Scenario,
    outcomes: Sequence[FaultOutcome],
    doubtful: Collection[Fault],
) -> list[FaultOutcome]:
    losses = {outcome.mode: outcome for outcome in outcomes if outcome.mode.is_loss}
    losses |= extend_trials(evaluator, scenario, losses.values(), evaluator.seeds)

    failovers = list_failovers(evaluator.variants.require(scenario), losses.values())
    deaths = [failover.outcome for failover in failovers]
    losses |= extend_trials(evaluator, scenario, deaths, choose_failover_seeds(evaluator))

    varying = [
        loss for loss in losses.values() if TrialSummary(loss).varies or loss.mode.fault in doubtful
    ]
    losses |= extend_varying(evaluator, scenario, varying[:_MAX_VARYING])
    return [losses.get(outcome.mode, outcome) for outcome in outcomes]


def _extend_moved(
    evaluator: FixEvaluator,
    scenario: Scenario,
    outcomes: Sequence[FaultOutcome],
    initial: Sequence[FaultOutcome],
) -> list[FaultOutcome]:
    """Add trials of the new master's loss, and of each fault with a harm that may be new."""
    as_designed = {outcome.mode: TrialSummary(outcome) for outcome in initial}
    death = lose_host(scenario.placement.host)

    suspects = []
    for outcome in outcomes:
        before = as_designed.get(outcome.mode)
        harms = TrialSummary(outcome).harms
        is_new = any(before is None or before.share_of(harm) < 1 for harm in harms)
        if is_new or outcome.mode.faults == (death,):
            suspects.append(outcome)
    table = extend_trials(evaluator, scenario, suspects, evaluator.seeds)

    deaths = [outcome for mode, outcome in table.items() if mode.faults == (death,)]
    failovers = [outcome for outcome in deaths if not TrialSummary(outcome).is_usual(Harm.DOWN)]
    table |= extend_trials(evaluator, scenario, failovers, choose_failover_seeds(evaluator))
    return [table.get(outcome.mode, outcome) for outcome in outcomes]
