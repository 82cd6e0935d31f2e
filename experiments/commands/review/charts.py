"""The geometry of the charts at the top of the review page; ``templates/charts.html`` draws them.

Positions are in the units of an SVG of `WIDTH` by `HEIGHT`.
"""

import math
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.figures.palette import DESIGNS
from sengu.experiments.figures.ticks import log_tick_values
from sengu.experiments.results.formatting import (
    format_percent,
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import cause_label, formatter_for
from sengu.experiments.text.outcomes.source_table import OTHERS, format_shares, split_by_source
lazy from sengu.experiments.commands.review.review import Review

WIDTH, HEIGHT = 480, 215
LEFT, RIGHT, TOP, BOTTOM = 80, 462, 20, 175
"""The edges of the plotting area."""

_RAREST: Final = 100
"""The exceedance curve ends at one year in this many; rarer years depend on overlapping faults."""

_HARM_COLOURS: Final = {
    DOWNTIME: "var(--down)",
    SPLIT_BRAIN: "var(--split-brain)",
    SPLIT_BRAIN_RISK: "var(--split-brain)",
    WRITES_LOST: "var(--lost-writes)",
}

_NEGLIGIBLE_RISK: Final = 0.001
"""Heuristic: a chart shows another harm in place of so low a split-brain risk."""

_RISK_CAUSES: Final = 2
"""Heuristic: so many main causes of the risk always have a row."""

_LOG_FROM_RATIO: Final = 8
"""Heuristic: on a linear axis with a wider span, the best designs would be hard to tell apart."""

_CHARACTER_WIDTH: Final = 7.5
_LINE_HEIGHT: Final = 15
_LABEL_GAP: Final = 8
"""The horizontal distance between a point and its label."""

ChartPoint = tuple[float, float]
_Amounts = dict[Metric, list[list[float]]]


class Axis(NamedTuple):
    """An axis: its title, the position of a value, and the labels of its ticks by position."""

    title: str
    locate: Callable[[float], float]
    ticks: Mapping[float, str]


class Series(NamedTuple):
    """The lines of one design, and the point that carries its label."""

    colour: str
    lines: Sequence[Sequence[ChartPoint]]
    point: ChartPoint | None = None
    label: str = ""


class Chart(NamedTuple):
    """A chart with two axes."""

    title: str
    x: Axis
    y: Axis
    series: Sequence[Series]


class CauseBar(NamedTuple):
    """A design's bar of a cause; ``length`` is relative to the longest one."""

    length: float
    text: str
    colour: str


class _Obstacle(NamedTuple):
    """The space that a label or a point takes up, one line high."""

    left: float
    right: float
    y: float

    def overlaps(self, other: _Obstacle) -> bool:
        """Return whether the two would be drawn on top of each other."""
        is_same_line = abs(self.y - other.y) < _LINE_HEIGHT
        return is_same_line and self.left < other.right and other.left < self.right


def choose_colour(index: int) -> str:
    """Return the colour of a row of the table, and of its series."""
    return DESIGNS[index % len(DESIGNS)]


def select_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimates to draw: all designs under the first profile, or else all profiles."""
    if len(review.designs) == 1:
        return {profile: year for (_, profile), year in review.annual.items()}
    return {name: review.annual[name, review.first_profile] for name in review.designs}


def choose_chart(review: Review, years: Mapping[str, YearlyTotal]) -> Chart | None:
    """Return the chart beside the causes: the trade-off among three or more rows, or the curves."""
    if len(review.designs) == 1:
        return plot_exceedance(years)

    if len(years) > 2:
        trade_off = plot_trade_off(years, review.plan.long_split_brain_s)
        if trade_off is not None:
            return trade_off

    if hides_difference(list(years.values())):
        return None
    return plot_exceedance(years)


def hides_difference(years: Sequence[YearlyTotal]) -> bool:
    """Return whether most of the difference in downtime lies beyond the ends of the curves."""
    means_s = []
    visible_means_s = []
    for year in years:
        totals_s = year.distribution.totals() if year.distribution else np.zeros(1)
        curve_end_s = np.quantile(totals_s, 1 - 1 / _RAREST)
        means_s.append(totals_s.mean())
        visible_means_s.append(totals_s.clip(max=curve_end_s).mean())

    worst = np.argmax(means_s)
    best = np.argmin(means_s)
    difference_s = means_s[worst] - means_s[best]
    visible_difference_s = visible_means_s[worst] - visible_means_s[best]

    is_notable = difference_s > ANNUAL_SHARE * means_s[worst]
    return bool(is_notable and visible_difference_s < difference_s / 2)


def plot_exceedance(years: Mapping[str, YearlyTotal]) -> Chart | None:
    """Plot how often a year exceeds each amount of downtime; None without any downtime."""
    # A curve has, for each share of years, the downtime in seconds that those years exceed.
    shares = np.geomspace(0.99, 1 / _RAREST, 80)
    curves = []
    for year in years.values():
        if year.distribution:
            curves.append(np.quantile(year.distribution.totals(), 1 - shares))
        else:
            curves.append(np.zeros_like(shares))

    # The logarithmic axis spans all values from one second up, with a margin at each end.
    longest_s = max(float(curve[-1]) for curve in curves)
    if longest_s < 1:
        return None
    shortest_s = min(float(curve[curve >= 1].min(initial=longest_s)) for curve in curves)
    x = _make_time_axis("downtime in a year", low_s=shortest_s / 1.3, high_s=longest_s * 1.6)

    odds = {1.0: "all"} | {1 / n: f"1 in {n}" for n in (2, 5, 10, 20, _RAREST)}
    y = _make_axis(
        "years with more downtime",
        low=1 / _RAREST,
        high=1,
        ticks=list(odds),
        formatter=lambda share: odds[share],
        is_log=True,
        is_vertical=True,
    )

    series = []
    for index, curve in enumerate(curves):
        line = [
            (x.locate(downtime_s), y.locate(share))
            for downtime_s, share in zip(curve, shares, strict=True)
        ]
        series.append(Series(colour=choose_colour(index), lines=[line]))
    return Chart(_describe_bad_year(list(years.values())), x, y, series)


def _describe_bad_year(years: Sequence[YearlyTotal]) -> str:
    """Return the title of the exceedance chart; it has figures only for a single curve."""
    distribution = years[0].distribution if len(years) == 1 else None
    if distribution:
        bad_s = distribution.quantile(0.95).estimate
        if bad_s:
            median = format_seconds(distribution.quantile(0.5).estimate)
            return f"A median year has {median}; 1 in 20 has over {format_seconds(bad_s)}"
    return "Downtime in good and bad years"


def plot_trade_off(years: Mapping[str, YearlyTotal], long_s: float) -> Chart | None:
    """Plot downtime against split-brain risk or, if no design has any, against lost writes."""
    downtimes = [year.interval_of(DOWNTIME) for year in years.values()]
    risks = [year.risk(long_s) for year in years.values()]

    formatter: Callable[[float], str]
    if max(float(risk) for risk in risks) < _NEGLIGIBLE_RISK:
        harms = [year.interval_of(WRITES_LOST) for year in years.values()]
        harm_name = "lost writes"
        axis_title = "lost writes a year"
        formatter = short_number
    else:
        harms = risks
        harm_name = axis_title = "split-brain risk"
        formatter = format_percent

    if not max(map(float, harms)) or not max(map(float, downtimes)):
        return None
    x = _make_downtime_axis(downtimes)
    y = _make_harm_axis(axis_title, harms, formatter)

    series = []
    for index, (design, downtime, harm) in enumerate(zip(years, downtimes, harms, strict=True)):
        centre_x = x.locate(downtime.estimate)
        centre_y = y.locate(harm.estimate)
        across = [(x.locate(end or 0.0), centre_y) for end in (downtime.low, downtime.high)]
        up = [(centre_x, y.locate(end or 0.0)) for end in (harm.low, harm.high)]
        lines = _mark_clipped(across, up)
        series.append(Series(choose_colour(index), lines, point=(centre_x, centre_y), label=design))
    return Chart(f"Downtime against {harm_name}", x, y, series)


def _make_downtime_axis(downtimes: Sequence[Interval]) -> Axis:
    """Return the horizontal axis of the trade-off; it is logarithmic if the means are far apart."""
    title = "downtime a year"
    top_s = _find_top(downtimes)
    least_s = min(map(float, downtimes))
    if 1 <= least_s < top_s / _LOG_FROM_RATIO:
        return _make_time_axis(title, low_s=least_s / 3, high_s=top_s)

    # The ticks are round in the largest unit that fits on the axis more than twice.
    unit_s = max((unit_s for unit_s in (60, 3600) if 2 * unit_s < top_s), default=1)
    return _make_linear_axis(title, downtimes, format_seconds, unit=unit_s)


def _make_harm_axis(
    title: str, harms: Sequence[Interval], formatter: Callable[[float], str]
) -> Axis:
    """Return the vertical axis of the trade-off.

    It is logarithmic if the values are positive and far apart, and a linear axis would clip an
    interval.
    """
    least = min(map(float, harms))
    highest = max(harm.high or 0.0 for harm in harms)
    is_wide = least > 0 and highest > _LOG_FROM_RATIO * least
    if not (is_wide and highest > _find_top(harms)):
        return _make_linear_axis(title, harms, formatter, is_vertical=True)

    # Lower bounds are clipped at a tenth of the least estimate. Each end has a margin.
    lowest = min(max(harm.low or 0.0, least / 10) for harm in harms)
    low = lowest / 1.5
    high = highest * 1.5
    powers = range(math.ceil(math.log10(low)), math.floor(math.log10(high)) + 1)
    ticks = [10.0**power for power in powers]
    return _make_axis(f"{title} (log)", low, high, ticks, formatter, is_log=True, is_vertical=True)


def _mark_clipped(across: list[ChartPoint], up: list[ChartPoint]) -> list[list[ChartPoint]]:
    """Return two error bars, and an arrowhead for each one that extends beyond its axis."""
    lines = [across, up]

    right, y = across[-1]
    if right >= RIGHT:
        lines.append([(right - 6, y - 4), (right, y), (right - 6, y + 4)])

    x, top = up[-1]
    if top <= TOP:
        lines.append([(x - 4, top + 6), (x, top), (x + 4, top + 6)])
    return lines


def place_labels(series: Sequence[Series]) -> list[tuple[Series, ChartPoint, str]]:
    """Return each label's position and text anchor.

    A label moves to the left of its point, and then up, until it is clear of all others.
    """
    labelled = [(item.point, item) for item in series if item.point]
    markers = {(x, y): _Obstacle(left=x - 5, right=x + 5, y=y) for (x, y), _ in labelled}

    def height(entry: tuple[ChartPoint, Series]) -> float:
        (_, y), _ = entry
        return -y  # In an SVG, y grows downwards.

    placed: list[tuple[Series, ChartPoint, str]] = []
    labels: list[_Obstacle] = []
    for point, item in sorted(labelled, key=height):
        other_markers = [marker for centre, marker in markers.items() if centre != point]
        label = _find_free_space(point, _CHARACTER_WIDTH * len(item.label), labels + other_markers)
        labels.append(label)

        x, _ = point
        if label.left > x:
            placed.append((item, (x + _LABEL_GAP, label.y), "start"))
        else:
            placed.append((item, (x - _LABEL_GAP, label.y), "end"))
    return placed


def _find_free_space(point: ChartPoint, width: float, obstacles: Sequence[_Obstacle]) -> _Obstacle:
    """Return the lowest free space for the label of a point, to its right if possible."""
    x, y = point
    to_the_right = x + _LABEL_GAP
    to_the_left = x - _LABEL_GAP - width
    starts = [start for start in (to_the_right, to_the_left) if LEFT <= start <= WIDTH - width]
    if not starts:
        starts = [to_the_right]

    baseline = y - 7
    while True:
        for start in starts:
            label = _Obstacle(left=start, right=start + width, y=baseline)
            if not any(label.overlaps(obstacle) for obstacle in obstacles):
                return label
        baseline -= _LINE_HEIGHT


def list_source_bars(
    years: Sequence[YearlyTotal],
    findings: Sequence[Finding] = (),
    long_s: float = LONG_SPLIT_BRAIN_S,
) -> dict[str, dict[str, list[CauseBar]]]:
    """Return the table of sources by fault and harm, with a bar for each design.

    One design has shares. Several have amounts, since their totals differ. The split-brain risk
    takes the place of the time with a split brain, unless it is negligible.
    """
    risks = [year.risk_by_cause(long_s) for year in years]
    if all(sum(map(float, parts.values())) < _NEGLIGIBLE_RISK for parts in risks):
        risks = []
    main_causes = [*list(parts)[:_RISK_CAUSES] for parts in risks]
    harms = (DOWNTIME, WRITES_LOST) if risks else HARM
    labels, amounts = split_by_source(years, harms, findings, main_causes)
    if labels and risks:
        labels, amounts = _add_risks(labels, amounts, risks)
    table = {label: {harm.name: list[CauseBar]() for harm in amounts} for label in labels}

    for harm, columns in amounts.items():
        longest = max(max(column) for column in columns)
        for index, column in enumerate(columns):
            if len(years) == 1:
                colour = _HARM_COLOURS[harm]
                texts = format_shares(column)
            else:
                colour = choose_colour(index)
                formatter = format_percent if harm == SPLIT_BRAIN_RISK else formatter_for(harm)
                texts = [formatter(amount) for amount in column]

            for label, amount, text in zip(labels, column, texts, strict=True):
                table[label][harm.name].append(CauseBar(amount / longest, text, colour))
    return table


def _add_risks(
    labels: Sequence[str], amounts: _Amounts, risks: Sequence[Mapping[str, Interval]]
) -> tuple[list[str], _Amounts]:
    """Return the result of `split_by_source` with each design's risk after its downtime."""
    by_label = [defaultdict[str, float](float) for _ in risks]
    for column, parts in zip(by_label, risks, strict=True):
        for cause, part in parts.items():
            label = cause_label(cause)
            column[label if label in labels else OTHERS] += part.estimate

    # A fault may cause a split brain, and no other harm.
    added = [OTHERS] if OTHERS not in labels and any(OTHERS in each for each in by_label) else []
    labels = [*labels, *added]
    padded = {
        harm: [column + [0.0] * len(added) for column in columns]
        for harm, columns in amounts.items()
    }
    padded[SPLIT_BRAIN_RISK] = [[column[label] for label in labels] for column in by_label]
    return labels, {harm: padded[harm] for harm in _HARM_COLOURS if harm in padded}


def _find_top(values: Sequence[Interval]) -> float:
    """Return the end of a linear axis; a wide interval is clipped, so that points stay apart."""
    largest = max(map(float, values))
    highest_bound = max(value.high or largest for value in values)
    return 1.1 * min(1.5 * largest, highest_bound)


def _make_time_axis(title: str, low_s: float, high_s: float) -> Axis:
    ticks = log_tick_values(low_s, high_s, 1.0, limit=6)
    return _make_axis(f"{title} (log scale)", low_s, high_s, ticks, format_seconds, is_log=True)


def _make_linear_axis(
    title: str,
    values: Sequence[Interval],
    formatter: Callable[[float], str],
    unit: float = 1.0,
    *,
    is_vertical: bool = False,
) -> Axis:
    """Return an axis from zero with about five ticks, which are round multiples of ``unit``."""
    top = _find_top(values)

    # The step is 1, 2 or 5 times a power of ten: the least of which five reach the top.
    decade = unit * 10 ** math.floor(math.log10(top / unit / 5))
    step = next(size * decade for size in (1, 2, 5, 10) if 5 * size * decade >= top)
    ticks = np.arange(0, top, step).tolist()
    return _make_axis(title, 0, top, ticks, formatter, is_vertical=is_vertical)


def _make_axis(
    title: str,
    low: float,
    high: float,
    ticks: Sequence[float],
    formatter: Callable[[float], str],
    *,
    is_log: bool = False,
    is_vertical: bool = False,
) -> Axis:
    """Return an axis from ``low`` to ``high``; a value beyond an end is placed at that end."""
    start, end = (BOTTOM, TOP) if is_vertical else (LEFT, RIGHT)
    scale: Callable[[float], float] = math.log if is_log else float

    def locate(value: float) -> float:
        clipped = min(max(value, low), high)
        share = (scale(clipped) - scale(low)) / (scale(high) - scale(low))
        return round(start + share * (end - start), 1)

    return Axis(title, locate, {locate(tick): formatter(tick) for tick in ticks})
