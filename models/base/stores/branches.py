"""Write history as a tree, in which a data set is a position on a branch.

With asynchronous replication, data sets diverge. A promoted server starts a new branch at the
position that it had received, and whatever the old master acknowledged beyond it exists nowhere
else. A position counts acknowledged writes since the start of the run, so lost writes are the
difference of two positions and no individual write is simulated.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple


class Head(NamedTuple):
    """The contents of a data set: the first ``offset`` acknowledged writes along ``branch``.

    ``checkpoints`` counts records that servers add themselves. Losing these does not affect
    clients, but a physical replica cannot follow a branch that lacks one of its records.
    ``padding`` is unused log space, measured in writes; it advances the log position but not
    ``offset``.
    """

    branch: int
    offset: float
    checkpoints: int = 0
    padding: float = 0.0

    @property
    def whole_writes(self) -> int:
        """The number of complete writes, by which elections rank replicas.

        The nearer of two replicas always has a larger fraction of the next write. Real replicas
        have all of a write or none, so they usually tie.
        """
        return int(self.offset)


EMPTY = Head(branch=0, offset=0.0)


class Branches:
    """The branches of one replicated data set; branch 0 is the root."""

    def __init__(self) -> None:
        self._fork_of: list[Head] = [EMPTY]
        self.lost = 0.0
        self.total_losses = 0
        self._stranded: dict[int, float] = {}

    def fork(self, head: Head) -> Head:
        """Return the head of a new branch that begins at ``head``."""
        self._fork_of.append(head)
        return head._replace(branch=len(self._fork_of) - 1)

    def count_shared_writes(self, first: Head, second: Head) -> float:
        """Return how many acknowledged writes two data sets share."""
        return self._common_prefix(first, second).offset

    def has_extra_records(self, first: Head, second: Head) -> bool:
        """Return whether ``first`` has a write or a checkpoint that ``second`` lacks."""
        shared = self._common_prefix(first, second)
        return first.offset - shared.offset >= 0.5 or first.checkpoints > shared.checkpoints

    def _common_prefix(self, first: Head, second: Head) -> Head:
        """Return the position up to which two data sets have the same history."""
        while first.branch != second.branch:
            if first.branch > second.branch:
                first = self._project_onto_parent(first)
            else:
                second = self._project_onto_parent(second)
        return _earlier_head(first, second)

    def discard(self, head: Head, surviving: list[Head]) -> float:
        """Discard a data set, and return the number of its writes that no survivor has.

        These writes are counted as lost.
        """
        lost = self.count_missing_writes(head, surviving)
        self.lost += max(0.0, lost - self._stranded.pop(head.branch, 0.0))
        return lost

    def count_stranded(self, heads: Iterable[Head], current: Head) -> None:
        """At the end of a run, count as lost the writes that are in ``heads`` but not ``current``.

        They are not counted again in a later run, nor when they are discarded.
        """
        surviving, stranded = [current], defaultdict[int, float](float)
        for head in heads:
            if (writes := self.count_missing_writes(head, surviving)) >= 0.5:
                stranded[head.branch] += writes
                surviving.append(head)
        for branch, writes in stranded.items():
            counted = self._stranded.get(branch, 0.0)
            self._stranded[branch] = max(counted, writes)
            self.lost += self._stranded[branch] - counted

    def count_missing_writes(self, head: Head, surviving: list[Head]) -> float:
        """Return the number of writes in ``head`` that no ``surviving`` head has."""
        shared = max(
            (self.count_shared_writes(head, survivor) for survivor in surviving), default=0.0
        )
        return max(0.0, head.offset - shared)

    def _project_onto_parent(self, head: Head) -> Head:
        fork = self._fork_of[head.branch]
        return _earlier_head(fork, head)


def _earlier_head(first: Head, second: Head) -> Head:
    checkpoints = min(first.checkpoints, second.checkpoints)
    return Head(first.branch, min(first.offset, second.offset), checkpoints)
