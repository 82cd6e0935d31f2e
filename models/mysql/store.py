"""A MySQL replication group as a data store of a world."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.store import StoreOf
from sengu.models.mysql.acked_writes import AckedWrites, Balance
from sengu.models.mysql.server import MySqlServer, WriteMeter
from sengu.models.mysql.spec import MySqlSpec
from sengu.sim.state import state


class MySqlGroup:
    """A MySQL source with its replicas.

    ``servers`` by address. They are made before, and share one ``AckedWrites``.
    """

    def __init__(self, servers: tuple[MySqlServer, ...]) -> None:
        """Let the servers know each other. Raises ValueError if they share no ``AckedWrites``."""
        self.servers = {server.address: server for server in servers}
        self.acked_writes: AckedWrites = servers[0].acked_writes
        if any(server.acked_writes is not self.acked_writes for server in servers):
            raise ValueError("the servers of a group share one AckedWrites")
        for server in servers:
            server.group = servers

    def settle(self, master: MySqlServer) -> None:
        """Start all servers, the others as slaves of ``master`` and without a lag."""
        self.acked_writes.promoted(master)
        master.process.start()
        for server in self.servers.values():
            if server is not master:
                server.master = master
                server.process.start()
        master.semisync.settle()

    def in_sync(self, slave: MySqlServer) -> bool:
        """Whether the slave receives the writes of a master that accepts writes."""
        master = slave.master
        return slave.io_thread.flows and master is not None and master.accepts_writes

    def follow_by_hand(self, master: MySqlServer) -> None:
        """Go on with the data of that server: operators have sent clients back to an old master."""
        self.acked_writes.went_back_to(master)
        master.announce_role()

    def balance(self) -> Balance:
        """Return the acknowledged writes up to now, by what became of them."""
        return self.acked_writes.balance(tuple(self.servers.values()))

    def close(self) -> None:
        """Count the losses up to now, at the end of a run."""
        self.acked_writes.count_losses()


class MySqlStore(StoreOf[MySqlServer]):
    """A master and its slaves.

    ``line``: the server that was promoted last, whose transactions are those that survive.
    """

    write_meter: ClassVar[Callable[..., object]] = WriteMeter
    spec: Final[MySqlSpec]
    group: Final[MySqlGroup]
    line: MySqlServer | None = state(None)

    def __init__(self, ground: Infrastructure, name: str) -> None:
        """Build the group in its steady state, slaves in step."""
        spec, acked_writes = ground.design.mysql[name], AckedWrites(ground.kernel)
        servers = []
        for host in spec.hosts:
            process = ground.server_process("mysql", host, name, spec.restart)
            servers.append(MySqlServer(process, spec, acked_writes, ground.network))
        group = MySqlGroup(tuple(servers))
        first = group.servers[f"mysql@{spec.master}"]
        super().__init__(ground.kernel, name, group.servers, first)
        self.spec = spec
        self.group = group
        if spec.read_only == "replicas":
            first.written_read_only = False
        group.settle(first)
        people = ground.design.operator
        if people is not None and name in people.promote_by_hand:
            first.read_only = False
        self.line = first
        self.on_role_change(self._follow_line)

    def follow_by_hand(self, server: MySqlServer) -> None:
        """Go on with that server's transactions: operators send the clients there."""
        self.group.follow_by_hand(server)
        self._follow_line()

    def _follow_line(self) -> None:
        line = self.group.acked_writes.authoritative
        self.line = next((one for one in self.servers.values() if one is line), None)

    @property
    def registered_as(self) -> str | None:
        """The name that the talk's scripts give the master."""
        return self.spec.published.master_name if self.spec.published is not None else None

    def in_sync(self, master: Server) -> list[MySqlServer]:
        """Return the slaves that receive what that master writes."""
        servers = self.servers.values()
        return [one for one in servers if one.master is master and self.group.in_sync(one)]

    @property
    def lost(self) -> float:
        """Acknowledged writes that are absent from what survives, so far."""
        return self.group.acked_writes.lost

    def writes_only_on(self, server: Server, others: Collection[Server]) -> float:
        """Return how many acknowledged writes that server has and none of the others."""
        held = [self.servers[one.address] for one in others]
        return self.group.acked_writes.missing(self.servers[server.address], held)

    def promoted(self, address: str) -> bool:
        """Whether that server's line is the one that survives."""
        return self.line is self.servers[address]

    def superseded(self, server: Server) -> bool:
        """Whether another server's line is the one that survives.

        A slave that clients have chosen has replaced nobody.
        """
        line = self.line
        return line is not None and line is not server and line.is_master

    def close(self) -> None:
        """Count the losses up to the end of the run."""
        self.group.close()
