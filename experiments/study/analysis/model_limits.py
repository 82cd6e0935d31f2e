"""Notes on the limits of the annual model: three faults at once, and a wide bound of the risk."""

from __future__ import annotations

from typing import TYPE_CHECKING

from sengu.experiments.annual.bounds import NEVER_SEEN, WIDE_RISK_BOUND
from sengu.experiments.annual.distribution import DrawnYears
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import DOWNTIME, LONG_SPLIT_BRAIN_S
from sengu.experiments.results.statistics.coincidence import p_three_or_more
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal


def compute_three_faults_s(year: YearlyTotal) -> float:
    """Return the seconds a year with three or more active faults, if they are independent."""
    return YEAR_S * p_three_or_more(fault.source.p_active for fault in year.faults)


def describe_three_faults(year: YearlyTotal) -> str:
    """Say that three faults at once are left out, if they could matter; otherwise return ""."""
    three_faults_s = compute_three_faults_s(year)
    material_s = max(NEGLIGIBLE[DOWNTIME], ANNUAL_SHARE * year.mean_of(DOWNTIME))
    if year.fallback or three_faults_s < material_s:
        return ""
    return (
        f"Three faults at once ({format_seconds(three_faults_s)} a year) are left out; "
        "--years includes them."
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
