"""The data, positions and texts of each figure, drawn from small tables."""

import re
from collections.abc import Callable
from dataclasses import dataclass, replace

import numpy as np
import pandas as pd
import pytest
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.patches import Rectangle

from sengu.experiments.commands.faults.figure import plot_faults
from sengu.experiments.estimate.analysis.verdict import SignTestCounts, Verdict
from sengu.experiments.figures.captions import Captions
from sengu.experiments.figures.convergence import (
    choose_sample_sizes,
    convergence_table,
    plot_convergence,
)
from sengu.experiments.figures.dns_names import plot_name_states
from sengu.experiments.figures.heat import plot_heat
from sengu.experiments.figures.labels import TITLE_LINES, set_footnote, set_heading, wrap_title
from sengu.experiments.figures.load import plot_loads
from sengu.experiments.figures.metrics_table import METRICS, metrics_table
from sengu.experiments.figures.paired import plot_paired, read_paired_values
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.pareto import build_design_points, plot_pareto
from sengu.experiments.figures.picture import NotDrawable, PlotTarget, new_figure
from sengu.experiments.figures.plotted_sweep import PlottedSweep
from sengu.experiments.figures.point_names import name_designs
from sengu.experiments.figures.size import em, parse_size
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.tornado import plot_tornado
from sengu.experiments.migration.document import parse_point_name
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN
from sengu.experiments.results.schema import INCIDENTS, RUNS
from sengu.experiments.results.statistics.interval import KNOWN_LONGEST, Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.results.tables import table_from_rows
from tests.support.figure_texts import (
    read_footnote,
    read_headings,
    read_texts,
    require_readable,
    require_slide,
)
from tests.support.given_sweeps import given_sweep
from tests.support.given_years import plot_years
from tests.support.parameters import slow_unless
from tests.support.single_faults import make_outcome

YEAR_S = 365.25 * 86_400
NAN = float("nan")


def metrics(*rows: tuple[str, str, float, float, float, int]) -> list[DesignSummary]:
    """Build summaries from (design, metric, estimate, low, high, events); 0 events is unseen."""
    numbers: dict[str, dict[str, Interval]] = {}
    for design, metric, estimate, low, high, events in rows:
        never, upper = None if events else 0.03, None if np.isnan(high) else high
        value = Interval(estimate, low, upper, KNOWN_LONGEST, 100, events, events < 30, never)
        numbers.setdefault(design, {})[metric] = value
    return [
        DesignSummary(design, "cloud", 100, 0, 100.0, "year", 0, values)
        for design, values in numbers.items()
    ]


def make_harm_summaries(design: str, downtime: float, split_brain: float) -> list[tuple]:  # type: ignore[type-arg]
    """Return downtime and split brain with intervals from half to double; 0 is unseen."""
    return [
        (design, metric, value, value / 2, value * 2 or 9.0, 99 if value else 0)
        for metric, value in (
            ("downtime_min_per_year", downtime),
            ("split_brain_s_per_year", split_brain),
        )
    ]


def dominated(*designs: str) -> frozenset[tuple[str, str]]:
    """Return the given designs as dominated points."""
    return frozenset((design, "cloud") for design in designs)


def draw_pareto(
    summaries: list[DesignSummary],
    hosts: dict[str, int],
    ax: Axes,
    beaten: frozenset[tuple[str, str]],
    grow: bool = False,
) -> Axes:
    """Draw the trade-off between some designs."""
    return plot_pareto(
        name_designs(summaries), hosts, ax, beaten, title="Title", source="seed 7", grow=grow
    )


def difference(estimate: float, low: float, high: float, events: int = 40) -> Interval:
    """Return a mean difference between two designs."""
    return Interval(estimate, low, high, "m", events, events, thin=events < 30)


def verdict(estimate: float, low: float, high: float, events: int = 40) -> Verdict:
    """Return the verdict on design a, which has less downtime than b on average."""
    more = difference(estimate, low, high, events)
    return Verdict(DOWNTIME, "a", "b", more, SignTestCounts(2, 1, events))


def make_runs(design: str, minutes: list[float], **columns: list[float]) -> pd.DataFrame:
    """Return finished years with the given minutes of downtime."""
    table = pd.DataFrame({"total_downtime_s": [60.0 * m for m in minutes], **columns})
    table["replication"] = range(len(minutes))
    return table.assign(design=design, profile="cloud", status="ok", horizon_s=YEAR_S)


def named() -> list[DesignSummary]:
    """Return two designs whose DNS names were empty, wrong or double."""
    minutes = {"a": (2.0, 0.5, 0.0), "b": (0.1, 5.0, 0.1)}
    states = ("empty", "wrong", "double")
    return metrics(
        *(
            (design, f"name_{state}_s_per_year", 60 * value, 30 * value, 120 * value or 6.0,
             99 if value else 0)
            for design, values in minutes.items()
            for state, value in zip(states, values, strict=True)
        )
    )  # fmt: skip


def loads() -> pd.DataFrame:
    """Return two runs of three backends, of which the first gets most requests."""
    rows = [
        ("deck", "cloud", run, "app", f"web{n}@h{n}", requests, requests / 1000, 0.0)
        for run, split in enumerate([(900.0, 60.0, 40.0), (700.0, 160.0, 140.0)])
        for n, requests in enumerate(split, start=1)
    ]
    columns = ["design", "profile", "replication", "application", "backend", "requests", "share"]
    return pd.DataFrame(rows, columns=[*columns, "overloaded_s"])


def sensitivity() -> pd.DataFrame:
    """Return three parameters, not sorted by their effect."""
    rows = [
        ("crew", "1", "3", 11.0, 10.0, 10.0),
        ("down-after", "1s", "60s", 25.0, 6.0, 10.0),
        ("flaps", "0/year", "24/year", 4.0, 17.0, 10.0),
    ]
    columns = ["parameter", "low", "high", "at_low", "at_high", "base"]
    return pd.DataFrame(rows, columns=columns).assign(metric="downtime_min_per_year")


def sweep() -> PlottedSweep:
    """Return a 2 x 2 sweep in which one point has no downtime."""
    names = [f"down-after={d}, quorum={q}" for d in ("1s", "30s") for q in "12"]
    points = given_sweep(names, {DOWNTIME: [40.0, 20.0, 10.0, 0.0]}, current={"quorum": "2"})
    return PlottedSweep(points)


def steps() -> pd.DataFrame:
    """Return the running means of two designs."""
    rows = [
        (design, "cloud", n, value, value - width / n, value + width / n, False, "downtime", True)
        for design, value, width in (("a", 100.0, 200.0), ("b", 90.0, 100.0))
        for n in (2, 10, 100)
    ]
    columns = ["design", "profile", "years", "estimate", "low", "high", "thin", "metric", "seen"]
    return pd.DataFrame(rows, columns=columns)


@dataclass(frozen=True)
class Drawn:
    """A figure and its axes."""

    figure: Figure
    ax: Axes

    def widths(self) -> dict[str, float]:
        """Return the width of each horizontal bar, by gid."""
        return {
            str(patch.get_gid()): patch.get_width()
            for patch in self.ax.patches
            if isinstance(patch, Rectangle) and patch.get_gid()
        }

    def lines(self) -> dict[str, tuple[list[float], list[float]]]:
        """Return the data of each line, by gid."""
        return {
            str(line.get_gid()): (list(line.get_xdata()), list(line.get_ydata()))  # type: ignore[arg-type]
            for line in self.ax.get_lines()
            if line.get_gid()
        }

    @property
    def words(self) -> list[str]:
        """The annotations, without the title and axis labels."""
        return [text.get_text() for text in self.ax.texts]

    @property
    def title(self) -> str:
        """The title in one line."""
        return self.ax.get_title("left").replace("\n", " ")


def drawn(draw: Callable[[Axes], Axes], size: str = "slide") -> Drawn:
    """Draw a figure, and check that the function returns the same axes."""
    figure, ax = new_figure(parse_size(size))
    assert draw(ax) is ax
    return Drawn(figure, ax)


FIGURES: dict[str, Callable[[Axes], Axes]] = {
    "ccdf": lambda ax: plot_years(make_runs("deck", [float(m) for m in range(100)]), ax, seed=7),
    "tornado": lambda ax: plot_tornado(sensitivity(), ax, source="seed 7"),
    "heat": lambda ax: plot_heat(sweep(), ax, DOWNTIME, title="Downtime falls", source="seed 7"),
    "pareto": lambda ax: draw_pareto(
        metrics(
            *make_harm_summaries("a", 10, 100),
            *make_harm_summaries("b", 11, 90),
            *make_harm_summaries("c", 12, 0),
        ),
        {"a": 3, "b": 3, "c": 5},
        ax,
        dominated("a"),
    ),
    "pareto of many": lambda ax: draw_pareto(
        metrics(
            *(row for n in range(9) for row in make_harm_summaries(f"design-{n}", 10 + n / 9, 100))
        ),
        {f"design-{n}": 3 for n in range(9)},
        ax,
        dominated("design-8"),
    ),
    "paired": lambda ax: plot_paired(
        pd.concat([make_runs("a", [3.0, 0.5, 10.0, 0.0]), make_runs("b", [1.0, 0.5, 70.0, 4.0])]),
        ax,
        verdict(15.5, -9.0, 40.0, events=3),
        name_designs(metrics(*make_harm_summaries("a", 3, 0), *make_harm_summaries("b", 19, 0))),
        first="a",
        seed=7,
    ),
    "convergence": lambda ax: plot_convergence(
        steps(), ax, stopped_at=100, error_share=0.05, seed=7
    ),
    "names": lambda ax: plot_name_states(named(), ax, seed=7),
    "load": lambda ax: plot_loads(loads(), ax, seed=7),
}


def names(number: int) -> list[str]:
    """Return design names of realistic length."""
    ends = ("quorum-of-one", "manual-failover", "three-sites", "patient", "as-it-is", "x", "y", "z")
    return [f"redis-in-two-datacentres-{end}" for end in ends[:number]]


LARGE: dict[str, Callable[[Axes, int], Axes]] = {
    "ccdf": lambda ax, number: plot_years(
        pd.concat([make_runs(name, [float(m + 9 * index) for m in range(60)])
                   for index, name in enumerate(names(number))]),
        ax, seed=7, grow=True,
    ),
    "names": lambda ax, number: plot_name_states(
        [replace(named()[0], design=name) for name in names(number)],
        ax, seed=7, grow=True,
    ),
    "convergence": lambda ax, number: plot_convergence(
        pd.concat([steps().query("design == 'a'").assign(design=name) for name in names(number)]),
        ax, seed=7, grow=True,
    ),
    "pareto": lambda ax, number: draw_pareto(
        metrics(*(row for index, name in enumerate(names(number))
                  for row in make_harm_summaries(name, 10.0 * 2**index, 100.0 / 2**index))),
        dict.fromkeys(names(number), 3), ax, dominated(), grow=True,
    ),
}  # fmt: skip
"""Figures with a given number of designs, which may grow."""


def host_failure(host: str, down_s: float) -> FaultOutcome:
    """Return the outcome of a host failure."""
    consequences = Consequences(down_s, 0.0, 12.0, "by itself", "by itself", "by itself")
    return make_outcome(f"down {host}", consequences)


SIZES = ("slide", "document")


@pytest.mark.parametrize("size", slow_unless("slide".__eq__, SIZES))
@pytest.mark.parametrize("name", FIGURES)
def test_figure_is_labelled_and_nothing_overlaps(name: str, size: str) -> None:
    """If this fails, a slide has overlapping or clipped text, or does not name its sample."""
    plot = drawn(FIGURES[name], size)
    assert plot.title
    assert any("seed 7" in text for text in plot.words)
    assert plot.ax.get_ylabel()
    require_slide(plot.figure, size)
    assert size != "slide" or not any(patch.get_hatch() for patch in plot.ax.patches)


@pytest.mark.parametrize("size", SIZES)
def test_faults_of_hosts_with_long_names_fit(size: str) -> None:
    """If this fails, cloud host names of 40 characters push the title off the figure."""
    hosts = [f"ip-10-0-{n}-7.eu-central-1.compute.internal" for n in range(12)]
    worst_first = [FaultCase(host_failure(host, 300.0 - n)) for n, host in enumerate(hosts)]
    design = "postgresql-behind-haproxy-in-three-zones"
    plot = drawn(lambda ax: plot_faults(worst_first, ax, design=design, rows=12, grow=True), size)
    assert any(design in text for text in plot.words)
    require_slide(plot.figure, size)


@pytest.mark.slow
@pytest.mark.parametrize("number", [1, 8])
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("name", LARGE)
def test_one_or_eight_designs_with_long_names_fit(name: str, size: str, number: int) -> None:
    """If this fails, long names or many designs make a figure unreadable."""
    plot = drawn(lambda ax: LARGE[name](ax, number), size)
    require_readable(plot.figure, size)
    width, height = plot.figure.get_size_inches()
    assert size != "slide" or width / height == pytest.approx(16 / 9)


@pytest.mark.parametrize("name", ["ccdf of many decades", "pareto"])
def test_nothing_overlaps_in_a_panel_of_the_users_figure(name: str) -> None:
    """If this fails, `ax=` overprints labels that fit on a slide."""
    years = make_runs("deck", [0.05 * 1.13**n for n in range(100)])
    figure = Figure(figsize=(10, 4.8))
    ax = PlotTarget(ax=figure.subplots(1, 2)[0]).axes()
    FIGURES.get(name, lambda ax: plot_years(years, ax))(ax)
    require_readable(figure, "document")


@pytest.mark.parametrize("minutes", [(160, 150), (150, 160), (150, 152)])
def test_a_pareto_label_is_nearest_to_its_own_marker(minutes: tuple[int, int]) -> None:
    """If this fails, the names of two close designs would seem to be swapped."""
    designs = dict(zip(("lone", "near"), minutes, strict=True))
    table = metrics(*(row for item in designs.items() for row in make_harm_summaries(*item, 0)))
    plot = drawn(lambda ax: draw_pareto(table, dict.fromkeys(designs, 2), ax, dominated()))
    plot.figure.draw_without_rendering()
    centres = {
        text.get_text().partition("\n")[0]: text.get_window_extent().intervalx.mean()
        for text in plot.ax.texts
    }
    assert sorted(designs, key=centres.__getitem__) == sorted(designs, key=designs.__getitem__)


def test_tornado_bars_start_at_the_baseline_with_the_widest_on_top() -> None:
    """If this fails, the most important parameter is at the bottom, or on the wrong side."""
    plot = drawn(FIGURES["tornado"])
    assert [label.get_text() for label in plot.ax.get_yticklabels()] == [
        "down-after", "flaps", "crew",
    ]  # fmt: skip
    widths = plot.widths()
    assert (widths["down-after/low"], widths["down-after/high"]) == (15.0, -4.0)
    assert (widths["flaps/low"], widths["flaps/high"]) == (-6.0, 7.0)
    assert plot.title == "Downtime at the low and high value of each parameter"
    with pytest.raises(NotDrawable, match="at_low"):
        drawn(lambda ax: plot_tornado(sensitivity().drop(columns="at_low"), ax))


def test_heat_map_has_one_cell_for_each_point_and_unseen_is_not_zero() -> None:
    """If this fails, a cell is misplaced, or a lucky sample looks like a safe design."""
    plot = drawn(FIGURES["heat"])
    image = plot.ax.images[0].get_array()
    assert np.ma.filled(image, -1.0).tolist() == [[40.0, 10.0], [20.0, -1.0]]
    assert [t.get_text() for t in plot.ax.get_xticklabels()] == ["1s", "30s"]
    assert [t.get_text() for t in plot.ax.get_yticklabels()] == ["1", "2\n(current)"]
    assert (plot.ax.get_xlabel(), plot.ax.get_ylabel()) == (
        "down-after",
        "Downtime, minutes a year. Rows: quorum",
    )
    assert "none seen" in plot.words and "(at most 4 min)" in plot.words


def test_parameters_are_parsed_from_a_point_name() -> None:
    """If this fails, values that contain commas are split."""
    assert parse_point_name("down-after=5s, quorum=2") == {"down-after": "5s", "quorum": "2"}
    assert parse_point_name("hosts=[a, b], x.y=1") == {"hosts": "[a, b]", "x.y": "1"}
    assert parse_point_name("deck-redis") == {}


@pytest.mark.parametrize(
    ("others", "title"),
    [
        (
            (1.0, 2.0),
            "down-after matters most: downtime goes from 6 to 25 min a year",
        ),
        ((1.0, 9.0), "down-after moves downtime from 6 to 25 min a year"),
    ],
)
def test_a_parameter_matters_most_only_if_that_is_significant(
    others: tuple[float, float], title: str
) -> None:
    """If this fails, sampling noise decides what a team works on."""
    table = sensitivity().assign(high_less_base_low=float("nan"), high_less_base_high=float("nan"))
    low, high = others
    significant = table.assign(low_less_base=1.0, low_less_base_low=[low, 5.0, low],
                         low_less_base_high=[high, 20.0, high])  # fmt: skip
    assert drawn(lambda ax: plot_tornado(significant, ax)).title == title
    noisy = significant.assign(low_less_base_low=-1.0)
    assert drawn(lambda ax: plot_tornado(noisy, ax)).title.startswith("No parameter has")


def test_pareto_fits_its_axes_and_omits_equal_host_counts() -> None:
    """If this fails, close designs huddle on logarithmic axes, each with the same host count."""

    def plot_designs(*minutes: float) -> Axes:
        designs = dict(zip("abc", minutes, strict=False))
        rows = (row for item in designs.items() for row in make_harm_summaries(*item, 30))
        table = metrics(*rows)
        return drawn(lambda ax: draw_pareto(table, dict.fromkeys(designs, 5), ax, dominated())).ax

    close = plot_designs(22, 23)
    assert (close.get_xscale(), close.get_yscale()) == ("linear", "linear")
    assert {"a\n22 min; 30 s", "b\n23 min; 30 s"} <= {text.get_text() for text in close.texts}
    assert plot_designs(2, 23).get_xscale() == "log"
    assert plot_designs(0, 2, 23).get_xticklabels()[-1].get_text() == "none"


def test_pareto_draws_intervals_and_marks_what_was_never_seen() -> None:
    """If this fails, "none seen" is drawn at a number, or a dominated design is not marked."""
    table = metrics(*make_harm_summaries("good", 10, 100), *make_harm_summaries("calm", 40, 0))
    hosts = {"good": 3, "calm": 5}
    plot = drawn(lambda ax: draw_pareto(table, hosts, ax, dominated("calm")))
    assert "good, 3 hosts\n10 min; 1.7 min" in plot.words
    assert [
        trade.is_dominated
        for trade in build_design_points(name_designs(table), hosts, dominated("calm"))
    ] == [
        False,
        True,
    ]
    crosses = plot.lines()
    assert crosses["good/downtime"] == ([5.0, 20.0], [100.0, 100.0])
    assert crosses["good/split_brain"] == ([10.0, 10.0], [50.0, 200.0])
    assert not {"calm/split_brain", "clipped"} & {*crosses}
    ticks = {label.get_text(): label.get_position()[1] for label in plot.ax.get_yticklabels()}
    assert crosses["calm"][1] == [ticks["0"]] == [min(ticks.values())]
    assert "calm, 5 hosts\n40 min; none seen" in plot.words
    wide = metrics(*make_harm_summaries("good", 10, 100), *make_harm_summaries("calm", 40, 0)[:1],
                   ("calm", SPLIT_BRAIN.number, 5.0, 1.0, 1e6, 3))  # fmt: skip
    assert "clipped" in drawn(lambda ax: draw_pareto(wide, hosts, ax, dominated())).lines()
    with pytest.raises(NotDrawable, match="calm"):
        build_design_points(name_designs(table), {"good": 3}, dominated())


def test_differences_are_paired_by_year() -> None:
    """If this fails, years are paired wrongly, and shared faults do not cancel."""
    first = make_runs("a", [3.0, 0.5, 10.0, 0.0])
    other = make_runs("b", [4.0, 70.0, 0.5, 1.0]).iloc[::-1].assign(replication=[0, 1, 2, 3])
    unfinished = other.assign(status=["ok", "ok", "ok", "failed"])
    a, b = read_paired_values(pd.concat([first, unfinished]), "a", "b", DOWNTIME)
    assert (a - b).tolist() == pytest.approx([2.0, 0.0, -60.0])
    with pytest.raises(NotDrawable, match="no finished year"):
        read_paired_values(first, "a", "b", DOWNTIME)


def test_each_year_is_a_point_on_the_side_of_the_worse_design() -> None:
    """If this fails, a design is blamed for the other one's bad years."""
    plot = drawn(FIGURES["paired"])
    points = plot.lines()
    assert points["a"] == ([1.0], [3.0])
    assert points["b"] == ([70.0, 4.0], [10.0, 0.0])
    assert plot.ax.get_xlim() == plot.ax.get_ylim() and plot.ax.get_xlim()[0] == 0
    assert [text.get_text() for text in plot.ax.get_legend().get_texts()] == [  # type: ignore[union-attr]
        "a has more: 1 of 4 years",
        "b has more: 2 of 4 years",
        "equal: 1 of 4 years",
    ]
    assert plot.title == "Downtime of two designs, year by year"
    assert verdict(15.5, 11.0, 20.0).text() == (
        "a has less downtime than b, by 16 min a year (95 % CI 11 to 20 min)"
    )


def test_convergence_ends_at_the_estimate_of_all_years() -> None:
    """If this fails, the curve converges to a different number than the table shows."""
    rows = [
        {"design": "deck", "profile": "cloud", "replication": n, "status": "ok"}
        | {
            column.name: 0
            for column in RUNS
            if column.kind != "text" and column.name != "replication"
        }
        | {"horizon_s": YEAR_S, "class_down_s": 60.0 * (n % 3), "good_s": YEAR_S - 60.0 * (n % 3)}
        | {"total_downtime_s": 60.0 * (n % 3)}
        for n in range(40)
    ]
    incidents = [
        {"design": "deck", "profile": "cloud", "replication": n, "id": f"deck/cloud/{n}/0"}
        | {column.name: 0 for column in INCIDENTS if column.kind != "text"}
        | {"replication": n, "class_down_s": 60.0 * (n % 3), "total_downtime_s": 60.0 * (n % 3)}
        for n in range(40)
    ]
    table = convergence_table(
        table_from_rows("runs", rows), table_from_rows("incidents", incidents)
    )
    assert list(table["years"]) == choose_sample_sizes(40)
    assert choose_sample_sizes(40)[-1] == 40
    assert table["estimate"].iloc[-1] == pytest.approx(39 / 40)
    last = table.iloc[-1]
    assert last["low"] < last["estimate"] < last["high"]


def test_a_band_begins_where_it_fits() -> None:
    """If this fails, the intervals of the first years fill the plot."""
    table = steps()
    table.loc[table["years"] == 2, "high"] = 1e6
    _, ax = new_figure()
    plot_convergence(table, ax)
    assert ax.collections[0].get_paths()[0].get_extents().x0 == 10


def test_convergence_marks_the_stop() -> None:
    """If this fails, the figure does not show whether a stopping rule ended the study."""
    plot = drawn(FIGURES["convergence"])
    lines = plot.lines()
    assert lines["a"] == ([2.0, 10.0, 100.0], [100.0] * 3)
    assert lines["stop"][0] == [100, 100]
    assert "stopped at 100 years\nwithin 5 %" in plot.words
    assert plot.title == "After 100 years, the true mean downtime of a may be up to 2 % higher"
    fixed = drawn(lambda ax: plot_convergence(steps(), ax))
    assert any("number of years was fixed" in text for text in fixed.words)


def test_name_states_are_shown_in_minutes_a_year() -> None:
    """If this fails, a wrong name is confused with an empty one, or a year with a run."""
    plot = drawn(FIGURES["names"])
    assert plot.widths()["a wrong master/1"] == 300.0
    assert {"30 s", "15 s to 1 min", "none seen", "at most 6 s"} <= set(plot.words)
    assert plot.title == "With b, DNS has a wrong master for 5 min a year"
    silent = metrics(*(("a", name, 0.0, 0.0, 6.0, 0) for name in named()[0].numbers))
    with pytest.raises(NotDrawable, match="no design publishes"):
        drawn(lambda ax: plot_name_states(silent, ax))


def test_load_shares_are_weighted_by_requests() -> None:
    """If this fails, a quiet run counts as much as a busy one, or the spread is hidden."""
    plot = drawn(FIGURES["load"])
    widths = plot.widths()
    assert widths == pytest.approx({"web1@h1": 80.0, "web2@h2": 11.0, "web3@h3": 9.0})
    assert plot.lines()["web1@h1/runs"][0] == pytest.approx([70.0, 90.0])
    assert plot.lines()["fair"][0] == pytest.approx([100 / 3, 100 / 3])
    assert plot.title == ("web1@h1 gets 80 % of the requests, instead of 33 %")


def test_metrics_table_preserves_missing_bounds() -> None:
    """If this fails, an estimate without a bound acquires one in the data frame."""
    numbers = {
        "availability_nines": Interval(3.5, 3.1, float("inf"), "m", 10, 40),
        "downtime_min_per_year": Interval(0.0, 0.0, None, "m", 10, 0, True, 0.26),
    }
    table = metrics_table([DesignSummary("d", "p", 10, 0, 10.0, "year", 0, numbers)])
    assert list(table.columns) == list(METRICS)
    assert list(table["metric"]) == list(numbers)
    assert table["high"].isna().tolist() == [False, True]
    assert table["p_any_high"].isna().tolist() == [True, False]
    assert table["rough"].tolist() == [False, True]


def test_a_long_title_has_lines_of_about_equal_length() -> None:
    """If this fails, a title leaves the slide, or has an orphaned last word."""
    lines = wrap_title("word " * 24, 84).splitlines()
    assert [len(line) for line in lines] == [64, 54] or max(map(len, lines)) <= 84
    assert min(map(len, lines)) > 40
    shortened = wrap_title("word " * 200, 84).splitlines()
    assert len(shortened) == TITLE_LINES and shortened[-1].endswith("…")


@pytest.mark.parametrize("label", ["outage", "outage (log scale)"])
def test_a_replaced_label_still_names_the_log_scale(label: str) -> None:
    """If this fails, ``--xlabel`` makes a logarithmic axis look linear."""
    ax = PlotTarget(captions=Captions(x_label=label, headings=("years",))).axes()
    ax.set_xscale("log")
    set_heading(ax, "Title")
    assert (" ".join(ax.get_xlabel().split()), ax.get_ylabel()) == ("outage (log scale)", "years")


def draw_panels(target: PlotTarget, title: str) -> Figure:
    """Draw two empty panels with long texts around them."""
    ax = target.axes()
    with figure_style(em(ax)):
        for panel, heading in zip(split_into_panels(ax, 2), ("Downtime", "Risk"), strict=True):
            panel.set(xlabel="quorum", ylabel=heading)
        set_heading(ax, title)
        set_footnote(ax, "A note that is wider than one panel is, even on a slide. " * 2)
    return ax.get_figure(root=True)  # type: ignore[return-value]


@pytest.mark.parametrize("size", SIZES)
def test_panels_have_headings_and_a_title_of_twelve_words_has_one_line(size: str) -> None:
    """If this fails, a title wraps, or a long note pushes the second panel aside."""
    title = "Quorum 3 cuts the split-brain risk, but it stops the automatic failover"
    captions = Captions(
        subtitle="A condition that is wider than one panel is, even on a slide",
        headings=("", "Our own heading"),
    )
    figure = draw_panels(PlotTarget(parse_size(size), captions=captions), title)
    require_readable(figure, size)
    left, right = figure.axes
    assert left.get_title("left") == title
    assert read_headings(figure) == ["Downtime", "Our own heading"]
    assert left.bbox.width == pytest.approx(right.bbox.width, abs=1)
    assert left.bbox.width > 0.38 * figure.bbox.width


@pytest.mark.parametrize("is_in_grid", [True, False])
def test_drawing_again_on_the_same_axes_replaces_all_panels(is_in_grid: bool) -> None:
    """If this fails, rerunning a notebook's cell leaves old panels in the user's figure."""
    figure = Figure(figsize=(10, 5), layout=None if is_in_grid else "none")
    ax = figure.add_subplot() if is_in_grid else figure.add_axes((0.1, 0.2, 0.8, 0.55))
    figure.add_subplot(1, 1, 1).set_visible(False)
    for title in ("First", "Second"):
        draw_panels(PlotTarget(ax=ax), title)
    left, right = (panel for panel in figure.axes if panel.get_visible())
    assert left.bbox.x1 < right.bbox.x0
    assert left.bbox.width > 0.3 * figure.bbox.width


def test_the_curve_is_the_share_of_years_with_more_downtime() -> None:
    """If this fails, the figure shows fewer bad years than were simulated."""
    _, ax = new_figure()
    minutes = [0.0] * 60 + [float(m) for m in range(1, 41)]
    assert plot_years(make_runs("deck", minutes), ax) is ax
    curve = ax.get_lines()[0]
    x, y = np.asarray(curve.get_xdata()), np.asarray(curve.get_ydata())
    assert y[0] == pytest.approx(0.40)
    for level in (1.0, 10.0, 35.0, 39.0):
        assert y[np.flatnonzero(x == level)[0]] == pytest.approx((40 - level) / 100)
    assert y[-1] == 0


def test_percentiles_are_marked_only_with_enough_years() -> None:
    """If this fails, a p99 is drawn from ten years."""
    _, ax = new_figure()
    plot_years(make_runs("deck", [0.0] * 600 + [5.0] * 400), ax)
    markers = {
        line.get_marker(): line.get_xydata()[0]
        for line in ax.get_lines()
        if line.get_marker() in "os^"
    }
    assert markers.pop("o") == pytest.approx((0.0, 0.5))
    assert set(markers) == {"s", "^"}
    assert markers["s"] == pytest.approx((5.0, 0.05))
    _, few = new_figure()
    plot_years(make_runs("deck", [1.0] * 10), few)
    assert [line.get_marker() for line in few.get_lines() if line.get_marker() in "os^"] == ["o"]


def test_each_line_has_its_name_and_its_bad_year() -> None:
    """If this fails, a reader cannot tell the lines apart, or misses one without any downtime."""
    figure, ax = new_figure()
    runs = pd.concat(
        [make_runs("weak", [float(m) for m in range(100)]), make_runs("calm", [0.0] * 100)]
    )
    plot_years(runs, ax)
    assert {"weak p95: 94 min", "calm p95: 0 min"} <= set(read_texts(figure))
    assert [line.get_ydata()[0] for line in ax.get_legend_handles_labels()[0]] == [0.99, 0.0]
    title = " ".join(ax.get_title("left").split())
    assert title == "1 year in 20 has over 94 min down with weak, 0 min with calm"


def test_failed_runs_are_not_years_without_downtime() -> None:
    """If this fails, a crash of the simulator would make the design look better."""
    figure, ax = new_figure()
    failed = make_runs("deck", [0.0] * 50).assign(status="failed", replication=range(50, 100))
    plot_years(pd.concat([make_runs("deck", [3.0] * 50), failed]), ax)
    assert {"median: 3 min", "p95: 3 min"} <= set(read_texts(figure))
    assert ax.get_lines()[0].get_ydata()[0] == 1


def test_shares_are_written_in_per_cent() -> None:
    """If this fails, an axis of less than a decade would show 6 x 10^-1."""
    figure, ax = new_figure()
    plot_years(make_runs("deck", [1.0, 2.0, 3.0, 4.0]), ax)
    figure.draw_without_rendering()
    ticks = [*ax.yaxis.get_majorticklabels(), *ax.yaxis.get_minorticklabels()]
    written = [tick.get_text() for tick in ticks if tick.get_text()]
    assert "40 %" in written
    assert all(text.endswith(" %") for text in written)


@pytest.mark.parametrize("size", SIZES)
def test_a_footnote_omits_its_last_explanations_and_never_its_source(size: str) -> None:
    """If this fails, a footnote has three lines, or loses its caution."""
    ax = PlotTarget(parse_size(size)).axes()
    legend = [f"Mark {number} has a meaning of its own." for number in range(9)]
    with figure_style(em(ax)):
        set_heading(ax, "Title")
        set_footnote(ax, *legend, source="The caution.")
    require_slide(ax.figure, size)
    footnote = read_footnote(ax.figure)
    assert footnote.startswith(" ".join(legend[:3])) and footnote.endswith("own. The caution.")


@pytest.mark.parametrize(
    ("title", "expected"),
    [
        (
            f"Choose “{'a-long-name-' * 9}7”: downtime falls",
            r"Choose “a-long.*….*name-7”: downtime falls",
        ),
        (f"Keep the quorum at 2: {'with 3, less of a risk; ' * 6}", "Keep the quorum at 2"),
    ],
)
def test_a_generated_title_has_one_line(title: str, expected: str) -> None:
    """If this fails, a long name or reason wraps a title, or costs it the decision."""
    ax = PlotTarget().axes()
    with figure_style(em(ax)):
        set_heading(ax, title)
    assert re.fullmatch(expected, ax.get_title("left"))
