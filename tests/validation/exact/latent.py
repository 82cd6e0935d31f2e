"""A standby unit with latent failures, which only a periodic test reveals.

The failure is a dormant fault. The test is a ticker, which sleeps while the unit works.
"""

import math
from collections.abc import Callable
from functools import partial
from typing import Final

from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect
from sengu.sim.grid import Regular
from sengu.sim.state import hidden
from sengu.sim.ticker import Ticker
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of
from tests.validation.exact.parts import (
    Outages,
    Unit,
    board_of,
    exponential_h,
    hours,
    make_crew,
    wear,
)

MTTF_H: Final = 1000.0
TESTS: Final = ((24.0, "0.01190"), (168.0, "0.07949"), (720.0, "0.28716"))
"""The test intervals in hours, each with its published unavailability."""
_MEASURED_H: Final = 720.0 * 140
"""A multiple of all test intervals; each test resets the system to its initial state."""


def unavailability(test_every_h: float) -> float:
    """Return the fraction of time for which the standby would not work."""
    share = test_every_h / MTTF_H
    return 1 + math.expm1(-share) / share


class Standby(Unit):
    """A unit whose failure stays undetected until :meth:`test`."""

    notice: Callable[[], object] | None = hidden(None)

    def effect(self) -> Effect:
        return Effect(self._fail, self._recover, await_notice=self._await)

    def _await(self, notice: Callable[[], object]) -> None:
        self.notice = notice

    def test(self) -> None:
        """Detect a failure, if there is one."""
        if not self.good and self.notice is not None:
            self.notice()


def _run(test_every_h: float, kernel: Kernel) -> tuple[float]:
    board = board_of(kernel)
    # A detected failure is repaired immediately.
    crew = make_crew(kernel, 1, Fixed(0.0))
    unit = Standby(kernel, "stand-by")
    wear(kernel, board, unit.path, unit.effect(), exponential_h(MTTF_H), crew=crew)
    grid = Regular(phase_ns=hours(test_every_h), period_ns=hours(test_every_h))
    Ticker(kernel, "stand-by/test", grid, guard=lambda: not unit.good, act=unit.test)
    outages = Outages(kernel, "outages", unit.is_good)
    kernel.run_until(hours(_MEASURED_H))
    return (outages.down_h() / _MEASURED_H,)


def _make_rows(test_every_h: float, printed: str, samples: Samples) -> list[Row]:
    exact = unavailability(test_every_h)
    name = f"tested every {test_every_h:g} h: unavailability"
    return [Row(name, exact, *mean_of(samples[:, 0]), printed=printed)]


FAMILY: Final = Family(
    "A standby with latent failures and periodic tests, MTTF 1000 h",
    tuple(
        Model(
            f"latent/{every_h:g}",
            partial(_run, every_h),
            partial(_make_rows, every_h, printed),
            1000,
            50,
        )
        for every_h, printed in TESTS
    ),
)
