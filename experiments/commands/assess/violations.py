"""Rule violations as ``sengu FILE`` lists them: one line for each problem, without repetition.

A violation comes from a static check of the settings, and a finding from a simulated fault.
"""

from collections.abc import Iterable, Iterator, Sequence

from sengu.experiments.config_files.base.findings import Violation
from sengu.experiments.config_files.blocking_errors import (
    BlockingError,
    format_condition,
)
from sengu.experiments.config_files.inputs.reports import format_finding_headline
from sengu.experiments.display.fields import Field, format_fields, format_heading
from sengu.experiments.display.rendering import Verbatim


def format_headlines(violations: Iterable[Violation]) -> Iterator[str]:
    """Yield a line for each distinct problem, at its first position."""
    by_problem: dict[tuple[str, str], list[Violation]] = {}
    for violation in violations:
        problem = (violation.rule.level, violation.rule.title)
        by_problem.setdefault(problem, []).append(violation)

    for first, *others in by_problem.values():
        more = f" (and {len(others)} more)" if others else ""
        yield Verbatim(format_finding_headline(first) + more)


def format_blocking_errors(errors: Sequence[BlockingError]) -> Iterator[str]:
    """Yield the errors that outrank the simulation, and then the heading of its results."""
    for error in errors:
        fields = [
            Field("Where", [error.evidence]),
            Field("Why", [error.happens] if error.happens else []),
            Field("Fix", [error.fix]),
        ]
        yield format_heading(f"An error can prevent failover: {error.title}")
        yield from format_fields(fields, indent=2)
        yield ""

    if errors:
        yield format_heading(f"{format_condition(errors)}:")
