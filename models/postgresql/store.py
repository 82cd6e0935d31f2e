"""A PostgreSQL cluster as a data store of the simulated world."""

from typing import ClassVar

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.store import BranchingStore
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.wal_sender import WalSender


class PostgresqlGroup:
    """A PostgreSQL primary and its standbys; ``servers`` is keyed by address."""

    def __init__(self, servers: tuple[PostgresqlServer, ...]) -> None:
        """Connect the servers; raise ValueError unless they share one ``Branches``."""
        self.servers = {server.address: server for server in servers}
        self.branches = servers[0].branches
        if any(server.branches is not self.branches for server in servers):
            raise ValueError("the servers of a group must share one Branches")
        for server in servers:
            server.senders = tuple(
                WalSender(server, other) for other in servers if other is not server
            )

    def settle(self, primary: PostgresqlServer) -> None:
        """Start in the steady state: all servers run, and the standbys stream from ``primary``."""
        for server in self.servers.values():
            if server is not primary:
                server.in_recovery, server.primary = True, primary
            server.process.start()
            server.skip_startup()
        for server in self.servers.values():
            if server is not primary:
                server.receiver.primary_incarnation = primary.process.incarnation


class PostgresqlStore(BranchingStore[PostgresqlServer]):
    """A primary and its standbys."""

    lane: ClassVar[str] = "postgresql"

    def __init__(self, infra: Infrastructure, name: str) -> None:
        """Build the cluster in its steady state, with all standbys in sync."""
        spec, branches = infra.design.postgresql[name], Branches()
        group = PostgresqlGroup(
            tuple(
                PostgresqlServer(
                    infra.server_process(
                        "postgresql", host, name, spec.restart, spec.start_at_boot
                    ),
                    spec,
                    branches,
                    infra.network,
                )
                for host in spec.hosts
            )
        )
        first = group.servers[f"postgresql@{spec.primary}"]
        super().__init__(infra.kernel, name, group.servers, first, branches)
        group.settle(first)

    def in_sync_replicas(self, master: Server) -> list[PostgresqlServer]:
        """Return the standbys that are streaming from this primary."""
        senders = self.servers[master.address].senders
        return [sender.standby for sender in senders if sender.is_streaming]

    @property
    def diverged_servers(self) -> tuple[str, ...]:
        """The running servers that have diverged and cannot follow the primary."""
        servers = self.servers.values()
        return tuple(
            server.address
            for server in servers
            if server.process.running and server.receiver.diverged_from
        )

    def was_promoted(self, address: str) -> bool:
        """Return whether this server is running as the primary of the newest timeline."""
        server = self.servers[address]
        return (
            server.process.alive and server.is_master and server.timeline == self._newest_timeline
        )

    def is_superseded(self, server: Server) -> bool:
        """Return whether another server has been promoted since this one was."""
        return self.servers[server.address].timeline < self._newest_timeline

    @property
    def _newest_timeline(self) -> int:
        return max(server.timeline for server in self.servers.values())

    def close(self) -> None:
        """Count writes as lost if they exist only on old primaries that were never rewound.

        Two servers can have the same timeline ID, if one was promoted while the other was down.
        """
        newest = max(
            self.servers.values(),
            key=lambda server: (server.timeline, server.is_master, server.process.running),
        )
        diverged = (server for server in self.servers.values() if server.has_diverged_from(newest))
        self.branches.count_stranded(
            (server.current_head() for server in diverged), newest.current_head()
        )
