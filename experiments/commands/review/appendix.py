"""The appendix of the review page: the tables and figures of `run`, `compare` and `plot`."""

from base64 import b64encode
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, Final, NamedTuple

from markupsafe import Markup

from sengu.experiments.api.argument_types import DefaultIncidents
from sengu.experiments.commands.incidents.listing import IncidentError, find_worst_incidents
from sengu.experiments.display.rendering import render_html
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.results.formatting import format_minutes
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN
from sengu.experiments.results.wording import METRICS, strip_time_unit
from sengu.experiments.text.estimates.summary_table import render_summary
lazy from sengu.experiments.commands.review.review import Review

_DPI: Final = 90
"""The resolution of embedded figures, at which a slide is 1,200 pixels wide."""

_PHONE_SIZE: Final = "100x110mm"
_PHONE_DPI: Final = 170
"""The size of a figure whose labels are legible on a phone, and two pixels for each CSS pixel."""


class EmbeddedImage(NamedTuple):
    """A figure as data URIs, in a wide and a narrow layout, and its text for screen readers."""

    uri: str
    phone_uri: str
    alt: str


def render_metrics_table(review: Review) -> Markup:
    """Render all metrics, as `sengu run --all` prints them."""
    return Markup(render_html(render_summary(review.summaries)))


def list_definitions(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the name and definition of each measured metric that has a definition."""
    summary = review.summaries[0]
    for name, metric in METRICS.items():
        if metric.meaning and name in summary.numbers:
            yield (
                strip_time_unit(summary.label_of(name)),
                metric.meaning.format(period=summary.period),
            )


def render_comparison_tables(review: Review) -> Markup:
    """Render the paired differences, as `sengu compare --all` prints them; empty for one design."""
    if not review.recommendations:
        return Markup()
    comparison = review.results.compare()
    tables = (part for part in comparison.details() if not isinstance(part, str))
    return Markup("\n".join(map(render_html, tables)))


def render_images(review: Review) -> dict[str, list[EmbeddedImage]]:
    """Return the figures of each section, by its ID."""
    return {
        "downtime": [*render_downtime_figures(review)],
        "incidents": [*render_incident_figures(review)],
    }


def render_downtime_figures(review: Review) -> Iterator[EmbeddedImage]:
    """Yield the figures of downtime by cause and by stage."""
    for profile in review.profiles:
        for by in ("cause", "stage"):
            yield from _render_figure(review, "waterfall", profile=profile, by=by)


def render_incident_figures(review: Review) -> Iterator[EmbeddedImage]:
    """Yield timelines of the incidents with the most downtime, and of the longest split brain."""
    count = review.plan.incidents
    if not count:
        return
    if isinstance(count, DefaultIncidents) and not review.stored.has_years:
        return

    for point in review.plan.study.points:
        design, profile = point.design_name, point.profile_name
        outages = _find_worst_ids(review, design, profile, DOWNTIME.column, count)
        split_brains = _find_worst_ids(review, design, profile, SPLIT_BRAIN.column, 1)

        # An incident that is in both lists is drawn once.
        for incident in dict.fromkeys(outages + split_brains):
            yield from _render_figure(review, "timeline", incident=incident)


def _find_worst_ids(
    review: Review, design: str, profile: str, column: str, limit: int
) -> list[str]:
    """Return the IDs of the incidents with the largest positive values in a column."""
    filters: dict[str, Any] = {"design": design, "profile": profile}
    try:
        incidents = find_worst_incidents(review.results.directory, column, limit, **filters)
    except IncidentError:  # there was no incident
        return []

    harmful = incidents[incidents[column] > 0]
    return list(harmful["id"])


def list_sensitivity_rows(
    review: Review, profile: str
) -> Iterator[tuple[str, list[tuple[str, bool]]]]:
    """Yield each varied setting, with each design's downtime and whether it is the lowest."""
    studies = {"unchanged": review.stored, **review.variations}
    for setting, study in studies.items():
        downtimes = {
            summary.design: summary.numbers[DOWNTIME.number]
            for summary in study.estimates.summaries
            if summary.profile == profile and summary.runs
        }
        lowest = min((downtime.estimate for downtime in downtimes.values()), default=0.0)

        cells = []
        for design in review.designs:
            downtime = downtimes.get(design)
            if downtime:
                is_lowest = len(downtimes) > 1 and downtime.estimate == lowest
                cells.append((downtime.text(format_minutes, brief=True), is_lowest))
            else:
                cells.append(("all runs failed", False))
        yield setting, cells


def _render_figure(review: Review, kind: str, **choice: Any) -> Iterator[EmbeddedImage]:
    """Yield a figure of `sengu plot`, unless the study has no data for it."""
    with suppress(NotDrawable):
        picture = review.results.figure(kind, **choice)
        title = " ".join(picture.figure.axes[0].get_title(loc="left").split())
        narrow = review.results.figure(kind, size=_PHONE_SIZE, **choice)
        yield EmbeddedImage(
            uri=_to_data_uri(picture.png(_DPI)),
            phone_uri=_to_data_uri(narrow.png(_PHONE_DPI)),
            alt=f"{title}. Figure: {picture.about}.",  # A title may only name the figure's subject.
        )


def _to_data_uri(png: bytes) -> str:
    return f"data:image/png;base64,{b64encode(png).decode('ascii')}"
