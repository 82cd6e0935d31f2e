"""The table of single faults: a row is a fault with a placement of the masters.

Every fault has a row with the masters as designed. The losses and partitions have further rows in
each placement that a failover leads to. Screens, gates and exports all read these rows.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple, Self

from sengu.experiments.outcomes.placements import INITIAL, Placement

if TYPE_CHECKING:
    from sengu.experiments.outcomes.fault_outcome import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec


class FaultCase(NamedTuple):
    """The trials of a fault, with the masters in some placement."""

    outcome: FaultOutcome
    placement: Placement = INITIAL

    @property
    def name(self) -> str:
        """The fault and any moved masters, such as ``down west with b as master``."""
        return self.placement.qualify(self.outcome.fault, names_stores=self.outcome.several_stores)


@dataclass(frozen=True)
class Outcomes:
    """The rows of one design, the worst first."""

    design: DesignSpec
    cases: tuple[FaultCase, ...]

    @classmethod
    def of(cls, design: DesignSpec, cases: Iterable[FaultCase]) -> Self:
        """Sort some rows by their harm. Of equal ones, those as designed come first."""
        by_name = sorted(cases, key=lambda case: (case.placement, case.outcome.fault))
        worst_first = sorted(by_name, key=lambda case: case.outcome.severity, reverse=True)
        return cls(design, tuple(worst_first))

    @property
    def placements(self) -> list[Placement]:
        """The placements in which any fault was tried, the initial one first."""
        return sorted({case.placement for case in self.cases})

    def select(self, placement: Placement) -> list[FaultOutcome]:
        """Return the faults that were tried in one placement."""
        return [case.outcome for case in self.cases if case.placement == placement]
