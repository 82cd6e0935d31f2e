"""The table of single faults on the review page; it colours lasting and slow recoveries."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import (
    SLOW_RECOVERY_S,
    build_clause,
    explain_slow_failover,
    hosts_of_masters,
)
from sengu.experiments.fmea.fault import lose_host, lose_site
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.table import group_equal_outcomes
from sengu.experiments.fmea.wording import FaultRow, fault_row
from sengu.experiments.results.formatting import format_rate, short_number
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.fmea.verdict_table import VerdictTable
    from sengu.models.assembly.design.design import DesignSpec

MAX_TARGETS: Final = 3
"""Heuristic: the number of targets that a row names; further ones are only counted."""


class FaultCell(NamedTuple):
    """A cell's text, its CSS class, and a note below the text; each may be empty."""

    text: str
    colour: str = ""
    note: str = ""


def build_fault_rows(
    review: Review, name: str, limit: int | None = None
) -> Iterator[list[FaultCell]]:
    """Yield a row for each group of harmful faults with equal effects, the most frequent first.

    A ``limit`` keeps the faults of the printed findings, the loss of a master or of its host or
    site, and then the worst. The cells are the fault, its rate under the first profile, the
    outage, the split brain, the lost writes and the recovery.
    """
    design, outcomes = review.designs[name][:2]
    rates = FaultRates(design, next(iter(review.profiles.values())))
    printed = {finding.fault for finding in review.findings if not finding.settings}
    masters = hosts_of_masters(design)
    usual = {*map(lose_host, masters), *(lose_site(design.hosts[host].site) for host in masters)}

    def rank(group: Sequence[FaultOutcome]) -> tuple[object, ...]:
        faults = {each.mode.fault for each in group}
        is_crash = any(fault.kind == "kill" and fault.host in masters for fault in faults)
        return bool(faults & printed), is_crash or bool(faults & usual), group[0].severity

    groups = group_equal_outcomes(outcome for outcome in outcomes if not outcome.harmless)
    groups = sorted(groups, key=rank, reverse=True)[:limit]
    for group in sorted(groups, key=lambda group: -_explain_rate(group, rates)[0]):
        row = _build_row(group[0])
        outage = row.downtime_cell + (f" ({row.affected_users})" if row.share_suffix else "")
        yield [
            FaultCell(_describe_group(group, design)),
            _build_rate_cell(group, rates),
            FaultCell(outage, _colour_outage(row), explain_slow_failover(group[0])),
            FaultCell(
                row.two_masters.text + row.stores_suffix,
                "" if row.two_masters.is_brief else "split",
            ),
            FaultCell(short_number(row.writes_lost) if row.writes_lost else ""),
            FaultCell(row.recovery_cell),
        ]


def build_verdict_rows(table: VerdictTable) -> Iterator[list[FaultCell]]:
    """Yield the rows of a verdict's table, with the lasting and the slow ones in colour."""
    for row in table.rows:
        harms = fault_row(row.outcome)
        outage, split_brain, lost = row.cells
        yield [
            FaultCell(row.label, "detail" if row.label.startswith(" ") else "", row.remark),
            FaultCell(outage, _colour_outage(harms)),
            FaultCell(split_brain, "" if harms.two_masters.is_brief else "split"),
            FaultCell(lost),
        ]


def _colour_outage(row: FaultRow) -> str:
    """Return the CSS class of an outage: that of a lasting or a slow one, or none."""
    return "down" if row.is_slow or not row.worst.is_brief else ""


def _build_row(outcome: FaultOutcome) -> FaultRow:
    """Return a fault's row, without a restart of a few minutes after the repair."""
    row = fault_row(outcome)
    down, worst = (
        each._replace(seconds=0.0) if each.seconds < SLOW_RECOVERY_S and not each.is_brief else each
        for each in (row.down, row.worst)
    )
    return row._replace(down=down, worst=worst)


def _explain_rate(group: Sequence[FaultOutcome], rates: FaultRates) -> tuple[float, str]:
    return rates.explain([outcome.mode.fault for outcome in group])


def _build_rate_cell(group: Sequence[FaultOutcome], rates: FaultRates) -> FaultCell:
    per_year, counted = _explain_rate(group, rates)
    if per_year:
        return FaultCell(format_rate(per_year), "rate", counted)
    faults = (outcome.mode.fault for outcome in group)
    is_brief = any(rates.covers(fault) and not rates.per_year(fault) for fault in faults)
    return FaultCell("only for seconds" if is_brief else "rate unknown", "rate")


def _describe_group(group: Sequence[FaultOutcome], design: DesignSpec) -> str:
    """Describe a group of faults in a clause, such as "host a or b dies"."""
    clauses = [build_clause(outcome.mode.fault, design) for outcome in group]
    targets: dict[str, list[str]] = {}
    for template, target in clauses:
        targets.setdefault(template, []).append(target)
    sentences = []
    for template, names in targets.items():
        # In a list of hosts, only the first one is called a host.
        are_hosts = design.hosts.keys() >= {*names}
        labels = [
            f"host {name}" if name in design.hosts and not (are_hosts and index) else name
            for index, name in enumerate(names)
        ]
        if (others := len(names) - MAX_TARGETS) > 1:
            labels[MAX_TARGETS:] = [f"one of {others} others"]
        sentences.append(template.format(join_words(labels, "or")))
    return ", or ".join(sentences)
