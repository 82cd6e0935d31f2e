"""Orchestrator: failovers that do not come, come late, or leave two sources."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import number, on
from sengu.models.mysql.config import (
    WITH_GTIDS,
    group_members,
    is_galera,
    is_mariadb,
    is_on,
    mysql_servers,
)
from sengu.models.mysql.drafting import (
    net_timeout_line,
    net_timeout_name,
    read_only_lines,
    simulated_version,
)
from sengu.models.mysql.versions import default_net_timeout_s, in_words_of
from sengu.models.orchestrator.config import FILTERS, ORCHESTRATOR_FILES, recovers, runs_scripts

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://github.com/percona/orchestrator/blob/master/docs"


def _files(deployment: Deployment) -> list[Directive]:
    return [config.root for config in deployment.of(ORCHESTRATOR_FILES) if config.root.inside]


def _watched(deployment: Deployment) -> list[Directive]:
    servers = mysql_servers(deployment) if _files(deployment) else ()
    members = group_members(deployment)
    return [own for own in servers if own.inside and not (is_galera(own) or own in members)]


@rule(
    "error",
    "Orchestrator promotes nobody",
    happens="It finds the source dead, and waits for an operator: it fails over only the clusters "
    "that RecoverMasterClusterFilters names.",
    source=f"{_DOCS}/configuration-recovery.md",
)
def no_cluster_is_recovered(deployment: Deployment) -> Iterator[Breach]:
    """The list is empty, which is the default, or that of the sample."""
    for root in _files(deployment):
        if not recovers(root):
            line = root.last(FILTERS)
            values = f"RecoverMasterClusterFilters: [{line.value if line else ''}]"
            yield Breach((line or root).mark, values, '"RecoverMasterClusterFilters": ["*"]')


@rule(
    "error",
    "The replica that Orchestrator promotes takes no writes",
    happens="It puts the others below that replica, and leaves it read-only. No script is there "
    "that would do the rest.",
    source=f"{_DOCS}/configuration-recovery.md",
)
def promotion_not_applied(deployment: Deployment) -> Iterator[Breach]:
    """``ApplyMySQLPromotionAfterMasterFailover`` is false, and no hook follows a failover."""
    name = "ApplyMySQLPromotionAfterMasterFailover"
    for root in _files(deployment):
        line = root.last(name.lower())
        if line is not None and line.value == "false" and not runs_scripts(root):
            yield Breach(line.mark, f"{name}: false", f'"{name}": true')


@rule(
    "error",
    "Orchestrator cannot put these replicas below a new source",
    happens="Without GTIDs it does not know where each has to go on. It promotes one, and the "
    "others replicate no more.",
    source=f"{_DOCS}/topology-recovery.md",
)
def failover_needs_gtids(deployment: Deployment) -> Iterator[Breach]:
    """No ``gtid_mode``, and no Pseudo-GTID. MariaDB always has GTIDs."""
    files, gtids = _files(deployment), WITH_GTIDS[0]
    if any(on(root.last("autopseudogtid")) or root.values("pseudogtidpattern") for root in files):
        return
    for server in _watched(deployment):
        line = server.last(gtids.name)
        if not (gtids.is_set(line) or is_mariadb(deployment, server)):
            values = f"gtid_mode {line.value if line else 'OFF (default)'}"
            yield Breach(
                (line or server).mark, values, "gtid_mode = ON, enforce_gtid_consistency = ON"
            )


@rule(
    "warning",
    "After a failover the new source has no replica",
    happens="A replica that does not log what it applies cannot serve the others. Orchestrator "
    "promotes one, and leaves the rest with the dead source. This is not simulated.",
    source="https://github.com/percona/orchestrator/blob/master/go/inst/instance_topology.go",
)
def replica_cannot_be_a_source(deployment: Deployment) -> Iterator[Breach]:
    """``log_slave_updates`` is off, as by default in MariaDB and before MySQL 8."""
    is_on_by_default = simulated_version(deployment).startswith("8")
    for server in _watched(deployment):
        line = server.last("log-replica-updates") or server.last("log-slave-updates")
        if not (is_on(line) or not is_filled_in(line) if line else is_on_by_default):
            values = f"log_slave_updates {line.value if line else 'OFF (default)'}"
            yield Breach((line or server).mark, values, "log_slave_updates = ON, with log_bin")


@rule(
    "warning",
    "After a failover the old source comes back and takes writes",
    happens="Orchestrator tries once to make it read-only, while it is dead. ProxySQL, or whoever "
    "else goes by read_only, then writes to both.",
    source=f"{_DOCS}/topology-recovery.md",
)
def old_source_starts_writable(deployment: Deployment) -> Iterator[Breach]:
    """No ``read_only`` in the file of a server."""
    for server in _watched(deployment):
        said = filter(None, map(server.last, ("read-only", "super-read-only")))
        if not read_only_lines(server) and all(map(is_filled_in, said)):
            instead = 'read_only = ON on all servers, and "RecoverNonWriteableMaster": true'
            yield Breach(server.mark, "no read_only = ON", instead)


@rule(
    "warning",
    "A silent source is replaced only after a minute or more",
    happens="Orchestrator waits until all replicas have lost their source. They notice a host that "
    "is gone, or a server that hangs, only after replica_net_timeout.",
    source=f"{_DOCS}/configuration-failure-detection.md",
)
def replicas_notice_late(deployment: Deployment) -> Iterator[Breach]:
    """The time-out is the default, or longer, and Orchestrator reads no heartbeat."""
    queries = (config.values(name) for config in _files(deployment) for name in _LAG_QUERIES)
    if any(said and said != ("false",) for said in queries):
        return
    version = simulated_version(deployment)
    default_s = default_net_timeout_s(version)
    for server in _watched(deployment):
        line = net_timeout_line(server)
        if (line is None or is_filled_in(line)) and number(line, default_s) >= 60:
            values = f"replica_net_timeout {line.value if line else f'{default_s} (default)'}"
            heartbeat = in_words_of("MASTER_HEARTBEAT_PERIOD", version)
            instead = f"{net_timeout_name(deployment)} = 4, and {heartbeat} = 2 on each replica"
            yield Breach((line or server).mark, values, instead)


_LAG_QUERIES: Final = ("replicationlagquery", "slavelagquery")


@rule(
    "warning",
    "With an even number of Orchestrators one is of no use",
    happens="More than half of them must be there. With two, the loss of either ends all failover.",
    source=f"{_DOCS}/raft.md",
)
def even_number_of_orchestrators(deployment: Deployment) -> Iterator[Breach]:
    """``RaftNodes`` has two, four or more."""
    for group, mark in deployment.inventory.quorums("orchestrator"):
        if len(group.voters) % 2 == 0:
            yield Breach(mark, group.describe_tolerance("nodes"), f"{len(group.voters) + 1} nodes")
