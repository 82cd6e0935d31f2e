"""A PostgreSQL server: primary or standby, what it accepts, and how it starts, stops and changes.

Model card: ``docs/models/postgresql.md``. Source: PostgreSQL 15. It does nothing on its own that
changes a role: somebody starts, promotes and points it, by hand or by a program such as Patroni.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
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

# ``wal_segment_size`` by default, and the position in a new segment after a shutdown checkpoint
# (0/50000A0 in tests/fidelity/data/chains).
_SEGMENT_BYTES: Final = 16 * 2**20
_CHECKPOINT_END_BYTES: Final = 0xA0


class PostgresqlServer(ReplicatedData):
    """One server. ``branches`` are the timelines of all that share them.

    ``in_recovery``: it is a standby, or will be one at the next start. ``primary``: the server that
    its ``primary_conninfo`` names. ``clean``: its last shutdown was an orderly one.
    ``writes_stopped``: somebody has set ``default_transaction_read_only``, before a switchover.
    ``own_timeline`` is its timeline while it receives nothing. ``synchronous_standby_names`` has
    the addresses of standbys, or ``("*",)`` for any. A commit waits for ``synchronous_number`` of
    them. ``to_promote``: it has been told to end its recovery while it starts. ``behind_ns``: its
    lag behind the primary, besides the way through the network.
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
    orderly: bool = state(False)
    writes_stopped: bool = state(False)
    own_timeline: int = state(1)
    synchronous_standby_names: tuple[str, ...] = state(())
    synchronous_number: int = state(0)
    senders: tuple[WalSender, ...] = state(())
    to_promote: bool = hidden(False)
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
        Watch(kernel, f"{self.path}/shut-down", lambda: self._may_end, self._end, initial=False)
        Watch(
            kernel,
            f"{self.path}/disk-full",
            lambda: self.phase == "open" and self.process.disk_full > 0,
            self._stop_writing,
            initial=False,
        )

    # What others see ---------------------------------------------------------------------------

    @property
    def ready(self) -> bool:
        """Whether it accepts connections (``pg_isready``); also while it hangs."""
        return self.phase == "open"

    @property
    def listening(self) -> bool:
        """Whether clients can connect; not while it starts or shuts down (error 57P03)."""
        return self.ready

    @property
    def is_master(self) -> bool:
        """Whether it is no standby."""
        return not self.in_recovery

    @property
    def read_only(self) -> bool:
        """Whether it answers a write with error 25006: a standby executes none."""
        return self.in_recovery or self.writes_stopped

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is acknowledged.

        A standby refuses writes (error 25006). A primary whose synchronous standby is silent lets
        them wait.
        """
        return (
            self.process.running
            and self.phase == "open"
            and not self.read_only
            and not self.process.latent_noticed
            and self._confirmed
        )

    @property
    def refusal(self) -> tuple[str, str]:
        """Why a primary that runs acknowledges no write, and the option that has it so, if any."""
        if not self._confirmed:
            return "waits for a synchronous standby", "synchronous_mode_strict"
        return super().refusal

    @property
    def may_lead(self) -> bool:
        """Yes, also an old primary."""
        return True

    @property
    def shown_as(self) -> str:
        """Its phase, and when that is over its role."""
        if self.phase != "open":
            return self.phase
        return "standby" if self.in_recovery else "primary"

    @property
    def timeline(self) -> int:
        """The number of promotions that its data have seen, plus one."""
        source: PostgresqlServer = self
        passed: list[PostgresqlServer] = []
        while source.primary is not None and source.receiver.flows and source not in passed:
            passed.append(source)
            source = source.primary
        return source.own_timeline

    @computed
    def _confirmed(self) -> bool:
        """Whether the standbys for which a commit waits receive it."""
        names = self.synchronous_standby_names
        if not names or self.spec.synchronous_commit in ("local", "off"):
            return True
        receiving = {sender.standby.address for sender in self.senders if sender.flows}
        counted = receiving if "*" in names else receiving & set(names)
        return len(counted) >= self.synchronous_number

    @property
    def streams(self) -> bool:
        """Whether it receives what its primary writes (``pg_stat_wal_receiver``)."""
        return self.receiver.flows

    @computed
    def streaming(self) -> tuple[PostgresqlServer, ...]:
        """The standbys that it takes for connected (``pg_stat_replication``), also silent ones."""
        return tuple(sender.standby for sender in self.senders if sender.connected)

    @property
    def bytes_per_write(self) -> float:
        """How much one write adds to its log."""
        return float(self.spec.wal_per_write)

    def copied(self) -> PostgresqlServer | None:
        """Return the server from which its changes come."""
        return self.primary

    # Commands ----------------------------------------------------------------------------------

    def start(self, *, standby: bool, primary: PostgresqlServer | None) -> None:
        """Start it as a standby of ``primary``, or as a primary."""
        if not self.process.alive:
            self.in_recovery, self.primary = standby, primary if standby else None
            if standby:
                self.writes_stopped = False
            self.process.start()

    def stop(self, mode: StopMode) -> None:
        """Begin to shut it down: its clients are dropped now, its process dies when that is done.

        A fast shutdown waits until each standby has everything. For a silent one that lasts until
        ``wal_sender_timeout`` (``WalSndDone`` in ``walsender.c``).
        """
        if self.phase == "down" or (self.phase == "stopping" and mode == "fast"):
            return
        self.phase, self.process.shutting_down = "stopping", True
        self.disconnections += 1
        self.record("shutdown", mode=mode)
        if mode == "immediate":
            self._later(_IMMEDIATE_SHUTDOWN, self.process.exit)
        else:
            self._later(self.spec.shutdown_time, self._write_checkpoint)

    def terminate(self) -> None:
        """Shut it down in order, as by ``systemctl stop``."""
        self.stop("fast")

    def _write_checkpoint(self) -> None:
        """Write the last record, send it to the standbys, and wait for their replies."""
        if not self.in_recovery:
            self.add_checkpoint()
        for sender in self.senders:
            if sender.connected:
                sender.standby.receiver.stream.changes.send()
        self.orderly = True

    @property
    def _may_end(self) -> bool:
        """Whether a fast shutdown is over."""
        waits = any(sender.connected and not sender.flows for sender in self.senders)
        return self.phase == "stopping" and self.orderly and self.process.running and not waits

    def _end(self, may_end: bool) -> None:
        if may_end and self.process.enabled:
            self.process.exit()
        elif may_end:
            self.process.finished()

    def _stop_writing(self, lacks_space: bool) -> None:
        """A primary ends. A standby serves readers, and receives nothing."""
        if lacks_space and self.in_recovery:
            self.receiver.connect_anew()
        elif lacks_space:
            self._run_out()

    def _run_out(self) -> None:
        """End, as it cannot begin a file of its log: "could not write to file pg_wal/xlogtemp"."""
        self.record("no-space-left")
        self.process.kill()

    def promote(self) -> None:
        """End its recovery: from then on it is a primary, on a new timeline.

        A server that starts does so as soon as it is consistent (``process_pm_pmsignal`` in
        ``postmaster.c``).
        """
        self.to_promote = self.phase == "starting"
        if self.in_recovery and self.phase == "open":
            self._later(self.spec.promotion_time, self._promoted)

    def _promoted(self) -> None:
        if self.process.disk_full:
            self._run_out()
            return
        self.stop_receiving()
        self.head = self.branches.fork(self.head)
        self.in_recovery, self.primary = False, None
        self.own_timeline += 1
        self.process.reveal_latent_faults()
        self.announce_role()

    def follow(self, primary: PostgresqlServer | None) -> None:
        """Have a running standby follow another server, or nobody (``primary_conninfo``)."""
        if self.phase == "open" and self.in_recovery and primary is not self.primary:
            self.stop_receiving()
            self.primary = primary
            self.receiver.connect_anew()
            self.announce_role()

    def set_synchronous_standby_names(
        self, names: tuple[str, ...], number: int | None = None
    ) -> None:
        """Write and reload the option; a commit waits for all of them, or any ``number``."""
        self.synchronous_standby_names = names
        self.synchronous_number = len(names) if number is None else number

    # While it is stopped -----------------------------------------------------------------------

    def recover(self) -> int:
        """Do crash recovery in single-user mode; return how long it takes, ns."""
        if self.clean:
            return 0
        if not self.process.disk_full:
            self.clean = True
            if not self.in_recovery:
                self._switch_segment()
                self.add_checkpoint()
        return self.takes_ns(self.spec.crash_recovery)

    def _switch_segment(self) -> None:
        """Skip to the next WAL segment, which puts its position up to 16 MB ahead.

        Patroni recovers with ``archive_mode=on`` (``ensure_clean_shutdown`` in its
        ``postgresql/rewind.py``). Such a server switches segments before its shutdown checkpoint
        (``ShutdownXLOG`` in ``access/transam/xlog.c``).
        """
        start_bytes = self.kernel.stream("postgresql", "wal-start").uniform_at(0) * _SEGMENT_BYTES
        used_bytes = (start_bytes + self.position() * self.bytes_per_write) % _SEGMENT_BYTES
        skipped = (_SEGMENT_BYTES - used_bytes + _CHECKPOINT_END_BYTES) / self.bytes_per_write
        self.head = self.head._replace(padding=self.head.padding + skipped)

    def rewind(self, primary: PostgresqlServer) -> int:
        """Run ``pg_rewind``: drop what this server lacks; return how long it takes, ns."""
        self._take_data_of(primary)
        return self.takes_ns(self.spec.rewind_time)

    def copy(self, primary: PostgresqlServer) -> int:
        """Replace its data by a base backup; return how long it takes, ns."""
        self._take_data_of(primary)
        return self.takes_ns(self.spec.copy_time)

    def rebuild(self, primary: PostgresqlServer) -> None:
        """By hand: stop it, copy the data of ``primary``, and start it as its standby."""
        self.process.exit()
        self.in_recovery, self.primary, self.writes_stopped = True, primary, False
        self._take_data_of(primary)
        self._later(self.spec.copy_time, self.process.start)

    def _take_data_of(self, primary: PostgresqlServer) -> None:
        if self.process.disk_full:
            return
        held = self.head_now()
        self.head, self.head_since_ns = primary.head_now(), self.kernel.now
        self.clean, self.own_timeline = False, primary.timeline
        self.receiver.refused_by = None
        self._discard(held)

    def _discard(self, held: Head) -> None:
        """Count and trace the writes in ``held`` that no server has any more."""
        servers = (self, *(sender.standby for sender in self.senders))
        if lost := self.lose(held, [server.holding() for server in servers]):
            self.record("writes-lost", count=round(lost))

    # The data ----------------------------------------------------------------------------------
    # Servers that copy each other have logs that are equal to the last byte. So a server also lacks
    # what another one has written on its own, without any client.

    def position(self) -> float:
        """Return the end of its log, in writes; for a standby, of what it has received."""
        head = self.head_now()
        return head.offset + head.padding

    def holding(self) -> Head:
        """Return its data, with what waits in its socket."""
        return self.socket.head

    def diverged(self, primary: PostgresqlServer) -> bool:
        """Whether its log has something that this server lacks, so that it cannot follow it.

        One checkpoint is enough, as a shutdown writes it: "new timeline 2 forked off current
        database system timeline 1 before current recovery point" (``rescanLatestTimeLine`` in
        ``access/transam/xlogrecovery.c``).
        """
        return self.branches.goes_beyond(self.head_now(), primary.head_now())

    def add_checkpoint(self) -> None:
        """Write a record of its own (``CreateCheckPoint`` in ``access/transam/xlog.c``)."""
        self.freeze_own()
        self.head = self.head._replace(checkpoints=self.head.checkpoints + 1)

    def lose(self, held: Head, kept: list[Head]) -> float:
        """Count the writes that it held and nobody keeps; less than half a one is none."""
        is_one = self.branches.missing(held, kept) >= 0.5
        return self.branches.discard(held, kept) if is_one else 0.0

    def lose_unflushed(self) -> None:
        """Lose the last writes, which were acknowledged before they were on the disk."""
        uniform = self.kernel.stream(self.path, "unflushed").uniform()
        unflushed = self.write_rate_per_s * _LONGEST_UNFLUSHED_S * uniform
        self.head = self.head._replace(offset=max(0.0, self.head.offset - unflushed))
        self.branches.lost += unflushed

    def lag_ns(self, master: ReplicatedData) -> int:
        """Return after how long a write is here.

        At once if its client hears of it only then, and at the end of an orderly shutdown.
        """
        assert isinstance(master, PostgresqlServer)
        if master.orderly or master.waits_for(self):
            return 0
        return super().lag_ns(master) + self.behind_ns

    def waits_for(self, standby: PostgresqlServer) -> bool:
        """Whether a commit waits for this standby, or for another one that is as far."""
        names = self.synchronous_standby_names
        waits = bool(names) and self.spec.synchronous_commit not in ("local", "off")
        return waits and ("*" in names or standby.address in names)

    def start_receiving(self) -> None:
        """Hold whatever the primary holds, less what is in flight, from now on."""
        assert self.primary is not None
        self.head, self.head_since_ns = self.primary.head_now(), self.kernel.now
        self.follows = True

    def stop_receiving(self) -> None:
        """Hold what has been received up to now."""
        if self.follows and self.primary is not None:
            self.own_timeline = self.primary.timeline
            began_with, lag = self.head.offset, self.spec.write_lag
            # Until now the median told how far it is. What it lacks in the end is drawn.
            self.behind_ns = lag.sample_ns(self.kernel.stream(self.path, "write-lag"))
            self.freeze_own()
            self.head = self.head._replace(offset=max(began_with, self.head.offset))
            self.behind_ns = from_seconds(lag.median_s)
        else:
            self.freeze_own()
        self.follows = False

    # The life of the process -------------------------------------------------------------------

    def started(self) -> None:
        """Read the control file, recover if need be, and open the port."""
        self.phase, self.orderly, self.to_promote = "starting", False, False
        law = self.spec.start_time if self.clean else self.spec.crash_recovery
        self._later(law, self._open)

    def open_at_once(self) -> None:
        """Skip the rest of its start, because the run begins in the steady state."""
        self.change.clear()
        self._open()

    def _open(self) -> None:
        if self.process.disk_full and not self.in_recovery:
            self._run_out()
            return
        if not (self.clean or self.in_recovery):
            self.add_checkpoint()
        self.phase, self.clean = "open", False
        self.record("ready-for-connections")
        self.receiver.connect_anew()
        self.announce_role()
        if self.to_promote:
            self.promote()

    def resumed(self, paused_ns: int) -> None:
        """Read the WAL that has arrived meanwhile."""
        self.socket.drain()

    def stopped(self) -> None:
        """Die. What was flushed is on the disk; what waits in its socket is gone."""
        self.change.clear()
        self.stop_receiving()
        flushed = self.head
        self.socket.drain()
        received, self.head = self.head, flushed
        self._discard(received)
        self.phase, self.clean = "down", self.orderly
        if not self.clean and self.spec.synchronous_commit == "off":
            self.lose_unflushed()

    def announce_role(self) -> None:
        """Trace it, and tell those who follow it."""
        role = "standby" if self.in_recovery else "primary"
        self.record("role", role=role, timeline=self.timeline)
        super().announce_role()

    def _later(self, law: Distribution, call: Callable[[], object]) -> None:
        """Do the next change of its phase after a time; it replaces one that is under way."""
        self.change.set(self.kernel.now + self.takes_ns(law), call)
