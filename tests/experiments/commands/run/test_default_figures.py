"""The default figure, the causes of the risk and the inputs of studies, on a small design."""

import math
from unittest.mock import Mock

import pyarrow.parquet as pq
import pytest

import sengu
from sengu.experiments.commands.run import figures
from sengu.experiments.commands.sensitivity.answer import build_effects_table
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.analysis.one_at_a_time import Effect, End
from sengu.experiments.figures import convergence
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import summarise_stored
from tests.experiments.estimate.annual.small_cases import ALONE, fault, profile
from tests.support.figure_texts import read_headings, read_texts, read_title

DESIGN = {
    "hosts": {"a": "east", "b": "west", "c": "north"},
    "redis": {"cache": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"cache": {"processes": ["a", "b", "c"], "quorum": 2}},
    "applications": {"web": {"instances": ["a", "b"], "stores": ["cache"]}},
}
TIMEOUT = "sentinel.cache.down-after-milliseconds"
RANGED = {"distribution": "exponential", "mean": "4y", "low": "1y", "high": "9y"}
PROFILE = {
    "title": "cuts",
    "faults": {
        "long-cut": {
            "fault": "isolate",
            "on": ["a"],
            "every": RANGED,
            "lasts": "1h",
            "source": "x",
        },
        "short-cut": {"fault": "isolate", "on": ["a"], "mtbf": "1y", "lasts": "3min"},
    },
}


@pytest.fixture(scope="module")
def designs():
    return {"hasty": DESIGN, "patient": sengu.design(DESIGN).set(TIMEOUT, "5min")}


@pytest.fixture(scope="module")
def comparison(designs):
    return sengu.compare(designs, PROFILE, workers=1)


@pytest.fixture(scope="module")
def results():
    return sengu.run({"hasty": DESIGN}, PROFILE, workers=1)


@pytest.mark.slow
def test_a_comparison_and_a_sweep_draw_and_decide_alike(comparison) -> None:
    """The same two designs would get two verdicts, or a figure that omits the cost."""
    sweep = sengu.sweep(DESIGN, PROFILE, {TIMEOUT: ["30s", "5min"]}, workers=1)
    cells = [each.scorecard.frame[["row", "text", "mark"]] for each in (sweep, comparison)]
    assert cells[0].equals(cells[1])

    assert (sweep.best is None) == (comparison.best is None)
    assert sweep.json()["conclusion"]["outcome"] == comparison.json()["conclusion"]["outcome"]
    title = read_title(comparison.figure().figure)
    assert title.startswith("Keep “hasty”: with “patient”, ")
    assert comparison.conclusion.startswith(title)


def test_the_profiles_own_rate_is_current() -> None:
    """A rate with a range or a source would never be current, and the best row be that of 1y."""
    crash = {"fault": "down", "on": ["db"], "every": RANGED, "lasts": "1min", "source": "a log"}
    vary = {"profile.faults.crash.mtbf": ["1y", "4y"], "hosts.db.boot": ["2min", "20min"]}
    sweep = sengu.sweep(ALONE, {"title": "crashes", "faults": {"crash": crash}}, vary, workers=1)

    assert sweep.scorecard.headline.endswith("at 2 min: with 20 min, more downtime at every rate")
    assert sweep.best == "crash.mtbf=4y, boot=2min"
    assert {"crash.mtbf", "crash.mtbf_s", "boot"} <= set(sweep.frame)


@pytest.mark.parametrize("command", [sengu.run, sengu.compare])
def test_designs_may_be_a_mapping_of_names(command) -> None:
    """A dict of designs would be read as one invalid design."""
    designs = {"dict": ALONE, "object": sengu.design(ALONE).set("hosts.db.boot", "5min")}
    result = command(designs, "no-faults", years=1, horizon="1min", workers=1)
    assert list(dict.fromkeys(result.frame["design"])) == ["dict", "object"]


def test_a_comparison_draws_its_scorecard_by_default() -> None:
    """A plain ``figure()`` would draw one paired difference, and omit what the text found."""
    crashes = profile(crash=fault("down", ["db"], "4y", "1min"))
    slow = sengu.design(ALONE).set("hosts.db.boot", "20min")
    comparison = sengu.run({"fast": ALONE, "slow": slow}, crashes, workers=1).compare()
    texts = read_texts(comparison.figure().figure)
    assert any(text.startswith("Keep “fast”: with “slow”, downtime rises") for text in texts)
    assert read_texts(comparison.figure(ax=new_figure()[1]).figure) == texts
    (heading,) = read_headings(comparison.figure("differences").figure)
    assert heading.endswith("in excess of the lowest")


def test_the_risk_has_other_causes_than_the_minutes(results) -> None:
    """A user would remove the fault with the most minutes, and keep most of the risk."""
    causes = results.breakdown().set_index("cause")
    assert causes["split_brain_s_per_year"].idxmax() == "long-cut"
    assert causes["split_brain_risk"].idxmax() == "short-cut"
    assert causes["split_brain_risk"].sum() == pytest.approx(float(results.split_brain_risk))

    title = read_title(results.figure("waterfall", metric="split-brain-risk").figure)
    assert "of the split-brain risk is due to isolation of a (short-cut)" in title


def test_whole_years_have_causes_unless_they_lack_the_episodes(tmp_path) -> None:
    """An old study would get made-up causes, or fail where it only warned."""
    years = sengu.run(DESIGN, PROFILE, years=6, workers=1, out=tmp_path / "new", fresh_start=True)
    risk = float(years.split_brain_risk)
    assert risk > 0
    assert years.breakdown()["split_brain_risk"].sum() == pytest.approx(risk)

    old = tmp_path / "old"
    old.mkdir()
    for file in (tmp_path / "new").glob("*.parquet"):
        table = pq.read_table(file)
        kept = [name for name in table.column_names if name != "longest_split_s"]
        pq.write_table(table.select(kept), old / file.name)
    (summary,) = summarise_stored(old)
    assert summary.risk_by_cause == {}

    years._stored.estimates.summaries = [summary]
    assert all(map(math.isnan, years.breakdown()["split_brain_risk"]))
    with pytest.raises(ValueError, match="did not record its causes"):
        years.figure("waterfall", metric="split-brain-risk")


def test_a_sensitivity_analysis_takes_the_risk() -> None:
    """The risk would be refused, or printed as a fraction."""
    vary = {"profile.faults.short-cut.mtbf": ["1y", "100y"]}
    effects = sengu.sensitivity(DESIGN, PROFILE, vary, metric="split-brain-risk", workers=1)
    (row,) = effects.frame.to_dict("records")
    assert 1 > row["at_low"] > row["at_high"] > 0
    assert f"{100 * row['at_low']:.0f} %" in str(effects)
    assert "a year" not in read_title(effects.figure().figure)


def test_a_sensitivity_table_does_not_round_to_five_minutes() -> None:
    """A mean of 77 min would print as "1 h 15 min (1 h 15 min to 1 h 20 min)"."""
    mean = Interval(76.8, 72.5, 81.7, "", 100, 100)
    end = End("1y", mean, Interval(-0.5, -0.6, -0.4, "", 100, 100))
    table = build_effects_table([Effect("x", "", mean, end, end)], "downtime")
    text = render_text([table])
    assert "77 min (72 to 82 min)" in text
    assert "-30 s" in text


def test_the_band_of_convergence_is_the_printed_interval(monkeypatch):
    """The band would lack the allowance for a rare cause that the printed interval has."""
    rare = {"distribution": "exponential", "events": 1, "years": 300}
    rates = profile(
        crash=fault("down", ["db"], "30d", "1min"), fire=fault("down", ["db"], rare, "90d")
    )
    results = sengu.run(ALONE, rates, years=32, workers=1)
    plot = Mock(wraps=convergence.plot_convergence)
    monkeypatch.setattr(figures, "plot_convergence", plot)
    results.figure("convergence")

    printed = results.downtime
    last = plot.call_args.args[0].iloc[-1]
    assert printed.high > 10 * printed.estimate
    assert (last["low"], last["high"]) == pytest.approx((printed.low, printed.high))
