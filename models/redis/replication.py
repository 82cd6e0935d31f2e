"""A replica's link to its master: connect, partial or full resync, stream, notice that it broke.

Source: Redis 7.0.15, ``src/replication.c``; the functions that docstrings name are there. How a
stream goes on after a cut: ``models/base/network/tcp_direction.py``.
"""

from __future__ import annotations

from typing import Final, Literal

from sengu.models.base.network.tcp_direction import Sender, TcpDirection, Traffic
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

# INFO calls the link down while it connects or syncs, and up while it streams, also in silence.


class Replication(Entity):
    """The replica's end of the link; one per server, ``off`` while the server is a master.

    ``since_ns`` is when the link went down (INFO's ``master_link_down_since``), -1 while it is up.
    ``was_linked``: it has had its master since the program started.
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
    awaited: Snapshots | None = hidden(None)
    links: tuple[Replication, ...] = state(())

    def __init__(self, server: RedisServer) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.address}/replication")
        self.server = server
        self.silence = Alarm(kernel, f"{self.path}/repl-timeout")
        self.syncing = Timer(kernel, f"{self.path}/sync")
        phase_ns = kernel.stream(self.path, "cron").between(0, REPLICATION_CRON_NS)
        grid = Regular(phase_ns, REPLICATION_CRON_NS)
        self.cron = Ticker(kernel, f"{self.path}/cron", grid, self._cron_matters, self._connect)
        writes = Traffic(self._writes_per_s, self._missing_writes)
        self.data = self._direction(
            "data", Sender(self._data_cut, self._next_data_ns, lambda _: None, writes)
        )
        self.acks = self._direction(
            "acks", Sender(self._acks_cut, self._next_ack_ns, self._dropped_ns)
        )
        Watch(kernel, f"{self.path}/broken", lambda: self.broken, self._break, initial=False)
        Watch(kernel, f"{self.path}/flows", lambda: self.flows, self._flow, initial=False)
        server.socket.fill_while(lambda: self._connected and self.data.carries)
        server.role_listeners = (*server.role_listeners, self._role_changed)
        Watch(kernel, f"{self.path}/alive", lambda: server.process.alive, self._life, False)
        Watch(kernel, f"{self.path}/begins", lambda: self._has_begun, self._begin, False)

    def _direction(self, name: str, sender: Sender) -> TcpDirection:
        return TcpDirection(self.kernel, f"{self.path}/{name}", lambda: self._route, sender)

    # What is true of the link now ------------------------------------------------------------

    @property
    def up(self) -> bool:
        """Whether INFO shows ``master_link_status:up``."""
        return self.phase == "streaming"

    @property
    def _route(self) -> Route | None:
        master = self.server.master
        if master is None:
            return None
        return self.server.network.route(self.server.process.host.name, master.process.host.name)

    @property
    def reachable(self) -> bool:
        """Whether a new connection to the master would come about now."""
        master, route = self.server.master, self._route
        return (
            master is not None
            and route is not None
            and self.server.process.running
            and master.process.running
            and route.open
        )

    @property
    def _same_stream(self) -> bool:
        master = self.server.master
        return (
            master is not None
            and master.process.incarnation == self.incarnation
            and master.resets == self.resets_seen
        )

    @property
    def flows(self) -> bool:
        """Whether the master's writes arrive."""
        return self._streams and self.data.carries

    @property
    def acknowledges(self) -> bool:
        """Whether the master hears of it once a second."""
        return self._streams and self.acks.carries

    @property
    def _streams(self) -> bool:
        return self.server.process.running and self._connected

    @property
    def _connected(self) -> bool:
        """Whether the master runs, and the stream between the two hosts is intact."""
        master, route = self.server.master, self._route
        if self.phase != "streaming" or master is None or route is None:
            return False
        passes = route.open and not route.connection.stalled
        return passes and master.process.running and self._same_stream

    @property
    def broken(self) -> bool:
        """Whether the connection is known to be gone: reset, refused, or silent too long."""
        if self.phase not in ("syncing", "streaming"):
            return False
        if self.silence.due:
            return True
        master = self.server.master
        if master is None or not self.server.process.running:
            return False
        return self._notices_close and not (master.process.alive and self._same_stream)

    @property
    def _notices_close(self) -> bool:
        """Whether the replica can learn that the connection has ended.

        A master that was started again does not say so by itself: it resets the connection when the
        replica's next ACK arrives.
        """
        master, route = self.server.master, self._route
        if master is None or route is None or not (route.open and master.process.host.running):
            return False
        same_run = master.process.incarnation == self.incarnation
        return self.acks.carries or (same_run and self.data.carries)

    @property
    def _connectable(self) -> bool:
        master = self.server.master
        return (
            self.reachable
            and master is not None
            and not master.loading
            and not self.server.loading
            and (master.role == "master" or self._of(master)._is_linked)
        )

    @property
    def _is_linked(self) -> bool:
        """Whether it would serve replicas of its own (else NOMASTERLINK)."""
        return self.phase == "streaming" and self._same_stream

    def settle(self) -> None:
        """Start in step with the master, as in the steady state."""
        master = self.server.master
        self.server.resumable = self.server.has_offset = True
        if master is not None:
            self._down("connecting")
            self.incarnation, self.resets_seen = master.process.incarnation, master.resets
            self.server.head = master.head_now()
            self.server.keep_what_was_sent()
            self.phase = "streaming"
            self.since_ns, self.was_linked = -1, True

    # Connecting ------------------------------------------------------------------------------

    def _cron_matters(self) -> bool:
        return self.phase == "connecting" and self._connectable

    def _connect(self) -> None:
        master = self.server.master
        assert master is not None
        self.incarnation = master.process.incarnation
        self.resets_seen = master.resets
        self._renew_connection()
        if self._partial_is_possible(master):
            self._stream("partial-resync")
            return
        self.phase = "syncing"
        self.server.record("full-resync-started", master=master.address)
        done_ns = self._sent_ns(master) + self._load_ns + SYNC_HANDSHAKE_NS
        self.syncing.set(done_ns, self._synced)

    def _partial_is_possible(self, master: RedisServer) -> bool:
        """Whether PSYNC leads to a partial resync.

        The master must know the replication id that this server follows, and its backlog must go
        back to what this server holds. A server that was killed has an id after its start only if
        its dump holds one (``loadDataFromDisk`` in ``server.c``), and then stands where that dump
        was written. 2.8.19 and 3.0.0 know no id but that of the present master.
        """
        if not self.server.resumable:
            return False
        resyncs = RESYNCS_AFTER_FAILOVER.holds(self.server.spec.version)
        if not resyncs and self.server.head.branch != master.head.branch:
            return False
        held = self.server.head_now()
        known = self.server.history.continues(master.head_now(), held)
        return known and master.goes_back_to(held, self.server.in_step_ns)

    @property
    def _load_ns(self) -> int:
        return round(self.server.spec.dataset.load_time * self.server.process.host.slow_factor)

    def _sent_ns(self, master: RedisServer) -> int:
        """Return when the master has sent its data set, ns.

        A resync by way of the disk is not shared with other replicas, though a real master lets
        those that ask while it writes the dump have the same one.

        Without a disk it begins at the first cron at which the whole seconds of its clock differ by
        ``repl-diskless-sync-delay`` (``shouldStartChildReplication``). Measured: 4.1 to 5.8 s for a
        delay of 5 s (``tests/fidelity/data/redis-real``).
        """
        now, transfer_ns = self.kernel.now, master.spec.dataset.transfer_time
        if not master.spec.diskless:
            return now + transfer_ns
        self.awaited = master.snapshots
        return self.awaited.join(self.path, now, self._snapshot_due_ns(master), transfer_ns)

    def _snapshot_due_ns(self, master: RedisServer) -> int:
        now, delay_ns = self.kernel.now, master.spec.repl_diskless_sync_delay
        if delay_ns == 0:
            return now
        fraction = self.kernel.stream(master.path, "clock").uniform_at(0)
        ahead_ns = round(fraction * NS_PER_S)
        asked_s = (now + ahead_ns) // NS_PER_S
        elapsed_ns = (asked_s - delay_ns // -NS_PER_S) * NS_PER_S - ahead_ns
        return self._of(master).cron.grid.after(elapsed_ns - 1)

    def _synced(self) -> None:
        master = self.server.master
        arrives = self.reachable and self.data.carries and self._same_stream
        if master is None or not arrives:
            self._down("connecting")
            return
        self.server.discard(master.head_now())
        self.server.keep_what_was_sent()
        self._stream("full-resync")

    def _stream(self, how: str) -> None:
        self.phase = "streaming"
        self.since_ns, self.was_linked = -1, True
        self.server.resumable = self.server.has_offset = True
        self.server.record("link-up", how=how)
        # No watch sees a change if the writes of another master arrived until this event.
        if self.flows:
            self.server.follow()

    # Losing it -------------------------------------------------------------------------------

    def _break(self, broken: bool) -> None:
        if broken:
            self._down("connecting")
            # The replica reconnects at once, or before 6.2 at the next cron.
            self._connect_at_once()

    def _down(self, phase: Phase) -> None:
        self.syncing.clear()
        if self.awaited is not None:
            self.awaited.leave(self.path)
            self.awaited = None
        self.silence.disarm()
        self._renew_connection()
        if self.since_ns < 0:
            self.since_ns = self.kernel.now
            if phase != "off":
                self.server.record("link-down")
        self.server.freeze()
        self.phase = phase

    def _flow(self, flows: bool) -> None:
        if flows:
            self.silence.disarm()
            self.server.follow()
            return
        self.server.receive_the_rest()
        if self.phase == "streaming":
            self.silence.arm(self._given_up_ns())

    def _given_up_ns(self) -> int:
        """Return when a master that falls silent now is given up, ns.

        At the first cron at which the whole seconds since its last word exceed ``repl-timeout``
        (``replicationCron``).
        """
        into_second = self.kernel.stream(self.path, "silent").uniform_at(self.kernel.now)
        beyond_ns = round((1 - into_second) * NS_PER_S)
        return self.cron.grid.after(self.kernel.now + self.server.spec.repl_timeout + beyond_ns)

    def _role_changed(self) -> None:
        """SLAVEOF: drop the old link, and connect to the new master, since 6.2 at once."""
        self._down("connecting" if self.server.role == "slave" else "off")
        if self.server.role == "slave":
            self._connect_at_once()

    def _connect_at_once(self) -> None:
        if CONNECTS_AT_ONCE.holds(self.server.spec.version) and self._connectable:
            self._connect()

    def _life(self, alive: bool) -> None:
        if not alive:
            self._down("off")
            self.was_linked = False

    @property
    def _has_begun(self) -> bool:
        """Whether the program has loaded its data from disk and serves."""
        return self.server.process.alive and not self.server.loading

    def _begin(self, begun: bool) -> None:
        """Count the cron from a start, and connect at once.

        Not after the very first start, which was long before the run.
        """
        if not begun or self.server.process.incarnation == 1:
            return
        self.cron.regrid(Regular(self.kernel.now + FIRST_CRON_NS, REPLICATION_CRON_NS))
        if self._cron_matters():
            self._connect()

    # Its two directions ------------------------------------------------------------------------

    def _renew_connection(self) -> None:
        self.data.renew()
        self.acks.renew()

    def _cut(self, receiver: RedisServer | None) -> bool:
        """Whether there is a connection and nothing sent on it now reaches the other machine."""
        master, route = self.server.master, self._route
        if receiver is None or master is None or route is None:
            return False
        both_on = not (master.process.host.down or self.server.process.host.down)
        passes = route.open and both_on and receiver.process.host.running
        return self.phase in ("syncing", "streaming") and not passes

    def _data_cut(self) -> bool:
        return self._cut(self.server)

    def _acks_cut(self) -> bool:
        return self._cut(self.server.master)

    def _next_data_ns(self) -> int:
        """When the master has something for it: a write, a Sentinel's hello, or the next PING."""
        now, master = self.kernel.now, self.server.master
        written_per_s = master.write_rate_per_s if master is not None else 0.0
        period_s = 1.0 / (written_per_s + self.server.hellos_per_s + PINGS_PER_S)
        return now + from_seconds(period_s * self.kernel.stream(self.path, "data").uniform_at(now))

    def _writes_per_s(self) -> float:
        master = self.server.master
        return 0.0 if master is None else master.accepted_since_per_s(self.kernel.now)

    def _missing_writes(self) -> float:
        master = self.server.master or self.server
        return max(0.0, master.head_now().offset - self.server.recoverable_head().offset)

    def _next_ack_ns(self) -> int:
        return self.cron.grid.after(self.kernel.now)

    def _dropped_ns(self, cut_ns: int) -> int | None:
        """When the master drops a replica that it does not hear, which then connects anew."""
        master = self.server.master
        return None if master is None else cut_ns + master.spec.repl_timeout

    def _of(self, server: RedisServer) -> Replication:
        return next(link for link in self.links if link.server is server)
