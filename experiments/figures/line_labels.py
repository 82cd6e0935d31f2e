"""The labels of lines, in a column on the right of their panel."""

from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np
lazy from matplotlib.axes import Axes
lazy from scipy.optimize import isotonic_regression

from sengu.experiments.figures.labels import LINE_EMS, apply_layout, ensure_height
from sengu.experiments.figures.size import SMALL, em, em_px
from sengu.experiments.figures.text_size import PADDING_EMS
lazy from sengu.experiments.estimate.annual.harm import Floats


class LineLabel(NamedTuple):
    """The text for a line, the point of the line that its leader starts at, and their colour."""

    text: str
    point: tuple[float, float]
    colour: str


def label_lines(ax: Axes, labels: Sequence[LineLabel], *, grow: bool) -> None:
    """Write each label as near to the height of its point as the others allow."""
    heights_ems = [
        LINE_EMS * SMALL * len(label.text.splitlines()) + PADDING_EMS for label in labels
    ]
    if grow:
        ensure_height(ax, sum(heights_ems))
    apply_layout(ax)

    # Places are shares of the axes, which the labels themselves will narrow.
    to_shares = ax.transData + ax.transAxes.inverted()
    starts = np.clip(to_shares.transform([label.point for label in labels]), 0.0, 1.0)
    heights = np.multiply(heights_ems, em_px(ax) / ax.bbox.height)
    middles = spread_labels(list(starts[:, 1]), list(heights), 1.0)

    for label, start, middle in zip(labels, starts, middles, strict=True):
        text = ax.annotate(
            label.text,
            (1.0, middle),
            xycoords="axes fraction",
            xytext=(1.6 * em(ax), 0),
            textcoords="offset points",
            va="center",
            color=label.colour,
            weight="bold",
            fontsize="small",
            linespacing=1.15,
            annotation_clip=False,
        )
        leader: dict[str, Any] = {"arrowstyle": "-", "color": label.colour, "linewidth": 0.6}
        ax.annotate(
            "",
            tuple(start),
            xycoords="axes fraction",
            xytext=(0, 0.5),
            textcoords=text,
            arrowprops=leader,
            in_layout=False,
        )
    apply_layout(ax)


def spread_labels(preferred: Sequence[float], heights: Sequence[float], available: float) -> Floats:
    """Return non-overlapping label centres that are as close as possible to ``preferred``.

    The order is preserved, and all labels lie between 0 and ``available`` if they fit.
    """
    middles = np.asarray(preferred, dtype=float)
    sizes = np.asarray(heights, dtype=float)
    order = np.argsort(middles, kind="stable")
    sorted_sizes = sizes[order]
    height_below = np.cumsum(sorted_sizes) - sorted_sizes

    # The free space under a label is its lower edge, less the height of the labels below it.
    # Labels do not overlap if that never decreases; isotonic regression finds the nearest such fit.
    preferred_space = middles[order] - sorted_sizes / 2 - height_below
    total_space = max(0.0, available - float(sizes.sum()))
    space_below = np.clip(isotonic_regression(preferred_space).x, 0.0, total_space)

    centres = np.empty_like(middles)
    centres[order] = space_below + height_below + sorted_sizes / 2
    return centres
