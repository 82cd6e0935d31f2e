"""Runbook of a replication group: switchover, forcing members, and bootstrapping.

Source: the MySQL Reference Manual, "Handling a Network Partition and Loss of Quorum" and
"Restarting a Group".
"""

from __future__ import annotations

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
    """The runbook of a group."""

    group: Final[Group]

    def __init__(self, store: GroupStore, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        self.group = store.group

    def promotable_replicas(self) -> list[GroupMember]:
        """Return the secondaries that run."""
        return self.store.spares

    def caught_up(self, server: Server) -> bool:
        """Whether it is ONLINE: the group waits for what is under way."""
        return self.store.servers[server.address].member_state == "ONLINE"

    def stop_writes(self) -> None:
        """SET GLOBAL super_read_only at the primary."""
        for server in self.store.servers.values():
            if server.accepts_writes:
                refuses = f'{_cli(server)} -e "SET GLOBAL super_read_only = 1"'
                self.execute(partial(_refuse, server, True), refuses)

    def resume_writes(self) -> None:
        """Take that back."""
        for server in self.store.servers.values():
            leads = server.view is not None and server.is_master and server.view.primary
            if leads and server.super_read_only and self.group.has_quorum(server):
                accepts = f'{_cli(server)} -e "SET GLOBAL super_read_only = 0"'
                self.execute(partial(_refuse, server, False), accepts)

    def promote(self, server: Server) -> None:
        """Have the group make it the primary."""
        self.hand_over(server)

    # When the group cannot go on by itself -----------------------------------------------------

    def restore_service(self) -> None:
        """Go on with the members that are left, or begin a new group if there is none."""
        if self.group.lives:
            self.resume_writes()
            return
        servers = [one for one in self.store.servers.values() if _up(one)]
        members = [one for one in servers if one.view == self.group.agreed]
        if members:
            self._force(max(members, key=self.group.reached))
        elif servers:
            self._begin_anew(max(servers, key=lambda one: (one.head_now().offset, one.address)))
        self._let_join()

    def _force(self, first: GroupMember) -> None:
        """Go on with those members that it reaches."""
        reached = (one for one in self.store.servers.values() if self.group.hears(first, one))
        asks = "-NBe 'SELECT @@group_replication_local_address'"
        listed = ",".join(f"$({_cli(member)} {asks})" for member in reached)
        option = "SET GLOBAL group_replication_force_members"
        forces = f"{_cli(first)} -e \"{option} = '{listed}'; {option} = ''\""
        self.execute(partial(self.group.force, first), forces)

    def _begin_anew(self, first: GroupMember) -> None:
        """Bootstrap the server that has most."""
        option = "SET GLOBAL group_replication_bootstrap_group"
        boots = f"STOP GROUP_REPLICATION; {option} = ON; START GROUP_REPLICATION; {option} = OFF"
        self.execute(partial(self.group.bootstrap, first), f'{_cli(first)} -e "{boots}"')

    def misconfigured(self) -> tuple[str, ...]:
        """Return the servers that run and that nobody but operators will bring back."""
        joining = self.group.joining
        return tuple(
            one.address
            for one in self.store.servers.values()
            if _up(one) and one.view is None and not joining[one.address].automatic
        )

    def reconfigure(self) -> None:
        """Have them join; without a group, begin one."""
        if self.group.lives:
            self._let_join()
        else:
            self.restore_service()

    def _let_join(self) -> None:
        """Have the others join; one that has what the group lacks is cloned before."""
        donor = self.store.servers.get(self.group.agreed.primary)
        if donor is None:
            return
        for address in self.misconfigured():
            server = self.store.servers[address]
            if self.store.branches.has_extra_records(server.head_now(), donor.head_now()):
                source = f"'USER'@'{donor.process.host.name}':3306 IDENTIFIED BY 'PASSWORD'"
                clones = f'{_cli(server)} -e "CLONE INSTANCE FROM {source}"'
                others = [one for one in self.store.servers.values() if one is not server]
                self.execute(partial(server.copy, donor, others), clones)
            joins = f'{_cli(server)} -e "STOP GROUP_REPLICATION; START GROUP_REPLICATION"'
            self.execute(partial(_join, self.group, server), joins)


def _cli(server: GroupMember) -> str:
    return f"mysql -h {server.process.host.name}"


def _up(server: GroupMember) -> bool:
    return server.process.running and server.phase == "open"


def _refuse(server: GroupMember, refuses: bool) -> None:
    server.super_read_only = refuses


def _join(group: Group, server: GroupMember) -> None:
    server.super_read_only, server.offline_mode = True, False
    group.joining[server.address].begin()
