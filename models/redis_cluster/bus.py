"""The Redis Cluster bus: runs the nodes' cron loops only while they can change something.

While every node has an accurate view of the others, PINGs only update the times of the last PONGs,
so the bus is idle. When a node fails or returns, the bus first replays the PINGs of the last few
seconds, because the age of the PONGs determines how soon a failure is detected.
"""

from collections.abc import Mapping
from functools import partial
from typing import Final

from sengu.models.redis.good_replicas import count_good_replicas
from sengu.models.redis.versions import MOVES_TO_PROMOTED, PINGS_ONLY_LINKED
from sengu.models.redis_cluster.node import TICK_NS, Node, Owner
from sengu.models.redis_cluster.server import Shard
from sengu.models.redis_cluster.spec import RedisClusterSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden
from sengu.sim.watch import Watch

# Every node has been pinged after half the timeout; gossip converges a little later.
_CONVERGENCE_NS: Final = from_seconds(3)


type Contacts = tuple[tuple[int, ...], tuple[bool, ...]]
"""The incarnation of each node (0 if it is unresponsive), and the connectivity of each pair."""

_ORPHANED_NS: Final = from_seconds(5)
"""``CLUSTER_SLAVE_MIGRATION_DELAY``."""
_COMMAND_GAP_NS: Final = from_seconds(1)
"""The assumed time between an operator's commands."""
_SHARD_WITHOUT_SPARE: Final = 2
"""The size of a shard that has no spare replica."""


def _has_only_losses(contacts: Contacts, previous: Contacts) -> bool:
    """Return whether contacts were only lost, with none added or restored."""
    pairs = (zip(now, before, strict=True) for now, before in zip(contacts, previous, strict=True))
    return all(not now or now == before for pair in pairs for now, before in pair)


class Bus(Entity):
    """The cluster bus, over which nodes gossip and vote.

    A *contact* is a pair of responsive nodes that can reach each other. A lost contact has no
    effect until ``cluster-node-timeout`` has passed, so the bus stays idle until then.

    Attributes:
        is_active: whether a node's view is outdated, or an election is possible.
        applied_contacts: the contacts that the nodes' views reflect.
        pending_contacts: the contacts that remain after a loss that has not been applied yet.
        silent_ns: the time of that loss.
        suspicion_call: the call that applies the loss, once a node can first be suspected.
    """

    nodes: Final[tuple[Node, ...]]
    spec: Final[RedisClusterSpec]
    network: Final[Network]
    cron_rank: Final[int]
    shards: Final[tuple[Shard, ...]]
    has_spares: Final[bool]
    orphaned_ns: Final[int]
    pings_only_linked: Final[bool]
    is_active: bool = hidden(False)
    applied_contacts: Contacts = hidden(((), ()))
    idle_since_ns: int = hidden(-TICK_NS)
    silent_ns: int = hidden(0)
    last_command_ns: int = hidden(-_COMMAND_GAP_NS)
    pending_contacts: Contacts = hidden(((), ()))
    suspicion_call: ScheduledCall | None = hidden(None)
    rank: Final[int]

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        spec: RedisClusterSpec,
        shards: Mapping[str, Shard],
        network: Network,
    ) -> None:
        super().__init__(kernel, f"redis-cluster/{name}")
        self.rank = kernel.claim_rank(f"{self.path}/silence")
        self.spec = spec
        self.network = network
        nodes = {
            address: Node(kernel, shard, index, link, spec)
            for index, (shard, store) in enumerate(shards.items())
            for address, link in store.links.items()
        }
        self.nodes = tuple(nodes.values())
        owners = tuple(
            Owner(epoch, nodes[store.first_master.address])
            for epoch, store in enumerate(shards.values(), 1)
        )
        self.shards = tuple(shards.values())
        self.pings_only_linked = PINGS_ONLY_LINKED.applies_to(spec.version)
        self.orphaned_ns = _ORPHANED_NS if MOVES_TO_PROMOTED.applies_to(spec.version) else 0
        self.has_spares = spec.cluster_allow_replica_migration and any(
            len(store.servers) > _SHARD_WITHOUT_SPARE for store in self.shards
        )
        links = tuple(node.link for node in self.nodes)
        for node in self.nodes:
            node.meet_nodes(self.nodes, owners)
            node.link.links = links
            count_good_replicas(node.server, links)
            node.server.is_cluster_ok = True
            node.server.reads_when_down = spec.cluster_allow_reads_when_down
        self.applied_contacts = self.contacts
        self.cron_rank = kernel.claim_rank(f"{self.path}/cron")
        Watch(
            kernel,
            f"{self.path}/contacts",
            lambda: self.contacts,
            self._on_contacts_change,
            self.applied_contacts,
        )

    @computed
    def contacts(self) -> Contacts:
        """The nodes that can reach each other now."""
        nodes = self.nodes
        incarnations = tuple(
            node.server.process.incarnation if node.is_responsive else 0 for node in nodes
        )
        hosts = [node.server.process.host.name for node in nodes]
        route = self.network.route
        links = tuple(
            route(host, other).tcp for index, host in enumerate(hosts) for other in hosts[:index]
        )
        return incarnations, links

    def _on_contacts_change(self, contacts: Contacts) -> None:
        """Handle a node that has become unresponsive or has recovered.

        No node is suspected until a PING has waited for ``cluster-node-timeout``. A silence has no
        effect before then, and most silences end sooner.
        """
        if self.suspicion_call is not None:
            self.suspicion_call.cancel()
            self.suspicion_call = None
            if contacts == self.applied_contacts:
                return
            self._apply_pending_loss()
        elif not self.is_active and _has_only_losses(contacts, self.applied_contacts):
            self.silent_ns, self.pending_contacts = self.kernel.now, contacts
            due_ns = self.kernel.now + self.spec.cluster_node_timeout
            self.suspicion_call = self.kernel.call_at(due_ns, self.rank, self._apply_pending_loss)
            return
        if not self.is_active:
            self._catch_up(self.kernel.now)
        self._apply_contacts(contacts, self.kernel.now)

    def wake(self) -> None:
        """Update the state of all nodes before a command is sent to one of them."""
        if self.suspicion_call is not None:
            self.suspicion_call.cancel()
            self._apply_pending_loss()

    def request_switchover(self, node: Node) -> None:
        """Send CLUSTER FAILOVER to a replica; an operator's commands run one after another."""
        self.last_command_ns = max(self.kernel.now, self.last_command_ns + _COMMAND_GAP_NS)
        if node.owners[
            node.shard_index
        ].node.server.accepts_writes:  # only accepted writes can be paused
            self.shards[node.shard_index].paused_ns = self.last_command_ns
        failover = partial(node.ask_for_votes, forced=True)
        self.kernel.call_at(self.last_command_ns, self.rank, failover)

    def take_over(self, node: Node) -> None:
        """Send CLUSTER FAILOVER TAKEOVER to a replica, and run the nodes until they settle."""
        self.wake()
        node.take_over()
        if not self.is_active and not all(each.is_settled for each in self._responsive_nodes):
            self._catch_up(self.kernel.now)
            self.is_active = True
            self._schedule_tick()

    def _apply_pending_loss(self) -> None:
        """Replay the PINGs from before and during a loss of contact, and apply the loss."""
        self.suspicion_call = None
        self._catch_up(self.silent_ns)
        self._apply_contacts(self.pending_contacts, self.silent_ns)
        self._replay_ticks(self.silent_ns // TICK_NS + 1, self.kernel.now // TICK_NS)

    def _apply_contacts(self, contacts: Contacts, at_ns: int) -> None:
        """Update which nodes can reach each other from ``at_ns`` on."""
        self.applied_contacts = incarnations, links = contacts
        for node, incarnation in zip(self.nodes, incarnations, strict=True):
            if incarnation:
                node.handle_restart(incarnation)
        pair = iter(links)
        for index, first in enumerate(self.nodes):
            for number, other in enumerate(self.nodes[:index]):
                is_reachable = next(pair) and incarnations[index] > 0 and incarnations[number] > 0
                first.views[other].link(
                    is_reachable, at_ns, pings=is_reachable or self._is_refusing(other)
                )
                other.views[first].link(
                    is_reachable, at_ns, pings=is_reachable or self._is_refusing(first)
                )
        if not self.is_active:
            self.is_active = True
            self._schedule_tick()

    def _is_refusing(self, node: Node) -> bool:
        """Return whether a dead node's host refuses connections, which counts as a sent PING."""
        process = node.server.process
        return not self.pings_only_linked and process.host.running and not process.alive

    def _catch_up(self, until_ns: int) -> None:
        """Replay the PINGs since the bus became idle; after a long idle period, only the latest."""
        length = (self.spec.cluster_node_timeout // 2 + _CONVERGENCE_NS) // TICK_NS
        last, idle_tick = until_ns // TICK_NS, self.idle_since_ns // TICK_NS
        first = max(idle_tick + 1, last - length)
        if first > idle_tick + 1:
            for node in self._responsive_nodes:
                node.randomise_pongs(first * TICK_NS)
        self._replay_ticks(first, last)
        for node in self._responsive_nodes:
            node.skip_idle_time(until_ns)

    def _replay_ticks(self, first: int, last: int) -> None:
        """Send the PINGs of these ticks, in which no node is suspected."""
        responsive = self._responsive_nodes
        for tick in range(first, last + 1):
            for node in responsive:
                node.run_cron(tick * TICK_NS)

    @property
    def _responsive_nodes(self) -> list[Node]:
        return [
            node
            for node, incarnation in zip(self.nodes, self.applied_contacts[0], strict=True)
            if incarnation
        ]

    def _migrate(self, node: Node, now: int) -> bool:
        """Migrate a replica to an orphaned master after a delay; return whether it is migrating."""
        shard_index = node.orphaned_shard
        if shard_index is None:
            node.orphan_seen_ns = -1
            return False
        if node.orphan_seen_ns < 0:
            node.orphan_seen_ns = now
        elif now - node.orphan_seen_ns > self.orphaned_ns:
            node.orphan_seen_ns = -1
            master = node.owners[shard_index].node.server
            node.server.record("migrating", master=master.address)
            self.shards[shard_index].adopt_replica(node.name, self.shards[node.shard_index], master)
            node.shard_index = shard_index
        return True

    def _schedule_tick(self) -> None:
        next_ns = (self.kernel.now // TICK_NS + 1) * TICK_NS
        self.kernel.call_at(next_ns, self.cron_rank, self._tick)

    def _has_only_stale_replicas(self, shard_index: int) -> bool:
        """Return whether a shard's failed master stays, because its replicas' data is too old."""
        nodes = (node for node in self.nodes if node.shard_index == shard_index)
        running = [node for node in nodes if node.is_responsive]
        return bool(running) and all(node.is_too_stale for node in running)

    def _tick(self) -> None:
        """Run ``clusterCron`` on each node, and repeat until all have converged."""
        now = self.kernel.now
        responsive = [node for node in self.nodes if node.is_responsive]
        for node in responsive:
            node.run_cron(now)
        for node in responsive:
            node.update_state(now)
            node.handle_failover(now)

        stale_shards = tuple(filter(self._has_only_stale_replicas, range(len(self.shards))))
        for node in responsive:
            node.server.stale_shards = stale_shards

        moving = [node for node in responsive if self.has_spares and self._migrate(node, now)]
        if not moving and all(node.is_settled for node in responsive):
            self.is_active, self.idle_since_ns = False, now
        else:
            self._schedule_tick()
