"""Validate means adjusted by control variates against an independent, longer sample.

The adjusted mean of a short sample must agree with the plain mean of a long one, and every control
variate must have mean 0. The report also prints the variance reduction.
"""

from __future__ import annotations

import math
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import numpy as np

from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.parquet import read_columns
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.analysis.adjusted_means import AdjustedMean, adjusted_means
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.report import Fact, Report

POINTS: Final = (
    ("deck-redis", "cloud-2015", 800),
    ("deck-redis", "clean-lab", 1600),
    ("deck-full", "cloud-2015", 160),
)
"""The design, profile and years of each long sample; the short sample has a quarter as many."""

SEEDS: Final = (1, 2)
MAX_Z: Final = 4.0
"""The limit on z. With about sixty differences, one report in 250 exceeds it by chance."""


def validate_adjusted(*, share: float = 1.0, workers: int = 1) -> list[Report]:
    """Simulate each point for a ``share`` of its years, and return one report per point."""
    return [_make_report(*point, share, workers) for point in POINTS]


def _make_report(design: str, profile: str, years: int, share: float, workers: int) -> Report:
    point = StudyPoint(design, design_of(design), profile, profile_of(profile))
    long, short = (max(4, round(share * number)) for number in (years, years / 4))
    means = []
    with TemporaryDirectory(prefix="sengu-adjusted-") as temporary:
        for number, seed in zip((long, short), SEEDS, strict=True):
            directory = Path(temporary) / str(seed)
            run_study(Study((point,), number, seed), Execution(workers), directory=directory)
            means.append({mean.metric.column: mean for mean in adjusted_means(directory)})
        facts = [_check_controls(Path(temporary) / str(SEEDS[0]))]
    facts += [
        _compare_means(means[0][name], mean) for name, mean in means[1].items() if name in means[0]
    ]
    title = f"{design} under {profile}: {long:,} unadjusted and {short:,} adjusted years"
    return Report(title, facts=facts)


def _check_controls(directory: Path) -> Fact:
    """Check that every control variate has mean 0 in the long sample."""
    rows = read_columns(directory, "controls", ["replication", "control", "value"])
    table = rows.pivot(index="replication", columns="control", values="value").fillna(0.0)
    values = table.to_numpy(dtype=np.float64)
    errors = np.abs(values.mean(axis=0)) / (values.std(axis=0, ddof=1) / math.sqrt(len(values)))
    worst = int(errors.argmax())
    return Fact(
        f"of {errors.size} control variates the furthest from 0 is {table.columns[worst]}, by "
        f"{errors[worst]:.1f} standard errors",
        bool(errors[worst] < MAX_Z),
    )


def _compare_means(long: AdjustedMean, short: AdjustedMean) -> Fact:
    error = math.hypot(_infer_standard_error(long.plain), _infer_standard_error(short.adjusted))
    z = (short.adjusted.estimate - long.plain.estimate) / error if error else 0.0
    reduction = "" if short.factor is None else f"; variance {short_number(short.factor)} x smaller"
    return Fact(
        f"{short.metric.label.strip()}: {long.plain.text()} unadjusted, "
        f"{short.adjusted.text()} adjusted, z {z:+.1f}{reduction}",
        abs(z) < MAX_Z,
    )


def _infer_standard_error(interval: Interval) -> float:
    """Return the standard error that an interval implies."""
    if interval.low is None or interval.high is None:
        return 0.0
    return (interval.high - interval.low) / 2 / 1.96
