"""The nodes of a Redis Cluster as the failover manager of each shard."""

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import ManagerOf, describe_shortfall
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.redis_cluster.bus import Bus
from sengu.models.redis_cluster.node import Node, Owner
from sengu.models.redis_cluster.server import STALE_DATA, Shard
from sengu.sim.state import computed


class ShardManager(ManagerOf[Shard]):
    """The failover of one shard: its replica starts an election, and the masters vote."""

    title: ClassVar[str] = "the cluster"
    bus: Final[Bus]
    shard_index: Final[int]

    def __init__(self, infra: Infrastructure, store: Shard, bus: Bus) -> None:
        super().__init__(infra, store)
        self.bus = bus
        self.shard_index = bus.shards.index(store)

    @property
    def nodes(self) -> Mapping[str, Node]:
        """The nodes that are in the shard now, by address."""
        return {node.name: node for node in self.bus.nodes if node.shard_index == self.shard_index}

    @computed
    def elected_owner(self) -> Owner:
        """The owner of the slots according to the latest election."""
        return max(
            (node.owners[self.shard_index] for node in self.bus.nodes), key=lambda node: node.epoch
        )

    @property
    def master_shares_host(self) -> bool:
        """Whether the master shares its host with another master of the cluster."""
        host = self.elected_owner.node.server.process.host
        masters = (node.server for node in self.bus.nodes if node.server.is_master)
        return sum(master.process.host is host for master in masters) > 1

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether the replica and a majority of the masters run on other hosts."""
        if replica.process.host.name == lost_host or self.has_manual_failover:
            return replica.process.host.name != lost_host
        if self.bus.spec.cluster_replica_no_failover:
            return False
        masters = [node for node in self.bus.nodes if node.is_responsive and node.server.is_master]
        remaining = [node for node in masters if node.server.process.host.name != lost_host]
        return len(remaining) > len(self.bus.spec.shards) // 2

    @property
    def stage(self) -> Stage:
        """The failover stage; this shard may be down because of another shard's failure."""
        nodes = [node for node in self.bus.nodes if node.is_responsive]
        if any(node.is_candidate for node in nodes):
            return "elect"
        masters = sum(node.server.is_master for node in nodes)
        lacks_majority = masters <= len(self.bus.spec.shards) // 2
        if lacks_majority or self._has_only_stale_replicas:
            return "repair"
        summaries = {node.failure_summary for node in nodes}
        if "a node fails" in summaries:
            return "elect"
        if "a node may fail" in summaries:
            return "agree"
        has_master = any(
            server.process.running and server.is_master for server in self.store.servers.values()
        )
        return "promote" if has_master else "detect"

    @property
    def _has_only_stale_replicas(self) -> bool:
        servers = (node.server for node in self.bus.nodes if node.is_responsive)
        return any(self.shard_index in server.stale_shards for server in servers)

    @property
    def obstacle(self) -> Cause:
        """The reason why no replica is elected: its data is too old, or too few masters remain."""
        if self._has_only_stale_replicas:
            return Cause(STALE_DATA, key="stale-replica")

        masters = sum(node.is_responsive and node.server.is_master for node in self.bus.nodes)
        return describe_shortfall(masters, len(self.bus.spec.shards), "masters")

    @property
    def minority_note(self) -> Cause:
        """The masters that a replica reaches, if it has lost its own and they are too few."""
        route, total = self.bus.network.route, len(self.bus.spec.shards)
        own = self.elected_owner.node.server.process.host.name
        hosts = [node.server.process.host.name for node in self.bus.nodes if node.server.is_master]
        spares = [server.process.host.name for server in self.store.spares]
        if {*spares} == {own} and 2 * sum(route(own, host).open for host in hosts) <= total:
            return Cause("the shard has no replica on another host", key="shard-on-one-host")
        if not spares or any(route(spare, own).open for spare in spares):
            return NO_CAUSE
        reached = max(sum(route(spare, host).open for host in hosts) for spare in spares)
        text = "no replica reaches more than {} of the {} masters, too few for an election"
        return (
            Cause(text, (reached, total), key="too-few-masters")
            if 2 * reached <= total
            else NO_CAUSE
        )

    @property
    def detection_ns(self) -> int:
        """The value of ``cluster-node-timeout``, in ns."""
        return self.bus.spec.cluster_node_timeout

    def is_superseded(self, server: Server) -> bool:
        """Return whether another server of the shard has since been elected."""
        return self.elected_owner.node.server is not server

    @property
    def retained_state(self) -> Mapping[str, object]:
        """Each node's view of the others, and the owner of the slots."""
        return {
            node.server.process.path: (
                node.is_responsive,
                node.server.is_cluster_ok,
                node.failure_summary,
            )
            for node in self.nodes.values()
        }

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """A lane for each node's view of the others."""
        nodes = (node for node in self.bus.nodes if node.shard == self.store.name)
        return tuple(_build_lane(node) for node in nodes)

    # For clients -------------------------------------------------------------------------------

    def ask(self, host: str) -> Resolution:
        """Run CLUSTER SLOTS on the first node that responds."""
        for node in self.bus.nodes:
            route = self.bus.network.route(host, node.server.process.host.name)
            if node.is_responsive and route.tcp:
                return Resolution((node.owners[self.shard_index].node.server,))
        return Resolution()

    # For operators --------------------------------------------------------------------------------

    @property
    def demotes_second_master(self) -> bool:
        """True: a master that learns of a newer one becomes its replica."""
        return True

    def may_promote(self, server: Server) -> bool:
        """Return whether an operator, or the cluster itself, may promote the server."""
        return self.has_manual_failover or not self.bus.spec.cluster_replica_no_failover

    def request_switchover(self, replica: Server) -> bool:
        """Send CLUSTER FAILOVER to this replica, with TAKEOVER if the master is down.

        TAKEOVER needs no votes, so it is the remedy when most masters are lost.
        """
        self.bus.wake()
        node = self.nodes[replica.address]
        if self.elected_owner.node.is_responsive:
            self.bus.request_switchover(node)
        else:
            self.bus.take_over(node)
        return True

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the failover commands; a host with several nodes needs the port."""
        host, old = replica.process.host.name, self.elected_owner.node.server.process.host.name
        command = (
            "CLUSTER FAILOVER"
            if self.elected_owner.node.is_responsive
            else "CLUSTER FAILOVER TAKEOVER"
        )
        cli, comment = f"redis-cli -h {host}", ""
        if sum(node.server.process.host.name == host for node in self.bus.nodes) > 1:
            cli += " -p PORT"
            comment = f"   # PORT: the replica whose master is on {old} (see CLUSTER NODES)"
        return f"{cli} {command}{comment}", f"{cli} ROLE | head -1   # until it prints master"


def start_clusters(
    infra: Infrastructure, stores: Mapping[str, Shard], clusters: Clusters
) -> Iterator[ShardManager]:
    """Start the bus of each cluster, and yield a manager for each shard."""
    for name, spec in sorted(infra.design.redis_cluster.items()):
        shards = {shard: stores[shard] for shard in spec.shard_specs(name)}
        bus = Bus(infra.kernel, name, spec, shards, infra.network)
        yield from (ShardManager(infra, store, bus) for store in shards.values())


def _build_lane(node: Node) -> Lane:
    """Return the timeline lane of a node, which shows its view of the others."""

    def lane_state() -> str:
        if not node.is_responsive:
            return "down"
        if node.is_candidate:
            return "election"
        return node.failure_summary if node.server.is_cluster_ok else "cluster down"

    return Lane(f"bus of {node.name}", "cluster-bus", lane_state, node.shard)
