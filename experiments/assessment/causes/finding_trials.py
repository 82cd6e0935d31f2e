"""Replay the trials of a finding in a changed design."""

from collections.abc import Iterable, Iterator

from sengu.experiments.assessment.differences.changes import is_reduced
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.simulation.maps import count_local_workers
from sengu.models.base.system import ProposedChange


def replay_worst(
    finding: Finding, evaluator: FixEvaluator, settings: tuple[str, ...]
) -> FaultOutcome | None:
    """Replay a finding's worst trial with some overrides; None if they are invalid."""
    seeds = range(finding.seed, finding.seed + 1)
    return evaluator.trials.replay_one(
        Scenario(settings, finding.placement), finding.outcome.mode, seeds
    )


def prefetch_worst(
    finding: Finding, evaluator: FixEvaluator, changes: Iterable[ProposedChange]
) -> Iterator[ProposedChange]:
    """Yield some changes, and prefetch `replay_worst` for two of them per worker."""
    changes = list(changes)
    seeds = range(finding.seed, finding.seed + 1)
    size = 2 * count_local_workers(evaluator.workers.map_over)
    for first in range(0, len(changes), size):
        group = changes[first : first + size]
        scenarios = [Scenario(change.settings, finding.placement) for change in group]
        evaluator.trials.prefetch(scenarios, finding.outcome.mode, seeds)
        yield from group


def reduces(finding: Finding, evaluator: FixEvaluator, settings: tuple[str, ...]) -> bool:
    """Return whether some overrides reduce the harm of a finding over all its trials."""
    after = evaluator.trials.replay_one(Scenario(settings, finding.placement), finding.outcome.mode)
    return after is not None and is_reduced(finding.outcome, after, finding.harm)


def list_regressions(
    finding: Finding, evaluator: FixEvaluator, change: ProposedChange
) -> tuple[Regression, ...]:
    """Return the faults that a change against a finding makes worse, the worst first."""
    regressions = {}
    for placement in dict.fromkeys((INITIAL, finding.placement)):
        for regression in screen_change(evaluator.trials, change, placement):
            regressions[regression.mode] = regression
    return tuple(sorted(regressions.values(), key=lambda regression: regression.priority))
