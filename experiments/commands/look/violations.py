"""The rule violations of the first screen: each once, and no warning that a finding explains."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.display import Verbatim
from sengu.experiments.spec.configs.reports import format_finding_headline

if TYPE_CHECKING:
    from sengu.experiments.fmea.findings import Finding
    from sengu.models.base.files.findings import Finding as Violation


def format_headlines(violations: Iterable[Violation]) -> Iterator[str]:
    """Yield a line for each distinct problem, at its first position."""
    alike: dict[tuple[str, str], list[Violation]] = {}
    for violation in violations:
        alike.setdefault((violation.rule.level, violation.rule.title), []).append(violation)
    for first, *others in alike.values():
        more = f" (and {len(others)} more)" if others else ""
        yield Verbatim(format_finding_headline(first) + more)


def select_warnings(violations: Sequence[Violation], shown: Sequence[Finding]) -> list[Violation]:
    """Return the warnings, except those about an option that a shown finding blames.

    A rule that is broken in several places stays, since a finding may concern only one of them.
    """
    blamed = {option for finding in shown for option in _list_options(finding)}
    counts = Counter(violation.rule.name for violation in violations)
    return [
        violation
        for violation in violations
        if violation.rule.level == "warning"
        if counts[violation.rule.name] > 1 or _read_option(violation) not in blamed
    ]


def _list_options(finding: Finding) -> Iterator[str]:
    for cause in (finding.reason, *(factor.cause for factor in finding.reason.factors)):
        yield from (part.option for part in cause.walk() if part.option)


def _read_option(violation: Violation) -> str:
    """Return the option with which a violation's values begin, in the spelling of a design."""
    return violation.breach.values.partition(" ")[0].replace("slaves", "replicas")
