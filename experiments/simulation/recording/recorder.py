"""Record a run's incidents, and its time in each availability class and outage stage."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from itertools import chain
from typing import NamedTuple

from sengu.experiments.simulation.recording.failovers import FailoverCounter
from sengu.experiments.simulation.recording.redundancy import read_redundancy
from sengu.experiments.simulation.recording.split_episodes import SplitEpisode
from sengu.experiments.simulation.world.lookups import NameState
from sengu.experiments.simulation.world.outage_stage import OutageStage
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Store
from sengu.sim.clock import to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.faults import FaultOccurrence
from sengu.sim.gather import gather
from sengu.sim.metering import Integral, StateMeter
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch


@dataclass
class RecordedIncident:
    """An incident: the period from the first fault until the system is nominal again.

    The fields with ``before`` in their names are the run's counters at the start of the incident.
    ``seconds_ns`` is the time in each availability class, ``stages_ns`` the downtime in each stage,
    and ``split_ns`` the duration of split brain in each store. ``escalated_ns`` is the downtime
    after an escalation, and ``was_restored`` whether the last resort was then needed.
    ``episode_ns`` is the longest `SplitEpisode` of each store; it may have begun earlier. The last
    three fields are columns of ``incidents``.
    """

    start_ns: int
    cause: str
    target: str
    writes_lost_before: float
    lost_before_by_store: dict[str, float]
    true_before: int
    false_before: int
    restorations_before: int
    end_ns: int = 0
    faults: int = 0
    writes_lost: float = 0.0
    writes_lost_of: dict[str, float] = field(default_factory=dict)
    failovers_true: int = 0
    failovers_false: int = 0
    seconds_ns: dict[AvailabilityClass, int] = field(default_factory=dict)
    stages_ns: dict[Stage, int] = field(default_factory=dict)
    split_ns: dict[str, int] = field(default_factory=dict)
    split_brain_downtime_ns: int = 0
    escalated_ns: int = 0
    was_restored: bool = False
    episode_ns: dict[str, int] = field(default_factory=dict)
    longest_fault_s: float = 0.0
    stale_s: float = 0.0
    writes_missed: float = 0.0

    @property
    def escalated_s(self) -> float:
        """The part of `total_downtime_s` that rests on the assumed repair time of an escalation."""
        return to_seconds(self.escalated_ns) if self.was_restored else 0.0

    @property
    def total_downtime_s(self) -> float:
        """The headline downtime: seconds in which users were not served, in any class."""
        return to_seconds(self.seconds_ns.get("down", 0) + self.split_brain_downtime_ns)


class FaultCount(Entity):
    """Observable count of the faults that have begun."""

    begun: int = state(0)


class RecoveryDebt(Entity):
    """A meter of the time between the end of an outage and the return of redundancy.

    ``owed`` is true from the end of an outage until the availability class is "good" again.
    """

    owed: bool = state(False)
    outage_seen: bool = hidden(False)

    def __init__(self, kernel: Kernel) -> None:
        super().__init__(kernel, "meter/recovery-debt")

    def update(self, availability_class: AvailabilityClass) -> None:
        """Update the meter for a new availability class."""
        if availability_class in ("down", "split-brain"):
            self.outage_seen = True
            self.owed = False
        elif availability_class == "good":
            self.outage_seen = False
            self.owed = False
        else:
            self.owed = self.outage_seen


class BackendLoad(NamedTuple):
    """The meters of one backend: its requests, its overload, and its load while a peer is dead."""

    backend: Application
    requests: Integral
    overloaded_s: Integral
    takeover: StateMeter[float]


def _has_two_masters(store: Store) -> bool:
    return len(store.writable_masters) >= 2


def backend_loads(world: World) -> tuple[BackendLoad, ...]:
    """Return load meters for every backend instance."""
    return tuple(
        _meter_backend(world, instance) for instance in world.instances if instance.callers
    )


def _meter_backend(world: World, backend: Application) -> BackendLoad:
    path = f"meter/{backend.process.path}"

    def meter(name: str, read: Callable[[Application], float]) -> Integral:
        return Integral(world.kernel, f"{path}/{name}", partial(read, backend))

    def takeover_per_s() -> float:
        peers = world.service.applications[backend.name]
        return 0.0 if all(peer.process.alive for peer in peers) else backend.load_per_s

    return BackendLoad(
        backend=backend,
        requests=meter("requests", lambda instance: instance.load_per_s),
        overloaded_s=meter("overload", lambda instance: float(instance.is_overloaded)),
        takeover=StateMeter(world.kernel, f"{path}/takeover", takeover_per_s, initial=0.0),
    )


def _meter_acked_writes(world: World) -> Integral:
    def acked_per_s(instance: Application) -> tuple[float, ...]:
        pools = (pool for pool in instance.pools if pool.write_target is not None)
        return tuple(pool.spec.write_rate * pool.load_factor() for pool in pools)

    read_rates = gather(world.kernel, "meter/acked", world.instances, acked_per_s)
    return Integral(world.kernel, "meter/acked", lambda: sum(chain(*read_rates())))


class Recorder:
    """The meters of one world; read them after :meth:`close`.

    During a split brain, the meter ``written`` records whether clients write to both masters, and
    ``unserved`` whether users are not served. ``open`` is the incident in progress, if any.
    """

    def __init__(self, world: World) -> None:
        self.world = world
        kernel = world.kernel
        service = world.service

        self.outage = OutageStage(kernel, service, world.runbooks)
        self.failovers = FailoverCounter(world, self.outage.record_failover)
        self.split_brains = 0
        self.incidents: list[RecordedIncident] = []
        self.open: RecordedIncident | None = None

        # Availability classes, outage stages and names
        initial_class: AvailabilityClass = "good"
        self.classes = StateMeter(
            kernel, "meter/class", lambda: service.availability_class, initial_class
        )
        self.classes.listen(self._add_class_time)
        not_down: Stage | None = None
        self.stages = StateMeter(kernel, "meter/stage", self.outage.now, not_down)
        self.stages.listen(self._add_stage_time)
        self.names = StateMeter(kernel, "meter/name", lambda: service.names, service.names)

        # What clients experience during a split brain
        self.written = StateMeter(
            kernel, "meter/written", lambda: service.has_split_writes, initial=False
        )
        self.unserved = StateMeter(
            kernel, "meter/split-unserved", self._is_split_and_unserved, initial=False
        )
        self.unserved.listen(self._add_split_unserved_time)

        self._escalation = world.escalation
        self.escalated = StateMeter(kernel, "meter/escalated", self._awaits_escalation, False)
        self.escalated.listen(self._add_escalated_time)

        # The split brains of each store
        self.two_masters = {
            name: StateMeter(
                kernel, f"meter/{name}/two-masters", partial(_has_two_masters, store), False
            )
            for name, store in world.stores.items()
        }
        self._episodes = {name: SplitEpisode() for name in world.stores}
        for name, meter in self.two_masters.items():
            meter.listen(partial(self._add_split_time, name))

        # Requests, writes and the return of redundancy
        self.success = Integral(kernel, "meter/success", lambda: service.success_share)
        self.loads = backend_loads(world)
        self.recovery = RecoveryDebt(kernel)
        Watch(
            kernel,
            "meter/second",
            lambda: service.availability_class,
            self._on_class_change,
            initial=initial_class,
        )
        self.debt = StateMeter(kernel, "meter/debt", lambda: self.recovery.owed, initial=False)
        self.acked = _meter_acked_writes(world)

        # The start and end of incidents
        self.counts = FaultCount(kernel, "meter/faults")
        Watch(kernel, "meter/nominal", self._status, self._on_status_change, initial=(True, 0))
        world.board.listen(self._on_fault)

        self.start_ns = kernel.now
        self.earlier_runs = 0
        self._baseline: dict[str, float] = {}

    def keep_only_harms(self) -> None:
        """Stop the meters that the annual model does not read."""
        for meter in (self.names, self.debt, self.success.meter, self.acked.meter):
            meter.retire()
        for load in self.loads:
            for meter in (load.requests.meter, load.overloaded_s.meter, load.takeover):
                meter.retire()

    def start_next_run(self) -> None:
        """Start recording the next run in the same world; the recorder must be closed.

        An incident that is in progress continues as the first one of the new run.
        """
        kernel = self.world.kernel
        self.start_ns = kernel.now
        self._baseline = self._counters()
        self.earlier_runs += 1
        self._episodes = {name: SplitEpisode() for name in self._episodes}

        meters = (self.classes, self.stages, self.unserved, self.names, self.written, self.debt)
        for meter in meters:
            meter.totals_ns.clear()
        for load in self.loads:
            load.takeover.close()
            load.takeover.totals_ns.clear()

        previous = self.incidents
        self.incidents = []
        if previous and not self._is_nominal():
            self._begin_incident(previous[-1].cause, previous[-1].target)

    def totals(self) -> dict[str, float]:
        """Return the increase of each counter during this run."""
        # The count of lost writes can decrease, when an old MySQL master comes back with those
        # writes.
        return {
            name: max(0, count - self._baseline.get(name, 0))
            for name, count in self._counters().items()
        }

    def _counters(self) -> dict[str, float]:
        """Return the counters since the world was built; most are named after their column."""
        world = self.world
        names = world.names
        pools = (pool for instance in world.instances for pool in instance.pools)
        buffers = [pool.buffer for pool in pools if pool.buffer is not None]
        checks = world.consul.checks if world.consul is not None else ()
        crew_fixes = sum(crew.fixes for crew in world.crews)
        operator_acts = sum(operator.acts for operator in world.operators)

        counters: dict[str, float] = {
            "served_s": self.success.total(),
            "failovers_true": self.failovers.true_count,
            "failovers_false": self.failovers.false_count,
            "failovers_missed": self.failovers.missed_count,
            "failovers_needless": self.failovers.needless_count,
            "swaps": sum(swaps.done for swaps in world.swaps.values()),
            "swaps_skipped": sum(swaps.skipped for swaps in world.swaps.values()),
            "swaps_wrong": sum(swaps.wrong for swaps in world.swaps.values()),
            "split_brains": self.split_brains,
            "writes_acked": self.acked.total(),
            "writes_lost": self.writes_lost,
            "pages": sum(crew.pages for crew in world.crews),
            "interventions": crew_fixes + operator_acts,
            "hosts_rewrites": names.hosts_file_writes if names is not None else 0,
            "dnsmasq_restarts": names.dnsmasq_restarts if names is not None else 0,
            "false_removals": sum(check.false_removals for check in checks),
            "requests_saved": sum(buffer.saved for buffer in buffers),
            "requests_failed_late": sum(buffer.late_failures for buffer in buffers),
            "requests_waited_s": sum(buffer.waited_s for buffer in buffers),
            "faults": self.counts.begun,
            "kernel_events": world.kernel.events,
        }

        for load in self.loads:
            counters[f"requests {load.backend.process.path}"] = load.requests.total()
            counters[f"overloaded_s {load.backend.process.path}"] = load.overloaded_s.total()
        return counters

    def close(self) -> None:
        """Close the meters and any open incident at the end of the run."""
        for store in self.world.stores.values():
            store.close()
        for meter in (self.names, self.written, self.debt):
            meter.close()

        self._close_incident_meters()
        self._end_incident()
        self._attribute_lost_writes()

    # Incidents -------------------------------------------------------------------------------

    def _status(self) -> tuple[bool, int]:
        """Return whether the world is nominal, and the number of faults so far.

        The count makes the watch fire even for an instantaneous fault, so that the fault's incident
        is closed.
        """
        return self._is_nominal(), self.counts.begun

    def _on_class_change(self, availability_class: AvailabilityClass) -> None:
        self.recovery.update(availability_class)
        if availability_class == "split-brain":
            self.split_brains += 1

    def _is_nominal(self) -> bool:
        """Return whether no fault is active and all requests are served.

        An *unprotected* design counts as nominal: it may never regain its redundancy, and for users
        the incident is over.
        """
        if self.world.board.active:
            return False
        return self.world.service.availability_class in ("good", "unprotected")

    def _on_fault(self, fault: FaultOccurrence, began: bool) -> None:
        if not began:
            self._record_fault_end(fault)
            return

        self.counts.begun += 1
        if self.open is None:
            self._begin_incident(fault.cause, fault.target)
        assert self.open is not None
        self.open.faults += 1

    def _record_fault_end(self, fault: FaultOccurrence) -> None:
        """Record the longest fault of the incident, and how far replicas fell behind during it."""
        incident = self.open
        if incident is None:
            return

        # A dormant fault is older than its incident.
        start_ns = max(fault.start_ns, incident.start_ns)
        lasts_s = to_seconds(self.world.kernel.now - start_ns)
        incident.longest_fault_s = max(incident.longest_fault_s, lasts_s)

        backlog = 0.0
        for store in read_redundancy(self.world):
            if store.has_stale_replica:
                incident.stale_s = max(incident.stale_s, lasts_s)
            if store.has_stale_replica or store.has_dead_server:
                backlog += store.writes_per_s * lasts_s
        incident.writes_missed = max(incident.writes_missed, backlog)

    def _close_incident_meters(self) -> None:
        self.classes.close()
        self.stages.close()
        self.unserved.close()
        self.escalated.close()
        for meter in self.two_masters.values():
            meter.close()

    def _begin_incident(self, cause: str, target: str) -> None:
        self._close_incident_meters()
        writes_lost = self._attribute_lost_writes()

        self.open = RecordedIncident(
            start_ns=self.world.kernel.now,
            cause=cause,
            target=target,
            writes_lost_before=writes_lost,
            lost_before_by_store=self._lost_by_store(),
            true_before=self.failovers.true_count,
            false_before=self.failovers.false_count,
            restorations_before=self._restorations,
        )

    def _on_status_change(self, status: tuple[bool, int]) -> None:
        nominal, _ = status
        if nominal:
            self._end_incident()
        elif self.open is None:
            # A switchover, or a late effect of an earlier fault, such as a stale DNS record.
            swapped = [name for name, runbook in self.world.runbooks.items() if runbook.planned]
            if swapped:
                self._begin_incident("planned-swap", swapped[0])
            else:
                self._begin_incident("aftermath", "-")

    def _end_incident(self) -> None:
        if self.open is None:
            return

        self._close_incident_meters()
        incident = self.open
        self.open = None

        incident.end_ns = self.world.kernel.now
        incident.failovers_true = self.failovers.true_count - incident.true_before
        incident.failovers_false = self.failovers.false_count - incident.false_before
        incident.was_restored = self._restorations > incident.restorations_before
        self.incidents.append(incident)

    def _attribute_lost_writes(self) -> float:
        """Attribute all writes lost since the last incident began to that incident.

        Returns the total lost so far. Some writes are lost after the incident ends, because service
        resumes before an old master discards them.
        """
        lost = self.writes_lost
        if self.incidents:
            last = self.incidents[-1]
            last.writes_lost = lost - last.writes_lost_before
            before = last.lost_before_by_store
            last.writes_lost_of = {
                name: now - before[name] for name, now in self._lost_by_store().items()
            }
        return lost

    def _lost_by_store(self) -> dict[str, float]:
        return {name: store.lost_writes for name, store in self.world.stores.items()}

    def _add_class_time(
        self, availability_class: AvailabilityClass, start_ns: int, end_ns: int
    ) -> None:
        if self.open is not None:
            totals_ns = self.open.seconds_ns
            totals_ns[availability_class] = totals_ns.get(availability_class, 0) + end_ns - start_ns

    def _add_stage_time(self, stage: Stage | None, start_ns: int, end_ns: int) -> None:
        if self.open is not None and stage is not None:
            totals_ns = self.open.stages_ns
            totals_ns[stage] = totals_ns.get(stage, 0) + end_ns - start_ns

    def _add_split_time(self, store: str, is_split: bool, start_ns: int, end_ns: int) -> None:
        if self.open is not None and is_split:
            totals_ns = self.open.split_ns
            totals_ns[store] = totals_ns.get(store, 0) + end_ns - start_ns

            episode = self._episodes[store]
            episode.add(start_ns, end_ns)
            longest_ns = self.open.episode_ns
            longest_ns[store] = max(longest_ns.get(store, 0), episode.split_ns)

    def _add_split_unserved_time(self, unserved: bool, start_ns: int, end_ns: int) -> None:
        if self.open is not None and unserved:
            self.open.split_brain_downtime_ns += end_ns - start_ns

    def _add_escalated_time(self, is_waiting: bool, start_ns: int, end_ns: int) -> None:
        if self.open is not None and is_waiting:
            self.open.escalated_ns += end_ns - start_ns

    def _awaits_escalation(self) -> bool:
        team = self._escalation
        if team is None or not team.is_awaited:
            return False
        return bool(self.world.service.failing_applications)

    def _is_split_and_unserved(self) -> bool:
        service = self.world.service
        return service.availability_class == "split-brain" and bool(service.failing_applications)

    @property
    def _restorations(self) -> int:
        return self._escalation.acts if self._escalation is not None else 0

    # Rows ------------------------------------------------------------------------------------

    @property
    def writes_lost(self) -> float:
        """The number of acknowledged writes that no surviving server has."""
        return sum(store.lost_writes for store in self.world.stores.values())

    @property
    def split_brain_downtime_s(self) -> float:
        """Seconds of split brain in which users were not served."""
        return to_seconds(self.unserved.totals_ns.get(True, 0))

    @property
    def split_written_s(self) -> float:
        """Seconds of split brain in which clients wrote to both masters."""
        return to_seconds(self.written.totals_ns.get(True, 0))

    @property
    def total_downtime_s(self) -> float:
        """The headline downtime: seconds in which users were not served, in any class."""
        return self.class_seconds("down") + self.split_brain_downtime_s

    @property
    def escalated_s(self) -> float:
        """The downtime that rests on escalation, in the incidents that have ended."""
        return sum((incident.escalated_s for incident in self.incidents), 0.0)

    def name_state_seconds(self, state: NameState) -> float:
        """Return the seconds for which any published name was in this state."""
        durations_ns = (
            duration_ns for states, duration_ns in self.names.totals_ns.items() if state in states
        )
        return to_seconds(sum(durations_ns))

    def class_seconds(self, availability_class: AvailabilityClass) -> float:
        """Return the seconds spent in a class."""
        return to_seconds(self.classes.totals_ns.get(availability_class, 0))
