"""A sweep's curve is legible for any number, length and script of values."""

import pytest

from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.figures.alternatives import choose_default_panels
from sengu.experiments.figures.curve import CurveText, plot_curve
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.figures.size import SIZES
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK
from sengu.experiments.text.conclusion.facts import describe_fatal_hosts
from sengu.experiments.text.conclusion.names import Names
from tests.support.figure_texts import read_headings, read_texts, read_title, require_readable
from tests.support.given_sweeps import given_sweep, title_of_sweep

WORDS = {"x": "Sentinel quorum", "y": "check interval", "z": "東京の監視間隔"}
GRID = [f"x={x}, y={y}" for x in "123" for y in ("5s", "30s")]
EIGHT = ["1s", "2s", "3s", "5s", "10s", "30s", "2min", "10min"]
LONG = ["east-primary-database", "west-secondary-database", "[a, b, c, d, e, f]", "none"]
BOTH = [DOWNTIME, SPLIT_BRAIN_RISK]

CASES = {
    "two values": (["x=2", "x=3"], [12, 21], [0.12, 0]),
    "eight values": ([f"x={x}" for x in EIGHT], [50, 30, 22, 20, 21, 24, 40, 106], [0.3] * 8),
    "thirty values": ([f"x={x}" for x in range(1, 31)], [*range(10, 40)], [0.1] * 30),
    "two settings": (GRID, [40, 22, 38, 21, 27, 27], [0.26, 0.26, 0.25, 0.25, 0, 0]),
    "close lines": (GRID[2:], [99, 110, 63, 73], [0.996, 0.996, 0.59, 0.56]),
    "five lines": ([f"x={x}, y={y}" for x in "12" for y in range(5)], [*range(5, 15)], [0] * 10),
    "no effect": (["x=1", "x=2", "x=3"], [20, 20, 20], [0.1, 0.1, 0.1]),
    "nothing seen": (["x=1", "x=2"], [0, 0], [0, 0]),
    "long names": ([f"x={x}" for x in LONG], [5, 900, 30, 0.2], [0.1, 0.5, 0.996, 0]),
    "japanese": ([f"z={z}" for z in ("東京", "大阪", "札幌データセンター")], [5, 9, 30], [0.1] * 3),
}


def draw(case, size="slide", staying_down=(), metrics=(), **options):
    names, minutes, risks = CASES[case]
    means = {DOWNTIME: minutes, SPLIT_BRAIN_RISK: risks}
    current = {"x": "5s" if case == "eight values" else "2", "y": "30s"}
    sweep = given_sweep(names, means, staying_down=staying_down, current=current, **options)
    conclusion = conclude(sweep)
    record = conclusion.sweep

    title = title_of_sweep(sweep, metrics, WORDS)
    metrics = metrics or choose_default_panels(sweep, conclusion)
    parameter = record.parameters[0]
    fatal = describe_fatal_hosts(conclusion, Names(conclusion), told=None)
    text = CurveText(title.text, title.subtitle, WORDS, fatal, named_points=title.points)
    figure, ax = new_figure(SIZES[size])
    plot_curve(record, ax, metrics, parameter, text)
    return figure


@pytest.mark.filterwarnings("ignore:.*(font|Glyph)")
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("case", CASES)
def test_no_text_overlaps_or_leaves_the_figure(case, size):
    """A figure would have to be edited before it goes into a review."""
    figure = draw(case, size, staying_down=["x=3"])
    require_readable(figure, size)
    assert figure.axes[0].get_title("left").count("\n") <= 1


def test_downtime_and_risk_stand_side_by_side_with_the_numbers_of_the_table():
    """A slide would lack the risk, or recommend a value that never fails over."""
    figure = draw("two values", staying_down=["x=3"], metrics=BOTH, settings=["x"])

    title = (
        "Keep Sentinel quorum 2, in a trade-off: 3 cuts split-brain risk, but can leave users down"
    )
    assert read_title(figure) == title
    warning = "Cost of 3: users still down after 30 min if host a is lost"
    assert warning in " ".join(read_texts(figure))
    assert read_headings(figure) == ["Downtime, minutes a year", "Split-brain risk, %"]
    labels = {"12 min", "21 min", "12 %", "none seen", "2 (current)", "3 still down after 30 min"}
    assert labels <= set(read_texts(figure))


def test_a_value_stands_beside_its_point():
    """A label above a wide interval would be read as the interval's end."""
    ax = draw("eight values").axes[0]
    (label,) = (text for text in ax.texts if text.get_text() == "106 min")
    box = label.get_window_extent().transformed(ax.transData.inverted())
    assert box.y0 - 8 < 106 < box.y1 + 8


def test_separate_lines_are_labelled_directly_and_many_get_a_legend():
    """A reader would look up two lines in a legend, or find five without a name."""
    two = draw("two settings", metrics=[DOWNTIME])
    assert two.axes[0].get_legend() is None
    assert {"check interval: 5s", "check interval: 30s (current)"} <= set(read_texts(two))
    assert len(draw("five lines").axes[0].get_legend().get_texts()) == 5


@pytest.mark.parametrize("size", SIZES)
def test_lines_are_named_even_if_they_are_close(size):
    """Two lines would have neither a label nor a legend."""
    texts = set(read_texts(draw("close lines", size)))
    assert {"check interval: 5s", "check interval: 30s (current)"} <= texts


def test_a_point_without_a_failover_is_labelled_if_its_tick_cannot_be():
    """A failover that never completes on only one line would go unnoticed."""
    texts = read_texts(draw("two settings", staying_down=["x=1, y=5s"], metrics=BOTH))
    assert "40 min, still down after 30 min" in texts


def test_no_value_is_blamed_if_all_stay_down():
    """A client on the dead host would be shown as a fault of every quorum."""
    texts = read_texts(draw("two values", staying_down=["x=2", "x=3"]))
    assert {"2 (current)", "3"} <= set(texts)
    assert any("With any of these values, users are still down" in text for text in texts)


def test_two_panels_share_one_legend_and_its_colours():
    """The lines of one panel would have no names, or other colours than their legend."""
    left, right = draw("two settings").axes
    legend = [handle.get_color() for handle in left.get_legend().legend_handles]
    for panel in (left, right):
        assert [line.get_color() for line in panel.lines if line.get_gid() == "curve"] == legend


def test_a_line_that_leaves_users_down_is_marked_once():
    """The mark would cover the line at each of its points."""
    texts = read_texts(draw("two settings", staying_down=GRID[::2], metrics=BOTH))
    marks = [text for text in texts if text.endswith("still down after 30 min")]
    assert marks == ["check interval: 5s, still down after 30 min"]
