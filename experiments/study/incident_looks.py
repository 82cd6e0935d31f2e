"""Switch to incident mode when it reaches a study's goal faster than more years would.

After an inconclusive check, the years still needed can be estimated, because intervals shrink with
the square root of the number of years. Incident mode is tried if it is expected to cost fewer
events. Until incident mode has its own cost estimate, its budget is limited to the cost of the
years simulated so far. Costs are counted in events, not seconds, so the choice depends on the seed
and the goal, never on the machine.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from typing import Final

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, ESTIMATED, Metric, parse_metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.incident_mode import (
    IncidentConfig,
    IncidentStudy,
    estimate_excess,
    estimate_metric,
    run_incident_study,
)
from sengu.experiments.study.plan import Study
from sengu.experiments.study.precision import INCIDENT_CHECK_SIZES, IncidentMean, PointMetric
from sengu.experiments.study.stopping import Costs, Look

_SUPPORTED: Final = frozenset(metric.word for metric in ESTIMATED)

_Point = tuple[str, str]
"""The names of a design and a profile."""


class IncidentChecks:
    """The incident-mode checks of a study. Each simulates a new sample of each point.

    ``on_start(x)`` is called before a check that takes about x times the work so far.
    """

    def __init__(
        self, study: Study, map_over: MapInOrder, on_start: Callable[[float], object]
    ) -> None:
        self.study, self.map_over, self.on_start = study, map_over, on_start
        self.points = {(point.design_name, point.profile_name): point for point in study.points}
        self.samples: dict[_Point, IncidentStudy] = {}
        self.wanted: list[PointMetric] = []
        self.sizes = list(INCIDENT_CHECK_SIZES)
        self.has_cost_estimate = False
        self.events = 0

    def run_check(
        self, look: Look, costs: Costs, has_time_for: Callable[[float], bool]
    ) -> Look | None:
        """Return an incident-mode check that reaches the goal, or None if more years are cheaper.

        ``has_time_for(x)`` returns whether there is time for x times the work so far.
        """
        goal = self.study.precision
        assert goal is not None
        self.wanted = goal.pending_means(look.reaches, [*self.points])
        if not {target.metric for target in self.wanted} <= _SUPPORTED:
            return None
        points = [*dict.fromkeys((target.design, target.profile) for target in self.wanted)]
        years_cost = look.years * costs.per_year
        remaining_cost = (look.required_sample_size(goal) or math.inf) * costs.per_year - years_cost
        while self.sizes:
            events = self.sizes[0] * sum(self._cost_per_incident(point, costs) for point in points)
            is_affordable = self.has_cost_estimate or self.events + events <= years_cost
            times = events / (years_cost + self.events)
            if events > remaining_cost or not is_affordable or not has_time_for(times):
                break
            self.on_start(times)
            if not self._simulate(points, self.sizes[0]):
                self.sizes.clear()
                break
            means = {wanted: self._estimate(wanted) for wanted in self.wanted}
            reaches = tuple(goal.measure_with_incident_means(look.reaches, means))
            latest = Look(look.years, reaches, min(self.samples[p].incidents for p in points))
            if latest.reaches_goal(goal):
                return latest
            min_size = latest.required_sample_size(goal)
            self.has_cost_estimate = min_size is not None
            self.sizes = [size for size in self.sizes[1:] if size >= (min_size or 0)]
        return None

    def means(self) -> tuple[IncidentMean, ...]:
        """Return the means of the last check, in the units of the tables."""
        means = [*map(self._estimate, self.wanted)]
        means += [
            IncidentMean(*wanted[:2], CLASS_DOWN.column, self._mean(wanted, CLASS_DOWN))
            for wanted in self.wanted
            if wanted.metric == DOWNTIME.word
        ]
        return tuple(means)

    def _estimate(self, wanted: PointMetric) -> IncidentMean:
        """Return a mean; for a decision, also its excess over the lowest mean of its profile."""
        metric = parse_metric(wanted.metric)
        mean = IncidentMean(*wanted, self._mean(wanted, metric))
        if not isinstance(self.study.precision, Decision):
            return mean
        rivals = (other for other in self.wanted if other.profile == wanted.profile)
        best = min(rivals, key=lambda other: (self._mean(other, metric).estimate, other.design))
        if best == wanted:
            return mean
        excess = estimate_excess(self._year(wanted), self._year(best), metric)
        return mean._replace(best=best.design, excess=excess.scaled(1 / metric.scale))

    def _mean(self, wanted: PointMetric, metric: Metric) -> Interval:
        return estimate_metric(self._year(wanted), metric).scaled(1 / metric.scale)

    def _year(self, wanted: PointMetric) -> YearlyTotal:
        return self.samples[wanted[:2]].year

    def _cost_per_incident(self, point: _Point, costs: Costs) -> float:
        sample = self.samples.get(point)
        return costs.per_incident if sample is None else sample.events / sample.incidents

    def _simulate(self, points: Iterable[_Point], size: int) -> bool:
        """Sample ``size`` incidents of each point; return False if the model does not apply."""
        seed, life_years = self.study.seed, self.study.life_runs
        configs = [
            IncidentConfig(
                *(point.design_name, point.design, point.profile_name, point.profile),
                *(size, seed, life_years),
            )
            for point in map(self.points.__getitem__, points)
        ]
        for sample in self.map_over(run_incident_study, configs):
            if not isinstance(sample, IncidentStudy):
                return False
            self.samples[sample.order.design_name, sample.order.profile_name] = sample
            self.events += sample.events
        return True
