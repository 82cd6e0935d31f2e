"""The interface of a Redis server to Sentinel: INFO and REPLICAOF."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.redis.replication import Replication
from sengu.models.redis.server import RedisServer
from sengu.models.redis.versions import REPORTS_NEVER_LINKED
from sengu.sim.clock import YEAR_NS
from sengu.sim.state import Entity, computed

# The time since 1970, which exceeds any limit that Sentinel applies.
_SINCE_1970_NS: Final = 50 * YEAR_NS


class Info(NamedTuple):
    """The fields of an INFO reply that Sentinel reads.

    ``incarnation`` serves as ``run_id``. ``replicas`` are the addresses that a master lists.
    """

    role: str
    master: str
    link_up: bool
    incarnation: int
    replicas: tuple[str, ...]


class Instance(Entity):
    """A Redis server and its replication link. ``group`` maps addresses to all instances."""

    address: Final[str]
    process: Final[Process]
    server: Final[RedisServer]
    link: Final[Replication]
    group: Final[Mapping[str, Instance]]

    def __init__(self, link: Replication, group: Mapping[str, Instance]) -> None:
        server = link.server
        super().__init__(server.kernel, f"{server.address}/instance")
        self.address = server.address
        self.process = server.process
        self.server = server
        self.link = link
        self.group = group

    @computed
    def info(self) -> Info:
        """The INFO reply, cached for all Sentinels."""
        server = self.server
        replicas = tuple(
            address
            for address, other in self.group.items()
            if other.server.master is server and other.link.phase in ("syncing", "streaming")
        )
        return Info(
            master=server.master.address if server.master is not None else "",
            role=server.role,
            link_up=self.link.is_up,
            incarnation=self.process.incarnation,
            replicas=replicas,
        )

    @property
    def loading(self) -> bool:
        """Whether it is loading its data, and answers every command but INFO with LOADING."""
        return self.server.loading

    def priority(self) -> int:
        """Return ``replica-priority``. A replica with 0 is never promoted."""
        return self.server.spec.replica_priority

    def offset(self) -> float:
        """Return INFO's ``slave_repl_offset``, in whole writes, or -1 if the replica has none.

        Without a master or a cached master, Redis reports 1 whatever data it has
        (``genRedisInfoString`` in ``server.c``). After a start from its append-only file, it
        therefore ranks below any replica that has synchronised, however stale.
        """
        server = self.server
        if not server.has_offset:
            return -1.0
        return server.history.replication_offset(server.current_head())

    def link_down_ns(self) -> int:
        """Return INFO's ``master_link_down_since_seconds`` in ns, or 0 if the link is up.

        A master also returns 0. Before 6.2.2, a replica that has never connected counts from 1970.
        """
        if self.server.role != "slave" or self.link.since_ns < 0:
            return 0
        if self.link.was_linked:
            return self.kernel.now - self.link.since_ns
        if REPORTS_NEVER_LINKED.applies_to(self.server.spec.version):
            return 0
        return _SINCE_1970_NS

    def replicaof_no_one(self) -> None:
        """Handle REPLICAOF NO ONE, which is rejected while the server is loading."""
        if not self.loading:
            self.server.replicaof_no_one()

    def replicaof(self, address: str) -> None:
        """Handle REPLICAOF ``address``, which is rejected while the server is loading.

        Sentinel repeats the command at the next INFO. Source: ``src/commands/replicaof.json`` of
        Redis 7.0.15 lacks the LOADING flag.
        """
        if not self.loading:
            self.server.replicaof(self.group[address].server)


def create_instances(links: Mapping[str, Replication]) -> dict[str, Instance]:
    """Create the instances of a group from their replication links, keyed by address."""
    group: dict[str, Instance] = {}
    for address, link in links.items():
        group[address] = Instance(link, group)
    return group
