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
        has_row = any(finding.outcome is outcome for _, shown in rows for outcome in shown)
        if not has_row:
            clause = build_clause(finding.fault, specs[review.subject])
            rows.append((label_fault(clause.text, found, specs), found))

    remarks = [contrast.text for contrast in contrasts if not contrast.outcomes]
    return _build_table(rows), remarks


def _build_table(
    rows: Sequence[tuple[str, Sequence[FaultOutcome | None]]],
) -> list[list[FaultCell]]:
    """Return the cells of each fault whose effects differ by design, and from all earlier rows."""
    table = []
    earlier_texts: list[list[str]] = []
    explained_columns: set[int] = set()
    for label, outcomes in rows:
        cells = [_summarise(outcome) for outcome in outcomes]
        texts = [cell.text for cell in cells]

        # The verdicts already name a loss that harms all designs alike.
        if len(set(texts)) == 1 or texts in earlier_texts:
            continue
        earlier_texts.append(texts)

        # Each design gets one cause, for a lasting harm that another design avoids.
        is_avoided = not all(cell.colour for cell in cells)
        for column, cell in enumerate(cells):
            if cell.note and is_avoided and column not in explained_columns:
                explained_columns.add(column)
            else:
                cells[column] = cell._replace(note="")
        table.append([FaultCell(label), *cells])
    return table


def list_avoided_findings(review: Review) -> list[AvoidedFinding]:
    """Return the subject's flaws that no annual figure includes, and that another design avoids.

    These are at most two: the first split brain, and the first loss of writes.
    """
    unrated = []
    for finding in review.designs[review.subject].findings:
        harms_data = finding.is_flaw and finding.harm in ("split brain", "lost writes")
        if harms_data and not finding.annual and not finding.settings:
            unrated.append(finding)
    if not unrated:
        return []

    faults = match_faults([(design.spec, design.outcomes) for design in review.designs.values()])

    first_by_harm: dict[str, AvoidedFinding] = {}
    for finding, fault in product(unrated, faults):
        outcomes = dict(zip(review.designs, fault.found, strict=True))
        if outcomes[review.subject] is not finding.outcome:
            continue

        rivals = [
            QUOTED.format(name)
            for name, outcome in outcomes.items()
            if outcome and _avoids(finding, outcome, review.designs[name].findings)
        ]
        if rivals:
            first_by_harm.setdefault(finding.harm, AvoidedFinding(finding, fault.found, rivals))
    return list(first_by_harm.values())


def _avoids(
    finding: Finding, rival_outcome: FaultOutcome, rival_findings: Sequence[Finding]
) -> bool:
    """Return whether a rival has one master, and loses at most a tenth of a finding's writes.

    That must hold in its outcome of the same fault, and in its own flaws of the same harm, which
    include those after a failover.
    """
    outcomes = [rival_outcome]
    for other in rival_findings:
        if other.is_flaw and other.harm == finding.harm:
            outcomes.append(other.outcome)

    max_lost = finding.outcome.writes_lost / 10
    return all(
        fault_row(outcome).two_masters.is_brief and outcome.writes_lost <= max_lost
        for outcome in outcomes
    )


def _summarise(outcome: FaultOutcome | None) -> FaultCell:
    """Return the harms of a fault in one cell, with the cause of a lasting one."""
    text = summarise_harms(outcome)
    if outcome is None:
        return FaultCell(text)

    row = fault_row(outcome)
    if not row.two_masters.is_brief:
        colour = "split"
        cause = outcome.cause_of("split brain")
    elif not row.worst.is_brief:
        colour = "down"
        cause = outcome.cause_of("outage")
    else:
        return FaultCell(text)
    return FaultCell(text, colour=colour, note=f"Why: {cause}" if cause else "")
