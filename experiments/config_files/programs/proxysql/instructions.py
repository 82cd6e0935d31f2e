"""The text of a change for ProxySQL."""

from collections.abc import Iterable
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Renderer,
    Step,
)


class _ProxySqlRenderer(Renderer):
    separator = "_"
    unit = "ms"
    file = "proxysql.cnf"
    section = "mysql_variables"
    line = "{name}={value}"
    # Source: FAQ.md.
    activation = (
        "ProxySQL reads this file only at its first start, so its admin interface needs the "
        "value too, at run time and on disk"
    )
    overrides_file = True
    saves_commands = True
    joining = "ProxySQL runs on {hosts} with the same tables, and each application uses its own"
    advice: ClassVar = {
        "max-writers": "max_writers is {value} in the table of the cluster's hostgroups, at run "
        "time and on disk"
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
