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
    joining = "bootstrap MySQL Router on {hosts}, and connect each application to its local one"

    def write(self, change: BlockChange) -> Iterator[Step]:
        for step in super().write(change):
            yield step._replace(text=f"below [metadata_cache:...] {step.text}")


RENDERER: Final = _RouterRenderer()
