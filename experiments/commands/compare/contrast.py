"""`FaultContrast`: what the single faults of compared designs show. Every result can hold one."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from sengu.experiments.estimate.losses import Losses

if TYPE_CHECKING:
    from rich.table import Table


@dataclass
class FaultContrast:
    """Single-fault differences between designs: as sentences for JSON, and as printed parts."""

    sentences: list[str] = field(default_factory=list)
    parts: list[Table | str] = field(default_factory=list)
    losses: dict[str, Losses] = field(default_factory=dict)
