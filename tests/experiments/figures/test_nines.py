"""The figure ``nines``, and the title of a comparison of designs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import pytest
from matplotlib.colors import to_hex
from matplotlib.figure import Figure

from sengu.experiments.decisions.recommendation import recommend
from sengu.experiments.figures import palette
from sengu.experiments.figures.design_title import DesignTitle, compose_design_title
from sengu.experiments.figures.nines import plot_nines
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.point_names import (
    NamedPoint,
    name_designs,
    name_sweep_points,
)
from sengu.experiments.figures.size import parse_size
from sengu.experiments.results.metrics import DOWNTIME, PAGES, SPLIT_BRAIN_RISK, WRITES_LOST, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from tests.support.figure_texts import read_headings, read_texts, require_readable
from tests.support.given_sweeps import GivenEstimates, given_sweep

PANELS = (DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST)

Means = dict[str, tuple[float, float, float]]
"""The downtime, risk and lost writes of each design."""


def summarise(means: Means, profile: str = "p") -> list[DesignSummary]:
    """Return designs whose estimates have an error of 10 %."""
    by_metric = dict(zip(PANELS, zip(*means.values(), strict=True), strict=True))
    summaries = given_sweep(list(means), by_metric).summaries
    return [replace(summary, profile=profile) for summary in summaries]


def draw(
    points: Sequence[NamedPoint], metrics: Sequence[Metric] = PANELS, size: str = "slide"
) -> Figure:
    """Draw the points on a new figure."""
    ax = PlotTarget(parse_size(size)).axes()
    plot_nines(points, ax, metrics, title="Title", subtitle="Condition", grow=True)
    return ax.get_figure(root=True)  # type: ignore[return-value]


def read_colours(figure: Figure) -> list[list[str]]:
    """Return the colour of each bar of each panel."""
    return [[to_hex(bar.get_facecolor()).upper() for bar in ax.patches] for ax in figure.axes]


def test_each_panel_has_one_unit_and_the_colour_of_its_harm() -> None:
    """If this fails, "1 h 46 min" stands above "30 s", or a bar belongs to another value."""
    figure = draw(name_designs(summarise({"a": (106.0, 0.46, 77_000), "b": (0.5, 0.2, 1100)})))
    assert read_headings(figure) == [
        "Downtime, minutes a year",
        "Split-brain risk, %",
        "Lost writes a year",
    ]
    assert {"106 min", "0.5 min", "46 %", "77,000"} <= set(read_texts(figure))
    widths = [[bar.get_width() for bar in ax.patches] for ax in figure.axes]
    assert widths == [[106.0, 0.5], [0.46, 0.2], [77_000, 1100]]
    harms = (palette.DOWN, palette.SPLIT_BRAIN, palette.LOST_WRITES)
    assert read_colours(figure) == [[colour, colour] for colour in harms]


def test_panels_are_evenly_spaced_below_a_long_title() -> None:
    """If this fails, the middle of the title pushes the second panel aside."""
    ax = PlotTarget().axes()
    points = name_designs(summarise({"a": (1, 0.1, 1), "b": (2, 0.2, 2)}))
    plot_nines(points, ax, PANELS, title="word " * 15)
    first, second, third = (panel.bbox for panel in ax.figure.axes)
    assert second.x0 - first.x1 == pytest.approx(third.x0 - second.x1, abs=3)


def test_rough_estimates_and_upper_bounds_stay_visible() -> None:
    """If this fails, a zero or a mean of a dozen events is presented as certain."""
    before, after, short = summarise(dict.fromkeys(("before", "after", "short"), (38, 0.46, 9)))
    before.numbers["uptime"] = Interval(0.999928, None, None, "", 100, 99)
    before.numbers[SPLIT_BRAIN_RISK.number] = Interval(0.00095, 0.0007, 0.045, "", 100, 50)
    after.numbers[SPLIT_BRAIN_RISK.number] = Interval(0.0, 0.0, 0.09, "", 100, 0)
    after.numbers[WRITES_LOST.number] = Interval(50.0, 5.0, 7.7e6, "", 100, 12, thin=True)
    short.numbers[DOWNTIME.number] = Interval(900.0, 1.0, None, "", 3, 2, needed=40)

    texts = set(read_texts(draw(name_designs([before, after, short]))))
    assert {"0.095 %", "up to 4.5 %", "none seen", "at most 9 %", "99.9928 % uptime"} <= texts
    assert {"about 50", "up to 7.7 million", "too few years", "about 40 needed"} <= texts
    assert "900 min" not in texts


def test_a_sweep_marks_its_current_point_and_one_that_stays_down() -> None:
    """If this fails, a quorum that stops all failovers looks like a free gain."""
    names = [f"quorum={quorum}" for quorum in "123"]
    means = {DOWNTIME: [40.0, 38.0, 27.0]}
    sweep = given_sweep(names, means, staying_down=names[2:], current={"quorum": "2"})
    figure = draw(name_sweep_points(sweep), [DOWNTIME])
    assert {"quorum 1", "quorum 2 (current)", "quorum 3 (still down after 30 min)"} <= set(
        read_texts(figure)
    )
    assert read_colours(figure) == [[palette.DOWN, palette.BASELINE, palette.DOWN]]

    all_down = given_sweep(names, means, staying_down=names)
    assert not any(point.stays_down for point in name_sweep_points(all_down))


def test_rows_are_grouped_by_profile() -> None:
    """If this fails, a design's rows under two profiles cannot be told apart."""
    cloud = summarise({"manual": (179, 0.5, 7), "repaired": (205, 0, 4)}, "cloud")
    lab = summarise({"manual": (88, 0.5, 7), "repaired": (45, 0, 4)}, "lab")
    ax = draw(name_designs([cloud[0], lab[0], cloud[1], lab[1]])).axes[0]
    labels = [label.get_text() for label in ax.get_yticklabels()]
    assert labels == ["cloud", "manual", "repaired", "lab", "manual", "repaired"]
    assert [bar.get_width() for bar in ax.patches] == [179, 205, 88, 45]


def test_a_metric_that_no_point_has_is_refused() -> None:
    """If this fails, the figure has an empty panel."""
    with pytest.raises(NotDrawable, match="no value for pages"):
        draw(name_designs(summarise({"a": (1, 0, 0)})), [PAGES])


@pytest.mark.parametrize("size", ["slide", "document"])
@pytest.mark.parametrize("count", [1, 2, 8])
def test_long_names_and_bounds_fit(count: int, size: str) -> None:
    """If this fails, many designs or long names make the figure unreadable."""
    means = {
        f"redis-in-two-datacentres-with-a-patient-sentinel-{n}": (10.0 * 3**n, 0.0, 9e5 * n)
        for n in range(count)
    }
    require_readable(draw(name_designs(summarise(means)), size=size), size)


def title_of(*profiles: Means, metrics: Sequence[Metric] = PANELS) -> DesignTitle:
    """Return the title for some designs under each of some profiles."""
    groups = [summarise(means, f"p{number}") for number, means in enumerate(profiles)]
    recommendations = {
        group[0].profile: recommend(GivenEstimates(group), [each.point for each in group])
        for group in groups
        if len(group) > 1
    }
    summaries = [summary for group in groups for summary in group]
    return compose_design_title(summaries, recommendations, metrics)


@pytest.mark.parametrize(
    ("means", "title"),
    [
        ({"a": (106, 0.5, 9)}, "“a” is down 106 min a year"),
        ({"a": (100, 0.5, 9), "b": (60, 0.5, 9)}, "“b” has 40 % less downtime than “a”"),
        (
            {"a": (100, 0.5, 900), "b": (60, 0.5, 9)},
            "“b” has less downtime and fewer lost writes than “a”",
        ),
        (
            {"a": (100, 0.01, 9), "b": (60, 0.5, 9)},
            "“a” has a lower split-brain risk than “b”, but more downtime",
        ),
        (
            {"a" * 40: (100, 0.01, 9), "b" * 40: (60, 0.5, 9)},
            "Trade-off: a lower split-brain risk or less downtime",
        ),
        (
            {"a": (100, 0.5, 9), "b": (102, 0.5, 9)},
            "No clear difference in downtime, split-brain risk or lost writes",
        ),
        (
            {"a": (100, 0.01, 9), "b": (60, 0.5, 9), "c": (61, 0.5, 9)},
            "“a” has the lowest split-brain risk, but not the least downtime",
        ),
        (
            {"a": (100, 0.5, 9), "b": (60, 0.5, 9), "c": (61, 0.5, 9)},
            "Downtime, split-brain risk and lost writes by design",
        ),
    ],
)
def test_a_title_is_one_claim_that_the_figure_shows(means: Means, title: str) -> None:
    """If this fails, a title calls a design best by chance, or hides one side of a trade-off."""
    assert title_of(means) == DesignTitle(title)
    assert title_of(dict(reversed(means.items()))) == DesignTitle(title)


def test_a_drawback_that_is_not_drawn_is_in_the_subtitle() -> None:
    """If this fails, a figure of the downtime alone sells a design that loses more writes."""
    title = title_of({"a": (100, 0.5, 9), "b": (60, 0.5, 900)}, metrics=[DOWNTIME])
    assert title == (
        "“b” has 40 % less downtime than “a”",
        "But it does not have the fewest lost writes.",
    )


def test_a_claim_holds_under_every_profile() -> None:
    """If this fails, a title names the winner of one profile, which loses under the other."""
    first = {"a": (100, 0.5, 9), "b": (60, 0.5, 9)}
    second = {"a": (40, 0.5, 9), "b": (90, 0.5, 9)}
    assert title_of(first, first).text == "“b” has the least downtime"
    assert title_of(first, second).text.endswith("by design and profile")
