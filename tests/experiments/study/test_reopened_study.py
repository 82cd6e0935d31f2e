"""A reopened study says what the new one said, and whole years are simulated at most once."""

import gc
import json
import re
import shutil
from unittest.mock import Mock

import pytest
from pandas.testing import assert_frame_equal

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base import studies
from sengu.experiments.commands.run import figures
from sengu.experiments.commands.sweep.tables import choose_columns
from sengu.experiments.estimate import annual_tables
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.migration.document import migrate
from sengu.experiments.study import execution
from sengu.experiments.study.chunk_files import CHUNKS
from sengu.experiments.study.storage import CONTEXT

SHOP = {
    "hosts": ["a", "b", "web"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "web"]},
    "applications": {"site": ["web"]},
}
PROFILE = {"faults": {"alone": {"fault": "isolate", "on": ["a"], "mtbf": "2y", "mttr": "2min"}}}
VARY = {"sentinel.shop.down-after-milliseconds": ["5s", "30s"]}


@pytest.fixture(scope="module", autouse=True)
def _small_sample():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(estimator, "FULL", estimator.Effort(0.5, 500, min_occupancy=0.05))
        yield


def run_sweep(out, **options):
    return sengu.sweep(SHOP, PROFILE, VARY, long_split_brain="20s", workers=1, out=out, **options)


@pytest.fixture(scope="module")
def by_years(tmp_path_factory):
    return run_sweep(tmp_path_factory.mktemp("years"), years=4)


@pytest.fixture(scope="module")
def by_model(tmp_path_factory):
    return run_sweep(tmp_path_factory.mktemp("model"))


@pytest.fixture
def copy(by_years, tmp_path):
    return shutil.copytree(by_years.directory, tmp_path / "copy")


@pytest.mark.parametrize("method", ["by_years", "by_model"])
def test_a_reopened_sweep_equals_the_new_one(method, request, tmp_path) -> None:
    """A reopened sweep would forget its current value, its threshold and its outages."""
    new = request.getfixturevalue(method)
    reopened = sengu.open_study(new.directory)
    assert [cell.text for cell in new.scorecard.grid.rows[0].cells] == ["8 s", "32 s"]
    assert reopened.conclusion == new.conclusion
    assert str(reopened) == str(new)
    assert "failover_outage_s" in new.frame
    assert_frame_equal(reopened.frame, new.frame, check_exact=True)
    assert reopened.compare().conclusion == new.compare().conclusion != ""
    metric = "failover-outage,split-brain-risk"
    expected = new.figure(metric=metric).save(tmp_path / "new.svg").read_text()
    assert "Sentinel down-after" in expected
    assert reopened.figure(metric=metric).save(tmp_path / "again.svg").read_text() == expected
    plotted = tmp_path / "plot.svg"
    assert (
        main(["plot", "curve", str(new.directory), "--metric", metric, "--out", str(plotted)]) == 0
    )
    assert plotted.read_text() == expected


@pytest.mark.parametrize("options", [{"years": 4}, {}])
def test_a_reopened_tornado_has_the_same_data(options, tmp_path, monkeypatch) -> None:
    """A slide would have other bars than the table that was printed."""
    drawn = []
    monkeypatch.setattr(figures, "plot_tornado", lambda table, ax, **_: drawn.append(table) or ax)
    new = sengu.sensitivity(SHOP, PROFILE, VARY, workers=1, out=tmp_path, **options)
    new.figure()
    sengu.open_study(tmp_path).figure("tornado")
    assert drawn[0]["low_less_base"].item() < 0
    assert_frame_equal(*drawn, check_exact=True)


def test_a_resumed_sweep_equals_an_uninterrupted_one(by_years, tmp_path, monkeypatch) -> None:
    """Ctrl-C would change the conclusion."""

    def interrupt(*_, **_options):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(execution, "finish", interrupt)
        run_sweep(tmp_path, years=4)
    assert sengu.resume(tmp_path, workers=1).conclusion == by_years.conclusion
    assert str(sengu.resume(tmp_path)) == str(by_years)
    assert_frame_equal(sengu.open_study(tmp_path).frame, by_years.frame)


def test_a_given_threshold_replaces_the_saved_one_only_once(copy) -> None:
    """`--long-split-brain 60s` would be taken for the default, or would change the study."""
    assert sengu.resume(copy, long_split_brain="60s").summary().designs[0].long_split_brain_s == 60
    assert sengu.resume(copy).summary().designs[0].long_split_brain_s == 20


def test_a_sweep_without_a_context_opens_with_the_defaults(copy) -> None:
    """The sweeps of earlier versions would not open, or would be changed by opening them."""
    (copy / CONTEXT).unlink()
    reopened = sengu.open_study(copy)
    assert "failover_outage_s" not in reopened.frame
    assert reopened.summary().designs[0].long_split_brain_s == 60
    assert not (copy / CONTEXT).exists()


@pytest.mark.parametrize("is_json", [False, True])
def test_a_damaged_context_is_reported(copy, is_json) -> None:
    """The conclusion would change silently, or end in a traceback."""
    edited = json.dumps(json.loads((copy / CONTEXT).read_text()) | {"outages": 3})
    (copy / CONTEXT).write_text(edited if is_json else edited[:20])
    with pytest.warns(UserWarning, match=f"{CONTEXT} .* ignoring it"):
        assert "failover_outage_s" not in sengu.open_study(copy).frame


def test_a_forced_study_inherits_no_context(copy) -> None:
    """A new study would get the threshold of the one that it replaced."""
    sengu.run(SHOP, PROFILE, years=1, workers=1, out=copy, force=True)
    assert sengu.open_study(copy).summary().designs[0].long_split_brain_s == 60


def test_the_tables_of_a_reopened_study_need_no_model(by_model, monkeypatch) -> None:
    """Reading a table would wait for the annual estimates."""
    monkeypatch.delattr(annual_tables, "summarise_table")
    reopened = sengu.open_study(by_model.directory)
    assert len(reopened.tables.runs) == 100 * len(by_model.frame)


def test_whole_years_are_simulated_once_and_removed_with_the_results(monkeypatch) -> None:
    """Each attribute would simulate again, or a reference cycle would keep the directory."""
    results = sengu.run(SHOP, PROFILE, workers=1)
    assert str(results) and not results._stored.has_years
    assert results.failed == 0
    monkeypatch.delattr(studies, "finish_study")
    assert len(results.tables.runs) == 100
    assert not results.incidents().empty
    directory = results.directory
    gc.disable()
    try:
        del results
        assert not directory.exists()
    finally:
        gc.enable()


@pytest.mark.parametrize("options", [[], ["--all"], ["--slo", "50%"]])
def test_resume_prints_the_conclusion_of_a_sweep(by_model, options, capsys) -> None:
    """The setting would seem not to matter, since `run` has no outage per failover."""
    assert main(["resume", str(by_model.directory), *options]) == 0
    printed = " ".join(capsys.readouterr().out.split())
    assert by_model.conclusion in printed
    assert "--all" in options or "better: 8 s" in printed
    assert ("50 %" in printed) == ("--slo" in options)


def test_a_sweep_of_an_earlier_version_is_recognised(copy) -> None:
    """Its points would have no values, since only their names recorded them."""
    document = json.loads((copy / "spec.json").read_text())
    values = [point.pop("values") for point in document["points"]]
    migrated = migrate(document | {"format": 9}, copy)
    assert [point["values"] for point in migrated["points"]] == values

    (copy / CONTEXT).unlink()
    assert [column.label for column in sengu.resume(copy).scorecard.grid.columns] == ["5 s", "30 s"]


def test_designs_that_are_named_like_points_are_no_sweep() -> None:
    """A run would get a column and a conclusion from the names of its designs."""
    designs = {name: sengu.design("sentinel-3-hosts") for name in ("v=1", "v=2")}
    results = sengu.run(designs, "no-faults", years=1, workers=1)
    assert "v" not in results.frame


def test_a_changed_design_is_not_captioned_as_the_original(tmp_path) -> None:
    """Readers would attribute the numbers to the wrong design."""
    changed = sengu.design(SHOP | {"title": "Shop"}).set("sentinel.shop.quorum", 1, name="eager")
    rates = {"profile.faults.alone.mtbf": ["1y", "2y"]}
    sengu.sweep(changed, PROFILE, rates, years=1, settings=["hosts.a.boot=9s"], out=tmp_path)
    texts = [text.get_text() for text in sengu.open_study(tmp_path).figure().figure.axes[0].texts]
    assert "eager (Shop, with quorum=1, boot=9s), with " in " ".join(texts)


@pytest.mark.parametrize(
    ("settings", "caption"),
    [([], "mine"), (["hosts.a.boot=9s"], "mine, with boot=9s"), (["title=Shop"], "mine (Shop)")],
)
def test_an_untitled_design_is_captioned_by_its_name(settings, caption) -> None:
    """A figure would have a generated caption such as "web, shop in redis"."""
    untitled = sengu.design({key: SHOP[key] for key in SHOP if key != "title"}, "mine")
    rates = {"profile.faults.alone.mtbf": ["1y", "2y"]}
    swept = sengu.sweep(untitled, PROFILE, rates, years=1, settings=settings)
    texts = [text.get_text() for text in swept.figure().figure.axes[0].texts]
    assert " ".join(texts[0].split()).startswith(f"Design: {caption}, with your own")


def test_all_tables_of_a_sweep_can_be_joined(by_model) -> None:
    """The same query would find rows in one table, and silently none in another."""
    frame = by_model.frame
    key = "down-after-milliseconds"
    tables = [by_model.by_store, by_model.breakdown(), by_model.years, by_model.by("year")]
    tables += [by_model.exceeds("1s"), by_model.check_slo(0.9).frame, by_model.summary().frame]
    tables += [*by_model.tables]
    for table in tables:
        assert len(frame.merge(table, on=["design", f"{key}_s"])) == len(table)
    assert set(frame[key]) == {"5s", "30s"}
    assert set(by_model.years[key]) == {5, 30}


def test_the_frame_has_every_displayed_metric(by_model) -> None:
    """A user would take the needless failovers of the frame for the displayed false ones."""
    columns = by_model.frame.to_dict("list")
    assert "failovers_false_per_year" in columns
    for metric in choose_columns(by_model._sweep):
        shown = [point.numbers[metric.number].estimate for point in by_model._sweep.summaries]
        assert shown in columns.values(), metric.word


def test_every_text_of_a_curve_can_be_replaced_or_removed(by_model, tmp_path) -> None:
    """A slide in another language would have to be redrawn."""

    def read_words(file):
        return set(
            re.findall(r"[A-Za-z]{4,}", " ".join(re.findall(r">([^<]*)</text>", file.read_text())))
        )

    own = {"metric": "downtime", "title": "T", "xlabel": "X", "ylabel": "Y", "xticklabels": [5, 30]}
    picture = by_model.figure(**own, subtitle="oben", footnote="unten", legend=["Linie"])
    file = picture.save(tmp_path / "curve.svg")
    assert read_words(file) == {"oben", "unten", "Linie"}
    by_model.figure(**own, subtitle="", footnote="", legend=False).save(file)
    assert read_words(file) == set()
    with pytest.raises(ValueError, match="expected 1 legend label; got 2"):
        by_model.figure(legend=["a", "b"])


@pytest.mark.parametrize("chunks", [1, 2])
def test_a_sweep_can_be_ended_before_every_point_has_run(chunks, tmp_path, monkeypatch) -> None:
    """`resume --as-is` would end in a traceback."""
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(execution, "finish", Mock(side_effect=KeyboardInterrupt))
        rates = {"profile.faults.alone.mtbf": ["30d", "60d", "2y"]}
        sengu.sweep(SHOP, PROFILE, rates, years=1, workers=1, out=tmp_path)
    for file in sorted((tmp_path / CHUNKS).iterdir())[chunks:]:
        file.unlink()
    resumed = sengu.resume(tmp_path, as_is=True)
    assert len(resumed.tables.runs) == chunks
    assert "30 d" in str(resumed)
