"""Backward elimination: omit the parts of the recipe that do not pay, or fail the single faults."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.pruning import find_shortfall_s, measure_marginal_gain_s
from sengu.experiments.fixes.recipe import NEW_SITE, Recipe, list_parts, name_change, omit_parts
from sengu.experiments.fixes.search import StepSearch
from sengu.experiments.fixes.steps import PlanSteps, check_step, get_settings
from sengu.experiments.fixes.vetoes import Veto, find_veto, keep_remaining_costs
from sengu.experiments.fmea.annual_effect import weigh_year
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario


def prune_options(search: StepSearch, recipe: Recipe) -> Recipe:
    """Return a recipe without the options that do not pay; everything stays spread."""
    return _prune(search, recipe, _list_option_names)


def prune_recipe(search: StepSearch, recipe: Recipe) -> Recipe:
    """Return a recipe in which each change and each host pays, given all the others."""
    while (smaller := _prune(search, recipe, _list_part_names)) != recipe:
        recipe = smaller
    return recipe


def prune_site(search: StepSearch, recipe: Recipe, year: YearlyTotal | None = None) -> Recipe:
    """Return a pruned recipe without its new site, unless annual estimates show that it pays.

    Samples cannot judge it: they may lack its own faults, or the loss that it helps against.
    The estimates are rough, except for the recipe's ``year`` if that is given.
    """
    if not recipe.adds_site:
        return recipe

    evaluator = search.evaluator
    smaller = prune_recipe(search, omit_parts(evaluator, recipe, NEW_SITE))
    with show_phase("price of a new site"):
        if year is None:
            year, without = evaluator.estimate_years(recipe.settings, smaller.settings, rough=True)
        else:
            (without,) = evaluator.estimate_years(smaller.settings, rough=True)

    purchases = _count_purchases(evaluator, recipe) - _count_purchases(evaluator, smaller)
    gain_s = weigh_year(without) - weigh_year(year)
    return recipe if gain_s >= purchases * search.history.host_price_s else smaller


def check_recipe(search: StepSearch, recipe: Recipe) -> tuple[Recipe, PlanSteps]:
    """Return a pruned recipe without the changes that fail the single faults, and its steps."""
    while True:
        with show_phase("check of the steps") as set_share:
            steps: PlanSteps = ()
            for change in recipe.changes:
                step = check_step(search.apply(steps), change, search.findings)

                # If it only moves a harm, that is among its costs, and a later step may remove it.
                steps = (*steps, step._replace(remedy=step.remedy._replace(objection="")))
                set_share(len(steps) / len(recipe.changes))
            veto = next(_list_vetoes(search, steps), None)

        if veto is None:
            return recipe, steps
        search.history.vetoes.append(veto)
        vetoed = recipe.changes[[step.remedy.change for step in steps].index(veto.change)]
        recipe = prune_recipe(search, omit_parts(search.evaluator, recipe, name_change(vetoed)))


def _list_vetoes(search: StepSearch, steps: PlanSteps) -> Iterator[Veto]:
    """Yield the vetoes of some steps, for the costs that the design with all of them still has.

    A new site gets none, since the annual estimate judges it.
    """
    evaluator = search.evaluator
    for index, step in enumerate(steps):
        if step.remedy.added_sites:
            continue

        in_final_design = keep_remaining_costs(evaluator, step, get_settings(steps))
        if not find_veto(evaluator, in_final_design, gain_s=0.0):
            continue  # It passes whatever its gain, which takes longer to measure.

        veto = find_veto(evaluator, in_final_design, measure_marginal_gain_s(search, steps, index))
        if veto:
            yield veto._replace(base=get_settings(steps[:index]))


def _prune(search: StepSearch, recipe: Recipe, list_names: Callable[[Recipe], list[str]]) -> Recipe:
    """Try once to omit each part, including those that replace an omitted one."""
    evaluator = search.evaluator
    tried: set[str] = set()
    with show_phase("pruning of the textbook design") as set_share:
        while untried := [name for name in list_names(recipe) if name not in tried]:
            set_share(len(tried) / (len(tried) + len(untried)))
            tried.add(untried[0])
            smaller = omit_parts(evaluator, recipe, untried[0])
            if recipe.adds_site and not smaller.adds_site:
                continue  # `prune_site` decides that.

            purchases = _count_purchases(evaluator, recipe) - _count_purchases(evaluator, smaller)
            if find_shortfall_s(search, recipe.settings, smaller.settings, purchases) is not None:
                recipe = smaller
    return recipe


def _list_option_names(recipe: Recipe) -> list[str]:
    """Return the options, the last first: it may extend an earlier one, and hide its gain."""
    return [name_change(change) for change in reversed(recipe.options)]


def _list_part_names(recipe: Recipe) -> list[str]:
    """Return the options, and then what may only serve them: hosts and spreading."""
    parts = [part for change in reversed(recipe.changes) for part in list_parts(change)]
    return [name for name in dict.fromkeys(parts) if name != NEW_SITE]


def _count_purchases(evaluator: FixEvaluator, recipe: Recipe) -> int:
    """Count the hosts of a recipe's design. Heuristic: a site counts as a host."""
    design = evaluator.require(Scenario(recipe.settings))
    return len(list_paid_hosts(design)) + len(design.sites)
