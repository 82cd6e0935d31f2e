"""What a pandas user passes and gets: NumPy values, timedeltas, intervals and tab completion."""

import inspect
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.api.arguments import to_builtin

TIMEOUT = "sentinel.foo.down-after-milliseconds"


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (timedelta(seconds=30), "30s"),
        (pd.Timedelta("5min"), "5min"),
        (np.timedelta64(250_000_000, "ns"), "250ms"),
        (pd.to_timedelta([1, 5], unit="s"), ["1s", "5s"]),
        (np.array([1, 5], dtype="timedelta64[s]"), ["1s", "5s"]),
        ({"quorum": np.arange(1, 3)}, {"quorum": [1, 2]}),
        (pd.Series([0.5]), [0.5]),
        (range(2), [0, 1]),
        ({"a": 1}.values(), [1]),
        (np.bool_(True), True),
        (np.str_("a"), "a"),
    ],
)
def test_values_become_built_in(value: object, expected: object) -> None:
    """If this fails, a value from a DataFrame would be refused, or a duration read as a count."""
    assert repr(to_builtin(value)) == repr(expected)


def test_a_timedelta_is_a_duration_everywhere() -> None:
    """If this fails, a duration would work as a setting but not as an argument, or the reverse."""
    redis = sengu.design("deck-redis")
    assert redis.set(TIMEOUT, pd.Timedelta("30s")) == redis.set(TIMEOUT, "30s")
    fault = "kill redis@a01 at 60s"
    trials = sengu.inject(redis, fault, until=timedelta(seconds=62), trials=np.int64(2), workers=1)
    assert trials.frame[["trial", "total_downtime_s", "recovered"]].round().values.tolist() == [
        [0, 2.0, False],
        [1, 2.0, False],
    ]
    with pytest.raises(sengu.ArgumentError, match="until: "):
        sengu.inject(redis, fault, until=timedelta(minutes=-2))


def test_an_interval_converts_to_its_estimate() -> None:
    """If this fails, `float()` or an f-string would raise, or a printed figure lack its unit."""
    downtime = sengu.Interval(306.0, 276.0, 330.0, "any", 100, 100).scaled(1 / 60, "min/year")
    assert (float(downtime), round(downtime), f"{downtime:.2f}") == (5.1, 5, "5.10")
    assert f"{downtime}" == "5.1 min/year (95 % CI 4.6 to 5.5)"
    assert downtime.scaled(60).unit == ""
    risk = sengu.Interval(0.27, 0.25, 0.29, "any", 100, 100, unit="probability")
    assert repr(risk) == "<Interval 27 % (95 % CI 25 to 29 %)>"


def list_public(value: object) -> list[str]:
    """Return what tab completion offers."""
    return [name for name in dir(value) if not name.startswith("_")]


def test_completion_offers_no_internals() -> None:
    """If this fails, a user would have to tell the API from the command line's plumbing."""
    trials = sengu.inject("sentinel-2-hosts", "kill redis@a at 60s")
    assert " ".join(list_public(trials)) == "csv design figure frame json milestones rows trace"
    offered = " ".join(list_public(trials.design))
    assert offered == (
        "assumptions figure file name named read_as set short_yaml spec text title yaml"
    )


@pytest.mark.parametrize("call", [sengu.faults, sengu.inject, sengu.sweep, sengu.sensitivity])
def test_a_signature_names_the_design(call: Callable[..., object]) -> None:
    """If this fails, `help` would show a keyword that the function does not accept."""
    assert next(iter(inspect.signature(call).parameters)) == "design"


def test_incidents_can_be_chosen_by_profile(tmp_path: Path) -> None:
    """If this fails, the keyword in the signature would raise a TypeError."""
    sengu.run(
        "deck-redis", ["cloud-2015", "no-faults"], years=1, horizon="30d", workers=1, out=tmp_path
    )
    assert sengu.incidents(tmp_path, profiles=["cloud-2015"]).rows
    with pytest.raises(sengu.SenguError, match="no incident with profile 'no-faults'"):
        sengu.incidents(tmp_path, profiles=["no-faults"])
