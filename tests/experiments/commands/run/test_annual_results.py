"""Annual results have one shape: a frame, and estimates that are the printed figures."""

import pickle
import re
from collections.abc import Callable, Iterator
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from matplotlib.figure import Figure

import sengu
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.wording import STAGES
from tests.support.few_trials import one_trial_each
from tests.support.paths import ROOT

DESIGN = {
    "hosts": ["a", "b", "c", "web"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "c"]},
    "applications": {"web": ["web"]},
}
PROFILE = {
    "faults": {"split": {"fault": "isolate", "on": ["a", "b"], "mtbf": "2y", "mttr": "5min"}}
}
TIMEOUT = "sentinel.shop.down-after-milliseconds"
FAST, SLOW = "down-after-milliseconds=5s", "down-after-milliseconds=60s"


@pytest.fixture(scope="module", autouse=True)
def _few_trials() -> Iterator[None]:
    with one_trial_each():
        yield


@pytest.fixture(scope="module")
def sweep() -> Any:
    """The results of two designs."""
    timeouts = [timedelta(seconds=5), timedelta(minutes=1)]
    return sengu.sweep(DESIGN, PROFILE, {TIMEOUT: timeouts}, workers=1)


def test_the_frame_has_the_printed_figures(sweep: Any) -> None:
    """If this fails, a slide made from the frame would contradict the terminal."""
    frame = sweep.frame.set_index("design")
    for name, downtime in sweep.downtime.items():
        row = frame.loc[name]
        assert f" {short_number(60 * row['downtime_min_per_year'])} s " in str(sweep)
        assert row["downtime_min_per_year_low"] == downtime.low < float(downtime)
        assert 1 - row["availability"] == pytest.approx(float(downtime) / 525_960, rel=0.01)
        assert row["split_brain_risk"] == float(sweep.split_brain_risk[name]) > 0
    assert sweep.writes_lost.high.to_dict() == frame["writes_lost_per_year_high"].to_dict()
    assert (sweep.downtime.unit, sweep.writes_lost.unit) == ("min/year", "writes/year")
    assert not sweep._stored.has_years, "the main path needs no whole years"


def test_a_swept_duration_states_its_unit(sweep: Any) -> None:
    """If this fails, a column that is named after milliseconds would hold seconds."""
    assert sweep.frame["down-after-milliseconds"].tolist() == ["5s", "60s"]
    assert sweep.frame["down-after-milliseconds_s"].tolist() == [5.0, 60.0]


def test_a_sweep_has_a_column_for_the_detection_time() -> None:
    """If this fails, a figure would show a metric that the data frame lacks."""
    crashes = {"faults": {"crash": PROFILE["faults"]["split"] | {"fault": "down"}}}
    sweep = sengu.sweep(DESIGN, crashes, {TIMEOUT: ["5s", "60s"]}, workers=1)
    fast, slow = sweep.frame["detection_time_s"]
    assert fast < 30 < slow


def test_every_result_gives_the_same_estimates(sweep: Any) -> None:
    """If this fails, `run`, `compare`, `sweep` and `assess` would disagree about one design."""
    comparison = sweep.compare()
    assert comparison.frame.equals(sweep.frame)
    assert (comparison.best, comparison.conclusion) == (sweep.best, sweep.conclusion)
    assert comparison.scorecard.json() == sweep.scorecard.json()
    assert comparison.scorecard.headline in " ".join(str(comparison).split())
    design = sengu.design(DESIGN).set(TIMEOUT, "5s")
    alone: Any = sengu.run(design, PROFILE, workers=1)
    assessed: Any = sengu.assess(design, PROFILE, no_fixes=True, workers=1).estimate
    for name in ("downtime", "availability", "split_brain_risk", "writes_lost"):
        assert float(getattr(assessed, name)) == pytest.approx(float(getattr(alone, name)))
    by_fault = alone.breakdown("fault")
    assert by_fault["downtime_min_per_year"].sum() == pytest.approx(float(alone.downtime))


def test_whole_years_have_the_same_shape_and_keep_their_methods() -> None:
    """If this fails, `years=` would change the columns, or a released call would raise."""
    results: Any = sengu.run(DESIGN, [PROFILE, "no-faults"], years=10, workers=1)
    assert [*results.downtime] == [("design", "profile"), ("design", "no-faults")]
    runs = results.tables.runs.query("profile == 'profile'")
    minutes = results.frame["downtime_min_per_year"][0]
    assert runs["total_downtime_s"].mean() / 60 == pytest.approx(minutes, rel=0.01)
    years = results.years.query("profile == 'profile' and method == 'simulated'")
    assert years["total_downtime_s"].tolist() == pytest.approx(runs["total_downtime_s"].tolist())
    annual = results.check_slo(0.9999999, per="year").frame.iloc[0]
    assert (annual["seen"], annual["periods"]) == ((runs["total_downtime_s"] > 3.156).sum(), 10)
    assert not {"promise", "promised", "parts", "ending", "details"} & {*dir(results)}


@pytest.mark.parametrize(
    ("call", "valid"),
    [
        (lambda sweep: sweep.downtime["typo"], SLOW),
        (lambda sweep: float(sweep.downtime), SLOW),
        (lambda sweep: sweep.figure("ccdf", designs="typo"), FAST),
        (lambda sweep: sweep.figure("curve", metric="typo"), "downtime"),
        (lambda sweep: sweep.summary().of("typo"), FAST),
        (lambda sweep: sweep.summary().of(FAST).numbers["typo"], "writes_lost_per_year"),
        (lambda sweep: sweep.summary().of(FAST).rate_range("typo"), "writes_lost_per_year"),
    ],
)
def test_a_wrong_name_lists_the_valid_ones(
    call: Callable[[Any], object], valid: str, sweep: Any
) -> None:
    """If this fails, a user would have to search the reference for the name, or get None."""
    with pytest.raises((KeyError, TypeError, ValueError), match=valid):
        call(sweep)


@pytest.mark.slow
def test_the_python_guide_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a reader would copy a call, or select a column, that does not exist."""
    guide = (ROOT / "docs/python.md").read_text(encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    names: dict[str, Any] = {"ax": Figure().add_subplot(), "profile": "two-regions"}
    for block in re.findall(r"```python[ \w]*\n(.*?)```", guide, re.DOTALL):
        exec(block, names)
    pictures = re.findall(r'\.save\("(\w+\.png)"\)', guide)
    assert pictures and all((tmp_path / name).exists() for name in pictures)
    for call, described in re.findall(r"^\| `(.*?)` \| .*? \| (.*) \|$", guide, re.MULTILINE):
        result = eval(call.replace("trials=100", "trials=2"), names)
        assert {*re.findall(r"`([a-z]\w*)`", described)} <= {*result.frame}, call
        assert all(hasattr(result, name) for name in re.findall(r"`\.(\w+)`", described))


def test_differences_have_only_their_own_bounds(sweep: Any) -> None:
    """If this fails, a bound would stand beside an estimate that it does not belong to."""
    downtime = sweep.downtime.estimate
    row = sweep.differences(to=downtime.idxmin()).set_index("metric").loc["downtime_min_per_year"]
    assert (row["reference"], row["design"]) == (downtime.idxmin(), downtime.idxmax())
    assert row["difference"] == pytest.approx(downtime.max() - downtime.min())
    assert row["difference_low"] < row["difference"] < row["difference_high"]
    ax = Figure().add_subplot()
    assert sweep.figure("differences", ax=ax, title="Ours").figure is ax.figure
    assert ax.get_title("left") == "Ours"
    (line,) = (line for line in ax.lines if str(line.get_gid()).endswith("/interval"))
    assert [*line.get_xdata()] == [row["difference_low"], row["difference_high"]]  # type: ignore[misc]


@pytest.mark.parametrize("is_drawn_first", [False, True])
def test_a_figure_leaves_other_axes_alone(sweep: Any, is_drawn_first: bool) -> None:
    """If this fails, the user's logarithmic axis would show TeX source as its tick labels."""
    figure = Figure(figsize=(14, 5), layout="constrained")
    own, ax = figure.subplots(1, 2)
    steps = [lambda: own.loglog([0.01, 1e4], [1, 3]), lambda: sweep.figure("ccdf", ax=ax)]
    for step in steps[:: -1 if is_drawn_first else 1]:
        step()
    figure.draw_without_rendering()
    labels = [*own.get_xticklabels(), *own.get_yticklabels(which="both")]
    assert len(labels) > 10 and all(label.get_parse_math() for label in labels)
    assert not ax.get_xticklabels()[0].get_parse_math()


def test_a_breakdown_has_the_printed_labels(sweep: Any) -> None:
    """If this fails, a user's chart would show keys that no manual explains."""
    labels = sweep.breakdown("stage").set_index("stage")["label"]
    assert labels.to_dict().items() <= STAGES.items() and len(labels) > 0


def test_drawn_years_give_the_printed_figures_and_an_annual_slo(sweep: Any) -> None:
    """If this fails, a user's histogram would contradict the percentiles or the SLO verdict."""
    years = sweep.years.query("design == @FAST")
    minutes, row = years["total_downtime_s"] / 60, sweep.frame.iloc[0]
    assert {*years["method"]} == {"drawn"}
    assert minutes.quantile(0.95) == pytest.approx(row["downtime_min_p95"], rel=0.01)
    assert years["split_brain_s"].mean() == pytest.approx(row["split_brain_s_per_year"], rel=0.05)
    # Only a pair of faults loses writes here, and it is too rare for the drawn years.
    assert years["writes_lost"].median() == 0 < row["writes_lost_per_year"] < 1
    annual, monthly = (sweep.check_slo(0.999999, per=per) for per in ("year", "month"))
    chance = annual.frame["chance"][0]
    assert chance == pytest.approx((minutes > 0.52596).mean(), abs=0.01)
    assert 0 < chance < monthly.frame["chance"][0], "a year's budget covers one failover"
    assert "month" not in str(annual) and "of years" in annual[0].text


@pytest.mark.parametrize("by", ["cause", "stage"])
def test_a_breakdown_adds_up_to_the_downtime(by: str, sweep: Any) -> None:
    """If this fails, the parts of the downtime would contradict the headline."""
    minutes = sweep.breakdown(by).groupby("design")["downtime_min_per_year"].sum()
    assert minutes.to_dict() == pytest.approx(sweep.downtime.estimate.to_dict(), rel=0.01)


@pytest.mark.parametrize("column", ["split_brain_s_per_year", "writes_lost_per_year"])
def test_causes_add_up_to_the_other_harms(column: str, sweep: Any) -> None:
    """If this fails, a cause without any downtime is missing from the breakdown."""
    totals = sweep.breakdown("cause").groupby("design")[column].sum()
    assert totals.to_dict() == pytest.approx(sweep.frame.set_index("design")[column].to_dict())


def test_short_yaml_has_the_changes_and_the_users_comments() -> None:
    """If this fails, an edited design could be saved only without its edits, or in full."""
    text = "hosts: [a, b, c]  # one rack\nredis: {shop: [a, b]}\nsentinel: {shop: [a, b, c]}\n"
    text += "applications: {web: [c]}\n"
    for source in (DESIGN, text):
        edited = sengu.design(source).set("redis.shop.replicas", ["b", "c"]).set(TIMEOUT, "5s")
        assert sengu.design(edited.short_yaml).spec == edited.spec
        assert 3 <= len(edited.short_yaml.splitlines()) <= 8
    assert edited.short_yaml.startswith("hosts: [a, b, c]  # one rack\n")


def test_unsaved_results_can_be_pickled(sweep: Any) -> None:
    """If this fails, results could not be cached, or returned from another process."""
    assert pickle.loads(pickle.dumps(sweep)).frame.equals(sweep.frame)


def test_likely_mistakes_get_a_suggestion(sweep: Any) -> None:
    """If this fails, a typo or a percentage would send the user to the reference."""
    with pytest.raises(TypeError, match="did you mean 'years'"):
        sengu.run(DESIGN, PROFILE, yeers=3)  # type: ignore[call-arg]
    with pytest.raises(ValueError, match=r"did you mean 0\.9999\?"):
        sweep.check_slo(99.99)


def test_a_curve_shows_a_note_as_text(sweep: Any) -> None:
    """If this fails, a caveat would be missing from the slide, or be read as mathematics."""
    note = r"Costs $5 to $\x a month."
    picture = sweep.figure(note=note)
    assert picture.png()
    assert any(note in " ".join(text.get_text().split()) for text in picture.figure.axes[0].texts)
    with pytest.raises(ValueError, match="note: applies only to curve"):
        sweep.figure("ccdf", note=note)


@pytest.mark.parametrize("kind", ["nines", "ccdf", "waterfall", "pareto", "compare", "inject"])
def test_every_figure_takes_a_subtitle_and_a_footnote(sweep: Any, kind: str) -> None:
    """If this fails, a slide keeps its seed and its overrides in the caption."""
    draw = partial(sweep.figure, kind)
    if kind == "compare":
        draw = sweep.compare().figure
    elif kind == "inject":
        draw = sengu.inject("sentinel-3-hosts", "down a at 60s for 1min").figure

    def read_captions(**captions: str) -> list[str]:
        texts = draw(**captions).figure.axes[0].texts
        return [text.get_text() for text in texts if text.get_gid() in ("sample", "notes")]

    assert read_captions(subtitle="Above", footnote="Below") == ["Above", "Below"]
    assert read_captions(subtitle="", footnote="") == []


def test_set_takes_a_mapping() -> None:
    """If this fails, changes that are valid only together need a loop in the right order."""
    design = sengu.design("sentinel-3-hosts")
    changed = design.set({"redis.foo.replicas": ["b", "d"], "hosts.d": {"site": "north"}})
    assert changed.spec.redis["foo"].replicas == ("b", "d")
    assert design.set({"sentinel.foo.quorum": 3}) == design.set("sentinel.foo.quorum", 3)
    with pytest.raises(TypeError, match="a path and a value"):
        design.set("sentinel.foo.quorum")


@pytest.mark.parametrize(
    ("kind", "options"),
    [("nines", {}), ("ccdf", {}), ("waterfall", {"by": "cause", "metric": "writes-lost"})],
)
def test_a_comparison_draws_the_figures_of_a_run(sweep: Any, kind: str, options: Any) -> None:
    """If this fails, a user who has compared designs would have to run them as well."""
    expected = sweep.figure(kind, **options).figure.axes[0].get_title("left")
    comparison = sweep.compare()
    for picture in (comparison.figure(kind, **options), comparison.figure(kind=kind, **options)):
        assert picture.figure.axes[0].get_title("left") == expected


def test_a_comparison_has_the_risk_and_the_tables_of_a_run(sweep: Any) -> None:
    """If this fails, a headline metric or its causes would be missing from a comparison."""
    comparison = sweep.compare()
    risks = sweep.split_brain_risk.estimate
    row = comparison.differences().set_index("metric").loc["split_brain_risk"]
    assert (row["reference"], row["design"]) == (FAST, SLOW)
    assert row["difference"] == pytest.approx(risks[SLOW] - risks[FAST])
    assert row["difference_low"] < row["difference"] < row["difference_high"]

    with pytest.raises(ValueError, match=r"kind: .*differences"):
        comparison.figure("split-brain")
    assert comparison.breakdown("stage").equals(sweep.breakdown("stage"))
    assert comparison.years.equals(sweep.years)
    assert comparison.check_slo(0.9999).frame.equals(sweep.check_slo(0.9999).frame)
    with pytest.raises(ValueError, match="did you mean 'nines'"):
        comparison.figure("nine")


def test_equal_risks_in_whole_years_have_an_interval() -> None:
    """If this fails, two years without a difference would prove that there is none."""
    designs = [sengu.design(DESIGN, name) for name in ("one", "two")]
    comparison = sengu.compare(designs, PROFILE, years=2, workers=1)
    row = comparison.differences().set_index("metric").loc["split_brain_risk"]
    assert row["difference_low"] < row["difference"] == 0 < row["difference_high"]
    assert not row["significant"]
    assert "cause" in comparison.breakdown()
