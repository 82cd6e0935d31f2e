"""Every family of distributions can be parsed, printed, scaled, written and stored."""

import dataclasses
import json

import pytest

import sengu
from sengu.experiments.spec.resolved import distribution_to_mapping
from sengu.experiments.study.serialization import from_json, to_json
from sengu.sim import distributions
from sengu.sim.distributions import (
    distribution_from_mapping,
    distribution_to_text,
    divide_durations,
)

SAMPLES = {
    "Counted": {"law": "exponential", "events": 3, "years": 30},
    "Empirical": {"law": "empirical", "values": ["1d", "5d", "9d"]},
    "Exponential": {"law": "exponential", "mean": "4y"},
    "Fixed": "30d",
    "Gamma": {"law": "gamma", "shape": 2, "mean": "1y"},
    "Lognormal": {"law": "lognormal", "median": "1y", "log-sd": 1.2},
    "Mixture": {"law": "mixture", "of": [{"weight": 1, "law": "1d"}, {"weight": 3, "law": "9d"}]},
    "Ranged": {"law": "exponential", "mean": "4y", "low": "1y", "high": "9y"},
    "Replay": {"law": "trace", "file": "gaps.txt"},
    "Uniform": {"law": "uniform", "low": "1d", "high": "9d"},
    "Weibull": {"law": "weibull", "shape": 0.7, "scale": "1y"},
}
"""For each exported class, one distribution as a file has it."""

FAMILIES = [name for name, value in vars(distributions).items() if dataclasses.is_dataclass(value)]


@pytest.fixture(autouse=True)
def trace_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "gaps.txt").write_text("1d\n5d\n9d\n")


def test_every_family_has_a_sample():
    """A new family would escape these tests, or would not be exported."""
    assert sorted(FAMILIES) == sorted(SAMPLES)


@pytest.mark.parametrize("family", SAMPLES)
def test_a_stored_study_restores_the_distribution(family):
    """A study with this family would stop with an internal error, or not open again."""
    fault = {"fault": "down", "on": ["a"], "every": SAMPLES[family], "lasts": "2min"}
    profile = sengu.profile({"faults": {"crash": fault}}).spec
    assert type(profile.faults["crash"].every).__name__ == family

    stored = json.dumps(to_json(profile))
    assert from_json(json.loads(stored), type(profile)) == profile


# A trace is written as a summary, since its values stay in their own file.
@pytest.mark.parametrize("family", [name for name in SAMPLES if name != "Replay"])
def test_the_written_form_is_read_back(family):
    """`sengu show` would fail, or print another distribution."""
    distribution = distribution_from_mapping(SAMPLES[family])
    assert distribution_from_mapping(distribution_to_mapping(distribution)) == distribution


@pytest.mark.parametrize("family", SAMPLES)
def test_the_text_is_not_a_repr(family):
    """A table would show a Python class."""
    distribution = distribution_from_mapping(SAMPLES[family])
    assert distribution_to_text(distribution) != repr(distribution)


@pytest.mark.parametrize("family", SAMPLES)
def test_a_scale_divides_the_mean(family):
    """`profile.scale` would refuse a profile with this family."""
    distribution = distribution_from_mapping(SAMPLES[family])
    scaled = divide_durations(distribution, 4)
    assert type(scaled) is type(distribution)
    assert scaled.mean_s == pytest.approx(distribution.mean_s / 4)
