"""The table of an average year, with each data store, for every command and the review page."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

lazy from rich.table import Table

from sengu.experiments.display.number_table import (
    ROUGH_NOTE,
    UNDERSAMPLED_NOTE,
    compact_table,
    number_cell,
)
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.estimate_text import write_amount, write_estimate
from sengu.experiments.results.formatting import (
    Formatter,
    format_availability,
    format_percent,
    format_seconds,
)
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    STORE_METRICS,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import MAX_STORES, format_probability, formatter_for
from sengu.experiments.text.estimates.annual_table import format_wide_range
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.results.summary import DesignSummary

_TYPICAL_YEAR: Final = WORST_YEAR._replace(
    number="downtime_min_p50",
    word="typical-year",
    name="downtime in a typical year",
    heading="downtime, median {period}, min",
    meaning="half of the {period}s have more downtime",
)
_PERCENTILES: Final = {_TYPICAL_YEAR: "  in a typical year", WORST_YEAR: "  1 year in 20, over"}

RATE_RANGE: Final = "with uncertain rates"


class YearColumn(NamedTuple):
    """The cells of one design in the annual table.

    Attributes:
        estimates: the text of each row's estimate, with its confidence interval.
        ranges: the text of each range under uncertain rates; empty if there is none.
        by_store: each store's part of a metric; empty for a design with one store.
        risk_label: the label of the split-brain risk, with its threshold.
        total_downtime_s, split_s: the annual downtime and split brain; 0 if unknown.
        written_s: the annual time in which clients write to both masters, if that is known.
    """

    estimates: Mapping[Metric, str]
    ranges: Mapping[Metric, str]
    by_store: Mapping[Metric, Mapping[str, float]]
    risk_label: str
    total_downtime_s: float
    split_s: float
    written_s: float | None

    @property
    def shows_written(self) -> bool:
        """Whether there is enough split brain to say how much of it has writes to both masters."""
        return self.written_s is not None and self.split_s >= LONG_SPLIT_BRAIN_S

    def get_label(self, metric: Metric) -> str:
        """Return the label of a metric's row."""
        if metric in _PERCENTILES:
            return _PERCENTILES[metric]
        return self.risk_label if metric == SPLIT_BRAIN_RISK else metric.name

    def describe_stores(self, metric: Metric) -> str:
        """List the worst stores in a metric: ``orders 41 min, sessions 11 min``."""
        amounts = self.by_store.get(metric, {})
        worst = _select_stores([amounts])
        text = ", ".join(f"{store} {_format_part(metric, amounts[store])}" for store in worst)
        if worst and len(amounts) > len(worst):
            text += f" (the worst of {len(amounts)} stores)"
        return text


def read_year(year: YearlyTotal, long_split_brain_s: float = LONG_SPLIT_BRAIN_S) -> YearColumn:
    """Return the column of an annual estimate; a risk that was never seen has no row."""
    estimates = {metric: _write_mean(year, metric, _formatter_in_unit(metric)) for metric in HARM}
    if (risk := year.risk(long_split_brain_s)).estimate:
        estimates[SPLIT_BRAIN_RISK] = format_probability(risk)
    by_store: dict[Metric, dict[str, float]] = {}
    if len(year.stores) > 1:
        for metric in (SPLIT_BRAIN, WRITES_LOST):
            means = {name: year.interval_of(metric.of_store(name)) for name in year.stores}
            by_store[metric] = _select_known(means)
        risks = {store: year.store_risk(store, long_split_brain_s) for store in year.stores}
        by_store[SPLIT_BRAIN_RISK] = _select_known(risks)
    return YearColumn(
        estimates=estimates,
        ranges={metric: _write_range(year, metric, _formatter_in_unit(metric)) for metric in HARM},
        by_store=by_store,
        risk_label=label_risk(long_split_brain_s),
        total_downtime_s=_read_seconds(year, DOWNTIME),
        split_s=_read_seconds(year, SPLIT_BRAIN),
        written_s=year.mean_of(BOTH_WRITTEN),
    )


def read_summary(summary: DesignSummary, *, has_stores: bool = True) -> YearColumn:
    """Return the column of a design in a study; without a data store, only its downtime."""
    estimates = {metric: _write_mean(summary, metric, metric.format) for metric in HARM}
    estimates[SPLIT_BRAIN_RISK] = format_probability(summary.estimate(SPLIT_BRAIN_RISK))
    if not has_stores:
        estimates = {DOWNTIME: estimates[DOWNTIME]}
    written = summary.estimate(BOTH_WRITTEN)
    return YearColumn(
        estimates=estimates | _read_percentiles(summary),
        ranges={metric: _write_range(summary, metric, metric.format) for metric in HARM},
        by_store={metric: _read_stores(summary, metric) for metric in STORE_METRICS},
        risk_label=label_risk(summary.long_split_brain_s, summary.period_length),
        total_downtime_s=_read_seconds(summary, DOWNTIME),
        split_s=_read_seconds(summary, SPLIT_BRAIN),
        written_s=None if written is None else written.estimate,
    )


def _write_mean(result: YearlyTotal | DesignSummary, metric: Metric, number: Formatter) -> str:
    mean = result.estimate(metric)
    if mean is None:
        return "-"
    return write_estimate(mean, number).join()


def _write_range(result: YearlyTotal | DesignSummary, metric: Metric, number: Formatter) -> str:
    return format_wide_range(result.rate_range(metric), number)


def _formatter_in_unit(metric: Metric) -> Formatter:
    return lambda value: formatter_for(metric)(metric.scale * value)


def _read_seconds(result: YearlyTotal | DesignSummary, metric: Metric) -> float:
    """Return the mean of a time; 0 if it is unknown."""
    mean = result.estimate(metric)
    return 0.0 if mean is None or mean.needed or mean.is_dwarfed else metric.scale * mean.estimate


def _read_stores(summary: DesignSummary, metric: Metric) -> dict[str, float]:
    if len(summary.stores) < 2:
        return {}
    parts = {store: harm.numbers.get(metric.number) for store, harm in summary.stores.items()}
    return _select_known(parts)


def _select_known(parts: Mapping[str, Interval | None]) -> dict[str, float]:
    """Return the mean of each store that has one."""
    return {
        store: part.estimate
        for store, part in parts.items()
        if part and not part.needed and not part.is_dwarfed
    }


def _read_percentiles(summary: DesignSummary) -> dict[Metric, str]:
    years = {metric: summary.estimate(metric) for metric in _PERCENTILES}
    if any(year is None or year.high is None or year.period == "run" for year in years.values()):
        return {}
    return {metric: number_cell(year, number=metric.format) for metric, year in years.items()}


def label_risk(longer_than_s: float, period: str = "a year", *, over: str = "over") -> str:
    """Return the label of the split-brain risk; ``over`` precedes the threshold."""
    within = "" if period == "a year" else f", in {period}"
    return f"split-brain risk ({over} {longer_than_s:,.10g} s{within})"


def year_table(profile_name: str, designs: Mapping[str, YearColumn]) -> Table:
    """Return the table for a terminal; several designs have a column each."""
    first, *others = designs.values()
    if others:
        heads = [f"An average year under {profile_name}", *designs]
        return compact_table(heads, *_compare_rows([first, *others]), text_columns=None)
    return compact_table(*list_year_rows(profile_name, first), text_columns=None)


def describe_intervals(summaries: Sequence[DesignSummary]) -> str:
    """Return the legend of what the table's headings do not explain; it may be empty."""
    sentences = ["In brackets: 95 % CI."] if len(summaries) > 1 else []
    means = [mean for summary in summaries for metric in HARM if (mean := summary.estimate(metric))]
    if any(mean.is_rough and not mean.lacks_rare_cause for mean in means):
        sentences.append(ROUGH_NOTE)
    if any(mean.is_dwarfed for mean in means):
        sentences.append(UNDERSAMPLED_NOTE)
    return " ".join(sentences)


def list_year_rows(profile_name: str, column: YearColumn) -> list[list[str]]:
    """Return the headings and rows of one design. A row of one cell details the row above it."""
    rows = [[f"An average year under {profile_name}", "estimate (95 % CI)", RATE_RANGE]]
    label = column.get_label(DOWNTIME)
    if column.total_downtime_s:
        label += f" ({format_availability(1 - column.total_downtime_s / YEAR_S)} available)"
    rows.append([label, column.estimates[DOWNTIME], column.ranges[DOWNTIME]])
    for metric in (*_PERCENTILES, *STORE_METRICS):
        if metric not in column.estimates:
            continue
        rows.append(
            [column.get_label(metric), column.estimates[metric], column.ranges.get(metric, "")]
        )
        details = [column.describe_stores(metric)]
        if metric == SPLIT_BRAIN and column.shows_written:
            written = format_seconds(column.written_s or 0.0)
            details.append(f"clients write to both masters for {written}")
        if any(details):
            rows.append([f"  {'; '.join(filter(None, details))}"])
    return rows if any(column.ranges.values()) else [row[:2] for row in rows]


def _compare_rows(designs: Sequence[YearColumn]) -> Iterator[list[str]]:
    first = designs[0]
    yield [first.get_label(DOWNTIME), *(design.estimates[DOWNTIME] for design in designs)]
    if any(design.ranges[DOWNTIME] for design in designs):
        yield [f"  {RATE_RANGE}", *(design.ranges[DOWNTIME] or "-" for design in designs)]
    for metric in (*_PERCENTILES, *STORE_METRICS):
        if any(metric not in design.estimates for design in designs):
            continue
        yield [first.get_label(metric), *(design.estimates[metric] for design in designs)]
        amounts = [design.by_store.get(metric, {}) for design in designs]
        for store in _select_stores(amounts):
            yield [f"  {store}", *(_format_part(metric, own.get(store)) for own in amounts)]
        if metric == SPLIT_BRAIN and any(design.shows_written for design in designs):
            times = (_format_part(metric, design.written_s) for design in designs)
            yield ["  with writes to both", *times]


def _select_stores(designs: Sequence[Mapping[str, float]]) -> list[str]:
    """Return the worst stores, by their largest amount in any design; none if all are unharmed."""
    largest = {
        store: max(each.get(store, 0.0) for each in designs) for own in designs for store in own
    }
    if not any(largest.values()):
        return []
    return sorted(largest, key=lambda store: -largest[store])[:MAX_STORES]


def _format_part(metric: Metric, amount: float | None) -> str:
    if amount is None:
        return "-"
    if metric == SPLIT_BRAIN_RISK:
        return write_amount(amount, format_percent)
    return write_amount(amount, formatter_for(metric))
