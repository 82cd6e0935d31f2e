"""Quorum rules for etcd, Consul, ZooKeeper and Sentinels: a majority must survive."""

from collections import Counter
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.etcd.instructions import list_growth_warnings
from sengu.experiments.config_files.programs.galera import rules as galera_rules
from sengu.experiments.config_files.programs.group_replication.instructions import (
    NEW_MEMBER_WARNING,
)
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES, member_lines

_LEASE_STORES: Final = ("etcd", "consul", "zookeeper", "raft")

_PROGRAM_NAMES: Final = {
    "sentinel": "Sentinel",
    "redis-cluster": "Redis Cluster",
    "etcd": "etcd",
    "consul": "Consul",
}
"""The programs whose groups may have another title, such as ``Sentinels of cache``."""


def _warn_of_new_member(block: str, members: int) -> tuple[str, ...]:
    if block == "etcd":
        return tuple(list_growth_warnings(members))
    return (NEW_MEMBER_WARNING,) if block == "group-replication" else ()


@rule(
    "warning",
    "An even number of members adds no fault tolerance",
    happens="A majority must be up. With two members, losing either stops the store; with four, "
    "losing any two does. The store then rejects writes, and Patroni makes every PostgreSQL "
    "server read-only.",
    source="https://github.com/patroni/patroni/blob/master/docs/ha_multi_dc.rst",
)
def even_number_of_members(deployment: Deployment) -> Iterator[Breach]:
    """Find consensus stores with an even number of members."""
    for group, mark in deployment.inventory.quorums(*_LEASE_STORES):
        size = len(group.voters)
        if size % 2 == 0 and not any(member_named_twice.look(deployment)):
            yield Breach(
                mark=mark,
                values=f"{group.title}: {group.describe_tolerance('members')}",
                instead=f"{size + 1} members",
                warnings=_warn_of_new_member(group.block, size),
            )


@rule(
    "warning",
    "Patroni's consensus store has only one member",
    happens="When that member fails, Patroni makes every PostgreSQL server read-only, and no "
    "replica takes over. If there are other members, list them too: otherwise Patroni cannot "
    "start while this one is down.",
    source="https://patroni.readthedocs.io/en/latest/dcs_failsafe_mode.html",
)
def single_member(deployment: Deployment) -> Iterator[Breach]:
    """Find a consensus store for which all Patroni files list the same single member."""
    for group, mark in deployment.inventory.quorums(*_LEASE_STORES):
        if len(group.voters) == 1 and deployment.of(PATRONI_FILES):
            yield Breach(
                mark=mark,
                values=f"{group.title}: {group.voters[0]} alone",
                instead="3 members",
                warnings=_warn_of_new_member(group.block, members=1),
            )


@rule(
    "warning",
    "A member of the consensus store is listed twice",
    happens="The store has fewer members than it appears to, or Patroni is missing an address.",
    source="https://github.com/patroni/patroni/blob/master/docs/ha_multi_dc.rst",
)
def member_named_twice(deployment: Deployment) -> Iterator[Breach]:
    """Find an address that occurs twice in a list of members."""
    for group, _ in deployment.inventory.quorums(*_LEASE_STORES):
        for config in deployment.of(PATRONI_FILES):
            lines = member_lines(config.root, group.block)
            counts = Counter(address for _, address in lines)
            for address, count in counts.items():
                if count > 1 and not is_placeholder(address):
                    values = f"{group.title}: {address} twice, {len(group.voters)} members"
                    first_line, _ = lines[0]
                    yield Breach(first_line.mark, values, "the address of each member once")


@rule(
    "error",
    "No failover once one site is lost",
    happens="The members at the other sites cannot form a majority. If the master's site is "
    "lost, no failover occurs, however many replicas there are.",
    source="https://github.com/patroni/patroni/issues/1182",
    effect="simulated",
)
def majority_at_one_site(deployment: Deployment) -> Iterator[Breach]:
    """Find groups that lose their majority if their largest site fails."""
    inventory = deployment.inventory
    if len({*deployment.sites.values()}) < 2:
        return

    for group, mark in inventory.quorums():
        sites = (inventory.site_of(voter) for voter in group.voters)
        voters_by_site = Counter(site for site in sites if site)
        if not voters_by_site:
            continue

        # With a Consul datacenter at each site, the other sites do not need this one.
        is_local = group.block == "consul" and len(voters_by_site) == 1
        if is_local and len(inventory.groups_of("consul")) > 1:
            continue

        size = len(group.voters)
        largest_site, lost = voters_by_site.most_common(1)[0]
        survivors = size - lost
        if survivors >= group.majority:
            continue

        values = f"{size} - {lost} at {largest_site} = {survivors} < {group.majority}"
        if group.block == "galera" and any(galera_rules.both_parts_go_on.look(deployment)):
            values += ", once the quorum is no longer ignored"

        program = _PROGRAM_NAMES.get(group.block, group.title)
        yield Breach(
            mark=mark,
            values=f"{group.title}: {values}",
            instead="a member at a third site",
            warnings=_warn_of_new_member(group.block, size),
            title=f"{program}: no failover once {largest_site} is lost",
        )
