"""Rule violations as ``sengu FILE`` lists them: one line for each problem, without repetition.

A violation comes from a static check of the settings, and a finding from a simulated fault.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.display import Verbatim
from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.spec.blocking_errors import (
    BlockingError,
    format_condition,
)
from sengu.experiments.spec.configs.reports import format_finding_headline

if TYPE_CHECKING:
    from sengu.experiments.config_files.base.findings import Finding as Violation
    from sengu.experiments.fmea.findings import Finding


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


def select_warnings(violations: Sequence[Violation], shown: Sequence[Finding]) -> list[Violation]:
    """Return the warnings, except those about an option that a shown finding blames.

    A rule that is broken in several places stays, since a finding may concern only one of them.
    """
    blamed_options: set[str] = set()
    for finding in shown:
        blamed_options.update(_list_blamed_options(finding))
    count_by_rule = Counter(violation.rule.name for violation in violations)

    warnings = []
    for violation in violations:
        if violation.rule.level != "warning":
            continue
        is_repeated = count_by_rule[violation.rule.name] > 1
        if is_repeated or _read_option(violation) not in blamed_options:
            warnings.append(violation)
    return warnings


def _list_blamed_options(finding: Finding) -> Iterator[str]:
    """Yield the options that a finding's main cause and contributing factors name."""
    contributing = [factor.cause for factor in finding.reason.factors]
    for cause in (finding.reason, *contributing):
        for part in cause.walk():
            if part.option:
                yield part.option


def _read_option(violation: Violation) -> str:
    """Return the option with which a violation's values begin, in the spelling of a design."""
    option, _, _ = violation.breach.values.partition(" ")
    return option.replace("slaves", "replicas")
