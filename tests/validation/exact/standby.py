"""An active/standby pair with imperfect coverage and a failover delay.

A failure of the active unit is covered with probability c: failover is then automatic and takes a
minute on average; otherwise it is manual and takes an hour. Repair starts after the failover, and
nothing else fails meanwhile. A unit's failure rate depends on its role: each unit has one fault
source per role, and a fault for the other role is ignored. This is exact because uptimes are
exponential.
"""

from functools import partial
from typing import Final, NamedTuple

from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect
from sengu.sim.metering import StateMeter
from sengu.sim.repair import Crew
from sengu.sim.state import Entity, hidden, state
from sengu.sim.streams import Stream
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of, ratio_of
from tests.validation.exact.parts import YEAR_H, board_of, exponential_h, hours, make_crew, wear

MTTR_H: Final = 4.0
FAILOVER_H: Final = 1 / 60
MANUAL_FAILOVER_H: Final = 1.0
LONG_MTTF_H: Final = 1000.0
SHORT_MTTF_H: Final = 25.0

BOTH, AUTOMATIC, MANUAL, ONE, NONE = "both", "automatic", "by hand", "one", "none"


class Design(NamedTuple):
    """The MTTF of the active and the standby unit (None: cold), the coverage and the crew size.

    The published figures are the downtime per year and the mean time to an uncovered failure.
    """

    name: str
    active_h: float
    idle_h: float | None
    p_covered: float
    people: int
    printed_min: str = ""
    printed_mttf_h: str = ""


DESIGNS: Final = (
    Design("cold, c = 1, crew 1", LONG_MTTF_H, None, 1.0, 1, "17.1124", "252000"),
    Design("cold, c = .95, crew 1", LONG_MTTF_H, None, 0.95, 1, "42.8661", "18662.96"),
    Design("warm, c = .95, crew 2", LONG_MTTF_H, 5 * LONG_MTTF_H, 0.95, 2, "39.4824", "18405.11"),
    Design("hot, c = 1, crew 2", LONG_MTTF_H, LONG_MTTF_H, 1.0, 2, "17.0444", "126500"),
    Design("hot, c = .9, crew 1", LONG_MTTF_H, LONG_MTTF_H, 0.9, 1),
    Design("hot, c = .9, crew 1, MTTF 25 h", SHORT_MTTF_H, SHORT_MTTF_H, 0.9, 1),
    Design("cold, c = .8, crew 2, MTTF 25 h", SHORT_MTTF_H, None, 0.8, 2),
)

_FAILURES: Final = 200
_WARM_UP_H: Final = 100.0


def long_run(design: Design) -> dict[str, float]:
    """Return the stationary probability of each condition."""
    active, repair = 1 / design.active_h, 1 / MTTR_H
    idle = 0.0 if design.idle_h is None else 1 / design.idle_h
    one_up = (active + idle) / repair
    weights = {
        BOTH: 1.0,
        AUTOMATIC: design.p_covered * active * FAILOVER_H,
        MANUAL: (1 - design.p_covered) * active * MANUAL_FAILOVER_H,
        ONE: one_up,
        NONE: active / (design.people * repair) * one_up,
    }
    total = sum(weights.values())
    return {condition: weight / total for condition, weight in weights.items()}


def mttf_h(design: Design) -> float:
    """Return the mean hours in service from two working units to the first uncovered failure.

    A failure of the last working unit is uncovered. Time in automatic failovers does not count.
    """
    active, repair = 1 / design.active_h, 1 / MTTR_H
    idle = 0.0 if design.idle_h is None else 1 / design.idle_h
    p_survives = (design.p_covered * active + idle) / (active + idle)
    first = 1 / (active + idle)
    return (first + p_survives / (active + repair)) / (1 - p_survives * repair / (active + repair))


class Pair(Entity):
    """Two units, with the crews that fail over and repair them."""

    condition: str = state(BOTH)
    active: str = hidden("a")
    p_covered: Final[float]
    coverage: Final[Stream]
    controller: Final[Crew]
    people: Final[Crew]
    repairers: Final[Crew]

    def __init__(self, kernel: Kernel, design: Design) -> None:
        super().__init__(kernel, "pair")
        self.p_covered = design.p_covered
        self.coverage = kernel.stream("pair", "covered")
        self.controller = make_crew(kernel, 1, exponential_h(FAILOVER_H), "crew/controller")
        self.people = make_crew(kernel, 1, exponential_h(MANUAL_FAILOVER_H), "crew/people")
        self.repairers = make_crew(kernel, design.people, exponential_h(MTTR_H), "crew/repair")

    def fail_active(self, unit: str) -> None:
        """Fail ``unit`` if it is the one in service."""
        if unit != self.active:
            return
        if self.condition == ONE:
            self.condition = NONE
            self._repair(unit)
        elif self.condition == BOTH:
            covered = self.coverage.uniform() < self.p_covered
            self.condition = AUTOMATIC if covered else MANUAL
            crew = self.controller if covered else self.people
            crew.call(unit, lambda: self._take_over(unit))

    def fail_standby(self, unit: str) -> None:
        """Fail ``unit`` if it is the standby."""
        if unit != self.active and self.condition == BOTH:
            self.condition = ONE
            self._repair(unit)

    def _take_over(self, failed: str) -> None:
        self.active = "b" if failed == "a" else "a"
        self.condition = ONE
        self._repair(failed)

    def _repair(self, unit: str) -> None:
        self.repairers.call(unit, lambda: self._on_repaired(unit))

    def _on_repaired(self, unit: str) -> None:
        if self.condition == NONE:
            self.active = unit
            self.condition = ONE
        else:
            self.condition = BOTH


class FirstFailures:
    """The number of uncovered failures, and the hours in service that preceded them."""

    def __init__(self) -> None:
        self.count = 0
        self.served_h = 0.0
        self._counting = False

    def add(self, condition: str, start_ns: int, end_ns: int) -> None:
        """Record one interval spent in a condition."""
        if condition in (MANUAL, NONE):
            self.count += self._counting
            self._counting = False
        else:
            self._counting = self._counting or condition == BOTH
            if self._counting and condition != AUTOMATIC:
                self.served_h += (end_ns - start_ns) / hours(1)


def _measured_h(design: Design) -> float:
    return _FAILURES * design.active_h


def _run(design: Design, kernel: Kernel) -> list[float]:
    """Return the fraction of time in each outage condition, hours in service, and failures."""
    board = board_of(kernel)
    pair = Pair(kernel, design)
    for unit in ("a", "b"):
        effect = Effect(partial(pair.fail_active, unit), lambda: None)
        wear(kernel, board, unit, effect, exponential_h(design.active_h), cause="active")
        if design.idle_h is not None:
            effect = Effect(partial(pair.fail_standby, unit), lambda: None)
            wear(kernel, board, unit, effect, exponential_h(design.idle_h), cause="idle")
    kernel.run_until(hours(_WARM_UP_H))
    meter = StateMeter(kernel, "condition", lambda: pair.condition, pair.condition)
    first = FirstFailures()
    meter.listen(first.add)
    span_h = _measured_h(design)
    kernel.run_until(hours(_WARM_UP_H + span_h))
    meter.close()
    shares = [meter.totals_ns.get(condition, 0) / hours(span_h) for condition in _CONDITIONS]
    return [*shares, first.served_h, first.count]


_CONDITIONS: Final = (AUTOMATIC, MANUAL, NONE)


def _make_rows(design: Design, samples: Samples) -> list[Row]:
    probabilities = long_run(design)
    minutes_per_year = 60 * YEAR_H
    rows = [
        Row(
            f"{design.name}: down",
            minutes_per_year * sum(probabilities[name] for name in _CONDITIONS),
            *mean_of(minutes_per_year * samples[:, : len(_CONDITIONS)].sum(axis=1)),
            "min/year",
            design.printed_min,
        )
    ]
    for column, condition in enumerate(_CONDITIONS):
        if probabilities[condition]:
            estimate = mean_of(minutes_per_year * samples[:, column])
            rows.append(
                Row(
                    f"    of which {condition}",
                    minutes_per_year * probabilities[condition],
                    *estimate,
                    "min/year",
                )
            )
    time = ratio_of(samples[:, -2], samples[:, -1])
    return [*rows, Row("    MTTF", mttf_h(design), *time, "h", design.printed_mttf_h)]


FAMILY: Final = Family(
    "Two units, coverage, failover 1 min or 1 h if manual, MTTF 1000 h, MTTR 4 h",
    tuple(
        Model(f"standby/{design.name}", partial(_run, design), partial(_make_rows, design), 700, 30)
        for design in DESIGNS
    ),
)
