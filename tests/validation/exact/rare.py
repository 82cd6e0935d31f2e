"""Three types of two units each; the system fails when both units of a type are down.

This is a rare-event benchmark. A regenerative cycle starts and ends with all units
up, and crude simulation can barely resolve its probability of a system failure. At a thousand times
these rates, the same exact solution is checked to about 1 %.
"""

import math
from collections.abc import Iterator
from functools import partial
from typing import Final, NamedTuple

import numpy as np

from sengu.sim.engine import Kernel
from sengu.sim.metering import StateMeter
from tests.validation.exact.markov import Chain
from tests.validation.exact.model import Family, Model, Row, Samples, ratio_of
from tests.validation.exact.parts import Outages, Unit, board_of, exponential_h, hours, wear

MTTR_H: Final = 1.0


class Rates(NamedTuple):
    """The hourly failure rate of each type, the length of a run, and the published figures."""

    name: str
    per_hour: tuple[float, float, float]
    measured_h: float
    printed_unavailability: str = ""
    printed_mttf_h: str = ""
    printed_share: str = ""


CASES: Final = (
    Rates("1e-4", (1e-4, 1e-5, 1e-6), 5e6, "1.0098998304e-8", "4.951477e7", "9.09931486e-5"),
    Rates("0.1", (0.1, 0.01, 0.001), 2e3),
)

Down = tuple[int, ...]
"""The number of failed units of each type."""


def _has_failed(down: Down) -> bool:
    return 2 in down


def _list_transitions(rates: Rates, down: Down) -> Iterator[tuple[float, Down]]:
    for kind, per_hour in enumerate(rates.per_hour):
        for step, rate in ((1, (2 - down[kind]) * per_hour), (-1, down[kind] / MTTR_H)):
            if rate:
                yield rate, (*down[:kind], down[kind] + step, *down[kind + 1 :])


def unavailability(rates: Rates) -> float:
    """Return the fraction of time for which both units of some type are down."""
    up = 1.0
    for per_hour in rates.per_hour:
        up *= 1 - (per_hour * MTTR_H / (1 + per_hour * MTTR_H)) ** 2
    return 1 - up


def mttf_h(rates: Rates) -> float:
    """Return the mean hours from all units up to the first system failure."""
    spent, _ = Chain[Down](
        (0, 0, 0), partial(_list_transitions, rates), until=_has_failed
    ).absorption()
    return float(spent.sum())


def p_failure_in_cycle(rates: Rates) -> float:
    """Return the probability of a system failure within one regenerative cycle."""
    total = sum(rates.per_hour)
    share = 0.0
    for kind, per_hour in enumerate(rates.per_hour):
        first = tuple(int(other == kind) for other in range(3))
        chain = Chain(
            first,
            partial(_list_transitions, rates),
            until=lambda down: _has_failed(down) or not any(down),
        )
        _, ends = chain.absorption()
        share += per_hour / total * float(ends @ chain.where(_has_failed))
    return share


class Cycles:
    """Counts of regenerative cycles and of failed cycles, and the time before failures."""

    def __init__(self) -> None:
        self.count = 0
        self.failed = 0
        self.before_failure_h = 0.0
        self._failed = False

    def add(self, condition: str, start_ns: int, end_ns: int) -> None:
        """Record one interval spent in a condition."""
        if condition == "down":
            self._failed = True
        elif condition == "all good":
            self.failed += self._failed
            self._failed = False
            self.count += 1
        if not self._failed:
            # Exclude the part of a cycle that follows a system failure.
            self.before_failure_h += (end_ns - start_ns) / hours(1)


def _run(rates: Rates, kernel: Kernel) -> list[float]:
    """Return unavailability, cycles, failed cycles, and hours before failures."""
    board = board_of(kernel)
    lasts = exponential_h(MTTR_H)
    pairs = []
    for kind, per_hour in enumerate(rates.per_hour):
        pair = [Unit(kernel, f"type/{kind}/{number}") for number in range(2)]
        for unit in pair:
            every = exponential_h(1 / per_hour)
            wear(kernel, board, unit.path, unit.effect(), every, lasts=lasts)
        pairs.append(pair)

    def is_working() -> bool:
        return board.active < 2 or all(first.good or second.good for first, second in pairs)

    def condition() -> str:
        if not is_working():
            return "down"
        return "some bad" if board.active else "all good"

    outages = Outages(kernel, "system", is_working)
    meter = StateMeter(kernel, "condition", condition, "all good")
    cycles = Cycles()
    meter.listen(cycles.add)
    kernel.run_until(hours(rates.measured_h))
    return [
        outages.down_h() / rates.measured_h,
        cycles.count,
        cycles.failed,
        cycles.before_failure_h,
    ]


def _compute_standard_error(rates: Rates, replications: int) -> float:
    """Return the exact standard error, which a sample with few outages underestimates."""
    chain = Chain[Down]((0, 0, 0), partial(_list_transitions, rates))
    return math.sqrt(
        chain.variance_rate(chain.where(_has_failed)) / (rates.measured_h * replications)
    )


def _make_rows(rates: Rates, samples: Samples) -> list[Row]:
    down, cycles, failed, before_h = samples.T
    exact = p_failure_in_cycle(rates)
    return [
        Row(
            f"{rates.name} an hour: unavailability",
            unavailability(rates),
            float(np.mean(down)),
            _compute_standard_error(rates, len(down)),
            printed=rates.printed_unavailability,
        ),
        Row(
            "    P(failure in a cycle)",
            exact,
            *ratio_of(failed, cycles),
            printed=rates.printed_share,
        ),
        Row("    MTTF", mttf_h(rates), *ratio_of(before_h, failed), "h", rates.printed_mttf_h),
    ]


FAMILY: Final = Family(
    "Rare events: three types of two units, rates 100 : 10 : 1, repair 1 h",
    tuple(
        Model(f"rare/{case.name}", partial(_run, case), partial(_make_rows, case), 1000, 20)
        for case in CASES
    ),
)
