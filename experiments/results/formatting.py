"""Human-readable formats for durations, counts and rates.

Estimates have two significant digits. To format a confidence interval, pass one of these functions
to `Interval.text`: ``downtime.text(format_minutes)``. For durations that must be parsed again, as
in a design file, use `sim.clock.format_duration`.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Final

from sengu.sim.clock import YEAR_S

Formatter = Callable[[float], str]

_MINUTE_S: Final = 60
_HOUR_S: Final = 3600
_DAY_S: Final = 86_400


def short_number(value: float, digits: int = 2) -> str:
    """Round to significant digits: ``0.012``, ``46``, ``250,000``, ``7.8 million``."""
    if value == 0 or not math.isfinite(value):
        return f"{abs(value) if value == 0 else value:g}"
    value = float(f"{value:.{digits}g}")
    size = abs(value)
    if not 1e-6 <= size < 1e12:
        return f"{value:.{digits}g}"
    for scale, word in ((1e9, "billion"), (1e6, "million")):
        if size >= scale:
            return f"{value / scale:g} {word}"
    text = f"{value:,.{max(0, digits - 1 - math.floor(math.log10(size)))}f}"
    return text.rstrip("0").rstrip(".") if "." in text else text


def format_seconds(seconds: float) -> str:
    """Format an estimated duration: ``0.2 s``, ``7.5 min``, ``1 h 45 min``, ``20 years``."""
    if seconds < 0:
        return f"-{format_seconds(-seconds)}"
    if 0 < seconds < 0.095:
        return f"{max(1, round(1000 * seconds))} ms"
    if seconds < 89.5:
        return f"{short_number(round(seconds, 1))} s"
    if seconds < 59.5 * _MINUTE_S:
        return f"{short_number(seconds / _MINUTE_S)} min"
    if seconds < 10 * _HOUR_S:
        hours, minutes = divmod(5 * round(seconds / _MINUTE_S / 5), 60)
        return f"{hours} h {minutes} min" if minutes else f"{hours} h"
    if seconds < 23.5 * _HOUR_S:
        return f"{seconds / _HOUR_S:.0f} h"
    unit_s, unit = (_DAY_S, "day") if seconds < 0.95 * YEAR_S else (YEAR_S, "year")
    number = short_number(round(seconds / unit_s, 1))
    return f"{number} {unit}{'s' * (number != '1')}"


def format_minutes(minutes: float) -> str:
    """Like `format_seconds`, for a value in minutes."""
    return format_seconds(_MINUTE_S * minutes)


def format_elapsed(seconds: float) -> str:
    """Format the duration of one event in two units: ``4.2 s``, ``12 min 5 s``, ``2 d 4 h``."""
    if seconds < 59.5:
        return f"{seconds:.1f} s" if seconds < 10 else f"{seconds:.0f} s"
    total_s = round(seconds)
    if total_s < _HOUR_S:
        parts = (total_s // _MINUTE_S, "min"), (total_s % _MINUTE_S, "s")
    elif total_s < _DAY_S:
        parts = (total_s // _HOUR_S, "h"), (total_s % _HOUR_S // _MINUTE_S, "min")
    else:
        parts = (total_s // _DAY_S, "d"), (total_s % _DAY_S // _HOUR_S, "h")
    return " ".join(f"{number} {unit}" for number, unit in parts if number)


def format_clock(seconds: float) -> str:
    """Format the time since the first fault as ``h:mm:ss``, with decimals if needed."""
    sign = "-" if seconds < -5e-4 else ""
    minutes, rest_ms = divmod(round(abs(seconds) * 1000), 60_000)
    hours, minutes = divmod(minutes, 60)
    fraction = f".{rest_ms % 1000:03d}".rstrip("0").rstrip(".")
    return f"{sign}{hours}:{minutes:02d}:{rest_ms // 1000:02d}{fraction}"


def format_percent(share: float) -> str:
    """Format a share as a percentage, with more digits near 100 %: ``7.5 %``, ``99.95 %``."""
    if 0.99 < share < 1:
        decimals = min(12, math.ceil(-math.log10(1 - share)) - 1)

        # Rounding must not add a nine: 99.9895 % misses an SLO of 99.99 %.
        percent = round(100 * share, 12)
        next_nines = round(100 - 10.0 ** (1 - decimals), 12)
        if percent < next_nines <= round(percent, decimals):
            share = (next_nines - 10.0**-decimals) / 100
        return f"{100 * share:.{decimals}f}".rstrip("0").rstrip(".") + " %"
    return f"{short_number(100 * share)} %"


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
    return f"once in {short_number(max(2, round(1 / per_year)))} years"


def format_range(low: float, high: float, number: Formatter = short_number) -> str:
    """Format two bounds, writing a shared unit once: ``0.2 to 0.4 s``, ``16 min to 5 h``.

    Bounds that round to the same text are written as one number.
    """
    first, last = number(low), number(high)
    if first == last:
        return first
    (digits, _, unit), last_unit = first.partition(" "), last.partition(" ")[2]
    is_shared = (
        unit == last_unit and " " not in unit
    )  # Do not mistake the "h 35 min" of "1 h 35 min" for a unit.
    return f"{digits if is_shared or digits == '0' else first} to {last}"


def format_odds(probability: float, period: str) -> str:
    """Format the probability that a period has an event: ``1 year in 9``, ``3 years in 10``."""
    if probability > 0.95:
        return f"nearly every {period}"
    if probability > 0.25:
        return f"{round(10 * probability)} {period}s in 10"
    return f"1 {period} in {short_number(round(1 / probability))}"
