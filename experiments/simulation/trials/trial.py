"""One trial: a design to which nothing happens but the faults that were ordered.

Before the clock of the script starts, the world has been at rest for a while that is drawn anew
for each replication. Whatever is done periodically (PINGs, INFO, timers, checks) therefore stands
at a random point of its cycle when a fault strikes at its stated time, even in a design that says
how its Sentinels were started.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import cache
from typing import Final

from sengu.experiments.simulation.recording.driven_world import RunOrder, recorded
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.trials.fault_script import FaultCommand, parse_fault
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.service_state import SecondClass
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.profile import PeopleSpec, ProfileSpec
from sengu.models.application.application import Application
from sengu.models.application.call import Call
from sengu.models.application.pool import Pool
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.targets import TargetNames
from sengu.models.base.network.server import Server
from sengu.models.base.stores.store import Store
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.engine import Engine, Kernel
from sengu.sim.metering import StateMeter
from sengu.sim.watch import Watch

REST_NS: Final = 60 * NS_PER_S
"""The longest rest before the script: twice the longest period of the modelled systems (30 s)."""

_RESTART_NS: Final = 600 * NS_PER_S
"""Chosen: the time allowed for a server to stop, start and catch up."""


@dataclass(frozen=True)
class TrialConfig:
    """The parameters of a trial; fault times and ``until_ns`` count from the script's start.

    ``people``: who is on call; None: nobody.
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
        """When the first fault strikes, ns since the start of the script (0 without faults)."""
        return min((fault.at_ns for fault in self.faults), default=0)


class ServerMeter:
    """Meter of when one server accepted writes, and how many it acknowledged to pools."""

    def __init__(self, kernel: Kernel, server: Server, pools: tuple[Pool, ...]) -> None:
        accepts = StateMeter(
            kernel, f"inject/{server.address}/accepts", lambda: server.accepts_writes, initial=False
        )

        def acked_per_s() -> float:
            return sum(pool.offered_per_s(server) for pool in pools if server.accepts_writes)

        acks = StateMeter(kernel, f"inject/{server.address}/acks", acked_per_s, initial=0.0)
        self._accepts, self._acked = accepts.keep(), acks.keep()
        self._meters = accepts, acks

    def close(self) -> None:
        """Finish the open intervals."""
        for meter in self._meters:
            meter.close()

    @property
    def accepting(self) -> list[tuple[int, int]]:
        """When it accepted writes: intervals (start, end) in ns, in order."""
        return [(start_ns, end_ns) for accepts, start_ns, end_ns in self._accepts if accepts]

    def acked(self, start_ns: int, end_ns: int) -> float:
        """Return how many writes it acknowledged between two times, by its clients' rates."""
        return sum(
            rate * max(0, min(end, end_ns) - max(start, start_ns)) / NS_PER_S
            for rate, start, end in self._acked
        )

    def acks_from(self, at_ns: int) -> int | None:
        """Return when, from ``at_ns`` on, it first acknowledged a write, ns; None if never."""
        return _first_from(at_ns, self._acked)

    def accepts_from(self, at_ns: int) -> int | None:
        """Return when, from ``at_ns`` on, it first accepted writes, ns; None if never."""
        return _first_from(at_ns, self._accepts)


def _first_from(at_ns: int, held: Iterable[tuple[float, int, int]]) -> int | None:
    """Return when, from ``at_ns`` on, something was first above 0."""
    later = (start_ns for value, start_ns, end_ns in held if value > 0 and end_ns > at_ns)
    return next((max(start_ns, at_ns) for start_ns in later), None)


@dataclass(frozen=True)
class Trial:
    """A world under a script. ``start_ns`` is the kernel's time at which the script starts."""

    config: TrialConfig
    world: World
    recorder: Recorder
    servers: dict[str, ServerMeter]
    start_ns: int
    classes: list[tuple[SecondClass, int, int]]

    @property
    def fault_ns(self) -> int:
        """The kernel's time of the first fault."""
        return self.start_ns + self.config.first_fault_ns

    @property
    def end_ns(self) -> int:
        """The kernel's time of the end."""
        return self.start_ns + self.config.until_ns

    @property
    def store(self) -> Store | None:
        """The store that the milestones follow: the first of the design."""
        return next(iter(self.world.stores.values()), None)

    @property
    def old_master(self) -> str:
        """The address of the master that the design begins with."""
        return self.store.first_master.address if self.store is not None else ""

    @property
    def writes_lost(self) -> float:
        """The acknowledged writes of the script that are lost; those before its start are not."""
        acked = sum(one.acked(self.start_ns, self.end_ns) for one in self.servers.values())
        return min(self.recorder.writes_lost, acked)

    def since_start_s(self, at_ns: int) -> float:
        """Return a kernel time as seconds since the start of the script."""
        return (at_ns - self.start_ns) / NS_PER_S

    def class_seconds(self) -> dict[SecondClass, float]:
        """Return how many seconds of the script had each class, s."""
        held: dict[SecondClass, float] = {}
        for second, start_ns, end_ns in self.classes:
            shown_ns = min(end_ns, self.end_ns) - max(start_ns, self.start_ns)
            if shown_ns > 0:
                held[second] = held.get(second, 0.0) + to_seconds(shown_ns)
        return held


Attach = Callable[[Trial], object]
"""Called with a trial that is built and has not begun: adds meters, or somebody who reacts."""


@cache
def no_faults() -> ProfileSpec:
    """Return the profile under which nothing goes wrong by itself."""
    return load_profile("no-faults")[1]


def names_of(design: DesignSpec) -> TargetNames:
    """Return what faults of a design's script may strike."""
    return build_world(design, no_faults(), Kernel(), traced=False).targets.names


def runs_on_ns(design: DesignSpec, command: FaultCommand) -> int:
    """Return the time that a trial allows for an operation after its command has ended."""
    if command.kind != "rolling-update":
        return _RESTART_NS if command.kind == "stop-all" else 0
    servers = (program for program in design.programs() if program.system.stores_data)
    return _RESTART_NS * sum(server.group == command.target for server in servers)


def parse_script(design: DesignSpec, texts: tuple[str, ...]) -> tuple[FaultCommand, ...]:
    """Return the faults that texts order for a design; raises ValueError, one line, if wrong."""
    names = names_of(design)
    return tuple(parse_fault(text, names) for text in texts)


def run_trial(order: TrialConfig, *attach: Attach) -> Trial:
    """Run one trial to its end; raises ValueError for a fault whose target does not exist."""
    return inject_faults(trial_at_rest(order, *attach))


def trial_at_rest(order: TrialConfig, *attach: Attach) -> Trial:
    """Return a trial with its meters, in which nothing has happened and no fault is to come."""
    profile = no_faults().model_copy(update={"people": order.people})
    numbers = order.seed, order.replication
    run = RunOrder("", order.design, "", profile, *numbers, engine=order.engine)
    world, recorder = recorded(run, traced=True)
    kernel = world.kernel
    rest_ns = kernel.stream("inject", "rest").between(0, REST_NS)
    servers = {
        address: ServerMeter(kernel, server, world.service.pools[name])
        for name, store in world.stores.items()
        for address, server in store.servers.items()
    }
    trial = Trial(order, world, recorder, servers, rest_ns, recorder.classes.keep())
    _trace_calls(world)
    for call in attach:
        call(trial)
    return trial


def _trace_calls(world: World) -> None:
    """Have the trace say when calls from one application to another fail, in whole or in part."""

    def listen(instance: Application, call: Call) -> None:
        def failing() -> float:
            return round(1.0 - call.success_for(()), 3) if instance.process.running else 0.0

        def record(share: float) -> None:
            event = "calls-fail" if share else "calls-succeed"
            fields = {"to": call.callee} | ({"share": share} if share else {})
            world.trace.add(world.kernel.now, instance.process.path, event, **fields)

        path = f"inject/{instance.process.path}/{call.callee}"
        Watch(world.kernel, path, failing, record, initial=0.0)

    for instance in world.instances:
        for call in instance.calls:
            listen(instance, call)


def inject_faults(trial: Trial) -> Trial:
    """Let the ordered faults strike, and run the trial to its end."""
    world = trial.world
    for fault in trial.config.faults:
        at_ns = trial.start_ns + fault.at_ns
        replace(fault, at_ns=at_ns).schedule(world.board, world.targets)
    world.kernel.run_until(trial.end_ns)
    trial.recorder.close()
    for meter in trial.servers.values():
        meter.close()
    return trial
