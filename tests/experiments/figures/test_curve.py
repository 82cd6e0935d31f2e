"""A sweep's curve is legible for any number, length and script of values."""

import pytest

from sengu.experiments.figures.curve import MAX_LABELLED_POINTS, CurveText, name_as_rows, plot_curve
from sengu.experiments.figures.errors import NoRoom
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.figures.plotted_sweep import PlottedSweep
from sengu.experiments.figures.point_names import name_sweep_points
from sengu.experiments.figures.size import SIZES
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST
from tests.support.figure_texts import read_headings, read_texts, require_slide
from tests.support.given_sweeps import given_sweep

WORDS = {"x": "Sentinel quorum", "y": "check interval", "z": "東京の監視間隔"}
GRID = [f"x={x}, y={y}" for x in "123" for y in ("5s", "30s")]
EIGHT = ["1s", "2s", "3s", "5s", "10s", "30s", "2min", "10min"]
LONG = ["east-primary-database", "west-secondary-database", "[a, b, c, d, e, f]", "none"]
BOTH = [DOWNTIME, SPLIT_BRAIN_RISK]

CASES = {
    "two values": (["x=2", "x=3"], [12, 21], [0.12, 0]),
    "eight values": ([f"x={x}" for x in EIGHT], [50, 30, 22, 20, 21, 24, 40, 106], [0.3] * 8),
    "twelve values": ([f"x={x}00ms" for x in range(1, 13)], [*range(41, 53)], [0.17] * 12),
    "thirty values": ([f"x={x}" for x in range(1, 31)], [*range(10, 40)], [0.1] * 30),
    "two settings": (GRID, [40, 22, 38, 21, 27, 27], [0.26, 0.26, 0.25, 0.25, 0, 0]),
    "close lines": (GRID[2:], [99, 110, 63, 73], [0.996, 0.996, 0.59, 0.56]),
    "five lines": ([f"x={x}, y={y}" for x in "12" for y in range(5)], [*range(5, 15)], [0] * 10),
    "no effect": (["x=1", "x=2", "x=3"], [20, 20, 20], [0.1, 0.1, 0.1]),
    "nothing seen": (["x=1", "x=2"], [0, 0], [0, 0]),
    "long names": ([f"x={x}" for x in LONG], [5, 900, 30, 0.2], [0.1, 0.5, 0.996, 0]),
    "japanese": ([f"z={z}" for z in ("東京", "大阪", "札幌")], [5, 9, 30], [0.1] * 3),
}


def make_sweep(case, staying_down=()):
    names, minutes, risks = CASES[case]
    means = {DOWNTIME: minutes, SPLIT_BRAIN_RISK: risks}
    current = {"x": "5s" if case == "eight values" else "2", "y": "30s"}
    return given_sweep(names, means, staying_down=staying_down, current=current)


def draw(case, size="slide", staying_down=(), metrics=BOTH):
    record = PlottedSweep(make_sweep(case, staying_down))
    figure, ax = new_figure(SIZES[size])
    plot_curve(record, ax, metrics, record.parameters[0], CurveText("Title", WORDS))
    return figure


@pytest.mark.filterwarnings("ignore:.*(font|Glyph)")
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("case", [case for case in CASES if case != "long names"])
def test_every_value_and_the_scale_are_shown_without_overlap(case, size):
    """A figure would have to be edited before it goes into a review."""
    names, minutes, _ = CASES[case]
    metrics = [DOWNTIME] if case == "five lines" else BOTH
    figure = draw(case, size, staying_down=["x=3"], metrics=metrics)
    is_labelled = len(names) <= MAX_LABELLED_POINTS
    require_slide(figure, size, [str(each) for each in minutes if each and is_labelled])
    assert all(len(ax.get_yticks()) > 2 for ax in figure.axes)


def test_values_without_room_become_rows_with_the_users_labels():
    """Long names would be omitted, or a translated figure would return to English."""
    with pytest.raises(NoRoom):
        draw("long names")

    sweep = make_sweep("two settings")
    record = PlottedSweep(sweep)
    text = CurveText("Title", WORDS, legend=["vite", "lent"], x_ticks=["un", "deux", "trois"])
    rows = name_as_rows(record, name_sweep_points(sweep, WORDS), "x", text)
    assert [(row.group, row.summary.design) for row in rows[2:4]] == [
        ("vite", "x=3, y=5s"),
        ("lent", "x=1, y=30s"),
    ]
    assert rows[4].label(in_group=True) == "Sentinel quorum: deux"


def test_downtime_and_risk_stand_side_by_side_with_the_numbers_of_the_table():
    """A slide would lack the risk, hide a value that never fails over, or join two choices."""
    figure = draw("two values", staying_down=["x=3"])
    assert read_headings(figure) == ["Downtime, minutes a year", "Split-brain risk, %"]
    assert {"12 min", "21 min", "12 %", "none seen", "current", "3†"} <= set(read_texts(figure))
    (line,) = (line for line in figure.axes[0].lines if line.get_gid() == "curve")
    assert line.get_linestyle() == "None"


@pytest.mark.parametrize(
    ("downtime", "risk", "writes", "expected"),
    [
        ([20, 40], [0.1, 0.9], [100, 900], [SPLIT_BRAIN_RISK, WRITES_LOST]),
        ([20, 200], [0.3, 0.6], [100, 900], [DOWNTIME, WRITES_LOST]),
        ([20, 20], [0.1, 0.9], [100, 100], [SPLIT_BRAIN_RISK]),
        ([20, 20], [0.1, 0.1], [100, 100], [DOWNTIME]),
    ],
)
def test_the_default_panels_are_those_that_differ_most(downtime, risk, writes, expected):
    """Half of the panels would be flat."""
    means = {DOWNTIME: downtime, SPLIT_BRAIN_RISK: risk, WRITES_LOST: writes}
    record = PlottedSweep(given_sweep(["x=1", "x=2"], means))
    assert record.select_varying(list(means), limit=2) == expected


def test_a_value_stands_beside_its_point():
    """A label above a wide interval would be read as the interval's end."""
    ax = draw("eight values", metrics=[DOWNTIME]).axes[0]
    (label,) = (text for text in ax.texts if text.get_text() == "106 min")
    box = label.get_window_extent().transformed(ax.transData.inverted())
    assert box.y0 - 8 < 106 < box.y1 + 8


def test_separate_lines_are_labelled_directly_and_many_get_a_legend():
    """A reader would look up two lines in a legend, or find five without a name."""
    two = draw("two settings", metrics=[DOWNTIME])
    assert two.axes[0].get_legend() is None
    assert {"check interval: 5s", "check interval: 30s (current)"} <= set(read_texts(two))
    assert len(draw("five lines", metrics=[DOWNTIME]).axes[0].get_legend().get_texts()) == 5


@pytest.mark.parametrize("size", SIZES)
def test_lines_are_named_even_if_they_are_close(size):
    """Two lines would have neither a label nor a legend."""
    texts = set(read_texts(draw("close lines", size)))
    assert {"check interval: 5s", "check interval: 30s (current)"} <= texts


def test_a_point_without_a_failover_is_marked_if_its_tick_cannot_be():
    """A failover that never completes on only one line would go unnoticed."""
    texts = read_texts(draw("two settings", staying_down=["x=1, y=5s"], metrics=[DOWNTIME]))
    assert [text for text in texts if "†" in text] == ["40 min†"]


def test_no_value_is_blamed_if_all_stay_down():
    """A client on the dead host would be shown as a fault of every quorum."""
    assert "†" not in "".join(read_texts(draw("two values", staying_down=["x=2", "x=3"])))


def test_two_panels_share_one_legend_and_its_colours():
    """The lines of one panel would have no names, or other colours than their legend."""
    left, right = draw("two settings").axes
    legend = [handle.get_color() for handle in left.get_legend().legend_handles]
    for panel in (left, right):
        assert [line.get_color() for line in panel.lines if line.get_gid() == "curve"] == legend


def test_a_line_that_leaves_users_down_is_marked_once():
    """The mark would cover the line at each of its points."""
    texts = read_texts(draw("two settings", staying_down=GRID[::2]))
    assert [text for text in texts if "†" in text] == ["check interval: 5s†"]
