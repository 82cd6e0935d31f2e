"""Entries of the inventory: the instances of one program, each with its file and line."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.models.base.spec.sourced import ASSUMED, Sourced


class Member(NamedTuple):
    """An instance of a program. ``evidence`` is the file and line that mention it, if any."""

    host: str
    evidence: str = ASSUMED
    settings: Directive | None = None


@dataclass(frozen=True)
class Group:
    """The servers of one data store, or the instances of one manager, proxy or consensus store.

    Attributes:
        block: its key in a design.
        members: its instances, starting with the initial primary.
        name: its name within that block; empty for etcd and Consul.
        line: the directive that findings about its size point to. None if the files may not show
            all members; the rules then skip it.
        voters: the hosts of which a majority must be up; empty if it has no quorum.
        title: its name in findings.
        origin: the comment beside its hosts in a design; by default the members' ``evidence``.
    """

    block: str
    members: Sequence[Member]
    name: str = ""
    line: Directive | None = None
    voters: Sequence[str] = ()
    title: str = ""
    origin: str = ""

    @property
    def hosts(self) -> list[str]:
        """The host of each member."""
        return [member.host for member in self.members]

    @property
    def known_hosts(self) -> list[str]:
        """The hosts that are mentioned in the files, as opposed to assumed hosts."""
        return [host for host, evidence, _ in self.members if not evidence.startswith(ASSUMED)]

    @property
    def listed(self) -> Sourced:
        """The hosts as a design value, with their origin."""
        evidence = dict.fromkeys(member.evidence for member in self.members)
        return Sourced(self.hosts, self.origin or "; ".join(evidence))

    @property
    def majority(self) -> int:
        """The size of the quorum."""
        return len(self.voters) // 2 + 1

    def describe_tolerance(self, noun: str) -> str:
        """Format how many voters may fail: ``4 nodes - 3 needed = 1 may fail``."""
        count = len(self.voters)
        return f"{count} {noun} - {self.majority} needed = {count - self.majority} may fail"
