"""The effects of a fault in one trial: downtime, split brain, lost writes, and recovery."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import groupby
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.recording.side_effects import read_baseline
from sengu.experiments.simulation.recording.weights import MAX_UNDECIDED, Weights
from sengu.experiments.simulation.trials.causes import CauseRecorder, HarmKind
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.rejoining import list_reaped_checks
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.experiments.spec.fleet import Fleet
from sengu.experiments.spec.parts import SideEffects
from sengu.models.base.stores.cause import Cause
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter

Return = Literal["never gone", "by itself", "after repair", "by a person"]

RETURNS: Final[tuple[Return, ...]] = ("never gone", "by itself", "after repair", "by a person")
"""The kinds of recovery, from best to worst. These strings appear in JSON.

"by a person": the harm outlasts the repair, or one of the design's operators ended it.
"""

LASTING_RETURNS: Final = RETURNS[2:]
"""The kinds of recovery that wait for the repair or for an operator."""

LONG_S: Final = 60.0
"""Heuristic: the minimum duration of a long outage."""

MASTERLESS: Final[tuple[Stage, ...]] = (
    "detect", "agree", "elect", "promote", "repair", "no-spare",
)  # fmt: skip
"""The stages of an outage in which no server accepts writes."""

_SMALL_UNDECIDED_S: Final = 1.0
"""The table gives downtime in whole seconds, so less undecided time is accepted in any trial."""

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
        masterless_s: downtime during which there was no master.
        reconnect_s: downtime during which clients had not yet reconnected to the master.
        unserved: the users who were affected for most of the outage.
        two_masters_s_of: the split-brain duration of each data store that had one.
        writes_lost_of: the lost writes of each data store that lost any.
        both_s: downtime during a split brain.
        failover_s: the time from the fault until a replica accepted writes; None if none did.
        reasons: the cause of each harm.
        blocking_stores: the data stores for which users waited.
        extension_ns: how much longer than usual the trial ran, to include a slow recovery.
        new_masters: the host of each store's master at the end, if it has moved.
        side_effects: the hosts, processes and data stores that the trial changed.
        first_outage_s: the downtime until service returned by itself, if it failed again only
            after the repair; otherwise 0.
        still_split: the data stores that have two masters at the end.
        erased: the data stores that report a total loss.
        is_decided: False if the trial had weighted hosts, and they failed their check.
    """

    unserved_s: float
    split_brain_s: float
    writes_lost: float
    serving: Return
    one_master: Return
    protection: Return
    mended: bool = False
    after_repair_s: float = 0.0
    masterless_s: float = 0.0
    reconnect_s: float = 0.0
    unserved: UnservedUsers = EVERYBODY
    two_masters_s_of: Mapping[str, float] = field(default_factory=dict)
    writes_lost_of: Mapping[str, float] = field(default_factory=dict)
    both_s: float = 0.0
    failover_s: float | None = None
    reasons: Mapping[HarmKind, Cause] = field(default_factory=dict, compare=False)
    blocking_stores: tuple[str, ...] = field(default=(), compare=False, kw_only=True)
    extension_ns: int = field(default=0, compare=False, kw_only=True)
    new_masters: Mapping[str, str] = field(default_factory=dict, compare=False)
    side_effects: SideEffects = field(default_factory=SideEffects, compare=False, repr=False)
    first_outage_s: float = field(default=0.0, compare=False, kw_only=True)
    still_split: tuple[str, ...] = field(default=(), compare=False, repr=False, kw_only=True)
    erased: tuple[str, ...] = field(default=(), compare=False, repr=False, kw_only=True)
    is_decided: bool = field(default=True, compare=False, repr=False, kw_only=True)

    @property
    def causes(self) -> dict[HarmKind, str]:
        """The cause of each harm, as a clause."""
        return {harm: reason.text for harm, reason in self.reasons.items()}

    @property
    def if_balanced(self) -> None:
        """A released name; always None, since the load balancer removes hung instances."""

    @property
    def down_s(self) -> float:
        """Downtime outside a split brain: the time in the availability class ``down``."""
        return self.unserved_s - self.both_s

    @property
    def split_writes_lost(self) -> float:
        """The lost writes, except those of data stores without a split brain."""
        losses = self.writes_lost_of.items()
        unrelated = sum(lost for store, lost in losses if store not in self.two_masters_s_of)
        return self.writes_lost - unrelated

    def amount_of(self, harm: HarmKind) -> float:
        """Return the size of a harm: seconds, writes, or 1 if redundancy stays lost."""
        if harm == "lost redundancy":
            return float(self.protection == "by a person")
        amounts = {"outage": self.unserved_s, "split brain": self.split_brain_s}
        return amounts.get(harm, self.writes_lost)

    def stores_of(self, harm: HarmKind) -> Iterable[str]:
        """Return the data stores that take part in a harm."""
        if harm in ("outage", "lost redundancy"):
            return self.blocking_stores
        if harm == "split brain":
            return self.two_masters_s_of
        losing = [store for store, lost in self.writes_lost_of.items() if lost >= 1]
        return losing or self.writes_lost_of

    @property
    def service(self) -> Return:
        """The worse recovery of the outage and the split brain."""
        return max(self.serving, self.one_master, key=RETURNS.index)

    @property
    def severity(self) -> tuple[float, ...]:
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
    """Run a trial and return its consequences. Set ``passes`` if no fault needs a repair."""
    recorder = ConsequenceRecorder()
    return recorder.consequences(run_trial(config, recorder.attach), passes=passes)


class ConsequenceRecorder:
    """A recorder of the `Consequences` of a trial; ``fleet`` is the source of its design."""

    def __init__(self, fleet: Fleet | None = None) -> None:
        self._fleet = fleet

    def attach(self, trial: Trial) -> None:
        """Start recording."""
        self._weights = Weights(trial.world, self._fleet.blocks) if self._fleet else None
        service, self._baseline = trial.world.service, read_baseline(trial.world)
        checks = list_reaped_checks(trial.world)
        self._split = _ConditionMeter(
            trial, "split-brain", lambda: service.availability_class == "split-brain"
        )
        self._unprotected = _ConditionMeter(
            trial,
            "unprotected",
            lambda: not service.is_protected or not all(check.status for check in checks),
        )
        self._causes = CauseRecorder(trial)
        self._stages = trial.recorder.stages.record_intervals()
        self._unserved = StateMeter[UnservedUsers | None](
            trial.world.kernel, "faults/unserved", partial(_find_unserved_users, service), None
        )
        self._unserved_history = self._unserved.record_intervals()

    def consequences(self, trial: Trial, *, passes: bool) -> Consequences:
        """Return a finished trial's consequences. Set ``passes`` if no fault needs a repair."""
        recovery, stores = _Recovery(trial, passes=passes), harm_of(trial)
        split = self._split.intervals(trial)
        self._unserved.close()
        without_outage = Consequences(
            unserved_s=0.0,
            split_brain_s=_seconds(split),
            writes_lost=sum(store.lost for store in stores),
            serving="never gone",
            one_master=recovery.worst(split),
            protection=recovery.worst(self._unprotected.intervals(trial)),
            mended=recovery.ends_early(split),
            masterless_s=self._seconds_in(MASTERLESS),
            reconnect_s=self._seconds_in(("reconnect", "stuck")),
            two_masters_s_of={
                store.store: store.two_masters_s for store in stores if store.two_masters_s
            },
            writes_lost_of={store.store: store.lost for store in stores if store.lost},
            erased=tuple(store.store for store in stores if store.is_total),
            both_s=to_seconds(trial.recorder.unserved.totals_ns.get(True, 0)),
            failover_s=self._causes.failover_s(trial),
            reasons=self._causes.causes(trial),
            blocking_stores=self._causes.blocking_stores,
            new_masters={
                name: store.writable_masters[0].process.host.name
                for name, store in trial.world.stores.items()
                if len(store.writable_masters) == 1
                and store.writable_masters[0] is not store.first_master
            },
            still_split=tuple(
                name for name, store in trial.world.stores.items() if store.writable_masters[1:]
            ),
            side_effects=self._baseline.find_side_effects(trial.world),
        )
        unserved = [
            (users, max(start, trial.fault_ns), end)
            for users, start, end in self._unserved_history
            if end > trial.fault_ns
        ]
        result = _add_outage(without_outage, unserved, recovery)
        if self._fleet is None or self._weights is None:
            return result
        down_s, writes = self._weights.read_undecided()
        return replace(
            result,
            unserved=result.unserved._replace(hosts=self._fleet.expand(result.unserved.hosts)),
            is_decided=down_s <= max(MAX_UNDECIDED * result.unserved_s, _SMALL_UNDECIDED_S)
            and writes <= MAX_UNDECIDED * result.writes_lost,
        )

    def _seconds_in(self, stages: tuple[Stage, ...]) -> float:
        return _seconds((start, end) for stage, start, end in self._stages if stage in stages)


class _Recovery:
    """Classifies how the intervals of a harm ended in a finished trial."""

    def __init__(self, trial: Trial, *, passes: bool) -> None:
        self.repair_ns = trial.start_ns + max(
            fault.at_ns + (fault.lasts_ns or 0) for fault in trial.config.faults
        )
        self._end_ns, self._passes = trial.end_ns, passes
        self._actions_ns = _operator_actions_ns(trial)

    def classify(self, start_ns: int, end_ns: int) -> Return:
        """Return how one interval ended."""
        is_repaired = self._spans_repair(start_ns, end_ns)
        # An action before the repair did not end harm that lasted until the repair.
        since_ns = self.repair_ns if is_repaired else start_ns
        if end_ns == self._end_ns or any(since_ns <= at_ns <= end_ns for at_ns in self._actions_ns):
            return "by a person"
        return "after repair" if is_repaired else "by itself"

    def worst(self, intervals: Iterable[Interval]) -> Return:
        """Return the worst kind of recovery among some intervals."""
        kinds = (self.classify(*interval) for interval in intervals)
        return max(kinds, key=RETURNS.index, default="never gone")

    def ends_early(self, intervals: Iterable[Interval]) -> bool:
        """Return whether no interval lasts until the repair or the end of the trial."""
        return not any(
            end == self._end_ns or self._spans_repair(start, end) for start, end in intervals
        )

    def _spans_repair(self, start_ns: int, end_ns: int) -> bool:
        return not self._passes and start_ns < self.repair_ns <= end_ns


def _add_outage(
    consequences: Consequences,
    history: list[tuple[UnservedUsers | None, int, int]],
    recovery: _Recovery,
) -> Consequences:
    """Fill in the outage of a trial from the history of its unserved users."""
    runs = groupby(history, key=lambda entry: entry[0] is not None)
    episodes = ([*entries] for is_down, entries in runs if is_down)
    down = [(episode[0][1], episode[-1][2]) for episode in episodes]
    unserved_ns = Counter[UnservedUsers]()
    for users, start_ns, end_ns in history:
        if users is not None:
            unserved_ns[users] += end_ns - start_ns
    early = [interval for interval in down if interval[0] < recovery.repair_ns]
    has_relapsed = early != down and all(end < recovery.repair_ns for _, end in early)
    return replace(
        consequences,
        first_outage_s=_seconds(early) if has_relapsed else 0.0,
        unserved_s=_seconds(down),
        serving=recovery.worst(down),
        mended=consequences.mended and recovery.ends_early(down),
        after_repair_s=_seconds(
            (recovery.repair_ns, end)
            for start, end in down
            if recovery.classify(start, end) == "after repair"
        ),
        unserved=max(unserved_ns, key=unserved_ns.__getitem__, default=EVERYBODY),
        both_s=min(consequences.both_s, _seconds(down)),
    )


def _find_unserved_users(service: ServiceState) -> UnservedUsers | None:
    """Return the users who are not served now; None while service is up."""
    shares = service.success_shares
    if not (failing := service.failing_applications):
        return None
    active = [
        instance
        for name in failing
        for instance in service.applications[name]
        if instance.is_in_rotation
    ]
    limits = service.design.applications
    affected = [
        instance for instance in active if instance.success_share < limits[instance.name].down_below
    ]
    served = sum(shares[name] for name in failing) / len(failing)
    hosts = {instance.process.host.name for instance in affected if len(affected) < len(active)}
    return UnservedUsers(round(1.0 - served, 2), tuple(sorted(hosts)))


def _operator_actions_ns(trial: Trial) -> list[int]:
    """Return the times at which operators acted, in ns, excluding planned switchovers."""
    world = trial.world
    operators = {operator.path for operator in world.operators}
    operators -= {swap.operator.path for swap in world.swaps.values()}
    return [record.time_ns for record in world.trace.records if record.entity in operators]


class _ConditionMeter:
    """Records the intervals in which a condition is true."""

    def __init__(self, trial: Trial, name: str, condition: Callable[[], bool]) -> None:
        self._meter = StateMeter(trial.world.kernel, f"faults/{name}", condition, initial=False)
        self._intervals = self._meter.record_intervals()

    def intervals(self, trial: Trial) -> list[Interval]:
        """Return the intervals since the first fault, in ns."""
        self._meter.close()
        return [
            (max(start, trial.fault_ns), end)
            for is_true, start, end in self._intervals
            if is_true and end > trial.fault_ns
        ]


def _seconds(intervals: Iterable[Interval]) -> float:
    return sum(to_seconds(end - start) for start, end in intervals)
