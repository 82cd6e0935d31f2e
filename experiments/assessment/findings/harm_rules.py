"""Classify the trials of a fault: which harms they show, and which of those are weaknesses."""

from sengu.experiments.assessment.differences.changes import FEW_WRITES
from sengu.experiments.outcomes.durations import LONG
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.simulation.trials.causes import HarmKind


def harms_of(outcome: FaultOutcome) -> list[HarmKind]:
    """Return the harms of a fault, the most serious first.

    A split brain includes the writes that it loses.
    """
    row = summarise(outcome)

    data_harms: list[HarmKind] = []
    if row.worst_split_brain.ends:
        data_harms.append("split brain")
    elif row.most_writes_lost:
        data_harms.append("lost writes")

    if not row.worst_outage.ends:
        return data_harms

    # A long outage matters more than a few seconds of two masters, or a few lost writes.
    if not row.worst_outage.is_brief and row.worst_split_brain.is_brief:
        return ["outage", *data_harms]
    return [*data_harms, "outage"]


def weaknesses_of(outcome: FaultOutcome) -> list[HarmKind]:
    """Return the harms of a fault that exceed those of a normal failover or a planned stop."""
    row = summarise(outcome)
    harms: list[HarmKind] = []

    has_long_split = row.worst_split_brain >= LONG
    if has_long_split:
        harms.append("split brain")

    # A split brain includes the writes that it loses, so they are no second weakness.
    is_lag = outcome.reason_of("lost writes").kind == "replication-lag"
    tolerated_writes = MANY_WRITES if is_lag else FEW_WRITES
    loses_too_much = row.most_writes_lost > tolerated_writes
    is_part_of_split = has_long_split and _loses_in_split_stores(outcome)
    if outcome.erased or (loses_too_much and not is_part_of_split):
        harms.append("lost writes")

    is_planned_stop = outcome.mode.fault.kind == STOP_ALL
    is_slow = row.worst_outage >= LONG and not is_planned_stop
    if not row.worst_outage.is_brief or is_slow:
        harms.append("outage")

    if row.is_unprotected and outcome.reason_of("lost redundancy"):
        harms.append("lost redundancy")
    return harms


def _loses_in_split_stores(outcome: FaultOutcome) -> bool:
    """Return whether most of the worst loss is in data stores with a split brain."""
    trial = outcome.trial_of("lost writes")
    return 2 * trial.split_writes_lost >= trial.writes_lost


def is_lost_by_split_brain(outcome: FaultOutcome) -> bool:
    """Return whether the worst split brain loses writes, and has the cause of the worst loss."""
    split_cause = outcome.reason_of("split brain")
    split_causes = [split_cause, *(factor.cause for factor in split_cause.factors)]
    main_loss_cause = outcome.reason_of("lost writes")._replace(factors=())
    if main_loss_cause not in split_causes:
        return False

    return outcome.trial_of("split brain").split_writes_lost > 0
