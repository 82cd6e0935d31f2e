"""The annual estimates of the recipe: a sample of its own year, and the choice of its new site."""

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.dropping import measure_first_gain_s
from sengu.experiments.advice.search.fault_sample import draw_sample
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.race import MIN_GAIN_S
from sengu.experiments.advice.search.recipe import (
    NEW_SITE,
    Recipe,
    name_change,
    omit_parts,
)
from sengu.experiments.advice.search.recipe_pruning import (
    count_added,
    prune_recipe,
)
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanSteps, count_purchases, get_settings, make_steps
from sengu.experiments.advice.steps.vetoes import adds_constant_split
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year, read_levels
from sengu.experiments.simulation.trials.quiet_minute import splits_without_faults


def sample_recipe(search: StepSearch, recipe: Recipe) -> Recipe:
    """Add a sample of the recipe's year, which has the harm that it adds, and return the recipe.

    That year is not worth estimating if the recipe gains nothing. It then loses all its options.
    """
    evaluator = search.evaluator
    first = search.sample
    gains_s = (first.measure(()) - first.measure(recipe.settings)).clip(min=0)
    design = evaluator.variants.require(Scenario(recipe.settings))

    # Single faults miss some gains, such as a supervisor's. The recipe's own year may show them.
    may_gain = gains_s.sum() >= MIN_GAIN_S or not first.has_overlaps
    if not may_gain or splits_without_faults(design):
        while recipe.options:
            recipe = omit_parts(evaluator, recipe, *map(name_change, recipe.options))
        return recipe

    # No figure of that year is printed, so a rough estimate will do.
    year = estimate_year(
        design,
        evaluator.variants.profile_for(design),
        evaluator.seeds.start,
        rough=True,
        min_levels=read_levels(first.year),
        map_over=evaluator.workers.map_over,
    )
    sample = draw_sample(evaluator, year, recipe.settings)
    if sample.cases:
        search.history.samples.append(sample)
    return recipe


def choose_site(search: StepSearch, recipe: Recipe) -> PlanSteps:
    """Return the steps of a pruned recipe, without its new site unless that pays.

    If the rest buys nothing, it is estimated first: it is the plan, or the plan without purchases.
    Otherwise the samples choose, so that one year is usually enough.
    """
    if not recipe.adds_site:
        return _complete_steps(search, recipe)

    evaluator = search.evaluator
    smaller = omit_parts(evaluator, recipe, NEW_SITE)
    buys_host = count_purchases(evaluator, smaller.settings).hosts > 0
    if buys_host:
        smaller = prune_recipe(search, smaller)
    price_s = count_added(evaluator, recipe, smaller=smaller) * search.history.host_price_s

    # Only the recipe's own year has the faults of the site. They cost at most all that is left.
    left_s = _project_harm_s(search.history.samples[-1], recipe.settings)
    if buys_host:
        affordable_s = measure_first_gain_s(search, recipe.settings, smaller.settings) - price_s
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
    before, after = (_estimate_year(search, steps) for steps in (without_site, with_site))
    effect = search.history.compare(before=before, after=after)
    return with_site if effect.net_gain_s >= price_s else without_site


def _project_harm_s(sample: HarmSample, settings: Settings) -> float:
    """Return the weighted harm of a sample's year, plus what other overrides add in the sample."""
    added_s = sample.measure(settings, sample.settings) - sample.measure(sample.settings)
    return sample.priorities.weigh_year(sample.year) + float(added_s.sum())


def _complete_steps(search: StepSearch, recipe: Recipe) -> PlanSteps:
    """Return the steps of a recipe, and the required steps."""
    evaluator = search.evaluator
    if not recipe.changes or adds_constant_split(evaluator, recipe.settings):
        return ()

    steps = sort_steps(evaluator, make_steps(evaluator, recipe.changes))
    steps = add_required_steps(search, steps)
    search.on_step(steps)
    return steps


def _estimate_year(search: StepSearch, steps: PlanSteps) -> YearlyTotal:
    return estimate_effect(search.evaluator, get_settings(steps)).after


def _estimate_harm_s(search: StepSearch, steps: PlanSteps) -> float:
    return search.history.priorities.weigh_year(_estimate_year(search, steps))
