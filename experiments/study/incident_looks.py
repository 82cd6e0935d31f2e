"""Single weighted incidents, where they settle sooner than more years what a study is to know.

A look that leaves something open knows how many years would settle it, as intervals shrink with
their root. Incidents are tried if they promise to take fewer events than those years. Until they
have told how many of them it takes, they get no more work than the years have had: at worst, a
study does about twice what the better of the two ways would take alone. Events are counted and not
seconds, so it is the seed and the goal that choose, never the machine.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Final

from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, ESTIMATED, metric_of
from sengu.experiments.study.estimators.importance_sampling.cycles import STREAM_SIZE, NotExact
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentOrder,
    IncidentStudy,
    IncidentWork,
    Map,
)
from sengu.experiments.study.pace import Pace
from sengu.experiments.study.plan import Study
from sengu.experiments.study.precision import INCIDENT_LOOKS, Wanted
from sengu.experiments.study.stopping import Costs, IncidentMean, Look

_KNOWN: Final = frozenset(metric.word for metric in ESTIMATED)


class _TooMuch(Exception):
    """Incidents take more events than they were expected to, and than they may."""


class IncidentLooks:
    """The incidents of a study so far.

    ``left`` is told how many seconds the look at hand will take.
    """

    def __init__(self, study: Study, map_over: Map, left: Callable[[float], object]) -> None:
        self.study, self.map_over, self.left = study, map_over, left
        self.pace, self.done, self.ahead = Pace(), 0, 0
        self.works: dict[Wanted, IncidentWork] = {}
        self.found: dict[Wanted, IncidentStudy] = {}
        self.sizes = list(INCIDENT_LOOKS)
        self.promising = False
        self.most = math.inf

    def take(self, look: Look, costs: Costs, in_time: Callable[[float], bool]) -> Look | None:
        """The look at incidents that settles what ``look`` leaves open; None: years are better.

        ``in_time`` tells whether there is time for so many times the work so far.
        """
        goal = self.study.precision
        assert goal is not None
        names = [(point.design_name, point.profile_name) for point in self.study.points]
        wanted = goal.wanted(look.reaches, names)
        if not {one.metric for one in wanted} <= _KNOWN:
            return None
        needed = look.needed(goal)
        years_left = math.inf if needed is None else (needed - look.years) * costs.of_year
        while self.sizes:
            of_years, so_far = look.years * costs.of_year, self._spent()
            events = self._events(wanted, costs)
            self.most = so_far + years_left
            if not self.promising:
                self.most = min(self.most, of_years)
            if so_far + events > self.most or not in_time(events / (of_years + so_far)):
                break
            size = self.sizes[0]
            self.pace, self.done = Pace(), 0
            self.ahead = sum(size - self._there(one) for one in wanted)
            try:
                self.found |= {one: self._simulated(one, size) for one in wanted}
            except NotExact:
                self.sizes.clear()
                break
            except _TooMuch:
                # They go on once the years have taken as much.
                break
            means = {one: self.found[one].estimate for one in wanted}
            reaches = tuple(goal.reaches_by(look.reaches, means))
            latest = Look(look.years, reaches, size)
            if latest.is_enough(goal):
                self.found = {one: self.found[one] for one in wanted}
                return latest
            least = latest.needed(goal)
            self.promising = least is not None
            self.sizes = [one for one in self.sizes[1:] if one >= (least or 0)]
        return None

    def means(self) -> tuple[IncidentMean, ...]:
        """The means estimated from the incidents, in the units of the tables."""
        means = [IncidentMean(*wanted, study.yearly()) for wanted, study in self.found.items()]
        means += [
            IncidentMean(*wanted[:2], CLASS_DOWN.column, self.works[wanted].class_down().yearly())
            for wanted in self.found
            if wanted.metric == DOWNTIME.word
        ]
        return tuple(means)

    def _spent(self) -> int:
        """How many events the incidents have taken so far."""
        return sum(work.events for work in self.works.values())

    def _there(self, wanted: Wanted) -> int:
        return self.works[wanted].incidents if wanted in self.works else 0

    def _finished(self, incidents: int) -> None:
        self.done += incidents
        if self.done < self.ahead and self._spent() > self.most:
            raise _TooMuch
        left_s = self.pace.seconds_for(self.done, self.ahead - self.done)
        if left_s is not None:
            self.left(left_s)

    def _events(self, wanted: Sequence[Wanted], costs: Costs) -> float:
        """How many events the next look takes."""
        events = 0.0
        for one in wanted:
            there = self._there(one)
            each = self.works[one].events / there if there else costs.of_incident
            events += (self.sizes[0] - there) * each
        return events

    def _simulated(self, wanted: Wanted, size: int) -> IncidentStudy:
        """So many incidents of a point, of which some may be there already."""
        work = self.works.get(wanted)
        if work is None:
            work = self.works[wanted] = self._work(wanted)
        work.begin(INCIDENT_LOOKS[0] // STREAM_SIZE)
        while work.incidents < size:
            work.double()
        return work.study()

    def _work(self, wanted: Wanted) -> IncidentWork:
        point = next(
            one for one in self.study.points if (one.design_name, one.profile_name) == wanted[:2]
        )
        order = IncidentOrder(
            *(point.design_name, point.design, point.profile_name, point.profile),
            metric=metric_of(wanted.metric),
            seed=self.study.seed,
            life_years=self.study.life_runs,
        )
        return IncidentWork(order, self.map_over, self._finished)
