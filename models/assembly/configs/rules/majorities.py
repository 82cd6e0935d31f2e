"""Quorum rules for etcd, Consul, ZooKeeper and Sentinels: a majority must survive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Final

from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.etcd.config.instructions import list_growth_warnings
from sengu.models.galera.config import rules as galera_rules
from sengu.models.group_replication.config.instructions import NEW_MEMBER_WARNING
from sengu.models.patroni.config.reader import PATRONI_FILES, member_lines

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
        if len(group.voters) % 2 == 0 and not any(member_named_twice.look(deployment)):
            values = f"{group.title}: {group.describe_tolerance('members')}"
            warnings = _warn_of_new_member(group.block, len(group.voters))
            yield Breach(mark, values, f"{len(group.voters) + 1} members", warnings=warnings)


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
            values = f"{group.title}: {group.voters[0]} alone"
            yield Breach(mark, values, "3 members", warnings=_warn_of_new_member(group.block, 1))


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
            for address, count in Counter(address for _, address in lines).items():
                if count > 1 and not is_placeholder(address):
                    values = f"{group.title}: {address} twice, {len(group.voters)} members"
                    yield Breach(lines[0][0].mark, values, "the address of each member once")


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
        is_ignored = group.block == "galera" and any(galera_rules.both_parts_go_on.look(deployment))
        count, sites = len(group.voters), filter(None, map(inventory.site_of, group.voters))
        for site, at_site in Counter(sites).most_common(1):
            if count - at_site < group.majority:
                values = f"{count} - {at_site} at {site} = {count - at_site} < {group.majority}"
                if is_ignored:
                    values += ", once the quorum is no longer ignored"
                instead = "a member at a third site"
                warnings = _warn_of_new_member(group.block, count)
                program = _PROGRAM_NAMES.get(group.block, group.title)
                title = f"{program}: no failover once {site} is lost"
                yield Breach(
                    mark, f"{group.title}: {values}", instead, warnings=warnings, title=title
                )
