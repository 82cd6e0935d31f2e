"""Choose ``min-replicas-to-write`` for a topology, and describe its cost in redundancy."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from sengu.models.base.files.values import read_int

if TYPE_CHECKING:
    from sengu.models.assembly.configs.inventory import Inventory


class Topology(NamedTuple):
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
        return self.servers.count(site) - 1 if site and self._can_fail_over_without(site) else 0

    @property
    def safe_value(self) -> int:
        """The lowest ``min-replicas-to-write`` that stops writes on a replaced master."""
        return self.stranded_replicas + 1

    def _can_fail_over_without(self, site: str) -> bool:
        has_votes = len(self.sentinels) - self.sentinels.count(site) >= self.votes
        return has_votes and self.servers.count(site) < len(self.servers)

    def fatal_sites(self, value: int) -> list[str]:
        """Return the sites whose loss stops all writes if ``min-replicas-to-write`` is ``value``.

        Sites whose loss stops writes regardless of that option are not included.
        """
        return [
            site
            for site, count in Counter(filter(None, self.servers)).items()
            if (site != self.servers[0] or self._can_fail_over_without(site))
            and self.replicas - count < value
        ]

    def describe_cost(self, value: int) -> str:
        """Describe the redundancy that is lost with this value; empty if none is."""
        sites = " or ".join(self.fatal_sites(value))
        return f". Cost: the loss of {sites} then stops all writes" if sites else ""


def smallest_topology(inventory: Inventory) -> Topology:
    """Return the topology of the master with the fewest replicas.

    All masters share the same configuration files, so advice must suit the smallest group.
    """
    topologies = [Topology([], [], 0)] * (not inventory.groups_of("redis"))
    for group in inventory.groups_of("redis"):
        sentinels = inventory.groups.get(("sentinel", group.name))
        hosts = sentinels.hosts if sentinels else []
        votes = max(len(hosts) // 2 + 1, read_int(sentinels.line, 1) if sentinels else 1)
        sites = [*map(inventory.site_of, group.known_hosts)]
        topologies.append(Topology(sites, [*map(inventory.site_of, hosts)], votes))
    return min(topologies, key=lambda topology: topology.replicas)
