"""The append-only file on a stalled disk, which blocks the server's only command thread.

Source: ``flushAppendOnlyFile`` in ``src/aof.c`` of Redis 7.0.15 and 2.8.19. With ``appendfsync
always``, that thread calls fsync before it replies. With ``everysec`` and ``no`` it only writes,
and blocks when the file system does. A blocked server does not answer PING, so its peers see it as
hung. Writes are assumed to arrive all the time, on replicas too.
"""

from typing import Final

from sengu.models.base.hosts.host import JOURNAL_COMMIT_NS
from sengu.models.base.hosts.process import Process
from sengu.sim.clock import NS_PER_S
from sengu.sim.state import Entity, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_BLOCKS_AFTER_NS: Final = {
    "always": (0, 0),
    "everysec": (6 * NS_PER_S, 7 * NS_PER_S),
    "no": (0, JOURNAL_COMMIT_NS),
}
"""The range of the time from a stall until the thread blocks, by ``appendfsync``.

A fit to ``tests/fidelity/data/disk-stalls``. With ``everysec``, the journal was committed just
before the stall, and each write is postponed for 2 s while an fsync is pending.
"""


class AppendOnlyFile(Entity):
    """The file of one server. ``blocked`` is the incarnation that waits for the disk, or 0."""

    process: Final[Process]
    appendfsync: Final[str]
    blocks: Final[Timer]
    blocked: int = state(0)

    def __init__(self, process: Process, appendfsync: str) -> None:
        super().__init__(process.kernel, f"{process.path}/aof")
        self.process = process
        self.appendfsync = appendfsync
        self.blocks = Timer(self.kernel, f"{self.path}/blocks")
        Watch(self.kernel, f"{self.path}/stall", self._stalled_incarnation, self._on_stall, 0)

    def _stalled_incarnation(self) -> int:
        process = self.process
        is_stalled = process.host.disk_stalls and process.alive
        return process.incarnation if is_stalled else 0

    def _on_stall(self, incarnation: int) -> None:
        self.blocks.clear()
        was_blocked = self.process.alive and self.blocked == self.process.incarnation
        if was_blocked:
            self.process.end_hang()
        self.blocked = 0

        if incarnation:
            now = self.kernel.now
            low_ns, high_ns = _BLOCKS_AFTER_NS[self.appendfsync]
            share = self.kernel.stream(self.path, "blocks").uniform_at(now)
            delay_ns = low_ns + round(share * (high_ns - low_ns))
            self.blocks.set(now + delay_ns, self._block)

    def _block(self) -> None:
        if self._stalled_incarnation():
            self.blocked = self.process.incarnation
            self.process.hang()
