"""Each swept distribution, by name, beside the range of the years that it leads to."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np
lazy from matplotlib.axes import Axes

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.densities import draw_densities, mark_means
from sengu.experiments.figures.labels import apply_layout, set_footnote, set_heading
from sengu.experiments.figures.palette import DOWN, tint
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.point_names import NamedPoint, explain_signs
from sengu.experiments.figures.size import em, em_px
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import fit_xlim_to_labels, text_width_px
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR
from sengu.experiments.results.wording import cause_label
from sengu.sim.distributions.text import describe_shape
lazy from sengu.experiments.estimate.annual.harm import Floats
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.sim.distributions import Distribution

MAX_SHAPES: Final = 2
"""The number of distributions that have room beside the years."""

_ROW_EMS: Final = 4.4
"""The height of a row that has a mean of its own, above the label of its bad year."""

_BOX_EMS: Final = 1.3


class DistributionRow(NamedTuple):
    """A point of a sweep: its distributions by their paths, and the downtime of its years."""

    point: NamedPoint
    distributions: Mapping[tuple[str, ...], Distribution]
    minutes: Floats

    @property
    def summary(self) -> DesignSummary:
        """The estimates of the point."""
        return self.point.summary

    @property
    def name(self) -> str:
        """The name of the point, above the shape of its distribution unless the name has it."""
        shapes = [describe_shape(each) for each in self.distributions.values()]
        unnamed = [shape for shape in shapes if shape.lower() not in self.point.name.lower()]
        return "\n".join([self.point.label(), *unnamed])


def plot_distributions(
    rows: Sequence[DistributionRow], ax: Axes, *, title: str, source: str = "", grow: bool = False
) -> Axes:
    """Draw a row for each point: the density of each distribution, and the range of its years.

    Args:
        rows: the points, with at most `MAX_SHAPES` paths between them.
        ax: the axes to draw on, which become the first panel and are returned.
        title: the result.
        source: what was simulated, for the footnote.
        grow: enlarge the figure if the rows need it.
    """
    paths = list(dict.fromkeys(path for row in rows for path in row.distributions))
    period = rows[0].summary.period
    bad_years = [row.summary.numbers[WORST_YEAR.number] for row in rows]
    unit = PanelUnit.fit(DOWNTIME, (bad_year.estimate for bad_year in bad_years))

    with figure_style(em(ax)):
        widths = [1.0] * len(paths) + [2.0]
        *shape_panels, years_panel = split_into_panels(ax, len(widths), share_y=True, widths=widths)
        name_rows(ax, [row.name for row in rows])
        ax.set_ylim(len(rows) - 0.45, -0.5 - 0.1 * len(rows))  # A shared mean is labelled on top.

        for panel, path in zip(shape_panels, paths, strict=True):
            _draw_shapes(panel, path, rows)
        years_panel.set(ylabel=f"Downtime in a {period}", xlabel=unit.word)
        for panel in (*shape_panels, years_panel):
            panel.spines["left"].set_visible(False)
            panel.tick_params(axis="y", length=0)

        set_heading(ax, title)
        set_footnote(
            ax,
            explain_signs([row.point for row in rows]),
            f"Dot: a bad {period}; 1 in 20 is worse.",
            f"Bar: the middle half of the {period}s.",
            f"Line: 9 {period}s in 10.",
            source=source,
        )
        if grow:
            fit_rows(ax, _ROW_EMS)
        apply_layout(ax)
        _draw_years(years_panel, rows, unit)
    return ax


def _draw_shapes(ax: Axes, path: tuple[str, ...], rows: Sequence[DistributionRow]) -> None:
    by_row = {
        index: row.distributions[path]
        for index, row in enumerate(rows)
        if path in row.distributions
    }
    draw_densities(ax, by_row)
    means = {
        index: (each.mean_s, f"mean {format_seconds(each.mean_s)}")
        for index, each in by_row.items()
    }
    mark_means(ax, means)
    ax.set_ylabel(_name_distribution(path))


def _name_distribution(path: tuple[str, ...]) -> str:
    match path:
        case ("faults", cause, "every"):
            return f"Time to next {cause_label(cause)}"
        case ("faults", cause, "lasts"):
            return f"Duration of {cause_label(cause)}"
        case _:
            return f"Time: {' '.join(path).replace('_', ' ')}"


def _draw_years(ax: Axes, rows: Sequence[DistributionRow], unit: PanelUnit) -> None:
    """Draw each row's years as a box plot, whose upper end is the bad year of the tables."""
    row_ems = ax.bbox.height / em_px(ax) / abs(np.diff(ax.get_ylim())[0])
    ends = []
    widths_px = []
    means = {}
    for index, row in enumerate(rows):
        bad_year = row.summary.numbers[WORST_YEAR.number]
        good, lower, upper = np.quantile(row.minutes, [0.05, 0.25, 0.75])
        ax.barh(index, upper - lower, _BOX_EMS / row_ems, left=lower, color=tint(DOWN, 0.45))
        ax.plot(
            [good, bad_year.estimate],
            [index, index],
            color=DOWN,
            linewidth=0.14 * em(ax),
            marker="o",
            markevery=[1],
            markersize=0.85 * em(ax),
            clip_on=False,
            gid=row.point.name,
        )

        label = unit.estimate(bad_year)
        ax.annotate(
            label,
            (bad_year.estimate, index),
            xytext=(0.8 * em(ax), 0),
            textcoords="offset points",
            va="center",
            color=DOWN,
            weight="bold",
            fontsize="large",
            in_layout=False,
        )
        ends.append(bad_year.estimate)
        widths_px.append(text_width_px(label, ax, 1.2, "bold") + em_px(ax))

        mean = row.summary.numbers[DOWNTIME.number]
        if not row.summary.is_undersampled(DOWNTIME):
            means[index] = (mean.estimate, f"mean {unit.estimate(mean)}")

    largest_mean = max((mean for mean, _ in means.values()), default=0.0)
    ax.set_xlim(0, max(fit_xlim_to_labels(ends, widths_px, ax), 1.05 * largest_mean) or 1.0)
    unit.set_ticks(ax.xaxis)
    mark_means(ax, means)
