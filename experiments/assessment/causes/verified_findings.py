"""The findings of a design, with the settings that are shown to cause them."""

from collections.abc import Sequence

from sengu.experiments.assessment.analysis import Analysis, analyse
from sengu.experiments.assessment.causes.verification import verify_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.fault_outcome import FaultOutcome


def find_causes(
    evaluator: FixEvaluator,
    outcomes: Sequence[FaultOutcome],
    weaknesses: Sequence[Finding],
    year: YearlyTotal | None,
    verified: int = SHOWN,
) -> Analysis:
    """Run `analyse`, and find the settings that cause the first ``verified`` findings."""
    # Each of the two parts fills half of the progress bar.
    with evaluator.reporter.phase("findings") as set_share:
        analysis = analyse(evaluator, outcomes, weaknesses, year, lambda done: set_share(done / 2))

        first_findings = analysis.findings[:verified]
        for index, finding in enumerate(verify_causes(first_findings, evaluator)):
            analysis.findings[index] = finding
            share_verified = (index + 1) / verified
            set_share((1 + share_verified) / 2)
    return analysis
