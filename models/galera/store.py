"""A Galera cluster as a data store of a world: several servers that all take writes.

Those that agree with each other count as one master, for which the first of them stands: all writes
of the others are counted there. Two masters are two parts that both go on.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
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
    """All nodes of a cluster; its arbitrators have no data.

    ``writers`` are their hosts in the order in which clients choose them: ProxySQL's, or as listed.
    """

    lane: ClassVar[str] = "galera"
    spec: Final[GaleraSpec]
    cluster: Final[Cluster]
    writers: Final[tuple[str, ...]]

    def __init__(self, ground: Infrastructure, name: str) -> None:
        """Build the cluster in its steady state, all nodes synced."""
        spec, branches, network = ground.design.galera[name], Branches(), ground.network
        own = [ground.server_process("mysql", host, name, spec.restart) for host in spec.members]
        votes = [ground.table.make("garbd", host, spec.restart) for host in spec.garbd]
        cluster = Cluster(ground.kernel, name, spec, network, [*own, *votes])
        members = cluster.members
        for process in votes:
            Arbitrator(members[process.path])
        nodes = {one.path: GaleraNode(members[one.path], spec, branches, network) for one in own}
        servers = dict(sorted(nodes.items()))
        super().__init__(ground.kernel, name, servers, nodes[own[0].path], branches)
        self.spec, self.cluster = spec, cluster
        proxy = ground.design.proxysql.get(name)
        self.writers = tuple(proxy.writer_order(spec.members)) if proxy else spec.members
        for process in (*own, *votes):
            process.start()
        for node in nodes.values():
            node.store = self
            node.settle()
        cluster.settle()
        nobody: GaleraNode | None = None
        for node in nodes.values():
            path = f"{node.path}/receives"
            Watch(ground.kernel, path, self._source_of(node), node.receive, nobody)

    # Who takes writes --------------------------------------------------------------------------

    def _in_order(self) -> Iterator[GaleraNode]:
        return (self.on_hosts[host] for host in self.spec.members)

    @computed
    def accepting(self) -> tuple[GaleraNode, ...]:
        """The first node of each part that acknowledges writes; two are a split brain."""
        parts: dict[View | None, GaleraNode] = {}
        nodes = (self.on_hosts[host] for host in self.writers)
        for node in sorted(nodes, key=lambda one: one.desynced):
            if node.accepts_writes:
                parts.setdefault(node.member.view, node)
        return tuple(parts.values())

    def co_writers(self, master: Server) -> tuple[GaleraNode, ...]:
        """Return all nodes that take the same writes as that one."""
        view = self.servers[master.address].member.view
        return tuple(
            one for one in self._in_order() if one.member.view == view and one.accepts_writes
        )

    def in_sync(self, master: Server) -> list[GaleraNode]:
        """Return the other nodes that have what that one writes."""
        return [one for one in self.co_writers(master) if one.address != master.address]

    def promoted(self, address: str) -> bool:
        """No: nobody is made a master, as all are."""
        return False

    # Data --------------------------------------------------------------------------------------

    def donor(self, view: View) -> GaleraNode | None:
        """Return the node that counts the writes of a view: the first that is synced.

        After a start of all of them, that with the latest write.
        """
        nodes = [one for one in self._in_order() if one.address in view.members]
        synced = next((one for one in nodes if one.synced), None)
        return synced or max(nodes, key=lambda one: one.head_now().offset, default=None)

    def _source_of(self, node: GaleraNode) -> Callable[[], GaleraNode | None]:
        def find() -> GaleraNode | None:
            view = node.member.view
            if view is None or not node.synced:
                return None
            first = next(one for one in self._in_order() if one.synced and one.member.view == view)
            return None if first is node else first

        return find

    def meter_writes(self, offered_per_s: Callable[[Server], float]) -> None:
        """Count the writes of all nodes of a part where its data are counted."""
        for node in self.servers.values():
            source = self._source_of(node)

            def offered(
                node: GaleraNode = node, source: Callable[[], GaleraNode | None] = source
            ) -> float:
                return 0.0 if source() else sum(offered_per_s(one) for one in self.co_writers(node))

            WriteMeter(node, offered)
