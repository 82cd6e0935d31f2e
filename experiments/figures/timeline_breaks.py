"""Breaks in the time axis of a timeline: bands across all lanes that mark omitted time."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial
from itertools import accumulate, chain
from typing import TYPE_CHECKING, Final

import numpy as np

from sengu.experiments.figures import palette
from sengu.experiments.figures.labels import SECONDARY_TEXT, apply_layout, space_px, text_width_px
from sengu.experiments.figures.timeline_layout import Span
from sengu.experiments.results.formatting import format_elapsed

if TYPE_CHECKING:
    from matplotlib.axes import Axes

BREAK_NOTE: Final = "Hatched bands omit time without events; everything else is to scale."

_BAND_SHARE: Final = 0.025
"""The width of a band, as a share of the time that is drawn to scale."""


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
    if not (bands := [(start, end) for start, end in breaks if left < start and end < right]):
        return []
    knots = [left, *chain(*bands), right]
    widths = np.diff(knots)
    widths[1::2] = _BAND_SHARE * widths[::2].sum()
    positions = [*accumulate(widths, initial=0.0)]
    forward = partial(np.interp, xp=knots, fp=positions)
    ax.set_xscale("function", functions=(forward, partial(np.interp, xp=positions, fp=knots)))
    ax.set_xlim(left, right)
    apply_layout(ax)
    labels = {tick: format_elapsed(tick * unit_s) if tick else "0" for tick in ticks if tick >= 0}
    labels = _drop_overlapping(labels, ax)
    ax.set_xticks([*labels], [*labels.values()])
    _draw_bands(ax, bands, unit_s)
    return bands


def _draw_bands(ax: Axes, bands: Sequence[Span], unit_s: float) -> None:
    """Draw each band over the bars, with its duration above it; the longest is labelled first."""
    labels = {}
    for start, end in sorted(bands, key=lambda band: band[0] - band[1]):
        ax.axvspan(start, end, facecolor=palette.WHITE, edgecolor=palette.MUTED, hatch="//",
                   linewidth=0.8, zorder=2.9, gid="break")  # fmt: skip
        labels[(start + end) / 2] = f"{format_elapsed((end - start) * unit_s)} omitted"
    for time, text in _drop_overlapping(labels, ax).items():
        ax.annotate(text, (time, 1), xycoords=("data", "axes fraction"), xytext=(0, 2),
                    textcoords="offset points", ha="center", va="bottom", fontsize="small",
                    color=SECONDARY_TEXT, gid="omitted")  # fmt: skip


def _drop_overlapping(labels: dict[float, str], ax: Axes) -> dict[float, str]:
    """Drop each label that would overlap an earlier one, and sort the rest by time."""
    extents: dict[float, Span] = {}
    for time, text in labels.items():
        x_px = float(ax.transData.transform((time, 0))[0])
        half_px = text_width_px(text, ax) / 2 + 2 * space_px(ax)
        if all(x_px + half_px < left or right < x_px - half_px for left, right in extents.values()):
            extents[time] = x_px - half_px, x_px + half_px
    return {time: labels[time] for time in sorted(extents)}
