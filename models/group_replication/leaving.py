"""Clean shutdown of a group member: 57 s if clients were writing, otherwise about 6 s.

The server stops accepting connections, leaves the group, and only then closes its port
(``close_connections`` in ``mysqld.cc``, MySQL 8.0.40). Delays with no cited source were
measured.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.group_replication.detector import TERMINATE_DELAY_NS
from sengu.models.group_replication.member import GroupMember
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Uniform
from sengu.sim.state import Entity, hidden
from sengu.sim.timer import Timer

if TYPE_CHECKING:
    from sengu.models.group_replication.group import Group

_REMOVAL_DELAY: Final = Uniform(0.1, 1.1)
_CLIENT_GRACE_NS: Final = 2 * NS_PER_S
_TRANSACTION_KILL_NS: Final = 50 * NS_PER_S
"""``TRANSACTION_KILL_TIMEOUT`` in ``plugin.h``: the wait for writes in progress."""
_EXIT_DELAY: Final = Uniform(0.9, 2.0)


class ShutdownProcedure(Entity):
    """The shutdown of one member.

    ``had_writes`` is true if clients were writing when the shutdown began.
    """

    member: Final[GroupMember]
    group: Final[Group]
    had_writes: bool = hidden(False)
    timer: Final[Timer]
    removal: Final[Timer]

    def __init__(self, group: Group, member: GroupMember) -> None:
        kernel, path = member.kernel, f"{member.path}/leaving"
        super().__init__(kernel, path)
        self.group, self.member = group, member
        self.timer = Timer(kernel, f"{path}/step")
        self.removal = Timer(kernel, f"{path}/removal")

    def begin(self) -> None:
        """Request removal from the group, which then elects a primary without any timeout."""
        now = self.kernel.now
        self.had_writes = self.member.write_rate_per_s > 0
        if self.member.view is None:
            self._exit()
            return
        removal_ns = _REMOVAL_DELAY.sample_ns(self.kernel.stream(self.path, "leaves"))
        self.removal.set(now + removal_ns, self._remove)
        self.timer.set(now + TERMINATE_DELAY_NS, self._stop_xcom)

    def _remove(self) -> None:
        proposer, members = self.group.find_quorum_peer(self.member), self.group.agreed.members
        if proposer is not None and self.member.address in members:
            self.group.install(proposer, [peer for peer in members if peer != self.member.address])

    def _stop_xcom(self) -> None:
        """Stop XCom. The server reports its old state and role until this point."""
        self.group.disconnect(self.member)
        self.member.view, self.member.super_read_only = None, True
        self.member.member_state = "OFFLINE"
        self.timer.set(self.kernel.now + _CLIENT_GRACE_NS, self._drop_clients)

    def _drop_clients(self) -> None:
        self.member.disconnections += 1
        if self.had_writes:
            self.timer.set(self.kernel.now + _TRANSACTION_KILL_NS, self._exit)
        else:
            self._exit()

    def _exit(self) -> None:
        drawn_ns = _EXIT_DELAY.sample_ns(self.kernel.stream(self.path, "ends"))
        self.timer.set(self.kernel.now + drawn_ns, self.member.process.finished)

    def reset(self) -> None:
        """Cancel the remaining steps after the process has ended."""
        self.timer.clear()
        self.removal.clear()
