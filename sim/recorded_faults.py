"""Faults from the record of an earlier run: all of them or some, at the same times as then.

They take the place of random faults (:mod:`sengu.sim.fault_sources`). Leaving one out changes
nothing about the others: each has the same target, begins at the same moment and lasts as long.
This answers which faults of an incident were needed for it.

Repairs are part of the record, so no crew is paged. A fault that came with a boot still needs that
boot, at that moment; a dormant one still waits to be noticed.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect, Fault, FaultBoard
from sengu.sim.repair import Crew


class RecordedFault(NamedTuple):
    """A fault of an earlier run; ``end_ns`` is None if it stood to the end of the record.

    ``number`` orders faults that began at one moment; the rest is as in
    :class:`sengu.sim.faults.Fault`.
    """

    number: int
    cause: str
    kind: str
    target: str
    start_ns: int
    end_ns: int | None

    @property
    def lasts_ns(self) -> int | None:
        """How long it lasted, ns; None if it stood to the end of the record."""
        return None if self.end_ns is None else self.end_ns - self.start_ns


class RecordedSource:
    """Strikes when, what and for as long as ``recorded`` says, in the place of a drawn source.

    ``path`` and ``crew`` are those of that source, so that what happens at one moment happens in
    the same order. Call :meth:`schedule_all`, or :meth:`occasion` at each occasion.

    As there, one that was over before ``threshold_ns`` does nothing.

    Raises ValueError for a fault of a target that is none of the ``members``.
    """

    __slots__ = ("_crew", "_due", "_effects", "_felt_ns", "_rank", "board", "kernel", "path")

    def __init__(
        self,
        kernel: Kernel,
        board: FaultBoard,
        path: str,
        members: Sequence[tuple[str, Effect]],
        recorded: Sequence[RecordedFault],
        crew: Crew | None = None,
        threshold_ns: int = 0,
    ) -> None:
        self.kernel = kernel
        self._felt_ns = threshold_ns
        self.board = board
        self.path = path
        self._crew = crew
        self._effects = dict(members)
        self._due: dict[int, list[RecordedFault]] = {}
        for one in sorted(recorded):
            if one.target not in self._effects:
                raise ValueError(f"{path}: a recorded fault strikes {one.target}")
            self._due.setdefault(one.start_ns, []).append(one)
        self._rank = kernel.claim_rank(path)

    def schedule_all(self) -> None:
        """Have every fault begin when it began."""
        for start_ns in self._due:
            self.kernel.call_at(start_ns, self._rank, self._strike)

    def occasion(self) -> None:
        """Strike if a fault was brought by an occasion at this very moment."""
        if self.kernel.now in self._due:
            self.kernel.call_at(self.kernel.now, self._rank, self._strike)

    def _strike(self) -> None:
        # Taken out, so that a second occasion at this moment does not begin them again.
        for one in self._due.pop(self.kernel.now, ()):
            self._begin(one)

    def _begin(self, one: RecordedFault) -> None:
        # The length of a fault that a crew repairs is not known when it begins.
        lasts_ns = one.lasts_ns if self._crew is None else None
        effect = self._effects[one.target].felt(one.lasts_ns, self._felt_ns)
        fault = self.board.begin(one.cause, one.kind, one.target, effect, lasts_ns)
        if one.end_ns is None:
            return
        if one.end_ns == one.start_ns:
            self.board.end(fault)
        else:
            self.kernel.call_at(one.end_ns, self._end_rank(one), partial(self._end, fault))

    def _end(self, fault: Fault) -> None:
        self.board.end(fault)

    def _end_rank(self, one: RecordedFault) -> int:
        if self._crew is None:
            return self.kernel.claim_rank(f"{self.path}/{one.target}/end")
        return self.kernel.claim_rank(f"{self._crew.path}/{one.cause}/{one.target}")
