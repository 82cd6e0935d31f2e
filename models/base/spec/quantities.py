"""Parsers for spec values: durations, rates, probabilities, booleans, names and distributions.

Each parser converts a raw value from a file into a field value, or raises `ValueError` with a
message for the user. Numbers from Python code are already in the field's unit. In a file
(pydantic's JSON mode), a number without a unit is rejected.
"""

import math
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Final, TypeGuard, cast

lazy from pydantic import ValidationInfo

from sengu.models.base.overwrite_guard import protect_input
from sengu.sim.clock import NS_PER_S, parse_duration
lazy from sengu.sim.distributions import Distribution, distribution_from_mapping

# Times are stored as 64-bit nanoseconds, which cover 292 years.
_LONGEST_NS: Final = 2**63 - 1
_RATE: Final = re.compile(
    r"(?P<count>[-+]?[0-9]*\.?[0-9]+(?:[eE][-+]?[0-9]{1,3})?)\s*/\s*"
    r"(?P<number>[0-9]*\.?[0-9]*)\s*(?P<unit>[a-z]+)"
)
LETTERS: Final = "A-Za-zÀ-ÖØ-öø-ɏͰ-ͽΆΈ-ҁҊ-ԯ々-〇ぁ-ゖゝゞァ-ヺー-ヾ一-鿿가-힣"
"""The letters allowed in names, as a character class for both Python and JSON Schema.

It covers Latin with accents, Greek, Cyrillic, Japanese, Chinese and Korean. Right-to-left scripts
and combining marks are excluded, because they would garble figures and tables.
"""
NAME_PATTERN: Final = rf"^[{LETTERS}0-9][{LETTERS}0-9_.-]*$"


def format_value(value: object, limit: int = 60) -> str:
    """Format a value for an error message: in YAML terms, on one line, truncated near `limit`."""
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str):
        return "'" + printable(value[:limit]) + ("..." if len(value) > limit else "") + "'"
    if isinstance(value, Mapping):
        return "a mapping"
    if isinstance(value, list | tuple):
        return "a list"
    return printable(str(value)[:limit])


def printable(text: str) -> str:
    """Escape the line breaks and control characters in `text`."""
    return "".join(
        char if char.isprintable() else char.encode("unicode_escape").decode() for char in text
    )


def file_key(field_name: str) -> str:
    """Return a field's key in files: `down_after_milliseconds` -> `down-after-milliseconds`."""
    return field_name.rstrip("_").replace("_", "-")


def read_duration(value: object, info: ValidationInfo) -> int:
    """Parse a duration such as `30s` into nanoseconds."""
    if isinstance(value, int) and not isinstance(value, bool) and info.mode == "python":
        return value
    if not isinstance(value, str) or len(value) > 60:
        raise ValueError(
            f"expected a duration such as 30s, got {format_value(value)}{_unit_hint(value)}"
        )
    return parse_duration(value)


def _is_number(value: object) -> TypeGuard[int | float]:
    return isinstance(value, int | float) and not isinstance(value, bool)


def _unit_hint(value: object) -> str:
    if _is_number(value):
        return f"; add a unit: {value}s, {value}ms or {value}min"
    return ""


def check_bounded(value_ns: int) -> int:
    """Return the duration. Raises ValueError unless it is from 0 to 292 years."""
    if value_ns < 0:
        raise ValueError("a duration must not be negative")
    if value_ns > _LONGEST_NS:
        raise ValueError("a duration must be at most 292y")
    return value_ns


def check_positive(value_ns: int) -> int:
    """Return the duration. Raises ValueError if it is 0."""
    if value_ns == 0:
        raise ValueError("must be longer than 0s")
    return value_ns


def read_rate(value: object, info: ValidationInfo) -> float:
    """Parse a rate such as `100/s` or `1/30d` into events per second."""
    number = float(value) if _is_number(value) else None
    if number is not None and info.mode == "python":
        return _validate_rate(number, value)
    match = _RATE.fullmatch(value.strip()) if isinstance(value, str) else None
    if match is None or len(match.group()) > 60:
        hint = f"; add a unit: {value}/s or {value}/min" if number is not None else ""
        raise ValueError(f"expected a rate such as 100/s, got {format_value(value)}{hint}")
    every_ns = parse_duration((match["number"] or "1") + match["unit"])
    if every_ns == 0:
        raise ValueError(f"{format_value(value)}: the time after / must be longer than 0")
    # Divide first: the quotient is exactly 1 for seconds, so 0.56/s stays 0.56.
    return _validate_rate(float(match["count"]) * (NS_PER_S / every_ns), value)


def _validate_rate(rate: float, value: object) -> float:
    if rate < 0:
        raise ValueError(f"a rate must not be negative, got {format_value(value)}")
    if not math.isfinite(rate):
        raise ValueError(f"{format_value(value)} is too large for a rate")
    return rate


def read_probability(value: object) -> float:
    """Parse a probability from a number or a percentage such as `50%`."""
    if isinstance(value, str) and re.fullmatch(r"[0-9]{1,3}(\.[0-9]{1,40})?\s*%", value):
        number = float(value.rstrip("% ")) / 100
    elif _is_number(value):
        number = float(value)
    else:
        raise ValueError(f"expected a probability such as 0.5 or 50%, got {format_value(value)}")
    if not 0 <= number <= 1:
        raise ValueError(
            f"a probability must be between 0 and 1 (0% and 100%), got {format_value(value)}"
        )
    return number


def read_distribution(value: object, info: ValidationInfo) -> Distribution:
    """Parse a distribution. Trace files are relative to `folder` in the validation context."""
    if hasattr(value, "sample_ns"):
        return cast("Distribution", value)
    if isinstance(value, Mapping) or (isinstance(value, str) and len(value) <= 60):
        # A trace file is relative to the file that refers to it.
        directory = (info.context or {}).get("folder")
        _protect_traces(value, Path(directory or "."))
        return distribution_from_mapping(value, directory)
    hint = _unit_hint(value)
    if isinstance(value, list | tuple):
        hint = (
            "; write measured values as {distribution: empirical, values: [30s, 2min]}, "
            "or in Python as pd.to_timedelta(seconds, unit='s')"
        )
    raise ValueError(
        f"expected a distribution or a duration such as 30s, got {format_value(value)}{hint}"
    )


def _protect_traces(value: object, directory: Path) -> None:
    """Check the trace files of a distribution or mixture against the overwrite guard."""
    if isinstance(value, Mapping):
        if isinstance(file := value.get("file"), str):
            protect_input(directory / file)
        value = [*value.values()]
    for inner in value if isinstance(value, (list, tuple)) else ():
        _protect_traces(inner, directory)


def read_yes_no(value: object) -> bool:
    """Parse a boolean from yes, no, on or off."""
    if isinstance(value, bool):
        return value
    if value not in ("yes", "no", "on", "off"):
        raise ValueError(f"expected yes or no, got {format_value(value)}")
    return value in ("yes", "on")


def read_name(value: object) -> str:
    """Return the value. Raises ValueError unless it is a valid name."""
    if not isinstance(value, str):
        hint = "" if isinstance(value, Mapping | list | None) else "; write it in quotes"
        raise ValueError(f"expected a name, got {format_value(value)}{hint}")
    if not re.fullmatch(NAME_PATTERN, value) or value.endswith("\n"):
        allowed = "letters, digits and _ . - (a letter or digit first)"
        raise ValueError(f"{format_value(value)} is not a valid name; use only {allowed}")
    return value
