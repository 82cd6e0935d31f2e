"""The text of a change for MySQL: the lines of ``my.cnf``."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    caution,
    require,
    warn,
)
from sengu.experiments.config_files.programs.mysql.reader import ENDLESS_TIMEOUT_MS, mysql_servers
from sengu.models.mysql.versions import command_for_version

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.base.differences import Difference
    from sengu.experiments.config_files.base.directives import Directive

MANUAL: Final = "https://dev.mysql.com/doc/refman"
_SKIPS_ROWS: Final = "changing gtid_mode by a restart can make a replica skip rows without an error"
SEMI_SYNC_WARNING: Final = "unless the replicas get semi-sync first, commits wait"
READ_ONLY_WARNING: Final = (
    "never set read_only on the running master; one that restarts with it refuses writes until "
    "made writable"
)

_CHANNEL: Final = ("master-connect-retry", "master-retry-count")
"""The options of ``CHANGE MASTER TO``, which ``my.cnf`` does not have."""

_SWITCHES: Final = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled")
_TIMEOUT: Final = "rpl-semi-sync-master-timeout"
_NET_TIMEOUT: Final = ("slave-net-timeout",)

_BY_ROLE: Final = ("master", "source", "replicas")
"""The values that turn an option on only for the servers of one role."""


def _find_gtid_procedure(version: str) -> str:
    """Return the link to MySQL's procedure for GTIDs; the online one needs 5.7.6."""
    if version < "5.7":
        return f"{MANUAL}/5.7/en/replication-gtids-howto.html"
    return f"{MANUAL}/8.4/en/replication-mode-change-online-enable-gtids.html"


def format_gtid_warning(deployment: Deployment) -> str:
    """Return the warning on GTIDs for a lint rule; an unknown version gets the offline link."""
    version = "5.7" if deployment.older("mysql", "5.7.6") is False else "5.6"
    return f"{_SKIPS_ROWS}, so follow {_find_gtid_procedure(version)}"


class MySqlRenderer(Renderer):
    """MySQL, which has said "source" and "replica" since 8.0.26."""

    file = "my.cnf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("OFF", "ON")
    units: ClassVar = {_TIMEOUT: "ms"}
    members: ClassVar[tuple[str, ...]] = ("master", "slaves")
    joining = "a replica on {hosts}, with a new server_id, replicates from the master"
    leaving = "{hosts} has no replica, and its monitor does not list it"
    procedure = f"{MANUAL}/8.4/en/replication-howto-additionalslaves.html"
    advice: ClassVar = {
        "rpl-user": "on every server, also on the replicas, the replication account is {value}",
        "published": "the failover's scripts register the master's name in Consul's catalogue",
        "typo": "the stray brace in the name that register-master-db.sh registers is {value}",
    }
    warnings: ClassVar = {"read-only": READ_ONLY_WARNING, "super-read-only": READ_ONLY_WARNING}
    brief_warnings: ClassVar = dict.fromkeys(
        warnings, "edit only my.cnf; a restarted master refuses writes"
    )

    # The last loop of scripts/mysqld_safe.sh restarts a crashed mysqld, and has no option to wait.
    # The unit in packaging/rpm-oel/mysqld.service starts that script.
    supervisor = require(
        "systemd itself supervises mysqld. mysqld_safe, the default before 5.7.6, ignores "
        "RestartSec and has no delay of its own: clear ExecStart=, and set it to mysqld with the "
        "same options",
        precaution="do not use mysqld_safe",
    )

    def name(self, path: Path, version: str = "") -> str:
        name = super().name(path)
        if version >= "8":
            return name.replace("master", "source").replace("slave", "replica")
        return name

    def value(self, path: Path, value: object) -> str:
        if value == "infinite":
            return str(ENDLESS_TIMEOUT_MS)
        if value in _BY_ROLE:
            value = True
        return super().value(path, value)

    def find_version(self, deployment: Deployment) -> str:
        has_old_names = deployment.older("mysql", "8.0.26")
        if has_old_names is None:
            return ""
        return "5.7" if has_old_names else "8.0"

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        """Return the servers' options, unless the change is for only some of the servers."""
        is_for_all = set(change.hosts) >= set(change.new.hosts)
        return mysql_servers(deployment) if is_for_all else ()

    def list_drift_warnings(self, difference: Difference, deployment: Deployment) -> Iterator[str]:
        yield from super().list_drift_warnings(difference, deployment)
        if difference.key == "gtid-mode":
            yield format_gtid_warning(deployment)
        if difference.key in _SWITCHES:
            yield SEMI_SYNC_WARNING

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield the statements for the network timeout: for all servers, and for the replicas."""
        options = self.spell(change).items()
        lines = (f'mysql -e "SET GLOBAL {name} = {value}"' for name, value in options)
        yield Step(change.where, tuple(lines))

        channel = self._format_channel(change)
        if channel:
            sql = f'mysql -e "STOP SLAVE; CHANGE MASTER TO {channel}; START SLAVE"'
            text = "on each replica; without a shorter heartbeat, an idle source would time out"
            yield Step(text, (command_for_version(sql, change.version or "8.0"),))

    def _format_channel(self, change: BlockChange) -> str:
        """Return the options of the replication channel that a change sets or needs.

        MySQL does not adjust the heartbeat period when the network timeout changes. Source: "CHANGE
        REPLICATION SOURCE TO", SOURCE_HEARTBEAT_PERIOD.
        """
        channel_values, _ = change.split(*_CHANNEL)
        options = [
            f"{self.name(path).upper()} = {self.value(path, value)}"
            for path, value in channel_values.items()
        ]

        timeout = change.values.get(_NET_TIMEOUT)
        if timeout:
            period = int(self.value(_NET_TIMEOUT, timeout)) / 2
            options.append(f"MASTER_HEARTBEAT_PERIOD = {period:g}")
        return ", ".join(options)

    def write(self, change: BlockChange) -> Iterator[Step]:
        yield from self._describe_gtids(change)
        yield from self._describe_semi_sync(change)

        groups = self._group_by_hosts(change)
        for hosts in sorted(groups, key=len, reverse=True):
            part = change._replace(values=groups[hosts], hosts=hosts)
            plugins = self._list_plugins(change) if hosts == change.hosts else ()
            yield self.edit(part, (*plugins, *self.format_lines(part)), "[mysqld]")

        if change.with_commands:
            return
        channel = self._format_channel(change)
        if channel:
            state = f"each replica's channel has {channel} (CHANGE MASTER TO)"
            yield require(command_for_version(state, change.version))

    def _group_by_hosts(self, change: BlockChange) -> dict[tuple[str, ...], dict[Path, Any]]:
        """Return the values for ``my.cnf``, keyed by the hosts that get them."""
        _, file_change = change.split(*_CHANNEL, "gtid-mode")

        groups: dict[tuple[str, ...], dict[Path, Any]] = {}
        for path, value in file_change.values.items():
            hosts = change.hosts
            if value in _BY_ROLE:
                hosts = tuple(change.new.slaves) if value == "replicas" else (change.new.master,)
                others = tuple(host for host in change.hosts if host not in hosts)
                groups.setdefault(others, {})[path] = False
            groups.setdefault(hosts, {})[path] = value
        return groups

    def _describe_gtids(self, change: BlockChange) -> Iterator[Step]:
        """Yield no lines for GTIDs: a restart with them is what loses rows."""
        is_on = change.values.get(("gtid-mode",))
        if is_on is None:
            return

        yield warn(_SKIPS_ROWS)

        updates = self.name(("log-slave-updates",), change.version)
        state = (
            f"gtid_mode, enforce_gtid_consistency, log_bin and {updates} are on for every server, "
            "also in my.cnf, and the replicas use auto-positioning"
        )
        link = _find_gtid_procedure(change.version)
        yield require(state if is_on else "gtid_mode is OFF on every server", link)

    def _describe_semi_sync(self, change: BlockChange) -> Iterator[Step]:
        switches, _ = change.split(*_SWITCHES)
        if any(switches.values()):
            limit = "for ever" if change.new.semi_sync_never_times_out else "until the timeout"
            yield warn(f"{SEMI_SYNC_WARNING} {limit}")

            link = f"{MANUAL}/8.0/en/replication-semisync-installation.html"
            yield require("the semi-sync plugins are loaded on every server", link)

            sites = {change.design.hosts[host].site for host in change.hosts}
            if len(sites) == 1:
                yield caution("writes can be lost if all servers lose power together")

        options, _ = change.split(*_SWITCHES, _TIMEOUT)
        is_changed = options and change.old.semi_sync != "off"
        if change.version >= "8" and is_changed:
            yield Step("with the plugin semisync_master.so, the names say master and slave")

    def _list_plugins(self, change: BlockChange) -> Iterator[str]:
        """Yield the lines without which a server rejects the options of semi-sync."""
        for key, side in zip(_SWITCHES, ("master", "slave"), strict=True):
            if not change.values.get((key,)):
                continue

            was_enabled = getattr(change.old, key.replace("-", "_"))
            if not was_enabled:
                plugin = self.name((side,), change.version)
                yield f"plugin_load_add = semisync_{plugin}.so"


RENDERER: Final = MySqlRenderer()
