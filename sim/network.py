"""Network reachability and latency: directional paths between hosts, and partitions.

A path is open, drops packets silently, or rejects them (ICMP unreachable, interface down). Programs
notice a rejection at once, but dropped packets only through their own timeouts. A path with partial
packet loss counts as open; see ``sim/packet_loss.py``.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Final, Literal

from sengu.sim.checkpoint import AppendOnly
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.packet_loss import LossyConnection, PacketLoss, adapted_rto_s, p_silence
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import SYNS_LINEAR_NS
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

UnreachableHosts = Literal["reported-in-site", "reported", "dropped"]


class Path(Entity):
    """The one-way path between two hosts. Faults are counted, so they can overlap.

    While it is ``dropping``, ``drops_until_ns`` is when that ends, or `FOREVER_NS` if unknown.
    """

    dropping: int = state(0)
    drops_until_ns: int = hidden(0)
    refusing: int = state(0)
    added_delay_ns: int = state(0)
    base_delay_ns: Final[int]

    def __init__(self, kernel: Kernel, path: str, base_delay_ns: int) -> None:
        super().__init__(kernel, path)
        self.base_delay_ns = base_delay_ns

    @property
    def open(self) -> bool:
        """Whether a packet sent now arrives."""
        return not (self.dropping or self.refusing)

    @property
    def delay_ns(self) -> int:
        """One-way delay of a packet sent now."""
        return self.base_delay_ns + self.added_delay_ns


class _UnusedPaths(Path):
    """A stand-in for the paths of several routes that carry no traffic.

    A route has two paths, and needs one event when it heals. These events are counted as saved.
    """

    routes: Final[int]
    cut_routes: int = hidden(0)

    def __init__(self, kernel: Kernel, host: str, routes: int) -> None:
        super().__init__(kernel, f"path/{host}/unused", 0)
        self.routes = routes
        Watch(kernel, self.path, self._count_cut_routes, self._on_change, initial=0)

    def _count_cut_routes(self) -> int:
        return min((self.dropping + self.refusing) // 2, self.routes)

    def _on_change(self, cut_routes: int) -> None:
        self.kernel.saved_events += max(0, self.cut_routes - cut_routes)
        self.cut_routes = cut_routes


class Route(Entity):
    """The two-way route between two hosts, and the state of the TCP connections over it.

    After a partition heals, TCP resumes only at the next retransmission. ``tcp`` turns true after a
    delay drawn from ``reconnect_delay``. The delay never exceeds the length of the partition,
    because TCP's backoff grows with that length.

    Attributes:
        syns_ns: the SYN times of one connection attempt, for models that retry explicitly.
        opened_ns: when the last partition healed.
        connection: the :class:`LossyConnection` of all programs that do not have their own.
    """

    forward: Final[Path]
    back: Final[Path]
    reconnect_delay: Final[Distribution]
    syns_ns: Final[tuple[int, ...]]
    loss: Final[PacketLoss]
    connection: Final[LossyConnection]
    tcp_resumed: bool = state(True)
    cut_at_ns: int = hidden(0)
    opened_ns: int = hidden(0)
    reconnect_timer: Final[Timer]

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        forward: Path,
        back: Path,
        reconnect_delay: Distribution,
        syns_ns: tuple[int, ...],
    ) -> None:
        super().__init__(kernel, path)
        self.forward = forward
        self.back = back
        self.reconnect_delay = reconnect_delay
        self.syns_ns = syns_ns
        self.loss = PacketLoss(kernel, f"{path}/loss")
        self.connection = LossyConnection(kernel, f"{path}/talk", self.loss)
        self.reconnect_timer = Timer(kernel, f"{path}/return")
        Watch(kernel, f"{path}/open", lambda: self.open, self._on_open_changed, initial=True)

    @computed
    def open(self) -> bool:
        """Whether packets currently pass in both directions; partial loss counts as open."""
        return self.forward.open and self.back.open

    @property
    def heals_ns(self) -> int:
        """When packets are no longer dropped, in ns; 0 if none are. Guards must not read this."""
        paths = (self.forward, self.back)
        return max((path.drops_until_ns for path in paths if path.dropping), default=0)

    @computed
    def tcp(self) -> bool:
        """Whether TCP works: the route is open, and has recovered from the last partition."""
        return self.open and self.tcp_resumed

    @computed
    def is_responsive(self) -> bool:
        """Whether a request is answered promptly, without a stall caused by packet loss."""
        return self.tcp and not self.connection.stalled

    def p_late(self, longer_than_s: float) -> float:
        """Return the probability that packet loss delays a reply by more than ``longer_than_s``."""
        p_loss = self.loss.p
        return p_silence(p_loss, adapted_rto_s(p_loss), longer_than_s) if p_loss else 0.0

    def _on_open_changed(self, is_open: bool) -> None:
        self.reconnect_timer.clear()
        if not is_open:
            self.cut_at_ns = self.kernel.now
            self.tcp_resumed = False
            return
        self.opened_ns = self.kernel.now
        drawn_ns = self.reconnect_delay.sample_ns(self.kernel.stream(self.path, "tcp-return"))
        wait_ns = min(drawn_ns, self.kernel.now - self.cut_at_ns)
        self.reconnect_timer.set(self.kernel.now + wait_ns, self._on_reconnected)

    def _on_reconnected(self) -> None:
        self.tcp_resumed = True


class Network:
    """The paths and routes between the hosts of a world, created on first use.

    ``site_of`` maps each host to its site. ``delay_ns(site, site)`` returns the one-way delay, and
    ``reconnect_delay(site, site)`` the distribution for :class:`Route`. A host reaches itself over
    loopback, which no fault affects.

    ``unreachable_hosts`` says where a silent host is reported; see :meth:`reports_unreachable`.
    ``paths`` and ``routes`` hold the objects created so far.
    """

    paths: AppendOnly[dict[tuple[str, str], Path]]
    routes: AppendOnly[dict[tuple[str, str], Route]]

    def __init__(
        self,
        kernel: Kernel,
        site_of: dict[str, str],
        delay_ns: Callable[[str, str], int],
        reconnect_delay: Callable[[str, str], Distribution],
        syns_ns: tuple[int, ...] = SYNS_LINEAR_NS,
        unreachable_hosts: UnreachableHosts = "reported-in-site",
    ) -> None:
        self.kernel = kernel
        self.unreachable_hosts = unreachable_hosts
        self.site_of = dict(sorted(site_of.items()))
        self.delay_ns = delay_ns
        self.reconnect_delay = reconnect_delay
        self.syns_ns = syns_ns
        self.paths = {}
        self.routes = {}
        hosts = tuple(self.site_of)
        self._peers = dict.fromkeys(hosts, hosts)
        self._unused: dict[str, _UnusedPaths] = {}

    def path(self, source: str, target: str) -> Path:
        """Return the path from the host ``source`` to the host ``target``."""
        path = self.paths.get((source, target))
        if path is None:
            source_site, target_site = self.site_of[source], self.site_of[target]
            delay = (
                LOOPBACK_DELAY_NS if source == target else self.delay_ns(source_site, target_site)
            )
            path = Path(self.kernel, f"path/{source}>{target}", delay)
            self.paths[source, target] = path
        return path

    def links(self, first: str, second: str) -> bool:
        """Return whether packets pass both ways between two hosts. This creates no route."""
        return self.path(first, second).open and self.path(second, first).open

    def route(self, first: str, second: str) -> Route:
        """Return the two-way route between two hosts."""
        route = self.routes.get((first, second))
        if route is None:
            source, target = min(first, second), max(first, second)
            route = Route(
                self.kernel,
                f"route/{source}={target}",
                self.path(source, target),
                self.path(target, source),
                self.reconnect_delay(self.site_of[source], self.site_of[target]),
                self.syns_ns,
            )
            self.routes[source, target] = self.routes[target, source] = route
        return route

    def prune_unused_paths(self, shared_hosts: Collection[str] = ()) -> None:
        """Exclude paths between unrelated hosts from faults.

        Call this once all programs are connected. Two hosts are peers if a chain of routes links
        them. ``shared_hosts`` are peers of every connected host, but do not link other hosts to
        each other. Any two peers may communicate later, so faults affect the paths between them.
        """
        neighbours: dict[str, set[str]] = {host: set() for host in self.site_of}
        for source, target in self.routes:
            neighbours[source].add(target)
        for group in _connected_components(neighbours, shared_hosts):
            is_connected = any(neighbours[host] for host in group)
            peers = tuple(sorted({*group, *shared_hosts})) if is_connected else ()
            self._peers.update(dict.fromkeys(group, peers))

    def omit_routes_between(self, clients: Iterable[str]) -> None:
        """Let partitions create no routes between these hosts, which never contact each other.

        Each host gets one stand-in for its routes to the hosts with smaller names.
        """
        for routes, host in enumerate(sorted(clients)):
            self._unused[host] = _UnusedPaths(self.kernel, host, routes)

    def find_peers(self, host: str) -> tuple[str, ...]:
        """Return the hosts that ``host`` may communicate with; all hosts before pruning."""
        return self._peers[host]

    def refuses(self, source: str, target: str) -> bool:
        """Return whether a connection from ``source`` is rejected immediately.

        If only the return path rejects packets, the target gets the error and the source times out.
        """
        path = self.path(source, target)
        return bool(path.refusing) and not path.dropping

    def reports_unreachable(self, source: str, target: str) -> bool:
        """Return whether ``source`` gets "No route to host" once ARP for a silent ``target`` fails.

        Otherwise its packets vanish. Between sites the report comes from the target's router, so it
        needs an open route.
        """
        if self.site_of[source] == self.site_of[target]:
            return self.unreachable_hosts != "dropped"
        return self.unreachable_hosts == "reported" and self.route(source, target).open

    def fault_path(self, source: str, target: str) -> Path:
        """Return the path from ``source`` to ``target`` for a fault to act on.

        This also creates their route, which must record when the partition began.
        """
        if source in self._unused and target in self._unused:
            return self._unused[max(source, target)]
        self.route(source, target)
        return self.path(source, target)

    def host_fault_paths(
        self, host: str, *, inward: bool = True, outward: bool = True
    ) -> Iterable[Path]:
        """Yield the paths to and from a host for a fault to act on, excluding loopback."""
        for other in self.find_peers(host):
            if other != host:
                if inward:
                    yield self.fault_path(other, host)
                if outward:
                    yield self.fault_path(host, other)

    def send(self, source: str, target: str, rank: int, deliver: Callable[[], object]) -> None:
        """Call ``deliver`` after the one-way delay, if the path is open now.

        ``deliver`` must check for itself whether the receiver is alive.
        """
        path = self.path(source, target)
        if path.open:
            self.kernel.call_at(self.kernel.now + path.delay_ns, rank, deliver)


def _connected_components(
    neighbours: Mapping[str, set[str]], excluded: Collection[str]
) -> Iterator[list[str]]:
    """Yield the connected components of the hosts, ignoring the ``excluded`` ones."""
    grouped = set(excluded)
    for first in neighbours:
        if first in grouped:
            continue
        group: list[str] = []
        frontier = {first}
        while frontier:
            grouped |= frontier
            group += frontier
            frontier = {*neighbours[host] for host in frontier} - grouped
        yield group


# An estimate. The shortest modelled timer is 52 ms, so any value below 1 ms gives the same results.
LOOPBACK_DELAY_NS = from_seconds(20e-6)
