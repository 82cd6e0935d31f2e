"""A result holds one estimate: every output shows it, and none simulates another."""

import json
import shutil
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base import studies
from sengu.experiments.commands.base.profile_choice import choose_profile_name
from sengu.experiments.display.rendering import render_text
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, HARM

HEADLINE = ("downtime_min_per_year", "split_brain_risk", "writes_lost_per_year", "availability")
TIMEOUT = "sentinel.shop.down-after-milliseconds"
SHOP = {
    "hosts": ["a", "b", "c", "web"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "c"]},
    "applications": {"web": ["web"]},
}
CRASHES = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": "5min"}}}


@st.composite
def designs(draw):
    """A small Redis with Sentinel, whose placement and timeout vary."""
    replicas = draw(st.sampled_from([["b"], ["b", "c"]]))
    web = draw(st.sampled_from([["web"], ["a", "web"]]))
    shop = sengu.design(SHOP | {"redis": {"shop": ["a", *replicas]}, "applications": {"web": web}})
    return shop.set(TIMEOUT, draw(st.sampled_from(["5s", "20s", "60s"])))


@st.composite
def profiles(draw):
    """One kind of fault, which affects the first master."""
    fault = {
        "fault": draw(st.sampled_from(["down", "isolate"])),
        "on": ["a"],
        "mtbf": draw(st.sampled_from(["120d", "1y"])),
        "mttr": draw(st.sampled_from(["2min", "10min"])),
    }
    return {"faults": {"trouble": fault}}


def read_bounds(entry):
    return [entry[end] for end in ("estimate", "low", "high")]


@pytest.mark.parametrize("years", [None, 10])
@settings(max_examples=2)
@given(design=designs(), profile=profiles())
def test_every_output_shows_the_same_estimate(design, profile, years):
    """The screen, JSON, a data frame, a figure or a saved study would have figures of its own."""
    pair = {"today": design, "other": design.set(TIMEOUT, "10s")}
    with TemporaryDirectory() as directory:
        results = sengu.run(pair, profile, years=years, workers=1, out=directory)
        reopened = sengu.open_study(directory)
        document = json.loads(json.dumps(results.json(), allow_nan=False))
        assert reopened.json()["points"] == document["points"]
        assert reopened.frame.equals(results.frame)

        frame = results.frame.set_index("design")
        summary = results.summary().frame.set_index(["design", "metric"])
        text = " ".join(str(results).split())
        figure = results.figure("pareto").figure
        faults = results.breakdown("fault").groupby("design").sum(numeric_only=True)
        difference = results.differences().set_index("metric").loc[DOWNTIME.number, "difference"]

    markers, _ = figure.axes[0].get_legend_handles_labels()
    drawn = sorted(marker.get_xydata()[0][0] for marker in markers)
    downtime = frame[DOWNTIME.number]
    assert drawn == pytest.approx(sorted(downtime))
    assert difference == pytest.approx(downtime["other"] - downtime["today"])
    assert document["points"][1]["differences"][DOWNTIME.number]["estimate"] == difference

    for point in document["points"]:
        name = point["design"]
        metrics = point["metrics"]
        assert point["method"] == ("years" if years else "annual")
        for column in HEADLINE:
            bounds = pytest.approx(
                [frame.loc[name, column + end] for end in ("", "_low", "_high")], nan_ok=True
            )
            assert [
                float("nan") if each is None else each for each in read_bounds(metrics[column])
            ] == bounds
            assert read_bounds(summary.loc[name, column]) == bounds

        for metric in HARM:
            mean = metrics[metric.number]
            by_cause = (cause.get(metric.number) for cause in point["causes"].values())
            assert sum(part["estimate"] for part in by_cause if part) == pytest.approx(
                mean["estimate"], abs=1e-6
            )
            assert faults.loc[name, metric.number] == pytest.approx(mean["estimate"], abs=1e-6)
            if mean["estimate"] and "undersampled" not in mean:
                assert metric.format(mean["estimate"]) in text
        if risk := metrics["split_brain_risk"]["estimate"]:
            assert format_percent(risk) in text


@pytest.fixture
def whole_years(monkeypatch):
    """A spy on the function through which every whole year of a study is simulated."""
    spy = Mock(wraps=studies.finish_study)
    monkeypatch.setattr(studies, "finish_study", spy)
    return spy


@pytest.fixture(scope="module")
def saved(tmp_path_factory) -> Path:
    directory = tmp_path_factory.mktemp("saved") / "study"
    sengu.run(sengu.design(SHOP, "shop"), CRASHES, workers=1, out=directory)
    return directory


@pytest.mark.parametrize("option", [["--json"], ["--all"], ["--out", "results"]])
def test_no_option_of_the_output_simulates_whole_years(option, whole_years, tmp_path, monkeypatch):
    """`--json`, `--all` or `--out` would cost many times the plain command."""
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(json.dumps(SHOP))
    Path("crashes.yaml").write_text(json.dumps(CRASHES))
    assert main(["run", "shop.yaml", "--profile", "crashes.yaml", "--workers", "1", *option]) == 0
    assert whole_years.call_count == 0


def test_members_of_the_estimate_simulate_no_whole_years(saved, whole_years):
    """A summary or a probability would come from other years than the printed figures."""
    results = sengu.open_study(saved)
    chance = results.exceeds("1s", per="year")["chance"][0]
    assert chance == pytest.approx((results.years["total_downtime_s"] > 1).mean(), abs=0.01)
    assert results.exceeds("1s", per="day")["chance"][0] < chance / 100
    assert "Annual cost of each fault" in render_text(results.details())
    assert results.summary().frame.size
    assert whole_years.call_count == 0


def test_a_saved_study_keeps_its_first_whole_years_and_its_figures(saved, tmp_path, capsys):
    """Each command would simulate the years again, or reading a study would change it."""
    directory = shutil.copytree(saved, tmp_path / "study")
    before = sengu.open_study(directory)
    expected = str(before), before.json()

    assert main(["incidents", str(directory)]) == 0
    assert "simulating 100 whole years" in capsys.readouterr().err
    identity = sengu.incidents(directory).frame["id"][0]
    assert not sengu.replay(directory, identity).difference
    assert "simulating" not in capsys.readouterr().err

    after = sengu.open_study(directory)
    assert (str(after), after.json()) == expected


def test_another_source_adds_no_years_to_a_study(saved, tmp_path, monkeypatch):
    """A study would mix the results of two versions of the models."""
    directory = shutil.copytree(saved, tmp_path / "study")
    monkeypatch.setattr(studies, "has_same_source", lambda document: False)
    files = {path: path.read_bytes() for path in directory.rglob("*.*")}

    assert len(sengu.incidents(directory).frame)
    assert {path: path.read_bytes() for path in directory.rglob("*.*")} == files


def test_an_interrupted_study_of_the_model_resumes(saved, tmp_path, whole_years):
    """`sengu resume` would simulate whole years, or refuse a study that has no runs."""
    directory = shutil.copytree(saved, tmp_path / "study")
    (directory / "complete.json").unlink()
    (directory / "chunks").mkdir()
    shutil.rmtree(directory / "annual")

    assert sengu.resume(directory, workers=1).frame.equals(sengu.open_study(saved).frame)
    assert sengu.open_study(directory).json() == sengu.open_study(saved).json()
    assert whole_years.call_count == 0


def test_years_replace_the_model_in_its_directory(saved, tmp_path):
    """A study of the model could not be given whole years, or only more than a hundred."""
    directory = shutil.copytree(saved, tmp_path / "study")
    sengu.run(sengu.design(SHOP, "shop"), CRASHES, years=10, workers=1, out=directory, force=True)
    assert sengu.open_study(directory).json()["points"][0]["sample"]["runs"] == 10


def test_a_run_chooses_the_profile_by_the_sites():
    """A first run would fail for want of a profile, or take another than `sengu FILE`."""
    results = sengu.run("sentinel-3-hosts", years=1, horizon="1d", workers=1)
    (profile,) = results.frame["profile"]
    assert profile == choose_profile_name("sentinel-3-hosts", ())


@pytest.mark.parametrize("years", [None, 2])
def test_a_chance_names_its_period(years):
    """If this fails, the chance of a bad month would be taken for that of a bad year."""
    results = sengu.run(SHOP, CRASHES, years=years, workers=1)
    assert list(results.exceeds("1s")["per"]) == ["month"]
    assert list(results.exceeds("1s", per="year")["per"]) == ["year"]
