"""The effect of each kind of fault on its target, and how it is undone.

Durations and options are in ``kinds.py``, planned operations in ``operations.py``.
"""

import math
from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

from sengu.models.assembly.faults.registry import EffectRegistry, FaultContext, combine_effects
from sengu.models.assembly.faults.targets import Target
from sengu.models.base.stores.replication_faults import STOP_REPLICATION, get_replication_faults
from sengu.sim.clock import FOREVER_NS
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect
from sengu.sim.network import Path
from sengu.sim.streams import Stream
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

EFFECTS: Final = EffectRegistry()

_LOSSY: Final = "each packet is lost with probability `p-loss`, which delays replies"


@EFFECTS.register(
    "kill",
    "process",
    during="the process is killed (SIGKILL); its memory is lost and its port refuses connections",
    after="the supervisor restarts the process after a delay; an unsupervised process stays down",
)
def kill(fault: FaultContext) -> Effect:
    """Send SIGKILL. A supervisor may restart the process."""
    return Effect(fault.process.kill, lambda: None)


@EFFECTS.register(
    "kill-backend",
    "process",
    during="one backend is killed, as by the OOM killer; the server terminates all others",
    after="the server recovers on its own (`restart_after_crash`). Under CloudNativePG, the "
    "server is restarted as after `kill`",
)
def kill_backend(fault: FaultContext) -> Effect:
    """Send SIGKILL to one backend process of a server."""
    # CloudNativePG turns ``restart_after_crash`` off (``pkg/postgres/configuration.go``).
    exits = f"instance-manager@{fault.process.host.name}" in fault.targets.processes
    return Effect(fault.process.kill if exits else fault.process.restart_in_place, lambda: None)


@EFFECTS.register(
    "restart",
    "process",
    during="the process is killed and stays down; its port refuses connections",
    after="the process starts immediately, without its in-memory state. PostgreSQL is started by "
    "Patroni",
)
def restart(fault: FaultContext) -> Effect:
    """Send SIGKILL, and start the process when the fault ends, regardless of its supervisor.

    A process that is managed by another program is left for that program to start.
    """
    process = fault.process

    def begin() -> None:
        # Kill first: a killed process loses what a clean stop would save.
        process.kill()
        process.hold_down()

    return Effect(begin, process.release)


@EFFECTS.register(
    "down",
    "process",
    during="the process is stopped cleanly (SIGTERM) and stays down; its port refuses connections",
    after="the process starts immediately, without its in-memory state. PostgreSQL is started by "
    "Patroni",
)
def stop_process(fault: FaultContext) -> Effect:
    """Stop the process cleanly, and start it when the fault ends."""
    return Effect(fault.process.hold_down, fault.process.release)


@EFFECTS.register(
    "down",
    "host",
    during="the host is powered off and does not respond; its processes lose their memory",
    after="the host boots; each process starts after its boot delay, without its in-memory state",
)
def power_off_host(fault: FaultContext) -> Effect:
    """Power the host off, and boot it when the fault ends."""
    return Effect(partial(fault.host.power_off, is_fault=True), fault.host.power_on)


@EFFECTS.register(
    "down",
    "site",
    during="all hosts of the site are powered off, or each with probability `share`",
    after="the affected hosts boot",
)
def power_off_site(fault: FaultContext) -> Effect:
    """Power off a site, or some of its hosts."""
    return _site_effect(fault, power_off_host)


@EFFECTS.register(
    "isolate",
    "site",
    during="all hosts of the site are isolated, or each with probability `share`",
    after="links are restored; TCP recovers at its next retransmission",
)
def isolate_site(fault: FaultContext) -> Effect:
    """Isolate every host of a site, or some of them."""
    return _site_effect(fault, isolate_host)


def site_fault_stream(kernel: Kernel, cause: str, site: str, host: str) -> Stream:
    """Return the random stream that decides whether a partial site fault affects a host."""
    return kernel.stream(f"fault/{cause}/{site}", "share", host)


def _site_effect(fault: FaultContext, host_effect: Callable[[FaultContext], Effect]) -> Effect:
    """Apply a host effect to all hosts of a site, or to each with probability ``share``.

    The random number is keyed by host and time. The same fault therefore affects the same hosts in
    a replay, and in any other design that has these hosts.
    """
    site, share = fault.target.text, fault.options.share
    names = fault.targets.names.hosts_of(site)
    effects = {
        name: host_effect(fault._replace(target=Target("host", name, (name,)))) for name in names
    }
    active = combine_effects([])
    lasts_ns: int | None = None

    def on_duration(duration_ns: int | None) -> None:
        nonlocal lasts_ns
        lasts_ns = duration_ns

    def is_affected(name: str) -> bool:
        kernel = fault.targets.hosts[name].kernel
        draws = site_fault_stream(kernel, fault.cause, site, name)
        return share is None or draws.pop_inserted_or_uniform_at(kernel.now) < share

    def begin() -> None:
        nonlocal active
        active = combine_effects([effect for name, effect in effects.items() if is_affected(name)])
        active.apply(lasts_ns)

    def end() -> None:
        active.end()

    return Effect(begin, end, on_duration)


@EFFECTS.register(
    "hang",
    "process",
    during="the process is frozen (SIGSTOP); the kernel still accepts connections and queues data",
    after="the process resumes with its memory intact and reads the queued data, unless it was "
    "restarted meanwhile",
)
def hang_process(fault: FaultContext) -> Effect:
    """Send SIGSTOP, and later SIGCONT unless the process has been restarted in between."""
    process = fault.process
    hung_incarnation = 0

    def begin() -> None:
        nonlocal hung_incarnation
        hung_incarnation = process.incarnation if process.alive else 0
        if hung_incarnation:
            process.hang()

    def end() -> None:
        if process.alive and process.incarnation == hung_incarnation:
            process.end_hang()

    return Effect(begin, end)


@EFFECTS.register(
    "hang",
    "host",
    during="the machine is paused and does not respond; packets to it are lost",
    after="the machine resumes with its memory and connections intact",
)
def pause(fault: FaultContext) -> Effect:
    """Pause and resume the machine, as a hypervisor does."""
    return Effect(fault.host.pause, fault.host.resume)


@EFFECTS.register(
    "slow",
    "host",
    during="the host responds, but work takes `factor` times as long, and `fsync` is added to "
    "the duration of each fsync",
    after="the host runs at normal speed, unless another slowdown is active",
)
@EFFECTS.register(
    "starve",
    "host",
    during="the host is starved of I/O: work takes `factor` times as long, and `fsync` is added "
    "to the duration of each fsync",
    after="the host runs at normal speed, unless another slowdown is active",
)
def slow(fault: FaultContext) -> Effect:
    """Slow down work by a factor, add time to each fsync, or both (a starved host)."""
    host, factors = fault.host, fault.targets.slow_factors
    factor, fsync_ns = fault.options.factor or 1.0, fault.options.added_fsync_ns or 0

    def set_factors(active: Iterable[float]) -> None:
        # Recompute in sorted order: dividing by a factor would leave a rounding error.
        factors[host.name] = tuple(sorted(active))
        host.slow_factor = math.prod(factors[host.name])

    def begin() -> None:
        set_factors([*factors.get(host.name, ()), factor])
        host.added_fsync_ns += fsync_ns

    def end() -> None:
        remaining = list(factors[host.name])
        remaining.remove(factor)
        set_factors(remaining)
        host.added_fsync_ns -= fsync_ns

    return Effect(begin, end)


@EFFECTS.register(
    "disk-stall",
    "host",
    during="the host responds, but no fsync returns: commits block, while health checks that "
    "only read still pass. A Redis server with an append-only file hangs",
    after="the pending fsyncs return, and commits continue",
)
def stall_disk(fault: FaultContext) -> Effect:
    """Block every fsync on the host until the stall ends."""
    host = fault.host

    def set_duration(lasts_ns: int | None) -> None:
        ends_ns = -1 if lasts_ns is None else host.kernel.now + lasts_ns
        host.stall_ends_ns = max(ends_ns, host.stall_ends_ns if host.disk_stalls else -1)

    return Effect(host.stall_disk, host.end_disk_stall, set_duration)


@EFFECTS.register(
    "isolate",
    "host",
    during="the host runs, but its `inbound` and `outbound` packets are dropped, or rejected "
    "with `refuse`",
    after="links are restored; TCP recovers at its next retransmission",
)
def isolate_host(fault: FaultContext) -> Effect:
    """Block the network paths of one host."""
    find_paths = partial(
        fault.targets.network.host_fault_paths,
        fault.target.text,
        inward=fault.options.direction != "outbound",
        outward=fault.options.direction != "inbound",
    )
    return _block(find_paths, refuse=fault.options.refuse)


@EFFECTS.register(
    "cut",
    "pair",
    during="packets between the two ends are dropped, or rejected with `refuse`; `one-way` "
    "blocks only one direction",
    after="links are restored; TCP recovers at its next retransmission",
)
@EFFECTS.register(
    "partition",
    "group",
    during="these hosts and sites reach only each other; other packets are dropped, or rejected "
    "with `refuse`; `one-way` blocks only outbound packets",
    after="links are restored; TCP recovers at its next retransmission",
)
def cut(fault: FaultContext) -> Effect:
    """Block the paths between two hosts or sites, or between a group and all other hosts."""
    find_paths = partial(fault.targets.paths, fault.target, one_way=fault.options.one_way)
    return _block(find_paths, refuse=fault.options.refuse)


@EFFECTS.register(
    "flap",
    "host",
    during="the host is isolated for the first half of each period (`every`)",
    after="links are restored; TCP recovers at its next retransmission",
)
@EFFECTS.register(
    "flap",
    "pair",
    during="packets between the two ends are dropped for the first half of each period (`every`)",
    after="links are restored; TCP recovers at its next retransmission",
)
def flap(fault: FaultContext) -> Effect:
    """Take a link down and bring it up again, periodically."""
    blockage = _block(partial(fault.targets.paths, fault.target), refuse=False)
    kernel, half_ns = fault.targets.network.kernel, (fault.options.period_ns or 0) // 2
    timer, is_down = Timer(kernel, f"flap/{fault.cause}/{fault.target.text}"), False

    def toggle() -> None:
        nonlocal is_down
        is_down = not is_down
        if is_down:
            blockage.apply(half_ns)
        else:
            blockage.end()
        timer.set(kernel.now + half_ns, toggle)

    def end() -> None:
        if is_down:
            toggle()
        timer.clear()

    return Effect(toggle, end)


def _lazy[T](find: Callable[[], Iterable[T]]) -> Callable[[], tuple[T, ...]]:
    """Defer a lookup of paths or routes, which creates them, until the fault first occurs.

    Unlike with ``functools.cache``, restoring a checkpoint discards the result with the paths.
    """
    found: tuple[T, ...] | None = None

    def get() -> tuple[T, ...]:
        nonlocal found
        if found is None:
            found = tuple(find())
        return found

    return get


def _block(find_paths: Callable[[], Iterable[Path]], *, refuse: bool) -> Effect:
    """Block the network paths that ``find_paths`` returns."""
    paths = _lazy(find_paths)

    def add(count: int) -> None:
        for path in paths():
            if refuse:
                path.refusing += count
            else:
                path.dropping += count

    def announce_end(lasts_ns: int | None) -> None:
        for path in paths():
            ends_ns = FOREVER_NS if lasts_ns is None else path.kernel.now + lasts_ns
            earlier_ns = path.drops_until_ns if path.dropping else 0
            path.drops_until_ns = max(ends_ns, earlier_ns)

    return Effect(lambda: add(1), lambda: add(-1), None if refuse else announce_end)


@EFFECTS.register(
    "loss",
    "host",
    during=f"on each link of the host, {_LOSSY}",
    after="the packet loss stops",
)
@EFFECTS.register(
    "loss",
    "pair",
    during=f"between the two ends, {_LOSSY}",
    after="the packet loss stops",
)
def drop_packets(fault: FaultContext) -> Effect:
    """Drop a share of the packets between pairs of hosts. A loss of 100 % acts as a cut."""
    p_loss = fault.options.p_loss or 0.0
    if p_loss == 1.0:
        return _block(partial(fault.targets.paths, fault.target), refuse=False)
    network = fault.targets.network
    routes = _lazy(lambda: [network.route(*pair) for pair in fault.targets.routes(fault.target)])

    def begin() -> None:
        for route in routes():
            route.loss.add(p_loss)

    def end() -> None:
        for route in routes():
            route.loss.remove(p_loss)

    return Effect(begin, end)


@EFFECTS.register(
    "delay",
    "host",
    during="the latency to and from the host grows by `delay`",
    after="the latency returns to normal",
)
@EFFECTS.register(
    "delay",
    "pair",
    during="the latency grows by `delay` in both directions",
    after="the latency returns to normal",
)
def add_latency(fault: FaultContext) -> Effect:
    """Add latency in both directions."""
    paths = _lazy(partial(fault.targets.paths, fault.target))
    added_ns = fault.options.added_delay_ns or 0

    def add(delay_ns: int) -> None:
        for path in paths():
            path.added_delay_ns += delay_ns

    return Effect(lambda: add(added_ns), lambda: add(-added_ns))


@EFFECTS.register(
    "detour",
    "pair",
    during=f"the latency grows by `delay` in both directions, and {_LOSSY}",
    after="the latency returns to normal, and the packet loss stops",
)
def detour(fault: FaultContext) -> Effect:
    """Reroute traffic over a worse route, with added latency and packet loss."""
    return combine_effects([add_latency(fault), drop_packets(fault)])


@EFFECTS.register(
    "resolv-conf",
    "host",
    during="resolv.conf is overwritten, so the host no longer queries 127.0.0.1",
    after="resolv.conf is restored",
)
def overwrite_resolv_conf(fault: FaultContext) -> Effect:
    """Overwrite resolv.conf, so that the resolver no longer queries 127.0.0.1."""
    host = fault.host

    def add(count: int) -> None:
        host.resolv_conf_lost += count

    return Effect(lambda: add(1), lambda: add(-1))


@EFFECTS.register(
    "logins",
    "process",
    during="the server accepts connections, but refuses each new login",
    after="logins succeed again",
)
def refuse_logins(fault: FaultContext) -> Effect:
    """Reject every new login, as when connections are exhausted or a password has expired."""
    process = fault.process

    def add(count: int) -> None:
        process.logins_refused += count

    return Effect(lambda: add(1), lambda: add(-1))


@EFFECTS.register(
    "disk-full",
    "process",
    during="the server has no space for its log: a primary exits, and can then run only as a "
    "replica",
    after="the server can write again",
)
def disk_full(fault: FaultContext) -> Effect:
    """Fill the data volume of a server."""
    process = fault.process

    def add(count: int) -> None:
        process.disk_full += count

    return Effect(lambda: add(1), lambda: add(-1))


@EFFECTS.register(
    STOP_REPLICATION,
    "process",
    during="a MySQL or Redis replica cannot log in to any master, as with a wrong password. With "
    "`applier` (MySQL), it receives, but its SQL thread stops with a recurring error. Programs see "
    "this, but operators do not. A promotion ends the fault, and a master is not affected",
    after="the replica catches up",
)
def stop_replication(fault: FaultContext) -> Effect:
    """Break the receiver or the applier of a replica."""
    faults = get_replication_faults(fault.process.program)
    applier = fault.options.applier
    token: int | None = None

    def begin() -> None:
        nonlocal token
        if faults is not None:
            token = faults.begin(applier=applier)

    def end() -> None:
        if faults is not None:
            faults.end(token, applier=applier)

    return Effect(begin, end)


@EFFECTS.register(
    "latent",
    "process",
    during="the server has no symptoms until it is promoted; it then fails to serve, which "
    "reveals the fault",
    after="the server can serve again",
)
def add_latent_fault(fault: FaultContext) -> Effect:
    """Add a fault that has no symptoms until the process is promoted."""
    process = fault.process
    notify: Callable[[], object] | None = None

    def begin() -> None:
        process.latent_faults += 1

    def end() -> None:
        nonlocal notify
        notify = None
        process.latent_faults -= 1
        if not process.latent_faults:
            process.latent_noticed = False

    if fault.options.noticed == "at-once":
        return Effect(begin, end)

    def await_notice(callback: Callable[[], object]) -> None:
        nonlocal notify
        if process.latent_noticed:
            # Another latent fault is already known, and repairing it also reveals this one.
            callback()
        else:
            notify = callback

    def on_noticed(noticed: bool) -> None:
        nonlocal notify
        if noticed and notify is not None:
            callback, notify = notify, None
            callback()

    path = f"latent/{fault.cause}/{fault.target.text}/noticed"
    Watch(process.kernel, path, lambda: process.latent_noticed, on_noticed, initial=False)
    return Effect(begin, end, await_notice=await_notice)
