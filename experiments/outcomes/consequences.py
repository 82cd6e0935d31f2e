"""The effects of a fault in one trial: downtime, split brain, lost writes, and recovery."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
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
from sengu.experiments.simulation.trials.unserved import EVERYBODY, UnservedPeriod, UnservedUsers
from sengu.experiments.spec.fleet import Fleet
from sengu.experiments.spec.parts import SideEffects
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter
lazy from sengu.experiments.simulation.world.world import World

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

_UNDELIVERED: Final = ("replication-lag", "partitioned-master")
"""The kinds of cause in which the lost writes precede the promotion of a replica."""

_SMALL_UNDECIDED_S: Final = 1.0
"""The table gives downtime in whole seconds, so less undecided time is accepted in any trial."""


class _Period(NamedTuple):
    """A stretch of simulated time."""

    start_ns: int
    end_ns: int


@dataclass(frozen=True)
class Consequences:
    """The effects of a fault in one trial.

    Attributes:
        total_downtime_s: downtime, including downtime during a split brain.
        split_brain_s: how long two masters of a store accepted writes.
        writes_lost: acknowledged writes that are lost.
        serving: how the outage ended.
        one_master: how the split brain ended.
        protection: how redundancy was restored.
        mended: all harm ended before the repair, so no duration depends on the trial's length.
        after_repair_s: downtime after the repair, if the outage lasted until then.
        masterless_s: downtime during which there was no master.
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
        late_outage_s: all downtime after the repair, such as that when an old master returns.
        splits_after_repair: whether two masters accepted writes only after the repair.
        write_outage_s_of: how long no client could write to each data store, before the repair.
        still_split: the data stores that have two masters at the end.
        erased: the data stores that report a total loss.
        is_decided: False if the trial had weighted hosts, and they failed their check.
    """

    total_downtime_s: float
    split_brain_s: float
    writes_lost: float
    serving: Return
    one_master: Return
    protection: Return
    mended: bool = False
    after_repair_s: float = 0.0
    masterless_s: float = 0.0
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
    late_outage_s: float = field(default=0.0, compare=False, repr=False, kw_only=True)
    splits_after_repair: bool = field(default=False, compare=False, repr=False, kw_only=True)
    write_outage_s_of: Mapping[str, float] = field(
        default_factory=dict, compare=False, repr=False, kw_only=True
    )
    still_split: tuple[str, ...] = field(default=(), compare=False, repr=False, kw_only=True)
    erased: tuple[str, ...] = field(default=(), compare=False, repr=False, kw_only=True)
    is_decided: bool = field(default=True, compare=False, repr=False, kw_only=True)

    @property
    def class_down_s(self) -> float:
        """Downtime outside a split brain: the time in the service class ``down``."""
        return self.total_downtime_s - self.both_s

    @property
    def before_repair_s(self) -> float:
        """The downtime before the repair. If a master's host dies, it is that of the failover."""
        return self.total_downtime_s - self.late_outage_s

    @property
    def split_writes_lost(self) -> float:
        """The lost writes, except those that a store would have lost without a split brain."""
        main_cause = self.reasons.get("lost writes", NO_CAUSE)
        causes = dict(main_cause.factors)

        unrelated = 0.0
        for store, lost in self.writes_lost_of.items():
            is_undelivered = causes.get(store, main_cause).kind in _UNDELIVERED
            if is_undelivered or store not in self.two_masters_s_of:
                unrelated += lost
        return self.writes_lost - unrelated

    def amount_of(self, harm: HarmKind) -> float:
        """Return the size of a harm: seconds, writes, or 1 if redundancy stays lost."""
        if harm == "lost redundancy":
            return float(self.protection == "by a person")
        if harm == "outage":
            return self.total_downtime_s
        if harm == "split brain":
            return self.split_brain_s
        return self.writes_lost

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
        harm_s = self.total_downtime_s + self.split_brain_s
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
    trial = run_trial(config, recorder.attach)
    return recorder.consequences(trial, passes=passes)


class ConsequenceRecorder:
    """A recorder of the `Consequences` of a trial; ``fleet`` is the source of its design."""

    def __init__(self, fleet: Fleet | None = None) -> None:
        self._fleet = fleet

    def attach(self, trial: Trial) -> None:
        """Start recording."""
        world = trial.world
        service = world.service
        self._weights = Weights(world, self._fleet.blocks) if self._fleet else None
        self._baseline = read_baseline(world)
        reaped_checks = list_reaped_checks(world)

        def is_split() -> bool:
            return service.availability_class == "split-brain"

        def is_unprotected() -> bool:
            return not service.is_protected or not all(check.status for check in reaped_checks)

        self._split = _ConditionMeter(trial, "split-brain", is_split)
        self._unprotected = _ConditionMeter(trial, "unprotected", is_unprotected)
        self._unwritable = {
            store: _ConditionMeter(
                trial, f"unwritable/{store}", partial(_is_unwritable, world, store)
            )
            for store in world.stores
        }
        self._causes = CauseRecorder(trial)
        self._stages = trial.recorder.stages.record_intervals()

    def consequences(self, trial: Trial, *, passes: bool) -> Consequences:
        """Return a finished trial's consequences. Set ``passes`` if no fault needs a repair."""
        recovery = _Recovery(trial, passes=passes)
        stores = harm_of(trial)
        splits = self._split.finish(trial)
        history = trial.unserved.list_periods(trial.fault_ns, trial.world.kernel.now)
        unprotected = self._unprotected.finish(trial)

        outages = _join_outages(history)
        total_downtime_s = _total_seconds(outages)
        both_s = to_seconds(trial.recorder.unserved.totals_ns.get(True, 0))

        result = Consequences(
            total_downtime_s=total_downtime_s,
            split_brain_s=_total_seconds(splits),
            writes_lost=sum(store.lost for store in stores),
            serving=recovery.worst(outages),
            one_master=recovery.worst(splits),
            protection=recovery.worst(unprotected),
            mended=recovery.ends_early(splits) and recovery.ends_early(outages),
            after_repair_s=recovery.seconds_after_repair(outages),
            first_outage_s=recovery.seconds_before_relapse(outages),
            late_outage_s=recovery.seconds_since_repair(outages),
            splits_after_repair=recovery.begins_after_repair(splits),
            write_outage_s_of={
                store: recovery.seconds_before_repair(meter.finish(trial))
                for store, meter in self._unwritable.items()
            },
            masterless_s=self._seconds_in(MASTERLESS),
            unserved=_find_longest_unserved(history),
            two_masters_s_of={
                store.store: store.two_masters_s for store in stores if store.two_masters_s
            },
            writes_lost_of={store.store: store.lost for store in stores if store.lost},
            erased=tuple(store.store for store in stores if store.is_total),
            both_s=min(both_s, total_downtime_s),
            failover_s=self._causes.failover_s(trial),
            reasons=self._causes.causes(trial),
            blocking_stores=self._causes.blocking_stores,
            new_masters=_find_new_masters(trial),
            still_split=_list_split_stores(trial),
            side_effects=self._baseline.find_side_effects(trial.world),
        )
        return self._apply_to_fleet(result)

    def _seconds_in(self, stages: tuple[Stage, ...]) -> float:
        """Return the downtime in some stages of an outage."""
        periods = [_Period(start, end) for stage, start, end in self._stages if stage in stages]
        return _total_seconds(periods)

    def _apply_to_fleet(self, result: Consequences) -> Consequences:
        """Name all hosts that weighted hosts stand for, and check that their weights were valid."""
        if self._fleet is None or self._weights is None:
            return result

        undecided_s, undecided_writes = self._weights.read_undecided()
        max_undecided_s = max(MAX_UNDECIDED * result.total_downtime_s, _SMALL_UNDECIDED_S)
        max_undecided_writes = MAX_UNDECIDED * result.writes_lost
        is_decided = undecided_s <= max_undecided_s and undecided_writes <= max_undecided_writes

        hosts = self._fleet.expand(result.unserved.hosts)
        unserved = result.unserved._replace(hosts=hosts)
        return replace(result, unserved=unserved, is_decided=is_decided)


class _Recovery:
    """Classifies how the periods of a harm ended in a finished trial."""

    def __init__(self, trial: Trial, *, passes: bool) -> None:
        fault_ends_ns = [fault.at_ns + (fault.lasts_ns or 0) for fault in trial.config.faults]
        self._repair_ns = trial.start_ns + max(fault_ends_ns)
        self._needs_repair = not passes
        self._end_ns = trial.end_ns
        self._actions_ns = _operator_actions_ns(trial)

    def classify(self, period: _Period) -> Return:
        """Return how one period ended."""
        if period.end_ns == self._end_ns:
            return "by a person"

        # An action before the repair did not end harm that lasted until the repair.
        spans_repair = self._spans_repair(period)
        since_ns = self._repair_ns if spans_repair else period.start_ns
        if any(since_ns <= action_ns <= period.end_ns for action_ns in self._actions_ns):
            return "by a person"

        return "after repair" if spans_repair else "by itself"

    def worst(self, periods: Iterable[_Period]) -> Return:
        """Return the worst kind of recovery among some periods."""
        kinds = [self.classify(period) for period in periods]
        return max(kinds, key=RETURNS.index, default="never gone")

    def ends_early(self, periods: Iterable[_Period]) -> bool:
        """Return whether no period lasts until the repair or the end of the trial."""
        return not any(
            period.end_ns == self._end_ns or self._spans_repair(period) for period in periods
        )

    def begins_after_repair(self, periods: Sequence[_Period]) -> bool:
        """Return whether there are periods, and none begins before the repair."""
        return bool(periods) and all(period.start_ns >= self._repair_ns for period in periods)

    def seconds_after_repair(self, outages: Iterable[_Period]) -> float:
        """Return the downtime after the repair, in an outage that waited for it."""
        waiting = [outage for outage in outages if self.classify(outage) == "after repair"]
        return _total_seconds(_Period(self._repair_ns, outage.end_ns) for outage in waiting)

    def seconds_since_repair(self, outages: Iterable[_Period]) -> float:
        """Return the downtime after the repair, in all outages."""
        late = [outage for outage in outages if outage.end_ns > self._repair_ns]
        return _total_seconds(_Period(max(start, self._repair_ns), end) for start, end in late)

    def seconds_before_repair(self, outages: Sequence[_Period]) -> float:
        """Return the downtime before the repair, in all outages."""
        return _total_seconds(outages) - self.seconds_since_repair(outages)

    def seconds_before_relapse(self, outages: Sequence[_Period]) -> float:
        """Return the downtime before the repair, if service was up then and failed later; or 0."""
        early = [outage for outage in outages if outage.start_ns < self._repair_ns]
        was_up_at_repair = all(outage.end_ns < self._repair_ns for outage in early)
        fails_again = len(early) < len(outages)
        return _total_seconds(early) if was_up_at_repair and fails_again else 0.0

    def _spans_repair(self, period: _Period) -> bool:
        return self._needs_repair and period.start_ns < self._repair_ns <= period.end_ns


def _join_outages(history: Iterable[UnservedPeriod]) -> list[_Period]:
    """Return the outages. One continues for as long as any users are not served."""
    outages = []
    for is_down, group in groupby(history, key=lambda period: period.users is not None):
        if is_down:
            periods = list(group)
            outages.append(_Period(periods[0].start_ns, periods[-1].end_ns))
    return outages


def _find_longest_unserved(history: Iterable[UnservedPeriod]) -> UnservedUsers:
    """Return the users who were not served for the longest time in all."""
    totals_ns = Counter[UnservedUsers]()
    for users, start_ns, end_ns in history:
        if users is not None:
            totals_ns[users] += end_ns - start_ns
    return max(totals_ns, key=lambda users: totals_ns[users], default=EVERYBODY)


def _is_unwritable(world: World, store: str) -> bool:
    """Return whether no client can write to a store; if none runs, whether it refuses writes."""
    has_client = False
    for pool in world.service.pools.get(store, ()):
        if pool.process.running:
            if not pool.is_failing:
                return False
            has_client = True
    return has_client or not world.stores[store].writable_masters


def _find_new_masters(trial: Trial) -> dict[str, str]:
    """Return the host of each store's only new master; its first one may be writable too."""
    hosts = {}
    for name, store in trial.world.stores.items():
        masters = [each for each in store.writable_masters if each is not store.first_master]
        if len(masters) == 1:
            hosts[name] = masters[0].process.host.name
    return hosts


def _list_split_stores(trial: Trial) -> tuple[str, ...]:
    """Return the data stores in which more than one master accepts writes."""
    stores = trial.world.stores
    return tuple(name for name, store in stores.items() if len(store.writable_masters) > 1)


def _operator_actions_ns(trial: Trial) -> list[int]:
    """Return the times at which operators acted, in ns, excluding planned switchovers."""
    world = trial.world
    operators = {operator.path for operator in world.operators}
    operators -= {swap.operator.path for swap in world.swaps.values()}
    return [record.time_ns for record in world.trace.records if record.entity in operators]


class _ConditionMeter:
    """Records the periods in which a condition is true."""

    def __init__(self, trial: Trial, name: str, condition: Callable[[], bool]) -> None:
        self._meter = StateMeter(trial.world.kernel, f"faults/{name}", condition, initial=False)
        self._history = self._meter.record_intervals()

    def finish(self, trial: Trial) -> list[_Period]:
        """Stop recording, and return the periods since the first fault."""
        self._meter.close()
        return [
            _Period(max(start_ns, trial.fault_ns), end_ns)
            for is_true, start_ns, end_ns in self._history
            if is_true and end_ns > trial.fault_ns
        ]


def _total_seconds(periods: Iterable[_Period]) -> float:
    return sum(to_seconds(period.end_ns - period.start_ns) for period in periods)
