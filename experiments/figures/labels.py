"""Titles, headings, ticks and notes of figures.

From top to bottom, a figure has a title, a subtitle, a heading above each panel, the panels, a
legend and a footnote. Label the axes, then call `set_heading`, `add_legend_below` and
`set_footnote` in that order. All text is horizontal: the y label of a panel is its heading.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any, NamedTuple

from sengu.experiments.figures.captions import Captions, get_captions
from sengu.experiments.figures.palette import INK
from sengu.experiments.figures.panels import list_panels
from sengu.experiments.figures.picture import MARGIN, NotDrawable
from sengu.experiments.figures.size import SMALL, cell_bbox, em, figure_dpi, is_narrow, is_slide
from sengu.experiments.figures.style import FONT, figure_style
from sengu.experiments.results.formatting import format_range, format_seconds, short_number
from sengu.experiments.results.wrapping import count_columns, is_wide, wrap
from sengu.experiments.spec.phrases import join_words
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.artist import Artist
    from matplotlib.axes import Axes
    from matplotlib.axis import Axis
    from matplotlib.transforms import Transform

    from sengu.experiments.results.summary import DesignSummary

SECONDARY_TEXT = "#595959"
"""The colour of secondary text, with a contrast of 7:1 on white (WCAG 2.1 requires 4.5:1)."""

TITLE_LINES = 3
"""The maximum number of lines of a title; a longer title is truncated."""

TITLE_COLUMNS = 76
"""The number of characters of a title that fit on one line, in a document too."""

_LARGEST_TITLE = 1.5
_SMALLEST_TITLE = 1.05
"""The font size of a one-line title, relative to the labels."""

LINE_EMS = 1.45
"""The line height, in ems."""

_LOG_SCALE = re.compile(r"\blog(arithmic)?\s+scale|対数", re.IGNORECASE)
_KANA = re.compile("[\u3041-\u30ff]")

_DURATIONS_S = (0.01, 0.1, 1, 3, 10, 30, 60, 180, 600, 1800, 3600, 10_800, 36_000, 86_400, 864_000)
"""Tick positions for a logarithmic time axis."""

_CLOSE_DURATIONS_S = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 18_000)
"""The same for an axis that is too short for two of those."""

PADDING_EMS = 0.4
"""The padding around a label, in ems."""

LARGE = 1.2
"""The scale factor of matplotlib's font size "large"."""


class SampleText(NamedTuple):
    """What was simulated: the ``condition`` for the subtitle, and the ``size`` for the footnote."""

    condition: str = ""
    size: str = ""


NO_SAMPLE = SampleText()


def choose_title(*titles: str) -> str:
    """Return the first title that fits on one line, or else the last; empty ones are skipped."""
    fitting = (title for title in titles if 0 < count_columns(title) <= TITLE_COLUMNS)
    return next(fitting, titles[-1])


def set_heading(ax: Axes, title: str, subtitle: str = "") -> None:
    """Set the title and the subtitle, and turn the y label of each panel into its heading.

    Call this after the axes have been labelled. The user's `Captions` replace these texts.

    Raises NotDrawable if the user gave more headings than there are panels.
    """
    captions = get_captions(ax)
    panels = list_panels(ax)
    points = em(ax)
    _replace_axis_labels(panels, captions)

    top = _place_headings(panels)
    if any(panel.get_ylabel() for panel in panels):
        top += 0.6 * points
    top += 0.8 * points

    left_px, available_px = _text_column(ax)
    if captions.subtitle is not None:
        subtitle = captions.subtitle
    if lines := _wrap_paragraphs(subtitle, available_px, ax):
        text = ax.text(0, 1, lines, transform=_anchor(ax, left_px, top), va="bottom",
                       color=SECONDARY_TEXT, in_layout=False, gid="sample")  # fmt: skip
        top += _to_points(text.get_window_extent().height, ax) + 0.7 * points

    wrapped, scale = _fit_title(captions.title or title, available_px, ax)
    text = ax.set_title(wrapped, y=1, pad=top, fontsize=scale * points, color=INK, gid="title")
    text.set_transform(_anchor(ax, left_px, top))
    _reserve_space(ax, 1, top + _to_points(text.get_window_extent().height, ax))
    apply_layout(ax)


def _replace_axis_labels(panels: Sequence[Axes], captions: Captions) -> None:
    if len(captions.headings) > len(panels):
        raise NotDrawable(f"more y labels than panels; this figure has {len(panels)}")
    for panel, heading in zip(panels, captions.headings, strict=False):
        panel.yaxis.label.set_text(heading or panel.get_ylabel())
    if captions.x_label:
        labelled = [panel for panel in panels if panel.get_xlabel()]
        for panel in labelled or panels[-1:]:
            panel.xaxis.label.set_text(captions.x_label)


def _place_headings(panels: Sequence[Axes]) -> float:
    """Move each y label above its panel; return the height above the top panels, in points."""
    from matplotlib.transforms import offset_copy

    # Labels that are not wrapped yet would squeeze the panels.
    headings = [_name_scale(panel.yaxis) for panel in panels]
    x_labels = [_name_scale(panel.xaxis) for panel in panels]
    for panel in panels:
        panel.yaxis.label.set_text("")
        panel.xaxis.label.set_text("")
    first = panels[0]
    apply_layout(first)

    points = em(first)
    tops = []
    for panel, heading, x_label in zip(panels, headings, x_labels, strict=True):
        width_px = float(panel.bbox.width)
        panel.xaxis.label.set(text=_wrap_paragraphs(x_label, width_px, first), fontsize=points)
        top = _height_above(panel)
        if heading:
            top += 0.6 * points
            above = offset_copy(panel.transAxes, panel.get_figure(root=True), 0, top, "points")
            panel.yaxis.set_label_coords(0, 1, above)
            panel.yaxis.label.set(text=_wrap_heading(heading, width_px, first),
                                  rotation=0, ha="left", va="bottom", weight="bold",
                                  fontsize=points, color=INK)  # fmt: skip
            top += _to_points(panel.yaxis.label.get_window_extent().height, first)
            _reserve_space(panel, 1, top)
        if panel.bbox.y1 > first.bbox.y0:
            tops.append(top)
    return max(tops)


def _wrap_heading(heading: str, available_px: float, ax: Axes) -> str:
    """Wrap a heading that is too long, first between the metric and its unit."""
    if text_width_px(heading, ax, 1.0, "bold") > 0.98 * available_px and "\n" not in heading:
        heading = heading.replace(", ", ",\n", 1)
    return _wrap_paragraphs(heading, available_px, ax, weight="bold")


def _name_scale(axis: Axis) -> str:
    """Return the label of an axis, with "(log scale)" if that applies."""
    label = axis.label.get_text()
    if not label or axis.get_scale() not in ("log", "symlog") or _LOG_SCALE.search(label):
        return label
    return label + (" (対数)" if _KANA.search(label) else " (log\N{NO-BREAK SPACE}scale)")


def _fit_title(title: str, available_px: float, ax: Axes) -> tuple[str, float]:
    """Return a title and its relative font size. It is wrapped only if shrinking is not enough."""
    width_px = max(text_width_px(line, ax, 1.0, "bold") for line in title.split("\n"))
    scale = min(_LARGEST_TITLE, 0.98 * available_px / max(width_px, 1.0))
    if scale >= _SMALLEST_TITLE and title.count("\n") < TITLE_LINES:
        return title, scale
    max_chars = count_fitting_characters(title, available_px, ax, LARGE, "bold")
    return wrap_title(title, max_chars), LARGE


def _wrap_paragraphs(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> str:
    lines = []
    for paragraph in text.splitlines():
        if text_width_px(paragraph, ax, size, weight) <= 0.98 * available_px:
            lines.append(paragraph)
        else:
            lines += wrap_text(paragraph, available_px, ax, size, weight)
    return "\n".join(filter(None, lines))


def _text_column(ax: Axes) -> tuple[float, float]:
    """Return the left edge of titles and notes, and their width, in pixels."""
    cell = cell_bbox(ax)
    margin_px = MARGIN * em(ax) * figure_dpi(ax) / 72
    left_px = float(min(cell.x0 + margin_px, ax.bbox.x0))
    return left_px, float(cell.x1) - margin_px - left_px


def _anchor(ax: Axes, left_px: float, up_points: float) -> Transform:
    """Return a transform in which x = 0 is the left edge of the texts, and y follows the axes."""
    from matplotlib.transforms import Affine2D, blended_transform_factory, offset_copy

    figure = ax.get_figure(root=True)
    assert figure is not None
    across = Affine2D().translate(left_px / figure.bbox.width, 0) + figure.transFigure
    up = offset_copy(ax.transAxes, figure, 0, up_points, "points")
    return blended_transform_factory(across, up)


def _reserve_space(ax: Axes, edge: float, up_points: float) -> None:
    """Make the layout leave room above the top (1) or below the bottom (0) of the axes.

    An empty box does so without a width, whereas a long note would push the next panel aside.
    """
    from matplotlib.offsetbox import AnnotationBbox, DrawingArea

    spacer = AnnotationBbox(DrawingArea(1, 1), (0, edge), (0, up_points), xycoords="axes fraction",
                            boxcoords="offset points", frameon=False, pad=0)  # fmt: skip
    ax.add_artist(spacer)


def _to_points(length_px: float, ax: Axes) -> float:
    return float(length_px) * 72 / figure_dpi(ax)


def _height_above(ax: Axes) -> float:
    """Return the height of the labels and annotations above the axes, in points."""
    tops = [text.get_window_extent().y1 for text in ax.texts if text.get_text()]
    if ax.axison and (labels := ax.xaxis.get_tightbbox()) is not None:
        tops.append(labels.y1)
    return _to_points(max([ax.bbox.y1, *tops]) - ax.bbox.y1, ax)


def _find_bottom(ax: Axes) -> tuple[Axes, float]:
    """Return the first of the lowest panels, and the height of the labels below it in points."""
    panels = list_panels(ax)
    lowest = panels[-1] if panels[-1].bbox.y1 < ax.bbox.y0 else ax
    ends = [lowest.bbox.y0]
    for panel in panels:
        if legend := panel.get_legend():
            ends.append(legend.get_window_extent().y0)
        if panel.axison and (labels := panel.xaxis.get_tightbbox()) is not None:
            ends.append(labels.y0)
    return lowest, _to_points(lowest.bbox.y0 - min(ends), ax)


def count_fitting_characters(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> int:
    """Return the number of characters of this text that fit into ``available_px`` pixels.

    ``size`` is the font size relative to that of the axis labels. A wide character counts as two.
    """
    lines = text.split("\n")
    char_ems = max(_width_ems(line, weight) / max(1, count_columns(line)) for line in lines)
    char_px = char_ems * size * em(ax) * figure_dpi(ax) / 72
    # Leave a margin, because some lines have more wide characters than the average.
    return max(12, int(0.92 * available_px / char_px)) if char_px else 80


def wrap_title(title: str, max_chars: int) -> str:
    """Wrap a title into balanced lines of at most ``max_chars`` characters.

    Existing line breaks are preserved. Text beyond `TITLE_LINES` is replaced by an ellipsis.
    """
    lines = []
    for line in title.splitlines():
        words_fit = max(map(len, line.split()), default=0) <= max_chars
        wrap_at = partial(wrap, line, break_on_hyphens=not words_fit)
        count = len(wrap_at(max_chars))
        # Balanced lines avoid an orphaned last word. The slack allows for word boundaries.
        widths = range(math.ceil(count_columns(line) / max(count, 1)) + 8, max_chars)
        lines += wrap_at(
            next((width for width in widths if len(wrap_at(width)) <= count), max_chars)
        )
    if len(lines) > TITLE_LINES:
        lines = [*lines[: TITLE_LINES - 1], lines[TITLE_LINES - 1][: max_chars - 1] + "…"]
    return "\n".join(lines)


def set_footnote(ax: Axes, note: str = "") -> None:
    """Add a footnote of a line or two below the panels and legend. ``ax`` is the first panel."""
    if (own := get_captions(ax).footnote) is not None:
        note = own
    apply_layout(ax)
    left_px, available_px = _text_column(ax)
    lines = _wrap_paragraphs(note, available_px, ax, SMALL)
    if not lines:
        return

    lowest, depth = _find_bottom(ax)
    depth += 0.9 * em(ax)
    text = lowest.text(0, 0, lines, transform=_anchor(lowest, left_px, -depth), va="top",
                       fontsize="small", color=SECONDARY_TEXT, in_layout=False,
                       gid="notes")  # fmt: skip
    _reserve_space(lowest, 0, -depth - _to_points(text.get_window_extent().height, ax))
    apply_layout(ax)


def add_legend_below(ax: Axes, handles: Sequence[Artist], columns: int = 5) -> None:
    """Add a legend below the panels, with as many columns as fit. ``ax`` is the first panel."""
    from matplotlib.patches import Patch

    apply_layout(ax)
    left_px, available_px = _text_column(ax)
    lowest, depth = _find_bottom(ax)
    depth += 0.6 * em(ax)

    # Long dash patterns need a long handle to be distinguishable.
    handle_length = 1.3 if all(isinstance(handle, Patch) for handle in handles) else 3.5
    label_px = available_px - (handle_length + 1.5) * em(ax) * figure_dpi(ax) / 72
    labels = [_wrap_paragraphs(str(handle.get_label()), label_px, ax, SMALL) for handle in handles]

    for number in range(min(columns, len(handles)), 0, -1):
        legend = lowest.legend(handles=handles, labels=labels, loc="upper left", ncols=number,
                               bbox_to_anchor=(0, 0), borderaxespad=0, borderpad=0,
                               bbox_transform=_anchor(lowest, left_px, -depth),
                               handlelength=handle_length, handleheight=1.3, columnspacing=1.4,
                               handletextpad=0.5)  # fmt: skip
        if legend.get_window_extent().width <= available_px:
            break
    legend.set_in_layout(False)
    _reserve_space(lowest, 0, -depth - _to_points(legend.get_window_extent().height, ax))
    apply_layout(ax)


def describe_study(summaries: Sequence[DesignSummary], seed: int | None = None) -> SampleText:
    """Describe the profiles, the sample size and the seed of a study's summaries."""
    counts = [summary.runs for summary in summaries]
    profiles = [summary.profile for summary in summaries]
    return describe_sample(counts, summaries[0].observation, profiles, seed)


def infer_period_name(runs: pd.DataFrame) -> str:
    """Return "year" if all runs are one year long, otherwise "run"."""
    years = runs["horizon_s"].to_numpy(dtype=float) / YEAR_S
    return "year" if bool((abs(years - 1) < 0.01).all()) else "run"


def describe_sample(
    counts: Sequence[int], period: str, profiles: Sequence[object], seed: int | None = None
) -> SampleText:
    """Describe a sample: "Failure profile: cloud-2015.", "100 simulated years each, seed 0."

    Args:
        counts: the number of finished runs of each point.
        period: the word for one run, "year" or "run".
        profiles: the profile names; duplicates are ignored.
        seed: the seed of the study.
    """
    largest = max(counts)
    number = format_range(min(counts), largest, "{:,}".format)
    size = f"{number} simulated {period if largest == 1 else f'{period}s'}"
    if len(counts) > 1:
        size += " each"
    if seed is not None:
        size += f", seed {seed}"

    names = list(dict.fromkeys(str(name) for name in profiles))
    # A profile that was passed as a dict is called "profile", which tells the reader nothing.
    if names == ["profile"]:
        return SampleText(size=f"{size}.")
    noun = "profiles" if len(names) > 1 else "profile"
    return SampleText(condition=f"Failure {noun}: {join_words(names)}.", size=f"{size}.")


def apply_layout(ax: Axes) -> None:
    """Run the layout engine, so that later artists can be positioned in pixels."""
    figure = ax.get_figure(root=True)
    if figure is not None and (layout := figure.get_layout_engine()) is not None:
        layout.execute(figure)
        # The layout adds ticks to the caller's axes too, which must keep their own style.
        for axis in (axis for each in figure.axes for axis in (each.xaxis, each.yaxis)):
            parse_math = axis.majorTicks[0].label1.get_parse_math()
            for tick in (*axis.majorTicks, *axis.minorTicks):
                tick.label1.set_parse_math(parse_math)
                tick.label2.set_parse_math(parse_math)


MIN_HEIGHT_EMS = 17.0
"""The minimum height of the axes, in ems."""


def ensure_height(ax: Axes, ems: float = MIN_HEIGHT_EMS, *, exactly: bool = False) -> None:
    """Enlarge the figure until its axes are ``ems`` high. A slide stays 16:9.

    With ``exactly``, a figure that is not a slide may also shrink, as a table requires.
    """
    apply_layout(ax)
    figure, has_fixed_aspect = ax.get_figure(root=True), is_slide(ax)
    missing_px = ems * em(ax) * figure_dpi(ax) / 72 - float(ax.bbox.height)
    if figure is not None and (missing_px > 0 or (exactly and not has_fixed_aspect)):
        height = (figure.bbox.height + missing_px) / figure.dpi
        figure.set_size_inches(
            height * 16 / 9 if has_fixed_aspect else figure.get_figwidth(), height
        )
        apply_layout(ax)


def log_tick_values(low: float, high: float, unit_s: float | None, limit: int = 9) -> list[float]:
    """Return ticks for a log axis at round numbers, or at round durations if ``unit_s`` is set."""
    for times_s in (_DURATIONS_S, _CLOSE_DURATIONS_S):
        if unit_s and (ticks := [s / unit_s for s in times_s if low <= s / unit_s <= high])[1:]:
            return ticks[:: math.ceil(len(ticks) / limit)]
    decades = range(math.floor(math.log10(low)), math.ceil(math.log10(high)) + 1)
    finest = [(1, 1.5, 2, 3, 5, 7)] if high < 10 * low else []
    for steps in (*finest, (1, 2, 5), (1,)):
        ticks = [tick for n in decades for step in steps if low <= (tick := step * 10.0**n) <= high]
        if len(ticks) <= limit:
            break
    return ticks[:: math.ceil(len(ticks) / limit)] if ticks else [low, high]


def set_log_ticks(axis: Axis, unit_s: float | None = None) -> None:
    """Set the ticks of a logarithmic axis from its current limits."""
    low, high = axis.get_view_interval()
    ticks = log_tick_values(low, high, unit_s)
    axis.set_ticks([], minor=True)
    axis.set_ticks(ticks, [format_seconds(t * unit_s) if unit_s else format_tick(t) for t in ticks])


def format_tick(value: float, _position: float = 0) -> str:
    """Format a tick value, such as ``1,250`` or ``2.5 million``."""
    return short_number(round(value, 12), digits=4)


def mark_clipped(ax: Axes, x: float, y: float, colour: str, **options: Any) -> None:
    """Draw an arrowhead at the edge of the axes if an error bar's end (x, y) lies outside them."""
    left, right = ax.get_xlim()
    bottom, top = sorted(ax.get_ylim())
    beyond = {">": x > right, "<": x < left, "^": y > top, "v": y < bottom}
    for marker in (marker for marker, is_beyond in beyond.items() if is_beyond):
        ax.plot(min(max(x, left), right), min(max(y, bottom), top), marker, color=colour,
                markersize=0.6 * em(ax), clip_on=False, gid="clipped", **options)  # fmt: skip


def summary_names(summaries: Sequence[DesignSummary]) -> list[str]:
    """Return the name of each design, plus its profile if the summaries have several profiles."""
    has_profiles = len({point.profile for point in summaries}) > 1
    return [point.design + f", {point.profile}" * has_profiles for point in summaries]


def point_names(table: pd.DataFrame) -> list[str]:
    """Return the design name of each row, plus its profile if the table has several profiles."""
    if table["profile"].nunique() > 1:
        return [f"{d}, {p}" for d, p in zip(table["design"], table["profile"], strict=True)]
    return [str(design) for design in table["design"]]


def wrap_text(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> list[str]:
    """Wrap a text into lines of at most ``available_px`` pixels."""
    return wrap(text, count_fitting_characters(text, available_px, ax, size, weight))


def wrap_name(name: str, ax: Axes, max_chars: int = 26) -> str:
    """Wrap a name into lines of about ``max_chars`` characters, preferably after a comma."""
    max_chars = max_chars // 2 if is_narrow(ax) else max_chars
    if count_columns(name) > max_chars:
        name = name.replace(", ", ",\n", 1)
    lines = (wrap(line, max_chars, break_long_words=False) for line in name.splitlines())
    return "\n".join(part for line in lines for part in line)


def text_width_px(text: str, ax: Axes, size: float = SMALL, weight: str = "normal") -> float:
    """Return the width of a label in pixels."""
    return _width_ems(text, weight) * size * em(ax) * figure_dpi(ax) / 72


def space_px(ax: Axes) -> float:
    """Return the padding around a label in pixels."""
    return PADDING_EMS * em(ax) * figure_dpi(ax) / 72


def fit_xlim_to_labels(starts: Sequence[float], widths_px: Sequence[float], ax: Axes) -> float:
    """Return the smallest right limit of an axis from 0 at which labels of these widths fit."""
    ends = []
    for start, width_px in zip(starts, widths_px, strict=True):
        share = (width_px + 2 * space_px(ax)) / float(ax.bbox.width)
        # Clip a label that takes most of the axes, rather than lose the bars.
        ends.append(start / (1 - min(0.75, share)))
    return max(ends)


@lru_cache(maxsize=1024)
def _width_ems(text: str, weight: str) -> float:
    import numpy as np
    from matplotlib.font_manager import FontProperties
    from matplotlib.textpath import TextPath

    # FONT lacks wide characters, which take a full em in the fallback font.
    narrow = "".join(letter for letter in text if not is_wide(letter))
    wide = len(text) - len(narrow)
    if not narrow.strip():
        return wide
    with figure_style():
        path = TextPath((0, 0), narrow, size=100, prop=FontProperties(family=FONT, weight=weight))
    # The control points bound each glyph, and are ten times faster than the exact extents.
    across = np.asarray(path.vertices)[np.asarray(path.codes) != path.CLOSEPOLY, 0]
    return (float(np.ptp(across)) / 100 if len(across) else 0.0) + wide
