"""The template of /etc/hosts: what it needs from Consul, and the lines that it makes.

It is the template of the talk (slide 84; ``docs/models/consul_template.md``): two lines a node, its
short name and its name under ``.node``, then for each service a line an instance. Tags are not in
it, so a tagged name such as ``master.foo-redis.service.dc1.consul`` is never in the file. The fixed
lines at its top (localhost) are left out.
"""

from __future__ import annotations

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
"""Replaces the file; returns whether it differs from what was there."""

Command = Callable[[Callable[[int], None]], None]
"""Starts the command of the template; calls back with its exit code when it has ended."""


class CatalogueView(Protocol):
    """The catalogue through the agent on the same host. Pure, and readable in guards."""

    def ask(self) -> int:
        """Return a number that distinguishes queries asked now from those asked at other times."""

    def standing(self, asked: int) -> Literal["answered", "error", "silent", "stale"]:
        """Return how queries that were asked then fare at this moment; an error stays theirs."""

    def nodes(self) -> Entries:
        """Return all nodes, dead ones included, sorted by name then address."""

    def services(self) -> Services:
        """Return all services by name, each with its passing instances by node then id."""


@lru_cache(maxsize=256)
def render(nodes: Entries, services: Services, datacenter: str) -> tuple[Line, ...]:
    """Return the lines of the file, from the top."""
    lines: list[Line] = []
    for name, address in nodes:
        lines.append(_line(address, name))
        lines.append(_line(address, f"{name}.node.{datacenter}.consul"))
    for service, instances in services:
        full = f"{service}.service.{datacenter}.consul"
        lines += [_line(address, full) for _, address in instances]
    return tuple(lines)


# The same object for the same line: so a file is soon compared with the one before.
@lru_cache(maxsize=4096)
def _line(address: str, name: str) -> Line:
    return address, (name,)
