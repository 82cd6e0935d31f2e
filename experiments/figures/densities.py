"""Distributions of durations as rows of shapes, above one axis of time."""

from collections.abc import Mapping
from typing import Any, Final

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.ticker import MaxNLocator

from sengu.experiments.figures.palette import BASELINE, DOWN, INK, tint
from sengu.experiments.figures.size import em
from sengu.experiments.figures.ticks import format_tick, set_log_ticks
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.estimate.annual.harm import Floats
lazy from sengu.sim.distributions import Distribution

_BINS: Final = 160
_FILL: Final = tint(BASELINE, 0.65)

_LOG_FROM_RATIO: Final = 20.0
"""Heuristic: the axis is logarithmic if the means span this ratio."""

_CEILING: Final = 1.5
"""Heuristic: a density that is infinite at 0 is clipped at this multiple of the exponential's."""

BASE: Final = 0.4
"""The distance from the middle of a row to the base of its shape. A row is 1 high."""

PLAIN_LABEL: Final = frozendict(color=INK, fontsize="small")
BOLD_LABEL: Final = frozendict(color=DOWN, fontsize="large", weight="bold")
"""The text style of a value, and that of one which the title quotes."""

_UNITS_S: Final = {"years": YEAR_S, "days": 86_400, "hours": 3600, "minutes": 60, "seconds": 1}


def draw_densities(ax: Axes, rows: Mapping[int, Distribution]) -> None:
    """Draw the density of each distribution in its row, and fit the x-axis, which is in seconds."""
    means_s = [each.mean_s for each in rows.values() if each.mean_s] or [1.0]
    longest_s = 1.15 * max(*means_s, *(each.quantile(0.92) for each in rows.values()))
    is_log = max(means_s) >= _LOG_FROM_RATIO * min(means_s)

    if is_log:
        shortest_s = min(each.quantile(0.02) or min(means_s) for each in rows.values())
        edges_s = np.geomspace(max(shortest_s, min(means_s) / 100) / 2, 3 * longest_s, _BINS)
    else:
        edges_s = np.linspace(0, longest_s, _BINS)

    for row, distribution in rows.items():
        tops = row + BASE - 2 * BASE * _measure_heights(distribution, edges_s)
        middles_s = (edges_s[:-1] + edges_s[1:]) / 2
        ax.fill_between(middles_s, row + BASE, tops, color=_FILL, linewidth=1, gid="density")

    ax.set_xscale("log" if is_log else "linear")
    ax.set_xlim(edges_s[0], edges_s[-1])
    if is_log:
        set_log_ticks(ax.xaxis, unit_s=1, limit=4)
        ax.set_xlabel("time")
    else:
        _set_linear_ticks(ax, longest_s)


def _measure_heights(distribution: Distribution, edges_s: Floats) -> Floats:
    """Return the probability of each bin, scaled to a height between 0 and 1."""
    below = [distribution.cdf(edge_s) if edge_s else 0.0 for edge_s in edges_s]
    shares = np.diff(below)

    peak = shares.max()
    if shares.argmax() == 0 and edges_s[0] == 0 and distribution.mean_s:
        peak = _CEILING * edges_s[1] / distribution.mean_s
    heights: Floats = np.minimum(shares / (peak or 1.0), 1.0)
    return heights


def _set_linear_ticks(ax: Axes, longest_s: float) -> None:
    units = (name for name, unit_s in _UNITS_S.items() if longest_s >= 2 * unit_s)
    unit = next(units, "seconds")
    end = longest_s / _UNITS_S[unit]

    candidates = MaxNLocator(4, steps=[1, 2, 5, 10]).tick_values(0, end)
    numbers = [number for number in candidates if number <= end]
    ax.set_xticks([number * _UNITS_S[unit] for number in numbers], map(format_tick, numbers))
    ax.set_xlabel(unit)


def mark_means(
    ax: Axes, means: Mapping[int, tuple[float, str]], *, style: Mapping[str, Any] = PLAIN_LABEL
) -> None:
    """Mark the mean of each row with its label; a mean that all rows share gets a single line."""
    colour = style["color"]
    labels = {label for _, label in means.values()}
    if len(labels) == 1 and len(means) > 1:
        x = float(np.mean([mean for mean, _ in means.values()]))
        ax.axvline(x, color=colour, linestyle="--", linewidth=1, gid="mean")
        _label_mean(ax, labels.pop(), x, y=min(means) - 0.5, va="bottom", **style)
        return

    for row, (mean, label) in means.items():
        ax.plot([mean, mean], [row - BASE, row + BASE], color=colour, linewidth=1.5, gid="mean")
        _label_mean(ax, label, mean, y=row - BASE, va="top", **style)


def _label_mean(ax: Axes, label: str, x: float, y: float, **style: Any) -> None:
    """Write a label beside the line of a mean, on the side that has more room."""
    share, _ = ax.transAxes.inverted().transform(ax.transData.transform((x, y)))
    direction = 1 if share <= 0.55 else -1
    ax.annotate(
        label,
        (x, y),
        xytext=(0.35 * direction * em(ax), 0),
        textcoords="offset points",
        ha="left" if direction > 0 else "right",
        in_layout=False,
        **style,
    )
