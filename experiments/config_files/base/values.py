"""Parse and format the values of settings: durations, integers and switches."""

import re
import warnings
from dataclasses import dataclass
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark
from sengu.sim.clock import format_duration, from_seconds, parse_duration

_SECONDS: Final = {"us": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}
_INTEGER: Final = re.compile(r"(-?\d{1,18})(?:\.0+)?")
_TEMPLATE_VALUE: Final = re.compile(r"<\w+>")
"""The placeholder that replaces a template expression such as ``{{ ttl }}``."""

_TIME: Final = re.compile(r"(\d+(?:\.\d+)?)\s*([a-z]*)")


@dataclass(frozen=True)
class TimeSetting:
    """A duration setting in seconds; ``mark`` is None if the program's default applies.

    ``is_valid`` is false if the file has a placeholder or another invalid value.
    """

    name: str
    value_s: float
    mark: Mark | None
    is_valid: bool = True

    def __str__(self) -> str:
        default = "" if self.mark else " (default)"
        return f"{self.name} {format_seconds(self.value_s)}{default}"


def time_setting(
    name: str, line: Directive | None, default_s: float, *, unit: str = "s"
) -> TimeSetting:
    """Read the duration that a directive sets; a bare number is in ``unit``."""
    if line is None or not line.value:
        return TimeSetting(name, default_s, None)
    value_s = read_time(line.value, unit)
    if value_s is None:
        _warn_invalid(line, "time")
        return TimeSetting(name, default_s, None, is_valid=False)
    return TimeSetting(name, value_s, line.mark)


def read_time(text: str, unit: str) -> float | None:
    """Convert a number with an optional unit to seconds; None if it is invalid."""
    match = _TIME.fullmatch(text.strip().lower())
    if match is None:
        return None

    number, suffix = match.groups()
    unit_s = _SECONDS.get(suffix or unit)
    if unit_s is None:
        return None
    return float(number) * unit_s


def format_seconds(value_s: float) -> str:
    """Format seconds: ``20 s``, ``0.5 s``."""
    return f"{value_s:g} s"


def read_int(line: Directive | None, default: int) -> int:
    """Read an integer, or return the default if there is none."""
    if line is None or not line.value:
        return default
    match = _INTEGER.fullmatch(line.value)
    if match is None:
        _warn_invalid(line, "number")
        return default
    return int(match[1])


def _warn_invalid(line: Directive, kind: str) -> None:
    """Warn about an invalid value such as ``${TTL}``, without quoting the value.

    Template expressions cause no warning, because one note reports all those in a file.
    """
    if _TEMPLATE_VALUE.fullmatch(line.value):
        return

    mark = line.mark
    name = " ".join(line.words[:-1][:2])
    warnings.warn(
        f"{mark.source}:{mark.line}: '{name}' is not a {kind}; using its default", stacklevel=4
    )


def is_enabled(line: Directive | None) -> bool:
    """Return whether a Boolean option is on: ``yes``, ``true``, ``on`` or ``1``."""
    return line is not None and line.value.lower() in ("yes", "true", "on", "1")


def is_disabled(line: Directive | None) -> bool:
    """Return whether a Boolean option is set to off: ``no``, ``false``, ``off`` or ``0``."""
    return line is not None and line.value.lower() in ("no", "false", "off", "0")


def to_duration(text: str, unit: str) -> str | None:
    """Convert a word to a duration such as ``20s``; a bare number is in this unit."""
    value_s = read_time(text, unit)
    try:
        value_ns = parse_duration(text) if value_s is None else from_seconds(value_s)
    except ValueError:
        return None
    return format_duration(value_ns)
