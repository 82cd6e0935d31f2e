"""A standby's connection to its primary: connecting, receiving WAL and detecting failure.

Source: PostgreSQL 15, ``replication/walreceiver.c`` and ``WaitForWALToBecomeAvailable`` in
``access/transam/xlogrecovery.c``. A primary that crashes resets the connection; an unresponsive one
is detected after ``wal_receiver_timeout``. The standby retries immediately, and then every
``wal_retrieve_retry_interval``.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.postgresql.wal_stream import WalStream
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.postgresql.server import PostgresqlServer

# An estimate: a login and the handshake take some milliseconds.
_HANDSHAKE_NS: Final = from_seconds(0.02)


class WalReceiver(Entity):
    """The WAL receiver of a standby.

    ``primary_incarnation`` identifies the primary process that it is connected to, and is 0 while
    it is disconnected. ``diverged_from`` is the primary and timeline from which this standby has
    diverged, if any.
    """

    server: Final[PostgresqlServer]
    silence: Final[Alarm]
    attempts: Final[Ticker]
    stream: Final[WalStream]
    primary_incarnation: int = state(0)
    diverged_from: tuple[PostgresqlServer, int] | None = state(None)

    def __init__(self, server: PostgresqlServer) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.address}/wal-receiver")
        self.server = server
        self.silence = Alarm(kernel, f"{self.path}/wal-receiver-timeout")
        self.attempts = Ticker(
            kernel,
            f"{self.path}/attempts",
            self._retry_schedule(),
            self._would_connect,
            self._connect,
        )
        self.stream = WalStream(kernel, self)
        server.socket.fill_while(lambda: self._is_receiving)
        Watch(
            kernel,
            f"{self.path}/flows",
            lambda: self.is_streaming,
            self._on_flow_change,
            initial=False,
        )
        Watch(
            kernel, f"{self.path}/broken", lambda: self._is_broken, self._on_broken, initial=False
        )

    def _retry_schedule(self) -> Regular:
        first_ns = self.kernel.now + _HANDSHAKE_NS
        return Regular(first_ns, self.server.spec.wal_retrieve_retry_interval)

    @computed
    def is_streaming(self) -> bool:
        """Whether the standby is reading the primary's WAL. It stops while a flush is pending."""
        process = self.server.process
        return process.running and not process.host.disk_stalls and self._is_receiving

    @property
    def _is_receiving(self) -> bool:
        """Whether the primary's WAL reaches its socket."""
        primary = self.server.primary
        return (
            primary is not None
            and self.primary_incarnation > 0
            and self.primary_incarnation == primary.process.incarnation
            and primary.process.running
            and self.stream.changes.carries
            and self._is_reachable(primary)
        )

    def _is_reachable(self, primary: PostgresqlServer) -> bool:
        local, remote = self.server.process.host.name, primary.process.host.name
        return self.server.network.route(local, remote).is_responsive

    @property
    def _is_broken(self) -> bool:
        """Whether the standby has detected the end of the connection."""
        primary = self.server.primary
        if self.primary_incarnation == 0:
            return False
        if primary is None or not self.server.process.alive or self.silence.due:
            return True
        same = primary.process.alive and self.primary_incarnation == primary.process.incarnation
        return not same and self._is_reachable(primary) and primary.process.host.running

    def _on_flow_change(self, is_flowing: bool) -> None:
        # A Patroni that was blocked on this hung server may have repointed it in the meantime.
        if is_flowing and self.is_streaming:
            self.silence.disarm()
            self.server.start_receiving()
        else:
            self.server.stop_receiving()
            if self.primary_incarnation:
                self.silence.arm(self.kernel.now + self.server.spec.wal_receiver_timeout)

    def _on_broken(self, broken: bool) -> None:
        if broken:
            self.reconnect()

    def reconnect(self) -> None:
        """Drop the connection, and retry immediately."""
        self.primary_incarnation, self.diverged_from = 0, None
        self.silence.disarm()
        self.stream.renew()
        self.attempts.reschedule_ticks(self._retry_schedule())

    def _would_connect(self) -> bool:
        server, primary = self.server, self.server.primary
        return (
            self.primary_incarnation == 0
            and primary is not None
            and server.in_recovery
            and server.process.running
            and not (server.process.disk_full or server.has_stalled_disk)
            and server.phase == "open"
            and primary.process.running
            and primary.phase == "open"
            and self._is_reachable(primary)
            and self.diverged_from != (primary, primary.timeline)
        )

    def _connect(self) -> None:
        primary = self.server.primary
        assert primary is not None
        # ``WalRcvFetchTimeLineHistoryFiles`` runs even if the standby cannot follow.
        self.server.newest_known_timeline = max(self.server.newest_known_timeline, primary.timeline)
        if self.server.has_diverged_from(primary):
            self.diverged_from = (primary, primary.timeline)
            self.server.record("diverged", primary=primary.address)
        else:
            self.primary_incarnation = primary.process.incarnation
