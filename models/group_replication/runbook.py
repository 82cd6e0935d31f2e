"""Runbook of a replication group: switchover, forcing members, and bootstrapping.

Source: the MySQL Reference Manual, "Handling a Network Partition and Loss of Quorum" and
"Restarting a Group".
"""

from functools import partial
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.group_replication.group import Group
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.store import GroupStore


class GroupRunbook(RunbookOf[GroupStore]):
    """An operator's actions on a replication group."""

    group: Final[Group]

    def __init__(self, store: GroupStore, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        self.group = store.group

    def promotable_replicas(self) -> list[GroupMember]:
        """Return the running secondaries."""
        return self.store.spares

    def list_survivors(self) -> list[GroupMember]:
        """Return the running servers that accept no writes, even those outside the group."""
        running = filter(_is_up, self.store.servers.values())
        return [server for server in running if not server.accepts_writes]

    def has_caught_up(self, server: Server) -> bool:
        """Return whether the member is ONLINE; the group waits for pending transactions."""
        return self.store.servers[server.address].member_state == "ONLINE"

    def stop_writes(self) -> None:
        """Set ``super_read_only`` on the primary."""
        for server in self.store.servers.values():
            if server.accepts_writes:
                command = f'{_cli(server)} -e "SET GLOBAL super_read_only = 1"'
                self.execute(partial(_set_read_only, server, True), command)

    def resume_writes(self) -> None:
        """Undo `stop_writes`."""
        for server in self.store.servers.values():
            is_primary = server.view is not None and server.is_master and server.view.primary
            if is_primary and server.super_read_only and self.group.has_quorum(server):
                command = f'{_cli(server)} -e "SET GLOBAL super_read_only = 0"'
                self.execute(partial(_set_read_only, server, False), command)

    def promote(self, server: Server) -> None:
        """Ask the group to make this server the primary."""
        self.request_switchover(server)

    # After the loss of quorum ------------------------------------------------------------------

    def restore_service(self) -> None:
        """Force a membership of the remaining servers, or bootstrap a group if none remain."""
        self._stop_stuck_member()
        if self.group.is_alive:
            self.resume_writes()
            return
        servers = [server for server in self.store.servers.values() if _is_up(server)]
        members = [server for server in servers if server.view == self.group.agreed]
        reachable = self.manager.access.select(members or servers)
        if not reachable:
            return
        if members:
            self._force_members(max(reachable, key=self.group.count_reachable))
        else:
            self._bootstrap(
                max(reachable, key=lambda server: (server.current_head().offset, server.address))
            )
        self._rejoin_servers()

    def force_promotion(self, server: Server) -> None:
        """Start a new group on this server. The manual requires that the old one stops first."""
        chosen = self.store.servers[server.address]
        for member in self.store.servers.values():
            if member.view is not None:
                self.group.detectors[member.address].disconnect()
        self._bootstrap(chosen)
        self._rejoin_servers()

    def take_back(self, server: Server, master: Server) -> None:
        """Add the server to the new group."""
        self._rejoin_servers()

    def _stop_stuck_member(self) -> None:
        """Take out a member that expels nobody. Members cannot be forced while it gives quorum."""
        stuck = self.group.stuck_member
        if stuck is not None and self.manager.access.select([stuck]):
            command = f'{_cli(stuck)} -e "STOP GROUP_REPLICATION"'
            self.execute(self.group.detectors[stuck.address].disconnect, command)

    def _force_members(self, first: GroupMember) -> None:
        """Force a new membership of the servers that this one can reach."""
        reached = (
            server
            for server in self.store.servers.values()
            if self.group.receives_heartbeats(first, server)
        )
        query = "-NBe 'SELECT @@group_replication_local_address'"
        listed = ",".join(f"$({_cli(member)} {query})" for member in reached)
        option = "SET GLOBAL group_replication_force_members"
        command = f"{_cli(first)} -e \"{option} = '{listed}'; {option} = ''\""
        self.execute(partial(self.group.force_members, first), command)

    def _bootstrap(self, first: GroupMember) -> None:
        """Bootstrap a new group from this server, which has the most transactions."""
        option = "SET GLOBAL group_replication_bootstrap_group"
        sql = f"STOP GROUP_REPLICATION; {option} = ON; START GROUP_REPLICATION; {option} = OFF"
        self.execute(partial(self.group.bootstrap, first), f'{_cli(first)} -e "{sql}"')

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the running servers that will not rejoin without an operator."""
        joining = self.group.joining
        return tuple(
            server.address
            for server in self.manager.select_present(self.store.servers.values())
            if _is_up(server)
            and server.view is None
            and not joining[server.address].is_auto_joining
            and not self._would_fail_to_join(server)
        )

    def _would_fail_to_join(self, server: GroupMember) -> bool:
        """Return whether a careful operator leaves a read-only server alone in a partition.

        A failed start would make it writable; see `GroupMember.run_standalone`.
        """
        if not (self.manager.has_disaster_recovery and self.group.is_alive):
            return False
        members = (self.store.servers[address] for address in self.group.agreed.members)
        is_cut_off = not all(server.is_linked_to(member.process) for member in members)
        return is_cut_off and server.super_read_only

    def reconfigure(self) -> None:
        """Add the servers outside the group back to it, bootstrapping it first if necessary."""
        if self.group.is_alive and self.group.stuck_member is None:
            self._rejoin_servers()
        else:
            self.restore_service()

    def _rejoin_servers(self) -> None:
        """Add servers back to the group. A server with errant transactions is first re-cloned."""
        donor = self.store.servers.get(self.group.agreed.primary)
        if donor is None:
            return
        for address in self.misconfigured_servers():
            server = self.store.servers[address]
            if self.store.branches.has_extra_records(server.current_head(), donor.current_head()):
                source = f"'USER'@'{donor.process.host.name}':3306 IDENTIFIED BY 'PASSWORD'"
                clone_command = f'{_cli(server)} -e "CLONE INSTANCE FROM {source}"'
                others = [other for other in self.store.servers.values() if other is not server]
                self.execute(partial(server.copy, donor, others), clone_command)
            join_command = f'{_cli(server)} -e "STOP GROUP_REPLICATION; START GROUP_REPLICATION"'
            self.execute(partial(_join, self.group, server), join_command)


def _cli(server: GroupMember) -> str:
    return f"mysql -h {server.process.host.name}"


def _is_up(server: GroupMember) -> bool:
    return server.process.running and server.phase == "open"


def _set_read_only(server: GroupMember, read_only: bool) -> None:
    server.super_read_only = read_only


def _join(group: Group, server: GroupMember) -> None:
    server.super_read_only, server.offline_mode = True, False
    group.joining[server.address].begin()
