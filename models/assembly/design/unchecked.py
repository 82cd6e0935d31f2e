"""Queries on a design before validation, such as which stores it has and what monitors them.

Invalid values are ignored here; validation reports them later.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple

Block = Mapping[str, Any]

_SERVERS: Final = {
    "redis": ("master", "replicas"),
    "redis-cluster": ("shards",),
    "mysql": ("master", "slaves"),
    "group-replication": ("members",),
    "galera": ("members",),
    "postgresql": ("primary", "replicas"),
}
"""The blocks of data stores, each with the keys that list its hosts."""

_REPLICA_CHECKS: Final = frozenset({"role:slave", "/replica", "/slave", "/read-only", "/standby"})
"""HAProxy checks that select replicas."""


def get_block(node: Any, *keys: str) -> Block:
    """Return the mapping under these keys; empty if there is none."""
    for key in keys:
        node = node.get(key) if isinstance(node, Mapping) else None
    return node if isinstance(node, Mapping) else {}


def extract_names(value: Any) -> list[str]:
    """Return the names in a string, a possibly nested list, or the keys of a mapping."""
    items = value if isinstance(value, (list, Mapping)) else [value]
    inner = (extract_names(item) if isinstance(item, list) else [item] for item in items)
    return [name for names in inner for name in names if isinstance(name, str)]


def called_applications(design: Block) -> frozenset[str]:
    """Return the applications that other applications call."""
    applications = get_block(design, "applications")
    return frozenset(
        name for caller in applications for name in get_block(applications, caller, "calls")
    )


class BlockContext(NamedTuple):
    """The context of a missing value: the design, the path to the block, and the block.

    ``called`` caches the result of `called_applications`, which is needed for every application.
    """

    design: Block
    path: tuple[str, ...]
    block: Block
    called: frozenset[str]

    @property
    def name(self) -> str:
        """The name of the block in its table."""
        return self.path[-1]

    def block_at(self, *keys: str) -> Block:
        """Return the design's mapping under these keys; empty if there is none."""
        return get_block(self.design, *keys)

    def iter_blocks(self, *keys: str) -> Iterator[tuple[str, Block]]:
        """Iterate over the names and blocks of a table."""
        table = self.block_at(*keys)
        return ((name, get_block(table, name)) for name in table)

    @property
    def stores(self) -> dict[str, str]:
        """A mapping from each data store's name to its top-level key, such as ``redis``."""
        return {name: block for block in _SERVERS for name in self.block_at(block)}

    def store_hosts(self, store: str) -> list[str]:
        """Return the hosts of a store's servers, starting with the initial master."""
        block = self.stores.get(store, "")
        group = self.block_at(block, store)
        return [*extract_names(group.get(key)) for key in _SERVERS.get(block, ())]

    def find_monitored_group(self, monitor: str) -> str | None:
        """Return the MySQL group that a mysqlfailover monitors.

        This is the value of its ``of`` key, or else the group with the same name, or else the only
        group.
        """
        groups = [*self.block_at("mysql")]
        default = monitor if monitor in groups else groups[0] if len(groups) == 1 else None
        group = self.block_at("mysqlfailover", monitor).get("of", default)
        return group if isinstance(group, str) else None

    def find_monitors(self, store: str) -> list[Block]:
        """Return the mysqlfailover blocks that monitor a store."""
        return [
            monitor
            for name, monitor in self.iter_blocks("mysqlfailover")
            if self.find_monitored_group(name) == store
        ]

    def find_haproxy_port(self, name: str) -> str | None:
        """Return the HAProxy port that routes to an application, or to the master of a store."""
        for proxy, _ in self.iter_blocks("haproxy"):
            for port, section in self.iter_blocks("haproxy", proxy, "listen"):
                checks = {str(section.get(key)) for key in ("expect", "uri")}
                if section.get("of", port) == name and not checks & _REPLICA_CHECKS:
                    return port
        return None

    def has_service(self, name: str) -> bool:
        """Return whether Consul has a service for this store or application."""
        return any(
            service.get("of", key) == name
            for key, service in self.iter_blocks("consul", "services")
        )
