"""Sensitivity analysis: ranges, the tornado table, and indices of a known function."""

import json
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from sengu.experiments.cli import main
from sengu.experiments.estimate.analysis.global_sensitivity import (
    Method,
    NotInstalled,
    analyse,
    sample,
)
from sengu.experiments.estimate.analysis.ranges import Range, range_of
from sengu.experiments.estimate.analysis.sweep.grid import read_variation
from tests.support.notes import DECK_REDIS_NOTE

SHORT = ["--profile", "cloud-2015", "--horizon", "60d", "--workers", "1"]
DOWN_AFTER = "sentinel.foo.down-after-milliseconds"
FLAPS = "profile.faults.vpn-flap.every.mean"


@pytest.mark.parametrize(
    ("text", "kind", "middle"),
    [
        ("a.b=1,5", "whole", "3"),
        ("a.b=1,100", "whole", "10"),
        ("a.b=0.0,0.5", "number", "0.25"),
        ("a.b=2s,4s", "time", "3000000000ns"),
        ("a.b=1s,100s", "time", "10000000000ns"),
        ("a.b=yes,no", "", ""),
    ],
)
def test_a_range_interpolates_its_values(text: str, kind: str, middle: str) -> None:
    """If this fails, durations would be treated as text, or wide ranges would be stepped
    linearly.
    """
    span = range_of(read_variation(text))
    assert span.kind == kind
    if kind:
        assert span.value_at(0.5) == middle
        assert span.value_at(0.0) != span.value_at(1.0)


@pytest.mark.parametrize(
    ("text", "message"),
    [("a.b=1", "at least two"), ("a.b=1,2,3", "two values"), ("a.b=5,1", "not below"), ("a", "=")],
)
def test_an_invalid_range_is_rejected(text: str, message: str) -> None:
    """If this fails, a tornado would have a bar without ends."""
    with pytest.raises(ValueError, match=message):
        range_of(read_variation(text))


def ishigami(points: np.ndarray) -> np.ndarray:
    """Evaluate the function of Ishigami and Homma (1990) with a = 7, b = 0.1, on [-pi, pi]^3."""
    x = np.pi * (2.0 * points - 1.0)
    result: np.ndarray = (
        np.sin(x[:, 0]) + 7.0 * np.sin(x[:, 1]) ** 2 + 0.1 * x[:, 2] ** 4 * np.sin(x[:, 0])
    )
    return result


RANGES = [Range(name, "0.0", "1.0", "number") for name in ("x1", "x2", "x3")]


@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_sobol_finds_the_known_indices() -> None:
    """If this fails, results would be matched with the wrong points."""
    points = sample("sobol", RANGES, 2048, 1)
    assert len(points) == 2048 * (3 + 2)
    indices = analyse("sobol", RANGES, points, ishigami(points), np.zeros(len(points)), 1)
    first, total = indices.table["S1"].to_numpy(), indices.table["ST"].to_numpy()
    assert first == pytest.approx([0.3139, 0.4424, 0.0], abs=0.03)
    assert total == pytest.approx([0.5576, 0.4424, 0.2437], abs=0.03)
    assert indices.left_out == 0 and indices.noise_share == 0.0


@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.parametrize("method", ["morris", "sobol"])
def test_the_default_seed_is_reproducible(method: Method) -> None:
    """Seed 0 gives reproducible intervals, although SALib treats 0 as no seed."""
    points = [sample(method, RANGES, 16, 0) for _ in range(2)]
    assert (points[0] == points[1]).all()
    results, errors = ishigami(points[0]), np.zeros(len(points[0]))
    first, second = (analyse(method, RANGES, points[0], results, errors, 0) for _ in range(2))
    assert first.table.equals(second.table)


@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_a_block_with_a_failed_point_is_dropped() -> None:
    """If this fails, SALib would return NaN, or match results with the wrong block."""
    points = sample("morris", RANGES, 30, 2)
    results = ishigami(points)
    complete = analyse("morris", RANGES, points, results, np.zeros(len(points)), 2)
    results[5] = np.nan
    indices = analyse("morris", RANGES, points, results, np.full(len(points), 0.1), 2)
    assert (indices.blocks, indices.left_out, complete.blocks) == (29, 1, 30)
    assert np.isfinite(indices.table["mu_star"].to_numpy()).all()
    assert 0 < indices.noise_share < 0.01
    results[: 4 * 27] = np.nan
    with pytest.raises(ValueError, match="only 3 of 30 samples"):
        analyse("morris", RANGES, points, results, np.zeros(len(points)), 2)
    with pytest.raises(ValueError, match="gave equal results"):
        analyse("morris", RANGES, points, np.ones(len(points)), np.zeros(len(points)), 2)


def test_missing_salib_gives_an_installation_hint(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a missing optional package would end in an ImportError."""
    monkeypatch.setitem(__import__("sys").modules, "SALib", None)
    with pytest.raises(NotInstalled, match=r"sengu\[sensitivity\]"):
        sample("morris", RANGES, 4, 0)


@pytest.mark.slow
def test_a_tornado_is_saved_and_drawn(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the table would be inconsistent, or `sengu plot` would not find it."""
    out = tmp_path / "study"
    vary = ["--vary", f"{DOWN_AFTER}=1s,60s", "--vary", f"{FLAPS}=10d,300d"]
    # One end equals the baseline, so its difference is 0.
    vary += ["--vary", "profile.people.crew=1,2"]
    assert (
        main(["sensitivity", "deck-redis", *vary, *SHORT, "--years", "3", "--out", str(out)]) == 0
    )
    assert DOWN_AFTER in capsys.readouterr().out
    table = pd.read_csv(out / "sensitivity.csv").set_index("parameter")
    row = table.loc[DOWN_AFTER]
    assert row["low_less_base"] == pytest.approx(row["at_low"] - row["base"])
    assert table.loc[FLAPS, "at_low"] > table.loc[FLAPS, "at_high"]
    picture = tmp_path / "tornado.png"
    assert main(["plot", "tornado", str(out), "--out", str(picture)]) == 0
    assert picture.read_bytes().startswith(b"\x89PNG")


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_morris_runs_on_a_design(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the design would reject the interpolated values."""
    vary = ["--vary", f"{DOWN_AFTER}=1s,60s", "--vary", f"{FLAPS}=10d,300d"]
    words = ["--method", "morris", "--samples", "4", "--years", "2", "--json"]
    assert main(["sensitivity", "deck-redis", *vary, *SHORT, *words]) == 0
    document = json.loads(capsys.readouterr().out)
    assert {row["parameter"] for row in document["rows"]} == {DOWN_AFTER, FLAPS}
    assert all(row["mu_star"] >= 0 for row in document["rows"])


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--vary", f"{DOWN_AFTER}=1s"], "at least two"),
        (["--vary", f"{DOWN_AFTER}=1s,5s", "--metric", "luck"], "--metric: expected one of"),
        (["--vary", f"{DOWN_AFTER}=1s,5s", "--method", "moris"], "--method: expected one of"),
        (["--vary", f"{DOWN_AFTER}=1s,5s", "--vary", f"{DOWN_AFTER}=1s,9s"], "is given twice"),
        (["--vary", "operator.move-sentinels.reset=yes,no", "--method", "morris"], "two numbers"),
        (["--vary", f"{DOWN_AFTER}=1s,5s", "--method", "sobol", "--samples", "12"], "power of two"),
        (["--vary", "sentinel.foo.quorom=1,2"], "did you mean 'quorum'"),
    ],
)
def test_invalid_options_are_reported_in_one_line(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a typo would be found only after a hundred runs."""
    capsys.readouterr()
    assert main(["sensitivity", "deck-redis", *SHORT, "--years", "1", *words]) == 2
    printed = capsys.readouterr()
    errors = printed.err.removeprefix(DECK_REDIS_NOTE)
    assert message in errors and errors.count("\n") == 1 and printed.out == ""


def test_interpolated_durations_are_valid_text() -> None:
    """If this fails, a duration with fractional nanoseconds or without a unit would be rejected."""
    assert range_of(read_variation("a=1s,60s")).value_at(0.37) == "4549000270ns"
