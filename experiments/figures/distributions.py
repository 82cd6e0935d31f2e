"""Each swept distribution, by name, beside the range of the years that it leads to."""

from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple

import numpy as np
lazy from matplotlib.axes import Axes

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.densities import BOLD_LABEL, PLAIN_LABEL, draw_densities, mark_means
from sengu.experiments.figures.labels import apply_layout, set_footnote, set_heading
from sengu.experiments.figures.palette import DOWN, tint
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.point_names import NamedPoint, explain_signs
from sengu.experiments.figures.size import em, em_px
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import fit_xlim_to_labels, text_width_px
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR, Metric
from sengu.experiments.results.wording import cause_label
from sengu.sim.distributions.text import describe_shape
lazy from sengu.experiments.estimate.annual.harm import Floats
lazy from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.sim.distributions import Distribution

MAX_SHAPES: Final = 2
"""The number of distributions that have room beside the years."""

_ROW_EMS: Final = 4.4
"""The height of a row that has a mean of its own, above the label of its bad year."""

_BOX_EMS: Final = 1.3

_RARITIES: Final = (50, 100, 200, 500, 1000)
"""The tail is labelled with the downtime of one year in so many."""

_TAIL_OVERHANG: Final = 1.08
"""The end of a tail's arrow, as a multiple of the largest mean."""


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
    def bad_year(self) -> Interval:
        """The downtime that one year in 20 exceeds."""
        return self.summary.numbers[WORST_YEAR.number]

    @property
    def mean(self) -> Interval | None:
        """The mean downtime, unless it is undersampled."""
        is_known = not self.summary.is_undersampled(DOWNTIME)
        return self.summary.numbers[DOWNTIME.number] if is_known else None

    @property
    def has_heavy_tail(self) -> bool:
        """Whether rare years put the mean above the bad year."""
        return self.mean is not None and self.mean.estimate > self.bad_year.estimate

    def find_rare_minutes(self, rarity: int) -> float:
        """Return the downtime that one year in ``rarity`` reaches."""
        return float(np.quantile(self.minutes, 1 - 1 / rarity, method="inverted_cdf"))

    @property
    def name(self) -> str:
        """The name of the point, above the shape of its distribution unless the name has it."""
        shapes = [describe_shape(each) for each in self.distributions.values()]
        unnamed = [shape for shape in shapes if shape.lower() not in self.point.name.lower()]
        return "\n".join([self.point.label(), *unnamed])


def plot_distributions(
    rows: Sequence[DistributionRow],
    ax: Axes,
    *,
    title: str,
    emphasised: Metric = WORST_YEAR,
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw a row for each point: the density of each distribution, and the range of its years.

    Args:
        rows: the points, with at most `MAX_SHAPES` paths between them.
        ax: the axes to draw on, which become the first panel and are returned.
        title: the result.
        emphasised: the metric that the title quotes: the bad year, or the mean downtime.
        source: what was simulated, for the footnote.
        grow: enlarge the figure if the rows need it.
    """
    paths = list(dict.fromkeys(path for row in rows for path in row.distributions))
    period = rows[0].summary.period
    estimates = [*filter(None, (row.bad_year, row.mean)) for row in rows]
    unit = PanelUnit.fit(DOWNTIME, (each.estimate for each in estimates))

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
        _draw_years(years_panel, rows, unit, emphasised)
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


def _draw_years(
    ax: Axes, rows: Sequence[DistributionRow], unit: PanelUnit, emphasised: Metric
) -> None:
    """Draw each row's years as a box plot, whose upper end is the bad year of the tables."""
    means = {
        index: (row.mean.estimate, f"mean {unit.estimate(row.mean)}")
        for index, row in enumerate(rows)
        if row.mean is not None
    }
    largest_mean = max((mean for mean, _ in means.values()), default=0.0)
    tail_end = _TAIL_OVERHANG * largest_mean
    tails = _label_tails(rows)
    style = BOLD_LABEL if emphasised == WORST_YEAR else PLAIN_LABEL

    ends = []
    widths_px = []
    for index, row in enumerate(rows):
        _draw_box(ax, index, row)
        label = unit.estimate(row.bad_year)
        place = (row.bad_year.estimate, index)
        _write_label(ax, label, place, is_below=index in tails, **style)
        ends.append(row.bad_year.estimate)
        widths_px.append(text_width_px(label, ax, 1.2, "bold") + em_px(ax))

    for index, label in tails.items():
        _draw_tail(ax, index, rows[index].bad_year.estimate, tail_end)
        _write_label(ax, label, (tail_end, index), is_below=False, **PLAIN_LABEL)
        ends.append(tail_end)
        widths_px.append(max(text_width_px(line, ax) for line in label.splitlines()) + em_px(ax))

    ax.set_xlim(0, max(fit_xlim_to_labels(ends, widths_px, ax), 1.05 * largest_mean) or 1.0)
    unit.set_ticks(ax.xaxis)
    mark_means(ax, means, style=BOLD_LABEL if emphasised == DOWNTIME else PLAIN_LABEL)


def _label_tails(rows: Sequence[DistributionRow]) -> dict[int, str]:
    """Describe the rare years of each row that has a heavy tail, by the index of the row.

    They are the most frequent ones that exceed the mean in all of these rows.
    """
    heavy = {index: row for index, row in enumerate(rows) if row.has_heavy_tail}
    period = rows[0].summary.period

    def exceeds_mean(row: DistributionRow, rarity: int) -> bool:
        is_sampled = rarity <= len(row.minutes)
        return is_sampled and row.find_rare_minutes(rarity) > float(row.mean or 0.0)

    for rarity in _RARITIES:
        if all(exceeds_mean(row, rarity) for row in heavy.values()):
            return {
                index: f"1 {period} in {rarity:,}:\n"
                + format_seconds(60 * row.find_rare_minutes(rarity))
                for index, row in heavy.items()
            }
    return dict.fromkeys(heavy, f"very rare\n{period}s")


def _draw_box(ax: Axes, index: int, row: DistributionRow) -> None:
    row_ems = ax.bbox.height / em_px(ax) / abs(np.diff(ax.get_ylim())[0])
    good, lower, upper = np.quantile(row.minutes, [0.05, 0.25, 0.75])
    ax.barh(index, upper - lower, _BOX_EMS / row_ems, left=lower, color=tint(DOWN, 0.45))
    ax.plot(
        [good, row.bad_year.estimate],
        [index, index],
        color=DOWN,
        linewidth=0.14 * em(ax),
        marker="o",
        markevery=[1],
        markersize=0.85 * em(ax),
        clip_on=False,
        gid=row.point.name,
    )


def _draw_tail(ax: Axes, index: int, start: float, end: float) -> None:
    """Draw an arrow towards the years that lie beyond the axis."""
    ax.plot(
        [start, end],
        [index, index],
        color=DOWN,
        linestyle=":",
        linewidth=0.1 * em(ax),
        marker=">",
        markevery=[1],
        markersize=0.6 * em(ax),
        gid="tail",
    )


def _write_label(
    ax: Axes, label: str, place: tuple[float, float], *, is_below: bool, **style: Any
) -> None:
    """Write a label to the right of a point, or below it."""
    offset_ems = (0.0, -0.75) if is_below else (0.8, 0.0)
    ax.annotate(
        label,
        place,
        xytext=(offset_ems[0] * em(ax), offset_ems[1] * em(ax)),
        textcoords="offset points",
        va="top" if is_below else "center",
        in_layout=False,
        **style,
    )
