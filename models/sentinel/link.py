"""A Sentinel's connection to one instance: reconnect, PING, and the oldest unanswered PING.

Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelReconnectInstance``,
``sentinelSendPeriodicCommands``, ``sentinelCheckSubjectivelyDown``. An instance is down when a PING
has been unanswered for ``down-after-milliseconds``. Which PING that is depends on the fault:

* the process has died, its host answers: the connection is reset at once, and the PING that is sent
  with the reconnection stays unanswered;
* silence (the host is down, the network cut): the first PING after the fault stays unanswered.

Until Redis 4.0.9 a tick sends one command only, INFO before PING (redis issue 2819). If INFO falls
due first in a silence, it is sent again at each tick, and no PING ever is. So there is no SDOWN
until TCP gives the connection up, a quarter of an hour later: a new connection begins with a PING.

The next PING is due a period after the last answer. So an answer that comes late, or first on a new
connection, sets the phase of all later PINGs.

Here a silent link stays connected, because in the real program a connection that is being opened
counts as connected. :class:`~sengu.models.sentinel.link.TcpConnection` tells when it
carries data again after a cut, :class:`~sengu.models.sentinel.link.LateAnswers` when lost
packets delay an answer.
"""

from __future__ import annotations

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
    every,
    ping_period_ns,
)
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.engine import Kernel, do_nothing
from sengu.sim.grid import Grid, Ticks
from sengu.sim.network import Route
from sengu.sim.packet_loss import FIRST_WAIT_S, TCP_TIMEOUT_S, LossyConnection, silence_s
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.tcp import TCP_TIMEOUT_NS, connects_at, resumes_at
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

_STANDARD_NORMAL: Final = NormalDist()

Condition = Literal["closed", "answering", "silent", "reset"]
"""``reset``: the peer's host has answered with RST, because the process is gone or a new one."""


class Link(Entity):
    """A Sentinel's command link to a server or a peer.

    ``pending_ns`` is the send time of the oldest unanswered PING, -1 for none.

    ``info_first()`` says whether INFO is due, too. ``info_since_ns``: when the INFO was first sent
    that keeps PINGs away, -1 for none.
    ``silenced``: the ticks of the PINGs up to the last silence, and when that silence began.
    ``heard()`` and ``silent()`` are called when it begins to answer, and when it ceases to.
    """

    own: Final[Process]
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
    silenced: tuple[Grid, int] | None = hidden(None)
    answered: bool = hidden(False)
    ticks: Ticks | None = hidden(None)
    giving_up: Final[Timer]
    info_first: Callable[[], bool] = hidden(lambda: False)
    heard: Callable[[], object] = hidden(lambda: None)
    silent: Callable[[], object] = hidden(lambda: None)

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
        self.own, self.peer, route = ends
        self.tcp = TcpConnection(kernel, f"{path}/carrier", route, self.peer, self._timer)
        self.tcp.waiting_since = self._waiting_since
        self.tcp.opened = self._opened
        self.tcp.returned = self._attempt_ends
        self.down_after_ns = down_after_ns
        self.ping_period_ns = ping_period_ns(down_after_ns)
        self.every_tick = every_tick
        self.ticks = ticks
        self.ping_phase_ns = ping_phase_ns
        self.giving_up = Timer(kernel, f"{path}/gives-up")
        self._try_again_from_now()
        self.overdue = Alarm(kernel, f"{path}/overdue")
        self.ping = Ticker(
            kernel, f"{path}/ping", self._ping_grid(ticks), self._unanswered, self._ping
        )
        self.reconnect = Ticker(
            kernel, f"{path}/reconnect", self._grid(ticks), self._to_reconnect, self._reconnect
        )
        at_first: Condition = "closed"
        self.late_answers = LateAnswers(
            kernel, f"{path}/late-answers", route, down_after_ns, self.ping
        )
        self.changes = Watch(
            kernel, f"{path}/turns", lambda: self.condition, self._changed, at_first
        )
        self._pend()

    # What is true of it now ------------------------------------------------------------------

    @computed
    def condition(self) -> Condition:
        """The fate of a message that is sent now; cached for all loops that depend on it."""
        if not self.connected:
            return "closed"
        if not (self.own.running and self.tcp.carries) or self.late_answers.stalled:
            return "silent"
        if self.peer.alive and self.peer.incarnation == self.incarnation:
            return "answering" if self.peer.running else "silent"
        return "reset" if self.peer.host.running else "silent"

    @property
    def answering(self) -> bool:
        """Whether what is sent over it now is answered at once."""
        return self.condition == "answering"

    @property
    def too_late(self) -> bool:
        """Whether a PING has been pending for longer than down-after-milliseconds."""
        # Cheapest first: a PING is unanswered in each short silence, and hardly ever overdue.
        return self.overdue.due and self.pending_ns >= 0

    def pong_age_ns(self) -> int:
        """Return the age of the last good PONG, ns (a period or less while it answers)."""
        if self.answering:
            return 0
        if self.silenced is None:
            return self.kernel.now
        # Looked up only now: hardly anybody asks during a silence.
        pings, until_ns = self.silenced
        last_ns = pings.until(until_ns)
        return self.kernel.now - (until_ns if last_ns is None else last_ns)

    # Life ------------------------------------------------------------------------------------

    def renew(self) -> None:
        """Start anew with a new instance record: not connected, first try at the next tick.

        A PING counts as unanswered from the beginning (``createInstanceLink`` and
        ``sentinelResetMaster``), as there may be nobody to connect to.
        """
        self.connected = self.answered = False
        self.silenced = None
        self._stop_repeating()
        self._pend()
        self._reconnect_from_now()

    def settle(self) -> None:
        """Start connected and answered, as in the steady state."""
        self.connected, self.incarnation = True, self.peer.incarnation
        self._unpend()
        self.changes.last = "answering"
        self.answered = True

    def retire(self) -> None:
        """Close for good: the record that it belonged to has been forgotten."""
        super().retire()
        self.info_first = self.heard = self.silent = do_nothing
        for part in (self.ping, self.reconnect, self.changes, self.tcp, self.late_answers):
            part.retire()
        self.overdue.disarm()
        self._stop_repeating()

    def regrid(self, ticks: Ticks) -> None:
        """Follow the Sentinel's timer, which has started anew."""
        self.ticks = ticks
        self.ping.regrid(self._ping_grid(ticks))
        self.reconnect.regrid(self._grid(ticks))

    def _ping_grid(self, ticks: Ticks) -> Grid:
        return every(self.ping_period_ns + self.ping_drift_ns, self.ping_phase_ns, ticks)

    def _grid(self, ticks: Ticks) -> Grid:
        # 7.0.15 tries at most once a second; 2.8.19 and 3.0.0 at every tick.
        if self.every_tick:
            return ticks
        return every(RECONNECT_NS + self.reconnect_drift_ns, self.reconnect_phase_ns, ticks)

    def _timer(self) -> Ticks:
        assert self.ticks is not None
        return self.ticks

    def _waiting_since(self, cut_ns: int) -> int | None:
        """When the oldest unanswered command was sent; None without one."""
        first_ns = max(self.pending_ns, self.info_since_ns)
        return first_ns if first_ns >= 0 else None

    def _opened(self, cut_ns: int) -> int | None:
        """Return when the first connection attempt since the cut begins."""
        if not self.connected:
            return self.reconnect.grid.after(max(cut_ns, self.reconnect_phase_ns) - 1)
        if self.pending_ns < 0:
            return None
        ticks = self._timer()
        return ticks.after(ticks.after(self.pending_ns + self.down_after_ns // 2))

    # Loops -----------------------------------------------------------------------------------

    def _unanswered(self) -> bool:
        # Cheapest first: a link hardly ever breaks off.
        broken_off = self.condition in ("silent", "reset")
        return broken_off and self.pending_ns < 0 and self.info_since_ns < 0 and self.own.running

    def _ping(self) -> None:
        if self.info_first():
            self.info_since_ns = self.kernel.now
            self.giving_up.set(self.kernel.now + TCP_TIMEOUT_NS, self._give_up)
        else:
            self._pend()

    def _give_up(self) -> None:
        """End the connection, unless only the process stands still: its host acknowledges."""
        if not self.tcp.carries:
            self._stop_repeating()
            self.connected = False
            self._reconnect_from_now()

    def _stop_repeating(self) -> None:
        self.info_since_ns = -1
        self.giving_up.clear()

    def _to_reconnect(self) -> bool:
        return (
            not self.connected
            and self.own.running
            and (self.pending_ns < 0 or (self.tcp.carries and self.peer.listening))
        )

    def _reconnect(self) -> None:
        if self.pending_ns < 0:
            self._pend()
        if self.tcp.carries and self.peer.listening:
            self._connect()

    def _connect(self) -> None:
        self.connected, self.incarnation = True, self.peer.incarnation

    def _attempt_ends(self) -> None:
        """A connection attempt that was made during a silence succeeds, or is refused."""
        if not self.connected and self.own.running:
            if self.peer.listening:
                self._connect()
            else:
                self._reconnect_from_now()

    def _pend(self) -> None:
        self.pending_ns = self.kernel.now
        self.overdue.arm(self.kernel.now + self.down_after_ns)

    def _unpend(self) -> None:
        self.pending_ns = -1
        self.overdue.disarm()

    # What happens to it ----------------------------------------------------------------------

    def _changed(self, condition: Condition) -> None:
        if condition == "answering":
            self.answered = True
            if self.pending_ns >= 0 or self.info_since_ns >= 0:
                self._ping_after_answer()
            self._stop_repeating()
            self._unpend()
            self.heard()
        elif self.answered:
            self.answered = False
            self.silenced = self.ping.grid, self.kernel.now
            self.silent()
        if condition == "reset":
            self._stop_repeating()
            # It tries again at the next tick. Really one Sentinel in a few dozen has tried less
            # than a second ago, and waits for the rest of that second.
            self.connected = False
            self._reconnect_from_now()

    def _ping_after_answer(self) -> None:
        """The unanswered PING is answered now: the next one is due a period later."""
        self.ping_drift_ns = self._drift("ping-drift")
        self.ping_phase_ns = self.kernel.now + self.ping_period_ns + TURNAROUND_NS
        self.ping.regrid(self._ping_grid(self._timer()))

    def _drift(self, purpose: str) -> int:
        """Draw by how many ns the cycles from now on are longer than the mean."""
        drawn = self.kernel.stream(self.path, purpose).uniform_at(self.kernel.now)
        return round(_STANDARD_NORMAL.inv_cdf(drawn) * DRIFT_SD_S * NS_PER_S)

    def _try_again_from_now(self) -> None:
        self.reconnect_phase_ns = self.kernel.now
        if not self.every_tick:
            self.reconnect_drift_ns = self._drift("reconnect-drift")

    def _reconnect_from_now(self) -> None:
        self._try_again_from_now()
        if not self.every_tick:
            self.reconnect.regrid(self._grid(self._timer()))


# Whether a TCP connection of a Sentinel carries data, and when it does again after a cut ----------
#
# Sentinel closes a connection that is older than 15 s and silent, and opens it again at the next
# tick: the command connection when a PING has been pending for half of ``down-after-
# milliseconds``, the subscription after 6 s (Redis 7.0.15, ``src/sentinel.c``,
# ``sentinelCheckSubjectivelyDown``). One that is being opened counts as connected. So after a
# cut the next try is the next SYN of that attempt or, 15 s after the attempt began, a new one.
# Packet traces of 138 healed cuts (Linux 6.18) agree.


class TcpConnection(Entity):
    """The TCP connection below a link.

    ``carries`` is false from a cut until the first try that succeeds after it.

    ``waiting_since(cut_ns)`` returns when the oldest unanswered data was sent, None for none;
    ``opened(cut_ns)`` when the program opens its first new connection, None for never. ``fresh``:
    the connection that carries again was opened so recently that no hello waits in it.
    ``returned()`` is called when it carries again.
    """

    route: Final[Route]
    peer: Final[Process]
    silence: Final[Watch[bool]]
    carries: bool = state(True)
    fresh: bool = hidden(False)
    cut_ns: int = hidden(0)
    returning: Final[Timer]
    ticks: Callable[[], Ticks] = hidden(do_nothing)
    waiting_since: Callable[[int], int | None] = hidden(lambda cut_ns: None)
    opened: Callable[[int], int | None] = hidden(lambda cut_ns: None)
    returned: Callable[[], object] = hidden(lambda: None)

    def __init__(
        self, kernel: Kernel, path: str, route: Route, peer: Process, ticks: Callable[[], Ticks]
    ) -> None:
        super().__init__(kernel, path)
        self.route = route
        self.peer = peer
        self.ticks = ticks
        self.returning = Timer(kernel, f"{path}/return")
        self.silence = Watch(
            kernel, f"{path}/silence", lambda: self._silence, self._changed, initial=False
        )

    def retire(self) -> None:
        """The connection is closed for good."""
        self.silence.retire()
        self.returning.clear()
        self.ticks = self.waiting_since = self.opened = self.returned = do_nothing

    @property
    def _silence(self) -> bool:
        return not (self.route.open and self.peer.host.running)

    def _changed(self, silence: bool) -> None:
        self.returning.clear()
        if silence:
            if self.carries:
                self.cut_ns = self.kernel.now
            self.carries = False
            return
        next_ns = self._next_try_ns()
        if next_ns == self.kernel.now:
            self._returned()
        else:
            self.returning.set(next_ns, self._returned)

    def _next_try_ns(self) -> int:
        now = self.kernel.now
        opened_ns = self.opened(self.cut_ns)
        if opened_ns is None or opened_ns > now:
            self.fresh = False
            return resumes_at(now, self.waiting_since(self.cut_ns), opened_ns)
        # A long outage is many attempts: all but the last few are counted, not followed.
        skipped = (now - opened_ns) // REOPENED_EVERY_NS - 3
        opened_ns += max(0, skipped) * REOPENED_EVERY_NS
        try_ns, begun_ns = connects_at(now, opened_ns, self._reopened, self.route.syns_ns)
        # No hello has fallen due since it was opened, so none waits in it.
        self.fresh = try_ns - begun_ns < HELLO_NS
        return try_ns

    def _reopened(self, opened_ns: int) -> int:
        """The next attempt: closed at the first tick after 15 s, opened at the tick after that."""
        ticks = self.ticks()
        return ticks.after(ticks.after(opened_ns + MIN_RECONNECT_NS))

    def _returned(self) -> None:
        self.carries = True
        self.returned()


# PINGs of one connection whose answers come late because packets are lost -------------------------
#
# Each connection has its own late answers. A false failover needs two Sentinels that hold the
# master for down at the same time, which independent losses hardly ever bring about. After half
# of ``down-after-milliseconds`` the Sentinel opens a new connection (Redis 7.0.15,
# ``src/sentinel.c``, ``sentinelCheckSubjectivelyDown``), whose SYNs and first PING may get lost
# as well. INFO, votes and hellos are late only while a PING is.


# Closed at one tick, opened at the next.
_REOPENING_S: Final = 1.5 * sum(TICK_GAPS_NS) / len(TICK_GAPS_NS) / NS_PER_S
_CLOSED_AFTER_S: Final = to_seconds(MIN_RECONNECT_NS)
_REOPENED_EVERY_S: Final = to_seconds(REOPENED_EVERY_NS)


class LateAnswers(LossyConnection):
    """Replies on a link that packet loss delays.

    ``stalled`` begins with the PING whose answer is late; ``pings`` is when they are sent.

    Silences that a Sentinel does not react to are left out: those that end before half of
    ``down-after-milliseconds`` and before the last answer is too old to count (5 s).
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

    def next_at_ns(self, drawn_ns: int) -> int:
        """Return the moment before the next PING: that one finds the connection silent."""
        return self.pings.grid.after(drawn_ns) - 1

    def length_s(self) -> float:
        """Return after how many seconds the first answer comes, on whichever connection."""
        answered_s = super().length_s()
        age_s = to_seconds(self.kernel.now - self.opened_ns)
        opened_s = max(self.shortest_s, _CLOSED_AFTER_S - age_s) + _REOPENING_S
        # With nearly all packets lost this could go on for ever; TCP itself gives up after 15 min.
        while opened_s < min(answered_s, TCP_TIMEOUT_S):
            answered_s = opened_s + self._first_answer_s()
            self.opened_ns = self.kernel.now + round(opened_s * NS_PER_S)
            opened_s += _REOPENED_EVERY_S
        return min(answered_s, TCP_TIMEOUT_S)

    def _first_answer_s(self) -> float:
        """Return how long a new connection takes to bring its first answer, s (inf: for ever)."""
        p_loss, peer_knows = self.loss.p, False
        for syn_ns in self.route.syns_ns:
            # The peer repeats its half of the handshake too, about as often.
            peer_repeats, peer_knows = peer_knows, peer_knows or self.uniform() > p_loss
            chances = peer_repeats + peer_knows
            if chances and self.uniform() > p_loss**chances:
                return to_seconds(syn_ns) + self._late_by_s()
        return float("inf")

    def _late_by_s(self) -> float:
        """Return how late the answer to the first PING is; the connection is new to loss."""
        p_again = self.loss.p * (2.0 - self.loss.p)
        if self.uniform() > p_again:
            return 0.0
        return silence_s(self.loss.p, FIRST_WAIT_S, 0.0, self.uniform())
