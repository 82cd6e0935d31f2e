"""Paired comparison: rank designs by their differences under common random numbers.

Year k of two designs has the same faults wherever they share hosts, so the difference is taken year
by year. The interval of the difference is narrower than the two separate intervals suggest, and
allows for a rare outage that only one design has suffered
(``experiments/results/statistics/differences.py``). If the profile states the uncertainty of its
rates, the interval includes that uncertainty; both designs are compared under the same uncertain
rates.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from typing import TYPE_CHECKING, Final

import numpy as np
lazy import pandas as pd

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    COMPARED,
    DOWNTIME,
    Metric,
)
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.differences import (
    allow_for_unseen,
    change_confidence,
    difference_of_designs,
    subtract_paired,
)
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.statistics.unknown_rates import add_rate_uncertainty_to_difference
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.results.summary import DesignSummary

if TYPE_CHECKING:
    from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates

PAIRED_BY: Final = ("design", "profile", "replication", "status", "horizon_s")
"""The columns of ``runs`` that pair the years of two points."""

RANKED: Final = (*COMPARED, CLASS_DOWN)
"""The metrics of `rankings`. Only an early study's ``--decide`` refers to the last one."""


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

    The last three are None in a ranking by the annual model, which has no paired years.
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
    estimates: AnnualEstimates, confidences: Mapping[Metric, float] = frozendict()
) -> list[Ranking]:
    """Rank all designs for each profile and metric.

    ``confidences`` overrides the 0.95 level of the differences. Raises ValueError if no replication
    was finished by all designs.
    """
    profiles = dict.fromkeys(summary.profile for summary in estimates.summaries)

    results = []
    for profile in profiles:
        points = [summary.point for summary in estimates.summaries if summary.profile == profile]
        for metric in RANKED:
            ranking = estimates.rank(points, metric, confidences.get(metric, 0.95))
            if ranking is None:
                raise ValueError(f"no replication under {profile} completed for every design")
            results.append(ranking)
    return results


def paired_years(runs: pd.DataFrame, metric: Metric) -> dict[str, Floats] | None:
    """Return each design's yearly values in the replications that every design finished, or None.

    ``runs`` must belong to one profile. Designs are in the order of their first run.
    """
    designs = list(dict.fromkeys(runs["design"]))
    finished = runs[runs["status"] == "ok"]
    per_year = finished[metric.column] * YEAR_S / finished["horizon_s"]
    finished = finished.assign(value=per_year)

    # A row with a gap is a replication that some design did not finish.
    table = finished.pivot(index="replication", columns="design", values="value").dropna()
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
    means = {}
    for summary in summaries:
        mean = summary.numbers.get(metric.number)
        if mean is None:
            mean = rare_event_mean(values[summary.design])
        means[summary.design] = mean
    return means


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

    # A paired difference that the summary already has takes precedence.
    summary_difference = first.paired_excess.get((metric.number, second.design))
    if summary_difference:
        difference = change_confidence(summary_difference, confidence)

    overlaps = first.overlap_harm(metric), second.overlap_harm(metric)
    difference = allow_for_unseen(difference, mean_pair, (overlaps[0].unseen, overlaps[1].unseen))

    never_differed = difference.p_any_high is not None
    if never_differed:
        return difference

    # Widen the interval by the uncertainty of the failure rates (``unknown``), if it is stated.
    means_by_cause = first.by_cause(metric), second.by_cause(metric)
    if first.unknown is None or second.unknown is None:
        return difference

    uncertainties = first.unknown, second.unknown
    if metric not in (DOWNTIME, CLASS_DOWN):
        # Only the downtime interval allows for undersampled causes (``unmet``).
        uncertainties = replace(first.unknown, unmet=()), replace(second.unknown, unmet=())
    return add_rate_uncertainty_to_difference(difference, means_by_cause, uncertainties, overlaps)


def rank_years(
    values: Mapping[str, Floats],
    summaries: Sequence[DesignSummary],
    metric: Metric,
    confidence: float,
) -> Ranking:
    """Rank designs by their ``values`` from `paired_years`; ties are in alphabetical order.

    The reported means and their intervals come from the summaries. If any of these was estimated
    from single incidents, they also decide the order.
    """
    means = collect_means(values, summaries, metric)
    summary_of = {summary.design: summary for summary in summaries}
    is_from_incidents = any(mean.period == INCIDENT for mean in means.values())

    def mean_of(design: str) -> float:
        return means[design].estimate if is_from_incidents else float(values[design].mean())

    best, *others = sorted(values, key=lambda design: (mean_of(design), design))
    runs = values[best].size

    standings = [Standing(design=best, rank=1, value=means[best], difference=None, p_better=None)]
    for rank, design in enumerate(others, start=2):
        pair = summary_of[design], summary_of[best]
        mean_excess = subtract_years(values, pair, metric, confidence)

        excess_by_year = subtract_paired(values[design], values[best])
        wins_of_best = int((excess_by_year > 0).sum())
        losses_of_best = int((excess_by_year < 0).sum())

        pairing_factor = None
        if not is_from_incidents:
            pairing_factor = _pairing_factor(values[design], values[best])

        standings.append(
            Standing(
                design=design,
                rank=rank,
                value=means[design],
                difference=mean_excess,
                p_better=proportion(wins_of_best, runs),
                pairing_factor=pairing_factor,
                p_worse=proportion(losses_of_best, runs),
            )
        )

    profile = summaries[0].profile
    return Ranking(profile=profile, metric=metric, runs=runs, standings=tuple(standings))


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
            first_best = first.standings[0].design
            second_best = second.standings[0].design
            if _best_beats(first, second_best) and _best_beats(second, first_best):
                sentences.append(
                    f"{metric.title}: {first_best} under {first.profile}, "
                    f"{second_best} under {second.profile}"
                )
    return sentences


def _best_beats(ranking: Ranking, worse: str) -> bool:
    """Return whether the best design of a ranking is significantly better than ``worse``."""
    return any(standing.design == worse and standing.sure for standing in ranking.standings)
