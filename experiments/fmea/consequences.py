"""The effects of a fault in one trial: downtime, split brain, lost writes, and recovery."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.trials.causes import CauseRecorder, HarmKind
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter

Return = Literal["never gone", "by itself", "after repair", "by a person"]

RETURNS: Final[tuple[Return, ...]] = ("never gone", "by itself", "after repair", "by a person")
"""The kind of recovery, from the best to the worst. *By an operator*: what has failed works again,
and it is still gone when the trial ends; or an operator of the design brought it back."""

LONG_S: Final = 60.0
"""Chosen: from here on an outage is long."""

MASTERLESS: Final[tuple[Stage, ...]] = (
    "detect", "agree", "elect", "promote", "repair", "no-spare",
)  # fmt: skip
"""The stages of an outage in which no server accepts writes."""

Interval = tuple[int, int]


class UnservedUsers(NamedTuple):
    """Users who are not served: their share, and the hosts of their application instances.

    Without hosts, those of all instances are concerned.
    """

    share: float
    hosts: tuple[str, ...] = ()


EVERYBODY: Final = UnservedUsers(1.0)


@dataclass(frozen=True)
class Consequences:
    """The effects of a fault in one trial.

    Attributes:
        unserved_s: how long users were not served, also while two masters accepted writes.
        split_brain_s: how long two masters of a store accepted writes.
        writes_lost: acknowledged writes that are lost.
        serving: how it came that users were served again.
        one_master: how it came that no two masters accepted writes any more.
        protection: how the design came back to where it survives the loss of a host.
        mended: operators of the design have ended all this before the repair: the times are theirs.
        after_repair_s: how long users were still not served once all was repaired, if they had to
            wait for that.
        reconnect_s: how long users were not served only because clients were not yet with the
            master that they had been told of.
        masterless_s: how long of that nobody could write, whoever asked: there was no master.
        unserved: which users were not served, for most of the time.
        two_masters_s_of: how long data stores had two masters, by name, if they had.
        writes_lost_of: acknowledged writes that data stores have lost, if they have.
        both_s: how long users were not served while two masters accepted writes.
        failover_s: the time from the fault until a replica accepted writes; None if none did.
        causes: the cause of each harm, as a clause.
    """

    unserved_s: float
    split_brain_s: float
    writes_lost: float
    serving: Return
    one_master: Return
    protection: Return
    mended: bool = False
    after_repair_s: float = 0.0
    reconnect_s: float = 0.0
    masterless_s: float = 0.0
    unserved: UnservedUsers = EVERYBODY
    two_masters_s_of: Mapping[str, float] = field(default_factory=dict)
    writes_lost_of: Mapping[str, float] = field(default_factory=dict)
    both_s: float = 0.0
    failover_s: float | None = None
    causes: Mapping[HarmKind, str] = field(default_factory=dict, compare=False)

    @property
    def down_s(self) -> float:
        """How long the design was down as everywhere else: a split brain is told by itself."""
        return self.unserved_s - self.both_s

    def amount_of(self, harm: HarmKind) -> float:
        """Return the size of a harm: seconds, or writes."""
        amounts = {"outage": self.unserved_s, "split brain": self.split_brain_s}
        return amounts.get(harm, self.writes_lost)

    @property
    def service(self) -> Return:
        """How service came back: it is gone without users served, or with two masters."""
        return max(self.serving, self.one_master, key=RETURNS.index)

    @property
    def badness(self) -> tuple[float, ...]:
        """Greater for what is worse.

        First what an operator must end, then a long outage, then a design left without protection.
        """
        # A second with both harms is worse than one with either, and counts twice.
        harm_s = self.unserved_s + self.split_brain_s
        return (
            self.service == "by a person",
            harm_s >= LONG_S,
            self.protection == "by a person",
            harm_s,
            self.writes_lost,
        )


def simulate_consequences(order: TrialConfig, *, passes: bool) -> Consequences:
    """Run a trial and return what followed; ``passes``: its faults need no repair."""
    witness = ConsequenceRecorder()
    return witness.consequences(run_trial(order, witness.attach), passes=passes)


class ConsequenceRecorder:
    """Records the `Consequences` of a trial."""

    def __init__(self) -> None:
        self._meters: list[_ConditionMeter] = []

    def attach(self, trial: Trial) -> None:
        """Take note from now on."""
        service = trial.world.service
        self._meters = [
            _ConditionMeter(trial, "down", lambda: bool(service.failing)),
            _ConditionMeter(trial, "split-brain", lambda: service.second == "split-brain"),
            _ConditionMeter(trial, "unprotected", lambda: not service.protected),
        ]
        self._causes = CauseRecorder(trial)
        self._stages = trial.recorder.stages.keep()
        nobody: UnservedUsers | None = None
        read = partial(_unserved, service)
        self._unserved = StateMeter(trial.world.kernel, "faults/unserved", read, nobody)

    def _spent_s(self, stage: Stage) -> float:
        """How long users waited for that."""
        return _seconds((start, end) for one, start, end in self._stages if one == stage)

    def consequences(self, trial: Trial, *, passes: bool) -> Consequences:
        """Return what followed in a trial that has ended; ``passes``: nothing needs repair."""
        over_ns = trial.start_ns + max(
            one.at_ns + (one.lasts_ns or 0) for one in trial.config.faults
        )
        by_hand = _acts_of_people(trial)

        def waits(start_ns: int, end_ns: int) -> bool:
            return not passes and start_ns < over_ns <= end_ns

        def ended(start_ns: int, end_ns: int) -> Return:
            repaired = waits(start_ns, end_ns)
            # What operators did before the repair has not ended what goes on until then.
            since_ns = over_ns if repaired else start_ns
            if end_ns == trial.end_ns or any(since_ns <= at_ns <= end_ns for at_ns in by_hand):
                return "by a person"
            return "after repair" if repaired else "by itself"

        def came_back(gone: Iterable[Interval]) -> Return:
            return max((ended(*one) for one in gone), key=RETURNS.index, default="never gone")

        down, split, unprotected = (one.intervals(trial) for one in self._meters)
        self._unserved.close()
        lacking = {one: ns for one, ns in self._unserved.totals_ns.items() if one is not None}
        stores = harm_of(trial)
        waited = [(over_ns, end) for start, end in down if ended(start, end) == "after repair"]
        return Consequences(
            unserved_s=_seconds(down),
            split_brain_s=_seconds(split),
            writes_lost=sum(one.lost for one in stores),
            serving=came_back(down),
            one_master=came_back(split),
            protection=came_back(unprotected),
            mended=not any(
                end == trial.end_ns or waits(start, end) for start, end in (*down, *split)
            ),
            after_repair_s=_seconds(waited),
            reconnect_s=self._spent_s("reconnect") + self._spent_s("stuck"),
            masterless_s=sum(map(self._spent_s, MASTERLESS)),
            unserved=max(lacking, key=lambda one: lacking[one], default=EVERYBODY),
            two_masters_s_of={one.store: one.two_masters_s for one in stores if one.two_masters_s},
            writes_lost_of={one.store: one.lost for one in stores if one.lost},
            both_s=to_seconds(trial.recorder.unserved.totals_ns.get(True, 0)),
            failover_s=self._causes.failover_s(trial),
            causes=self._causes.causes(trial),
        )


def _unserved(service: ServiceState) -> UnservedUsers | None:
    """Return the users who are not served now; None while service is up."""
    if not (failing := service.failing):
        return None
    asked = [one for name in failing for one in service.applications[name] if one.is_asked]
    limits = service.design.applications
    without = [one for one in asked if one.success_share < limits[one.name].down_below]
    served = sum(service.shares[name] for name in failing) / len(failing)
    hosts = sorted({one.process.host.name for one in without}) if len(without) < len(asked) else []
    return UnservedUsers(round(1.0 - served, 2), tuple(hosts))


def _acts_of_people(trial: Trial) -> list[int]:
    """Return when operators of the design mended something, ns; a planned swap mends nothing."""
    world = trial.world
    people = {one.path for one in world.operators}
    people -= {one.operator.path for one in world.swaps.values()}
    return [one.time_ns for one in world.trace.records if one.entity in people]


class _ConditionMeter:
    """Records the intervals in which a condition is true."""

    def __init__(self, trial: Trial, name: str, holds: Callable[[], bool]) -> None:
        self._meter = StateMeter(trial.world.kernel, f"faults/{name}", holds, initial=False)
        self._held = self._meter.keep()

    def intervals(self, trial: Trial) -> list[Interval]:
        """Return when it held since the first fault, ns."""
        self._meter.close()
        return [
            (max(start, trial.fault_ns), end)
            for holds, start, end in self._held
            if holds and end > trial.fault_ns
        ]


def _seconds(intervals: Iterable[Interval]) -> float:
    return sum(to_seconds(end - start) for start, end in intervals)
