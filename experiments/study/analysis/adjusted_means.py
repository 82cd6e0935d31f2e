"""Annual means of a stored study, as simulated and adjusted by control variates.

The means are computed for each design, and for its paired difference from the first design under
the same profile. Designs that share hosts share most random draws, so the differences already vary
little; the adjustment also covers the draws that only one design made.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.annual.harm import Floats
from sengu.experiments.results.metrics import ADJUSTED, Metric
from sengu.experiments.results.parquet import iter_batches, read_columns, read_row_ranges
from sengu.experiments.results.statistics.control_variates import adjusted
from sengu.experiments.results.statistics.differences import (
    difference,
    difference_of_designs,
    subtract_paired,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import DesignSummary, summarise_stored
from sengu.experiments.study.analysis.paired_comparison import PAIRED_BY, collect_means
from sengu.experiments.study.errors import StudyRefused
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

_ROUNDING: Final = 1e-12
"""Residuals below this share of the values are rounding errors."""


@dataclass(frozen=True)
class AdjustedMean:
    """The annual mean of one design, or of its paired difference from another.

    Attributes:
        against: the design that is subtracted, if any.
        plain: the unadjusted mean, with the same interval as in summaries and rankings.
        adjusted: the adjusted mean, or ``plain`` if adjusting does not reduce the variance.
        factor: the variance reduction factor; infinite if the variates explain all variance, and
            None if there is no variance.
    """

    design: str
    profile: str
    against: str
    metric: Metric
    plain: Interval
    adjusted: Interval
    factor: float | None


@dataclass(frozen=True)
class _Years:
    """The successful years of one point: values and means by metric, and variates by name."""

    replications: NDArray[np.int64]
    values: dict[Metric, Floats]
    controls: dict[str, Floats]
    means: dict[Metric, Interval]


def adjusted_means(directory: Path, metrics: Sequence[Metric] = ADJUSTED) -> list[AdjustedMean]:
    """Return the adjusted means of the complete study in ``directory``, in point order.

    Metrics that are always 0 for a point are omitted. Raises StudyRefused for a study from an
    earlier version that has no control variates.
    """
    if not (directory / "controls.parquet").is_file():
        raise StudyRefused(
            f"{directory} has no control variates (there is no controls.parquet); run the "
            "study again"
        )
    runs = read_columns(directory, "runs", [*PAIRED_BY, *(metric.column for metric in metrics)])
    row_ranges = read_row_ranges(directory, "controls")
    summaries = summarise_stored(directory)
    means: list[AdjustedMean] = []
    for profile, profile_runs in runs.groupby("profile", sort=False):
        first: tuple[str, _Years] | None = None
        for design, point_runs in profile_runs.groupby("design", sort=False):
            point = (str(design), str(profile))
            row_range = row_ranges.get(point)
            control_batches = (
                iter_batches(directory, "controls", ("replication", "control", "value"), *row_range)
                if row_range is not None
                else ()
            )
            point_summaries = [summary for summary in summaries if summary.point == point]
            years = _read_years(
                point_runs[point_runs["status"] == "ok"], control_batches, point_summaries, metrics
            )
            controls = list(years.controls.values())
            means += _adjust_means(*point, "", years.values, years.means, controls)
            if first is None:
                first = (point[0], years)
            else:
                means += _adjust_differences(point, years, *first)
    return means


def _read_years(
    runs: pd.DataFrame,
    control_batches: Iterable[Any],
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> _Years:
    replications = runs["replication"].to_numpy(dtype=np.int64)
    per_year = YEAR_S / runs["horizon_s"].to_numpy(dtype=np.float64)
    values = {
        metric: runs[metric.column].to_numpy(dtype=np.float64) * per_year / metric.scale
        for metric in metrics
    }
    controls: dict[str, Floats] = {}
    for batch in control_batches:
        rows = batch.to_pandas()
        numbers = rows["replication"].to_numpy(dtype=np.int64)
        # Replications are sorted. Variates of failed runs are dropped.
        position = np.minimum(np.searchsorted(replications, numbers), max(replications.size - 1, 0))
        rows = rows.assign(place=position)[np.isin(numbers, replications)]
        for name, control_rows in rows.groupby("control", sort=False):
            column = controls.setdefault(str(name), np.zeros(replications.size))
            column[control_rows["place"]] = control_rows["value"]
    means = {
        metric: collect_means({summary.design: values[metric]}, summaries, metric)[summary.design]
        for metric in metrics
        for summary in summaries
        if summary.runs
    }
    return _Years(replications, values, dict(sorted(controls.items())), means)


def _adjust_differences(
    point: tuple[str, str], years: _Years, against: str, others: _Years
) -> list[AdjustedMean]:
    """Return the mean differences between two designs, over the years that both finished."""
    shared, own_rows, other_rows = np.intersect1d(
        years.replications, others.replications, assume_unique=True, return_indices=True
    )
    if not shared.size:
        return []
    values, means = {}, {}
    for metric, own_values in years.values.items():
        minuend, subtrahend = own_values[own_rows], others.values[metric][other_rows]
        mean_pair = years.means[metric], others.means[metric]
        values[metric] = subtract_paired(minuend, subtrahend)
        means[metric] = difference_of_designs(minuend, subtrahend, mean_pair)
    # Use both designs' variates: even a shared draw can affect them differently.
    controls = [column[own_rows] for column in years.controls.values()]
    controls += [column[other_rows] for column in others.controls.values()]
    return _adjust_means(*point, against, values, means, controls)


def _adjust_means(
    design: str,
    profile: str,
    against: str,
    values: dict[Metric, Floats],
    means: dict[Metric, Interval],
    controls: Sequence[Floats],
) -> list[AdjustedMean]:
    results = []
    for metric, sample in values.items():
        if not sample.any():
            continue
        matrix = np.column_stack(controls) if controls else np.zeros((sample.size, 0))
        residuals = adjusted(sample, matrix)
        plain_variance, adjusted_variance = float(sample.var()), float(residuals.var())
        if adjusted_variance <= (_ROUNDING * np.abs(sample).max()) ** 2:
            adjusted_variance = 0.0
        plain = improved = means[metric]
        if adjusted_variance < plain_variance:
            events = int(np.count_nonzero(sample))
            improved = (difference if against else mean)(residuals, events=events)
            improved = _limit_width(improved, plain)
        else:
            # The weights were overfitted to a few extreme years.
            adjusted_variance = plain_variance
        factor = _variance_ratio(plain_variance, adjusted_variance)
        results.append(AdjustedMean(design, profile, against, metric, plain, improved, factor))
    return results


def _limit_width(improved: Interval, plain: Interval) -> Interval:
    """Limit an adjusted interval's half-widths to those of the plain interval."""
    centre, low, high = improved.estimate, improved.low, improved.high
    if plain.low is not None and low is not None:
        low = max(low, centre - (plain.estimate - plain.low))
    if plain.high is not None and high is not None:
        high = min(high, centre + (plain.high - plain.estimate))
    return replace(improved, low=low, high=high)


def _variance_ratio(plain_variance: float, adjusted_variance: float) -> float | None:
    if adjusted_variance > 0:
        return plain_variance / adjusted_variance
    return math.inf if plain_variance > 0 else None
