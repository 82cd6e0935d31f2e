"""One direction of an established replication connection, during and after a partition.

After a partition heals, each end waits for its own next retransmission. The primary's
retransmission brings the replica up to date, and the replica's restores the flow of
acknowledgements. In measurements with Redis (``tests/fidelity/data/own``), a replica resumed 3.26 s
after a partition of 10 s (M9c), and 23.8 s after one of 30 s (M9b).

A busy connection starts its backoff later. The receiver delays each ACK until the next segment, so
the sender's RTT estimate equals the interval between segments. Each new segment then restarts the
loss probe timer before it fires (``tcp_write_xmit`` and ``tcp_schedule_loss_probe`` in Linux's
``net/ipv4/tcp_output.c``), and retransmission begins only when the sender can send no more.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.network import Route
from sengu.sim.state import Entity, hidden, state
from sengu.sim.tcp import compute_resume_time
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

# Linux's initial retransmission timeout is 200 ms plus the smoothed RTT, which delayed ACKs inflate
# (tcp_rto_min; RFC 6298). These are the minimum, median and maximum of 97 partitions on one network
# segment (M9b and M9c, excluding three outliers at 0.155 s). Draws are uniform in between.
_FIRST_WAITS_S: Final = (0.207, 0.2105, 0.218)

# ``TCP_DELACK_MIN`` in ``include/net/tcp.h``. Segments further apart are acknowledged singly.
_DELAYED_ACK_S: Final = 0.04

# The number of small segments that Linux sends without an ACK. With BBR, which the measured
# clusters use, 80 fill the send buffer (``tests/fidelity/data/chains``). CUBIC stops at its window
# of 10.
_SEGMENTS_IN_FLIGHT: Final = 80


class Traffic(NamedTuple):
    """A steady flow of small segments to which the receiving program does not reply.

    ``per_s`` returns the current rate of segments, and ``missing`` the number sent but not yet
    received.
    """

    per_s: Callable[[], float]
    missing: Callable[[], float]


class Sender(NamedTuple):
    """The interface that this model needs from the sending program.

    Attributes:
        cut: returns whether a connection exists, but a network or host fault blocks its data.
        next_sent_ns: returns the time of the next send.
        replaced_ns: takes the time at which the connection went silent, and returns the time at
            which the sender reconnects, or None if it never does.
        traffic: the steady flow on the connection, if any.
        first_waits_s: the minimum, median and maximum initial retransmission timeout.
    """

    cut: Callable[[], bool]
    next_sent_ns: Callable[[], int]
    replaced_ns: Callable[[int], int | None]
    traffic: Traffic | None = None
    first_waits_s: tuple[float, float, float] = _FIRST_WAITS_S


class TcpDirection(Entity):
    """One direction of a TCP connection.

    ``carries`` is true while the connection delivers data. It is false during a partition, and
    during the retransmission backoff that follows. ``interval_ns`` is the time between segments
    when the partition began, or 0 if the connection was not busy.
    """

    sender: Final[Sender]
    route: Final[Callable[[], Route | None]]
    carries: bool = state(True)
    cut_ns: int = hidden(0)
    unacked_since_ns: int = hidden(0)
    interval_ns: int = hidden(0)
    resume_timer: Final[Timer]

    def __init__(
        self, kernel: Kernel, path: str, route: Callable[[], Route | None], sender: Sender
    ) -> None:
        super().__init__(kernel, path)
        self.route = route
        self.sender = sender
        self.resume_timer = Timer(kernel, f"{path}/return")
        Watch(kernel, f"{path}/cut", sender.cut, self._on_cut_changed, initial=False)

    def reset(self) -> None:
        """Reset after the connection was closed or replaced: nothing awaits retransmission."""
        self.resume_timer.clear()
        self.carries = True

    def send(self) -> None:
        """Record a send. The first send during a partition starts the backoff."""
        if not self.carries:
            self.unacked_since_ns = min(self.unacked_since_ns, self.kernel.now)

    def _on_cut_changed(self, cut: bool) -> None:
        self.resume_timer.clear()
        if cut:
            self._stall()
        elif not self.carries:
            self.resume_timer.set(self._resumes_at_ns(), self._resume)

    def _stall(self) -> None:
        """Start the backoff when the first byte is lost. A second partition does not restart it."""
        if self.carries:
            self.carries = False
            self.cut_ns = self.kernel.now
            self.unacked_since_ns = self.sender.next_sent_ns()
            per_s = self.sender.traffic.per_s() if self.sender.traffic else 0.0
            self.interval_ns = from_seconds(1 / per_s) if per_s * _DELAYED_ACK_S > 1 else 0

    def _resumes_at_ns(self) -> int:
        now, route = self.kernel.now, self.route()
        has_unacked = self.unacked_since_ns < now
        if route is None or not has_unacked:
            return now
        round_trip_ns = route.forward.delay_ns + route.back.delay_ns
        replaced_ns = self.sender.replaced_ns(self.cut_ns)
        first_wait_ns = self._draw_rto_ns() + round_trip_ns + self.interval_ns
        sending_ns = self._send_duration_ns()
        if self.unacked_since_ns + sending_ns >= now:
            return now
        since_ns = self.unacked_since_ns + max(0, sending_ns - first_wait_ns)
        return compute_resume_time(now, since_ns, replaced_ns, first_wait_ns)

    def _send_duration_ns(self) -> int:
        """Return how long a busy sender kept sending new segments after the partition began."""
        traffic = self.sender.traffic
        missing = traffic.missing() if traffic else 0.0
        return round(min(missing, _SEGMENTS_IN_FLIGHT) * self.interval_ns)

    def _draw_rto_ns(self) -> int:
        min_s, median_s, max_s = self.sender.first_waits_s
        drawn = 2.0 * self.kernel.stream(self.path, "first-wait").uniform_at(self.cut_ns)
        if drawn < 1.0:
            return from_seconds(min_s + (median_s - min_s) * drawn)
        return from_seconds(median_s + (max_s - median_s) * (drawn - 1.0))

    def _resume(self) -> None:
        self.carries = True
