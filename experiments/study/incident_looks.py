"""Switch to incident mode when it reaches a study's goal faster than more years would.

After an inconclusive check, the years still needed can be estimated, because intervals shrink with
the square root of the number of years. Incident mode is tried if it is expected to cost fewer
events. Until incident mode has its own cost estimate, its budget is limited to the cost of the
years simulated so far, so a study costs at most about twice as much as the better method alone.
Costs are counted in events, not seconds, so the choice depends on the seed and the goal, never on
the machine.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Final

from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, ESTIMATED, parse_metric
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    STREAM_SIZE,
    IncidentModeError,
)
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentConfig,
    IncidentStudy,
    IncidentWork,
    Map,
)
from sengu.experiments.study.pace import Pace
from sengu.experiments.study.plan import Study
from sengu.experiments.study.precision import INCIDENT_CHECK_SIZES, PointMetric
from sengu.experiments.study.stopping import Costs, IncidentMean, Look

_SUPPORTED: Final = frozenset(metric.word for metric in ESTIMATED)


class _OverBudget(Exception):
    """Raised when the simulated incidents exceed their budget of events."""


class IncidentChecks:
    """The incident-mode checks of a study.

    ``on_remaining`` is called with the estimated seconds until the current check is done.
    """

    def __init__(
        self, study: Study, map_over: Map, on_remaining: Callable[[float], object]
    ) -> None:
        self.study, self.map_over, self.on_remaining = study, map_over, on_remaining
        self.pace, self.done, self.planned = Pace(), 0, 0
        self.works: dict[PointMetric, IncidentWork] = {}
        self.studies: dict[PointMetric, IncidentStudy] = {}
        self.sizes = list(INCIDENT_CHECK_SIZES)
        self.has_cost_estimate = False
        self.budget = math.inf

    def run_check(
        self, look: Look, costs: Costs, has_time_for: Callable[[float], bool]
    ) -> Look | None:
        """Return an incident-mode check that reaches the goal, or None if more years are cheaper.

        ``has_time_for(x)`` returns whether there is time for x times the work so far.
        """
        goal = self.study.precision
        assert goal is not None
        names = [(point.design_name, point.profile_name) for point in self.study.points]
        wanted = goal.pending_means(look.reaches, names)
        if not {target.metric for target in wanted} <= _SUPPORTED:
            return None
        needed = look.required_sample_size(goal)
        remaining_years_cost = (
            math.inf if needed is None else (needed - look.years) * costs.per_year
        )
        while self.sizes:
            years_cost, events_so_far = look.years * costs.per_year, self._count_events()
            events = self._estimate_cost(wanted, costs)
            self.budget = events_so_far + remaining_years_cost
            if not self.has_cost_estimate:
                self.budget = min(self.budget, years_cost)
            if events_so_far + events > self.budget or not has_time_for(
                events / (years_cost + events_so_far)
            ):
                break
            size = self.sizes[0]
            self.pace, self.done = Pace(), 0
            self.planned = sum(size - self._count_done(target) for target in wanted)
            try:
                self.studies |= {target: self._simulate(target, size) for target in wanted}
            except IncidentModeError:
                self.sizes.clear()
                break
            except _OverBudget:
                # Resume incident mode once the simulated years have cost as much as it has.
                break
            means = {target: self.studies[target].estimate for target in wanted}
            reaches = tuple(goal.measure_with_incident_means(look.reaches, means))
            latest = Look(look.years, reaches, size)
            if latest.reaches_goal(goal):
                self.studies = {target: self.studies[target] for target in wanted}
                return latest
            min_size = latest.required_sample_size(goal)
            self.has_cost_estimate = min_size is not None
            self.sizes = [later for later in self.sizes[1:] if later >= (min_size or 0)]
        return None

    def means(self) -> tuple[IncidentMean, ...]:
        """Return the means estimated from the incidents, in the units of the tables."""
        means = [IncidentMean(*wanted, study.yearly()) for wanted, study in self.studies.items()]
        means += [
            IncidentMean(
                *wanted[:2],
                CLASS_DOWN.column,
                self.works[wanted].downtime_without_split_brain().yearly(),
            )
            for wanted in self.studies
            if wanted.metric == DOWNTIME.word
        ]
        return tuple(means)

    def _count_events(self) -> int:
        """Return the cost of the incidents so far, in events."""
        return sum(work.events for work in self.works.values())

    def _count_done(self, wanted: PointMetric) -> int:
        return self.works[wanted].incidents if wanted in self.works else 0

    def _on_progress(self, incidents: int) -> None:
        self.done += incidents
        if self.done < self.planned and self._count_events() > self.budget:
            raise _OverBudget
        left_s = self.pace.estimate_seconds(self.done, self.planned - self.done)
        if left_s is not None:
            self.on_remaining(left_s)

    def _estimate_cost(self, wanted: Sequence[PointMetric], costs: Costs) -> float:
        """Estimate the cost of the next check, in events."""
        events = 0.0
        for target in wanted:
            done = self._count_done(target)
            cost = self.works[target].events / done if done else costs.per_incident
            events += (self.sizes[0] - done) * cost
        return events

    def _simulate(self, wanted: PointMetric, size: int) -> IncidentStudy:
        """Extend a point's incident study to ``size`` incidents, and return its estimate."""
        work = self.works.get(wanted)
        if work is None:
            work = self.works[wanted] = self._start_work(wanted)
        work.begin(INCIDENT_CHECK_SIZES[0] // STREAM_SIZE)
        while work.incidents < size:
            work.double()
        return work.result()

    def _start_work(self, wanted: PointMetric) -> IncidentWork:
        point = next(
            point
            for point in self.study.points
            if (point.design_name, point.profile_name) == wanted[:2]
        )
        config = IncidentConfig(
            *(point.design_name, point.design, point.profile_name, point.profile),
            metric=parse_metric(wanted.metric),
            seed=self.study.seed,
            life_years=self.study.life_runs,
        )
        return IncidentWork(config, self.map_over, self._on_progress)
