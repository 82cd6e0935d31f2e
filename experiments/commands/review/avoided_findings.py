"""The flaws of a review's recommended design that its annual figures omit, and a rival avoids."""

from collections.abc import Sequence
from itertools import product
from typing import NamedTuple

from sengu.experiments.assessment.differences.counterparts import match_faults
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import QUOTED
lazy from sengu.experiments.commands.review.review import Review


class AvoidedFinding(NamedTuple):
    """A finding, the outcome of its fault in each design, and the designs without its harm."""

    finding: Finding
    outcomes: tuple[FaultOutcome | None, ...]
    rivals: list[str]


def list_avoided_findings(review: Review) -> list[AvoidedFinding]:
    """Return the subject's flaws that no annual figure includes, and that another design avoids.

    These are at most two: the first split brain, and the first loss of writes.
    """
    unrated = []
    for finding in review.designs[review.subject].findings:
        harms_data = finding.is_flaw and finding.harm in ("split brain", "lost writes")
        if harms_data and not finding.annual and not finding.settings:
            unrated.append(finding)
    if not unrated:
        return []

    faults = match_faults(
        [(each.design.spec, each.evaluator.table) for each in review.designs.values()]
    )

    first_by_harm: dict[str, AvoidedFinding] = {}
    for finding, fault in product(unrated, faults):
        if not fault.is_row_of(finding.outcome):
            continue

        outcomes = dict(zip(review.designs, fault.found, strict=True))
        rivals = [
            QUOTED.format(name)
            for name, outcome in outcomes.items()
            if outcome and _avoids(finding, outcome, review.designs[name].findings)
        ]
        if rivals:
            first_by_harm.setdefault(finding.harm, AvoidedFinding(finding, fault.found, rivals))
    return list(first_by_harm.values())


def _avoids(
    finding: Finding, rival_outcome: FaultOutcome, rival_findings: Sequence[Finding]
) -> bool:
    """Return whether a rival has one master, and loses at most a tenth of a finding's writes.

    That must hold in its outcome of the same fault, and in its own flaws of the same harm, which
    include those after a failover.
    """
    outcomes = [rival_outcome]
    for other in rival_findings:
        if other.is_flaw and other.harm == finding.harm:
            outcomes.append(other.outcome)

    max_lost = finding.outcome.writes_lost / 10
    return all(
        summarise(outcome).worst_split_brain.is_brief and outcome.writes_lost <= max_lost
        for outcome in outcomes
    )
