"""The search for steps: prune the textbook design, and then improve it by forward passes.

A *pass* adds and drops steps on one sample of incidents. Method: Pudil, Ferri, Novovičová and
Kittler, "Floating search methods for feature selection with nonmonotonic criterion functions",
1994. Only annual harm ranks and confirms steps; single faults check the final design.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from typing import Final

from sengu.experiments.advice.effects.credit import Credit, sets_blamed_option
from sengu.experiments.advice.effects.free_plan import FreePlan, describe_free_plan
from sengu.experiments.advice.effects.missing_failover import MissingFailover
from sengu.experiments.advice.effects.residual import Residual
from sengu.experiments.advice.search.attempts import run_pass
from sengu.experiments.advice.search.companions import list_joint_steps
from sengu.experiments.advice.search.confirmation import confirm_first, estimate_effect
from sengu.experiments.advice.search.downtime_costs import add_downtime_costs
from sengu.experiments.advice.search.dropping import find_reduced_harm
from sengu.experiments.advice.search.fault_sample import FaultSample, draw_sample
from sengu.experiments.advice.search.final_check import check_final_design
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.free_safeguards import add_free_safeguards
from sengu.experiments.advice.search.free_steps import (
    find_free_steps,
    forbid_purchases,
    is_worth_buying,
)
from sengu.experiments.advice.search.recipe import (
    build_recipe,
)
from sengu.experiments.advice.search.recipe_estimates import choose_site, sample_recipe
from sengu.experiments.advice.search.recipe_pruning import (
    prune_options,
    prune_recipe,
)
from sengu.experiments.advice.search.required_steps import add_required_steps, end_constant_split
from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.advice.steps.alternative import Alternative, AlternativeParts
from sengu.experiments.advice.steps.dependencies import mark_dependencies
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanSteps, buys_anything, get_settings
from sengu.experiments.advice.steps.vetoes import Veto, select_vetoes
from sengu.experiments.assessment.candidates.errors import RemainingError
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.assessment.findings.finding import Finding
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange

TRYING: Final = "trying all usual changes together"
PRUNING: Final = "removing the changes that gain too little"
CHECKING: Final = "simulating a year with the rest"
IMPROVING: Final = "looking for further changes"
CLOSING: Final = "finding what remains and what gets worse"

SEARCH_STAGES: Final = (TRYING, PRUNING, CHECKING, IMPROVING, CLOSING)
"""The stages as the status shows them."""


@dataclass(frozen=True)
class AdvicePlan:
    """The recommended changes.

    Attributes:
        steps: each is made on top of those before it.
        effect: the annual estimates without and with all steps; None until they are confirmed.
            The second is a quick one, unless `estimate_in_full` has replaced it.
        findings: the first findings.
        credits: what the steps do to each finding, by its number from 1.
        residual: what can still go wrong after all steps; None until they are confirmed.
        errors: the errors of `sengu check` if there is no step; otherwise ``residual`` has them.
        forbidden_by: if there is no step, the constraints that rule out those that would help.
        missing_failover: why the death of a master stays fatal, if no safe failover is allowed.
        vetoes: the changes that were ranked first, but then rejected.
        free: the plan without purchases, if the steps buy something and a harm falls without.
        alternative: other changes that survive the loss of a site, if the steps do not. Like the
            steps' examples, it is only in a plan with details; it is built from ``spare_parts``.
    """

    steps: PlanSteps = ()
    effect: AnnualEffect | None = None
    findings: Sequence[Finding] = ()
    credits: Mapping[int, Credit] = field(default_factory=dict)
    residual: Residual | None = None
    errors: tuple[RemainingError, ...] = ()
    forbidden_by: tuple[str, ...] = ()
    missing_failover: MissingFailover | None = None
    vetoes: tuple[Veto, ...] = ()
    free: FreePlan | None = None
    alternative: Alternative | None = None
    spare_parts: AlternativeParts = field(default_factory=AlternativeParts)

    @property
    def reduced_by(self) -> dict[int, int]:
        """For each finding that the steps reduce, the step that gains most, or else the last."""
        last_step = len(self.steps)
        step_of_finding = {}
        for number, credit in self.credits.items():
            if credit.is_reduced:
                step_of_finding[number] = credit.steps[0] if credit.steps else last_step
        return step_of_finding

    @property
    def main_steps(self) -> tuple[int, ...]:
        """The numbers of the steps that reduce a finding, and of those that they need.

        The samples' gains would mislead: a step's harm is missing from the samples after it.
        """
        numbers = range(1, len(self.steps) + 1)
        waiting = [number for number in numbers if self.list_reduced_findings(number)]

        main = set()
        while waiting:
            number = waiting.pop()
            main.add(number)
            waiting += [other for other in self._list_needed_steps(number) if other not in main]
        return tuple(sorted(main))

    def _list_needed_steps(self, step_number: int) -> Iterator[int]:
        """Yield the later step without which one does harm, and its companions."""
        step = self.steps[step_number - 1]
        for number, other in enumerate(self.steps, 1):
            is_companion = bool(step.joint_fix) and other.joint_fix == step.joint_fix
            if is_companion or number == step.completed_by:
                yield number

    @property
    def settings(self) -> Settings:
        """The overrides of all steps."""
        return get_settings(self.steps)

    @property
    def purchases(self) -> tuple[int, int]:
        """The new sites and hosts of the steps, without subtracting hosts that they leave idle."""
        sites = sum(step.remedy.added_sites for step in self.steps)
        hosts = sum(max(0, step.remedy.added_hosts) for step in self.steps)
        return sites, hosts

    def list_reduced_findings(self, step_number: int) -> tuple[int, ...]:
        """Return the reduced findings for which a step gains much, or sets the blamed option."""
        change = self.steps[step_number - 1].remedy.change
        findings = dict(enumerate(self.findings, 1))

        reduced = []
        for number, credit in self.credits.items():
            sets_option = number in findings and sets_blamed_option(change, findings[number])
            if step_number in credit.steps or (credit.is_reduced and sets_option):
                reduced.append(number)
        return tuple(reduced)

    def merge(self, count: int) -> ProposedChange:
        """Return the first steps as one change."""
        steps = self.steps[:count]
        merged = reduce(combine, (step.remedy.change for step in steps))
        return merged._replace(settings=get_settings(steps))


def search_plan(
    evaluator: FixEvaluator, sample: HarmSample, on_plan: Callable[[AdvicePlan], object]
) -> AdvicePlan:
    """Return the confirmed steps, sorted and marked.

    ``sample`` is that of the unchanged design. ``on_plan`` gets each confirmed plan, and
    before the first of them, the steps so far.
    """

    def show_draft(steps: PlanSteps) -> None:
        on_plan(AdvicePlan(_arrange(evaluator, steps)))

    original_s = sample.priorities.weigh_year(sample.year)
    history = SearchHistory(original_s, samples=[sample], priorities=sample.priorities)
    first = StepSearch(evaluator, sample, history, on_step=show_draft)

    with evaluator.reporter.stage(TRYING):
        recipe = build_recipe(evaluator)
        sampled_recipe = sample_recipe(first, recipe)

    with evaluator.reporter.stage(PRUNING):
        spread_recipe = prune_options(first, sampled_recipe)
        pruned_recipe = prune_recipe(first, spread_recipe)

    with evaluator.reporter.stage(CHECKING):
        recipe_steps = choose_site(first, pruned_recipe)
        steps = confirm_first(first, start=(), attempts=[recipe_steps], is_site_judged=True)
        if not steps:
            history.forget_later_samples()

    search, steps = _finish(first, steps, on_plan)

    with evaluator.reporter.stage(CLOSING):
        free = find_free_steps(first, steps) if buys_anything(steps) else ()

    if free and not is_worth_buying(first, steps, free=free):
        first = StepSearch(forbid_purchases(evaluator), sample, history)
        search, steps = _finish(first, free, on_plan)
        free = ()

    with evaluator.reporter.stage(CLOSING):
        plan = _make_plan(evaluator, steps)
        return replace(
            plan,
            steps=add_downtime_costs(search, _add_reasons(search, plan.steps)),
            free=describe_free_plan(evaluator, free, plan.steps),
            vetoes=select_vetoes(history.vetoes, plan.settings),
            spare_parts=AlternativeParts(changes=spread_recipe.changes, options=recipe.options),
        )


def _finish(
    first: StepSearch, steps: PlanSteps, on_plan: Callable[[AdvicePlan], object]
) -> tuple[StepSearch, PlanSteps]:
    """Improve confirmed steps, and check them; return the last pass with its result.

    If the check drops a step for a split brain, the others must be confirmed and improved anew.
    """
    evaluator = first.evaluator
    with evaluator.reporter.stage(IMPROVING):
        search, steps = _run_passes(first, steps, on_plan)

    with evaluator.reporter.stage(CLOSING):
        unsafe = first.history.count_unsafe_changes()
        steps = check_final_design(search, steps)
        if first.history.count_unsafe_changes() == unsafe:
            return search, steps
        steps = confirm_first(first, start=(), attempts=[steps], is_site_judged=True)
    return _finish(first, steps, on_plan)


def _run_passes(
    first: StepSearch, steps: PlanSteps, on_plan: Callable[[AdvicePlan], object]
) -> tuple[StepSearch, PlanSteps]:
    """Run forward passes until one changes nothing; return that one with the sorted steps."""
    revised: PlanSteps | None = steps
    while revised is not None:
        plan = _make_plan(first.evaluator, revised)
        on_plan(plan)
        search = _start_pass(first, plan.settings) if plan.steps else first

        revised = run_pass(search, plan.steps)
        if revised is None:
            revised = add_free_safeguards(search, plan.steps)
    return search, plan.steps


def search_unconfirmed(
    evaluator: FixEvaluator, on_plan: Callable[[AdvicePlan], object]
) -> AdvicePlan:
    """Return the steps for a design without an annual estimate; only single faults judge them."""
    sample = FaultSample(evaluator, year=None)
    original_s = float(sample.measure(()).sum())
    history = SearchHistory(original_s, samples=[sample], priorities=sample.priorities)
    search = StepSearch(evaluator, sample, history, lambda steps: on_plan(AdvicePlan(steps)))

    with evaluator.reporter.stage(IMPROVING):
        steps = add_required_steps(search, search.add_steps(end_constant_split(search)))
        while joint_step := next(list_joint_steps(search, steps), None):
            steps = add_required_steps(search, (*steps, joint_step))
        steps = add_free_safeguards(search, steps) or steps

    with evaluator.reporter.stage(CLOSING):
        steps = check_final_design(search, sort_steps(evaluator, steps))
        return AdvicePlan(_add_reasons(search, _arrange(evaluator, steps)))


def _arrange(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Sort some steps, and mark those that need a later one."""
    return mark_dependencies(evaluator, sort_steps(evaluator, steps))


def _make_plan(evaluator: FixEvaluator, steps: PlanSteps) -> AdvicePlan:
    if not steps:
        return AdvicePlan()

    effect = estimate_effect(evaluator, get_settings(steps))
    return AdvicePlan(steps=_arrange(evaluator, steps), effect=effect)


def _add_reasons(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Name the harm that each step reduces most. A required step has its own reason."""
    explained = []
    for index, step in enumerate(steps):
        harm = "" if step.is_required else find_reduced_harm(search, steps, index)
        explained.append(step._replace(reduced_harm=harm or step.reduced_harm))
    return tuple(explained)


def _start_pass(first: StepSearch, settings: Settings) -> StepSearch:
    """Take a sample from the year of the design with some overrides, and add it to the history."""
    year = estimate_effect(first.evaluator, settings).after
    sample = draw_sample(first.evaluator, year, settings)
    first.history.samples.append(sample)
    return StepSearch(first.evaluator, sample, first.history)
