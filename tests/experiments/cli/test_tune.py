"""``sengu tune``: what it prints, and what it writes."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main

SENTINEL = """\
# our Sentinel
sentinel monitor shop 192.0.2.11 6379 2
sentinel down-after-milliseconds shop 30000
sentinel known-replica shop 192.0.2.12 6379
"""
PROFILE = """\
title: Hosts die
faults:
  death: {fault: down, on: hosts, every: 100d, lasts: 1h, source: a toy}
"""


@pytest.fixture
def quick(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Write a Sentinel configuration, and return arguments for a one-second search."""
    monkeypatch.chdir(tmp_path)
    Path("sentinel.conf").write_text(SENTINEL, encoding="utf-8")
    Path("deaths.yaml").write_text(PROFILE, encoding="utf-8")
    varied = ["--vary", "down-after-milliseconds=5s,30s"]
    return ["tune", "sentinel.conf", *varied, "--profile", "deaths.yaml", "--workers", "1"]


def test_the_answer_comes_first(
    quick: list[str], capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """If this fails, users would have to search for the values, and edit their files by hand."""
    assert main([*quick, "--patch", "tune.patch", "--figure", "tune.png"]) == 0
    out, err = capsys.readouterr()
    lines = out.splitlines()
    assert lines[0].startswith("When the master's host dies, users currently wait ")
    assert "Set sentinel down-after-milliseconds 5000." in lines
    assert "  sentinel.conf:3: sentinel down-after-milliseconds shop 5000" in lines
    typed = "  redis-cli -p 26379 \\\n    sentinel set shop down-after-milliseconds 5000\n"
    assert f"  # on the host of each Sentinel:\n{typed}" in out
    assert err.endswith("apply the patch with: patch -p0 < tune.patch\n")
    patch = (tmp_path / "tune.patch").read_text(encoding="utf-8")
    assert patch.startswith("--- sentinel.conf\n+++ sentinel.conf\n")
    assert "\n-sentinel down-after-milliseconds shop 30000\n" in patch
    assert (tmp_path / "tune.png").stat().st_size > 1000


@pytest.mark.slow
def test_json_output_has_the_settings(quick: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a script would have to parse sentences."""
    assert main([*quick, "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    assert output["set"] == ["sentinel.shop.down-after-milliseconds=5s"]
    command = "redis-cli -p 26379 sentinel set shop down-after-milliseconds 5000"
    assert output["commands"] == [command]
    assert output["steps"] == ["# on the host of each Sentinel:", command]
    assert [row["choice"] for row in output["choices"]][:2] == ["today", "best"]


@pytest.mark.slow
def test_an_unreachable_bound_is_reported(
    quick: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a script would continue as if the writes were safe."""
    assert main([*quick, "--at-most", "writes-lost=0"]) == 1
    assert "None of the tried values meets the bound." in capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["deck-redis", "--patch", "x.patch"], "--patch applies to configuration files"),
        (
            ["deck-redis", "--at-most", "needless-failovers"],
            "--at-most: expected a value such as",
        ),
        (["deck-redis", "--at-most", "writes-lost=1.2.3/year"], "--at-most: expected WHAT=NUMBER"),
        (["deck-redis", "--vary", "ttl"], "--vary: expected one of down-after-milliseconds"),
    ],
)
def test_mistakes_are_reported_before_the_search(
    words: list[str], expected: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the user would learn of a typo only after a minute."""
    assert main(["tune", *words]) == 2
    assert expected in capsys.readouterr().err


def test_vary_takes_a_dict() -> None:
    """If this fails, the form that `sweep` takes would raise an AttributeError in `tune`."""
    rates = sengu.parse_profile(
        "faults: {crash: {fault: down, on: redis-hosts, mtbf: 1y, mttr: 1h}}"
    )
    with pytest.raises(sengu.SenguError, match="vary: expected a name"):
        sengu.tune("sentinel-3-hosts", profile=rates, vary=[5])

    vary = {"down-after-milliseconds": ["2s", "3s"]}
    tuned = sengu.tune("sentinel-3-hosts", profile=rates, vary=vary, workers=1)
    assert [timeout.tried for timeout in tuned.time_outs] == [("2s", "3s")]
