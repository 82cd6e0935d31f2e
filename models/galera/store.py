"""A Galera cluster as a data store, in which several servers accept writes.

The nodes of one component count as a single master. The component's first node represents it, and
all the component's writes are counted on that node. A split brain is two components that both
accept writes.
"""

from collections.abc import Callable, Iterator
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.replicated_data import WriteMeter
from sengu.models.base.stores.store import BranchingStore
from sengu.models.galera.cluster import Cluster
from sengu.models.galera.member import Arbitrator, View
from sengu.models.galera.node import GaleraNode
from sengu.models.galera.spec import GaleraSpec
from sengu.sim.state import computed
from sengu.sim.watch import Watch


class GaleraStore(BranchingStore[GaleraNode]):
    """The nodes of a cluster, without its arbitrators.

    ``writers`` lists their hosts in the order in which clients choose them: ProxySQL's order if
    there is a ProxySQL, and otherwise the order in the design.
    """

    lane: ClassVar[str] = "galera"
    spec: Final[GaleraSpec]
    cluster: Final[Cluster]
    writers: Final[tuple[str, ...]]

    def __init__(self, infra: Infrastructure, name: str) -> None:
        """Build the cluster in its steady state, all nodes synced."""
        spec, branches, network = infra.design.galera[name], Branches(), infra.network
        processes = [
            infra.server_process("mysql", host, name, spec.restart, spec.start_at_boot)
            for host in spec.members
        ]
        arbitrators = [
            infra.table.make("garbd", host, spec.restart, spec.start_at_boot, group=name)
            for host in spec.garbd
        ]
        cluster = Cluster(infra.kernel, name, spec, network, [*processes, *arbitrators])
        members = cluster.members
        for process in arbitrators:
            Arbitrator(members[process.path])
        nodes = {
            process.path: GaleraNode(members[process.path], spec, branches, network)
            for process in processes
        }
        servers = dict(sorted(nodes.items()))
        super().__init__(infra.kernel, name, servers, nodes[processes[0].path], branches)
        self.spec, self.cluster = spec, cluster
        proxy = infra.design.proxysql.get(name)
        self.writers = tuple(proxy.writer_order(spec.members)) if proxy else spec.members
        for process in (*processes, *arbitrators):
            process.start()
        for node in nodes.values():
            node.store, node.nodes = self, tuple(nodes.values())
            node.settle()
        cluster.settle()
        no_source: GaleraNode | None = None
        for node in nodes.values():
            path = f"{node.path}/receives"
            Watch(infra.kernel, path, self._make_source_finder(node), node.receive, no_source)

    # Writers -----------------------------------------------------------------------------------

    def _nodes_in_design_order(self) -> Iterator[GaleraNode]:
        return (self.on_hosts[host] for host in self.spec.members)

    @computed
    def writable_masters(self) -> tuple[GaleraNode, ...]:
        """The first writable node of each component; two of them are a split brain."""
        components: dict[View | None, GaleraNode] = {}
        nodes = (self.on_hosts[host] for host in self.writers)
        for node in sorted(nodes, key=lambda node: node.desynced):
            if node.accepts_writes:
                components.setdefault(node.member.view, node)
        return tuple(components.values())

    def co_writers(self, master: Server) -> tuple[GaleraNode, ...]:
        """Return all writable nodes in the same component as this one."""
        view = self.servers[master.address].member.view
        return tuple(
            node
            for node in self._nodes_in_design_order()
            if node.member.view == view and node.accepts_writes
        )

    def in_sync_replicas(self, master: Server) -> list[GaleraNode]:
        """Return the other nodes that receive this one's writes."""
        return [node for node in self.co_writers(master) if node.address != master.address]

    def was_promoted(self, address: str) -> bool:
        """Return False: every node is a master, so none is ever promoted."""
        return False

    # Data --------------------------------------------------------------------------------------

    def donor(self, view: View) -> GaleraNode | None:
        """Return the state transfer donor of a view: its first synced node.

        After a restart of all nodes, none is synced, so the donor is the node with the latest
        write.
        """
        nodes = [node for node in self._nodes_in_design_order() if node.address in view.members]
        synced = next((node for node in nodes if node.synced), None)
        return synced or max(nodes, key=lambda node: node.current_head().offset, default=None)

    def _make_source_finder(self, node: GaleraNode) -> Callable[[], GaleraNode | None]:
        def find() -> GaleraNode | None:
            view = node.member.view
            if view is None or not node.synced:
                return None
            first = next(
                peer
                for peer in self._nodes_in_design_order()
                if peer.synced and peer.member.view == view
            )
            return None if first is node else first

        return find

    def meter_writes(self, offered_per_s: Callable[[Server], float]) -> None:
        """Attribute all writes of a component to its representative node."""
        for node in self.servers.values():
            source = self._make_source_finder(node)

            def component_writes_per_s(
                node: GaleraNode = node, source: Callable[[], GaleraNode | None] = source
            ) -> float:
                return (
                    0.0 if source() else sum(offered_per_s(peer) for peer in self.co_writers(node))
                )

            WriteMeter(node, component_writes_per_s)
