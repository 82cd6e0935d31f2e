"""`by_store`, and the metrics of one data store in sweeps and curves."""

import json

import pytest
from pandas.testing import assert_frame_equal

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.sweep import answer
from sengu.experiments.estimate.annual import estimator
from tests.support.given_sweeps import read_row

TWO_STORES = {
    "hosts": ["a", "b", "c", "d", "web"],
    "redis": {"cache": ["a", "b"], "carts": ["c", "d"]},
    "sentinel": {"cache": ["a", "b", "web"], "carts": ["c", "d", "web"]},
    "applications": {"site": ["a", "c"]},
}
PROFILE = {
    "faults": {"alone": {"fault": "isolate", "on": ["a", "c"], "mtbf": "2y", "mttr": "5min"}}
}
VARY = {"sentinel.cache.quorum": [2, 3]}
"""With a quorum of 3, the cache never fails over, so only the carts have split brains."""

RISKS = "split-brain-risk:cache,split-brain-risk:carts"


@pytest.fixture(scope="module", autouse=True)
def _small_sample():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(estimator, "FULL", estimator.Effort(0.5, 500, min_occupancy=0.05))
        yield


@pytest.fixture(scope="module")
def by_model(tmp_path_factory):
    out = tmp_path_factory.mktemp("model")
    return sengu.sweep(TWO_STORES, PROFILE, VARY, metric=RISKS, workers=1, out=out)


@pytest.fixture(scope="module")
def by_years():
    metric = "writes-lost:cache,split-brain:carts"
    return sengu.sweep(TWO_STORES, PROFILE, VARY, metric=metric, years=20, workers=1)


@pytest.mark.parametrize("method", ["by_model", "by_years"])
def test_the_stores_add_up_to_the_design(method, request) -> None:
    """The two tables would disagree, or name the same number differently."""
    sweep = request.getfixturevalue(method)
    table = sweep.by_store
    assert set(table) - set(sweep.frame) == {"store"}
    lost = table.groupby("quorum")["writes_lost_per_year"].sum()
    assert lost.min() > 0
    assert lost.tolist() == pytest.approx(sweep.frame["writes_lost_per_year"].tolist())
    assert_frame_equal(sweep.compare().by_store, table)
    reopened = sengu.open_study(sweep.directory)
    assert_frame_equal(reopened.by_store, table)
    assert reopened.conclusion == sweep.conclusion


def test_a_setting_changes_only_the_risk_of_its_store(by_model) -> None:
    """The other store's split brains would hide the effect of a quorum."""
    risks = by_model.by_store.pivot(index="quorum", columns="store", values="split_brain_risk")
    assert (
        risks.loc[3, "cache"] == 0 < risks.loc[2, "cache"] < by_model.frame["split_brain_risk"][0]
    )
    assert risks.loc[3, "carts"] == pytest.approx(by_model.frame["split_brain_risk"][1])
    assert read_row(by_model.scorecard, "Split-brain risk in cache")[1] == "better none seen"
    assert len(set(read_row(by_model.scorecard, "Split-brain risk in carts"))) == 1
    before, after = by_model.json()["points"]
    assert before["stores"]["cache"]["split_brain_risk"]["estimate"] == risks["cache"][2]
    difference = after["differences"]["split_brain_risk:cache"]
    assert difference["estimate"] == pytest.approx(-risks.loc[2, "cache"])
    for ax, store in zip(by_model.figure(metric=RISKS).figure.axes, risks, strict=True):
        (curve,) = (line for line in ax.lines if line.get_gid() == "curve")
        assert list(curve.get_ydata()) == pytest.approx(list(100 * risks[store]))
        assert ax.get_ylabel() == f"Split-brain risk in {store}, %"


def test_whole_years_pair_the_years_of_one_store(by_years) -> None:
    """The difference in one store would be that of all stores together."""
    differences = by_years.json()["points"][1]["differences"]
    rows = by_years.tables.stores.query("store == 'cache'")
    lost = rows.groupby("quorum")["writes_lost"].sum() / 20
    assert lost[2] > 0
    assert differences["writes_lost_per_year:cache"]["estimate"] == pytest.approx(lost[3] - lost[2])
    assert differences["split_brain_s_per_year:carts"]["estimate"] == pytest.approx(0, abs=1)
    assert differences["split_brain_s_per_year"]["estimate"] < -1


def test_whole_years_have_no_risk_of_one_store(by_years) -> None:
    """A share of the total risk would be passed off as a measurement."""
    assert "split_brain_risk" not in by_years.by_store
    with pytest.raises(ValueError, match="needs the annual model"):
        by_years.figure(metric=RISKS)


def test_a_design_without_stores_has_no_rows() -> None:
    """A program that sums a column would end in a KeyError."""
    table = sengu.run("deck-names", "no-faults", years=1, workers=1).by_store
    assert table[["store", "writes_lost_per_year"]].empty


@pytest.mark.parametrize(
    ("metric", "message"),
    [
        ("writes-lost:cach", "no data store 'cach'; the design has cache and carts"),
        ("downtime:cache", "downtime is measured for the whole design"),
        ("split-brain:", "expected the name of a data store"),
        ("split-brian:cache", "did you mean 'split-brain'"),
        ("split-brain-risk:cache", "use split-brain:cache"),
    ],
)
def test_a_bad_metric_is_refused_before_any_work(
    metric, message, by_years, tmp_path, monkeypatch, capsys
) -> None:
    """A typo would cost the minutes that a sweep takes, or give an empty curve."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delattr(answer, "simulate_study")
    (tmp_path / "two.yaml").write_text(json.dumps(TWO_STORES))
    sweep = ["sweep", "two.yaml", "--profile=no-faults", "--years=2", "--vary=hosts.a.boot=1s,2s"]
    for words in (sweep, ["plot", "curve", str(by_years.directory)]):
        assert main([*words, "--metric", metric]) == 2
        assert message in " ".join(capsys.readouterr().err.split())
