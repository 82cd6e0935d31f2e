"""Lint rules for how ProxySQL finds the writer."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import is_disabled
from sengu.experiments.config_files.programs.mysql.drafting import read_only_lines
from sengu.experiments.config_files.programs.mysql.instructions import READ_ONLY_WARNING
from sengu.experiments.config_files.programs.mysql.membership import list_members
from sengu.experiments.config_files.programs.mysql.reader import is_server_specific
from sengu.experiments.config_files.programs.mysql.topology import topology_lines
from sengu.experiments.config_files.programs.proxysql.reader import HOSTGROUPS, find_configs

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "error",
    "ProxySQL sends writes to a replica",
    happens="ProxySQL treats every server that is not read-only as a writer, and two of these "
    "servers start writable. Writes to the replica never reach the source.",
    source="https://github.com/sysown/proxysql/blob/v2.7/lib/MySQL_HostGroups_Manager.cpp",
    effect="blocks failover",
)
def replica_is_a_writer(deployment: Deployment) -> Iterator[Breach]:
    """Find several servers without ``read_only`` behind replication hostgroups."""
    is_scripted = any(line.last("read-only") for line in topology_lines(deployment, "set"))
    if is_scripted or not deployment.inventory.groups_of("mysql"):
        return

    roots = (config.root for config in find_configs(deployment))
    hostgroups = (row for root in roots for row in root.each(HOSTGROUPS["mysql"]))
    if not any(row.inside for row in hostgroups):
        return

    members = (member for member in list_members(deployment) if is_server_specific(member.options))
    writable = [member for member in members if not read_only_lines(member.options)]
    for member in writable[1:]:
        first = writable[0]
        yield Breach(
            member.options.mark,
            values=f"no read_only, as in {first.options.mark.source}",
            instead="read_only = ON in whichever of the two is a replica",
            warnings=(READ_ONLY_WARNING,),
            unless=member.find_doubt("read-only") or first.find_doubt("read-only"),
        )


@rule(
    "error",
    "ProxySQL does not follow a new writer",
    happens="ProxySQL's monitor checks no server, so writes go to the old writer after a "
    "failover. The simulation assumes that the monitor runs.",
    source="https://github.com/sysown/proxysql/blob/v2.7/lib/MySQL_Monitor.cpp",
    effect="blocks failover",
)
def monitor_disabled(deployment: Deployment) -> Iterator[Breach]:
    """Find hostgroups that depend on the monitor while ``monitor_enabled`` or ``active`` is off."""
    for config in find_configs(deployment):
        root = config.root
        groups = [row for table in HOSTGROUPS.values() for row in root.each(table) if row.inside]
        if not groups:
            continue

        switches = [row.last("active") for row in groups]
        has_active_row = not all(map(is_disabled, switches))
        switches.append(root.at("mysql_variables", "monitor_enabled"))
        for line in switches:
            if line is None or not is_disabled(line):
                continue

            name = line.words[0]
            instead = "active=1" if name == "active" else f"{name}=true"
            doubt = config.find_doubt(line)
            if name == "active" and has_active_row:
                doubt = "these hostgroups are unused"
            yield Breach(line.mark, f"{name}={line.value}", instead, unless=doubt)
