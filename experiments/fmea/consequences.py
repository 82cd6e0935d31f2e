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
"""The kinds of recovery, from best to worst. These strings appear in JSON.

"by a person": the harm outlasts the repair, or one of the design's operators ended it.
"""

LONG_S: Final = 60.0
"""Chosen: the minimum duration of a long outage."""

MASTERLESS: Final[tuple[Stage, ...]] = (
    "detect", "agree", "elect", "promote", "repair", "no-spare",
)  # fmt: skip
"""The stages of an outage in which no server accepts writes."""

Interval = tuple[int, int]


class UnservedUsers(NamedTuple):
    """The share of users who are not served, and the hosts of their application instances.

    ``hosts`` is empty if all instances are affected.
    """

    share: float
    hosts: tuple[str, ...] = ()


EVERYBODY: Final = UnservedUsers(1.0)


@dataclass(frozen=True)
class Consequences:
    """The effects of a fault in one trial.

    Attributes:
        unserved_s: downtime, including downtime during a split brain.
        split_brain_s: how long two masters of a store accepted writes.
        writes_lost: acknowledged writes that are lost.
        serving: how the outage ended.
        one_master: how the split brain ended.
        protection: how redundancy was restored.
        mended: all harm ended before the repair, so no duration depends on the trial's length.
        after_repair_s: downtime after the repair, if the outage lasted until then.
        reconnect_s: downtime during which clients had not yet connected to the published master.
        masterless_s: downtime during which there was no master.
        unserved: the users who were affected for most of the outage.
        two_masters_s_of: the split-brain duration of each data store that had one.
        writes_lost_of: the lost writes of each data store that lost any.
        both_s: downtime during a split brain.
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
        """Downtime outside a split brain: the time in the availability class ``down``."""
        return self.unserved_s - self.both_s

    def amount_of(self, harm: HarmKind) -> float:
        """Return the size of a harm: seconds, or writes."""
        amounts = {"outage": self.unserved_s, "split brain": self.split_brain_s}
        return amounts.get(harm, self.writes_lost)

    @property
    def service(self) -> Return:
        """How service recovered from both the outage and the split brain."""
        return max(self.serving, self.one_master, key=RETURNS.index)

    @property
    def badness(self) -> tuple[float, ...]:
        """A sort key that is greater for worse consequences.

        Harm that needs an operator ranks highest, then a long outage, then lost redundancy.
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


def simulate_consequences(config: TrialConfig, *, passes: bool) -> Consequences:
    """Run a trial and return its consequences; ``passes``: its faults need no repair."""
    recorder = ConsequenceRecorder()
    return recorder.consequences(run_trial(config, recorder.attach), passes=passes)


class ConsequenceRecorder:
    """Records the `Consequences` of a trial."""

    def __init__(self) -> None:
        self._meters: list[_ConditionMeter] = []

    def attach(self, trial: Trial) -> None:
        """Start recording."""
        service = trial.world.service
        self._meters = [
            _ConditionMeter(trial, "down", lambda: bool(service.failing)),
            _ConditionMeter(trial, "split-brain", lambda: service.second == "split-brain"),
            _ConditionMeter(trial, "unprotected", lambda: not service.protected),
        ]
        self._causes = CauseRecorder(trial)
        self._stages = trial.recorder.stages.keep()
        initial: UnservedUsers | None = None
        read = partial(_unserved, service)
        self._unserved = StateMeter(trial.world.kernel, "faults/unserved", read, initial)

    def _spent_s(self, stage: Stage) -> float:
        """Return the downtime spent in one stage."""
        return _seconds((start, end) for name, start, end in self._stages if name == stage)

    def consequences(self, trial: Trial, *, passes: bool) -> Consequences:
        """Return the consequences of a finished trial; ``passes``: its faults need no repair."""
        over_ns = trial.start_ns + max(
            fault.at_ns + (fault.lasts_ns or 0) for fault in trial.config.faults
        )
        interventions_ns = _operator_actions_ns(trial)

        def lasts_until_repair(start_ns: int, end_ns: int) -> bool:
            return not passes and start_ns < over_ns <= end_ns

        def recovery_of(start_ns: int, end_ns: int) -> Return:
            repaired = lasts_until_repair(start_ns, end_ns)
            # An action before the repair did not end harm that lasted until the repair.
            since_ns = over_ns if repaired else start_ns
            if end_ns == trial.end_ns or any(
                since_ns <= at_ns <= end_ns for at_ns in interventions_ns
            ):
                return "by a person"
            return "after repair" if repaired else "by itself"

        def worst_recovery(intervals: Iterable[Interval]) -> Return:
            return max(
                (recovery_of(*span) for span in intervals), key=RETURNS.index, default="never gone"
            )

        down, split, unprotected = (meter.intervals(trial) for meter in self._meters)
        self._unserved.close()
        unserved_ns = {
            users: ns for users, ns in self._unserved.totals_ns.items() if users is not None
        }
        stores = harm_of(trial)
        after_repair = [
            (over_ns, end) for start, end in down if recovery_of(start, end) == "after repair"
        ]
        return Consequences(
            unserved_s=_seconds(down),
            split_brain_s=_seconds(split),
            writes_lost=sum(store.lost for store in stores),
            serving=worst_recovery(down),
            one_master=worst_recovery(split),
            protection=worst_recovery(unprotected),
            mended=not any(
                end == trial.end_ns or lasts_until_repair(start, end)
                for start, end in (*down, *split)
            ),
            after_repair_s=_seconds(after_repair),
            reconnect_s=self._spent_s("reconnect") + self._spent_s("stuck"),
            masterless_s=sum(map(self._spent_s, MASTERLESS)),
            unserved=max(unserved_ns, key=lambda users: unserved_ns[users], default=EVERYBODY),
            two_masters_s_of={
                store.store: store.two_masters_s for store in stores if store.two_masters_s
            },
            writes_lost_of={store.store: store.lost for store in stores if store.lost},
            both_s=to_seconds(trial.recorder.unserved.totals_ns.get(True, 0)),
            failover_s=self._causes.failover_s(trial),
            causes=self._causes.causes(trial),
        )


def _unserved(service: ServiceState) -> UnservedUsers | None:
    """Return the users who are not served now; None while service is up."""
    if not (failing := service.failing):
        return None
    active = [
        instance for name in failing for instance in service.applications[name] if instance.is_asked
    ]
    limits = service.design.applications
    affected = [
        instance for instance in active if instance.success_share < limits[instance.name].down_below
    ]
    served = sum(service.shares[name] for name in failing) / len(failing)
    hosts = (
        sorted({instance.process.host.name for instance in affected})
        if len(affected) < len(active)
        else []
    )
    return UnservedUsers(round(1.0 - served, 2), tuple(hosts))


def _operator_actions_ns(trial: Trial) -> list[int]:
    """Return the times at which operators acted, ns. Planned swaps do not count."""
    world = trial.world
    operators = {operator.path for operator in world.operators}
    operators -= {swap.operator.path for swap in world.swaps.values()}
    return [record.time_ns for record in world.trace.records if record.entity in operators]


class _ConditionMeter:
    """Records the intervals in which a condition is true."""

    def __init__(self, trial: Trial, name: str, condition: Callable[[], bool]) -> None:
        self._meter = StateMeter(trial.world.kernel, f"faults/{name}", condition, initial=False)
        self._intervals = self._meter.keep()

    def intervals(self, trial: Trial) -> list[Interval]:
        """Return the intervals since the first fault, ns."""
        self._meter.close()
        return [
            (max(start, trial.fault_ns), end)
            for is_true, start, end in self._intervals
            if is_true and end > trial.fault_ns
        ]


def _seconds(intervals: Iterable[Interval]) -> float:
    return sum(to_seconds(end - start) for start, end in intervals)
