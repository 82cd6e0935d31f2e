"""Annual means of a stored study, as simulated and adjusted by control variates.

A control variate is a random quantity of a simulated year whose expectation is known. Removing its
effect from a metric leaves the expected value unchanged, and reduces the variance.

The means are computed for each point (a design under a profile), and for its paired difference from
the first design under the same profile. Designs that share hosts share most random draws, so the
differences already vary little; the adjustment also covers the draws that only one design made.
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
from sengu.experiments.results.summary import DesignSummary, Point, summarise_stored
from sengu.experiments.study.analysis.paired_comparison import PAIRED_BY, collect_means
from sengu.experiments.study.errors import StudyRefused
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

_ROUNDING: Final = 1e-12
"""Residuals below this share of the values are rounding errors."""

_CONTROL_COLUMNS: Final = ("replication", "control", "value")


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
    """The successful years of one point. Each array has one entry per year.

    Attributes:
        replications: the number of each year, in ascending order.
        values: each metric's value in each year, in the metric's unit.
        controls: the control variates, by name.
        means: each metric's unadjusted mean.
    """

    design: str
    profile: str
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

    metric_columns = [metric.column for metric in metrics]
    runs = read_columns(directory, "runs", [*PAIRED_BY, *metric_columns])
    row_ranges = read_row_ranges(directory, "controls")
    summaries = summarise_stored(directory)

    results: list[AdjustedMean] = []
    for profile, profile_runs in runs.groupby("profile", sort=False):
        baseline: _Years | None = None
        for design, point_runs in profile_runs.groupby("design", sort=False):
            point = (str(design), str(profile))
            batches: Iterable[Any] = ()
            if point in row_ranges:
                batches = iter_batches(directory, "controls", _CONTROL_COLUMNS, *row_ranges[point])

            finished_runs = point_runs[point_runs["status"] == "ok"]
            point_summaries = [summary for summary in summaries if summary.point == point]
            years = _read_years(point, finished_runs, batches, point_summaries, metrics)

            results += _adjust_means(
                design=years.design,
                profile=years.profile,
                against="",
                values=years.values,
                means=years.means,
                controls=list(years.controls.values()),
            )
            if baseline is None:
                baseline = years
            else:
                results += _adjust_differences(years, baseline)
    return results


def _read_years(
    point: Point,
    runs: pd.DataFrame,
    control_batches: Iterable[Any],
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> _Years:
    """Collect the values, variates and means of one point's successful runs."""
    design, profile = point
    replications = runs["replication"].to_numpy(dtype=np.int64)
    runs_per_year = YEAR_S / runs["horizon_s"].to_numpy(dtype=np.float64)
    values = {
        metric: runs[metric.column].to_numpy(dtype=np.float64) * runs_per_year / metric.scale
        for metric in metrics
    }
    controls = _read_controls(control_batches, replications)

    means = {}
    for metric in metrics:
        for summary in summaries:
            if summary.runs:
                mean_by_design = collect_means({design: values[metric]}, summaries, metric)
                means[metric] = mean_by_design[design]

    return _Years(
        design=design,
        profile=profile,
        replications=replications,
        values=values,
        controls=controls,
        means=means,
    )


def _read_controls(batches: Iterable[Any], replications: NDArray[np.int64]) -> dict[str, Floats]:
    """Return each variate's value in each of the sorted ``replications``; 0 if none is stored."""
    last_position = max(replications.size - 1, 0)
    controls: dict[str, Floats] = {}
    for batch in batches:
        rows = batch.to_pandas()
        row_replications = rows["replication"].to_numpy(dtype=np.int64)
        positions = np.minimum(np.searchsorted(replications, row_replications), last_position)

        # The variates of failed runs are dropped.
        is_finished = np.isin(row_replications, replications)
        rows = rows.assign(position=positions)[is_finished]

        for name, control_rows in rows.groupby("control", sort=False):
            column = controls.setdefault(str(name), np.zeros(replications.size))
            column[control_rows["position"]] = control_rows["value"]
    return dict(sorted(controls.items()))


def _adjust_differences(years: _Years, baseline: _Years) -> list[AdjustedMean]:
    """Return the means of a design minus the baseline, over the years that both finished."""
    shared, rows, baseline_rows = np.intersect1d(
        years.replications, baseline.replications, assume_unique=True, return_indices=True
    )
    if not shared.size:
        return []

    differences = {}
    mean_differences = {}
    for metric in years.values:
        values = years.values[metric][rows]
        baseline_values = baseline.values[metric][baseline_rows]
        mean_pair = years.means[metric], baseline.means[metric]
        differences[metric] = subtract_paired(values, baseline_values)
        mean_differences[metric] = difference_of_designs(values, baseline_values, mean_pair)

    # Use both designs' variates: even a shared draw can affect them differently.
    controls = [column[rows] for column in years.controls.values()]
    controls += [column[baseline_rows] for column in baseline.controls.values()]

    return _adjust_means(
        design=years.design,
        profile=years.profile,
        against=baseline.design,
        values=differences,
        means=mean_differences,
        controls=controls,
    )


def _adjust_means(
    design: str,
    profile: str,
    against: str,
    values: dict[Metric, Floats],
    means: dict[Metric, Interval],
    controls: Sequence[Floats],
) -> list[AdjustedMean]:
    """Adjust each metric that is not always 0. With ``against``, the values are differences."""
    estimate_mean = difference if against else mean

    results = []
    for metric, sample in values.items():
        if not sample.any():
            continue

        matrix = np.column_stack(controls) if controls else np.zeros((sample.size, 0))
        adjusted_sample = adjusted(sample, matrix)

        plain_variance = float(sample.var())
        adjusted_variance = float(adjusted_sample.var())
        rounding_error = _ROUNDING * np.abs(sample).max()
        if adjusted_variance <= rounding_error**2:
            adjusted_variance = 0.0

        plain_mean = means[metric]
        if adjusted_variance < plain_variance:
            events = int(np.count_nonzero(sample))
            adjusted_mean = _limit_width(estimate_mean(adjusted_sample, events=events), plain_mean)
        else:
            # The weights were overfitted to a few extreme years.
            adjusted_mean = plain_mean
            adjusted_variance = plain_variance

        results.append(
            AdjustedMean(
                design=design,
                profile=profile,
                against=against,
                metric=metric,
                plain=plain_mean,
                adjusted=adjusted_mean,
                factor=_variance_ratio(plain_variance, adjusted_variance),
            )
        )
    return results


def _limit_width(interval: Interval, plain: Interval) -> Interval:
    """Limit an adjusted interval's half-widths to those of the plain interval."""
    low = interval.low
    if plain.low is not None and low is not None:
        width_below = plain.estimate - plain.low
        low = max(low, interval.estimate - width_below)

    high = interval.high
    if plain.high is not None and high is not None:
        width_above = plain.high - plain.estimate
        high = min(high, interval.estimate + width_above)

    return replace(interval, low=low, high=high)


def _variance_ratio(plain_variance: float, adjusted_variance: float) -> float | None:
    if adjusted_variance > 0:
        return plain_variance / adjusted_variance
    return math.inf if plain_variance > 0 else None
