"""The price of surviving the loss of a site, for a design whose recommended steps do not."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.candidates import undoes
from sengu.experiments.fixes.changed_design import merge_changes
from sengu.experiments.fixes.fatal_losses import is_cured, replay_losses
from sengu.experiments.fixes.steps import PlanSteps, get_settings
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.failovers import choose_failover_seeds
from sengu.experiments.fmea.survival import FatalLosses
from sengu.models.base.system import ProposedChange


class Alternative(NamedTuple):
    """Changes to make instead of the recommended steps.

    Attributes:
        sites: the sites whose loss is fatal with the recommended steps, and not with these.
        steps: the changes to the unchanged design, in order.
        settings: their overrides.
        year: the annual estimate with all of them.
        added_hosts, added_sites: what they need beyond the unchanged design.
    """

    sites: tuple[str, ...]
    steps: tuple[ProposedChange, ...]
    settings: Settings
    year: YearlyTotal
    added_hosts: int
    added_sites: int


def find_alternative(
    evaluator: FixEvaluator,
    spread_changes: Sequence[ProposedChange],
    options: Sequence[ProposedChange],
    steps: PlanSteps,
) -> Alternative | None:
    """Return the pruned recipe that is still spread, if it survives a site that ``steps`` do not.

    It gets the recommended settings too, and those ``options`` that a site's loss needs.
    """
    original = evaluator.design.spec
    if len(original.sites) < 2:
        return None

    with show_phase("survival of a site") as set_share:
        advised = replay_losses(evaluator, get_settings(steps)).fatal_targets
        if not advised.sites:
            return None

        changes = list(spread_changes)
        for step in steps:
            if _can_add(evaluator, changes, step.remedy.change):
                changes.append(step.remedy.change)
        for option in options:
            if _can_add(evaluator, changes, option) and _cures_site(evaluator, changes, option):
                changes.append(option)

        settings = merge_changes(changes)
        for seeds in (evaluator.seeds[:1], choose_failover_seeds(evaluator)):
            fatal = replay_losses(evaluator, settings, seeds).fatal_targets
            survived = _list_cured_sites(advised, fatal)
            if not survived:
                return None
        year = evaluator.confirm(settings, set_share).after

    design = evaluator.require(Scenario(settings))
    return Alternative(
        sites=survived,
        steps=tuple(changes),
        settings=settings,
        year=year,
        added_hosts=len(list_paid_hosts(design)) - len(list_paid_hosts(original)),
        added_sites=len(design.sites) - len(original.sites),
    )


def _can_add(
    evaluator: FixEvaluator, changes: Sequence[ProposedChange], change: ProposedChange
) -> bool:
    """Return whether a change is a mere setting that some others lack, and allow."""
    made = merge_changes(changes)
    if change.changes_topology or set(change.settings) <= set(made) or undoes(change, made):
        return False
    return evaluator.build(Scenario(merge_changes([*changes, change]))) is not None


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
