"""The Patroni process. Idle cycles of its HA loop are skipped; the others run in full.

Model card: ``docs/models/patroni.md``. In a healthy cluster a cycle only renews the leader key and
publishes the WAL position (``skipped_status.py``). Such cycles are skipped: the DCS is given their
schedule, and renews the lease implicitly. From the first tick at which something is unusual, the
loop runs step by step in simulated time (``ha.py``) until it is idle again.

A replica wakes when the leader writes its status, so its cycles follow the leader's (``KVCache`` in
``dcs/etcd3.py``).
"""

from collections.abc import Mapping
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.models.base.network.connection import CallOutcome, End
from sengu.models.base.stores.dcs import find
from sengu.models.patroni.async_executor import AsyncExecutor
from sengu.models.patroni.cluster import Cluster, Member, read_cluster
from sengu.models.patroni.dcs import Dcs
from sengu.models.patroni.ha import Failsafe, Ha, Requests
from sengu.models.patroni.rest_api import RestApi
from sengu.models.patroni.rewind import Rewind
from sengu.models.patroni.server_control import ServerControl
from sengu.models.patroni.skipped_status import SkippedStatus
from sengu.models.patroni.spec import PatroniSpec, TagsSpec
from sengu.models.patroni.synchronous_mode import SynchronousMode, create_synchronous_mode
from sengu.models.patroni.versions import WAITS_FOR_LEADER
from sengu.models.patroni.watchdog import Watchdog
from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

_WAITS_FOR_STATUS_NS: Final = from_seconds(0.5)  # Added to a replica's own interval (``watch``).
# Estimated delay from the start of the leader's cycle until replicas see its status.
_STATUS_ARRIVES_NS: Final = from_seconds(0.01)
_CHECKPOINT_NS: Final = from_seconds(0.3)  # Estimate for a small database, after a promotion.
# Estimated time from a new Patroni's reload of a running server to its first cycle.
_ADOPT_SERVER_NS: Final = from_seconds(0.3)


class Patroni(Entity):
    """One Patroni process. ``members`` maps each host of the cluster to its Patroni.

    Attributes:
        is_api_up: whether its REST API is listening.
        busy: whether its cycles are being simulated one by one instead of skipped.
        woken: whether it has been woken, so that the next cycle starts immediately.
        holds_lock: whether it has renewed the leader key within the last ttl.
        last_dcs_read_ok: whether its last read of the DCS succeeded.
        exceeds_lag: whether it stays out of the current leader race because of its lag.
    """

    name: Final[str]
    process: Final[Process]
    spec: Final[PatroniSpec]
    tags: Final[TagsSpec]
    server: Final[PostgresqlServer]
    dcs: Final[Dcs]
    network: Final[Network]
    members: Final[Mapping[str, Patroni]]
    control: Final[ServerControl]
    rewind: Final[Rewind]
    synchronous: Final[SynchronousMode]
    failsafe: Final[Failsafe]
    watchdog: Final[Watchdog]
    skipped_status: Final[SkippedStatus]
    ha: Final[Ha]
    api: Final[RestApi]
    executor: Final[AsyncExecutor]
    thread: Final[Thread]
    requests: Final[Requests]
    lock_expiry: Final[Alarm]
    ticker: Final[Ticker]
    checkpoint_rank: Final[int]
    is_api_up: bool = state(False)
    paused: bool = state(False)
    busy: bool = state(True)
    woken: bool = state(False)
    holds_lock: bool = state(False)
    last_dcs_read_ok: bool = state(True)
    exceeds_lag: bool = state(False)
    grid: Regular | None = hidden(None)
    next_run_ns: int = hidden(0)
    settled_ns: int = hidden(-1)
    last_message: str = hidden("")

    def __init__(
        self,
        process: Process,
        spec: PatroniSpec,
        tags: TagsSpec,
        server: PostgresqlServer,
        dcs: Dcs,
        network: Network,
        members: Mapping[str, Patroni],
    ) -> None:
        kernel, path = process.kernel, process.path
        super().__init__(kernel, f"{path}/patroni")
        self.name, self.paused = process.host.name, bool(spec.pause)
        self.process, self.spec, self.tags = process, spec, tags
        self.server, self.dcs, self.network, self.members = server, dcs, network, members
        self.control = ServerControl(kernel, f"{path}/server", server, self.record, spec.version)
        self.rewind = Rewind(spec.postgresql, self.control, self._reaches_server)
        self.synchronous, self.failsafe = create_synchronous_mode(self), Failsafe(self)
        self.watchdog = Watchdog(f"{path}/watchdog", process.host, spec, self.record)
        self.skipped_status = SkippedStatus(f"{path}/status", server, dcs.keys)
        self.ha, self.api, self.requests = Ha(self), RestApi(self), Requests(self)
        self.executor = AsyncExecutor(f"{path}/executor", process, self.wake_up)
        self.thread = Thread(f"{path}/loop", process, lambda reason: None)
        self.lock_expiry = Alarm(kernel, f"{path}/lock-expiry")
        self.checkpoint_rank = kernel.claim_rank(f"{path}/checkpoint")
        grid = Regular(kernel.now, spec.timers.loop_wait_ns)
        self.ticker = Ticker(kernel, f"{path}/cycle", grid, self._needs_cycle, self._tick)
        Watch(
            kernel,
            f"{path}/renews",
            lambda: self.renews_implicitly,
            self._set_renewing,
            initial=False,
        )
        no_leader: tuple[object, object] = ("", None)
        Watch(
            kernel,
            f"{path}/news",
            self._wake_conditions,
            self._on_cluster_change,
            initial=no_leader,
        )
        Watch(
            kernel,
            f"{path}/known",
            lambda: self.cached_cluster,
            self.ha.record_skipped_state,
            Cluster(),
        )
        process.program = self

    # Current state -----------------------------------------------------------------------------

    @property
    def is_leader(self) -> bool:
        """Whether the member holds the leader key, and the ttl has not expired by its own clock."""
        return self.holds_lock and not self.lock_expiry.due

    @computed
    def cached_cluster(self) -> Cluster:
        """The member's cached view of the cluster."""
        return read_cluster(self.dcs.items)

    @computed
    def is_idle(self) -> bool:
        """Whether a cycle that starts now would change nothing."""
        server, cluster = self.server, self.cached_cluster
        if not (self.process.running and self.dcs.is_available) or self.executor.action:
            return False
        if cluster.switchover is not None or cluster.members.get(self.name) != self.as_member():
            return False
        if self.paused and not server.process.alive:
            return cluster.leader != self.name and not self.rewind.starts_server
        if not server.process.running or not server.is_ready:
            return False
        if cluster.leader and self.rewind.is_needed:
            return False
        if cluster.leader == self.name:
            return self._is_idle_leader(cluster)
        return self._is_idle_replica(cluster)

    def _is_idle_replica(self, cluster: Cluster) -> bool:
        if self.paused and not self.server.in_recovery:
            # The server was promoted manually, so this member takes the key if it is free.
            return bool(cluster.leader)
        leader = self.members.get(cluster.leader)
        follows = leader is not None and self.server.primary is leader.server
        is_excluded = self.tags.is_unpromotable and self.server.primary is None
        waits = leader is None and (self.paused or is_excluded)
        return (follows or waits) and self.server.in_recovery and self.control.role == "replica"

    def _is_idle_leader(self, cluster: Cluster) -> bool:
        item = find(self.dcs.items, "leader")
        return (
            not self.server.in_recovery
            and self.control.role == "primary"
            and item is not None
            and item.session == self.dcs.session
            and self.rewind.status == "checkpoint"
            and self.synchronous.is_settled(cluster)
        )

    def as_member(self) -> Member:
        """Return the value of its member key."""
        checkpoint = self.rewind.status == "checkpoint"
        nosync = self.tags.nosync or self.synchronous.opted_out
        return Member(self.control.phase, self.control.role, checkpoint, nosync)

    @computed
    def renews_implicitly(self) -> bool:
        """Whether idle cycles are being skipped, and the lease is renewed implicitly."""
        return not self.busy and self.is_idle

    # Other members -----------------------------------------------------------------------------

    def call_outcome(self, other: Patroni) -> CallOutcome:
        """Return the outcome of a request to another member's API that is sent now."""
        end = End(self.process, self.network)
        outcome = end.call(other.process, listening=other.api.listening)
        return "hung" if outcome == "answered" and other.api.is_blocked else outcome

    def _reaches_server(self, server: PostgresqlServer) -> bool:
        route = self.network.route(self.process.host.name, server.process.host.name)
        return route.tcp and server.process.running and server.is_ready

    # The leader key ----------------------------------------------------------------------------

    def renew_lock(self) -> None:
        """Act as the leader for another ttl."""
        self.holds_lock = True
        self.lock_expiry.arm(self.kernel.now + self.spec.timers.ttl_ns)
        self.watchdog.keep_alive(self.kernel.now)

    def lose_lock(self) -> None:
        """Stop acting as the leader."""
        self.holds_lock = False
        self.lock_expiry.disarm()

    def checkpoint(self) -> None:
        """Request a PostgreSQL checkpoint, and publish its completion."""
        self.rewind.status = "not-need"
        incarnation, at_ns = self.process.incarnation, self.kernel.now + _CHECKPOINT_NS

        def on_checkpoint_done() -> None:
            if self.process.incarnation == incarnation and self.process.alive:
                self.rewind.status = "checkpoint"
                self.wake_up()

        self.kernel.call_at(at_ns, self.checkpoint_rank, on_checkpoint_done)

    # The loop ----------------------------------------------------------------------------------

    def _run(self) -> Work[None]:
        """Start up, connect to the DCS and enter the HA loop."""
        startup_ns = self.spec.start.sample_ns(self.kernel.stream(self.path, "start"))
        yield Wait(self.kernel.now + startup_ns)
        yield from self.dcs.connect()
        self.control.adopt()
        self.synchronous.on_restart()
        yield self.control.scaled_wait(_ADOPT_SERVER_NS)
        self.is_api_up = True
        self.next_run_ns = self.kernel.now
        yield from self._run_cycles()

    def _run_cycles(self) -> Work[None]:
        """Run cycles until the next one would be idle."""
        while True:
            self.woken = False
            yield from self.ha.run_cycle()
            yield from self._wait_for_next_cycle()
            if self.is_idle:
                self._start_skipping()
                return
            yield from self.ha.skip_failures()

    def _wait_for_next_cycle(self) -> Work[None]:
        """Wait for the next cycle (``schedule_next_run``)."""
        self.next_run_ns += self.spec.timers.loop_wait_ns
        if self.next_run_ns <= self.kernel.now:
            self.next_run_ns = self.kernel.now
            yield Wait(self.kernel.now + from_seconds(0.001))
            return
        until_ns = self.next_run_ns
        if WAITS_FOR_LEADER.applies_to(self.spec.version) and self.cached_cluster.leader not in (
            "",
            self.name,
        ):
            until_ns += _WAITS_FOR_STATUS_NS
        while not self.woken and self.kernel.now < until_ns:
            status_ns = self._next_status_ns()
            yield Wait(min(until_ns, status_ns or until_ns), lambda: self.woken)
            if self.kernel.now == status_ns and self._next_status_ns() is not None:
                self.woken = True
        if self.woken:
            self.next_run_ns = self.kernel.now

    def _next_status_ns(self) -> int | None:
        """Return when the next status update of an idle leader arrives, or None."""
        leader = self.members.get(self.cached_cluster.leader)
        if leader is None or leader is self or not leader.renews_implicitly or leader.grid is None:
            return None
        return (
            leader.grid.first_tick_after(self.kernel.now - _STATUS_ARRIVES_NS) + _STATUS_ARRIVES_NS
        )

    def wake_up(self) -> None:
        """Start the next cycle immediately."""
        self.woken = True
        if not self.busy and self.process.running:
            self._leave_grid(self.kernel.now)

    def _wake_conditions(self) -> tuple[object, object]:
        """Return the values that wake the loop: the leader and, on replicas, its status."""
        cluster = self.cached_cluster
        return cluster.leader, None if cluster.leader == self.name else cluster.status

    def _on_cluster_change(self, conditions: tuple[object, object]) -> None:
        if self.process.alive and self.is_api_up and self.kernel.now > self.settled_ns:
            self.wake_up()

    # Skipping idle cycles ----------------------------------------------------------------------

    def _start_skipping(self) -> None:
        """Start skipping cycles, beginning with the current one."""
        self.grid = Regular(self.kernel.now, self.spec.timers.loop_wait_ns)
        self.ticker.reschedule_ticks(self.grid)
        self.busy = False

    def _needs_cycle(self) -> bool:
        return not self.busy and self.process.running and not self.is_idle

    def _tick(self) -> None:
        self._leave_grid(self.kernel.now)

    def _leave_grid(self, tick_ns: int) -> None:
        self.busy = True
        self.next_run_ns = tick_ns
        self.thread.run(self._run_cycles())

    def _set_renewing(self, renews: bool) -> None:
        """Turn implicit renewal on or off; timers then count from the last skipped tick."""
        if self.grid is None:
            return
        if renews:
            self.dcs.renew_at(self.grid)
            self.lock_expiry.disarm()
            self.watchdog.pause()
            if self.cached_cluster.leader == self.name:
                self.skipped_status.begin(self.grid)
            return
        self.skipped_status.end()
        self.dcs.stop_renewing()
        last_ns = self.grid.last_tick_at_or_before(self.kernel.now)
        if self.holds_lock and last_ns is not None:
            self.lock_expiry.arm(last_ns + self.spec.timers.ttl_ns)
        if last_ns is not None:
            # This also applies if Patroni has just died: the watchdog keeps counting.
            self.watchdog.keep_alive(last_ns)

    def settle(self, next_run_ns: int) -> None:
        """Start in the steady state, with the next cycle at ``next_run_ns``.

        Call this at the start of a run, once the server is in its role. Settle the leader last.
        """
        self.thread.stop()
        self.settled_ns = self.kernel.now
        self.control.adopt()
        self.is_api_up = True
        self.holds_lock = not self.server.in_recovery
        self.rewind.status = "checkpoint" if self.holds_lock else "not-need"
        others = self.synchronous.settle() if self.holds_lock else {}
        self.dcs.settle(self.as_member(), others, is_leader=self.holds_lock)
        period_ns = self.spec.timers.loop_wait_ns
        self.grid = Regular(next_run_ns - period_ns, period_ns)
        self.ticker.reschedule_ticks(self.grid)
        if self.holds_lock and not self.paused:
            self.watchdog.activate()
        self.busy = False

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Start with a clean state."""
        self.ha.reset()
        self.failsafe.reset()
        self.synchronous.opted_out = False
        self.rewind.reset()
        self.busy, self.last_message = True, ""
        self.dcs.on_start()
        self.thread.run(self._run())

    def terminate(self) -> None:
        """Handle SIGTERM (``systemctl stop``): stop the server cleanly, hand over, and exit.

        In maintenance mode PostgreSQL keeps running, and the key stays until it expires.
        """
        self.executor.cancel()
        self.busy = True
        self.thread.run(self.ha.shut_down())

    def on_stop(self) -> None:
        """Handle the death of the process. An active watchdog keeps running."""
        self.busy, self.is_api_up, self.woken = True, False, False
        self.thread.stop()
        self.requests.thread.stop()
        self.executor.stop()
        self.lose_lock()
        self.dcs.on_stop()
        if not self.process.enabled:
            self.watchdog.disable()
        if self.spec.kill_mode == "control-group" and not self.process.host.down:
            self.server.process.kill()

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a suspension; an overdue cycle starts immediately."""
        self.dcs.on_resume()
        self.executor.thread.on_resume()
        if self.busy:
            self.thread.on_resume()
            return
        missed_ns = self.ticker.grid.first_tick_after(self.kernel.now - paused_ns)
        if missed_ns <= self.kernel.now or self.woken:
            self._leave_grid(min(missed_ns, self.kernel.now))

    def log_outcome(self, message: str) -> None:
        """Log the outcome of a cycle, unless it repeats the previous one."""
        if message != self.last_message:
            self.last_message = message
            self.record(message)

    def record(self, event: str, **fields: object) -> None:
        """Add a log line to the trace."""
        self.process.record(event, **fields)
