"""Packet loss, modelled as occasional connection stalls rather than as single packets.

Each packet is lost with probability p, in either direction. TCP doubles its timeout after each
failed retransmission, so each further loss doubles the stall. The reply to one small request is
delayed by more than x seconds with probability

    q (1 + x / w) ** log2(p),    q = 1 - (1 - p)**2,

where q is the probability that the request or the reply is lost at least once. With w = 0.2 s
(``TCP_RTO_MIN``), this is a smoothed form of Linux's retransmission schedule. After a few minutes
of loss the RTT estimate grows: the measured w is 0.25 s at 10 % loss and 5.5 s at 50 %
(``tests/fidelity/data/own/tcp_loss.csv``).

With one exchange per second, a connection stalls for more than a second every 75 days at 1 % loss,
every 4 hours at 5 %, every 18 minutes at 10 % and every 36 s at 20 %.
"""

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
"""The default request rate: about one per second, each sent after the previous reply."""
MIN_STALL_S: Final = 1.0
"""The shortest stall that is simulated. Programs that poll once a second miss shorter ones."""

_MAX_P_LOSS: Final = math.nextafter(1.0, 0.0)

# tests/fidelity/data/own/tcp_loss.csv: after some minutes of loss, on a network without delay.
_P_MEASURED: Final = (0.0, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5)
_WAIT_MEASURED_S: Final = (FIRST_WAIT_S, 0.25, 0.53, 0.50, 0.94, 3.0, 5.5)


def interpolate_wait_s(
    p_loss: float, loss_rates: Sequence[float], waits_s: Sequence[float]
) -> float:
    """Interpolate linearly between the waits, in seconds, measured at the given loss rates.

    The rates start at 0 and increase. Beyond the last rate, return the last wait.
    """
    above = bisect_right(loss_rates, p_loss)
    if above == len(loss_rates):
        return waits_s[-1]
    low, high = above - 1, above
    slope = (waits_s[high] - waits_s[low]) / (loss_rates[high] - loss_rates[low])
    return slope * (p_loss - loss_rates[low]) + waits_s[low]


@lru_cache(maxsize=1024)
def adapted_rto_s(p_loss: float) -> float:
    """Return the retransmission timeout w, in seconds, after a few minutes of packet loss."""
    return interpolate_wait_s(p_loss, _P_MEASURED, _WAIT_MEASURED_S)


def p_silence(p_loss: float, wait_s: float, longer_than_s: float) -> float:
    """Return the probability that a reply takes longer than ``longer_than_s``, for 0 < p < 1."""
    p_retransmit = p_loss * (2.0 - p_loss)
    return p_retransmit * math.pow(1.0 + longer_than_s / wait_s, math.log2(p_loss))


def silence_s(p_doubles: float, wait_s: float, longer_than_s: float, u: float) -> float:
    """Transform the uniform ``u`` into a stall length in seconds that exceeds ``longer_than_s``.

    ``p_doubles`` is the probability that a long stall doubles, which is p for one connection.
    """
    # Use logarithms: when nearly all packets are lost, the length overflows a float.
    log_longer = math.log(u) / math.log2(p_doubles)
    log_limit = math.log((wait_s + TCP_TIMEOUT_S) / (wait_s + longer_than_s))
    return (wait_s + longer_than_s) * math.exp(min(log_longer, log_limit)) - wait_s


class PacketLoss(Entity):
    """Packet loss on one route; ``p`` is the current probability that a packet is lost.

    Losses of several faults are independent. ``listeners`` are called when ``p`` has changed.
    """

    p: float = state(0.0)
    probabilities: tuple[float, ...] = hidden(())
    listeners: Final[dict[Callable[[], object], None]]

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__(kernel, path)
        self.listeners = {}

    def add(self, p_loss: float) -> None:
        """Add an independent source of packet loss."""
        self._set_probabilities(sorted((*self.probabilities, p_loss)))

    def remove(self, p_loss: float) -> None:
        """Undo one ``add`` of this probability."""
        remaining = list(self.probabilities)
        remaining.remove(p_loss)
        self._set_probabilities(remaining)

    def _set_probabilities(self, probabilities: list[float]) -> None:
        # Recompute from the sorted list: dividing out a factor would leave a rounding error.
        self.probabilities = tuple(probabilities)
        self.p = min(1.0 - math.prod(1.0 - p_loss for p_loss in probabilities), _MAX_P_LOSS)
        for listener in tuple(self.listeners):
            listener()


class LossyConnection(Entity):
    """A TCP connection over a lossy route.

    ``stalled`` is true while packet loss delays a reply. Stalls shorter than ``shortest_s`` are
    ignored. A stall includes TCP's backoff, so no further delay follows it.
    """

    stalled: bool = state(False)
    loss: Final[PacketLoss]
    exchanges_per_s: Final[float]
    shortest_s: Final[float]
    timer: Final[Timer]

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        loss: PacketLoss,
        *,
        exchanges_per_s: float = EXCHANGES_PER_S,
        shortest_s: float = MIN_STALL_S,
    ) -> None:
        super().__init__(kernel, path)
        self.loss = loss
        self.exchanges_per_s = exchanges_per_s
        self.shortest_s = shortest_s
        self.timer = Timer(kernel, path)
        loss.listeners[self._on_loss_changed] = None

    def retire(self) -> None:
        """Close the connection permanently."""
        self.loss.listeners.pop(self._on_loss_changed)
        self.timer.clear()

    def uniform(self) -> float:
        """Return the next random number of this connection."""
        return self.kernel.stream(self.path, "black-out").uniform()

    def stall_start_ns(self, drawn_ns: int) -> int:
        """Return the send time of the request that stalls.

        Subclasses round ``drawn_ns`` to a time at which they send a request.
        """
        return drawn_ns

    def stalls_per_s(self) -> float:
        """Return the rate, per second, at which stalls begin on a working connection."""
        p_loss = self.loss.p
        return self.exchanges_per_s * p_silence(p_loss, adapted_rto_s(p_loss), self.shortest_s)

    def draw_stall_length_s(self) -> float:
        """Draw the length of a stall that begins now, in seconds."""
        wait_s = adapted_rto_s(self.loss.p)
        return silence_s(self.loss.p, wait_s, self.shortest_s, self.uniform())

    def _on_loss_changed(self) -> None:
        if not self.loss.p:
            self.timer.clear()
            self.stalled = False
        elif not self.stalled:
            self._schedule_stall()

    def _schedule_stall(self) -> None:
        wait_s = -math.log(self.uniform()) / self.stalls_per_s()
        # The cap keeps the time within 64 bits; any fault ends long before it.
        drawn_ns = self.kernel.now + from_seconds(min(wait_s, 1e9))
        self.timer.set(self.stall_start_ns(drawn_ns), self._stall)

    def _stall(self) -> None:
        self.stalled = True
        self.timer.set(self.kernel.now + from_seconds(self.draw_stall_length_s()), self._resume)

    def _resume(self) -> None:
        self.stalled = False
        self._schedule_stall()
