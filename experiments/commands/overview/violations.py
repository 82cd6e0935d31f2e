"""Rule violations as ``sengu FILE`` lists them: one line for each problem, without repetition.

A violation comes from a static check of the settings, and a finding from a simulated fault.
"""

from __future__ import annotations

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
    from sengu.experiments.fixes.plan import Plan
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.outcome_table import OutcomeTable
    from sengu.models.base.stores.cause import Cause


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


def select_warnings(
    violations: Sequence[Violation], shown: Sequence[Finding], table: OutcomeTable, plan: Plan
) -> list[Violation]:
    """Return the warnings that explain a row: its harmful trials suspect their option.

    An option that a shown finding already blames, or that a step sets, is left out.
    """
    options = set(_list_suspected_options(table))
    for finding in shown:
        options.difference_update(_list_options(finding.reason))
    for step in plan.steps:
        options.difference_update(override.key for override in step.remedy.change.overrides)

    warnings = [violation for violation in violations if violation.rule.level == "warning"]
    return [warning for warning in warnings if _read_option(warning) in options]


def _list_suspected_options(table: OutcomeTable) -> Iterator[str]:
    """Yield the options in the causes of the unchanged design's harmful cells."""
    cells = [row.cells[0] for line in table.lines for row in line.rows]
    for cell in filter(None, cells):
        for summary in (cell.initial, cell.worst):
            trials = [trial for harm in summary.harms for trial in summary.select(harm)]
            for cause in {cause for trial in trials for cause in trial.reasons.values()}:
                yield from _list_options(cause)


def _list_options(reason: Cause) -> Iterator[str]:
    """Yield the options that a main cause and its contributing factors name."""
    contributing = [factor.cause for factor in reason.factors]
    for cause in (reason, *contributing):
        for part in cause.walk():
            if part.option:
                yield part.option


def _read_option(violation: Violation) -> str:
    """Return the option with which a violation's values begin, in the spelling of a design."""
    option, _, _ = violation.breach.values.partition(" ")
    return option.replace("slaves", "replicas")
