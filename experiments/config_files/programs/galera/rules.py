"""Lint rules for Galera: bootstrapping, quorum and state transfers."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.galera.reader import (
    ADDRESS,
    bootstrap_line,
    cluster_address_hosts,
    nodes,
    provider_option_name,
    provider_options,
)
from sengu.experiments.config_files.programs.mysql.reader import is_mariadb

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://galeracluster.com/library/documentation"


@rule(
    "error",
    "This node does not rejoin its cluster after a restart",
    happens="The node tries to bootstrap a new cluster. After a crash, Galera refuses that "
    "(safe_to_bootstrap: 0), and the server stays down until an operator intervenes.",
    source="https://github.com/codership/galera/blob/4.x/galera/src/replicator_smm.cpp",
    effect="simulated",
)
def begins_a_new_cluster(deployment: Deployment) -> Iterator[Breach]:
    """Find ``--wsrep-new-cluster``, or a ``wsrep_cluster_address`` without other nodes."""
    addresses = ",".join(_member_addresses(deployment)) or "ADDRESS,ADDRESS,ADDRESS"
    for node in nodes(deployment):
        line = bootstrap_line(node)
        if line is None:
            continue

        if line.words[0] == ADDRESS:
            yield Breach(
                line.mark,
                values=f"wsrep_cluster_address = {line.value}",
                instead=f"wsrep_cluster_address = gcomm://{addresses}",
            )
        else:
            yield Breach(
                line.mark,
                values="--wsrep-new-cluster",
                instead="this option only for the first start",
            )


def _member_addresses(deployment: Deployment) -> Iterator[str]:
    """Yield the address of each member, preferably as a ``wsrep_cluster_address`` spells it."""
    inventory = deployment.inventory
    listed_hosts: set[str] = set()
    for node in nodes(deployment):
        line = node.last(ADDRESS)
        if line:
            listed_hosts.update(cluster_address_hosts(line))

    for group, _ in inventory.quorums("galera"):
        for host in group.voters:
            listed_aliases = (alias for alias in inventory.aliases(host) if alias in listed_hosts)
            yield next(listed_aliases, host)


@rule(
    "warning",
    "An even number of nodes adds no fault tolerance",
    happens="The cluster needs more than half of the votes. If one of two nodes crashes, or two of "
    "four, all writes stop until an operator intervenes.",
    source=f"{_DOCS}/weighted-quorum.html",
)
def even_number_of_nodes(deployment: Deployment) -> Iterator[Breach]:
    """Find an even number of members, unless one has a ``pc.weight``."""
    options = (line for node in nodes(deployment) for line in provider_options(node))
    if any(option.words[0] == "pc-weight" for option in options):
        return

    for group, mark in deployment.inventory.quorums("galera"):
        if len(group.voters) % 2 == 0:
            instead = "garbd on another host, or one more node"
            yield Breach(mark, group.describe_tolerance("nodes"), instead)


@rule(
    "warning",
    "A full state transfer blocks the donor",
    happens="The donor accepts no writes until the transfer is done. A transfer is needed when a "
    "node is new or has been down for a long time. With two nodes, all writes stop.",
    source="https://mariadb.com/kb/en/introduction-to-state-snapshot-transfers-ssts/",
)
def copy_stops_the_donor(deployment: Deployment) -> Iterator[Breach]:
    """Find ``wsrep_sst_method`` rsync (the default of MariaDB) or mysqldump."""
    # mariabackup is for MariaDB only (Percona XtraDB Cluster, "State snapshot transfer").
    method = "xtrabackup-v2" if deployment.release("mysql") else "mariabackup, with wsrep_sst_auth"
    instead = f"wsrep_sst_method = {method}"

    is_set = any(node.last("wsrep-sst-method") for node in nodes(deployment))
    for node in nodes(deployment):
        line = node.last("wsrep-sst-method")
        if line is not None and line.value in ("rsync", "mysqldump"):
            yield Breach(line.mark, f"wsrep_sst_method = {line.value}", instead)
        elif not is_set and is_mariadb(deployment, node) and node.last(ADDRESS):
            yield Breach(node.mark, "wsrep_sst_method = rsync (default)", instead)


@rule(
    "error",
    "In a partition, both sides of this cluster accept writes",
    happens="When the partition heals, the nodes of one side abort, and the writes that they "
    "accepted are lost.",
    source=f"{_DOCS}/galera-parameters.html#pc-ignore-sb",
    effect="simulated",
)
def both_parts_go_on(deployment: Deployment) -> Iterator[Breach]:
    """Find ``pc.ignore_sb`` or ``pc.ignore_quorum``."""
    for node in nodes(deployment):
        for option in provider_options(node):
            if option.words[0] in ("pc-ignore-sb", "pc-ignore-quorum") and is_enabled(option):
                name = provider_option_name(option.words[0])
                yield Breach(
                    option.mark,
                    values=f"{name}={option.value}",
                    instead=f"{name}=false, and garbd as a third member",
                )
