"""Format findings as text, as JSON rows, and as GitHub Actions annotations."""

import textwrap
from collections import Counter
from collections.abc import Sequence
from typing import Any, Final

from sengu.experiments.config_files.base.findings import LEVELS, Violation
from sengu.experiments.config_files.programs.application.path_rules import LOOSE_END_RULES

_INDENT: Final = "    "


def as_text(finding: Violation, width: int) -> str:
    """Format a finding: position, title, values, consequence, fix and source.

    Lines are wrapped at ``width``, but URLs are not broken.
    """
    rule = finding.rule
    breach = finding.breach
    parts = (
        breach.values,
        rule.happens,
        f"Write instead: {breach.advice}",
        f"Source: {finding.source}",
    )

    wrapped = (
        textwrap.fill(
            part,
            max(width, 40),
            initial_indent=_INDENT,
            subsequent_indent=_INDENT,
            break_long_words=False,
            break_on_hyphens=False,
        )
        for part in parts
    )
    return "\n".join((format_finding_headline(finding), *wrapped))


def format_finding_headline(finding: Violation) -> str:
    """Format a finding in one line: position, level, title and rule name."""
    rule = finding.rule
    return f"{finding.place}: {rule.level}: {rule.title} [{rule.name}]"


def format_finding_lines(finding: Violation) -> str:
    """Format the headline of a design's finding, with its values and any fix in a design's keys."""
    fix = f". Write {finding.breach.advice}" if finding.rule.name in LOOSE_END_RULES else ""
    return f"{format_finding_headline(finding)}\n{_INDENT}{finding.breach.values}{fix}"


def finding_to_row(finding: Violation) -> dict[str, Any]:
    """Convert a finding to a row for JSON and tables."""
    rule = finding.rule
    breach = finding.breach
    return {
        "level": rule.level,
        "file": breach.mark.source,
        "line": breach.mark.line,
        "rule": rule.name,
        "title": rule.title,
        "values": breach.values,
        "happens": rule.happens,
        "instead": breach.advice,
        "source": finding.source,
    }


def format_github_annotation(finding: Violation) -> str:
    """Format a finding as a GitHub annotation, which appears beside the line in a pull request.

    Source: GitHub's "Workflow commands for GitHub Actions"; ``toolkit``, ``core/src/command.ts``.
    """
    rule = finding.rule
    breach = finding.breach

    fields = {"file": breach.mark.source, "line": str(breach.mark.line), "title": rule.title}
    place = ",".join(f"{key}={_escape(value, ':,')}" for key, value in fields.items())
    text = f"{breach.values}\n{rule.happens}\nWrite instead: {breach.advice}\n{finding.source}"
    return f"::{rule.level} {place}::{_escape(text)}"


def _escape(text: str, extra: str = "") -> str:
    for character in f"%\r\n{extra}":
        text = text.replace(character, f"%{ord(character):02X}")
    return text


def format_counts(findings: Sequence[Violation]) -> str:
    """Count findings by level: ``2 errors, 1 warning``."""
    numbers = Counter(finding.rule.level for finding in findings)

    phrases = []
    for level in LEVELS:
        count = numbers[level]
        if count:
            noun = level if count == 1 else f"{level}s"
            phrases.append(f"{count} {noun}")
    return ", ".join(phrases) or "no findings"
