"""Let each finding say whether its outage lasts until the repair, or until an operator acts."""

from collections.abc import Sequence

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.outcomes.clauses import describe_outage
from sengu.experiments.outcomes.outcomes import FaultCase


def attend_findings(findings: Sequence[Finding], evaluator: FixEvaluator) -> list[Finding]:
    """Return some findings, with operators tried on their outages and on their fatal losses."""
    losses = [finding.fatal_loss for finding in findings if finding.fatal_loss]
    outages = [each for each in (*findings, *losses) if _shows_outage(each)]
    outcomes = evaluator.trials.attend(
        [FaultCase(each.outcome, each.placement) for each in outages]
    )
    attended = {id(finding): outcome for finding, outcome in zip(outages, outcomes, strict=True)}

    def update(finding: Finding) -> Finding:
        updated = finding._replace(fatal_loss=finding.fatal_loss and update(finding.fatal_loss))
        if outcome := attended.get(id(finding)):
            return updated._replace(outcome=outcome, effect=describe_outage(outcome))
        return updated

    return [update(finding) for finding in findings]


def _shows_outage(finding: Finding) -> bool:
    """Return whether the effect of a finding is a lasting outage in its own trials."""
    is_from_estimate = finding.annual is not None and not finding.reason
    return finding.harm == "outage" and finding.is_lasting and not is_from_estimate
