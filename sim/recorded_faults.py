"""Replay all or some of the faults of an earlier run, at their original times.

Recorded faults replace the random ones (:mod:`sengu.sim.fault_sources`). Omitting a fault leaves
the targets, start times and durations of the others unchanged. Replays can therefore show which
faults were necessary for an incident.

Repair times are part of the record, so no crew is paged. A fault that was triggered by a boot is
replayed only if its host boots again at that instant, and a dormant fault stays hidden until it is
noticed.
"""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect, FaultBoard
from sengu.sim.repair import Crew


class RecordedFault(NamedTuple):
    """A fault of an earlier run; ``end_ns`` is None if it outlasted the record.

    ``number`` orders simultaneous faults. The other fields are those of
    :class:`sengu.sim.faults.FaultOccurrence`.
    """

    number: int
    cause: str
    kind: str
    target: str
    start_ns: int
    end_ns: int | None

    @property
    def lasts_ns(self) -> int | None:
        """The duration in ns, or None if the fault outlasted the record."""
        return None if self.end_ns is None else self.end_ns - self.start_ns


class RecordedSource:
    """A replacement for a random fault source that replays the ``recorded`` faults.

    ``path`` and ``crew`` must be those of the original source. They determine the *rank*, which
    orders simultaneous events. ``board`` is the registry on which faults begin and end.

    For faults that occur at random times, call :meth:`schedule_all` once. For faults that an event
    triggers, such as a boot, call :meth:`on_trigger` at each such event. A fault shorter than
    ``threshold_ns`` has no effect.

    Raises ValueError if a fault's target is not among the ``members``.
    """

    __slots__ = ("_crew", "_due", "_effects", "_rank", "_threshold_ns", "board", "kernel", "path")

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
        self._threshold_ns = threshold_ns
        self.board = board
        self.path = path
        self._crew = crew
        self._effects = dict(members)
        self._due: dict[int, list[RecordedFault]] = {}
        for record in sorted(recorded):
            if record.target not in self._effects:
                raise ValueError(f"{path}: a recorded fault has the unknown target {record.target}")
            self._due.setdefault(record.start_ns, []).append(record)
        self._rank = kernel.claim_rank(path)

    def schedule_all(self) -> None:
        """Schedule every fault at its recorded start time."""
        for start_ns in self._due:
            self.kernel.call_at(start_ns, self._rank, self._begin_due)

    def on_trigger(self) -> None:
        """Handle a triggering event: start the faults that were recorded at this instant."""
        if self.kernel.now in self._due:
            self.kernel.call_at(self.kernel.now, self._rank, self._begin_due)

    def _begin_due(self) -> None:
        # Pop them, so that a second trigger at this instant does not start them again.
        for record in self._due.pop(self.kernel.now, ()):
            self._begin(record)

    def _begin(self, record: RecordedFault) -> None:
        # The duration of a fault that a crew repairs is unknown when it begins.
        lasts_ns = record.lasts_ns if self._crew is None else None
        effect = self._effects[record.target].apply_threshold(record.lasts_ns, self._threshold_ns)
        fault = self.board.begin(record.cause, record.kind, record.target, effect, lasts_ns)
        if record.end_ns is None:
            return
        if record.end_ns == record.start_ns:
            self.board.end(fault)
        else:
            end = partial(self.board.end, fault)
            self.kernel.call_at(record.end_ns, self._end_rank(record), end)

    def _end_rank(self, record: RecordedFault) -> int:
        if self._crew is None:
            return self.kernel.claim_rank(f"{self.path}/{record.target}/end")
        return self.kernel.claim_rank(f"{self._crew.path}/{record.cause}/{record.target}")
