"""Sweeps: parsing, the set of points, and that points differ only in their parameters."""

import json
import re

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.estimate.analysis.sweep.grid import (
    Variation,
    combinations,
    label,
    read_variation,
)

SHORT = ["--years", "2", "--horizon", "20d", "--workers", "1"]


def test_values_are_split_at_commas_outside_brackets() -> None:
    """If this fails, a value that is a mapping cannot be varied."""
    read = read_variation("operator.swaps={every: 7d, stores: [a, b]}, null")
    assert read == Variation("operator.swaps", ("{every: 7d, stores: [a, b]}", "null"))
    assert read_variation("x.y='a,b',c").values == ("'a,b'", "c")


@pytest.mark.parametrize("text", ["x.y", "=1,2", "x.y=1", "x.y=1,", "x.y="])
def test_an_invalid_variation_is_refused(text: str) -> None:
    """If this fails, a typo runs a different sweep than intended."""
    with pytest.raises(ValueError, match=r"expected path=value|at least two"):
        read_variation(text)


def test_every_combination_is_a_point_and_has_its_own_name() -> None:
    """If this fails, points are missing or have the same name."""
    points = combinations([Variation("a.foo.x", ("1", "2")), Variation("a.bar.x", ("3", "4"))])
    assert points[1] == ("a.foo.x=1", "a.bar.x=4")
    assert [label(point) for point in points][:2] == ["foo.x=1, bar.x=3", "foo.x=1, bar.x=4"]
    assert label(("sentinel.foo.quorum=2",)) == "quorum=2"
    with pytest.raises(ValueError, match="at most 1,000"):
        combinations([Variation(f"a.{n}", tuple("0123456789")) for n in range(4)])


def test_a_point_equals_a_run_with_the_same_settings(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a point of a sweep differs from a run with the same --set."""
    profile = ["--profile", "cloud-2015", *SHORT, "--json"]
    assert main(["sweep", "deck-redis", "--vary", "sentinel.foo.quorum=1,2", *profile]) == 0
    swept = json.loads(capsys.readouterr().out)["points"]
    assert [point["design"] for point in swept] == ["quorum=1", "quorum=2"]
    assert main(["run", "deck-redis", "--set", "sentinel.foo.quorum=1", *profile]) == 0
    (alone,) = json.loads(capsys.readouterr().out)["points"]
    assert swept[0]["metrics"].items() >= alone["metrics"].items()
    assert swept[0]["values"] == {"sentinel.foo.quorum": 1}


def test_a_value_of_the_profile_can_be_varied(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, failure rates cannot be swept."""
    vary = "profile.faults.vpn-flap.every.mean=5d,50d"
    assert main(["sweep", "deck-redis", "--vary", vary, "--profile", "cloud-2015", *SHORT]) == 0
    assert re.search(r"MTBF of vpn-flap +5 d +50 d", capsys.readouterr().out)


def test_an_invalid_variation_gives_a_one_line_error(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, an invalid sweep ends in a traceback."""
    words = ["sweep", "deck-redis", "--profile", "cloud-2015", *SHORT, "--vary"]
    assert main([*words, "sentinel.foo.quorom=1,2"]) == 2
    assert "did you mean 'quorum'?" in capsys.readouterr().err
    assert main([*words, "sentinel.foo.quorum=1"]) == 2
    assert "at least two" in capsys.readouterr().err


def test_a_profile_without_operators_is_named(tmp_path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, after one failover nothing is restored, and the few failovers would look like
    a result.
    """
    design, profile = tmp_path / "db.yaml", tmp_path / "unattended.yaml"
    design.write_text(
        "{hosts: [a, b, m], mysql: {db: [a, b]}, mysqlfailover: {monitor: m}, applications: {w: m}}"
    )
    profile.write_text(
        "title: unattended\nfaults:\n"
        "  crash: {fault: down, on: mysql, mtbf: 10d, mttr: 10min, source: a test}\n"
    )
    words = ["--profile", str(profile), "--years", "2", "--horizon", "60d", "--workers", "1"]
    assert main(["sweep", str(design), *words, "--vary", "mysqlfailover.monitor.pings=2,3"]) == 0
    assert "unattended has no `people`, so no operator is on call" in capsys.readouterr().err


def test_a_store_without_a_replica_is_not_blamed_on_operators() -> None:
    """If this fails, users are told to add operators, who cannot add a replica."""
    design = {
        "hosts": ["a", "b", "c"],
        "redis": {"cache": ["a", "b"], "queue": ["c"]},
        "sentinel": {"cache": ["a", "b", "c"]},
        "applications": {"web": {"instances": ["c"], "stores": ["cache", "queue"]}},
    }
    crash = {"fault": "down", "on": ["a"], "every": "100d", "lasts": "5min"}
    results = sengu.run(design, {"faults": {"crash": crash}}, years=1, workers=1)
    assert results.tables.runs["failovers_true"].sum() > 0
    assert not [note for note in results.notes if "no operator" in note]


def test_too_few_years_are_not_reported_as_no_difference(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, two runs would be quoted as showing that a value does not matter."""
    words = ["--profile", "cloud-2015", "--years", "3", "--workers", "1"]
    vary = "hosts.a.boot=2min,3min"
    assert main(["sweep", "sentinel-3-hosts", *words, "--vary", vary]) == 0
    assert "3 years are too few to rank these values." in capsys.readouterr().out
