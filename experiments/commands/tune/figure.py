"""Plot the trade-off between detection time and false failovers, one point per setting."""

from collections.abc import Mapping, Sequence
from itertools import compress
from typing import Final

lazy from matplotlib.axes import Axes
lazy from matplotlib.transforms import Bbox

from sengu.experiments.commands.tune.choices import BEST, CURRENT
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.wording import lasts_until_repair
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE, STILL_DOWN
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.figures.labels import SECONDARY_TEXT, apply_layout, set_footnote, set_heading
from sengu.experiments.figures.palette import GREEN, INK, MUTED, WHITE
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style
from sengu.experiments.results.metrics import FAILOVERS_NEEDLESS

_COLOURS: Final = {CURRENT: INK, BEST: GREEN}
_MARGIN: Final = 0.12
"""The space between the outermost points and the edge, as a share of the axis."""


def plot_choices(
    choices: Mapping[str, Measured],
    candidates: Sequence[Measured],
    ax: Axes,
    *,
    source: str,
    options: Sequence[str],
) -> Axes:
    """Plot the trade-off between outage length and needless failovers, and return the axes.

    Args:
        choices: the named candidates, including the current values.
        candidates: all other candidates, drawn as small dots.
        ax: the axes to draw on.
        source: the values that the title is about, for the footnote.
        options: the name of each timeout.
    """
    named = {candidate.values for candidate in choices.values()}
    others = [candidate for candidate in candidates if candidate.values not in named]
    tried = [candidate.values for candidate in (*choices.values(), *others)]
    varies = [len(set(column)) > 1 for column in zip(*tried, strict=True)]
    key = f"Grey labels: {' / '.join(compress(options, varies))}." if any(varies) else ""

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
        ax.set_ylim(bottom=-0.1 * ax.get_ylim()[1])
        shortest_s = min(choice.wait_s for choice in choices.values())
        unit = PanelUnit.fit(FAILOVER_OUTAGE, [shortest_s])
        ax.set_xlabel(unit.add_unit("Outage when the master's host dies"))
        ax.set_ylabel("Needless failovers a year")
        unit.set_ticks(ax.xaxis)
        ax.grid(True)
        set_heading(ax, _compose_title(choices, unit))
        set_footnote(ax, "Lower left is better.", key, "Dots: other candidates.", source=source)
        apply_layout(ax)
        _label_points(ax, choices, unit)
        _label_values(ax, [*choices.values(), *others], varies)
    return ax


def _compose_title(choices: Mapping[str, Measured], unit: PanelUnit) -> str:
    """Name what the best values gain and cost on the two axes."""
    current = choices[CURRENT]
    best = choices.get(BEST, current)
    if best is current:
        return "No tested timeouts beat the current ones"

    failovers = judge_harm(FAILOVERS_NEEDLESS, current, best)
    before = _format_wait(current, unit)
    after = _format_wait(best, unit)
    if before != after and best.wait_s < current.wait_s:
        if failovers == "worse":
            return "The best timeouts shorten the outage, but add needless failovers"
        if lasts_until_repair(current.wait_s):
            return f"The best timeouts cut the outage to {after}"
        return f"The best timeouts cut the outage from {before} to {after}"
    if failovers != "better":
        return "Outage and needless failovers by timeouts"
    if before == after:
        return "The best timeouts avoid needless failovers"
    return "The best timeouts avoid needless failovers, but lengthen the outage"


def _format_wait(candidate: Measured, unit: PanelUnit) -> str:
    """Format an outage. If users stay down, its length is only the trial's time to repair."""
    return STILL_DOWN if lasts_until_repair(candidate.wait_s) else unit.text(candidate.wait_s)


def _get_coordinates(candidates: Sequence[Measured]) -> tuple[list[float], list[float]]:
    return [candidate.wait_s for candidate in candidates], [
        candidate.mean_of(FAILOVERS_NEEDLESS) for candidate in candidates
    ]


def _label_points(ax: Axes, choices: Mapping[str, Measured], unit: PanelUnit) -> None:
    """Label each point above it, or below it if that place is taken."""
    taken: list[Bbox] = []
    for name, candidate in choices.items():
        point = (candidate.wait_s, candidate.mean_of(FAILOVERS_NEEDLESS))
        text = f"{name}: {_format_wait(candidate, unit)}"
        label = ax.annotate(text, point, (0, 0), ha="center",
                            va="center", textcoords="offset points", zorder=5, in_layout=False,
                            weight="bold" if name in _COLOURS else "normal")  # fmt: skip
        for up_ems in (1.4, -1.4, 2.8, 4.2):
            label.set_position((0, up_ems * em(ax)))
            box = label.get_window_extent()
            if box.y0 >= ax.bbox.y0 and not box.count_overlaps(taken):
                break
        taken.append(box)


def _label_values(ax: Axes, candidates: Sequence[Measured], varies: Sequence[bool]) -> None:
    """Write below each point the timeouts that vary, wherever there is room."""
    taken = [text.get_window_extent() for text in ax.texts]
    for candidate in candidates:
        label = ax.annotate(
            " / ".join(compress(candidate.values, varies)),
            (candidate.wait_s, candidate.mean_of(FAILOVERS_NEEDLESS)),
            (0, -0.7 * em(ax)),
            textcoords="offset points",
            ha="center",
            va="top",
            fontsize="small",
            color=SECONDARY_TEXT,
            in_layout=False,
        )
        box = label.get_window_extent()
        if box.count_overlaps(taken) or box.x0 < ax.bbox.x0 or box.x1 > ax.bbox.x1:
            label.remove()
        else:
            taken.append(box)
