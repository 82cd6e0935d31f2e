"""The destination of a connection attempt, and the handling of unanswered attempts.

TCP retransmits the SYN, so a pending attempt succeeds soon after the route reopens. A proxy that
marks the server down closes a pending attempt only if the client has sent nothing yet, as with
MySQL (HAProxy 2.6, ``back_handle_st_con`` in ``src/backend.c``). Other clients wait until the
proxy's retries are exhausted.
"""

from collections.abc import Callable
from typing import NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Address, Attempt, End
from sengu.models.base.network.server import Relay, Server
from sengu.sim.engine import do_nothing


class Resolution(NamedTuple):
    """The result of looking up the master.

    Attributes:
        servers: the candidate servers.
        checks_role: whether the client verifies a server's ROLE before using it.
        shares: the probability that each server is the first address; equal if empty.
        wait_ns: how long a failed lookup takes.
        relays: the proxy relay to each server; empty for direct connections.
        address: the floating address through which the servers are reached, if any.
        proxy: the proxy process that accepts the connections, if known.
        silent_first: the number of unresponsive hosts that are tried first.
        is_announced: whether the client was notified of this master, and so leaves any other.
        on_lookup: called when the client really looks the master up, in order to connect.
    """

    servers: tuple[Server, ...] = ()
    checks_role: bool = False
    shares: tuple[float, ...] = ()
    wait_ns: int = 0
    relays: tuple[Relay, ...] = ()
    address: Address | None = None
    proxy: Process | None = None
    silent_first: int = 0
    is_announced: bool = False
    on_lookup: Callable[[], object] = do_nothing

    def has_same_destination(self, later: Resolution) -> bool:
        """Return whether ``later`` resolves to the same network destination as this result."""
        if self.relays:
            return self.relays == later.relays
        if self.address is not None:
            return self.address is later.address
        if self.proxy is not None:
            return self.proxy is later.proxy
        return not set(self.servers).isdisjoint(later.servers)


def make_proxy_resolver(
    proxy: Process, client: End, connect_timeout_ns: int, find: Callable[[], Resolution]
) -> Callable[[], Resolution]:
    """Return a lookup function for a client of a proxy; ``find`` resolves the proxy's backend."""

    def resolve() -> Resolution:
        if client.receives_from(proxy):
            return find()
        wait_ns = 0 if client.call(proxy) == "refused" else connect_timeout_ns
        return Resolution(wait_ns=wait_ns, proxy=proxy)

    return resolve


class NextAttempt(NamedTuple):
    """The best possible outcome of a connection attempt now, and its destination.

    ``close_counts`` counts how often each relay has closed its connections to the server.
    """

    attempt: Attempt = Attempt(False, 0)
    resolution: Resolution = Resolution()
    close_counts: tuple[int, ...] = ()

    @property
    def was_closed_by_proxy(self) -> bool:
        """Whether a proxy has closed the pending attempt."""
        if not any(server.sends_greeting for server in self.resolution.servers):
            return False
        return self.close_counts != tuple(relay.close_count for relay in self.resolution.relays)
