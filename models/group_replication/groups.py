"""The failover manager of a replication group, which elects its own primary."""

from collections.abc import Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import Cause
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.group_replication.detector import EXPEL_PERIOD_NS, SUSPECTED_AFTER_NS
from sengu.models.group_replication.group import Group
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.store import GroupStore
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.state import hidden
from sengu.sim.timer import Timer

_SWITCHOVER_TIME: Final[Distribution] = Uniform(0.05, 0.6)
"""Measured time from ``group_replication_set_as_primary()`` until writes resume."""


class GroupManager(ManagerOf[GroupStore]):
    """The failover manager of a group. ``switchover_target`` is the member an operator chose."""

    can_switch_to_newer: ClassVar[bool] = False
    """A switchover from 8.0.33 to 8.4.2 fails with error 3910, "not the lowest version in the
    group" (measured).
    """
    title: ClassVar[str] = "the group"
    needs_bootstrap: ClassVar[bool] = True
    group: Final[Group]
    switchover_timer: Final[Timer]
    switchover_target: GroupMember | None = hidden(None)

    def __init__(self, infra: Infrastructure, store: GroupStore) -> None:
        super().__init__(infra, store)
        self.group = store.group
        self.switchover_timer = Timer(infra.kernel, f"{self.path}/switch")

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether a majority of the members runs on other hosts."""
        if replica.process.host.name == lost_host:
            return False
        members = [self.store.servers[address] for address in self.group.agreed.members]
        remaining = [
            member
            for member in members
            if member.process.running and member.process.host.name != lost_host
        ]
        return 2 * len(remaining) > len(members)

    @property
    def stage(self) -> Stage:
        """The failover stage of the members that have quorum."""
        with_quorum = [
            member for member in self.store.servers.values() if self.group.has_quorum(member)
        ]
        if not with_quorum or self.group.stuck_member is not None:
            return "repair"
        primary = self.group.agreed.primary
        if any(primary in member.suspects for member in with_quorum):
            return "agree"
        leader = self.store.servers.get(primary)
        return "promote" if leader is not None and leader in with_quorum else "detect"

    @property
    def obstacle(self) -> Cause:
        """The reason why the group has no majority, or expels nobody."""
        if stuck := self.group.stuck_member:
            return Cause(
                "{} expels no member, because it still counts an earlier expulsion as pending",
                (stuck.process.host.name,),
                key="expulsion-pending",
            )

        members = [self.store.servers[address].process for address in self.group.agreed.members]
        route, hosts = self.group.network.route, [process.host.name for process in members]
        is_connected = all(route(hosts[0], host).open for host in hosts)
        if members and is_connected and all(process.running for process in members):
            return Cause(
                "the group has lost its majority, and does not regain it by itself",
                key="group-majority-not-regained",
            )
        return describe_lost_majority(members, "group members")

    @property
    def fencing_gap(self) -> Cause:
        """The reason why a second server, outside the group, can accept writes."""
        if self.store.spec.super_read_only:
            return Cause("an operator has started a second group", key="second-group")
        return Cause(
            "a member that finds no group becomes writable, because my.cnf lacks super_read_only",
            key="writable-outside-group",
        )

    @property
    def detection_ns(self) -> int:
        """The detection time: 5 s, plus ``member_expel_timeout`` rounded up to the next check."""
        expel_ns = self.store.spec.group_replication_member_expel_timeout
        return SUSPECTED_AFTER_NS + -(-expel_ns // EXPEL_PERIOD_NS) * EXPEL_PERIOD_NS

    @property
    def retained_state(self) -> Mapping[str, object]:
        """The state, membership, role and pending expulsions of each server."""
        servers = self.store.servers.values()
        return {
            server.address: (
                server.member_state,
                server.address in self.group.agreed.members,
                server.is_writable_primary,
                len(self.group.detectors[server.address].pending_expels),
            )
            for server in servers
        }

    # For operators --------------------------------------------------------------------------------

    def accepts(self, replica: Server) -> bool:
        """Return whether this member can become the primary."""
        return self.store.servers[replica.address].member_state == "ONLINE"

    @property
    def is_promoting(self) -> bool:
        """Whether a switchover is in progress."""
        return self.switchover_timer.is_pending

    @property
    def fails_over_by_quorum(self) -> bool:
        """True: only a group with a quorum has a primary."""
        return True

    def request_switchover(self, replica: Server) -> bool:
        """Run ``group_replication_set_as_primary()``, which makes the old primary read-only.

        It fails while a member is unreachable or recovering (``udf_single_primary.cc``).
        """
        member, servers = self.store.servers[replica.address], self.store.servers.values()
        is_any_recovering = any(server.member_state == "RECOVERING" for server in servers)
        if member.suspects or is_any_recovering or not self.group.has_quorum(member):
            return True
        old = self.store.servers.get(self.group.agreed.primary)
        if old is not None:
            old.super_read_only = True
        self.switchover_target = member
        drawn_ns = _SWITCHOVER_TIME.sample_ns(self.kernel.stream(self.path, "switch"))
        self.switchover_timer.set(self.kernel.now + drawn_ns, self._switch_primary)
        return True

    def _switch_primary(self) -> None:
        member = self.switchover_target
        if member is not None and self.group.has_quorum(member):
            self.group.install(member, self.group.agreed.members, member.address)

    def switchover_commands(self, replica: Server) -> tuple[str, ...]:
        """Return the switchover command, which any member accepts."""
        host = replica.process.host.name
        uuid = f"$(mysql -h {host} -Ne 'SELECT @@server_uuid')"
        return (f"mysql -h {host} -e \"SELECT group_replication_set_as_primary('{uuid}')\"",)
