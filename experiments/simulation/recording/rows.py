"""The rows of a run's tables (columns: ``experiments/results/schema.py``)."""

from collections.abc import Iterable
from typing import Any, NamedTuple, cast

from sengu.experiments.results.schema import CLASS_COLUMNS, RUNS, incident_id
from sengu.experiments.simulation.recording.recorder import RecordedIncident, Recorder
from sengu.experiments.simulation.recording.rest_state import read_masters
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.models.base.stores.stages import STAGES
from sengu.sim.clock import to_seconds

Row = dict[str, Any]

_CLASS_COLUMNS = cast("dict[AvailabilityClass, str]", CLASS_COLUMNS)


class RunKey(NamedTuple):
    """The key that identifies a run."""

    design: str
    profile: str
    replication: int

    def columns(self) -> Row:
        """Return the key columns that every table starts with."""
        return {"design": self.design, "profile": self.profile, "replication": self.replication}


def run_row(point: RunKey, recorder: Recorder) -> Row:
    """Return the row of ``runs``; the recorder must be closed."""
    totals = recorder.totals()
    horizon_s = to_seconds(recorder.world.kernel.now - recorder.start_ns)
    return {
        **point.columns(),
        "status": "ok",
        "error": "",
        "horizon_s": horizon_s,
        "request_success_share": min(1.0, totals["served_s"] / horizon_s),
        **{column: recorder.class_seconds(name) for name, column in _CLASS_COLUMNS.items()},
        "split_brain_downtime_s": recorder.split_brain_downtime_s,
        "split_brain_written_s": recorder.split_written_s,
        **{column.name: totals[column.name] for column in RUNS if column.name in totals},
        "name_empty_s": recorder.name_state_seconds("empty"),
        "name_wrong_s": recorder.name_state_seconds("wrong"),
        "name_double_s": recorder.name_state_seconds("double"),
        "recovery_debt_s": to_seconds(recorder.debt.totals_ns.get(True, 0)),
        "incidents": len(recorder.incidents),
        "total_downtime_s": recorder.total_downtime_s,
        "service_year": recorder.earlier_runs + 1,
        "escalated_s": recorder.escalated_s,
        "masters": " ".join(read_masters(recorder.world)),
    }


def load_rows(point: RunKey, recorder: Recorder) -> list[Row]:
    """Return the rows of ``loads``, one for each backend instance, sorted by name."""
    counters = recorder.totals()
    requests_by_application: dict[str, float] = {}
    for load in recorder.loads:
        backend = load.backend
        requests_by_application.setdefault(backend.name, 0.0)
        requests_by_application[backend.name] += counters[f"requests {backend.process.path}"]

    rows = []
    for load in recorder.loads:
        backend = load.backend
        requests = counters[f"requests {backend.process.path}"]
        row = {
            **point.columns(),
            "application": backend.name,
            "backend": backend.process.path,
            "requests": requests,
            "share": requests / max(requests_by_application[backend.name], 1e-9),
            "overloaded_s": counters[f"overloaded_s {backend.process.path}"],
            "takeover_per_s": max([load.takeover.value, *load.takeover.totals_ns]),
        }
        rows.append(row)
    return rows


def incident_rows(point: RunKey, recorder: Recorder) -> list[Row]:
    """Return the rows of ``incidents``, in order of time."""
    return [
        _incident_row(point, number, incident, recorder.start_ns)
        for number, incident in enumerate(recorder.incidents)
    ]


def _incident_row(point: RunKey, number: int, incident: RecordedIncident, origin_ns: int) -> Row:
    class_ns = incident.seconds_ns
    return {
        **point.columns(),
        "incident": number,
        "id": incident_id(*point, number),
        "start_s": to_seconds(incident.start_ns - origin_ns),
        "end_s": to_seconds(incident.end_ns - origin_ns),
        "duration_s": to_seconds(incident.end_ns - incident.start_ns),
        "cause": incident.cause,
        "target": incident.target,
        "faults": incident.faults,
        "class_down_s": to_seconds(class_ns.get("down", 0)),
        "split_brain_s": to_seconds(class_ns.get("split-brain", 0)),
        "degraded_s": to_seconds(class_ns.get("degraded", 0)),
        "unprotected_s": to_seconds(class_ns.get("unprotected", 0)),
        "writes_lost": incident.writes_lost,
        "failovers_true": incident.failovers_true,
        "failovers_false": incident.failovers_false,
        "total_downtime_s": incident.total_downtime_s,
        "escalated_s": incident.escalated_s,
        "longest_split_s": to_seconds(max(incident.episode_ns.values(), default=0)),
        "longest_fault_s": incident.longest_fault_s,
        "stale_s": incident.stale_s,
        "writes_missed": incident.writes_missed,
    }


def cause_rows(point: RunKey, recorder: Recorder) -> list[Row]:
    """Return the rows of ``causes``. Each incident is attributed to its first fault."""
    sums: dict[str, Row] = {}
    for incident in recorder.incidents:
        row = sums.setdefault(incident.cause, _empty_cause_row(point, incident.cause))
        row["total_downtime_s"] += incident.total_downtime_s
        row["class_down_s"] += to_seconds(incident.seconds_ns.get("down", 0))
        row["split_brain_s"] += to_seconds(incident.seconds_ns.get("split-brain", 0))
        row["incidents"] += 1
    return [sums[cause] for cause in sorted(sums)]


def _empty_cause_row(point: RunKey, cause: str) -> Row:
    key = {**point.columns(), "cause": cause}
    return {
        **key,
        "class_down_s": 0.0,
        "split_brain_s": 0.0,
        "incidents": 0,
        "total_downtime_s": 0.0,
    }


def store_rows(point: RunKey, recorder: Recorder) -> list[Row]:
    """Return the rows of ``stores``: the impact on each store, attributed as in ``causes``."""
    rows = []
    for store in recorder.world.stores:
        sums: dict[str, Row] = {}
        for incident in recorder.incidents:
            split_ns = incident.split_ns.get(store, 0)
            lost = incident.writes_lost_of[store]
            if not split_ns and not lost:
                continue
            row = sums.setdefault(incident.cause, _empty_store_row(point, store, incident.cause))
            row["split_brain_s"] += to_seconds(split_ns)
            row["writes_lost"] += lost

        rows += [sums[cause] for cause in sorted(sums)]
        if not sums:
            # An empty row distinguishes an unharmed store from a run of an earlier version.
            rows.append(_empty_store_row(point, store, ""))
    return rows


def _empty_store_row(point: RunKey, store: str, cause: str) -> Row:
    key = {**point.columns(), "store": store, "cause": cause}
    return {**key, "split_brain_s": 0.0, "writes_lost": 0.0}


def stage_rows(point: RunKey, recorder: Recorder) -> list[Row]:
    """Return the rows of ``stages``: the downtime of each incident, by stage.

    The rows add up to the downtime of the incident and of the run, to the nanosecond. Raises
    AssertionError if they do not.
    """
    rows: list[Row] = []
    for number, incident in enumerate(recorder.incidents):
        stage_ns = incident.stages_ns
        _check_sum(f"incident {number}", stage_ns.values(), incident.seconds_ns.get("down", 0))
        rows += [
            {
                **point.columns(),
                "incident": number,
                "stage": stage,
                "class_down_ns": stage_ns[stage],
                "class_down_s": to_seconds(stage_ns[stage]),
            }
            for stage in STAGES
            if stage in stage_ns
        ]

    down_ns = recorder.classes.totals_ns.get("down", 0)
    _check_sum("the run", (row["class_down_ns"] for row in rows), down_ns)
    return rows


def _check_sum(label: str, parts_ns: Iterable[int], total_ns: int) -> None:
    sum_ns = sum(parts_ns)
    if sum_ns != total_ns:
        raise AssertionError(f"{label}: the stages sum to {sum_ns} ns, not {total_ns} ns")
