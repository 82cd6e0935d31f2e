"""Paired comparison: designs ranked by their differences in the same years.

Year k of two designs meets the same faults wherever they share hosts (common random numbers). So
the difference is taken year by year. Its interval is shorter than those of the two designs would
tell, by as much as the years have in common, and has room for a rare outage that only one of the
designs has met (``experiments/results/statistics/differences.py``). If the profile says how surely
it knows its rates, that is in the interval, too: the two designs are compared under the same
unknown rates.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from types import MappingProxyType
from typing import TYPE_CHECKING, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.metrics import CLASS_DOWN, COMPARED, DOWNTIME, Metric
from sengu.experiments.results.statistics.compound_poisson import rare_mean
from sengu.experiments.results.statistics.differences import difference_of_designs, gaps
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.results.statistics.unknown_rates import difference_with_unknown_rates
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.results.tables import Tables

Floats = NDArray[np.float64]

RANKED: Final = (*COMPARED, CLASS_DOWN)
"""The metrics of `rankings`. Tables and sentences leave out the last; programs read it."""

NEEDED: Final = (
    *("design", "profile", "replication", "status", "horizon_s"),
    *(metric.column for metric in RANKED),
)
"""The columns of ``runs`` that rankings are made from."""


@dataclass(frozen=True)
class Standing:
    """One design by one metric under one profile.

    Attributes:
        rank: counts from 1.
        value: its mean a year.
        difference: this design's value less the best design's, in the same years, or of two means
            that single incidents have told; None for the best itself, as what follows.
        p_better: the share of years in which the best design did strictly better than this one.
        pairing_factor: how many times smaller the variance of the difference is than with years
            that the two do not share; None also where nothing varies.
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
        """Whether the best design is better than this one beyond the sampling error."""
        return self.difference is not None and self.difference.surely_more


@dataclass(frozen=True)
class Ranking:
    """The designs by one metric under one profile, the best first; ``runs`` pairs of runs."""

    profile: str
    metric: Metric
    runs: int
    standings: tuple[Standing, ...]

    @property
    def period(self) -> str:
        """The word for a run: "year", or "run" if it is shorter or longer."""
        return "run" if self.standings[0].value.period == "run" else "year"


def rankings(
    tables: Tables,
    summaries: Sequence[DesignSummary] = (),
    confidences: Mapping[Metric, float] = MappingProxyType({}),
) -> list[Ranking]:
    """Return the ranking of all designs for each profile and metric.

    A replication counts if every design finished it. With the ``summaries`` of the study, a
    design's own number is theirs, with its interval; the order is that of the paired years.
    ``confidences``: of the differences, where it is not 0.95. Raises ValueError if no replication
    was finished by all.
    """
    found = []
    for profile, of_profile in tables.runs.groupby("profile", sort=False):
        under = [one for one in summaries if one.profile == profile]
        for metric in RANKED:
            ranking = ranking_by(of_profile, under, metric, confidences.get(metric, 0.95))
            if ranking is None:
                raise ValueError(f"no replication under {profile} was finished by every design")
            found.append(ranking)
    return found


def ranking_by(
    runs: pd.DataFrame,
    summaries: Sequence[DesignSummary],
    metric: Metric,
    confidence: float = 0.95,
) -> Ranking | None:
    """One of `rankings`, from the runs and summaries under its profile.

    None if no replication was finished by all.
    """
    values = paired_years(runs, metric)
    if values is None:
        return None
    standings = _standings(values, summaries, metric, confidence)
    years = next(iter(values.values())).size
    return Ranking(str(runs["profile"].iloc[0]), metric, years, standings)


def paired_years(runs: pd.DataFrame, metric: Metric) -> dict[str, Floats] | None:
    """Return each design's yearly values in the years that all have finished, if any.

    ``runs``: under one profile. The designs stand in the order of their first run.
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


def means_of(
    values: Mapping[str, Floats], summaries: Sequence[DesignSummary], metric: Metric
) -> dict[str, Interval]:
    """The mean a year of each design: that of its summary, which also knows the single outages.

    ``values``: as `paired_years` gives them, for what the ``summaries`` (of one profile) lack.
    """
    known = {one.design: one.numbers.get(metric.number) for one in summaries}
    return {design: known.get(design) or rare_mean(found) for design, found in values.items()}


def difference_between(
    runs: pd.DataFrame,
    summaries: Sequence[DesignSummary],
    metric: Metric,
    first: str,
    second: str,
    confidence: float = 0.95,
) -> Interval | None:
    """How much more of a metric ``first`` has than ``second`` a year, as their ranking says it.

    ``runs`` and ``summaries`` are those under one profile. None if there is no year that both have
    finished.
    """
    values = paired_years(runs[runs["design"].isin([first, second])], metric)
    if values is None or len(values) < 2:
        return None
    means = means_of(values, summaries, metric)
    return _difference(values, means, summaries, metric, (first, second), confidence)


def _difference(
    values: Mapping[str, Floats],
    means: Mapping[str, Interval],
    summaries: Sequence[DesignSummary],
    metric: Metric,
    pair: tuple[str, str],
    confidence: float,
) -> Interval:
    """How much more the first design of a pair has than the second."""
    first, second = pair
    both = means[first], means[second]
    found = difference_of_designs(values[first], values[second], both, confidence)
    of_design = {one.design: one for one in summaries}
    more, less = of_design.get(first), of_design.get(second)
    if more is None or less is None or found.p_any_high is not None:
        return found
    parts = more.by_cause(metric.number), less.by_cause(metric.number)
    if more.unknown is None or less.unknown is None or not any(parts):
        return found
    # Only of the downtime is known what a cause may add that the years have hardly met.
    first_unknown, second_unknown = (
        one if metric in (DOWNTIME, CLASS_DOWN) else replace(one, unmet=())
        for one in (more.unknown, less.unknown)
    )
    return difference_with_unknown_rates(found, parts, (first_unknown, second_unknown))


def _standings(
    values: Mapping[str, Floats],
    summaries: Sequence[DesignSummary],
    metric: Metric,
    confidence: float,
) -> tuple[Standing, ...]:
    means = means_of(values, summaries, metric)
    told = {one.design: one.told(metric.number) for one in summaries}
    by_incidents = any(mean.period == INCIDENT for mean in means.values())

    def mean_of(design: str) -> float:
        return means[design].estimate if by_incidents else float(values[design].mean())

    first, *others = sorted(values, key=lambda design: (mean_of(design), design))
    best = values[first]
    standings = [Standing(first, 1, told.get(first) or means[first], None, None)]
    for rank, design in enumerate(others, start=2):
        more = _difference(values, means, summaries, metric, (design, first), confidence)
        apart = gaps(values[design], best)
        better, worse = (proportion(int(one.sum()), len(best)) for one in (apart > 0, apart < 0))
        factor = None if by_incidents else _pairing(values[design], best)
        value = told.get(design) or means[design]
        standings.append(Standing(design, rank, value, more, better, factor, worse))
    return tuple(standings)


def _pairing(values: Floats, best: Floats) -> float | None:
    """Var(A) + Var(B) over Var(A - B); None if years are too few or the difference is constant."""
    if len(values) < 2:
        return None
    paired = float(np.var(values - best, ddof=1))
    apart = float(np.var(values, ddof=1) + np.var(best, ddof=1))
    return apart / paired if paired > 0 else None


def flips(found: Sequence[Ranking]) -> list[str]:
    """Return a sentence for each metric whose best design changes with the profile for sure.

    That is, under each of two profiles its best design is better than the other's beyond the
    sampling error. A difference that either sample leaves open is no flip.
    """
    sentences = []
    for metric in COMPARED:
        of_metric = [one for one in found if one.metric == metric]
        for one, other in combinations(of_metric, 2):
            best, others_best = one.standings[0].design, other.standings[0].design
            if best != others_best and _surely(one, others_best) and _surely(other, best):
                sentences.append(
                    f"{metric.title}: {best} under {one.profile}, "
                    f"{others_best} under {other.profile}"
                )
    return sentences


def _surely(ranking: Ranking, worse: str) -> bool:
    """Whether the best design of a ranking is better than ``worse`` for sure."""
    return any(place.design == worse and place.sure for place in ranking.standings)
