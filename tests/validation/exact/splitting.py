"""Multilevel splitting for n units down at once, which is too rare for plain runs.

The units are independent, work at time 0, and each has a repairer. All are down at time t with
probability p(t)^n, where p(t) = r / (1 + r) (1 - exp(-(1 / MTTF + 1 / MTTR) t)) and r = MTTR /
MTTF.
"""

from __future__ import annotations

from functools import partial
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.study.estimators.splitting.restart import Splits, simulate_tree
from sengu.sim.engine import Kernel
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of
from tests.validation.exact.parts import (
    HOUR_S,
    Outages,
    board_of,
    exponential_h,
    hours,
    make_crew,
    make_failing_units,
)

MTTR_H: Final = 1.0
MEASURED_H: Final = 100.0


class Units(NamedTuple):
    """The number of units, their MTTF, and the splitting factor at each level."""

    number: int
    mttf_h: float
    splits: tuple[int, ...]

    @property
    def name(self) -> str:
        """The label in reports."""
        return f"{self.number} of {self.number} down, MTTF {self.mttf_h:g} h"


CASES: Final = (
    Units(3, 20.0, (5, 10)),
    Units(4, 50.0, (16, 32, 32)),
)


class UnitsWalk:
    """A trajectory whose level is the number of failed units."""

    def __init__(self, units: Units, seed: int, replication: int) -> None:
        self.kernel = Kernel(seed=seed, replication=replication)
        self._board = board_of(self.kernel)
        crew = make_crew(self.kernel, units.number, exponential_h(MTTR_H))
        every = exponential_h(units.mttf_h)
        make_failing_units(self.kernel, self._board, units.number, every, crew=crew)
        self._outages = Outages(self.kernel, "system", lambda: self._board.active < units.number)

    def level(self) -> int:
        """Return the number of failed units."""
        return self._board.active

    def harm_s(self) -> float:
        """Return the seconds for which all units were down."""
        return HOUR_S * self._outages.down_h()


def _run(units: Units, kernel: Kernel) -> tuple[float]:
    """Return the hours with all units down, estimated from one splitting tree."""
    begin = partial(UnitsWalk, units, kernel.streams.seed, kernel.streams.replication)
    tree = simulate_tree(begin, Splits(units.splits), hours(MEASURED_H))
    return (tree.harm_s / HOUR_S,)


def down_h(units: Units) -> float:
    """Return the exact expected hours with all units down."""
    from scipy.integrate import quad

    ratio, per_h = MTTR_H / units.mttf_h, 1 / units.mttf_h + 1 / MTTR_H

    def all_down(at_h: float) -> float:
        return float((ratio / (1 + ratio) * -np.expm1(-per_h * at_h)) ** units.number)

    return float(quad(all_down, 0, MEASURED_H, limit=200, epsabs=0)[0])


def _make_rows(units: Units, samples: Samples) -> list[Row]:
    return [Row(units.name, down_h(units), *mean_of(samples[:, 0]), f"h in {MEASURED_H:g} h")]


def model_of(units: Units) -> Model:
    """Return a model in which each replication is one splitting tree.

    With all splitting factors 1, a replication is a plain run.
    """
    return Model(
        f"splitting/{units.name}", partial(_run, units), partial(_make_rows, units), 400, 8
    )


FAMILY: Final = Family(
    "Splitting: all units down at once, MTTR 1 h", tuple(model_of(units) for units in CASES)
)
