"""Consul sessions, and the keys that they hold.

Source: ``consul/session_ttl.go`` of Consul 1.19.2. A session expires after twice its TTL, and the
minimum TTL is 10 s, so each lasts at least 20 s. In the model, a session is created with its
effective lifetime.

Deregistering a node destroys its sessions (``deleteNodeTxn`` in ``state/catalog.go``). That happens
when its agent leaves gracefully, and when autopilot removes a silent server.
"""

from functools import partial
from typing import Final

from sengu.models.base.stores.leased_keys import LeasedKeys, LeaseTimes
from sengu.models.consul.catalogue import NodeRecord
from sengu.models.consul.cluster import ConsulCluster
from sengu.sim.clock import NS_PER_S
from sengu.sim.watch import Watch

# ``SessionTTLMin`` in agent/consul/config.go, and ``SessionTTLMultiplier`` in structs.go.
_SHORTEST_SESSION_NS: Final = 10 * NS_PER_S
_MULTIPLIER: Final = 2


class SessionKeys(LeasedKeys):
    """The keys and sessions of a datacenter. Each session belongs to a node."""

    def __init__(self, cluster: ConsulCluster) -> None:
        times = LeaseTimes(
            min_ttl_ns=_MULTIPLIER * _SHORTEST_SESSION_NS, after_election_ns=0, check_interval_ns=0
        )

        def can_commit() -> bool:
            return cluster.leader is not None and cluster.leader.has_quorum

        super().__init__(cluster.kernel, "consul", cluster.trace, can_commit, times)

        for node in cluster.catalogue.nodes:
            revoke = partial(self._revoke_sessions, node.name)
            is_deregistered = partial(_is_deregistered, node)
            Watch(
                self.kernel, f"{self.path}/node/{node.name}", is_deregistered, revoke, initial=True
            )

        Watch(
            self.kernel,
            f"{self.path}/leader",
            lambda: cluster.leader,
            self._on_leader_change,
            initial=cluster.leader,
        )

    def _on_leader_change(self, leader: object) -> None:
        if leader is not None:
            self.on_new_leader()

    def _revoke_sessions(self, node: str, is_gone: bool) -> None:
        if not is_gone:
            return

        sessions = [number for number, lease in self.leases.items() if lease.holder == node]
        for number in sessions:
            self.revoke(number)


def _is_deregistered(node: NodeRecord) -> bool:
    """Return whether the node is missing from the catalogue."""
    return node.serf is None
