"""Runbook of a shard, for failovers that the cluster does not do itself."""

from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Clusters
from sengu.models.redis.runbook import RedisRunbook
from sengu.models.redis_cluster.server import Shard
from sengu.models.redis_cluster.shards import ShardManager


class ShardRunbook(RedisRunbook):
    """The runbook of a shard, which separates masters that share a host after a failover.

    Losing that host would take down both masters. The operator who restores redundancy sends
    CLUSTER FAILOVER to the original master.
    """

    nodes: Final[ShardManager]

    def __init__(self, store: Shard, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        assert isinstance(manager, ShardManager)
        self.nodes = manager

    def start_replaced_master(self, old: Server, new: Server) -> None:
        """Start the node; it learns of its successor before it accepts writes."""
        old.process.start()

    def force_promotion(self, server: Server) -> None:
        """Send CLUSTER FAILOVER TAKEOVER, which needs neither the master nor any vote."""
        self.nodes.bus.take_over(self.nodes.nodes[server.address])

    def take_back(self, server: Server, master: Server) -> None:
        """Do nothing: the node learns of its successor from the others."""

    def restore_from_authoritative(self) -> None:
        """Promote a replica if the owner of the slots does not respond."""
        replica = self.reachable_candidate()
        if replica is not None and not self.nodes.elected_owner.node.is_responsive:
            self.promote(replica)

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the master if it shares a host with another master and a failback is possible.

        A careful operator does not fail back to a server that some clients cannot reach.
        """
        master, first = self.nodes.elected_owner.node.server, self.store.first_master
        can_fail_back = first is not master and self.store.links[first.address].is_receiving
        if not (can_fail_back and self.nodes.master_shares_host):
            return ()

        clients = (pool.process for pool in self.manager.access.pools)
        must_wait = self.manager.has_disaster_recovery and not all(map(first.is_linked_to, clients))
        return () if must_wait else (master.address,)

    def reconfigure(self) -> None:
        """Fail back to the original master."""
        if self.misconfigured_servers():
            self.nodes.request_switchover(self.store.first_master)
