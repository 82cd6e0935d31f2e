"""The worst trials of a fault in words: their durations, and whom they affect."""

from typing import Final

from sengu.experiments.outcomes.durations import NO_TIME, PERSON, SOME_TIME, OutageDuration
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.unserved import name_share

UNTIL_AN_OPERATOR_ACTS: Final = "until an operator acts"


def write_duration(duration: OutageDuration, *, yields_to_operator: bool | None = False) -> str:
    """Write a duration for a cell; empty for no harm. The flag is that of `FaultOutcome`."""
    if duration.ends == NO_TIME:
        return ""
    if duration.ends == SOME_TIME:
        return format_seconds(duration.seconds)
    if duration.ends == PERSON or yields_to_operator:
        return UNTIL_AN_OPERATOR_ACTS

    text = "until repaired"
    if duration.seconds:
        text += f" (+ {format_seconds(duration.seconds)})"
    return f"{text} or worked around" if yields_to_operator is None else text


def write_worst_outage(result: FaultResult) -> str:
    """Write the longest outage; empty without one."""
    return write_duration(result.worst_outage, yields_to_operator=result.yields_to_operator)


def write_downtime(result: FaultResult) -> str:
    """Write the median outage and the longest one; empty without any."""
    usual = write_duration(result.median_outage, yields_to_operator=result.yields_to_operator)
    worst = write_worst_outage(result)
    if usual == worst:
        return worst
    if not result.worst_outage.is_brief:
        return f"{worst} (usually {usual or 'not'})"
    return f"{usual}, up to {worst}" if usual else f"up to {worst}"


def write_lost_writes(outcome: FaultOutcome) -> str:
    """Write the worst loss of writes, by store if there are several; empty for none."""
    if outcome.writes_lost < 1:
        return ""
    by_store = [f"{lost:,.0f} {store}" for store, lost in outcome.writes_lost_of.items()]
    return ", ".join(by_store) or f"{outcome.writes_lost:,.0f}"


def name_worst_share(result: FaultResult) -> str:
    """Name the largest share of the users who are down, such as ``half``; empty for all."""
    return name_share(result.worst_share)


def name_affected_users(result: FaultResult) -> str:
    """Name those users, as the subject of a sentence."""
    return "users" if result.can_affect_all_users else f"{name_worst_share(result)} of the users"


def write_share_suffix(result: FaultResult) -> str:
    """Return the suffix of an outage that affects only some users."""
    if result.can_affect_all_users or result.worst_outage.ends == NO_TIME:
        return ""
    return f" ({name_worst_share(result)})"


def write_stores_suffix(outcome: FaultOutcome) -> str:
    """Return the suffix of a split brain that names its stores, if the design has several."""
    return f" ({', '.join(outcome.two_masters_of)})" if outcome.two_masters_of else ""
