"""Runbook of a shard, for failovers that the cluster does not do itself."""

from __future__ import annotations

from typing import Final

from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Clusters
from sengu.models.redis.runbook import RedisRunbook
from sengu.models.redis_cluster.server import Shard
from sengu.models.redis_cluster.shards import ShardManager


class ShardRunbook(RedisRunbook):
    """After a failover two masters may share a host, whose loss would be that of both.

    Whoever restores redundancy then says CLUSTER FAILOVER to the server that was the first master.
    """

    nodes: Final[ShardManager]

    def __init__(self, store: Shard, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        assert isinstance(manager, ShardManager)
        self.nodes = manager

    def misconfigured(self) -> tuple[str, ...]:
        """Return the master if it is beside another one, and the first one could take over."""
        master, first = self.nodes.elected.node.server, self.store.first_master
        away = first is not master and self.store.links[first.address].flows
        return (master.address,) if away and self.nodes.shares_its_host else ()

    def reconfigure(self) -> None:
        """Have the first master take over again."""
        if self.misconfigured():
            self.nodes.hand_over(self.store.first_master)
