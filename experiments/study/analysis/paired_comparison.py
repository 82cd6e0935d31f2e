"""Paired comparison: rank designs by their differences under common random numbers.

Year k of two designs has the same faults wherever they share hosts, so the difference is taken year
by year. The interval of the difference is narrower than the two separate intervals suggest, and
allows for a rare outage that only one design has suffered
(``experiments/results/statistics/differences.py``). If the profile states the uncertainty of its
rates, the interval includes that uncertainty; both designs are compared under the same uncertain
rates.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.annual.harm import Floats
from sengu.experiments.results.metrics import CLASS_DOWN, COMPARED, DOWNTIME, Metric
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.differences import (
    change_confidence,
    difference_of_designs,
    subtract_paired,
)
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.statistics.unknown_rates import add_rate_uncertainty_to_difference
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates

PAIRED_BY: Final = ("design", "profile", "replication", "status", "horizon_s")
"""The columns of ``runs`` that pair the years of two points."""

RANKED: Final = (*COMPARED, CLASS_DOWN)
"""The metrics of `rankings`. The last one appears only in JSON and data frames."""


@dataclass(frozen=True)
class Standing:
    """The position of one design in a ranking.

    Attributes:
        rank: starts at 1.
        value: the yearly mean.
        difference: the excess over the best design, from paired years or from two means estimated
            from single incidents. This and the following fields are None for the best design.
        p_better: the share of years in which the best design did strictly better than this one.
        pairing_factor: the variance reduction of the difference due to pairing; None if the
            difference is constant.
        p_worse: the share of years in which the best design did strictly worse than this one.
    """

    design: str
    rank: int
    value: Interval
    difference: Interval | None
    p_better: Interval | None
    pairing_factor: float | None = None
    p_worse: Interval | None = None

    @property
    def sure(self) -> bool:
        """Whether the best design is significantly better than this one."""
        return self.difference is not None and self.difference.is_significantly_positive


@dataclass(frozen=True)
class Ranking:
    """The designs ranked by one metric under one profile, best first, over ``runs`` paired runs.

    ``runs`` is 0 for annual estimates.
    """

    profile: str
    metric: Metric
    runs: int
    standings: tuple[Standing, ...]

    @property
    def period(self) -> str:
        """The word for one run: "year" if it lasts a year, otherwise "run"."""
        return "run" if self.standings[0].value.period == "run" else "year"


def rankings(
    estimates: AnnualEstimates, confidences: Mapping[Metric, float] = MappingProxyType({})
) -> list[Ranking]:
    """Rank all designs for each profile and metric.

    ``confidences`` overrides the 0.95 level of the differences. Raises ValueError if no replication
    was finished by all designs.
    """
    results = []
    for profile in dict.fromkeys(summary.profile for summary in estimates.summaries):
        points = [summary.point for summary in estimates.summaries if summary.profile == profile]
        for metric in RANKED:
            if (ranking := estimates.rank(points, metric, confidences.get(metric, 0.95))) is None:
                raise ValueError(f"no replication under {profile} completed for every design")
            results.append(ranking)
    return results


def paired_years(runs: pd.DataFrame, metric: Metric) -> dict[str, Floats] | None:
    """Return each design's yearly values in the replications that every design finished, or None.

    ``runs`` must belong to one profile. Designs are in the order of their first run.
    """
    designs = list(dict.fromkeys(runs["design"]))
    finished = runs[runs["status"] == "ok"]
    values = finished.assign(value=finished[metric.column] * YEAR_S / finished["horizon_s"])
    table = values.pivot(index="replication", columns="design", values="value").dropna()
    if table.empty or len(table.columns) < len(designs):
        return None
    return {
        str(design): table[design].to_numpy(dtype=np.float64) / metric.scale for design in designs
    }


def collect_means(
    values: Mapping[str, Floats], summaries: Sequence[DesignSummary], metric: Metric
) -> dict[str, Interval]:
    """Return each design's annual mean, preferring the interval from its summary.

    ``values``, from `paired_years`, are the fallback for metrics that the ``summaries`` lack.
    """
    summary_means = {summary.design: summary.numbers.get(metric.number) for summary in summaries}
    return {name: mean or rare_event_mean(values[name]) for name, mean in summary_means.items()}


def subtract_years(
    values: Mapping[str, Floats],
    pair: tuple[DesignSummary, DesignSummary],
    metric: Metric,
    confidence: float,
) -> Interval:
    """Return the difference between two designs, first minus second, from `paired_years`."""
    first, second = pair
    means = collect_means(values, pair, metric)
    mean_pair = means[first.design], means[second.design]
    difference = difference_of_designs(
        values[first.design], values[second.design], mean_pair, confidence
    )
    if paired := first.paired_excess.get((metric.number, second.design)):
        difference = change_confidence(paired, confidence)
    if difference.p_any_high is not None:
        return difference
    parts = first.by_cause(metric.number), second.by_cause(metric.number)
    if first.unknown is None or second.unknown is None or not any(parts):
        return difference
    # Only the downtime interval allows for undersampled causes.
    first_unknown, second_unknown = (
        unknown if metric in (DOWNTIME, CLASS_DOWN) else replace(unknown, unmet=())
        for unknown in (first.unknown, second.unknown)
    )
    return add_rate_uncertainty_to_difference(difference, parts, (first_unknown, second_unknown))


def rank_years(
    values: Mapping[str, Floats],
    summaries: Sequence[DesignSummary],
    metric: Metric,
    confidence: float,
) -> Ranking:
    """Rank designs by `paired_years`; their values and intervals come from the summaries."""
    means = collect_means(values, summaries, metric)
    by_design = {summary.design: summary for summary in summaries}
    by_incidents = any(mean.period == INCIDENT for mean in means.values())

    def mean_of(design: str) -> float:
        return means[design].estimate if by_incidents else float(values[design].mean())

    first, *others = sorted(values, key=lambda design: (mean_of(design), design))
    best = values[first]
    standings = [Standing(first, 1, means[first], None, None)]
    for rank, design in enumerate(others, start=2):
        difference = subtract_years(
            values, (by_design[design], by_design[first]), metric, confidence
        )
        differences = subtract_paired(values[design], best)
        better, worse = (
            proportion(int(wins.sum()), len(best)) for wins in (differences > 0, differences < 0)
        )
        factor = None if by_incidents else _pairing_factor(values[design], best)
        standings.append(Standing(design, rank, means[design], difference, better, factor, worse))
    return Ranking(summaries[0].profile, metric, best.size, tuple(standings))


def _pairing_factor(values: Floats, best: Floats) -> float | None:
    """Return (Var A + Var B) / Var(A - B); None for a single year or a constant difference."""
    if len(values) < 2:
        return None
    paired = float(np.var(values - best, ddof=1))
    unpaired = float(np.var(values, ddof=1) + np.var(best, ddof=1))
    return unpaired / paired if paired > 0 else None


def describe_ranking_changes(results: Sequence[Ranking]) -> list[str]:
    """Return a sentence for each metric whose best design changes significantly with the profile.

    The change between two profiles is significant if, under each of them, the best design is
    significantly better than the design that is best under the other.
    """
    sentences = []
    for metric in COMPARED:
        metric_rankings = [ranking for ranking in results if ranking.metric == metric]
        for first, second in combinations(metric_rankings, 2):
            best, others_best = first.standings[0].design, second.standings[0].design
            if _best_beats(first, others_best) and _best_beats(second, best):
                sentences.append(
                    f"{metric.title}: {best} under {first.profile}, "
                    f"{others_best} under {second.profile}"
                )
    return sentences


def _best_beats(ranking: Ranking, worse: str) -> bool:
    """Return whether the best design of a ranking is significantly better than ``worse``."""
    return any(standing.design == worse and standing.sure for standing in ranking.standings)
