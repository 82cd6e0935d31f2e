"""WAL streaming between primary and standby, and its delay after a partition.

Soon after a partition starts, both ends have unacknowledged data, which TCP retransmits with
exponential backoff. Streaming therefore resumes later than the network does, by up to the length of
the partition. This delays synchronous commits and a fast shutdown.

Source: PostgreSQL 15. An idle primary still logs a snapshot 15 s after the last one
(``LOG_SNAPSHOT_INTERVAL_MS`` in ``postmaster/bgwriter.c``), and sends a keepalive after half of
``wal_sender_timeout`` (``WalSndKeepaliveIfNecessary`` in ``replication/walsender.c``).
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.network.tcp_direction import Sender, TcpDirection
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.network import Route
from sengu.sim.state import Entity

if TYPE_CHECKING:
    from sengu.models.postgresql.wal_receiver import WalReceiver

_SNAPSHOT_NS: Final = from_seconds(15)


class WalStream(Entity):
    """Both directions of one connection: changes to the standby, and its replies."""

    receiver: Final[WalReceiver]
    changes: Final[TcpDirection]
    replies: Final[TcpDirection]

    def __init__(self, kernel: Kernel, receiver: WalReceiver) -> None:
        super().__init__(kernel, f"{receiver.path}/stream")
        self.receiver = receiver
        changes = Sender(self._is_partitioned, self._next_change_ns, lambda _: None)
        self.changes = TcpDirection(kernel, f"{self.path}/changes", self._route, changes)
        replies = Sender(self._is_partitioned, self._next_reply_ns, lambda _: None)
        self.replies = TcpDirection(kernel, f"{self.path}/replies", self._route, replies)

    def renew(self) -> None:
        """Reset both directions, because the connection has ended or is new."""
        self.changes.reset()
        self.replies.reset()

    def _route(self) -> Route | None:
        server, primary = self.receiver.server, self.receiver.server.primary
        if primary is None:
            return None
        return server.network.route(server.process.host.name, primary.process.host.name)

    def _is_partitioned(self) -> bool:
        """Return whether there is a connection, and its packets are being lost."""
        server, route = self.receiver.server, self._route()
        if self.receiver.primary_incarnation == 0 or server.primary is None or route is None:
            return False
        local, remote = server.process.host, server.primary.process.host
        return not (route.open and local.running and remote.running)

    def _draw_uniform(self, purpose: str) -> float:
        return self.kernel.stream(self.path, purpose).uniform_at(self.kernel.now)

    def _next_change_ns(self) -> int:
        """Return when the primary next has something to send.

        A write is sent even if its commit then waits for this standby.
        """
        now, primary = self.kernel.now, self.receiver.server.primary
        if primary is None:
            return now
        offered_per_s = primary.offered_per_s()
        if offered_per_s > 0:
            return now + from_seconds(self._draw_uniform("write") / offered_per_s)
        if (
            self._draw_uniform("in-flight")
            < primary.peak_accepted_per_s(now) * self._commit_round_trip_s()
        ):
            return now
        if primary.peak_accepted_per_s(now - _SNAPSHOT_NS):
            return now + round(self._draw_uniform("snapshot") * _SNAPSHOT_NS)
        answered_ago_ns = (
            self._draw_uniform("reply") * self.receiver.server.spec.wal_receiver_status_interval
        )
        return now + primary.spec.wal_sender_timeout // 2 - round(answered_ago_ns)

    def _commit_round_trip_s(self) -> float:
        """Return a write's round-trip time in seconds, including the standby's disk flush."""
        server, route = self.receiver.server, self._route()
        round_trip_ns = 0 if route is None else route.forward.delay_ns + route.back.delay_ns
        return to_seconds(server.process.host.fsync_ns + round_trip_ns)

    def _next_reply_ns(self) -> int:
        """Return when the standby next reports: one status interval after its last reply."""
        now, server = self.kernel.now, self.receiver.server
        interval_ns = server.spec.wal_receiver_status_interval
        if server.primary is not None and server.primary.peak_accepted_per_s(now):
            return now + interval_ns
        return now + round(self._draw_uniform("status") * interval_ns)
