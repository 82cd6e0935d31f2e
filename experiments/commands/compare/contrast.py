"""`FaultContrast`: the whole table of a comparison's single faults, for ``--all`` and JSON."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from rich.table import Table


@dataclass
class FaultContrast:
    """The table, its differing rows as sentences, and remarks on what no annual figure shows."""

    parts: list[Table | str] = field(default_factory=list)
    sentences: list[str] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)
