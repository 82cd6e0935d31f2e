"""An incident-mode study: batches (*parts*) of streams, each adapted to the earlier ones."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

import numpy as np

from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.importance_sampling.adaptation import (
    Observations,
    build_initial_mixture,
    fit_mixture,
)
from sengu.experiments.study.estimators.importance_sampling.control_variates import deviations
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    STREAM_SIZE,
    Cycle,
    StreamConfig,
    driven_world,
    simulate_stream,
)
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    BaseProposals,
    base_proposals,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import Floats, Mixture
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import (
    IncidentStream,
    WeightedSample,
)
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import Estimate, yearly_mean
from sengu.models.assembly.design.design import DesignSpec

_MIN_STREAMS: Final = 32
"""Heuristic: the minimum number of streams for adaptation and for an error estimate."""

_PARTS: Final = 4
"""Heuristic: the number of parts in a study.

Each part doubles the total number of streams, so the first, unadapted part is an eighth of the
study.
"""

Map = Callable[
    [Callable[[StreamConfig], list[Cycle]], Iterable[StreamConfig]], Iterable[list[Cycle]]
]


@dataclass(frozen=True)
class IncidentConfig:
    """The configuration of an incident-mode study: a design, a profile and a metric.

    ``incidents`` is the minimum number to simulate. The default is enough for the fifty states of
    ``deck-full``, and takes minutes on two cores.
    """

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    incidents: int = 20_000
    metric: Metric = DOWNTIME
    seed: int = 0
    life_years: int = 1

    @property
    def streams(self) -> int:
        """The number of streams: enough for ``incidents``, and for an error estimate."""
        return max(_MIN_STREAMS, -(-self.incidents // STREAM_SIZE))

    @property
    def simulated(self) -> int:
        """The number of incidents that will be simulated."""
        return self.streams * STREAM_SIZE


@dataclass(frozen=True)
class IncidentStudy:
    """The result of an incident-mode study.

    Attributes:
        order: the study's configuration.
        estimate: the annual mean.
        states: the number of quiescent states in which incidents began.
        values: each incident's value, in the unit of the metric's column.
        a_year: the unbiased annual rate that each incident represents.
        events: the simulation cost, in events.
    """

    order: IncidentConfig
    estimate: Estimate
    states: int
    values: Floats = field(compare=False, repr=False)
    a_year: Floats = field(compare=False, repr=False)
    events: int = 0

    @property
    def incidents(self) -> int:
        """The number of simulated incidents."""
        return self.values.size

    def yearly(self) -> Interval:
        """Return the mean in the metric's unit."""
        return replace(self.estimate.interval.scaled(1 / self.order.metric.scale), period=INCIDENT)


def run_incident_study(
    config: IncidentConfig,
    map_over: Map = map,
    progress: Callable[[int], object] = lambda incidents: None,
) -> IncidentStudy:
    """Run a study, calling ``progress`` with the size of each finished stream.

    The result depends only on ``config``, so ``map_over`` may be parallel. Raises
    IncidentModeError if incident mode does not apply.
    """
    work = IncidentWork(config, map_over, progress)
    work.begin(config.streams)
    return work.result()


class IncidentWork:
    """An incident study in progress, which can be extended.

    An exception from ``progress`` interrupts `begin` or `double`; calling the method again resumes.
    """

    def __init__(
        self,
        config: IncidentConfig,
        map_over: Map = map,
        progress: Callable[[int], object] = lambda incidents: None,
    ) -> None:
        self.config, self.map_over, self.progress = config, map_over, progress
        first = driven_world(config.design, config.profile, config.seed, 0)
        self.parts = Parts(base_proposals(first.world), config.life_years)
        self.events = 0

    def begin(self, streams: int) -> None:
        """Simulate the first ``streams`` streams."""
        self.parts.begin(streams, self._simulate)

    @property
    def incidents(self) -> int:
        """The number of incidents so far."""
        return STREAM_SIZE * len(self.parts.streams)

    def double(self) -> None:
        """Double the number of incidents."""
        self.parts.add(2 * len(self.parts.streams), self._simulate)

    def _map_streams(self, numbers: range, mixture: Mixture) -> Iterable[list[Cycle]]:
        config = self.config
        common = (config.design, config.profile, config.seed)
        configs = [
            StreamConfig(*common, number, config.metric.column, mixture) for number in numbers
        ]
        return self.map_over(simulate_stream, configs)

    def _simulate(self, numbers: range, mixture: Mixture) -> Iterator[list[Cycle]]:
        for incidents in self._map_streams(numbers, mixture):
            self.events += sum(incident.cost for incident in incidents)
            yield incidents
            # Report only after the stream is stored, because `progress` may raise.
            self.progress(len(incidents))

    def result(self) -> IncidentStudy:
        """Return the estimate from all incidents so far."""
        return self._build_result(self.parts.sample())

    def downtime_without_split_brain(self) -> IncidentStudy:
        """Return the downtime estimate, excluding downtime during a split brain."""
        cycles = (cycle for stream in self.parts.streams for cycle in stream.incidents)
        split_s = np.array([cycle.split_unserved_s for cycle in cycles])
        sample = self.parts.sample()
        # Differences of running totals leave rounding errors where the two are equal.
        split_s = np.where(np.isclose(split_s, sample.values), sample.values, split_s)
        return self._build_result(sample.subtract(split_s))

    def _build_result(self, sample: WeightedSample) -> IncidentStudy:
        return IncidentStudy(
            self.config,
            yearly_mean(sample),
            np.unique(sample.before).size,
            sample.values,
            sample.per_year(),
            int(sample.costs.sum()),
        )


StreamSimulator = Callable[[range, Mixture], Iterable[Sequence[Cycle]]]
"""A function that simulates the streams with the given numbers."""


class Parts:
    """Batches of streams; the proposal of each batch is fitted to the earlier ones."""

    def __init__(self, base: BaseProposals, life_years: int = 1) -> None:
        self.base, self.life_years = base, life_years
        self.streams: list[IncidentStream] = []
        self.mixtures: list[Mixture] = []
        self.ends: list[int] = []

    def begin(self, size: int, simulate_streams: StreamSimulator) -> None:
        """Simulate ``size`` streams in parts that double the total each time."""
        for part in reversed(range(_PARTS)):
            if size >> part > len(self.streams):
                self.add(size >> part, simulate_streams)

    def add(self, end: int, simulate_streams: StreamSimulator) -> None:
        """Add a part that ends at stream ``end``, or resume an interrupted part."""
        if not self.ends or len(self.streams) == self.ends[-1]:
            self.mixtures.append(
                fit_mixture(self.base, _observations(self.sample()))
                if self.ends
                else build_initial_mixture(self.base)
            )
            self.ends.append(end)
        part = len(self.ends) - 1
        for incidents in simulate_streams(
            range(len(self.streams), self.ends[-1]), self.mixtures[-1]
        ):
            self.streams.append(IncidentStream(incidents, part))

    def sample(self) -> WeightedSample:
        """Return all incidents so far."""
        return WeightedSample(self.streams, self.base, self.mixtures, self.life_years)


def _observations(simulated: WeightedSample) -> Observations:
    """Return the observations that the next proposal is fitted to.

    An incident's value is reduced by the excess of awaited durations, and increased by the change
    in expected annual harm between its two states: a latent fault is harmless itself, but turns the
    next fault into a long outage. Only the deviation from the expectation given the start matters,
    because the rest has known probabilities.
    """
    sample = simulated.subtract(simulated.awaited)
    expected = sample.means_by_state(sample.stream_counts)
    values = sample.values + expected[sample.after] - expected[sample.before]
    states = [sample.state_names[state] for state in sample.before]
    return Observations(
        states, sample.starts, sample.weights, deviations(sample, values), sample.costs
    )
