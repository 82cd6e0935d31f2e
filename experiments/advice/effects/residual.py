"""Residual risk: what can still go wrong in a design with all recommended steps."""

from collections.abc import Sequence
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.advice.effects.final_survival import find_final_survival
from sengu.experiments.advice.effects.rises import AnnualRise, find_rises
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.candidates.errors import RemainingError, list_remaining_errors
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.outcomes.durations import PERSON
from sengu.experiments.outcomes.failure_modes import QUICK_RESTART
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.models.assembly.design.design import DesignSpec

_SHOWN_COSTS: Final = 2
"""Heuristic: further ones are only counted."""

_QUICK_RESTART_S: Final = 1.0
"""The delay of a quick restart in `vary_restarts`."""


class RemainingCost(NamedTuple):
    """A fault that a step makes worse, with its trials in the final design.

    ``sources`` are the faults of the profile that include it.
    """

    step: int
    regression: Regression
    has_rate: bool
    sources: tuple[str, ...] = ()

    def is_part_of(self, rise: AnnualRise) -> bool:
        """Return whether an annual rise includes this cost."""
        return rise.cause in self.sources and rise.harm == METRIC_OF_HARM.get(self.regression.harm)

    def is_part_of_any(self, rises: Sequence[AnnualRise]) -> bool:
        """Return whether one of some annual rises includes this cost."""
        return any(self.is_part_of(rise) for rise in rises)

    @property
    def loses_data(self) -> bool:
        """Whether the harm that has grown loses acknowledged writes."""
        cost = self.regression
        if cost.harm == "split brain":
            return cost.outcome.trial_of(cost.harm).split_writes_lost >= 1
        return cost.harm == "lost writes"

    @property
    def needs_operator(self) -> bool:
        """Whether the harm lasts until an operator acts, which an annual mean would hide."""
        cost = self.regression
        return summarise(cost.outcome).duration_of(cost.harm).ends == PERSON

    @property
    def text(self) -> str:
        """The fault and its effect, as a clause."""
        cost = self.regression
        is_moved_master = cost.mode.fault.host == cost.placement.host
        condition = "" if is_moved_master else cost.placement.condition
        return describe_cost(cost, condition=condition, has_rate=self.has_rate)


class ShownCosts(NamedTuple):
    """The costs that are printed, and the number of further faults that get worse."""

    rises: Sequence[AnnualRise]
    costs: Sequence[RemainingCost]
    hidden: int = 0


class Residual(NamedTuple):
    """The residual risk after all steps.

    Attributes:
        errors: the errors of `sengu check`, each with what it needs.
        survival: the closing verdict.
        costs: the most serious first. Annual figures omit those without a rate.
        trade_off: the `PlanStep.annual_cost` of the last step, as a sentence; or empty.
        rises: the annual harms of single faults that the steps raise, the greatest rise first.
    """

    errors: tuple[RemainingError, ...]
    survival: Survival
    costs: tuple[RemainingCost, ...]
    trade_off: str = ""
    rises: tuple[AnnualRise, ...] = ()

    def _list_unnamed_costs(self) -> list[RemainingCost]:
        """Return the costs that the closing verdict does not state. It counts no lost writes."""
        lasting = self.survival.losses + self.survival.other_faults
        named = {fatal.fault for fatal in lasting if fatal.is_new}
        return [
            cost
            for cost in self.costs
            if cost.loses_data or cost.regression.mode.fault not in named
        ]

    def select_costs(self) -> ShownCosts:
        """Return the main costs. One without a rate is only counted, unless it loses data."""
        rises = self.rises[:_SHOWN_COSTS]
        others = []
        for cost in self._list_unnamed_costs():
            is_replaced = cost.is_part_of_any(rises) and not cost.needs_operator
            if (cost.has_rate or cost.loses_data) and not is_replaced:
                others.append(cost)

        costs = _select_main_costs(others, shown=len(rises))
        return ShownCosts(rises=rises, costs=costs, hidden=self._count_hidden(rises, costs))

    def _count_hidden(
        self, shown_rises: Sequence[AnnualRise], shown_costs: Sequence[RemainingCost]
    ) -> int:
        """Return the number of faults that get worse, apart from those that are shown."""
        hidden_rises = []
        for rise in self.rises[len(shown_rises) :]:
            if not any(cost.is_part_of(rise) for cost in shown_costs):
                hidden_rises.append(rise)

        # A cost that is part of a rise is already counted with it.
        counted_rises = (*shown_rises, *hidden_rises)
        hidden_costs = []
        for cost in self._list_unnamed_costs():
            if cost not in shown_costs and not cost.is_part_of_any(counted_rises):
                hidden_costs.append(cost)

        hidden_causes = {rise.cause for rise in hidden_rises}
        return len(hidden_causes) + len(hidden_costs)

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        # The released order: those with no master moved come first, and sites before hosts.
        losses = sorted(
            self.survival.losses,
            key=lambda loss: (bool(loss.placement.moves), loss.fault.sort == "host"),
        )
        return {
            "errors": [remaining.error.text for remaining in self.errors],
            "fatal_losses": [loss.to_json() for loss in losses],
            "fatal_faults": [fatal.to_json() for fatal in self.survival.other_faults],
            "data_losses": [fatal.to_json() for fatal in self.survival.data_losses],
            "new_faults": [fatal.to_json() for fatal in self.survival.fatal_faults if fatal.is_new],
            "costs": [
                {
                    "step": cost.step,
                    "fault": cost.regression.fault,
                    "text": cost.text,
                    "has_rate": cost.has_rate,
                }
                for cost in self.costs
            ],
            "rises": [rise.to_json() for rise in self.rises],
            "trade_off": self.trade_off,
        }


def _select_main_costs(costs: Sequence[RemainingCost], shown: int) -> list[RemainingCost]:
    """Return the costs to print after some that are ``shown``, one for each step and harm.

    A minor cost is printed only if it is the first. The worst serious one is never left out.
    """
    main: dict[object, RemainingCost] = {}
    for cost in costs:
        is_first = not main and not shown
        if cost.regression.is_serious or is_first:
            main.setdefault((cost.step, cost.regression.harm), cost)

    limit = max(1, _SHOWN_COSTS - shown)
    return list(main.values())[:limit]


def find_residual(
    evaluator: FixEvaluator,
    steps: Sequence[PlanStep],
    effect: AnnualEffect | None = None,
    findings: Sequence[Finding] = (),
) -> Residual:
    """Examine the design after one or more steps, whose annual ``effect`` may be known.

    The steps have their final costs. ``findings`` are those of the unchanged design.
    """
    settings = steps[-1].settings
    costs = _find_costs(evaluator, steps)
    regressions = [cost.regression for cost in costs]

    trade_off = ""
    if steps[-1].annual_cost:
        trade_off = f"Cost of step {len(steps)}: per year, {steps[-1].annual_cost}."

    return Residual(
        errors=list_remaining_errors(evaluator, settings),
        survival=find_final_survival(evaluator, settings, regressions, findings),
        costs=costs,
        trade_off=trade_off,
        rises=find_rises(effect) if effect else (),
    )


def _find_costs(evaluator: FixEvaluator, steps: Sequence[PlanStep]) -> tuple[RemainingCost, ...]:
    """Return the costs of all steps with their rates, the most serious first."""
    design = evaluator.variants.require(Scenario(steps[-1].settings))
    rates = FaultRates(design, evaluator.variants.profile_for(design))

    costs = []
    for number, step in enumerate(steps, 1):
        for cost in step.remedy.regressions:
            fault = _find_rated_fault(cost.mode.fault, design)
            remaining = RemainingCost(
                step=number,
                regression=cost,
                has_rate=rates.covers(fault),
                sources=tuple(rates.list_sources(fault)),
            )
            costs.append(remaining)
    return tuple(sorted(costs, key=lambda cost: (cost.regression.priority, -cost.step)))


def _find_rated_fault(fault: Fault, design: DesignSpec) -> Fault:
    """Return a fault as a profile rates it: with a quick supervisor, a quick restart is a crash."""
    if fault.kind != QUICK_RESTART:
        return fault

    server = next(
        program for program in design.programs() if (program.process, program.host) == fault.names
    )
    blocks = {place: block for place, _, block in design.blocks()}
    server_block = blocks.get(server.place[:2])

    restart_delay = getattr(server_block, "restart", None)
    is_quick = getattr(restart_delay, "mean_s", inf) <= _QUICK_RESTART_S
    return fault._replace(kind="kill") if is_quick else fault
