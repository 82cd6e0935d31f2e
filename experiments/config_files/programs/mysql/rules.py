"""Lint rules for MySQL replication: durability, semi-synchronous replication and server IDs."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import OTHER_GROUP, Breach, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.mysql.instructions import SEMI_SYNC_WARNING
from sengu.experiments.config_files.programs.mysql.membership import GroupMember, list_members
from sengu.experiments.config_files.programs.mysql.reader import (
    SYNONYM,
    is_galera,
    is_mariadb,
    is_on,
    lacks_plugin,
    mysql_servers,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


def _binlog_servers(deployment: Deployment) -> Iterator[Directive]:
    """Yield the servers that replicate through the binary log, which excludes Galera."""
    yield from (server for server in mysql_servers(deployment) if not is_galera(server))


@rule(
    "warning",
    "After a power loss, the master lacks writes that its replicas have",
    happens="The latest writes in the binary log or the InnoDB log are not on disk yet. The master "
    "restarts without these writes, and diverges from its replicas.",
    source="https://mariadb.com/docs/server/server-management/server-monitoring-logs/binary-log/"
    "group-commit-for-the-binary-log",
)
def log_not_synced(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``sync_binlog`` or ``innodb_flush_log_at_trx_commit`` other than 1.

    ``sync_binlog`` defaults to 1 since MySQL 5.7.7, and to 0 before that and in MariaDB ("Binary
    Logging Options and Variables"; "Replication and Binary Log System Variables").
    """
    is_old = deployment.older("mysql", "5.7.7")
    for server in _binlog_servers(deployment):
        for name in ("sync-binlog", "innodb-flush-log-at-trx-commit"):
            line = server.last(name)
            option = name.replace("-", "_")
            if line and read_int(line, 1) != 1:
                yield Breach(line.mark, f"{option} = {line.value}", f"{option} = 1")

        log_bin = server.last("log-bin")
        if not log_bin or server.last("sync-binlog"):
            continue

        defaults_to_unsynced = is_old or is_mariadb(deployment, server)
        if defaults_to_unsynced:
            yield Breach(log_bin.mark, "sync_binlog = 0 (default)", "sync_binlog = 1")


@rule(
    "warning",
    "No replica acknowledges semi-synchronous replication",
    happens="The first commit waits for rpl_semi_sync_master_timeout. The master then replicates "
    "asynchronously, and a failover loses the writes that no replica has received.",
    source="https://dev.mysql.com/doc/mysql-replication-excerpt/8.0/en/"
    "replication-semisync-installation.html",
)
def nobody_acknowledges(deployment: Deployment) -> Iterator[Breach]:
    """Find semi-synchronous replication that is enabled on a master but on no replica.

    In MySQL each side is a plugin with its own options, renamed in 8.0.26. MariaDB has both built
    in since 10.3.3 ("Semisynchronous Replication").
    """
    servers = list(_binlog_servers(deployment))
    for server in servers:
        if _enabled_side(server, "slave") or _enabled_side(server, "replica"):
            return

    for server in servers:
        for side, other in (("master", "slave"), ("source", "replica")):
            line = _enabled_side(server, side)
            if not line or not is_filled_in(line):
                continue

            option = f"rpl_semi_sync_{other}_enabled"
            instead = f"{option} = ON"
            if not is_mariadb(deployment, server):
                instead += f", plugin_load_add = semisync_{other}.so"

            yield Breach(
                line.mark,
                values=f"rpl_semi_sync_{side}_enabled = ON, {option} is not set anywhere",
                instead=f"{instead}; on all servers",
            )


def _enabled_side(server: Directive, side: str) -> Directive | None:
    """Return the line that enables one side of semi-sync, or that has a placeholder for it."""
    line = server.last(f"rpl-semi-sync-{side}-enabled")
    if line and (is_on(line) or not is_filled_in(line)):
        return line
    return None


@rule(
    "notice",
    "A replica skips errors and diverges from its master",
    happens="The replica silently drops transactions that it cannot apply. After a failover to "
    "this replica, they are lost permanently.",
    source="https://dev.mysql.com/doc/refman/8.0/en/replication-options-replica.html"
    "#sysvar_replica_skip_errors",
)
def errors_skipped(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``slave_skip_errors`` or ``replica_skip_errors`` that is not off."""
    for server in mysql_servers(deployment):
        line = server.last("replica-skip-errors") or server.last("slave-skip-errors")
        if line and is_filled_in(line) and line.value.lower() not in ("", "off"):
            option = line.words[0].replace("-", "_")
            yield Breach(line.mark, f"{option} = {line.value}", f"no {option}")


@rule(
    "error",
    "Two servers have the same server_id",
    happens="A replica with its master's ID stops at once with an error. Two replicas with the "
    "same ID keep disconnecting each other from the master.",
    source="https://dev.mysql.com/doc/refman/8.0/en/replication-options.html#sysvar_server_id",
    effect="blocks failover",
)
def same_server_id(deployment: Deployment) -> Iterator[Breach]:
    """Find the same ``server_id`` in two files or containers."""
    owners: dict[tuple[str, str], GroupMember] = {}
    clashes = []
    for member in list_members(deployment):
        line = member.options.last("server-id")
        if line is None or not line.value.isdecimal() or is_galera(member.options):
            continue

        group_name = member.options.text("group-replication-group-name")
        first = owners.setdefault((group_name, line.value), member)
        if _name_owner(first) != _name_owner(member):
            clashes.append((line, member, first))

    # Separate groups often number their servers alike.
    repeats_numbering = len({line.value for line, _, _ in clashes}) > 1
    for line, member, first in clashes:
        doubt = member.find_doubt("server-id") or first.find_doubt("server-id")
        yield Breach(
            line.mark,
            values=f"server_id = {line.value}, as in {_name_owner(first)}",
            instead="a unique server_id for each server; on a cloned server, also delete "
            "auto.cnf, which has the same server_uuid",
            unless=OTHER_GROUP if repeats_numbering else doubt,
        )


def _name_owner(member: GroupMember) -> str:
    """Return a server's host, or else the file that has its ID."""
    hosts = member.config.hosts
    return hosts[0] if hosts else member.options.section("server-id").mark.source


@rule(
    "error",
    "The loaded semi-sync plugin does not support these options",
    happens="MySQL does not start: unknown variable. With the `loose_` prefix it starts, and "
    "silently replicates asynchronously.",
    source="https://dev.mysql.com/doc/refman/8.0/en/replication-semisync-installation.html",
    prevents_start=True,
    effect="blocks failover",
)
def plugin_has_other_words(deployment: Deployment) -> Iterator[Breach]:
    """Find semi-sync options that the loaded plugin lacks. The fix uses the newer names."""
    for server in _binlog_servers(deployment):
        for side, other in SYNONYM.items():
            line = server.last(f"rpl-semi-sync-{side}-enabled")
            if not (line and is_filled_in(line) and lacks_plugin(server, side)):
                continue

            has_new_name = side in ("source", "replica")
            if has_new_name:
                instead = f"semisync_{side}.so"
            else:
                instead = f"rpl_semi_sync_{other}_enabled, and '{other}' in its other options"

            makes_commits_wait = side in ("master", "source")
            yield Breach(
                line.mark,
                values=f"rpl_semi_sync_{side}_enabled with semisync_{other}.so",
                instead=instead,
                may_start=line.is_loose,
                warnings=(SEMI_SYNC_WARNING,) if makes_commits_wait else (),
                effect="allows failover" if line.is_loose else None,
            )
