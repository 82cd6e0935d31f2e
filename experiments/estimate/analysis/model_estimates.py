"""The annual estimates of the model, which come from simulated incidents and drawn years."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from operator import itemgetter
from typing import Final

import numpy as np
lazy import pandas as pd

from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
from sengu.experiments.estimate.analysis.annual_slo import estimate_slo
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
from sengu.experiments.estimate.analysis.paired_comparison import Ranking, Standing
from sengu.experiments.estimate.analysis.periods import CHANCE_COLUMNS, PERIODS
from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import MEASURED, Floats
from sengu.experiments.estimate.annual.summary import minutes_by_stage, summarise_year
from sengu.experiments.results.downtime_breakdown import tabulate_parts
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN_RISK,
    STUCK,
    Metric,
)
from sengu.experiments.results.statistics.differences import change_confidence
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.sim.clock import YEAR_S

_QUANTILES: Final = 1000
"""The number of evenly spaced quantiles that stand for the drawn years in a plot."""

_MAX_PERIODS: Final = 1_000_000
"""Heuristic: weeks and days are drawn from fewer years, to limit the memory."""


class ModelEstimates(AnnualEstimates):
    """The annual model's estimates for each point, computed when they are needed.

    `AnnualEstimates` documents the methods.

    Args:
        totals: the model's estimate of each point.
        long_split_brain_s: the duration above which a split brain counts in the risk.
        versions: the versions of sengu that stored the model's tables.
        values: the values of each point of a sweep, by its name.
    """

    def __init__(
        self,
        totals: Mapping[Point, YearlyTotal],
        long_split_brain_s: float,
        versions: Sequence[str] = (),
        values: Mapping[str, Mapping[str, str]] | None = None,
    ) -> None:
        self.totals = totals
        self.versions = versions
        self._values = values or {}
        self._long_split_brain_s = long_split_brain_s

    @cached_property
    def summaries(self) -> list[DesignSummary]:
        summaries: list[DesignSummary] = []
        for (design, profile), year in self.totals.items():
            summary = summarise_year(design, profile, year, self._long_split_brain_s)
            summaries.append(replace(summary, swept_values=self._values.get(design, {})))
        return summaries

    def estimate(self, point: Point, metric: Metric) -> Interval | None:
        return self.totals[point].estimate(metric, self._long_split_brain_s)

    def _mean(self, point: Point, metric: Metric) -> Interval:
        return self.totals[point].interval_of(metric).scaled(1 / metric.scale)

    def _subtract(
        self, metric: Metric, first: Point, second: Point, confidence: float
    ) -> Interval | None:
        excess = self._estimate_excess(metric, self.totals[first], self.totals[second])
        if excess is None:
            return None

        # ``p_any_high`` marks two points that never differed, apart from rounding errors.
        low = excess.low or 0.0
        high = excess.high or 0.0
        is_zero = low > -1e-9 and high < 1e-9
        p_any_high = 1.0 if is_zero else None

        excess = replace(excess.scaled(1 / metric.scale), p_any_high=p_any_high)
        return change_confidence(excess, confidence)

    def _estimate_excess(
        self, metric: Metric, first: YearlyTotal, second: YearlyTotal
    ) -> Interval | None:
        """Return ``first`` minus ``second``, in the unit of the metric's column."""
        if metric == SPLIT_BRAIN_RISK:
            return second.risk_reduction(first, self._long_split_brain_s)
        if metric.total == SPLIT_BRAIN_RISK:
            return second.store_risk_reduction(metric.store, first, self._long_split_brain_s)
        if metric.harm:
            return second.reduction(metric, first)
        return None

    def rank(self, points: Sequence[Point], metric: Metric, confidence: float = 0.95) -> Ranking:
        means = {point: self._mean(point, metric) for point in points}
        best, *others = sorted(points, key=lambda point: means[point].estimate)
        best_design, profile = best

        standings = [
            Standing(design=best_design, rank=1, value=means[best], difference=None, p_better=None)
        ]
        for rank, point in enumerate(others, start=2):
            design, _ = point
            excess = self.difference(metric, point, best, confidence)
            standing = Standing(
                design=design, rank=rank, value=means[point], difference=excess, p_better=None
            )
            standings.append(standing)
        return Ranking(profile=profile, metric=metric, runs=0, standings=tuple(standings))

    def check_slo(self, share: float, at_most: float, per: str = "month") -> list[Promise]:
        return [
            estimate_slo(point, year, share, at_most, per) for point, year in self.totals.items()
        ]

    def sample_downtime(self, point: Point) -> Floats:
        years = self.totals[point].distribution
        assert years is not None
        # At these levels, the sample has the same percentiles as all drawn years. The last level
        # stops short of the single worst year.
        ranks = np.arange(1.0, _QUANTILES + 1).clip(max=_QUANTILES - 0.5)
        sample = np.quantile(years.totals(), ranks / _QUANTILES, method="inverted_cdf")
        return sample / DOWNTIME.scale

    def mean_with_error(self, point: Point, metric: Metric) -> tuple[float, float]:
        if metric == SPLIT_BRAIN_RISK:
            return self.totals[point].risk_with_error(self._long_split_brain_s)
        estimate = self.totals[point].estimate_of(metric)
        return estimate.value / metric.scale, np.sqrt(estimate.variance) / metric.scale

    def split_downtime(self, by: str) -> pd.DataFrame:
        if by == "stage":
            return tabulate_parts(self.estimate_stages(), by)
        return tabulate_parts({each.point: each.by_cause(DOWNTIME) for each in self.summaries}, by)

    def estimate_stages(self) -> dict[Point, dict[str, Interval]]:
        return {point: minutes_by_stage(year) for point, year in self.totals.items()}

    def list_fault_costs(self) -> dict[Point, list[FaultCost]]:
        return {point: list_fault_costs(year) for point, year in self.totals.items()}

    def tabulate_exceedance(self, metric: Metric, more_than: float, period: str) -> pd.DataFrame:
        per_year = round(YEAR_S / PERIODS[period])
        select_harm = itemgetter((slice(None), MEASURED.index(metric.harm)))  # harms[:, index]

        rows = []
        for point, year in self.totals.items():
            assert isinstance(year.distribution, DrawnYears)
            drawn = year.distribution.shorten(_MAX_PERIODS // per_year)
            chance = drawn.exceedance(more_than, per_year, select_harm)
            periods = drawn.lives.years * per_year
            seen = round(chance.estimate * periods)
            rows.append((*point, chance.estimate, chance.low, chance.high, seen, periods))
        return pd.DataFrame(rows, columns=[*CHANCE_COLUMNS])

    def measure_stuck_shares(self) -> dict[Point, float]:
        shares = {}
        for point, year in self.totals.items():
            downtime_s = year.mean_of(DOWNTIME)
            if downtime_s:
                shares[point] = year.mean_of(STUCK) / downtime_s
        return shares

    def describe_years(self) -> Iterator[str]:
        for point, year in self.totals.items():
            text = f"{describe_first_year(year)} {describe_escalation(year)}".strip()
            if text:
                yield self._add_name(point, text)

    def _add_name(self, point: Point, text: str) -> str:
        """Begin a sentence with the name of its point, if there are several."""
        if len(self.totals) == 1:
            return text
        design, profile = point
        has_profiles = any(other != profile for _, other in self.totals)
        name = f"{design} under {profile}" if has_profiles else design
        return f"{name}: {text[0].lower()}{text[1:]}"

    def _describe_worst(
        self, describe: Callable[[YearlyTotal], str], measure: Callable[[YearlyTotal], float]
    ) -> Iterator[str]:
        """Yield at most one note for all points: that of the point with the largest measure.

        ``describe`` returns a point's note, or "". The point is named unless all notes are equal.
        """
        notes = {point: describe(year) for point, year in self.totals.items()}
        points_with_note = [point for point, note in notes.items() if note]
        if not points_with_note:
            return

        worst = max(points_with_note, key=lambda point: measure(self.totals[point]))
        if len(set(notes.values())) == 1:
            yield notes[worst]
        else:
            yield self._add_name(worst, notes[worst])

    def describe_method(self) -> Iterator[str]:
        yield from self._describe_data_losses()
        yield from self._describe_worst(describe_lasting_outages, lambda year: year.in_trouble_s)
        yield from self._describe_worst(
            partial(describe_wide_risk, longer_than_s=self._long_split_brain_s),
            measure=lambda year: year.risk(self._long_split_brain_s).high or 0.0,
        )

    def _describe_data_losses(self) -> Iterator[str]:
        """Yield each distinct note on data loss; it names its designs unless it concerns all."""
        points_by_note: dict[str, list[Point]] = {}
        for point, year in self.totals.items():
            note = describe_data_loss(year)
            if note:
                points_by_note.setdefault(note, []).append(point)

        for note, points in points_by_note.items():
            if len(points) == len(self.totals):
                yield note
            else:
                designs = list(dict.fromkeys(design for design, _ in points))
                yield describe_data_loss(self.totals[points[0]], designs)
