"""Validate incident mode against whole simulated years, and measure its efficiency gain.

The gain is the variance reduction at equal CPU time. A study that misses a heavily weighted
incident underestimates its error, so each metric gets several studies. The gain uses the mean of
their variances, and the report shows the smallest and largest error.

Whole years can underestimate their variance too, since an outage of days in one year of ten
thousand may dominate it. Forced incidents do include such outages. The report therefore has two
gains: relative to the annual variance that incidents estimate, and relative to that of the
simulated years. It also shows the best possible gain (``Estimate.best_factor``).

For the same reason, incidents are compared in two groups. Large ones, of which only a handful are
expected in the simulated years, are compared by count, and the rest by their total.
"""

from __future__ import annotations

import math
import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy import stats

from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import ESTIMATED, Metric
from sengu.experiments.results.parquet import read_columns
from sengu.experiments.results.schema import TABLES
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentConfig,
    IncidentStudy,
    run_incident_study,
)
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.worker_map import worker_map
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report

_EXPECTED_LARGE: Final = 5.0
"""Heuristic: the number of large incidents expected in the simulated years."""


class Years(NamedTuple):
    """A metric's value in each year and in each incident, in the unit of its column.

    ``year`` is the index of each incident's year. Some metrics have no per-incident values.
    """

    values: NDArray[np.float64]
    incidents: NDArray[np.float64]
    year: NDArray[np.int64]

    @property
    def variance(self) -> float:
        """The sample variance of the mean over years."""
        return float(self.values.var(ddof=1)) / self.values.size


class Agreement(NamedTuple):
    """The agreement between incident mode and whole years.

    Attributes:
        limit: the threshold for a large incident, in the unit of the metric's column.
        expected, seen: the expected and observed number of large incidents in the years.
        chance: the two-sided p-value of that count.
        errors: the z-score of incident mode's mean against the years', without large incidents.
    """

    limit: float
    expected: float
    seen: int
    chance: float
    errors: float


def read_years(study: Path, metric: Metric) -> Years:
    """Read the years of a study of one design under one profile."""
    runs = read_columns(study, "runs", [metric.column])
    values = runs[metric.column].to_numpy(dtype=np.float64)
    if metric.column not in {column.name for column in TABLES["incidents"]}:
        return Years(values, np.zeros(0), np.zeros(0, dtype=np.int64))
    incidents = read_columns(study, "incidents", ["replication", metric.column])
    per_incident = incidents[metric.column].to_numpy(dtype=np.float64)
    return Years(values, per_incident, incidents["replication"].to_numpy(dtype=np.int64))


def agreement(studies: Sequence[IncidentStudy], years: Years) -> Agreement:
    """Compare studies that differ only in their seeds with whole years."""
    size = years.values.size
    values = np.concatenate([study.values for study in studies])
    per_year = np.concatenate([study.a_year for study in studies]) / len(studies)
    limit = _find_large_threshold(values, per_year * size) if years.incidents.size else math.inf
    large = values > limit
    seen, expected = int((years.incidents > limit).sum()), float(per_year[large].sum()) * size
    count_distribution = stats.poisson(expected)
    chance = min(
        1.0, 2 * min(float(count_distribution.cdf(seen)), float(count_distribution.sf(seen - 1)))
    )

    large_terms = (per_year * values)[large]
    mean = (
        float(np.mean([study.estimate.interval.estimate for study in studies])) - large_terms.sum()
    )
    mean_variance = float(np.mean([study.estimate.standard_error**2 for study in studies])) / len(
        studies
    )
    others = _remove_large_incidents(years, limit)
    error = math.sqrt(mean_variance + float((large_terms**2).sum()) + others.variance)
    difference = mean - float(others.values.mean())
    return Agreement(limit, expected, seen, chance, difference / error if error else 0.0)


def _find_large_threshold(values: NDArray[np.float64], expected: NDArray[np.float64]) -> float:
    """Return the threshold for large incidents, given each incident's expected count."""
    descending = np.argsort(-values, kind="stable")
    index = int(np.searchsorted(np.cumsum(expected[descending]), _EXPECTED_LARGE))
    return float(values[descending[min(index, values.size - 1)]])


def _remove_large_incidents(years: Years, limit: float) -> Years:
    """Return the years without their incidents above the limit."""
    large = years.incidents > limit
    removed = np.bincount(years.year[large], years.incidents[large], minlength=years.values.size)
    return Years(years.values - removed, years.incidents[~large], years.year[~large])


class Case(NamedTuple):
    """A design and profile, the years to simulate, the incidents per study, and the metrics."""

    design: str
    profile: str
    years: int
    incidents: int
    words: tuple[str, ...]


CASES: Final = (
    Case("deck-redis", "cloud-2015", 600, 12_000, ("downtime", "split-brain", "failovers-missed")),
    Case(
        *("deck-redis", "clean-lab", 10_000, 12_000),
        ("downtime", "split-brain", "writes-lost", "failovers-missed", "pages"),
    ),
    Case("deck-full", "cloud-2015", 300, 20_000, ("downtime", "split-brain")),
    Case("deck-full", "clean-lab", 10_000, 12_000, ("downtime", "split-brain")),
)

STUDIES: Final = 4
"""The number of studies per metric."""

MAX_Z: Final = 3.0
"""The limit on z. With twelve differences, one report in thirty exceeds it by chance."""

MIN_P_VALUE: Final = 0.0027
"""The minimum p-value of the count of large incidents; equivalent to z = 3."""


def validate_incident_mode(*, share: float = 1.0, workers: int = 1) -> list[Report]:
    """Simulate a ``share`` of each case's years and incidents; return one report per case."""
    return [_make_report(case, share, workers) for case in CASES]


def _make_report(case: Case, share: float, workers: int) -> Report:
    design, profile = design_of(case.design), profile_of(case.profile)
    years = max(30, round(share * case.years))
    point = StudyPoint(case.design, design, case.profile, profile)
    metrics = [metric for metric in ESTIMATED if metric.word in case.words]
    started_s = _read_cpu_s()
    with TemporaryDirectory(prefix="sengu-incident-mode-") as temporary:
        run_study(Study((point,), years, seed=1), Execution(workers), directory=Path(temporary))
        spent_s = _read_cpu_s() - started_s
        years_by_metric = [read_years(Path(temporary), metric) for metric in metrics]
    facts = []
    incidents = round(share * case.incidents)
    for metric, metric_years in zip(metrics, years_by_metric, strict=True):
        order = IncidentConfig(case.design, design, case.profile, profile, incidents, metric)
        started_s = _read_cpu_s()
        with worker_map(workers) as map_over:
            studies = [
                run_incident_study(replace(order, seed=2 + number), map_over)
                for number in range(STUDIES)
            ]
        facts.append(
            _compare(studies, metric_years, spent_s * STUDIES / (_read_cpu_s() - started_s))
        )
    title = (
        f"{case.design} under {case.profile}: {years:,} years, "
        f"{STUDIES} studies of {incidents:,} incidents per metric"
    )
    return Report(title, facts=facts)


def _read_cpu_s() -> float:
    """Return the CPU seconds of this process and its finished children."""
    return sum(os.times()[:4])


def _compare(studies: Sequence[IncidentStudy], years: Years, cpu_ratio: float) -> Fact:
    """Compare the two means and report the gain; ``cpu_ratio`` is the years' CPU over a study's."""
    metric, result = studies[0].order.metric, agreement(studies, years)
    errors = [study.estimate.standard_error for study in studies]
    estimate = float(np.mean([study.estimate.interval.estimate for study in studies]))
    mean_variance = float(np.mean(np.square(errors)))
    # Use the median: a study that includes an outage of weeks estimates a far larger variance.
    year_variance = float(np.median([study.estimate.year_variance for study in studies]))
    gain, seen = (
        short_number(variance / mean_variance * cpu_ratio) if mean_variance else "-"
        for variance in (year_variance / years.values.size, years.variance)
    )
    at_best = float(np.median([study.estimate.best_factor for study in studies]))
    min_error, max_error, limit = (
        short_number(value / metric.scale) for value in (min(errors), max(errors), result.limit)
    )
    large = (
        f" without incidents of over {limit}, {result.seen} in these years where "
        f"{result.expected:.1f} were expected"
    )
    return Fact(
        f"{metric.label}: "
        f"{_format_mean(float(years.values.mean()), years.variance**0.5, metric)} by "
        f"years, {_format_mean(estimate, math.sqrt(mean_variance / len(studies)), metric)} by "
        f"incidents (a "
        f"study: +- {min_error} to {max_error}), z {result.errors:+.1f}"
        f"{large if result.expected else ''}; "
        f"variance {gain} x smaller for the same CPU time ({seen} x by the variance of these "
        f"years; {short_number(at_best)} x for as many events with the best state-independent "
        "choice of faults)",
        abs(result.errors) < MAX_Z and result.chance > MIN_P_VALUE,
    )


def _format_mean(mean: float, error: float, metric: Metric) -> str:
    return f"{short_number(mean / metric.scale)} +- {short_number(error / metric.scale)}"
