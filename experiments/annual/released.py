"""The members that annual estimates had in 0.5.0, computed from those of today."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyFault

_HARMS: Final = (
    "down_s",
    "class_down_s",
    "trouble_s",
    "split_brain_s",
    "split_unserved_s",
    "writes_lost",
    "needless_failovers",
)


@dataclass(frozen=True)
class MeanYear:
    """The mean annual harm of some faults; the only element of ``years``."""

    faults: tuple[YearlyFault, ...]

    def __getattr__(self, harm: str) -> float:
        if harm not in _HARMS:
            raise AttributeError(harm)
        return sum(fault.mean_of(harm) for fault in self.faults)

    @property
    def writes_lost_of(self) -> Mapping[str, float]:
        """The lost writes of each data store."""
        return {
            store: sum(fault.mean_of(f"writes_lost:{store}") for fault in self.faults)
            for store in (self.faults[0].stores if self.faults else ())
        }

    def times(self, factor: float) -> MeanYear:
        """Return the harm at ``factor`` times the rate."""
        return MeanYear(tuple(fault.scaled(factor) for fault in self.faults))


def list_years(faults: Iterable[YearlyFault]) -> tuple[MeanYear]:
    """Return the value of ``years``, which once had an element for each replication."""
    return (MeanYear(tuple(faults)),)
