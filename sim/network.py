"""Network reachability and latency: directional links between hosts, and partitions.

A path is open, drops packets (silence) or refuses them (ICMP unreachable, interface down). Programs
notice a refusal at once, and silence only by their own time-outs. A path that loses some of the
packets is open; ``sim/packet_loss.py`` has what that does to a connection.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Final

from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.packet_loss import LossyConnection, PacketLoss, adapted_rto_s, p_silence
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import SYNS_LINEAR_NS
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch


class Path(Entity):
    """The way from one host to another. Obstacles are counted, so that faults may overlap."""

    dropping: int = state(0)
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


class Route(Entity):
    """Both directions between two hosts, and whether TCP connections work again after a cut.

    They do not at once: a sender waits for its next try. ``tcp`` turns true again after a delay
    from ``reconnect_delay``, never later than the cut was long, because TCP's back-off grows
    with the silence. For programs whose own tries are modelled, ``syns_ns`` has the SYNs of one
    connection attempt (``sim/tcp.py``).

    ``opened_ns``: when packets began to pass again.

    ``connection`` stands for the connection of each program that has no :class:`LossyConnection` of
    its own.
    """

    forward: Final[Path]
    back: Final[Path]
    reconnect_delay: Final[Distribution]
    syns_ns: Final[tuple[int, ...]]
    loss: Final[PacketLoss]
    connection: Final[LossyConnection]
    found: bool = state(True)
    cut_at_ns: int = hidden(0)
    opened_ns: int = hidden(0)
    returning: Final[Timer]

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
        self.returning = Timer(kernel, f"{path}/return")
        Watch(kernel, f"{path}/open", lambda: self.open, self._opened, initial=True)

    @computed
    def open(self) -> bool:
        """Whether packets pass both ways now, or at least some of them."""
        return self.forward.open and self.back.open

    @computed
    def tcp(self) -> bool:
        """Whether TCP connections work: the path is open, and a try has succeeded since the cut."""
        return self.open and self.found

    @computed
    def answers(self) -> bool:
        """Whether a request is answered at once, also not delayed by a lost packet."""
        return self.tcp and not self.connection.stalled

    def p_late(self, longer_than_s: float) -> float:
        """Return the probability that lost packets make an answer late by more than that."""
        p_loss = self.loss.p
        return p_silence(p_loss, adapted_rto_s(p_loss), longer_than_s) if p_loss else 0.0

    def _opened(self, is_open: bool) -> None:
        self.returning.clear()
        if not is_open:
            self.cut_at_ns = self.kernel.now
            self.found = False
            return
        self.opened_ns = self.kernel.now
        drawn_ns = self.reconnect_delay.sample_ns(self.kernel.stream(self.path, "tcp-return"))
        wait_ns = min(drawn_ns, self.kernel.now - self.cut_at_ns)
        self.returning.set(self.kernel.now + wait_ns, self._returned)

    def _returned(self) -> None:
        self.found = True


class Network:
    """The paths and routes between the hosts of a world, by host name, made when first asked for.

    ``site_of`` maps a host to its site; ``delay_ns(site, site)`` gives the one-way delay and
    ``return_law(site, site)`` the distribution of :class:`Route`. A host reaches itself over a
    loopback that no fault touches.

    ``paths`` and ``routes`` are those that there are so far.
    """

    def __init__(
        self,
        kernel: Kernel,
        site_of: dict[str, str],
        delay_ns: Callable[[str, str], int],
        reconnect_delay: Callable[[str, str], Distribution],
        syns_ns: tuple[int, ...] = SYNS_LINEAR_NS,
    ) -> None:
        self.kernel = kernel
        self.site_of = dict(sorted(site_of.items()))
        self.delay_ns = delay_ns
        self.reconnect_delay = reconnect_delay
        self.syns_ns = syns_ns
        self.paths: dict[tuple[str, str], Path] = {}
        self.routes: dict[tuple[str, str], Route] = {}
        everybody = tuple(self.site_of)
        self._acquainted = dict.fromkeys(everybody, everybody)

    def path(self, source: str, target: str) -> Path:
        """Return the way from ``source`` to ``target`` (host names)."""
        found = self.paths.get((source, target))
        if found is None:
            here, there = self.site_of[source], self.site_of[target]
            delay = LOOPBACK_DELAY_NS if source == target else self.delay_ns(here, there)
            found = Path(self.kernel, f"path/{source}>{target}", delay)
            self.paths[source, target] = found
        return found

    def route(self, one: str, other: str) -> Route:
        """Return both directions between two hosts."""
        found = self.routes.get((one, other))
        if found is None:
            source, target = min(one, other), max(one, other)
            found = Route(
                self.kernel,
                f"route/{source}={target}",
                self.path(source, target),
                self.path(target, source),
                self.reconnect_delay(self.site_of[source], self.site_of[target]),
                self.syns_ns,
            )
            self.routes[source, target] = self.routes[target, source] = found
        return found

    def prune_unused_paths(self, shared_hosts: Collection[str] = ()) -> None:
        """Forget about the paths between hosts that have nothing to do with each other.

        Called once all programs are connected. Hosts are acquainted if a route between them has
        been asked for, or if both are acquainted with a third. Whoever is ``shared_hosts`` makes
        no others acquainted. Any two acquainted hosts may come to talk, so faults touch the paths
        between them. They do not touch those between strangers.
        """
        asked: dict[str, set[str]] = {host: set() for host in self.site_of}
        for one, other in self.routes:
            asked[one].add(other)
        for group in _groups(asked, shared_hosts):
            talking = any(asked[host] for host in group)
            circle = tuple(sorted({*group, *shared_hosts})) if talking else ()
            self._acquainted.update(dict.fromkeys(group, circle))

    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return whom a host may come to talk to, by name; all, before the strangers are parted."""
        return self._acquainted[host]

    def refuses(self, source: str, target: str) -> bool:
        """Whether a connection from ``source`` is refused at once.

        If only the way back refuses, the target is told, and the source hears nothing.
        """
        there = self.path(source, target)
        return bool(there.refusing) and not there.dropping

    def fault_path(self, source: str, target: str) -> Path:
        """Return the way from ``source`` to ``target`` for a fault to strike.

        Their route is there from then on, as it remembers when it was cut.
        """
        self.route(source, target)
        return self.path(source, target)

    def around(self, host: str, *, inward: bool = True, outward: bool = True) -> Iterable[Path]:
        """Yield the paths to (``inward``) and from a host for a fault to strike, not loopback."""
        for other in self.peers_of(host):
            if other != host:
                if inward:
                    yield self.fault_path(other, host)
                if outward:
                    yield self.fault_path(host, other)

    def send(self, source: str, target: str, rank: int, deliver: Callable[[], object]) -> None:
        """Deliver a message after the one-way delay, unless the path is not open now.

        Whether the receiver is alive is for ``deliver`` to find out on arrival.
        """
        path = self.path(source, target)
        if path.open:
            self.kernel.call_at(self.kernel.now + path.delay_ns, rank, deliver)


def _groups(asked: Mapping[str, set[str]], apart: Collection[str]) -> Iterator[list[str]]:
    """Yield the hosts that are connected directly or through others, not through ``apart``."""
    grouped = set(apart)
    for first in asked:
        if first in grouped:
            continue
        group: list[str] = []
        found = {first}
        while found:
            grouped |= found
            group += found
            found = {other for host in found for other in asked[host]} - grouped
        yield group


# An estimate. The shortest timer of a modelled program is 52 ms, so less than 1 ms does not matter.
LOOPBACK_DELAY_NS = from_seconds(20e-6)
