"""The lines of a verdict. Each has one fault, its condition, and one of a few fixed outcomes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.fmea.clauses import build_clause, describe_fault_duration
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.fmea.placements import UNTIL_MOVED
from sengu.experiments.fmea.survival import select_lasting_trials
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_range, format_rate, format_seconds
from sengu.models.base.spec.host_ranges import compress_names

if TYPE_CHECKING:
    from sengu.experiments.fmea.failovers import Failover
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.fmea.survival import FatalFault, Survival
    from sengu.models.assembly.design.design import DesignSpec

_NAMED_FAULTS: Final = 2
"""Heuristic: further faults are only counted, unless they are losses or new."""


def list_slow_lines(survival: Survival) -> list[str]:
    """Return the losses that usually take long; those with the same cause share a line."""
    groups = defaultdict[tuple[str, str], list["Failover"]](list)
    for loss in survival.slow_losses:
        groups[_describe_condition(loss), loss.cause].append(loss)

    lines = []
    previous_cause = ""
    for (condition, cause), losses in groups.items():
        medians_s = [loss.typical.seconds for loss in losses]
        wait = format_range(min(medians_s), max(medians_s), format_seconds)

        line = f"{_describe_losses(losses, survival)}{condition}: down {wait}"
        if cause and cause != previous_cause:
            line += f" ({cause})"
        lines.append(line)
        previous_cause = cause
    return lines


def list_loss_lines(survival: Survival, losses: Iterable[FatalFault]) -> list[str]:
    """Return some fatal losses; those with the same condition and outcome share a line."""
    groups = defaultdict[tuple[str, str], list["FatalFault"]](list)
    for loss in sorted(losses, key=lambda loss: bool(loss.placement.moves)):
        groups[_describe_condition(loss), describe_outcome(loss)].append(loss)

    return [
        f"{_describe_losses(equal, survival)}{condition}: {outcome}"
        for (condition, outcome), equal in groups.items()
    ]


def list_fault_lines(faults: Iterable[FatalFault], design: DesignSpec) -> list[str]:
    """Return a line for each of some fatal faults other than losses."""
    return [_describe_fatal_fault(fatal, design) for fatal in faults]


def select_named(ranked: Sequence[FatalFault]) -> list[FatalFault]:
    """Return the first faults, and all new ones."""
    return [fatal for rank, fatal in enumerate(ranked) if rank < _NAMED_FAULTS or fatal.is_new]


def describe_outcome(fatal: FatalFault) -> str:
    """Name the lasting harms of a fault: ``down in 4 of 10 trials, two masters of db (new)``.

    A harm of all trials stands for the fault, unless an occasional one may be what is new.
    """
    outcome = fatal.outcome
    describers = {"outage": _describe_outage, "split brain": _describe_split_brain}

    harms = select_lasting_trials(outcome)
    certain = {harm: each for harm, each in harms.items() if each.trials == outcome.trials}
    if certain and not fatal.is_new:
        harms = certain

    phrases = []
    for harm, lasting in harms.items():
        phrases.append(describers[harm](lasting) + count_trials(len(lasting.trials), outcome))
    return mark_new(", ".join(phrases), fatal)


def count_trials(harmful: int, outcome: FaultOutcome) -> str:
    """Return a suffix such as `` in 4 of 10 trials``; empty if all trials are harmful."""
    total = len(outcome.trials)
    return f" in {harmful} of {total} trials" if harmful < total else ""


def mark_new(text: str, fatal: FatalFault) -> str:
    """Mark the text of a fault that only the recommended changes make fatal."""
    return f"{text} (new)" if fatal.is_new else text


def _describe_outage(lasting: FaultOutcome) -> str:
    text = "down" if fault_row(lasting).affects_all_users else "partly down"
    is_relapse = all(trial.first_outage_s or not trial.before_repair_s for trial in lasting.trials)
    return f"{text} after repair" if is_relapse and not lasting.mode.passes else text


def _describe_split_brain(lasting: FaultOutcome) -> str:
    text = "two masters"
    stores = _list_split_stores(lasting)
    if len(stores) == 1:
        text += f" of {stores[0]}"

    # A master that is dead or hung is a second one only when it runs again.
    fault = lasting.mode.fault
    stops_host = fault.is_loss or (fault.kind == "hang" and fault.sort == "host")
    return f"{text} after repair" if stops_host else text


def _list_split_stores(lasting: FaultOutcome) -> list[str]:
    """Return the stores with a long split brain, if the design has several stores."""
    stores = []
    for store in lasting.two_masters_of:
        if any(trial.two_masters_s_of.get(store, 0.0) >= LONG_S for trial in lasting.trials):
            stores.append(store)
    return stores


def _describe_losses(losses: Sequence[FatalFault | Failover], survival: Survival) -> str:
    """Name every lost host and site: ``host a or b dies``, ``host a or site east is lost``."""
    hosts, sites = survival.list_targets(loss.fault for loss in losses)
    host_names = join_words(compress_names(hosts), "or") if hosts else ""
    if not sites:
        return f"host {host_names} dies"

    clause = f"site {join_words(sites, 'or')} is lost"
    return f"host {host_names} or {clause}" if hosts else clause


def _describe_condition(case: FatalFault | Failover) -> str:
    placement = case.placement
    is_new_master = case.fault.is_loss and set(placement.moves.values()) == {case.fault.host}
    condition = " as master" if is_new_master else placement.condition
    return f"{condition} ({UNTIL_MOVED})" if placement.is_temporary else condition


def _describe_fatal_fault(fatal: FatalFault, design: DesignSpec) -> str:
    fault = fatal.fault
    if fault.kind == "cut":
        is_ambiguous = any("-" in name for name in fault.names)
        link = f"link {' to '.join(fault.names)}" if is_ambiguous else fault.target
        text = f"{link} is cut"
    elif fault.sort == "host" and fault.kind in ("hang", "isolate"):
        text = f"host {build_clause(fault, design).text}"
    else:
        text = build_clause(fault, design, is_short=fault.kind != "partition").text

    mode = fatal.outcome.mode
    if not mode.passes and mode.lasts_ns != REPAIRED_NS:
        text += describe_fault_duration(mode)

    # No profile rates a fault together with a placement of the masters.
    if fatal.placement.moves:
        text += _describe_condition(fatal)
    elif fatal.has_exact_rate:
        text += f" ({format_rate(fatal.per_year)})"
    return f"{text}: {describe_outcome(fatal)}"
