"""Blocking reconnects: each attempt to reach an unresponsive secondary stalls the whole group.

XCom is single-threaded, and ``dial`` in ``xcom_transport.cc`` blocks for up to 1 s. ``sender_task``
waits 0.1 s before the next attempt, and 1 s longer after each failure, up to 10 s. A connection is
closed once its send buffer has been full for 10 s (``tcp_reaper_task``). The attempts continue for
as long as the host is unresponsive, even after its expulsion (``tests/fidelity/data/mysql-group``,
secondary-gone).

Once attempts are 11 s apart they are no longer simulated, because a client that waits for 1 s then
gets a response.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from sengu.models.group_replication.member import GroupMember
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.group_replication.group import Group

_PRIMARY_BUFFER_NS: Final = 4 * NS_PER_S
_SECONDARY_BUFFER_NS: Final = from_seconds(18.8)
"""The time to fill a send buffer, measured at 45 writes a second. More writes fill it sooner."""

IDLE_TIMEOUT_NS: Final = 10 * NS_PER_S
_CONNECT_TIMEOUT_NS: Final = NS_PER_S
_FIRST_WAIT_NS: Final = from_seconds(0.1)
_WAIT_INCREASE_NS: Final = NS_PER_S
_ATTEMPTS: Final = 11


class BlockingReconnect(Entity):
    """The blocking reconnection attempts of one member.

    ``is_buffer_full`` is set once its send buffer to an unresponsive member is full.
    ``is_dialling`` is set during a connection attempt, which blocks all other work.
    """

    member: Final[GroupMember]
    group: Final[Group]
    is_buffer_full: bool = state(False)
    is_dialling: bool = state(False)
    attempts: int = hidden(0)
    timer: Final[Timer]

    def __init__(self, group: Group, member: GroupMember) -> None:
        kernel, path = member.kernel, f"{member.path}/dialling"
        super().__init__(kernel, path)
        self.group, self.member = group, member
        self.timer = Timer(kernel, f"{path}/step")
        Watch(
            kernel,
            f"{path}/filling",
            self._is_buffer_filling,
            self._on_buffer_filling_change,
            initial=False,
        )
        Watch(kernel, f"{path}/over", self._should_stop, self._on_stop_change, initial=False)

    def _is_any_host_silent(self, addresses: Iterable[str]) -> bool:
        members = self.group.members
        return any(self.group.is_silent(self.member, members[address]) for address in addresses)

    def _is_buffer_filling(self) -> bool:
        """Return whether writes continue while another member's host is unresponsive."""
        group, member = self.group, self.member
        if not group.has_quorum(member) or not self._is_any_host_silent(group.agreed.members):
            return False
        primary = group.members.get(group.agreed.primary)
        return primary is not None and group.receives_heartbeats(member, primary)

    def _on_buffer_filling_change(self, is_filling: bool) -> None:
        if is_filling and not self.is_buffer_full:
            is_primary = self.group.agreed.primary == self.member.address
            wait_ns = _PRIMARY_BUFFER_NS if is_primary else _SECONDARY_BUFFER_NS
            self.timer.set(self.kernel.now + wait_ns, self._on_buffer_full)
        elif not self.is_buffer_full:
            self.timer.clear()

    def _on_buffer_full(self) -> None:
        self.is_buffer_full, self.attempts = True, 0
        self.timer.set(self.kernel.now + IDLE_TIMEOUT_NS, self._dial)

    def _should_stop(self) -> bool:
        """Return whether all hosts respond again, or this member has died."""
        return self.is_buffer_full and not (
            self.member.process.alive and self._is_any_host_silent(self.group.members)
        )

    def _on_stop_change(self, should_stop: bool) -> None:
        if should_stop:
            self.is_buffer_full = self.is_dialling = False
            self.timer.clear()

    def _dial(self) -> None:
        self.is_dialling = True
        self.timer.set(self.kernel.now + _CONNECT_TIMEOUT_NS, self._on_connect_timeout)

    def _on_connect_timeout(self) -> None:
        self.is_dialling = False
        wait_ns = _FIRST_WAIT_NS + self.attempts * _WAIT_INCREASE_NS
        self.attempts += 1
        if self.attempts < _ATTEMPTS:
            self.timer.set(self.kernel.now + wait_ns, self._dial)
