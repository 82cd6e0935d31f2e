"""Lint rules for the servers that mysqlfailover monitors."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, Level, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.programs.mysql.instructions import (
    READ_ONLY_WARNING,
    format_gtid_warning,
)
from sengu.experiments.config_files.programs.mysql.membership import GroupMember, list_members
from sengu.experiments.config_files.programs.mysql.reader import GTID_OPTIONS, is_mariadb, is_on
from sengu.experiments.config_files.programs.mysqlfailover.reader import (
    MYSQLFAILOVER_FILES,
    WATCHES_MYSQL_8,
    find_shared_server,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_RELEASE: Final = "https://github.com/mysql/mysql-utilities/blob/release-1.6.5"
_TOOL: Final = f"{_RELEASE}/mysql/utilities"


@rule(
    "error",
    "mysqlfailover does not start with these servers",
    happens="The monitor exits with an error, so no replica is promoted when the master fails.",
    source=f"{_TOOL}/command/failover_daemon.py",
    prevents_start=True,
    effect="blocks failover",
)
def monitor_needs_gtids(deployment: Deployment) -> Iterator[Breach]:
    """Find servers that mysqlfailover cannot work with.

    The tool needs the options in ``GTID_OPTIONS``, and creates a table on each server. With MySQL
    8.0 it exits with error 1694. The trials are in ``tests/fidelity/data/mysqlfailover-real``.
    """
    monitors = deployment.of(MYSQLFAILOVER_FILES)
    if not monitors:
        return

    watches_mysql_8 = any(monitor.root.last(WATCHES_MYSQL_8) for monitor in monitors)
    for member in list_members(deployment):
        server = member.options
        if is_mariadb(deployment, server):
            instead = (
                "a monitor for MariaDB, such as MaxScale: mysqlfailover supports only MySQL's GTIDs"
            )
            yield Breach(server.mark, "a MariaDB server", instead)
        elif watches_mysql_8 or deployment.older("mysql", "8") is False:
            instead = (
                "a monitor for MySQL 8, such as Orchestrator: mysqlfailover supports only "
                "5.6 and 5.7"
            )
            yield Breach(server.mark, "MySQL 8 or later", instead)
        else:
            yield from _unmet_requirements(member, deployment)


def _unmet_requirements(member: GroupMember, deployment: Deployment) -> Iterator[Breach]:
    """Yield the options of a supported server that prevent mysqlfailover from starting."""
    server = member.options
    line = server.last("super-read-only")
    if line and is_on(line):
        instead = "read_only = ON: the tool must be able to write"
        yield Breach(
            line.mark,
            "super_read_only = ON",
            instead,
            warnings=(READ_ONLY_WARNING,),
            unless=member.find_doubt("super-read-only"),
        )

    missing = [needed for needed in GTID_OPTIONS if not needed.is_set(server.last(needed.name))]
    if not missing:
        return

    instead = ", ".join(f"{needed.option} = {needed.value}" for needed in missing)
    if not server.last("log-bin") and not server.last("server-id"):
        instead += ", server_id = 1 (unique for each server)"

    first = missing[0]
    line = server.last(first.name)
    value = line.value if line else f"{first.default} (default)"
    lacks_gtids = first.name == "gtid-mode"
    yield Breach(
        (line or server).mark,
        values=f"{first.option} {value}",
        instead=instead,
        warnings=(format_gtid_warning(deployment),) if lacks_gtids else (),
        unless=member.find_doubt(first.name),
    )


@rule(
    "error",
    "mysqlfailover refuses these options together",
    happens="The monitor exits at once, so no replica is promoted when the master fails.",
    source=f"{_RELEASE}/scripts/mysqlfailover.py",
    prevents_start=True,
    effect="blocks failover",
)
def fail_check_with_retry(deployment: Deployment) -> Iterator[Breach]:
    """Find ``--exec-fail-check`` together with ``--master-fail-retry``."""
    for monitor in deployment.of(MYSQLFAILOVER_FILES):
        retry = monitor.root.last("master-fail-retry")
        if retry and retry.value != "0" and monitor.root.last("exec-fail-check"):
            values = f"--exec-fail-check and --master-fail-retry={retry.value}"
            instead = "no --master-fail-retry; retry in the script"
            yield Breach(retry.mark, values, instead, unless=monitor.find_doubt(retry))


@rule(
    "error",
    "After a failover, the new master refuses writes",
    happens="mysqlfailover promotes a replica without changing read_only. Writes fail until an "
    "operator turns it off.",
    source=f"{_TOOL}/common/topology.py",
    effect="blocks failover",
)
def promoted_slave_stays_read_only(deployment: Deployment) -> Iterator[Breach]:
    """Find ``read_only`` on a server that mysqlfailover may promote."""
    monitors = deployment.of(MYSQLFAILOVER_FILES)
    if not monitors:
        return

    hooks = ("exec-after", "exec-post-failover")
    if any(monitor.root.last(hook) for monitor in monitors for hook in hooks):
        return  # the script may turn read_only off

    for member in list_members(deployment):
        for name in ("read-only", "super-read-only"):
            line = member.options.last(name)
            if line and is_on(line):
                instead = "a script for --exec-after that sets read_only = OFF"
                values = f"{name.replace('-', '_')} = ON"
                yield Breach(line.mark, values, instead, unless=member.find_doubt(name))


@rule(
    "warning",
    "After a failover, the old master returns and accepts writes",
    happens="mysqlfailover does not fence the old master. When that restarts or is reachable "
    "again, it accepts writes from every client that still uses it, and these are lost.",
    source=f"{_TOOL}/common/topology.py",
)
def old_master_not_fenced(deployment: Deployment) -> Iterator[Breach]:
    """Find servers that start without ``read_only``, unless a script may power them off."""
    monitors = [
        monitor.root
        for monitor in deployment.of(MYSQLFAILOVER_FILES)
        if monitor.root.text("failover-mode") != "fail"
    ]
    if all(monitor.last("exec-before") for monitor in monitors):
        return

    for member in list_members(deployment):
        lines = (member.options.last(name) for name in ("read-only", "super-read-only"))
        if any(line and (is_on(line) or not is_filled_in(line)) for line in lines):
            continue

        yield Breach(
            member.options.mark,
            values="no read_only = ON, and no --exec-before script that powers the old master off",
            instead="an --exec-before script that powers the old master off; or read_only = ON "
            "on all servers, and an --exec-after script that makes the new master writable",
            warnings=(READ_ONLY_WARNING,),
        )


@rule(
    "warning",
    "mysqlfailover exits if a candidate is down",
    happens="The tool connects to each candidate in turn, without error handling, and never "
    "updates the list. A promoted candidate stays in it, so the tool exits when that master fails, "
    "and no replica is promoted.",
    source=f"{_TOOL}/common/topology.py",
)
def candidates_stop_monitor(deployment: Deployment) -> Iterator[Breach]:
    """Find ``--candidates`` (``find_best_slave`` and ``connect_candidate`` in 1.6.5).

    No list is safe: the tool does not start if its first master is a candidate.
    """
    for monitor in deployment.of(MYSQLFAILOVER_FILES):
        line = monitor.root.last("candidates")
        mode = monitor.root.text("failover-mode")
        if line is None or not line.words[1:] or mode == "fail":
            continue

        instead = "no --candidates, and the preferred replica first in --slaves"
        if mode == "elect":
            instead = "a restart of the tool after each failover, with a list that lacks the master"
        yield Breach(line.mark, f"--candidates={','.join(line.words[1:])}", instead)


@rule(
    "warning",
    "After a restart, mysqlfailover no longer fails over",
    happens="The tool registers on the master, and the row outlives a crash and most stops. After "
    "a restart of the tool or its host, it takes that row for another monitor, and falls back to "
    "fail mode. When the master fails, it then exits without promoting a replica.",
    source=f"{_TOOL}/command/failover_console.py",
)
def monitor_restarts_disarmed(deployment: Deployment) -> Iterator[Breach]:
    """Find a monitor without ``--force`` (``register_instance`` in 1.6.5)."""
    for monitor in deployment.of(MYSQLFAILOVER_FILES):
        if monitor.root.last("force") or monitor.root.text("failover-mode") == "fail":
            continue

        instead = "--force in its command, if it is the only monitor of these servers"
        yield Breach(monitor.root.mark, "no --force", instead)


@rule(
    "warning",
    "mysqlfailover runs on a server that it watches",
    happens="If that host fails while it is the master, the monitor is lost with it, so no replica "
    "is promoted. A replica's host is only a notice: it is safe until that replica is promoted.",
    source=f"{_TOOL}/command/failover_daemon.py",
)
def monitor_on_watched_server(deployment: Deployment) -> Iterator[Breach]:
    """Find a monitor on the host of its master or of a replica."""
    for monitor in deployment.of(MYSQLFAILOVER_FILES):
        if shared := find_shared_server(deployment, monitor):
            values = f"mysqlfailover and MySQL on {shared.host}"
            level: Level = "warning" if shared.is_master else "notice"
            yield Breach(shared.mark, values, "a host without these servers", level=level)
