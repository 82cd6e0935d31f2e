"""Joining a replication group: join requests, the peers' reconnect backoff, and auto-rejoin.

A joiner needs a snapshot from a peer, and requests it in reply to the peer's ping. The peer reads
that reply only when its ``reply_handler_task`` next polls the connection. The polls back off from
the moment the old connection closed, so a join takes between 0 and 20 s.

Sources, MySQL 8.0.40: ``reply_handler_task`` and ``handle_alive`` in ``xcom_base.cc``;
``sender_task`` and ``tcp_reaper_task`` in ``xcom_transport.cc``; ``do_join`` in
``gcs_xcom_control_interface.cc``; ``execute_rejoin_process`` in ``autorejoin.cc``.
"""

from collections.abc import Callable
from itertools import accumulate
from typing import TYPE_CHECKING, Final

from sengu.models.group_replication.member import GroupMember
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.group_replication.group import Group

_VIEW_TIMEOUT_NS: Final = 60 * NS_PER_S
"""The timeout of a join attempt (``VIEW_MODIFICATION_TIMEOUT``)."""
_AUTOREJOIN_PERIOD_NS: Final = 300 * NS_PER_S
_XCOM_START_NS: Final = from_seconds(1.2)
"""The measured time from the start of an attempt to its join request."""
_RETRY_PERIOD_NS: Final = 5 * NS_PER_S + _XCOM_START_NS
"""The interval between refused requests (``join_sleep_time`` in ``plugin.cc``)."""
_REQUESTING_NS: Final = from_seconds(0.5)
"""Time for which one attempt keeps retrying a refused request (measured)."""
_P_REQUEST_DURING_EXPULSION: Final = 3 / 12
"""A fit to the quick restarts in ``tests/fidelity/data/mysql-group``. Real retries were 6.2 to
7.1 s apart, so the start-up time does not determine which one meets the expulsion.
"""
_POLLS_NS: Final = tuple(accumulate(from_seconds(0.1 + step) for step in range(10)))
_LONGEST_POLL_NS: Final = 10 * NS_PER_S
"""The polling backoff (``INITIAL_CONNECT_WAIT``, ``CONNECT_WAIT_INCREASE`` and
``MAX_CONNECT_WAIT``).
"""
_P_MISSED_POLL: Final = 0.75
"""The fitted probability of a missed poll. After a crash, ``sender_task`` redials on the same
schedule as the polls, but usually a few milliseconds later, so only the following poll finds the
connection.
"""


class JoinProcedure(Entity):
    """The join procedure of one member: START GROUP_REPLICATION and auto-rejoin.

    Attributes:
        tries_left: the remaining auto-rejoin attempts, or -1 for a normal start.
        requesting: whether an attempt is in progress.
        is_auto_joining: whether the member is still trying to join without an operator.
        closed_ns: when the peers' connections to it closed.
        redialled: whether it was still in the view then, so that the peers keep reconnecting.
    """

    member: Final[GroupMember]
    group: Final[Group]
    requesting: bool = state(False)
    tries_left: int = hidden(-1)
    is_auto_joining: bool = state(False)
    first_request_ns: int = hidden(0)
    closed_ns: int = hidden(0)
    redialled: bool = hidden(False)
    timer: Final[Timer]
    timeout: Final[Timer]

    def __init__(self, group: Group, member: GroupMember) -> None:
        kernel, path = member.kernel, f"{member.path}/joining"
        super().__init__(kernel, path)
        self.group, self.member = group, member
        self.timer = Timer(kernel, f"{path}/step")
        self.timeout = Timer(kernel, f"{path}/patience")
        Watch(kernel, f"{path}/door", self.is_admissible, self._schedule_join, initial=False)

    # Attempts ----------------------------------------------------------------------------------

    def begin(self) -> None:
        """Try to join the group, at server startup or on an operator's command."""
        self.tries_left = -1
        self._start_attempt()

    def rejoin(self) -> None:
        """Start auto-rejoin after an expulsion."""
        self.tries_left = self.member.spec.group_replication_autorejoin_tries
        self._attempt_rejoin()

    def _attempt_rejoin(self) -> None:
        if self.tries_left:
            self.tries_left -= 1
            self._start_attempt()
        else:
            self._give_up()

    def _start_attempt(self) -> None:
        self.requesting = self.is_auto_joining = True
        self.first_request_ns = self.kernel.now + _XCOM_START_NS
        self.timeout.set(self.kernel.now + _VIEW_TIMEOUT_NS, self._time_out)

    def _time_out(self) -> None:
        """End the attempt, unless the member is already being admitted."""
        if self.timer.is_pending:
            return
        self.requesting = False
        if self.tries_left < 0:
            self.is_auto_joining = False
            self.member.run_standalone()
        elif self.tries_left:
            self.timer.set(self.kernel.now + _AUTOREJOIN_PERIOD_NS, self._attempt_rejoin)
        else:
            self._give_up()

    def _give_up(self) -> None:
        self.is_auto_joining = False
        self.member.run_exit_action()

    def reset(self) -> None:
        """Abort the attempt, because the process has ended or replication was stopped."""
        self.requesting = self.is_auto_joining = False
        self.timer.clear()
        self.timeout.clear()

    # Admission ---------------------------------------------------------------------------------

    def restart_backoff(self, closed_ns: int, *, redialled: bool = False) -> None:
        """Record that the peers' connections to this member closed at ``closed_ns``."""
        self.closed_ns, self.redialled = closed_ns, redialled

    def admission_ns(self, allowed_ns: int) -> int:
        """Return when the member joins the view, if requests are accepted from ``allowed_ns``."""
        requests = Regular(self.first_request_ns, _RETRY_PERIOD_NS)
        accepted_ns = max(allowed_ns, requests.first_tick_after(allowed_ns - _REQUESTING_NS))
        closed_ns = self.closed_ns
        if accepted_ns > self.first_request_ns + _REQUESTING_NS:
            # A refused attempt opens the port briefly. Assume that a peer connected during the last
            # one.
            closed_ns = max(closed_ns, accepted_ns - _RETRY_PERIOD_NS + _REQUESTING_NS)
        poll_ns = _next_poll_ns(closed_ns, accepted_ns)
        drawn = self.kernel.stream(self.path, "polls").uniform_at(self.closed_ns)
        missed = self.redialled and drawn < _P_MISSED_POLL
        return _next_poll_ns(closed_ns, poll_ns) if missed else poll_ns

    def draw_request_between(self, from_ns: int, to_ns: int) -> bool:
        """Return whether the member sends a join request during the second of its expulsion.

        The time of its first request is known, but whether a repeated one is sent then is drawn.
        """
        if not self.requesting:
            return False
        if self.first_request_ns + _REQUESTING_NS > from_ns:
            return self.first_request_ns <= to_ns

        drawn = self.kernel.stream(self.path, "repeated-request").uniform_at(self.first_request_ns)
        if drawn >= _P_REQUEST_DURING_EXPULSION:
            return False

        self.first_request_ns += (from_ns - self.first_request_ns) % _RETRY_PERIOD_NS
        return True

    def is_admissible(self) -> bool:
        """Return whether the member is trying to join and the group would accept it."""
        return self.requesting and self.member.process.running and self.group.can_admit(self.member)

    def _schedule_join(self, admissible: bool) -> None:
        join_time = self.member.spec.join_time
        if not admissible:
            if self.requesting:
                self.timer.clear()
        elif join_time is None:
            self.timer.set(self.admission_ns(self.kernel.now), self.join)
        else:
            self._call_after(join_time, self.join)

    def join(self) -> None:
        """Enter the view, and start distributed recovery."""
        donor = self.group.find_quorum_peer(self.member)
        if donor is None:
            return
        self.reset()
        if self.member.branches.has_extra_records(self.member.current_head(), donor.current_head()):
            # "This member has more executed transactions than those present in the group."
            self.member.record("refused", reason="has transactions that the group lacks")
            self.member.enter_error_state()
            return
        self.member.member_state = "RECOVERING"
        self.group.install(donor, [*self.group.agreed.members, self.member.address])
        self.member.adopt(self.group.agreed)
        self._call_after(self.member.spec.recovery_time, self._finish_recovery)

    def _finish_recovery(self) -> None:
        if self.member.view is not None:
            self.member.go_online()
            self.group.elect_primary_if_missing(self.member)

    def _call_after(self, delay: Distribution, call: Callable[[], object]) -> None:
        drawn_ns = delay.sample_ns(self.kernel.stream(self.path, "takes"))
        wait_ns = round(drawn_ns * self.member.process.host.slow_factor)
        self.timer.set(self.kernel.now + wait_ns, call)


def _next_poll_ns(closed_ns: int, after_ns: int) -> int:
    """Return the first poll after ``after_ns`` of a connection that closed at ``closed_ns``."""
    early = (closed_ns + poll_ns for poll_ns in _POLLS_NS if closed_ns + poll_ns > after_ns)
    return next(
        early, Regular(closed_ns + _POLLS_NS[-1], _LONGEST_POLL_NS).first_tick_after(after_ns)
    )
