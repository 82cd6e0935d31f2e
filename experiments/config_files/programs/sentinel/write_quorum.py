"""Choose ``min-replicas-to-write`` for a topology, and describe its cost in redundancy."""

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.values import read_int

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory


class SentinelTopology(NamedTuple):
    """A master, its replicas and its Sentinels.

    Attributes:
        servers: the site of each known server, the master first; empty where it is unknown.
        sentinels: the site of each Sentinel.
        votes: the number of Sentinels that a failover needs.
    """

    servers: list[str]
    sentinels: list[str]
    votes: int

    @property
    def replicas(self) -> int:
        """The number of replicas that the files show."""
        return max(len(self.servers) - 1, 0)

    @property
    def stranded_replicas(self) -> int:
        """The number of replicas that are isolated with the master if its site is partitioned."""
        site = self.servers[0] if self.servers else ""
        if not site or not self._can_fail_over_without(site):
            return 0
        return self.servers.count(site) - 1

    @property
    def safe_value(self) -> int:
        """The lowest ``min-replicas-to-write`` that stops writes on a replaced master."""
        return self.stranded_replicas + 1

    def _can_fail_over_without(self, site: str) -> bool:
        has_votes = len(self.sentinels) - self.sentinels.count(site) >= self.votes
        has_replica = self.servers.count(site) < len(self.servers)
        return has_votes and has_replica

    def fatal_sites(self, value: int) -> list[str]:
        """Return the sites whose loss stops all writes if ``min-replicas-to-write`` is ``value``.

        Sites whose loss stops writes regardless of that option are not included.
        """
        servers_by_site = Counter(site for site in self.servers if site)

        fatal = []
        for site, count in servers_by_site.items():
            leaves_master = site != self.servers[0] or self._can_fail_over_without(site)
            remaining_replicas = self.replicas - count
            if leaves_master and remaining_replicas < value:
                fatal.append(site)
        return fatal

    def describe_cost(self, value: int) -> str:
        """Describe the redundancy that is lost with this value; empty if none is."""
        sites = " or ".join(self.fatal_sites(value))
        return f". Cost: the loss of {sites} then stops all writes" if sites else ""


def smallest_topology(inventory: Inventory) -> SentinelTopology:
    """Return the topology of the master with the fewest replicas.

    All masters share the same configuration files, so advice must suit the smallest group.
    """
    topologies = []
    for group in inventory.groups_of("redis"):
        sentinels = inventory.groups.get(("sentinel", group.name))
        hosts = sentinels.hosts if sentinels else []
        quorum = read_int(sentinels.line, 1) if sentinels else 1
        majority = len(hosts) // 2 + 1

        topology = SentinelTopology(
            servers=[inventory.site_of(host) for host in group.known_hosts],
            sentinels=[inventory.site_of(host) for host in hosts],
            votes=max(majority, quorum),
        )
        topologies.append(topology)

    if not topologies:
        return SentinelTopology(servers=[], sentinels=[], votes=0)
    return min(topologies, key=lambda topology: topology.replicas)
