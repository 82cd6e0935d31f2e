"""Titles, captions, ticks and notes of figures."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from textwrap import wrap
from typing import TYPE_CHECKING, Any
from unicodedata import east_asian_width

from sengu.experiments.figures.size import SMALL, cell_of, dpi_of, em, is_narrow, is_slide
from sengu.experiments.figures.style import FONT, house_style
from sengu.experiments.results.formatting import format_range, format_seconds, short_number
from sengu.experiments.results.number_table import ROUGH_NOTE
from sengu.experiments.spec.phrases import join_words
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.artist import Artist
    from matplotlib.axes import Axes
    from matplotlib.axis import Axis

    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary

QUIET = "#595959"
"""Text that comes second: 7 to 1 against white (WCAG 2.1 asks for 4.5)."""

TITLE_LINES = 3
"""A title that needs more is shortened: it would leave no room for the drawing."""

LINE = 1.45

_NUMBER_AND_UNIT = re.compile(r"(?<=\d) (?=(%|ms|s|min|h|days?|million)\b|%)")
"""A space at which no line may break."""

_DURATIONS_S = (0.01, 0.1, 1, 3, 10, 30, 60, 180, 600, 1800, 3600, 10_800, 36_000, 86_400, 864_000)
"""Ticks for a logarithmic axis of time."""

SPACE = 0.4
"""Between a label and what comes next, in ems."""

LARGE = 1.2
"""What matplotlib makes of the size "large"."""


def head(ax: Axes, title: str, under: str = "") -> None:
    """Set the title and the subtitle ``under`` it. Call it when the axes have their labels."""
    from matplotlib.transforms import offset_copy

    settle(ax)
    points = em(ax)
    if label := ax.get_xlabel():
        ax.set_xlabel("\n".join(in_lines(label, float(ax.bbox.width), ax)))
    left, room_px = _text_column(ax)
    lines = in_lines(under, room_px, ax)
    base = _above(ax) + 0.8 * points
    shown = fitted(title, letters_in(title, room_px, ax, LARGE, "bold"))
    heading = ax.set_title(shown, pad=base + len(lines) * points * LINE)
    figure = ax.get_figure(root=True)
    heading.set_transform(offset_copy(heading.get_transform(), figure, left, units="points"))
    if lines:
        ax.annotate("\n".join(lines), (0, 1), xycoords="axes fraction", xytext=(left, base),
                    textcoords="offset points", ha="left", va="bottom", color=QUIET,
                    annotation_clip=False, gid="sample")  # fmt: skip


def _text_column(ax: Axes) -> tuple[float, float]:
    """The left edge of titles and notes, in points from the axes, and their width in pixels."""
    cell, margin_px = cell_of(ax), 0.8 * em(ax) * dpi_of(ax) / 72
    left_px = min(0.0, float(cell.x0 + margin_px - ax.bbox.x0))
    return left_px * 72 / dpi_of(ax), float(cell.x1 - margin_px - ax.bbox.x0) - left_px


def _above(ax: Axes) -> float:
    """How many points above the axes their labels and what is written there end."""
    tops = [text.get_window_extent().y1 for text in ax.texts if text.get_text()]
    if ax.axison and (labels := ax.xaxis.get_tightbbox()) is not None:
        tops.append(labels.y1)
    return max(0.0, *(float(top - ax.bbox.y1) for top in tops)) * 72 / dpi_of(ax) if tops else 0.0


def _below(ax: Axes) -> float:
    """How many points under the axes their labels and their legend end."""
    legend = ax.get_legend()
    ends = [] if legend is None else [legend.get_window_extent().y0]
    if ax.axison and (labels := ax.xaxis.get_tightbbox()) is not None:
        ends.append(labels.y0)
    return max(0.0, *(float(ax.bbox.y0 - end) for end in ends)) * 72 / dpi_of(ax) if ends else 0.0


def letters_in(
    text: str, room_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> int:
    """How many letters of this text there is room for in a line.

    ``size``: of the letters, as a share of that of labels.
    """
    lines = text.split("\n")
    letter_ems = max(_width_ems(line, weight) / max(1, len(line)) for line in lines)
    letter_px = letter_ems * size * em(ax) * dpi_of(ax) / 72
    # Parts of a line differ: some have more of the wide letters.
    return max(12, int(0.92 * room_px / letter_px)) if letter_px else 80


def _wrapped(text: str, letters: int, *, break_on_hyphens: bool = True) -> list[str]:
    """Wrap the text, keeping each number with its unit."""
    whole = _NUMBER_AND_UNIT.sub("\N{NO-BREAK SPACE}", text)
    lines = wrap(whole, letters, break_on_hyphens=break_on_hyphens)
    return [line.replace("\N{NO-BREAK SPACE}", " ") for line in lines]


def fitted(title: str, letters: int) -> str:
    """The title in lines of so many letters, about equally long; its own line ends stay.

    What is too long for `TITLE_LINES` ends in "…".
    """
    lines = []
    for line in title.splitlines():
        number = math.ceil(len(line) / letters)
        # Lines of equal length have no last word alone; the slack is for where a word ends.
        width = min(letters, math.ceil(len(line) / max(number, 1)) + 8)
        whole = max(map(len, line.split()), default=0) <= width
        lines += _wrapped(line, width, break_on_hyphens=not whole)
    if len(lines) > TITLE_LINES:
        lines = [*lines[: TITLE_LINES - 1], lines[TITLE_LINES - 1][: letters - 1] + "…"]
    return "\n".join(lines)


def foot(ax: Axes, note: str) -> None:
    """Write a note under the axes, their labels and their legend; after `head`."""
    settle(ax)
    left, room_px = _text_column(ax)
    if lines := in_lines(note, room_px, ax, SMALL):
        ax.annotate("\n".join(lines), (0, 0), xycoords="axes fraction", ha="left",
                    xytext=(left, -_below(ax) - 0.6 * em(ax)), textcoords="offset points",
                    va="top", fontsize="small", color=QUIET, annotation_clip=False,
                    gid="notes")  # fmt: skip


def legend_below(ax: Axes, handles: Sequence[Artist], columns: int = 5) -> None:
    """Say under the axes what colours mean, in as many columns as there is room for."""
    from matplotlib.patches import Patch
    from matplotlib.transforms import ScaledTranslation

    settle(ax)
    cell, dpi, points = cell_of(ax), dpi_of(ax), em(ax)
    left, room_px = _text_column(ax)
    move = ScaledTranslation(
        left / 72,
        -(_below(ax) + 0.6 * points) / 72,
        ax.get_figure(root=True).dpi_scale_trans,  # type: ignore[union-attr]
    )
    # The longest dashes need a line of this length to be distinguished.
    length = 1.3 if all(isinstance(handle, Patch) for handle in handles) else 3.5
    room_px -= (length + 1.5) * points * dpi / 72
    names = [str(one.get_label()) for one in handles]
    labels = ["\n".join(in_lines(name, room_px, ax, SMALL)) for name in names]
    for number in range(min(columns, len(handles)), 0, -1):
        legend = ax.legend(handles=handles, labels=labels, loc="upper left", ncols=number,
                           bbox_to_anchor=(0, 0), bbox_transform=ax.transAxes + move,
                           borderaxespad=0, handlelength=length, handleheight=1.3,
                           columnspacing=1.4, handletextpad=0.5)  # fmt: skip
        # While it may be too wide, it must not push the axes away.
        legend.set_in_layout(False)
        settle(ax)
        if legend.get_window_extent().x1 <= cell.x1:
            break
    legend.set_in_layout(True)
    settle(ax)


def sample_of_runs(runs: pd.DataFrame, seed: int | None = None) -> str:
    """What was simulated, in words, from the finished rows of `results.RUNS` (or with a `status`).

    Needs design, profile and horizon_s.
    """
    points = runs.groupby(["design", "profile"], sort=False)
    counts = [len(rows) for _, rows in points]
    return sample(counts, period_of(runs), list(runs["profile"]), seed)


def sample_of_summaries(summaries: Sequence[DesignSummary], seed: int | None = None) -> str:
    """`sample` for the summaries of a study."""
    counts, profiles = zip(*((point.runs, point.profile) for point in summaries), strict=True)
    return sample(counts, summaries[0].period, profiles, seed)


def interval_note(where: str, values: Iterable[Interval]) -> str:
    """The note that says ``where`` the intervals are, and what "rough" means if it occurs."""
    is_rough = any(value.is_rough for value in values)
    return f"{where}: its 95 % CI.{f' {ROUGH_NOTE}' * is_rough}"


def period_of(runs: pd.DataFrame) -> str:
    """What a run is: "year", or "run" if any has another length."""
    years = runs["horizon_s"].to_numpy(dtype=float) / YEAR_S
    return "year" if bool((abs(years - 1) < 0.01).all()) else "run"


def sample(
    counts: Sequence[int], period: str, profiles: Sequence[object], seed: int | None = None
) -> str:
    """ "100 years a design under cloud-2015, seed 0": so much of it as is known.

    Args:
        counts: finished runs of each point.
        period: what a run is, "year" or "run".
        profiles: the names of the profiles, each any number of times.
        seed: of the study.
    """
    most = max(counts)
    number = format_range(min(counts), most, "{:,}".format)
    each = " each" if len(counts) > 1 else ""
    names = list(dict.fromkeys(str(name) for name in profiles))
    said = f"{number} simulated {period}{'s' if most != 1 else ''}{each} under {join_words(names)}"
    return said if seed is None else f"{said}, seed {seed}"


def settle(ax: Axes) -> None:
    """Give the axes their final size, so that what follows can be placed by pixels."""
    figure = ax.get_figure(root=True)
    if figure is not None and (layout := figure.get_layout_engine()) is not None:
        layout.execute(figure)


LEAST_EMS = 17.0
"""Axes that are lower than this many letters leave no room for what is drawn."""


def make_high(ax: Axes, ems: float = LEAST_EMS, *, exactly: bool = False) -> None:
    """Enlarge the figure until its axes are so many ems high. A slide stays 16:9.

    ``exactly``: also shrink a figure that is no slide, for a table.
    """
    settle(ax)
    figure, keeps_shape = ax.get_figure(root=True), is_slide(ax)
    more_px = ems * em(ax) * dpi_of(ax) / 72 - float(ax.bbox.height)
    if figure is not None and (more_px > 0 or (exactly and not keeps_shape)):
        height = (figure.bbox.height + more_px) / figure.dpi
        figure.set_size_inches(height * 16 / 9 if keeps_shape else figure.get_figwidth(), height)
        settle(ax)


def log_tick_values(low: float, high: float, unit_s: float | None, most: int = 9) -> list[float]:
    """Round values for a logarithmic axis; round durations if its unit is ``unit_s`` seconds."""
    if unit_s and (ticks := [s / unit_s for s in _DURATIONS_S if low <= s / unit_s <= high])[1:]:
        return ticks[:: math.ceil(len(ticks) / most)]
    decades = range(math.floor(math.log10(low)), math.ceil(math.log10(high)) + 1)
    for steps in ((1, 2, 5), (1,)):
        ticks = [tick for n in decades for step in steps if low <= (tick := step * 10.0**n) <= high]
        if len(ticks) <= most:
            break
    return ticks[:: math.ceil(len(ticks) / most)] if ticks else [low, high]


def log_ticks(axis: Axis, unit_s: float | None = None) -> None:
    """Label a logarithmic axis, whose limits are set, with `log_tick_values`."""
    low, high = axis.get_view_interval()
    ticks = log_tick_values(low, high, unit_s)
    axis.set_ticks([], minor=True)
    axis.set_ticks(ticks, [format_seconds(t * unit_s) if unit_s else tick_text(t) for t in ticks])


def tick_text(value: float, _position: float = 0) -> str:
    """A tick's value: ``1,250``, ``2.5 million``."""
    return short_number(round(value, 12), digits=4)


def mark_clipped(ax: Axes, x: float, y: float, colour: str, **options: Any) -> None:
    """Draw an arrowhead where an error bar that ends at (x, y) leaves the axes, if it does."""
    (left, right), (bottom, top) = ax.get_xlim(), ax.get_ylim()
    beyond = {">": x > right, "<": x < left, "^": y > top, "v": y < bottom}
    for marker in (marker for marker, is_beyond in beyond.items() if is_beyond):
        ax.plot(min(max(x, left), right), min(max(y, bottom), top), marker, color=colour,
                markersize=0.6 * em(ax), clip_on=False, gid="clipped", **options)  # fmt: skip


def summary_names(summaries: Sequence[DesignSummary]) -> list[str]:
    """The name of each design, with its profile if there are several."""
    has_profiles = len({point.profile for point in summaries}) > 1
    return [point.design + f", {point.profile}" * has_profiles for point in summaries]


def point_names(table: pd.DataFrame) -> list[str]:
    """The name of each row's design, with its profile if there are several."""
    if table["profile"].nunique() > 1:
        return [f"{d}, {p}" for d, p in zip(table["design"], table["profile"], strict=True)]
    return [str(design) for design in table["design"]]


def in_lines(
    text: str, room_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> list[str]:
    """The text in lines that are not wider; see `letters_in`."""
    return _wrapped(text, letters_in(text, room_px, ax, size, weight))


def broken(name: str, ax: Axes, letters: int = 26) -> str:
    """A name in lines of about so many letters, broken after its commas and hyphens."""
    letters = letters // 2 if is_narrow(ax) else letters
    return "\n".join(wrap(name, letters, break_long_words=False))


def text_width_px(text: str, ax: Axes, size: float = SMALL, weight: str = "normal") -> float:
    """Width of a small label in the font of pictures, in pixels of the figure."""
    return _width_ems(text, weight) * size * em(ax) * dpi_of(ax) / 72


def space_px(ax: Axes) -> float:
    """What is left free between a label and what comes next."""
    return SPACE * em(ax) * dpi_of(ax) / 72


def room_for_labels(starts: Sequence[float], labels: Sequence[str], end: float, ax: Axes) -> float:
    """The right limit of an axis from 0 at which the last labels still fit, at least `end`."""
    # Some space before the label, and some behind it.
    width_px, space = float(ax.bbox.width), 2 * space_px(ax)
    ends = [
        # A label as wide as half the axes is cut rather than let it squeeze the bars.
        start / (1 - min(0.5, (text_width_px(text, ax) + space) / width_px))
        for start, text in zip(starts, labels, strict=True)
    ]
    return max([end, *ends])


@lru_cache(maxsize=1024)
def _width_ems(text: str, weight: str) -> float:
    import numpy as np
    from matplotlib.font_manager import FontProperties
    from matplotlib.textpath import TextPath

    if not text.strip():
        return 0.0
    with house_style():
        path = TextPath((0, 0), text, size=100, prop=FontProperties(family=FONT, weight=weight))
    # Fonts have a point at each end of a letter; to ask the curves takes ten times as long.
    across = np.asarray(path.vertices)[np.asarray(path.codes) != path.CLOSEPOLY, 0]
    # FONT draws a CJK character as a box of 0.6 em; the font that replaces it takes a whole em.
    wide = sum(east_asian_width(letter) in "WF" for letter in text)
    return (float(np.ptp(across)) / 100 if len(across) else 0.0) + 0.4 * wide
