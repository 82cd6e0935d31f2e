"""A MySQL master and its replicas as a data store."""

from collections.abc import Callable, Collection
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.store import StoreOf
from sengu.models.mysql.acked_writes import AckedWrites, Balance
from sengu.models.mysql.server import MySqlServer, WriteMeter
from sengu.models.mysql.spec import MySqlSpec
from sengu.sim.state import state


class MySqlGroup:
    """A MySQL source with its replicas.

    ``servers`` is keyed by address. The servers must already exist, and share one ``AckedWrites``.
    """

    def __init__(self, servers: tuple[MySqlServer, ...]) -> None:
        """Connect the servers. Raises ValueError unless they share one ``AckedWrites``."""
        self.servers = {server.address: server for server in servers}
        self.acked_writes: AckedWrites = servers[0].acked_writes
        if any(server.acked_writes is not self.acked_writes for server in servers):
            raise ValueError("the servers of a group must share one AckedWrites")

        for server in servers:
            server.group = servers

    def settle(self, master: MySqlServer) -> None:
        """Start all servers, with the others as in-sync replicas of ``master``."""
        self.acked_writes.make_authoritative(master)
        master.process.start()
        for server in self.servers.values():
            if server is not master:
                server.master = master
                server.process.start()
        master.semisync.settle()

    def is_in_sync(self, slave: MySqlServer) -> bool:
        """Return whether a replica receives and applies the writes of a working master."""
        master = slave.master
        return slave.is_replicating and master is not None and master.accepts_writes

    def make_authoritative(self, master: MySqlServer) -> None:
        """Make an old master authoritative again, after operators have sent clients back to it."""
        self.acked_writes.revert_to(master)
        master.notify_role_listeners()

    def balance(self) -> Balance:
        """Return the acknowledged writes so far, by outcome."""
        return self.acked_writes.balance(tuple(self.servers.values()))

    def close(self) -> None:
        """Count the remaining losses at the end of a run."""
        self.acked_writes.count_losses()


class MySqlStore(StoreOf[MySqlServer]):
    """A master and its replicas.

    ``authoritative`` is the most recently promoted server. Its transactions are those that survive.
    """

    write_meter: ClassVar[Callable[..., object]] = WriteMeter
    spec: Final[MySqlSpec]
    group: Final[MySqlGroup]
    authoritative: MySqlServer | None = state(None)

    def __init__(self, infra: Infrastructure, name: str) -> None:
        """Build the group in its steady state, with all replicas in sync."""
        spec = infra.design.mysql[name]
        acked_writes = AckedWrites(infra.kernel)
        servers = []
        for host in spec.hosts:
            process = infra.server_process("mysql", host, name, spec.restart, spec.start_at_boot)
            servers.append(MySqlServer(process, spec, acked_writes, infra.network))

        group = MySqlGroup(tuple(servers))
        first = group.servers[f"mysql@{spec.master}"]
        super().__init__(infra.kernel, name, group.servers, first)
        self.spec = spec
        self.group = group

        if spec.read_only == "replicas":
            first.persisted_read_only = False
        group.settle(first)

        operator_spec = infra.design.operator
        if operator_spec is not None and name in operator_spec.promote_by_hand:
            first.read_only = False

        self.authoritative = first
        self.on_role_change(self._update_authoritative)

    def make_authoritative(self, server: MySqlServer) -> None:
        """Make a server authoritative, because operators have redirected the clients to it."""
        self.group.make_authoritative(server)
        self._update_authoritative()

    def _update_authoritative(self) -> None:
        current = self.group.acked_writes.authoritative
        matches = (server for server in self.servers.values() if server is current)
        self.authoritative = next(matches, None)

    @property
    def consul_node(self) -> str | None:
        """The name under which the case study's scripts publish the master in Consul."""
        return self.spec.published.master_name if self.spec.published is not None else None

    def use_mean_lag(self) -> None:
        """Apply the mean to a sole replica. Of several, the one with the least lag counts."""
        for server in self.servers.values():
            server.uses_mean_lag = len(self.servers) == 2

    def in_sync_replicas(self, master: Server) -> list[MySqlServer]:
        """Return the replicas that are receiving this master's writes."""
        servers = self.servers.values()
        return [
            slave for slave in servers if slave.master is master and self.group.is_in_sync(slave)
        ]

    @property
    def lost_writes(self) -> float:
        """The number of acknowledged writes lost so far."""
        return self.group.acked_writes.lost_count

    @property
    def diverged_replicas(self) -> list[str]:
        """The replicas that have skipped transactions, since their master reused the numbers."""
        count = self.group.acked_writes.count_skipped
        return [address for address, server in self.servers.items() if count(server) >= 1]

    def count_exclusive_writes(self, server: Server, others: Collection[Server]) -> float:
        """Return the number of acknowledged writes that ``server`` has and the ``others`` lack."""
        other_servers = [self.servers[other.address] for other in others]
        return self.group.acked_writes.count_missing(self.servers[server.address], other_servers)

    def was_promoted(self, address: str) -> bool:
        """Return whether this server is the authoritative one."""
        return self.authoritative is self.servers[address]

    def is_superseded(self, server: Server) -> bool:
        """Return whether another master is authoritative.

        A replica does not supersede its master, even if clients write to the replica.
        """
        current = self.authoritative
        return current is not None and current is not server and current.is_master

    def close(self) -> None:
        """Count the remaining losses at the end of a run."""
        self.group.close()
