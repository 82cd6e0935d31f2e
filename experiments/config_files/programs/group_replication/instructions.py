"""The text of a change for Group Replication."""

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import BlockChange, Step, require, warn
from sengu.experiments.config_files.programs.mysql.instructions import MANUAL, MySqlRenderer

NEW_MEMBER_WARNING: Final = "MySQL Router ignores a member that was added without MySQL Shell"
READ_ONLY_WARNING: Final = "never set super_read_only on the running primary"
"""A restart with it is safe, since the group makes its primary writable."""


class _GroupRenderer(MySqlRenderer):
    activation = "applies at the next start, unless mysqld-auto.cnf has another value"
    overrides_file = True
    saves_commands = True
    members = ("members",)
    joining = "a server on {hosts} is a member of the group, and in every member's seeds"
    leaving = "the member on {hosts} has left it"
    procedure = f"{MANUAL}/8.0/en/group-replication-adding-instances.html"
    warnings: ClassVar = {"super-read-only": READ_ONLY_WARNING}
    precautions: ClassVar = {
        "super-read-only": "put super_read_only in my.cnf; do not set it on the running primary"
    }
    # Source: "Expel Timeout" in the manual of MySQL 8.0.
    first_releases: ClassVar = {
        "group-replication-member-expel-timeout": "8.0.13",
        "group-replication-autorejoin-tries": "8.0.16",
    }
    risks: ClassVar = {
        "group-replication-member-expel-timeout": "a large transaction can get a member expelled"
    }

    def predates(self, change: BlockChange, release: str) -> bool | None:
        """Trust only the files: a draft says 8.0 for all older releases, and assumes 8.4."""
        return super().predates(change, release) if change.deployment else None

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield the new members. Source: ``check_cluster_status`` in MySQL Router 8.0."""
        grows_behind_router = change.added and change.name in change.design.mysql_router
        if not grows_behind_router:
            yield from super().change_members(change)
            return

        yield warn(NEW_MEMBER_WARNING, "add the member with MySQL Shell, or Router ignores it")
        state = f"the group and the cluster's metadata have the members {', '.join(change.hosts)}"
        if change.removed:
            state += f", and not the former one on {', '.join(change.removed)}"

        link = "https://dev.mysql.com/doc/mysql-shell/8.0/en/add-instances-cluster.html"
        yield require(state, link, targets=change.member_targets)

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield ``SET PERSIST``, which also overrides ``my.cnf`` after a restart."""
        options = self.spell(change).items()
        lines = (f'mysql -e "SET PERSIST {name} = {value}"' for name, value in options)
        yield Step("on each member", tuple(lines))

    def write(self, change: BlockChange) -> Iterator[Step]:
        yield self.edit(change, self.format_lines(change), "[mysqld]")


RENDERER: Final = _GroupRenderer()
