"""The parts, labels and title of the figure ``waterfall``."""

from collections.abc import Mapping
from types import SimpleNamespace
from typing import Any, get_args

import pytest
from matplotlib.colors import to_hex
from matplotlib.figure import Figure

import sengu
from sengu.experiments.estimate.analysis.breakdown import Breakdown, Part, split_metric
from sengu.experiments.figures import palette
from sengu.experiments.figures.cause_names import name_causes
from sengu.experiments.figures.picture import NotDrawable, PlotTarget
from sengu.experiments.figures.point_names import name_designs
from sengu.experiments.figures.size import parse_size
from sengu.experiments.figures.waterfall import plot_waterfall
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from tests.support.figure_texts import (
    read_headings,
    read_texts,
    read_title,
    require_readable,
    require_slide,
)

STAGES = {
    "auto": {"elect": 3.0, "detect": 6.0, "repair": 1.0},
    "hand": {"detect": 2.0, "repair": 38.0},
}


def make_breakdown(means: Mapping[str, float], *, is_rough: bool) -> Breakdown:
    """Return parts of which one leads significantly if it is twice as large as the others."""
    parts = {}
    for key, mean in means.items():
        is_largest = all(mean >= 2 * other for name, other in means.items() if name != key)
        parts[key] = Part(mean, is_rough=is_rough, is_largest=is_largest)
    total = sum(means.values())
    return Breakdown(Interval(total, 0.8 * total, 1.2 * total, "", 99, 99, thin=is_rough), parts)


def draw(
    designs: Mapping[str, Mapping[str, float]],
    *,
    is_rough: bool = False,
    size: str = "slide",
    target: PlotTarget | None = None,
    **options: Any,
) -> Figure:
    """Draw the parts of each design."""
    summaries = [DesignSummary(name, "p", 99, 0, 99.0, "year", 0) for name in designs]
    breakdowns = [make_breakdown(means, is_rough=is_rough) for means in designs.values()]
    target = target or PlotTarget(parse_size(size))
    ax = target.axes()
    points = list(zip(name_designs(summaries), breakdowns, strict=True))
    plot_waterfall(points, ax, grow=target.is_resizable, **options)
    return ax.get_figure(root=True)  # type: ignore[return-value]


def read_bars(figure: Figure) -> dict[str, Any]:
    """Return each bar by its part and its design."""
    return {str(bar.get_gid()): bar for bar in figure.axes[0].patches}


def test_stages_are_stacked_in_order_and_labelled_directly() -> None:
    """If this fails, a stage's minutes are drawn under the name of another."""
    figure = draw(STAGES)
    spans = {name: (bar.get_x(), bar.get_width()) for name, bar in read_bars(figure).items()}
    assert spans == {
        "detecting the failure/auto": (0.0, 6.0),
        "electing a failover leader/auto": (6.0, 3.0),
        "waiting for repair/auto": (9.0, 1.0),
        "detecting the failure/hand": (0.0, 2.0),
        "waiting for repair/hand": (2.0, 38.0),
    }
    assert {"waiting for repair 38 min", "10 min", "8 to 12 min"} <= set(read_texts(figure))


def test_small_causes_are_grey_and_the_total_is_preserved() -> None:
    """If this fails, the figure has twenty unreadable rows, or loses minutes."""
    bars = read_bars(draw({"deck": {f"cause-{n}": 20.0 - n for n in range(20)}}, by="cause"))
    assert len(bars) == 7
    assert bars["other causes/0"].get_width() == sum(range(1, 16))
    assert to_hex(bars["other causes/0"].get_facecolor()).upper() == palette.BASELINE
    assert bars["total/0"].get_width() == sum(range(1, 21))


@pytest.mark.parametrize(
    ("metric", "means", "labels"),
    [
        (DOWNTIME, (11.1, 86 / 60, 32 / 60), {"11 min", "1.4 min", "32 s"}),
        (DOWNTIME, (29.4, 34.4), {"29 min", "34 min", "64 min"}),
        (SPLIT_BRAIN_RISK, (0.098, 0.0178, 0.0081), {"9.8 %", "1.8 %", "0.81 %"}),
        (WRITES_LOST, (26_000, 1340, 920), {"26,000", "1,300", "920"}),
    ],
)
def test_each_part_has_two_digits_of_its_own(metric, means, labels) -> None:
    """If this fails, 1.8 % and 0.81 % are both "1 %", or 29 and 34 min make "1 h 5 min"."""
    parts = {f"cause-{number}": mean for number, mean in enumerate(means)}
    assert labels <= set(read_texts(draw({"deck": parts}, by="cause", metric=metric)))


def test_a_cause_is_named_in_words_and_a_guessed_rate_is_marked() -> None:
    """If this fails, an audience has to know the keys of the profile, and trusts a guess."""
    names = name_causes([sengu.profile("two-regions").spec])
    parts = {"zone-cut": 9.8, "cut-off": 1.8, "zone-network": 0.81}
    figure = draw({"deck": parts}, by="cause", names=names)
    assert read_title(figure) == "79 % of the downtime is due to cuts of a link between sites"
    assert {
        "cuts of a link between sites (zone-cut)",
        "isolation of a host (cut-off, guessed rate)",
        "isolation of part of a site (zone-network)",
    } <= set(read_texts(figure))


@pytest.mark.parametrize("kind", get_args(FaultSpec.model_fields["fault"].annotation))
def test_every_kind_of_fault_has_words(kind: str) -> None:
    """If this fails, a waterfall of a profile with that kind of fault cannot be drawn."""
    fault = FaultSpec.model_construct(fault=kind, on=("a", "b"))
    (name,) = name_causes([ProfileSpec.model_construct(faults={"own": fault})]).values()
    assert name.words.endswith(" a or b")


def test_harm_outside_any_incident_is_a_part_too() -> None:
    """If this fails, the bar of a study from an early version is shorter than its total."""
    total, flap = (Interval(mean, None, None, "", 99, 99) for mean in (77.0, 75.0))
    numbers = {WRITES_LOST.number: total}
    causes = {WRITES_LOST.number: {"flap": flap}}
    summary = DesignSummary("a", "p", 99, 0, 99.0, "year", 0, numbers, harm_by_cause=causes)
    estimates: Any = SimpleNamespace(summaries=[summary])
    (breakdown,) = split_metric(estimates, WRITES_LOST, "cause").values()
    assert {key: part.mean for key, part in breakdown.parts.items()} == {
        "flap": 75,
        "unattributed": 2,
    }


def test_a_part_seen_in_few_years_is_marked_rough() -> None:
    """If this fails, one day-long outage in three years is quoted as eight hours a year."""
    figure = draw({"hand": STAGES["hand"]}, is_rough=True)
    assert {"about 38 min", "about 40 min", "32 to 48 min"} <= set(read_texts(figure))
    assert read_title(figure).startswith("In this sample, 95 % of the downtime")


@pytest.mark.parametrize(
    ("metric", "heading", "colour"),
    [
        (SPLIT_BRAIN, "Split brain, minutes a year", palette.SPLIT_BRAIN),
        (WRITES_LOST, "Lost writes a year", palette.LOST_WRITES),
    ],
)
def test_each_harm_has_its_heading_and_colour(metric: Metric, heading: str, colour: str) -> None:
    """If this fails, split brain looks like downtime."""
    figure = draw({"a": {"flap": 600.0}, "b": {}}, metric=metric, by="cause")
    assert read_headings(figure) == [heading]
    assert to_hex(read_bars(figure)["flap/a"].get_facecolor()).upper() == colour
    assert "none seen" in read_texts(figure)
    with pytest.raises(NotDrawable, match=f"no {metric.name} by cause"):
        draw({"b": {}}, metric=metric, by="cause")


@pytest.mark.parametrize(
    ("designs", "title"),
    [
        ({"a": {"crash": 30, "flap": 10}}, "75 % of the downtime is due to crash"),
        (
            {"a": {"crash": 30, "flap": 29, "pause": 21}},
            "74 % of the downtime is due to crash and flap",
        ),
        ({"a": {"crash": 30}}, "All of the downtime is due to crash"),
        (
            {"a": {"crash": 75, "flap": 86}, "b": {"crash": 134, "flap": 14}},
            "“b” has far less downtime from flap than “a”",
        ),
        (
            {"a": {"crash": 75, "flap": 9}, "b": {"crash": 80, "flap": 14}},
            "In each case, most of the downtime is due to crash",
        ),
        ({"a" * 60: {"crash": 75}, "b" * 60: {"flap": 80}}, "Downtime by cause"),
    ],
)
def test_the_title_is_one_short_claim(designs: dict[str, dict[str, float]], title: str) -> None:
    """If this fails, a title blames a cause that does not clearly lead, or needs two lines."""
    assert read_title(draw(designs, metric=DOWNTIME, by="cause")) == title


@pytest.mark.parametrize("size", ["slide", "document"])
@pytest.mark.parametrize("count", [1, 2, 8])
def test_long_names_fit(count: int, size: str) -> None:
    """If this fails, many designs or long names make the figure unreadable."""
    stages = ("detect", "promote", "repair", "stuck", "path", "split-brain")
    designs = {
        f"redis-in-two-datacentres-with-a-patient-sentinel-{n}": {
            stage: (1 + n) * 2.0**index for index, stage in enumerate(stages)
        }
        for n in range(count)
    }
    require_slide(draw(designs, size=size), size)


def test_a_narrow_part_has_its_value_below_the_bar() -> None:
    """If this fails, a part has a colour but no number."""
    designs = {"a": {"crash": 900.0, "flap": 70.0}, "b": {"crash": 3.0, "flap": 2.0, "kill": 1.5}}
    values = ["900 min", "70 min", "3 min", "2 min", "1.5 min"]
    require_slide(draw(designs, by="cause"), values=values)


def test_nothing_overlaps_in_a_panel_of_the_users_figure() -> None:
    """If this fails, `ax=` overprints labels that fit on a slide."""
    left, right = Figure(figsize=(10, 4.8)).subplots(1, 2)
    draw({"auto": STAGES["auto"]}, target=PlotTarget(ax=left))
    require_readable(draw(STAGES, target=PlotTarget(ax=right)), "document")
