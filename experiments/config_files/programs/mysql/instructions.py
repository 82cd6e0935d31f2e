"""The text of a change for MySQL and MariaDB: the lines of ``my.cnf``."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
    caution,
    phrase_in_words,
    require,
    warn,
)
from sengu.experiments.config_files.programs.mysql.dialect import (
    BEFORE_NEW_NAMES,
    NEW_NAMES,
    SINCE_NEW_NAMES,
    Dialect,
    find_plugin_side,
    rename,
)
from sengu.experiments.config_files.programs.mysql.reader import (
    ENDLESS_TIMEOUT_MS,
    mysql_servers,
)
lazy from sengu.experiments.config_files.base.differences import Difference

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

MANUAL: Final = "https://dev.mysql.com/doc/refman"
_MARIADB_MANUAL: Final = "https://mariadb.com/kb/en"
_SKIPS_ROWS: Final = "changing gtid_mode by a restart can make a replica skip rows without an error"
SEMI_SYNC_WARNING: Final = "unless the replicas get semi-sync first, commits wait"
READ_ONLY_WARNING: Final = (
    "never set read_only on the running master; one that restarts with it refuses writes until "
    "made writable"
)

_SWITCHES: Final = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled")
_TIMEOUT: Final = "rpl-semi-sync-master-timeout"
_WAIT_POINT: Final = "rpl-semi-sync-master-wait-point"
_WAIT_COUNT: Final = "rpl-semi-sync-master-wait-for-slave-count"
_RETRY_COUNT: Final = "master-retry-count"
_NET_TIMEOUT: Final = ("slave-net-timeout",)

_DIFFERS_IN_MARIADB: Final = ("gtid-mode", "super-read-only", _RETRY_COUNT, _WAIT_COUNT, *_SWITCHES)

_BY_ROLE: Final = ("master", "source", "replicas")
"""The values that turn an option on only for the servers of one role."""


def _find_gtid_procedure(*, is_online: bool) -> str:
    """Return the link to MySQL's procedure for GTIDs; the online one needs 5.7.6."""
    if is_online:
        return f"{MANUAL}/8.4/en/replication-mode-change-online-enable-gtids.html"
    return f"{MANUAL}/5.7/en/replication-gtids-howto.html"


def format_gtid_warning(deployment: Deployment) -> str:
    """Return the warning on GTIDs for a lint rule; an unknown version gets the offline link."""
    is_online = deployment.older("mysql", "5.7.6") is False
    return f"{_SKIPS_ROWS}, so follow {_find_gtid_procedure(is_online=is_online)}"


class MySqlRenderer(Renderer):
    """MySQL or MariaDB, with the names that the real servers accept (see `Dialect`)."""

    file = "my.cnf"
    line = "{name} = {value}"
    separator = "_"
    switch = ("OFF", "ON")
    units: ClassVar = {_TIMEOUT: "ms"}
    members: ClassVar[tuple[str, ...]] = ("master", "slaves")
    joining = (
        "a replica on {hosts}, with the options and accounts of the others but a new server_id, "
        "replicates from the master"
    )
    leaving = "{hosts} has no replica, and its monitor does not list it"
    procedure = f"{MANUAL}/8.4/en/replication-howto-additionalslaves.html"
    advice: ClassVar = {
        "rpl-user": "on every server, also on the replicas, the replication account is {value}",
        "published": "the failover's scripts register the master's name in Consul's catalogue",
        "master-name": "the failover's scripts register the master in Consul as the node {value}",
        "slave-name": "they remove the promoted replica's node in Consul, {value}, if it has one",
        "typo": "the stray brace in the name that register-master-db.sh registers is {value}",
    }
    warnings: ClassVar = {"read-only": READ_ONLY_WARNING, "super-read-only": READ_ONLY_WARNING}
    precautions: ClassVar = dict.fromkeys(
        warnings, "put read_only in my.cnf; do not set it on the running master"
    )
    title = "MySQL"
    first_releases: ClassVar = {_WAIT_POINT: "5.7.2", "super-read-only": "5.7.8"}

    # The last loop of scripts/mysqld_safe.sh restarts a crashed mysqld, and has no option to wait.
    # The unit in packaging/rpm-oel/mysqld.service starts that script.
    supervisor = require(
        "systemd itself supervises mysqld. mysqld_safe, the default before 5.7.6, ignores "
        "RestartSec and has no delay of its own: clear ExecStart=, and set it to mysqld with the "
        "same options",
        precaution="let systemd start mysqld directly, because mysqld_safe ignores the delay",
    )

    def name(self, path: Path, version: str = "") -> str:
        """Return the name of an option. A design's ``8.0`` may be older than 8.0.26."""
        name = super().name(path)
        return rename(name) if version in (NEW_NAMES, "8.4") else name

    def value(self, path: Path, value: object) -> str:
        if value == "infinite":
            return str(ENDLESS_TIMEOUT_MS)
        if value in _BY_ROLE:
            value = True
        return super().value(path, value)

    def spell(self, change: BlockChange) -> dict[str, str]:
        dialect = Dialect(change)
        return {
            dialect.name(path[-1]): self.value(path, value) for path, value in change.values.items()
        }

    def phrase(self, key: str, value: object, version: str = "") -> str:
        """Return an option for a sentence; in words, if the real server may have another name."""
        if key == "gtid-mode":
            return f"GTIDs to {'on' if value else 'off'}"
        if key == "super-read-only" and version == "5.7":
            return f"super_read_only (read_only in MariaDB) to {self.value((key,), value)}"
        if find_plugin_side(key):
            return phrase_in_words(key.removeprefix("rpl-"), value)
        if (key,) == _NET_TIMEOUT:  # Otherwise an idle source times out.
            return f"{super().phrase(key, value, version)} (and the heartbeat period to half of it)"
        return super().phrase(key, value, version)

    def find_version(self, deployment: Deployment) -> str:
        is_old = Dialect(BlockChange("", {}, deployment=deployment)).predates(NEW_NAMES)
        if is_old is None:
            return ""
        return "5.7" if is_old else NEW_NAMES

    def predates(self, change: BlockChange, release: str) -> bool | None:
        dialect = Dialect(change)
        # MariaDB gets only the options that it has.
        return False if dialect.is_mariadb else dialect.predates(release)

    def list_other_names(self, change: BlockChange) -> Iterator[Step]:
        """Yield the new names of the options whose old names all releases accept."""
        if self.predates(change, NEW_NAMES) is not None:
            return

        _, options = change.split(*_list_channel_keys(change))
        names = [self.name(path) for path in options.values if not find_plugin_side(path[-1])]
        pairs = [f"{name} as {rename(name)}" for name in names if rename(name) != name]
        if pairs:
            yield Step(f"{SINCE_NEW_NAMES}you may also write {' and '.join(pairs)}")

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

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if change.name not in change.design.mysql:
            yield from super().steps(change)
            return

        dialect = Dialect(change)
        if dialect.is_mariadb:
            change = _adapt_to_mariadb(change)
        elif dialect.may_be_mariadb and change.split(*_DIFFERS_IN_MARIADB)[0]:
            yield Step("this is for MySQL; for MariaDB, pass its files and --version mariadb=X.Y.Z")

        yield from super().steps(change)
        yield from _warn_of_read_only_start(change)

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield the statements for the network timeout: for all servers, and for the replicas."""
        options = self.spell(change).items()
        lines = (f'mysql -e "SET GLOBAL {name} = {value}"' for name, value in options)
        yield Step(change.where, tuple(lines))

        if channel := self._format_channel(change):
            sql = f'mysql -e "STOP SLAVE; CHANGE MASTER TO {channel}; START SLAVE"'
            text = "on each replica; without a shorter heartbeat, an idle source would time out"
            for condition, command in Dialect(change).translate(sql):
                yield Step(condition + text, (command,))

    def _format_channel(self, change: BlockChange) -> str:
        """Return the options of the replication channel that a change sets or needs.

        MySQL does not adjust the heartbeat period when the network timeout changes. Source: "CHANGE
        REPLICATION SOURCE TO", SOURCE_HEARTBEAT_PERIOD.
        """
        channel_values, _ = change.split(*_list_channel_keys(change))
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
        yield from _describe_gtids(change)
        yield from _describe_semi_sync(change)
        yield from _name_plugins_in_use(change)

        undecided, decided = change.split(*_list_undecided_keys(change))
        yield from self._write_options(decided)

        # No spelling of semi-sync suits all releases.
        steps = [*self._write_options(change._replace(values=undecided))]
        for step in steps:
            lines = tuple(map(rename, step.lines))
            yield step._replace(text=SINCE_NEW_NAMES + step.text, lines=lines)
        for step in steps:
            yield step._replace(text=BEFORE_NEW_NAMES + step.text)

        channel = self._format_channel(change)
        if channel and not change.with_commands:
            for condition, statement in Dialect(change).translate(f"CHANGE MASTER TO {channel}"):
                yield require(
                    f"{condition}each replica has run, with replication stopped: {statement}"
                )

    def _write_options(self, change: BlockChange) -> Iterator[Step]:
        yield from self._load_plugins(change)

        groups = _group_by_hosts(change)
        for hosts in sorted(groups, key=len, reverse=True):
            part = change._replace(values=groups[hosts], hosts=hosts)
            yield self.edit(part, self.format_lines(part), "[mysqld]")

    def _load_plugins(self, change: BlockChange) -> Iterator[Step]:
        """Yield the lines without which a server rejects the options of semi-sync.

        ``plugin_load`` discards the plugins of earlier lines (MySQL's manual, "Installing and
        Uninstalling Plugins").
        """
        dialect = Dialect(change)
        sides = _list_plugin_sides(change)
        words = [dialect.name_side(side) for side in sides if dialect.may_lack_plugin(side)]
        if words:
            lines = tuple(f"plugin_load_add = semisync_{word}.so" for word in words)
            loads = change._replace(values={("plugin-load-add",): True})
            yield self.edit(loads, lines, "[mysqld]", position="below any other plugin_load lines")


def _list_plugin_sides(change: BlockChange) -> list[str]:
    return sorted({find_plugin_side(path[-1]) for path in change.values} - {""})


def _list_undecided_keys(change: BlockChange) -> list[str]:
    """Return the options of semi-sync for which neither the release nor the plugin is known."""
    dialect = Dialect(change)
    sides = {path[-1]: find_plugin_side(path[-1]) for path in change.values}
    return [key for key, side in sides.items() if side and dialect.has_new_plugin(side) is None]


def _name_plugins_in_use(change: BlockChange) -> Iterator[Step]:
    """Yield that a newer release may run the old plugins, which exclude the new ones."""
    sides = _list_plugin_sides(change)
    is_in_use = sides and change.old.semi_sync != "off"
    if is_in_use and change.deployment is None and not Dialect(change).predates(NEW_NAMES):
        yield Step(f"if the plugins in use say {' and '.join(sides)}, so must these lines")


def _list_channel_keys(change: BlockChange) -> tuple[str, ...]:
    """Return the options that ``CHANGE MASTER TO`` sets, instead of ``my.cnf``.

    In MariaDB 10.11, the count is an option of the server.
    """
    if Dialect(change).is_mariadb:
        return ("master-connect-retry",)
    return ("master-connect-retry", _RETRY_COUNT)


def _adapt_to_mariadb(change: BlockChange) -> BlockChange:
    """Return the change in MariaDB's options. Source: ``mariadbd --verbose --help`` of 10.11.19."""
    values = dict(change.values)

    # The simulated clients lack the privilege that read_only exempts.
    if values.pop(("super-read-only",), None):
        values["read-only",] = True

    if values.pop((_WAIT_COUNT,), 1) != 1:
        raise MissingTextError("MariaDB waits for one replica only")

    # Its default is AFTER_COMMIT, unlike that of the simulated MySQL 5.7.
    if values.get(_SWITCHES[:1]):
        values[_WAIT_POINT,] = change.new.semi_sync.upper()
    return change._replace(values=values)


def _group_by_hosts(change: BlockChange) -> dict[tuple[str, ...], dict[Path, Any]]:
    """Return the values for ``my.cnf``, keyed by the hosts that get them."""
    _, file_change = change.split(*_list_channel_keys(change), "gtid-mode")

    groups: dict[tuple[str, ...], dict[Path, Any]] = {}
    for path, value in file_change.values.items():
        hosts = change.hosts
        if value in _BY_ROLE:
            hosts = tuple(change.new.slaves) if value == "replicas" else (change.new.master,)
            others = tuple(host for host in change.hosts if host not in hosts)
            groups.setdefault(others, {})[path] = False
        groups.setdefault(hosts, {})[path] = value
    return groups


def _describe_gtids(change: BlockChange) -> Iterator[Step]:
    """Yield no lines for GTIDs: a restart with them is what loses rows."""
    is_on = change.values.get(("gtid-mode",))
    if is_on is None:
        return

    dialect = Dialect(change)
    updates = dialect.name("log-slave-updates")
    if dialect.is_mariadb:  # It always logs GTIDs; only the replicas choose to use them.
        state = (
            f"log_bin and {updates} are on for every server, also in my.cnf, and the replicas use "
            f"MASTER_USE_GTID = {'slave_pos' if is_on else 'no'}"
        )
        yield require(state, f"{_MARIADB_MANUAL}/gtid/")
        return

    yield warn(_SKIPS_ROWS, "change gtid_mode by MySQL's procedure: a restart alone can lose rows")
    state = (
        f"gtid_mode, enforce_gtid_consistency, log_bin and {updates} are on for every server, "
        "also in my.cnf, and the replicas use auto-positioning"
    )
    link = _find_gtid_procedure(is_online=change.version >= "5.7" and not dialect.predates("5.7.6"))
    yield require(state if is_on else "gtid_mode is OFF on every server", link)


def _describe_semi_sync(change: BlockChange) -> Iterator[Step]:
    switches, _ = change.split(*_SWITCHES)
    if not any(switches.values()):
        return

    limit = "for ever" if change.new.semi_sync_never_times_out else "until the timeout"
    precaution = f"turn semi-sync on for the replicas first, or commits wait {limit}"
    yield warn(f"{SEMI_SYNC_WARNING} {limit}", precaution)

    link = f"{MANUAL}/8.0/en/replication-semisync-installation.html"
    if Dialect(change).is_mariadb:
        link = f"{_MARIADB_MANUAL}/semisynchronous-replication/"
    yield require("semi-sync is active on the running servers too", link)

    sites = {change.design.hosts[host].site for host in change.hosts}
    if len(sites) == 1:
        yield caution("writes can be lost if all servers lose power together")


def _starts_master_read_only(spec: Any) -> bool:
    return spec is not None and (spec.read_only is True or spec.super_read_only)


def _warn_of_read_only_start(change: BlockChange) -> Iterator[Step]:
    """Yield the cases in which a master that starts read-only needs an operator."""
    if not _starts_master_read_only(change.new):
        return

    is_new = not _starts_master_read_only(change.old)
    orchestrator = change.design.orchestrator.get(change.name)
    if is_new and not (orchestrator and orchestrator.recover_non_writeable_master):
        yield warn("after a clean restart of the master, an operator must make it writable")

    # ``_log_master_status`` and ``_format_health_data`` in ``failover_daemon.py`` of 1.6.5 raise if
    # the master dies during the report, and the loop catches nothing.
    is_monitored = any(tool.of == change.name for tool in change.design.mysqlfailover.values())
    if is_monitored and (is_new or change.old.restart != change.new.restart):
        yield warn(
            "mysqlfailover exits if the master crashes during its health report. The master "
            "returns read-only, and nothing replaces it, so alert when the tool exits",
            precaution="alert when mysqlfailover exits, as it can during a crash of the master",
        )


RENDERER: Final = MySqlRenderer()
