"""Hello messages, by which Sentinels discover each other and share epochs and master addresses.

Every 2 s, each Sentinel publishes a hello on the master, on every replica and directly to every
peer (Redis 7.0.15, ``sentinelSendHello`` in ``src/sentinel.c``). Only hellos that give a receiver
new information are simulated.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.sentinel.link import Link
from sengu.models.sentinel.timers import HELLO_NS, TURNAROUND_NS, periodic_ticks
from sengu.sim.engine import Kernel
from sengu.sim.grid import Grid, Ticks
from sengu.sim.state import Entity, hidden
from sengu.sim.ticker import Ticker

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


class HelloChannel(Entity):
    """The hellos that one Sentinel publishes on one Redis server or peer.

    ``published_ns`` corresponds to ``last_pub_time`` in ``sentinel.c``. It is updated when the
    period restarts, at the arrival of a hello or at the creation of the record.
    """

    sentinel: Final[Sentinel]
    link: Final[Link]
    target: Final[str]
    publish: Final[Ticker]
    phase_ns: int = hidden(0)
    published_ns: int = hidden(0)
    rank: int = hidden(0)

    def __init__(self, kernel: Kernel, path: str, sentinel: Sentinel, link: Link, target: str):
        super().__init__(kernel, path)
        self.sentinel = sentinel
        self.link = link
        self.target = target
        self.rank = kernel.claim_rank(f"{path}/message")

        self._start_period(kernel.now)
        self.publish = Ticker(
            kernel,
            f"{path}/publish",
            self._build_grid(sentinel.ticks),
            self._has_update,
            self._publish,
        )

    def _reaches(self, listener: Sentinel) -> bool:
        """Return whether ``listener`` is the target or is subscribed to it."""
        return listener.name == self.target or listener.is_subscribed_to(self.target)

    def _has_update(self) -> bool:
        # Test the cheapest condition first: the peers are almost always up to date.
        outdated_peers = self.sentinel.outdated_peers
        if not outdated_peers:
            return False
        return self.link.is_responsive and any(map(self._reaches, outdated_peers))

    def _publish(self) -> None:
        sender = self.sentinel
        hello = sender.hello()
        via_host = self.link.peer.host.name
        for listener in sender.outdated_peers:
            if self._reaches(listener):
                self._send(listener, hello, via_host)

    def _send(self, listener: Sentinel, hello: tuple[str, int, str, int], via_host: str) -> None:
        def deliver() -> None:
            if listener.event_loop.waits_for_disk:
                name, current_epoch, _, config_epoch = hello
                listener.event_loop.unread |= {(name, current_epoch, config_epoch)}
            listener.event_loop.receive(lambda: listener.process_hello(*hello))

        def relay() -> None:
            self.sentinel.network.send(via_host, listener.process.host.name, self.rank, deliver)

        is_direct = listener.name == self.target
        on_arrival = deliver if is_direct else relay
        self.sentinel.event_loop.send(via_host, self.rank, on_arrival)

    # Scheduling --------------------------------------------------------------------------------

    def last_published_ns(self) -> int:
        """Return the arrival time of the last hello, in ns. A silent link delivers no hellos."""
        if self.link.was_answering:
            return self._last_publish_ns(self.kernel.now)
        return self._last_publish_before_silence()

    def _last_publish_before_silence(self) -> int:
        if self.link.last_silence is None:
            return self.published_ns

        _, silent_since_ns = self.link.last_silence
        return self._last_publish_ns(silent_since_ns)

    def _last_publish_ns(self, at_or_before_ns: int) -> int:
        """Return the time of the last hello up to the given time, in ns."""
        tick = self.publish.grid.last_tick_at_or_before(at_or_before_ns)
        # A timer that has restarted since then has no tick that early.
        if tick is None or tick > at_or_before_ns:
            return self.published_ns
        return max(tick, self.published_ns)

    def catch_up(self) -> None:
        """Publish now if a hello became due while the link was silent."""
        tick = self.publish.grid.last_tick_at_or_before(self.kernel.now)
        has_missed_hello = tick is not None and tick > self._last_publish_before_silence()
        if not has_missed_hello:
            return

        if self._has_update():
            self._publish()
        self.restart_schedule(self.kernel.now)

    def restart_schedule(self, published_ns: int) -> None:
        """Restart the periodic schedule, with the next hello one period after ``published_ns``."""
        self._start_period(published_ns)
        self.publish.reschedule_ticks(self._build_grid(self.sentinel.ticks))

    def publish_soon(self) -> None:
        """Publish at the next tick, because the master's address has changed."""
        self.published_ns = self.last_published_ns()
        self.phase_ns = self.kernel.now
        self.publish.reschedule_ticks(self._build_grid(self.sentinel.ticks))

    def _start_period(self, published_ns: int) -> None:
        self.published_ns = published_ns
        self.phase_ns = published_ns + HELLO_NS + TURNAROUND_NS

    # Lifecycle ---------------------------------------------------------------------------------

    def settle(self) -> None:
        """Start mid-cycle, in phase with the Sentinel's other hellos, as in the steady state."""
        self.restart_schedule(self.sentinel.phases.hello_ns - HELLO_NS - TURNAROUND_NS)

    def reschedule_ticks(self, ticks: Ticks) -> None:
        """Switch to the ticks of the Sentinel's restarted timer."""
        self.published_ns = self.last_published_ns()
        self.publish.reschedule_ticks(self._build_grid(ticks))

    def retire(self) -> None:
        """Stop publishing permanently."""
        self.publish.retire()

    def _build_grid(self, ticks: Ticks) -> Grid:
        return periodic_ticks(HELLO_NS, self.phase_ns, ticks)
