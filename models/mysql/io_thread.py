"""A replica's I/O thread: connecting to the master, receiving, and detecting a lost connection.

The thread notices at once if the master's process ends, but detects an unresponsive master only
after ``slave_net_timeout``. A replica only reads, so it sends nothing that a rebooted master could
answer with a reset. After the master loses power, the replica therefore considers itself connected
until ``slave_net_timeout``, which is an hour in 5.6.

A refused connection is retried every MASTER_CONNECT_RETRY. An attempt on a silent master stays
pending, and succeeds with the first SYN after the partition heals.

The model counts the silence from the start of the partition; in reality it counts from the last
heartbeat, up to half of ``slave_net_timeout`` earlier. The timers of a hung process keep running.
"""

from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.network.connection import call_outcome
from sengu.models.mysql.gtid import whole
from sengu.sim.alarm import Alarm
from sengu.sim.grid import Grid, Regular, Stepped
from sengu.sim.network import Route
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import compute_resume_time, retransmissions_ns
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.mysql.server import MySqlServer


def attempt_ns(syns_ns: tuple[int, ...], timeout_ns: int) -> int:
    """Return how long a connect to an unresponsive master takes, at most ``timeout_ns``.

    After the last SYN, Linux waits twice the previous gap. That makes 127 s in total, or 131 s with
    the linear retries of Linux 6.5 (``tcp_syn_retries`` and ``tcp_syn_linear_timeouts`` in
    ``ip-sysctl``).
    """
    last_gap_ns = syns_ns[-1] - syns_ns[-2] if len(syns_ns) > 1 else syns_ns[-1]
    return min(syns_ns[-1] + 2 * last_gap_ns, timeout_ns)


Running = Literal["No", "Connecting", "Yes"]
"""SHOW SLAVE STATUS, ``Slave_IO_Running``."""

PathState = Literal["open", "cut", "down"]
Attempt = Literal["idle", "answered", "refused", "silent"]

# A sender closes the connection once its last retransmission is lost.
_LAST_RETRANSMISSION_NS: Final = retransmissions_ns()[0][-1]


class IoThread(Entity):
    """The I/O thread of one replica.

    Attributes:
        running: its status in SHOW SLAVE STATUS.
        tcp_delivers: whether TCP delivers data. It is false from the start of a partition until the
            first retransmission after the partition has healed.
        dropped_by_master: whether the master has dropped this connection.
        is_denied: whether a fault has made its logins fail since START SLAVE.
        scheduled_outcome: the outcome of a connection attempt that the retry schedule assumes.
    """

    server: Final[MySqlServer]
    running: Running = state("No")
    incarnation: int = state(0)
    tcp_delivers: bool = state(True)
    net_timeout: Final[Alarm]
    retry_limit: Final[Alarm]
    retry: Final[Ticker]
    dropped_by_master: bool = hidden(False)
    is_denied: bool = hidden(False)
    cut_at_ns: int = hidden(0)
    scheduled_outcome: Attempt = hidden("idle")
    resume_timer: Final[Timer]

    def __init__(self, server: MySqlServer) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.address}/io-thread")
        self.server = server

        self.net_timeout = Alarm(kernel, f"{self.path}/slave-net-timeout")
        self.retry_limit = Alarm(kernel, f"{self.path}/master-retry-count")
        self.resume_timer = Timer(kernel, f"{self.path}/carry")
        grid = Regular(0, server.spec.master_connect_retry)
        self.retry = Ticker(kernel, f"{self.path}/retry", grid, self._may_connect, self._connect)

        up: PathState = "open"
        idle: Attempt = "idle"
        Watch(kernel, f"{self.path}/wire", lambda: self._path_state, self._on_path_change, up)
        Watch(
            kernel,
            f"{self.path}/outlook",
            lambda: self._attempt_outcome,
            self._on_attempt_change,
            idle,
        )
        Watch(kernel, f"{self.path}/flows", lambda: self.is_receiving, self._on_flow_change, False)
        Watch(
            kernel, f"{self.path}/silent", lambda: self._is_silent, self._on_silence_change, False
        )
        Watch(kernel, f"{self.path}/broken", lambda: self._is_broken, self._on_broken_change, False)
        Watch(
            kernel, f"{self.path}/tired", lambda: self.retry_limit.due, self._on_retry_limit, False
        )

    # Current state -----------------------------------------------------------------------------

    def _route(self, master: MySqlServer) -> Route:
        own_host = self.server.process.host.name
        master_host = master.process.host.name
        return self.server.network.route(own_host, master_host)

    @computed
    def _path_state(self) -> PathState:
        """The state of the network path between the two hosts."""
        master = self.server.master
        if master is None:
            return "open"

        hosts = (self.server.process.host, master.process.host)
        if any(host.down for host in hosts):
            return "down"

        is_open = self._route(master).open and all(host.running for host in hosts)
        return "open" if is_open else "cut"

    @property
    def _is_same_peer(self) -> bool:
        master = self.server.master
        return (
            master is not None
            and master.process.alive
            and master.process.incarnation == self.incarnation
        )

    @property
    def _executes(self) -> bool:
        """Whether the thread runs, and does not wait in a write to the relay log."""
        process = self.server.process
        return process.running and not process.host.blocks_writes

    @computed
    def is_receiving(self) -> bool:
        """Whether the thread is receiving the master's events."""
        master = self.server.master
        return (
            self.running == "Yes"
            and master is not None
            and self._is_same_peer
            and self._executes
            and master.process.running
            and self._path_state == "open"
            and self.tcp_delivers
            and not self._route(master).connection.stalled
        )

    @property
    def _is_silent(self) -> bool:
        return self.running == "Yes" and self._executes and not self.is_receiving

    @property
    def _is_broken(self) -> bool:
        """Whether the thread has detected the loss of its connection, by a close or a timeout."""
        if self.running != "Yes" or not self._executes:
            return False

        closed = self._path_state == "open" and self.tcp_delivers and not self._is_same_peer
        return closed or self.net_timeout.due

    @property
    def _attempt_outcome(self) -> Attempt:
        """The outcome of an attempt to connect now."""
        master = self.server.master
        if self.running != "Connecting" or master is None or not self._executes:
            return "idle"

        is_refused = master.refuses_logins or self.server.replication_faults.receiver > 0
        outcome = call_outcome(
            self.server.network,
            self.server.process.host.name,
            master.process,
            arrives=self._path_state == "open",
            listening=master.listening and not (is_refused or self._forms_ring(master)),
        )
        return "silent" if outcome == "hung" else outcome

    def _forms_ring(self, master: MySqlServer) -> bool:
        """Return whether the master replicates from this server, directly or indirectly."""
        seen = [self.server]
        upstream: MySqlServer | None = master
        while upstream is not None and upstream not in seen:
            seen.append(upstream)
            upstream = upstream.master
        return upstream is self.server

    # Connecting --------------------------------------------------------------------------------

    def start(self) -> None:
        """Handle START SLAVE: connect now, or keep retrying."""
        if self.running != "No" or self.server.master is None:
            return
        self._connect_or_retry()

    def stop(self) -> None:
        """Handle STOP SLAVE or the end of the process. The relay log is preserved."""
        self.is_denied = False
        self._disconnect("No")

    def on_fault_change(self) -> None:
        """Log in again when a fault begins or is repaired, even if the retries had run out."""
        is_broken = self.server.replication_faults.receiver > 0
        is_started = self.running != "No" or self.is_denied
        if is_started and is_broken != self.is_denied:
            self._disconnect("Connecting")
            self._connect_or_retry()

    def _connect_or_retry(self) -> None:
        self.is_denied = self.server.replication_faults.receiver > 0
        self._set_status("Connecting")

        spec = self.server.spec
        retries_ns = spec.master_retry_count * spec.master_connect_retry
        self.retry_limit.arm(self.kernel.now + retries_ns)

        attempt = self._attempt_outcome
        self.scheduled_outcome = attempt
        if attempt == "answered":
            self._connect()
        elif attempt == "silent":
            # The first SYN of the attempt has just been lost.
            self.retry.reschedule_ticks(self._build_grid(self.kernel.now, attempt))
        else:
            next_try_ns = self.kernel.now + spec.master_connect_retry
            self.retry.reschedule_ticks(self._build_grid(next_try_ns, attempt))

    def _build_grid(self, first_ns: int, attempt: Attempt) -> Grid:
        """Return the schedule of connection attempts from ``first_ns`` on."""
        spec = self.server.spec
        master = self.server.master
        if attempt != "silent" or master is None:
            return Regular(first_ns, spec.master_connect_retry)

        syns_ns = self._route(master).syns_ns
        duration_ns = attempt_ns(syns_ns, spec.net_timeout_ns)
        syn_times_ns = tuple(after_ns for after_ns in syns_ns if after_ns < duration_ns)
        return Stepped(first_ns, syn_times_ns, duration_ns + spec.master_connect_retry)

    def _on_attempt_change(self, attempt: Attempt) -> None:
        """Recompute the retry schedule, starting after the current attempt or wait."""
        if attempt not in ("idle", self.scheduled_outcome):
            self.scheduled_outcome = attempt
            next_try_ns = self.retry.grid.first_tick_after(self.kernel.now)
            self.retry.reschedule_ticks(self._build_grid(next_try_ns, attempt))

    def _may_connect(self) -> bool:
        return self._attempt_outcome == "answered"

    def _connect(self) -> None:
        master = self.server.master
        assert master is not None
        self.retry_limit.disarm()
        self.net_timeout.disarm()

        if self._has_transactions_lost_by(master):
            # Last_IO_Errno, with the text of ER_SLAVE_HAS_MORE_GTIDS_THAN_MASTER.
            self._set_status("No", last_error=1236)
            return

        self.incarnation = master.process.incarnation
        self.resume_timer.clear()
        self.dropped_by_master = False
        self.tcp_delivers = True
        self._set_status("Yes")
        self.server.start_receiving()

    def _has_transactions_lost_by(self, master: MySqlServer) -> bool:
        """Return whether this replica has transactions that its master has lost.

        Since 5.6.23 and 5.7.6, such a replica is rejected (mysql bug 72635). If the master has
        already reused the lost numbers, however, the mismatch goes unnoticed, and the replica skips
        the new transactions with those numbers.
        """
        acked_writes = self.server.acked_writes
        source = master.address
        received = self.server.omit_unlogged(self.server.received_gtids())
        offered = master.offered_gtids_at(self.kernel.now)

        last_received = acked_writes.highest_number(received, source)
        last_offered = acked_writes.highest_number(offered, source)
        if whole(last_received) > whole(last_offered):
            return True

        reused = last_received - acked_writes.number_before[master.own_stream]
        if received.count(master.own_stream) == 0.0 and reused > 0.0:
            self.server.skip(master.own_stream, reused)
            self.server.record("numbers-skipped", source=source, count=round(reused))
        return False

    # Disconnecting -----------------------------------------------------------------------------

    def _on_path_change(self, path_state: PathState) -> None:
        """After a partition, resume at the master's next retransmission, unless it has given up."""
        if path_state != "open":
            if self.tcp_delivers:
                self.cut_at_ns = self.kernel.now
            self.resume_timer.clear()
            self.tcp_delivers = False
            self.dropped_by_master = self.dropped_by_master or path_state == "down"
            return

        if self.tcp_delivers:
            return

        cut_for_ns = self.kernel.now - self.cut_at_ns
        if cut_for_ns > _LAST_RETRANSMISSION_NS:
            self.dropped_by_master = True
        if self.running == "Yes" and not self.dropped_by_master:
            at_ns = compute_resume_time(self.kernel.now, self.cut_at_ns, None)
            self.resume_timer.set(at_ns, self._resume_tcp)

    def _resume_tcp(self) -> None:
        self.tcp_delivers = True

    def _on_flow_change(self, flows: bool) -> None:
        if flows:
            self.server.start_receiving()
        else:
            self.server.stop_receiving()

    def _on_silence_change(self, silent: bool) -> None:
        if silent:
            self.net_timeout.arm(self.kernel.now + self.server.spec.net_timeout_ns)
        else:
            self.net_timeout.disarm()

    def _on_broken_change(self, broken: bool) -> None:
        """Reconnect at once, and then every MASTER_CONNECT_RETRY."""
        if broken:
            self._disconnect("Connecting")
            self._connect_or_retry()

    def _on_retry_limit(self, due: bool) -> None:
        if due and self.running == "Connecting":
            self._disconnect("No")

    def _disconnect(self, running: Running) -> None:
        self.server.stop_receiving()
        self.resume_timer.clear()
        self.net_timeout.disarm()
        self.retry_limit.disarm()
        self._set_status(running)

    def _set_status(self, running: Running, **fields: object) -> None:
        if running != self.running:
            self.running = running
            self.server.record("Slave_IO_Running", value=running, **fields)
