"""serfHealth: how the leader brings the catalogue in line with its member list.

Source: ``consul/leader.go`` (``reconcileMember``, and ``reconcile`` by a new leader and every 60
s). All three are one rule here: the catalogue is to say what the leader's member list says. So is
the quorum: a server that has left loses its vote. Left out: a failed member is removed after 72 h.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from sengu.models.consul.catalogue import Catalogue, NodeRecord
from sengu.models.consul.gossip import MemberStatus, MemberView
from sengu.models.consul.raft import Server
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity
from sengu.sim.watch import Watch

# What a commit of the leader takes, without the fsync: an estimate, not measured.
COMMIT_NS: Final = from_seconds(0.02)

_EVENTS: Final = {
    "alive": "EventMemberJoin",
    "failed": "EventMemberFailed",
    "left": "EventMemberLeave",
}

Wanted = tuple[Server, MemberStatus] | None


class Reconciler(Entity):
    """Keeps the record of one node in line with the leader's member list."""

    leader: Final[Callable[[], Server | None]]
    views: Final[dict[str, MemberView]]
    node: Final[NodeRecord]
    server: Final[Server | None]
    catalogue: Final[Catalogue]
    rank: Final[int]

    def __init__(
        self,
        kernel: Kernel,
        node: NodeRecord,
        server: Server | None,
        catalogue: Catalogue,
        views: dict[str, MemberView],
        leader: Callable[[], Server | None],
    ) -> None:
        super().__init__(kernel, f"consul/reconcile/{node.name}")
        self.leader = leader
        # By host of the observing server; filled while the world is built.
        self.views = views
        self.node = node
        self.server = server
        self.catalogue = catalogue
        self.rank = kernel.claim_rank(self.path)
        Watch(kernel, f"{self.path}/wish", self._wanted, self._wanted_changed, initial=None)

    def _wanted(self) -> Wanted:
        """Return the leader, if it can commit, and the status that its list gives the member."""
        leader = self.leader()
        if leader is None or not leader.has_quorum:
            return None
        return leader, self.views[leader.host].status

    def _agrees(self, leader: Server, status: MemberStatus) -> bool:
        if status == "failed" and self.node.serf is None and leader.era == "new":
            return True  # Nothing is left to mark (``HandleFailedMember``).
        if status == "alive" and self.server is not None and self.server.suffrage == "none":
            return False
        serf = {"alive": "passing", "failed": "critical", "left": None}[status]
        return self.node.serf == serf

    def _wanted_changed(self, wanted: Wanted) -> None:
        if wanted is None:
            return
        leader, status = wanted
        if self._agrees(leader, status):
            return
        leader.record(_EVENTS[status], node=self.node.name)
        # Adding a server to the Raft configuration is a commit of its own (``joinConsulServer``).
        # So clients that return with it are marked healthy before it can depose the leader.
        rejoins = status == "alive" and self.server is not None and self.server.suffrage == "none"
        at_ns = self.kernel.now + (1 + rejoins) * (COMMIT_NS + leader.process.host.fsync_ns)
        self.kernel.call_at(at_ns, self.rank, self._write)

    def _write(self) -> None:
        wanted = self._wanted()
        # A leader that has changed its mind meanwhile has a later write under way.
        if wanted is not None and not self._agrees(*wanted):
            leader, status = wanted
            leader.commit(lambda: self._apply(leader, status))

    def _apply(self, leader: Server, status: MemberStatus) -> None:
        if self.server is not None and status == "left":
            self.server.remove(leader)
        elif self.server is not None and status == "alive":
            self.server.rejoin()
        if status == "left":
            self.catalogue.deregister(self.node)
        else:
            self.catalogue.set_serf(self.node, "passing" if status == "alive" else "critical")
