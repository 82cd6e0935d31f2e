"""A Redis master and its replicas as a data store."""

from collections.abc import Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.store import BranchingStore, Role
from sengu.models.redis.good_replicas import count_good_replicas
from sengu.models.redis.history import History
from sengu.models.redis.replication import Replication
from sengu.models.redis.server import RedisServer
from sengu.models.redis.spec import RedisGroupSpec


class RedisStore(BranchingStore[RedisServer]):
    """A master and its replicas, with the replication link of each."""

    server_class: ClassVar[type[RedisServer]] = RedisServer
    master_is_authoritative: ClassVar[bool] = False
    spec: Final[RedisGroupSpec]
    history: Final[History]
    links: Final[Mapping[str, Replication]]

    def __init__(self, infra: Infrastructure, name: str) -> None:
        """Build the group in its steady state, with all replicas in sync."""
        spec = self.spec_of(infra, name)
        history = History()
        programs = list(spec.programs(name, ()))

        servers: dict[str, RedisServer] = {}
        for program in sorted(programs, key=lambda program: (program.host, program.process)):
            process = infra.server_process(
                program.process,
                program.host,
                name,
                spec.restart,
                spec.start_at_boot,
                program.system.process,
            )
            server_spec = spec.server_on(program.host)
            server = self.server_class(process, server_spec, history, infra.network)
            servers[server.address] = server

        first = programs[0]
        master = servers[f"{first.process}@{first.host}"]
        super().__init__(infra.kernel, name, servers, master, history)
        self.spec = spec
        self.history = history
        links = {address: Replication(server) for address, server in servers.items()}
        self.links = frozendict(links)

        self._connect_servers()
        for server in servers.values():
            server.process.start()
        for link in self.links.values():
            link.settle()

    @property
    def is_volatile(self) -> bool:
        """Whether both the append-only file and the dumps are turned off."""
        return self.spec.is_volatile

    @property
    def dumps_per_replica(self) -> float:
        """The full resyncs of a volatile store so far, divided by the number of its replicas."""
        replicas = len(self.servers) - 1
        if not (self.is_volatile and replicas):
            return 0.0
        return self.history.full_resyncs / replicas

    @property
    def master_dumps(self) -> int:
        """The full resyncs of a volatile store so far that left a dump on the master."""
        return self.history.full_resyncs if self.is_volatile and not self.spec.diskless else 0

    def spec_of(self, infra: Infrastructure, name: str) -> RedisGroupSpec:
        """Return the group's block in the design."""
        return infra.design.redis[name]

    @property
    def consul_node(self) -> str | None:
        """The name under which the Sentinels publish the master in Consul."""
        return self.spec.published

    def track_good_replicas(self, server: RedisServer, links: tuple[Replication, ...]) -> None:
        """Make a server count its good replicas whenever it is a master."""
        count_good_replicas(server, links)

    def _connect_servers(self) -> None:
        links = tuple(self.links.values())
        for server in self.servers.values():
            is_master = server is self.first_master
            server.forgets_role = self.spec.forgets(is_master=is_master)
            if not is_master:
                server.saved_role = "slave"
                server.saved_master = self.first_master
            server.group = tuple(self.servers.values())
            self.track_good_replicas(server, links)

        for link in links:
            link.links = links

    def in_sync_replicas(self, master: Server) -> list[RedisServer]:
        """Return the replicas that are receiving this master's stream."""
        links = self.links.values()
        return [link.server for link in links if link.is_receiving and link.server.master is master]

    def was_promoted(self, address: str) -> bool:
        """Return whether a server is a live master, and not only by forgetting its demotion."""
        server = self.servers[address]
        return server.process.alive and server.is_master and server.assigned_role == "master"

    def get_role_on(self, host: str) -> Role:
        """Return the result of ``redis-cli info | grep role`` on a host."""
        server = self.on_hosts[host]
        if not server.process.alive:
            return "down"
        return server.role if server.process.running else "hung"
