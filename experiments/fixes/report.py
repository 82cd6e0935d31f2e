"""Render the recommended changes for a terminal."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.annual_table import HEADLINE
from sengu.experiments.api.display import Verbatim
from sengu.experiments.fixes.proposals import Proposal, describe_unfixed, list_proposals
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.table import count_columns, wrap_item
from sengu.experiments.results.number_table import compact_table
from sengu.models.base.instructions import Step, format_steps

if TYPE_CHECKING:
    from rich.table import Table


def format_changes(
    findings: Sequence[Finding], *, everything: bool = False
) -> Iterator[Table | str]:
    """Yield the table of the findings' fixes, and their costs and warnings.

    ``everything`` adds the edits, and the lines for the real programs.
    """
    if proposals := list_proposals(findings):
        yield ""
        yield _proposal_table(proposals)
    for proposal in proposals:
        texts = [*proposal.list_remarks()]
        if everything:
            texts[:0] = proposal.list_details()
        yield from (wrap_item(f"{proposal.letter}: {text}") for text in texts)
        if everything:
            yield from indent_steps(proposal.remedy.steps)
    yield from map(wrap_item, describe_unfixed(findings, with_reasons=everything))


def _proposal_table(proposals: Sequence[Proposal]) -> Table:
    title = "Changes, roughly simulated"
    heads = ["finding", *HEADLINE.values()]
    cells = [[", ".join(map(str, each.findings)), *each.ratios] for each in proposals]
    used = sum(max(map(len, column)) + 2 for column in zip(heads, *cells, strict=True))
    room = max(len(title), count_columns() - used - 2)
    names = (wrap_item(f"{each.letter}  {each.name}", room) for each in proposals)
    rows = ([name, *row] for name, row in zip(names, cells, strict=True))
    return compact_table([title, *heads], *rows)


def indent_steps(steps: Iterable[Step], indent: int = 5) -> list[str]:
    """Format the steps of a fix for a terminal; only their comments are wrapped."""
    lines = format_steps(steps, count_columns() - indent)
    return [Verbatim("\n".join(" " * indent + line for line in lines))] if lines else []
