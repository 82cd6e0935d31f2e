"""Measure the error rate of studies that choose their own estimator.

The model is the toy of ``tests/support/incident_toy.py``, whose known mean is dominated by rare
incidents. Its years are sampled from its definition and its incidents as in a study, and the study
examines both. A mean is right if its 95 % interval contains the true value. In a comparison, the
second toy does ``times`` as much harm; the decision is wrong if it prefers the worse toy, calls
equal toys different, or calls different toys equal. Exits with 1 if a row falls below the nominal
level.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.estimates import downtime_minutes
from sengu.experiments.results.outages import Outages
from sengu.experiments.results.sample import Sample
from sengu.experiments.results.statistics.decision import RISK
from sengu.experiments.results.statistics.differences import difference, difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.decision import Decision, Goal
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    FIXED_COST,
    STREAM_SIZE,
    Cycle,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    NO_FAULT,
    Mixture,
    Start,
    sample_index,
)
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentConfig,
    IncidentStudy,
    IncidentWork,
    Parts,
)
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import yearly_mean
from sengu.experiments.study.incident_looks import IncidentChecks
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.precision import PointMetric, Precision
from sengu.experiments.study.stopping import Costs, Look
from sengu.experiments.study.workers import count_processors, map_in_order, process_pool
from sengu.sim.streams import Stream, Streams
from tests.support.incident_toy import (
    RATE_PER_S,
    RATES_PER_S,
    REPAIR_S,
    TOY,
    YEAR_S,
    compute_harm,
    compute_incident_rate,
    compute_toy_mean,
    get_next_state,
    toy_stream,
)
from tests.support.shipped_specs import design_of, profile_of

Floats = NDArray[np.float64]

SEED: Final = 20_261_221
MAX_YEARS: Final = 6_400
STUDIES: Final = 250
MIN_COVERAGE: Final = 0.94
"""The minimum acceptable coverage; the nominal level is 95 %."""

POINT: Final = StudyPoint("toy", design_of("deck-redis"), "toy", profile_of("clean-lab"))
"""A placeholder: only its name is used, since the toy replaces the simulation."""

EVENTS: Final = 20.0
"""The events per incident, as `toy_stream` reports them."""


class Scenario(NamedTuple):
    """The goal of a study: a mean with relative precision ``share``, or the better of two toys.

    ``times`` is the second toy's harm relative to the first; 0 if there is only one.
    """

    share: float
    times: float = 0.0


ROWS: Final = (Scenario(0.3), Scenario(0.3, 1.0), Scenario(0.2, 1.5), Scenario(0.2, 4.0))


class ToyWork(IncidentWork):
    """Incidents of the toy with its harm scaled by ``times``; ``number`` selects its streams."""

    def __init__(self, number: int, times: float, progress: Callable[[int], object]) -> None:
        self.number, self.times, self.progress = number, times, progress
        self.parts, self.events = Parts(TOY), 0

    def _map_streams(self, numbers: range, mixture: Mixture) -> Iterator[list[Cycle]]:
        return (toy_stream(4096 * self.number + index, mixture) for index in numbers)

    def result(self) -> IncidentStudy:
        sample = self.parts.sample()
        sample.values = sample.values * self.times
        order = IncidentConfig("toy", POINT.design, "toy", POINT.profile)
        return IncidentStudy(
            order, yearly_mean(sample), 2, sample.values, sample.weights, self.events
        )


class ToyIncidents(IncidentChecks):
    """Incidents of several toys; ``times`` maps each name to its factor on harm."""

    def __init__(self, study: Study, number: int, times: dict[str, float]) -> None:
        super().__init__(study, map, lambda incidents: None)
        self.number, self.times = number, times

    def _start_work(self, wanted: PointMetric) -> IncidentWork:
        index = 2 * self.number + [*self.times].index(wanted.design)
        return ToyWork(index, self.times[wanted.design], self._on_progress)


def sample_toy_years(random: Stream, years: range) -> list[tuple[int, float]]:
    """Sample whole years of the toy, and return the year and harm of each incident."""
    incidents, shares = list[tuple[int, float]](), RATES_PER_S / RATE_PER_S

    def wait_s(mean_s: float) -> float:
        return -mean_s * math.log(random.uniform())

    for year in years:
        state, now_s = "whole", wait_s(1 / RATE_PER_S)
        while now_s < YEAR_S:
            first, second = (sample_index(shares, random.uniform()) for _ in range(2))
            lasted_s = REPAIR_S if first == 2 else wait_s(REPAIR_S)
            after_s = wait_s(1 / RATE_PER_S)
            if after_s > lasted_s:
                second, after_s = NO_FAULT, lasted_s
            start = Start(first, 1.0, lasted_s, second, after_s)
            incidents.append((year, compute_harm(state, start, lasted_s - after_s)))
            state = get_next_state(state, first)
            now_s += lasted_s + wait_s(1 / RATE_PER_S)
    return incidents


class StudyOutcome(NamedTuple):
    """The end of a study; ``right`` is None if it was undecided at its last interim analysis."""

    right: bool | None
    by_incidents: bool
    years: int


def run_to_goal(scenario: Scenario, number: int) -> StudyOutcome:
    """Run a study on years and incidents until either estimator meets the goal."""
    times = {"one": 1.0} if not scenario.times else {"one": 1.0, "other": scenario.times}
    goal: Goal = (
        Decision("downtime", scenario.share, incidents=True)
        if scenario.times
        else Precision(scenario.share, ("downtime",), incidents=True)
    )
    points = tuple(replace(POINT, design_name=name) for name in times)
    incidents = ToyIncidents(Study(points, MAX_YEARS, precision=goal), number, times)
    events_per_year = compute_incident_rate() * EVENTS + STREAM_SIZE * FIXED_COST
    costs = Costs(len(times) * events_per_year, EVENTS + FIXED_COST)
    names = [(name, "toy") for name in times]
    history: dict[str, list[tuple[int, float]]] = {name: [] for name in times}
    streams, before = Streams(SEED, number), 0
    for years in goal.check_sizes(MAX_YEARS):
        for name, so_far in history.items():
            so_far.extend(sample_toy_years(streams.stream("years", name), range(before, years)))
        before = years
        samples = [_make_sample(years, history[name], factor) for name, factor in times.items()]
        look = Look(years, tuple(goal.measure(names, samples)))
        if look.reaches_goal(goal):
            means = [downtime_minutes(sample) for sample in samples]
            values = [sample.per_year("downtime_s") / 60 for sample in samples]
            most, least = (select(values, key=np.sum) for select in (max, min))
            return StudyOutcome(_is_right(scenario, means, difference(most - least)), False, years)
        if incidents.run_check(look, costs, lambda times: True):
            means = [study.yearly() for study in incidents.studies.values()]
            less, *others = sorted(means, key=lambda mean: mean.estimate)
            gap = difference_of_means(others[-1], less) if others else less
            return StudyOutcome(_is_right(scenario, means, gap), True, years)
    return StudyOutcome(None, False, years)


def _make_sample(years: int, incidents: Sequence[tuple[int, float]], times: float) -> Sample:
    """Build a sample in which the incidents' harm counts as downtime."""
    numbers, values = (np.array(column) for column in zip(*incidents, strict=True))
    down_s = times * values
    outages = Outages(np.arange(years))
    none_s = np.zeros(down_s.size)
    outages.add(numbers, {"downtime_s": down_s, "unserved_s": down_s, "split_brain_s": none_s})
    sums_s, horizon_s = np.bincount(numbers, down_s, years), np.full(years, YEAR_S)
    columns = {"downtime_s": sums_s, "good_s": horizon_s - sums_s, "horizon_s": horizon_s}
    return Sample(0, columns, outages, {})


def _is_right(scenario: Scenario, means: Sequence[Interval], more: Interval) -> bool:
    """Return whether the interval covers the true mean, or the comparison is decided correctly."""
    if not scenario.times:
        low, high = means[0].low, means[0].high
        return low is not None and high is not None and bool(low <= compute_toy_mean() / 60 <= high)
    less = min(mean.estimate for mean in means)
    if more.high is not None and more.high <= scenario.share * less:
        return scenario.times == 1
    return scenario.times > 1 and means[0].estimate < means[1].estimate


def measure(scenario: Scenario, studies: int = STUDIES) -> list[StudyOutcome]:
    """Run ``studies`` studies and return how each ended."""
    return [run_to_goal(scenario, number) for number in range(studies)]


def main() -> int:
    """Measure all rows in parallel and return the exit code."""
    failed = 0
    print(
        f"{'goal (precision, harm ratio)':<34}{'decided':>8}"
        f"{'right':>8}{'by incidents':>14}{'years':>7}"
    )
    with process_pool(count_processors()) as pool:
        for scenario, outcomes in zip(ROWS, map_in_order(pool, measure, ROWS), strict=True):
            decided = [outcome for outcome in outcomes if outcome.right is not None]
            right = sum(outcome.right is True for outcome in decided) / len(decided)
            share_by_incidents = sum(outcome.by_incidents for outcome in decided) / len(decided)
            years = float(np.median([outcome.years for outcome in outcomes]))
            times = f", {scenario.times:g} times as much" if scenario.times else ""
            row = f"to {100 * scenario.share:g} %{times}"
            print(
                f"{row:<34}{len(decided):>8,}{right:>8.3f}{share_by_incidents:>14.2f}{years:>7,.0f}"
            )
            least = 1 - RISK if scenario.times else MIN_COVERAGE
            failed += right < least - 2 * math.sqrt(RISK * (1 - RISK) / len(decided))
    print(f"\n{failed} rows below the nominal level")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
