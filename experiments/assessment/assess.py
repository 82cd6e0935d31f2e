"""The verdict on a design and its findings, without and with an annual estimate.

Every command that judges a design gets them from here, and only renders them.
"""

from sengu.experiments.assessment.analysis import Analysis, analyse, find_weaknesses
from sengu.experiments.assessment.causes.verified_findings import find_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.attended_findings import attend_findings
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.assessment.verdict.verdict import attend_verdict
from sengu.experiments.estimate.annual.estimate import YearlyTotal


def assess_faults(evaluator: FixEvaluator) -> Analysis:
    """Judge the evaluator's single faults, and rank the findings by their severity."""
    weaknesses = find_weaknesses(evaluator, evaluator.table)
    return analyse(evaluator, evaluator.table, weaknesses, year=None)


def assess_causes(
    evaluator: FixEvaluator,
    year: YearlyTotal | None,
    verified: int = SHOWN,
    *,
    is_attended: bool = True,
) -> Analysis:
    """Rank the findings by their annual harm, if the design has an estimate.

    The causes of the first ``verified`` findings are tested by changing settings. With
    ``is_attended``, operators try to end each outage that lasts until the repair.
    """
    weaknesses = find_weaknesses(evaluator, evaluator.table)
    verdict, findings = find_causes(evaluator, evaluator.table, weaknesses, year, verified)
    if not is_attended:
        return Analysis(verdict, findings)
    return Analysis(attend_verdict(verdict, evaluator), attend_findings(findings, evaluator))
