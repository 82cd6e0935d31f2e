"""The table of the single faults that distinguish the designs of a review page."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.commands.review.fault_table import FaultCell
from sengu.experiments.fmea.clauses import build_clause
from sengu.experiments.fmea.contrast import (
    QUOTED,
    contrast_designs,
    label_fault,
    list_contrast_rows,
)
from sengu.experiments.fmea.counterparts import match_faults
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.harm_cells import summarise_harms
from sengu.experiments.fmea.wording import fault_row

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.survey import FaultOutcome


class AvoidedFinding(NamedTuple):
    """A finding, the outcome of its fault in each design, and the designs without its harm."""

    finding: Finding
    outcomes: tuple[FaultOutcome | None, ...]
    rivals: list[str]


def build_contrast(review: Review) -> tuple[list[list[FaultCell]], list[str]]:
    """Return a row for each fault that distinguishes the designs, and any other remarks.

    The cells are the fault, and its effect on each design.
    """
    specs = review.specs
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    contrasts = contrast_designs(specs, outcomes)
    rows = list_contrast_rows(specs, outcomes, contrasts)
    for finding, found, _ in list_avoided_findings(review):
        if not any(finding.outcome is outcome for _, shown in rows for outcome in shown):
            clause = build_clause(finding.fault, specs[review.subject])
            rows.append((label_fault(clause.text, found, specs), found))
    table, explained, seen = [], set[int](), list[list[str]]()
    for fault, found in rows:
        cells = [*map(_summarise, found)]
        texts = [cell.text for cell in cells]
        # The verdicts already name a loss that harms all designs alike.
        if len({*texts}) == 1 or texts in seen:
            continue
        seen.append(texts)
        for index, cell in enumerate(cells):
            # Each design gets one cause, for a lasting harm that another design avoids.
            is_avoided = not all(each.colour for each in cells)
            if cell.note and is_avoided and index not in explained:
                explained.add(index)
            else:
                cells[index] = cell._replace(note="")
        table.append([FaultCell(fault), *cells])
    return table, [each.text for each in contrasts if not each.outcomes]


def list_avoided_findings(review: Review) -> list[AvoidedFinding]:
    """Return the first split brain and loss of writes without a rate that a rival avoids."""
    findings = review.designs[review.subject].findings
    flaws = (
        each for each in findings if each.is_flaw and each.harm in ("split brain", "lost writes")
    )
    unrated = [each for each in flaws if not (each.annual or each.settings)]
    rows = match_faults([design[:2] for design in review.designs.values()]) if unrated else []
    avoided = dict[str, AvoidedFinding]()
    for finding, row in product(unrated, rows):
        if finding.outcome is row.found[[*review.designs].index(review.subject)]:
            rivals = [
                QUOTED.format(name)
                for name, outcome in zip(review.designs, row.found, strict=True)
                if outcome and _avoids(finding, outcome, review.designs[name].findings)
            ]
            if rivals:
                avoided.setdefault(finding.harm, AvoidedFinding(finding, row.found, rivals))
    return [*avoided.values()]


def _avoids(finding: Finding, outcome: FaultOutcome, own: Sequence[Finding]) -> bool:
    """Return whether a design has one master, and loses at most a tenth of a finding's writes.

    That must hold in its ``outcome`` of the fault, and in its ``own`` findings of the same harm,
    which include those after a failover.
    """
    return all(
        fault_row(each).two_masters.is_brief
        and each.writes_lost <= finding.outcome.writes_lost / 10
        for each in (
            outcome,
            *(other.outcome for other in own if other.is_flaw and other.harm == finding.harm),
        )
    )


def _summarise(outcome: FaultOutcome | None) -> FaultCell:
    """Return the harms of a fault in one cell, with the cause of a lasting one."""
    text = summarise_harms(outcome)
    if outcome is None:
        return FaultCell(text)
    row = fault_row(outcome)
    colour = "split" if not row.two_masters.is_brief else "" if row.worst.is_brief else "down"
    cause = colour and outcome.cause_of("split brain" if colour == "split" else "outage")
    return FaultCell(text, colour, cause and f"Why: {cause}")
