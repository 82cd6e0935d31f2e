"""A primary's view of one standby (``pg_stat_replication``).

Source: PostgreSQL 15, ``replication/walsender.c``. An unresponsive standby stays in the view until
``wal_sender_timeout``. One that closes its connection, or crashes while its host is reachable, is
removed immediately.
"""

from typing import TYPE_CHECKING, Final

from sengu.sim.alarm import Alarm
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import compute_resume_time
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.postgresql.server import PostgresqlServer


class WalSender(Entity):
    """The primary's WAL sender for one standby.

    ``connected`` is whether the primary considers the standby connected. The alarm
    ``responses_resume`` is due while the primary's packets get a response, even a reset. After a
    partition, it becomes due only at the next TCP retransmission.
    """

    primary: Final[PostgresqlServer]
    standby: Final[PostgresqlServer]
    silence: Final[Alarm]
    responses_resume: Final[Alarm]
    cut_ns: int = hidden(0)
    connected: bool = state(False)

    def __init__(self, primary: PostgresqlServer, standby: PostgresqlServer) -> None:
        kernel = primary.kernel
        super().__init__(kernel, f"{primary.address}<{standby.address}/wal-sender")
        self.primary = primary
        self.standby = standby
        self.silence = Alarm(kernel, f"{self.path}/wal-sender-timeout")
        self.responses_resume = Alarm(kernel, f"{self.path}/answered")
        self.responses_resume.arm(0)
        Watch(
            kernel,
            f"{self.path}/path",
            lambda: self._is_standby_reachable,
            self._on_path_change,
            initial=True,
        )
        Watch(
            kernel,
            f"{self.path}/flows",
            lambda: self.is_streaming,
            self._on_flow_change,
            initial=False,
        )
        Watch(
            kernel, f"{self.path}/closed", lambda: self._is_closed, self._on_closed, initial=False
        )

    @computed
    def is_streaming(self) -> bool:
        """Whether the standby receives this primary's WAL and acknowledges it."""
        receiver = self.standby.receiver
        replies = receiver.is_streaming and receiver.stream.replies.carries
        return replies and self.standby.primary is self.primary

    @property
    def _is_closed(self) -> bool:
        """Whether the primary has detected the end of the connection."""
        if not self.connected or self.is_streaming:
            return False
        if not self.primary.process.alive or self.silence.due:
            return True
        standby = self.standby
        is_open = (
            standby.process.alive
            and standby.primary is self.primary
            and standby.receiver.primary_incarnation
        )
        # At the instant when the standby's host loses power, the alarm is not yet disarmed.
        return self.responses_resume.due and self._is_standby_reachable and not is_open

    @property
    def _is_standby_reachable(self) -> bool:
        """Whether packets reach the standby's host, and its responses come back."""
        local, remote = self.primary.process.host, self.standby.process.host
        return self.primary.network.route(local.name, remote.name).open and remote.running

    def _on_path_change(self, reached: bool) -> None:
        if reached:
            self.responses_resume.arm(compute_resume_time(self.kernel.now, self.cut_ns, None))
        else:
            self.cut_ns = self.kernel.now
            self.responses_resume.disarm()

    def _on_flow_change(self, is_flowing: bool) -> None:
        if is_flowing:
            self.connected = True
            self.silence.disarm()
        else:
            self.silence.arm(self.kernel.now + self.primary.spec.wal_sender_timeout)

    def _on_closed(self, closed: bool) -> None:
        if closed:
            self.connected = False
            self.silence.disarm()
