"""Incident mode: one mean of the annual model, from a sample of a given size.

The default estimate stops at a fixed error or cost. Here the caller chooses the number of
incidents, which the model allocates as usual.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from typing import ClassVar, Final

import numpy as np

from sengu.experiments.annual.distribution import DrawnYears
from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.annual.estimator import FULL, OnProgress, require_integrable, summarise_table
from sengu.experiments.annual.harm import Floats, coefficients_of
from sengu.experiments.annual.incidents import NotIntegrable
from sengu.experiments.annual.integration import Integration
from sengu.experiments.annual.model import AnnualModel
from sengu.experiments.annual.sources import list_sources
from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.parquet import count_rows
from sengu.experiments.results.statistics.clustering import design_effect
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.stored_years import StoredYears
from sengu.models.assembly.design.design import DesignSpec

_UNREACHABLE_ERROR: Final = 1e-9
"""A relative error that no sample reaches, so that only its size ends it."""

_MAX_UNDERSAMPLED: Final = 0.5
"""Heuristic: the share of faults that may be undersampled while the states count as known."""

_MIN_CELL_SIZE: Final = 5
"""Heuristic: a fault with fewer incidents in some state is undersampled there."""


@dataclass(frozen=True)
class IncidentConfig:
    """A design, a profile and a metric; ``incidents`` is the minimum number to simulate."""

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    incidents: int = 20_000
    metric: Metric = DOWNTIME
    seed: int = 0
    life_years: int = SERVICE_LIFE_YEARS

    streams: ClassVar[int] = 1
    """The number of tasks into which a design's incidents are divided; a released name."""

    @property
    def simulated(self) -> int:
        """The planned number of incidents; `IncidentStudy.incidents` has the actual one."""
        return self.incidents


@dataclass(frozen=True)
class Estimate:
    """An annual mean with its diagnostics.

    Attributes:
        interval: the mean, in the column's unit per year; ``events`` counts the observations with
            a non-zero value.
        standard_error: the standard error of the mean, in the same unit.
        effective: the effective sample size of those observations (L. Kish, "Survey Sampling",
            1965).
        year_variance: the variance of whole years, in the unit squared.
        gathered_share: the share of a year's faults with an effect that are undersampled.
        best_factor: the variance reduction over whole years with as many incidents.
    """

    interval: Interval
    standard_error: float
    effective: float
    year_variance: float
    gathered_share: float = 0.0
    best_factor: float = 1.0

    @property
    def states_known(self) -> bool:
        """Whether the states in which incidents begin have been sampled often enough."""
        return self.gathered_share <= _MAX_UNDERSAMPLED


@dataclass(frozen=True)
class IncidentStudy:
    """The result of incident mode for one design.

    Attributes:
        order: its configuration.
        estimate: the annual mean.
        incidents: the number of simulated incidents.
        states: the number of states in which they began; 0 if they come from whole years.
        events: the simulation cost, in kernel events.
        values: the value of each weighted incident, or of each whole year, in the column's unit.
        a_year: the annual rate that each value represents.
        year: all annual figures of the sample; None if it consists of whole years.
    """

    order: IncidentConfig
    estimate: Estimate
    incidents: int
    states: int
    events: int
    values: Floats = field(compare=False, repr=False)
    a_year: Floats = field(compare=False, repr=False)
    year: YearlyTotal | None = field(default=None, compare=False, repr=False)

    def yearly(self) -> Interval:
        """Return the mean in the metric's unit."""
        return self.estimate.interval.scaled(1 / self.order.metric.scale)


def run_incident_study(
    config: IncidentConfig, on_progress: OnProgress = lambda share: None
) -> IncidentStudy | NotIntegrable:
    """Simulate the incidents of a design; this is the task of a worker.

    If the model does not apply, the reason is returned, so that other tasks are unaffected.
    """
    try:
        return _sample(config, on_progress)
    except NotIntegrable as error:
        return error.with_traceback(None)
    finally:
        collect_after_run()


def _sample(config: IncidentConfig, on_progress: OnProgress) -> IncidentStudy:
    sources = list_sources(config.design, config.profile)
    require_integrable(config.design, sources)
    if config.life_years != SERVICE_LIFE_YEARS and any(source.has_memory for source in sources):
        raise NotIntegrable("the times between faults depend on the age of the design")
    integration = Integration(config.design, config.profile, sources, config.seed)
    effort = FULL._replace(error_share=_UNREACHABLE_ERROR, max_events=1, overtime=1)
    # A sample that does not grow within four times its cost has no error left to reduce.
    while effort.max_events <= max(1, 4 * integration.cost):
        integration.run(
            effort, lambda share: on_progress(min(1.0, integration.size / config.incidents))
        )
        if integration.size >= config.incidents:
            break
        growth = np.clip(config.incidents / integration.size, 1.05, 2.0)
        budget = math.ceil(growth * max(effort.max_events, integration.cost))
        effort = effort._replace(max_events=budget)
    table = integration.table()
    year = summarise_table(table, sources, config.seed, config.life_years)
    estimate = estimate_metric(year, config.metric)
    model, values = _read_values(year, config.metric)
    sizes = integration.size, len(table.masters), integration.cost
    return IncidentStudy(config, estimate, *sizes, values, model.frequencies, year)


def _read_values(year: YearlyTotal, metric: Metric) -> tuple[AnnualModel, Floats]:
    """Return the model of an estimate, and the value of a metric in each of its rows."""
    assert isinstance(year.distribution, DrawnYears)
    model = year.distribution.model
    return model, model.harms @ coefficients_of(metric.harm, model.table.stores)


def estimate_metric(year: YearlyTotal, metric: Metric) -> Estimate:
    """Return the mean of a metric in an estimate of the annual model."""
    model, values = _read_values(year, metric)
    terms = model.frequencies * values
    variance = year.estimate_of(metric).variance
    size = year.sample_size + model.table.overlaps.weights.size
    # In whole years, incidents form a Poisson process, so each adds its square to the variance.
    year_variance = float(terms @ values)
    plain_variance = year_variance * float(model.rates.sum()) / size
    return Estimate(
        replace(year.interval_of(metric), n=size, events=int(np.count_nonzero(terms))),
        math.sqrt(variance),
        _count_effective(terms),
        year_variance,
        _undersampled_share(model),
        plain_variance / variance if variance else math.inf,
    )


def estimate_excess(year: YearlyTotal, other: YearlyTotal, metric: Metric) -> Interval:
    """Return the paired difference ``year`` minus ``other``, in the column's unit.

    Pairing cancels common errors, but not an outcome that one of the samples missed. Each bound
    therefore allows for as much as that skews the interval of the mean.
    """
    excess = other.reduction(metric, year)
    reach = (excess.high or 0.0) - excess.estimate
    above, below = (
        math.hypot(reach, (mean.high or 0.0) + (mean.low or 0.0) - 2 * mean.estimate)
        for mean in (year.interval_of(metric), other.interval_of(metric))
    )
    return replace(excess, low=excess.estimate - below, high=excess.estimate + above)


def summarise_whole_years(config: IncidentConfig, stored: StoredYears) -> IncidentStudy:
    """Return the same figures from a study of one design, to which the model does not apply."""
    (summary,), metric = stored.summaries(), config.metric
    runs = stored.load_columns("runs", [metric.column, "kernel_events"])
    values = runs[metric.column].to_numpy(np.float64)
    variance = values.var(ddof=1) * design_effect(values, config.life_years) / values.size
    mean = summary.numbers[metric.number].scaled(metric.scale)
    mean = replace(mean, events=int(np.count_nonzero(values)))
    estimate = Estimate(mean, math.sqrt(variance), _count_effective(values), values.var(ddof=1))
    incidents = count_rows(stored.directory, "incidents")
    events, weights = int(runs["kernel_events"].sum()), np.full(values.size, 1 / values.size)
    return IncidentStudy(config, estimate, incidents, 0, events, values, weights)


def _count_effective(terms: Floats) -> float:
    return float(np.abs(terms).sum() ** 2 / (terms @ terms)) if terms.any() else 0.0


def _undersampled_share(model: AnnualModel) -> float:
    cells = [cell for cell in model.table.cells if cell.size]
    small = sum(model.frequency_of(cell) for cell in cells if cell.size < _MIN_CELL_SIZE)
    return small / (sum(map(model.frequency_of, cells)) or 1.0)
