"""serfHealth: the leader reconciles the catalogue with its member list.

Source: ``consul/leader.go``: ``reconcileMember`` on each event, and ``reconcile`` after an election
and every 60 s. The model merges all three into one rule: the catalogue and the Raft configuration
follow the leader's member list. Left out: the removal of a failed member after 72 h.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.consul.catalogue import Catalogue, NodeRecord
from sengu.models.consul.gossip import MemberStatus, MemberView
from sengu.models.consul.raft import Server
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity
from sengu.sim.watch import Watch

# The duration of a commit without its fsync; an estimate.
COMMIT_NS: Final = from_seconds(0.02)

_EVENTS: Final = {
    "alive": "EventMemberJoin",
    "failed": "EventMemberFailed",
    "left": "EventMemberLeave",
}
_SERF_HEALTH: Final = {"alive": "passing", "failed": "critical", "left": None}

Desired = tuple[Server, MemberStatus] | None


class Reconciler(Entity):
    """The reconciliation of one node's record with the leader's member list."""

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

        Watch(
            kernel, f"{self.path}/wish", self._desired_state, self._on_desired_change, initial=None
        )

    def _desired_state(self) -> Desired:
        """Return the leader, if it can commit, and the member's status in its list."""
        leader = self.leader()
        if leader is None or not leader.has_quorum:
            return None
        return leader, self.views[leader.host].status

    def _is_reconciled(self, leader: Server, status: MemberStatus) -> bool:
        if status == "failed" and self.node.serf is None and leader.era == "new":
            return True  # There is no node to mark (``HandleFailedMember``).
        if self._must_rejoin_raft(status):
            return False

        return self.node.serf == _SERF_HEALTH[status]

    def _must_rejoin_raft(self, status: MemberStatus) -> bool:
        """Return whether the member is a live server that the Raft configuration lacks."""
        return status == "alive" and self.server is not None and self.server.suffrage == "none"

    def _on_desired_change(self, desired: Desired) -> None:
        if desired is None:
            return
        leader, status = desired
        if self._is_reconciled(leader, status):
            return

        leader.record(_EVENTS[status], node=self.node.name)

        # Adding a server to the Raft configuration is a commit of its own (``joinConsulServer``).
        # So clients that return at the same time are marked healthy before the server can depose
        # the leader.
        commits = 2 if self._must_rejoin_raft(status) else 1
        commit_ns = COMMIT_NS + leader.process.host.fsync_ns
        self.kernel.call_at(self.kernel.now + commits * commit_ns, self.rank, self._write)

    def _write(self) -> None:
        desired = self._desired_state()
        if desired is None:
            return

        # If the status has changed again, a later write is already scheduled.
        leader, status = desired
        if not self._is_reconciled(leader, status):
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
