"""Residual risk: what can still go wrong in a design with all recommended steps.

Most of its trials are those that have checked the last step.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fixes.costs import replay_cost
from sengu.experiments.fixes.unlisted import UnlistedTargets, find_unlisted
from sengu.experiments.fmea.evaluator import (
    BASELINE,
    FixEvaluator,
    Regression,
    Scenario,
    Settings,
    find_regression,
)
from sengu.experiments.fmea.placements import INITIAL, Placement, reached_placements
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.violations import list_violations
from sengu.experiments.fmea.weaknesses import MAX_PLACEMENTS
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.spec.phrases import join_first, join_words, pluralise

if TYPE_CHECKING:
    from sengu.experiments.fixes.steps import PlanStep
    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.fmea.fault import Fault
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

_SHOWN_COSTS: Final = 2
_SHOWN_LOSSES: Final = 4
"""Heuristic: further ones are only counted."""


class RemainingLoss(NamedTuple):
    """The loss of a host or site that is not survived, with the master in some placement."""

    fault: Fault
    placement: Placement

    @property
    def text(self) -> str:
        """Its target, such as ``west (while b is master)``."""
        condition = self.placement.condition.strip()
        return f"{self.fault.target} ({condition})" if condition else self.fault.target


class RemainingCost(NamedTuple):
    """A fault that a step makes worse, with its trials in the final design."""

    step: int
    regression: Regression
    has_rate: bool

    @property
    def text(self) -> str:
        """The fault and its effect, as a clause."""
        cost = self.regression
        when = cost.when
        if cost.mode.fault.host != cost.placement.host:
            when += cost.placement.condition
        if not self.has_rate:
            when += " (no rate)"
        return cost._replace(when=when).text


class Residual(NamedTuple):
    """The residual risk after all steps.

    Attributes:
        errors: the errors of `sengu check`, each with the name of its rule.
        fatal: the losses that the design does not survive, except that of its only site.
        costs: the most serious first. Annual figures omit those without a rate.
        unlisted: the new parts that never fail in the annual figures.
        has_sites: the design has several sites.
        trade_off: the `PlanStep.annual_cost` of the last step, as a sentence; or empty.
    """

    errors: tuple[str, ...]
    fatal: tuple[RemainingLoss, ...]
    costs: tuple[RemainingCost, ...]
    unlisted: UnlistedTargets
    has_sites: bool
    trade_off: str = ""

    @property
    def survival(self) -> str:
        """The losses that the design survives, as a sentence."""
        if not self.fatal:
            return (
                f"Then it survives the loss of any {'host or site' if self.has_sites else 'host'}."
            )
        # A condition at the end of the list would seem to apply to all of it.
        losses = sorted(self.fatal, key=lambda loss: loss.placement == INITIAL)
        names = [loss.text for loss in losses]
        targets = join_words(names, "or")
        if len(names) > _SHOWN_LOSSES:
            targets = join_first([loss.text for loss in self.fatal])
        if all(loss.fault.sort == "site" for loss in self.fatal):
            return f"Then it survives the loss of any host, but not of {targets}."
        return f"Then it does not survive the loss of {targets}."

    def describe(self, *, everything: bool = False, details: str = "--all") -> Iterator[str]:
        """Yield the sentences that follow the annual figures.

        By default they have only the main costs, and refer to ``details`` for the others.
        """
        if self.unlisted.targets:
            yield self.unlisted.text
        if self.trade_off:
            yield self.trade_off
        yield self.survival
        for error in self.errors:
            yield f"Remaining error: {error}"
        shown = self.costs if everything else self._select_main_costs()
        for cost in shown:
            yield f"Remaining cost of step {cost.step}: {cost.text}."
        if hidden := len(self.costs) - len(shown):
            yield f"The steps make {pluralise(hidden, 'more fault')} worse; see {details}."

    def _select_main_costs(self) -> Sequence[RemainingCost]:
        """Return the worst cost, and the next if it is serious and has another step or harm."""
        main: dict[object, RemainingCost] = {}
        for cost in self.costs:
            if cost.regression.is_serious or not main:
                main.setdefault((cost.step, cost.regression.harm), cost)
        return [*main.values()][:_SHOWN_COSTS]

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {
            "errors": [*self.errors],
            "fatal_losses": [
                {"fault": loss.fault.name, "masters": loss.placement.moves} for loss in self.fatal
            ],
            "costs": [
                {
                    "step": cost.step,
                    "fault": cost.regression.fault,
                    "text": cost.text,
                    "has_rate": cost.has_rate,
                }
                for cost in self.costs
            ],
            "trade_off": self.trade_off,
            "unlisted_targets": [*self.unlisted.targets],
        }


def find_residual(evaluator: FixEvaluator, steps: Sequence[PlanStep]) -> Residual:
    """Examine the design after one or more steps."""
    settings = steps[-1].settings
    design = evaluator.require(Scenario(settings))
    costs = _find_costs(evaluator, steps)
    annual_cost = steps[-1].annual_cost
    return Residual(
        errors=_list_errors(design),
        fatal=_find_fatal_losses(evaluator, settings, costs),
        costs=costs,
        unlisted=find_unlisted(evaluator.design.spec, design, evaluator.profile),
        has_sites=len(design.sites) > 1,
        trade_off=annual_cost and f"Cost of step {len(steps)}: per year, {annual_cost}.",
    )


def _list_errors(design: DesignSpec) -> tuple[str, ...]:
    rules = (violation.rule for violation in list_violations(design))
    errors = (f"{rule.title} [{rule.name}]" for rule in rules if rule.level == "error")
    return tuple(dict.fromkeys(errors))


def _find_costs(evaluator: FixEvaluator, steps: Sequence[PlanStep]) -> tuple[RemainingCost, ...]:
    """Return the costs that the later steps leave, each under the last step that has it."""
    settings = steps[-1].settings
    rates = FaultRates(evaluator.require(Scenario(settings)), evaluator.profile)
    costs: dict[FailureMode, RemainingCost] = {}
    for number, step in reversed([*enumerate(steps, 1)]):
        for cost in _replay_costs(evaluator, step, settings, rates):
            costs.setdefault(cost.mode, RemainingCost(number, cost, rates.covers(cost.mode.fault)))
    return tuple(sorted(costs.values(), key=lambda cost: cost.regression.priority))


def _replay_costs(
    evaluator: FixEvaluator, step: PlanStep, settings: Settings, rates: FaultRates
) -> Iterator[Regression]:
    for cost in step.remedy.regressions:
        scenario = Scenario(settings, cost.placement)
        if cost in step.remedy.main_costs:
            after = replay_cost(evaluator, settings, cost)
        else:
            after = evaluator.replay_one(scenario, cost.mode)
        if after is None:
            continue
        design = evaluator.require(scenario)
        if remaining := find_regression(cost.before, after, cost.placement, design, rates):
            yield remaining


def _find_fatal_losses(
    evaluator: FixEvaluator, settings: Settings, costs: Sequence[RemainingCost]
) -> tuple[RemainingLoss, ...]:
    """Lose each host and site, with the masters as designed and where failovers leave them."""
    trials: list[tuple[Placement, FaultOutcome]] = []
    placements = [INITIAL]
    for placement in islice(placements, 1 + MAX_PLACEMENTS):
        outcomes = _replay_losses(evaluator, Scenario(settings, placement))
        trials += [(placement, outcome) for outcome in outcomes]
        placements += [new for new in reached_placements(outcomes) if new not in placements]
    trials += [(cost.regression.placement, cost.regression.outcome) for cost in costs]

    design = evaluator.require(Scenario(settings))
    fatal: dict[Fault, RemainingLoss] = {}
    for placement, outcome in trials:
        fault = outcome.mode.fault
        if _should_survive(design, fault) and fault_row(outcome).is_lasting:
            fatal.setdefault(fault, RemainingLoss(fault, placement))
    return tuple(fatal.values())


def _should_survive(design: DesignSpec, fault: Fault) -> bool:
    return fault.is_loss and (fault.sort == "host" or len(design.sites) > 1)


def _replay_losses(evaluator: FixEvaluator, scenario: Scenario) -> list[FaultOutcome]:
    """Simulate each loss once. As for a verdict, only the initial placement gets more seeds."""
    losses = [mode for fault, mode in evaluator.faults(scenario).items() if fault.is_loss]
    outcomes = evaluator.replay(scenario, losses, evaluator.seeds[:1])
    if scenario.placement == INITIAL:
        suspects = [mode for mode, outcome in outcomes.items() if _is_suspect(evaluator, outcome)]
        outcomes |= evaluator.replay(scenario, suspects)
    return [*outcomes.values()]


def _is_suspect(evaluator: FixEvaluator, outcome: FaultOutcome) -> bool:
    """Return whether a loss that one trial survives needs a failover, or used to be fatal."""
    if fault_row(outcome).is_lasting:
        return False
    if outcome.trials[0].failover_s is not None:
        return True
    return fault_row(evaluator.replay_one(BASELINE, outcome.mode)).is_lasting
