"""A failure profile: the distributions of the time between its faults, and of their duration."""

from typing import Final

lazy from matplotlib.axes import Axes

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.densities import BASE, draw_densities, mark_means
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style
from sengu.experiments.results.formatting import format_seconds
lazy from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
lazy from sengu.sim.distributions import Distribution

type _Cell = Distribution | str
"""A distribution, or words in its place."""

_HEADINGS: Final = ("Time between faults of one target", "Duration")
_ROW_EMS: Final = 1.9


def plot_profile(profile: ProfileSpec, ax: Axes, *, name: str, grow: bool = False) -> Axes:
    """Draw a row for the faults with the same distributions; raises NotDrawable without faults."""
    causes: dict[tuple[_Cell, _Cell], list[str]] = {}
    for cause, fault in profile.scaled_faults.items():
        cells = (fault.every or "at boot", _find_duration(fault))
        causes.setdefault(cells, []).append(cause)
    if not causes:
        raise NotDrawable(f"{name} has no faults to draw")

    with figure_style(em(ax)):
        panels = split_into_panels(ax, len(_HEADINGS), share_y=True)
        name_rows(ax, map(_name_row, causes.values()))
        for index, panel in enumerate(panels):
            _draw_column(panel, _HEADINGS[index], [cells[index] for cells in causes])

        description = "How often each fault occurs, and how long it lasts"
        set_heading(ax, choose_title(f"{name}: {description.lower()}", description))
        set_footnote(ax, "Shape: the distribution. Line: its mean.")
        if grow:
            fit_rows(ax, _ROW_EMS)
    return ax


def _name_row(causes: list[str]) -> str:
    first, *others = causes
    return f"{first} and {len(others)} more" if len(others) > 1 else " and ".join(causes)


def _find_duration(fault: FaultSpec) -> _Cell:
    """Return the distribution of a fault's duration, or else words for how it ends."""
    if fault.repaired_by:
        return "until an operator repairs it"
    return fault.lasts or ("the host's boot time" if fault.fault == "reboot" else "at once")


def _draw_column(ax: Axes, heading: str, cells: list[_Cell]) -> None:
    ax.set(ylabel=heading, xticks=[])
    ax.spines["left"].set_visible(False)
    ax.tick_params(axis="y", length=0)

    distributions = {}
    for row, cell in enumerate(cells):
        if isinstance(cell, str):
            place = ax.get_yaxis_transform()
            ax.text(0, row + BASE, cell, transform=place, color=SECONDARY_TEXT, size="small")
        else:
            distributions[row] = cell

    if distributions:
        draw_densities(ax, distributions)
    for row, distribution in distributions.items():
        mark_means(ax, {row: (distribution.mean_s, format_seconds(distribution.mean_s))})
