"""Fault injection: simulate each failure mode with several seeds, and rank the outcomes."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain, islice
from math import ceil
from typing import Final, NamedTuple

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.outcomes.consequences import (
    ConsequenceRecorder,
    Consequences,
)
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome, sort_worst_first
from sengu.experiments.outcomes.symmetry import FaultScopes, equivalence_key, find_fleet_for
from sengu.experiments.simulation.maps import MapInOrder, count_local_workers
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.slow_recovery import await_recovery
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.fleet import Fleet
from sengu.experiments.spec.profile import PeopleSpec
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design
from sengu.sim.clock import NS_PER_S, format_duration

AFTER_NS: Final = 600 * NS_PER_S
"""The time for which a trial continues after the fault ends, unless it recovers later.

Redis Sentinel retries a failed failover after twice ``failover-timeout``, 6 min by default.
"""

MAX_WORLDS: Final = 16
"""Heuristic: limits memory. Ten hosts take megabytes, and a run may have 1,000 trials."""

BATCH_SEEDS: Final = MAX_WORLDS // 2
"""The seeds of one batch. The worlds of two designs fit the cache."""

_MIN_TRIALS_PER_CHECKPOINT: Final = 4
"""Heuristic: for fewer trials, saving and later freeing a world costs more than rebuilding it."""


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
    seeds = range(seed, seed + trials)
    with worker_map(workers, dask) as map_over:
        outcomes = survey_with(map_over, design, faults, seeds, on_progress, on_outcome)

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
    symmetry = HostSymmetry(design, shards=True)
    equivalents: dict[object, list[FailureMode]] = defaultdict(list)
    for fault in faults:
        equivalents[equivalence_key(symmetry, fault)].append(fault)
    representatives = [members[0] for members in equivalents.values()]

    results: dict[FailureMode, dict[int, Consequences]] = {fault: {} for fault in faults}
    for simulated, by_seed in _run_in_scopes(map_over, design, representatives, seeds):
        for fault in equivalents[equivalence_key(symmetry, simulated)]:
            for seed, trial in by_seed.items():
                results[fault][seed] = _translate(fault, simulated, trial, symmetry)

            on_progress(len(by_seed))
            if len(results[fault]) == len(seeds):
                on_outcome(_build_outcome(design, fault, results[fault]))

    outcomes = [_build_outcome(design, fault, results[fault]) for fault in faults]
    return sort_worst_first(outcomes)


def _build_outcome(
    design: DesignSpec, fault: FailureMode, by_seed: Mapping[int, Consequences]
) -> FaultOutcome:
    trials = tuple(by_seed[seed] for seed in sorted(by_seed))
    extension_ns = max(trial.extension_ns for trial in trials)
    return FaultOutcome(
        mode=fault,
        until=format_duration(_until_ns(fault) + extension_ns),
        first_seed=min(by_seed),
        trials=trials,
        several_stores=len(design.stores) > 1,
        used_store_of=design.used_store_of,
    )


def _translate(
    fault: FailureMode, simulated: FailureMode, trial: Consequences, symmetry: HostSymmetry
) -> Consequences:
    """Derive the consequences of a fault from the same fault on an interchangeable host."""
    if fault.script == simulated.script:
        return trial

    new_names = symmetry.name_mapping(simulated.fault.host, fault.fault.host)

    def rename(names: Iterable[str]) -> tuple[str, ...]:
        return tuple(new_names.get(name, name) for name in names)

    def rename_keys(by_store: Mapping[str, float]) -> dict[str, float]:
        return {new_names.get(store, store): amount for store, amount in by_store.items()}

    unserved_hosts = sorted(rename(trial.unserved.hosts))
    return replace(
        trial,
        unserved=trial.unserved._replace(hosts=tuple(unserved_hosts)),
        two_masters_s_of=rename_keys(trial.two_masters_s_of),
        writes_lost_of=rename_keys(trial.writes_lost_of),
        write_outage_s_of=rename_keys(trial.write_outage_s_of),
        blocking_stores=rename(trial.blocking_stores),
        erased=rename(trial.erased),
        reasons={harm: cause.rename(new_names) for harm, cause in trial.reasons.items()},
    )


def _until_ns(fault: FailureMode) -> int:
    """Return the end of a fault's trial, unless that is extended for a slow recovery."""
    return fault.end_ns + AFTER_NS


class TrialBatch(NamedTuple):
    """A fault to simulate in a design, once for each seed.

    ``once`` means that its worlds serve too few trials to be saved. It changes only the speed.
    """

    design: DesignSpec
    seeds: range
    fault: FailureMode
    once: bool = False

    @property
    def affinity(self) -> object:
        """A key that is equal for batches whose trials use the same worlds."""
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
    batches = list(_batches(scopes, faults, seeds))

    to_repeat = []
    for batch, by_seed in _run_batches(map_over, batches):
        side_effects = [trial.side_effects for trial in by_seed.values()]
        needed_design = scopes.design_for(batch.fault, side_effects)
        if needed_design is batch.design:
            yield batch.fault, by_seed
        else:
            to_repeat.append(batch._replace(design=needed_design))

    for batch, by_seed in _run_batches(map_over, to_repeat):
        yield batch.fault, by_seed


def _run_batches(
    map_over: MapInOrder, batches: Sequence[TrialBatch]
) -> Iterator[tuple[TrialBatch, dict[int, Consequences]]]:
    """Yield each batch with its consequences by seed."""
    split_batches = [batch.split(count_local_workers(map_over)) for batch in batches]
    results = iter(map_over(run_batch, chain.from_iterable(split_batches)))

    # The results arrive in order, so those of one batch are consecutive.
    for batch, pieces in zip(batches, split_batches, strict=True):
        by_seed: dict[int, Consequences] = {}
        for result in islice(results, len(pieces)):
            by_seed |= result
        yield batch, by_seed


def _batches(
    scopes: FaultScopes, faults: Iterable[FailureMode], seeds: range
) -> Iterator[TrialBatch]:
    """Yield the batches, ordered so that consecutive ones reuse the same worlds."""
    by_design = defaultdict(list)
    for fault in faults:
        design = scopes.design_for(fault)
        by_design[id(design)].append((design, fault))

    for group in by_design.values():
        trials_per_world = sum(len(fault.delays_ns) for _, fault in group)
        once = trials_per_world < _MIN_TRIALS_PER_CHECKPOINT
        for first in range(0, len(seeds), BATCH_SEEDS):
            batch_seeds = seeds[first : first + BATCH_SEEDS]
            for design, fault in group:
                yield TrialBatch(design=design, seeds=batch_seeds, fault=fault, once=once)


def run_batch(batch: TrialBatch) -> dict[int, Consequences]:
    """Return the consequences of the batch's fault, by seed.

    Weighted hosts stand in for a large class, unless their trials leave too much undecided.
    """
    fleet = find_fleet_for(batch.design, batch.fault)
    if fleet is not None:
        results = {seed: _run_trials(batch, fleet, seed) for seed in batch.seeds}
        if all(trial.is_decided for trial in results.values()):
            return results

    return {seed: _run_trials(batch, None, seed) for seed in batch.seeds}


def _make_key(batch: TrialBatch, fleet: Fleet | None, seed: int) -> object:
    """Return the cache key of `_run_trials`; a fleet follows from the design and the fault."""
    return hash_design(batch.design), fleet is None, seed, batch.fault


@cached(_make_key)
def _run_trials(batch: TrialBatch, fleet: Fleet | None, seed: int) -> Consequences:
    """Return the worst of a fault's trials, one for each of its delays."""
    fault = batch.fault
    runner, recorder = _RUNNERS.get(batch.design, fleet, seed, fault.operators, once=batch.once)
    trials = (_run_trial(runner, recorder, fault, delay_ns) for delay_ns in fault.delays_ns)
    return max(trials, key=lambda trial: (not trial.is_decided, trial.severity))


def _run_trial(
    runner: TrialRunner, recorder: ConsequenceRecorder, fault: FailureMode, delay_ns: int
) -> Consequences:
    """Simulate a fault once; extend the trial if the service is only slow to recover."""
    script = tuple(replace(command, at_ns=command.at_ns + delay_ns) for command in fault.script)
    trial = runner.run(script, _until_ns(fault))
    result = recorder.consequences(trial, passes=fault.passes)
    if result.service != "by a person":
        return result

    extension_ns = await_recovery(trial)
    if not extension_ns:
        return result

    extended_trial = runner.run(script, _until_ns(fault) + extension_ns)
    extended = recorder.consequences(extended_trial, passes=fault.passes)
    if extended.service == "by a person":
        return result
    return replace(extended, extension_ns=extension_ns)


def load_operators(profile: str) -> PeopleSpec | None:
    """Return the operators of a shipped profile; None for an empty name."""
    if not profile:
        return None

    _, spec = load_profile(profile)
    return spec.people


class _CachedRunner(NamedTuple):
    key: object
    runner: TrialRunner
    recorder: ConsequenceRecorder


class _RunnerCache:
    """A per-process LRU cache of up to `MAX_WORLDS` trial runners."""

    def __init__(self) -> None:
        self._entries: list[_CachedRunner] = []  # The most recently used comes first.

    def get(
        self, design: DesignSpec, fleet: Fleet | None, seed: int, operators: str, *, once: bool
    ) -> tuple[TrialRunner, ConsequenceRecorder]:
        """Return the runner of a design or fleet for a seed; keep a new one unless ``once``."""
        # Unlike equality, the hash distinguishes two orders of the same hosts.
        key = seed, operators, fleet is None, _hash_design(design), design
        for index, entry in enumerate(self._entries):
            if entry.key == key:
                del self._entries[index]
                self._entries.insert(0, entry)
                return entry.runner, entry.recorder

        recorder = ConsequenceRecorder(fleet)
        config = TrialConfig(
            design=fleet.design if fleet else design,
            faults=(),
            until_ns=0,
            seed=seed,
            people=load_operators(operators),
        )
        if once:
            return TrialRunner(config, recorder.attach, once=True), recorder

        # Make room before the new world is built.
        del self._entries[MAX_WORLDS - 1 :]
        runner = TrialRunner(config, recorder.attach)
        self._entries.insert(0, _CachedRunner(key, runner, recorder))
        return runner, recorder

    def clear(self) -> None:
        """Drop all runners."""
        self._entries = []
        collect_after_run()


_RUNNERS: Final = _RunnerCache()
