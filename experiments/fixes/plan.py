"""The search for steps: prune the textbook design, and then improve it by forward passes.

A *pass* adds and drops steps on one sample of incidents. Method: Pudil, Ferri, Novovičová and
Kittler, "Floating search methods for feature selection with nonmonotonic criterion functions",
1994. Only an annual estimate confirms steps.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce

from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.alternative import Alternative, find_alternative
from sengu.experiments.fixes.changed_design import ChangedEvaluator
from sengu.experiments.fixes.confirmation import confirm_first, estimate_effect
from sengu.experiments.fixes.credit import Credit
from sengu.experiments.fixes.errors import RemainingError
from sengu.experiments.fixes.incident_sample import IncidentSample
from sengu.experiments.fixes.joined_fixes import lacks_failover, list_joined_fixes
from sengu.experiments.fixes.ordering import order_steps
from sengu.experiments.fixes.pruning import drop_step
from sengu.experiments.fixes.ranking import MIN_GAIN_S
from sengu.experiments.fixes.recipe import Recipe, build_recipe, name_change, omit_parts
from sengu.experiments.fixes.recipe_pruning import (
    check_recipe,
    prune_options,
    prune_recipe,
    prune_site,
)
from sengu.experiments.fixes.required_steps import add_required_steps
from sengu.experiments.fixes.residual import Residual
from sengu.experiments.fixes.search import SearchHistory, StepSearch
from sengu.experiments.fixes.steps import PlanSteps, get_settings, list_new_steps
from sengu.experiments.fixes.vetoes import Veto, select_vetoes
from sengu.experiments.fmea.analysis import explain_year
from sengu.experiments.fmea.annual_effect import AnnualEffect, weigh_year
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange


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
        alternative: other changes that survive the loss of a site, if the steps do not.
    """

    steps: PlanSteps = ()
    effect: AnnualEffect | None = None
    findings: Sequence[Finding] = ()
    credits: Mapping[int, Credit] = field(default_factory=dict)
    residual: Residual | None = None
    further_flaws: tuple[Finding, ...] = ()
    errors: tuple[RemainingError, ...] = ()
    vetoes: tuple[Veto, ...] = ()
    alternative: Alternative | None = None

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
        return reduce(combine, (step.remedy.change for step in self.steps[:count]))


def search_plan(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    sample: IncidentSample,
    on_plan: Callable[[Plan], object],
) -> Plan:
    """Return the confirmed steps.

    ``findings`` and ``sample`` are those of the unchanged design. ``on_plan`` gets each confirmed
    plan, and before the first of them, the steps so far.
    """
    history = SearchHistory(original_s=weigh_year(sample.year))
    first = StepSearch(evaluator, sample, findings, history, lambda steps: on_plan(Plan(steps)))

    # Build the recipe, prune it, and check what is left against the single faults.
    with show_phase("textbook design"):
        recipe = build_recipe(evaluator)
    spread_recipe = prune_options(first, _sample_recipe(first, recipe))
    steps = _select_steps(first, spread_recipe)
    steps = confirm_first(first, (), [steps], is_site_judged=True)
    if not steps:
        history.samples[:] = [sample]

    # Run forward passes until one changes nothing. The recipe's new site is already judged.
    plan = Plan()
    search = first
    while True:
        if steps:
            plan = Plan(steps, estimate_effect(evaluator, get_settings(steps)))
            on_plan(plan)
            search = _start_pass(evaluator, plan.settings, history)

        attempts = _list_attempts(search, plan.steps, with_sites=not recipe.adds_site)
        steps = confirm_first(search, plan.steps, attempts)
        if not steps:
            break

    with show_phase("order of the steps"):
        ordered = order_steps(first, plan.steps)
    return replace(
        plan,
        steps=ordered,
        vetoes=select_vetoes(history.vetoes, plan.steps),
        alternative=find_alternative(evaluator, spread_recipe.changes, recipe.options, ordered),
    )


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
    with show_phase("sample of the textbook design") as set_share:
        year = estimate_year(
            design,
            evaluator.profile,
            evaluator.seeds.start,
            rough=True,
            relative_to=first.year,
            on_progress=set_share,
            map_over=evaluator.map_over,
        )
        sample = IncidentSample(evaluator, year, recipe.settings)
    if sample.cases:
        search.history.samples.append(sample)
    return recipe


def _select_steps(search: StepSearch, recipe: Recipe) -> PlanSteps:
    """Return the steps of the pruned and checked recipe."""
    recipe = prune_site(search, prune_recipe(search, recipe))
    recipe, steps = check_recipe(search, recipe)
    if not steps:
        return ()

    steps = add_required_steps(search, steps)
    search.on_step(steps)
    if not recipe.adds_site:
        return steps

    # The check may have removed what made the site pay, and a rough estimate can miss a rare harm.
    year = estimate_effect(search.evaluator, get_settings(steps)).after
    recipe = prune_site(search, recipe, year)
    return steps if recipe.adds_site else _select_steps(search, recipe)


def _start_pass(evaluator: FixEvaluator, settings: Settings, history: SearchHistory) -> StepSearch:
    """Take the findings and a sample from the year of the design with some overrides."""
    year = estimate_effect(evaluator, settings).after
    with show_phase("sample of incidents"):
        findings = explain_year(ChangedEvaluator(evaluator, settings), year)
        sample = IncidentSample(evaluator, year, settings)
    return StepSearch(evaluator, sample, findings, history)


def _improve(search: StepSearch, steps: PlanSteps, *, with_sites: bool) -> PlanSteps:
    """Add steps while one qualifies, and drop those that they overtake, until neither happens."""
    while True:
        steps = search.add_steps(steps, with_sites=with_sites)

        with show_phase("check of the steps") as set_share:
            steps = add_required_steps(search, steps)
            set_share(1 / 2)
            revised = drop_step(search, steps)

        if revised is None:
            return steps
        steps = revised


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
        for steps in list_joined_fixes(search.evaluator, start, search.findings):
            yield from _shorten(search, steps, start)

    yield add_required_steps(search, start)


def _shorten(search: StepSearch, steps: PlanSteps, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield some steps, and then ever fewer, as long as they differ from ``start`` by choice."""
    if any(not step.is_required for step in list_new_steps(start, steps)):
        yield steps

    while any(not step.is_required for step in list_new_steps(steps, start)):
        yield add_required_steps(search, steps)
        steps = steps[:-1]
