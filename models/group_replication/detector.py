"""Failure detector of a group member: suspicion and expulsion.

Sources: ``detector_task`` in ``xcom_detector.cc`` (``DETECTOR_LIVE_TIMEOUT``, 5 s, checked every
second); ``process_suspicions`` and ``run_process_suspicions`` in ``gcs_xcom_control_interface.cc``
(woken by a new suspicion, then every ``SUSPICION_PROCESSING_THREAD_PERIOD``, 15 s);
``process_view`` there and ``gcs_xcom_expels_in_progress.h`` (pending expulsions);
``partition_thread_handler`` in ``group_partition_handling.cc``.
"""

from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.models.group_replication.member import GroupMember, View
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.group_replication.group import Group

SUSPECTED_AFTER_NS: Final = 5 * NS_PER_S
DETECTOR_NS: Final = NS_PER_S
EXPEL_PERIOD_NS: Final = 15 * NS_PER_S
_PARTITION_STEP_NS: Final = 2 * NS_PER_S
TERMINATE_DELAY_NS: Final = 3 * NS_PER_S
"""Time for which XCom keeps running after its own removal; MySQL notices only when XCom exits
(``executor_task`` in ``xcom_base.cc``, ``TERMINATE_DELAY`` in ``gcs_profile.in``; MySQL 8.0.40).
"""


class Detector(Entity):
    """The failure detector of one member.

    Attributes:
        silent_since: the unresponsive members, each with the start of its silence.
        suspected_at: the members that it has marked UNREACHABLE, each with the time.
        checked_ns: when it last checked whether to expel a suspect.
        pending_expels: the members that it expelled, but that rejoined before any view lacked
            them. It counts them as suspects until they leave the group, or it does.
    """

    member: Final[GroupMember]
    group: Final[Group]
    silent_since: tuple[tuple[str, int], ...] = hidden(())
    suspected_at: tuple[tuple[str, int], ...] = hidden(())
    checked_ns: int = hidden(0)
    pending_expels: frozenset[str] = state(frozenset())
    suspect_timer: Final[Timer]
    check_timer: Final[Timer]
    removal_timer: Final[Timer]
    terminate_timer: Final[Timer]
    leave_timer: Final[Timer]

    def __init__(self, group: Group, member: GroupMember) -> None:
        kernel, path = member.kernel, f"{member.path}/detector"
        super().__init__(kernel, path)
        self.group, self.member = group, member
        self.suspect_timer = Timer(kernel, f"{path}/suspect")
        self.check_timer = Timer(kernel, f"{path}/look")
        self.removal_timer = Timer(kernel, f"{path}/remove")
        self.terminate_timer = Timer(kernel, f"{path}/learn")
        self.leave_timer = Timer(kernel, f"{path}/leave")
        no_peers: tuple[str, ...] = ()
        no_view: View | None = None
        Watch(kernel, f"{path}/unheard", self._silent_peers, self._track_silence, initial=no_peers)
        Watch(kernel, f"{path}/majority", self._is_minority, self._track_majority, initial=False)
        Watch(kernel, f"{path}/news", self._find_newer_view, self._receive_view, initial=no_view)

    # Suspicions --------------------------------------------------------------------------------

    def _silent_peers(self) -> tuple[str, ...]:
        member = self.member
        if member.view is None or not member.process.running:
            return ()
        return tuple(
            peer
            for peer in member.view.members
            if peer != member.address
            and not self.group.receives_heartbeats(member, self.group.members[peer])
        )

    def _track_silence(self, silent: tuple[str, ...]) -> None:
        known = dict(self.silent_since)
        self.silent_since = tuple((peer, known.get(peer, self.kernel.now)) for peer in silent)
        self.suspected_at = tuple(entry for entry in self.suspected_at if entry[0] in silent)
        recovered = self.member.suspects - frozenset(silent)
        self.member.suspects -= recovered
        for peer in sorted(recovered):
            self.member.record("reachable", member=peer)
        self._schedule_suspicion()

    def _schedule_suspicion(self) -> None:
        """Schedule the next suspicion for the first detector tick after 5 s of silence."""
        self.suspect_timer.clear()
        new = [since_ns for peer, since_ns in self.silent_since if peer not in self.member.suspects]
        if new:
            due_ns = self.group.ticks.first_tick_after(min(new) + SUSPECTED_AFTER_NS)
            self.suspect_timer.set(max(due_ns, self.kernel.now), self._suspect)

    def _suspect(self) -> None:
        now, member = self.kernel.now, self.member
        late = frozenset(
            peer for peer, since_ns in self.silent_since if since_ns + SUSPECTED_AFTER_NS <= now
        )
        new = sorted(late - member.suspects)
        if not member.process.running or not new:
            return
        member.suspects |= late
        self.suspected_at = (*self.suspected_at, *((peer, now) for peer in new))
        for peer in new:
            member.record("unreachable", member=peer)
        self._schedule_suspicion()
        self._check_suspects()

    # Expulsion ---------------------------------------------------------------------------------

    @property
    def is_stuck(self) -> bool:
        """Whether only its pending expulsions keep this member from expelling its suspects."""
        member = self.member
        should_expel = bool(member.suspects) and member.sees_majority and self._is_in_charge
        return should_expel and not self._counts_majority

    @property
    def _is_in_charge(self) -> bool:
        """Whether this is the first reachable member, which expels others (``is_killer_node``)."""
        member = self.member
        assert member.view is not None
        first = next(peer for peer in member.view.members if peer not in member.suspects)
        return first == member.address

    @property
    def _counts_majority(self) -> bool:
        """Whether a majority remains without the suspects and the pending expulsions."""
        member = self.member
        assert member.view is not None
        return 2 * len(member.suspects | self.pending_expels) < len(member.view.members)

    def _check_suspects(self) -> None:
        """Expel the suspects once all their timeouts have expired, if this member is in charge.

        A view is delivered only when none of its members is suspected any more
        (``xcom_receive_global_view``).
        """
        member, now = self.member, self.kernel.now
        self.checked_ns = now
        if not self.suspected_at or not member.process.running or not member.sees_majority:
            return
        timeout_ns = member.spec.group_replication_member_expel_timeout
        expired = all(now - at_ns >= timeout_ns for _, at_ns in self.suspected_at)
        if expired and self._is_in_charge and self._counts_majority:
            suspects = tuple(peer for peer, _ in self.suspected_at)
            self.removal_timer.set(now + DETECTOR_NS, partial(self._announce_expulsion, suspects))
        else:
            self.check_timer.set(now + EXPEL_PERIOD_NS, self._check_suspects)

    def _announce_expulsion(self, expelled: tuple[str, ...]) -> None:
        """Send the new view at the detector tick after the expulsion.

        If a restarted suspect's join request was accepted in the meantime, the view includes that
        member although it is not reachable yet. The view and the election then wait until the
        member has joined.
        """
        now, joining = self.kernel.now, self.group.joining[expelled[0]]
        reachable = self.group.is_connected(self.member, joining.member)
        if reachable and joining.draw_request_between(now - DETECTOR_NS, now):
            admitted_ns = max(now, joining.admission_ns(now - DETECTOR_NS))
            self.removal_timer.set(admitted_ns, partial(self._readmit, expelled))
        else:
            self._remove(expelled)

    def _readmit(self, expelled: tuple[str, ...]) -> None:
        self._remove(expelled)
        joining = self.group.joining[expelled[0]]
        if joining.is_admissible():
            joining.join()
            if joining.member.view is not None:
                self.pending_expels |= {joining.member.address}
                self.member.record("expulsion-pending", member=joining.member.address)

    def _remove(self, expelled: tuple[str, ...]) -> None:
        member = self.member
        if member.view != self.group.agreed or not self.group.has_quorum(member):
            return
        for peer in expelled:
            member.record("expelled", member=peer)
        self.group.install(member, [peer for peer in member.view.members if peer not in expelled])

    # Without a majority ------------------------------------------------------------------------

    def _is_minority(self) -> bool:
        return self.member.view is not None and not self.member.sees_majority

    def _track_majority(self, is_minority: bool) -> None:
        """Leave the group if no majority is reachable within the unreachable-majority timeout."""
        self.leave_timer.clear()
        limit_ns = self.member.spec.group_replication_unreachable_majority_timeout
        if not is_minority:
            if self.member.view is not None:
                self.member.record("majority-restored")
                self._resume_checks()
            return
        self.member.record("no-majority")
        if limit_ns:
            steps = -(-limit_ns // _PARTITION_STEP_NS)
            leave = partial(self._leave_group, "unreachable-majority-timeout")
            self.leave_timer.set(self.kernel.now + steps * _PARTITION_STEP_NS, leave)

    def _resume_checks(self) -> None:
        """Resume the expulsion checks, in phase with the real thread's 15 s schedule."""
        if self.suspected_at and not self.check_timer.is_pending:
            checks = Regular(self.checked_ns, EXPEL_PERIOD_NS)
            self.check_timer.set(checks.first_tick_after(self.kernel.now), self._check_suspects)

    # Views from other members ------------------------------------------------------------------

    def _find_newer_view(self) -> View | None:
        """Return the latest view if this member lacks it and a peer can supply it, else None."""
        member, agreed = self.member, self.group.agreed
        if member.view is None or member.view == agreed or not member.process.running:
            return None
        peers = (peer for peer in self.group.members.values() if peer.view == agreed)
        return (
            agreed if any(self.group.receives_heartbeats(member, peer) for peer in peers) else None
        )

    def _receive_view(self, view: View | None) -> None:
        if view is None:
            self.terminate_timer.clear()
        elif self.member.address in view.members:
            self.member.adopt(view)
        elif not self.terminate_timer.is_pending:
            leave = partial(self._leave_group, "was-expelled")
            self.terminate_timer.set(self.kernel.now + TERMINATE_DELAY_NS, leave)

    def _leave_group(self, event: str) -> None:
        self.member.record(event)
        self.disconnect()
        self.group.joining[self.member.address].rejoin()

    def disconnect(self) -> None:
        """Stop the member's XCom, which leaves it outside the group."""
        self.pending_expels = frozenset()
        self.group.disconnect(self.member)
        self.member.enter_error_state()

    def reset(self) -> None:
        """Reset the detector after the process has ended."""
        self.silent_since = self.suspected_at = ()
        self.pending_expels = frozenset()
        timers = (
            self.suspect_timer,
            self.check_timer,
            self.removal_timer,
            self.terminate_timer,
            self.leave_timer,
        )
        for timer in timers:
            timer.clear()
