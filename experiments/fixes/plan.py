"""The search for steps: prune the textbook design, and then improve it by forward passes.

A *pass* adds and drops steps on one sample of incidents. Method: Pudil, Ferri, Novovičová and
Kittler, "Floating search methods for feature selection with nonmonotonic criterion functions",
1994. Only an annual estimate confirms steps.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from typing import Final

from sengu.experiments.api.stages import show_stage
from sengu.experiments.fixes.candidates.errors import RemainingError
from sengu.experiments.fixes.effects.before_purchase import BeforePurchase
from sengu.experiments.fixes.effects.credit import Credit
from sengu.experiments.fixes.effects.residual import Residual
from sengu.experiments.fixes.search.confirmation import confirm_first, estimate_effect
from sengu.experiments.fixes.search.doubtful_steps import drop_doubtful_step
from sengu.experiments.fixes.search.dropping import drop_step, find_reduced_harm
from sengu.experiments.fixes.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.fixes.search.incident_sample import IncidentSample
from sengu.experiments.fixes.search.joined_fixes import lacks_failover, list_joined_fixes
from sengu.experiments.fixes.search.race import MIN_GAIN_S
from sengu.experiments.fixes.search.recipe import (
    NEW_SITE,
    Recipe,
    build_recipe,
    name_change,
    omit_parts,
)
from sengu.experiments.fixes.search.recipe_pruning import (
    check_recipe,
    count_added,
    prune_options,
    prune_recipe,
)
from sengu.experiments.fixes.search.required_steps import add_required_steps
from sengu.experiments.fixes.steps.alternative import Alternative, AlternativeParts
from sengu.experiments.fixes.steps.dependencies import mark_dependencies
from sengu.experiments.fixes.steps.ordering import sort_steps
from sengu.experiments.fixes.steps.step import PlanSteps, get_settings, list_new_steps
from sengu.experiments.fixes.steps.vetoes import Veto, select_vetoes
from sengu.experiments.fmea.analysis import explain_year
from sengu.experiments.fmea.differences.annual_effect import AnnualEffect, weigh_year
from sengu.experiments.fmea.differences.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange

TRYING: Final = "trying all usual changes together"
PRUNING: Final = "removing the changes that do not pay"
CHECKING: Final = "simulating a year and each fault with the rest"
IMPROVING: Final = "looking for further changes"
CLOSING: Final = "finding what remains and what gets worse"

SEARCH_STAGES: Final = (TRYING, PRUNING, CHECKING, IMPROVING, CLOSING)
"""The stages as the status shows them."""


@dataclass(frozen=True)
class Plan:
    """The recommended changes.

    Attributes:
        steps: each is made on top of those before it.
        effect: the annual estimates without and with all steps; None until they are confirmed.
        findings: the first findings. One that no step reduces may have a fix of its own.
        credits: what the steps do to each finding, by its number from 1.
        residual: what can still go wrong after all steps; None until they are confirmed.
        further_flaws: flaws that are not among ``findings``, each with its separate fix.
        errors: the errors of `sengu check` if there is no step; otherwise ``residual`` has them.
        vetoes: the changes that were ranked first, but failed the check against single faults.
        before_purchase: what the steps before the first purchase achieve, if a harm falls.
        alternative: other changes that survive the loss of a site, if the steps do not. Like the
            steps' examples, it is only in a plan with details; it is built from ``spare_parts``.
    """

    steps: PlanSteps = ()
    effect: AnnualEffect | None = None
    findings: Sequence[Finding] = ()
    credits: Mapping[int, Credit] = field(default_factory=dict)
    residual: Residual | None = None
    further_flaws: tuple[Finding, ...] = ()
    errors: tuple[RemainingError, ...] = ()
    vetoes: tuple[Veto, ...] = ()
    before_purchase: BeforePurchase | None = None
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
    def settings(self) -> Settings:
        """The overrides of all steps."""
        return get_settings(self.steps)

    @property
    def purchases(self) -> tuple[int, int]:
        """The sites and the hosts that the steps add."""
        sites = sum(step.remedy.added_sites for step in self.steps)
        hosts = sum(step.remedy.added_hosts for step in self.steps)
        return sites, hosts

    def merge(self, count: int) -> ProposedChange:
        """Return the first steps as one change."""
        steps = self.steps[:count]
        merged = reduce(combine, (step.remedy.change for step in steps))
        return merged._replace(settings=get_settings(steps))


def search_plan(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    sample: IncidentSample,
    on_plan: Callable[[Plan], object],
) -> Plan:
    """Return the confirmed steps, sorted and marked.

    ``findings`` and ``sample`` are those of the unchanged design. ``on_plan`` gets each confirmed
    plan, and before the first of them, the steps so far.
    """

    def show_draft(steps: PlanSteps) -> None:
        on_plan(Plan(_arrange(evaluator, steps)))

    history = SearchHistory(original_s=weigh_year(sample.year))
    first = StepSearch(evaluator, sample, findings, history, on_step=show_draft)

    with show_stage(TRYING):
        recipe = build_recipe(evaluator)
        sampled_recipe = _sample_recipe(first, recipe)

    with show_stage(PRUNING):
        spread_recipe = prune_options(first, sampled_recipe)
        pruned_recipe = prune_recipe(first, spread_recipe)

    with show_stage(CHECKING):
        steps = confirm_first(first, (), [_choose_site(first, pruned_recipe)], is_site_judged=True)
        if not steps:
            history.samples[:] = [sample]

    # Run forward passes until one changes nothing. The recipe's new site is already judged.
    with show_stage(IMPROVING):
        revised: PlanSteps | None = steps
        while revised is not None:
            plan = _make_plan(evaluator, revised)
            on_plan(plan)
            search = _start_pass(first, plan.settings) if plan.steps else first
            revised = _run_pass(search, plan.steps, with_sites=not recipe.adds_site)

        return replace(
            plan,
            steps=_add_reasons(search, plan.steps),
            vetoes=select_vetoes(history.vetoes, plan.settings),
            spare_parts=AlternativeParts(changes=spread_recipe.changes, options=recipe.options),
        )


def _arrange(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Sort some steps, and mark those that need a later one."""
    return mark_dependencies(evaluator, sort_steps(evaluator, steps))


def _make_plan(evaluator: FixEvaluator, steps: PlanSteps) -> Plan:
    if not steps:
        return Plan()

    effect = estimate_effect(evaluator, get_settings(steps))
    return Plan(steps=_arrange(evaluator, steps), effect=effect)


def _add_reasons(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Name the harm that each step reduces most. A required step has its own reason."""
    explained = []
    for index, step in enumerate(steps):
        harm = "" if step.is_required else find_reduced_harm(search, steps, index)
        explained.append(step._replace(reduced_harm=harm or step.reduced_harm))
    return tuple(explained)


def _sample_recipe(search: StepSearch, recipe: Recipe) -> Recipe:
    """Add a sample of the recipe's year, which has the harm that it adds, and return the recipe.

    That year is not worth estimating if the recipe gains nothing. It then loses all its options.
    """
    evaluator = search.evaluator
    first = search.sample
    gains_s = (first.measure(()) - first.measure(recipe.settings)).clip(min=0)
    design = evaluator.require(Scenario(recipe.settings))

    # Whole years give no first sample. The recipe's year may give one, as with a supervisor.
    may_gain = gains_s.sum() >= MIN_GAIN_S or not first.cases
    if not may_gain or splits_without_faults(design):
        while recipe.options:
            recipe = omit_parts(evaluator, recipe, *map(name_change, recipe.options))
        return recipe

    # No figure of that year is printed, so a rough estimate will do.
    year = estimate_year(
        design,
        evaluator.profile_for(design),
        evaluator.seeds.start,
        rough=True,
        relative_to=first.year,
        map_over=evaluator.map_over,
    )
    sample = IncidentSample(evaluator, year, recipe.settings)
    if sample.cases:
        search.history.samples.append(sample)
    return recipe


def _choose_site(search: StepSearch, recipe: Recipe) -> PlanSteps:
    """Return the checked steps of a pruned recipe, without its new site unless that pays.

    The samples choose which design is estimated first, so that one year is usually enough.
    """
    if not recipe.adds_site:
        return _complete_steps(search, recipe)

    evaluator = search.evaluator
    smaller = prune_recipe(search, omit_parts(evaluator, recipe, NEW_SITE))
    price_s = count_added(evaluator, recipe, smaller) * search.history.host_price_s

    # Only the recipe's own year has the faults of the site. They cost at most all that is left.
    first = search.sample
    left_s = _project_harm_s(search.history.samples[-1], recipe.settings)
    gains_s = first.measure(smaller.settings, recipe.settings) - first.measure(recipe.settings)
    affordable_s = float(gains_s.sum()) - price_s
    if left_s <= affordable_s:
        with_site = _complete_steps(search, recipe)
        if _estimate_harm_s(search, with_site) <= affordable_s:
            return with_site

    # An option may have paid only together with the site.
    search.history.paid.clear()
    without_site = _complete_steps(search, prune_recipe(search, smaller))
    without_site_s = _estimate_harm_s(search, without_site)
    if without_site_s - left_s < price_s:
        return without_site

    with_site = _complete_steps(search, recipe)
    gain_s = without_site_s - _estimate_harm_s(search, with_site)
    return with_site if gain_s >= price_s else without_site


def _project_harm_s(sample: IncidentSample, settings: Settings) -> float:
    """Return the weighted harm of a sample's year, plus what other overrides add in the sample."""
    added_s = sample.measure(settings, sample.settings) - sample.measure(sample.settings)
    return weigh_year(sample.year) + float(added_s.sum())


def _complete_steps(search: StepSearch, recipe: Recipe) -> PlanSteps:
    """Return the steps of a recipe that pass the single faults, and the required steps."""
    steps = check_recipe(search, recipe)
    if steps:
        steps = add_required_steps(search, steps)
        search.on_step(steps)
    return steps


def _estimate_harm_s(search: StepSearch, steps: PlanSteps) -> float:
    if not steps:
        return search.history.original_s
    return weigh_year(estimate_effect(search.evaluator, get_settings(steps)).after)


def _start_pass(first: StepSearch, settings: Settings) -> StepSearch:
    """Take a sample from the year of the design with some overrides."""
    year = estimate_effect(first.evaluator, settings).after
    sample = IncidentSample(first.evaluator, year, settings)
    return StepSearch(first.evaluator, sample, first.findings, first.history)


def _run_pass(search: StepSearch, steps: PlanSteps, *, with_sites: bool) -> PlanSteps | None:
    """Return the steps after one pass; None if it changes nothing."""
    fewer_steps = drop_doubtful_step(search, steps)
    if fewer_steps is not None:
        return fewer_steps

    attempts = _list_attempts(search, steps, with_sites=with_sites)
    return confirm_first(search, steps, attempts) or None


def _improve(search: StepSearch, start: PlanSteps, *, with_sites: bool) -> PlanSteps:
    """Add steps while one qualifies, and drop those that they overtake, until neither happens."""
    steps = search.add_steps(start, with_sites=with_sites)
    while steps != start:
        steps = add_required_steps(search, steps)
        fewer_steps = drop_step(search, steps)
        if fewer_steps is None:
            break
        steps = search.add_steps(fewer_steps, with_sites=with_sites)
    return steps


def _list_attempts(
    search: StepSearch, start: PlanSteps, *, with_sites: bool
) -> Iterator[PlanSteps]:
    """Yield the result of a pass, and then more modest ones, in case the estimate rejects it."""
    if search.sample.cases:
        steps = _improve(search, start, with_sites=with_sites)

        # The sample lacks the faults of a new site, so that is the most doubtful step.
        if any(step.remedy.added_sites for step in list_new_steps(steps, start)):
            yield steps
            steps = _improve(search, start, with_sites=False)
        yield from _shorten(search, steps, start)

    # The recipe adds no first failover manager, and a race cannot join one with its replica.
    if not search.sample.cases or not start or lacks_failover(search.evaluator, start):
        findings = search.findings
        if start:
            findings = explain_year(search.apply(start), search.sample.year)
        for steps in list_joined_fixes(search.evaluator, start, findings):
            yield from _shorten(search, steps, start)

    yield add_required_steps(search, start)


def _shorten(search: StepSearch, steps: PlanSteps, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield some steps, and then ever fewer, as long as they differ from ``start`` by choice."""
    if any(not step.is_required for step in list_new_steps(start, steps)):
        yield steps

    while any(not step.is_required for step in list_new_steps(steps, start)):
        yield add_required_steps(search, steps)
        steps = steps[:-1]
