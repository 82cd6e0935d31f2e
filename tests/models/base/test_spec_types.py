"""The value types of specs: parsing, validation and serialisation."""

import json
from typing import Literal

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pydantic import ValidationError

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    Name,
    PerSecond,
    PositiveDuration,
    Probability,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.shapes import coerce_literal
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Exponential, Fixed


class Values(StrictModel):
    duration: Duration = 0
    positive_duration: PositiveDuration = 1
    per_second: PerSecond = 0.0
    probability: Probability = 0.0
    law: DistributionField = Fixed(0.0)
    yes_no: YesNo = False
    name: Name = "a"


def from_file(key: str, value: object) -> object:
    """Return the parsed value of the field `key` for `value` in a file."""
    read = Values.model_validate_json(json.dumps({key: value}), by_alias=True, by_name=False)
    return getattr(read, key.replace("-", "_"))


ACCEPTED = [
    ("duration", "0s", 0),
    ("duration", "1h30min", 5400 * NS_PER_S),
    ("positive-duration", "1ns", 1),
    ("per-second", "0.56/s", 0.56),
    ("per-second", "3/d", 1 / 28_800),
    ("per-second", "1/30d", 1 / 2_592_000),
    ("per-second", " 1e-3 / s ", 0.001),
    ("per-second", "0/y", 0.0),
    ("per-second", "100/s", 100.0),
    ("per-second", "3/min", 0.05),
    ("per-second", "1/500ms", 2.0),
    ("probability", 0, 0.0),
    ("probability", 1, 1.0),
    ("probability", 0.25, 0.25),
    ("probability", "50%", 0.5),
    ("probability", "99.9 %", 0.999),
    ("law", "30s", Fixed(30.0)),
    ("law", {"law": "exponential", "mean": "4h"}, Exponential(4 * 3600.0)),
    ("yes-no", "yes", True),
    ("yes-no", "no", False),
    ("yes-no", True, True),
    ("yes-no", "on", True),
    ("yes-no", "off", False),
    ("name", "a01.example-x_y", "a01.example-x_y"),
    ("name", "7", "7"),
    ("name", "Süd", "Süd"),
    ("name", "Łódź-2", "Łódź-2"),
]


@pytest.mark.parametrize(("key", "written", "expected"), ACCEPTED)
def test_accepted_text(key: str, written: object, expected: object) -> None:
    """If this fails, a valid value would be rejected, or parsed as another quantity."""
    assert from_file(key, written) == (
        pytest.approx(expected, rel=1e-15) if isinstance(expected, float) else expected
    )


REFUSED = [
    ("duration", 30, "add a unit: 30s, 30ms or 30min"),
    ("duration", 1.5, "add a unit: 1.5s, 1.5ms or 1.5min"),
    ("duration", "30", "no unit"),
    ("duration", "-3s", "negative"),
    ("duration", "293y", "at most 292y"),
    ("duration", "1" * 100 + "s", "expected a duration"),
    ("duration", True, "got true"),
    ("duration", None, "got nothing"),
    ("positive-duration", "0s", "longer than 0s"),
    ("per-second", "3", "expected a rate such as 100/s, got '3'"),
    ("per-second", "3/", "expected a rate"),
    ("per-second", "3/0d", "must be longer than 0"),
    ("per-second", "-3/y", "must not be negative"),
    ("per-second", "3/m", "ambiguous"),
    ("per-second", "3/fortnight", "unknown unit"),
    ("per-second", "1e308/ns", "too large"),
    ("per-second", False, "got false"),
    ("per-second", 100, "add a unit: 100/s or 100/min"),
    ("probability", 1.01, "between 0 and 1"),
    ("probability", -0.1, "between 0 and 1"),
    ("probability", "101%", "between 0 and 1"),
    ("probability", "0.5", "expected a probability"),
    ("probability", True, "expected a probability"),
    ("law", 30, "add a unit"),
    ("law", ["30s"], "expected a distribution"),
    ("law", "30", "no unit"),
    ("yes-no", "maybe", "expected yes or no, got 'maybe'"),
    ("yes-no", 1, "expected yes or no, got 1"),
    ("yes-no", [], "expected yes or no, got a list"),
    ("name", "", "is not a valid name"),
    ("name", "-a", "is not a valid name"),
    ("name", "a\n", "is not a valid name"),
    ("name", "a/b", "is not a valid name"),
    ("name", "a\u202eb", "is not a valid name"),
    ("name", 7, "write it in quotes"),
]


@pytest.mark.parametrize(("key", "written", "message"), REFUSED)
def test_refused_text(key: str, written: object, message: str) -> None:
    """If this fails, an ambiguous or impossible value would be accepted."""
    with pytest.raises(ValidationError) as caught:
        from_file(key, written)
    (detail,) = caught.value.errors()
    assert message in detail["msg"]


def test_python_code_passes_parsed_values() -> None:
    """If this fails, tests and notebooks could not build a spec without writing text."""
    values = Values(duration=5 * NS_PER_S, per_second=12.0, law=Exponential(60.0))
    assert (values.duration, values.per_second, values.law) == (
        5 * NS_PER_S,
        12.0,
        Exponential(60.0),
    )
    with pytest.raises(ValidationError, match="must not be negative"):
        Values(duration=-1)
    with pytest.raises(ValidationError, match="must not be negative"):
        Values(per_second=-1.0)
    with pytest.raises(ValidationError, match="between 0 and 1"):
        Values(probability=float("nan"))


@given(st.integers(0, 2**63 - 1), st.floats(0, 1e30), st.floats(0, 1))
def test_values_round_trip(duration_ns: int, rate: float, p: float) -> None:
    """If this fails, a study's resolved spec would not reproduce the study."""
    values = Values(duration=duration_ns, per_second=rate, probability=p)
    written = values.model_dump_json(by_alias=True, exclude={"law"})
    assert Values.model_validate_json(written) == values


def test_specs_are_frozen_and_closed() -> None:
    """If this fails, a run could change the design that its results are filed under."""
    values = Values()
    with pytest.raises(ValidationError, match="frozen"):
        values.per_second = 1.0  # type: ignore[misc]
    with pytest.raises(ValidationError, match="Extra inputs"):
        Values.model_validate({"rat": 1.0})


def test_keys_in_files_are_in_kebab_case() -> None:
    """If this fails, the options would not be spelled as the real systems spell them."""
    assert file_key("down_after_milliseconds") == "down-after-milliseconds"
    assert file_key("class_") == "class"
    assert "positive-duration" in Values.model_json_schema()["properties"]


def test_a_version_that_yaml_parses_as_a_number_is_restored() -> None:
    """If this fails, `version: 0.10` reaches the design as 0.1, and is rejected."""
    assert coerce_literal(0.1, (Literal["0.10", "0.39"],)) == "0.10"
    assert coerce_literal(2015, (Literal["2015", "new"],)) == "2015"
    assert coerce_literal(2.5, (Literal["2015", "new"],)) == 2.5
