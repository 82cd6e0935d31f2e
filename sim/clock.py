"""Simulated time: integer nanoseconds in the kernel, text with a unit in files.

Integers make the engines agree exactly: ten steps of 0.1 s reach the same instant as a single
step of 1 s. Text needs a unit because "30" could mean seconds or milliseconds.
"""

import difflib
import math
import re
from fractions import Fraction
from typing import Final

NS_PER_S: Final = 1_000_000_000
NS_PER_MS: Final = 1_000_000
YEAR_NS: Final = 8766 * 3600 * NS_PER_S
"""A year of 365.25 days = 8766 h, in nanoseconds."""
YEAR_S: Final = YEAR_NS / NS_PER_S
FOREVER_NS: Final = 10 * YEAR_NS
"""A stand-in for an infinite timeout. It is longer than any hang that is simulated."""

# Longest first, which is the required order in a compound duration.
_UNITS_NS: Final[dict[str, int]] = {
    "y": YEAR_NS,
    "w": 7 * 24 * 3600 * NS_PER_S,
    "d": 24 * 3600 * NS_PER_S,
    "h": 3600 * NS_PER_S,
    "min": 60 * NS_PER_S,
    "s": NS_PER_S,
    "ms": NS_PER_MS,
    "us": 1_000,
    "ns": 1,
}
_UNIT_ALIASES: Final[dict[str, str]] = {
    **dict.fromkeys(("sec", "secs", "second", "seconds"), "s"),
    **dict.fromkeys(("mins", "minute", "minutes"), "min"),
    **dict.fromkeys(("hr", "hrs", "hour", "hours"), "h"),
    **dict.fromkeys(("day", "days"), "d"),
    **dict.fromkeys(("wk", "week", "weeks"), "w"),
    **dict.fromkeys(("yr", "a", "year", "years"), "y"),
    **dict.fromkeys(("msec", "millis", "millisecond", "milliseconds"), "ms"),
    **dict.fromkeys(("\u00b5s", "\u03bcs", "usec", "micros", "microsecond", "microseconds"), "us"),
    **dict.fromkeys(("nsec", "nanos", "nanosecond", "nanoseconds"), "ns"),
}
_PART: Final = re.compile(r"\s*([0-9]+(?:[.,][0-9]+)*)\s*([^\W\d_]*)\s*")
_CLOCK: Final = re.compile(r"\s*([0-9]+):([0-5][0-9])(?::([0-5][0-9](?:\.[0-9]+)?))?\s*")


_THOUSANDS: Final = re.compile("(?<=[0-9])[ _'\u2019\u00a0\u202f](?=[0-9]{3}(?![0-9]))")


def from_seconds(seconds: float) -> int:
    """Convert seconds to nanoseconds, rounding half to even.

    Raises ValueError for NaN and infinities. A float has 53 bits, so beyond about 97 days its
    resolution is coarser than a nanosecond.
    """
    if not math.isfinite(seconds):
        raise ValueError(f"a time must be finite, not {seconds}")
    return round(seconds * NS_PER_S)


def to_seconds(ns: int) -> float:
    """Convert nanoseconds to seconds."""
    return ns / NS_PER_S


def parse_duration(text: str) -> int:
    """Parse a duration exactly and return it in nanoseconds.

    The units are y (8766 h), w, d, h, min, s, ms, us and ns, alone (`1.5h`) or longest first
    (`1h30min`). Unit names (`5 sec`), a decimal comma (`0,5s`) and clock notation (`00:02:10`) are
    accepted too. Raises ValueError, with a suggested correction, for ambiguous text, a missing or
    unknown unit, a negative duration, units out of order or a fraction of a nanosecond.
    """
    if not text.strip():
        raise ValueError(f'"{text}" is empty; write a number and a unit, such as 30s or 5min')
    if text.strip().startswith("-"):
        raise ValueError(f'"{text}" is negative; a duration must be at least 0s')
    if clock := _CLOCK.fullmatch(text):
        return _parse_clock_ns(text.strip(), *clock.groups())
    if _THOUSANDS.search(text):
        whole = _THOUSANDS.sub("", text).strip()
        unit = "" if whole[-1:].isalpha() else "s"
        raise ValueError(f'"{text}": write the number without separators, as in {whole}{unit}')
    total = Fraction(0)
    position = 0
    previous_ns: int | None = None
    while position < len(text):
        part = _PART.match(text, position)
        if part is None:
            raise ValueError(f'"{text}" is not a duration; examples are 30s, 5min and 1h30min')
        number = _normalize_decimal(text, number=part[1], unit=part[2])
        unit_ns = _parse_unit_ns(text, number=number, unit=part[2])
        if previous_ns is not None and unit_ns >= previous_ns:
            raise ValueError(f'"{text}": write each unit once, the longest first, as in 1h30min')
        total += Fraction(number) * unit_ns
        previous_ns = unit_ns
        position = part.end()
    if total.denominator != 1:
        raise ValueError(
            f'"{text}" is not a whole number of nanoseconds, the resolution of the clock'
        )
    return total.numerator


def _parse_clock_ns(text: str, first: str, second: str, third: str | None) -> int:
    if third is None:
        raise ValueError(f'"{text}" is ambiguous; write {first}h{second}min or {first}min{second}s')
    return int((int(first) * 3600 + int(second) * 60 + Fraction(third)) * NS_PER_S)


def _normalize_decimal(text: str, *, number: str, unit: str) -> str:
    """Return the number with a decimal point; raise ValueError if its separator is ambiguous."""
    whole, *decimals = re.split("[.,]", number)
    if not decimals:
        return number
    if len(decimals) > 1:
        only = "a point only" if "," in number else "one point"
        raise ValueError(f'"{text}": write the number with {only}, as in 1500.5{unit or "s"}')
    normalized = f"{whole}.{decimals[0]}"
    # Many locales separate thousands with a point, but programs log seconds with three decimals.
    may_be_thousands = "," in number or (number.endswith("0") and unit != "s")
    if len(decimals[0]) == 3 and whole.strip("0") and may_be_thousands:
        alternatives = f"{whole}{decimals[0]}{unit} or {normalized.rstrip('0').rstrip('.')}{unit}"
        raise ValueError(f'"{text}" is ambiguous; write {alternatives}')
    return normalized


def _parse_unit_ns(text: str, *, number: str, unit: str) -> int:
    unit_ns = _UNITS_NS.get(unit) or _UNITS_NS.get(_UNIT_ALIASES.get(unit.lower(), unit.lower()))
    if unit_ns is not None and unit != "M":
        return unit_ns
    if not unit:
        raise ValueError(f'"{text}" has no unit; write {number}s, {number}ms or {number}min')
    if unit in ("m", "M"):
        # "m" means minutes to systemd, but could also be intended as milliseconds or months.
        raise ValueError(
            f'"{text}": the unit "{unit}" is ambiguous; write {number}min or {number}ms'
        )
    if unit.lower() in ("mo", "mon", "month", "months"):
        days = round(float(number) * YEAR_NS / 12 / _UNITS_NS["d"])
        raise ValueError(f'"{text}": months differ in length; write {days}d or {days // 7}w')
    # Typos are usually at the end of a word. A different first letter suggests another language.
    candidates = [name for name in (*_UNITS_NS, *_UNIT_ALIASES) if name[0] == unit[0].lower()]
    suggestion = next(iter(difflib.get_close_matches(unit.lower(), candidates, n=1)), None)
    if suggestion is None:
        raise ValueError(f'"{text}": unknown unit "{unit}"; the units are {", ".join(_UNITS_NS)}')
    symbol = _UNIT_ALIASES.get(suggestion, suggestion)
    raise ValueError(f'"{text}": unknown unit "{unit}"; did you mean {number}{symbol}?')


def format_duration(ns: int) -> str:
    """Return the shortest text that `parse_duration` parses to exactly `ns`.

    Numbers below 1 are avoided (`30min`, not `0.5h`). Ties go to the text without a decimal point,
    then to the longer unit. Raises ValueError if `ns` is negative.
    """
    if ns < 0:
        raise ValueError(f"{ns} ns is negative; a duration must be at least 0")
    if ns == 0:
        return "0s"
    texts = [
        f"{number}{unit}"
        for unit, unit_ns in _UNITS_NS.items()
        if ns >= unit_ns and (number := _format_decimal(ns, unit_ns)) is not None
    ]
    texts.append(_format_compound(ns))
    # min() returns the first of equal items, and the units are listed longest first.
    return min(texts, key=lambda text: (len(text), "." in text))


def _format_decimal(ns: int, unit_ns: int) -> str | None:
    """Format ns / unit_ns as an exact decimal, or return None if it does not terminate."""
    whole, rest = divmod(ns, unit_ns)
    digits = ""
    # A terminating decimal has at most 16 digits: a day is 2**16 * 3**3 * 5**11 ns, and no unit has
    # more factors of 2 or 5.
    while rest and len(digits) < 16:
        digit, rest = divmod(rest * 10, unit_ns)
        digits += str(digit)
    if rest:
        return None
    return f"{whole}.{digits}" if digits else str(whole)


def _format_compound(ns: int) -> str:
    text = ""
    for unit, unit_ns in _UNITS_NS.items():
        count, ns = divmod(ns, unit_ns)
        if count:
            text += f"{count}{unit}"
    return text
