"""Validate splitting against plain runs, in cases where plain runs still observe the event.

The two use independent random numbers, and their means must agree. The gain is the variance
reduction at equal CPU time; it is below 1 where plain runs are better.
"""

from __future__ import annotations

import math
import os
from collections.abc import Callable
from functools import partial
from typing import Final, NamedTuple, TypeVar

from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import parse_metric
from sengu.experiments.study.estimators.splitting.study import SplittingConfig, run_splitting_study
from sengu.experiments.study.worker_map import worker_map
from sengu.experiments.study.workers import process_pool
from sengu.sim.clock import YEAR_NS
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.exact.model import Samples, mean_of
from tests.validation.exact.splitting import MEASURED_H, Units, model_of
from tests.validation.report import Fact, Report


class UnitsCase(NamedTuple):
    """A system of independent units, with the numbers of plain runs and of splitting trees."""

    units: Units
    runs: int
    roots: int


class DesignCase(NamedTuple):
    """A design and its target metric, with the numbers of plain months and of one-month trees."""

    design: str
    profile: str
    word: str
    splits: tuple[int, ...]
    months: int
    roots: int


UNITS: Final = (
    UnitsCase(Units(3, 20.0, (5, 10)), 40_000, 1_000),
    UnitsCase(Units(4, 30.0, (8, 16, 24)), 400_000, 1_000),
)
DESIGNS: Final = (
    DesignCase("deck-full", "cloud-2015", "downtime", (1, 4), 2_000, 300),
    DesignCase("deck-full", "cloud-2015", "split-brain", (1, 4), 2_000, 300),
)
MONTH_NS: Final = YEAR_NS // 12
"""The horizon; short, because each branch replays its history under a busy profile."""

T = TypeVar("T")

MAX_Z: Final = 3.0


class _Mean(NamedTuple):
    """A mean, its standard error, and its CPU time."""

    mean: float
    error: float
    cpu_s: float


def validate_splitting(*, share: float = 1.0, workers: int = 1) -> list[Report]:
    """Simulate a ``share`` of each case's runs and trees."""
    units = [_compare_units(case, share, workers) for case in UNITS]
    designs = [_compare_design(case, share, workers) for case in DESIGNS]
    return [
        Report(f"All units down, hours in {MEASURED_H:g} h", facts=units),
        Report("Designs, per month", facts=designs),
    ]


def _compare_units(case: UnitsCase, share: float, workers: int) -> Fact:
    def sample(units: Units, runs: int, seed: int) -> Samples:
        with process_pool(workers) as pool:
            return model_of(units).sample(round(share * runs), seed=seed, pool=pool)

    def mean(units: Units, runs: int, seed: int) -> _Mean:
        samples, cpu_s = _time_call(lambda: sample(units, runs, seed))
        return _Mean(*mean_of(samples[:, 0]), cpu_s)

    plain = mean(case.units._replace(splits=(1,)), case.runs, 1)
    return _compare_means(
        case.units.name, plain, mean(case.units, case.roots, 0), case.units.splits
    )


def _compare_design(case: DesignCase, share: float, workers: int) -> Fact:
    design, profile = design_of(case.design), profile_of(case.profile)
    metric = parse_metric(case.word)

    def mean(splits: tuple[int, ...], roots: int, seed: int) -> _Mean:
        order = SplittingConfig(
            case.design,
            design,
            case.profile,
            profile,
            roots=round(share * roots),
            horizon_ns=MONTH_NS,
            splits=splits,
            metric=metric,
            seed=seed,
        )
        with worker_map(workers) as map_over:
            study, cpu_s = _time_call(partial(run_splitting_study, order, map_over))
        scaled = (study.interval.estimate, study.standard_error)
        return _Mean(scaled[0] / metric.scale, scaled[1] / metric.scale, cpu_s)

    plain, trees = mean((1,), case.months, 1), mean(case.splits, case.roots, 0)
    label = metric.label.replace("/year", "/month")
    return _compare_means(f"{case.design} under {case.profile}, {label}", plain, trees, case.splits)


def _time_call(work: Callable[[], T]) -> tuple[T, float]:
    """Return the result of ``work``, and the CPU seconds of this process and its children."""
    started_s = sum(os.times()[:4])
    result = work()
    return result, sum(os.times()[:4]) - started_s


def _compare_means(name: str, plain: _Mean, trees: _Mean, splits: tuple[int, ...]) -> Fact:
    z = (trees.mean - plain.mean) / math.hypot(plain.error, trees.error)
    gain = plain.error**2 * plain.cpu_s / (trees.error**2 * trees.cpu_s)
    return Fact(
        f"{name}: {short_number(plain.mean)} +- {short_number(plain.error)} by plain runs, "
        f"{short_number(trees.mean)} +- {short_number(trees.error)} split "
        f"{' x '.join(map(str, splits))}, z {z:+.1f}, variance {short_number(gain)} x smaller "
        "for the same CPU time",
        abs(z) < MAX_Z,
    )
