"""The system's resolver on one host: the hosts file first, then the name server on the host.

Model card: ``docs/models/resolver.md``. Source: glibc 2.12 to 2.36. If the hosts file has a name,
dnsmasq and Consul are never asked for it. resolv.conf names 127.0.0.1. Where a boot has overwritten
it (kenjiskywalker.org, 2015-02-07), the cloud's own servers are asked instead, which know neither
``.consul`` nor the short names.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from ipaddress import IPv4Interface
from typing import TYPE_CHECKING, Final, Literal, NamedTuple, Protocol

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.resolver.ordering import (
    by_rule_9,
    common_prefix,
    shares_of_rotated,
    shares_of_shuffled,
)
from sengu.models.resolver.spec import ResolverSpec
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity

if TYPE_CHECKING:
    from sengu.models.resolver.nscd import Nscd


class NameAnswer(NamedTuple):
    """The result of a lookup; ``try-again`` is EAI_AGAIN, ``not-found`` EAI_NONAME.

    ``addresses`` are names of hosts, all of them; ``shares`` the probability of each to be the
    first of a new lookup; ``wait_ns`` how long a lookup takes that fails.
    """

    status: Literal["found", "not-found", "try-again"]
    addresses: tuple[str, ...] = ()
    shares: tuple[float, ...] = ()
    wait_ns: int = 0
    is_ordered: bool = False
    """Whether every lookup returns the addresses in this order, as the hosts file does."""


NOT_FOUND: Final = NameAnswer("not-found")


class DnsReply(Protocol):
    """The local name server's reply: all addresses, and how they are ordered."""

    @property
    def status(self) -> Literal["noerror", "empty", "nxdomain", "servfail", "refused", "timeout"]:
        """The DNS status; ``refused`` and ``timeout``: no answer, at once and never."""

    @property
    def addresses(self) -> tuple[str, ...]:
        """Names of hosts."""

    @property
    def order(self) -> Literal["rotated", "shuffled"]:
        """Rotated by one from query to query, or drawn anew for each."""

    @property
    def limit(self) -> int:
        """How many addresses one answer holds at most; 0: all."""


class SystemResolver(Entity):
    """The C library on one host. ``dns`` is None on a host without a name server of its own."""

    host: Final[Host]
    spec: Final[ResolverSpec]
    hosts: Final[HostsFile]
    dns: Final[Callable[[str], DnsReply] | None]
    prefix_to: Final[Callable[[str], int]]
    nscd: Final[dict[str, Nscd]]

    def __init__(
        self,
        kernel: Kernel,
        host: Host,
        spec: ResolverSpec,
        hosts: HostsFile,
        dns: Callable[[str], DnsReply] | None,
        address_of: Callable[[str], IPv4Interface | None],
    ) -> None:
        super().__init__(kernel, f"resolver/{host.name}")
        self.host = host
        self.spec = spec
        self.hosts = hosts
        self.dns = dns
        own = address_of(host.name)
        # Addresses are a design's, and stay.
        self.prefix_to = cache(lambda target: common_prefix(own, address_of(target)))
        # Filled while the world is built; the values are observable.
        self.nscd = {}

    @property
    def resolv_conf_lost(self) -> int:
        """How many faults have overwritten resolv.conf: above 0, the cloud's servers are asked."""
        return self.host.resolv_conf_lost

    # What is answered now --------------------------------------------------------------------

    def answer(self, name: str) -> NameAnswer:
        """Return what a lookup brings at this moment. Pure, and readable in guards."""
        cache = self.nscd.get(name)
        return NOT_FOUND if cache is not None and cache.held else self.uncached(name)

    def uncached(self, name: str) -> NameAnswer:
        """Return what a lookup without nscd brings."""
        return self.merged(name, self._from_file(name), sorts=self._sorts)

    def merged(self, name: str, from_file: tuple[str, ...], *, sorts: bool) -> NameAnswer:
        """Return ``from_file`` if it holds anything, else what the name server says.

        ``sorts``: the addresses are sorted by rule 9.
        """
        if from_file:
            ordered = self._sorted(from_file) if sorts else from_file
            shares = (1.0,) + (0.0,) * (len(ordered) - 1)
            return NameAnswer("found", ordered, shares, is_ordered=True)
        if self.dns is None or self.resolv_conf_lost:
            return NOT_FOUND
        reply = self.dns(name)
        if reply.status == "noerror":
            prefixes = self._prefixes(reply.addresses) if sorts else (0,) * len(reply.addresses)
            if reply.order == "rotated":
                shares = shares_of_rotated(prefixes)
            else:
                shares = shares_of_shuffled(prefixes, reply.limit)
            return NameAnswer("found", reply.addresses, shares)
        if reply.status in ("empty", "nxdomain"):
            return NOT_FOUND
        silent = reply.status == "timeout"
        return NameAnswer("try-again", wait_ns=self.spec.silence_ns if silent else 0)

    # Parts -----------------------------------------------------------------------------------

    @property
    def _sorts(self) -> bool:
        return self.spec.call == "getaddrinfo"

    def lines_of(self, name: str) -> tuple[str, ...]:
        """Return the addresses on all lines of the hosts file; none where nobody reads it."""
        return () if self.spec.hosts == "dns" else self.hosts.addresses(name)

    def _from_file(self, name: str) -> tuple[str, ...]:
        found = self.lines_of(name)
        return found if self.spec.multi else found[:1]

    def _prefixes(self, addresses: tuple[str, ...]) -> tuple[int, ...]:
        return tuple(map(self.prefix_to, addresses))

    def _sorted(self, addresses: tuple[str, ...]) -> tuple[str, ...]:
        return by_rule_9(addresses, self._prefixes(addresses))
