"""The worst loss of a host or site that a design does not survive. It is always a finding."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import Severity, measure_severity
from sengu.experiments.assessment.incidents.examples import Example
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.outcomes.failure_modes import resolve_faults
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec


class FatalLoss(NamedTuple):
    """A loss that is not survived, and the annual incidents that include it, if any do."""

    finding: Finding
    group: HarmGroup | None = None

    def choose_example(self, typical: Example) -> Example:
        """Return the loss as its group's example, unless the typical one has another cause."""
        loss = self.finding
        mechanism = typical.outcome.reason_of(loss.harm).mechanism
        if typical.shows_harm and mechanism in loss.reason.mechanisms:
            return Example(loss.outcome, loss.placement, shows_harm=True, is_required=True)
        return typical


def find_worst_loss(
    design: DesignSpec,
    profile: ProfileSpec,
    weaknesses: Sequence[Finding],
    groups: Sequence[HarmGroup],
) -> FatalLoss | None:
    """Return the most severe fatal loss; of several, the one whose fault costs most in a year.

    If that loss usually leaves all users down, its harm is the outage, and not a split brain.
    """
    findings = _list_fatal_losses(design, weaknesses)
    losses = [_attach_incidents(finding, design, profile, groups) for finding in findings]
    if not losses:
        return None

    worst = max(losses, key=_rank)
    outcome = worst.finding.outcome

    row = summarise(outcome)
    if row.can_affect_all_users and not row.median_outage.is_brief:
        for loss in losses:
            if loss.finding.outcome is outcome and loss.finding.harm == "outage":
                return loss
    return worst


def _list_fatal_losses(design: DesignSpec, weaknesses: Sequence[Finding]) -> Iterator[Finding]:
    """Yield a finding for each loss of a host or site that does lasting harm because of a flaw."""
    flaws = [weakness for weakness in weaknesses if weakness.is_flaw]
    for flaw in flaws:
        for outcome in flaw.outcomes:
            is_single_loss = len(outcome.mode.faults) == 1 and outcome.mode.fault.is_loss
            if not is_single_loss:
                continue

            loss = describe_harm(outcome, flaw.harm, design, flaw.placement)
            if loss.is_lasting and not loss.assumed:
                others = tuple(other for other in flaw.outcomes if other is not outcome)
                yield loss._replace(others=others, rare_faults=flaw.rare_faults)


def _attach_incidents(
    loss: Finding, design: DesignSpec, profile: ProfileSpec, groups: Sequence[HarmGroup]
) -> FatalLoss:
    """Add the costliest fault of the profile that includes a loss, unless that is temporary."""
    sources = [
        name
        for name, spec in profile.list_faults(design.sites)
        if loss.fault in resolve_faults(spec, design)
    ]

    if not loss.placement.is_temporary:
        for group in groups:
            if group.extent and group.extent.spares_instances:
                continue  # The loss of the whole site is in the other group.

            is_same_harm = group.harm == loss.harm and group.is_severe
            has_same_source = len(group.causes) == 1 and group.causes[0] in sources
            if is_same_harm and has_same_source and loss.fault.target in group.targets:
                return FatalLoss(loss._replace(part_of=group.source.cause), group)

    return FatalLoss(loss._replace(part_of=min(sources, default="")))


class _Rank(NamedTuple):
    """A sort key of fatal losses: each field outranks those after it, and greater is worse."""

    is_permanent: bool
    severity: Severity
    annual_harm: float
    needs_no_failover: bool
    is_host: bool


def _rank(loss: FatalLoss) -> _Rank:
    finding = loss.finding
    return _Rank(
        is_permanent=not finding.placement.is_temporary,
        severity=measure_severity(finding),
        annual_harm=loss.group.amount if loss.group else 0.0,
        needs_no_failover=finding.placement == INITIAL,
        is_host=finding.fault.sort == "host",
    )
