"""The price of surviving the loss of a site, for a design whose recommended steps do not."""

from collections.abc import Sequence
from typing import NamedTuple

from sengu.experiments.advice.steps.costs import list_final_costs
from sengu.experiments.advice.steps.fatal_losses import is_cured, replay_losses
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanSteps, count_purchases, get_settings, make_steps
from sengu.experiments.assessment.candidates.changed_design import merge_changes
from sengu.experiments.assessment.candidates.changes import undoes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.assessment.verdict.survival import FatalLosses
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.models.base.system import ProposedChange


class Alternative(NamedTuple):
    """Changes to make instead of the recommended steps.

    Attributes:
        sites: the sites whose loss is fatal with the recommended steps, and not with these.
        steps: the changes to the unchanged design, in order.
        settings: their overrides.
        year: the annual estimate with all of them.
        added_hosts, added_sites: what they need beyond the unchanged design.
        costs: the single faults that are worse than in the unchanged design, the worst first.
    """

    sites: tuple[str, ...]
    steps: tuple[ProposedChange, ...]
    settings: Settings
    year: YearlyTotal
    added_hosts: int
    added_sites: int
    costs: tuple[Regression, ...] = ()


class AlternativeParts(NamedTuple):
    """The pruned recipe while everything is still spread, and all options of the whole recipe."""

    changes: tuple[ProposedChange, ...] = ()
    options: tuple[ProposedChange, ...] = ()


def find_alternative(
    evaluator: FixEvaluator, parts: AlternativeParts, steps: PlanSteps
) -> Alternative | None:
    """Return the pruned recipe that is still spread, if it survives a site that ``steps`` do not.

    It gets the recommended settings too, and those options that a site's loss needs.
    """
    if len(evaluator.design.spec.sites) < 2:
        return None

    with evaluator.reporter.phase("survival of a site") as set_share:
        advised = replay_losses(evaluator, get_settings(steps)).fatal_targets
        if not advised.sites:
            return None

        changes = list(parts.changes)
        for step in steps:
            if _can_add(evaluator, changes, step.remedy.change):
                changes.append(step.remedy.change)
        for option in parts.options:
            if _can_add(evaluator, changes, option) and _cures_site(evaluator, changes, option):
                changes.append(option)

        settings = merge_changes(changes)
        for seeds in (evaluator.seeds[:1], choose_failover_seeds(evaluator)):
            fatal = replay_losses(evaluator, settings, seeds).fatal_targets
            survived = _list_cured_sites(advised, fatal)
            if not survived:
                return None

        costs = list_final_costs(evaluator, settings)
        year = evaluator.years.confirm(settings, set_share).after

    ordered = sort_steps(evaluator, make_steps(evaluator, changes))
    purchases = count_purchases(evaluator, settings)
    return Alternative(
        sites=survived,
        steps=tuple(step.remedy.change for step in ordered),
        settings=settings,
        year=year,
        added_hosts=purchases.hosts,
        added_sites=purchases.sites,
        costs=tuple(costs),
    )


def _can_add(
    evaluator: FixEvaluator, changes: Sequence[ProposedChange], change: ProposedChange
) -> bool:
    """Return whether a change is a mere setting that some others lack, and allow."""
    made = merge_changes(changes)
    if change.changes_topology or set(change.settings) <= set(made) or undoes(change, made):
        return False
    return evaluator.variants.build(Scenario(merge_changes([*changes, change]))) is not None


def _cures_site(
    evaluator: FixEvaluator, changes: Sequence[ProposedChange], option: ProposedChange
) -> bool:
    """Return whether an option ends the harm of a site's loss that some changes leave fatal."""
    losses = replay_losses(evaluator, merge_changes(changes)).losses
    site_losses = [loss for loss in losses if loss.fault.sort == "site"]
    with_option = merge_changes([*changes, option])
    return any(is_cured(evaluator, with_option, loss) for loss in site_losses)


def _list_cured_sites(before: FatalLosses, after: FatalLosses) -> tuple[str, ...]:
    """Return the sites whose loss is no longer fatal; none if another loss has become so."""
    if not {*after.hosts, *after.sites} <= {*before.hosts, *before.sites}:
        return ()
    return tuple(site for site in before.sites if site not in after.sites)
