"""Make a finding from the trials of one fault or chain."""

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.harm_rules import harms_of
from sengu.experiments.outcomes.clauses import (
    affects_only,
    describe_effect,
    describe_fault,
    describe_fault_duration,
)
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, UNTIL_MOVED, Placement
from sengu.experiments.phrases import join_words
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec


def build_finding(
    outcome: FaultOutcome,
    design: DesignSpec,
    harm: HarmKind | None = None,
    placement: Placement = INITIAL,
) -> Finding | None:
    """Return one fault or chain as a finding, by default of its worst harm; None if harmless."""
    if harm is None:
        harms = harms_of(outcome)
        if not harms:
            return None
        harm = harms[0]

    return describe_harm(outcome, harm, design, placement)


def describe_harm(
    outcome: FaultOutcome,
    harm: HarmKind,
    design: DesignSpec,
    placement: Placement = INITIAL,
    *,
    with_duration: bool = False,
) -> Finding:
    """Return one harm of a fault as a finding; ``design`` has the masters as its file states."""
    fault = describe_fault(outcome, design, placement)
    duration = describe_fault_duration(outcome.mode) if with_duration else ""

    if placement.moves:
        failover = _describe_failover(placement, name_stores=outcome.several_stores)
        when = f"After {failover}, when {fault}"
    else:
        when = f"When {fault}"

    # Configuration files that name no host still describe their data store.
    servers = {program.host for program in design.programs() if program.system.stores_data}
    assumed_hosts = design.assumed_hosts - servers

    return Finding(
        harm=harm,
        when=when + duration,
        untimed_when=when if duration else "",
        effect=describe_effect(outcome, harm),
        reason=outcome.reason_of(harm).keep_options(),
        outcome=outcome,
        assumed=affects_only(outcome, assumed_hosts, design),
        placement=placement,
        settings=placement.settings(design),
    )


def _describe_failover(placement: Placement, *, name_stores: bool) -> str:
    """Return the failover that leads to a placement: ``a failover of shop to b``."""
    if name_stores:
        moves = join_words([f"of {store} to {host}" for store, host in placement.moves.items()])
    else:
        moves = f"to {placement.host}"

    if placement.is_temporary:
        return f"a failover {moves} and {UNTIL_MOVED}"
    return f"a failover {moves}"
