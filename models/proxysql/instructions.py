"""The text of a change for ProxySQL: statements for its admin interface."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Renderer,
    Step,
)


class _ProxySqlRenderer(Renderer):
    separator = "_"
    unit = "ms"
    joining = "run ProxySQL on {hosts} with the same tables; connect each application to its own"
    advice: ClassVar = {
        "max-writers": "set max_writers to {value} in the table of the cluster's hostgroups, then "
        "run LOAD MYSQL SERVERS TO RUNTIME and SAVE MYSQL SERVERS TO DISK"
    }

    def commands(self, change: BlockChange) -> Iterable[Step]:
        """Return admin commands, as ProxySQL reads its file only at the first start (FAQ.md)."""
        load_and_save = "LOAD MYSQL VARIABLES TO RUNTIME; SAVE MYSQL VARIABLES TO DISK"
        lines = tuple(
            f'mysql -h 127.0.0.1 -P 6032 -u admin -p -e "SET mysql-{name} = {value}; '
            f'{load_and_save}"'
            for name, value in self.spell(change).items()
        )
        return [Step("on each ProxySQL, which reads its file only at the first start", lines)]


RENDERER: Final = _ProxySqlRenderer()
