"""The annual estimates of whole years, which come from the tables of a study."""

import warnings
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cached_property

import numpy as np
lazy import pandas as pd

from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
from sengu.experiments.estimate.analysis.fault_costs import FaultCost, measure_fault_costs
from sengu.experiments.estimate.analysis.first_year import describe_first_years
from sengu.experiments.estimate.analysis.model_limits import describe_lasting_rate
from sengu.experiments.estimate.analysis.paired_comparison import (
    PAIRED_BY,
    RANKED,
    Ranking,
    paired_years,
    rank_years,
    subtract_years,
)
from sengu.experiments.estimate.analysis.periods import (
    downtime_column,
    exceedance_probabilities,
    split_by_period,
)
from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.analysis.stages import sum_stages
from sengu.experiments.estimate.analysis.whole_years_slo import check_slo
from sengu.experiments.estimate.annual.estimator import may_need_whole_years
from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.migration.known_errors import MONTHS_LACK_DOWNTIME
from sengu.experiments.results.downtime_breakdown import (
    downtime_by_cause,
    downtime_by_stage,
    read_minutes_by_stage,
)
from sengu.experiments.results.estimates import FEW_YEARS
from sengu.experiments.results.metrics import (
    DOWNTIME,
    ESTIMATED,
    LONG_SPLIT_BRAIN_S,
    REPORTED_COUNTERS,
    SPLIT_BRAIN_RISK,
    Metric,
)
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.models.base.spec.remarks import user_stacklevel
lazy from sengu.experiments.study.stored_years import StoredYears


class WholeYears(AnnualEstimates):
    """The estimates from ``stored`` years; ``fallback`` says why they replace the model."""

    def __init__(
        self,
        stored: StoredYears,
        long_split_brain_s: float = LONG_SPLIT_BRAIN_S,
        fallback: str = "",
    ) -> None:
        self.stored = stored
        self.fallback = fallback
        self._long_s = long_split_brain_s

    @cached_property
    def summaries(self) -> list[DesignSummary]:
        return self.stored.summaries(self._long_s)

    @cached_property
    def runs(self) -> pd.DataFrame:
        """The columns of ``runs`` that comparisons need."""
        metrics = (*RANKED, *ESTIMATED, *REPORTED_COUNTERS)
        columns = dict.fromkeys(metric.column for metric in metrics)
        return self.stored.load_columns("runs", [*PAIRED_BY, *columns])

    @cached_property
    def _by_point(self) -> dict[Point, DesignSummary]:
        return {summary.point: summary for summary in self.summaries}

    @property
    def advice(self) -> str:
        points = self.stored.points
        if self.fallback or any(may_need_whole_years(p.design, p.profile) for p in points):
            return "To simulate more years, use --years."
        return "Without --years, sengu estimates the mean without waiting for rare faults."

    @property
    def has_few_years(self) -> bool:
        return any(summary.runs < FEW_YEARS for summary in self.summaries)

    def estimate(self, point: Point, metric: Metric) -> Interval | None:
        return self._summarise(point, metric.store).estimate(metric.total.number)

    def paired_years(self, points: Sequence[Point], metric: Metric) -> dict[str, Floats] | None:
        if not metric.column:
            return None

        runs = self._read_store_runs(metric) if metric.store else self.runs
        designs = [design for design, _ in points]
        _, profile = points[0]
        selected = runs[runs["design"].isin(designs) & (runs["profile"] == profile)]

        values = paired_years(selected, metric)
        if not values or len(values) != len(points):
            return None
        return values

    def _summarise(self, point: Point, store: str) -> DesignSummary:
        """Return a point's summary; with ``store``, that of the one data store."""
        summary = self._by_point[point]
        if not store:
            return summary
        harm = summary.stores[store]
        return replace(
            summary, numbers=harm.numbers, harm_by_cause=harm.harm_by_cause, paired_excess={}
        )

    def _read_store_runs(self, metric: Metric) -> pd.DataFrame:
        """Return the runs with one data store's harm, summed over its causes."""
        keys = ["design", "profile", "replication"]
        rows = self.stored.load_columns("stores", [*keys, "store", metric.column])
        harms = rows[rows["store"] == metric.store].groupby(keys)[metric.column].sum()
        return self.runs[list(PAIRED_BY)].join(harms, on=keys)

    def _subtract(
        self, metric: Metric, first: Point, second: Point, confidence: float
    ) -> Interval | None:
        first_summary = self._summarise(first, metric.store)
        second_summary = self._summarise(second, metric.store)

        if metric == SPLIT_BRAIN_RISK:
            first_risk = first_summary.numbers[metric.number]
            second_risk = second_summary.numbers[metric.number]
            # Newcombe's interval. It ignores the pairing, which errs towards "not significant".
            difference = difference_of_means(first_risk, second_risk, confidence=confidence)
            return difference if first_risk.events != second_risk.events else None

        values = self.paired_years((first, second), metric)
        if not values:
            return None
        return subtract_years(values, (first_summary, second_summary), metric.total, confidence)

    def rank(
        self, points: Sequence[Point], metric: Metric, confidence: float = 0.95
    ) -> Ranking | None:
        values = self.paired_years(points, metric)
        summaries = [self._by_point[p] for p in points]
        return rank_years(values, summaries, metric, confidence) if values else None

    def check_slo(self, share: float, at_most: float, per: str = "month") -> list[Promise]:
        return check_slo(self.stored, self.summaries, share, at_most, per)

    def sample_downtime(self, point: Point) -> Floats:
        summary = self._by_point[point]
        years_per_run = 1.0 if summary.period == "year" else summary.years / summary.runs
        return np.sort(years_per_run * self._read_values(point, DOWNTIME))

    def mean_with_error(self, point: Point, metric: Metric) -> tuple[float, float]:
        if metric == SPLIT_BRAIN_RISK and (risk := self.estimate(point, metric)):
            return risk.estimate, (risk.estimate * (1 - risk.estimate) / risk.n) ** 0.5

        values = self._read_values(point, metric)
        mean = values.mean() if values.size else np.nan
        error = values.std(ddof=1) / values.size**0.5 if values.size > 1 else 0.0
        return mean, error

    def _read_values(self, point: Point, metric: Metric) -> Floats:
        """Return a point's annual value of a metric in each finished run."""
        design, _ = point
        values = self.paired_years([point], metric) or {}
        return values.get(design, np.zeros(0))

    def split_downtime(self, by: str) -> pd.DataFrame:
        measure = downtime_by_stage if by == "stage" else downtime_by_cause
        return measure(self.stored.directory)

    def estimate_stages(self) -> dict[Point, dict[str, Interval]]:
        return read_minutes_by_stage(self.stored.directory)

    def list_fault_costs(self) -> dict[Point, list[FaultCost]]:
        return measure_fault_costs(self.stored.directory, self.summaries)

    def tabulate_exceedance(self, metric: Metric, more_than: float, period: str) -> pd.DataFrame:
        tables = self.stored.tables
        periods = split_by_period(tables.runs, tables.incidents, period)

        column = metric.column
        if metric == DOWNTIME and downtime_column(periods) != column:
            warnings.warn(MONTHS_LACK_DOWNTIME, stacklevel=user_stacklevel())
            column = downtime_column(periods)

        def widen(point: Point, share: Interval) -> Interval:
            overlaps = self._by_point[point].unseen_overlaps
            return overlaps.widen_share(share, metric) if overlaps else share

        return exceedance_probabilities(periods, column, more_than, period, widen)

    def measure_stuck_shares(self) -> dict[Point, float]:
        stuck_s = sum_stages(self.stored.directory, ["stuck"], by=("design", "profile"))

        shares = {}
        for summary in self.summaries:
            seconds = stuck_s.get(summary.point)
            if seconds:
                minutes_per_year = seconds / 60.0 / summary.years
                shares[summary.point] = minutes_per_year / summary.numbers[DOWNTIME.number].estimate
        return shares

    def describe_years(self) -> Iterable[str]:
        return describe_first_years(self.stored)

    def describe_method(self) -> Iterable[str]:
        if self.fallback:
            yield f"These figures come from whole years, because {self.fallback}."

        for summary in self.summaries:
            overlaps = summary.unseen_overlaps
            if overlaps and (note := describe_lasting_rate(overlaps.lasting.per_year)):
                yield note if len(self.summaries) == 1 else f"{summary.design}: {note}"
                break

        means = (mean for summary in self.summaries for mean in summary.numbers.values())
        if any(mean.allows_for_unseen_overlaps for mean in means):
            yield (
                "These years are too few to show what overlapping faults do; "
                f"the upper bounds allow for that. {self.advice}"
            )
