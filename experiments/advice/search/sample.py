"""A sample of faults on which changes are ranked. No figure of it is printed."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from typing import ClassVar, Protocol

import numpy as np

from sengu.experiments.estimate.annual.harm import WEIGHTS_S, Floats
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.results.metrics import DOWNTIME
lazy from sengu.experiments.assessment.differences.variants import Settings
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal


class SampleCase(Protocol):
    """One or two faults that a sample replays."""

    @property
    def sources(self) -> tuple[str, ...]:
        """The names of the sources of its faults, each a cause and a target."""

    @property
    def targets(self) -> tuple[str, ...]:
        """The hosts, processes, sites or links of its faults."""


class HarmSample(ABC):
    """Some cases with their annual rates, which can be replayed in changed designs.

    A harm is a vector with the entries of `WEIGHTS_S`, each weighted as seconds of downtime.
    `measure` applies the ``priorities`` on top of that.

    Attributes:
        settings: the overrides of the design from which it was drawn.
        cases: empty if that design's year has no harm.
        exposures_s: for each case, the time a year for which its fault is present.
    """

    cases: Sequence[SampleCase]
    has_overlaps: ClassVar[bool] = True
    """Whether it can show the harm of overlapping faults, which some changes alone reduce."""

    def __init__(
        self, year: YearlyTotal | None, settings: Settings, priorities: Priorities = NO_PRIORITIES
    ) -> None:
        self.settings = settings
        self.priorities = priorities
        self.cases = []
        self.exposures_s: Floats = np.zeros(0)
        self._year = year
        self._per_year = np.zeros(0)
        self._harms: dict[tuple[Settings, int], Floats] = {}
        self._spellings: dict[frozenset[str], Settings] = {}

    @property
    def has_year(self) -> bool:
        """Whether the design from which it was drawn has an annual estimate."""
        return self._year is not None

    @property
    def year(self) -> YearlyTotal:
        """The annual estimate of the design from which it was drawn, which must have one."""
        assert self._year is not None
        return self._year

    def measure(
        self, settings: Settings, base: Settings = (), numbers: Sequence[int] | None = None
    ) -> Floats:
        """Return the annual harm with ``settings``: a row for each case, a column for each harm.

        ``numbers`` are indices into ``cases``, by default all. For ``base``, see `replay`.
        """
        weighted: Floats = self.measure_plainly(settings, base, numbers) * self.priorities
        return weighted

    def measure_downtime(
        self, settings: Settings, base: Settings = (), numbers: Sequence[int] | None = None
    ) -> Floats:
        """Return the annual downtime of each case, whatever its priority."""
        return self.measure_plainly(settings, base, numbers)[:, list(WEIGHTS_S).index(DOWNTIME)]

    def measure_plainly(
        self, settings: Settings, base: Settings = (), numbers: Sequence[int] | None = None
    ) -> Floats:
        """Like `measure`, but without the priorities."""
        if numbers is None:
            numbers = range(len(self.cases))
        settings = self._spell(settings)
        self.replay({settings: numbers}, base)

        harms = np.array([self._harms[settings, number] for number in numbers])
        rates = self._per_year[list(numbers), np.newaxis]
        annual: Floats = rates * harms.reshape(-1, len(WEIGHTS_S))
        return annual

    def replay(self, requests: Mapping[Settings, Iterable[int]], base: Settings) -> None:
        """Simulate some cases with each of some valid overrides, on all workers.

        A case keeps its harm under ``base`` if a change cannot affect it, or removes its target.
        """
        base = self._spell(base)

        missing: dict[Settings, list[int]] = {}
        for requested, numbers in requests.items():
            settings = self._spell(requested)
            new = [number for number in numbers if (settings, number) not in self._harms]
            for number in new:
                base_harm = self._harms.get((base, number), np.zeros(len(WEIGHTS_S)))
                self._harms[settings, number] = base_harm
            missing[settings] = [*missing.get(settings, ()), *new]
        self._harms.update(self._simulate(missing, base))

    @abstractmethod
    def _simulate(
        self, requests: Mapping[Settings, list[int]], base: Settings
    ) -> Iterable[tuple[tuple[Settings, int], Floats]]:
        """Return the harm of one incident of each case that may differ from that under ``base``."""

    def _spell(self, settings: Settings) -> Settings:
        """Return overrides in the order in which they first came, since sorting changes no harm."""
        return self._spellings.setdefault(frozenset(settings), settings)
