"""The /etc/hosts template: its inputs from Consul, and the lines that it renders.

This is the talk's template (slide 84; ``docs/models/consul_template.md``). Each node gets two
lines, for its short name and its name under ``.node``. Then each service gets one line for each
instance. Tags are not rendered, so a name such as ``master.foo-redis.service.dc1.consul`` is never
in the file. The fixed lines at the top (localhost) are left out.
"""

import re
from collections.abc import Callable
from functools import lru_cache
from typing import Literal, Protocol

Entries = tuple[tuple[str, str], ...]
"""(node, address) of nodes or of instances, in the order in which the template writes them."""

Services = tuple[tuple[str, Entries], ...]
"""The name of each service, and its passing instances."""

Line = tuple[str, tuple[str, ...]]
"""A line of the hosts file: an address and its names."""

Write = Callable[[tuple[Line, ...]], bool]
"""A function that replaces the file, and returns whether its content changed."""

Command = Callable[[Callable[[int], None]], None]
"""A function that starts the template's command, and calls back with its exit code."""


class CatalogueView(Protocol):
    """The catalogue as seen through the local agent. Guards may call all methods."""

    def start_query(self) -> int:
        """Return the token of queries that start now."""

    def query_state(self, token: int) -> Literal["answered", "error", "silent", "stale"]:
        """Return the current state of the queries with this token. An error is final."""

    def nodes(self) -> Entries:
        """Return all nodes, including dead ones, sorted by name and address."""

    def services(self) -> Services:
        """Return all services by name, each with its passing instances sorted by node and ID."""


@lru_cache(maxsize=256)
def render(nodes: Entries, services: Services, datacenter: str) -> tuple[Line, ...]:
    """Return the lines of the file, from the top."""
    lines: list[Line] = []
    for name, address in nodes:
        lines.append(_make_line(address, name))
        lines.append(_make_line(address, f"{name}.node.{datacenter}.consul"))

    for service, instances in services:
        dns_name = f"{service}.service.{datacenter}.consul"
        for _, address in instances:
            lines.append(_make_line(address, dns_name))
    return tuple(lines)


def is_rendered(name: str, datacenter: str) -> bool:
    """Return whether a name has the form of those in the file."""
    if not name.rstrip(".").endswith(".consul"):
        return True  # the short name of a node

    domain = rf"\.{re.escape(datacenter)}\.consul"
    return re.fullmatch(rf"(.+\.node|[^.]+\.service){domain}", name, re.IGNORECASE) is not None


# Interning the lines makes it fast to compare a file with its predecessor.
@lru_cache(maxsize=4096)
def _make_line(address: str, name: str) -> Line:
    return address, (name,)
