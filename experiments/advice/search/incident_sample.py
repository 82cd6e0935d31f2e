"""A small importance sample of a year's incidents, which can be replayed in changed designs.

It ranks changes, and no figure of it is printed: it lacks the faults of new hosts and sites, and of
a design's states it knows only where the masters are.
"""

from bisect import bisect
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import MEASURED, WEIGHTS_S, Floats
from sengu.experiments.estimate.annual.incident_rows import find_masters
from sengu.experiments.estimate.annual.incidents import (
    History,
    Incident,
    NotIntegrable,
    simulate,
    trim_worlds,
)
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource, list_sources
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.estimate.decisions.priorities import Priorities, read_priorities
from sengu.experiments.outcomes.placements import Placement, locate_masters
from sengu.experiments.spec.parts import SHARED, DesignParts
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from sengu.sim.streams import Streams

SIZE: Final = 48
"""Heuristic: the incidents that are drawn. Similar ones are then merged."""

_MIN_CASES: Final = 12
"""Heuristic: the fewest cases after merging, so that no single timer phase decides a race."""

_EXPOSURE_SHARE: Final = 0.25
"""Heuristic: this share is drawn by rate and duration, to reveal the outages that a change adds."""

_DURATIONS_S: Final = 10.0, 60.0, 1500.0
"""Heuristic: faults between two of these durations outlast about the same timeouts."""

_UNRECOVERED_S: Final = 86_400.0
"""Heuristic: the downtime that counts for an incident from which a design does not recover."""

_MIN_USES: Final = 3
"""Saving a world costs about as much as building another, so it pays from the third incident."""

_MAX_WORLDS: Final = 32
"""Heuristic: a search rarely returns to an older world, and each one slows garbage collection."""

_QUANTILES: Final = [1 - 2 ** (-step / 16) for step in range(1, 480)]
"""A grid of quantiles of a fault's duration; the tail probability halves every 16 entries."""

_COLUMNS: Final = [MEASURED.index(metric.harm) for metric in WEIGHTS_S]
_WEIGHTS: Final = np.array([*WEIGHTS_S.values()])

_Layout = tuple[Settings, frozenset[tuple[str, str]]]
"""A change, and its processes with their hosts; a Sentinel may move with the master."""


class Case(NamedTuple):
    """An incident: where the masters are, a fault, and perhaps a second one after a delay in ns."""

    placement: Placement
    first: Injection
    second: tuple[int, Injection] | None = None

    @property
    def sources(self) -> tuple[str, ...]:
        """The names of the sources of its faults, each a cause and a target."""
        if self.second is None:
            return (self.first.source,)
        _, second_fault = self.second
        return self.first.source, second_fault.source

    @property
    def targets(self) -> tuple[str, ...]:
        """The hosts, processes, sites or links of its faults."""
        return tuple(source.partition(" ")[2] for source in self.sources)


class _Row(NamedTuple):
    """An incident of the annual model. ``exposure_s`` is how long it affects the service."""

    masters: tuple[str, ...] | None
    first: Injection
    per_year: float
    harms_s: Floats
    exposure_s: float = 0.0
    second: tuple[int, Injection] | None = None

    @property
    def kind(self) -> tuple[object, ...]:
        """A key that is equal for incidents that differ in little but the size of their harm."""
        is_notable = self.harms_s > ANNUAL_SHARE * max(self.harms_s.sum(), self.exposure_s)
        duration_class = bisect(_DURATIONS_S, self.exposure_s)

        second_source = None
        if self.second:
            _, second_fault = self.second
            second_source = second_fault.source

        faults = (self.first.source, self.first.spared, second_source)
        return self.masters, *faults, duration_class, *is_notable.tolist()

    @property
    def size_s(self) -> float:
        """Its harm, or its duration if that is more."""
        return max(float(self.harms_s.sum()), self.exposure_s)


def draw_systematically(weights: Floats, size: int, shift: float = 0.5) -> Counter[int]:
    """Return how often each index occurs in a systematic sample, in proportion to its weight."""
    bounds = weights.cumsum()
    positions = (np.arange(size) + shift) / size * bounds[-1]
    return Counter(np.searchsorted(bounds, positions).tolist())


class IncidentSample(HarmSample):
    """The sample of an estimate by the annual model."""

    cases: list[Case]

    def __init__(self, evaluator: FixEvaluator, year: YearlyTotal, settings: Settings = ()) -> None:
        super().__init__(year, settings, read_priorities(evaluator.design.spec))
        self._design = evaluator.variants.require(Scenario(settings))
        self._evaluator = evaluator
        self._sources: dict[_Layout, dict[str, IncidentSource]] = {}
        self._originals = {fault.name: fault.source for fault in year.faults}
        self._uses = Counter[Setup]()

        if isinstance(year.distribution, DrawnYears) and any(map(year.mean_of, WEIGHTS_S)):
            singles = _list_rows(year.distribution, self._design)
            pairs = _list_pairs(year.distribution)
            self._draw(year, [*singles, *pairs])

    def _draw(self, year: YearlyTotal, rows: Sequence[_Row]) -> None:
        """Choose the cases, and the annual rate that each stands for."""
        probabilities = _choose_probabilities(rows, self.priorities)
        stream = Streams(self._evaluator.seeds.start, 0).stream("fixes", "sample")
        counts = draw_systematically(probabilities, SIZE, shift=stream.uniform_at(0))

        # Importance sampling: scale each rate by the actual over the expected number of draws.
        rows_by_kind = defaultdict[object, list[_Row]](list)
        for index, count in counts.items():
            row = rows[index]
            expected_count = SIZE * probabilities[index]
            per_year = row.per_year * count / expected_count
            rows_by_kind[row.kind].append(row._replace(per_year=per_year))

        groups = _split_largest(rows_by_kind.values())
        drawn = [_merge(similar_rows) for similar_rows in groups]
        self.cases = [_make_case(row, year, self._design) for row in drawn]
        self._per_year = np.array([row.per_year for row in drawn])

        # In another state, an incident can do far more harm. It must not outweigh the others.
        expected_s = self._per_year * [row.harms_s.sum() for row in drawn]
        limits_s = np.maximum(expected_s, expected_s.mean())
        replayed_s = self.measure_plainly(self.settings, self.settings).sum(axis=1)
        excessive = replayed_s > limits_s
        self._per_year[excessive] *= limits_s[excessive] / replayed_s[excessive]
        self.exposures_s = self._per_year * [row.exposure_s for row in drawn]

    def _simulate(
        self, requests: Mapping[Settings, list[int]], base: Settings
    ) -> Iterable[tuple[tuple[Settings, int], Floats]]:
        scenarios = {}
        for settings, numbers in requests.items():
            for number in self._select_affected(settings, base, numbers):
                scenarios[settings, number] = Scenario(settings, self.cases[number].placement)
        self._load(list(scenarios.values()))

        incidents = {}
        for settings, number in scenarios:
            if incident := self._make_incident(settings, self.cases[number]):
                incidents[settings, number] = incident

        self._uses.update(incident.setup for incident in incidents.values())
        jobs = [self._share_world(incident) for incident in incidents.values()]
        harms = self._evaluator.workers.map_over(_simulate, jobs)
        return zip(incidents, harms, strict=True)

    def _load(self, scenarios: Sequence[Scenario]) -> None:
        """Load some designs, and the sources of each of their layouts."""
        evaluator = self._evaluator
        evaluator.variants.preload(scenarios)

        points: dict[_Layout, tuple[DesignSpec, ProfileSpec]] = {}
        for scenario in dict.fromkeys(scenarios):
            design = evaluator.variants.build(scenario)
            if design is None:
                continue
            layout = _read_layout(scenario.settings, design)
            if layout not in self._sources:
                points.setdefault(layout, (design, evaluator.variants.profile_for(design)))

        map_over = evaluator.workers.map_over if evaluator.variants.can_load_in_workers else map
        sources = map_over(_name_sources, points.values())
        self._sources.update(zip(points, sources, strict=True))

    def _share_world(self, incident: Incident) -> Incident:
        is_shared = self._uses[incident.setup] >= _MIN_USES
        return incident._replace(history=History(0, is_shared=is_shared))

    def _select_affected(self, settings: Settings, base: Settings, numbers: list[int]) -> list[int]:
        """Drop the cases that touch only data stores in which two designs do not differ."""
        if settings == base or not numbers:
            return numbers

        design = self._evaluator.variants.build(Scenario(settings))
        base_design = self._evaluator.variants.build(Scenario(base))
        assert design is not None and base_design is not None
        parts = DesignParts(design)
        changed_parts = parts.changed_from(base_design) | {SHARED}

        affected = set()
        for name, source in self._originals.items():
            if parts.touched_by(source.target) & changed_parts:
                affected.add(name)
        return [number for number in numbers if affected.intersection(self.cases[number].sources)]

    def _make_incident(self, settings: Settings, case: Case) -> Incident | None:
        """Return a case in a changed design; None if that is invalid, or lacks its target."""
        evaluator = self._evaluator
        design = evaluator.variants.build(Scenario(settings, case.placement))
        if design is None:
            return None

        sources = self._sources[_read_layout(settings, design)]
        if not all(name in sources for name in case.sources):
            return None

        setup = Setup(design, evaluator.variants.profile_for(design), evaluator.seeds.start)
        first = self._spare_new_hosts(case.first, sources[case.first.source])
        return Incident(setup, frozenset(), History(0), first, case.second)

    def _spare_new_hosts(self, injection: Injection, source: IncidentSource) -> Injection:
        """Draw whether a partial fault of a site affects the hosts that a change has put there."""
        original_hosts = self._originals.get(source.name, source).exposed_hosts
        new_hosts = [host for host in source.exposed_hosts if host not in original_hosts]
        streams = Streams(injection.nonce, 0)

        spared = list(injection.spared)
        for host in new_hosts:
            if streams.stream("fixes", host).uniform_at(0) > source.p_affected:
                spared.append(host)
        return injection._replace(spared=tuple(spared))


def _read_layout(settings: Settings, design: DesignSpec) -> _Layout:
    return settings, frozenset((program.process, program.host) for program in design.programs())


def _name_sources(point: tuple[DesignSpec, ProfileSpec]) -> dict[str, IncidentSource]:
    """Return the sources of a changed design; none if a fault of the profile does not apply."""
    try:
        return {source.name: source for source in list_sources(*point)}
    except ValueError:
        return {}


def _simulate(incident: Incident) -> Floats:
    trim_worlds(_MAX_WORLDS)
    try:
        return _weigh(simulate(incident).harm)
    except NotIntegrable:
        return np.array([_UNRECOVERED_S, 0.0, 0.0])


def _weigh(harm: Floats) -> Floats:
    weighted: Floats = _WEIGHTS * harm[_COLUMNS].clip(0)
    return weighted


def _list_rows(years: DrawnYears, design: DesignSpec) -> Iterator[_Row]:
    """Yield the single incidents of the annual model, source by source.

    A cell of the model is one source of faults in one state. A harmless cell yields one row too.
    """
    model = years.model
    table = model.table
    servers = [
        f"{program.process}@{program.host}"
        for program in design.programs()
        if program.system.stores_data
    ]
    first_joint_state = len(table.masters)
    joint_sources = {cell.source for cell in table.cells if cell.state >= first_joint_state}

    for cell in sorted(table.cells, key=lambda cell: (cell.source, cell.state)):
        if cell.source in joint_sources and cell.state < first_joint_state:
            continue  # Its harm is in the joint states.

        source = model.sources[cell.source]
        sequence = PointSequence(years.seed, *cell.key)
        masters = find_masters(table, cell.state)
        duration = source.duration if source.can_affect(design, servers) else None

        for position, index in enumerate(cell.indices.tolist() or [0]):
            injection, weight = sequence.select(source, index)
            harms_s = np.zeros_like(_WEIGHTS)
            if cell.size:
                weight = cell.weights[position]
                harms_s = _weigh(cell.harms[position])

            yield _Row(
                masters=masters,
                first=injection,
                per_year=model.frequency_of(cell) * weight,
                harms_s=harms_s,
                exposure_s=duration.value_at(injection.quantile or 0.5) if duration else 0.0,
            )


def _list_pairs(years: DrawnYears) -> Iterator[_Row]:
    """Yield the overlapping faults that do more harm together than alone."""
    model = years.model
    table = model.table
    details = table.pair_details
    if details is None:
        return

    # In `model.frequencies`, the pairs follow the single incidents.
    single_count = sum(cell.size for cell in table.cells)
    for number, (first_source, second_source) in enumerate(table.overlaps.sources.tolist()):
        per_year = float(model.frequencies[single_count + number])
        harms_s = _weigh(table.overlaps.harms[number])
        if per_year > 0 and harms_s.any():
            first_s, delay_s, second_s = details.times_s[number].tolist()
            first_fault = _inject_for(model.sources[first_source], first_s, number)
            second_fault = _inject_for(model.sources[second_source], second_s, number)
            yield _Row(
                masters=find_masters(table, int(details.states[number])),
                first=first_fault,
                per_year=per_year,
                harms_s=harms_s,
                second=(from_seconds(delay_s), second_fault),
            )


def _inject_for(source: IncidentSource, lasts_s: float, nonce: int) -> Injection:
    """Return a fault that lasts at least this long, and spares no host."""
    quantile = None
    if source.duration is not None:
        place = bisect(_QUANTILES, lasts_s, hi=len(_QUANTILES) - 1, key=source.duration.value_at)
        quantile = _QUANTILES[place]
    return Injection(source.name, quantile, (), nonce)


def _choose_probabilities(rows: Sequence[_Row], priorities: Priorities) -> Floats:
    """Return the probability with which each row is drawn.

    Small harms and causes get more than their share, since they are what the first changes leave.
    To that end, each is divided by the square root of its total.
    """
    rates = np.array([row.per_year for row in rows])
    # A harm that counts less is still sampled, so that its finding is credited to the right step.
    factors = np.maximum(priorities, 1.0)
    annual_s = rates[:, np.newaxis] * np.array([row.harms_s for row in rows]) * factors
    totals_s = annual_s.sum(axis=0)
    importance = (annual_s / np.sqrt(1 + totals_s)).sum(axis=1)

    indices_by_cause = defaultdict[str, list[int]](list)
    for index, row in enumerate(rows):
        cause, _, _ = row.first.source.partition(" ")
        if row.second:
            cause = ""  # All pairs count as one cause.
        indices_by_cause[cause].append(index)
    for indices in indices_by_cause.values():
        importance[indices] /= np.sqrt(importance[indices].sum()) or 1.0

    by_harm = _normalise(importance)
    by_exposure = _normalise(rates * [row.exposure_s for row in rows])
    return _normalise((1 - _EXPOSURE_SHARE) * by_harm + _EXPOSURE_SHARE * by_exposure)


def _normalise(weights: Floats) -> Floats:
    shares: Floats = weights / (weights.sum() or 1.0)
    return shares


def _split_largest(kinds: Iterable[list[_Row]]) -> list[list[_Row]]:
    """Split the group with the most rows at its median, until there are `_MIN_CASES` groups."""
    groups = list(kinds)
    row_count = sum(len(group) for group in groups)
    while len(groups) < min(_MIN_CASES, row_count):
        largest = max(range(len(groups)), key=lambda index: len(groups[index]))
        by_size = sorted(groups[largest], key=lambda row: row.size_s)
        half = len(by_size) // 2
        groups[largest : largest + 1] = by_size[:half], by_size[half:]
    return groups


def _merge(rows: Sequence[_Row]) -> _Row:
    """Return the median of some rows of one kind, at a rate that makes it stand for them all."""
    by_size = sorted(rows, key=lambda row: row.size_s)
    median = by_size[(len(rows) - 1) // 2]
    annual_s = sum(row.per_year * row.size_s for row in rows)
    return median._replace(per_year=annual_s / median.size_s)


def _make_case(row: _Row, year: YearlyTotal, design: DesignSpec) -> Case:
    """Place the masters of a row. If a host stands in for a master, the two swap their faults."""
    likeliest_masters = max(year.placements, key=lambda masters: year.placements[masters])
    placement, stand_ins = locate_masters(design, row.masters or likeliest_masters)
    swaps = stand_ins | {new: old for old, new in stand_ins.items()}

    def redirect(injection: Injection) -> Injection:
        cause, _, target = injection.source.rpartition(" ")
        return injection._replace(source=f"{cause} {swaps.get(target, target)}")

    second = None
    if row.second:
        delay_ns, second_fault = row.second
        second = (delay_ns, redirect(second_fault))
    return Case(placement=placement, first=redirect(row.first), second=second)
