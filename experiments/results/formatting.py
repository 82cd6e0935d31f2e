"""Human-readable formats for durations, counts and rates.

Estimates have two significant digits, and three from 100 min on. To format a confidence interval,
pass one of these functions to `Interval.text`: ``downtime.text(format_minutes)``. For durations
that must be parsed again, as in a design file, use `sim.clock.format_duration`.
"""

import math
from collections.abc import Callable
from typing import Final

from sengu.sim.clock import YEAR_S

Formatter = Callable[[float], str]

_MINUTE_S: Final = 60
_HOUR_S: Final = 3600
_DAY_S: Final = 86_400

MINUTES_FROM_S: Final = 89.5
HOURS_FROM_S: Final = 1000 * _MINUTE_S
DAYS_FROM_S: Final = 2 * _DAY_S
"""Heuristic: the duration from which each unit is used, in sentences, tables and figures alike."""


def short_number(value: float, digits: int = 2) -> str:
    """Round to significant digits: ``0.012``, ``46``, ``250,000``, ``7.8 million``."""
    if value == 0:
        return "0"
    if not math.isfinite(value):
        return f"{value:g}"

    value = float(f"{value:.{digits}g}")
    size = abs(value)
    if not 1e-6 <= size < 1e12:
        return f"{value:.{digits}g}"
    for scale, word in ((1e9, "billion"), (1e6, "million")):
        if size >= scale:
            return f"{value / scale:g} {word}"

    exponent = math.floor(math.log10(size))
    decimals = max(0, digits - 1 - exponent)
    text = f"{value:,.{decimals}f}"
    return text.rstrip("0").rstrip(".") if "." in text else text


def format_seconds(seconds: float) -> str:
    """Format an estimated duration: ``0.2 s``, ``7.5 min``, ``106 min``, ``20 years``."""
    if seconds < 0:
        return f"-{format_seconds(-seconds)}"

    unit, size_s = choose_unit(seconds)
    amount = seconds / size_s
    if unit == "ms":
        return f"{max(1, round(amount))} ms"
    if unit in ("days", "years"):
        return _format_with_noun(amount, unit.removesuffix("s"))
    return f"{format_in_unit(round(amount, 1) if unit == 's' else amount)} {unit}"


def choose_unit(seconds: float) -> tuple[str, float]:
    """Return the unit for a duration, and its seconds.

    Exactly so many hours or days are an input, such as an MTTR, and keep that unit.
    """
    if 0 < seconds < 0.095:
        return "ms", 0.001
    if seconds < MINUTES_FROM_S:
        return "s", 1.0
    if seconds >= 0.95 * YEAR_S:
        return "years", YEAR_S
    if seconds >= DAYS_FROM_S or _is_multiple(seconds, _DAY_S):
        return "days", _DAY_S
    if seconds >= HOURS_FROM_S or _is_multiple(seconds, _HOUR_S):
        return "h", _HOUR_S
    return "min", _MINUTE_S


def format_in_unit(amount: float) -> str:
    """Format the number of a duration, without its unit: ``8.5``, ``106``."""
    return short_number(amount, 3 if amount >= 100 else 2)


def _is_multiple(seconds: float, unit_s: float) -> bool:
    return math.isclose(seconds, unit_s * round(seconds / unit_s))


def _format_with_noun(amount: float, noun: str) -> str:
    number = short_number(round(amount, 1))
    return f"1 {noun}" if number == "1" else f"{number} {noun}s"


def format_minutes(minutes: float) -> str:
    """Like `format_seconds`, for a value in minutes."""
    return format_seconds(_MINUTE_S * minutes)


def format_elapsed(seconds: float) -> str:
    """Format the duration of one event in two units: ``4.2 s``, ``12 min 5 s``, ``2 d 4 h``."""
    if seconds < 59.5:
        return f"{seconds:.1f} s" if seconds < 10 else f"{seconds:.0f} s"

    days, rest_s = divmod(round(seconds), _DAY_S)
    hours, rest_s = divmod(rest_s, _HOUR_S)
    minutes, rest_s = divmod(rest_s, _MINUTE_S)

    if days:
        parts = {"d": days, "h": hours}
    elif hours:
        parts = {"h": hours, "min": minutes}
    else:
        parts = {"min": minutes, "s": rest_s}
    return " ".join(f"{number} {unit}" for unit, number in parts.items() if number)


def format_clock(seconds: float) -> str:
    """Format the time since the first fault as ``h:mm:ss``, with decimals if needed."""
    sign = "-" if seconds < -5e-4 else ""
    minutes, rest_ms = divmod(round(abs(seconds) * 1000), 60_000)
    hours, minutes = divmod(minutes, 60)
    whole_s, rest_ms = divmod(rest_ms, 1000)

    fraction = f".{rest_ms:03d}".rstrip("0").rstrip(".")
    return f"{sign}{hours}:{minutes:02d}:{whole_s:02d}{fraction}"


def format_percent(share: float, digits: int = 2) -> str:
    """Format a share as a percentage, with more digits near 100 %: ``7.5 %``, ``99.95 %``."""
    if 0.99 < share < 1:
        decimals = min(12, math.ceil(-math.log10(1 - share)) + digits - 3)

        # Rounding must not add a nine: 99.9895 % misses an SLO of 99.99 %.
        percent = round(100 * share, 12)
        next_nines = round(100 - 10.0 ** (digits - 1 - decimals), 12)
        if percent < next_nines <= round(percent, decimals):
            share = (next_nines - 10.0**-decimals) / 100
        return f"{100 * share:.{decimals}f}".rstrip("0").rstrip(".") + " %"
    if 0.985 <= share < 0.99 and digits <= 3:
        return f"{min(100 * share, 98.9):.1f} %"
    return f"{short_number(100 * share, digits)} %"


def format_availability(share: float) -> str:
    """Like `format_percent`, but never rounded up to 90 % or 99 %: ``98.6 %``."""
    percent = round(100 * share, 12)
    for nines in (90, 99):
        if nines - 0.5 <= percent < nines:
            return f"{min(percent, nines - 0.1):.1f} %"
    return format_percent(share)


def format_rate(per_year: float) -> str:
    """Format a frequency: ``3 times a month``, ``once a year``, ``once in 12 years``."""
    if per_year <= 0:
        return "never"

    for unit, times in (("week", per_year / 52), ("month", per_year / 12), ("year", per_year)):
        if times >= 1.5:
            count = short_number(round(times))
            return f"twice a {unit}" if count == "2" else f"{count} times a {unit}"

    if per_year > 0.75:
        return "once a year"
    years = max(2, round(1 / per_year))
    return f"once in {short_number(years)} years"


def format_range(low: float, high: float, number: Formatter = short_number) -> str:
    """Format two bounds, writing a shared unit once: ``0.2 to 0.4 s``, ``16 min to 5 h``.

    Bounds that round to the same text are written as one number.
    """
    return join_range(number(low), number(high))


def join_range(first: str, last: str) -> str:
    """Like `format_range`, for two numbers that are already formatted."""
    if first == last:
        return first

    digits, _, unit = first.partition(" ")
    _, _, last_unit = last.partition(" ")
    # Do not mistake the "min 5 s" of "12 min 5 s" for a unit.
    shares_unit = unit == last_unit and " " not in unit
    if shares_unit or digits == "0":
        return f"{digits} to {last}"
    return f"{first} to {last}"


def format_odds(probability: float, period: str) -> str:
    """Format the probability that a period has an event: ``1 year in 9``, ``3 years in 10``."""
    if probability > 0.95:
        return f"nearly every {period}"
    if probability > 0.25:
        return f"{round(10 * probability)} {period}s in 10"
    return f"1 {period} in {short_number(round(1 / probability))}"
