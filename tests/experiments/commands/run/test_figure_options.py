"""The options of ``figure()``: lists of metrics, titles, and those that a kind refuses."""

import inspect
from pathlib import Path
from typing import Any

import pytest
from matplotlib.figure import Figure

import sengu
from sengu.experiments.cli import main
from tests.support.figure_texts import read_headings, read_texts, read_title, require_readable


@pytest.fixture(scope="module")
def directory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A few whole years of a sweep with split brains and lost writes."""
    place = tmp_path_factory.mktemp("figures") / "study"
    vary = {"sentinel.foo.down-after-milliseconds": ["5s", "30s"]}
    sengu.sweep("deck-redis", "cloud-2015", vary, years=3, workers=1, out=place)
    return place


@pytest.fixture(scope="module")
def study(directory: Path) -> Any:
    """The results of that sweep."""
    return sengu.open_study(directory)


@pytest.mark.parametrize("kind", ["nines", "curve"])
def test_metric_takes_a_list(study: Any, kind: str) -> None:
    """If this fails, a list of metrics ends in an AttributeError, or is ignored."""
    figure = study.figure(kind, metric=["writes_lost", "split-brain:foo"]).figure
    first, second = read_headings(figure)
    assert first == "Lost writes a year"
    unit = ", minutes" if kind == "curve" else ""  # Each bar has its unit.
    assert second == f"Split brain in foo{unit} a year"


def test_a_kind_with_one_metric_takes_a_list_of_one(study: Any) -> None:
    """If this fails, the same argument works for one kind only."""
    assert "lost writes" in read_headings(study.figure("paired", metric=["writes-lost"]).figure)[0]
    assert read_headings(study.compare().figure("differences", metric=["writes-lost"]).figure)[
        0
    ].startswith("Lost")
    with pytest.raises(ValueError, match="expected one of"):
        study.figure("paired", metric=["downtime", "writes-lost"])


def test_nines_marks_the_current_point_and_takes_headings(study: Any) -> None:
    """If this fails, a slide does not show which row is today's design."""
    figure = study.figure("nines", ylabel=["Ours", "", "Theirs"]).figure
    assert read_headings(figure) == ["Ours", "Split-brain risk", "Theirs", "Outage per failover"]
    assert sum(text.endswith("(current)") for text in read_texts(figure)) == 1
    require_readable(figure)
    with pytest.raises(ValueError, match="no x-axis"):
        study.figure("nines", xlabel="x")


@pytest.mark.parametrize(
    ("metric", "column"),
    [("split-brain", "split_brain_s_per_year"), ("writes-lost", "writes_lost_per_year")],
)
def test_each_harm_is_split_by_cause(study: Any, metric: str, column: str) -> None:
    """If this fails, a waterfall of split brain shows downtime, or causes miss part of a harm."""
    totals = study.frame.set_index("design")[column]
    by_cause = study.breakdown("cause")
    assert totals.min() > 0
    assert by_cause.groupby("design")[column].sum().to_dict() == pytest.approx(totals.to_dict())

    ax = study.figure("waterfall", by="cause", metric=metric).figure.axes[0]
    assert sum(bar.get_width() for bar in ax.patches) == pytest.approx(totals.sum())


@pytest.mark.parametrize("metric", ["downtime_min_per_year", "writes_lost_per_year"])
def test_a_waterfall_by_fault_has_the_figures_of_the_breakdown(study: Any, metric: str) -> None:
    """If this fails, a slide cannot say which host or link causes the harm."""
    faults = study.breakdown("fault")
    design, cause, target, amount = faults.loc[
        faults[metric].idxmax(), ["design", "cause", "target", metric]
    ]
    ax = study.figure("waterfall", by="fault", metric=metric, designs=design).figure.axes[0]
    largest, *_, total = ax.patches
    assert f" {target} ({cause}" in largest.get_gid()
    assert largest.get_width() == pytest.approx(amount)
    assert total.get_width() == pytest.approx(study.frame.set_index("design")[metric][design])


@pytest.mark.parametrize(
    ("kind", "options", "message"),
    [
        ("ccdf", {"metric": "split-brain"}, "metric: applies only to nines"),
        ("nines", {"metric": "availability"}, "metric: .*availability"),
        ("nines", {"metric": "split-brain:absent"}, "no data store"),
        ("nines", {"metric": "peak-load"}, "the study has no value"),
        ("pareto", {"by": "cause"}, "by: applies only"),
        ("pareto", {"metric": "downtime"}, "against one other metric"),
        ("pareto", {"metric": "split-brain,writes-lost"}, "against one other metric"),
        ("nines", {"rows": 3}, "rows: applies only"),
        ("ccdf", {"incident": "a/b/1/2"}, "an incident applies only"),
        ("names", {"rows": 3}, "only if an incident is given"),
        ("waterfall", {"metric": "pages"}, "metric: expected one of downtime"),
        ("waterfall", {"metric": "split-brain-risk", "by": "fault"}, "not by fault"),
        ("heat", {"metric": "downtime,split-brain"}, "draws one metric"),
        ("distributions", {}, "needs a sweep of a distribution"),
        ("tornado", {"designs": "a"}, "draws every parameter"),
        ("waterfall", {"metric": "split-brain", "by": "stage"}, "only downtime has stages"),
    ],
)
def test_an_unusable_option_is_refused(
    study: Any, kind: str, options: dict[str, Any], message: str
) -> None:
    """If this fails, a user believes that the figure shows what was asked for."""
    with pytest.raises(ValueError, match=message):
        study.figure(kind, **options)


def test_a_size_is_ignored_with_axes(study: Any) -> None:
    """If this fails, a user waits in vain for their own figure to change its size."""
    with pytest.warns(UserWarning, match="size is ignored"):
        study.figure("ccdf", ax=Figure().add_subplot(), size="document")


def test_the_command_refuses_stages_of_another_harm(
    directory: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a script saves a picture of downtime under the name of split brain."""
    words = ["plot", "waterfall", str(directory), "--metric", "split-brain"]
    out = ["--out", str(tmp_path / "harm.svg")]
    assert main([*words, "--by", "stage", *out]) == 2
    assert "only downtime has stages" in capsys.readouterr().err
    assert main([*words, *out]) == 0
    assert "Split brain, " in (tmp_path / "harm.svg").read_text(encoding="utf-8")


def test_every_figure_takes_a_title() -> None:
    """If this fails, ``title=`` raises TypeError for some result."""
    classes = [getattr(sengu, name) for name in sengu.__all__]
    drawing = [each for each in classes if inspect.isfunction(getattr(each, "figure", None))]
    assert len(drawing) >= 9
    for each in drawing:
        assert "title" in inspect.signature(each.figure).parameters, each
    trials = sengu.inject("sentinel-3-hosts", "down a at 60s for 1min")
    assert read_title(trials.figure(title="Ours").figure) == "Ours"


@pytest.mark.parametrize("name", ["deck-redis", "patroni-3-sites"])
def test_a_design_is_drawn_for_a_slide(name: str, tmp_path: Path) -> None:
    """If this fails, the saved drawing lacks a host, or its labels collide."""
    design = sengu.design(name)
    picture = design.figure(title="Ours")
    assert {"Ours", "replication", "replica", *design.spec.hosts} <= set(read_texts(picture.figure))
    require_readable(picture.figure, "document")
    assert picture.save(tmp_path / "design.png").stat().st_size


@pytest.mark.parametrize("kind", ["ccdf", "nines"])
def test_a_later_y_label_stands_beside_its_axis(study: Any, kind: str) -> None:
    """If this fails, `ax.set_ylabel` writes across the plot."""
    figure = Figure(figsize=(8, 4.5))
    ax = figure.subplots()
    study.figure(kind, ax=ax)

    label = ax.set_ylabel("Share of our years that are worse")
    figure.draw_without_rendering()

    box = label.get_window_extent()
    ticks_px = min(tick.get_window_extent().x0 for tick in ax.get_yticklabels())
    assert 0 <= box.x0 < box.x1 <= ticks_px
    assert label.get_rotation() == 90


def test_pareto_draws_the_risk(study: Any) -> None:
    """If this fails, no figure has the two headline metrics against each other."""
    expected = study.frame[["downtime_min_per_year", "split_brain_risk"]].to_numpy().tolist()
    for results in (study, study.compare()):
        figure = results.figure("pareto", metric="split-brain-risk").figure
        markers, _ = figure.axes[0].get_legend_handles_labels()
        assert [marker.get_xydata()[0].tolist() for marker in markers] == expected
        assert read_headings(figure)[0].startswith("Split-brain risk, %")


def test_the_command_compare_draws_downtime_and_risk(study: Any) -> None:
    """If this fails, ``compare --figure`` omits a harm that the default figure has."""
    texts = read_texts(study.compare()._draw().figure)
    assert "Downtime a year" in texts
    assert all(name in " ".join(texts).lower() for name in ("split-brain risk", "lost writes"))
    assert texts == read_texts(study.compare().figure().figure)
