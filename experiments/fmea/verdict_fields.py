"""The verdict as labelled fields: the same before and after the changes, on screen and page."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.fields import Field
from sengu.experiments.fmea.failovers import list_failover_times
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.fmea.survival import rank_faults
from sengu.experiments.fmea.survival_wording import describe_wait
from sengu.experiments.fmea.verdict_lines import (
    count_trials,
    list_fault_lines,
    list_loss_lines,
    list_slow_lines,
    mark_new,
    select_named,
)
from sengu.experiments.phrases import join_words, lowercase_first
from sengu.experiments.results.formatting import format_seconds
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.fmea.survival import Survival
    from sengu.experiments.fmea.verdict import DesignVerdict

HEADING: Final = f"One fault that lasts {format_seconds(to_seconds(REPAIRED_NS))}"

FATAL: Final = "Does not survive"


def list_verdict_fields(verdict: DesignVerdict, details: str = "--all") -> Iterator[Field]:
    """Yield the opening verdict; ``details`` says where the faults are that it only counts."""
    if verdict.is_sound:
        yield Field("Verdict", ["the design is sound"])
    yield from list_survival_fields(verdict.survival, verdict, details)
    for reservation in verdict.reservations:
        yield Field(reservation.label, reservation.facts)


def list_survival_fields(
    survival: Survival, verdict: DesignVerdict, details: str = "--all"
) -> Iterator[Field]:
    """Yield what a design survives. The guesses of the opening ``verdict`` outlast any change."""
    data_loss = Field("Loses all data", _list_data_losses(survival))
    if verdict.decisive_guesses:
        guesses = join_words(verdict.decisive_guesses)
        yield Field("Verdict", [f"inconclusive for the loss of a host: sengu guessed {guesses}"])
        yield Field(FATAL, _list_despite_guesses(survival))
        yield data_loss
        return

    if verdict.is_partly_invented:
        yield Field("Assumes", ["the guesses at the top of the drafted design"])
    yield Field("Survives", _list_survived(survival))
    yield Field("Recovers slowly", _list_slow(survival))
    yield from _list_fatal_fields(survival, details)
    yield data_loss

    failovers = [each for each in survival.failovers if each not in survival.slow_losses]
    yield Field("Typical failover", list_failover_times(survival.design, failovers, brief=True))


def _list_survived(survival: Survival) -> list[str]:
    """Return a line for the losses that no other line names, if there are any."""
    design = survival.design
    exceptions = [loss.fault for loss in survival.losses]
    exceptions += [loss.fault for loss in survival.slow_losses]
    hosts, sites = survival.list_targets(exceptions)

    named_by_noun = {}
    if len(hosts) < len(design.hosts):
        named_by_noun["host"] = hosts
    if survival.has_sites and not set(design.sites) <= {*hosts, *sites}:
        named_by_noun["site"] = sites
    if not named_by_noun:
        return []

    which = "any other" if any(named_by_noun.values()) else "any"
    return [f"the loss of {which} {' or '.join(named_by_noun)}"]


def _list_slow(survival: Survival) -> list[str]:
    lines = list_slow_lines(survival)
    slowest = survival.slowest
    if slowest and slowest.slow_case and slowest not in survival.failovers:
        lines.append(describe_wait(slowest))
    return lines


def _list_fatal_fields(survival: Survival, details: str) -> Iterator[Field]:
    """Yield all fatal losses and the main other faults. Without those, name a usual limit."""
    losses = list_loss_lines(survival, survival.losses)
    if not survival.has_sites:
        losses.append("the only site is lost: down")

    flaws = select_named(rank_faults(survival.other_faults))
    named = flaws or rank_faults(survival.limits)[:1]
    others = list_fault_lines(named, survival.design)

    total = len(rank_faults(survival.other_faults + survival.limits))
    if total > len(named):
        others.append(f"and {total - len(named)} more ({details})")

    if flaws:
        yield Field(FATAL, losses + others)
    else:
        yield Field(FATAL, losses)
        yield Field("Usual limits", others)


def _list_despite_guesses(survival: Survival) -> list[str]:
    """Return the losses that are fatal with no master moved, and all that the changes add."""
    losses = [loss for loss in survival.losses if loss.is_new or not loss.placement.moves]
    new_faults = [fatal for fatal in rank_faults(survival.other_faults) if fatal.is_new]
    return list_loss_lines(survival, losses) + list_fault_lines(new_faults, survival.design)


def _list_data_losses(survival: Survival) -> list[str]:
    """Return the first fault that empties each data store, and each new one."""
    lines = []
    seen = set()
    for loss in survival.data_losses:
        stores = loss.outcome.erased
        if frozenset(stores) in seen and not loss.is_new:
            continue
        seen.add(frozenset(stores))

        when = lowercase_first(loss.when)
        if loss.outcome.several_stores:
            when = f"of {join_words(stores)}, {when}"
        erasing = sum(bool(trial.erased) for trial in loss.outcome.trials)
        lines.append(mark_new(when + count_trials(erasing, loss.outcome), loss))
    return lines
