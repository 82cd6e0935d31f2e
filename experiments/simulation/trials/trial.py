"""One trial: a simulation of a design in which only the scripted faults occur.

Before the script starts, the world rests for a random time that differs between replications. Every
periodic activity (PINGs, INFO, timers, checks) is therefore at a random phase when a fault occurs,
even if the design states when its Sentinels were started.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import cache
from typing import Final, NamedTuple

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.simulation.recording.driven_world import RunConfig, build_run
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.trials.fault_script import FaultCommand, parse_fault
from sengu.experiments.simulation.trials.unserved import UnservedMeter, sum_by_share
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.misled_clients import list_misled_clients
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.profile import PeopleSpec, ProfileSpec
from sengu.models.application.application import Application
from sengu.models.application.call import Call
from sengu.models.application.pool import Pool
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import TargetNames
from sengu.models.base.network.server import Server
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.stores.store import Store
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.engine import Engine, Kernel
from sengu.sim.metering import StateMeter
from sengu.sim.watch import Watch

REST_NS: Final = 60 * NS_PER_S
"""The longest rest before the script: twice the longest period of the modelled systems (30 s)."""

_RESTART_NS: Final = 600 * NS_PER_S
"""Heuristic: the time allowed for a server to stop, start and catch up."""

_ELECTION_POLL_NS: Final = NS_PER_S // 10


@dataclass(frozen=True)
class TrialConfig:
    """The parameters of a trial; fault times and ``until_ns`` are relative to the script's start.

    ``people`` specifies the operators on call, if any.
    """

    design: DesignSpec
    faults: tuple[FaultCommand, ...]
    until_ns: int
    seed: int = 0
    replication: int = 0
    engine: Engine = "fast"
    people: PeopleSpec | None = None

    @property
    def first_fault_ns(self) -> int:
        """The time of the first fault, in ns since the start of the script (0 without faults)."""
        return min((fault.at_ns for fault in self.faults), default=0)


class ServerMeter:
    """A meter that records when a server accepted writes, and how many it acknowledged."""

    def __init__(self, kernel: Kernel, server: Server, pools: tuple[Pool, ...]) -> None:
        accepts = StateMeter(
            kernel, f"inject/{server.address}/accepts", lambda: server.accepts_writes, initial=False
        )

        def acked_per_s() -> float:
            return sum(pool.offered_per_s(server) for pool in pools if server.accepts_writes)

        acks = StateMeter(kernel, f"inject/{server.address}/acks", acked_per_s, initial=0.0)
        self._accepts = accepts.record_intervals()
        self._acked = acks.record_intervals()
        self._meters = accepts, acks

    def close(self) -> None:
        """Finish the open intervals."""
        for meter in self._meters:
            meter.close()

    @property
    def accepting_intervals(self) -> list[tuple[int, int]]:
        """The sorted (start, end) intervals, in ns, in which the server accepted writes."""
        return [(start_ns, end_ns) for accepts, start_ns, end_ns in self._accepts if accepts]

    def count_acked(self, start_ns: int, end_ns: int) -> float:
        """Return the writes acknowledged between two times, computed from the clients' rates."""
        return sum(
            rate * max(0, min(end, end_ns) - max(start, start_ns)) / NS_PER_S
            for rate, start, end in self._acked
        )

    def next_ack_ns(self, at_ns: int) -> int | None:
        """Return when the server first acknowledged a write at or after ``at_ns``, or None."""
        return _next_positive_ns(at_ns, self._acked)

    def next_accept_ns(self, at_ns: int) -> int | None:
        """Return when the server first accepted writes at or after ``at_ns``, or None."""
        return _next_positive_ns(at_ns, self._accepts)


def _next_positive_ns(at_ns: int, intervals: Iterable[tuple[float, int, int]]) -> int | None:
    """Return when a meter's value was first positive at or after ``at_ns``, or None."""
    for value, start_ns, end_ns in intervals:
        if value > 0 and end_ns > at_ns:
            return max(start_ns, at_ns)
    return None


@dataclass(frozen=True)
class Trial:
    """A world that runs a fault script. ``start_ns`` is the kernel time of the script's start."""

    config: TrialConfig
    world: World
    recorder: Recorder
    servers: dict[str, ServerMeter]
    start_ns: int
    classes: list[tuple[AvailabilityClass, int, int]]
    unserved: UnservedMeter

    @property
    def fault_ns(self) -> int:
        """The kernel time of the first fault."""
        return self.start_ns + self.config.first_fault_ns

    @property
    def end_ns(self) -> int:
        """The kernel time of the trial's end."""
        return self.start_ns + self.config.until_ns

    @property
    def store(self) -> Store | None:
        """The store that the milestones describe, which is of the design's first kind."""
        stores = list(self.world.stores.values())
        of_first_kind = [store for store in stores if type(store) is type(stores[0])]
        return self.pick_store(of_first_kind)

    def pick_store(self, stores: list[Store]) -> Store | None:
        """Return the first store whose master is the target of a fault, or else the first one."""
        targets = {fault.target for fault in self.config.faults}

        def is_spared(store: Store) -> bool:
            host = store.first_master.process.host.name
            site = self.config.design.hosts[host].site
            return targets.isdisjoint((store.name, store.first_master.address, host, site))

        return min(stores, key=is_spared, default=None)

    @property
    def old_master(self) -> str:
        """The address of that store's initial master."""
        return self.store.first_master.address if self.store is not None else ""

    @property
    def writes_lost(self) -> float:
        """The acknowledged writes that were lost, excluding those from before the script."""
        acked = sum(
            meter.count_acked(self.start_ns, self.end_ns) for meter in self.servers.values()
        )
        return min(self.recorder.writes_lost, acked)

    @property
    def total_downtime_s(self) -> float:
        """The seconds of downtime in the trial, including downtime during a split brain."""
        return self.class_seconds().get("down", 0.0) + self.recorder.split_brain_downtime_s

    @property
    def downtime_by_share_s(self) -> dict[float, float]:
        """That downtime, by the share of the users who were down; the longest comes first."""
        return sum_by_share(self.unserved.list_parts(self.start_ns, self.end_ns))

    def since_start_s(self, at_ns: int) -> float:
        """Return a kernel time as seconds since the start of the script."""
        return (at_ns - self.start_ns) / NS_PER_S

    def class_seconds(self) -> dict[AvailabilityClass, float]:
        """Return the seconds spent in each availability class since the start of the script."""
        seconds: dict[AvailabilityClass, float] = {}
        for availability_class, start_ns, end_ns in self.classes:
            overlap_ns = min(end_ns, self.end_ns) - max(start_ns, self.start_ns)
            if overlap_ns > 0:
                seconds.setdefault(availability_class, 0.0)
                seconds[availability_class] += to_seconds(overlap_ns)
        return seconds


Attach = Callable[[Trial], object]
"""A hook that receives a trial before it starts, to add meters or actors."""


@cache
def no_faults() -> ProfileSpec:
    """Return the profile without random faults."""
    return load_profile("no-faults")[1]


class InitialState(NamedTuple):
    """Observations of a design's world before any fault; see `list_misled_clients`."""

    targets: TargetNames
    misled_clients: tuple[tuple[str, str], ...]


@cache_per_design
@cached(hash_design, is_cheap=True)
def inspect_design(design: DesignSpec) -> InitialState:
    """Build a design's world once, for all questions about its initial state."""
    world = build_world(design, no_faults(), Kernel(), traced=False)
    return InitialState(world.targets.names, list_misled_clients(world))


def list_targets(design: DesignSpec) -> TargetNames:
    """Return the possible fault targets of a design."""
    return inspect_design(design).targets


def settle_time_ns(design: DesignSpec, command: FaultCommand) -> int:
    """Return the extra time that a trial allows for a rolling update or full restart to finish."""
    if command.kind == "stop-all":
        return _RESTART_NS
    if command.kind != "rolling-update":
        return 0

    servers = (program for program in design.programs() if program.system.stores_data)
    return _RESTART_NS * sum(server.group == command.target for server in servers)


def parse_script(design: DesignSpec, texts: tuple[str, ...]) -> tuple[FaultCommand, ...]:
    """Parse fault commands for a design; raise a one-line ValueError if one is invalid."""
    names = list_targets(design)
    return tuple(parse_fault(text, names) for text in texts)


def run_trial(config: TrialConfig, *attach: Attach) -> Trial:
    """Run one trial to its end; raises ValueError for a fault whose target does not exist."""
    return inject_faults(build_idle_trial(config, *attach))


def build_idle_trial(config: TrialConfig, *attach: Attach) -> Trial:
    """Build a trial with its meters, without scheduling any fault."""
    profile = no_faults().model_copy(update={"people": config.people})
    run = RunConfig(
        design_name="",
        design=config.design,
        profile_name="",
        profile=profile,
        seed=config.seed,
        replication=config.replication,
        engine=config.engine,
    )
    world, recorder = build_run(run, traced=True)

    rest_ns = world.kernel.stream("inject", "rest").between(0, REST_NS)
    trial = Trial(
        config=config,
        world=world,
        recorder=recorder,
        servers=attach_server_meters(world),
        start_ns=rest_ns,
        classes=recorder.classes.record_intervals(),
        unserved=UnservedMeter(world, "faults/unserved"),
    )

    _trace_calls(world)
    for hook in attach:
        hook(trial)
    return trial


def attach_server_meters(world: World) -> dict[str, ServerMeter]:
    """Start a meter for each data server, and return them by address."""
    return {
        address: ServerMeter(world.kernel, server, world.service.pools[name])
        for name, store in world.stores.items()
        for address, server in store.servers.items()
    }


def _trace_calls(world: World) -> None:
    """Add trace events for calls between applications that fail, fully or partly."""

    def listen(instance: Application, call: Call) -> None:
        def failure_share() -> float:
            if not instance.process.running:
                return 0.0
            return round(1.0 - call.success_share_for(()), 3)

        def record(share: float) -> None:
            entity = instance.process.path
            if share:
                world.trace.add(world.kernel.now, entity, "calls-fail", to=call.callee, share=share)
            else:
                world.trace.add(world.kernel.now, entity, "calls-succeed", to=call.callee)

        path = f"inject/{instance.process.path}/{call.callee}"
        Watch(world.kernel, path, failure_share, record, initial=0.0)

    for instance in world.instances:
        for call in instance.calls:
            listen(instance, call)


def inject_faults(trial: Trial) -> Trial:
    """Schedule the trial's faults, and run it to its end."""
    world = trial.world
    faults = list(trial.config.faults)
    aliases = [world.targets.names.find_leader_alias(fault.target) for fault in faults]

    for fault, alias in zip(faults, aliases, strict=True):
        if alias is None:
            _schedule(trial, fault)

    # A leader is known only when its fault is due, so these faults advance the clock.
    chronological = sorted(range(len(faults)), key=lambda index: faults[index].at_ns)
    for index in chronological:
        if alias := aliases[index]:
            faults[index] = _schedule_on_leader(trial, faults[index], alias)
    if any(aliases):
        config = replace(trial.config, faults=tuple(faults))
        trial = replace(trial, config=config)

    world.kernel.run_until(trial.end_ns)
    trial.recorder.close()
    for meter in trial.servers.values():
        meter.close()
    return trial


def _schedule(trial: Trial, fault: FaultCommand) -> None:
    at_ns = trial.start_ns + fault.at_ns
    replace(fault, at_ns=at_ns).schedule(trial.world.board, trial.world.targets)


def _schedule_on_leader(trial: Trial, fault: FaultCommand, alias: str) -> FaultCommand:
    """Run until a fault is due and a leader exists, then target the leader's host.

    Returns the fault with its actual target and time. It is returned unchanged, and not injected,
    if no leader is elected or the leader is the other end of the link to cut.
    """
    kernel = trial.world.kernel
    targets = trial.world.targets
    due_ns = max(trial.start_ns + fault.at_ns, kernel.now)

    at_ns = due_ns
    while at_ns < trial.end_ns:
        kernel.run_until(at_ns)
        host = targets.leaders[alias].current()
        if not host:
            waited_ns = at_ns - due_ns
            at_ns += max(_ELECTION_POLL_NS, waited_ns // 100)
            continue

        try:
            target = resolve_target(fault.kind, fault.target.replace(alias, host), targets.names)
        except ValueError:
            return fault

        resolved = replace(fault, target=target.text, at_ns=at_ns - trial.start_ns)
        _schedule(trial, resolved)
        return resolved
    return fault
