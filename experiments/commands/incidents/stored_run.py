"""The run of a stored incident, simulated anew with the models of today.

A run draws from streams that are keyed by seed and replication. So the same faults strike again at
the same moments, and all comes out as it is stored, unless a later version models it otherwise.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.simulation.recording.driven_world import DrivenWorld, RunOrder, build_run
from sengu.experiments.simulation.recording.rows import Point, incident_rows
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.spec_json import study_from
from sengu.experiments.study.storage import read_document
from sengu.models.base.errors import SenguError
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.recorded_faults import RecordedFault
from sengu.sim.trace import Record

LEAST_AROUND_NS: Final = 15 * NS_PER_S

_NAMES: Final = ("incident", "id")
"""The columns that number an incident: an earlier one may have come or gone."""
_COLUMNS_TOLD: Final = 3

_STEP_NS: Final = 86_400 * NS_PER_S


class NotReproduced(SenguError):
    """An incident that does not happen any more: there is nothing to be shown."""

    exit_code = 1


def order_of(directory: Path, incident: Mapping[str, Any]) -> RunOrder:
    """The run that the incident is of.

    Raises IncidentError if the directory holds no study, or one that cannot be read: it is of a
    later version, or somebody has edited ``spec.json``.
    """
    try:
        study = study_from(read_document(directory), directory)
    except StudyRefused as error:
        raise IncidentError(f"the incident cannot be run again: {error}") from None
    names = [(point.design_name, point.profile_name) for point in study.points]
    point = (str(incident["design"]), str(incident["profile"]))
    if point not in names:
        raise IncidentError(f"{directory}: spec.json has no {point[0]} under {point[1]}")
    return study.order(names.index(point), int(incident["replication"]))


@dataclass(frozen=True)
class IncidentRun:
    """A run that has gone on until the incident after one of its incidents.

    Attributes:
        incident: the row of the incident as it comes out, under the id that it is stored with.
        number: which incident of the run it is, from 0.
        difference: in what it is another than the stored one, in a line; empty if it is the same.
        run: the world and its recorder, which is closed.
        collector: the lanes, closed.
        start_ns, end_ns: from when until when to tell, on the kernel's clock (ns).
    """

    incident: dict[str, Any]
    number: int
    difference: str
    run: DrivenWorld
    collector: Collector
    start_ns: int
    end_ns: int

    @property
    def losses_end_ns(self) -> int:
        """Until when lost writes are charged to the incident, on the kernel's clock (ns)."""
        later = self.run.recorder.incidents[self.number + 1 :]
        return later[0].start_ns if later else self.run.kernel.now


def simulated_anew(order: RunOrder, stored: Mapping[str, Any], around_share: float) -> IncidentRun:
    """Run a run again, traced, until an incident is over.

    Args:
        order: the run.
        stored: the row of the incident, or some of its columns.
        around_share: what to tell before and after it, as a share of its length, 15 s at least.

    Raises NotReproduced if no incident comes out at its time.
    """
    run = build_run(order, traced=True)
    collector = Collector(run.world)
    _, end_ns = _around(stored, around_share, order)
    run.kernel.run_until(end_ns)
    stored_end_ns = order.start_ns + from_seconds(stored["end_s"])
    # An incident that lasts longer than it did is told to its end, too.
    while run.recorder.open is not None and run.recorder.open.start_ns < stored_end_ns:
        if end_ns == order.end_ns:
            break
        end_ns = min(2 * end_ns - run.recorder.open.start_ns, order.end_ns)
        run.kernel.run_until(end_ns)
    _run_until_the_next(run, order.end_ns)
    run.recorder.close()
    collector.close()
    rows = incident_rows(
        Point(order.design_name, order.profile_name, order.replication), run.recorder
    )
    found = _same_time(stored, rows)
    if found is None:
        raise NotReproduced(
            f"{stored['id']}: this sengu has no incident at that time, and the study has one: "
            f"{stored['cause']} {stored['target']}".rstrip()
        )
    incident = {**found, **{name: stored[name] for name in _NAMES}}
    start_ns, last_ns = _around(found, around_share, order)
    difference = _difference(stored, incident)
    return IncidentRun(
        incident, int(found["incident"]), difference, run, collector, start_ns, min(last_ns, end_ns)
    )


def _run_until_the_next(run: DrivenWorld, end_ns: int) -> None:
    """Go on until another incident has begun: an incident is charged with losses until then."""
    over = len(run.recorder.incidents)
    while run.recorder.open is None and len(run.recorder.incidents) == over:
        if run.kernel.now >= end_ns:
            break
        run.kernel.run_until(min(run.kernel.now + _STEP_NS, end_ns))


def _around(incident: Mapping[str, Any], share: float, order: RunOrder) -> tuple[int, int]:
    """The time window in which an incident is reported, ns."""
    start_ns, end_ns = (
        order.start_ns + from_seconds(incident[key]) for key in ("start_s", "end_s")
    )
    around_ns = max(LEAST_AROUND_NS, round(share * (end_ns - start_ns)))
    return max(order.start_ns, start_ns - around_ns), min(end_ns + around_ns, order.end_ns)


def _same_time(stored: Mapping[str, Any], rows: Sequence[dict[str, Any]]) -> dict[str, Any] | None:
    """The incident that begins as the stored one does, or has the most of its time in common."""
    number, start_s, end_s = int(stored["incident"]), stored["start_s"], stored["end_s"]
    if number < len(rows) and rows[number]["start_s"] == start_s:
        return rows[number]
    near = [row for row in rows if row["start_s"] <= end_s and row["end_s"] >= start_s]

    def in_common(row: Mapping[str, Any]) -> tuple[bool, float]:
        shared_s = min(row["end_s"], end_s) - max(row["start_s"], start_s)
        return row["start_s"] == start_s, shared_s

    return max(near, key=in_common, default=None)


def _difference(stored: Mapping[str, Any], incident: Mapping[str, Any]) -> str:
    found = [
        f"{column} is {incident[column]} here and {value} in the study"
        for column, value in stored.items()
        # None: the study was stored without this column.
        if value is not None and incident[column] != value
    ]
    if not found:
        return ""
    more = len(found) - _COLUMNS_TOLD
    others = f"; {more} more columns differ" if more > 0 else ""
    return f"{stored['id']} came out otherwise: {'; '.join(found[:_COLUMNS_TOLD])}{others}"


def faults_in(records: Sequence[Record]) -> tuple[RecordedFault, ...]:
    """The faults of a trace in the order of their beginning; ends that it lacks are None."""
    begun: dict[int, RecordedFault] = {}
    for record in records:
        if record.event not in ("fault-begin", "fault-end"):
            continue
        words: dict[str, Any] = dict(record.fields)
        number = int(words["fault"])
        if record.event == "fault-begin":
            what = (str(words["cause"]), str(words["kind"]), str(words["target"]))
            begun[number] = RecordedFault(number, *what, record.time_ns, None)
        else:
            begun[number] = begun[number]._replace(end_ns=record.time_ns)
    return tuple(begun.values())
