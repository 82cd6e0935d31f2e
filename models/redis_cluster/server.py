"""A Redis server with ``cluster-enabled``."""

from collections.abc import Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.branches import EMPTY
from sengu.models.redis.history import History
from sengu.models.redis.replication import Replication
from sengu.models.redis.server import RedisServer
from sengu.models.redis.spec import RedisGroupSpec
from sengu.models.redis.store import RedisStore
from sengu.models.redis.versions import leaves_writers_paused
from sengu.sim.clock import from_seconds
from sengu.sim.state import hidden, state

STALE_DATA = (
    "a failed master's replica is too stale for cluster-replica-validity-factor "
    "(0 would promote it, with its older data)"
)


class ClusterServer(RedisServer):
    """A Redis server in cluster mode.

    ``is_cluster_ok`` is true while INFO shows ``cluster_state:ok``. Otherwise the server rejects
    all commands, except for reads if ``reads_when_down`` is set. On a role change the server keeps
    its clients, and redirects them with MOVED. ``stale_shards`` are the shards whose master has
    failed, and whose replicas all have data that is too old for an election.
    """

    drops_clients: ClassVar[bool] = False
    is_cluster_ok: bool = state(True)
    reads_when_down: bool = state(False)
    stale_shards: tuple[int, ...] = state(())

    @property
    def accepts_writes(self) -> bool:
        """Whether the server executes writes, which it does not while it returns CLUSTERDOWN."""
        return self.is_cluster_ok and super().accepts_writes

    @property
    def answers_reads(self) -> bool:
        """Whether the server executes a read (``cluster-allow-reads-when-down``)."""
        return (self.is_cluster_ok or self.reads_when_down) and super().answers_reads

    @property
    def refusal(self) -> Refusal:
        """The reason why a running master acknowledges no writes, and the option responsible."""
        if self.is_cluster_ok:
            return super().refusal
        if self.stale_shards:
            return Refusal(f"replies with CLUSTERDOWN while {STALE_DATA}", key="stale-replica")
        return Refusal(
            "replies with CLUSTERDOWN while it lacks a shard or a majority of the masters",
            key="cluster-down",
        )

    @property
    def refuses_for_other_shards(self) -> bool:
        """Whether the cluster is down, which its own replicas cannot cause."""
        return not self.is_cluster_ok

    def on_start(self) -> None:
        """Start with the cluster state down, until it has seen the other nodes."""
        self.is_cluster_ok = False
        super().on_start()

    def discard_data(self, history: History) -> None:
        """Drop all data before replicating another shard, and adopt that shard's ``history``."""
        self.stop_receiving()
        self.discard(EMPTY, self.kernel.now)
        self.history, self.resumable = history, False
        self.saved_head, self.saved_at_ns, self.backlog_from = EMPTY, -1, 0.0


_PAUSE_NS: Final = from_seconds(10)
"""``CLUSTER_MF_TIMEOUT`` times ``CLUSTER_MF_PAUSE_MULT``."""
_SWAP_NS: Final = from_seconds(0.05)
"""Measured write pause of a manual failover (``tests/fidelity/data/redis-cluster``)."""
_NO_SERVERS: Final[Mapping[str, RedisServer]] = frozendict()
_NO_LINKS: Final[Mapping[str, Replication]] = frozendict()


class Shard(RedisStore):
    """A master and its replicas, which may migrate to another shard.

    ``paused_ns`` is the time of the last CLUSTER FAILOVER while the shard accepted writes.
    """

    server_class: ClassVar[type[RedisServer]] = ClusterServer
    paused_ns: int = hidden(-_PAUSE_NS)
    # Final in other stores, which saves tracking each read. mypy rejects any override of a Final.
    servers: Mapping[str, RedisServer] = state(_NO_SERVERS)  # type: ignore[misc]
    links: Mapping[str, Replication] = state(_NO_LINKS)  # type: ignore[misc]

    def write_block_ns(self, every_ns: int) -> int:
        """Return how long a client stays paused if it wrote during a CLUSTER FAILOVER."""
        waited_ns = self.kernel.now - self.paused_ns
        if not leaves_writers_paused(self.spec.version) or waited_ns > _PAUSE_NS:
            return 0
        since_write_ns = self.kernel.stream(self.path, "held").uniform() * every_ns
        return _PAUSE_NS - waited_ns if since_write_ns < _SWAP_NS else 0

    def track_good_replicas(self, server: RedisServer, links: tuple[Replication, ...]) -> None:
        """Do nothing: the bus counts the replicas of all shards."""

    def adopt_replica(self, address: str, other: Shard, master: RedisServer) -> None:
        """Move a replica from another shard to a master of this one."""
        server, link = other.servers[address], other.links[address]
        assert isinstance(server, ClusterServer)
        server.discard_data(self.history)
        other._set_links({key: link for key, link in other.links.items() if key != address})
        self._set_links({**self.links, address: link})
        server.replicaof(master)

    def _set_links(self, links: Mapping[str, Replication]) -> None:
        servers = {key: link.server for key, link in links.items()}
        self.links = frozendict(links)  # type: ignore[misc]
        self.servers = frozendict(servers)  # type: ignore[misc]
        for server in self.servers.values():
            server.group = tuple(self.servers.values())

    def spec_of(self, infra: Infrastructure, name: str) -> RedisGroupSpec:
        """Return this shard's spec from the design."""
        blocks = infra.design.redis_cluster.items()
        return next(
            group[name] for cluster, spec in blocks if name in (group := spec.shard_specs(cluster))
        )
