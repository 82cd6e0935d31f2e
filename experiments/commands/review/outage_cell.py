"""The outage of one fault as a cell of the review page: its median, and its worst trial."""

from __future__ import annotations

from statistics import median
from typing import Final

from sengu.experiments.fmea.trials.clauses import SLOW_RECOVERY_S, describe_relapse
from sengu.experiments.fmea.trials.fault_row import (
    NO_TIME,
    REPAIR,
    SOME_TIME,
    OutageDuration,
    failover_row,
    fault_row,
)
from sengu.experiments.fmea.trials.survey import FaultOutcome

_MIN_LATE_S: Final = 2.0
_MIN_LATE_SHARE: Final = 0.1
"""Heuristic: a second outage is stated from this duration, and this share of the first."""


def format_outage(outcome: FaultOutcome) -> str:
    """Format the median and the longest outage; empty for none."""
    row = fault_row(outcome)
    if row.worst.is_brief:
        return _format_brief_outage(outcome)

    worst = _format_ending(row.worst)
    after_repair_s = median(trial.after_repair_s for trial in outcome.trials)
    if row.worst.ends == REPAIR and after_repair_s >= SLOW_RECOVERY_S:
        worst += f" + {_format_time(after_repair_s)}"

    if row.down.ends == row.worst.ends:
        return describe_relapse(outcome, lead="") + worst

    if row.down.ends == NO_TIME:
        usual = "0 s"
    elif row.down.is_brief:
        usual = row.down.text
    else:
        usual = _format_ending(row.down)
    return f"{usual}, at worst {worst}"


def _format_brief_outage(outcome: FaultOutcome) -> str:
    """Format an outage that ends by itself. That of a loss is split at the repair."""
    row = fault_row(outcome)
    is_loss = len(outcome.mode.faults) == 1 and outcome.mode.fault.is_loss
    early = failover_row(outcome)
    if not is_loss or not early.downtime_cell:
        return row.downtime_cell

    late_s = max(trial.late_outage_s for trial in outcome.trials)
    if late_s < max(_MIN_LATE_S, _MIN_LATE_SHARE * early.down.seconds):
        return early.downtime_cell
    return f"{early.downtime_cell}; up to {_format_time(late_s)} after the repair"


def _format_ending(lasting: OutageDuration) -> str:
    """Say until when a lasting outage continues, without any time after the repair."""
    return lasting._replace(seconds=0.0).text


def _format_time(seconds: float) -> str:
    return OutageDuration(SOME_TIME, seconds).rounded.text
