"""Slot map refresh of a Redis Cluster client, and the requests that wait for it.

Source: redis-py 8.2.1 and 6.4.0, ``redis/cluster.py``. A request that gets CLUSTERDOWN sleeps for
0.25 s and calls ``NodesManager.initialize``. This method queries the nodes one by one, and waits
for a timeout at each unresponsive node. Version 8 uses a random order, and other requests that got
the error wait for the result; earlier versions use a fixed order. New requests keep using the old
map while the instance has free workers.
"""

from typing import Final

from sengu.models.application.pool import Pool
from sengu.models.base.network.connection import End
from sengu.models.base.network.server import Server
from sengu.sim.clock import from_seconds
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

_SLEEP_NS: Final = from_seconds(0.25)


class SlotMap(Entity):
    """The slot map shared by an instance's pools, of which there is one per shard.

    All pools block once every worker is waiting for an unresponsive node. ``down_since_ns`` is when
    a master started to reject commands, and ``fetch_ends_ns`` is when the first refresh gets its
    answer.
    """

    pools: Final[tuple[Pool, ...]]
    nodes: Final[tuple[Server, ...]]
    in_random_order: Final[bool]
    fetching: Final[Ticker]
    rank: Final[int]
    down_since_ns: int = hidden(0)
    fetch_ends_ns: int = hidden(0)
    order: tuple[Server, ...] = hidden(())

    def __init__(
        self,
        path: str,
        pools: tuple[Pool, ...],
        nodes: tuple[Server, ...],
        *,
        in_random_order: bool,
    ) -> None:
        kernel = pools[0].kernel
        super().__init__(kernel, f"{path}/slot-map")
        self.pools = pools
        self.nodes = nodes
        self.in_random_order = in_random_order

        self.rank = kernel.claim_rank(f"{self.path}/answer")
        grid = Regular(0, _SLEEP_NS)
        self.fetching = Ticker(kernel, f"{self.path}/fetch", grid, self._should_fetch, self._fetch)
        Watch(
            kernel,
            f"{self.path}/down",
            lambda: self.is_cluster_down,
            self._on_cluster_down,
            initial=False,
        )

    @property
    def is_cluster_down(self) -> bool:
        """Whether a master rejects commands with CLUSTERDOWN."""
        return any(self._is_rejected(pool) for pool in self.pools)

    @staticmethod
    def _is_rejected(pool: Pool) -> bool:
        connection = pool.connection
        if connection is None or not pool.process.running or not connection.is_responsive(pool.end):
            return False
        return connection.server.is_master and not connection.server.accepts_writes

    def _on_cluster_down(self, is_cluster_down: bool) -> None:
        if is_cluster_down:
            self.down_since_ns = self.kernel.now
            self.fetching.reschedule_ticks(Regular(self.kernel.now + _SLEEP_NS, _SLEEP_NS))

    def _should_fetch(self) -> bool:
        """Return whether all workers could end up waiting for an unresponsive node."""
        pool = self.pools[0]
        if pool.awaits_slots or pool.spec.workers is None:
            return False
        if not self.is_cluster_down:
            return False
        return any(self._unresponsive_wait_ns(node) for node in self.nodes)

    def _unresponsive_wait_ns(self, node: Server) -> int:
        """Return how long the client waits for an unresponsive node, in ns."""
        pool = self.pools[0]
        wait_ns = pool.spec.connect_timeout
        attempt = End(pool.process, pool.network).attempt(node, False, wait_ns)
        return attempt.include_login(node, wait_ns).takes_ns

    def _fetch(self) -> None:
        """Refresh the slot map after CLUSTERDOWN, blocking the requests that wait for it."""
        now = self.kernel.now
        if now >= self.fetch_ends_ns:
            self.fetch_ends_ns = now + self._query_nodes_ns()

        is_fetching = now < self.fetch_ends_ns
        if is_fetching and self._are_all_workers_blocked(now):
            self._set_blocked(True)
            self.kernel.call_at(self.fetch_ends_ns, self.rank, self._on_answer)

    def _are_all_workers_blocked(self, now: int) -> bool:
        """Return whether enough requests have failed to occupy every worker."""
        spec = self.pools[0].spec
        down_ns = now - self.down_since_ns
        requests_per_pool = down_ns // spec.request_interval_ns
        failed_requests = requests_per_pool * len(self.pools)
        return failed_requests >= (spec.workers or 0)

    def _query_nodes_ns(self) -> int:
        """Query the nodes one by one, and return the time until one answers, in ns."""
        draws = self.kernel.stream(self.path, "order")
        if not self.order or self.in_random_order:
            self.order = tuple(draws.shuffled(self.nodes))

        wait_ns = 0
        for node in self.order:
            node_wait_ns = self._unresponsive_wait_ns(node)
            wait_ns += node_wait_ns
            has_answered = node_wait_ns == 0 and node.listening
            if has_answered:
                break
        return wait_ns

    def _on_answer(self) -> None:
        self._set_blocked(False)

    def _set_blocked(self, awaits_slots: bool) -> None:
        for pool in self.pools:
            pool.awaits_slots = awaits_slots
