"""The table of single faults on the review page; it colours lasting and slow recoveries."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.commands.review.outage_cell import format_outage
from sengu.experiments.fmea.tables.fault_table import group_equal_outcomes
from sengu.experiments.fmea.trials.clauses import (
    SLOW_RECOVERY_S,
    build_clause,
    explain_slow_failover,
)
from sengu.experiments.fmea.trials.fault_row import FaultRow, fault_row
from sengu.experiments.fmea.trials.rates import FaultRates
from sengu.experiments.fmea.trials.survey import sort_worst_first
from sengu.experiments.fmea.verdict.failovers import Failover, find_failover
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_rate, short_number

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.trials.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_TARGETS: Final = 3
"""Heuristic: the number of targets that a row names; further ones are only counted."""


class FaultCell(NamedTuple):
    """A cell's text, its CSS class, and a note below the text; each may be empty."""

    text: str
    colour: str = ""
    note: str = ""


def build_fault_rows(review: Review, name: str) -> Iterator[list[FaultCell]]:
    """Yield a row for each group of harmful faults with equal effects, the most frequent first.

    The cells are the fault, its rate under the first profile, the outage, the split brain, the
    lost writes and the recovery.
    """
    design = review.designs[name].spec
    rates = FaultRates(design, review.profiles[review.first_profile])
    failovers = review.designs[name].verdict.survival.failovers

    def rate_per_year(group: Sequence[FaultOutcome]) -> float:
        per_year, _ = _explain_rate(group, rates)
        return per_year

    harmful = [outcome for outcome in review.designs[name].outcomes if not outcome.harmless]
    groups = group_equal_outcomes(sort_worst_first(harmful))
    for group in sorted(groups, key=rate_per_year, reverse=True):
        row = _build_row(group[0])
        yield [
            FaultCell(_describe_group(group, design)),
            _build_rate_cell(group, rates),
            _build_outage_cell(group, failovers),
            FaultCell(row.two_masters.text + row.stores_suffix, colour=_colour_split_brain(row)),
            FaultCell(short_number(row.writes_lost) if row.writes_lost else ""),
            FaultCell(row.recovery_cell),
        ]


def _build_outage_cell(group: Sequence[FaultOutcome], failovers: Sequence[Failover]) -> FaultCell:
    """Return the outage of some equal faults; that of a failover is the same as in the verdict."""
    matches = (find_failover(outcome, failovers) for outcome in group)
    failover = next(filter(None, matches), None)
    outcome = failover.outcome if failover else group[0]
    row = _build_row(outcome)

    outage = format_outage(outcome) if row.worst.is_brief else row.downtime_cell
    if row.share_suffix:
        outage += f" ({row.affected_users})"

    note = failover.remark if failover else explain_slow_failover(outcome)
    return FaultCell(outage, colour=_colour_outage(row, failover), note=note)


def _colour_outage(row: FaultRow, failover: Failover | None) -> str:
    """Return the CSS class of an outage: that of a lasting or a slow one, or none."""
    is_slow = row.is_slow or (failover is not None and failover.is_slow)
    return "down" if is_slow or not row.worst.is_brief else ""


def _colour_split_brain(row: FaultRow) -> str:
    """Return the CSS class of a lasting split brain, or none."""
    return "" if row.two_masters.is_brief else "split"


def _build_row(outcome: FaultOutcome) -> FaultRow:
    """Return a fault's row, without a restart of a few minutes after the repair."""
    row = fault_row(outcome)
    if not row.down.is_brief and row.down.seconds < SLOW_RECOVERY_S:
        row = row._replace(down=row.down._replace(seconds=0.0))
    if not row.worst.is_brief and row.worst.seconds < SLOW_RECOVERY_S:
        row = row._replace(worst=row.worst._replace(seconds=0.0))
    return row


def _explain_rate(group: Sequence[FaultOutcome], rates: FaultRates) -> tuple[float, str]:
    """Return how often a year any fault of the group occurs, and what that rate counts."""
    return rates.explain([outcome.mode.fault for outcome in group])


def _build_rate_cell(group: Sequence[FaultOutcome], rates: FaultRates) -> FaultCell:
    per_year, counted = _explain_rate(group, rates)
    if per_year:
        return FaultCell(format_rate(per_year), colour="rate", note=counted)

    faults = (outcome.mode.fault for outcome in group)
    is_brief = any(rates.covers(fault) and not rates.per_year(fault) for fault in faults)
    return FaultCell("only for seconds" if is_brief else "rate unknown", colour="rate")


def _describe_group(group: Sequence[FaultOutcome], design: DesignSpec) -> str:
    """Describe a group of faults in a clause, such as "host a or b dies"."""
    targets_by_template: dict[str, list[str]] = {}
    for outcome in group:
        template, target = build_clause(outcome.mode.fault, design)
        targets_by_template.setdefault(template, []).append(target)

    clauses = []
    for template, targets in targets_by_template.items():
        clauses.append(template.format(_join_targets(targets, design)))
    return ", or ".join(clauses)


def _join_targets(targets: Sequence[str], design: DesignSpec) -> str:
    """Join the targets of faults with "or": ``host a, b, c or one of 2 others``."""
    if all(target in design.hosts for target in targets):
        # In a list of hosts, only the first one is called a host.
        labels = [f"host {targets[0]}", *targets[1:]]
    else:
        labels = [f"host {target}" if target in design.hosts else target for target in targets]

    surplus = len(targets) - MAX_TARGETS
    if surplus > 1:
        labels[MAX_TARGETS:] = [f"one of {surplus} others"]
    return join_words(labels, "or")
