"""The worst loss of a host or site that a design does not survive. It is always a finding."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.examples import Example
from sengu.experiments.fmea.failure_modes import resolve_faults
from sengu.experiments.fmea.finding_builder import describe_harm
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.weaknesses import measure_severity
from sengu.experiments.fmea.wording import fault_row

if TYPE_CHECKING:
    from sengu.experiments.fmea.harm_groups import HarmGroup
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
    losses = [_rate(each, design, profile, groups) for each in _list_losses(design, weaknesses)]
    if not losses:
        return None

    worst = max(losses, key=_measure)
    row = fault_row(worst.finding.outcome)
    if row.down.is_brief or row.share:
        return worst

    same_trials = (loss for loss in losses if loss.finding.outcome is worst.finding.outcome)
    return next((loss for loss in same_trials if loss.finding.harm == "outage"), worst)


def _list_losses(design: DesignSpec, weaknesses: Sequence[Finding]) -> Iterator[Finding]:
    for weakness in weaknesses:
        for outcome in weakness.outcomes:
            if weakness.is_flaw and len(outcome.mode.faults) == 1 and outcome.mode.fault.is_loss:
                loss = describe_harm(outcome, weakness.harm, design, weakness.placement)
                others = tuple(each for each in weakness.outcomes if each is not outcome)
                if loss.is_lasting and not loss.assumed:
                    yield loss._replace(others=others, rare_faults=weakness.rare_faults)


def _rate(
    loss: Finding, design: DesignSpec, profile: ProfileSpec, groups: Sequence[HarmGroup]
) -> FatalLoss:
    """Add the costliest fault of the profile that includes a loss, unless that is temporary."""
    faults = profile.faults.items()
    sources = [name for name, spec in faults if loss.fault in resolve_faults(spec, design)]
    families = [((source,), loss.harm, True) for source in sources]
    for group in groups:
        is_included = group.family in families and loss.fault.target in group.targets
        if is_included and not loss.placement.is_temporary:
            return FatalLoss(loss._replace(part_of=group.source.cause), group)
    return FatalLoss(loss._replace(part_of=min(sources, default="")))


def _measure(loss: FatalLoss) -> tuple[bool, tuple[bool, ...], float, bool, bool]:
    finding, group = loss
    return (
        not finding.placement.is_temporary,
        measure_severity(finding),
        group.amount if group else 0.0,
        finding.placement == INITIAL,
        finding.fault.sort == "host",
    )
