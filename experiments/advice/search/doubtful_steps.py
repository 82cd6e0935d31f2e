"""Steps that must show their gain in annual estimates, since a sample is too small to judge them.

One kind makes the loss of a host or site fatal. The other is a timer that seems to do harm in the
changed design: faster detection can turn the brief faults of a new site into failovers. A purchase
is doubtful too if a priority above 1 magnifies the noise of the samples.
"""

from typing import Final

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.dropping import measure_first_gain_s
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.race import MIN_GAIN_S
from sengu.experiments.advice.steps.dependencies import list_lasting_harms, list_new_fatal_losses
from sengu.experiments.advice.steps.omission import omit_step, remove_step
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings
from sengu.experiments.advice.steps.vetoes import Veto
from sengu.experiments.assessment.differences.annual_effect import (
    HOST_GAIN_S,
    Objection,
)
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.models.base.system import ChangeKind

_SAFE_RATIO: Final = 10
"""Heuristic: a sample does not overstate a gain by this factor."""


def drop_doubtful_step(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps without the first doubtful one that does not pay; None if all do.

    The sample of ``search`` must be from the design with all ``steps``.
    """
    history = search.history
    lasting = list_lasting_harms(search.evaluator, get_settings(steps))
    has_fatal_loss = any(each.fault.is_loss for each in lasting)

    for index, step in enumerate(steps):
        change = step.remedy.change
        if change.settings in history.proven:
            continue

        may_be_noise = step.purchases > 0 and max(history.priorities) > 1 and not step.is_required
        if not (may_be_noise or has_fatal_loss or change.kind == ChangeKind.TIMER):
            continue

        remainder = omit_step(search.evaluator, steps, index)
        if remainder is None:
            continue
        if not (may_be_noise or _may_do_harm(search, steps, index, remainder.settings)):
            continue

        objection = _find_objection(search, step, remainder.settings)
        if not objection:
            history.proven.add(change.settings)
            continue

        history.reject(Veto(change, objection=objection))
        return remove_step(search.evaluator, steps, index, remainder)
    return None


def seems_harmful(search: StepSearch, without: Settings) -> bool:
    """Return whether the sample has materially less harm ``without`` a step."""
    sample = search.sample
    with_step_s = float(sample.measure(sample.settings, sample.settings).sum())
    without_s = float(sample.measure(without, sample.settings).sum())
    return with_step_s - without_s > max(MIN_GAIN_S, ANNUAL_SHARE * with_step_s)


def _may_do_harm(search: StepSearch, steps: PlanSteps, index: int, without: Settings) -> bool:
    """Return whether a step may do harm. Its own year has all of that, so a huge gain is safe."""
    left_s = max(HOST_GAIN_S, search.history.priorities.weigh_year(search.sample.year))
    if measure_first_gain_s(search, get_settings(steps), without) > _SAFE_RATIO * left_s:
        return False

    fatal_losses = set(list_new_fatal_losses(search.evaluator, steps, index))
    is_timer = steps[index].remedy.change.kind == ChangeKind.TIMER
    if not (fatal_losses or is_timer):
        return False

    if fatal_losses:
        fatal_losses.difference_update(list_lasting_harms(search.evaluator, without))
    return bool(fatal_losses) or seems_harmful(search, without)


def _find_objection(search: StepSearch, step: PlanStep, without: Settings) -> Objection:
    """Judge a step by the years without and with it. A rough estimate can show a large gain."""
    year = search.sample.year
    required_s = max(MIN_GAIN_S, step.purchases * search.history.host_price_s)
    large_gain_s = required_s + HOST_GAIN_S

    (rough_year,) = search.evaluator.years.estimate(without, rough=True)
    effect = search.history.compare(before=rough_year, after=year)
    if effect.has_gain and effect.net_gain_s >= large_gain_s:
        return ""

    # An estimate from whole years may be too imprecise to make even a large gain significant.
    precise_year = estimate_effect(search.evaluator, without).after
    effect = search.history.compare(before=precise_year, after=year)
    if effect.net_gain_s >= (required_s if effect.has_gain else large_gain_s):
        return ""
    if effect.net_gain_s <= -MIN_GAIN_S:
        return "harmful"
    return "costly" if effect.has_gain and step.purchases else "negligible"
