"""The machine repair model of queueing theory: ten machines and a limited crew."""

from functools import partial
from typing import Final, NamedTuple

import numpy as np

from sengu.sim.engine import Kernel
from sengu.sim.metering import StateMeter
from tests.validation.exact.k_of_n import compute_failed_distribution
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of
from tests.validation.exact.parts import (
    board_of,
    exponential_h,
    hours,
    make_crew,
    make_failing_units,
)

MACHINES: Final = 10
MTTF_H: Final = 100.0
MTTR_H: Final = 10.0
_WARM_UP_H: Final = 500.0
_MEASURED_H: Final = 5_000.0


class Crew(NamedTuple):
    """A crew size, and the published mean values for it."""

    size: int
    down: str
    waiting: str
    availability: str
    utilisation: str


CREWS: Final = (
    Crew(1, "2.14582343", "1.36040577", ".78541766", ".78541766"),
    Crew(2, "1.03863782", "0.14250160", ".89613622", ".44806811"),
)


def _run(size: int, kernel: Kernel) -> list[float]:
    """Return the fraction of time with 0, 1, ... machines down."""
    board = board_of(kernel)
    crew = make_crew(kernel, size, exponential_h(MTTR_H))
    make_failing_units(kernel, board, MACHINES, exponential_h(MTTF_H), crew=crew)
    kernel.run_until(hours(_WARM_UP_H))
    meter = StateMeter(kernel, "down", lambda: board.active, board.active)
    kernel.run_until(hours(_WARM_UP_H + _MEASURED_H))
    meter.close()
    return [meter.totals_ns.get(down, 0) / hours(_MEASURED_H) for down in range(MACHINES + 1)]


def _make_rows(crew: Crew, samples: Samples) -> list[Row]:
    probabilities = compute_failed_distribution(MACHINES, crew.size, MTTF_H, MTTR_H)
    down = np.arange(MACHINES + 1)
    figures = (
        ("machines down", down, crew.down),
        ("machines waiting", np.maximum(down - crew.size, 0), crew.waiting),
        ("availability of a machine", 1 - down / MACHINES, crew.availability),
        ("utilisation of the crew", np.minimum(down, crew.size) / crew.size, crew.utilisation),
    )
    return [
        Row(
            f"crew of {crew.size}: {name}",
            float(probabilities @ values),
            *mean_of(samples @ values),
            printed=printed,
        )
        for name, values, printed in figures
    ]


FAMILY: Final = Family(
    "Machine repair: ten machines, MTTF 100 h, MTTR 10 h",
    tuple(
        Model(
            f"machine-repair/{crew.size}",
            partial(_run, crew.size),
            partial(_make_rows, crew),
            500,
            30,
        )
        for crew in CREWS
    ),
)
