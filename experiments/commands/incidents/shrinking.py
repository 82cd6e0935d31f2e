"""The fewest faults of a run that still cause an incident of it.

The run is simulated with fewer and fewer of its faults, each at its own time, on its own target,
for as long as it lasted (:mod:`sengu.sim.recorded_faults`). They *still cause* the incident if the
harm within its time, or for lost writes until the next incident, is at least a stated share of what
it was. The result is 1-minimal: without any one of these faults, the harm is below that share.

Earlier faults may matter too: a failover of last week put the master where today's crash strikes.
If the faults during the incident do not cause it alone, all earlier ones are tried as well.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any, Final, TypeVar

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.display import Verbatim
from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.commands.incidents.replaying import Replay, replayed
from sengu.experiments.commands.incidents.stored_run import NotReproduced, faults_in
from sengu.experiments.results.formatting import format_clock, format_elapsed, short_number
from sengu.experiments.results.metrics import HARM_COLUMNS
from sengu.experiments.simulation.recording.driven_world import build_run
from sengu.experiments.simulation.world.patch_days import is_chosen
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.recorded_faults import RecordedFault

T = TypeVar("T")

_CLASSES: Final = {"downtime": "down", "split-brain": "split-brain"}

_OF: Final = {"downtime": "down", "split-brain": "of split brain", "writes-lost": "lost"}


@dataclass(frozen=True)
class Shrunk(Answer):
    """An incident, reduced to a minimal set of faults.

    Attributes:
        incident: its row of the table ``incidents``.
        keep: the harm that was to stay, a key of `HARM_COLUMNS`; ``least_share``: how much of it.
        faults: the fewest found that still cause it, in the order of their beginning.
        kept_share: what they cause within the time of the incident, as a share of what all did. It
            may be above 1: a fault that is gone may have cut the harm short.
        considered: how many faults the run had up to the end of the incident.
        runs: how many runs it took to find this out.
        start_ns: when the incident began, on the kernel's clock (ns).
        difference: in what the incident came out otherwise than it is stored; empty: in nothing.
    """

    incident: dict[str, Any]
    keep: str
    least_share: float
    faults: tuple[RecordedFault, ...]
    kept_share: float
    considered: int
    runs: int
    start_ns: int
    difference: str = ""

    def parts(self) -> Iterable[str]:
        """The number of remaining faults, and each of them."""
        whole = self.incident[HARM_COLUMNS[self.keep]]
        much = (
            f"{short_number(whole)} writes" if self.keep == "writes-lost" else format_elapsed(whole)
        )
        count = len(self.faults)
        cause = "1 fault still causes" if count == 1 else f"{count} faults still cause"
        told = [
            f"{self.incident['id']}: of {self.considered} faults, {cause} "
            f"{100 * self.kept_share:.0f} % of its {much} {_OF[self.keep]} ({self.runs} runs)"
        ]
        for one in self.faults:
            began = format_clock(to_seconds(one.start_ns - self.start_ns))
            lasts = "" if not one.lasts_ns else f" for {format_elapsed(to_seconds(one.lasts_ns))}"
            told.append(f"  {began:>14}  {one.kind} {one.target}{lasts}  ({one.cause})")
        return [Verbatim("\n".join(told))]

    def json(self) -> object:
        """The same as plain values."""
        names = ("keep", "least_share", "kept_share", "considered", "runs")
        run_start_ns = self.start_ns - from_seconds(self.incident["start_s"])
        faults = [
            {
                "cause": one.cause,
                "kind": one.kind,
                "target": one.target,
                "start_s": to_seconds(one.start_ns - run_start_ns),
                "lasts_s": None if one.lasts_ns is None else to_seconds(one.lasts_ns),
            }
            for one in self.faults
        ]
        values = {name: getattr(self, name) for name in names}
        return {"id": self.incident["id"], **values, "faults": faults}

    def remarks(self) -> Iterable[str]:
        """In what the incident came out otherwise than it is stored."""
        return [self.difference] if self.difference else []


def shrunk(directory: Path | str, identity: str, *, keep: str | None, least_share: float) -> Shrunk:
    """Find the fewest faults that still cause an incident of a study.

    What is wrong is told as by :func:`~sengu.experiments.commands.incidents.question.shrink`.
    """
    if not 0 < least_share <= 1:
        raise IncidentError(f"the share of the harm must be above 0 and at most 1: {least_share}")
    original = replayed(directory, identity)
    keep = _harm_to_keep(original, keep)
    faults = _faults_until(original)
    trial = _Trials(original, keep, least_share)
    if not trial.still_causes(faults):
        raise NotReproduced(
            f"{original.incident['id']}: its faults, given back to it, cause {trial.harm:g} of "
            f"{trial.whole:g} ({keep})"
        )
    within = [one for one in faults if one in original.faults]
    begin = within if trial.still_causes(within) else faults
    found = tuple(fewest(begin, trial.still_causes))
    return Shrunk(
        incident=original.incident,
        keep=keep,
        least_share=least_share,
        faults=found,
        kept_share=trial.harm_of(found) / trial.whole,
        considered=len(faults),
        runs=trial.runs,
        start_ns=original.start_ns,
        difference=original.difference,
    )


def _harm_to_keep(original: Replay, keep: str | None) -> str:
    incident = original.incident
    had = [word for word, column in HARM_COLUMNS.items() if incident[column] > 0]
    if not had:
        today = f"; {original.difference}" if original.difference else ""
        raise IncidentError(
            f"{incident['id']} did no harm: no second down or split, nothing lost{today}"
        )
    if keep is None:
        return had[0]
    if keep not in HARM_COLUMNS:
        raise IncidentError(f"expected one of {', '.join(HARM_COLUMNS)}; got '{keep[:60]}'")
    if keep not in had:
        raise IncidentError(f"{incident['id']} has no {keep}; it has {' and '.join(had)}")
    return keep


def _faults_until(original: Replay) -> list[RecordedFault]:
    """All faults of the run that began before the incident ended, and what was worked on."""
    again = build_run(original.order, traced=True)
    again.kernel.run_until(original.end_ns)
    found = faults_in(again.world.trace.records)
    # One that ended later stands to the end of this record, which is all that is run again.
    begun = (one for one in found if one.start_ns <= original.end_ns)
    return [one for one in begun if is_chosen(one, original.order.profile)]


class _Trials:
    """Simulates the run with some of its faults, each selection once, and counts the runs."""

    def __init__(self, original: Replay, keep: str, least_share: float) -> None:
        self.original, self.keep = original, keep
        self.whole = float(original.incident[HARM_COLUMNS[keep]])
        self.least = least_share * self.whole
        self.harm = 0.0
        self.runs = 0
        self._known: dict[tuple[RecordedFault, ...], float] = {}

    def still_causes(self, faults: Sequence[RecordedFault]) -> bool:
        self.harm = self.harm_of(tuple(faults))
        return self.harm >= self.least

    def harm_of(self, faults: tuple[RecordedFault, ...]) -> float:
        """The harm of these faults alone within the time of the incident, s or writes."""
        if faults not in self._known:
            self.runs += 1
            self._known[faults] = self._measured(faults)
        return self._known[faults]

    def _measured(self, faults: tuple[RecordedFault, ...]) -> float:
        start_ns, end_ns = self.original.start_ns, self.original.end_ns
        if self.keep == "writes-lost":
            end_ns = max(end_ns, self.original.losses_end_ns)
        again = build_run(self.original.order, traced=False, faults=faults)
        again.kernel.run_until(start_ns)
        lost_before = again.recorder.writes_lost
        held_ns = [0]

        def add(second: str, since_ns: int, until_ns: int) -> None:
            if second == _CLASSES.get(self.keep):
                held_ns[0] += max(0, until_ns - max(since_ns, start_ns))

        again.recorder.classes.listen(add)
        # Unserved time of a split brain is downtime, too.
        again.recorder.unserved.listen(lambda unserved, *ns: add("down" * unserved, *ns))
        again.kernel.run_until(end_ns)
        lost = again.recorder.writes_lost - lost_before
        again.recorder.close()
        return lost if self.keep == "writes-lost" else to_seconds(held_ns[0])


def fewest(things: Sequence[T], still: Callable[[Sequence[T]], bool]) -> list[T]:
    """Return a 1-minimal part of ``things`` for which ``still`` holds, in their order.

    ``still`` must hold for all of them. It is asked once for each part that is tried. Fewer things
    may exist elsewhere: to find the least set of all takes a trial of every subset.

    Source: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE
    Transactions on Software Engineering 28 (2002), algorithm ddmin (delta debugging).
    """
    kept, pieces = list(things), 2
    while len(kept) > 1:
        smaller = _smaller(kept, min(pieces, len(kept)), still)
        if smaller is not None:
            kept, pieces = smaller
        elif pieces >= len(kept):
            return kept
        else:
            pieces = min(2 * pieces, len(kept))
    return kept if not still([]) else []


def _smaller(
    kept: list[T], pieces: int, still: Callable[[Sequence[T]], bool]
) -> tuple[list[T], int] | None:
    """A piece, or all but a piece, for which it still holds, and how many pieces to try next."""
    bounds = [round(len(kept) * number / pieces) for number in range(pieces + 1)]
    for first, last in pairwise(bounds):
        if pieces > 2 and still(kept[first:last]):
            return kept[first:last], 2
    for first, last in pairwise(bounds):
        rest = kept[:first] + kept[last:]
        if still(rest):
            return rest, max(pieces - 1, 2)
    return None
