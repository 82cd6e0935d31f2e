"""Galera: nodes that stay away, and clusters that stop or are two."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import on
from sengu.models.galera.config import (
    ADDRESS,
    bootstrap_line,
    listed,
    nodes,
    provider_name,
    provider_options,
)
from sengu.models.mysql.config import is_mariadb

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://galeracluster.com/library/documentation"


@rule(
    "error",
    "After a restart this node does not come back to its cluster",
    happens="It would begin a new cluster. Galera refuses that after a crash (safe_to_bootstrap: "
    "0), and the server does not start until somebody helps.",
    source="https://github.com/codership/galera/blob/4.x/galera/src/replicator_smm.cpp",
)
def begins_a_new_cluster(deployment: Deployment) -> Iterator[Breach]:
    """``wsrep_cluster_address`` names no other node, or ``--wsrep-new-cluster`` is set."""
    inventory, lines = deployment.inventory, (node.last(ADDRESS) for node in nodes(deployment))
    in_lists = {word for line in lines if line for word in listed(line)}
    known = [
        next((word for word in inventory.aliases(host) if word in in_lists), host)
        for group, _ in inventory.quorums("galera")
        for host in group.voters
    ]
    for node in nodes(deployment):
        line = bootstrap_line(node)
        if line is not None and line.words[0] != ADDRESS:
            yield Breach(line.mark, "--wsrep-new-cluster", "this option for the first start only")
        elif line is not None:
            others = ",".join(known) or "ADDRESS,ADDRESS,ADDRESS"
            values = f"wsrep_cluster_address = {line.value}"
            yield Breach(line.mark, values, f"wsrep_cluster_address = gcomm://{others}")


@rule(
    "warning",
    "With an even number of nodes one is of no use",
    happens="More than half of the votes must be there. With two nodes, the crash of either stops "
    "all writes until somebody acts; with four, that of any two.",
    source=f"{_DOCS}/weighted-quorum.html",
)
def even_number_of_nodes(deployment: Deployment) -> Iterator[Breach]:
    """Two, four or more members, and nobody has another weight."""
    options = (line for node in nodes(deployment) for line in provider_options(node))
    if any(option.words[0] == "pc-weight" for option in options):
        return
    for group, mark in deployment.inventory.quorums("galera"):
        if len(group.voters) % 2 == 0:
            instead = "garbd on one more host, or one more node"
            yield Breach(mark, group.describe_tolerance("nodes"), instead)


@rule(
    "warning",
    "A node that copies all data stops another one",
    happens="The node that gives the data takes no writes until the copy is done. That happens "
    "when a node was away for long, or is new. With two nodes, nobody takes writes then.",
    source="https://mariadb.com/kb/en/introduction-to-state-snapshot-transfers-ssts/",
)
def copy_stops_the_donor(deployment: Deployment) -> Iterator[Breach]:
    """``wsrep_sst_method`` is rsync, which is the default of MariaDB, or mysqldump."""
    # mariabackup is for MariaDB only (Percona XtraDB Cluster, "State snapshot transfer").
    method = "xtrabackup-v2" if deployment.release("mysql") else "mariabackup, with wsrep_sst_auth"
    instead = f"wsrep_sst_method = {method}"
    is_set = any(node.last("wsrep-sst-method") for node in nodes(deployment))
    for node in nodes(deployment):
        found = node.last("wsrep-sst-method")
        if found is not None and found.value in ("rsync", "mysqldump"):
            yield Breach(found.mark, f"wsrep_sst_method = {found.value}", instead)
        elif not is_set and is_mariadb(deployment, node) and node.last(ADDRESS):
            yield Breach(node.mark, "wsrep_sst_method = rsync (default)", instead)


@rule(
    "error",
    "Cut in two, both parts of this cluster take writes",
    happens="When they meet again, the nodes of one part abort, and what their clients wrote is "
    "lost.",
    source=f"{_DOCS}/galera-parameters.html#pc-ignore-sb",
)
def both_parts_go_on(deployment: Deployment) -> Iterator[Breach]:
    """``pc.ignore_sb`` or ``pc.ignore_quorum`` is on."""
    for node in nodes(deployment):
        for option in provider_options(node):
            if option.words[0] in ("pc-ignore-sb", "pc-ignore-quorum") and on(option):
                name = provider_name(option.words[0])
                yield Breach(
                    option.mark, f"{name}={option.value}", f"{name}=false, and garbd as a third"
                )
