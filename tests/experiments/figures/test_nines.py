"""The figure ``nines``, and the title of a comparison of designs."""

from collections.abc import Sequence
from dataclasses import replace

import pytest
from matplotlib.colors import to_hex
from matplotlib.figure import Figure

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.figures import palette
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
from tests.support.figure_texts import read_footnote, read_headings, read_texts, require_readable
from tests.support.given_sweeps import GivenEstimates, given_sweep, title_of_sweep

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
    plot_nines(points, ax, metrics, title="Title", grow=True)
    return ax.get_figure(root=True)  # type: ignore[return-value]


def name_points(sweep: SweptPoints) -> list[NamedPoint]:
    return name_sweep_points(sweep, {name: name for name in sweep.names})


def read_colours(figure: Figure) -> list[list[str]]:
    """Return the colour of each bar of each panel."""
    return [[to_hex(bar.get_facecolor()).upper() for bar in ax.patches] for ax in figure.axes]


def test_each_panel_has_one_unit_and_the_colour_of_its_harm() -> None:
    """If this fails, half a minute is "0.5 min", or a bar belongs to another value."""
    figure = draw(name_designs(summarise({"a": (106.0, 0.46, 77_000), "b": (0.5, 0.2, 1100)})))
    assert read_headings(figure) == ["Downtime a year", "Split-brain risk", "Lost writes a year"]
    assert {"106 min", "30 s", "46 %", "77,000"} <= set(read_texts(figure))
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
    before.numbers["availability"] = Interval(0.999928, None, None, "", 100, 99)
    before.numbers[SPLIT_BRAIN_RISK.number] = Interval(0.00095, 0.0007, 0.045, "", 100, 50)
    after.numbers[SPLIT_BRAIN_RISK.number] = Interval(0.0, 0.0, 0.09, "", 100, 0)
    after.numbers[WRITES_LOST.number] = Interval(50.0, 5.0, 7.7e6, "", 100, 12, thin=True)
    short.numbers[DOWNTIME.number] = Interval(900.0, 1.0, None, "", 3, 2, needed=40)

    texts = set(read_texts(draw(name_designs([before, after, short]))))
    assert {"0.095 %", "up to 4.5 %", "none seen", "at most 9 %", "99.9928 % available"} <= texts
    assert {"about 50", "up to 7.7 million", "too few years", "about 40 needed"} <= texts
    assert "900 min" not in texts


def test_a_sweep_marks_its_current_point_and_one_that_stays_down() -> None:
    """If this fails, a quorum that stops all failovers looks like a free gain."""
    names = [f"quorum={quorum}" for quorum in "123"]
    means = {DOWNTIME: [40.0, 38.0, 27.0]}
    sweep = given_sweep(names, means, staying_down=names[2:], current={"quorum": "2"})
    figure = draw(name_points(sweep), [DOWNTIME])
    assert {"quorum", "1", "2 (current)", "3†"} <= set(read_texts(figure))
    assert read_footnote(figure).startswith("† Users stay down when a host dies.")
    assert read_colours(figure) == [[palette.DOWN, palette.BASELINE, palette.DOWN]]

    all_down = given_sweep(names, means, staying_down=names)
    assert not any(point.stays_down for point in name_points(all_down))


def test_rows_are_grouped_by_profile() -> None:
    """If this fails, a design's rows under two profiles cannot be told apart."""
    cloud = summarise({"manual": (179, 0.5, 7), "repaired": (205, 0, 4)}, "cloud")
    lab = summarise({"manual": (88, 0.5, 7), "repaired": (45, 0, 4)}, "lab")
    ax = draw(name_designs([cloud[0], lab[0], cloud[1], lab[1]])).axes[0]
    labels = [label.get_text() for label in ax.get_yticklabels()]
    assert labels == ["cloud", "manual", "repaired", "lab", "manual", "repaired"]
    assert [bar.get_width() for bar in ax.patches] == [179, 205, 88, 45]


def test_swept_rates_are_groups_like_profiles() -> None:
    """If this fails, a rate looks like another design, or the profile's own rate has no mark."""
    names = [f"x={x}, mtbf={mtbf}" for x in "ab" for mtbf in ("1y", "4y")]
    current = {"x": "a", "mtbf": "4y"}
    sweep = given_sweep(names, {DOWNTIME: [40, 10, 30, 9]}, settings=["x"], current=current)
    labels = draw(name_points(sweep), [DOWNTIME]).axes[0].get_yticklabels()
    rows = ["x a (current)", "x b"]
    assert [label.get_text() for label in labels] == ["mtbf 1y", *rows, "mtbf 4y (current)", *rows]


def test_an_interval_lies_on_its_bar_and_few_rows_leave_the_slide_whole() -> None:
    """If this fails, an interval looks like an axis, or the figure does not fill a slide."""
    figure = draw(name_designs(summarise({"a": (106.0, 0.46, 77_000)})))
    (bar,) = figure.axes[0].patches
    (interval,) = (line for line in figure.axes[0].lines if line.get_gid() == "a/interval")
    assert interval.get_ydata()[0] == pytest.approx(bar.get_center()[1])
    assert tuple(figure.get_size_inches()) == pytest.approx(parse_size("slide"))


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


def title_of(*profiles: Means, metrics: Sequence[Metric] = PANELS) -> str:
    """Return the title for some designs under each of some profiles."""
    groups = [summarise(means, f"p{number}") for number, means in enumerate(profiles)]
    summaries = [*group for group in groups]
    return title_of_sweep(SweptPoints(GivenEstimates(summaries), summaries), metrics)


@pytest.mark.parametrize(
    ("means", "title"),
    [
        ({"a": (106, 0.5, 9)}, "“a” is down 106 min a year"),
        (
            {"a": (100, 0.5, 9), "b": (60, 0.5, 9)},
            "Choose “b”: downtime falls from 100 to 60 min a year",
        ),
        (
            {"a": (22, 0.2, 45_000), "b": (19, 0.38, 6000)},
            "Choose “b”: lost writes fall from 45,000 to 6,000, but the split-brain risk rises",
        ),
        ({"a": (100, 0.5, 9), "b": (102, 0.5, 9)}, "Keep “a”: no design is clearly better"),
        (
            {"a": (100, 0.01, 9), "b": (60, 0.5, 9), "c": (61, 0.5, 9)},
            "Choose “b”: downtime falls from 100 to 60 min, but the split-brain risk rises",
        ),
        (
            {"a": (100, 0.5, 9), "b": (30, 0.5, 9), "c": (60, 0.5, 9)},
            "Choose “b”: downtime falls from 100 to 30 min a year",
        ),
        (
            {"a": (100, 0.5, 9), "b": (60, 0.5, 9), "c": (61, 0.5, 9)},
            "Choose “b”: downtime falls from 100 to 60 min a year",
        ),
        (
            {"a": (60, 0.5, 9), "b": (100, 0.5, 9), "c": (80, 0.5, 9)},
            "Keep “a”: with “c”, downtime rises from 60 to 80 min a year",
        ),
    ],
)
def test_a_title_is_one_claim_that_the_figure_shows(means: Means, title: str) -> None:
    """If this fails, a title calls a design best by chance, or hides one side of a trade-off."""
    assert title_of(means) == title
    first, *others = means.items()
    assert title_of(dict([first, *reversed(others)])) == title


def test_a_drawback_that_is_not_drawn_is_in_the_title() -> None:
    """If this fails, a figure of the downtime alone sells a design that loses more writes."""
    title = title_of({"a": (100, 0.5, 9), "b": (60, 0.5, 900)}, metrics=[DOWNTIME])
    assert title == "Choose “b”, in a trade-off"


def test_a_claim_holds_under_every_profile() -> None:
    """If this fails, a title names the winner of one profile, which loses under the other."""
    first = {"a": (100, 0.5, 9), "b": (60, 0.5, 9)}
    second = {"a": (40, 0.5, 9), "b": (90, 0.5, 9)}
    assert title_of(first, first) == "Choose “b”: less downtime under every profile"
    assert title_of(first, second) == "The best design depends on the profile"


def test_a_lost_failover_is_a_cost_in_the_title() -> None:
    """If this fails, a comparison recommends a design without saying that it never fails over."""
    points = given_sweep(["a", "b"], {DOWNTIME: [100, 60]}, staying_down=["b"])
    assert (
        title_of_sweep(points, [DOWNTIME])
        == "Keep “a” for automatic failover; “b” would cut downtime from 100 to 60 min"
    )
