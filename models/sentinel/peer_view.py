"""One Sentinel's view of a peer: its reachability, its "down" report and its vote.

Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelAskMasterStateToOtherSentinels`` (asks once a
second; a reply is valid for 5 s) and ``sentinelReceiveIsMasterDownReply``.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.sentinel.link import Link
from sengu.models.sentinel.timers import ANSWER_VALID_NS, ASK_NS, MEAN_WAIT_NS, periodic_ticks
from sengu.sim.alarm import Alarm
from sengu.sim.engine import Kernel
from sengu.sim.grid import Grid, Ticks
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


class PeerView(Entity):
    """The record of another Sentinel, which counts towards the majority until SENTINEL RESET.

    ``reported_down``, ``vote`` and ``vote_epoch`` are from its last reply. ``awaiting_reply`` is
    true while a later request is unanswered.
    """

    sentinel: Final[Sentinel]
    peer: Final[Sentinel]
    link: Final[Link]
    ask: Final[Ticker]
    polling_changes: Final[Watch[bool]]
    stale: Final[Alarm]
    sdown: bool = state(False)
    reported_down: bool = state(False)
    vote: str = state("")
    vote_epoch: int = state(0)
    awaiting_reply: bool = state(False)
    sent_ns: int = hidden(-1)
    ask_phase_ns: int = hidden(0)
    answer_ns: int = hidden(0)
    down_since_ns: int = hidden(-1)
    ask_rank: int = hidden(0)

    def __init__(
        self, kernel: Kernel, path: str, sentinel: Sentinel, peer: Sentinel, link: Link
    ) -> None:
        super().__init__(kernel, path)
        self.sentinel = sentinel
        self.peer = peer
        self.link = link

        self.ask_rank = kernel.claim_rank(f"{path}/ask-message")
        self.stale = Alarm(kernel, f"{path}/stale")
        self.ask = Ticker(
            kernel,
            f"{path}/ask",
            self._build_grid(sentinel.ticks),
            self._is_request_due,
            self.send_down_query,
        )
        self.polling_changes = Watch(
            kernel,
            f"{path}/asked",
            lambda: self._is_polling,
            self._on_polling_changed,
            initial=False,
        )
        link.on_up = self._on_link_up

    @property
    def role(self) -> str:
        """The peer's role in log messages."""
        return "sentinel"

    @property
    def address(self) -> str:
        """The other Sentinel's name."""
        return self.peer.name

    @property
    def meets_sdown_condition(self) -> bool:
        """Whether the peer meets the condition for SDOWN."""
        return self.link.is_ping_overdue

    @computed
    def sdown_would_change(self) -> bool:
        """Whether the next tick would begin or end an SDOWN."""
        return self.meets_sdown_condition != self.sdown

    @property
    def has_expired(self) -> bool:
        """Whether the recorded reply has expired and must be dropped."""
        return self.stale.due and (self.reported_down or self.vote != "")

    def _on_link_up(self) -> None:
        """Deliver the hellos that were queued while the link was silent."""
        if not self.link.tcp.is_fresh:
            self.sentinel.get_channel(self).catch_up()

    # Polling ---------------------------------------------------------------------------------

    @property
    def _is_polling(self) -> bool:
        sentinel = self.sentinel
        return sentinel.master_sdown and not sentinel.tilt and self.link.is_responsive

    def _would_reply_change(self) -> bool:
        """Return whether a request now would change the recorded reply or obtain a vote."""
        if not self._is_polling:
            return False
        if self.peer.reports_down(self.sentinel.master) != self.reported_down:
            return True

        # A candidate keeps asking until it has this peer's vote in the current epoch.
        return self.sentinel.is_failing_over and self.vote_epoch < self.sentinel.current_epoch

    def _is_request_due(self) -> bool:
        return not self.awaiting_reply and self._would_reply_change()

    @property
    def is_unanswered(self) -> bool:
        """Whether a request is unanswered while polling, and so is repeated at each tick."""
        return self.awaiting_reply and self._is_polling

    def repeat_request(self) -> None:
        """Repeat an unanswered request, unless it was sent at this tick."""
        if self.is_unanswered and self.sent_ns < self.kernel.now:
            self.send_down_query()

    def ask_before_switch(self) -> None:
        """Send the periodic request if it is due at this tick, which ends with a master switch.

        The reply withdraws the peer's report about the old master. The grid's mean cycle can miss
        this tick, so the requests since the last recorded reply are counted exactly.
        """
        if not self._is_request_due():
            return

        ticks = self.sentinel.ticks
        tick_ns = ticks.first_tick_after(self.ask_phase_ns - 1)
        while tick_ns < self.kernel.now:
            due_ns = tick_ns + self._answer_lag_ns() + ASK_NS
            tick_ns = ticks.first_tick_after(due_ns - 1)

        if tick_ns == self.kernel.now:
            self.send_down_query()

    def ask_now(self) -> None:
        """Query the peer at this tick, and then one second after each reply."""
        self._restart_request_period()
        # A silent connection has been closed by now, and the new one is not established.
        if self.link.connected and self.link.tcp.is_delivering:
            self.send_down_query()

    def send_down_query(self) -> None:
        """Send is-master-down-by-addr. During a failover, it also requests a vote."""
        self.awaiting_reply = True
        self.sent_ns = self.kernel.now

        sender = self.sentinel
        peer = self.peer
        own_host = sender.process.host.name
        peer_host = peer.process.host.name
        own_loop = sender.event_loop
        peer_loop = peer.event_loop

        # The request carries these values, even if they change before it arrives.
        candidate = sender.name if sender.is_failing_over else ""
        master = sender.master
        epoch = sender.current_epoch

        def handle_request() -> None:
            is_down = peer.reports_down(master)
            leader = ""
            leader_epoch = 0
            if candidate and peer.master == master:
                leader, leader_epoch = peer.election.vote(epoch, candidate)

            def handle_reply() -> None:
                self._on_reply(is_down, leader, leader_epoch)

            peer_loop.send(own_host, self.ask_rank, lambda: own_loop.receive(handle_reply))

        own_loop.send(peer_host, self.ask_rank, lambda: peer_loop.receive(handle_request))

    def _on_reply(self, is_down: bool, leader: str, leader_epoch: int) -> None:
        self.answer_ns = self.kernel.now
        self.awaiting_reply = False
        self._restart_request_period()

        self.reported_down = is_down
        if leader:
            self.vote = leader
            self.vote_epoch = leader_epoch

        if not self._is_polling:
            self.stale.arm(self.kernel.now + ANSWER_VALID_NS)

    def _restart_request_period(self) -> None:
        self.ask_phase_ns = self.kernel.now + ASK_NS
        self.ask.reschedule_ticks(self._build_grid(self.sentinel.ticks))

    def _on_polling_changed(self, is_polling: bool) -> None:
        """Keep the reply valid while polling, and expire it 5 s after the last request."""
        if is_polling:
            self.stale.disarm()
            return

        tick = self.ask.grid.last_tick_at_or_before(self.kernel.now)
        last_ns = self.answer_ns if tick is None else max(tick, self.answer_ns)
        if self.reported_down or self.vote:
            self.stale.arm(last_ns + ANSWER_VALID_NS)

    def forget_answer(self) -> None:
        """Drop the recorded reply."""
        self.stale.disarm()
        self.reported_down = False
        self.vote = ""

    # Lifecycle -------------------------------------------------------------------------------

    def _build_grid(self, ticks: Ticks) -> Grid:
        return periodic_ticks(ASK_NS + self._answer_lag_ns(), self.ask_phase_ns, ticks)

    def _answer_lag_ns(self) -> int:
        """Return the time from the first request to the last reply, in ns.

        The request is repeated at each tick until the first reply arrives.
        """
        route = self.link.tcp.route
        round_trip_ns = route.forward.delay_ns + route.back.delay_ns
        return round_trip_ns + max(0, round_trip_ns - MEAN_WAIT_NS)

    def reschedule_ticks(self, ticks: Ticks) -> None:
        """Switch to the ticks of the Sentinel's restarted timer."""
        self.link.reschedule_ticks(ticks)
        self.ask.reschedule_ticks(self._build_grid(ticks))

    def retire(self) -> None:
        """Drop the record, after SENTINEL RESET or the removal of its owner."""
        super().retire()
        for part in (self.link, self.ask, self.polling_changes):
            part.retire()
        self.stale.disarm()

    def reset(self) -> None:
        """Reset the record: disconnected, and without a reply."""
        self.link.reset()
        self.sentinel.get_channel(self).restart_schedule(self.kernel.now)
        self.sdown = False
        self.awaiting_reply = False
        self.forget_answer()
