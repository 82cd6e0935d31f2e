"""The ticks of logarithmic axes, and their labels."""

import math

lazy from matplotlib.axis import Axis

from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.sim.clock import YEAR_S

_DURATIONS_S = (
    *(0.01, 0.1, 1, 10, 60, 600, 3600, 36_000, 86_400, 864_000),
    *(YEAR_S * years for years in (1, 10, 100, 1000)),
)
"""Tick positions for a logarithmic time axis."""


_CLOSE_DURATIONS_S = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 18_000)
"""The same for an axis that is too short for two of those."""


def log_tick_values(low: float, high: float, unit_s: float | None, limit: int = 9) -> list[float]:
    """Return at most ``limit`` round values between ``low`` and ``high``, for a log axis.

    If the axis shows durations, ``unit_s`` is its unit, and round durations are preferred.
    """
    if unit_s:
        for durations_s in (_DURATIONS_S, _CLOSE_DURATIONS_S):
            candidates = [duration_s / unit_s for duration_s in durations_s]
            ticks = [tick for tick in candidates if low <= tick <= high]
            if len(ticks) >= 2:
                return _thin_out(ticks, limit)

    # Try ever fewer ticks in each decade.
    subdivisions: list[tuple[float, ...]] = [(1, 2, 5), (1,)]
    if high < 10 * low:
        subdivisions.insert(0, (1, 1.5, 2, 3, 5, 7))
    exponents = range(math.floor(math.log10(low)), math.ceil(math.log10(high)) + 1)

    for multiples in subdivisions:
        candidates = [multiple * 10.0**exponent for exponent in exponents for multiple in multiples]
        ticks = [tick for tick in candidates if low <= tick <= high]
        if len(ticks) <= limit:
            break

    if not ticks:
        return [low, high]
    return _thin_out(ticks, limit)


def _thin_out(ticks: list[float], limit: int) -> list[float]:
    """Return every n-th tick, so that at most ``limit`` remain."""
    step = math.ceil(len(ticks) / limit)
    return ticks[::step]


def set_log_ticks(axis: Axis, unit_s: float | None = None, limit: int = 9) -> None:
    """Set the ticks of a logarithmic axis from its current limits."""
    low, high = axis.get_view_interval()
    ticks = log_tick_values(low, high, unit_s, limit)
    labels = [format_seconds(tick * unit_s) if unit_s else format_tick(tick) for tick in ticks]

    axis.set_ticks([], minor=True)
    axis.set_ticks(ticks, labels)


def format_tick(value: float, _position: float = 0) -> str:
    """Format a tick value, such as ``1,250`` or ``2.5 million``."""
    return short_number(round(value, 12), digits=4)
