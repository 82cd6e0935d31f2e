"""A compact table that continues in a second block where a terminal is too narrow for it."""

import sys
from collections.abc import Iterable, Sequence

from rich.cells import cell_len

from sengu.experiments.display.compact_table import CompactTable


class BlockTable(CompactTable):
    """A table whose columns after the ``first_block`` may move below it. HTML has them all."""

    def __init__(
        self, heads: Sequence[str], rows: Iterable[Sequence[str]], first_block: int
    ) -> None:
        self._rows = [list(row) for row in rows]
        self._heads = heads
        self._first_block = first_block
        super().__init__(heads, self._rows)

    def format(self, width: int) -> str | None:
        split = 1 + self._first_block
        if split == len(self._heads) or self._fits(width):
            return super().format(width)

        first = self._select(slice(1, split)).format(width)
        second = self._select(slice(split, None)).format(width)
        return f"{first}\n\n{second}" if first and second else None

    def _fits(self, width: int) -> bool:
        """Return whether all columns fit side by side, without wrapping a cell."""
        lines = (super().format(sys.maxsize) or "").split("\n")
        return max(map(cell_len, lines)) <= width

    def _select(self, columns: slice) -> CompactTable:
        heads = [self._heads[0], *self._heads[columns]]
        return CompactTable(heads, ([row[0], *row[columns]] for row in self._rows))
