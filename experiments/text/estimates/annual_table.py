"""The annual estimate as text: its figures, the table of faults, and rows for JSON."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

lazy from rich.table import Table

from sengu.experiments.display.number_table import number_table
from sengu.experiments.estimate.analysis.fault_costs import FaultCost, list_fault_costs
from sengu.experiments.estimate.analysis.first_year import (
    describe_data_loss,
    describe_escalation,
    describe_first_year,
)
from sengu.experiments.estimate.analysis.model_limits import (
    describe_lasting_outages,
    describe_wide_risk,
)
from sengu.experiments.estimate.annual.amounts import write_mean
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import (
    Formatter,
    format_rate,
    format_seconds,
)
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.schema import AFTERMATH
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import formatter_for, is_informative
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS

_MAX_ROWS: Final = 8
"""Heuristic: the table lists this many faults, and the others in one row."""


def format_estimate(year: YearlyTotal, metric: Metric, separator: str = " ") -> str:
    """Format the mean of a harm with its confidence interval: ``2.6 min (2.4 to 2.8 min)``."""
    return write_mean(year, metric).join(separator)


def format_rate_range(year: YearlyTotal, metric: Metric) -> str:
    """Format the range that allows for uncertain failure rates; empty if there is none."""
    return format_wide_range(year.rate_range_of(metric), formatter_for(metric))


def format_wide_range(interval: Interval | None, number: Formatter) -> str:
    """Format the bounds of an interval, or only the upper one if they are very far apart."""
    if interval is None or interval.high is None or not interval.estimate:
        return ""
    if interval.lacks_rare_cause:
        return ""
    if interval.is_dwarfed or not is_informative(interval.low, interval.high):
        return f"up to {number(interval.high)}"
    return interval.ci(number, brief=True)


def describe_method(year: YearlyTotal) -> str:
    """Return a sentence on the period and the sample of an estimate."""
    period = f"Means over {SERVICE_LIFE_YEARS} years of service"
    if year.fallback:
        return f"{period}, from {year.sample_size:,} whole years, because {year.fallback}."
    return f"{period}, from {year.sample_size:,} simulated incidents."


def describe_spread(year: YearlyTotal) -> str:
    """Describe the downtime of a typical and of a bad year."""
    if year.distribution is None or not year.in_trouble_s:
        return ""
    median_s, bad_s = (year.distribution.quantile_s(p) for p in (0.5, 0.95))
    text = f"A typical year has {f'{format_seconds(median_s)} of' if median_s else 'no'} downtime"
    is_worse = format_seconds(bad_s) != format_seconds(median_s)
    return f"{text}, 1 year in 20 over {format_seconds(bad_s)}." if is_worse else f"{text}."


def describe_harm_without_fault(year: YearlyTotal) -> str:
    """State the notable harm that follows no fault, since no finding can have a trial of it."""
    faultless = year.restrict_to([each for each in year.faults if each.source.cause == AFTERMATH])
    shares = []
    for metric in HARM:
        amount = faultless.mean_of(metric)
        if amount and amount >= ANNUAL_SHARE * year.mean_of(metric):
            shares.append(f"{amount / year.mean_of(metric) * 100:.0f} % of the {metric.name}")

    if not shares:
        return ""
    return f"No recent fault explains {join_words(shares)}, so the findings omit that part."


def remark_on_year(year: YearlyTotal, *, brief: bool = False) -> Iterator[str]:
    """Yield a paragraph on the spread, the method and the caveats.

    ``brief`` gives only the caveats, for a table that shows a loss of all data itself.
    """
    details = (describe_spread, describe_method, describe_first_year, describe_data_loss)
    caveats = (
        describe_harm_without_fault,
        describe_escalation,
        describe_lasting_outages,
        describe_wide_risk,
    )
    topics = caveats if brief else (*details, *caveats)
    if remarks := [*filter(None, (describe(year) for describe in topics))]:
        yield " ".join(remarks)


def bound_columns(year: YearlyTotal, metric: Metric, column: str) -> dict[str, float]:
    """Return the confidence interval of a mean, and its range under uncertain rates, by column."""
    sampled = year.interval_of(metric)
    ranged = year.rate_range_of(metric) or sampled
    bounds = {"low": sampled.low, "high": sampled.high}
    bounds |= {"rates_low": ranged.low, "rates_high": ranged.high}
    return {f"{column}_{end}": round(bound or 0.0, 4) for end, bound in bounds.items()}


def yearly_table(year: YearlyTotal, title: str) -> Table:
    """Return `fault_table` for an estimate."""
    totals = {metric: year.mean_of(metric) for metric in HARM}
    return fault_table(list_fault_costs(year), totals, title)


def fault_table(costs: Sequence[FaultCost], totals: Mapping[Metric, float], title: str) -> Table:
    """Return a table of the most harmful faults, the others in one row, and the ``totals``.

    The totals are seconds or counts a year.
    """
    shown = list(filter(_is_harmful, costs))[:_MAX_ROWS]
    others = [cost for cost in costs if cost not in shown]

    heads = ("frequency", "downtime each", "downtime a year", "split brain", "lost writes")
    table = number_table(title, heads)
    for cost in shown:
        means = _sum_harms([cost])
        rate = cost.times_per_year
        each = format_seconds(means[DOWNTIME] / rate) if means[DOWNTIME] and rate else "-"
        table.add_row(cost.name, format_rate(rate), each, *_cells(means))
    if others:
        table.add_row(f"{len(others)} others", "", "", *_cells(_sum_harms(others)))
    table.add_section()
    table.add_row("all", "", "", *_cells(totals))
    return table


def _is_harmful(cost: FaultCost) -> bool:
    means = _sum_harms([cost])
    return means[DOWNTIME] + means[SPLIT_BRAIN] >= 3 or means[WRITES_LOST] >= 1


def _sum_harms(costs: Sequence[FaultCost]) -> dict[Metric, float]:
    return {
        metric: metric.scale * sum(cost.harms[metric].estimate for cost in costs) for metric in HARM
    }


def _cells(means: Mapping[Metric, float]) -> Iterator[str]:
    return (formatter_for(metric)(means[metric]) for metric in HARM)
