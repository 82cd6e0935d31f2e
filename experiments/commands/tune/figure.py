"""Plot the trade-off between detection time and false failovers, one point per setting."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.tune.choices import BEST, CURRENT
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.figures.labels import apply_layout, set_footnote, set_heading, set_log_ticks
from sengu.experiments.figures.palette import DESIGNS, INK, MUTED, WHITE
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_COLOURS: Final = {CURRENT: INK, BEST: DESIGNS[0]}
_MARGIN: Final = 0.12
"""The space between the outermost points and the edge, as a share of the axis."""


def plot_choices(
    choices: Mapping[str, Measured], candidates: Sequence[Measured], ax: Axes, *, title: str
) -> Axes:
    """Plot the trade-off between outage length and needless failovers, and return the axes.

    Args:
        choices: the named candidates, including the current values.
        candidates: all other candidates, drawn as small dots.
        ax: the axes to draw on.
        title: the recommendation.
    """
    named = {candidate.values for candidate in choices.values()}
    others = [candidate for candidate in candidates if candidate.values not in named]
    with figure_style(em(ax)):
        ax.set_xscale("log")
        ax.plot(*_get_coordinates(others), ".", color=MUTED, markersize=0.6 * em(ax),
                linestyle="none", gid="tried")  # fmt: skip
        for name, candidate in choices.items():
            edge = _COLOURS.get(name, MUTED)
            ax.plot(*_get_coordinates([candidate]), "o", color=_COLOURS.get(name, WHITE),
                    markersize=em(ax), markeredgecolor=edge, markeredgewidth=2.2,
                    gid=name)  # fmt: skip
        ax.margins(_MARGIN)
        ax.set_ylim(bottom=-0.04 * ax.get_ylim()[1])
        ax.set_xlabel("outage when the master's host dies")
        ax.set_ylabel("needless failovers a year")
        set_log_ticks(ax.xaxis, unit_s=1)
        ax.grid(True)
        set_heading(ax, title)
        set_footnote(ax, "Lower left is better. Dots: rough estimates of other candidates.")
        apply_layout(ax)
        _label_points(ax, choices)
    return ax


def _get_coordinates(candidates: Sequence[Measured]) -> tuple[list[float], list[float]]:
    return [candidate.wait_s for candidate in candidates], [
        candidate.mean_of("needless_failovers") for candidate in candidates
    ]


def _label_points(ax: Axes, choices: Mapping[str, Measured]) -> None:
    """Place a label above each point, or below it if another label is nearby."""
    taken: list[tuple[float, float]] = []
    for name, candidate in choices.items():
        x, y = ax.transData.transform((candidate.wait_s, candidate.mean_of("needless_failovers")))
        near = any(abs(x - a) < 6 * em(ax) and abs(y - b) < 3 * em(ax) for a, b in taken)
        ax.annotate(name, (candidate.wait_s, candidate.mean_of("needless_failovers")), ha="center",
                    xytext=(0, (-1.2 if near else 1.0) * em(ax)), textcoords="offset points",
                    va="top" if near else "bottom", zorder=5)  # fmt: skip
        taken.append((x, y))
