"""A PostgreSQL server: its role, its writes, and its starts, stops and promotions.

Model card: ``docs/models/postgresql.md``. Source: PostgreSQL 15. A server never changes its role by
itself; an operator or a manager such as Patroni starts, promotes and repoints it.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.branches import Branches, Head
from sengu.models.base.stores.receive_buffer import ReceiveBuffer
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.models.postgresql.spec import PostgresqlSpec
from sengu.models.postgresql.wal_receiver import WalReceiver
from sengu.models.postgresql.wal_sender import WalSender
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.network import Network
from sengu.sim.state import computed, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Phase = Literal["down", "starting", "open", "stopping"]
StopMode = Literal["fast", "immediate"]

# Measured with PostgreSQL 15.18 (tests/fidelity/data/own/postgresql_times.csv).
_IMMEDIATE_SHUTDOWN: Final[Distribution] = Uniform(0.06, 0.17)

# With ``synchronous_commit = off``: up to three times ``wal_writer_delay``, 200 ms (PostgreSQL
# documentation, section 30.4).
_LONGEST_UNFLUSHED_S: Final = 0.6

# The default ``wal_segment_size``, and the offset in a new segment after a shutdown checkpoint
# (0/50000A0 in tests/fidelity/data/chains).
_SEGMENT_BYTES: Final = 16 * 2**20
_CHECKPOINT_END_BYTES: Final = 0xA0


class PostgresqlServer(ReplicatedData):
    """One PostgreSQL server.

    Attributes:
        branches: the write history, shared by all servers of the cluster.
        in_recovery: whether it is a standby, or will start as one.
        primary: the server in its ``primary_conninfo``.
        clean: whether its last shutdown was clean.
        checkpointed: whether the current shutdown has written its checkpoint.
        writes_stopped: whether ``default_transaction_read_only`` is set, before a switchover.
        own_timeline: its timeline while it is not streaming.
        newest_known_timeline: the newest timeline whose history file it has fetched. A promotion
            chooses a later one (``findNewestTimeLine`` in ``StartupXLOG``).
        synchronous_standby_names: the addresses of standbys, or ``("*",)`` for any.
        synchronous_number: how many of them a commit waits for.
        is_promotion_pending: whether a promotion was requested while it was starting.
        behind_ns: its replication lag, excluding network delay.
    """

    branches: Final[Branches]
    spec: Final[PostgresqlSpec]
    change: Final[Timer]
    socket: Final[ReceiveBuffer]
    receiver: Final[WalReceiver]
    phase: Phase = state("down")
    in_recovery: bool = state(False)
    primary: PostgresqlServer | None = state(None)
    clean: bool = hidden(True)
    checkpointed: bool = state(False)
    writes_stopped: bool = state(False)
    own_timeline: int = state(1)
    newest_known_timeline: int = hidden(1)
    synchronous_standby_names: tuple[str, ...] = state(())
    synchronous_number: int = state(0)
    senders: tuple[WalSender, ...] = state(())
    is_promotion_pending: bool = hidden(False)
    behind_ns: int = hidden(0)

    def __init__(
        self, process: Process, spec: PostgresqlSpec, branches: Branches, network: Network
    ) -> None:
        kernel = process.kernel
        super().__init__(process, network)
        self.branches = branches
        self.spec = spec
        self.behind_ns = from_seconds(spec.write_lag.median_s)
        self.change = Timer(kernel, f"{self.path}/change")
        self.socket = ReceiveBuffer(self, spec.wal_per_write)
        self.receiver = WalReceiver(self)
        process.program = self
        Watch(
            kernel,
            f"{self.path}/shut-down",
            lambda: self._is_shutdown_complete,
            self._finish_shutdown,
            initial=False,
        )
        Watch(
            kernel,
            f"{self.path}/disk-full",
            lambda: self.phase == "open" and self.process.disk_full > 0,
            self._on_disk_full,
            initial=False,
        )

    # Externally visible state ------------------------------------------------------------------

    @property
    def is_ready(self) -> bool:
        """Whether the server accepts connections (``pg_isready``); still true while it hangs."""
        return self.phase == "open"

    @property
    def listening(self) -> bool:
        """Whether clients can connect; not while it starts or shuts down (error 57P03)."""
        return self.is_ready

    @property
    def is_master(self) -> bool:
        """Whether the server is a primary."""
        return not self.in_recovery

    @property
    def read_only(self) -> bool:
        """Whether the server rejects writes with error 25006, as every standby does."""
        return self.in_recovery or self.writes_stopped

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is acknowledged.

        A standby rejects writes (error 25006). A primary blocks writes while its disk stalls
        or its synchronous standby is unresponsive.
        """
        return (
            self.process.running
            and self.phase == "open"
            and not self.read_only
            and not (self.process.latent_noticed or self.has_stalled_disk)
            and self._has_enough_sync_standbys
        )

    @property
    def blocks_writes(self) -> bool:
        """Whether commits wait for the disk or a standby, so that clients get no reply."""
        waits = self.has_stalled_disk or not self._has_enough_sync_standbys
        return self.phase == "open" and waits and not self.read_only

    @property
    def has_stalled_disk(self) -> bool:
        """Whether it waits in a WAL flush (``RecordTransactionCommit``, ``XLogWalRcvFlush``).

        A commit that does not flush continues until the file system blocks writes.
        """
        host = self.process.host
        if not host.disk_stalls:
            return False
        return self.in_recovery or self.spec.synchronous_commit != "off" or host.blocks_writes

    @property
    def blocking_disk(self) -> str:
        """The host of the stalled disk: its own, or that of a standby that it waits for."""
        if self.has_stalled_disk or self._has_enough_sync_standbys:
            return super().blocking_disk
        standbys = (sender.standby for sender in self.senders if self.waits_for(sender.standby))
        return next((each.process.host.name for each in standbys if each.has_stalled_disk), "")

    @property
    def refusal(self) -> Refusal:
        """The reason why a running primary acknowledges no writes, and the option responsible."""
        if not self._has_enough_sync_standbys:
            return Refusal(
                "waits for a synchronous standby",
                key="no-sync-standby",
                option="synchronous_mode_strict",
            )
        return super().refusal

    @property
    def can_become_master(self) -> bool:
        """True: any server can be promoted, including an old primary."""
        return True

    @property
    def display_state(self) -> str:
        """The server's role while it accepts connections, and its phase otherwise."""
        if self.phase != "open":
            return self.phase
        return "standby" if self.in_recovery else "primary"

    @property
    def timeline(self) -> int:
        """The timeline ID. Two servers that are promoted independently can choose the same."""
        source: PostgresqlServer = self
        visited: list[PostgresqlServer] = []
        while source.primary is not None and source.receiver.is_streaming and source not in visited:
            visited.append(source)
            source = source.primary
        return source.own_timeline

    @computed
    def _has_enough_sync_standbys(self) -> bool:
        """Whether enough synchronous standbys are receiving to confirm a commit."""
        return not self.lacks_replicas

    @property
    def write_quorum(self) -> int:
        """The number of synchronous standbys for which a commit waits."""
        if not self.synchronous_standby_names or self.spec.synchronous_commit in ("local", "off"):
            return 0
        return self.synchronous_number

    @property
    def acknowledging_replicas(self) -> int:
        """The number of synchronous standbys that are receiving."""
        names = self.synchronous_standby_names
        receiving = {sender.standby.address for sender in self.senders if sender.is_streaming}
        return len(receiving if "*" in names else receiving & set(names))

    @property
    def is_streaming(self) -> bool:
        """Whether the server is streaming from its primary (``pg_stat_wal_receiver``)."""
        return self.receiver.is_streaming

    @computed
    def streaming_standbys(self) -> tuple[PostgresqlServer, ...]:
        """The standbys in its ``pg_stat_replication``, including unresponsive ones."""
        return tuple(sender.standby for sender in self.senders if sender.connected)

    @property
    def bytes_per_write(self) -> float:
        """The WAL volume of one write."""
        return float(self.spec.wal_per_write)

    def replication_source(self) -> PostgresqlServer | None:
        """Return this server's upstream primary, or None."""
        return self.primary

    # Commands ----------------------------------------------------------------------------------

    def start(self, *, standby: bool, primary: PostgresqlServer | None) -> None:
        """Start the server as a standby of ``primary``, or as a primary."""
        if not self.process.alive:
            self.in_recovery, self.primary = standby, primary if standby else None
            if standby:
                self.writes_stopped = False
            self.process.start()

    def stop(self, mode: StopMode) -> None:
        """Begin a shutdown: disconnect the clients now, and exit when it is complete.

        A fast shutdown waits until every standby has all the WAL, or for ``wal_sender_timeout`` if
        a standby is unresponsive (``WalSndDone`` in ``walsender.c``).
        """
        if self.phase == "down" or (self.phase == "stopping" and mode == "fast"):
            return
        self.phase, self.process.shutting_down = "stopping", True
        self.disconnections += 1
        self.record("shutdown", mode=mode)
        if mode == "immediate":
            self._schedule(_IMMEDIATE_SHUTDOWN, self.process.exit)
        else:
            self._schedule(self.spec.shutdown_time, self._write_checkpoint)

    def terminate(self) -> None:
        """Shut down cleanly, as on ``systemctl stop``."""
        self.stop("fast")

    def _write_checkpoint(self) -> None:
        """Write the last record, send it to the standbys, and wait for their replies."""
        if not self.in_recovery:
            self.add_checkpoint()
        for sender in self.senders:
            if sender.connected:
                sender.standby.receiver.stream.changes.send()
        self.checkpointed = True

    @property
    def _is_shutdown_complete(self) -> bool:
        """Whether a fast shutdown is complete."""
        waits = any(sender.connected and not sender.is_streaming for sender in self.senders)
        return self.phase == "stopping" and self.checkpointed and self.process.running and not waits

    def _finish_shutdown(self, is_complete: bool) -> None:
        if is_complete and self.process.enabled:
            self.process.exit()
        elif is_complete:
            self.process.finished()

    def _on_disk_full(self, lacks_space: bool) -> None:
        """Crash a primary. A standby keeps serving reads, but stops receiving."""
        if lacks_space and self.in_recovery:
            self.receiver.reconnect()
        elif lacks_space:
            self._crash_on_full_disk()

    def _crash_on_full_disk(self) -> None:
        """Crash with "could not write to file pg_wal/xlogtemp"."""
        self.record("no-space-left")
        self.process.kill()

    def promote(self) -> None:
        """End recovery and become a primary on a new timeline.

        A server that is still starting does so as soon as it is consistent (``process_pm_pmsignal``
        in ``postmaster.c``).
        """
        self.is_promotion_pending = self.phase == "starting"
        if self.in_recovery and self.phase == "open":
            self._schedule(self.spec.promotion_time, self._finish_promotion)

    def _finish_promotion(self) -> None:
        if self.process.disk_full:
            self._crash_on_full_disk()
            return
        self.stop_receiving()
        self.head = self.branches.fork(self.head)
        self.in_recovery, self.primary = False, None
        self.own_timeline = max(self.own_timeline, self.newest_known_timeline) + 1
        self.process.reveal_latent_faults()
        self.notify_role_listeners()

    def follow(self, primary: PostgresqlServer | None) -> None:
        """Set the ``primary_conninfo`` of a running standby to another server, or to none."""
        if self.phase == "open" and self.in_recovery and primary is not self.primary:
            self.stop_receiving()
            self.primary = primary
            self.receiver.reconnect()
            self.notify_role_listeners()

    def set_synchronous_standby_names(
        self, names: tuple[str, ...], number: int | None = None
    ) -> None:
        """Set and reload the option; a commit waits for ``number`` standbys (default: all)."""
        self.synchronous_standby_names = names
        self.synchronous_number = len(names) if number is None else number

    # While it is stopped -----------------------------------------------------------------------

    def recover(self) -> int:
        """Run crash recovery in single-user mode; return its duration in ns."""
        if self.clean:
            return 0
        if not self.process.disk_full:
            self.clean = True
            if not self.in_recovery:
                self._switch_segment()
                self.add_checkpoint()
        return self.draw_duration_ns(self.spec.crash_recovery)

    def _switch_segment(self) -> None:
        """Skip to the next WAL segment, which advances the WAL position by up to 16 MB.

        Patroni recovers with ``archive_mode=on`` (``ensure_clean_shutdown`` in its
        ``postgresql/rewind.py``). Such a server switches segments before its shutdown checkpoint
        (``ShutdownXLOG`` in ``access/transam/xlog.c``).
        """
        start_bytes = self.kernel.stream("postgresql", "wal-start").uniform_at(0) * _SEGMENT_BYTES
        used_bytes = (start_bytes + self.position() * self.bytes_per_write) % _SEGMENT_BYTES
        skipped = (_SEGMENT_BYTES - used_bytes + _CHECKPOINT_END_BYTES) / self.bytes_per_write
        self.head = self.head._replace(padding=self.head.padding + skipped)

    def needs_rewind(self, primary: PostgresqlServer) -> bool:
        """Return whether ``pg_rewind`` would find a divergence from ``primary``.

        If the timeline IDs are equal, it looks no further (``main`` in ``pg_rewind.c``), and
        neither does Patroni (``_check_timeline_and_lsn`` in its ``postgresql/rewind.py``).
        """
        return self.timeline != primary.timeline and self.has_diverged_from(primary)

    def rewind(self, primary: PostgresqlServer) -> int:
        """Run ``pg_rewind``, which discards what ``primary`` lacks; return its duration in ns.

        It sets the control file's state to "in archive recovery" (``perform_rewind`` in
        ``pg_rewind.c``), so the server is a standby from then on.
        """
        self._copy_data_from(primary)
        return self.draw_duration_ns(self.spec.rewind_time)

    def copy(self, primary: PostgresqlServer) -> int:
        """Replace the server's data with a base backup; return the duration in ns."""
        self._copy_data_from(primary)
        return self.draw_duration_ns(self.spec.copy_time)

    def rebuild(self, primary: PostgresqlServer) -> None:
        """Rebuild the server manually: stop it, copy ``primary``, and start it as a standby."""
        self.process.exit()
        self.in_recovery, self.primary, self.writes_stopped = True, primary, False
        self._copy_data_from(primary)
        self._schedule(self.spec.copy_time, self.process.start)

    def _copy_data_from(self, primary: PostgresqlServer) -> None:
        if self.process.disk_full:
            return
        old_head = self.current_head()
        self.head, self.head_since_ns = primary.current_head(), self.kernel.now
        self.clean, self.in_recovery, self.own_timeline = False, True, primary.timeline
        self.receiver.diverged_from = None
        self._discard(old_head)

    def _discard(self, old_head: Head) -> None:
        """Count and trace the writes in ``old_head`` that no longer exist on any server."""
        servers = (self, *(sender.standby for sender in self.senders))
        if lost := self.count_losses(old_head, [server.recoverable_head() for server in servers]):
            self.record("writes-lost", count=round(lost))

    # The data ----------------------------------------------------------------------------------
    # Physical replication keeps the WAL identical byte for byte. A server can therefore diverge
    # even without clients, through records that it writes on its own.

    def position(self) -> float:
        """Return the server's WAL position, in writes; for a standby, the received position."""
        head = self.current_head()
        return head.offset + head.padding

    def recoverable_head(self) -> Head:
        """Return the position of its data, including WAL that is buffered in its socket."""
        return self.socket.head

    def has_diverged_from(self, primary: PostgresqlServer) -> bool:
        """Return whether the server has WAL that ``primary`` lacks, and so cannot follow it.

        A shutdown checkpoint is enough: "new timeline 2 forked off current database system timeline
        1 before current recovery point" (``rescanLatestTimeLine`` in
        ``access/transam/xlogrecovery.c``).
        """
        return self.branches.has_extra_records(self.current_head(), primary.current_head())

    def add_checkpoint(self) -> None:
        """Write a checkpoint record (``CreateCheckPoint`` in ``access/transam/xlog.c``)."""
        self.snapshot_position()
        self.head = self.head._replace(checkpoints=self.head.checkpoints + 1)

    def count_losses(self, old_head: Head, survivors: list[Head]) -> float:
        """Count the writes in ``old_head`` that no survivor has; less than 0.5 counts as none."""
        is_loss = self.branches.count_missing_writes(old_head, survivors) >= 0.5
        return self.branches.discard(old_head, survivors) if is_loss else 0.0

    def discard_unflushed(self) -> None:
        """Discard the last writes, which were acknowledged before they were flushed."""
        uniform = self.kernel.stream(self.path, "unflushed").uniform()
        unflushed = self.write_rate_per_s * _LONGEST_UNFLUSHED_S * uniform
        self.head = self.head._replace(offset=max(0.0, self.head.offset - unflushed))
        self.branches.lost += unflushed

    def lag_ns(self, master: ReplicatedData) -> int:
        """Return the replication lag of this server, in ns.

        It is 0 if the commit waits for this standby, and at the end of a clean shutdown.
        """
        assert isinstance(master, PostgresqlServer)
        if master.checkpointed or master.waits_for(self):
            return 0
        return super().lag_ns(master) + self.behind_ns

    def waits_for(self, standby: PostgresqlServer) -> bool:
        """Return whether commits wait for this standby, or for any standby."""
        names = self.synchronous_standby_names
        waits = bool(names) and self.spec.synchronous_commit not in ("local", "off")
        return waits and ("*" in names or standby.address in names)

    def start_receiving(self) -> None:
        """Start tracking the primary's WAL position, minus the writes in flight."""
        assert self.primary is not None
        self.head, self.head_since_ns = self.primary.current_head(), self.kernel.now
        self.follows = True

    def stop_receiving(self) -> None:
        """Freeze the WAL position at the last received write."""
        if self.follows and self.primary is not None:
            self.own_timeline = self.primary.timeline
            start_offset, lag = self.head.offset, self.spec.write_lag
            # The median lag applied while streaming; the final lag is sampled.
            self.behind_ns = lag.sample_ns(self.kernel.stream(self.path, "write-lag"))
            self.snapshot_position()
            self.head = self.head._replace(offset=max(start_offset, self.head.offset))
            self.behind_ns = from_seconds(lag.median_s)
        else:
            self.snapshot_position()
        self.follows = False

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Read the control file, run crash recovery if needed, and open the port."""
        self.phase, self.checkpointed, self.is_promotion_pending = "starting", False, False
        duration = self.spec.start_time if self.clean else self.spec.crash_recovery
        self._schedule(duration, self._open)

    def skip_startup(self) -> None:
        """Skip the rest of the startup, because a run starts in the steady state."""
        self.change.clear()
        self._open()

    def _open(self) -> None:
        if self.process.disk_full and not self.in_recovery:
            self._crash_on_full_disk()
            return
        if not (self.clean or self.in_recovery):
            self.add_checkpoint()
        self.phase, self.clean = "open", False
        self.record("ready-for-connections")
        self.receiver.reconnect()
        self.notify_role_listeners()
        if self.is_promotion_pending:
            self.promote()

    def on_resume(self, paused_ns: int) -> None:
        """Read the WAL that has arrived meanwhile."""
        self.socket.drain()

    def on_stop(self) -> None:
        """Handle the death of the process: flushed WAL survives, and the socket buffer is lost."""
        self.change.clear()
        self.stop_receiving()
        flushed = self.head
        self.socket.drain()
        received, self.head = self.head, flushed
        self._discard(received)
        if self.receiver.primary_incarnation:
            # After a backend's crash the server starts again at once, so no watch sees it stop.
            self.receiver.reconnect()
        self.phase, self.clean = "down", self.checkpointed
        if not self.clean and self.spec.synchronous_commit == "off":
            self.discard_unflushed()

    def notify_role_listeners(self) -> None:
        """Record the server's role in the trace, and notify the role listeners."""
        role = "standby" if self.in_recovery else "primary"
        self.record("role", role=role, timeline=self.timeline)
        super().notify_role_listeners()

    def _schedule(self, duration: Distribution, call: Callable[[], object]) -> None:
        """Schedule the next phase change, replacing any pending one."""
        self.change.set(self.kernel.now + self.draw_duration_ns(duration), call)
