"""Credit steps with a finding: whether they reduce it, and which of them do.

For a finding with a rate, the annual estimates without and with all steps decide the first
question, and the ranking's sample the second. Trials help only where those are too imprecise.
Any other finding is judged by its trials.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import pairwise
from typing import Final, Literal, NamedTuple

from sengu.experiments.advice.effects.rises import select_causes
from sengu.experiments.assessment.causes.attribution import MIN_EFFECT
from sengu.experiments.assessment.causes.finding_trials import reduces, replay_worst
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.changes import ENOUGH, measure_alike
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.incidents.harm_groups import (
    METRIC_OF_HARM,
    Extent,
    HarmGroup,
    group_incidents,
)
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.models.base.system import ProposedChange
lazy from sengu.experiments.advice.search.sample import HarmSample

_LARGE_SHARE: Final = 0.2
"""Heuristic: a step is credited with a finding if it has this share of the gain of all steps."""

Trend = Literal["falls", "seems to fall", "persists", "unknown"]
"""The trend of a harm between two annual estimates; "seems to fall" is not significant."""


class Credit(NamedTuple):
    """The steps' effect on one finding. Without any flag, the evidence is too imprecise.

    Attributes:
        is_reduced: they reduce its harm.
        persists: its harm is shown to remain.
        steps: the numbers of the steps with a large gain, the largest first; empty if not known.
        reduces_other_harm: they reduce only a secondary harm, such as a split brain's lost writes.
    """

    is_reduced: bool = False
    persists: bool = False
    steps: tuple[int, ...] = ()
    reduces_other_harm: bool = False


def credit_steps(
    finding: Finding,
    evaluator: FixEvaluator,
    stages: Sequence[Settings],
    effect: AnnualEffect | None,
    sample: HarmSample | None,
) -> Credit:
    """Judge some steps by one finding. ``stages`` are the overrides after each step."""
    if finding.annual is None or effect is None:
        return _credit_by_trials(finding, evaluator, stages)

    harm = finding.annual.group.harm
    groups = [group for group in finding.groups if group.harm == harm]
    trend = judge_groups(groups, effect)
    if trend == "seems to fall" and finding.reason and reduces(finding, evaluator, stages[-1]):
        trend = "falls"
    if trend != "falls":
        others = [group for group in finding.groups if group.harm != harm]
        return Credit(persists=trend == "persists", reduces_other_harm=_any_falls(others, effect))

    if len(stages) == 1:
        return Credit(is_reduced=True, steps=(1,))
    steps = select_steps(_measure_sample(groups, sample, stages)) if sample else ()
    if not steps and finding.reason:
        steps = select_steps(_measure_worst(finding, evaluator, stages))
    return Credit(is_reduced=True, steps=steps)


def sets_blamed_option(change: ProposedChange, finding: Finding) -> bool:
    """Return whether a change sets an option that a finding's cause names, in a harmed store."""
    causes = [finding.reason, *(factor.cause for factor in finding.reason.factors)]
    options = {part.option for cause in causes for part in cause.walk()}
    return any(
        override.key in options and not finding.stores.isdisjoint(override.keys)
        for override in change.overrides
    )


def judge_groups(groups: Sequence[HarmGroup], effect: AnnualEffect) -> Trend:
    """Judge the steps by some incidents of the unchanged design, which do the same harm.

    Such incidents must cost less afterwards. So must their faults on all targets together, since a
    step may only move the harm to another host.
    """
    harm = METRIC_OF_HARM[groups[0].harm]
    amount = sum(group.amount for group in groups)
    least_gain = MIN_EFFECT * amount
    group_gain = amount - _measure_remainder(groups, effect.after)

    on_all_targets = select_causes(effect, {group.source.cause for group in groups})
    fault_gain = on_all_targets.after.reduction(harm, on_all_targets.before)
    if min(fault_gain.estimate, group_gain) >= least_gain:
        return "falls" if fault_gain.is_significantly_positive else "seems to fall"

    # The gain of the same faults' other incidents says nothing about these.
    gain_elsewhere = max(0.0, fault_gain.estimate - group_gain)
    may_halve = fault_gain.high is None or fault_gain.high - gain_elsewhere >= ENOUGH * amount
    if group_gain < least_gain and not may_halve:
        return "persists"
    return "unknown"


def _any_falls(groups: Sequence[HarmGroup], effect: AnnualEffect) -> bool:
    """Return whether the steps reduce at least one of the harms that some incidents do."""
    for harm in {group.harm for group in groups}:
        with_harm = [group for group in groups if group.harm == harm]
        if judge_groups(with_harm, effect) == "falls":
            return True
    return False


def _measure_remainder(groups: Sequence[HarmGroup], year: YearlyTotal) -> float:
    """Return another year's harm from the same faults and targets, severity and extent."""
    own_targets = defaultdict[tuple[object, Extent | None], set[str]](set)
    for group in groups:
        own_targets[group.family, group.extent].update(group.targets)

    remainder = 0.0
    for group in group_incidents(year):
        for (family, extent), targets in own_targets.items():
            if family == group.family:
                shared = targets.intersection(group.targets)
                remainder += group.restrict(extent).amount * len(shared) / len(group.targets)
    return remainder


def select_steps(amounts: Sequence[float]) -> tuple[int, ...]:
    """Return the numbers of the steps with a large gain, the largest first.

    ``amounts`` has a harm before the first step, and after each step.
    """
    # A gain does not count if a later step takes it back, or if an earlier step added that harm.
    levels = []
    for index in range(len(amounts)):
        highest_from_here = max(amounts[index:])
        levels.append(min(amounts[0], highest_from_here))

    total_gain = levels[0] - levels[-1]
    if total_gain <= MIN_EFFECT * levels[0]:
        return ()

    gains = {number: old - new for number, (old, new) in enumerate(pairwise(levels), 1)}
    largest, *others = sorted(gains, key=lambda number: gains[number], reverse=True)
    also_large = [number for number in others if gains[number] >= _LARGE_SHARE * total_gain]
    return largest, *also_large


def _measure_sample(
    groups: Sequence[HarmGroup], sample: HarmSample, stages: Sequence[Settings]
) -> list[float]:
    """Return the harm of the sample's incidents of some groups, before and after each step."""
    sources = {f"{group.source.cause} {target}" for group in groups for target in group.targets}
    numbers = [number for number, case in enumerate(sample.cases) if case.sources[0] in sources]
    column = list(WEIGHTS_S).index(METRIC_OF_HARM[groups[0].harm])

    amounts = []
    previous: Settings = ()
    for settings in ((), *stages):
        harms_s = sample.measure(settings, previous, numbers)
        amounts.append(float(harms_s[:, column].sum()))
        previous = settings
    return amounts


def _measure_worst(
    finding: Finding, evaluator: FixEvaluator, stages: Sequence[Settings]
) -> list[float]:
    """Return the harm of a finding's worst trial, before and after each step.

    It is 0 if a step has removed the fault's target.
    """
    outcomes = [replay_worst(finding, evaluator, settings) for settings in ((), *stages)]
    simulated = {index: outcome for index, outcome in enumerate(outcomes) if outcome}
    measurements = measure_alike(finding.harm, *simulated.values())

    amounts = [0.0] * len(outcomes)
    for index, trial_amounts in zip(simulated, measurements, strict=True):
        amounts[index] = trial_amounts[0]
    return amounts


def _credit_by_trials(
    finding: Finding, evaluator: FixEvaluator, stages: Sequence[Settings]
) -> Credit:
    """Credit the step that reduces a finding's trials most."""
    amounts = _measure_worst(finding, evaluator, stages)
    if not reduces(finding, evaluator, stages[-1]):
        return Credit(persists=amounts[-1] >= (1 - MIN_EFFECT) * amounts[0])

    gains = {number: old - new for number, (old, new) in enumerate(pairwise(amounts), 1)}
    by_gain = sorted(gains, key=lambda number: gains[number], reverse=True)
    best = next(number for number in by_gain if reduces(finding, evaluator, stages[number - 1]))
    return Credit(is_reduced=True, steps=(best,))
