"""Incident mode: the annual model with a sample of a given size, for a precision or a decision.

The default estimate stops at a fixed error or cost. Here the caller chooses the number of
incidents, which the model allocates as usual.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from typing import Final

import numpy as np

from sengu.experiments.annual.distribution import DrawnYears
from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.annual.estimator import FULL, require_integrable, summarise_table
from sengu.experiments.annual.harm import coefficients_of
from sengu.experiments.annual.incidents import NotIntegrable
from sengu.experiments.annual.integration import Integration
from sengu.experiments.annual.sources import list_sources
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

_UNREACHABLE_ERROR: Final = 1e-9
"""A relative error that no sample reaches, so that only its size ends it."""


@dataclass(frozen=True)
class IncidentConfig:
    """A design and a profile; ``incidents`` is the minimum number to simulate."""

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    incidents: int
    seed: int = 0
    life_years: int = SERVICE_LIFE_YEARS


@dataclass(frozen=True)
class IncidentStudy:
    """The result of incident mode for one design.

    Attributes:
        order: its configuration.
        incidents: the number of simulated incidents.
        events: the simulation cost, in kernel events.
        year: all annual figures of the sample.
    """

    order: IncidentConfig
    incidents: int
    events: int
    year: YearlyTotal = field(compare=False, repr=False)


def run_incident_study(config: IncidentConfig) -> IncidentStudy | NotIntegrable:
    """Simulate the incidents of a design; this is the task of a worker.

    If the model does not apply, the reason is returned, so that other tasks are unaffected.
    """
    try:
        return _sample(config)
    except NotIntegrable as error:
        return error.with_traceback(None)
    finally:
        collect_after_run()


def _sample(config: IncidentConfig) -> IncidentStudy:
    sources = list_sources(config.design, config.profile)
    require_integrable(config.design, sources)
    if config.life_years != SERVICE_LIFE_YEARS and any(source.has_memory for source in sources):
        raise NotIntegrable("the times between faults depend on the age of the design")
    integration = Integration(config.design, config.profile, sources, config.seed)
    effort = FULL._replace(error_share=_UNREACHABLE_ERROR, max_events=1, overtime=1)
    # A sample that does not grow within four times its cost has no error left to reduce.
    while effort.max_events <= max(1, 4 * integration.cost):
        integration.run(effort, on_progress=lambda share: None)
        if integration.size >= config.incidents:
            break
        growth = np.clip(config.incidents / integration.size, 1.05, 2.0)
        budget = math.ceil(growth * max(effort.max_events, integration.cost))
        effort = effort._replace(max_events=budget)
    table = integration.table()
    year = summarise_table(table, sources, config.seed, config.life_years)
    return IncidentStudy(config, incidents=integration.size, events=integration.cost, year=year)


def estimate_metric(year: YearlyTotal, metric: Metric) -> Interval:
    """Return the annual mean of a metric; ``events`` counts the incidents that add to it."""
    assert isinstance(year.distribution, DrawnYears)
    model = year.distribution.model
    values = model.harms @ coefficients_of(metric.harm, model.table.stores)

    size = year.sample_size + model.table.overlaps.weights.size
    events = int(np.count_nonzero(model.frequencies * values))
    return replace(year.interval_of(metric), n=size, events=events)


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
