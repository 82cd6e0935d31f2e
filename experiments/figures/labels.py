"""Titles, headings, legends and notes of figures.

From top to bottom, a figure has a title, the user's subtitle if any, a heading above each panel,
the panels, a legend and a footnote. Label the axes, then call `set_heading`, `add_legend_below` and
`set_footnote` in that order. The y label of a panel is its heading.

Lengths are in pixels (``_px``), in points (1/72 inch), or in ems (the font size of the labels).
"""

import math
import re
from collections.abc import Sequence
from itertools import product
from typing import Any

from rich.cells import cell_len
lazy import pandas as pd
lazy from matplotlib.artist import Artist
lazy from matplotlib.axes import Axes
lazy from matplotlib.axis import Axis
lazy from matplotlib.offsetbox import AnnotationBbox, DrawingArea
lazy from matplotlib.patches import Patch
lazy from matplotlib.transforms import (
    Affine2D,
    Bbox,
    Transform,
    blended_transform_factory,
    offset_copy,
)

from sengu.experiments.display.wrapping import wrap
from sengu.experiments.estimate.analysis.sweep.labels import label_name, label_names
from sengu.experiments.figures.captions import Captions, get_captions
from sengu.experiments.figures.palette import INK
from sengu.experiments.figures.panels import list_panels
from sengu.experiments.figures.picture import MARGIN, NotDrawable
from sengu.experiments.figures.size import SMALL, cell_bbox, em, is_narrow, is_slide
from sengu.experiments.figures.text_size import (
    FILL_SHARE,
    count_fitting_characters,
    text_width_px,
    to_pixels,
    to_points,
    wrap_text,
)
from sengu.experiments.figures.y_label import move_y_label_above
from sengu.experiments.phrases import abbreviate
lazy from sengu.experiments.results.summary import DesignSummary

SECONDARY_TEXT = "#595959"
"""The colour of secondary text, with a contrast of 7:1 on white (WCAG 2.1 requires 4.5:1)."""

TITLE_LINES = 3
"""The maximum number of lines of a title; a longer title is truncated."""

TITLE_COLUMNS = 76
"""The number of characters of a title that fit on one line, in a document too."""

MAX_WORDS = 65
"""Heuristic: the words of title and footnote that an audience reads on one slide."""

_LARGEST_TITLE = 1.5
_SMALLEST_TITLE = 1.05
"""The font size of a one-line title, relative to the labels."""


LINE_EMS = 1.45
"""The line height, in ems."""

_LOG_SCALE = re.compile(r"\blog(arithmic)?\s+scale|対数", re.IGNORECASE)
"""Matches an axis label that already names its scale, in English or Japanese."""

_NAME = re.compile(r"“[^”]*”|\S+")
"""Matches a word, or a name in quotes."""

_KANA = re.compile("[\u3041-\u30ff]")
"""Matches a label in Japanese."""


LARGE = 1.2
"""The scale factor of matplotlib's font size "large"."""

MIN_HEIGHT_EMS = 17.0
"""The minimum height of the axes, in ems."""

_BOTTOM = 0
_TOP = 1
"""The edges of the axes, as fractions of their height."""


def choose_title(*titles: str) -> str:
    """Return the first title that fits on one line, or else the last; empty ones are skipped."""
    for title in titles:
        if 0 < cell_len(title) <= TITLE_COLUMNS:
            return title
    return titles[-1]


def set_heading(ax: Axes, title: str) -> None:
    """Set the title, and turn the y label of each panel into its heading.

    Call this after the axes have been labelled. The user's `Captions` replace these texts, and may
    add a subtitle.

    Raises NotDrawable if the user gave more headings than there are panels.
    """
    captions = get_captions(ax)
    panels = list_panels(ax)
    font_size = em(ax)
    _replace_axis_labels(panels, captions)

    # The texts are stacked upwards; `top` is the height used so far, in points.
    top = _place_headings(panels)
    if top:
        top += 0.6 * font_size
    top += 0.8 * font_size

    left_px, available_px = _text_column(ax)
    subtitle = _wrap_paragraphs(captions.subtitle or "", available_px, ax)
    if subtitle:
        subtitle_text = ax.text(
            0,
            1,
            subtitle,
            transform=_anchor(ax, left_px, top),
            va="bottom",
            color=SECONDARY_TEXT,
            in_layout=False,
            gid="sample",
        )
        top += _height_points(subtitle_text, ax) + 0.7 * font_size

    if captions.title or is_narrow(ax):
        title, scale = _fit_title(captions.title or title, available_px, ax, _SMALLEST_TITLE)
    else:
        title, scale = _fit_title(_shorten_title(title, available_px, ax), available_px, ax, SMALL)
    title_text = ax.set_title(
        title, y=1, pad=top, fontsize=scale * font_size, color=INK, gid="title"
    )
    title_text.set_transform(_anchor(ax, left_px, top))

    _reserve_space(ax, _TOP, top + _height_points(title_text, ax))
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
    # Labels that are not wrapped yet would squeeze the panels.
    headings = [_name_scale(panel.yaxis) for panel in panels]
    x_labels = [_name_scale(panel.xaxis) for panel in panels]
    for panel in panels:
        panel.yaxis.label.set_text("")
        panel.xaxis.label.set_text("")
    first = panels[0]
    apply_layout(first)

    font_size = em(first)
    tops = []
    for panel, heading, x_label in zip(panels, headings, x_labels, strict=True):
        width_px = float(panel.bbox.width)
        panel.xaxis.label.set(text=_wrap_paragraphs(x_label, width_px, first), fontsize=font_size)

        top = _height_above(panel)
        if heading:
            top += 0.6 * font_size
            move_y_label_above(panel, top)
            wrapped = _wrap_heading(heading, width_px, first)
            panel.yaxis.label.set(text=wrapped, fontsize=font_size, color=INK)
            top += _height_points(panel.yaxis.label, first)
            _reserve_space(panel, _TOP, top)
        tops.append(top)
    return max(tops)


def _wrap_heading(heading: str, available_px: float, ax: Axes) -> str:
    """Wrap a heading that is too long, first between the metric and its unit."""
    if text_width_px(heading, ax, 1.0, "bold") > FILL_SHARE * available_px and "\n" not in heading:
        heading = heading.replace(", ", ",\n", 1)
    return _wrap_paragraphs(heading, available_px, ax, weight="bold")


def _name_scale(axis: Axis) -> str:
    """Return the label of an axis, with "(log scale)" if that applies."""
    label = axis.label.get_text()
    is_log = axis.get_scale() in ("log", "symlog")
    if not label or not is_log or _LOG_SCALE.search(label):
        return label
    if _KANA.search(label):
        return f"{label} (対数)"
    return label + " (log\N{NO-BREAK SPACE}scale)"


def _shorten_title(title: str, available_px: float, ax: Axes) -> str:
    """Fit a title on one line: abbreviate long names, or else omit a second reason, or both."""
    claim, *_ = re.split("[:;] ", title)
    first_reason = re.sub(", and [^,:;]*$", "", title)
    candidates = [*_list_abbreviations(text) for text in (title, first_reason, claim)]
    for candidate in candidates:
        if _find_filling_scale(candidate, available_px, ax) >= _SMALLEST_TITLE:
            return candidate
    return candidates[-1]


def _list_abbreviations(text: str) -> list[str]:
    """Return a text, and versions of it whose long names are ever shorter."""

    def shorten_names(limit: int) -> str:
        return _NAME.sub(lambda name: abbreviate(name[0], limit), text)

    return list(dict.fromkeys([text, *map(shorten_names, (36, 24, 16))]))


def _fit_title(title: str, available_px: float, ax: Axes, smallest: float) -> tuple[str, float]:
    """Return a title and its relative font size. It is wrapped only if shrinking is not enough."""
    scale = min(_LARGEST_TITLE, _find_filling_scale(title, available_px, ax))
    if scale >= smallest and title.count("\n") < TITLE_LINES:
        return title, scale

    max_chars = count_fitting_characters(title, available_px, ax, LARGE, "bold")
    wrapped = wrap_title(title, max_chars)

    # In mixed scripts, one line can have much wider characters than the average.
    return wrapped, min(LARGE, _find_filling_scale(wrapped, available_px, ax))


def _find_filling_scale(title: str, available_px: float, ax: Axes) -> float:
    """Return the relative font size at which a title's longest line fills the width."""
    width_px = max(text_width_px(line, ax, 1.0, "bold") for line in title.split("\n"))
    return FILL_SHARE * available_px / max(width_px, 1.0)


def _wrap_paragraphs(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> str:
    lines = []
    for paragraph in text.splitlines():
        if text_width_px(paragraph, ax, size, weight) <= FILL_SHARE * available_px:
            lines.append(paragraph)
        else:
            lines += wrap_text(paragraph, available_px, ax, size, weight)
    return "\n".join(line for line in lines if line)


def _text_column(ax: Axes) -> tuple[float, float]:
    """Return the left edge of titles and notes, and their width, in pixels."""
    cell = cell_bbox(ax)
    margin_px = to_pixels(MARGIN * em(ax), ax)
    left_px = float(min(cell.x0 + margin_px, ax.bbox.x0))
    right_px = float(cell.x1) - margin_px
    return left_px, right_px - left_px


def _anchor(ax: Axes, left_px: float, up_points: float) -> Transform:
    """Return a transform in which x = 0 is the left edge of the texts, and y follows the axes."""
    figure = ax.get_figure(root=True)
    assert figure is not None
    across = Affine2D().translate(left_px / figure.bbox.width, 0) + figure.transFigure
    up = offset_copy(ax.transAxes, figure, 0, up_points, "points")
    return blended_transform_factory(across, up)


def _reserve_space(ax: Axes, edge: float, up_points: float) -> None:
    """Make the layout leave room above the `_TOP` or below the `_BOTTOM` of the axes.

    An empty box does so without a width, whereas a long note would push the next panel aside.
    """
    spacer = AnnotationBbox(
        DrawingArea(1, 1),
        xy=(0, edge),
        xycoords="axes fraction",
        xybox=(0, up_points),
        boxcoords="offset points",
        frameon=False,
        pad=0,
    )
    ax.add_artist(spacer)


def _height_points(artist: Artist, ax: Axes) -> float:
    return to_points(artist.get_window_extent().height, ax)


def _x_labels_bbox(ax: Axes) -> Bbox | None:
    """Return the box around the ticks and the label of the x-axis, or None if it is hidden."""
    return ax.xaxis.get_tightbbox() if ax.axison else None


def _height_above(ax: Axes) -> float:
    """Return the height of the labels and annotations above the axes, in points."""
    tops = [text.get_window_extent().y1 for text in ax.texts if text.get_text()]
    x_labels = _x_labels_bbox(ax)
    if x_labels is not None:
        tops.append(x_labels.y1)
    return to_points(max([ax.bbox.y1, *tops]) - ax.bbox.y1, ax)


def _depth_below(ax: Axes) -> float:
    """Return the height of the labels and the legend below the panels, in points."""
    bottoms = [ax.bbox.y0]
    for panel in list_panels(ax):
        legend = panel.get_legend()
        if legend:
            bottoms.append(legend.get_window_extent().y0)
        x_labels = _x_labels_bbox(panel)
        if x_labels is not None:
            bottoms.append(x_labels.y0)
    return to_points(ax.bbox.y0 - min(bottoms), ax)


def wrap_title(title: str, max_chars: int) -> str:
    """Wrap a title into balanced lines of at most ``max_chars`` characters.

    Existing line breaks are preserved. Text beyond `TITLE_LINES` is replaced by an ellipsis.
    """
    lines = []
    for line in title.splitlines():
        lines += _wrap_balanced(line, max_chars)

    if len(lines) > TITLE_LINES:
        lines = lines[:TITLE_LINES]
        lines[-1] = lines[-1][: max_chars - 1] + "…"
    return "\n".join(lines)


def _wrap_balanced(text: str, max_chars: int) -> list[str]:
    """Wrap a text into lines of similar length, which avoids an orphaned last word."""
    longest_word = max((len(word) for word in text.split()), default=0)
    break_on_hyphens = longest_word > max_chars
    full_lines = wrap(text, max_chars, break_on_hyphens=break_on_hyphens)

    # Take the first width that needs no additional line. The slack allows for word boundaries.
    even_width = math.ceil(cell_len(text) / max(len(full_lines), 1))
    slack = 8
    for width in range(even_width + slack, max_chars):
        lines = wrap(text, width, break_on_hyphens=break_on_hyphens)
        if len(lines) <= len(full_lines):
            return lines
    return full_lines


def set_footnote(ax: Axes, *legend: str, source: str = "") -> None:
    """Add a footnote of at most two lines below the panels and legend.

    Args:
        ax: the first panel.
        legend: sentences that explain the marks, the most important first. Those for which the two
            lines or `MAX_WORDS` have no room are omitted, except the first.
        source: the second line, which says what was simulated.
    """
    apply_layout(ax)
    left_px, available_px = _text_column(ax)

    replacement = get_captions(ax).footnote
    if replacement is None:
        lines = _fit_footnote(ax, list(filter(None, legend)), source, available_px)
    else:
        lines = _wrap_paragraphs(replacement, available_px, ax, SMALL)
    if not lines:
        return

    depth = _depth_below(ax) + 0.9 * em(ax)
    text = ax.text(
        0,
        0,
        lines,
        transform=_anchor(ax, left_px, -depth),
        va="top",
        fontsize="small",
        color=SECONDARY_TEXT,
        in_layout=False,
        gid="notes",
    )

    _reserve_space(ax, _BOTTOM, -depth - _height_points(text, ax))
    apply_layout(ax)


def _fit_footnote(ax: Axes, legend: Sequence[str], source: str, available_px: float) -> str:
    """Return the longest footnote that has two lines; narrow axes may need more for any."""
    max_words = MAX_WORDS - len(ax.get_title("left").split())
    lengths = range(len(legend), 0, -1) or [0]
    for brief, count, separator in product(_list_abbreviations(source), lengths, "\n "):
        note = " ".join(legend[:count]) + separator + brief
        lines = _wrap_paragraphs(note.strip(), available_px, ax, SMALL)
        if lines.count("\n") < 2 and len(note.split()) <= max_words:
            break
    return lines


def add_legend_below(ax: Axes, handles: Sequence[Artist], columns: int = 5) -> None:
    """Add a legend below the panels, with as many columns as fit. ``ax`` is the first panel."""
    apply_layout(ax)
    left_px, available_px = _text_column(ax)
    depth = _depth_below(ax) + 0.6 * em(ax)

    # Long dash patterns need a long handle to be distinguishable.
    handle_length = 1.3 if all(isinstance(handle, Patch) for handle in handles) else 3.5
    label_px = available_px - to_pixels((handle_length + 1.5) * em(ax), ax)
    labels = [_wrap_paragraphs(str(handle.get_label()), label_px, ax, SMALL) for handle in handles]

    # Each attempt replaces the legend of the previous one.
    for column_count in range(min(columns, len(handles)), 0, -1):
        legend = ax.legend(
            handles=handles,
            labels=labels,
            loc="upper left",
            ncols=column_count,
            bbox_to_anchor=(0, 0),
            bbox_transform=_anchor(ax, left_px, -depth),
            borderaxespad=0,
            borderpad=0,
            handlelength=handle_length,
            handleheight=1.3,
            columnspacing=1.4,
            handletextpad=0.5,
        )
        if legend.get_window_extent().width <= available_px:
            break

    legend.set_in_layout(False)
    _reserve_space(ax, _BOTTOM, -depth - _height_points(legend, ax))
    apply_layout(ax)


def apply_layout(ax: Axes) -> None:
    """Run the layout engine, so that later artists can be positioned in pixels."""
    figure = ax.get_figure(root=True)
    if figure is None:
        return
    layout = figure.get_layout_engine()
    if layout is None:
        return
    layout.execute(figure)

    # The layout adds ticks to the caller's axes too, which must keep their own style.
    for panel in figure.axes:
        for axis in (panel.xaxis, panel.yaxis):
            parse_math = axis.majorTicks[0].label1.get_parse_math()
            for tick in (*axis.majorTicks, *axis.minorTicks):
                tick.label1.set_parse_math(parse_math)
                tick.label2.set_parse_math(parse_math)


def ensure_height(ax: Axes, ems: float = MIN_HEIGHT_EMS, *, exactly: bool = False) -> None:
    """Enlarge the figure until its axes are ``ems`` high. An enlarged slide stays 16:9.

    With ``exactly``, the figure may also lose height, as a table requires.
    """
    apply_layout(ax)
    figure = ax.get_figure(root=True)
    if figure is None:
        return

    missing_px = to_pixels(ems * em(ax), ax) - float(ax.bbox.height)
    if missing_px > 0 or exactly:
        height = (figure.bbox.height + missing_px) / figure.dpi
        width = height * 16 / 9 if missing_px > 0 and is_slide(ax) else figure.get_figwidth()
        figure.set_size_inches(width, height)
        apply_layout(ax)


def mark_clipped(ax: Axes, x: float, y: float, colour: str, **options: Any) -> None:
    """Draw an arrowhead at the edge of the axes if an error bar's end (x, y) lies outside them."""
    left, right = ax.get_xlim()
    bottom, top = sorted(ax.get_ylim())
    edge_x = min(max(x, left), right)
    edge_y = min(max(y, bottom), top)

    arrowheads = {">": x > right, "<": x < left, "^": y > top, "v": y < bottom}
    for marker, is_beyond in arrowheads.items():
        if is_beyond:
            ax.plot(
                edge_x,
                edge_y,
                marker,
                color=colour,
                markersize=0.6 * em(ax),
                clip_on=False,
                gid="clipped",
                **options,
            )


def summary_names(summaries: Sequence[DesignSummary]) -> list[str]:
    """Return the name of each design, plus its profile if the summaries have several profiles."""
    labels = label_names({summary.design: summary.swept_values for summary in summaries})
    profiles = {summary.profile for summary in summaries}
    if len(profiles) > 1:
        return [f"{labels[summary.design]}, {label_name(summary.profile)}" for summary in summaries]
    return [labels[summary.design] for summary in summaries]


def point_names(table: pd.DataFrame) -> list[str]:
    """Return the design name of each row, plus its profile if the table has several profiles."""
    labels = {design: label_name(design) for design in table["design"].unique()}
    if table["profile"].nunique() > 1:
        points = zip(table["design"], table["profile"], strict=True)
        return [f"{labels[design]}, {label_name(profile)}" for design, profile in points]
    return [labels[design] for design in table["design"]]
