"""Simulate the run of a stored incident again, with the current models.

Random streams are keyed by seed and replication, so the same faults occur at the same times. The
result is identical to the stored one, unless a later version has changed a model.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.errors import StudyRefused
from sengu.experiments.simulation.recording.driven_world import DrivenWorld, RunConfig, build_run
from sengu.experiments.simulation.recording.rows import RunKey, incident_rows
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.study.spec_json import study_from_document
from sengu.experiments.study.storage import read_document
from sengu.models.base.errors import SenguError
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.recorded_faults import RecordedFault
from sengu.sim.trace import Record

MIN_MARGIN_NS: Final = 15 * NS_PER_S

_ID_COLUMNS: Final = ("incident", "id")
"""The columns that identify an incident; they change if an earlier incident appears or vanishes."""
_MAX_REPORTED_COLUMNS: Final = 3

_STEP_NS: Final = 86_400 * NS_PER_S


class NotReproduced(SenguError):
    """Raised if a stored incident does not occur when its run is simulated again."""

    exit_code = 1


def load_run_config(directory: Path, incident: Mapping[str, Any]) -> RunConfig:
    """Return the parameters of the run that the incident belongs to.

    Raises IncidentError if the directory contains no study, or if the study cannot be read because
    a later version wrote it or its ``spec.json`` was edited.
    """
    try:
        study = study_from_document(read_document(directory), directory)
    except StudyRefused as error:
        raise IncidentError(f"the incident cannot be run again: {error}") from None
    names = [(point.design_name, point.profile_name) for point in study.points]
    point = (str(incident["design"]), str(incident["profile"]))
    if point not in names:
        raise IncidentError(f"{directory}: spec.json has no {point[0]} under {point[1]}")
    return study.order(names.index(point), int(incident["replication"]))


@dataclass(frozen=True)
class IncidentRun:
    """A re-simulated run, stopped at the start of the next incident.

    Attributes:
        incident: the replayed row of the incident, with its stored id.
        number: the index of the incident in the run.
        difference: how the replay differs from the stored incident; empty if it does not.
        run: the simulated world and its recorder, which has finished recording.
        collector: the timeline lanes that were collected during the run.
        start_ns, end_ns: the period to report, on the kernel's clock.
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
        """The kernel time until which lost writes are attributed to the incident."""
        later = self.run.recorder.incidents[self.number + 1 :]
        return later[0].start_ns if later else self.run.kernel.now


def resimulate(config: RunConfig, stored: Mapping[str, Any], margin_share: float) -> IncidentRun:
    """Simulate a run again, with a trace, until an incident is over.

    Args:
        config: the configuration of the run.
        stored: the row of the incident, or some of its columns.
        margin_share: the margin to report before and after the incident, as a fraction of the
            incident's duration. The margin is at least 15 s.

    Raises NotReproduced if no incident occurs at the time of the stored incident.
    """
    run = build_run(config, traced=True)
    collector = Collector(run.world, run.recorder.outage)
    _, end_ns = _compute_report_window(stored, margin_share, config)
    run.kernel.run_until(end_ns)
    stored_end_ns = config.start_ns + from_seconds(stored["end_s"])
    # If the incident lasts longer than the stored one, follow it to its end.
    while run.recorder.open is not None and run.recorder.open.start_ns < stored_end_ns:
        if end_ns == config.end_ns:
            break
        end_ns = min(2 * end_ns - run.recorder.open.start_ns, config.end_ns)
        run.kernel.run_until(end_ns)
    _run_until_next_incident(run, config.end_ns)
    run.recorder.close()
    collector.close()
    rows = incident_rows(
        RunKey(config.design_name, config.profile_name, config.replication), run.recorder
    )
    match = _find_matching(stored, rows)
    if match is None:
        raise NotReproduced(
            f"{stored['id']}: this version of sengu simulates no incident at that time, "
            "but the study recorded one: "
            f"{stored['cause']} {stored['target']}".rstrip()
        )
    incident = {**match, **{name: stored[name] for name in _ID_COLUMNS}}
    start_ns, last_ns = _compute_report_window(match, margin_share, config)
    difference = _describe_difference(stored, incident)
    return IncidentRun(
        incident, int(match["incident"]), difference, run, collector, start_ns, min(last_ns, end_ns)
    )


def _run_until_next_incident(run: DrivenWorld, end_ns: int) -> None:
    """Run until the next incident starts, since lost writes are attributed until then."""
    finished = len(run.recorder.incidents)
    while run.recorder.open is None and len(run.recorder.incidents) == finished:
        if run.kernel.now >= end_ns:
            break
        run.kernel.run_until(min(run.kernel.now + _STEP_NS, end_ns))


def _compute_report_window(
    incident: Mapping[str, Any], share: float, config: RunConfig
) -> tuple[int, int]:
    """Return the period in which an incident is reported."""
    start_ns, end_ns = (
        config.start_ns + from_seconds(incident[key]) for key in ("start_s", "end_s")
    )
    margin_ns = max(MIN_MARGIN_NS, round(share * (end_ns - start_ns)))
    return max(config.start_ns, start_ns - margin_ns), min(end_ns + margin_ns, config.end_ns)


def _find_matching(
    stored: Mapping[str, Any], rows: Sequence[dict[str, Any]]
) -> dict[str, Any] | None:
    """Return the incident that starts when the stored one does, or else overlaps it the most."""
    number, start_s, end_s = int(stored["incident"]), stored["start_s"], stored["end_s"]
    if number < len(rows) and rows[number]["start_s"] == start_s:
        return rows[number]
    overlapping = [row for row in rows if row["start_s"] <= end_s and row["end_s"] >= start_s]

    def rank_by_overlap(row: Mapping[str, Any]) -> tuple[bool, float]:
        shared_s = min(row["end_s"], end_s) - max(row["start_s"], start_s)
        return row["start_s"] == start_s, shared_s

    return max(overlapping, key=rank_by_overlap, default=None)


def _describe_difference(stored: Mapping[str, Any], incident: Mapping[str, Any]) -> str:
    differences = [
        f"{column} is {incident[column]} here and {value} in the study"
        for column, value in stored.items()
        # None: the study was stored without this column.
        if value is not None and incident[column] != value
    ]
    if not differences:
        return ""
    more = len(differences) - _MAX_REPORTED_COLUMNS
    others = f"; {more} more columns differ" if more > 0 else ""
    listed = "; ".join(differences[:_MAX_REPORTED_COLUMNS])
    return f"{stored['id']} differs from the stored incident: {listed}{others}"


def extract_faults(records: Sequence[Record]) -> tuple[RecordedFault, ...]:
    """Return the faults of a trace in order of their start; ``end_ns`` is None if unfinished."""
    faults: dict[int, RecordedFault] = {}
    for record in records:
        if record.event not in ("fault-begin", "fault-end"):
            continue
        fields: dict[str, Any] = dict(record.fields)
        number = int(fields["fault"])
        if record.event == "fault-begin":
            identity = (str(fields["cause"]), str(fields["kind"]), str(fields["target"]))
            faults[number] = RecordedFault(number, *identity, record.time_ns, None)
        else:
            faults[number] = faults[number]._replace(end_ns=record.time_ns)
    return tuple(faults.values())
