"""The WAL position that a leader publishes while its cycles are skipped.

Source: ``update_lock`` in ``ha.py`` writes the position in each cycle, and ``is_lagging`` compares
a replica with it. The position grows linearly between changes of the write rate, so the value of
the last skipped cycle can be computed at such a change, and when skipping ends.
"""

from typing import Final

from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.patroni.cluster import Status
from sengu.models.postgresql.server import PostgresqlServer
from sengu.sim.clock import to_seconds
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden


class SkippedStatus(Entity):
    """The writer of the ``status`` key for the skipped ``cycles`` of a leader.

    The server had the status ``start`` at ``start_ns``, and has written at ``rate_per_s`` since.
    Its own position is of no use when skipping ends, because a crash may have truncated it.
    """

    server: Final[PostgresqlServer]
    keys: Final[LeasedKeys]
    cycles: Regular | None = hidden(None)
    start: Status = hidden(Status())
    start_ns: int = hidden(0)
    rate_per_s: float = hidden(0.0)

    def __init__(self, path: str, server: PostgresqlServer, keys: LeasedKeys) -> None:
        super().__init__(server.kernel, path)
        self.server = server
        self.keys = keys
        server.on_rate_change = self._on_rate_change

    def begin(self, cycles: Regular) -> None:
        """Treat the status as written at each of the ``cycles`` from now on."""
        self.cycles = cycles
        self.start = Status(self.server.position(), self.server.timeline)
        self.start_ns = self.kernel.now
        self.rate_per_s = self.server.write_rate_per_s

    def end(self) -> None:
        """Publish the status of the last skipped cycle, and stop."""
        if self.cycles is None:
            return
        last_ns = self.cycles.last_tick_at_or_before(self.kernel.now)
        self.cycles = None
        if last_ns is not None and last_ns >= self.start_ns:
            position = self.start.position + self.rate_per_s * to_seconds(last_ns - self.start_ns)
            self.keys.put_implicitly("status", self.start._replace(position=position))

    def _on_rate_change(self) -> None:
        if (cycles := self.cycles) is not None:
            self.end()
            self.begin(cycles)
