"""Notes on lasting outages, and on a split-brain risk whose upper bound is too wide to use."""

from sengu.experiments.estimate.annual.bounds import NEVER_SEEN, WIDE_RISK_BOUND
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.results.formatting import format_percent, short_number
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal


def describe_lasting_outages(year: YearlyTotal) -> str:
    """Say how often overlapping faults leave an outage that nothing repairs; else return ""."""
    years = year.distribution
    if not isinstance(years, DrawnYears):
        return ""
    return describe_lasting_rate(years.model.lasting_per_year)


def describe_lasting_rate(per_year: float) -> str:
    """Say how often a lasting outage begins; "" if none does."""
    if per_year <= 0:
        return ""

    every = short_number(1 / per_year)
    return (
        f"Once in {every} years, overlapping faults leave an outage or a split brain that nobody "
        "repairs. It is counted until a later fault ends it, or the service life ends."
    )


def describe_wide_risk(year: YearlyTotal, longer_than_s: float = LONG_SPLIT_BRAIN_S) -> str:
    """Name the fault whose sample leaves a small risk with a wide bound; otherwise return ""."""
    years = year.distribution
    if not isinstance(years, DrawnYears):
        return ""

    # The sample may have missed up to NEVER_SEEN outcomes, and each would add ``risk.hidden``.
    risk = years.estimate_risk(longer_than_s)
    p_missed_high = NEVER_SEEN * risk.hidden
    if p_missed_high <= max(WIDE_RISK_BOUND, risk.value):
        return ""

    p_high = years.risk(longer_than_s).high or 1.0
    bound = format_percent(round(p_high, 2))
    cause = years.find_least_certain_cause(longer_than_s)
    return f"Too few samples of {cause} to rule out a split-brain risk of {bound}; try --years."
