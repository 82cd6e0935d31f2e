"""How often a single fault happens, and how much of the time a condition holds, in words."""

from sengu.experiments.assessment.incidents.annual_share import format_share
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.results.formatting import format_rate


def describe_frequency(fault: Fault, rates: FaultRates) -> str:
    """Return the one frequency of a fault, whatever its outcome; empty if the profile lacks it."""
    if per_year := rates.per_year(fault):
        return format_rate(per_year)
    return "rarely this long" if rates.covers(fault) else ""


def describe_time_share(share: float) -> str:
    """Say how long a condition holds: ``57 % of the time``."""
    return f"{format_share(share)} of the time"
