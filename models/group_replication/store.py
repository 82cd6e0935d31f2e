"""A replication group as a data store of the simulated world."""

from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.branches import Branches
from sengu.models.base.stores.store import BranchingStore
from sengu.models.group_replication.group import Group
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.spec import GroupReplicationSpec


class GroupStore(BranchingStore[GroupMember]):
    """A primary and its secondaries."""

    lane: ClassVar[str] = "group-replication"
    spec: Final[GroupReplicationSpec]
    group: Final[Group]

    def __init__(self, infra: Infrastructure, name: str) -> None:
        """Build the group in its steady state, all members ONLINE."""
        spec, branches = infra.design.group_replication[name], Branches()
        servers = {}
        for host in spec.hosts:
            process = infra.server_process("mysql", host, name, spec.restart, spec.start_at_boot)
            member = GroupMember(process, spec, branches, infra.network)
            servers[member.address] = member
        first = servers[f"mysql@{spec.members[0]}"]
        super().__init__(infra.kernel, name, servers, first, branches)
        self.spec = spec
        self.group = Group(infra.kernel, name, servers)
        self.group.settle(f"mysql@{host}" for host in spec.members)

    def redraw_tiebreakers(self) -> None:
        """Give each member a new UUID."""
        for member in self.servers.values():
            member.draw_uuid()

    def in_sync_replicas(self, master: Server) -> list[GroupMember]:
        """Return the members that receive this primary's writes."""
        primary = self.servers[master.address]
        return [member for member in self.spares if self.group.receives_heartbeats(primary, member)]

    def was_promoted(self, address: str) -> bool:
        """Return whether this server was elected in the newest view, even if still read-only."""
        return self.group.agreed.primary == address and self.servers[address].view is not None

    def is_superseded(self, server: Server) -> bool:
        """Return whether the group has a different primary."""
        return self.group.agreed.primary != server.address

    def close(self) -> None:
        """Count writes as lost if they exist only on servers outside the group."""
        primary = self.servers.get(self.group.agreed.primary, self.first_master)
        outside = (server for server in self.servers.values() if server.view is None)
        self.branches.count_stranded(
            (server.current_head() for server in outside), primary.current_head()
        )
