"""Vetoes: why a change that pays does not become a step."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from sengu.experiments.fixes.costs import replay_costs
from sengu.experiments.fixes.remedies import list_new_losses
from sengu.experiments.fixes.steps import PlanStep
from sengu.experiments.fmea.annual_effect import HOST_GAIN_S, Objection
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.regressions import Regression
from sengu.experiments.fmea.wording import fault_row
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
    no serious cost at all. The costs of rare faults do not count.
    """
    remedy = step.remedy
    has_small_gain = gain_s < HOST_GAIN_S
    costs = remedy.regressions if has_small_gain else list_new_losses(remedy)
    worst = next((cost for cost in costs if cost.is_serious and not cost.is_rare), None)
    if remedy.objection or worst:
        return Veto(remedy.change, cost=worst, objection=remedy.objection)

    if splits_without_faults(evaluator.require(Scenario(step.settings))):
        return Veto(remedy.change)
    return None


def keep_remaining_costs(evaluator: FixEvaluator, step: PlanStep, settings: Settings) -> PlanStep:
    """Return a step with the serious costs that a later design, with ``settings``, still has.

    A fault that was fatal before the step is left to the annual estimate, if it has a rate.
    """
    rates = FaultRates(evaluator.require(Scenario(settings)), evaluator.profile)
    serious = []
    for cost in step.remedy.regressions:
        was_fatal = fault_row(cost.before).is_lasting
        if cost.is_serious and not (was_fatal and rates.covers(cost.mode.fault)):
            serious.append(cost)

    step = step._replace(remedy=step.remedy._replace(regressions=tuple(serious)))
    costs = tuple(replay_costs(evaluator, step, settings, rates))
    return step._replace(remedy=step.remedy._replace(regressions=costs), settings=settings)


def select_vetoes(vetoes: Iterable[Veto], steps: Sequence[PlanStep]) -> tuple[Veto, ...]:
    """Return the last veto of each change on the way to some steps, unless they make it anyway."""
    stages = [(), *(step.settings for step in steps)]
    by_change = {}
    for veto in vetoes:
        settings = frozenset(veto.change.settings)
        if veto.base in stages and not settings.issubset(stages[-1]):
            by_change[settings] = veto
    return tuple(by_change.values())
