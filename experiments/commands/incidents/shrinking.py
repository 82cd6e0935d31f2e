"""Find a minimal set of a run's faults that still causes one of its incidents.

The run is simulated with subsets of its faults, each with its original time, target and duration
(:mod:`sengu.sim.recorded_faults`). A subset *still causes* the incident if the impact is at least a
given fraction of the original. Impact is measured during the incident or, for lost writes, until
the next incident. The result is 1-minimal: removing any one fault brings the impact below that
fraction.

Earlier faults may matter too, because an earlier failover may have moved the master to the host
that crashes now. If the faults during the incident are not enough, all earlier ones are included.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any, Final

from sengu.experiments.api.answer import Answer
from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.commands.incidents.replaying import Replay, replay_incident
from sengu.experiments.commands.incidents.stored_run import NotReproduced, extract_faults
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.results.formatting import format_clock, format_elapsed, short_number
from sengu.experiments.results.metrics import HARM_COLUMNS
from sengu.experiments.simulation.recording.driven_world import build_run
from sengu.experiments.simulation.world.patch_days import is_independent
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.recorded_faults import RecordedFault

_CLASSES: Final = {"downtime": "down", "split-brain": "split-brain"}

_LABELS: Final = {"downtime": "of downtime", "split-brain": "of split brain", "writes-lost": "lost"}


@dataclass(frozen=True)
class Shrunk(Answer):
    """An incident, reduced to a minimal set of faults.

    Attributes:
        incident: the incident's row in the ``incidents`` table.
        keep: the kind of impact that was preserved, a key of `HARM_COLUMNS`.
        least_share: the minimum fraction of that impact that had to remain.
        faults: the minimal set that was found, in order of their start.
        kept_share: the impact of these faults, as a fraction of the original impact. It may
            exceed 1, because a removed fault may have cut the impact short.
        considered: the number of faults in the run up to the end of the incident.
        runs: the number of runs that the search took.
        start_ns: the start of the incident, on the kernel's clock.
        difference: how the replay differs from the stored incident; empty if it does not.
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
        """Return the number of remaining faults, and a line for each."""
        impact = self.incident[HARM_COLUMNS[self.keep]]
        amount = (
            f"{short_number(impact)} writes"
            if self.keep == "writes-lost"
            else format_elapsed(impact)
        )
        count = len(self.faults)
        cause = "1 fault still causes" if count == 1 else f"{count} faults still cause"
        lines = [
            f"{self.incident['id']}: of {self.considered} faults, {cause} "
            f"{100 * self.kept_share:.0f} % of the {amount} {_LABELS[self.keep]} ({self.runs} runs)"
        ]
        for fault in self.faults:
            began = format_clock(to_seconds(fault.start_ns - self.start_ns))
            lasts = (
                "" if not fault.lasts_ns else f" for {format_elapsed(to_seconds(fault.lasts_ns))}"
            )
            lines.append(f"  {began:>14}  {fault.kind} {fault.target}{lasts}  ({fault.cause})")
        return [Verbatim("\n".join(lines))]

    def json(self) -> object:
        """Return the result as plain values."""
        names = ("keep", "least_share", "kept_share", "considered", "runs")
        run_start_ns = self.start_ns - from_seconds(self.incident["start_s"])
        faults = [
            {
                "cause": fault.cause,
                "kind": fault.kind,
                "target": fault.target,
                "start_s": to_seconds(fault.start_ns - run_start_ns),
                "lasts_s": None if fault.lasts_ns is None else to_seconds(fault.lasts_ns),
            }
            for fault in self.faults
        ]
        values = {name: getattr(self, name) for name in names}
        return {"id": self.incident["id"], **values, "faults": faults}

    def remarks(self) -> Iterable[str]:
        """Return a note if the replay differs from the stored incident."""
        return [self.difference] if self.difference else []


def shrink_incident(
    directory: Path | str, incident_id: str, *, keep: str | None, least_share: float
) -> Shrunk:
    """Find a minimal set of faults that still causes an incident of a study.

    Raises the errors of :func:`~sengu.experiments.commands.incidents.question.shrink`.
    """
    if not 0 < least_share <= 1:
        raise IncidentError(f"the fraction must be above 0 and at most 1, not {least_share}")
    original = replay_incident(directory, incident_id)
    keep = _choose_impact(original, keep)
    faults = _list_faults_before_end(original)
    runner = _SubsetRunner(original, keep, least_share)
    if not runner.reproduces(faults):
        raise NotReproduced(
            f"{original.incident['id']}: replaying its faults causes only {runner.impact:g} of "
            f"{runner.total:g} ({keep})"
        )
    concurrent = [fault for fault in faults if fault in original.faults]
    candidates = concurrent if runner.reproduces(concurrent) else faults
    minimal = tuple(ddmin(candidates, runner.reproduces))
    return Shrunk(
        incident=original.incident,
        keep=keep,
        least_share=least_share,
        faults=minimal,
        kept_share=runner.measure_impact(minimal) / runner.total,
        considered=len(faults),
        runs=runner.runs,
        start_ns=original.start_ns,
        difference=original.difference,
    )


def _choose_impact(original: Replay, keep: str | None) -> str:
    incident = original.incident
    present = [name for name, column in HARM_COLUMNS.items() if incident[column] > 0]
    if not present:
        suffix = f"; {original.difference}" if original.difference else ""
        raise IncidentError(
            f"{incident['id']} caused no downtime, split brain or lost writes{suffix}"
        )
    if keep is None:
        return present[0]
    if keep not in HARM_COLUMNS:
        raise IncidentError(f"expected one of {', '.join(HARM_COLUMNS)}; got '{keep[:60]}'")
    if keep not in present:
        raise IncidentError(f"{incident['id']} has no {keep}; it has {' and '.join(present)}")
    return keep


def _list_faults_before_end(original: Replay) -> list[RecordedFault]:
    """Return the faults and planned work that started before the incident ended."""
    rerun = build_run(original.order, traced=True)
    rerun.kernel.run_until(original.end_ns)
    faults = extract_faults(rerun.world.trace.records)
    # A fault that ended later stays active to the end of the replayed period.
    started = (fault for fault in faults if fault.start_ns <= original.end_ns)
    return [fault for fault in started if is_independent(fault, original.order.profile)]


class _SubsetRunner:
    """A runner that simulates subsets of a run's faults, caching the results and counting runs."""

    def __init__(self, original: Replay, keep: str, least_share: float) -> None:
        self.original, self.keep = original, keep
        self.total = float(original.incident[HARM_COLUMNS[keep]])
        self.threshold = least_share * self.total
        self.impact = 0.0
        self.runs = 0
        self._cache: dict[tuple[RecordedFault, ...], float] = {}

    def reproduces(self, faults: Sequence[RecordedFault]) -> bool:
        self.impact = self.measure_impact(tuple(faults))
        return self.impact >= self.threshold

    def measure_impact(self, faults: tuple[RecordedFault, ...]) -> float:
        """Return the incident's impact with only these faults, in seconds or lost writes."""
        if faults not in self._cache:
            self.runs += 1
            self._cache[faults] = self._measure(faults)
        return self._cache[faults]

    def _measure(self, faults: tuple[RecordedFault, ...]) -> float:
        start_ns, end_ns = self.original.start_ns, self.original.end_ns
        if self.keep == "writes-lost":
            end_ns = max(end_ns, self.original.losses_end_ns)
        rerun = build_run(self.original.order, traced=False, faults=faults)
        rerun.kernel.run_until(start_ns)
        lost_before = rerun.recorder.writes_lost
        total_ns = [0]

        def add(service_class: str, since_ns: int, until_ns: int) -> None:
            if service_class == _CLASSES.get(self.keep):
                total_ns[0] += max(0, until_ns - max(since_ns, start_ns))

        rerun.recorder.classes.listen(add)
        # Unserved time during a split brain is downtime too.
        rerun.recorder.unserved.listen(lambda unserved, *ns: add("down" * unserved, *ns))
        rerun.kernel.run_until(end_ns)
        lost = rerun.recorder.writes_lost - lost_before
        rerun.recorder.close()
        return lost if self.keep == "writes-lost" else to_seconds(total_ns[0])


def ddmin[T](items: Sequence[T], predicate: Callable[[Sequence[T]], bool]) -> list[T]:
    """Return a 1-minimal subsequence of ``items`` that satisfies ``predicate``.

    ``predicate`` must hold for all of ``items``, and is called once for each subset that is tried.
    A smaller subset may exist: finding the global minimum would need a trial of every subset.

    Source: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE
    Transactions on Software Engineering 28 (2002), algorithm ddmin (delta debugging).
    """
    remaining, pieces = list(items), 2
    while len(remaining) > 1:
        smaller = _reduce_once(remaining, min(pieces, len(remaining)), predicate)
        if smaller is not None:
            remaining, pieces = smaller
        elif pieces >= len(remaining):
            return remaining
        else:
            pieces = min(2 * pieces, len(remaining))
    return remaining if not predicate([]) else []


def _reduce_once[T](
    items: list[T], pieces: int, predicate: Callable[[Sequence[T]], bool]
) -> tuple[list[T], int] | None:
    """Return a piece or a complement that satisfies ``predicate``, and the next granularity."""
    bounds = [round(len(items) * number / pieces) for number in range(pieces + 1)]
    for first, last in pairwise(bounds):
        if pieces > 2 and predicate(items[first:last]):
            return items[first:last], 2
    for first, last in pairwise(bounds):
        rest = items[:first] + items[last:]
        if predicate(rest):
            return rest, max(pieces - 1, 2)
    return None
