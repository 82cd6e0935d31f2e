"""Experiments use the annual model by default, store it, and keep whole years for their tables."""

import errno
import gzip
import json
import re
import shutil
from functools import partial

import pytest

import sengu
from sengu.experiments.commands.base import studies
from sengu.experiments.commands.base.planning import StudyRequest, build_varied_study
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate import annual_tables
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.storage import read_document
from tests.experiments.estimate.annual.small_cases import ALONE
from tests.support.given_sweeps import read_row

SHOP = {
    "hosts": {"a": "east", "b": "west", "web": "north"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "web"], "down-after-milliseconds": "5s"}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
LASTS = {"distribution": "exponential", "mean": "10min"}
CRASHES = {"faults": {"crash": {"fault": "down", "on": ["a", "b"], "mtbf": "5y", "mttr": LASTS}}}
QUORUM = "sentinel.shop.quorum"


@pytest.fixture(autouse=True)
def small_sample(monkeypatch):
    monkeypatch.setattr(estimator, "ROUGH", estimator.Effort(0.5, 500, min_occupancy=0.05))
    monkeypatch.setattr(
        estimator, "FULL", estimator.Effort(0.1, 2500, min_occupancy=0.05, years=100)
    )


@pytest.fixture
def no_whole_years(monkeypatch):
    def refuse(*arguments, **options):
        raise AssertionError("whole years were simulated")

    monkeypatch.setattr(studies, "finish_study", refuse)


def words(result) -> str:
    return " ".join(str(result).split())


@pytest.mark.usefixtures("no_whole_years")
def test_a_sweep_finds_the_cost_of_a_quorum_of_all() -> None:
    """A hundred years would show no significant effect of a setting that prevents failover."""
    sweep = sengu.sweep(SHOP, CRASHES, {QUORUM: [2, 3]}, workers=1)
    assert read_row(sweep.scorecard, "Downtime")[1].startswith("worse")
    assert "incidents for each value" in render_text(sweep.details())
    for kind in ("curve", "ccdf", "nines", "waterfall", "pareto"):
        assert sweep.figure(kind).figure.axes


@pytest.mark.usefixtures("no_whole_years")
def test_a_small_effect_is_a_tie() -> None:
    """A setting that hardly matters would be reported as undecided."""
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "5.05s"]}
    assert "no value is clearly better" in sengu.sweep(SHOP, CRASHES, vary, workers=1).conclusion


@pytest.mark.usefixtures("no_whole_years")
def test_a_setting_that_no_fault_exercises_is_named() -> None:
    """A flat curve would suggest that the setting never matters."""
    sweep = sengu.sweep(SHOP, CRASHES, {"hosts.web.boot": ["1min", "5min"]}, workers=1)
    assert "boot has no effect here: no fault of profile exercises it" in words(sweep)


@pytest.mark.usefixtures("no_whole_years")
def test_comparisons_slos_and_sensitivities_need_no_whole_years() -> None:
    """The default would take as long as the model and a hundred years together."""
    base = sengu.Design.of(SHOP)
    designs = [base.set(QUORUM, quorum, name=f"q{quorum}") for quorum in (2, 3)]
    text = words(sengu.compare(designs, CRASHES, workers=1))
    assert "Keep “q2”: with “q3”, " in text and "worse: no failover" in text
    assert re.search("Downtime [^(]* worse: ", text)
    met, missed = sengu.run(designs, CRASHES, slo=0.9999, at_most=0.005, workers=1).slo_results
    assert (met.answer, missed.answer) == ("yes", "no")
    assert missed.rate.startswith("1 month in")
    analysis = sengu.sensitivity(SHOP, CRASHES, {QUORUM: [2, 3]}, workers=1)
    assert analysis.frame["high_less_base_low"].item() > 0
    assert analysis.figure().figure.axes


@pytest.mark.usefixtures("no_whole_years")
def test_the_name_of_a_design_changes_no_figure() -> None:
    """A design whose name looks like a point of a sweep would get other means."""
    base = sengu.Design.of(SHOP)
    plain, swept = (
        sengu.run([base, base.set(QUORUM, 3, name=name)], CRASHES, workers=1).frame
        for name in ("quorum 3", "quorum=3")
    )
    assert plain.drop(columns="design").equals(swept.drop(columns="design"))


def test_a_sweep_of_a_rate_shares_its_incidents() -> None:
    """Each rate would cost a table of its own, and add noise to the curve."""
    points = [(mtbf, [f"profile.faults.crash.mtbf={mtbf}"]) for mtbf in ("500y", "1000y")]
    study = build_varied_study(SHOP, CRASHES, points, StudyRequest(method="annual"))
    assert annual_tables.group_points(study.points) == [[0, 1]]
    often, rarely = studies.simulate_study(study, Execution()).estimates.totals.values()
    assert often.mean_of("total_downtime_s") == pytest.approx(
        2 * rarely.mean_of("total_downtime_s"), rel=0.01
    )


@pytest.mark.parametrize("option", [{"years": 100}, {"horizon": "1y"}, {"fresh_start": True}])
def test_an_option_of_whole_years_selects_them(option) -> None:
    """A released command with `--years 100` would print other figures."""
    assert "100 simulated years" in words(sengu.run(SHOP, CRASHES, workers=1, **option))


def test_tables_come_from_whole_years_and_change_no_estimate() -> None:
    """Drawn years would be passed off as simulated ones, or whole years as the estimate."""
    default, years = (sengu.run(SHOP, CRASHES, workers=1, **more) for more in ({}, {"years": 100}))
    before = default.json()
    assert default.tables.runs.equals(years.tables.runs)
    assert default.json() == before


def test_a_saved_study_shows_its_estimates_again(tmp_path, monkeypatch) -> None:
    """Opening a study would simulate again, with the models of another version."""
    saved = sengu.run(SHOP, CRASHES, workers=1, out=tmp_path)
    (file,) = (tmp_path / "annual").iterdir()
    content = file.read_bytes()
    file.write_bytes(content[:-20])
    assert str(sengu.open_study(tmp_path)) == str(saved)
    assert file.read_bytes() == content
    monkeypatch.delattr(estimator, "Integration")
    assert sengu.open_study(tmp_path).json() == saved.json()
    assert json.loads(gzip.decompress(content))["cells"]


def test_more_years_replace_the_estimates_of_a_saved_study(tmp_path) -> None:
    """The figures of a long reference would keep showing the model."""
    sengu.run(SHOP, CRASHES, workers=1, out=tmp_path)
    sengu.run(SHOP, CRASHES, years=110, workers=1, out=tmp_path, force=True)
    assert "110 simulated years" in words(sengu.open_study(tmp_path))


def test_a_study_of_format_5_keeps_its_whole_years(tmp_path, request) -> None:
    """An old study would show figures that it never had."""
    releases = request.config.rootpath / "tests/compatibility/studies"
    specs = sorted(path.with_name("spec.json") for path in releases.rglob("complete.json"))
    spec = next(path for path in specs if json.loads(path.read_text()).get("format") == 5)
    directory = shutil.copytree(spec.parent, tmp_path / "old")
    assert read_document(directory)["estimator"] == "years"
    assert "annual" not in sengu.open_study(directory).json()
    assert not (directory / "annual").exists()


def test_whole_years_are_used_and_named_where_the_model_fails() -> None:
    """A profile whose faults always overlap would get the figures of isolated incidents."""
    rates = {"faults": {"hang": {"fault": "hang", "on": ["web"], "mtbf": "1y", "mttr": "100d"}}}
    results = sengu.run(SHOP, rates, workers=1)
    assert "come from whole years, because faults overlap often" in words(results)
    downtime = results.summary().designs[0].numbers["downtime_min_per_year"]
    year = estimate_year(sengu.design(SHOP).spec, sengu.profile(rates).spec)
    assert year.sample_size == estimator.FULL.years
    assert year.interval_of("total_downtime_s") == downtime.scaled(60)
    assert year.mean_of("total_downtime_s") == pytest.approx(60 * downtime.estimate)
    assert year.risk() == results.summary().designs[0].numbers["split_brain_risk"]
    assert year.placements == {("redis@a",): 1.0}


@pytest.mark.slow
@pytest.mark.parametrize("execution", [{"workers": 2}, {"dask": "local", "workers": 2}])
def test_the_estimates_do_not_depend_on_the_executor(execution, monkeypatch) -> None:
    """A cluster would give other figures than a laptop."""
    monkeypatch.undo()
    alone = sengu.sweep(SHOP, CRASHES, {QUORUM: [2, 3]}, workers=1)
    assert str(sengu.sweep(SHOP, CRASHES, {QUORUM: [2, 3]}, **execution)) == str(alone)


def test_an_error_in_the_estimator_is_raised(monkeypatch) -> None:
    """A bug would become a silent fallback to whole years, with exit code 0."""

    def fail(*arguments, **options):
        raise IndexError

    monkeypatch.setattr(estimator.Integration, "run", fail)
    with pytest.raises(IndexError):
        sengu.run(SHOP, CRASHES, workers=1)


@pytest.fixture
def released(tmp_path, request):
    """Return a copy of a study of format 6, whose table of incidents has no label."""
    stored = request.config.rootpath / "tests/compatibility/studies/0.7.0-annual"
    return shutil.copytree(stored, tmp_path / "released")


def test_a_table_of_format_6_is_read(released, monkeypatch) -> None:
    """A released study would show the figures of later models."""
    monkeypatch.delattr(estimator, "Integration")
    assert "simulated incidents" in words(sengu.open_study(released))


def test_a_table_of_another_study_is_simulated_again(tmp_path, released) -> None:
    """A copied file would pass off the downtime of one design as that of another."""
    base, out = sengu.Design.of(SHOP), tmp_path / "out"
    saved = sengu.run([base, base.set(QUORUM, 3)], CRASHES, workers=1, out=out)
    first, second = sorted((out / "annual").iterdir())
    for foreign in (second, released / "annual" / first.name):
        shutil.copy(foreign, first)
        assert sengu.open_study(out).frame.equals(saved.frame)


@pytest.mark.parametrize("code", [errno.EROFS, errno.EACCES, errno.ENOSPC])
def test_a_read_only_study_answers_without_its_table(released, monkeypatch, code) -> None:
    """An archived study would be useless, or a full disk would go unnoticed."""

    def refuse(*arguments, **options):
        raise OSError(code, "")

    shutil.rmtree(released / "annual")
    monkeypatch.setattr(annual_tables, "atomic_replace", refuse)
    monkeypatch.setattr(estimator, "FULL", estimator.ROUGH)
    if code == errno.ENOSPC:
        with pytest.raises(sengu.StudyError, match="no space left"):
            sengu.resume(released, workers=1)
    else:
        assert sengu.resume(released, workers=1).downtime.estimate > 0


@pytest.mark.usefixtures("no_whole_years")
@pytest.mark.parametrize("mtbf", ["1s", "1min"])
def test_an_absurd_rate_is_refused(mtbf, tmp_path) -> None:
    """A mistyped unit would keep the user waiting for days."""
    rates = {"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": mtbf, "mttr": "1s"}}}
    for ask in (sengu.run, partial(sengu.run, out=tmp_path), sengu.assess, sengu.faults):
        with pytest.raises(sengu.StudyRefused, match=r"'crash'\. .* The limit is 100,000 a year"):
            str(ask(SHOP, profile=rates, workers=1))


def test_the_fallback_does_not_advise_leaving_out_years() -> None:
    """The user would be told to remove an option that they never gave."""
    faults = {
        "hang": {"fault": "hang", "on": ["b"], "mtbf": "10y", "mttr": "3y"},
        "flood": {"fault": "down", "on": ["web"], "mtbf": "1000y", "mttr": "30d"},
    }
    text = words(sengu.run(SHOP, {"faults": faults}, workers=1))
    assert "100 years are too few" in text and "To simulate more years, use years=." in text
    assert "ithout years=" not in text


def test_json_has_the_verdicts_that_are_printed(released) -> None:
    """A script would read "not sure yet" beside exit code 0, or another recommendation."""
    for at_most, answer, code in ((0.9, "yes", 0), (1e-6, "no", 1)):
        results = sengu.resume(released, slo=0.999, at_most=at_most, workers=1)
        (verdict,) = (point["slo"] for point in results.json()["points"])
        assert (verdict["answer"], results.ending.exit_code) == (answer, code)
        assert verdict["text"] == results.slo_results[0].text
    base = sengu.Design.of(SHOP)
    comparison = sengu.run([base, base.set(QUORUM, 3)], CRASHES, workers=1).compare()
    advice = comparison.json()["conclusion"]["profiles"]["profile"]
    assert advice["conclusion"] == comparison.conclusion
    details = " ".join(render_text(comparison.details()).split())
    assert comparison.scorecard.headline in details
    assert comparison.scorecard.headline in advice["text"]


@pytest.mark.usefixtures("no_whole_years")
def test_a_small_difference_is_significant_everywhere_or_nowhere() -> None:
    """The recommendation would deny a difference that the next sentence states."""
    lone = sengu.Design.of(ALONE)
    designs = [lone.set("hosts.db.boot", boot, name=boot) for boot in ("120s", "270s")]
    rates = {"faults": {"blip": {"fault": "down", "on": ["db"], "mtbf": "30y", "lasts": "1s"}}}
    comparison = sengu.run(designs, rates, workers=1).compare()
    assert comparison.scorecard.headline == "Keep “120s”: no design is clearly better"
    assert not comparison.scorecard.frame.query("fault == ''")["mark"].any()
