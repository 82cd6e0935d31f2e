"""The assessment of a design: its single faults, its verdict, its year and its findings.

Every command that judges a design gets it from here, and only renders it.
"""

from collections.abc import Callable
from typing import NamedTuple

from sengu.experiments.assessment.analysis import analyse, estimate_baseline, find_weaknesses
from sengu.experiments.assessment.causes.verified_findings import find_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.outcomes import Outcomes


class DesignAssessment(NamedTuple):
    """What the single faults and an average year show of one design.

    Attributes:
        findings: ranked by their annual harm; without a ``year``, by their severity.
        year: None until it is estimated, and for a design that can have no estimate.
    """

    verdict: DesignVerdict
    findings: list[Finding]
    year: YearlyTotal | None = None

    @property
    def outcomes(self) -> Outcomes:
        """The table of single faults, on which the verdict rests."""
        return self.verdict.survival.outcomes


def assess_faults(evaluator: FixEvaluator) -> DesignAssessment:
    """Return the first part of an assessment, which needs only the evaluator's single faults."""
    weaknesses = find_weaknesses(evaluator, evaluator.table)
    verdict, findings = analyse(evaluator, evaluator.table, weaknesses, year=None)
    return DesignAssessment(verdict, findings)


def assess_design(
    evaluator: FixEvaluator,
    estimate: Callable[[FixEvaluator], YearlyTotal | None] = estimate_baseline,
    *,
    on_faults: Callable[[DesignAssessment], object] | None = None,
    verified: int = SHOWN,
) -> DesignAssessment:
    """Return the whole assessment of the evaluator's design.

    Args:
        evaluator: it has the design, the profile, and the first trials of each single fault.
        estimate: returns the design's annual estimate, or None for an assessment without one.
        on_faults: gets the result of `assess_faults` before the year is estimated.
        verified: the number of findings whose causes are tested by changing settings.
    """
    if on_faults:
        on_faults(assess_faults(evaluator))

    weaknesses = find_weaknesses(evaluator, evaluator.table)
    year = estimate(evaluator)
    verdict, findings = find_causes(evaluator, evaluator.table, weaknesses, year, verified)
    return DesignAssessment(verdict, findings, year)
