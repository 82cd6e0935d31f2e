"""A replica's link to its master: connection, partial or full resync, streaming and timeout.

Source: Redis 7.0.15, ``src/replication.c``, which has the C functions named here. For the recovery
of a stream after a partition, see ``models/base/network/tcp_direction.py``.
"""

from functools import partial
from typing import Final, Literal

from sengu.models.base.network.tcp_direction import Sender, TcpDirection, Traffic
from sengu.models.base.stores.branches import Head
from sengu.models.redis.resync import PINGS_PER_S, Snapshots
from sengu.models.redis.server import (
    FIRST_CRON_NS,
    REPLICATION_CRON_NS,
    SYNC_HANDSHAKE_NS,
    RedisServer,
)
from sengu.models.redis.versions import CONNECTS_AT_ONCE, RESYNCS_AFTER_FAILOVER
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.grid import Regular
from sengu.sim.network import Route
from sengu.sim.state import Entity, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Phase = Literal["off", "connecting", "syncing", "streaming"]

# INFO reports the link as down while connecting or syncing, and as up while streaming, even if the
# stream is silent.


class Replication(Entity):
    """The replica's end of the replication link. Its phase is ``off`` on a master.

    ``since_ns`` is when the link went down (INFO's ``master_link_down_since``), or -1 while it is
    up. ``was_linked`` is whether it has been up since the process started.
    """

    server: Final[RedisServer]
    phase: Phase = state("off")
    incarnation: int = state(0)
    resets_seen: int = state(0)
    silence: Final[Alarm]
    cron: Final[Ticker]
    data: Final[TcpDirection]
    acks: Final[TcpDirection]
    since_ns: int = hidden(-1)
    was_linked: bool = hidden(False)
    syncing: Final[Timer]
    snapshots: Snapshots | None = hidden(None)
    links: tuple[Replication, ...] = state(())

    def __init__(self, server: RedisServer) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.address}/replication")
        self.server = server
        self.silence = Alarm(kernel, f"{self.path}/repl-timeout")
        self.syncing = Timer(kernel, f"{self.path}/sync")

        phase_ns = kernel.stream(self.path, "cron").between(0, REPLICATION_CRON_NS)
        grid = Regular(phase_ns, REPLICATION_CRON_NS)
        self.cron = Ticker(kernel, f"{self.path}/cron", grid, self._should_connect, self._connect)

        writes = Traffic(self._writes_per_s, self._missing_writes)
        data_sender = Sender(self._is_data_blocked, self._next_data_ns, lambda _: None, writes)
        ack_sender = Sender(self._are_acks_blocked, self._next_ack_ns, self._drop_time_ns)
        self.data = self._create_direction("data", data_sender)
        self.acks = self._create_direction("acks", ack_sender)

        Watch(kernel, f"{self.path}/broken", lambda: self.is_broken, self._on_broken, initial=False)
        Watch(
            kernel,
            f"{self.path}/flows",
            lambda: self.is_receiving,
            self._on_flow_changed,
            initial=False,
        )
        server.socket.fill_while(lambda: self._is_connected and self.data.carries)

        server.role_listeners = (*server.role_listeners, self._on_role_changed)
        Watch(
            kernel,
            f"{self.path}/alive",
            lambda: server.process.alive,
            self._on_alive_changed,
            initial=False,
        )
        Watch(kernel, f"{self.path}/begins", lambda: self._is_ready, self._on_ready, initial=False)

    def _create_direction(self, name: str, sender: Sender) -> TcpDirection:
        return TcpDirection(self.kernel, f"{self.path}/{name}", lambda: self._route, sender)

    # Current state ---------------------------------------------------------------------------

    @property
    def is_up(self) -> bool:
        """Whether INFO shows ``master_link_status:up``."""
        return self.phase == "streaming"

    @property
    def _route(self) -> Route | None:
        master = self.server.master
        if master is None:
            return None
        return self.server.network.route(self.server.process.host.name, master.process.host.name)

    @property
    def is_master_reachable(self) -> bool:
        """Whether a new connection to the master would succeed now."""
        master = self.server.master
        route = self._route
        if master is None or route is None:
            return False

        both_running = self.server.process.running and master.process.running
        return both_running and route.open and not self.server.replication_faults.receiver

    @property
    def _is_same_stream(self) -> bool:
        master = self.server.master
        return (
            master is not None
            and master.process.incarnation == self.incarnation
            and master.resets == self.resets_seen
        )

    @property
    def is_receiving(self) -> bool:
        """Whether the master's writes are reaching this replica."""
        return self._is_streaming and self.data.carries

    @property
    def acks_reach_master(self) -> bool:
        """Whether the replica's ACKs, one per second, reach the master."""
        return self._is_streaming and self.acks.carries

    @property
    def _is_streaming(self) -> bool:
        return self.server.process.running and self._is_connected

    @property
    def _is_connected(self) -> bool:
        """Whether the master is running, and the stream between the two hosts is intact."""
        master = self.server.master
        route = self._route
        if self.phase != "streaming" or master is None or route is None:
            return False

        is_open = route.open and not route.connection.stalled
        return is_open and master.process.running and self._is_same_stream

    @property
    def is_broken(self) -> bool:
        """Whether the replica knows that the connection is lost, by a reset or a timeout."""
        if self.phase not in ("syncing", "streaming"):
            return False
        if self.silence.due or self.server.replication_faults.receiver:
            return True

        master = self.server.master
        if master is None or not self.server.process.running:
            return False
        if not self._can_detect_close:
            return False
        return not (master.process.alive and self._is_same_stream)

    @property
    def _can_detect_close(self) -> bool:
        """Whether the replica can detect that the connection has ended.

        A restarted master sends nothing by itself. It resets the connection when the replica's next
        ACK arrives.
        """
        master = self.server.master
        route = self._route
        if master is None or route is None:
            return False
        if not route.open or not master.process.host.running:
            return False

        same_run = master.process.incarnation == self.incarnation
        return self.acks.carries or (same_run and self.data.carries)

    @property
    def _can_connect(self) -> bool:
        master = self.server.master
        if not self.is_master_reachable or master is None:
            return False
        if master.loading or self.server.loading:
            return False
        return master.role == "master" or self._get_link(master)._is_linked

    @property
    def _is_linked(self) -> bool:
        """Whether the replica can serve replicas of its own, instead of replying NOMASTERLINK."""
        return self.phase == "streaming" and self._is_same_stream

    def settle(self) -> None:
        """Initialise the steady state, in sync with the master."""
        master = self.server.master
        self.server.resumable = True
        self.server.has_offset = True
        if master is None:
            return

        self._disconnect("connecting")
        self.incarnation = master.process.incarnation
        self.resets_seen = master.resets
        self.server.head = master.current_head()
        self.server.store_resync_dump()

        self.phase = "streaming"
        self.since_ns = -1
        self.was_linked = True

    # Connecting ------------------------------------------------------------------------------

    def _should_connect(self) -> bool:
        return self.phase == "connecting" and self._can_connect

    def _connect(self) -> None:
        master = self.server.master
        assert master is not None
        self.incarnation = master.process.incarnation
        self.resets_seen = master.resets
        self._renew_connection()

        if self._can_resync_partially(master):
            self._start_streaming("partial-resync")
            return

        self.phase = "syncing"
        self.server.record("full-resync-started", master=master.address)
        done_ns = self._transfer_end_ns(master) + self._load_ns + SYNC_HANDSHAKE_NS
        on_done = partial(self._on_sync_done, master.current_head(), self.kernel.now)
        self.syncing.set(done_ns, on_done)

    def _can_resync_partially(self, master: RedisServer) -> bool:
        """Return whether PSYNC results in a partial resync.

        The master must know the replica's replication ID, and its backlog must reach back to the
        replica's offset. A killed server has an ID after its restart only if its dump has one
        (``loadDataFromDisk`` in ``server.c``), and resumes from the dump's offset. 2.8.19 and 3.0.0
        know only the ID of the current master.
        """
        if not self.server.resumable:
            return False

        knows_previous_id = RESYNCS_AFTER_FAILOVER.applies_to(self.server.spec.version)
        if not knows_previous_id and self.server.head.branch != master.head.branch:
            return False

        own_head = self.server.current_head()
        shares_history = self.server.history.allows_partial_resync(master.current_head(), own_head)
        return shares_history and master.backlog_covers(own_head, self.server.in_sync_ns)

    @property
    def _load_ns(self) -> int:
        return round(self.server.spec.dataset.load_time * self.server.process.host.slow_factor)

    def _transfer_end_ns(self, master: RedisServer) -> int:
        """Return the time, in ns, at which the master finishes sending its data set.

        Disk-based resyncs are not shared in the model, although a real master reuses a dump for
        replicas that connect while it is being written.

        A diskless resync starts at the first cron run at which the clock's whole seconds have
        advanced by ``repl-diskless-sync-delay`` (``shouldStartChildReplication``). With a
        configured delay of 5 s, the measured wait was 4.1 to 5.8 s
        (``tests/fidelity/data/redis-real``).
        """
        now = self.kernel.now
        transfer_ns = master.spec.dataset.transfer_time
        if not master.spec.diskless:
            return now + transfer_ns

        self.snapshots = master.snapshots
        due_ns = self._snapshot_due_ns(master)
        return self.snapshots.join(self.path, now, due_ns, transfer_ns)

    def _snapshot_due_ns(self, master: RedisServer) -> int:
        now = self.kernel.now
        delay_ns = master.spec.repl_diskless_sync_delay
        if delay_ns == 0:
            return now

        # The master counts whole seconds on its own clock, which is a fraction of a second ahead.
        fraction = self.kernel.stream(master.path, "clock").uniform_at(0)
        ahead_ns = round(fraction * NS_PER_S)
        asked_s = (now + ahead_ns) // NS_PER_S
        delay_s = (delay_ns + NS_PER_S - 1) // NS_PER_S
        due_ns = (asked_s + delay_s) * NS_PER_S - ahead_ns

        master_cron = self._get_link(master).cron
        return master_cron.grid.first_tick_after(due_ns - 1)

    def _on_sync_done(self, dumped: Head, dumped_ns: int) -> None:
        """Load the data set, which the master had at ``dumped`` when it forked."""
        master = self.server.master
        arrives = self.is_master_reachable and self.data.carries and self._is_same_stream
        if master is None or not arrives:
            self._disconnect("connecting")
            return

        if not master.spec.diskless:
            master.keep_dump(dumped, dumped_ns)

        self.server.discard(master.current_head(), master.rolled_back_ns)
        self.server.store_resync_dump()
        self._start_streaming("full-resync")

    def _start_streaming(self, resync: str) -> None:
        self.phase = "streaming"
        self.since_ns = -1
        self.was_linked = True
        self.server.resumable = True
        self.server.has_offset = True
        self.server.record("link-up", how=resync)

        # The watch on `flows` does not fire if writes from another master were arriving until now.
        if self.is_receiving:
            self.server.start_receiving()

    # Disconnecting ---------------------------------------------------------------------------

    def _on_broken(self, broken: bool) -> None:
        if broken:
            self._disconnect("connecting")
            # The replica reconnects at once, or before 6.2 at the next cron.
            self._connect_immediately()

    def _disconnect(self, phase: Phase) -> None:
        self.syncing.clear()
        if self.snapshots is not None:
            self.snapshots.leave(self.path)
            self.snapshots = None
        self.silence.disarm()
        self._renew_connection()

        was_up = self.since_ns < 0
        if was_up:
            self.since_ns = self.kernel.now
            if phase != "off":
                self.server.record("link-down")

        self.server.stop_receiving()
        self.phase = phase

    def _on_flow_changed(self, flows: bool) -> None:
        if flows:
            self.silence.disarm()
            self.server.start_receiving()
            return

        self.server.receive_in_flight()
        if self.phase == "streaming":
            self.silence.arm(self._timeout_at_ns())

    def _timeout_at_ns(self) -> int:
        """Return when the link times out if the master stops responding now, in ns.

        This is the first cron run at which the whole seconds since the last data exceed
        ``repl-timeout`` (``replicationCron``).
        """
        into_second = self.kernel.stream(self.path, "silent").uniform_at(self.kernel.now)
        beyond_ns = round((1 - into_second) * NS_PER_S)
        exceeded_ns = self.kernel.now + self.server.spec.repl_timeout + beyond_ns
        return self.cron.grid.first_tick_after(exceeded_ns)

    def _on_role_changed(self) -> None:
        """Drop the old link after SLAVEOF. Since 6.2, connect to the new master immediately."""
        if self.server.role == "slave":
            self._disconnect("connecting")
            self._connect_immediately()
        else:
            self._disconnect("off")

    def _connect_immediately(self) -> None:
        if CONNECTS_AT_ONCE.applies_to(self.server.spec.version) and self._can_connect:
            self._connect()

    def _on_alive_changed(self, alive: bool) -> None:
        if not alive:
            self._disconnect("off")
            self.was_linked = False

    @property
    def _is_ready(self) -> bool:
        """Whether the process has finished loading its data."""
        return self.server.process.alive and not self.server.loading

    def _on_ready(self, is_ready: bool) -> None:
        """Restart the cron schedule after a process restart, and connect at once.

        The first start is ignored, because it is assumed to have happened long before the run.
        """
        if not is_ready or self.server.process.incarnation == 1:
            return

        self.cron.reschedule_ticks(Regular(self.kernel.now + FIRST_CRON_NS, REPLICATION_CRON_NS))
        if self._should_connect():
            self._connect()

    # TCP directions ----------------------------------------------------------------------------

    def _renew_connection(self) -> None:
        self.data.reset()
        self.acks.reset()

    def _is_blocked(self, receiver: RedisServer | None) -> bool:
        """Return whether a connection exists but data cannot reach the receiver's host."""
        master = self.server.master
        route = self._route
        if receiver is None or master is None or route is None:
            return False

        both_on = not (master.process.host.down or self.server.process.host.down)
        is_open = route.open and both_on and receiver.process.host.running
        return self.phase in ("syncing", "streaming") and not is_open

    def _is_data_blocked(self) -> bool:
        return self._is_blocked(self.server)

    def _are_acks_blocked(self) -> bool:
        return self._is_blocked(self.server.master)

    def _next_data_ns(self) -> int:
        """Draw the time of the master's next send: a write, a Sentinel's hello or a PING."""
        now = self.kernel.now
        master = self.server.master
        written_per_s = master.write_rate_per_s if master is not None else 0.0
        period_s = 1.0 / (written_per_s + self.server.hellos_per_s + PINGS_PER_S)

        share = self.kernel.stream(self.path, "data").uniform_at(now)
        return now + from_seconds(period_s * share)

    def _writes_per_s(self) -> float:
        master = self.server.master
        return 0.0 if master is None else master.peak_accepted_per_s(self.kernel.now)

    def _missing_writes(self) -> float:
        master = self.server.master or self.server
        return max(0.0, master.current_head().offset - self.server.recoverable_head().offset)

    def _next_ack_ns(self) -> int:
        return self.cron.grid.first_tick_after(self.kernel.now)

    def _drop_time_ns(self, cut_ns: int) -> int | None:
        """Return when the master drops a silent replica, which then reconnects."""
        master = self.server.master
        return None if master is None else cut_ns + master.spec.repl_timeout

    def _get_link(self, server: RedisServer) -> Replication:
        return next(link for link in self.links if link.server is server)
