"""The names and statements that the real server accepts: MySQL of some release, or MariaDB.

A design has only the nearest simulated version. An option that the real server lacks keeps it from
starting, so the text of a change follows the files and ``--version`` instead.
``tests/validation/fixes/mysql_versions.py`` starts real servers with that text.
"""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import BlockChange
from sengu.experiments.config_files.programs.mysql.reader import (
    SYNONYM,
    is_mariadb,
    mysql_servers,
)
from sengu.models.mysql.versions import command_for_version

NEW_NAMES: Final = "8.0.26"
"""The first release that says "source" and "replica" in all options.

9.6 still accepts the old names, except those of semi-sync, whose old plugins are not in 9.5.
"""

SINCE_NEW_NAMES: Final = f"since MySQL {NEW_NAMES}, "
BEFORE_NEW_NAMES: Final = f"before MySQL {NEW_NAMES}, "

_BUILT_IN_SEMI_SYNC: Final = "10.3.3"
"""The first release of MariaDB in which semi-sync is not a plugin (MDEV-13073)."""


def rename(name: str) -> str:
    """Return the name that an option has had since 8.0.26."""
    return name.replace("master", "source").replace("slave", "replica")


def find_plugin_side(key: str) -> str:
    """Return ``master`` or ``slave`` for an option of that semi-sync plugin; else empty."""
    _, is_semi_sync, rest = key.partition("rpl-semi-sync-")
    return rest.split("-")[0] if is_semi_sync else ""


class Dialect:
    """The known facts about the real servers that a change is for."""

    def __init__(self, change: BlockChange) -> None:
        self._change = change
        self._deployment = deployment = change.deployment
        self._series = change.version if change.states_version else ""
        self._servers = [*mysql_servers(deployment)] if deployment else []

    @property
    def is_mariadb(self) -> bool:
        """Whether the servers are known to be MariaDB."""
        deployment = self._deployment
        if deployment is None:
            return False
        if deployment.release("mariadb"):
            return True
        return any(is_mariadb(deployment, server) for server in self._servers)

    @property
    def may_be_mariadb(self) -> bool:
        """Whether the program is unknown. A draft of MariaDB says 5.7, or assumes 8.0."""
        if self._deployment is None:
            return self._series != "8.4"
        return not self.is_mariadb and self.predates(NEW_NAMES) is None

    def predates(self, release: str) -> bool | None:
        """Return whether the servers lack what a release of MySQL added; None if unknown."""
        if self.is_mariadb:
            return True
        if self._deployment:
            return self._deployment.older("mysql", release)

        series = release[:3]
        if self._series in ("", series):
            return None
        return self._series < series

    def name(self, key: str) -> str:
        """Return the name of a design's option; if in doubt, the old one."""
        name = key.replace("-", "_")
        side = find_plugin_side(key)
        is_new = self.name_side(side) != side if side else self.predates(NEW_NAMES) is False
        return rename(name) if is_new else name

    def name_side(self, side: str) -> str:
        """Return the word for one side of semi-sync: that of the plugin which the files use."""
        return SYNONYM[side] if self.has_new_plugin(side) else side

    def has_new_plugin(self, side: str) -> bool | None:
        """Return whether one side of semi-sync needs the plugin of 8.0.26; None if unknown.

        A release that has one of the old plugins has both.
        """
        if (is_new := self._uses_new_plugin(side)) is not None:
            return is_new
        if (is_old := self.predates(NEW_NAMES)) is not None:
            return not is_old
        return self._uses_new_plugin("slave" if side == "master" else "master")

    def _uses_new_plugin(self, side: str) -> bool | None:
        for is_used in (_loads_plugin, _has_plugin_options):
            for word in (side, SYNONYM[side]):
                if any(is_used(server, word) for server in self._servers):
                    return word != side
        return None

    def may_lack_plugin(self, side: str) -> bool:
        """Return whether a server may reject the options of one side of semi-sync."""
        if self._deployment is None:
            return getattr(self._change.old, f"rpl_semi_sync_{side}_enabled") is not True
        if self.is_mariadb:
            return bool(self._deployment.older("mariadb", _BUILT_IN_SEMI_SYNC))

        word = self.name_side(side)
        loading = [server for server in self._servers if _loads_plugin(server, word)]
        return len(loading) < len(self._change.hosts)

    def translate(self, statement: str) -> Iterator[tuple[str, str]]:
        """Yield a statement in each syntax that the servers may need, after a phrase for when.

        No syntax suits all releases: 8.4 has dropped the old keywords.
        """
        is_old = self.predates(NEW_NAMES)
        is_known = is_old is not None
        if not is_old:
            yield "" if is_known else SINCE_NEW_NAMES, command_for_version(statement, "8.0")
        if is_old or not is_known:
            yield "" if is_known else BEFORE_NEW_NAMES, statement


def _loads_plugin(server: Directive, word: str) -> bool:
    lines = (line for line in server.inside if line.words[0].startswith("plugin-load"))
    return any(f"semisync_{word}" in line.value for line in lines)


def _has_plugin_options(server: Directive, word: str) -> bool:
    prefix = f"rpl-semi-sync-{word}-"
    return any(line.words[0].startswith(prefix) and not line.is_loose for line in server.inside)
