"""The worst loss of a host or site that a design does not survive. It is always a finding."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fmea.examples import Example
from sengu.experiments.fmea.failure_modes import resolve_faults
from sengu.experiments.fmea.findings import Finding, describe_harm
from sengu.experiments.fmea.placements import INITIAL
from sengu.experiments.fmea.weaknesses import measure_severity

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
        causes = [loss.reason, *(factor.cause for factor in loss.reason.factors)]
        mechanisms = [cause.mechanism for cause in causes]
        if typical.shows_harm and typical.outcome.reason_of(loss.harm).mechanism in mechanisms:
            return Example(loss.outcome, loss.placement, shows_harm=True, is_required=True)
        return typical


def find_worst_loss(
    design: DesignSpec,
    profile: ProfileSpec,
    weaknesses: Sequence[Finding],
    groups: Sequence[HarmGroup],
) -> FatalLoss | None:
    """Return the most severe fatal loss; of several, the one whose fault costs most in a year."""
    losses = [_rate(each, design, profile, groups) for each in _list_losses(design, weaknesses)]
    return max(losses, key=_measure, default=None)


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
    """Add the costliest fault of the profile that includes a loss."""
    faults = profile.faults.items()
    sources = [name for name, spec in faults if loss.fault in resolve_faults(spec, design)]
    families = [((source,), loss.harm, True) for source in sources]
    for group in groups:
        if group.family in families and loss.fault.target in group.targets:
            return FatalLoss(loss._replace(part_of=group.source.cause), group)
    return FatalLoss(loss._replace(part_of=min(sources, default="")))


def _measure(loss: FatalLoss) -> tuple[tuple[bool, ...], float, bool, bool]:
    finding, group = loss
    return (
        measure_severity(finding),
        group.amount if group else 0.0,
        finding.placement == INITIAL,
        finding.fault.sort == "host",
    )
