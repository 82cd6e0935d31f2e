"""The geometry of the charts at the top of the review page; ``templates/charts.html`` draws them.

Positions are in the units of an SVG of `WIDTH` by `HEIGHT`.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from itertools import count
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from sengu.experiments.api.annual_table import HEADLINE, formatter_for
from sengu.experiments.figures.labels import log_tick_values
from sengu.experiments.figures.palette import DESIGNS
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.source_table import format_shares, split_by_source
from sengu.experiments.results.formatting import (
    format_percent,
    format_seconds,
    short_number,
)
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.results.statistics.interval import Interval

WIDTH, HEIGHT = 480, 215
LEFT, RIGHT, TOP, BOTTOM = 80, 462, 20, 175
"""The edges of the plotting area."""

_RAREST: Final = 100
"""The exceedance curve ends at one year in this many; rarer years depend on overlapping faults."""

_HARM_COLOURS: Final = {
    "down_s": "var(--down)",
    "split_brain_s": "var(--split-brain)",
    "writes_lost": "var(--lost-writes)",
}

_LOG_FROM_RATIO: Final = 8
"""Heuristic: on a linear axis with a wider span, the best designs would be hard to tell apart."""

ChartPoint = tuple[float, float]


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


def choose_colour(index: int) -> str:
    """Return the colour of a row of the table, and of its series."""
    return DESIGNS[index % len(DESIGNS)]


def select_years(review: Review) -> dict[str, YearlyTotal]:
    """Return the estimates to draw: all designs under the first profile, or else all profiles."""
    if len(review.designs) == 1:
        return {profile: year for (_, profile), year in review.annual.items()}
    return {name: review.annual[name, next(iter(review.profiles))] for name in review.designs}


def choose_chart(review: Review, years: Mapping[str, YearlyTotal]) -> Chart | None:
    """Return the chart beside the causes: the trade-off among three or more rows, or the curves."""
    if len(review.designs) == 1:
        return plot_exceedance(years)
    trade_off = plot_trade_off(years, review.plan.long_split_brain_s) if len(years) > 2 else None
    return trade_off or (None if hides_difference([*years.values()]) else plot_exceedance(years))


def hides_difference(years: Sequence[YearlyTotal]) -> bool:
    """Return whether most of the difference in downtime lies beyond the ends of the curves."""
    totals = [year.distribution.totals() if year.distribution else np.zeros(1) for year in years]
    means = np.array([each.mean() for each in totals])
    shown = [each.clip(max=np.quantile(each, 1 - 1 / _RAREST)).mean() for each in totals]
    is_notable = np.ptp(means) > ANNUAL_SHARE * means.max()
    return bool(is_notable and shown[means.argmax()] - shown[means.argmin()] < np.ptp(means) / 2)


def plot_exceedance(years: Mapping[str, YearlyTotal]) -> Chart | None:
    """Plot how often a year exceeds each amount of downtime; None without any downtime."""
    shares = np.geomspace(0.99, 1 / _RAREST, 80)
    curves = [
        np.quantile(year.distribution.totals(), 1 - shares) if year.distribution else 0 * shares
        for year in years.values()
    ]
    longest_s = max(float(curve[-1]) for curve in curves)
    if longest_s < 1:
        return None
    shortest_s = max(1.0, min(float(curve[curve >= 1].min(initial=longest_s)) for curve in curves))
    x = _make_time_axis("downtime in a year", shortest_s / 1.3, longest_s * 1.6)
    odds = {1.0: "all", **{1 / n: f"1 in {n}" for n in (2, 5, 10, 20, _RAREST)}}
    y = _make_axis(
        "years with more downtime", 1 / _RAREST, 1, [*odds], odds.__getitem__, True, True
    )
    series = [
        Series(
            choose_colour(index), [[*zip(map(x.locate, curve), map(y.locate, shares), strict=True)]]
        )
        for index, curve in enumerate(curves)
    ]
    return Chart(_describe_bad_year([*years.values()]), x, y, series)


def _describe_bad_year(years: Sequence[YearlyTotal]) -> str:
    distribution = years[0].distribution if len(years) == 1 else None
    if not distribution or not (bad_s := distribution.quantile(0.95).estimate):
        return "Downtime in good and bad years"
    typical = format_seconds(distribution.quantile(0.5).estimate)
    return f"A median year has {typical}; 1 in 20 has over {format_seconds(bad_s)}"


def plot_trade_off(years: Mapping[str, YearlyTotal], long_s: float) -> Chart | None:
    """Plot downtime against split-brain risk or, if no design has any, against lost writes."""
    downtimes = [year.interval_of("down_s") for year in years.values()]
    name, harms = "split-brain risk", [year.risk(long_s) for year in years.values()]
    title = name
    formatter: Callable[[float], str] = format_percent
    if max(map(float, harms)) < 0.001:
        name, harms = "lost writes", [year.interval_of("writes_lost") for year in years.values()]
        title, formatter = "lost writes a year", short_number
    if not (max(map(float, harms)) and max(map(float, downtimes))):
        return None
    unit_s = max(unit_s for unit_s in (1e-9, 1, 60, 3600) if 2 * unit_s < _find_top(downtimes))
    x = _make_linear_axis("downtime a year", downtimes, format_seconds, max(1, unit_s))
    if 1 <= (least_s := min(map(float, downtimes))) < _find_top(downtimes) / _LOG_FROM_RATIO:
        x = _make_time_axis(x.title, least_s / 3, _find_top(downtimes))
    y = _make_linear_axis(title, harms, formatter, is_vertical=True)
    least, highest = min(map(float, harms)), max(harm.high or 0.0 for harm in harms)
    if highest > _LOG_FROM_RATIO * least > 0 and highest > _find_top(harms):
        low = min(max(harm.low or 0.0, least / 10) for harm in harms) / 1.5
        powers = range(math.ceil(math.log10(low)), math.floor(math.log10(1.5 * highest)) + 1)
        ticks = [10.0**power for power in powers]
        y = _make_axis(f"{title} (log)", low, 1.5 * highest, ticks, formatter, True, True)
    series = []
    for index, (design, across, up) in enumerate(zip(years, downtimes, harms, strict=True)):
        centre = x.locate(across.estimate), y.locate(up.estimate)
        bars = (
            [(x.locate(end or 0.0), centre[1]) for end in (across.low, across.high)],
            [(centre[0], y.locate(end or 0.0)) for end in (up.low, up.high)],
        )
        series.append(Series(choose_colour(index), _mark_clipped(*bars), centre, design))
    return Chart(f"Downtime against {name}", x, y, series)


def _mark_clipped(across: list[ChartPoint], up: list[ChartPoint]) -> list[list[ChartPoint]]:
    """Return two error bars, and an arrowhead for each one that extends beyond its axis."""
    lines, (right, y), (x, top) = [across, up], across[-1], up[-1]
    if right >= RIGHT:
        lines.append([(right - 6, y - 4), (right, y), (right - 6, y + 4)])
    if top <= TOP:
        lines.append([(x - 4, top + 6), (x, top), (x + 4, top + 6)])
    return lines


def place_labels(series: Sequence[Series]) -> list[tuple[Series, ChartPoint, str]]:
    """Return each label's position and text anchor.

    A label moves to the left of its point, and then up, until it is clear of all others.
    """
    placed: list[tuple[Series, ChartPoint, str]] = []
    boxes: list[tuple[float, float, float]] = []
    points = [(item.point, item) for item in series if item.point]
    for (x, y), item in sorted(points, key=lambda pair: -pair[0][1]):
        width = 7.5 * len(item.label)
        others = [
            (at_x - 5, at_x + 5, at_y) for (at_x, at_y), _ in points if (at_x, at_y) != (x, y)
        ]
        lefts = [left for left in (x + 8, x - 8 - width) if LEFT <= left <= WIDTH - width]
        left, baseline = next(
            (left, baseline)
            for baseline in count(y - 7, -15)
            for left in lefts or [x + 8]
            if not any(
                abs(baseline - at) < 15 and left < end and start < left + width
                for start, end, at in boxes + others
            )
        )
        boxes.append((left, left + width, baseline))
        placed.append(
            (item, (x + 8 if left > x else x - 8, baseline), "start" if left > x else "end")
        )
    return placed


def list_source_bars(
    years: Sequence[YearlyTotal], findings: Sequence[Finding] = ()
) -> dict[str, dict[str, list[CauseBar]]]:
    """Return the table of sources by fault and harm, with a bar for each design.

    One design has shares. Several have amounts, since their totals differ.
    """
    labels, amounts = split_by_source(years, findings=findings)
    table = {label: {HEADLINE[harm]: list[CauseBar]() for harm in amounts} for label in labels}
    for harm, columns in amounts.items():
        longest = max(map(max, columns))
        for index, column in enumerate(columns):
            if len(years) == 1:
                colour, texts = _HARM_COLOURS[harm], format_shares(column)
            else:
                colour, texts = choose_colour(index), [*map(formatter_for(harm), column)]
            for label, amount, text in zip(labels, column, texts, strict=True):
                table[label][HEADLINE[harm]].append(CauseBar(amount / longest, text, colour))
    return table


def _find_top(values: Sequence[Interval]) -> float:
    """Return the end of a linear axis; a wide interval is clipped, so that points stay apart."""
    largest = max(map(float, values))
    return 1.1 * min(1.5 * largest, max(value.high or largest for value in values))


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
    top = _find_top(values)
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
    is_log: bool = False,
    is_vertical: bool = False,
) -> Axis:
    start, end = (BOTTOM, TOP) if is_vertical else (LEFT, RIGHT)
    scale: Callable[[float], float] = math.log if is_log else float

    def locate(value: float) -> float:
        share = (scale(min(max(value, low), high)) - scale(low)) / (scale(high) - scale(low))
        return round(start + share * (end - start), 1)

    return Axis(title, locate, {locate(tick): formatter(tick) for tick in ticks})
