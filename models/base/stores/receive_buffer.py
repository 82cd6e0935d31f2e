"""The socket receive buffer of a hung replica.

The kernel keeps accepting the replication stream for a stopped process. The replica reads it when
it resumes, even if its master has failed by then. This was measured with Redis 7.0.15 and
PostgreSQL 15.18 (``tests/fidelity/data/chains``). A paused or partitioned host receives nothing.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.stores.branches import Head
from sengu.models.base.stores.replicated_data import ReplicatedData
from sengu.sim.clock import to_seconds
from sengu.sim.state import Entity, hidden
from sengu.sim.watch import Watch

CAPACITY_BYTES: Final = 65536
"""The receive window, rounded from a measurement: with a default ``tcp_rmem`` of 131072, the socket
of a stopped reader took 70 to 78 kB (``tests/fidelity/data/chains``)."""


class ReceiveBuffer(Entity):
    """Writes that have reached a replica's host, but not its process.

    ``source`` is the master whose stream currently fills the buffer. ``unread`` is the position up
    to which data was buffered from earlier sources, or None if there is no such data.
    """

    replica: Final[ReplicatedData]
    write_bytes: Final[int]
    source: ReplicatedData | None = hidden(None)
    unread: Head | None = hidden(None)

    def __init__(self, replica: ReplicatedData, write_bytes: int) -> None:
        super().__init__(replica.kernel, f"{replica.path}/receive-buffer")
        self.replica = replica
        self.write_bytes = write_bytes

    def fill_while(self, arrives: Callable[[], bool]) -> None:
        """Buffer incoming data whenever the process is hung and ``arrives()`` is true."""
        process = self.replica.process

        def source() -> ReplicatedData | None:
            hangs = not process.running and process.listening
            return self.replica.replication_source() if hangs and arrives() else None

        no_source: ReplicatedData | None = None
        Watch(self.kernel, f"{self.path}/source", source, self.switch_to, no_source)

    @property
    def head(self) -> Head:
        """The position that the replica would reach by reading the buffer now."""
        own_head = self.replica.current_head()
        if self.source is None or (sent := self.source.current_head()).branch != own_head.branch:
            return self.unread or own_head
        lag_s = to_seconds(self.replica.lag_ns(self.source))
        arrived = sent.offset - self.source.peak_accepted_per_s(self.kernel.now) * lag_s
        full = own_head.offset + CAPACITY_BYTES / self.write_bytes
        if arrived > full:
            return own_head._replace(offset=full)
        return sent._replace(offset=max(own_head.offset, arrived))

    def switch_to(self, source: ReplicatedData | None) -> None:
        """Retain the data received so far, and buffer data from ``source`` from now on."""
        if self.source is not None:
            self.unread = self.head
        self.source = source

    def drain(self) -> None:
        """Apply the buffered writes to the replica's data."""
        self.switch_to(None)
        if self.unread is not None:
            self.replica.head, self.replica.head_since_ns = self.unread, self.kernel.now
            self.unread = None
