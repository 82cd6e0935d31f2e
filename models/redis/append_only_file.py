"""The append-only file on a stalled disk, which blocks the server's only command thread.

Source: ``flushAppendOnlyFile`` in ``src/aof.c`` of Redis 7.0.15 and 2.8.19. With ``appendfsync
always``, that thread calls fsync before it replies. With ``everysec``, a background thread does,
and the command thread postpones its write for 2 s. The write then waits for the pending fsync (the
comment on ``no-appendfsync-on-rewrite`` in ``redis.conf``). A blocked server does not answer PING,
so its peers see it as hung. Writes are assumed to arrive all the time, on replicas too.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.sim.clock import NS_PER_S
from sengu.sim.state import Entity, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_POSTPONED_NS: Final = 2 * NS_PER_S


class AppendOnlyFile(Entity):
    """The file of one server. ``blocked`` is the incarnation that waits for the disk, or 0."""

    process: Final[Process]
    syncs_always: Final[bool]
    postponed: Final[Timer]
    blocked: int = state(0)

    def __init__(self, process: Process, *, syncs_always: bool) -> None:
        super().__init__(process.kernel, f"{process.path}/aof")
        self.process, self.syncs_always = process, syncs_always
        self.postponed = Timer(self.kernel, f"{self.path}/postponed")
        Watch(self.kernel, f"{self.path}/stall", self._stalled_incarnation, self._on_stall, 0)

    def _stalled_incarnation(self) -> int:
        process = self.process
        return process.incarnation if process.host.disk_stalls and process.alive else 0

    def _on_stall(self, incarnation: int) -> None:
        self.postponed.clear()
        if self.process.alive and self.blocked == self.process.incarnation:
            self.process.end_hang()
        self.blocked = 0
        if incarnation and self.syncs_always:
            self._block()
        elif incarnation:
            next_sync_ns = self.kernel.stream(self.path, "next-sync").between(0, NS_PER_S)
            self.postponed.set(self.kernel.now + next_sync_ns + _POSTPONED_NS, self._block)

    def _block(self) -> None:
        if self._stalled_incarnation():
            self.blocked = self.process.incarnation
            self.process.hang()
