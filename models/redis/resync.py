"""Resynchronisation of a replica: partial from the backlog, or full from a snapshot.

Source: Redis 7.0.15, ``src/replication.c``. A partial resync sends the missing part of the backlog
(``masterTryPartialResynchronization``).

For a diskless full resync, ``shouldStartChildReplication`` counts ``repl-diskless-sync-delay`` from
the first waiting replica, then forks a child that streams to all waiting replicas. A replica that
arrives during the transfer waits for the next one (``syncCommand``, case 2), which
``checkChildrenDone`` in ``server.c`` starts when this one ends. A child without readers is killed
(``rdbPipeReadHandler``).
"""

from dataclasses import dataclass
from typing import Final

PINGS_PER_S: Final = 0.1
"""The rate of a master's PINGs to its replicas (``repl-ping-replica-period``, 10 s)."""

# Sizes in the replication stream of a PING and of the PUBLISH of a Sentinel's hello, assuming
# 9-character addresses, a 40-character run ID and an 8-character master name.
_PING_BYTES: Final = 14
_HELLO_BYTES: Final = 133


def bytes_since(writes: float, write_bytes: int, elapsed_s: float, hellos_per_s: float) -> float:
    """Return the bytes that ``writes`` and the background traffic add to the backlog.

    Every Sentinel is assumed to publish hellos, even while it is down, so the backlog fills
    slightly too fast. The backlog is never freed (``repl-backlog-ttl``).
    """
    other_per_s = PINGS_PER_S * _PING_BYTES + hellos_per_s * _HELLO_BYTES
    return writes * write_bytes + elapsed_s * other_per_s


@dataclass
class _Snapshot:
    begins_ns: int
    ends_ns: int
    readers: set[str]


class Snapshots:
    """The diskless snapshots of one master: at most one in progress and one scheduled."""

    def __init__(self) -> None:
        self._snapshots: list[_Snapshot] = []

    def join(self, reader: str, now_ns: int, due_ns: int, transfer_ns: int) -> int:
        """Join the next snapshot, and return the time at which its transfer ends, in ns.

        ``due_ns`` is when a snapshot would start if no other were scheduled or in progress.
        """
        self._drop_finished_snapshots(now_ns)

        last = self._snapshots[-1] if self._snapshots else None
        if last is None or last.begins_ns <= now_ns:
            busy_until_ns = 0 if last is None else last.ends_ns
            begins_ns = max(now_ns, due_ns, busy_until_ns)
            last = _Snapshot(begins_ns=begins_ns, ends_ns=begins_ns + transfer_ns, readers=set())
            self._snapshots.append(last)

        last.readers.add(reader)
        return last.ends_ns

    def leave(self, reader: str) -> None:
        """Remove a reader. A snapshot without readers is cancelled."""
        for snapshot in self._snapshots:
            snapshot.readers.discard(reader)
        self._snapshots = [snapshot for snapshot in self._snapshots if snapshot.readers]

    def _drop_finished_snapshots(self, now_ns: int) -> None:
        self._snapshots = [snapshot for snapshot in self._snapshots if snapshot.ends_ns > now_ns]
