"""The replication IDs of a Redis data set, which decide whether a partial resync is possible.

Each branch of the write history corresponds to one replication ID.
"""

import math
from typing import Final

from sengu.models.base.stores.branches import Branches, Head

NO_BACKLOG: Final = math.inf
"""The backlog start offset of a server that has no backlog."""


class History(Branches):
    """The write history, extended by the offset at which each branch's backlog starts."""

    def __init__(self) -> None:
        super().__init__()
        self._backlog_from: list[float] = [NO_BACKLOG]
        self._origin: list[int] = [0]
        self.full_resyncs = 0

    def fork(self, head: Head, backlog_from: float = 0.0, *, keeps_offset: bool = True) -> Head:
        """Return the head of a new branch that begins at ``head``.

        Its master's backlog has the writes since ``backlog_from``. Unless ``keeps_offset`` is set,
        the replication offset restarts at 0.
        """
        self._backlog_from.append(backlog_from)
        origin = self._origin[head.branch] if keeps_offset else head.whole_writes
        self._origin.append(origin)
        return super().fork(head)

    def replication_offset(self, head: Head) -> int:
        """Return ``master_repl_offset`` at ``head``, counted in whole writes."""
        return head.whole_writes - self._origin[head.branch]

    def allows_partial_resync(self, master: Head, replica: Head) -> bool:
        """Return whether the master's history allows a partial resync of the replica.

        A master knows two replication IDs: its own, and the previous one up to the fork (``replid``
        and ``replid2`` in ``masterTryPartialResynchronization``, ``src/replication.c`` of Redis
        7.0.15).
        """
        if replica.branch == master.branch:
            return replica.offset <= master.offset

        fork = self._fork_of[master.branch]
        backlog_from = self._backlog_from[master.branch]
        has_previous_id = replica.branch == fork.branch
        is_in_backlog = backlog_from <= replica.offset <= fork.offset
        return has_previous_id and is_in_backlog
