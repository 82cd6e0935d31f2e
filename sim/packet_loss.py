"""Lost packets: only the silences that are long enough to matter are simulated, not each packet.

Each packet is lost with probability p, in either direction. TCP sends it again, and waits twice as
long after each failed try. So a silence of twice the length takes one more lost packet, and the
answer to one small request is missing for more than x seconds with probability

    q (1 + x / w) ** log2(p),    q = 1 - (1 - p)**2,

q being the probability that request or answer need a second try at all. With w = 0.2 s, the first
wait of Linux (``TCP_RTO_MIN``), this is its schedule of retransmissions made smooth. After some
minutes of loss a connection takes late answers for a long round trip, and waits longer: measured, w
is 0.25 s at 10 %, and 5.5 s at 50 % (``tests/fidelity/data/own``, ``tcp_loss.csv``).

One connection with an exchange a second is silent for more than a second every 75 days if 1 % of
the packets are lost, every 4 hours with 5 %, every 18 minutes with 10 % and every 36 s with 20 %.
"""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Final

from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.tcp import FIRST_WAIT_NS, TCP_TIMEOUT_NS
from sengu.sim.timer import Timer

TCP_TIMEOUT_S: Final = to_seconds(TCP_TIMEOUT_NS)
FIRST_WAIT_S: Final = to_seconds(FIRST_WAIT_NS)
EXCHANGES_PER_S: Final = 1.0
"""Of a program that sends when the last answer is there, and about once a second."""
SHORTEST_S: Final = 1.0
"""A shorter silence is invisible to programs that look about once a second."""

_ALMOST_ALL: Final = math.nextafter(1.0, 0.0)

# tests/fidelity/data/own/tcp_loss.csv: after some minutes of loss, on a network without delay.
_P_MEASURED: Final = (0.0, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5)
_WAIT_MEASURED_S: Final = (FIRST_WAIT_S, 0.25, 0.53, 0.50, 0.94, 3.0, 5.5)


def interpolate_wait_s(p_loss: float, measured: Sequence[float], waits_s: Sequence[float]) -> float:
    """Return the wait, s, between those measured at rising probabilities, the first of which is 0.

    Above them it is that of the last.
    """
    above = bisect_right(measured, p_loss)
    if above == len(measured):
        return waits_s[-1]
    low, high = above - 1, above
    slope = (waits_s[high] - waits_s[low]) / (measured[high] - measured[low])
    return slope * (p_loss - measured[low]) + waits_s[low]


@lru_cache(maxsize=1024)
def adapted_rto_s(p_loss: float) -> float:
    """Return w, s, of a connection that has lost packets for some minutes."""
    return interpolate_wait_s(p_loss, _P_MEASURED, _WAIT_MEASURED_S)


def p_silence(p_loss: float, wait_s: float, longer_than_s: float) -> float:
    """Return the probability that the answer to one request takes longer than that, 0 < p < 1."""
    p_again = p_loss * (2.0 - p_loss)
    return p_again * math.pow(1.0 + longer_than_s / wait_s, math.log2(p_loss))


def silence_s(p_doubles: float, wait_s: float, longer_than_s: float, u: float) -> float:
    """Return the length in s of a silence known to be longer, for a uniform number ``u``.

    ``p_doubles``: the probability that a long silence lasts twice as long, p for one connection.
    """
    # Logarithms: with hardly a packet that passes, the length itself is beyond any float.
    log_longer = math.log(u) / math.log2(p_doubles)
    log_limit = math.log((wait_s + TCP_TIMEOUT_S) / (wait_s + longer_than_s))
    return (wait_s + longer_than_s) * math.exp(min(log_longer, log_limit)) - wait_s


class PacketLoss(Entity):
    """Packet loss on one route; ``p`` is the current probability that a packet is lost.

    Losses of several faults are independent. ``listeners`` are called when ``p`` has changed.
    """

    p: float = state(0.0)
    standing: tuple[float, ...] = hidden(())
    listeners: Final[dict[Callable[[], object], None]]

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__(kernel, path)
        self.listeners = {}

    def add(self, p_loss: float) -> None:
        """Lose packets with this probability too, from now on."""
        self._stand(sorted((*self.standing, p_loss)))

    def remove(self, p_loss: float) -> None:
        """Undo one ``add`` of this probability."""
        left = list(self.standing)
        left.remove(p_loss)
        self._stand(left)

    def _stand(self, standing: list[float]) -> None:
        # Computed anew, in order of size: dividing a factor out would leave a rounding error.
        self.standing = tuple(standing)
        self.p = min(1.0 - math.prod(1.0 - one for one in standing), _ALMOST_ALL)
        for listener in tuple(self.listeners):
            listener()


class LossyConnection(Entity):
    """A TCP connection over a lossy route.

    ``stalled``: one TCP connection waits for an answer that lost packets delay.

    Silences shorter than ``shortest_s`` are left out. The silence already includes the back-off of
    TCP: no wait comes after it.
    """

    stalled: bool = state(False)
    loss: Final[PacketLoss]
    exchanges_per_s: Final[float]
    shortest_s: Final[float]
    turn: Final[Timer]

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        loss: PacketLoss,
        *,
        exchanges_per_s: float = EXCHANGES_PER_S,
        shortest_s: float = SHORTEST_S,
    ) -> None:
        super().__init__(kernel, path)
        self.loss = loss
        self.exchanges_per_s = exchanges_per_s
        self.shortest_s = shortest_s
        self.turn = Timer(kernel, path)
        loss.listeners[self._loss_changed] = None

    def retire(self) -> None:
        """The connection is closed for good."""
        self.loss.listeners.pop(self._loss_changed)
        self.turn.clear()

    def uniform(self) -> float:
        """Return the next random number of this connection."""
        return self.kernel.stream(self.path, "black-out").uniform()

    def next_at_ns(self, drawn_ns: int) -> int:
        """Return when the request is sent whose answer will be late; ``drawn_ns`` is any time."""
        return drawn_ns

    def begins_per_s(self) -> float:
        """Return how often a second a stall begins while the connection is answered."""
        p_loss = self.loss.p
        return self.exchanges_per_s * p_silence(p_loss, adapted_rto_s(p_loss), self.shortest_s)

    def length_s(self) -> float:
        """Return how long the stall that begins now lasts, s."""
        wait_s = adapted_rto_s(self.loss.p)
        return silence_s(self.loss.p, wait_s, self.shortest_s, self.uniform())

    def _loss_changed(self) -> None:
        if not self.loss.p:
            self.turn.clear()
            self.stalled = False
        elif not self.stalled:
            self._await_next()

    def _await_next(self) -> None:
        wait_s = -math.log(self.uniform()) / self.begins_per_s()
        # The limit keeps the number within 64 bits; every loss ends long before.
        drawn_ns = self.kernel.now + from_seconds(min(wait_s, 1e9))
        self.turn.set(self.next_at_ns(drawn_ns), self._stall)

    def _stall(self) -> None:
        self.stalled = True
        self.turn.set(self.kernel.now + from_seconds(self.length_s()), self._go_on)

    def _go_on(self) -> None:
        self.stalled = False
        self._await_next()
