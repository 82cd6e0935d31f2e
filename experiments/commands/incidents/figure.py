"""One incident of a study on disk, run again up to its end and drawn second by second."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.commands.incidents.listing import IncidentError
from sengu.experiments.commands.incidents.stored_run import NotReproduced, order_of, simulated_anew
from sengu.experiments.figures.picture import NotDrawable, Place
from sengu.experiments.figures.stored_study import StoredStudy
from sengu.experiments.figures.timeline import MAX_ROWS, draw_timeline, harm_title
from sengu.experiments.results.metrics import HARM
from sengu.experiments.results.wording import cause_words
from sengu.experiments.simulation.timeline.timeline import Timeline, tables_of
from sengu.experiments.spec.phrases import capital

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

AROUND_SHARE: Final = 0.08
"""What is shown before and after the incident, as a share of its length."""

DOWN: Final = "down"

NAME_KINDS: Final = ("name", "names", "application", "class", "split-brain")
"""The lanes that stay in the picture of the names: they, who uses them, and the verdict."""

COLUMNS: Final = (
    *("replication", "incident", "id", "start_s", "end_s", "cause", "target"),
    *("downtime_s", "unserved_s", "split_brain_s", "writes_lost"),
)


def incident_timeline(study: StoredStudy, place: Place) -> Axes:
    """All lanes of the chosen incident, or of the one with the most downtime."""
    return _drawn(study, place, None)


def names_timeline(study: StoredStudy, place: Place) -> Axes:
    """Plot the published names during the chosen incident, and the effect on users."""
    return _drawn(study, place, NAME_KINDS)


def _drawn(study: StoredStudy, place: Place, kinds: tuple[str, ...] | None) -> Axes:
    stored = chosen_incident(study)
    try:
        again = simulated_anew(order_of(study.directory, stored), stored, AROUND_SHARE)
    except (IncidentError, NotReproduced) as error:
        raise NotDrawable(str(error)) from None
    origin_ns = again.run.recorder.incidents[again.number].start_ns
    timeline = tables_of(again.collector, again.start_ns, again.end_ns, origin_ns)
    differs, rows = bool(again.difference), study.choice.rows
    return draw_incident(again.incident, timeline, place, kinds=kinds, differs=differs, rows=rows)


def draw_incident(
    incident: dict[str, Any],
    timeline: Timeline,
    place: Place,
    *,
    kinds: tuple[str, ...] | None = None,
    differs: bool = False,
    rows: int | None = None,
) -> Axes:
    """Draw at most ``rows`` lanes of an incident; only those of the ``kinds``, if any are named.

    ``differs``: the replay differs from the stored incident, which the subtitle says.
    Raises NotDrawable if nothing happened to a name, and only names are to be shown.
    """
    intervals = without_the_dead(timeline.intervals)
    if kinds is not None:
        intervals = intervals[intervals["kind"].isin(kinds)]
        if not intervals["kind"].isin(NAME_KINDS[:1]).any():
            raise NotDrawable(f"nothing happened to a name in {incident['id']}")
    marks = timeline.marks[timeline.marks["lane"].isin(set(intervals["lane"]))]
    lanes = Timeline(intervals, marks, timeline.origin_s)
    subtitle = f"Incident {incident['id']}{', simulated anew: not as it is stored' * differs}"
    title = incident_title(incident)
    return draw_timeline(lanes, place, title=title, subtitle=subtitle, rows=rows or MAX_ROWS)


def without_the_dead(intervals: pd.DataFrame) -> pd.DataFrame:
    """The lanes without those that are down from the first to the last second.

    Such are Sentinels that were moved away long before: what is shown begins before the first
    fault, so whatever the incident has struck is up at first.
    """
    dead = intervals.groupby("lane", sort=False)["state"].agg(lambda states: set(states) == {DOWN})
    return intervals[~intervals["lane"].map(dead)]


def chosen_incident(study: StoredStudy) -> dict[str, Any]:
    """The row of the chosen incident; by default the one that was down longest, then split longest.

    Raises NotDrawable if there is none.
    """
    table = study.table("incidents", COLUMNS)
    wanted = study.choice.incident
    if wanted is not None:
        table = table[table["id"] == wanted]
        if table.empty:
            raise NotDrawable(f"{study.directory}: no incident '{wanted[:100]}'")
    if table.empty:
        raise NotDrawable(f"{study.directory}: there was no incident")
    return _worst(table)


def _worst(table: pd.DataFrame) -> dict[str, Any]:
    known = table.assign(unserved_s=table["unserved_s"].fillna(table["downtime_s"]))
    order = known.sort_values(["unserved_s", "split_brain_s"], ascending=False, kind="stable")
    (row,) = table.loc[order.index[:1]].to_dict("records")
    return {str(key): value for key, value in row.items()}


def incident_title(incident: dict[str, Any]) -> str:
    """The cause and the harm: ``Host crash (a01): users down for 12 min 5 s``."""
    harm = harm_title(*(float(incident[metric.column]) for metric in HARM))
    target = f" ({incident['target']})" if incident["target"] else ""
    return f"{capital(cause_words(incident['cause']))}{target}: {harm}"
