"""The two phases after the annual estimate, with progress: the findings, and then their fixes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.progress import show_phase
from sengu.experiments.fixes.remedies import add_fixes, verify_causes
from sengu.experiments.fmea.analysis import Analysis, analyse
from sengu.experiments.fmea.findings import SHOWN, Finding

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.fmea.evaluator import FixEvaluator
    from sengu.experiments.fmea.survey import FaultOutcome


def find_causes(
    evaluator: FixEvaluator,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    year: YearlyTotal | None,
    verified: int = SHOWN,
) -> Analysis:
    """Run `analyse`, and find the settings that cause the first ``verified`` findings."""
    with show_phase("findings") as set_share:
        analysis = analyse(evaluator, outcomes, weaknesses, year, lambda done: set_share(done / 2))
        for index, finding in enumerate(verify_causes(analysis.findings[:verified], evaluator)):
            analysis.findings[index] = finding
            set_share((1 + (index + 1) / verified) / 2)
    return analysis


def find_fixes(evaluator: FixEvaluator, findings: Sequence[Finding], done: list[Finding]) -> None:
    """Append the first findings to ``done`` with their fixes, so that Ctrl-C loses none."""
    first = findings[:SHOWN]
    with show_phase("changes") as set_share:
        for finding in add_fixes(first, evaluator):
            done.append(finding)
            set_share(len(done) / len(first))
