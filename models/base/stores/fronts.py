"""Base types of proxies and floating addresses between applications and data stores.

A new kind needs a class that implements `Front`, and an entry in ``FRONTS`` in
``experiments/simulation/world/kinds.py``.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, NamedTuple, Protocol, cast

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.arp import ArpEntry, Holder
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Clusters, Store
from sengu.models.base.system import Lane
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, state

if TYPE_CHECKING:
    from sengu.models.application.application import Application


class Front(Protocol):
    """A front end: all proxies, or all virtual IPs, of one kind."""

    @property
    def lanes(self) -> Iterable[Lane]:
        """The timeline lanes of these proxies or addresses."""

    @property
    def retained_state(self) -> Mapping[str, object] | None:
        """The state that earlier incidents left in each entry of the block, such as an address's
        holder.
        """


class BuildContext(NamedTuple):
    """The parts of a world that already exist when a front end is built.

    ``managers`` is keyed by store name. ``fronts`` contains the earlier entries of ``FRONTS``.
    """

    stores: Mapping[str, Store]
    managers: Mapping[str, Manager]
    clusters: Clusters
    applications: Mapping[str, tuple[Application, ...]]
    fronts: dict[str, Front]


Announce = Callable[[Holder], None]
"""Callback that sends a gratuitous ARP for a holder to all clients."""


class VirtualAddress:
    """A floating address, with the ARP entry of each client host.

    ``holders`` are the programs that can hold the address; ``first`` holds it in the steady state.
    """

    def __init__(
        self, infra: Infrastructure, name: str, start: Callable[[Announce], tuple[Holder, ...]]
    ) -> None:
        """Create the address, calling ``start`` to start the programs that can hold it."""
        self.name = name
        self.infra = infra
        self.entries: dict[str, ArpEntry] = {}
        self.holders = start(self._announce)
        self.first = next(
            (holder for holder in self.holders if holder.has_address), self.holders[0]
        )

    def _announce(self, holder: Holder) -> None:
        for entry in self.entries.values():
            entry.on_gratuitous_arp(holder)

    def get_arp_entry(self, host: str) -> ArpEntry:
        """Return the ARP entry of a client host. Call this only while the world is being built."""
        if host not in self.entries:
            client, network = self.infra.hosts[host], self.infra.network
            self.entries[host] = ArpEntry(self.name, client, network, self.holders, self.first)
        return self.entries[host]


class Addresses(dict[str, VirtualAddress]):
    """The floating addresses of one kind, by name. ``lane_of`` creates a holder's lane."""

    def __init__(self, addresses: Iterable[VirtualAddress], lane_of: Callable[..., Lane]) -> None:
        super().__init__((address.name, address) for address in addresses)
        self.lane_of = lane_of

    @property
    def lanes(self) -> list[Lane]:
        """The timeline lanes of all holders."""
        return [
            self.lane_of(holder, name)
            for name, address in self.items()
            for holder in address.holders
        ]

    @property
    def retained_state(self) -> dict[str, list[str]]:
        """The holders of each address."""
        return {
            name: [holder.host for holder in address.holders if holder.has_address]
            for name, address in self.items()
        }


class StaticAddress(Entity):
    """The master's address as hard-coded in client settings. It never changes automatically.

    ``on_hosts`` holds the overrides that scripts have written on individual hosts.
    """

    server: Server = state(cast("Server", None))
    on_hosts: tuple[tuple[str, Server], ...] = state(())

    def __init__(self, kernel: Kernel, store: Store) -> None:
        super().__init__(kernel, f"settings/{store.name}")
        self.server = store.first_master

    def read(self, host: str) -> Server:
        """Return the master that clients on a host are configured with."""
        return dict(self.on_hosts).get(host, self.server) if self.on_hosts else self.server

    def write(self, host: str, server: Server) -> None:
        """Set the address on one host."""
        others = (entry for entry in self.on_hosts if entry[0] != host)
        self.on_hosts = (*others, (host, server))

    def write_all(self, server: Server) -> None:
        """Set the address on all hosts."""
        self.server, self.on_hosts = server, ()
