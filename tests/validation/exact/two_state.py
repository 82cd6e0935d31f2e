"""A single unit with constant failure and repair rates.

Checks point and interval availability from a working start, and Takács's distribution of annual
downtime, which is the best single test of percentiles.
"""

import math
from typing import Final

import numpy as np
from scipy.optimize import brentq
from scipy.special import gammainc, gammaln

from sengu.sim.engine import Kernel
from sengu.sim.metering import Integral
from tests.validation.exact.model import (
    Family,
    Model,
    Row,
    Samples,
    estimate_quantile,
    mean_of,
    share_of,
)
from tests.validation.exact.parts import (
    HOUR_S,
    YEAR_H,
    Outages,
    Unit,
    board_of,
    exponential_h,
    hours,
    wear,
)

MTTF_H, MTTR_H = 1000.0, 2.0
OBSERVED_AT_H: Final = ((1.0, "0.000786577980"), (5.0, "0.001832982838"), (10.0, "0.001982692808"))
"""The observation times, and 1 minus the published availability at each."""

_UNITS: Final = 500

YEARLY_MTTF_H, YEARLY_MTTR_H = 4383.0, 4.0
PERCENTILES: Final = (
    (0.5, "352.33"),
    (0.9, "1133.08"),
    (0.95, "1427.23"),
    (0.99, "2065.24"),
    (0.999, "2913.62"),
)
"""The quantile levels of annual downtime, each with its published value in minutes."""
_YEARLY_UNITS: Final = 100


def availability_at(time_h: float, mttf_h: float, mttr_h: float) -> float:
    """Return the probability that a unit that is up at 0 is up at ``time_h``."""
    failure_rate, repair_rate = 1 / mttf_h, 1 / mttr_h
    total_rate = failure_rate + repair_rate
    return repair_rate / total_rate + failure_rate / total_rate * math.exp(-total_rate * time_h)


def availability_until(time_h: float, mttf_h: float, mttr_h: float) -> float:
    """Return the expected fraction of the time until ``time_h`` for which the unit is up."""
    failure_rate, repair_rate = 1 / mttf_h, 1 / mttr_h
    total_rate = failure_rate + repair_rate
    return repair_rate / total_rate - failure_rate / (total_rate**2 * time_h) * math.expm1(
        -total_rate * time_h
    )


def downtime_cdf(down_h: float, time_h: float, mttf_h: float, mttr_h: float) -> float:
    """Return P(downtime in ``time_h`` <= ``down_h``); failures are Poisson during uptime."""
    expected = (time_h - down_h) / mttf_h
    counts = np.arange(1, int(expected + 20 * math.sqrt(expected) + 60))
    weights = np.exp(counts * math.log(expected) - expected - gammaln(counts + 1))
    return math.exp(-expected) + float(weights @ gammainc(counts, down_h / mttr_h))


def _run_first_hours(kernel: Kernel) -> list[float]:
    """Return the fraction of units up at each observation, then the fraction of time up."""
    board = board_of(kernel)
    every, lasts = exponential_h(MTTF_H), exponential_h(MTTR_H)
    units = [Unit(kernel, f"unit/{number}") for number in range(_UNITS)]
    for unit in units:
        wear(kernel, board, unit.path, unit.effect(), every, lasts=lasts)
    down = Integral(kernel, "down", lambda: board.active)
    shares = []
    for observed_h, _ in OBSERVED_AT_H:
        kernel.run_until(hours(observed_h))
        shares.append(sum(unit.good for unit in units) / _UNITS)
    return [*shares, 1 - down.total() / (_UNITS * observed_h * HOUR_S)]


def _make_first_hours_rows(samples: Samples) -> list[Row]:
    rows = []
    for column, (observed_h, printed) in enumerate(OBSERVED_AT_H):
        exact = availability_at(observed_h, MTTF_H, MTTR_H)
        down = mean_of(1 - samples[:, column])
        rows.append(Row(f"P(down at {observed_h:g} h)", 1 - exact, *down, printed=printed))
    share = 1 - availability_until(observed_h, MTTF_H, MTTR_H)
    down = mean_of(1 - samples[:, -1])
    name = f"unavailability in the first {observed_h:g} h"
    return [*rows, Row(name, share, *down, printed="0.001600260917")]


def _run_year(kernel: Kernel) -> list[float]:
    """Return each unit's downtime in one year, in minutes."""
    board = board_of(kernel)
    every, lasts = exponential_h(YEARLY_MTTF_H), exponential_h(YEARLY_MTTR_H)
    outages = []
    for number in range(_YEARLY_UNITS):
        unit = Unit(kernel, f"unit/{number}")
        wear(kernel, board, unit.path, unit.effect(), every, lasts=lasts)
        outages.append(Outages(kernel, f"{unit.path}/outages", unit.is_good))
    kernel.run_until(hours(YEAR_H))
    return [60 * meter.down_h() for meter in outages]


def _make_year_rows(samples: Samples) -> list[Row]:
    minutes = samples.ravel()

    def cdf(down_min: float) -> float:
        return downtime_cdf(down_min / 60, YEAR_H, YEARLY_MTTF_H, YEARLY_MTTR_H)

    p_no_downtime = math.exp(-YEAR_H / YEARLY_MTTF_H)
    share, error = share_of((minutes == 0).astype(float), p_no_downtime)
    rows = [Row("P(no downtime in a year)", p_no_downtime, share, error, printed="0.135335")]
    mean = 60 * YEAR_H * (1 - availability_until(YEAR_H, YEARLY_MTTF_H, YEARLY_MTTR_H))
    rows.append(Row("mean annual downtime", mean, *mean_of(minutes), "min", "479.344"))
    for p, printed in PERCENTILES:
        exact = float(brentq(lambda x, p=p: cdf(x) - p, 1e-6, 60 * YEAR_H / 2))
        quantile = estimate_quantile(minutes, p, exact, cdf)
        rows.append(Row(f"p{100 * p:g} of annual downtime", exact, *quantile, "min", printed))
    return rows


FAMILY: Final = Family(
    "One unit, constant rates: MTTF 1000 h and MTTR 2 h; a year's downtime with 4383 h and 4 h",
    (
        Model("two-state/first-hours", _run_first_hours, _make_first_hours_rows, 400, 20),
        Model("two-state/year", _run_year, _make_year_rows, 500, 20),
    ),
)
