"""Metrics from the stages of outages: detection time, and clients stuck on the old master."""

from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

lazy import pyarrow
lazy from pyarrow import compute

from sengu.experiments.results.parquet import iter_batches
from sengu.experiments.results.schema import ResultsError
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.summary import Point
from sengu.experiments.results.wording import STAGES
from sengu.sim.clock import format_duration
lazy from sengu.models.assembly.design.design import DesignSpec

if TYPE_CHECKING:
    from sengu.experiments.estimate.result import StudyResult

_INCIDENT: Final = ("design", "profile", "replication", "incident")
"""The columns that identify an incident."""

DECISIVE_SHARE: Final = 0.2
"""Heuristic: an assumption is mentioned if it causes at least this share of the downtime."""


def detection_times(directory: Path) -> dict[Point, Interval]:
    """Return each point's mean detection time in seconds, over incidents with a true failover.

    Detection time is the downtime in the stages ``detect`` and ``agree``: from the master's failure
    until the failover begins. If an incident has several failovers, its time is divided among them.
    """
    detection_s = sum_stages(directory, ("detect", "agree"), by=_INCIDENT)

    samples = defaultdict[Point, list[float]](list)
    for batch in iter_batches(directory, "incidents", (*_INCIDENT, "failovers_true")):
        for row in batch.to_pylist():
            incident = tuple(row[column] for column in _INCIDENT)
            failovers = row["failovers_true"]
            if failovers and incident in detection_s:
                samples[row["design"], row["profile"]].append(detection_s[incident] / failovers)
    return {point: replace(mean(times), period="failover") for point, times in samples.items()}


def sum_stages(
    directory: Path, stages: Sequence[str], *, by: Sequence[str]
) -> dict[tuple[object, ...], float]:
    """Return the seconds of downtime in some stages, grouped by the columns ``by``."""
    totals_s = defaultdict[tuple[object, ...], float](float)
    # Older studies have no stages table.
    with suppress(ResultsError):
        for rows in iter_batches(directory, "stages", (*by, "stage", "class_down_s")):
            chosen = rows.filter(compute.is_in(rows["stage"], pyarrow.array(stages)))
            for row in chosen.to_pylist():
                totals_s[tuple(row[column] for column in by)] += row["class_down_s"]
    return totals_s


def describe_stuck_clients(result: StudyResult) -> list[str]:
    """Return a note on the design most affected by stuck clients, if they cause much downtime."""
    shares = result.estimates.measure_stuck_shares()
    affected = [
        point
        for point in result.points
        if shares.get((point.design_name, point.profile_name), 0.0) >= DECISIVE_SHARE
    ]
    if not affected:
        return []

    worst = max(affected, key=lambda point: shares[point.design_name, point.profile_name])
    share = min(1.0, shares[worst.design_name, worst.profile_name])
    cause = STAGES["stuck"]
    stage = f"With {worst.design_name}, {100 * share:.0f} % of the downtime is due to {cause}."
    return [f"{stage} {_describe_assumption(worst.design)}".rstrip()]


def _describe_assumption(design: DesignSpec) -> str:
    """Describe the client behaviour that causes stuck clients, and the key that changes it."""
    sticky_clients = {
        f"applications.{application}.stores.{store}": use
        for application, spec in design.applications.items()
        for store, use in spec.stores.items()
        if not use.leaves_on_read_only
    }
    if not sticky_clients:
        return ""

    (path, use), *others = sticky_clients.items()
    basis = f"That is how {use.client} behaves" if use.client else "Assumed"
    lifetime = use.max_lifetime
    until = f"for up to {format_duration(lifetime)}" if lifetime else "until an operator acts"
    likewise = ", and likewise for each other store" if others else ""
    return (
        f"{basis}: a client that connects before the name has moved stays on the read-only server "
        f"{until}. If your clients reconnect: --set {path}.leaves-on-read-only=yes{likewise}."
    )
