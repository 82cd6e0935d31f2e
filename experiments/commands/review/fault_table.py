"""The table of single faults on the review page; only lasting impacts are coloured."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fmea.clauses import build_clause
from sengu.experiments.fmea.table import group_equal_outcomes
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import short_number
from sengu.experiments.spec.phrases import capitalise_first, join_words

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

MAX_TARGETS: Final = 3
"""Heuristic: the number of targets that a row names; further ones are only counted."""


class Cell(NamedTuple):
    """A cell's text, and the CSS class of its colour; either may be empty."""

    text: str
    colour: str = ""


def build_fault_rows(outcomes: Sequence[FaultOutcome], design: DesignSpec) -> Iterator[list[Cell]]:
    """Yield a row for each group of harmful faults with equal effects, the worst first.

    The cells are the fault, the outage, the split brain, the lost writes and the recovery.
    """
    groups = group_equal_outcomes(outcome for outcome in outcomes if not outcome.harmless)
    for group in sorted(groups, key=lambda group: group[0].severity, reverse=True):
        row = fault_row(group[0])
        outage = row.downtime_cell + f" ({row.affected_users})" * bool(row.share_suffix)
        yield [
            Cell(_describe_group(group, design)),
            Cell(outage, "" if row.worst.is_brief else "down"),
            Cell(
                row.two_masters.text + row.stores_suffix,
                "" if row.two_masters.is_brief else "split",
            ),
            Cell(short_number(row.writes_lost) if row.writes_lost else ""),
            Cell(row.recovery_cell),
        ]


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
    text = "; ".join(sentences)
    # The name of a process or site keeps its case.
    return capitalise_first(text) if text.startswith(("host ", "the ", "all ")) else text
