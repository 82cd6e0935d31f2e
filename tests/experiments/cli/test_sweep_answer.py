"""One command gives the tables and the figure of a sweep or a comparison."""

from __future__ import annotations

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

import sengu
from sengu.experiments.annual import estimator
from sengu.experiments.api import studies
from sengu.experiments.api.display import render_text
from sengu.experiments.cli import main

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
    assert f"From boot=120s to 20min, downtime rises from {now} min to {slow} min" in " ".join(
        screen.split()
    )
    cells = re.findall(r"(?m)^  \w+ +(\d+ min(?: \*)?)", screen)
    assert cells == [f"{fast} min", f"{now} min", f"{slow} min *"]
    assert len(screen.splitlines()) <= 18
    labels = {f"{minutes} min" for minutes in rows.values()}
    assert {*labels, "(current)", f"Design: {TITLE}"} <= {*read_texts("boot.svg")}


def test_the_first_value_replaces_a_missing_current_one(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, differences have no stated origin, or words cannot be drawn."""
    vary = ["--vary", "redis.db.appendonly=yes,no", "--vary", "hosts.a.boot=10min,1min"]
    assert main([*SWEEP, *vary, "--figure", "two.svg"]) == 0
    printed = " ".join(capsys.readouterr().out.split())
    assert "* Differs clearly from appendonly=no, boot=10min" in printed
    assert "The current boot is not among the values" in printed
    assert "(current)" not in printed
    assert {"yes", "no", "(current)"} <= {*read_texts("two.svg")}


def test_a_profile_has_a_current_value_and_a_title_reads_from_left_to_right() -> None:
    """If this fails, a title says "rises" above a falling line."""
    vary = {"profile.faults.power.mtbf": ["180d", "1y"]}
    sweep = sengu.sweep(ALONE, POWER, vary, settings=["hosts.a.boot=1min"], workers=1)
    assert sweep.conclusion.startswith("From power.mtbf=1y to 180d, downtime rises")
    title = " ".join(sweep.figure().figure.axes[0].get_title("left").split())
    assert re.fullmatch("Downtime falls by .*51 % as the MTBF of power goes from 180d to 1y", title)


def test_a_timer_shows_the_outage_per_failover() -> None:
    """If this fails, a timer looks useless when long outages hide it in the annual total."""
    power = {"faults": {"power": POWER["faults"]["power"] | {"on": ["web"]}}}
    power["faults"]["crash"] = {"fault": "down", "on": ["a"], "mtbf": "10y", "mttr": "5min"}
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "30s"]}
    sweep = sengu.sweep(SHOP, power, vary, workers=1)
    fast, slow = sweep.frame["failover_outage_s"]
    assert 5 < fast < 10 and slow - fast == pytest.approx(25, abs=1)
    assert (
        f"the median outage per failover falls from {slow:.1f} s to {fast:.1f} s"
        in sweep.conclusion
    )
    assert sweep.conclusion.endswith("downtime changes by under 1 %.")
    labels = [ax.get_ylabel() for ax in sweep._draw().figure.axes]
    assert labels == ["downtime,\nminutes a year", "median outage per\nfailover, seconds"]


def test_a_value_that_prevents_the_failover_is_shown() -> None:
    """If this fails, the length of a trial is passed off as the outage per failover."""
    sweep = sengu.sweep(SHOP, POWER, {"sentinel.shop.quorum": [2, 3]}, workers=1)
    assert sweep.frame["failover_outage_s"].isna().tolist() == [False, True]
    assert sweep.conclusion.startswith("quorum=2 (current) is best.")
    assert "With quorum=3, no failover restores service within 30 min when a dies." in str(sweep)
    assert "over 30 min" in render_text(sweep.details())


@pytest.mark.parametrize("profiles", [["power.yaml"], ["power.yaml", "often.yaml"]])
def test_a_comparison_writes_its_figure(profiles: list[str]) -> None:
    """If this fails, `compare` needs a second command, or fails after all its work."""
    slow = ALONE | {"hosts": {"a": {"site": "east", "boot": "20min"}}}
    Path("_$slow$<1>.yaml").write_text(json.dumps(slow))
    Path("often.yaml").write_text(json.dumps(POWER).replace("1y", "100d"))
    options = [f"--profile={name}" for name in profiles]
    words = ["compare", "alone.yaml", "_$slow$<1>.yaml", *options, "--workers", "1"]
    assert main([*words, "--figure", "both.svg"]) == 0
    assert {"+18 min", "_$slow$<1>" + ", power" * (len(profiles) > 1)} <= {*read_texts("both.svg")}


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
