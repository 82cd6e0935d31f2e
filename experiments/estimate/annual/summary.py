"""The annual estimate as a `DesignSummary`, which the tables and figures of studies take."""

from functools import partial
from typing import Final

import numpy as np

from sengu.experiments.estimate.annual.bounds import Estimate
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import MEASURED
from sengu.experiments.results.estimates import PERCENTILES, StoreHarm, availability_numbers
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DETECTION_TIME,
    DOWNTIME,
    FAILOVERS_TRUE,
    HARM,
    LONG_SPLIT_BRAIN_S,
    MODELLED,
    SPLIT_BRAIN,
    SPLIT_BRAIN_DOWNTIME,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.named_values import LazyValues
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary

_DATA_METRICS: Final = (SPLIT_BRAIN, WRITES_LOST)

_DETECTING: Final = [MEASURED.index(f"stage:{stage}") for stage in ("detect", "agree")]


def minutes_by_stage(year: YearlyTotal) -> dict[str, Interval]:
    """Return the downtime in each stage; that during a split brain is ``split-brain``."""
    harms = {name.removeprefix("stage:"): name for name in MEASURED if "stage:" in name}
    harms["split-brain"] = SPLIT_BRAIN_DOWNTIME.harm
    means = {stage: year.interval_of(harm).scaled(1 / 60) for stage, harm in harms.items()}
    return {stage: mean for stage, mean in means.items() if mean.estimate}


def summarise_year(
    design: str, profile: str, year: YearlyTotal, long_split_brain_s: float = LONG_SPLIT_BRAIN_S
) -> DesignSummary:
    """Summarise an estimate of the model, under the names that summaries of whole years use."""
    assert isinstance(year.distribution, DrawnYears)
    numbers = {f"{metric.column}_per_year": year.interval_of(metric) for metric in MODELLED}
    for metric in (DOWNTIME, CLASS_DOWN):
        numbers[metric.number] = numbers.pop(f"{metric.column}_per_year").scaled(1 / metric.scale)
    for metric in HARM:
        ranged = year.rate_range(metric)
        if ranged is not None:
            numbers[f"{metric.number}_with_unknown_rates"] = ranged

    # The interval of a percentile is costly, and a sweep prints none.
    percentiles = {
        f"downtime_min_p{100 * p:.0f}": partial(_estimate_percentile, year.distribution, p)
        for p in PERCENTILES
    }

    derived = availability_numbers(numbers[DOWNTIME.number])
    derived[SPLIT_BRAIN_RISK.number] = year.risk(long_split_brain_s)
    detection = _estimate_detection_time(year.distribution)
    if detection is not None:
        derived[DETECTION_TIME.number] = detection

    return DesignSummary(
        design=design,
        profile=profile,
        runs=year.sample_size,
        failed=0,
        years=0.0,
        period="year",
        outages=0,
        numbers=LazyValues[str, Interval]({**numbers, **percentiles, **derived}),
        harm_by_cause={metric.number: _split_by_cause(year, metric) for metric in _DATA_METRICS},
        stores=summarise_stores(year, long_split_brain_s),
        downtime_by_cause=_split_by_cause(year, DOWNTIME),
        long_split_brain_s=long_split_brain_s,
        risk_by_cause=year.risk_by_cause(long_split_brain_s),
        is_modelled=True,
    )


def summarise_stores(
    year: YearlyTotal, long_split_brain_s: float = LONG_SPLIT_BRAIN_S
) -> dict[str, StoreHarm]:
    """Return each data store's split brain and lost writes, and its risk if that is known."""
    stores = {}
    for store in year.stores:
        numbers = {}
        for metric in _DATA_METRICS:
            numbers[metric.number] = year.interval_of(metric.of_store(store))
            if ranged := year.rate_range_of(metric.of_store(store)):
                numbers[f"{metric.number}_with_unknown_rates"] = ranged
        if risk := year.store_risk(store, long_split_brain_s):
            numbers[SPLIT_BRAIN_RISK.number] = risk
        stores[store] = StoreHarm(numbers, {})
    return stores


def _estimate_percentile(years: DrawnYears, p: float) -> Interval:
    """Return a percentile of the annual downtime, in minutes."""
    return years.quantile(p).scaled(1 / 60)


def _split_by_cause(year: YearlyTotal, metric: Metric) -> dict[str, Interval]:
    """Return each cause's part of a metric, the largest first."""
    parts = year.by_origin(metric)
    return dict(sorted(parts.items(), key=lambda item: -item[1].estimate))


def _estimate_detection_time(years: DrawnYears) -> Interval | None:
    """Return the mean time from a master's failure until its failover begins, if there is one."""
    model = years.model
    singles = model.singles
    harms = model.harms[:singles]
    frequencies = model.frequencies[:singles]
    seconds = harms[:, _DETECTING].sum(axis=1)
    failovers = harms[:, MEASURED.index(FAILOVERS_TRUE.harm)]
    weights = np.logical_and(seconds, failovers)
    total = float(frequencies @ weights)
    if not total:
        return None
    times_s = weights * seconds / np.maximum(failovers, 1)
    mean_s = float(frequencies @ times_s) / total
    # The delta method for a ratio estimator.
    errors = model.deviations[:, :singles] @ (times_s - mean_s * weights) / total
    return Estimate(mean_s, errors).interval(model.table.size)
