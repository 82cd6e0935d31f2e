"""Vetoes: why a change that pays does not become a step."""

from collections.abc import Iterable
from typing import NamedTuple

from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.annual_effect import HOST_GAIN_S, Objection
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.outcomes.fault_row import fault_row
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.models.base.system import ProposedChange


class Veto(NamedTuple):
    """A change that fails the check against all single faults.

    With neither a cost nor an objection, it causes a split brain without any fault.

    Attributes:
        base: the overrides of the steps on top of which it was tried.
        cost: the worst of the faults that it makes unacceptably worse.
    """

    change: ProposedChange
    base: Settings = ()
    cost: Regression | None = None
    objection: Objection = ""


def find_veto(evaluator: FixEvaluator, step: PlanStep, gain_s: float) -> Veto | None:
    """Return why the costs of a step are unacceptable for its gain, if they are.

    No step may add a serious split brain or loss of writes. A step with a small gain may add
    no serious cost at all. The costs of rare faults and of planned restarts do not count.
    """
    remedy = step.remedy
    has_small_gain = gain_s < HOST_GAIN_S
    costs = remedy.regressions if has_small_gain else _list_new_losses(remedy)
    relevant = (cost for cost in costs if not cost.is_rare and not cost.is_planned)
    worst = next((cost for cost in relevant if cost.is_serious), None)
    if remedy.objection or worst:
        return Veto(remedy.change, cost=worst, objection=remedy.objection)

    splits_always = splits_without_faults(evaluator.variants.require(Scenario(step.settings)))
    if splits_always and not splits_without_faults(evaluator.design.spec):
        return Veto(remedy.change)
    return None


def _list_new_losses(remedy: Remedy) -> list[Regression]:
    """Return the faults that cause a lasting split brain, or a large loss, only with a remedy."""
    accidents = [cost for cost in remedy.regressions if not cost.is_planned]
    serious = [cost for cost in accidents if cost.is_serious]
    return [cost for cost in serious if cost.harm in ("split brain", "lost writes")]


def omit_rated_costs(evaluator: FixEvaluator, step: PlanStep, settings: Settings) -> PlanStep:
    """Return a step as part of the design with ``settings``, with the costs that can veto it.

    A fault that was already fatal is left to the annual estimate, if it has a rate.
    """
    design = evaluator.variants.require(Scenario(settings))
    rates = FaultRates(design, evaluator.variants.profile_for(design))
    costs = []
    for cost in step.remedy.regressions:
        was_fatal = fault_row(cost.before).is_lasting
        if not (was_fatal and rates.covers(cost.mode.fault)):
            costs.append(cost)
    return step._replace(remedy=step.remedy._replace(regressions=tuple(costs)), settings=settings)


def select_vetoes(vetoes: Iterable[Veto], settings: Settings) -> tuple[Veto, ...]:
    """Return the last veto of each change on the way to some overrides, unless they include it."""
    by_change = {}
    for veto in vetoes:
        vetoed = frozenset(veto.change.settings)
        if set(veto.base).issubset(settings) and not vetoed.issubset(settings):
            by_change[vetoed] = veto
    return tuple(by_change.values())
