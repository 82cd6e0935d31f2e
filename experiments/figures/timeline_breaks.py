"""Breaks in the time axis of a timeline: bands across all lanes that mark omitted time."""

from collections.abc import Iterable, Sequence
from functools import partial
from itertools import accumulate, chain, pairwise
from typing import Final

import numpy as np
lazy from matplotlib.axes import Axes

from sengu.experiments.figures import palette
from sengu.experiments.figures.labels import SECONDARY_TEXT, apply_layout
from sengu.experiments.figures.text_size import space_px, text_width_px
from sengu.experiments.figures.timeline_layout import Span
from sengu.experiments.results.formatting import format_elapsed

BREAK_NOTE: Final = "Hatched bands omit time without events; everything else is to scale."

_BAND_SHARE: Final = 0.025
"""The width of a band, as a share of the time that is drawn to scale."""

_SHORT_SHARE: Final = 0.1
"""The time axis gets breaks only if outages and split brains cover less than this share of it."""

_MAX_BREAKS: Final = 5


def find_breaks(times: Iterable[float], harms: Sequence[Span]) -> list[Span]:
    """Return the intervals to omit from the time axis, so that short outages remain legible.

    Only long gaps between two of the ``times`` are omitted, and never a part of the ``harms``
    (outages and split brains). A margin remains at each end of a gap, except at the axis limits.
    """
    edges = sorted(set(times))
    harm_length = sum(end - start for start, end in harms)
    if not 0 < harm_length < _SHORT_SHARE * (edges[-1] - edges[0]):
        return []

    gaps = [gap for gap in pairwise(edges) if not any(_overlap(gap, harm) for harm in harms)]
    lengths = sorted((end - start for start, end in gaps), reverse=True)
    # Of the gaps that are over twice as long as the harm, only the longest few are omitted.
    longest_shown = max([2 * harm_length, *lengths[_MAX_BREAKS:]])
    margin = longest_shown / 4

    breaks = []
    for start, end in gaps:
        if end - start > 1.01 * longest_shown:
            break_start = start + margin if start > edges[0] else start
            break_end = end - margin if end < edges[-1] else end
            breaks.append((break_start, break_end))
    return breaks


def _overlap(first: Span, second: Span) -> bool:
    first_start, first_end = first
    second_start, second_end = second
    return second_start < first_end and first_start < second_end


def break_axis(
    ax: Axes, breaks: Sequence[Span], ticks: Iterable[float], unit_s: float
) -> list[Span]:
    """Omit the ``breaks`` from the x-axis, and return those that are drawn as bands.

    A break at either end only moves the axis limit. ``ticks`` are candidates in order of priority.
    """
    left, right = ax.get_xlim()
    left = next((end for start, end in breaks if np.isclose(start, left)), left)
    right = next((start for start, end in breaks if np.isclose(end, right)), right)
    ax.set_xlim(left, right)

    bands = [(start, end) for start, end in breaks if left < start and end < right]
    if not bands:
        return []

    _compress_bands(ax, bands, left, right)
    apply_layout(ax)

    labels = {tick: format_elapsed(tick * unit_s) if tick else "0" for tick in ticks if tick >= 0}
    labels = _drop_overlapping(labels, ax)
    ax.set_xticks(list(labels), list(labels.values()))

    _draw_bands(ax, bands, unit_s)
    return bands


def _compress_bands(ax: Axes, bands: Sequence[Span], left: float, right: float) -> None:
    """Give the x-axis a piecewise linear scale, on which all bands have the same small width."""
    times = [left, *chain(*bands), right]

    # The pieces alternate between time that is to scale (even indices) and bands (odd indices).
    widths = np.diff(times)
    widths[1::2] = _BAND_SHARE * widths[::2].sum()
    positions = list(accumulate(widths, initial=0.0))

    to_position = partial(np.interp, xp=times, fp=positions)
    to_time = partial(np.interp, xp=positions, fp=times)
    ax.set_xscale("function", functions=(to_position, to_time))
    ax.set_xlim(left, right)


def _draw_bands(ax: Axes, bands: Sequence[Span], unit_s: float) -> None:
    """Draw each band over the bars, with its duration above it; the longest is labelled first."""
    longest_first = sorted(bands, key=lambda band: band[1] - band[0], reverse=True)

    labels = {}
    for start, end in longest_first:
        ax.axvspan(
            start,
            end,
            facecolor=palette.WHITE,
            edgecolor=palette.MUTED,
            hatch="//",
            linewidth=0.8,
            zorder=2.9,
            gid="break",
        )
        middle = (start + end) / 2
        labels[middle] = f"{format_elapsed((end - start) * unit_s)} omitted"

    for time, text in _drop_overlapping(labels, ax).items():
        ax.annotate(
            text,
            (time, 1),
            xycoords=("data", "axes fraction"),
            xytext=(0, 2),
            textcoords="offset points",
            ha="center",
            va="bottom",
            fontsize="small",
            color=SECONDARY_TEXT,
            gid="omitted",
        )


def _drop_overlapping(labels: dict[float, str], ax: Axes) -> dict[float, str]:
    """Drop each label that would overlap one before it in ``labels``, and sort the rest by time."""
    kept_px: dict[float, Span] = {}
    for time, text in labels.items():
        centre_px = float(ax.transData.transform((time, 0))[0])
        half_width_px = text_width_px(text, ax) / 2 + 2 * space_px(ax)
        left_px = centre_px - half_width_px
        right_px = centre_px + half_width_px

        is_free = all(right_px < start or end < left_px for start, end in kept_px.values())
        if is_free:
            kept_px[time] = (left_px, right_px)

    return {time: labels[time] for time in sorted(kept_px)}
