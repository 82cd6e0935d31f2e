"""Targets: what a step makes true on a host, as data beside its text.

A step has the targets that its text states. So a test can compare them with the difference between
two designs, and find a process or a registration that the operator would never hear of.
"""

from collections.abc import Iterable
from enum import Enum
from typing import NamedTuple

lazy from sengu.models.base.system import PlacedProgram


class HostState(Enum):
    """A target state of a host. Each value describes the ``owner`` of such a target."""

    PLACED = "the host is at this site"
    RUNS = "the host runs a program of this block"
    STOPPED = "the host no longer runs a program of this block"
    AGENT = "the host runs this process, which is on every host"
    MASTER = "the host has the master of this block"
    BOOTS = "this program starts when the host boots"
    SUPERVISED = "this program is restarted after a crash"
    LISTED = "this list of servers has the host's address"
    UNLISTED = "this list of servers no longer has the host's address"

    def on(self, owner: str, hosts: Iterable[str]) -> frozenset[Target]:
        """Return a target with this state for each host."""
        return frozenset(Target(self, owner, host) for host in hosts)


class Target(NamedTuple):
    """One state of one host. A block or a list is named by its path, such as ``redis.cache``."""

    state: HostState
    owner: str
    host: str


def identify(program: PlacedProgram) -> str:
    """Return a program's name as an owner. That of its process can depend on a list's order."""
    return f"{program.system.singular} {program.group}".rstrip()
