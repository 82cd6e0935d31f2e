"""Anti-entropy: how an agent syncs its check statuses to the catalogue.

Source: ``antiEntropy`` in ``command/agent/local.go``; since 0.7, ``nextFSMState`` in
``agent/ae/ae.go``. A change is sent at once. If that fails, Consul before 0.7 drops it; later
versions first retry for 7 s (``rpc_hold_timeout``). A dropped change is sent with the next change,
with the next full sync (60 s + U(0, 60 s) after the last), or after a leader event.

After a failed full sync, nothing is sent until a full sync succeeds. It is retried after 15 s +
U(0, 15 s), or U(0, 3 s) after a leader event.

A call to a silent server hangs (``rpc_connection.py``): for up to 40 s, or before 0.7 for a quarter
of an hour. A single loop makes all calls, so later updates queue behind it. If the call fails in
Consul 0.7 or later, a single change is not sent again, and a full sync is retried as above.

The leader event, ``consul:new-leader``, follows every election, even if the same server wins
(``leaderLoop`` in ``consul/leader.go``). A client reacts in the same way when the servers return to
its member list (``nodeJoin`` in ``consul/client.go``). Since 0.7, it responds with a full sync
after U(0, 3 s). Before Consul 0.7, the event only shortens the wait after a failed full sync;
otherwise it stays buffered in ``consulCh`` until the next failure.

Left out: the return of a single server, which also triggers a sync on a real client.
"""

import math
from collections.abc import Callable
from typing import Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.consul.catalogue import Catalogue
from sengu.models.consul.checks import Check
from sengu.models.consul.raft import Server
from sengu.models.consul.rpc_connection import RpcConnection
from sengu.models.consul.spec import Era
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Paired
from sengu.sim.state import Entity, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

# ``AEInterval`` in ``command/agent/config.go``; ``syncRetryIntv`` and ``syncStaggerIntv`` in
# ``command/agent/local.go``; ``rpc_hold_timeout`` in ``agent/config/default.go`` (since 0.7).
FULL_SYNC_NS: Final = 60 * NS_PER_S
RETRY_NS: Final = 15 * NS_PER_S
AFTER_LEADER_NS: Final = 3 * NS_PER_S
RPC_HOLD_NS: Final = 7 * NS_PER_S
_UNSCALED_MEMBERS: Final = 128


def scale_factor(members: int) -> int:
    """Return the multiplier of random waits: 1 for up to 128 members, plus 1 for each doubling.

    Before Consul 0.7, it also multiplies the fixed part of the full sync interval. Source:
    ``aeScale`` in ``command/agent/util.go``; since 0.7, ``scaleFactor`` and ``resetNextFullSyncCh``
    in ``agent/ae/ae.go``.
    """
    if members <= _UNSCALED_MEMBERS:
        return 1
    return math.ceil(math.log2(members / _UNSCALED_MEMBERS)) + 1


SyncKind = Literal["changes", "full"]


class BlockedCall(NamedTuple):
    """A sync that waits for a silent server. ``hang`` identifies the hang of its connection."""

    kind: SyncKind
    connection: RpcConnection
    hang: int


class ReportedLeader(NamedTuple):
    """The leader that gossip has reported to an agent. Any change is a leader event."""

    leader: Server
    term: int
    rejoins: int


class AntiEntropy(Entity):
    """The loop that syncs one agent's checks to the catalogue.

    Attributes:
        reachable_leader: Returns the leader that the agent's calls reach.
        failing: Whether the last full sync failed.
        retrying: Whether a change is being retried during the RPC hold (since 0.7).
        blocked: The call that hangs on a silent server.
        queued: The sync that waits behind ``blocked``.
        has_buffered_event: Whether a leader event arrived while nothing had failed (before 0.7).
            That is true in any cluster that has run for a while.
    """

    process: Final[Process]
    era: Final[Era]
    factor: Final[int]
    full_sync_ns: Final[int]
    catalogue: Final[Catalogue]
    reachable_leader: Final[Callable[[], Server | None]]
    hanging_connection: Final[Callable[[], RpcConnection | None]]
    full: Final[Ticker]
    retry: Final[Ticker]
    news_rank: Final[int]
    checks: tuple[Check, ...] = state(())
    failing: bool = state(False)
    retrying: bool = state(False)
    blocked: BlockedCall | None = state(None)
    queued: SyncKind | None = state(None)
    hold: Final[Timer]
    grid_count: int = hidden(0)
    last_reported_leader: ReportedLeader | None = hidden(None)
    has_buffered_event: bool = hidden(True)

    def __init__(
        self,
        process: Process,
        era: Era,
        catalogue: Catalogue,
        members: int,
        reachable_leader: Callable[[], Server | None],
        reported_leader: Callable[[], ReportedLeader | None],
        hanging_connection: Callable[[], RpcConnection | None],
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"consul/{process.host.name}/anti-entropy")
        self.process = process
        self.era = era
        self.factor = scale_factor(members)
        self.full_sync_ns = FULL_SYNC_NS * (self.factor if era == "2015" else 1)
        self.catalogue = catalogue
        self.reachable_leader = reachable_leader
        self.hanging_connection = hanging_connection

        self.hold = Timer(kernel, f"{self.path}/hold")
        self.news_rank = kernel.claim_rank(f"{self.path}/new-leader")
        self.full = Ticker(
            kernel, f"{self.path}/full", self._full_grid(), self._needs_full_sync, self.sync
        )
        self.retry = Ticker(
            kernel, f"{self.path}/retry", self._retry_grid(), self._should_retry, self.sync
        )

        Watch(kernel, f"{self.path}/held", self._can_send_retry, self._send_retry, initial=False)
        Watch(kernel, f"{self.path}/hang", self._is_unblocked, self._on_unblocked, initial=False)
        Watch(kernel, f"{self.path}/leader", reported_leader, self._on_leader_event, initial=None)

    def _full_grid(self) -> Paired:
        return self._build_grid(self.full_sync_ns, FULL_SYNC_NS * self.factor)

    def _retry_grid(self) -> Paired:
        return self._build_grid(RETRY_NS, RETRY_NS * self.factor)

    def _build_grid(self, low_ns: int, spread_ns: int) -> Paired:
        """Return a tick schedule that starts now, with gaps of low + U(0, spread).

        Each gap has that distribution, but pairs of gaps have a fixed sum (``Paired``).
        """
        self.grid_count += 1
        stream = self.kernel.stream(self.path, "grid", str(self.grid_count))
        first_ns = self.kernel.now + low_ns + stream.between(0, spread_ns)
        return Paired(first_ns, low_ns, low_ns + spread_ns, stream)

    # Pushing ---------------------------------------------------------------------------------

    @property
    def can_push(self) -> bool:
        """Whether the agent's calls reach a leader that can commit."""
        leader = self.reachable_leader()
        return leader is not None and leader.has_quorum

    @property
    def is_in_sync(self) -> bool:
        """Whether the catalogue has the same statuses as the agent."""
        return all(check.record.status == check.status for check in self.checks)

    def push(self) -> bool:
        """Send all statuses that differ, and return whether they were committed."""
        leader = self.reachable_leader()
        if leader is None or not leader.commit(self._write):
            return False

        self.retrying = False
        return True

    def _write(self) -> None:
        for check in self.checks:
            if check.record.status != check.status:
                self.catalogue.set_check(check.record, check.status)
                status = check.status or "deregistered"
                self.process.record("synced", check=check.spec.check_id, status=status)

    def push_change(self) -> None:
        """Send a changed status. On failure, retry for 7 s or, before Consul 0.7, drop the change.

        After a failed full sync, the change waits for the retry of that sync.
        """
        if self.failing:
            return
        if self._block("changes"):
            return
        if self.push():
            return

        self.process.record("sync-failed")
        if self.era == "new":
            self._start_hold()

    def _block(self, kind: SyncKind) -> bool:
        """Make a sync wait if its call or an earlier one hangs; return whether it waits."""
        if self.blocked is not None:
            # A queued full sync includes any later change.
            if self.queued != "full":
                self.queued = kind
            return True

        connection = self.hanging_connection()
        if connection is None:
            return False
        self.blocked = BlockedCall(kind, connection, hang=connection.new_call_hang_id)
        return True

    def _is_unblocked(self) -> bool:
        if self.blocked is None or not self.process.running:
            return False

        connection = self.blocked.connection
        return connection.silent_server is None and not connection.new_calls_hang

    def _on_unblocked(self, is_unblocked: bool) -> None:
        blocked = self.blocked
        queued = self.queued
        if not is_unblocked or blocked is None:
            return
        self.blocked = None
        self.queued = None

        has_failed = blocked.connection.last_failed_hang >= blocked.hang
        if self.era == "2015" or not has_failed:
            self.sync()
            return

        self.process.record("sync-failed")
        if blocked.kind == "full":
            self._fail_full_sync()
        if queued == "full":
            self._sync_soon()
        elif queued == "changes":
            self.push_change()

    def _start_hold(self) -> None:
        self.retrying = True
        self.hold.set(self.kernel.now + RPC_HOLD_NS, self._end_hold)

    def _end_hold(self) -> None:
        self.retrying = False

    def _can_send_retry(self) -> bool:
        return self.retrying and self.process.running and self.can_push

    def _send_retry(self, can_send: bool) -> None:
        if can_send:
            self.push()

    # Full syncs ------------------------------------------------------------------------------

    def _needs_full_sync(self) -> bool:
        if not self.process.running or self.failing or self.queued == "full":
            return False
        return not (self.is_in_sync and self.can_push)

    def sync(self) -> None:
        """Run a full sync; after a failure, retry in 15 s + U(0, 15 s) or on a leader event."""
        if self._block("full"):
            return

        is_committed = self.can_push and self.push()
        if not is_committed:
            self._fail_full_sync()
        elif self.failing:
            self.failing = False
            self.full.reschedule_ticks(self._full_grid())

    def _fail_full_sync(self) -> None:
        if self.failing:
            return

        self.failing = True
        self.retry.reschedule_ticks(self._retry_grid())
        if self.has_buffered_event:
            self.has_buffered_event = False
            self._sync_soon()

    def _should_retry(self) -> bool:
        return self.process.running and self.failing and self.blocked is None and self.can_push

    def _on_leader_event(self, reported: ReportedLeader | None) -> None:
        if reported is None or reported == self.last_reported_leader:
            return
        is_first_event = self.last_reported_leader is None
        self.last_reported_leader = reported

        if self.failing or (self.era == "new" and not is_first_event):
            self._sync_soon()
        elif self.era == "2015":
            self.has_buffered_event = True

    def _sync_soon(self) -> None:
        draw = self.kernel.stream(self.path, "new-leader")
        wait_ns = draw.between(0, AFTER_LEADER_NS * self.factor)
        self.kernel.call_at(self.kernel.now + wait_ns, self.news_rank, self._sync_after_event)

    def _sync_after_event(self) -> None:
        if self.process.running and (self.failing or not self.is_in_sync):
            self.sync()

    # Agent lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Run a full sync and restart the timers. The servers have just joined the member list."""
        self.failing = False
        self.has_buffered_event = True
        self.full.reschedule_ticks(self._full_grid())
        self.sync()

    def on_stop(self) -> None:
        """Drop all pending syncs."""
        self.failing = False
        self.retrying = False
        self.blocked = None
        self.queued = None
