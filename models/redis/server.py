"""The Redis server: its role, whether it accepts writes, and the data set that it holds.

Model card: ``docs/models/redis.md``. Source: ``src/server.c`` and ``src/replication.c`` of Redis
7.0.15, with 2.8.19 and 3.0.0 as an option. Writes are not simulated one at a time: clients write at
a rate, and positions in the data set are integrals of the accepted rate.
"""

from __future__ import annotations

from typing import ClassVar, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.branches import EMPTY, Head
from sengu.models.base.stores.receive_buffer import ReceiveBuffer
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.models.redis.history import NOTHING, History
from sengu.models.redis.resync import Snapshots, bytes_since
from sengu.models.redis.spec import RedisSpec
from sengu.models.redis.versions import RESYNCS_AFTER_FAILOVER, WAITS_FOR_REPLICAS
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.network import Network
from sengu.sim.state import hidden, state
from sengu.sim.timer import Timer

Role = Literal["master", "slave"]

# How old the unsynced end of the append-only file can be when a host dies, s, by ``appendfsync``.
# redis.conf: everysec loses up to the last second; with no, the system writes when it wants. Linux
# does 30 s after a change (vm.dirty_expire_centisecs, 3000).
_UNSYNCED_S: Final = {"always": 0.0, "everysec": 1.0, "no": 30.0}


class RedisServer(ReplicatedData):
    """One server. ``role`` and ``master`` are what ROLE and INFO report.

    ``resets`` counts the moments at which it drops its replicas. ``has_offset``: it knows a
    replication offset for its data, as a master, from its dump or from a resync.
    """

    drops_clients: ClassVar[bool] = True
    """Whether a change of its role breaks the connections of its clients (CLIENT KILL)."""
    spec: Final[RedisSpec]
    snapshots: Final[Snapshots]
    socket: Final[ReceiveBuffer]
    history: History = hidden(History())
    role: Role = state("master")
    master: RedisServer | None = state(None)
    loading: bool = state(False)
    good_replicas: int = state(0)
    fenced: bool = state(False)
    stopping: bool = state(False)
    resets: int = state(0)
    saved_role: Role = hidden("master")
    saved_master: RedisServer | None = hidden(None)
    saved_head: Head = hidden(EMPTY)
    saved_id: bool = hidden(False)
    saved_at_ns: int = hidden(-1)
    in_step_ns: int = hidden(0)
    backlog_from: float = hidden(0.0)
    hellos_per_s: float = hidden(0.0)
    group: tuple[RedisServer, ...] = hidden(())
    resumable: bool = hidden(True)
    has_offset: bool = hidden(True)
    load_ends: Final[Timer]
    stops: Final[Timer]

    def __init__(
        self, process: Process, spec: RedisSpec, history: History, network: Network
    ) -> None:
        super().__init__(process, network)
        self.spec = spec
        self.history = history
        self.snapshots = Snapshots()
        self.socket = ReceiveBuffer(self, spec.dataset.write_size)
        self.load_ends = Timer(self.kernel, f"{self.path}/load")
        self.stops = Timer(self.kernel, f"{self.path}/stop")
        process.program = self

    # What others see -------------------------------------------------------------------------

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is executed and acknowledged.

        After a promotion with a latent fault, such as a drifted configuration, it accepts none
        until that has been repaired.
        """
        return (
            self.process.running
            and self.role == "master"
            and not self.loading
            and not self.process.latent_noticed
            and not (self.fenced or self.stopping)
            and self.good_replicas >= self.spec.min_replicas_to_write
        )

    @property
    def refusal(self) -> tuple[str, str]:
        """Why a master that runs acknowledges no write, and the option that has it so, if any."""
        if self.good_replicas < self.spec.min_replicas_to_write:
            return "has too few replicas in step", "min_replicas_to_write"
        return super().refusal

    @property
    def may_lead(self) -> bool:
        """Whether it is a replica that may be promoted."""
        return self.role == "slave" and self.spec.replica_priority > 0

    @property
    def display_state(self) -> str:
        """Its role, or that it loads."""
        return "loading" if self.loading else self.role

    @property
    def is_master(self) -> bool:
        """Whether ROLE says master."""
        return self.role == "master"

    @property
    def read_only(self) -> bool:
        """Whether it answers a write with READONLY (``replica-read-only``, the default)."""
        return self.role == "slave"

    @property
    def listening(self) -> bool:
        """Whether its port is open; also while it loads."""
        return self.process.alive

    def answer(self, question: str) -> bool | None:
        """INFO reports the role at any time; a PING fails while it loads."""
        return super().answer(question) and (question != "" or not self.loading)

    def replication_source(self) -> RedisServer | None:
        """Return its master."""
        return self.master

    def fence(self, fenced: bool) -> None:
        """Refuse writes by hand, with ``CONFIG SET min-replicas-to-write`` above what there is."""
        self.fenced = fenced
        self.record("fenced" if fenced else "unfenced")

    # Commands --------------------------------------------------------------------------------

    def replicaof_no_one(self) -> None:
        """SLAVEOF NO ONE with CONFIG REWRITE and CLIENT KILL, as Sentinel sends it."""
        if self.role == "slave":
            self.freeze()
            self.head = self.history.fork(self.head, keeps_offset=self.has_offset)
            self.role, self.master, self.has_offset = "master", None, True
            self.process.reveal_latent_faults()
            self._changed_role()

    def replicaof(self, master: RedisServer) -> None:
        """SLAVEOF with CONFIG REWRITE and CLIENT KILL, as Sentinel sends it."""
        if self.role == "slave" and self.master is master:
            return
        self.freeze()
        self.role, self.master = "slave", master
        # Before 4.0 it drops its cached master (``replicationSetMaster`` in 3.2.13).
        self.has_offset &= RESYNCS_AFTER_FAILOVER.holds(self.spec.version)
        self._changed_role()

    def _changed_role(self) -> None:
        self.saved_role, self.saved_master = self.role, self.master
        self.disconnections += self.drops_clients
        self.resets += 1
        self.announce_role()

    def announce_role(self) -> None:
        """Trace the role, and notify its listeners."""
        self.record("role", role=self.role, master=self.master.address if self.master else "-")
        super().announce_role()

    def kill_clients(self) -> None:
        """CLIENT KILL TYPE normal."""
        self.disconnections += 1

    # The data set ----------------------------------------------------------------------------

    def freeze(self) -> None:
        """Stop following the master: hold what has been received up to now."""
        if self.follows or self.is_master:
            self.in_step_ns = self.kernel.now
        if self.follows:
            self.head, self.head_since_ns = self.head_now(), self.kernel.now
            self.follows = False
        else:
            self.snapshot_position()

    def receive_the_rest(self) -> None:
        """Stop following a master that falls silent: what it has sent still arrives."""
        if self.follows:
            received = self.head_now()
            self.head = Head(received.branch, received.offset + self.in_flight())
            self.head_since_ns = self.in_step_ns = self.kernel.now
            self.follows = False

    def follow(self) -> None:
        """Hold whatever the master holds (less what is in flight) from now on."""
        assert self.master is not None
        self.head, self.head_since_ns = self.master.head_now(), self.kernel.now
        self.follows = True

    def discard(self, kept: Head) -> None:
        """Replace the data set by ``kept``; what nobody else holds is lost."""
        held = self.head_now()
        self.follows = False
        self.head, self.head_since_ns = kept, self.kernel.now
        others = [other.recoverable_head() for other in self.group if other is not self]
        lost = self.history.discard(held, [*others, kept])
        if lost >= 0.5:
            self.record("writes-lost", count=round(lost))

    def recoverable_head(self) -> Head:
        """Return what this server could still contribute: the data in memory, or else on disk."""
        return self.socket.head if self.process.alive else self.saved_head

    def _leave_replicas(self, held: Head, *, orderly: bool) -> None:
        """Send no more to replicas; since 7.0 an orderly stop waits for them."""
        for other in self.group:
            if other.socket.source is self:
                other.socket.switch_to(None)
            if other.follows and other.master is self:
                other.freeze()
                if orderly and WAITS_FOR_REPLICAS.holds(self.spec.version):
                    other.head = held

    def goes_back_to(self, held: Head, in_step_ns: int) -> bool:
        """Whether its backlog still has all that came after ``held``."""
        writes = self.head_now().offset - held.offset
        elapsed_s = to_seconds(self.kernel.now - in_step_ns)
        size = self.spec.dataset.write_size
        behind_bytes = bytes_since(writes, size, elapsed_s, self.hellos_per_s)
        return self.backlog_from <= held.offset and behind_bytes <= self.spec.repl_backlog_size

    def keep_what_was_sent(self) -> None:
        """After a full resync its dump stays on the disk, and the backlog begins there.

        That holds with ``save ""`` too (``readSyncBulkPayload``; ``rdb-del-sync-files`` is no by
        default).
        """
        held = self.head_now()
        self.backlog_from = held.offset
        if not self.spec.appendonly:
            self.saved_head, self.saved_at_ns = held, self.kernel.now

    def _dump_has_id(self, *, orderly: bool) -> bool:
        """Whether the next start finds a replication id on the disk: then it can resync partially.

        The id is in the dump, with the offset. A replica can go on from there. A master's replicas
        hold more than its dump, except after SIGTERM. Source: ``finishShutdown`` and
        ``loadDataFromDisk`` in ``server.c``; 2.8.19 and 3.0.0 store no id.
        """
        if self.spec.appendonly or not RESYNCS_AFTER_FAILOVER.holds(self.spec.version):
            return False
        if self.spec.save_rules:
            return orderly or self.role == "slave"
        return self.saved_at_ns >= 0 and self.role == "slave"

    def _save(self, held: Head, *, orderly: bool) -> None:
        """Note what is on the disk when the process ends now; SIGTERM writes a dump first."""
        self.saved_id = self._dump_has_id(orderly=orderly)
        if not (self.spec.appendonly or self.spec.save_rules):
            return
        rate_per_s = self._arriving_per_s()
        age_s = 0.0 if orderly else self._age_on_disk_s(rate_per_s)
        written = held.offset - rate_per_s * age_s
        # A dump that was loaded or sent is there until a newer one is written.
        if written >= self.history.common(self.saved_head, held):
            self.saved_head = Head(held.branch, written)
            self.saved_at_ns = max(self.saved_at_ns, self.kernel.now - from_seconds(age_s), 0)

    def _age_on_disk_s(self, rate_per_s: float) -> float:
        """Return how old the data on the disk is after a sudden death, s."""
        if self.spec.appendonly:
            unsynced_s = _UNSYNCED_S[self.spec.appendfsync]
            return unsynced_s * self._uniform("aof") if self.process.host.down else 0.0
        return self._snapshot_interval_s(rate_per_s) * self._uniform("rdb")

    def _snapshot_interval_s(self, rate_per_s: float) -> float:
        """A rule fires when both its seconds have passed and its changes have come."""
        rate_per_s = max(rate_per_s, 1e-9)
        return min(max(seconds, changes / rate_per_s) for seconds, changes in self.spec.save_rules)

    def _arriving_per_s(self) -> float:
        source = self if self.role == "master" else self.master
        return source.write_rate_per_s if source is not None else 0.0

    def _uniform(self, purpose: str) -> float:
        return self.kernel.stream(self.path, purpose).uniform()

    # The life of the process -----------------------------------------------------------------

    def started(self) -> None:
        """Come up in the role of the configuration file, with what the disk holds."""
        self.role, self.master = self.saved_role, self.saved_master
        self.resumable, self.fenced = self.saved_id, False
        self.has_offset = self.saved_id or self.role == "master"
        self.head, self.head_since_ns = self.saved_head, self.kernel.now
        self.in_step_ns, self.backlog_from = self.saved_at_ns, self.saved_head.offset
        if self.role == "master":
            # A new replication id; after an orderly stop the dump tells the one before.
            known_from = self.head.offset if self.saved_id else NOTHING
            self.head = self.history.fork(self.head, known_from, keeps_offset=self.saved_id)
        load_ns = self.spec.dataset.load_time if self.saved_head.offset > 0 else 0
        load_ns = round(load_ns * self.process.host.slow_factor)
        if load_ns:
            self.loading = True
            self.load_ends.set(self.kernel.now + load_ns, self._loaded)
        self.announce_role()

    def _loaded(self) -> None:
        self.loading = False

    def resumed(self, paused_ns: int) -> None:
        """Read the replication stream that has arrived meanwhile."""
        self.socket.drain()

    def terminate(self) -> None:
        """SIGTERM: since 7.0 a master lets writes wait until each replica has confirmed the last.

        Replicas do that once a second (``isReadyToShutdown`` in ``server.c``, ``replicationCron``).
        """
        replicas = [one.address for one in self.group if one.follows and one.master is self]
        if self.stopping or not (replicas and WAITS_FOR_REPLICAS.holds(self.spec.version)):
            self.process.finished()
            return
        self.stopping = True
        stream = self.kernel.stream(self.path, "last-ack")
        last_s = max(stream.uniform() for _ in replicas)
        self.stops.set(self.kernel.now + from_seconds(last_s), self.process.finished)

    def stopped(self) -> None:
        """Die: replicas keep what they have received, the memory is gone."""
        # A process that may start again (enabled) was killed; one that was stopped on purpose may
        # not.
        orderly = self.stopping or not self.process.enabled
        self.stopping = False
        self.stops.clear()
        self.freeze()
        held = self.head
        self._leave_replicas(held, orderly=orderly)
        self._save(held, orderly=orderly)
        # Only now: the writes accepted so far had to be counted first.
        self.write_rate_per_s = self.rate_before_per_s = 0.0
        self.loading = False
        self.load_ends.clear()
        self.socket.drain()
        self.discard(self.saved_head)
        self.resets += 1


# replicationCron runs at every tenth tick of 100 ms, each up to a millisecond late; the first time
# 6 ms after a start. Measured (tests/fidelity/data/own, M8a and M8b): a full resync without a disk
# begins at the fifth or sixth time, 5.045 or 6.050 s after a start.
REPLICATION_CRON_NS: Final = from_seconds(1.007)
FIRST_CRON_NS: Final = from_seconds(6e-3)
# An estimate: PSYNC takes some milliseconds, which Sentinel's INFO every second cannot resolve.
SYNC_HANDSHAKE_NS: Final = from_seconds(2e-3)
