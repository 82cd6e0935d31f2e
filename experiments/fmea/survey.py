"""Fault injection: simulate each failure mode with several seeds, and rank the outcomes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice
from math import ceil
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.fmea.consequences import (
    EVERYBODY,
    RETURNS,
    ConsequenceRecorder,
    Consequences,
    Return,
    UnservedUsers,
)
from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.fmea.symmetry import FaultScopes, equivalence_key, find_fleet_for
from sengu.experiments.simulation.maps import MapInOrder, count_local_workers
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.fleet import Fleet
from sengu.experiments.spec.profile import PeopleSpec
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.experiments.study.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.aliases import unlisted
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.sim.clock import NS_PER_S, format_duration

AFTER_NS: Final = 600 * NS_PER_S
"""The time for which a trial continues after the fault ends, unless it recovers later.

Redis Sentinel retries a failed failover after twice ``failover-timeout``, 6 min by default.
"""

MAX_EXTENSIONS: Final = 7
MAX_EXTENSION_EVENTS: Final = 1000
"""Heuristic: the limits of the wait for a slow recovery. Each extension doubles the wait."""

MAX_WORLDS: Final = 16
"""Heuristic: limits memory. Ten hosts take megabytes, and a run may have 1,000 trials."""

BATCH_SEEDS: Final = MAX_WORLDS // 2
"""The seeds of one batch. The worlds of two designs fit the cache."""

PAIR_MARGIN_S: Final = 60.0
"""Heuristic: a pair is worse than its two faults if its harm lasts this much longer."""


MIN_SPLIT_BRAIN_S: Final = 0.5
"""Heuristic: a shorter split brain is not reported."""

NEARLY_LONGEST: Final = 0.9
"""Heuristic: a split brain of this share of the longest may be the example instead."""

_HARMFUL: Final = ("down", "split-brain")


@unlisted("ends_by_hand")
@dataclass(frozen=True)
class FaultOutcome:
    """A fault, and its consequences in each trial.

    Attributes:
        mode: the fault, and its commands.
        until: the end of its trials, from the start of the script.
        first_seed: the seed of the first trial; the others are consecutive.
        trials: the consequences of each trial.
        several_stores: the design has several data stores, so harm is reported by store.
    """

    mode: FailureMode
    until: str
    first_seed: int
    trials: tuple[Consequences, ...]
    several_stores: bool = False

    @property
    def fault(self) -> str:
        """The name of the fault, such as ``down a01``."""
        return self.mode.name

    @property
    def orders(self) -> tuple[str, ...]:
        """Its arguments for ``sengu inject --fault``."""
        return self.mode.orders

    @property
    def parts(self) -> list[str]:
        """The names of its single faults."""
        return [fault.name for fault in self.mode.faults]

    @property
    def with_ideal_balancer(self) -> FaultOutcome:
        """A released name; the same outcome, since the load balancer removes hung instances."""
        return self

    @property
    def down_median_s(self) -> float:
        """The median downtime."""
        return median(trial.unserved_s for trial in self.trials)

    @property
    def down_worst_s(self) -> float:
        """The longest downtime."""
        return max(trial.unserved_s for trial in self.trials)

    @property
    def split_brain_s(self) -> float:
        """The longest split brain."""
        return max(trial.split_brain_s for trial in self.trials)

    @property
    def reconnect_s(self) -> float:
        """The longest time for which clients had not yet reconnected to the master."""
        return max(trial.reconnect_s for trial in self.trials)

    @property
    def seeds(self) -> range:
        """The seeds of its trials."""
        return range(self.first_seed, self.first_seed + len(self.trials))

    @property
    def masterless(self) -> bool:
        """Whether there is no master for most of the longest outage."""
        worst = max(self.trials, key=lambda trial: trial.unserved_s)
        return worst.masterless_s > worst.unserved_s / 2

    @property
    def writes_lost(self) -> float:
        """The greatest number of acknowledged writes lost in a trial."""
        return max(trial.writes_lost for trial in self.trials)

    @property
    def writes_lost_of(self) -> Mapping[str, float]:
        """The writes lost in the worst trial, by store; empty for a design with one store."""
        if not self.several_stores:
            return {}
        worst = max(self.trials, key=lambda trial: trial.writes_lost).writes_lost_of
        return {name: lost for name, lost in worst.items() if lost >= 1}

    @property
    def two_masters_of(self) -> tuple[str, ...]:
        """The stores with a split brain in any trial; empty for a design with one store."""
        durations = [
            (name, split_s)
            for trial in self.trials
            for name, split_s in trial.two_masters_s_of.items()
        ]
        return tuple(
            dict.fromkeys(
                name
                for name, split_s in durations
                if split_s >= MIN_SPLIT_BRAIN_S and self.several_stores
            )
        )

    @property
    def unserved(self) -> UnservedUsers:
        """The largest share of users who are not served in any trial."""
        affected = [trial.unserved for trial in self.trials if trial.unserved_s > 0]
        return max(affected, key=lambda users: users.share, default=EVERYBODY)

    @property
    def service(self) -> Return:
        """The worst kind of recovery of the service in any trial."""
        return max((trial.service for trial in self.trials), key=RETURNS.index)

    def needs_operator(self, recovery: Callable[[Consequences], Return]) -> bool:
        """Return whether a recovery needs an operator in any trial."""
        return any(recovery(trial) == "by a person" for trial in self.trials)

    def ends_by_hand(self, what: Callable[[Consequences], Return]) -> bool:
        """Call `needs_operator`; this is its released name and keyword."""
        return self.needs_operator(what)

    @property
    def protection(self) -> Return:
        """The worst kind of recovery of the redundancy in any trial."""
        return max((trial.protection for trial in self.trials), key=RETURNS.index)

    @property
    def unprotected(self) -> bool:
        """Whether redundancy stays lost until an operator acts."""
        return self.needs_operator(lambda trial: trial.protection)

    @property
    def harmless(self) -> bool:
        """Whether users notice nothing, and the repair is the only work to do."""
        return self.service == "never gone" and not self.unprotected and self.writes_lost < 1

    def exceeds(self, limit_s: float) -> bool:
        """Return whether the outage may exceed a limit, or need an operator."""
        return self.service == "by a person" or self.down_worst_s > limit_s

    @property
    def worst_seed(self) -> int:
        """The seed of the worst trial."""
        worst = max(self.trials, key=lambda trial: trial.severity)
        return self.first_seed + self.trials.index(worst)

    def amount_of(self, harm: HarmKind) -> float:
        """Return the greatest amount of a harm in any trial: seconds, or writes."""
        return max(trial.amount_of(harm) for trial in self.trials)

    def seed_of(self, harm: HarmKind) -> int:
        """Return the seed of the trial in which a harm is greatest.

        A total loss exceeds any other. Of split brains of about the same duration, the greatest is
        one that outlasts its trial, and then one that loses writes.
        """
        long_s = NEARLY_LONGEST * self.split_brain_s

        def measure(seed: int) -> tuple[tuple[int, ...], float]:
            trial = self.trials[seed - self.first_seed]
            gravity: tuple[int, ...] = ()
            if harm == "lost writes":
                gravity = (len(trial.erased),)
            elif harm == "split brain" and trial.split_brain_s >= long_s:
                gravity = len(trial.still_split), round(trial.split_writes_lost) > 1
            return gravity, trial.amount_of(harm)

        return max(self.seeds, key=measure)

    def trial_of(self, harm: HarmKind) -> Consequences:
        """Return the trial with the seed of `seed_of`."""
        return self.trials[self.seed_of(harm) - self.first_seed]

    @property
    def erased(self) -> tuple[str, ...]:
        """The data stores that lose all their data in the trial with the worst loss."""
        return self.trial_of("lost writes").erased

    def cause_of(self, harm: HarmKind, *, hints: bool = False) -> str:
        """Return `reason_of` as a clause; with ``hints``, it includes the suspected options."""
        reason = self.reason_of(harm)
        return (reason if hints else reason.keep_options()).text

    def reason_of(self, harm: HarmKind) -> Cause:
        """Return the cause of a harm in the trial in which it is greatest.

        Its suspected options are not verified yet.
        """
        worst = self.trial_of(harm)
        return worst.reasons.get(harm, NO_CAUSE) if worst.amount_of(harm) else NO_CAUSE

    @property
    def severity(self) -> tuple[float, ...]:
        """The sort key of the worst trial."""
        return max(trial.severity for trial in self.trials)


def select_compounding_pairs(
    pairs: Iterable[FaultOutcome], alone: Iterable[FaultOutcome]
) -> list[FaultOutcome]:
    """Return the pairs that do more harm than the sum of their single faults."""
    single = {outcome.fault: outcome for outcome in alone}
    return [pair for pair in pairs if _adds_harm(pair, [single[part] for part in pair.parts])]


def _adds_harm(pair: FaultOutcome, parts: Sequence[FaultOutcome]) -> bool:
    if pair.service == "by a person":
        return all(part.service != "by a person" for part in parts)
    expected_s = sum(part.down_worst_s + part.split_brain_s for part in parts)
    return pair.down_worst_s + pair.split_brain_s > expected_s + PAIR_MARGIN_S


def survey_faults(
    design: DesignSpec,
    faults: Sequence[FailureMode],
    *,
    trials: int,
    seed: int,
    workers: int,
    dask: str | None = None,
    on_progress: Callable[[int], object] = lambda trials: None,
    on_outcome: Callable[[FaultOutcome], object] = lambda outcome: None,
) -> list[FaultOutcome]:
    """Simulate each fault ``trials`` times, and return the outcomes, the worst first.

    ``on_progress`` is called with the size of each finished batch, and ``on_outcome`` with each
    fault whose trials are complete.
    """
    with worker_map(workers, dask) as map_over:
        outcomes = survey_with(
            map_over, design, faults, range(seed, seed + trials), on_progress, on_outcome
        )
    _RUNNERS.clear()
    return outcomes


def survey_with(
    map_over: MapInOrder,
    design: DesignSpec,
    faults: Sequence[FailureMode],
    seeds: range,
    on_progress: Callable[[int], object] = lambda trials: None,
    on_outcome: Callable[[FaultOutcome], object] = lambda outcome: None,
) -> list[FaultOutcome]:
    """Run `survey_faults` on existing workers. Symmetric faults are simulated once."""
    results: dict[FailureMode, dict[int, Consequences]] = {fault: {} for fault in faults}
    symmetry, classes = (
        HostSymmetry(design, shards=True),
        defaultdict[object, list[FailureMode]](list),
    )
    for fault in faults:
        classes[equivalence_key(symmetry, fault)].append(fault)
    firsts = [members[0] for members in classes.values()]
    several = len(design.stores) > 1
    for simulated, by_seed in _run_in_scopes(map_over, design, firsts, seeds):
        for fault in classes[equivalence_key(symmetry, simulated)]:
            results[fault] |= {
                seed: _translate(fault, simulated, trial, symmetry)
                for seed, trial in by_seed.items()
            }
            on_progress(len(by_seed))
            if len(results[fault]) == len(seeds):
                on_outcome(_build_outcome(fault, results[fault], several=several))
    return sort_worst_first(
        _build_outcome(fault, results[fault], several=several) for fault in faults
    )


def sort_worst_first(outcomes: Iterable[FaultOutcome]) -> list[FaultOutcome]:
    """Sort outcomes by their harm, the worst first."""
    return sorted(
        outcomes, key=lambda outcome: ([-part for part in outcome.severity], outcome.fault)
    )


def _build_outcome(
    fault: FailureMode, by_seed: Mapping[int, Consequences], *, several: bool
) -> FaultOutcome:
    trials = tuple(by_seed[seed] for seed in sorted(by_seed))
    until = format_duration(_until_ns(fault) + max(trial.extension_ns for trial in trials))
    return FaultOutcome(fault, until, min(by_seed), trials, several)


def _translate(
    fault: FailureMode, simulated: FailureMode, trial: Consequences, symmetry: HostSymmetry
) -> Consequences:
    """Derive the consequences of a fault from the same fault on an interchangeable host."""
    if fault.script == simulated.script:
        return trial
    own, other = fault.fault.host, simulated.fault.host
    names = symmetry.name_mapping(other, own)
    hosts = sorted(names.get(host, host) for host in trial.unserved.hosts)

    def rename_stores(by_store: Mapping[str, float]) -> dict[str, float]:
        return {names.get(store, store): amount for store, amount in by_store.items()}

    return replace(
        trial,
        unserved=trial.unserved._replace(hosts=tuple(hosts)),
        two_masters_s_of=rename_stores(trial.two_masters_s_of),
        writes_lost_of=rename_stores(trial.writes_lost_of),
        blocking_stores=tuple(names.get(store, store) for store in trial.blocking_stores),
        erased=tuple(names.get(store, store) for store in trial.erased),
        reasons={harm: cause.rename(names) for harm, cause in trial.reasons.items()},
    )


def _until_ns(fault: FailureMode) -> int:
    return fault.end_ns + AFTER_NS


class TrialBatch(NamedTuple):
    """A fault to simulate in a design, once for each seed."""

    design: DesignSpec
    seeds: range
    fault: FailureMode

    @property
    def affinity(self) -> object:
        """The worlds of its trials."""
        return _hash_design(self.design), self.seeds.start

    def split(self, workers: int) -> list[TrialBatch]:
        """Divide the seeds among workers, so that each builds only its own worlds."""
        # One undecided trial of weighted hosts changes all trials of the batch.
        if workers == 1 or find_fleet_for(self.design, self.fault) is not None:
            return [self]
        size = ceil(len(self.seeds) / workers)
        starts = range(0, len(self.seeds), size)
        return [self._replace(seeds=self.seeds[first : first + size]) for first in starts]


@cache_per_design
def _hash_design(design: DesignSpec) -> int:
    return hash(design.model_dump_json())


def _run_in_scopes(
    map_over: MapInOrder, design: DesignSpec, faults: Iterable[FailureMode], seeds: range
) -> Iterator[tuple[FailureMode, dict[int, Consequences]]]:
    """Yield the result of each batch; one that has left its part of the design is run again."""
    scopes = FaultScopes(design)
    repeated = []
    for batch, by_seed in _run_batches(map_over, [*_batches(scopes, faults, seeds)]):
        needed = scopes.design_for(batch.fault, (trial.side_effects for trial in by_seed.values()))
        if needed is batch.design:
            yield batch.fault, by_seed
        else:
            repeated.append(batch._replace(design=needed))
    for batch, by_seed in _run_batches(map_over, repeated):
        yield batch.fault, by_seed


def _run_batches(
    map_over: MapInOrder, batches: Sequence[TrialBatch]
) -> Iterator[tuple[TrialBatch, dict[int, Consequences]]]:
    """Yield each batch with its consequences by seed."""
    pieces = [batch.split(count_local_workers(map_over)) for batch in batches]
    results = iter(map_over(run_batch, chain.from_iterable(pieces)))
    for batch, own in zip(batches, pieces, strict=True):
        by_seed: dict[int, Consequences] = {}
        for result in islice(results, len(own)):
            by_seed |= result
        yield batch, by_seed


def _batches(
    scopes: FaultScopes, faults: Iterable[FailureMode], seeds: range
) -> Iterator[TrialBatch]:
    """Yield the batches, ordered so that consecutive ones reuse the same worlds."""
    by_part = defaultdict(list)
    for fault in faults:
        part = scopes.design_for(fault)
        by_part[id(part)].append((part, fault))
    for group in by_part.values():
        for first in range(0, len(seeds), BATCH_SEEDS):
            for part, fault in group:
                yield TrialBatch(part, seeds[first : first + BATCH_SEEDS], fault)


def run_batch(batch: TrialBatch) -> dict[int, Consequences]:
    """Return the consequences of the batch's fault, by seed.

    Weighted hosts stand in for a large class, unless their trials leave too much undecided.
    """
    design, seeds, fault = batch
    if (fleet := find_fleet_for(design, fault)) is not None:
        results = {seed: _run_trials(design, fleet, seed, fault) for seed in seeds}
        if all(trial.is_decided for trial in results.values()):
            return results
    return {seed: _run_trials(design, None, seed, fault) for seed in seeds}


def _make_key(design: DesignSpec, fleet: Fleet | None, seed: int, fault: FailureMode) -> object:
    """Return the cache key of `_run_trials`; a fleet follows from the design and the fault."""
    return hash_design(design), fleet is None, seed, fault


@cached(_make_key)
def _run_trials(
    design: DesignSpec, fleet: Fleet | None, seed: int, fault: FailureMode
) -> Consequences:
    """Return the worst of a fault's trials, one for each of its delays."""
    runner, recorder = _RUNNERS.get(design, fleet, seed, fault.operators)
    trials = (_run_trial(runner, recorder, fault, delay_ns) for delay_ns in fault.delays_ns)
    return max(trials, key=lambda trial: (not trial.is_decided, trial.severity))


def _run_trial(
    runner: TrialRunner, recorder: ConsequenceRecorder, fault: FailureMode, delay_ns: int
) -> Consequences:
    script = tuple(replace(command, at_ns=command.at_ns + delay_ns) for command in fault.script)
    trial = runner.run(script, _until_ns(fault))
    result = recorder.consequences(trial, passes=fault.passes)
    if result.service == "by a person" and (extension_ns := _await_recovery(trial)):
        trial = runner.run(script, _until_ns(fault) + extension_ns)
        slow = recorder.consequences(trial, passes=fault.passes)
        if slow.service != "by a person":
            return replace(slow, extension_ns=extension_ns)
    return result


def _await_recovery(trial: Trial) -> int:
    """Continue a finished trial; return the extra time within which it recovers, or else 0."""
    kernel, service = trial.world.kernel, trial.world.service
    budget, waited_ns = kernel.events + MAX_EXTENSION_EVENTS, 0
    for doublings in range(MAX_EXTENSIONS):
        if service.availability_class not in _HARMFUL or kernel.events > budget:
            break
        waited_ns = AFTER_NS << doublings
        kernel.run_until(trial.end_ns + waited_ns)
    return 0 if service.availability_class in _HARMFUL else waited_ns


def load_operators(profile: str) -> PeopleSpec | None:
    """Return the operators of a shipped profile; None for an empty name."""
    return load_profile(profile)[1].people if profile else None


class _RunnerCache:
    """A per-process LRU cache of up to `MAX_WORLDS` trial runners."""

    def __init__(self) -> None:
        self._entries: list[tuple[object, TrialRunner, ConsequenceRecorder]] = []

    def get(
        self, design: DesignSpec, fleet: Fleet | None, seed: int, operators: str = ""
    ) -> tuple[TrialRunner, ConsequenceRecorder]:
        """Return the runner of a design or its fleet for a seed, built on first use."""
        # Unlike equality, the hash distinguishes two orders of the same hosts.
        key = seed, operators, fleet is None, _hash_design(design), design
        for index, (entry_key, _, _) in enumerate(self._entries):
            if entry_key == key:
                _, runner, recorder = self._entries.pop(index)
                break
        else:
            del self._entries[MAX_WORLDS - 1 :]
            recorder = ConsequenceRecorder(fleet)
            people = load_operators(operators)
            config = TrialConfig(fleet.design if fleet else design, (), 0, seed, people=people)
            runner = TrialRunner(config, recorder.attach)
        self._entries.insert(0, (key, runner, recorder))
        return runner, recorder

    def clear(self) -> None:
        """Drop all runners."""
        self._entries = []
        collect_after_run()


_RUNNERS: Final = _RunnerCache()
