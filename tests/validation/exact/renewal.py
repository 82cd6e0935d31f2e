"""Alternating renewal processes with four uptime distributions.

Availability depends only on the means, and the variance of downtime on the first two moments. A
unit that is already in service at the start fails once on average within one mean lifetime,
whatever the distribution, because its first uptime is a residual lifetime.
"""

import math
from functools import partial
from typing import Final, NamedTuple

from sengu.sim.distributions import Distribution, Exponential, Fixed, Gamma, Lognormal, Weibull
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect, FaultBoard
from tests.validation.exact.model import Family, Model, Row, Samples, estimate_variance, mean_of
from tests.validation.exact.parts import HOUR_S, Outages, Unit, board_of, hours, wear

MTTF_H, MTTR_H = 1000.0, 4.0
_MTTF_S: Final = MTTF_H * HOUR_S
_WARM_UP_H: Final = 5000.0
_MEASURED_H: Final = 100_000.0
_UNITS_IN_SERVICE: Final = 250


class UpTimes(NamedTuple):
    """An uptime distribution with a mean of 1000 h, and its coefficient of variation."""

    name: str
    distribution: Distribution
    variation: float


def _weibull_variation(shape: float) -> float:
    return math.sqrt(math.gamma(1 + 2 / shape) / math.gamma(1 + 1 / shape) ** 2 - 1)


_LOG_SD: Final = 1.0

UP_TIMES: Final = (
    UpTimes("exponential", Exponential(_MTTF_S), 1.0),
    UpTimes("Weibull 0.7", Weibull.from_mean_shape(_MTTF_S, 0.7), _weibull_variation(0.7)),
    UpTimes(
        "lognormal 1.0",
        Lognormal(_MTTF_S * math.exp(-(_LOG_SD**2) / 2), _LOG_SD),
        math.sqrt(math.expm1(_LOG_SD**2)),
    ),
    UpTimes("always the same", Fixed(_MTTF_S), 0.0),
)

DOWN_LOG_SD: Final = 1.4
"""The repair-time sigma of the published variance; its fourth moment is too large to sample."""

DOWN_SHAPE: Final = 2.0
"""The shape of the gamma repair times on which the variance is judged."""


def variance_rate_h(up_variation: float, down_variation: float) -> float:
    """Return the asymptotic variance of downtime per hour of operation, in hours."""
    up_h, down_h = up_variation * MTTF_H, down_variation * MTTR_H
    return (MTTR_H**2 * up_h**2 + MTTF_H**2 * down_h**2) / (MTTF_H + MTTR_H) ** 3


def _simulate_downtime_h(kernel: Kernel, every: Distribution, lasts: Distribution) -> float:
    board = board_of(kernel)
    unit = Unit(kernel, "unit")
    wear(kernel, board, unit.path, unit.effect(), every, lasts=lasts)
    outages = Outages(kernel, "outages", unit.is_good)
    kernel.run_until(hours(_WARM_UP_H))
    outages.restart()
    kernel.run_until(hours(_WARM_UP_H + _MEASURED_H))
    return outages.down_h()


def _run(every: Distribution, kernel: Kernel) -> tuple[float, float]:
    """Return the hours of downtime with gamma repairs, and the failures in the first lifetime."""
    down_h = _simulate_downtime_h(kernel, every, Gamma(DOWN_SHAPE, MTTR_H * HOUR_S))
    return down_h, _count_first_lifetime_failures(kernel, every)


def _count_first_lifetime_failures(kernel: Kernel, every: Distribution) -> float:
    """Return the failures per unit within one mean lifetime, for units already in service."""
    failures = 0

    def count_failure() -> None:
        nonlocal failures
        failures += 1

    board = FaultBoard(kernel, board_of(kernel).trace, "first-lives")
    for number in range(_UNITS_IN_SERVICE):
        wear(kernel, board, f"in-service/{number}", Effect(count_failure, lambda: None), every)
    kernel.run_until(kernel.now + hours(MTTF_H))
    return failures / _UNITS_IN_SERVICE


def _make_rows(up: UpTimes, samples: Samples) -> list[Row]:
    share = samples[:, 0] / _MEASURED_H
    exact = MTTR_H / (MTTF_H + MTTR_H)
    rate_h = variance_rate_h(up.variation, 1 / math.sqrt(DOWN_SHAPE))
    variance, error = estimate_variance(samples[:, 0])
    return [
        Row(f"{up.name}: unavailability", exact, *mean_of(share), printed="0.00398406"),
        Row(
            "    variance of the downtime, over T",
            rate_h,
            variance / _MEASURED_H,
            error / _MEASURED_H,
            "h",
        ),
        Row("    failures in the first mean life in service", 1.0, *mean_of(samples[:, 1])),
    ]


def _run_published_case(kernel: Kernel) -> tuple[float]:
    distribution = Lognormal(MTTR_H * HOUR_S * math.exp(-(DOWN_LOG_SD**2) / 2), DOWN_LOG_SD)
    return (_simulate_downtime_h(kernel, UP_TIMES[1].distribution, distribution),)


def _make_published_rows(samples: Samples) -> list[Row]:
    rate_h = variance_rate_h(UP_TIMES[1].variation, math.sqrt(math.expm1(DOWN_LOG_SD**2)))
    variance, error = estimate_variance(samples[:, 0])
    return [
        Row(
            "Weibull 0.7, repairs lognormal 1.4: variance over T",
            rate_h,
            variance / _MEASURED_H,
            error / _MEASURED_H,
            "h",
            "0.13024",
        )
    ]


FAMILY: Final = Family(
    "Alternating renewal: mean uptime 1000 h, mean repair 4 h (gamma 2), four distributions",
    (
        *(
            Model(
                f"renewal/{up.name}",
                partial(_run, up.distribution),
                partial(_make_rows, up),
                1000,
                25,
            )
            for up in UP_TIMES
        ),
        Model("renewal/printed", _run_published_case, _make_published_rows, 1000, 30),
    ),
)
