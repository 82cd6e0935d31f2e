"""Anti-entropy: how the statuses of an agent's checks reach the catalogue.

Source: ``command/agent/local.go`` (``antiEntropy``), in ``new`` ``agent/ae/ae.go``
(``nextFSMState``). A change is sent at once. If that fails, 2015 drops it; ``new`` goes on trying
for 7 s (``rpc_hold_timeout``). A dropped change waits for the next change, for the next full sync,
which comes 60 s + U(0, 60 s) after the last one, or for news of a leader.

After a full sync that has failed, nothing at all is sent until the next full sync works. It is
tried after 15 s + U(0, 15 s), or U(0, 3 s) after news of a leader.

A call to a silent server hangs (``rpc_connection.py``): for up to 40 s, or in 2015 for a quarter of
an hour. A single loop makes all calls, so later updates queue behind it. If the call fails in
``new``, a single change is not sent again, and a full sync is retried as above.

News of a leader is the event ``consul:new-leader``. Every election sends it, also one that the last
leader has won again (``leaderLoop`` in ``consul/leader.go``). To a client the return of the servers
to its member list counts as well (``nodeJoin`` in ``consul/client.go``). ``new`` answers with a
full sync after U(0, 3 s). 2015 only shortens the wait after a failed full sync; news that comes
while nothing has failed is kept in ``consulCh`` for the next failure.

Left out: the return of a single server, which is news to a real client.
"""

from __future__ import annotations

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
# ``command/agent/local.go``; ``rpc_hold_timeout`` in ``agent/config/default.go`` (``new``).
FULL_SYNC_NS: Final = 60 * NS_PER_S
RETRY_NS: Final = 15 * NS_PER_S
AFTER_LEADER_NS: Final = 3 * NS_PER_S
RPC_HOLD_NS: Final = 7 * NS_PER_S
_UNSCALED_MEMBERS: Final = 128


def scale_factor(members: int) -> int:
    """Return the factor on the random waits: 1 up to 128 members, 1 more for each doubling.

    In 2015 it is on the fixed part of the gap between full syncs too. Source: ``aeScale`` in
    ``command/agent/util.go``; in ``new`` ``scaleFactor`` and ``resetNextFullSyncCh`` in
    ``agent/ae/ae.go``.
    """
    if members <= _UNSCALED_MEMBERS:
        return 1
    return math.ceil(math.log2(members / _UNSCALED_MEMBERS)) + 1


SyncKind = Literal["changes", "full"]


class BlockedCall(NamedTuple):
    """A sync that waits for a silent server; ``hang`` numbers the hang of its connection."""

    kind: SyncKind
    connection: RpcConnection
    hang: int


class LeaderNews(NamedTuple):
    """An agent's knowledge of the leader, from gossip; a new term or return is news."""

    leader: Server
    term: int
    returns: int


class AntiEntropy(Entity):
    """Keeps the catalogue in line with the checks of one agent.

    ``reach`` returns the leader that the agent's calls reach now. ``failing``: the last full sync
    failed. ``held``: a change is being sent again and again (``new``). ``blocked``: the call that
    hangs. ``queued``: the sync that waits behind it.
    ``unused_news``: news of a leader came while nothing had
    failed (2015); a cluster that has run for a while has left some.
    """

    process: Final[Process]
    era: Final[Era]
    factor: Final[int]
    full_sync_ns: Final[int]
    catalogue: Final[Catalogue]
    reach: Final[Callable[[], Server | None]]
    hanging_connection: Final[Callable[[], RpcConnection | None]]
    full: Final[Ticker]
    retry: Final[Ticker]
    news_rank: Final[int]
    checks: tuple[Check, ...] = state(())
    failing: bool = state(False)
    held: bool = state(False)
    blocked: BlockedCall | None = state(None)
    queued: SyncKind | None = state(None)
    hold: Final[Timer]
    grids: int = hidden(0)
    last_news: LeaderNews | None = hidden(None)
    unused_news: bool = hidden(True)

    def __init__(
        self,
        process: Process,
        era: Era,
        catalogue: Catalogue,
        members: int,
        reach: Callable[[], Server | None],
        leader_news: Callable[[], LeaderNews | None],
        hanging_connection: Callable[[], RpcConnection | None],
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"consul/{process.host.name}/anti-entropy")
        self.process = process
        self.era = era
        self.factor = scale_factor(members)
        self.full_sync_ns = FULL_SYNC_NS * (self.factor if era == "2015" else 1)
        self.catalogue = catalogue
        self.reach = reach
        self.hanging_connection = hanging_connection
        self.hold = Timer(kernel, f"{self.path}/hold")
        self.news_rank = kernel.claim_rank(f"{self.path}/new-leader")
        self.full = Ticker(
            kernel, f"{self.path}/full", self._full_grid(), self._full_matters, self.sync
        )
        self.retry = Ticker(
            kernel, f"{self.path}/retry", self._retry_grid(), self._retry_matters, self.sync
        )
        Watch(kernel, f"{self.path}/held", self._held_can_go, self._send_held, False)
        Watch(kernel, f"{self.path}/hang", self._hang_is_over, self._hang_ended, False)
        Watch(kernel, f"{self.path}/leader", leader_news, self._leader_news_came, initial=None)

    def _full_grid(self) -> Paired:
        return self._grid(self.full_sync_ns, FULL_SYNC_NS * self.factor)

    def _retry_grid(self) -> Paired:
        return self._grid(RETRY_NS, RETRY_NS * self.factor)

    def _grid(self, low_ns: int, spread_ns: int) -> Paired:
        """Return gaps of low + U(0, spread), the first one from now.

        Each gap has that distribution, but gaps come in pairs with a fixed sum (``Paired``).
        """
        self.grids += 1
        stream = self.kernel.stream(self.path, "grid", str(self.grids))
        first_ns = self.kernel.now + low_ns + stream.between(0, spread_ns)
        return Paired(first_ns, low_ns, low_ns + spread_ns, stream)

    # Pushing ---------------------------------------------------------------------------------

    @property
    def can_push(self) -> bool:
        """Whether a call from the agent reaches a leader that can commit."""
        leader = self.reach()
        return leader is not None and leader.has_quorum

    @property
    def in_sync(self) -> bool:
        """Whether the catalogue holds the statuses that the agent holds."""
        return all(check.record.status == check.status for check in self.checks)

    def push(self) -> bool:
        """Send all statuses that differ. Return whether the catalogue holds them now."""
        leader = self.reach()
        if leader is None or not leader.commit(self._write):
            return False
        self.held = False
        return True

    def _write(self) -> None:
        for check in self.checks:
            if check.record.status != check.status:
                self.catalogue.set_check(check.record, check.status)
                self.process.record("synced", check=check.spec.check_id, status=check.status)

    def push_change(self) -> None:
        """Send a changed status. If that fails, 2015 drops it, and ``new`` tries for 7 s.

        While a failed full sync waits for its retry, the change waits with it.
        """
        if self.failing or self._block("changes") or self.push():
            return
        self.process.record("sync-failed")
        if self.era == "new":
            self._hold()

    def _block(self, kind: SyncKind) -> bool:
        """Make a sync wait if it hangs or another one does; return whether it waits."""
        if self.blocked is not None:
            self.queued = "full" if self.queued == "full" else kind
        elif (connection := self.hanging_connection()) is not None:
            self.blocked = BlockedCall(kind, connection, connection.hang_of_a_new_call)
        return self.blocked is not None

    def _hang_is_over(self) -> bool:
        if self.blocked is None or not self.process.running:
            return False
        connection = self.blocked.connection
        return connection.silent_server is None and not connection.new_calls_hang

    def _hang_ended(self, over: bool) -> None:
        blocked, queued = self.blocked, self.queued
        if not over or blocked is None:
            return
        self.blocked = self.queued = None
        if self.era == "2015" or blocked.connection.last_failed_hang < blocked.hang:
            self.sync()
            return
        self.process.record("sync-failed")
        if blocked.kind == "full":
            self._fail_full_sync()
        if queued == "full":
            self._sync_soon()
        elif queued == "changes":
            self.push_change()

    def _hold(self) -> None:
        self.held = True
        self.hold.set(self.kernel.now + RPC_HOLD_NS, self._drop_held)

    def _drop_held(self) -> None:
        self.held = False

    def _held_can_go(self) -> bool:
        return self.held and self.process.running and self.can_push

    def _send_held(self, can_go: bool) -> None:
        if can_go:
            self.push()

    # Full syncs ------------------------------------------------------------------------------

    def _full_matters(self) -> bool:
        if not self.process.running or self.failing or self.queued == "full":
            return False
        return not (self.in_sync and self.can_push)

    def sync(self) -> None:
        """Do a full sync. A failed one is tried again after 15 s + U(0, 15 s), or on news of a
        leader.
        """
        if self._block("full"):
            return
        if self.can_push and self.push():
            if self.failing:
                self.failing = False
                self.full.regrid(self._full_grid())
        else:
            self._fail_full_sync()

    def _fail_full_sync(self) -> None:
        if not self.failing:
            self.failing = True
            self.retry.regrid(self._retry_grid())
            if self.unused_news:
                self.unused_news = False
                self._sync_soon()

    def _retry_matters(self) -> bool:
        return self.process.running and self.failing and self.blocked is None and self.can_push

    def _leader_news_came(self, news: LeaderNews | None) -> None:
        if news is None or news == self.last_news:
            return
        known, self.last_news = self.last_news, news
        if self.failing or (self.era == "new" and known is not None):
            self._sync_soon()
        elif self.era == "2015":
            self.unused_news = True

    def _sync_soon(self) -> None:
        draw = self.kernel.stream(self.path, "new-leader")
        wait_ns = draw.between(0, AFTER_LEADER_NS * self.factor)
        self.kernel.call_at(self.kernel.now + wait_ns, self.news_rank, self._sync_on_news)

    def _sync_on_news(self) -> None:
        if self.process.running and (self.failing or not self.in_sync):
            self.sync()

    # The life of the agent -------------------------------------------------------------------

    def started(self) -> None:
        """Do a full sync at once and set the timers anew. The servers have just joined its list."""
        self.failing, self.unused_news = False, True
        self.full.regrid(self._full_grid())
        self.sync()

    def stopped(self) -> None:
        """Forget what was under way."""
        self.failing = self.held = False
        self.blocked = self.queued = None
