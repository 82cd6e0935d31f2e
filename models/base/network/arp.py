"""ARP cache entries of a client: for a virtual IP address, and for a host that has stopped.

Only a gratuitous ARP updates a valid entry at once. Without one, packets go to the old host, which
drops them, until the entry expires. Linux reconfirms an entry every 15 to 45 s
(``base_reachable_time_ms`` 30,000), waits 5 s (``delay_first_probe_time``) and sends three probes 1
s apart (``Documentation/networking/ip-sysctl.rst``, RFC 4861 section 6.3.2). If two hosts have the
address, the first reply wins (``arp_process`` in ``net/ipv4/arp.c``); the model picks one at
random.
"""

from typing import Final, Protocol

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, state
from sengu.sim.watch import Watch

REACHABLE_TIME_NS: Final = 15 * NS_PER_S, 45 * NS_PER_S
PROBE_TIME_NS: Final = 8 * NS_PER_S
ARP_TIMEOUT_NS: Final = 3 * NS_PER_S
"""The time until an unanswered ARP request fails with EHOSTUNREACH (``mcast_solicit`` 3)."""


def _draw_expiry_ns(entry: Entity) -> int:
    """Return the time at which an entry expires if its host stops answering now."""
    confirmed_ns = entry.kernel.stream(entry.path, "confirmed").between(*REACHABLE_TIME_NS)
    return entry.kernel.now + confirmed_ns + PROBE_TIME_NS


class NeighbourEntry(Entity):
    """The ARP entry of a host that is in constant use. It fails only if the host stops running."""

    expired: Final[Alarm]

    def __init__(self, path: str, host: Host) -> None:
        super().__init__(host.kernel, path)
        self.expired = Alarm(host.kernel, f"{path}/expired")
        Watch(host.kernel, f"{path}/running", lambda: host.running, self._on_running, initial=True)

    @property
    def has_failed(self) -> bool:
        """Whether a connection attempt fails within `ARP_TIMEOUT_NS` instead of timing out."""
        return self.expired.due

    def _on_running(self, is_running: bool) -> None:
        if is_running:
            self.expired.disarm()
        else:
            self.expired.arm(_draw_expiry_ns(self))


class Holder(Protocol):
    """A program that can assign the virtual address to its host."""

    @property
    def host(self) -> str:
        """The name of its host."""

    @property
    def process(self) -> Process:
        """Its process."""

    @property
    def has_address(self) -> bool:
        """Whether the address is assigned to its host's interface. Observable."""


class ArpEntry(Entity):
    """A client host's ARP entry for one virtual IP; ``cached`` is the holder that it points to."""

    client: Final[Host]
    network: Final[Network]
    holders: Final[tuple[Holder, ...]]
    expired: Final[Alarm]
    cached: Holder | None = state(None)

    def __init__(
        self,
        name: str,
        client: Host,
        network: Network,
        holders: tuple[Holder, ...],
        cached: Holder,
    ) -> None:
        kernel, path = client.kernel, f"{client.path}/arp/{name}"
        super().__init__(kernel, path)
        self.client, self.network, self.holders = client, network, holders
        self.cached = cached
        self.expired = Alarm(kernel, f"{path}/expired")
        no_responders: tuple[Holder, ...] = ()
        Watch(
            kernel,
            f"{path}/wrong",
            lambda: self.valid_holder is None,
            self._on_stale,
            initial=False,
        )
        Watch(
            kernel,
            f"{path}/found",
            lambda: self.responders,
            self._on_responders,
            initial=no_responders,
        )
        client.at_boot(lambda: self.expired.arm(kernel.now))

    @property
    def valid_holder(self) -> Holder | None:
        """The cached holder if it still has the address, otherwise None."""
        return self.cached if self.cached is not None and self.cached.has_address else None

    @property
    def host(self) -> Host | None:
        """The host that receives the client's packets, or None if they are lost."""
        local = next(
            (holder for holder in self.holders if holder.process.host is self.client), None
        )
        if local is not None and local.has_address:
            return self.client
        return self.valid_holder.process.host if self.valid_holder is not None else None

    def on_gratuitous_arp(self, holder: Holder) -> None:
        """Update the entry from a gratuitous ARP, if the packet reaches the client."""
        if self.client.running and self.network.path(holder.host, self.client.name).open:
            self.cached = holder
            self.expired.disarm()

    def _on_stale(self, is_stale: bool) -> None:
        if is_stale:
            self.expired.arm(_draw_expiry_ns(self))
        else:
            self.expired.disarm()

    @computed
    def responders(self) -> tuple[Holder, ...]:
        """The holders that answer the ARP request which is sent once the entry has expired."""
        if not self.expired.due:
            return ()
        client_host = self.client.name
        active = (
            holder for holder in self.holders if holder.has_address and holder.process.host.running
        )
        return tuple(
            holder for holder in active if self.network.route(holder.host, client_host).open
        )

    def _on_responders(self, responders: tuple[Holder, ...]) -> None:
        if responders:
            self.cached = self.kernel.stream(self.path, "answer").choice(responders)
            self.expired.disarm()
