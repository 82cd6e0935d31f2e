"""A floating IP address that scripts move between hosts with ``ip address`` and ``arping``."""

from collections.abc import Callable
from typing import Final

from sengu.models.base.fencing.names import find_store_addresses
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.fronts import Addresses, Announce, BuildContext, VirtualAddress
from sengu.models.base.system import Lane
from sengu.sim.state import Entity, state


class MovedAddress(Entity):
    """The state of a floating address on one host.

    ``has_address`` stays true until the address is removed or the host goes down.

    ``process`` represents the host's kernel, which answers for the address.
    """

    process: Final[Process]
    announce: Final[Callable[[MovedAddress], object]]
    has_address: bool = state(False)

    def __init__(
        self,
        name: str,
        process: Process,
        announce: Callable[[MovedAddress], object],
        has_address: bool,
    ) -> None:
        super().__init__(process.kernel, f"{process.host.path}/address/{name}")
        self.process, self.announce, self.has_address = process, announce, has_address
        host = process.host
        host.power_listeners = (*host.power_listeners, self._on_power)

    @property
    def host(self) -> str:
        """The name of the host."""
        return self.process.host.name

    def _on_power(self, on: bool) -> None:
        if not on:
            self.has_address = False

    def set(self, has_address: bool) -> None:
        """Handle ``ip address add`` or ``del``. Clients keep using their ARP entries."""
        self.has_address = has_address

    def take(self) -> None:
        """Add the address, and announce it with a gratuitous ARP."""
        self.set(True)
        self.announce(self)


def build_lane(address: MovedAddress, name: str) -> Lane:
    """Return the timeline lane of an address on one host."""
    return Lane(
        f"{name} on {address.host}",
        "address",
        lambda: "has the address" if address.has_address else "without it",
        name,
    )


def start_addresses(infra: Infrastructure, context: BuildContext) -> Addresses:
    """Assign each address to the first of its hosts, and let the failover hooks move it."""
    moved: dict[str, tuple[MovedAddress, ...]] = {}

    def start(name: str, hosts: tuple[str, ...]) -> VirtualAddress:
        def holders(announce: Announce) -> tuple[MovedAddress, ...]:
            moved[name] = tuple(
                MovedAddress(name, _kernel_process(infra, name, host), announce, host == hosts[0])
                for host in hosts
            )
            return moved[name]

        return VirtualAddress(infra, name, holders)

    blocks = sorted(infra.design.address.items())
    addresses = Addresses((start(name, spec.hosts) for name, spec in blocks), build_lane)
    for store, manager in context.managers.items():
        if manager.fencing is not None:
            names = sorted({*find_store_addresses(infra.design, store)})
            manager.fencing.addresses = tuple(holder for name in names for holder in moved[name])
    return addresses


def _kernel_process(infra: Infrastructure, name: str, host: str) -> Process:
    """Return a process that represents the host's kernel, and that no fault affects."""
    path = f"address/{name}@{host}"
    return Process(infra.kernel, path, infra.hosts[host], supervisor=None, boot=None)
