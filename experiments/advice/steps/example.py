"""The example of a step: the trial that shows its gain best."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.causes.finding_trials import (
    replay_worst,
)
from sengu.experiments.assessment.differences.changes import measure_alike
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.experiments.outcomes.durations import REPAIR
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.result_words import (
    name_affected_users,
    write_duration,
    write_stores_suffix,
)
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.base.system import ProposedChange

_CLEAR_SHARE: Final = 0.2
"""Heuristic: a trial can be the example of a step that changes one of its harms by this share."""


class StepExample(NamedTuple):
    """One trial before and after a step; ``before`` has the harm that falls most."""

    before: Finding
    after: FaultOutcome

    @property
    def text(self) -> str:
        """The fault, and each harm that changes: ``When ...: lost writes 91,000 -> 150.``"""
        changes = []
        for harm, metric in METRIC_OF_HARM.items():
            old = _format_harm(self.before.outcome, harm)
            new = _format_harm(self.after, harm)
            if old != new:
                changes.append(f"{metric.name} {old} -> {new}")
        return f"{self.before.when}: {'; '.join(changes)}."


class _Trial(NamedTuple):
    """A trial without and with a change, and how often its fault occurs."""

    before: FaultOutcome
    after: FaultOutcome
    placement: Placement
    per_year: float

    def measure_gain_s(self, harm: HarmKind) -> float:
        """Return the weighted reduction of a harm; 0 unless a reader would see it."""
        (old,), (new,) = measure_alike(harm, self.before, self.after)
        looks_equal = _format_harm(self.before, harm) == _format_harm(self.after, harm)
        if looks_equal or abs(old - new) < _CLEAR_SHARE * old:
            return 0.0
        return WEIGHTS_S[METRIC_OF_HARM[harm]] * (old - new)

    @property
    def gain_s(self) -> float:
        """The net gain of all harms."""
        return sum(map(self.measure_gain_s, METRIC_OF_HARM))


def find_example(
    evaluator: FixEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> StepExample | None:
    """Return the trial that gains most in a year: a finding's if possible, or a single fault's."""
    helped = [trial for trial in _replay_findings(evaluator, change, findings) if trial.gain_s > 0]
    if not helped:
        helped = [trial for trial in _replay_table(evaluator, change) if trial.gain_s > 0]
    if not helped:
        return None

    # The gain of one trial breaks ties, such as between faults without a rate.
    best = max(helped, key=lambda trial: (trial.per_year * trial.gain_s, trial.gain_s))
    harm = max(METRIC_OF_HARM, key=best.measure_gain_s)

    mode = best.before.mode
    has_own_duration = len(mode.faults) == 1 and mode.lasts_ns != evaluator.variants.lasts_ns
    finding = describe_harm(
        best.before, harm, evaluator.design.spec, best.placement, with_duration=has_own_duration
    )
    return StepExample(before=finding, after=best.after)


def _replay_findings(
    evaluator: FixEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> Iterator[_Trial]:
    """Yield the worst trial of each of the first findings that has a rate."""
    for finding in findings[: 2 * SHOWN]:
        if not finding.per_year:
            continue

        before = replay_worst(finding, evaluator, ())
        after = replay_worst(finding, evaluator, change.settings)
        if before and after:
            yield _Trial(before, after, placement=finding.placement, per_year=finding.per_year)


def _replay_table(evaluator: FixEvaluator, change: ProposedChange) -> Iterator[_Trial]:
    """Yield one trial of each single fault."""
    seeds = evaluator.seeds[:1]
    before = evaluator.trials.replay(BASELINE, evaluator.variants.faults(BASELINE).values(), seeds)
    after = evaluator.trials.replay(Scenario(change.settings), before, seeds)

    for mode in after:
        per_year = evaluator.rates.per_year(mode.fault)
        yield _Trial(before[mode], after[mode], placement=INITIAL, per_year=per_year)


def _format_harm(outcome: FaultOutcome, harm: HarmKind) -> str:
    """Format the amount of one harm: a number of writes, or a duration and whom it affects."""
    row = summarise(outcome)
    if harm == "lost writes":
        return "all" if outcome.erased else short_number(row.most_writes_lost)

    longest = row.duration_of(harm)
    if longest.ends == REPAIR:
        longest = longest._replace(seconds=0.0)  # Omit the recovery time after the repair.
    yields_to_operator = row.yields_to_operator if harm == "outage" else False
    duration = write_duration(longest, yields_to_operator=yields_to_operator)
    if not duration:
        return "none"

    if harm != "outage":
        return duration + write_stores_suffix(outcome)
    if row.can_affect_all_users:
        return duration
    return f"{duration} for {name_affected_users(row)}"
