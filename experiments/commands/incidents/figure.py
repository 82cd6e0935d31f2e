"""The timeline of a stored incident, drawn from a replay of its run."""

from typing import Any, Final

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.commands.incidents.stored_run import (
    NotReproduced,
    load_run_config,
    resimulate,
)
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.stored_study import StoredStudy
from sengu.experiments.figures.timeline import MAX_ROWS, draw_timeline, harm_title
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.metrics import HARM
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.timeline.record import Timeline
from sengu.experiments.simulation.timeline.timeline import build_timeline

MARGIN_SHARE: Final = 0.08
"""The margin shown before and after the incident, as a fraction of the incident's duration."""

DOWN: Final = "down"

NAME_KINDS: Final = ("name", "names", "application", "class", "split-brain")
"""The kinds of lane in the `names` figure: published names, clients and the service state."""

COLUMNS: Final = (
    *("replication", "incident", "id", "start_s", "end_s", "cause", "target"),
    *("class_down_s", "total_downtime_s", "split_brain_s", "writes_lost"),
)


def plot_incident_timeline(study: StoredStudy, target: PlotTarget) -> Axes:
    """Plot all lanes of the chosen incident; by default, the incident with the most downtime."""
    return _plot_stored(study, target, None)


def plot_names_timeline(study: StoredStudy, target: PlotTarget) -> Axes:
    """Plot the published names during the chosen incident, and the effect on users."""
    return _plot_stored(study, target, NAME_KINDS)


def _plot_stored(study: StoredStudy, target: PlotTarget, kinds: tuple[str, ...] | None) -> Axes:
    stored = select_incident(study)
    try:
        replay = resimulate(load_run_config(study.directory, stored), stored, MARGIN_SHARE)
    except (IncidentError, NotReproduced) as error:
        raise NotDrawable(str(error)) from None
    origin_ns = replay.run.recorder.incidents[replay.number].start_ns
    timeline = build_timeline(replay.collector, replay.start_ns, replay.end_ns, origin_ns)
    differs, rows = bool(replay.difference), study.choice.rows
    return draw_incident(replay.incident, timeline, target, kinds=kinds, differs=differs, rows=rows)


def draw_incident(
    incident: dict[str, Any],
    timeline: Timeline,
    target: PlotTarget,
    *,
    kinds: tuple[str, ...] | None = None,
    differs: bool = False,
    rows: int | None = None,
) -> Axes:
    """Draw at most ``rows`` lanes of an incident, optionally only those of some ``kinds``.

    With ``differs``, the footnote says that the replay differs from the stored incident. Raises
    NotDrawable if ``kinds`` is given and no published name changed.
    """
    intervals = drop_always_down_lanes(timeline.intervals, timeline.named)
    if kinds is not None:
        intervals = intervals[intervals["kind"].isin(kinds)]
        if not intervals["kind"].isin(NAME_KINDS[:1]).any():
            raise NotDrawable(f"no name changed in {incident['id']}")
    marks = timeline.marks[timeline.marks["lane"].isin(set(intervals["lane"]))]
    lanes = Timeline(intervals, marks, timeline.origin_s, timeline.named)
    harm = _describe_harm(incident, timeline, brief=True)
    title = choose_title(
        format_incident_title(incident, timeline),
        f"{incident['cause']}: {harm}",
        capitalise_first(harm),
    )
    source = f"Incident {incident['id']}."  # The id has the design and the profile.
    if differs:
        source += " Replayed with a different result."
    return draw_timeline(lanes, target, title=title, rows=rows or MAX_ROWS, source=source)


def drop_always_down_lanes(intervals: pd.DataFrame, named: tuple[str, ...] = ()) -> pd.DataFrame:
    """Drop the lanes that are down throughout, such as Sentinels that were moved long ago.

    The figure starts before the first fault, so everything that the incident affects is up at
    first. The ``named`` lanes stay.
    """
    always_down = intervals.groupby("lane", sort=False)["state"].agg(
        lambda states: set(states) == {DOWN}
    )
    return intervals[~intervals["lane"].map(always_down) | intervals["lane"].isin(named)]


def select_incident(study: StoredStudy) -> dict[str, Any]:
    """Return the selected incident; by default the worst by downtime, then by split brain.

    Raises NotDrawable if there is none.
    """
    table = study.table("incidents", COLUMNS)
    incident_id = study.choice.incident
    if incident_id is not None:
        table = table[table["id"] == incident_id]
        if table.empty:
            raise NotDrawable(f"{study.directory}: no incident '{incident_id[:100]}'")
    if table.empty:
        raise NotDrawable(f"{study.directory}: the study has no incidents")
    return _find_worst_incident(table)


def _find_worst_incident(table: pd.DataFrame) -> dict[str, Any]:
    # Older studies have no total.
    downtime_s = table["total_downtime_s"].fillna(table["class_down_s"])
    filled = table.assign(total_downtime_s=downtime_s)
    ranked = filled.sort_values(
        ["total_downtime_s", "split_brain_s"], ascending=False, kind="stable"
    )
    (row,) = table.loc[ranked.index[:1]].to_dict("records")
    return {str(key): value for key, value in row.items()}


def _describe_harm(incident: dict[str, Any], timeline: Timeline, *, brief: bool = False) -> str:
    downtime_s, split_brain_s, writes_lost = (float(incident[metric.column]) for metric in HARM)
    by_share_s = timeline.downtime_by_share_s
    return harm_title(downtime_s, split_brain_s, writes_lost, by_share_s, brief=brief)


def format_incident_title(incident: dict[str, Any], timeline: Timeline) -> str:
    """Return a title with the cause and the impact: ``Host crash (a01): users down for 12 min``."""
    harm = _describe_harm(incident, timeline)
    target = f" ({incident['target']})" if incident["target"] else ""
    return f"{cause_label(incident['cause'])}{target}: {harm}"
