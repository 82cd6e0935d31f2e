"""The text of a change for Group Replication."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Step,
)
from sengu.models.mysql.instructions import MySqlRenderer


class _GroupRenderer(MySqlRenderer):
    members = ("members",)
    joining = (
        "on {hosts}, copy a member's my.cnf with a new server_id and local address, and run START "
        "GROUP_REPLICATION; the seeds and the allowlist of every member must include it"
    )
    leaving = "then run STOP GROUP_REPLICATION on the old member {hosts}"
    risks: ClassVar = {
        "group-replication-member-expel-timeout": "a large transaction can get a member expelled"
    }

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield ``SET PERSIST``, which also overrides ``my.cnf`` after a restart."""
        options = self.spell(change.split("super-read-only")[1]).items()
        if lines := tuple(f'mysql -e "SET PERSIST {name} = {value}"' for name, value in options):
            yield Step("on each member", lines)

    def write(self, change: BlockChange) -> Iterator[Step]:
        if values := change.split("super-read-only")[0]:
            text = f"below [mysqld] in my.cnf {change.where}; the group makes its primary writable"
            yield Step(text, self.format_lines(change._replace(values=values)), self.file)


RENDERER: Final = _GroupRenderer()
