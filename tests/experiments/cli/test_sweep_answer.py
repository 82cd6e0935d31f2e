"""One command gives the tables and the figure of a sweep or a comparison."""

import json
import math
import re
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base import studies
from sengu.experiments.display.progress import Progress
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.fault_trials import FaultTrials
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.spec.provenance import find_provenance, load_shipped_profile
from sengu.experiments.study.plan import StudyPoint
from tests.support.given_sweeps import given_sweep, read_row, scorecard_of

TITLE = "$5 <b>shop</b> a_b $x^2$"
ALONE = {
    "title": TITLE,
    "hosts": {"a": {"site": "east", "boot": "2min"}},
    "redis": {"db": ["a"]},
    "applications": {"web": ["a"]},
}
SHOP = {
    "hosts": ["a", "b", "web"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": {"processes": ["a", "b", "web"], "down-after-milliseconds": "30s"}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
LASTS = {"distribution": "uniform", "low": "119min", "high": "121min"}
POWER = {"faults": {"power": {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": LASTS}}}
SWEEP = ["sweep", "alone.yaml", "--profile", "power.yaml", "--workers", "1"]


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Write the inputs, take small samples, and refuse whole years."""
    monkeypatch.chdir(tmp_path)
    Path("alone.yaml").write_text(json.dumps(ALONE))
    Path("power.yaml").write_text(json.dumps(POWER))
    monkeypatch.setattr(estimator, "FULL", estimator.Effort(0.5, 500, min_occupancy=0.05))
    monkeypatch.setattr(studies, "finish_study", lambda *_, **__: pytest.fail("whole years"))


def read_texts(path: str) -> list[str]:
    """Return the lines of text in a figure."""
    text = Path(path).read_text(encoding="utf-8")
    elements = ElementTree.fromstring(text).iter("{http://www.w3.org/2000/svg}text")
    return ["".join(element.itertext()) for element in elements]


def test_the_figure_has_the_numbers_of_the_table(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a plot needs whole years, or 2 h 2 min and 2 h 10 min look alike."""
    command = [*SWEEP, "--vary", "hosts.a.boot=1min,120s,20min"]
    assert main([*command, "--figure", "boot.svg"]) == 0
    screen = capsys.readouterr().out
    assert main([*command, "--all"]) == 0
    levels, differences = capsys.readouterr().out.split("Paired difference from boot=120s")
    rows = dict(re.findall(r"^ +(\d+\w+(?: \(current\))?) +(\d+) ", levels, re.MULTILINE))
    assert [*rows] == ["1min", "120s (current)", "20min"]
    fast, now, slow = map(int, rows.values())
    assert (now - fast, slow - now) == (1, 18)
    assert re.search(r"1min +-1\.0 +[^(]", differences)
    assert re.search(r"20min +\+18 \(!\)", differences)
    assert re.search(rf"Downtime +{fast} min +{now} min +worse: {slow} min", screen)
    assert len(screen.splitlines()) <= 24
    labels = {f"{minutes} min" for minutes in rows.values()}
    assert {*labels, "today"} <= {*read_texts("boot.svg")}
    assert f"{TITLE}, with" in " ".join(read_texts("boot.svg"))


def test_the_first_value_replaces_a_missing_current_one(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, differences have no stated origin, or words cannot be drawn."""
    vary = ["--vary", "redis.db.appendonly=yes,no", "--vary", "hosts.a.boot=10min,1min"]
    assert main([*SWEEP, *vary, "--figure", "two.svg"]) == 0
    printed = " ".join(capsys.readouterr().out.split())
    assert "today" not in printed and "Change" not in printed
    assert {"yes / 1 min", "no / 10 min"} <= {*read_texts("two.svg")}
    assert "better than the shaded column" in " ".join(read_texts("two.svg"))


def test_a_profile_has_a_current_value() -> None:
    """If this fails, a rate is compared with the first value, and not with the profile's own."""
    vary = {"profile.faults.power.mtbf": ["180d", "1y"]}
    sweep = sengu.sweep(ALONE, POWER, vary, settings=["hosts.a.boot=1min"], workers=1)
    assert read_row(sweep.scorecard, "Downtime") == ["worse 246 min", "121 min"]
    title = " ".join(sweep.figure().figure.axes[0].get_title("left").split())
    assert title == "With power MTBF 180 d, downtime rises from 121 to 246 min a year"


def test_a_timer_shows_the_outage_per_failover() -> None:
    """If this fails, a timer looks useless when long outages hide it in the annual total."""
    power = {"faults": {"power": POWER["faults"]["power"] | {"on": ["web"]}}}
    power["faults"]["crash"] = {"fault": "down", "on": ["a"], "mtbf": "10y", "mttr": "5min"}
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "30s"]}
    sweep = sengu.sweep(SHOP, power, vary, workers=1)
    fast, slow = sweep.frame["failover_outage_s"]
    assert 5 < fast < 10 and slow - fast == pytest.approx(25, abs=1)
    gain = f"shortens a failover from {slow:.0f} to {fast:.0f} s"
    tie = "annual figures are tied"
    assert sweep.scorecard.headline == f"Keep the timeout at 30 s: 5 s only {gain}; {tie}"


PAUSE = {"fault": "hang", "on": ["b"], "mtbf": "100y", "mttr": "1s"}
CRASH = {"fault": "down", "on": ["a"], "mttr": "5min"}


@pytest.mark.parametrize(
    ("faults", "caveat"),
    [
        ({"crash": CRASH | {"mtbf": "1y"}}, "so a shorter timer shows no cost"),
        ({"crash": CRASH | {"mtbf": "1y"}, "pause": PAUSE}, "under a minute of downtime"),
        ({"crash": CRASH | {"on": ["a", "b"], "mtbf": "20d"}, "pause": PAUSE}, None),
    ],
)
def test_a_best_value_has_the_first_caveat_that_applies(faults, caveat) -> None:
    """If this fails, the shortest timer is recommended under a profile that cannot punish it."""
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "30s"]}
    conclusion = sengu.sweep(SHOP, {"faults": faults}, vary, workers=1).conclusion
    assert conclusion.startswith("Change the timeout to 5 s: ")
    assert len(re.findall("The profile has|The gain", conclusion)) == bool(caveat)
    assert (caveat or "") in conclusion


def test_a_gain_from_guessed_rates_is_called_so() -> None:
    """If this fails, a recommendation hides that it rests on a rate that nobody has measured."""
    shipped = load_shipped_profile("evidence-2026").faults
    guesses = [name for name, fault in shipped.items() if find_provenance(name, fault).is_guess]
    inputs = StudyPoint(
        "", sengu.design("deck-redis").spec, "p", load_shipped_profile("evidence-2026")
    )
    sourced = next(name for name in shipped if name not in guesses)

    def conclude_with(guessed_min: float) -> str:
        sweep = given_sweep(["x=1", "x=2"], {DOWNTIME: [20, 10]}, settings=["x"])
        parts = {guesses[0]: guessed_min, sourced: 20 - guessed_min}
        for summary, minutes in zip(sweep.summaries, (parts, {sourced: 10}), strict=True):
            for cause, amount in minutes.items():
                summary.downtime_by_cause[cause] = Interval(amount, 0, 30, "", 9, 99)
        sweep = replace(sweep, inputs=dict.fromkeys(["x=1", "x=2"], inputs))
        return " ".join(scorecard_of(sweep).cautions)

    assert f"rests mostly on guessed rates: {guesses[0]}." in conclude_with(6)
    assert "guessed" not in conclude_with(4)


def test_a_value_that_prevents_the_failover_is_shown() -> None:
    """If this fails, the length of a trial is passed off as the outage per failover."""
    sweep = sengu.sweep(SHOP, POWER, {"sentinel.shop.quorum": [2, 3]}, workers=1)
    assert sweep.frame["failover_outage_s"].isna().tolist() == [False, True]
    assert sweep.conclusion.startswith("Keep the quorum at 2: with 3, downtime rises")
    assert read_row(sweep.scorecard, "The Redis master's host dies")[1] == "worse no failover"
    assert "over 30 min" in render_text(sweep.details())

    [row] = sweep.differences().query("metric == 'failover_outage_s'").itertuples()
    assert row.significant
    assert 1700 < row.difference_low < 1800
    assert math.isnan(row.difference_high)


@pytest.mark.parametrize("profiles", [["power.yaml"], ["power.yaml", "often.yaml"]])
def test_a_comparison_writes_its_figure(profiles: list[str]) -> None:
    """If this fails, `compare` needs a second command, or fails after all its work."""
    slow = ALONE | {"hosts": {"a": {"site": "east", "boot": "20min"}}}
    Path("_$slow$<1>.yaml").write_text(json.dumps(slow))
    Path("often.yaml").write_text(json.dumps(POWER).replace("1y", "100d"))
    options = [f"--profile={name}" for name in profiles]
    words = ["compare", "alone.yaml", "_$slow$<1>.yaml", *options, "--workers", "1"]
    assert main([*words, "--figure", "both.svg"]) == 0
    expected = {"_$slow$<1>", "Downtime a year"}
    assert expected <= {*read_texts("both.svg")}


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--figure", "a.gif"], "--figure: a.gif: figures are written as .png or .svg or .pdf"),
        (["--figure", "missing/a.png"], "--figure: missing/a.png: no such directory"),
        (["--metric", "failover-outag"], "did you mean 'failover-outage'"),
        (["--metric", "downtime,pages,split-brain"], "one metric, or two"),
    ],
)
def test_a_bad_option_is_refused_before_any_work(
    options: list[str],
    message: str,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, a typo costs the minutes that a sweep takes."""
    monkeypatch.setattr(studies, "load_estimates", lambda *_: pytest.fail("simulated"))
    commands = [[*SWEEP, "--vary", "hosts.a.boot=1min,2min"]]
    if "--figure" in options:
        commands.append(["compare", "alone.yaml", "deck-redis"])
    for words in commands:
        assert main([*words, *options]) == 2
        assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("values", "workers", "is_side_by_side"), [(3, 8, False), (4, 8, True), (2, 2, True)]
)
def test_enough_values_are_estimated_side_by_side(
    values: int, workers: int, is_side_by_side: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, many cores wait for one value, or a sweep exceeds --workers."""
    calls = []

    def map_here(count, dask, *, long, on_progress):
        calls.append((count, long))
        return nullcontext(map)

    monkeypatch.setattr(studies, "worker_map", map_here)
    monkeypatch.setattr(studies, "read_workers", lambda count: count)
    monkeypatch.setattr(studies, "try_faults", lambda *_, **__: FaultTrials())
    boots = [f"{minutes}min" for minutes in range(1, values + 1)]
    sengu.sweep(ALONE, POWER, {"hosts.a.boot": boots}, workers=workers)
    assert calls == [(workers, is_side_by_side)]


def test_each_value_is_shown_when_it_is_final(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a terminal shows only a progress bar, or means that the table contradicts."""
    shown = []
    monkeypatch.setattr(Progress, "show", lambda _, render: shown.append(str(render())))
    sweep = sengu.sweep(ALONE, POWER, {"hosts.a.boot": ["1min", "20min"]}, workers=1)
    assert [text.count("downtime") for text in shown] == [1, 2]
    for name, minutes in sweep.downtime.items():
        assert f"{name}: downtime {DOWNTIME.format(minutes.estimate)}, split" in shown[-1]


def test_the_profile_is_guessed(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a sweep needs a profile where a comparison does not, or hides its guess."""
    assert main(["sweep", "alone.yaml", "--vary", "hosts.a.boot=1min,2min", "--workers", "1"]) == 0
    assert capsys.readouterr().out.count("Profile guessed for ") == 1
    with pytest.raises(ValueError, match="write vary="):
        sengu.sweep(ALONE, {"hosts.a.boot": ["1min", "2min"]})


def test_a_percentile_is_computed_once_and_only_if_read(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a sweep waits for figures that it does not use."""
    computed = []
    estimate = DrawnYears._estimate_quantile

    def record(years: DrawnYears, p: float) -> Interval:
        computed.append(p)
        return estimate(years, p)

    monkeypatch.setattr(DrawnYears, "_estimate_quantile", record)
    sweep = sengu.sweep(ALONE, POWER, {"hosts.a.boot": ["1min", "20min"]}, workers=1)
    assert "to 1 min: with 20 min, downtime rises" in str(sweep)
    assert computed == [0.95, 0.95]  # The rule of `compare` reads the bad year.

    assert sweep.frame["downtime_min_p95"].equals(sweep.compare().frame["downtime_min_p95"])
    assert sorted(computed) == [0.5, 0.5, 0.95, 0.95]
