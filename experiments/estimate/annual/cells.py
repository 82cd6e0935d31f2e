"""A cell: the incidents of one fault in one state, stratified by the fault's duration."""

from collections.abc import Callable, Generator, Iterator
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.ageing import WorldEffect, measure_world_effect
from sengu.experiments.estimate.annual.batches import Steps
from sengu.experiments.estimate.annual.harm import (
    COUNTS,
    DOWN,
    FAILOVERS,
    LONG,
    LOST,
    MEASURED,
    SPLIT,
    Columns,
    Floats,
    assume_single_episodes,
    subtract_harms,
    to_vector,
)
from sengu.experiments.estimate.annual.incidents import History, Incident, Outcome
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence, select_probe
from sengu.experiments.estimate.annual.sources import IncidentSource, list_chosen_servers
from sengu.experiments.estimate.annual.strata import Ageing, Draw, Simulated, Stratum
from sengu.experiments.estimate.annual.table import CellSample, weigh
from sengu.experiments.results.metrics import DOWNTIME, FAILOVERS_NEEDLESS, INTERVENTIONS
from sengu.experiments.simulation.recording.rest_state import RestState

FIRST_SIZE: Final = 2
"""The size of a cell's first sample. Each refinement doubles it."""

_PROBE: Final = -1
"""The index of the probe in a cell's sequence of points."""

_MAX_FIRST_AGED: Final = 16
"""Heuristic: a sample in aged worlds begins at half the size of the one before, or at most this."""

PLAUSIBLE: Final = 1 / 3
"""Heuristic: a sample of n incidents may hide an outcome that has a probability of this / n.

This applies to an outage if the fault caused any downtime or affects random hosts, and to a
split brain if it caused a failover. For example, mysqlfailover exits in 1 failover of 130, and the
outage lasts until the repair.
"""

IMPLAUSIBLE: Final = 0.005
"""Heuristic: the same for an outcome of which the sample shows no sign."""

_MAX_IMPLAUSIBLE_S: Final = 6 * 3600.0
"""Heuristic: the longest such outcome. A harmless fault of weeks would else take all the work."""

_MISSED: Final = 1.5
"""By the rule of three, a sample can miss three outcomes; that is two standard errors of this."""

_INTERVENTION_S: Final = 300.0
"""Heuristic: how long a hidden outcome outlasts its fault, until an operator ends it."""

_SWITCHING_S: Final = 30.0
"""Heuristic: how long clients may write to an old master beyond the split brain that was seen."""

_MIN_RESPONSES: Final = 8
"""Heuristic: fewer incidents do not show how much an operator's response time varies."""

_INTERVENTIONS: Final = MEASURED.index(INTERVENTIONS.harm)

Numbering = Callable[[RestState], int]
"""Returns the index of a state in the table."""


class IncidentPoint(NamedTuple):
    """A simulated incident; points sort by the duration of their fault."""

    position: float
    place: int
    likelihood_ratio: float
    lasts_s: float
    history: History
    outcome: Outcome


class Cell:
    """The growing sample of one fault in one state.

    A severe *probe* comes first. If it has no effect, the cell starts without a sample, unless no
    single incident is the worst case: the fault affects only some hosts of a site, or a server that
    clients choose at random, or random at-boot faults come with it.

    Attributes:
        stratum: the state before each incident.
        number: the index of the source.
        moves_only: only the transitions count, since other cells measure the harm.
        points: the sample, ordered by position.
        ageing: if set, the next refinement replaces a sample from saved worlds.
    """

    def __init__(
        self,
        stratum: Stratum,
        number: int,
        source: IncidentSource,
        on_outcome: Callable[[Cell, Incident, Outcome], None] | None = None,
        *,
        moves_only: bool = False,
    ) -> None:
        self.stratum = stratum
        self.number = number
        self.source = source
        self._on_outcome = on_outcome
        self.moves_only = moves_only
        design = stratum.setup.design
        hits_choice = not moves_only and source.can_affect(design, list_chosen_servers(design))
        self._has_random_hosts = bool(source.exposed_hosts or source.follows or hits_choice)
        self.ageing: Ageing | None = None
        self._is_aged = False
        self._discarded = 0
        self._key = source.name, *stratum.key
        self._sequence = PointSequence(stratum.setup.seed, *self._key)
        self.points: list[IncidentPoint] = []
        self._sample: CellSample | None = None
        self._sample_version: tuple[int, Numbering] | None = None

    def explore(self) -> Steps:
        """Simulate the probe and, unless it shows the fault to be harmless, the first sample."""
        injection = select_probe(self.source, self._sequence.nonce(_PROBE))
        self._probed_s = self._duration_of(injection)
        results = yield from self._simulate({_PROBE: injection})
        _, self.probe = results[_PROBE]
        if self._has_random_hosts or self.source.booted_hosts or not self.is_harmless:
            yield from self.refine()

    def refine(self) -> Steps:
        """Double the sample."""
        size = 2 * len(self.points)
        if self.ageing and not self._is_aged:
            size = min(len(self.points) // 2, _MAX_FIRST_AGED)
            self._discard_saved_worlds()

        injections: dict[int, Injection] = {}
        ratios: dict[int, float] = {}
        for index in range(len(self.points), max(FIRST_SIZE, size)):
            injections[index], ratios[index] = self._sequence.select(self.source, index)
        results = yield from self._simulate(injections)

        for index, (history, outcome) in results.items():
            point = IncidentPoint(
                position=self._sequence.position(index),
                place=index,
                likelihood_ratio=ratios[index],
                lasts_s=self._duration_of(injections[index]),
                history=history,
                outcome=outcome,
            )
            self.points.append(point)
        self.points.sort(key=lambda point: point.position)

    def _discard_saved_worlds(self) -> None:
        """Drop the sample from saved worlds, so that one from aged worlds can replace it."""
        self._is_aged = True
        self._discarded = len(self.points)
        self.points = []
        self._sample = None

    def _duration_of(self, injection: Injection) -> float:
        """Return how long a fault lasts, in seconds; 0 if that is constant."""
        if self.source.duration is None or injection.quantile is None:
            return 0.0
        return self.source.duration.value_at(injection.quantile)

    def _simulate(
        self, injections: dict[int, Injection]
    ) -> Generator[list[Incident], list[Outcome], dict[int, tuple[History, Outcome]]]:
        """Return the world and the outcome of each injection, by its index in the sequence."""
        draws = [
            Draw(injection, place=max(0, index), coordinate=self._sequence.coordinate(index, 1))
            for index, injection in injections.items()
        ]
        simulated = yield from self.stratum.simulate(draws, self.ageing)
        outcomes = yield from self._separate_boot_faults(simulated)
        results = {}
        for index, (incident, _), outcome in zip(injections, simulated, outcomes, strict=True):
            if self._on_outcome:
                self._on_outcome(self, incident, outcome)
            results[index] = incident.history, outcome
        return results

    def _separate_boot_faults(
        self, simulated: Simulated
    ) -> Generator[list[Incident], list[Outcome], list[Outcome]]:
        """Divide the harm between a fault and the at-boot faults that followed it.

        The fault has the harm and the duration of the same incident without them, and the state
        that it leaves with them. Each of them has the harm that it adds, in a cell of its own.
        """
        plain = {
            incident: incident._replace(first=incident.first.without_boot_faults())
            for incident, outcome in simulated
            if outcome.boot_faults and not self.moves_only
        }
        without: dict[Incident, Outcome] = {}
        if plain:
            plain_outcomes = yield list(plain.values())
            without = dict(zip(plain, plain_outcomes, strict=True))
        outcomes = []
        for incident, both in simulated:
            alone = without.get(incident, both)
            if self.source.follows:
                added = subtract_harms(both.harm, [alone.harm])
                outcome = both._replace(harm=added, state=self.stratum.state)
            else:
                outcome = both._replace(
                    harm=alone.harm,
                    duration_s=alone.duration_s,
                    active_s=alone.active_s,
                    redundancy=alone.redundancy,
                )
            outcomes.append(outcome)
        return outcomes

    @property
    def is_harmless(self) -> bool:
        """Whether no incident so far had any effect."""
        harms = FAILOVERS if self.moves_only else slice(None)
        outcomes = (self.probe, *(point.outcome for point in self.points))
        return not any(out.harm[harms].any() or out.state != self.stratum.state for out in outcomes)

    @property
    def weights(self) -> Floats:
        """The probability that each point represents."""
        return weigh(np.array([point.likelihood_ratio for point in self.points]))

    @property
    def mean_active_s(self) -> float:
        """The mean duration of the fault."""
        duration = self.source.duration
        return duration.mean_s if duration else self.probe.active_s

    @property
    def mean_duration_s(self) -> float:
        """The mean time from the fault until the world is at rest; a guess without a sample."""
        if self.points:
            return float(self.weights @ [point.outcome.duration_s for point in self.points])
        duration = self.source.duration
        rested_s = self.probe.duration_s
        if duration is None:
            return rested_s
        # Timers that a long fault leaves running are not started by one that is over at once.
        settling_s = max(0.0, rested_s - self._probed_s)
        return min(rested_s, duration.mean_s + min(settling_s, 10 * duration.mean_s))

    @property
    def mean_disturbance_s(self) -> float:
        """The mean duration of the fault, and of the recovery from it."""
        duration = self.source.duration
        if duration is None:
            return self.mean_duration_s
        if not self.points:
            return max(duration.mean_s, self.mean_duration_s)
        recoveries_s = [max(0.0, point.outcome.duration_s - point.lasts_s) for point in self.points]
        return duration.mean_s + float(self.weights @ recoveries_s)

    @property
    def p_failover(self) -> float:
        """The probability that the fault causes a failover."""
        return float(self.weights @ [point.outcome.harm[FAILOVERS].any() for point in self.points])

    @property
    def undecided(self) -> Floats:
        """The mean of `Outcome.undecided`; that of the probe without a sample."""
        if self.points:
            return np.array(self.weights @ [point.outcome.undecided for point in self.points])
        return np.array(self.probe.undecided)

    @property
    def duration_error(self) -> Floats:
        """The error of the mean harm if that is proportional to the duration, as in the probe.

        The variance of a small sample can miss it: two similar durations look like a constant harm.
        """
        duration = self.source.duration
        if duration is None or self.moves_only or not (self.points and self._probed_s):
            return np.zeros_like(self.probe.harm)
        sampled_s = float(self.weights @ [point.lasts_s for point in self.points])
        error_s = sampled_s - duration.mean_s
        return self.probe.harm * error_s / max(self._probed_s, duration.mean_s)

    @property
    def agreement_error(self) -> Floats:
        """The error of the mean harm if all incidents have had it, and agree by chance.

        Eight harmful incidents in a row look certain, but are common if one in four is harmless.
        This applies if the hosts are random, and to lost writes, which depend on the last save.
        It also applies to a few incidents with an operator, whose response times may be alike.
        """
        if self.moves_only or not self.points:
            return np.zeros_like(self.probe.harm)
        harms = np.array([point.outcome.harm for point in self.points])
        has_few_responses = len(harms) < _MIN_RESPONSES and harms[:, _INTERVENTIONS].all()
        is_random = np.full(harms.shape[1], self._has_random_hosts or has_few_responses)
        is_random[LOST] = True
        error = self.weights @ harms * _MISSED / (len(harms) + 1)
        errors: Floats = np.where(is_random & harms.all(axis=0), error, 0.0)
        return errors

    @property
    def is_race(self) -> bool:
        """Whether a data server that users need crashes, so that its restart races with a failover.

        Timer phases decide that. No duration makes the probe a worst case, and two incidents that
        agree say little about the next.
        """
        source = self.source
        if self.moves_only or source.is_transient or source.duration or source.planned:
            return False
        programs = self.stratum.setup.design.programs()
        servers = (f"{each.process}@{each.host}" for each in programs if each.system.stores_data)
        return bool(self.probe.harm[DOWN]) and source.target in servers

    @property
    def refinement_cost(self) -> int:
        """The expected cost of doubling the sample, in kernel events."""
        costs = sum(point.outcome.cost for point in self.points)
        return costs or FIRST_SIZE * self.probe.cost

    def list_incidents(self) -> Iterator[Incident]:
        """Yield the incident of each point; it has at-boot faults only if they are the source."""
        for point in self.points:
            injection, _ = self._sequence.select(self.source, point.place)
            if point.outcome.boot_faults and not self.source.follows:
                injection = injection.without_boot_faults()
            yield Incident(self.stratum.setup, self.stratum.subjects, point.history, injection)

    def measure_world_effect(self, per_year: float) -> WorldEffect:
        """Return how much the saved worlds decide the headline harms, at a rate of the fault."""
        histories = self.stratum.histories
        # The histories are long tuples, and slow to hash.
        places = {id(history): place for place, history in enumerate(histories)}
        return measure_world_effect(
            frequencies=per_year * self.weights,
            harms=np.array([point.outcome.harm[:LONG] for point in self.points]),
            lasts_s=np.array([point.lasts_s for point in self.points]),
            worlds=np.array([places.get(id(point.history), -1) for point in self.points]),
        )

    def to_sample(self, numbering: Numbering, columns: Columns) -> CellSample:
        """Return the sample as arrays; it is cached until the sample or the numbering changes."""
        version = (len(self.points), numbering)
        if self._sample is None or self._sample_version != version:
            self._sample = self._build_sample(numbering, columns)
            self._sample_version = version
        return self._sample

    def _build_sample(self, numbering: Numbering, columns: Columns) -> CellSample:
        outcomes = [point.outcome for point in self.points]
        harms = np.array([outcome.harm for outcome in outcomes]).reshape(-1, self.probe.harm.size)
        hidden_harms, hidden_counts = self._hidden_outcomes(harms, columns)
        probe_harm = self.probe.harm
        if self.moves_only:
            harms = np.zeros_like(harms)
            probe_harm = np.zeros_like(probe_harm)
            hidden_harms = np.zeros_like(hidden_harms)
        return CellSample(
            state=numbering(self.stratum.state),
            source=self.number,
            key=self._key,
            indices=np.array([point.place for point in self.points], dtype=np.int64),
            ratios=np.array([point.likelihood_ratio for point in self.points]),
            harms=columns.widen(harms),
            targets=np.array([numbering(outcome.state) for outcome in outcomes], dtype=np.int64),
            hidden_harms=hidden_harms,
            hidden_counts=hidden_counts,
            probe_harm=columns.widen(probe_harm),
        )

    def _hidden_outcomes(self, harms: Floats, columns: Columns) -> tuple[Floats, Floats]:
        """Return the harms and the counts of what the sample may have missed.

        These are an outage until the fault's end, a split brain, and last a move to another state.
        """
        seen = np.vstack([harms, self.probe.harm])
        fails_over = bool(seen[:, FAILOVERS].any())
        may_stop = fails_over or self._has_random_hosts or seen[:, DOWN].any()
        intervention_s = _INTERVENTION_S if fails_over else 0.0

        fault_s = self.source.duration.mean_s if self.source.duration else self.mean_duration_s
        if not may_stop:
            fault_s = min(fault_s, _MAX_IMPLAUSIBLE_S)

        outage = self._hidden_outage(harms, fault_s, intervention_s)
        split_brain = self._hidden_split_brain(harms, fault_s, intervention_s, columns.write_rates)
        move: dict[str, float] = {}
        vectors = np.array(
            [to_vector(harm, columns.stores) for harm in (outage, split_brain, move)]
        )
        assume_single_episodes(vectors)

        counts = [
            PLAUSIBLE if may_stop else IMPLAUSIBLE,
            PLAUSIBLE if fails_over else IMPLAUSIBLE,
            PLAUSIBLE if fails_over else 0.0,
        ]
        # The incidents in saved worlds have looked for them too.
        share = (len(harms) + 1) / (len(harms) + 1 + self._discarded)
        return vectors, share * np.array(counts)

    def _hidden_outage(
        self, harms: Floats, fault_s: float, intervention_s: float
    ) -> dict[str, float]:
        """Return the harm that an outage until the fault's end would add."""
        missed_s = fault_s
        # If the affected hosts are random, a fault may also be milder than all that were sampled.
        if not self._has_random_hosts:
            mean_downtime_s = float(self.weights @ harms[:, DOWN])
            missed_s = max(0.0, missed_s - mean_downtime_s)
        return {DOWNTIME.harm: missed_s + intervention_s}

    def _hidden_split_brain(
        self, harms: Floats, fault_s: float, intervention_s: float, write_rates: dict[str, float]
    ) -> dict[str, float]:
        """Return the harm of a split brain that the sample may have missed.

        Only a transient fault leaves two masters with clients for its whole duration.
        """
        if self.source.is_transient:
            split_s = fault_s
            mean_split_s = float(self.weights @ harms[:, SPLIT])
            written_s = min(split_s, mean_split_s + _SWITCHING_S)
        else:
            split_s = intervention_s
            mean_downtime_s = float(self.weights @ harms[:, DOWN])
            written_s = min(mean_downtime_s, 1.0)

        harm = dict.fromkeys((*COUNTS, FAILOVERS_NEEDLESS.harm), 1.0)
        for store, rate in write_rates.items():
            harm[f"split_brain_s:{store}"] = split_s
            harm[f"writes_lost:{store}"] = written_s * rate
        if write_rates:
            harm["split_brain_s"] = split_s
            harm["split_written_s"] = split_s
            harm["writes_lost"] = written_s * max(write_rates.values())
        return harm
