"""Fault injection: try each failure mode at several moments, and rank the outcomes."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import (
    EVERYBODY,
    RETURNS,
    ConsequenceRecorder,
    Consequences,
    Return,
    UnservedUsers,
)
from sengu.experiments.fmea.failure_modes import THEN, FailureMode
from sengu.experiments.fmea.symmetry import DesignParts, HostSymmetry
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.study.worker_map import worker_map
from sengu.experiments.study.workers import MapInOrder
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S, format_duration

AFTER_NS: Final = 600 * NS_PER_S
"""How long a trial goes on after the end of the fault. Redis Sentinel tries a failover that went
wrong again after twice ``failover-timeout``, which is 6 min by default."""

MOST_WORLDS: Final = 16
"""Chosen: a world of 10 hosts takes some megabytes, and somebody may ask for 1,000 trials."""

MORE_S: Final = 60.0
"""Chosen: two faults together do more harm than each alone if it lasts longer by that."""


LEAST_S: Final = 0.5
"""Chosen: two masters for a shorter time are not reported."""

_HOST_NAMED: Final = re.compile(r"(?<= on )[\w.-]+")


@dataclass(frozen=True)
class FaultOutcome:
    """A fault, and its consequences in each trial.

    Attributes:
        fault: its name, such as ``down a01``.
        orders: what ``sengu inject --fault`` takes.
        until: when its trials ended, from the start of the script.
        first_seed: the seed of the first trial; those of the others follow.
        trials: what followed, trial by trial.
        several_stores: the design has several data stores, so that their harm is told by name.
    """

    fault: str
    orders: tuple[str, ...]
    until: str
    first_seed: int
    trials: tuple[Consequences, ...]
    several_stores: bool = False

    @property
    def parts(self) -> list[str]:
        """The names of its single faults."""
        return self.fault.split(THEN)

    @property
    def down_median_s(self) -> float:
        """How long users are usually not served."""
        return median(one.unserved_s for one in self.trials)

    @property
    def down_worst_s(self) -> float:
        """How long users are not served in the worst trial."""
        return max(one.unserved_s for one in self.trials)

    @property
    def split_brain_s(self) -> float:
        """How long two masters accept writes, in the worst trial."""
        return max(one.split_brain_s for one in self.trials)

    @property
    def reconnect_s(self) -> float:
        """How long users wait for clients alone, in the worst trial."""
        return max(one.reconnect_s for one in self.trials)

    @property
    def masterless(self) -> bool:
        """Whether users are not served because there is no master, for most of the worst trial."""
        worst = max(self.trials, key=lambda one: one.unserved_s)
        return worst.masterless_s > worst.unserved_s / 2

    @property
    def writes_lost(self) -> float:
        """How many acknowledged writes are lost, in the worst trial."""
        return max(one.writes_lost for one in self.trials)

    @property
    def writes_lost_of(self) -> Mapping[str, float]:
        """The same for each data store that loses any, where there are several."""
        if not self.several_stores:
            return {}
        worst = max(self.trials, key=lambda one: one.writes_lost).writes_lost_of
        return {name: lost for name, lost in worst.items() if lost >= 1}

    @property
    def two_masters_of(self) -> tuple[str, ...]:
        """The data stores that have two masters in one of the trials, where there are several."""
        every = [(name, held) for one in self.trials for name, held in one.two_masters_s_of.items()]
        return tuple(
            dict.fromkeys(
                name for name, held_s in every if held_s >= LEAST_S and self.several_stores
            )
        )

    @property
    def unserved(self) -> UnservedUsers:
        """Who is not served: the greatest part of the users in any trial."""
        found = [one.unserved for one in self.trials if one.unserved_s > 0]
        return max(found, key=lambda one: one.share, default=EVERYBODY)

    @property
    def service(self) -> Return:
        """How service comes back, in the trial in which that takes most."""
        return max((one.service for one in self.trials), key=RETURNS.index)

    def ends_by_hand(self, what: Callable[[Consequences], Return]) -> bool:
        """Whether something goes on until an operator acts, in one of the trials at least."""
        return any(what(one) == "by a person" for one in self.trials)

    @property
    def protection(self) -> Return:
        """How the protection against the next failure comes back, where that takes most."""
        return max((one.protection for one in self.trials), key=RETURNS.index)

    @property
    def unprotected(self) -> bool:
        """Whether the next failure may not be survived until an operator acts."""
        return self.ends_by_hand(lambda one: one.protection)

    @property
    def harmless(self) -> bool:
        """Whether users notice nothing, and there is nothing to do but the repair."""
        return self.service == "never gone" and not self.unprotected and self.writes_lost < 1

    def exceeds(self, limit_s: float) -> bool:
        """Whether users may wait longer than that for service, or for an operator."""
        return self.service == "by a person" or self.down_worst_s > limit_s

    @property
    def worst_seed(self) -> int:
        """The seed of the worst trial."""
        worst = max(self.trials, key=lambda one: one.badness)
        return self.first_seed + self.trials.index(worst)

    def cause_of(self, harm: HarmKind) -> str:
        """Return the cause of a harm, as a clause, from the trial that has most of it."""
        worst = max(self.trials, key=lambda trial: trial.amount_of(harm))
        return worst.causes.get(harm, "") if worst.amount_of(harm) else ""

    @property
    def badness(self) -> tuple[float, ...]:
        """That of the worst trial."""
        return max(one.badness for one in self.trials)


def worse_together(
    pairs: Iterable[FaultOutcome], alone: Iterable[FaultOutcome]
) -> list[FaultOutcome]:
    """Return the pairs of faults that do more harm than what each does alone, added up."""
    single = {one.fault: one for one in alone}
    return [one for one in pairs if _adds_harm(one, [single[part] for part in one.parts])]


def _adds_harm(pair: FaultOutcome, parts: Sequence[FaultOutcome]) -> bool:
    if pair.service == "by a person":
        return all(one.service != "by a person" for one in parts)
    expected_s = sum(one.down_worst_s + one.split_brain_s for one in parts)
    return pair.down_worst_s + pair.split_brain_s > expected_s + MORE_S


def survey_faults(
    design: DesignSpec,
    faults: Sequence[FailureMode],
    *,
    trials: int,
    seed: int,
    workers: int,
    dask: str | None = None,
    finished: Callable[[int], object] = lambda trials: None,
    known: Callable[[FaultOutcome], object] = lambda finding: None,
) -> list[FaultOutcome]:
    """Try every fault at so many moments, and return what followed, the worst first.

    ``finished`` hears of every few trials that are done, ``known`` of each fault when all are.
    """
    with worker_map(workers, dask, short=True) as map_over:
        found = survey_with(map_over, design, faults, range(seed, seed + trials), finished, known)
    _RIGS.clear()
    return found


def survey_with(
    map_over: MapInOrder,
    design: DesignSpec,
    faults: Sequence[FailureMode],
    seeds: range,
    finished: Callable[[int], object] = lambda trials: None,
    known: Callable[[FaultOutcome], object] = lambda finding: None,
) -> list[FaultOutcome]:
    """The same with whoever does the work. Of faults of equal hosts only the first is tried."""
    found: dict[str, dict[int, Consequences]] = {fault.name: {} for fault in faults}
    equals, alike = (
        HostSymmetry(design, shards=True),
        defaultdict[object, list[FailureMode]](list),
    )
    for fault in faults:
        alike[equals.tried_for(fault)].append(fault)
    works = _works(design, [some[0] for some in alike.values()], seeds)
    several = len(design.stores) > 1
    for tried, some in map_over(run_batch, works):
        for fault in alike[equals.tried_for(tried)]:
            found[fault.name] |= {
                seed: _as_of(fault, tried, one, equals) for seed, one in some.items()
            }
            finished(len(some))
            if len(found[fault.name]) == len(seeds):
                known(_finding(fault, found[fault.name], several=several))
    return worst_first(_finding(fault, found[fault.name], several=several) for fault in faults)


def worst_first(findings: Iterable[FaultOutcome]) -> list[FaultOutcome]:
    """Return the findings in the order in which a reader wants them."""
    return sorted(findings, key=lambda one: ([-part for part in one.badness], one.fault))


def _finding(
    fault: FailureMode, found: Mapping[int, Consequences], *, several: bool
) -> FaultOutcome:
    trials = tuple(found[seed] for seed in sorted(found))
    until = format_duration(_until_ns(fault))
    return FaultOutcome(fault.name, fault.orders, until, min(found), trials, several)


def _as_of(
    fault: FailureMode, tried: FailureMode, found: Consequences, symmetry: HostSymmetry
) -> Consequences:
    """The consequences of a fault, from those of the same fault on an interchangeable host."""
    if fault.name == tried.name:
        return found
    own, other = (one.script[0].target.rpartition("@")[2] for one in (fault, tried))
    names = symmetry.renaming(other, own)
    hosts = sorted(names.get(host, host) for host in found.unserved.hosts)

    def renamed(by_store: Mapping[str, float]) -> dict[str, float]:
        return {names.get(store, store): amount for store, amount in by_store.items()}

    return replace(
        found,
        unserved=found.unserved._replace(hosts=tuple(hosts)),
        two_masters_s_of=renamed(found.two_masters_s_of),
        writes_lost_of=renamed(found.writes_lost_of),
        causes={
            harm: _HOST_NAMED.sub(lambda name: names.get(name[0], name[0]), cause)
            for harm, cause in found.causes.items()
        },
    )


def _until_ns(fault: FailureMode) -> int:
    return fault.over_ns + AFTER_NS


class TrialBatch(NamedTuple):
    """A fault that is to be tried in a design, once with each seed."""

    design: DesignSpec
    seeds: range
    fault: FailureMode


def _works(design: DesignSpec, faults: Iterable[FailureMode], seeds: range) -> Iterator[TrialBatch]:
    """Yield all that is to be tried; works in the same worlds follow each other."""
    parts, struck = DesignParts(design), defaultdict(list)
    for fault in faults:
        part = parts.struck_by(fault)
        struck[id(part)].append((part, fault))
    for together in struck.values():
        for first in range(0, len(seeds), MOST_WORLDS):
            for part, fault in together:
                yield TrialBatch(part, seeds[first : first + MOST_WORLDS], fault)


def run_batch(work: TrialBatch) -> tuple[FailureMode, dict[int, Consequences]]:
    """Return the fault, and for each seed what followed."""
    design, seeds, fault = work
    found = {}
    for seed, (rig, witness) in zip(seeds, _RIGS.rigs_for(design, seeds), strict=True):
        trial = rig.run(fault.script, _until_ns(fault))
        found[seed] = witness.consequences(trial, passes=fault.passes)
    return fault, found


class _RigCache:
    """The worlds in which this process tries faults: those of the last work."""

    def __init__(self) -> None:
        self._made_for: tuple[DesignSpec, range] | None = None
        self._rigs: list[tuple[TrialRunner, ConsequenceRecorder]] = []

    def rigs_for(
        self, design: DesignSpec, seeds: range
    ) -> list[tuple[TrialRunner, ConsequenceRecorder]]:
        """Return the worlds of a design with these seeds."""
        if (design, seeds) != self._made_for:
            self.clear()
            for seed in seeds:
                witness = ConsequenceRecorder()
                self._rigs.append(
                    (TrialRunner(TrialConfig(design, (), 0, seed), witness.attach), witness)
                )
            self._made_for = design, seeds
        return self._rigs

    def clear(self) -> None:
        """Forget them."""
        self._made_for, self._rigs = None, []
        collect_after_run()


_RIGS: Final = _RigCache()
