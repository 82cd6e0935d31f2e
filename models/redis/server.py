"""The Redis server: its role, whether it accepts writes, and its data set.

Writes are modelled as a rate, and positions in the data set are its integral. Source:
``src/server.c`` and ``src/replication.c`` of Redis 7.0.15, with 2.8.19 and 3.0.0 as options. Model
card: ``docs/models/redis.md``.
"""

from collections.abc import Callable
from typing import ClassVar, Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.branches import EMPTY, Head
from sengu.models.base.stores.receive_buffer import ReceiveBuffer
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.models.base.stores.replication_faults import ReplicationFaults
from sengu.models.redis.append_only_file import AppendOnlyFile
from sengu.models.redis.history import NO_BACKLOG, History
from sengu.models.redis.resync import Snapshots, bytes_since
from sengu.models.redis.spec import RedisSpec
from sengu.models.redis.versions import RESYNCS_AFTER_FAILOVER, WAITS_FOR_REPLICAS
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.network import Network
from sengu.sim.state import hidden, state
from sengu.sim.timer import Timer

Role = Literal["master", "slave"]

# The maximum age, in seconds, of unsynced data in the append-only file, by ``appendfsync``.
# According to redis.conf, everysec loses up to a second, and ``no`` leaves syncing to the operating
# system. Linux writes back after 30 s (vm.dirty_expire_centisecs, 3000).
_UNSYNCED_S: Final = {"always": 0.0, "everysec": 1.0, "no": 30.0}


class RedisServer(ReplicatedData):
    """A Redis server. ``role`` and ``master`` are the values that ROLE and INFO report.

    ``resets`` counts how often it has dropped its replicas. ``has_offset`` is whether it knows a
    replication offset for its data: as a master, from its dump, or from a resync.
    ``rolled_back_ns`` is when its data set, or one that it copied, was last emptied or rolled back
    to a dump that nothing refreshes; -1 if never.

    ``saved_role`` and ``saved_master`` are what its next start reads. CONFIG REWRITE updates them
    unless ``forgets_role`` is set. ``assigned_role`` is the role of its last REPLICAOF command.
    ``find_master``, if set, is the start script's query for the master, which overrides that role.
    """

    drops_clients: ClassVar[bool] = True
    """Whether a role change disconnects its clients (CLIENT KILL)."""
    spec: Final[RedisSpec]
    snapshots: Final[Snapshots]
    replication_faults: Final[ReplicationFaults]
    socket: Final[ReceiveBuffer]
    append_only_file: Final[AppendOnlyFile | None]
    history: History = hidden(History())
    role: Role = state("master")
    master: RedisServer | None = state(None)
    loading: bool = state(False)
    good_replicas: int = state(0)
    fenced: bool = state(False)
    stopping: bool = state(False)
    resets: int = state(0)
    forgets_role: bool = hidden(False)
    find_master: Callable[[str], RedisServer | None] | None = hidden(None)
    assigned_role: Role = hidden("master")
    saved_role: Role = hidden("master")
    saved_master: RedisServer | None = hidden(None)
    saved_head: Head = hidden(EMPTY)
    saved_id: bool = hidden(False)
    saved_at_ns: int = hidden(-1)
    rolled_back_ns: int = hidden(-1)
    in_sync_ns: int = hidden(0)
    backlog_from: float = hidden(0.0)
    hellos_per_s: float = hidden(0.0)
    group: tuple[RedisServer, ...] = hidden(())
    resumable: bool = hidden(True)
    has_offset: bool = hidden(True)
    load_timer: Final[Timer]
    stop_timer: Final[Timer]

    def __init__(
        self, process: Process, spec: RedisSpec, history: History, network: Network
    ) -> None:
        super().__init__(process, network)
        self.spec = spec
        self.history = history

        self.snapshots = Snapshots()
        self.replication_faults = ReplicationFaults(self)
        self.socket = ReceiveBuffer(self, spec.dataset.write_size)
        self.load_timer = Timer(self.kernel, f"{self.path}/load")
        self.stop_timer = Timer(self.kernel, f"{self.path}/stop")
        self.append_only_file = (
            AppendOnlyFile(process, spec.appendfsync) if spec.appendonly else None
        )
        process.program = self

    # Observable state ------------------------------------------------------------------------

    @property
    def accepts_writes(self) -> bool:
        """Whether the server executes and acknowledges writes.

        If it was promoted with a latent fault, such as configuration drift, it rejects writes until
        that is repaired.
        """
        return (
            self.process.running
            and self.role == "master"
            and not self.loading
            and not self.process.latent_noticed
            and not (self.fenced or self.stopping)
            and not self.lacks_replicas
        )

    @property
    def write_quorum(self) -> int:
        """The value of ``min-replicas-to-write``."""
        return self.spec.min_replicas_to_write

    @property
    def acknowledging_replicas(self) -> int:
        """The number of replicas with a recent ACK."""
        return self.good_replicas

    @property
    def has_stalled_disk(self) -> bool:
        """Whether the server hangs in a write to its append-only file."""
        return self.append_only_file is not None and self.append_only_file.blocked > 0

    @property
    def refusal(self) -> Refusal:
        """The reason why a running master acknowledges no writes, and the responsible option."""
        if self.lacks_replicas:
            return Refusal(
                "has too few replicas in sync", key="min-replicas", option="min_replicas_to_write"
            )
        return super().refusal

    @property
    def can_become_master(self) -> bool:
        """Whether the server is a replica that may be promoted."""
        return self.role == "slave" and self.spec.replica_priority > 0

    @property
    def display_state(self) -> str:
        """The server's role, or ``loading``."""
        return "loading" if self.loading else self.role

    @property
    def is_master(self) -> bool:
        """Whether ROLE reports master."""
        return self.role == "master"

    @property
    def read_only(self) -> bool:
        """Whether the server rejects writes with READONLY (``replica-read-only``, the default)."""
        return self.role == "slave"

    @property
    def is_loading(self) -> bool:
        """Whether the server rejects commands with LOADING."""
        return self.loading

    @property
    def listening(self) -> bool:
        """Whether the server's port is open, which it is even while loading."""
        return self.process.alive

    def answer(self, question: str) -> bool | None:
        """Answer a health check. While loading, INFO reports the role but PING fails."""
        is_ping = question == ""
        return super().answer(question) and not (is_ping and self.loading)

    def replication_source(self) -> RedisServer | None:
        """Return the server's master."""
        return self.master

    def fence(self, fenced: bool) -> None:
        """Block or unblock writes by setting ``min-replicas-to-write`` unreachably high."""
        self.fenced = fenced
        self.record("fenced" if fenced else "unfenced")

    # Commands --------------------------------------------------------------------------------

    def replicaof_no_one(self) -> None:
        """Handle SLAVEOF NO ONE, CONFIG REWRITE and CLIENT KILL, as Sentinel sends them."""
        if self.role != "slave":
            return

        self.stop_receiving()
        self.head = self.history.fork(self.head, keeps_offset=self.has_offset)
        self.role = "master"
        self.master = None
        self.has_offset = True

        self.replication_faults.on_promotion()
        self.process.reveal_latent_faults()
        self._on_role_changed()

    def replicaof(self, master: RedisServer) -> None:
        """Handle SLAVEOF, CONFIG REWRITE and CLIENT KILL, as Sentinel sends them."""
        if self.role == "slave" and self.master is master:
            return

        self.stop_receiving()
        self.role = "slave"
        self.master = master

        # Before 4.0 it drops its cached master (``replicationSetMaster`` in 3.2.13).
        if not RESYNCS_AFTER_FAILOVER.applies_to(self.spec.version):
            self.has_offset = False
        self._on_role_changed()

    def _save_role(self) -> None:
        self.assigned_role = self.role
        if not self.forgets_role:
            self.saved_role = self.role
            self.saved_master = self.master

    def _on_role_changed(self) -> None:
        self._save_role()
        if self.drops_clients:
            self.disconnections += 1
        self.resets += 1
        self.notify_role_listeners()

    def notify_role_listeners(self) -> None:
        """Trace the role, and notify its listeners."""
        self.record("role", role=self.role, master=self.master.address if self.master else "-")
        super().notify_role_listeners()

    def kill_clients(self) -> None:
        """Handle CLIENT KILL TYPE normal."""
        self.disconnections += 1

    # The data set ----------------------------------------------------------------------------

    def stop_receiving(self) -> None:
        """Stop following the master, keeping the data received so far."""
        if self.follows or self.is_master:
            self.in_sync_ns = self.kernel.now

        if self.follows:
            self.head = self.current_head()
            self.head_since_ns = self.kernel.now
            self.follows = False
        else:
            self.snapshot_position()

    def receive_in_flight(self) -> None:
        """Stop following a master that has gone silent, after receiving the writes in flight."""
        if not self.follows:
            return

        received = self.current_head()
        self.head = Head(received.branch, received.offset + self.in_flight_writes())
        self.head_since_ns = self.kernel.now
        self.in_sync_ns = self.kernel.now
        self.follows = False

    def start_receiving(self) -> None:
        """Follow the master's position from now on, minus the writes in flight."""
        assert self.master is not None
        self.head = self.master.current_head()
        self.head_since_ns = self.kernel.now
        self.rolled_back_ns = self.master.rolled_back_ns
        self.follows = True

    def discard(self, new_head: Head, rolled_back_ns: int) -> None:
        """Replace the data set with ``new_head``. Writes that no other server has are lost.

        The loss is total if all remaining data sets were rolled back later than this one.
        """
        previous_ns = self.rolled_back_ns
        self.rolled_back_ns = rolled_back_ns

        own_head = self.current_head()
        self.follows = False
        self.head = new_head
        self.head_since_ns = self.kernel.now

        others = [other.recoverable_head() for other in self.group if other is not self]
        lost = self.history.discard(own_head, [*others, new_head])
        if lost >= 0.5:
            self.record("writes-lost", count=round(lost))
            if all(server.rolled_back_ns > previous_ns for server in (self, *self.group)):
                self.history.total_losses += 1

    def recoverable_head(self) -> Head:
        """Return the position of the data in memory or, if the process is dead, on disk."""
        return self.socket.head if self.process.alive else self.saved_head

    def _detach_replicas(self, own_head: Head, *, graceful: bool) -> None:
        """Stop streaming to the replicas. Since 7.0, a graceful shutdown lets them catch up.

        Packets that are on their way arrive, so a far replica gets as much as a near one
        (``tests/fidelity/data/elections``). Heuristic: a write is on its way after the latency
        within the site.
        """
        sent_head = own_head
        if not (graceful and WAITS_FOR_REPLICAS.applies_to(self.spec.version)):
            site = self.network.site_of[self.process.host.name]
            unsent = self.count_recent_writes(self.network.delay_ns(site, site))
            sent_head = own_head._replace(offset=own_head.offset - unsent)

        for other in self.group:
            if other.socket.source is self:
                other.socket.switch_to(None)
            if other.follows and other.master is self:
                other.stop_receiving()
                other.head = sent_head

    def backlog_covers(self, own_head: Head, since_ns: int) -> bool:
        """Return whether this server's backlog still has everything after a replica's position."""
        writes = self.current_head().offset - own_head.offset
        elapsed_s = to_seconds(self.kernel.now - since_ns)
        size = self.spec.dataset.write_size
        behind_bytes = bytes_since(writes, size, elapsed_s, self.hellos_per_s)

        is_after_start = self.backlog_from <= own_head.offset
        fits_in_backlog = behind_bytes <= self.spec.repl_backlog_size
        return is_after_start and fits_in_backlog

    def store_resync_dump(self) -> None:
        """Record the dump of a full resync as the data on disk and the start of the backlog.

        The dump is kept even with ``save ""`` (``readSyncBulkPayload``; ``rdb-del-sync-files``
        defaults to no).
        """
        own_head = self.current_head()
        self.backlog_from = own_head.offset
        self.history.full_resyncs += 1
        self.keep_dump(own_head, self.kernel.now)

    def keep_dump(self, head: Head, dumped_ns: int) -> None:
        """Record a dump as the data of the next start, unless an append-only file overrides it.

        A master writes one for each resync from disk (``startBgsaveForReplication``).
        """
        if not self.spec.appendonly:
            self.saved_head = head
            self.saved_at_ns = dumped_ns

    def _dump_has_id(self, *, graceful: bool) -> bool:
        """Return whether the dump has a replication ID that allows a partial resync.

        The dump stores the ID and the offset, from which a replica can resume. A master's replicas
        are ahead of its dump, except after SIGTERM. Source: ``finishShutdown`` and
        ``loadDataFromDisk`` in ``server.c``; 2.8.19 and 3.0.0 store no ID.
        """
        if self.spec.appendonly or not RESYNCS_AFTER_FAILOVER.applies_to(self.spec.version):
            return False
        if self.spec.save_rules:
            return graceful or self.role == "slave"
        return self.saved_at_ns >= 0 and self.role == "slave"

    def _save(self, own_head: Head, *, graceful: bool) -> None:
        """Record the data on disk as the process ends. SIGTERM writes a dump first."""
        self.saved_id = self._dump_has_id(graceful=graceful)
        if self.spec.is_volatile:
            return

        rate_per_s = self._incoming_writes_per_s()
        age_s = 0.0 if graceful else self._age_on_disk_s(rate_per_s)
        written = own_head.offset - rate_per_s * age_s

        # A dump that was loaded or received remains until a newer one is written.
        if written >= self.history.count_shared_writes(self.saved_head, own_head):
            self.saved_head = Head(own_head.branch, written)
            written_ns = self.kernel.now - from_seconds(age_s)
            self.saved_at_ns = max(self.saved_at_ns, written_ns, 0)

    def _age_on_disk_s(self, rate_per_s: float) -> float:
        """Draw the age of the data on disk after a crash, in seconds."""
        if not self.spec.appendonly:
            return self._snapshot_interval_s(rate_per_s) * self._draw_uniform("rdb")

        # Unsynced writes are lost only with the host.
        if self.process.host.down:
            return _UNSYNCED_S[self.spec.appendfsync] * self._draw_uniform("aof")
        return 0.0

    def _snapshot_interval_s(self, rate_per_s: float) -> float:
        """Return the time between dumps.

        A ``save`` rule triggers once both its time and its number of changes are reached.
        """
        rate_per_s = max(rate_per_s, 1e-9)
        return min(max(seconds, changes / rate_per_s) for seconds, changes in self.spec.save_rules)

    def _incoming_writes_per_s(self) -> float:
        source = self if self.role == "master" else self.master
        return source.write_rate_per_s if source is not None else 0.0

    def _draw_uniform(self, purpose: str) -> float:
        return self.kernel.stream(self.path, purpose).uniform()

    # Lifecycle -------------------------------------------------------------------------------

    def on_start(self) -> None:
        """Start with the data on disk."""
        self._take_initial_role()
        self.resumable = self.saved_id
        self.fenced = False

        self.has_offset = self.saved_id or self.role == "master"
        self.head = self.saved_head
        self.head_since_ns = self.kernel.now
        self.in_sync_ns = self.saved_at_ns
        self.backlog_from = self.saved_head.offset

        if self.role == "master":
            # It gets a new replication ID. After a graceful shutdown, the dump has the old one.
            known_from = self.head.offset if self.saved_id else NO_BACKLOG
            self.head = self.history.fork(self.head, known_from, keeps_offset=self.saved_id)

        load_ns = self.spec.dataset.load_time if self.saved_head.offset > 0 else 0
        load_ns = round(load_ns * self.process.host.slow_factor)
        if load_ns:
            self.loading = True
            self.load_timer.set(self.kernel.now + load_ns, self._on_loaded)

        self.notify_role_listeners()

    def _take_initial_role(self) -> None:
        """Take the role that the start script finds, or else that of the configuration file."""
        master = self.find_master(self.process.host.name) if self.find_master else None
        if master is None:
            self.role = self.saved_role
            self.master = self.saved_master
            return

        self.role = "master" if master is self else "slave"
        self.master = None if master is self else master
        self._save_role()

    def _on_loaded(self) -> None:
        self.loading = False

    def on_resume(self, paused_ns: int) -> None:
        """Read the replication stream that has arrived meanwhile."""
        self.socket.drain()

    def terminate(self) -> None:
        """Handle SIGTERM. Since 7.0, a master pauses writes until all replicas have caught up.

        Replicas acknowledge once a second (``isReadyToShutdown`` in ``server.c``,
        ``replicationCron``).
        """
        replicas = [
            server.address for server in self.group if server.follows and server.master is self
        ]
        must_wait = bool(replicas) and WAITS_FOR_REPLICAS.applies_to(self.spec.version)
        if self.stopping or not must_wait:
            self.process.finished()
            return

        self.stopping = True
        stream = self.kernel.stream(self.path, "last-ack")
        last_s = max(stream.uniform() for _ in replicas)
        self.stop_timer.set(self.kernel.now + from_seconds(last_s), self.process.finished)

    def on_stop(self) -> None:
        """Discard the data in memory. Replicas keep what they have received."""
        # A process that is still enabled was killed; a deliberate stop disables it.
        graceful = self.stopping or not self.process.enabled
        self.stopping = False
        self.stop_timer.clear()

        self.stop_receiving()
        own_head = self.head
        self._detach_replicas(own_head, graceful=graceful)
        self._save(own_head, graceful=graceful)

        # Reset the rates only now, after the accepted writes have been counted.
        self.write_rate_per_s = 0.0
        self.rate_before_per_s = 0.0
        self.loading = False
        self.load_timer.clear()

        self.socket.drain()
        rolled_back_ns = self.kernel.now if self.spec.is_volatile else self.rolled_back_ns
        self.discard(self.saved_head, rolled_back_ns)
        self.resets += 1


# replicationCron runs at every tenth tick of 100 ms, and each tick is up to 1 ms late. Its first
# run is 6 ms after the start. In measurements (tests/fidelity/data/own, M8a and M8b), a diskless
# full resync began at the fifth or sixth run, 5.045 or 6.050 s after the start.
REPLICATION_CRON_NS: Final = from_seconds(1.007)
FIRST_CRON_NS: Final = from_seconds(6e-3)
# An estimate. PSYNC takes a few milliseconds, which Sentinel's one-second INFO cannot resolve.
SYNC_HANDSHAKE_NS: Final = from_seconds(2e-3)
