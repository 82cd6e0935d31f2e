"""Credit steps with a finding: whether they reduce it, and which of them do.

For a finding with a rate, the annual estimates without and with all steps decide the first
question, and the ranking's sample the second. Trials help only where those are too imprecise.
Any other finding is judged by its trials.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, Literal, NamedTuple

from sengu.experiments.advice.effects.rises import select_causes
from sengu.experiments.advice.steps.omission import omit_step, reapply_steps
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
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
"""Heuristic: a finding needs a step if this share of the gain of all steps is lost without it."""

Trend = Literal["falls", "seems to fall", "persists", "unknown"]
"""The trend of a harm between two annual estimates; "seems to fall" is not significant."""

type Measure = Callable[[Sequence[Settings]], list[float]]
"""A function that returns a finding's harm with each of some overrides."""


class Credit(NamedTuple):
    """The steps' effect on one finding. Without any flag, the evidence is too imprecise.

    Attributes:
        is_reduced: they reduce its harm.
        persists: its harm is shown to remain.
        steps: the numbers of the steps that it needs, the largest gain first; empty if not known.
        reduces_other_harm: they reduce only a secondary harm, such as a split brain's lost writes.
    """

    is_reduced: bool = False
    persists: bool = False
    steps: tuple[int, ...] = ()
    reduces_other_harm: bool = False


def credit_steps(
    finding: Finding,
    evaluator: FixEvaluator,
    steps: PlanSteps,
    effect: AnnualEffect | None,
    sample: HarmSample | None,
) -> Credit:
    """Judge some steps by one finding."""
    if finding.annual is None or effect is None:
        return _credit_by_trials(finding, evaluator, steps)

    harm = finding.annual.group.harm
    groups = [group for group in finding.groups if group.harm == harm]
    trend = judge_groups(groups, effect)
    if (
        trend == "seems to fall"
        and finding.reason
        and reduces(finding, evaluator, get_settings(steps))
    ):
        trend = "falls"
    if trend != "falls":
        others = [group for group in finding.groups if group.harm != harm]
        return Credit(persists=trend == "persists", reduces_other_harm=_any_falls(others, effect))

    if len(steps) == 1:
        return Credit(is_reduced=True, steps=(1,))

    measures: list[Measure] = []
    if sample:
        measures.append(partial(_measure_sample, groups, sample))
    if finding.reason:
        measures.append(partial(_measure_worst, finding, evaluator))
    return Credit(is_reduced=True, steps=find_needed_steps(finding, evaluator, steps, *measures))


def find_needed_steps(
    finding: Finding, evaluator: FixEvaluator, steps: PlanSteps, *measures: Measure
) -> tuple[int, ...]:
    """Return the numbers of the steps that a harm needs, by the first measure that shows any.

    Of several steps that each suffice, that is the first, unless one sets the blamed option.
    """
    without_one = [(), get_settings(steps), *list_plans_without_one(evaluator, steps)]
    for measure in measures:
        if numbers := select_steps(*measure(without_one)):
            return numbers

    if finding.reason and any(sets_blamed_option(step.remedy.change, finding) for step in steps):
        return ()

    prefixes = [get_settings(steps[:end]) for end in range(len(steps) + 1)]
    for measure in measures:
        if numbers := select_first_step(*measure(prefixes)):
            return numbers
    return ()


def list_plans_without_one(evaluator: FixEvaluator, steps: PlanSteps) -> list[Settings]:
    """Return the overrides of a plan without each of its steps in turn."""
    plans = []
    for index in range(len(steps)):
        remainder = omit_step(evaluator, steps, index)
        others = (
            remainder.settings
            if remainder
            else get_settings(reapply_steps(evaluator, steps, omitted=index))
        )
        plans.append(others)
    return plans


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


def select_steps(today: float, with_all: float, *without_each: float) -> tuple[int, ...]:
    """Return the numbers of the steps without which much of a harm returns, the largest first."""
    total_gain = today - with_all
    if total_gain <= MIN_EFFECT * today:
        return ()

    # A harm beyond today's is one that another step adds.
    gains = {number: min(today, left) - with_all for number, left in enumerate(without_each, 1)}
    needed = [number for number, gain in gains.items() if gain >= _LARGE_SHARE * total_gain]
    return tuple(sorted(needed, key=lambda number: -gains[number]))


def select_first_step(today: float, *after_each: float) -> tuple[int, ...]:
    """Return the number of the step with which a harm has had most of its fall, if it falls."""
    total_gain = today - after_each[-1]
    if total_gain <= MIN_EFFECT * today:
        return ()
    return (next(n for n, left in enumerate(after_each, 1) if 2 * (today - left) > total_gain),)


def _measure_sample(
    groups: Sequence[HarmGroup], sample: HarmSample, designs: Sequence[Settings]
) -> list[float]:
    """Return the harm of the sample's incidents of some groups, with each of some overrides."""
    sources = {f"{group.source.cause} {target}" for group in groups for target in group.targets}
    numbers = [number for number, case in enumerate(sample.cases) if case.sources[0] in sources]
    column = list(WEIGHTS_S).index(METRIC_OF_HARM[groups[0].harm])

    amounts = []
    previous: Settings = ()
    for settings in designs:
        harms_s = sample.measure_plainly(settings, previous, numbers)
        amounts.append(float(harms_s[:, column].sum()))
        previous = settings
    return amounts


def _measure_worst(
    finding: Finding, evaluator: FixEvaluator, designs: Sequence[Settings]
) -> list[float]:
    """Return the harm of a finding's worst trial, with each of some overrides.

    It is 0 if a step has removed the fault's target.
    """
    outcomes = [replay_worst(finding, evaluator, settings) for settings in designs]
    simulated = {index: outcome for index, outcome in enumerate(outcomes) if outcome}
    measurements = measure_alike(finding.harm, *simulated.values())

    amounts = [0.0] * len(outcomes)
    for index, trial_amounts in zip(simulated, measurements, strict=True):
        amounts[index] = trial_amounts[0]
    return amounts


def _credit_by_trials(finding: Finding, evaluator: FixEvaluator, steps: PlanSteps) -> Credit:
    """Credit the steps without which a finding's trials do their harm again."""
    settings = get_settings(steps)
    if not reduces(finding, evaluator, settings):
        today, with_all = _measure_worst(finding, evaluator, [(), settings])
        return Credit(persists=with_all >= (1 - MIN_EFFECT) * today)

    measure = partial(_measure_worst, finding, evaluator)
    return Credit(is_reduced=True, steps=find_needed_steps(finding, evaluator, steps, measure))
