"""Lint rules for Orchestrator: missing or late failovers, and split brain."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import is_disabled, is_enabled, read_int
from sengu.experiments.config_files.programs.mysql.drafting import (
    net_timeout_line,
    read_only_lines,
    simulated_version,
)
from sengu.experiments.config_files.programs.mysql.instructions import (
    READ_ONLY_WARNING,
    RENDERER,
    format_gtid_warning,
)
from sengu.experiments.config_files.programs.mysql.membership import list_members
from sengu.experiments.config_files.programs.mysql.reader import (
    GTID_OPTIONS,
    group_members,
    is_galera,
    is_mariadb,
    is_on,
)
from sengu.experiments.config_files.programs.orchestrator.instructions import (
    AUTO_POSITION_WARNING,
    NON_WRITEABLE_WARNING,
    WILDCARD_WARNING,
)
from sengu.experiments.config_files.programs.orchestrator.reader import (
    FILTERS,
    ORCHESTRATOR_FILES,
    find_missing_auto_position,
    has_failover_hook,
    has_pseudo_gtid,
    has_recovery_filter,
)
from sengu.models.base.fencing.names import POWER_OFF
from sengu.models.mysql.versions import command_for_version, default_net_timeout_s

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SLAVE_POS_WARNING: Final = "a replica's gtid_slave_pos must cover the data that it already has"
_DOCS: Final = "https://github.com/percona/orchestrator/blob/master/docs"
_LAG_QUERIES: Final = ("replicationlagquery", "slavelagquery")


def _settings(deployment: Deployment) -> list[Directive]:
    return [config.root for config in deployment.of(ORCHESTRATOR_FILES) if config.root.inside]


def _monitored_servers(deployment: Deployment) -> list[Directive]:
    if not _settings(deployment):
        return []

    servers = [member.options for member in list_members(deployment)]
    members = group_members(deployment)
    return [
        server
        for server in servers
        if server.inside and not (is_galera(server) or server in members)
    ]


@rule(
    "error",
    "Orchestrator promotes no replica",
    happens="Orchestrator detects the dead source but waits for an operator, because it recovers "
    "only the clusters in RecoverMasterClusterFilters.",
    source=f"{_DOCS}/configuration-recovery.md",
    effect="simulated",
)
def no_cluster_is_recovered(deployment: Deployment) -> Iterator[Breach]:
    """Find recovery filters that are empty (the default) or copied from the sample file."""
    for root in _settings(deployment):
        if not has_recovery_filter(root):
            line = root.last(FILTERS)
            filters = line.value if line else ""
            yield Breach(
                (line or root).mark,
                values=f"RecoverMasterClusterFilters: [{filters}]",
                instead='"RecoverMasterClusterFilters": ["*"]',
                warnings=(WILDCARD_WARNING,),
            )


@rule(
    "error",
    "The replica that Orchestrator promotes refuses writes",
    happens="Orchestrator repoints the other replicas but leaves the new source read-only, and no "
    "hook finishes the promotion.",
    source=f"{_DOCS}/configuration-recovery.md",
    effect="simulated",
)
def promotion_not_applied(deployment: Deployment) -> Iterator[Breach]:
    """Find ``ApplyMySQLPromotionAfterMasterFailover: false`` without a post-failover hook."""
    name = "ApplyMySQLPromotionAfterMasterFailover"
    for root in _settings(deployment):
        line = root.last(name.lower())
        if line is not None and is_disabled(line) and not has_failover_hook(root):
            yield Breach(line.mark, f"{name}: false", f'"{name}": true')


@rule(
    "error",
    "Orchestrator cannot repoint these replicas to a new source",
    happens="Without GTIDs and auto-positioning, Orchestrator cannot determine where each replica "
    "must resume. It promotes one replica, and the others stop replicating.",
    source=f"{_DOCS}/topology-recovery.md",
    effect="blocks failover",
)
def failover_needs_gtids(deployment: Deployment) -> Iterator[Breach]:
    """Find a lack of ``gtid_mode`` or auto-positioning, except with Pseudo-GTID."""
    if not _settings(deployment) or has_pseudo_gtid(deployment):
        return

    statement = find_missing_auto_position(deployment)
    if statement:
        is_mysql = statement.option.endswith("AUTO_POSITION")
        value = "1" if is_mysql else "slave_pos"
        setting = f"{statement.option}={value}"
        yield Breach(
            statement.line.mark,
            values=f"replication is set up without {setting}",
            instead=f"{setting} on each replica, without a log file and position",
            warnings=(AUTO_POSITION_WARNING if is_mysql else _SLAVE_POS_WARNING,),
        )

    gtids = GTID_OPTIONS[0]
    monitored = _monitored_servers(deployment)
    for member in list_members(deployment):
        server = member.options
        line = server.last(gtids.name)
        if server not in monitored or gtids.is_set(line) or is_mariadb(deployment, server):
            continue

        mode = line.value if line else "OFF (default)"
        yield Breach(
            (line or server).mark,
            values=f"gtid_mode {mode}",
            instead="gtid_mode = ON, enforce_gtid_consistency = ON",
            warnings=(format_gtid_warning(deployment),),
            unless=member.find_doubt(gtids.name),
        )


@rule(
    "warning",
    "After a failover, the new source has no replica",
    happens="A replica that does not log the transactions it applies cannot act as a source. "
    "Orchestrator promotes one replica, and leaves the rest attached to the dead source. This is "
    "not simulated.",
    source="https://github.com/percona/orchestrator/blob/master/go/inst/instance_topology.go",
)
def replica_cannot_be_a_source(deployment: Deployment) -> Iterator[Breach]:
    """Find ``log_slave_updates = OFF``, the default in MariaDB and before MySQL 8."""
    is_on_by_default = simulated_version(deployment).startswith("8")
    for server in _monitored_servers(deployment):
        line = server.last("log-replica-updates") or server.last("log-slave-updates")
        if line:
            may_log_updates = is_on(line) or not is_filled_in(line)
        else:
            may_log_updates = is_on_by_default

        if not may_log_updates:
            value = line.value if line else "OFF (default)"
            yield Breach(
                (line or server).mark,
                values=f"log_slave_updates {value}",
                instead="log_slave_updates = ON, with log_bin",
            )


@rule(
    "warning",
    "After a failover, the old source returns and accepts writes",
    happens="Orchestrator tries only once to make the old source read-only, while that server is "
    "still down. ProxySQL, or any router that follows read_only, then writes to both servers.",
    source=f"{_DOCS}/topology-recovery.md",
)
def old_source_starts_writable(deployment: Deployment) -> Iterator[Breach]:
    """Find servers that start without ``read_only``, unless a design powers the old source off."""
    if any(POWER_OFF in root.values("prefailoverprocesses") for root in _settings(deployment)):
        return

    for server in _monitored_servers(deployment):
        lines = (server.last("read-only"), server.last("super-read-only"))
        has_placeholder = any(line and not is_filled_in(line) for line in lines)
        if read_only_lines(server) or has_placeholder:
            continue

        yield Breach(
            server.mark,
            values="no read_only = ON",
            instead='read_only = ON on all servers, and "RecoverNonWriteableMaster": true',
            warnings=(READ_ONLY_WARNING, NON_WRITEABLE_WARNING),
        )


@rule(
    "warning",
    "An unresponsive source is replaced only after a minute or more",
    happens="Orchestrator waits until all replicas have lost their source. Replicas detect a lost "
    "host or a hung server only after replica_net_timeout.",
    source=f"{_DOCS}/configuration-failure-detection.md",
)
def replicas_notice_late(deployment: Deployment) -> Iterator[Breach]:
    """Find a timeout of 60 s or more while Orchestrator has no lag query."""
    queries = (config.values(name) for config in _settings(deployment) for name in _LAG_QUERIES)
    if any(query and query != ("false",) for query in queries):
        return

    version = simulated_version(deployment)
    default_s = default_net_timeout_s(version)
    for server in _monitored_servers(deployment):
        line = net_timeout_line(server)
        has_placeholder = line is not None and not is_filled_in(line)
        if has_placeholder or read_int(line, default_s) < 60:
            continue

        timeout = line.value if line else f"{default_s} (default)"
        real_version = RENDERER.find_version(deployment)
        name = RENDERER.name(("slave-net-timeout",), real_version)
        heartbeat = "MASTER_HEARTBEAT_PERIOD"
        if real_version != "5.7":
            heartbeat = command_for_version(heartbeat, version)
        yield Breach(
            (line or server).mark,
            values=f"replica_net_timeout {timeout}",
            instead=f"{name} = 4, and {heartbeat} = 2 on each replica",
        )


@rule(
    "warning",
    "Orchestrator discards writes that semi-synchronous replication has acknowledged",
    happens="A replica acknowledges a write when it is in its relay log. Orchestrator promotes a "
    "lagging replica with RESET SLAVE ALL, which deletes the part that is not applied yet.",
    source="https://github.com/openark/orchestrator/blob/v3.2.6/go/logic/topology_recovery.go",
)
def relay_log_discarded(deployment: Deployment) -> Iterator[Breach]:
    """Find semi-sync without an option that delays or fails the promotion of a late replica."""
    if not any(map(_waits_for_replicas, _monitored_servers(deployment))):
        return

    delay = "DelayMasterPromotionIfSQLThreadNotUpToDate"
    fail = "FailMasterPromotionIfSQLThreadNotUpToDate"
    for root in _settings(deployment):
        guards = [root.last(name.lower()) for name in (delay, fail)]
        may_be_guarded = any(is_enabled(line) or not is_filled_in(line) for line in guards)
        if not may_be_guarded:
            yield Breach(
                (guards[0] or root).mark,
                values=f"semi-sync is on, and neither {delay} nor {fail} is true",
                instead=f'"{delay}": true',
            )


def _find_semi_sync_option(server: Directive, suffix: str) -> Directive | None:
    """Return an option of the source's side, under its new or its old name."""
    renamed = server.last(f"rpl-semi-sync-source-{suffix.replace('slave', 'replica')}")
    return renamed or server.last(f"rpl-semi-sync-master-{suffix}")


def _waits_for_replicas(server: Directive) -> bool:
    line = _find_semi_sync_option(server, "enabled")
    # In a design, "master" or "source" enables it on the first source only.
    return line is not None and (is_on(line) or line.value in ("master", "source"))


@rule(
    "warning",
    "A planned takeover blocks writes until the semi-sync timeout",
    happens="Orchestrator first moves the other replicas below the candidate, which leaves the "
    "source one replica. Commits, and the takeover itself, then wait for a second acknowledgement "
    "until rpl_semi_sync_master_timeout. This is not simulated.",
    source="https://github.com/openark/orchestrator/blob/v3.2.6/go/logic/topology_recovery.go",
)
def takeover_blocks_writes(deployment: Deployment) -> Iterator[Breach]:
    """Find a source that waits for several replicas, even while fewer are connected."""
    servers = _monitored_servers(deployment)
    if not any(map(_waits_for_replicas, servers)):
        return

    for server in servers:
        count = _find_semi_sync_option(server, "wait-for-slave-count")
        wait_no_slave = _find_semi_sync_option(server, "wait-no-slave")
        keeps_waiting = wait_no_slave is None or is_on(wait_no_slave)

        if count and read_int(count, 1) > 1 and keeps_waiting:
            option = count.words[0].replace("-", "_")
            yield Breach(
                count.mark,
                values=f"{option} = {count.value}",
                instead=f"{option} = 1, at least during each takeover",
                warnings=("an acknowledged write may then be on only one replica",),
            )


@rule(
    "warning",
    "An even number of Orchestrator nodes adds no fault tolerance",
    happens="Raft needs more than half of the nodes. If one of two nodes is lost, no failover is "
    "possible.",
    source=f"{_DOCS}/raft.md",
)
def even_number_of_orchestrators(deployment: Deployment) -> Iterator[Breach]:
    """Find an even number of ``RaftNodes``."""
    for group, mark in deployment.inventory.quorums("orchestrator"):
        if len(group.voters) % 2 == 0:
            yield Breach(mark, group.describe_tolerance("nodes"), f"{len(group.voters) + 1} nodes")
