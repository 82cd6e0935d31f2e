"""The text of a change for MySQL Router."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from sengu.models.base.instructions import (
    BlockChange,
    Renderer,
    Step,
)


class _RouterRenderer(Renderer):
    file = "mysqlrouter.conf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("0", "1")
    has_fractions = True
    joining = "MySQL Router runs on {hosts}, and each application uses its local one"

    def write(self, change: BlockChange) -> Iterator[Step]:
        yield self.edit(change, self.format_lines(change), "[metadata_cache:...]")


RENDERER: Final = _RouterRenderer()
