"""The group as the one that replaces its own primary."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar, Final

from sengu.models.base.hosts.ground import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import ManagerOf, describe_lost_majority
from sengu.models.base.stores.stages import Stage
from sengu.models.group_replication.detector import EXPEL_PERIOD_NS, SUSPECTED_AFTER_NS
from sengu.models.group_replication.group import Group
from sengu.models.group_replication.member import GroupMember
from sengu.models.group_replication.store import GroupStore
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.state import hidden
from sengu.sim.timer import Timer

_SWITCHES: Final[Distribution] = Uniform(0.05, 0.6)
"""Measured: from ``group_replication_set_as_primary()`` until the new primary takes writes."""


class GroupManager(ManagerOf[GroupStore]):
    """All members together; ``chosen``: whom an operator has asked them to make the primary."""

    hands_over_to_newer: ClassVar[bool] = False
    """Measured from 8.0.33 to 8.4.2: error 3910, "not the lowest version in the group"."""
    title: ClassVar[str] = "the group"
    needs_bootstrap: ClassVar[bool] = True
    group: Final[Group]
    switching: Final[Timer]
    chosen: GroupMember | None = hidden(None)

    def __init__(self, ground: Infrastructure, store: GroupStore) -> None:
        super().__init__(ground, store)
        self.group = store.group
        self.switching = Timer(ground.kernel, f"{self.path}/switch")

    # For meters --------------------------------------------------------------------------------

    def would_promote(self, stand_by: Server, without: str) -> bool:
        """Whether a majority of the members is on other hosts than that."""
        if stand_by.process.host.name == without:
            return False
        members = [self.store.servers[one] for one in self.group.agreed.members]
        left = [one for one in members if one.process.running and one.process.host.name != without]
        return 2 * len(left) > len(members)

    @property
    def stage(self) -> Stage:
        """How far the members are that have a majority."""
        speakers = [one for one in self.store.servers.values() if self.group.has_quorum(one)]
        if not speakers:
            return "repair"
        primary = self.group.agreed.primary
        if any(primary in one.suspects for one in speakers):
            return "agree"
        leader = self.store.servers.get(primary)
        return "promote" if leader is not None and leader in speakers else "detect"

    @property
    def obstacle(self) -> str:
        """The group has no majority."""
        members = [self.store.servers[address].process for address in self.group.agreed.members]
        return describe_lost_majority(members, "group members")

    @property
    def fencing_gap(self) -> str:
        """A replaced primary cannot commit, so a second writable server is outside the group."""
        if self.store.spec.super_read_only:
            return "an operator has started a second group"
        return "a member that finds no group becomes writable, as my.cnf lacks super_read_only"

    @property
    def detection_ns(self) -> int:
        """5 s of silence, and the first look after ``member_expel_timeout``."""
        expel_ns = self.store.spec.group_replication_member_expel_timeout
        return SUSPECTED_AFTER_NS + -(-expel_ns // EXPEL_PERIOD_NS) * EXPEL_PERIOD_NS

    @property
    def remembered(self) -> Mapping[str, object]:
        """Who is a member, and what each says of itself."""
        servers = self.store.servers.values()
        return {
            one.address: (one.member_state, one.address in self.group.agreed.members, one.leads)
            for one in servers
        }

    # For operators --------------------------------------------------------------------------------

    def accepts(self, stand_by: Server) -> bool:
        """Whether that member could be made the primary."""
        return self.store.servers[stand_by.address].member_state == "ONLINE"

    @property
    def at_work(self) -> bool:
        """Whether it is changing the primary because an operator asked for it."""
        return self.switching.pending

    def hand_over(self, stand_by: Server) -> bool:
        """``group_replication_set_as_primary()``: the old primary refuses writes from then on.

        It fails while a member is unreachable or recovering (``udf_single_primary.cc``).
        """
        member, servers = self.store.servers[stand_by.address], self.store.servers.values()
        recovers = any(server.member_state == "RECOVERING" for server in servers)
        if member.suspects or recovers or not self.group.has_quorum(member):
            return True
        old = self.store.servers.get(self.group.agreed.primary)
        if old is not None:
            old.super_read_only = True
        self.chosen = member
        drawn_ns = _SWITCHES.sample_ns(self.kernel.stream(self.path, "switch"))
        self.switching.set(self.kernel.now + drawn_ns, self._switch)
        return True

    def _switch(self) -> None:
        member = self.chosen
        if member is not None and self.group.has_quorum(member):
            self.group.install(member, self.group.agreed.members, member.address)

    def hand_over_commands(self, stand_by: Server) -> tuple[str, ...]:
        """Return that; any member takes the order."""
        host = stand_by.process.host.name
        uuid = f"$(mysql -h {host} -Ne 'SELECT @@server_uuid')"
        return (f"mysql -h {host} -e \"SELECT group_replication_set_as_primary('{uuid}')\"",)
