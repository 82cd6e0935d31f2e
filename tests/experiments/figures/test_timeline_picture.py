"""The timeline figure: its lanes, bars and mark labels."""

import re
from typing import Any

import numpy as np
import pandas as pd
import pytest
from matplotlib.axes import Axes
from matplotlib.colors import to_rgb
from matplotlib.figure import Figure
from matplotlib.patches import Rectangle
from matplotlib.text import Annotation

import sengu
from sengu.experiments.figures import palette
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.figures.style import STATE_STYLES
from sengu.experiments.figures.timeline import plot_timeline
from sengu.experiments.figures.timeline_layout import select_lanes
from sengu.experiments.figures.timeline_marks import EventMark, merge_repeats, place_labels
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE
from tests.support.figure_texts import read_texts, read_title

NO_MARKS = pd.DataFrame({"lane": [], "time_s": [], "label": []})
FAILOVER = (
    (50.0, "+sdown"),
    (51.0, "+odown"),
    (51.2, "+new-epoch"),
    (51.3, "+try-failover"),
    (51.6, "+vote-for-leader"),
    (54.0, "+switch-master"),
    (179.0, "reconnected"),
)


def incident() -> pd.DataFrame:
    """Return a crash as seen by the users, a host and a Sentinel."""
    rows = [
        ("class", "class", "good", 1000.0, 1020.0),
        ("class", "class", "down", 1020.0, 1062.0),
        ("class", "class", "good", 1062.0, 1180.0),
        ("host a01", "host", "up", 1000.0, 1020.0),
        ("host a01", "host", "down", 1020.0, 1180.0),
        ("sentinel s1", "sentinel", "ok", 1000.0, 1050.0),
        ("sentinel s1", "sentinel", "sdown", 1050.0, 1051.0),
        ("sentinel s1", "sentinel", "ok", 1051.0, 1180.0),
    ]
    return pd.DataFrame(rows, columns=["lane", "kind", "state", "start_s", "end_s"])


def marks(*lanes: str) -> pd.DataFrame:
    """Return the log of a failover on each of the lanes."""
    rows = [(lane, 1000.0 + time, label) for lane in lanes for time, label in FAILOVER]
    return pd.DataFrame(rows, columns=["lane", "time_s", "label"])


def bars(ax: Axes) -> dict[str, list[tuple[float, float, float]]]:
    """Return the bars by "lane/state", as (start, end, lower edge)."""
    by_gid: dict[str, list[tuple[float, float, float]]] = {}
    for patch in ax.patches:
        if isinstance(patch, Rectangle) and patch.get_gid():
            start, width = patch.get_x(), patch.get_width()
            by_gid.setdefault(str(patch.get_gid()), []).append(
                (start, start + width, patch.get_y())
            )
    return by_gid


def test_lanes_are_in_order_with_the_users_on_top() -> None:
    """If this fails, the effect on users is hidden among the hosts."""
    _, ax = new_figure()
    assert plot_timeline(incident(), NO_MARKS, ax) is ax
    names = [label.get_text() for label in ax.get_yticklabels()]
    assert names == ["users", "host a01", "sentinel s1"]
    heights = list(ax.get_yticks())
    assert heights == sorted(heights) and ax.yaxis_inverted()
    drawn = bars(ax)
    assert drawn["class/down"][0][:2] == pytest.approx((20.0, 62.0))
    assert len(drawn["sentinel s1/ok"]) == 2
    assert ax.get_xlabel() == "time since the fault, s"
    assert "down 42 s" in [text.get_text() for text in ax.texts]


@pytest.mark.slow
def test_a_legend_that_is_too_wide_has_fewer_columns() -> None:
    """If this fails, the last entries would be cut off at the edge of the picture."""
    states = [(kind, state) for kind, looks in STATE_STYLES.items() for state in looks]
    times = [{"start_s": float(n), "end_s": n + 1.0} for n in range(len(states))]
    rows = [
        {"lane": kind, "kind": kind, "state": state, **time}
        for (kind, state), time in zip(states, times, strict=True)
    ]
    figure, ax = new_figure()
    plot_timeline(pd.DataFrame(rows), NO_MARKS, ax)
    figure.draw_without_rendering()
    legend = ax.get_legend()
    assert legend is not None
    assert legend.get_window_extent().x1 <= figure.bbox.x1


def test_every_drawn_style_is_in_the_legend() -> None:
    """If this fails, a bar that is too narrow for its name has an unexplained colour."""
    _, ax = new_figure()
    split = incident().iloc[[2]].assign(lane="split brain", kind="split-brain", state="split-brain")
    plot_timeline(pd.concat([incident(), split]), NO_MARKS, ax)
    assert [label.get_text() for label in ax.get_yticklabels()][:2] == ["users", "split brain"]
    legend = ax.get_legend()
    assert legend is not None
    assert [text.get_text() for text in legend.get_texts()] == [
        "healthy",
        "failing over",
        "down",
        "split brain",
    ]
    drawn = {to_rgb(p.get_facecolor()[:3]) for p in ax.patches if p.get_gid()}
    assert drawn == {to_rgb(patch.get_facecolor()[:3]) for patch in legend.get_patches()}
    written = [text.get_text() for text in ax.texts]
    assert "split brain 1 min 58 s" in written and "sdown" not in written


def assert_labels_do_not_overlap(figure: Figure, ax: Axes) -> int:
    """Assert that no mark labels overlap or leave the figure, and return their number."""
    figure.draw_without_rendering()
    labels = (text for text in ax.texts if isinstance(text, Annotation) and not text.get_gid())
    boxes = [label.get_window_extent() for label in labels]
    for number, box in enumerate(boxes):
        assert box.x1 <= figure.bbox.x1
        assert not any(
            min(box.x1, other.x1) > max(box.x0, other.x0)
            and min(box.y1, other.y1) > max(box.y0, other.y0) + 1
            for other in boxes[number + 1 :]
        )
    return len(boxes)


@pytest.mark.parametrize("lanes", [("sentinel s1",), ("sentinel s1", "host a01", "class")])
def test_labels_of_marks_do_not_collide(lanes: tuple[str, ...]) -> None:
    """If this fails, the log of a failover, nine lines in four seconds, would be unreadable."""
    figure, ax = new_figure()
    plot_timeline(incident(), marks(*lanes), ax)
    assert assert_labels_do_not_overlap(figure, ax) == len(FAILOVER) * len(lanes)


@pytest.mark.slow
def test_many_labels_do_not_collide() -> None:
    """If this fails, an hour of leader changes on a lossy link is unreadable."""
    times = np.sort(np.random.default_rng(0).uniform(1000, 1180, 150))
    lanes = ["sentinel s1", "host a01", "class"]
    rows = [(lanes[n % 3], time, f"lost-{n}") for n, time in enumerate([*times, 1179.9])]
    figure, ax = new_figure()
    plot_timeline(incident(), pd.DataFrame(rows, columns=["lane", "time_s", "label"]), ax)
    assert 20 < assert_labels_do_not_overlap(figure, ax) < len(rows)


@pytest.mark.parametrize(("options", "rows"), [({}, 8), ({"rows": 40}, 23)])
def test_eight_rows_are_shown_by_default(options: dict[str, Any], rows: int) -> None:
    """If this fails, a large design would be 26 rows on a slide that is no longer 16:9."""
    hosts = [incident().iloc[[3, 4]].assign(lane=f"host {number}") for number in range(20)]
    figure, ax = new_figure()
    plot_timeline(pd.concat([*hosts, incident()]), marks("sentinel s1"), ax, grow=True, **options)
    names = [label.get_text() for label in ax.get_yticklabels()]
    assert len(names) == rows and names[0] == "users" and "sentinel s1" in names
    assert any("15 more rows" in text.get_text() for text in ax.texts) == (rows == 8)
    assert figure.bbox.width / figure.bbox.height == pytest.approx(16 / 9)


def test_the_last_marks_of_a_burst_are_labelled() -> None:
    """If this fails, a failover would show its first suspicion, and not its outcome."""
    _, ax = new_figure()
    ax.set_xlim(0, 180)
    placed = place_labels([EventMark(10.0, text) for text in "abcde"], ax, levels=2)
    assert [label.text for label in placed] == ["e", "d"]


def test_a_mark_on_an_unknown_lane_is_rejected() -> None:
    """If this fails, a misspelt lane would drop the marks that explain the incident."""
    _, ax = new_figure()
    with pytest.raises(ValueError, match="nowhere"):
        plot_timeline(incident(), marks("nowhere"), ax)
    with pytest.raises(ValueError, match="no intervals"):
        plot_timeline(incident().iloc[:0], NO_MARKS, ax)


def test_a_long_incident_is_in_hours() -> None:
    """If this fails, a power cut of a day would be drawn in 86,400 seconds."""
    _, ax = new_figure()
    day = incident().assign(start_s=lambda t: t["start_s"] * 500, end_s=lambda t: t["end_s"] * 500)
    plot_timeline(day, NO_MARKS, ax)
    assert ax.get_xlabel() == "time since the fault, h"
    assert ax.get_xlim()[1] == pytest.approx(25.0)


def test_a_failover_stays_visible_beside_a_long_repair() -> None:
    """If this fails, the failover takes 1 % of the width and its events cannot be read."""
    _, ax = new_figure()
    long_repair = incident().replace({1180.0: 9000.0})
    plot_timeline(long_repair, marks("sentinel s1"), ax, shorten=True)
    start_px, end_px = ax.transData.transform([(20 / 60, 0), (62 / 60, 0)])[:, 0]
    assert end_px - start_px > 0.2 * ax.bbox.width
    (band,) = (patch.get_window_extent() for patch in ax.patches if patch.get_gid() == "break")
    assert end_px < band.x0 and band.height == pytest.approx(ax.bbox.height)
    assert [text.get_text() for text in ax.texts if text.get_gid() == "omitted"] == [
        "1 min 15 s omitted"
    ]


@pytest.mark.parametrize("split_brain_s", [10.0, 5000.0])
def test_outages_and_split_brains_are_to_scale(split_brain_s: float) -> None:
    """If this fails, an outage of seconds looks as long as a split brain of an hour."""
    _, ax = new_figure()
    rows = incident().replace({1180.0: 9000.0})
    split = ("split brain", "split-brain", "split-brain", 3000.0, 3000.0 + split_brain_s)
    plot_timeline(pd.concat([rows, pd.DataFrame([split], columns=rows.columns)]), NO_MARKS, ax,
                  shorten=True)  # fmt: skip
    widths = {patch.get_gid(): patch.get_window_extent().width for patch in ax.patches}
    ratio = widths["split brain/split-brain"] / widths["class/down"]
    assert ratio == pytest.approx(split_brain_s / 42)


def test_the_labels_of_outages_add_up_to_the_downtime() -> None:
    """If this fails, the title reports more downtime than the labels of the bars."""
    _, ax = new_figure()
    rows = incident()
    brief = [("class", "class", "down", start_s, start_s + 1) for start_s in (1100.0, 1120.0)]
    plot_timeline(pd.concat([rows, pd.DataFrame(brief, columns=rows.columns)]), NO_MARKS, ax)
    assert {"down 42 s", "also down 2.0 s in 2 intervals"} <= {text.get_text() for text in ax.texts}


def test_text_is_legible_on_a_slide() -> None:
    """If this fails, the text is too small for the back row."""
    figure, ax = new_figure()
    plot_timeline(incident(), marks("sentinel s1"), ax)
    assert figure.get_size_inches()[0] / figure.get_size_inches()[1] == pytest.approx(16 / 9, 1e-3)
    sizes = [text.get_fontsize() for text in [*ax.texts, *ax.get_xticklabels()]]
    assert min(sizes) >= 12


def test_a_repeated_mark_is_drawn_once() -> None:
    """If this fails, a hundred pages to the operator hide the effect on users."""
    calls = [("class", 1000.0 + 10 * n, "page stuck") for n in range(12)]
    often = pd.DataFrame([*calls, ("class", 1005.0, "fixed")], columns=["lane", "time_s", "label"])
    _, ax = new_figure()
    plot_timeline(incident(), often, ax)
    texts = [text.get_text() for text in ax.texts]
    assert [text for text in texts if "page" in text] == ["page stuck, 12 times"]
    assert "fixed" in texts


def test_only_the_last_attempt_of_an_operator_is_drawn() -> None:
    """If this fails, an outage seems to be fixed three times."""
    rows = [(CLASS_LANE, time_s, "operator tries a fix") for time_s in (1010.0, 1050.0, 1170.0)]
    merged = merge_repeats(pd.DataFrame(rows, columns=["lane", "time_s", "label"]))
    assert merged.to_numpy().tolist() == [[CLASS_LANE, 1170.0, "operator tries a fix"]]


def test_a_promoted_server_has_priority_over_replicas() -> None:
    """If this fails, the timeline omits the server whose promotion ends the outage."""
    rows = [(f"redis@{host}", "process", "down", 1000.0, 1180.0) for host in "abcdef"]
    rows += [("mysql@b", "process", "slave", 1000.0, 1060.0)]
    rows += [("mysql@b", "process", "master", 1060.0, 1180.0)]
    intervals = pd.concat([incident(), pd.DataFrame(rows, columns=incident().columns)])
    assert "mysql@b" in select_lanes(intervals.reset_index(), marks("sentinel s1"), 6)


@pytest.mark.parametrize(
    ("label", "count", "text", "colour"),
    [
        ("1,200 writes lost", 1, "1,200 writes lost", palette.LOST_WRITES),
        ("1,200 writes lost", 5, "1,200 writes lost, 5 times", palette.LOST_WRITES),
        ("1 write lost", 5, "1 write lost, 5 times", palette.LOST_WRITES),
        ("leader lost", 5, "leader lost, 5 times", palette.INK),
    ],
)
def test_a_mark_of_lost_writes_has_their_colour(
    label: str, count: int, text: str, colour: str
) -> None:
    """If this fails, writes that are lost again and again look like any other log event."""
    rows = [("host a01", 1030.0 + 10 * n, label) for n in range(count)]
    table = pd.DataFrame(rows, columns=["lane", "time_s", "label"])
    _, ax = new_figure()
    plot_timeline(incident(), table, ax)
    assert [drawn.get_color() for drawn in ax.texts if drawn.get_text() == text] == [colour]
    assert list(table.columns) == ["lane", "time_s", "label"]


@pytest.mark.parametrize("until", ["100s", "10min"])
def test_a_harm_that_outlasts_the_trial_has_no_duration(until):
    """An endless split brain would be labelled with the time that was left of its trial."""
    design = sengu.parse_design(
        "hosts: {a: east, b: west, c: west}\nredis: {shop: [a, b]}\n"
        "sentinel: {shop: {processes: [a, b, c]}}\napplications: {web: [a, b]}\n"
    )
    figure = sengu.inject(design, "cut east-west at 60s", until=until, workers=1).figure().figure
    texts = read_texts(figure)

    assert "split brain, ongoing" in texts
    assert not [text for text in texts if re.search(r"(?i)split brain (for )?\d", text)]
    assert read_title(figure).endswith("two masters remain")
