"""The findings of a design as a numbered list for a terminal."""

from collections.abc import Iterator, Sequence

from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.display.wrapping import fill
from sengu.experiments.phrases import pluralise
from sengu.experiments.text.outcomes.replay_commands import finding_command


def select_shown(findings: Sequence[Finding], *, everything: bool) -> Sequence[Finding]:
    """Return the findings to print."""
    return findings if everything else findings[:SHOWN]


def format_findings(
    findings: Sequence[Finding],
    design: Sequence[str] = (),
    *,
    is_rated: bool = True,
    everything: bool = False,
) -> Iterator[str]:
    """Yield the first findings and the number of the others, or else all findings.

    Without an annual estimate, ``is_rated`` is false, and no finding is marked as lacking a rate.
    A pair of faults has its command, if ``design`` gives the arguments that select the design.
    """
    shown = select_shown(findings, everything=everything)
    for number, finding in enumerate(shown, 1):
        heading = finding.heading if is_rated else finding.title
        yield wrap_item(f"{number}. {heading}")

        for label, text in finding.details:
            yield wrap_item(f"   {label}: {text}")
        if design and finding.is_pair and finding.reason:
            yield Verbatim(f"   Replay: {finding_command(finding, design)}")

    omitted = len(findings) - len(shown)
    if omitted:
        yield f"{pluralise(omitted, 'more finding')} (--all)."


def count_columns() -> int:
    """Return the width to which text is wrapped."""
    return max(40, width())


def wrap_item(text: str, columns: int = 0) -> str:
    """Wrap a list item with a hanging indent."""
    columns = columns or count_columns()
    wrapped = fill(
        text, columns, subsequent_indent="   ", break_long_words=False, break_on_hyphens=False
    )
    return Verbatim(wrapped)
