"""The text of a change for MySQL: ``my.cnf``, and statements for the running servers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
)
from sengu.models.mysql.config import ENDLESS_TIMEOUT_MS
from sengu.models.mysql.versions import command_for_version

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_CHANNEL: Final = ("master-connect-retry", "master-retry-count")
"""The options of ``CHANGE MASTER TO``, which ``my.cnf`` does not have."""

_SWITCHES: Final = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled")
_TIMEOUT: Final = "rpl-semi-sync-master-timeout"
_AT_START: Final = ("gtid-mode", "skip-slave-start", "read-only", "super-read-only", *_SWITCHES)
"""The options that cannot, or must not, be set on all running servers."""


def _quote(statements: Iterable[str]) -> tuple[str, ...]:
    return tuple(f'mysql -e "{sql}"' for sql in statements)


class MySqlRenderer(Renderer):
    """MySQL, which has said "source" and "replica" since 8.0.26."""

    file = "my.cnf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("OFF", "ON")
    units: ClassVar = {_TIMEOUT: "ms"}
    members: ClassVar[tuple[str, ...]] = ("master", "slaves")
    joining = (
        "on {hosts}, restore a backup of the master, copy a replica's my.cnf with a new server_id, "
        "and start replication; the replication account must be valid from there"
    )
    leaving = "stop the replica on {hosts}, and remove it from the lists of its monitor"
    advice: ClassVar = {
        "rpl-user": "turn the replication account {value} on every server, also on the replicas",
        "published": "the failover's scripts must register the master's name in Consul's catalogue",
        "typo": "turn {value} the stray brace in the name that register-master-db.sh registers",
    }

    def name(self, path: Path, version: str = "") -> str:
        name = super().name(path)
        return (
            name.replace("master", "source").replace("slave", "replica") if version >= "8" else name
        )

    def value(self, path: Path, value: object) -> str:
        if value in ("master", "source", "replicas"):
            value = True
        return str(ENDLESS_TIMEOUT_MS) if value == "infinite" else super().value(path, value)

    def find_version(self, deployment: Deployment) -> str:
        return {True: "5.7", False: "8.0", None: ""}[deployment.older("mysql", "8.0.26")]

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield the statements for all servers, then those for the replicas.

        MySQL does not adjust the heartbeat period when the network timeout changes. Source: "CHANGE
        REPLICATION SOURCE TO", SOURCE_HEARTBEAT_PERIOD.
        """
        channel, others = change.split(*_AT_START)[1].split(*_CHANNEL)
        if change.split(*_SWITCHES)[0]:  # The plugins and their variables may not exist yet.
            _, others = others.split(_TIMEOUT)
        if plugins := [*self._list_new_plugins(change)]:
            loads = (f"INSTALL PLUGIN rpl_semi_sync_{p} SONAME 'semisync_{p}.so'" for p in plugins)
            text = "before its my.cnf changes; later starts log a harmless 'already exists'"
            yield Step(f"on {change.new.master}, {text}", _quote(loads))
        if others.values:
            yield Step(change.where, self._set_globals(others))
        options = [
            f"{self.name(path).upper()} = {self.value(path, value)}"
            for path, value in channel.items()
        ]
        text = "on each replica"
        if timeout := change.values.get(path := ("slave-net-timeout",)):
            options.append(f"MASTER_HEARTBEAT_PERIOD = {int(self.value(path, timeout)) / 2:g}")
            text += "; without a shorter heartbeat, an idle source would time out"
        if options:
            sql = f"STOP SLAVE; CHANGE MASTER TO {', '.join(options)}; START SLAVE"
            yield Step(text, (command_for_version(f'mysql -e "{sql}"', change.version or "8.0"),))

    def write(self, change: BlockChange) -> Iterator[Step]:
        _, change = change.split(*_CHANNEL)
        groups: dict[tuple[str, ...], dict[Path, Any]] = {}
        for path, value in change.values.items():
            hosts = change.hosts
            if value in ("master", "source", "replicas"):
                hosts = tuple(change.new.slaves) if value == "replicas" else (change.new.master,)
                others = tuple(host for host in change.hosts if host not in hosts)
                groups.setdefault(others, {})[path] = False
            groups.setdefault(hosts, {})[path] = value
        for hosts in sorted(groups, key=len, reverse=True):
            part = change._replace(values=groups[hosts], hosts=hosts)
            lines = self.format_lines(part)
            if hosts == change.hosts:
                lines = (*self._list_prerequisites(change), *lines)
            text = f"below [mysqld] in my.cnf {part.where} (MySQL {change.version})"
            yield Step(text, lines, self.file)
        yield from self._list_activations(change)

    def _list_prerequisites(self, change: BlockChange) -> Iterator[str]:
        """Yield the lines without which a server rejects the new ones, and does not start."""
        if change.values.get(("gtid-mode",)):
            yield "enforce_gtid_consistency = ON"
            yield f"{self.name(('log-slave-updates',), change.version)} = ON"
        yield from (f"plugin_load_add = semisync_{p}.so" for p in self._list_new_plugins(change))

    def _list_new_plugins(self, change: BlockChange) -> Iterator[str]:
        """Yield the sides of semi-sync that are turned on; each server may need both."""
        for key, side in zip(_SWITCHES, ("master", "slave"), strict=True):
            if change.values.get((key,)) and not getattr(change.old, key.replace("-", "_")):
                yield self.name((side,), change.version)

    def _set_globals(self, change: BlockChange) -> tuple[str, ...]:
        return _quote(f"SET GLOBAL {name} = {value}" for name, value in self.spell(change).items())

    def _activate_semi_sync(self, change: BlockChange) -> Step:
        """Return the last step of "Installing Semisynchronous Replication".

        A restart of the master could cause a failover, or leave it read-only. Without a timeout,
        it must not wait for replicas before they acknowledge. Tried with two servers of 8.0.33.
        """
        paths = ((key,) for key in (_TIMEOUT, *reversed(_SWITCHES)))
        values: dict[Path, Any] = {p: change.values[p] for p in paths if p in change.values}
        clients = self.name(("Rpl-semi-sync-master-clients",), change.version)
        text = (
            f"restart the replicas one at a time, but not the master. On {change.new.master}, once "
            f"the status {clients} counts them"
        )
        return Step(text, self._set_globals(change._replace(values=values)))

    def _list_activations(self, change: BlockChange) -> Iterator[Step]:
        """Yield how the options that are only in the file take effect."""
        keys = {path[-1] for path, value in change.values.items() if value}
        if change.values.get(("gtid-mode",)) is False:
            yield Step("first set the replicas to binary log positions; then restart all at once")
        elif "gtid-mode" in keys:
            sql = 'mysql -e "STOP SLAVE; CHANGE MASTER TO MASTER_AUTO_POSITION=1; START SLAVE"'
            text = (
                "GTIDs need log_bin. Let the replicas catch up, stop all servers, start them with "
                "these lines, and run on each replica"
            )
            yield Step(text, (command_for_version(sql, change.version),))
        elif keys & {*_SWITCHES}:
            yield self._activate_semi_sync(change)
        if keys & {"read-only", "super-read-only"}:
            yield Step(
                "a server is then read-only after each start. On the running replicas, use SET "
                "GLOBAL; leave the running master writable"
            )
        if (
            change.version >= "8"
            and any("semi-sync" in key for key in keys)
            and change.old.semi_sync != "off"
        ):
            yield Step("with the plugin semisync_master.so, the names say master and slave")


RENDERER: Final = MySqlRenderer()
