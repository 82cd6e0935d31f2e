"""The system resolver of one host: the hosts file first, then the local name server.

Model card: ``docs/models/resolver.md``. Source: glibc 2.12 to 2.36. A name that is in the hosts
file never reaches dnsmasq or Consul. resolv.conf points to 127.0.0.1. If a boot has overwritten it
(kenjiskywalker.org, 2015-02-07), queries go to the cloud provider's servers, which know neither
``.consul`` nor the short names.
"""

from collections.abc import Callable
from ipaddress import IPv4Interface
from typing import TYPE_CHECKING, Final, Literal, NamedTuple, Protocol

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.resolver.ordering import (
    common_prefix,
    rotation_shares,
    shuffle_shares,
    sort_by_prefix_length,
)
from sengu.models.resolver.spec import ResolverSpec
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, state

if TYPE_CHECKING:
    from sengu.models.resolver.nscd import Nscd


class NameAnswer(NamedTuple):
    """The result of a lookup; ``try-again`` is EAI_AGAIN and ``not-found`` is EAI_NONAME.

    ``addresses`` holds the names of all hosts in the answer, and ``shares`` the probability that
    each comes first. ``wait_ns`` is the duration of a failed lookup.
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
        """The DNS status. ``refused`` fails immediately, and ``timeout`` gets no reply."""

    @property
    def addresses(self) -> tuple[str, ...]:
        """The addresses, as host names."""

    @property
    def order(self) -> Literal["rotated", "shuffled"]:
        """Whether the order rotates by one with each query, or is random."""

    @property
    def limit(self) -> int:
        """The maximum number of addresses in one answer; 0 for no limit."""

    @property
    def ttl_ns(self) -> int:
        """The TTL of the addresses."""


class SystemResolver(Entity):
    """The C library's resolver on one host. ``dns`` is None if it has no local name server.

    ``pins`` has the (name, address) pairs with which operators override the name service. Clients
    see them like lines of the hosts file.
    """

    host: Final[Host]
    spec: Final[ResolverSpec]
    hosts: Final[HostsFile]
    dns: Final[Callable[[str], DnsReply] | None]
    prefix_length: Final[Callable[[str], int]]
    nscd: Final[dict[str, Nscd]]
    pins: tuple[tuple[str, str], ...] = state(())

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
        own_address = address_of(host.name)
        self.prefix_length = lambda target: common_prefix(own_address, address_of(target))
        # Filled while the world is built; the values are observable.
        self.nscd = {}

    @property
    def resolv_conf_faults(self) -> int:
        """The number of active faults that have overwritten resolv.conf."""
        return self.host.resolv_conf_lost

    @property
    def silence_ns(self) -> int:
        """The time that a lookup takes to fail if the name server does not respond."""
        return self.spec.silence_ns

    # Lookups -----------------------------------------------------------------------------------

    def answer(self, name: str) -> NameAnswer:
        """Return the current result of a lookup. It has no side effects, so guards may call it."""
        cache = self.nscd.get(name)
        cached = None if cache is None else cache.cached
        return cached or self.resolve_uncached(name)

    def dns_ttl_ns(self, name: str) -> int:
        """Return the TTL of the name's addresses; 0 unless they come from the name server."""
        if self.dns is None or self._addresses_in_file(name):
            return 0
        return self.dns(name).ttl_ns

    def resolve_uncached(self, name: str) -> NameAnswer:
        """Return the result of a lookup that bypasses nscd."""
        from_file = self._addresses_in_file(name)
        return self.merge_answers(name, from_file, apply_rule_9=self._should_sort)

    def merge_answers(
        self, name: str, from_file: tuple[str, ...], *, apply_rule_9: bool
    ) -> NameAnswer:
        """Return ``from_file`` unless it is empty, and otherwise the name server's answer.

        If ``apply_rule_9``, the addresses are sorted by rule 9.
        """
        if from_file:
            ordered = self._sort_addresses(from_file) if apply_rule_9 else from_file
            # The file's order is fixed, so its first address gets all requests.
            shares = (1.0,) + (0.0,) * (len(ordered) - 1)
            return NameAnswer("found", ordered, shares, is_ordered=True)

        if self.dns is None or self.resolv_conf_faults:
            return NOT_FOUND

        reply = self.dns(name)
        if reply.status == "noerror":
            if apply_rule_9:
                prefixes = self._prefixes(reply.addresses)
            else:
                prefixes = (0,) * len(reply.addresses)

            if reply.order == "rotated":
                shares = rotation_shares(prefixes)
            else:
                shares = shuffle_shares(prefixes, reply.limit)
            return NameAnswer("found", reply.addresses, shares)

        if reply.status in ("empty", "nxdomain"):
            return NOT_FOUND
        if reply.status == "timeout":
            return NameAnswer("try-again", wait_ns=self.silence_ns)
        return NameAnswer("try-again")

    # Pins --------------------------------------------------------------------------------------

    def pin(self, name: str, address: str) -> None:
        """Resolve ``name`` to ``address``, whatever the name service answers."""
        self.pins = (*self.pins, (name, address))

    def unpin(self, name: str) -> None:
        """Remove the pin of ``name``, if any."""
        self.pins = tuple((other, address) for other, address in self.pins if other != name)

    def pinned_addresses(self, name: str) -> tuple[str, ...]:
        """Return the addresses to which ``name`` is pinned."""
        return tuple(address for other, address in self.pins if other == name)

    def resolve_unpinned(self, name: str) -> NameAnswer:
        """Return the result of a lookup that bypasses nscd and the pins."""
        from_file = self._apply_multi(self._read_file(name))
        return self.merge_answers(name, from_file, apply_rule_9=self._should_sort)

    # Hosts file and sorting --------------------------------------------------------------------

    @property
    def _should_sort(self) -> bool:
        return self.spec.call == "getaddrinfo"

    def addresses_on_all_lines(self, name: str) -> tuple[str, ...]:
        """Return the pinned addresses of ``name``, or else all that the hosts file has."""
        return self.pinned_addresses(name) or self._read_file(name)

    def _read_file(self, name: str) -> tuple[str, ...]:
        """Return all addresses of ``name`` in the hosts file, unless nsswitch.conf skips it."""
        return () if self.spec.hosts == "dns" else self.hosts.addresses(name)

    def _addresses_in_file(self, name: str) -> tuple[str, ...]:
        return self._apply_multi(self.addresses_on_all_lines(name))

    def _apply_multi(self, lines: tuple[str, ...]) -> tuple[str, ...]:
        return lines if self.spec.multi else lines[:1]

    def _prefixes(self, addresses: tuple[str, ...]) -> tuple[int, ...]:
        return tuple(map(self.prefix_length, addresses))

    def _sort_addresses(self, addresses: tuple[str, ...]) -> tuple[str, ...]:
        return sort_by_prefix_length(addresses, self._prefixes(addresses))
