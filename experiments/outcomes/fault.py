"""A fault as a value: its kind and its resolved target. Its name is derived from them."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import TargetNames, TargetType
lazy from sengu.models.assembly.design.design import DesignSpec

_SEPARATORS: Final = {"process": "@", "pair": "-"}


class Fault(NamedTuple):
    """A kind of fault on a target. All spellings of one target give equal values.

    Attributes:
        kind: a verb of ``sengu inject``, or one of the operations in ``failure_modes.py``.
        sort: the type of the target.
        names: a process and its host; the sorted ends of a link; the members of a group; or else
            the one name of the target.
    """

    kind: str
    sort: TargetType
    names: tuple[str, ...]

    @classmethod
    def resolve(cls, kind: str, text: str, names: TargetNames) -> Fault:
        """Resolve a target as a profile or a script writes it; raises ValueError if unknown."""
        target = resolve_target(kind, text, names)
        if target.sort == "pair":
            return cls(kind, "pair", tuple(sorted(target.names)))

        separator = _SEPARATORS.get(target.sort, ",")
        return cls(kind, target.sort, tuple(target.text.split(separator)))

    @property
    def target(self) -> str:
        """The target in the syntax of ``sengu inject``, such as ``redis@a01``."""
        return _SEPARATORS.get(self.sort, ",").join(self.names)

    @property
    def name(self) -> str:
        """The kind and the target, such as ``down a01``."""
        return f"{self.kind} {self.target}"

    @property
    def host(self) -> str:
        """The host that is the target, or runs it; empty for any other target."""
        return self.names[-1] if self.sort in ("host", "process") else ""

    @property
    def is_loss(self) -> bool:
        """Whether a host or a site is lost."""
        return self.kind == "down" and self.sort in ("host", "site")

    @property
    def is_partition(self) -> bool:
        """Whether the network is split between sites or groups of hosts."""
        return self.kind in ("cut", "partition")

    @property
    def depends_on_placement(self) -> bool:
        """Whether its effect depends on the site and the host of the master."""
        return self.is_loss or self.is_partition

    def move_to(self, host: str) -> Fault:
        """Return the same fault of another host, or of the same process on it."""
        return self._replace(names=(*self.names[:-1], host))

    def list_hosts(self, design: DesignSpec) -> set[str]:
        """Return the hosts that the fault affects; none for a link."""
        if self.host:
            return {self.host}
        if self.sort == "store":
            return {program.host for program in design.programs() if program.group in self.names}
        if self.sort == "pair":
            return set()

        # The members of a group may be processes, hosts or sites.
        places = {strip_process(name) for name in self.names}
        return {
            name for name, host in design.hosts.items() if name in places or host.site in places
        }


def strip_process(target: str) -> str:
    """Return the host of a process, such as ``a01`` for ``redis@a01``; any other target as is."""
    _, _, place = target.rpartition("@")
    return place


def lose_host(host: str) -> Fault:
    """Return the loss of a host."""
    return Fault("down", "host", (host,))


def lose_site(site: str) -> Fault:
    """Return the loss of a site."""
    return Fault("down", "site", (site,))


def simplify_partition(partition: Fault, design: DesignSpec) -> Fault:
    """Return the cut or the isolation that a partition equals, or else the partition itself."""
    if len(design.sites) == 2 and partition.target in design.sites:
        return Fault("cut", "pair", design.sites)

    host, *other_hosts = partition.list_hosts(design)
    if other_hosts:
        return partition
    return Fault("isolate", "host", (host,))


def name_faults(faults: Iterable[Fault]) -> str:
    """Name consecutive faults: ``isolate db1, then down db3``."""
    return ", then ".join(fault.name for fault in faults)
