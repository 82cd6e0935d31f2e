"""The tables of single faults on the review page; only lasting impacts are coloured."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import build_clause
from sengu.experiments.fmea.contrast import QUOTED, contrast_designs
from sengu.experiments.fmea.counterparts import match_faults
from sengu.experiments.fmea.exposure import FaultRates
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.table import group_equal_outcomes
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import format_rate, short_number
from sengu.experiments.spec.phrases import capitalise_first, join_words

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_TARGETS: Final = 3
"""Heuristic: the number of targets that a row names; further ones are only counted."""


class Cell(NamedTuple):
    """A cell's text, and its CSS class; either may be empty."""

    text: str
    colour: str = ""


class AvoidedFinding(NamedTuple):
    """A finding, the outcome of its fault in each design, and the designs without its harm."""

    finding: Finding
    outcomes: tuple[FaultOutcome | None, ...]
    rivals: list[str]


def list_avoided_findings(review: Review) -> list[AvoidedFinding]:
    """Return the split brains and lost writes that have no rate, and that another design avoids."""
    unrated = [f for f in review.findings if f.harm != "outage" and not (f.per_year or f.settings)]
    rows = match_faults([design[:2] for design in review.designs.values()]) if unrated else []
    avoided = []
    for finding, row in product(unrated, rows):
        if finding.outcome is row.found[[*review.designs].index(review.subject)]:
            rivals = [
                QUOTED.format(name)
                for name, outcome in zip(review.designs, row.found, strict=True)
                if outcome and _avoids(finding, outcome, review.designs[name].findings)
            ]
            avoided.append((finding.title, AvoidedFinding(finding, row.found, rivals)))
    return [each for each in dict(avoided).values() if each.rivals]


def _avoids(finding: Finding, outcome: FaultOutcome, own: Sequence[Finding]) -> bool:
    """Return whether a design has one master, and loses at most a tenth of a finding's writes.

    That must hold in its ``outcome`` of the fault, and in its ``own`` findings of the same harm,
    which include those after a failover.
    """
    return all(
        fault_row(each).two_masters.is_brief
        and each.writes_lost <= finding.outcome.writes_lost / 10
        for each in (outcome, *(other.outcome for other in own if other.harm == finding.harm))
    )


def build_fault_rows(review: Review, name: str) -> Iterator[list[Cell]]:
    """Yield a row for each group of harmful faults with equal effects.

    The faults of the printed findings come first, and then the worst. The cells are the fault, its
    rate under the first profile, the outage, the split brain, the lost writes and the recovery.
    """
    design, outcomes = review.designs[name][:2]
    rates = FaultRates(design, next(iter(review.profiles.values())))
    printed = {finding.outcome.fault for finding in review.findings if not finding.settings}

    def rank(group: Sequence[FaultOutcome]) -> tuple[object, ...]:
        is_printed = name == review.subject and any(each.fault in printed for each in group)
        return is_printed, group[0].severity

    groups = group_equal_outcomes(outcome for outcome in outcomes if not outcome.harmless)
    for group in sorted(groups, key=rank, reverse=True):
        row = fault_row(group[0])
        outage = row.downtime_cell + f" ({row.affected_users})" * bool(row.share_suffix)
        yield [
            Cell(_describe_group(group, design)),
            Cell(_describe_rate(group, rates), "rate"),
            Cell(outage, "" if row.worst.is_brief else "down"),
            Cell(
                row.two_masters.text + row.stores_suffix,
                "" if row.two_masters.is_brief else "split",
            ),
            Cell(short_number(row.writes_lost) if row.writes_lost else ""),
            Cell(row.recovery_cell),
        ]


def build_contrast(review: Review) -> tuple[list[list[Cell]], list[str]]:
    """Return a row for each fault that distinguishes the designs, and any other remarks.

    The cells are the fault, and its effect on each design.
    """
    specs = {name: design.spec for name, design in review.designs.items()}
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    contrasts = contrast_designs(specs, outcomes)
    hosts = {host for spec in specs.values() for host in spec.hosts}

    def name_host(fault: str) -> str:
        return "host " * (fault.partition(" ")[0] in hosts) + fault

    rows = [
        [
            Cell(name_host(each.fault)),
            *(_summarise(each.sides.get(QUOTED.format(name))) for name in specs),
        ]
        for each in contrasts
        if each.sides
    ]
    shown = [each.sides.get(QUOTED.format(review.subject)) for each in contrasts if each.sides]
    for finding, found, _ in list_avoided_findings(review):
        if not any(finding.outcome is outcome for outcome in shown):
            fault = name_host(build_clause(finding.outcome.fault, specs[review.subject]).text)
            rows.append([Cell(fault), *map(_summarise, found)])
    return rows, [each.text for each in contrasts if not each.sides]


def _summarise(outcome: FaultOutcome | None) -> Cell:
    """Return the harms of a fault in one cell."""
    if outcome is None:
        return Cell("does not apply")
    row = fault_row(outcome)
    harms = (
        row.worst.text and f"down {row.worst.text}" + f" ({row.affected_users})" * bool(row.share),
        not row.two_masters.is_brief and f"two masters {row.two_masters.text}",
        row.writes_lost and f"{short_number(row.writes_lost)} writes lost",
        row.unprotected and not row.is_lasting and "an operator must restore redundancy",
    )
    colour = "split" if not row.two_masters.is_brief else "" if row.worst.is_brief else "down"
    return Cell("\n".join(harm for harm in harms if harm) or "no outage", colour)


def _describe_rate(group: Sequence[FaultOutcome], rates: FaultRates) -> str:
    frequencies = [rates.frequency(outcome.fault) for outcome in group]
    if per_year := sum(frequency.per_year for frequency in frequencies):
        return format_rate(per_year)
    if any(frequency.excludes_blips for frequency in frequencies):
        return "only for seconds"
    return "see the appendix" if any(rates.covers(each.fault) for each in group) else "rate unknown"


def _describe_group(group: Sequence[FaultOutcome], design: DesignSpec) -> str:
    """Describe a group of faults in a sentence, such as "Host a or b dies"."""
    clauses = [build_clause(outcome.fault, design) for outcome in group]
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
    text = ", or ".join(sentences)
    # The name of a process or site keeps its case.
    return capitalise_first(text) if text.startswith(("host ", "the ", "all ")) else text
