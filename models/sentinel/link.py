"""A Sentinel's connection to one instance: reconnection, PINGs and SDOWN timing.

Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelReconnectInstance``,
``sentinelSendPeriodicCommands``, ``sentinelCheckSubjectivelyDown``. An instance is down once a PING
has been unanswered for ``down-after-milliseconds``. The fault determines which PING that is:

- If the process died but its host is up, the connection is reset at once, and the PING sent on
  reconnecting goes unanswered.
- If the host is down or partitioned, it is the first PING after the fault.

Up to Redis 4.0.9, a tick sends only one command, and INFO takes precedence over PING (redis issue
2819). If INFO becomes due first on a silent link, it is resent at every tick and no PING is ever
sent. SDOWN then has to wait about 15 minutes, until TCP times out and a new connection starts with
a PING.

The next PING is due one period after the last reply. A late reply, or the first one on a new
connection, therefore sets the phase of all later PINGs.

A silent link counts as connected, because the real program treats a connection in progress that
way. :class:`TcpConnection` models when it carries data again after a partition, and
:class:`LateAnswers` models replies that packet loss delays.
"""

from collections.abc import Callable
from statistics import NormalDist
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.sentinel.timers import (
    DRIFT_SD_S,
    FRESH_NS,
    HELLO_NS,
    MIN_RECONNECT_NS,
    PING_NS,
    RECONNECT_NS,
    REOPENED_EVERY_NS,
    TICK_GAPS_NS,
    TURNAROUND_NS,
    periodic_ticks,
    ping_period_ns,
)
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.engine import Kernel, do_nothing
from sengu.sim.grid import Grid, Ticks
from sengu.sim.network import Route
from sengu.sim.packet_loss import FIRST_WAIT_S, TCP_TIMEOUT_S, LossyConnection, silence_s
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import TCP_TIMEOUT_NS, compute_connect_time, compute_resume_time
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_STANDARD_NORMAL: Final = NormalDist()

Condition = Literal["closed", "answering", "silent", "reset"]
"""The state of a link. ``reset`` means that the peer's process died or was restarted."""


class Link(Entity):
    """A Sentinel's command link to a server or a peer.

    Attributes:
        pending_ns: the send time of the oldest unanswered PING, or -1.
        info_first: returns whether an INFO is due that takes precedence over the PING.
        info_since_ns: the first send time of an INFO that is blocking PINGs, or -1.
        last_silence: the PING schedule before the last silence, and when that silence began.
        on_up: called when the peer starts answering.
        on_silent: called when the peer stops answering.
    """

    own_process: Final[Process]
    peer: Final[Process]
    tcp: Final[TcpConnection]
    late_answers: Final[LateAnswers]
    down_after_ns: Final[int]
    every_tick: Final[bool]
    connected: bool = state(False)
    incarnation: int = state(0)
    pending_ns: int = state(-1)
    info_since_ns: int = state(-1)
    overdue: Final[Alarm]
    ping: Final[Ticker]
    reconnect: Final[Ticker]
    changes: Final[Watch[Condition]]
    ping_phase_ns: int = hidden(0)
    ping_period_ns: Final[int]
    ping_drift_ns: int = hidden(0)
    reconnect_phase_ns: int = hidden(0)
    reconnect_drift_ns: int = hidden(0)
    last_silence: tuple[Grid, int] | None = hidden(None)
    was_answering: bool = hidden(False)
    ticks: Ticks | None = hidden(None)
    tcp_timeout: Final[Timer]
    info_first: Callable[[], bool] = hidden(lambda: False)
    on_up: Callable[[], object] = hidden(lambda: None)
    on_silent: Callable[[], object] = hidden(lambda: None)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        ends: tuple[Process, Process, Route],
        ticks: Ticks,
        ping_phase_ns: int,
        down_after_ns: int,
        every_tick: bool,
    ) -> None:
        super().__init__(kernel, path)
        self.own_process, self.peer, route = ends

        self.tcp = TcpConnection(kernel, f"{path}/carrier", route, self.peer, self._current_ticks)
        self.tcp.waiting_since = self._oldest_unanswered_ns
        self.tcp.first_reopening = self._first_attempt_ns
        self.tcp.on_resumed = self._on_tcp_resumed

        self.down_after_ns = down_after_ns
        self.ping_period_ns = ping_period_ns(down_after_ns)
        self.every_tick = every_tick
        self.ticks = ticks
        self.ping_phase_ns = ping_phase_ns

        self.tcp_timeout = Timer(kernel, f"{path}/gives-up")
        self._reset_reconnect_phase()
        self.overdue = Alarm(kernel, f"{path}/overdue")
        self.ping = Ticker(
            kernel, f"{path}/ping", self._ping_grid(ticks), self._ping_would_hang, self._ping
        )
        self.reconnect = Ticker(
            kernel,
            f"{path}/reconnect",
            self._reconnect_grid(ticks),
            self._should_reconnect,
            self._reconnect,
        )
        self.late_answers = LateAnswers(
            kernel, f"{path}/late-answers", route, down_after_ns, self.ping
        )

        initial: Condition = "closed"
        self.changes = Watch(
            kernel, f"{path}/turns", lambda: self.condition, self._on_change, initial
        )
        self._mark_ping_pending()

    # Current state ---------------------------------------------------------------------------

    @computed
    def condition(self) -> Condition:
        """The outcome of sending a message now. It is cached because several loops read it."""
        if not self.connected:
            return "closed"

        can_send = self.own_process.running and self.tcp.is_delivering
        if not can_send or self.late_answers.stalled:
            return "silent"

        is_same_process = self.peer.alive and self.peer.incarnation == self.incarnation
        if is_same_process:
            return "answering" if self.peer.running else "silent"

        # Only a running host resets the connections of a dead process.
        return "reset" if self.peer.host.running else "silent"

    @property
    def is_responsive(self) -> bool:
        """Whether a command sent now gets an immediate reply."""
        return self.condition == "answering"

    @property
    def is_ping_overdue(self) -> bool:
        """Whether a PING has been pending for longer than down-after-milliseconds."""
        # Test the rare condition first: every short silence leaves a PING pending, but few make it
        # overdue.
        return self.overdue.due and self.pending_ns >= 0

    def pong_age_ns(self) -> int:
        """Return the age of the last valid PONG in ns, or 0 while the peer is answering."""
        if self.is_responsive:
            return 0
        if self.last_silence is None:
            return self.kernel.now

        # Computed on demand, because it is rarely needed during a silence.
        pings, silent_since_ns = self.last_silence
        last_pong_ns = pings.last_tick_at_or_before(silent_since_ns)
        if last_pong_ns is None:
            last_pong_ns = silent_since_ns
        return self.kernel.now - last_pong_ns

    # Lifecycle -------------------------------------------------------------------------------

    def next_attempt_ns(self) -> int:
        """Return the earliest time of a new connection: since 3.2, 1 s after the last attempt."""
        now = self.kernel.now
        last_ns = self._last_attempt_ns()
        if self.every_tick or last_ns is None:
            return now
        return max(now, last_ns + RECONNECT_NS)

    def _last_attempt_ns(self) -> int | None:
        """Return the start of the last connection attempt of this outage, or None."""
        now = self.kernel.now
        if not self.connected:
            return self.reconnect.grid.last_tick_at_or_before(now)

        first_ns = self._first_attempt_ns(now)
        if first_ns is None or first_ns > now:
            return None
        return now - (now - first_ns) % REOPENED_EVERY_NS

    def reset(self, wait_ns: int = 0) -> None:
        """Reset the link for a new instance record. It connects at the next tick after ``wait_ns``.

        A PING counts as pending from the start (``createInstanceLink`` and
        ``sentinelResetMaster``), in case the connection never succeeds.
        """
        self.connected = False
        self.was_answering = False
        self.last_silence = None

        self._stop_repeating_info()
        self._mark_ping_pending()
        self._restart_reconnect_timer(wait_ns)

    def settle(self) -> None:
        """Initialise the steady state: connected, with no pending PING."""
        self._connect()
        self._clear_pending_ping()
        self.changes.last = "answering"
        self.was_answering = True

    def retire(self) -> None:
        """Close the link permanently, because its record was dropped."""
        super().retire()
        self.info_first = self.on_up = self.on_silent = do_nothing

        for part in (self.ping, self.reconnect, self.changes, self.tcp, self.late_answers):
            part.retire()
        self.overdue.disarm()
        self._stop_repeating_info()

    def reschedule_ticks(self, ticks: Ticks) -> None:
        """Switch to the ticks of the Sentinel's restarted timer."""
        self.ticks = ticks
        self.ping.reschedule_ticks(self._ping_grid(ticks))
        self.reconnect.reschedule_ticks(self._reconnect_grid(ticks))

    def _ping_grid(self, ticks: Ticks) -> Grid:
        return periodic_ticks(self.ping_period_ns + self.ping_drift_ns, self.ping_phase_ns, ticks)

    def _reconnect_grid(self, ticks: Ticks) -> Grid:
        # 7.0.15 tries at most once a second; 2.8.19 and 3.0.0 at every tick.
        if self.every_tick:
            return ticks

        period_ns = RECONNECT_NS + self.reconnect_drift_ns
        return periodic_ticks(period_ns, self.reconnect_phase_ns, ticks)

    def _current_ticks(self) -> Ticks:
        assert self.ticks is not None
        return self.ticks

    def _oldest_unanswered_ns(self, cut_ns: int) -> int | None:
        """Return the send time of the oldest unanswered command, or None."""
        first_ns = max(self.pending_ns, self.info_since_ns)
        return first_ns if first_ns >= 0 else None

    def _first_attempt_ns(self, cut_ns: int) -> int | None:
        """Return the start of the first connection attempt after a partition began, or None."""
        if not self.connected:
            earliest_ns = max(cut_ns, self.reconnect_phase_ns)
            return self.reconnect.grid.first_tick_after(earliest_ns - 1)
        if self.pending_ns < 0:
            return None

        # A silent connection is closed at one tick, and reopened at the next.
        ticks = self._current_ticks()
        closed_ns = ticks.first_tick_after(self.pending_ns + self.down_after_ns // 2)
        return ticks.first_tick_after(closed_ns)

    # Loops -----------------------------------------------------------------------------------

    def _ping_would_hang(self) -> bool:
        # Test the rare condition first: links seldom break.
        if self.condition not in ("silent", "reset"):
            return False

        awaits_reply = self.pending_ns >= 0 or self.info_since_ns >= 0
        return not awaits_reply and self.own_process.running

    def _ping(self) -> None:
        if self.info_first():
            self.info_since_ns = self.kernel.now
            self.tcp_timeout.set(self.kernel.now + TCP_TIMEOUT_NS, self._on_tcp_timeout)
        else:
            self._mark_ping_pending()

    def _on_tcp_timeout(self) -> None:
        """Close the connection, unless the peer merely hangs and its host still sends ACKs."""
        if not self.tcp.is_delivering:
            self._stop_repeating_info()
            self.connected = False
            self._restart_reconnect_timer()

    def _stop_repeating_info(self) -> None:
        self.info_since_ns = -1
        self.tcp_timeout.clear()

    def _should_reconnect(self) -> bool:
        """Return whether an attempt would send the first pending PING, or would succeed."""
        if self.connected or not self.own_process.running:
            return False
        if self.pending_ns < 0:
            return True
        return self.tcp.is_delivering and self.peer.listening

    def _reconnect(self) -> None:
        if self.pending_ns < 0:
            self._mark_ping_pending()
        if self.tcp.is_delivering and self.peer.listening:
            self._connect()

    def _connect(self) -> None:
        self.connected = True
        self.incarnation = self.peer.incarnation

    def _on_tcp_resumed(self) -> None:
        """Complete a connection attempt that began during the outage, or retry if it is refused."""
        if self.connected or not self.own_process.running:
            return

        if self.peer.listening:
            self._connect()
        else:
            self._restart_reconnect_timer()

    def _mark_ping_pending(self) -> None:
        self.pending_ns = self.kernel.now
        self.overdue.arm(self.kernel.now + self.down_after_ns)

    def _clear_pending_ping(self) -> None:
        self.pending_ns = -1
        self.overdue.disarm()

    # State changes ---------------------------------------------------------------------------

    def _on_change(self, condition: Condition) -> None:
        if condition == "answering":
            self.was_answering = True
            awaited_reply = self.pending_ns >= 0 or self.info_since_ns >= 0
            if awaited_reply:
                self._schedule_next_ping()
            self._stop_repeating_info()
            self._clear_pending_ping()
            self.on_up()
        elif self.was_answering:
            self.was_answering = False
            self.last_silence = self.ping.grid, self.kernel.now
            self.on_silent()

        if condition == "reset":
            self._stop_repeating_info()
            # Reconnect at the next tick. In reality, one Sentinel in a few dozen has made an
            # attempt within the last second, and waits until that second is over.
            self.connected = False
            self._restart_reconnect_timer()

    def _schedule_next_ping(self) -> None:
        """Schedule the next PING one period after the reply that has just arrived."""
        self.ping_drift_ns = self._draw_drift_ns("ping-drift")
        self.ping_phase_ns = self.kernel.now + self.ping_period_ns + TURNAROUND_NS
        self.ping.reschedule_ticks(self._ping_grid(self._current_ticks()))

    def _draw_drift_ns(self, purpose: str) -> int:
        """Draw the deviation of the following cycles from their mean length, in ns."""
        uniform = self.kernel.stream(self.path, purpose).uniform_at(self.kernel.now)
        return round(_STANDARD_NORMAL.inv_cdf(uniform) * DRIFT_SD_S * NS_PER_S)

    def _reset_reconnect_phase(self, wait_ns: int = 0) -> None:
        self.reconnect_phase_ns = self.kernel.now + wait_ns
        if not self.every_tick:
            self.reconnect_drift_ns = self._draw_drift_ns("reconnect-drift")

    def _restart_reconnect_timer(self, wait_ns: int = 0) -> None:
        self._reset_reconnect_phase(wait_ns)
        if not self.every_tick:
            self.reconnect.reschedule_ticks(self._reconnect_grid(self._current_ticks()))


# The TCP connection of a link ---------------------------------------------------------------------
#
# Sentinel closes a silent connection that is older than 15 s, and reopens it at the next tick. The
# command connection counts as silent when a PING has been pending for half of
# ``down-after-milliseconds``, and the subscription after 6 s (Redis 7.0.15,
# ``sentinelCheckSubjectivelyDown`` in ``src/sentinel.c``). A connection in progress counts as
# connected. After a partition, traffic therefore resumes with that attempt's next SYN, or with a
# new attempt 15 s after it began. Packet traces of 138 healed partitions (Linux 6.18) confirm this.


class TcpConnection(Entity):
    """The TCP connection under a link.

    Attributes:
        is_delivering: whether it carries data; false from the start of a partition until the first
            successful retry after it.
        is_fresh: whether the resumed connection is so new that no hello is queued in it.
        waiting_since: returns the send time of the oldest unanswered data, or None.
        first_reopening: returns when the program opens its first new connection, or None for never.
        on_resumed: called when it carries data again.

    ``waiting_since`` and ``first_reopening`` take the start time of the partition.
    """

    route: Final[Route]
    peer: Final[Process]
    silence: Final[Watch[bool]]
    is_delivering: bool = state(True)
    is_fresh: bool = hidden(False)
    cut_ns: int = hidden(0)
    resume_timer: Final[Timer]
    ticks: Callable[[], Ticks] = hidden(do_nothing)
    waiting_since: Callable[[int], int | None] = hidden(lambda cut_ns: None)
    first_reopening: Callable[[int], int | None] = hidden(lambda cut_ns: None)
    on_resumed: Callable[[], object] = hidden(lambda: None)

    def __init__(
        self, kernel: Kernel, path: str, route: Route, peer: Process, ticks: Callable[[], Ticks]
    ) -> None:
        super().__init__(kernel, path)
        self.route = route
        self.peer = peer
        self.ticks = ticks

        self.resume_timer = Timer(kernel, f"{path}/return")
        self.silence = Watch(
            kernel, f"{path}/silence", lambda: self._is_silent, self._on_change, initial=False
        )

    def retire(self) -> None:
        """Close the connection permanently."""
        self.silence.retire()
        self.resume_timer.clear()
        self.ticks = self.waiting_since = self.first_reopening = self.on_resumed = do_nothing

    @property
    def _is_silent(self) -> bool:
        return not (self.route.open and self.peer.host.running)

    def _on_change(self, silence: bool) -> None:
        self.resume_timer.clear()
        if silence:
            if self.is_delivering:
                self.cut_ns = self.kernel.now
            self.is_delivering = False
            return

        next_ns = self._next_try_ns()
        if next_ns == self.kernel.now:
            self._resume()
        else:
            self.resume_timer.set(next_ns, self._resume)

    def _next_try_ns(self) -> int:
        now = self.kernel.now
        opened_ns = self.first_reopening(self.cut_ns)
        if opened_ns is None or opened_ns > now:
            self.is_fresh = False
            waiting_since_ns = self.waiting_since(self.cut_ns)
            return compute_resume_time(now, waiting_since_ns, opened_ns)

        # A long outage spans many attempts. Skip all but the last few.
        skipped = (now - opened_ns) // REOPENED_EVERY_NS - 3
        opened_ns += max(0, skipped) * REOPENED_EVERY_NS
        try_ns, begun_ns = compute_connect_time(
            now, opened_ns, self._next_attempt_ns, self.route.syns_ns
        )

        # If no hello has become due since it was opened, none is queued.
        self.is_fresh = try_ns - begun_ns < HELLO_NS
        return try_ns

    def _next_attempt_ns(self, opened_ns: int) -> int:
        """Return the start of the next attempt: the second tick after ``opened_ns`` + 15 s."""
        ticks = self.ticks()
        closed_ns = ticks.first_tick_after(opened_ns + MIN_RECONNECT_NS)
        return ticks.first_tick_after(closed_ns)

    def _resume(self) -> None:
        self.is_delivering = True
        self.on_resumed()


# PING replies that packet loss delays -------------------------------------------------------------
#
# Each connection stalls independently. A false failover needs two Sentinels to consider the master
# down at the same time, so packet loss rarely causes one. After half of
# ``down-after-milliseconds``, Sentinel opens a new connection (Redis 7.0.15,
# ``sentinelCheckSubjectivelyDown`` in ``src/sentinel.c``), whose SYNs and first PING can be lost
# too. In the model, INFOs, votes and hellos are delayed only while a PING is delayed.


# A connection is closed at one tick and reopened at the next.
_REOPENING_S: Final = 1.5 * sum(TICK_GAPS_NS) / len(TICK_GAPS_NS) / NS_PER_S
_CLOSED_AFTER_S: Final = to_seconds(MIN_RECONNECT_NS)
_REOPENED_EVERY_S: Final = to_seconds(REOPENED_EVERY_NS)


class LateAnswers(LossyConnection):
    """The stalls that packet loss causes on a link.

    Each stall begins with a PING of the ticker ``pings``. Stalls that Sentinel would not react to
    are ignored: those shorter than both half of ``down-after-milliseconds`` and the 5 s for which a
    reply is valid.
    """

    route: Final[Route]
    pings: Final[Ticker]
    opened_ns: int = hidden(-MIN_RECONNECT_NS)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        route: Route,
        down_after_ns: int,
        pings: Ticker,
    ) -> None:
        shortest_s = to_seconds(min(down_after_ns // 2, FRESH_NS))
        per_s = NS_PER_S / min(PING_NS, down_after_ns)
        super().__init__(kernel, path, route.loss, exchanges_per_s=per_s, shortest_s=shortest_s)
        self.route = route
        self.pings = pings

    def stall_start_ns(self, drawn_ns: int) -> int:
        """Return the instant just before the next PING, so that the stall affects that PING."""
        return self.pings.grid.first_tick_after(drawn_ns) - 1

    def draw_stall_length_s(self) -> float:
        """Draw the time in seconds until the first reply, on this or a later connection."""
        answered_s = super().draw_stall_length_s()
        age_s = to_seconds(self.kernel.now - self.opened_ns)
        opened_s = max(self.shortest_s, _CLOSED_AFTER_S - age_s) + _REOPENING_S

        # With near-total loss this could loop forever, but TCP gives up after 15 min.
        while opened_s < min(answered_s, TCP_TIMEOUT_S):
            answered_s = opened_s + self._first_answer_s()
            self.opened_ns = self.kernel.now + round(opened_s * NS_PER_S)
            opened_s += _REOPENED_EVERY_S
        return min(answered_s, TCP_TIMEOUT_S)

    def _first_answer_s(self) -> float:
        """Draw the time in seconds until a new connection's first reply; inf if none comes."""
        p_loss = self.loss.p
        peer_got_syn = False
        for syn_ns in self.route.syns_ns:
            if peer_got_syn:
                # The peer also retransmits its SYN-ACK, about as often.
                syn_acks = 2
            elif self.uniform() > p_loss:
                peer_got_syn = True
                syn_acks = 1
            else:
                continue

            if self.uniform() > p_loss**syn_acks:
                return to_seconds(syn_ns) + self._first_ping_delay_s()

        return float("inf")

    def _first_ping_delay_s(self) -> float:
        """Draw the delay of the first PING's reply, on a connection with the minimum RTO."""
        p_retransmit = self.loss.p * (2.0 - self.loss.p)
        if self.uniform() > p_retransmit:
            return 0.0
        return silence_s(self.loss.p, FIRST_WAIT_S, 0.0, self.uniform())
