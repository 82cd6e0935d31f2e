"""Means a year of a stored study, as simulated and adjusted by control variates.

They are given of each design, and of its difference from the first design of its profile in the
same years. Designs that share hosts draw much the same, so these differences are small already;
what only one of the two drew is taken out in the same way.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.metrics import ADJUSTED, Metric
from sengu.experiments.results.parquet import batches, places_of, read_columns
from sengu.experiments.results.statistics.control_variates import adjusted
from sengu.experiments.results.statistics.differences import difference, difference_of_designs, gaps
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import DesignSummary, summarise_stored
from sengu.experiments.study.analysis.paired_comparison import means_of
from sengu.experiments.study.errors import StudyRefused
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd

Floats = NDArray[np.float64]

_ROUNDING: Final = 1e-12
"""What is left of years that are explained in full, relative to their values: rounding errors."""

_RUNS: Final = ("design", "profile", "replication", "status", "horizon_s")


@dataclass(frozen=True)
class AdjustedMean:
    """A mean a year of one design, or of its difference from another in the same years.

    Attributes:
        against: the design that is subtracted; empty for a design by itself.
        plain: the mean of the years as simulated, with the interval that summaries and rankings
            give it.
        adjusted: the same with the luck of the draw taken out, if that makes the years vary less.
        factor: how many times smaller their variance is then, infinite if the draws explain all of
            it; None if nothing varies.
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
    """The finished years of one point: values and their means by metric, and controls by name."""

    replications: NDArray[np.int64]
    values: dict[Metric, Floats]
    controls: dict[str, Floats]
    means: dict[Metric, Interval]


def adjusted_means(directory: Path, metrics: Sequence[Metric] = ADJUSTED) -> list[AdjustedMean]:
    """All means of the complete study in ``directory``, point by point in the study's order.

    Metrics of which a point has seen nothing are left out. Raises StudyRefused for a study without
    control variates, as earlier versions wrote them.
    """
    if not (directory / "controls.parquet").is_file():
        raise StudyRefused(
            f"{directory}: does not say what its runs drew (there is no controls.parquet); run the "
            "study again"
        )
    runs = read_columns(directory, "runs", [*_RUNS, *(metric.column for metric in metrics)])
    places = places_of(directory, "controls")
    summaries = summarise_stored(directory)
    found: list[AdjustedMean] = []
    for profile, under in runs.groupby("profile", sort=False):
        first: tuple[str, _Years] | None = None
        for design, of_point in under.groupby("design", sort=False):
            point = (str(design), str(profile))
            where = places.get(point)
            pieces = (
                batches(directory, "controls", ("replication", "control", "value"), *where)
                if where is not None
                else ()
            )
            own = [one for one in summaries if (one.design, one.profile) == point]
            years = _years(of_point[of_point["status"] == "ok"], pieces, own, metrics)
            controls = list(years.controls.values())
            found += _means(*point, "", years.values, years.means, controls)
            if first is None:
                first = (point[0], years)
            else:
                found += _differences(point, years, *first)
    return found


def _years(
    runs: pd.DataFrame,
    pieces: Iterable[Any],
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
    for piece in pieces:
        rows = piece.to_pandas()
        numbers = rows["replication"].to_numpy(dtype=np.int64)
        # Replications ascend; a run that failed has no measurements, and its draws count nowhere.
        place = np.minimum(np.searchsorted(replications, numbers), max(replications.size - 1, 0))
        rows = rows.assign(place=place)[np.isin(numbers, replications)]
        for name, of_control in rows.groupby("control", sort=False):
            column = controls.setdefault(str(name), np.zeros(replications.size))
            column[of_control["place"]] = of_control["value"]
    means = {
        metric: means_of({one.design: values[metric]}, summaries, metric)[one.design]
        for metric in metrics
        for one in summaries
        if one.runs
    }
    return _Years(replications, values, dict(sorted(controls.items())), means)


def _differences(
    point: tuple[str, str], years: _Years, against: str, others: _Years
) -> list[AdjustedMean]:
    """The design of a point less another in the years that both have finished."""
    shared, here, there = np.intersect1d(
        years.replications, others.replications, assume_unique=True, return_indices=True
    )
    if not shared.size:
        return []
    values, means = {}, {}
    for metric, of_design in years.values.items():
        more, less = of_design[here], others.values[metric][there]
        both = years.means[metric], others.means[metric]
        values[metric] = gaps(more, less)
        means[metric] = difference_of_designs(more, less, both)
    # What both drew alike explains nothing of a difference by its sum, but by its two parts it may.
    controls = [column[here] for column in years.controls.values()]
    controls += [column[there] for column in others.controls.values()]
    return _means(*point, against, values, means, controls)


def _means(
    design: str,
    profile: str,
    against: str,
    values: dict[Metric, Floats],
    means: dict[Metric, Interval],
    controls: Sequence[Floats],
) -> list[AdjustedMean]:
    found = []
    for metric, sample in values.items():
        if not sample.any():
            continue
        matrix = np.column_stack(controls) if controls else np.zeros((sample.size, 0))
        left = adjusted(sample, matrix)
        before, after = float(sample.var()), float(left.var())
        if after <= (_ROUNDING * np.abs(sample).max()) ** 2:
            after = 0.0
        plain = better = means[metric]
        if after < before:
            events = int(np.count_nonzero(sample))
            better = (difference if against else mean)(left, events=events)
            better = _no_wider(better, plain)
        else:
            # A few extreme years have taught weights that other years do not bear out.
            after = before
        factor = _times_smaller(before, after)
        found.append(AdjustedMean(design, profile, against, metric, plain, better, factor))
    return found


def _no_wider(better: Interval, plain: Interval) -> Interval:
    """The interval of a mean whose years vary less than before: it is known at least as well."""
    centre, low, high = better.estimate, better.low, better.high
    if plain.low is not None and low is not None:
        low = max(low, centre - (plain.estimate - plain.low))
    if plain.high is not None and high is not None:
        high = min(high, centre + (plain.high - plain.estimate))
    return replace(better, low=low, high=high)


def _times_smaller(before: float, after: float) -> float | None:
    if after > 0:
        return before / after
    return math.inf if before > 0 else None
