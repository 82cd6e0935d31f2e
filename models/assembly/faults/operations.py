"""Planned operations that are injected like faults: shutdowns, evictions, updates, switchovers."""

from collections.abc import Callable
from functools import partial
from typing import Final

from sengu.models.assembly.faults.registry import EffectRegistry, FaultContext, combine_effects
from sengu.models.assembly.faults.targets import Target, Targets
from sengu.models.base.hosts.process import FencingProgram, Process, ReloadableProgram
from sengu.sim.clock import from_seconds
from sengu.sim.faults import Effect
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

EFFECTS: Final = EffectRegistry()

HALT_DELAY_NS: Final = from_seconds(0.45)
"""Time for which a host refuses connections after its programs have exited.

Measured with systemd 252: the median ``off`` of 51 reboots of a Redis replica, which exits at once
(tests/fidelity/data/planned-real/steps.csv).
"""

_POLL_NS: Final = from_seconds(1)
"""The interval at which the hooks of ``bitnami/redis`` and ``redis-ha`` poll for a failover."""


@EFFECTS.register(
    "shutdown",
    "host",
    during="the host stops its programs cleanly (SIGTERM), and then powers off",
    after="the host boots; each process starts after its boot delay, without its in-memory state",
)
def shut_down(fault: FaultContext) -> Effect:
    """Shut the host down cleanly, and boot it when the fault ends."""
    return _shut_down(fault, includes_boot=False)


@EFFECTS.register(
    "reboot",
    "host",
    during="the host stops its programs cleanly (SIGTERM), and is unreachable until it has "
    "booted. The duration defaults to the host's `boot` time. A pod's node is drained first",
    after="the programs start, without their in-memory state",
)
def reboot(fault: FaultContext) -> Effect:
    """Reboot the host cleanly. Its programs start when the fault ends."""
    if fault.target.text in fault.targets.pods.names:
        # An operator who reboots a node first disables any disruption budget that blocks its drain.
        return _evict(fault, waits_for_switchover=lambda: True)
    return _shut_down(fault, includes_boot=True)


@EFFECTS.register(
    "stop-all",
    "store",
    during="all hosts or pods of the store are shut down cleanly at the same time",
    after="all hosts boot at the same time, once the last of them has powered off",
)
def stop_all(fault: FaultContext) -> Effect:
    """Shut down every host of a data store, as before an announced power cut."""
    names = sorted({*fault.targets.members[fault.target.text]})
    hosts = [fault._replace(target=Target("host", name, (name,))) for name in names]
    shutdowns = combine_effects([_shut_down(host, includes_boot=False) for host in hosts])
    kernel = fault.targets.network.kernel
    poll = Timer(kernel, f"stop-all/{fault.cause}/{fault.target.text}")

    def boot() -> None:
        if any(host.host.halting for host in hosts):
            poll.set(kernel.now + _POLL_NS, boot)
        else:
            shutdowns.end()

    return Effect(shutdowns.begin, boot)


@EFFECTS.register(
    "rolling-update",
    "store",
    during="the store's pods are replaced with a new image one at a time, the master's pod last",
    after="each new pod starts after its `boot` time",
)
def rolling_update(fault: FaultContext) -> Effect:
    """Start a rolling update, which then runs on its own."""
    return Effect(partial(fault.targets.pods.update, fault.target.text, fault.cause), lambda: None)


@EFFECTS.register(
    "evict",
    "host",
    during="the pod is deleted (`kubectl delete pod`) and its programs are stopped cleanly; a "
    "`preStop` hook switches over first, but a Kubernetes operator does not",
    after="the pod restarts with its volume, once it has terminated",
)
def evict(fault: FaultContext) -> Effect:
    """Delete a pod. It terminates when its ``preStop`` hook and its programs have finished."""
    return _evict(
        fault, waits_for_switchover=partial(fault.targets.pods.has_hook, fault.target.text)
    )


@EFFECTS.register(
    "drain",
    "host",
    during="the pod's node is drained (`kubectl drain`); if `hands-over` is set, a switchover "
    "precedes the eviction. The PodDisruptionBudget of a single-instance CloudNativePG cluster "
    "blocks the drain",
    after="the pod restarts with its volume, once it has terminated",
)
def drain(fault: FaultContext) -> Effect:
    """Drain a pod's node: evict the pod once its Kubernetes operator or hook has switched over."""
    eviction = _evict(fault, waits_for_switchover=lambda: True)
    host, is_blocked = fault.host, partial(fault.targets.pods.blocks_drain, fault.target.text)

    def begin() -> None:
        if is_blocked():
            host.trace.add(host.kernel.now, host.path, "drain-blocked-by-budget")
        else:
            eviction.begin()

    return Effect(begin, lambda: None if is_blocked() else eviction.end())


def _evict(fault: FaultContext, waits_for_switchover: Callable[[], bool]) -> Effect:
    """Poll every second until the pod may be evicted, and stop it one second later."""
    shutdown, kernel = (
        _shut_down(fault, includes_boot=True, waits_for_exit=True),
        fault.host.kernel,
    )
    poll, has_ended = Timer(kernel, f"{fault.host.path}/{fault.cause}/drain"), False

    def begin() -> None:
        nonlocal has_ended
        has_ended = False
        if waits_for_switchover():
            check(0)
        else:
            stop()

    def check(waited_ns: int, *, is_confirmation: bool = False) -> None:
        # Check twice: another eviction may have used up the budget in between.
        is_allowed = fault.targets.pods.may_evict(fault.target.text, waited_ns)
        if is_allowed and is_confirmation:
            stop()
        else:
            poll.set(
                kernel.now + _POLL_NS,
                partial(check, waited_ns + _POLL_NS, is_confirmation=is_allowed),
            )

    def stop() -> None:
        shutdown.begin()
        if has_ended:
            shutdown.end()

    def end() -> None:
        nonlocal has_ended
        has_ended = True
        if not poll.is_pending:
            shutdown.end()

    return Effect(begin, end)


@EFFECTS.register(
    "fence",
    "process",
    during="the instance is fenced (`kubectl cnpg fencing on`): its PostgreSQL is stopped, and "
    "no failover replaces it",
    after="PostgreSQL starts in its previous role",
)
def fence(fault: FaultContext) -> Effect:
    """Fence a CloudNativePG instance, which keeps its PostgreSQL stopped."""
    process = fault.process

    def add(count: int) -> None:
        if isinstance(process.program, FencingProgram):
            process.program.fence(count)

    return Effect(lambda: add(1), lambda: add(-1))


def boot_time_ns(targets: Targets, name: str) -> int:
    """Draw the boot time of a host in ns; 0 if nothing runs on it."""
    host = targets.hosts[name]
    boot = next(filter(None, (process.boot for process in targets.processes_on(host))), None)
    return 0 if boot is None else boot.sample_ns(host.kernel.stream(host.path, "reboot"))


def _shut_down(fault: FaultContext, *, includes_boot: bool, waits_for_exit: bool = False) -> Effect:
    """Send SIGTERM to all units at once, and then power the host off.

    Units must exit before the fault ends, unless ``waits_for_exit`` is set. With ``includes_boot``,
    they start as soon as the fault ends. A managed process exits with the program that manages it.
    """
    host = fault.host
    processes = fault.targets.processes_on(host)
    stopping: tuple[Process, ...] = ()
    disabled = stopping
    should_power_on = is_redundant = False

    def begin() -> None:
        nonlocal stopping, disabled, is_redundant
        # A reboot has no effect during a shutdown.
        if is_redundant := includes_boot and host.halting > 0:
            return
        stopping = disabled = tuple(
            process for process in processes if process.enabled and process.boot is not None
        )
        host.halting += 1
        for process in stopping:
            process.terminate()

    rank = host.kernel.claim_rank(f"{host.path}/{fault.cause}/halt")

    def schedule_halt(all_exited: bool) -> None:
        if all_exited:
            host.kernel.call_at(host.kernel.now + HALT_DELAY_NS, rank, halt)

    def halt() -> None:
        nonlocal disabled
        # Overlapping shutdowns halt together; each keeps the power off until it ends.
        while host.halting:
            host.halting -= 1
            host.power_off(is_fault=True)
        for process in disabled:
            process.enabled = True
        disabled = ()
        if should_power_on:
            power_on()

    def end() -> None:
        nonlocal should_power_on
        should_power_on = not is_redundant
        if should_power_on and not (waits_for_exit and host.halting):
            halt()

    def power_on() -> None:
        nonlocal should_power_on
        should_power_on = False
        host.power_on()
        for process in stopping if includes_boot else ():
            process.start_at_boot()

    def all_exited() -> bool:
        return host.halting > 0 and not any(process.alive for process in processes)

    Watch(host.kernel, f"{host.path}/{fault.cause}/halts", all_exited, schedule_halt, initial=False)
    return Effect(begin, end)


@EFFECTS.register(
    "reload",
    "process",
    during="not a fault: the program reloads its configuration, and assumes that all servers "
    "are healthy",
    after="the program has checked its servers again; connections stay open",
)
def reload(fault: FaultContext) -> Effect:
    """Make a program reload its configuration."""
    process = fault.process

    def begin() -> None:
        if process.running and isinstance(process.program, ReloadableProgram):
            process.program.reload()

    return Effect(begin, lambda: None)


@EFFECTS.register(
    "swap",
    "store",
    during="not a fault: operators start a planned swap if the master and the replica are healthy",
    after="the swap ends after the time specified in the design's `swaps`",
)
def swap(fault: FaultContext) -> Effect:
    """Start a planned swap of master and replica."""
    return Effect(fault.targets.swaps[fault.target.text], lambda: None)


@EFFECTS.register(
    "switchover",
    "store",
    during="not a fault: the failover manager is asked to switch over (`patronictl switchover`, "
    "`SENTINEL FAILOVER`); without a manager, an operator performs the switchover",
    after="a replica has become the master; with `fenced`, writes are stopped first, and the "
    "remaining connections to the old master are closed",
)
def switchover(fault: FaultContext) -> Effect:
    """Ask a store's manager for a switchover. Without a manager, an operator performs it."""
    hand_over = fault.targets.switchovers[fault.target.text]
    return Effect(lambda: hand_over(fault.options.fenced), lambda: None)
