"""Render the draft of a post-mortem in Markdown."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.markdown import escape_markdown, table

if TYPE_CHECKING:
    from sengu.experiments.commands.explain.incident_report import IncidentReport

_BLANK_SECTIONS: Final = """## What went well, what did not

-

## Action items

| action | owner | due |
| --- | --- | --- |
|  |  |  |"""


def render_post_mortem(report: IncidentReport, date: str, notes: Sequence[str]) -> str:
    """Return the post-mortem of an incident; ``notes`` are remarks on the logs."""
    rows = [[*map(escape_markdown, row)] for row in report.timeline_rows()]
    inferences = (
        f"- {escape_markdown(sentence)}"
        + "".join(f"\n  - {escape_markdown(detail)}" for detail in details)
        for sentence, details in report.inferences()
    )
    parts = [
        f"# Post-mortem: {date}",
        escape_markdown(report.headline()),
        "## Observed",
        _format_bullets(report.observations()),
        table(("time", "host", "message", "line"), rows) if rows else "",
        "## Inferred\n\nThese are hypotheses from heuristics. Check them before you quote them.",
        "\n".join(inferences),
        f"## About the logs\n\n{_format_bullets(notes)}" if notes else "",
        _BLANK_SECTIONS,
    ]
    return "\n\n".join(filter(None, parts)) + "\n"


def _format_bullets(sentences: Iterable[str]) -> str:
    return "\n".join(f"- {escape_markdown(sentence)}" for sentence in sentences)
