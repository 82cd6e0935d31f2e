"""One cycle of Patroni's HA loop: read the cluster state, then act on it.

Source: ``_run_cycle`` and its callees in ``ha.py`` of Patroni 3.0.2 to 4.1.5. The differences are
in ``models/patroni/versions.py``.

**In maintenance mode** (``pause``) Patroni does not promote, demote or restart a server. It still
follows a new leader, and switches over to a candidate that an operator names.

**If you add work to the cycle, update ``Patroni.is_idle`` too.** It duplicates the conditions under
which a cycle changes something, and idle cycles are never run, whichever engine is used.
"""

from collections.abc import Hashable, Iterable
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.models.base.network.retry_skipper import RetrySkipper
from sengu.models.patroni.cluster import Cluster, Status, Switchover, read_cluster
from sengu.models.patroni.dcs import DcsError
from sengu.models.patroni.versions import (
    DEMOTES_IN_CYCLE,
    HAS_PRIORITIES,
    KNOWS_LAST_TIMELINE,
    READS_ARCHIVE_COMMAND,
    RECHECKS_OLD_TIMELINE,
    RESTARTS_AS_PRIMARY,
    SHARES_THREAD_POOL,
    WAITS_FOR_REPLICAS,
    YIELDS_ONLY_TO_CANDIDATE,
)
from sengu.models.postgresql.server import PostgresqlServer, StopMode
from sengu.sim.clock import NS_PER_S, from_seconds

if TYPE_CHECKING:
    from sengu.models.patroni.patroni import Patroni


Demotion = Literal["offline", "graceful", "immediate", "immediate-nolock"]

_YIELD_TO_OTHERS_NS: Final = from_seconds(2)
# Before a demotion, Patroni runs ``postgres`` to read ``archive_command`` (``get_archive_command``
# in ``postgresql/rewind.py``). Measured from ``demote_decided`` to ``old_stopping`` in the
# ``host-silent`` and ``partition`` trials of tests/fidelity/data/patroni-real: 0.07 s with 3.0 and
# 0.5 s with 4.1.
_READ_ARCHIVE_COMMAND_NS: Final = from_seconds(0.4)


class Ha:
    """The decision logic of one Patroni. Its attributes matter only while cycles run."""

    def __init__(self, patroni: Patroni) -> None:
        self.patroni = patroni
        self.race = Race(patroni)
        self.recovery = Recovery(self)
        draws = patroni.kernel.stream(patroni.path, "attempts")
        self.attempts = RetrySkipper(patroni.kernel, draws, self._retry_conditions)
        self.reset()

    def reset(self) -> None:
        """Reset the state to that of a newly started process."""
        self.cluster = Cluster()
        self.last_healthy = Cluster()
        self.recovery.reset()

    def record_skipped_state(self, cluster: Cluster) -> None:
        """Record the cluster state that the skipped cycles would have read."""
        if cluster.leader and not self.patroni.busy:
            self.last_healthy = cluster

    # The cycle ---------------------------------------------------------------------------------

    def run_cycle(self) -> Work[None]:
        """Run one cycle of the HA loop, taking realistic simulated time."""
        patroni = self.patroni
        yield from patroni.executor.acquire()
        try:
            yield from self.load()
            message = yield from self._choose_action()
        except DcsError:
            message = yield from self._handle_dcs_error()
        else:
            yield from self._touch_member()
        patroni.log_outcome(message)
        patroni.executor.release()

    def skip_failures(self) -> Work[None]:
        """Skip repeated, identical cycles of a non-leader that cannot reach the DCS."""
        patroni = self.patroni
        if patroni.dcs.is_available or patroni.holds_lock or patroni.executor.action:
            self.attempts.record_success()
        elif (yield from self.attempts.skip_failures()):
            patroni.next_run_ns = patroni.kernel.now

    def _retry_conditions(self) -> Hashable:
        patroni, server = self.patroni, self.patroni.server
        alive = server.process.alive, server.process.running, server.is_ready
        pending = patroni.woken, patroni.executor.action
        return pending, patroni.dcs.connectivity_state, patroni.cached_cluster, alive

    def load(self) -> Work[None]:
        """Read all keys; raise DcsError if the DCS is unreachable."""
        try:
            items = yield from self.patroni.dcs.get_cluster()
        except DcsError:
            self.patroni.last_dcs_read_ok = False
            raise
        self.patroni.last_dcs_read_ok, self.cluster = True, read_cluster(items)
        failsafe = self.patroni.failsafe
        if not self.cluster.leader and failsafe.leader:
            self.cluster = self.cluster._replace(leader=failsafe.leader)
        if self.cluster.leader or not self.last_healthy.members:
            self.last_healthy = self.cluster
        if self.cluster.leader:
            self.patroni.exceeds_lag = False
        if not self.has_lock:
            self.patroni.lose_lock()

    @property
    def has_lock(self) -> bool:
        """Whether this member held the leader key at the last read."""
        return self.cluster.leader == self.patroni.name

    def _touch_member(self) -> Work[bool]:
        return (yield from self.patroni.dcs.touch_member(self.patroni.as_member()))

    def update_lock(self, *, status: bool = False) -> Work[bool]:
        """Renew the leader key, or raise DcsError. With ``status``, also write the WAL position."""
        patroni = self.patroni
        if status:
            yield from patroni.control.query()
        if not (yield from patroni.dcs.update_leader()):
            patroni.lose_lock()
            return False
        patroni.renew_lock()
        if status and patroni.control.is_primary:
            server = patroni.server
            yield from patroni.dcs.put("status", Status(server.position(), server.timeline))
        return True

    def _choose_action(self) -> Work[str]:
        patroni = self.patroni
        if patroni.paused:
            patroni.watchdog.disable()
        if patroni.name not in self.cluster.members:
            yield from self._touch_member()
        if patroni.executor.action:
            return (yield from self.recovery.handle_long_action())
        if patroni.control.check_for_startup() and self.has_lock and not patroni.paused:
            return (yield from self.recovery.wait_for_start())
        if self.recovery.is_start_pending:
            message = yield from self.recovery.check_start_result()
            if message:
                return message
        if not patroni.server.process.alive:
            if patroni.paused and (self.has_lock or not patroni.rewind.starts_server):
                return (yield from self._leave_server_stopped())
            return (yield from self.recovery.recover())
        yield from patroni.control.query()
        if not self.cluster.leader:
            return (yield from self._process_unhealthy_cluster())
        return (yield from self._process_healthy_cluster())

    def _leave_server_stopped(self) -> Work[str]:
        """Leave a stopped server down in maintenance mode, and release the lock."""
        self.patroni.control.enter("stopped")
        if not self.has_lock:
            return "postgres is not running"
        yield from self.release_lock()
        return "removed leader lock because postgres is not running"

    # With a leader -----------------------------------------------------------------------------

    def _process_healthy_cluster(self) -> Work[str]:
        patroni = self.patroni
        if not self.has_lock:
            return (yield from self._follow("no action. I am a secondary"))
        if patroni.paused and not patroni.control.is_primary:
            request = self.cluster.switchover
            if request is not None and request.candidate == patroni.name:
                return "waiting to become primary after promote"
            yield from self.release_lock()
            return "removed leader lock because postgres is not running as primary"
        if not (yield from self.update_lock(status=True)):
            if patroni.control.is_primary and not patroni.paused:
                yield from self.demote("immediate-nolock")
                return "demoted self because failed to update leader lock in DCS"
            return "not promoting because failed to update leader lock in DCS"
        if self.cluster.switchover is not None:
            message = yield from self.begin_switchover(self.cluster.switchover)
            if message:
                return message
        if patroni.rewind.status == "initial" and patroni.control.is_primary:
            patroni.checkpoint()
        return (
            yield from self._enforce_primary_role("promoted self to leader because I had the lock")
        )

    def _enforce_primary_role(self, message: str) -> Work[str]:
        """Promote the server, unless it is already the primary (``enforce_primary_role``)."""
        patroni = self.patroni
        if not patroni.paused and not patroni.watchdog.activate():
            if patroni.control.is_primary:
                yield from self.demote("immediate")
                return "Demoting self because watchdog could not be activated"
            yield from self.release_lock()
            return "Not promoting self because watchdog could not be activated"
        if patroni.control.is_primary:
            patroni.control.role = "primary"
            yield from patroni.synchronous.process(self.cluster)
            return "no action. I am the leader with the lock"
        if patroni.control.role in ("promoted", "primary"):
            return "no action. I am the leader with the lock"
        if not (yield from patroni.synchronous.prepare_promotion(self.cluster)):
            return "Postponing promotion because synchronous replication state was updated"
        patroni.executor.try_run("promote", self._promote())
        return message

    def _promote(self) -> Work[bool | None]:
        patroni = self.patroni
        result = yield from patroni.control.promote(patroni.spec.timers.loop_wait_ns)
        patroni.rewind.reset()
        return result

    def begin_switchover(self, request: Switchover) -> Work[str]:
        """Start a requested switchover; return an empty message if it is not possible."""
        patroni = self.patroni
        if request.leader in ("", patroni.name) and request.candidate != patroni.name:
            lacks_candidate = not request.candidate and patroni.paused
            if not lacks_candidate and (yield from self.race.is_failover_possible()):
                patroni.executor.try_run("switchover: demote", self.demote("graceful"))
                return "switchover: demoting myself"
        yield from patroni.dcs.delete("failover")
        return ""

    # Without a leader --------------------------------------------------------------------------

    def _process_unhealthy_cluster(self) -> Work[str]:
        patroni = self.patroni
        known_members = sorted(set(self.last_healthy.members) | set(self.cluster.members))
        if (yield from self.race.is_winner(self.cluster, known_members, self.last_healthy.leader)):
            taken = yield from patroni.dcs.attempt_to_acquire_leader()
            if not taken:
                return (yield from self._follow("following new leader: failed to obtain lock"))
            patroni.renew_lock()
            patroni.record("acquired-lock")
            yield from self._clear_switchover(self.cluster.switchover)
            yield from self.load()
            return (
                yield from self._enforce_primary_role("promoted self to leader by acquiring lock")
            )
        if self._should_yield():
            patroni.rewind.schedule_check()
            yield Wait(patroni.kernel.now + _YIELD_TO_OTHERS_NS)
        return (yield from self._follow("following a different leader, not the healthiest node"))

    def _clear_switchover(self, request: Switchover | None) -> Work[None]:
        """Delete the switchover request; in maintenance mode, keep its candidate for now."""
        patroni = self.patroni
        if request is not None and patroni.paused and request.candidate:
            yield from patroni.dcs.put("failover", Switchover(candidate=request.candidate))
        elif request is not None:
            yield from patroni.dcs.delete("failover")

    def _should_yield(self) -> bool:
        """Return whether another member should get the first chance at the free key."""
        patroni, request = self.patroni, self.cluster.switchover
        only_candidate = YIELDS_ONLY_TO_CANDIDATE.applies_to(patroni.spec.version)
        has_request = request is not None and (bool(request.candidate) or not only_candidate)
        return has_request or (patroni.tags.is_unpromotable and not patroni.paused)

    def _follow(self, message: str) -> Work[str]:
        """Run as a standby of the leader, or without a primary if there is no leader."""
        patroni = self.patroni
        yield from self.load()
        if patroni.paused and not (patroni.rewind.starts_server and self.cluster.leader):
            if patroni.control.is_primary:
                patroni.control.role = "primary"
                return "continue to run as primary without lock"
            patroni.control.role = "replica"
            if self.leader_server() is None:
                return "no action"
        elif patroni.control.is_primary:
            yield from self.demote("immediate-nolock")
            return "demoting self because I do not have the lock and I was a leader"
        if patroni.control.phase != "starting":
            action = self.recovery.rewind_or_reinitialize()
            if action:
                return action
        leader = self.leader_server()
        if patroni.server.primary is not leader:
            yield from patroni.control.follow(leader)
            patroni.rewind.schedule_check()
        elif self._is_on_older_timeline(leader):
            patroni.rewind.schedule_check()
            return self.recovery.rewind_or_reinitialize() or message
        return message

    def _is_on_older_timeline(self, leader: PostgresqlServer | None) -> bool:
        checks_timeline = RECHECKS_OLD_TIMELINE.applies_to(self.patroni.spec.version)
        return (
            checks_timeline
            and leader is not None
            and self.patroni.server.timeline < leader.timeline
        )

    def leader_server(self) -> PostgresqlServer | None:
        """Return the leader's server, or None unless another member is the leader."""
        leader = self.cluster.leader
        return self.patroni.members[leader].server if leader and not self.has_lock else None

    # DCS failure, demotion and shutdown --------------------------------------------------------

    def _handle_dcs_error(self) -> Work[str]:
        """Demote the primary, unless ``failsafe_mode`` is on and all members acknowledge it."""
        patroni = self.patroni
        yield from patroni.control.query()
        if patroni.paused or not patroni.control.is_primary:
            return "DCS is not accessible"
        if patroni.spec.failsafe_mode and (yield from patroni.failsafe.is_acknowledged_by_all()):
            patroni.renew_lock()
            return "continue to run as a leader because failsafe mode is enabled"
        message = "demoting self because DCS is not accessible and I was a leader"
        in_background = not DEMOTES_IN_CYCLE.applies_to(patroni.spec.version)
        if in_background and patroni.executor.try_run(message, self.demote("offline")):
            return message
        yield from self.demote("offline")
        return message

    def demote(self, demotion: Demotion) -> Work[bool | None]:
        """Stop the server, and restart it as a standby."""
        patroni = self.patroni
        mode: StopMode = "immediate" if demotion.startswith("immediate") else "fast"
        patroni.record("demoting-self", mode=demotion)
        patroni.rewind.schedule_check()
        if READS_ARCHIVE_COMMAND.applies_to(patroni.spec.version):
            yield patroni.control.scaled_wait(_READ_ARCHIVE_COMMAND_NS)
        if demotion == "graceful":
            released = yield from self._stop_gracefully(checkpoint=True)
        else:
            released = False
            yield from patroni.control.stop(mode, on_safepoint=patroni.watchdog.on_safepoint)
        patroni.watchdog.disable()
        patroni.control.role = "demoted"
        patroni.lose_lock()
        if demotion in ("graceful", "immediate"):
            if not released:
                if demotion == "graceful":
                    yield from self.race.is_failover_possible()
                yield from self.release_lock()
            yield Wait(patroni.kernel.now + _YIELD_TO_OTHERS_NS)
        leader = None
        if demotion != "offline":
            try:
                self.cluster = read_cluster((yield from patroni.dcs.get_cluster()))
                leader = self.leader_server()
            except DcsError:
                leader = None
        patroni.server.set_synchronous_standby_names(())
        if mode == "immediate":
            patroni.executor.try_run("starting after demotion", patroni.control.follow(leader))
            return None
        if patroni.rewind.check_if_needed(leader):
            return False
        started = yield from patroni.control.follow(leader)
        return started if DEMOTES_IN_CYCLE.applies_to(patroni.spec.version) else None

    def _stop_gracefully(self, *, checkpoint: bool) -> Work[bool]:
        """Stop a primary; return whether the leader key was released early (``on_shutdown``).

        The key is released as soon as one replica has all the WAL, even if the server is still
        waiting for an unresponsive replica.
        """
        patroni, released = self.patroni, False

        def hand_over() -> Work[None]:
            nonlocal released
            if WAITS_FOR_REPLICAS.applies_to(patroni.spec.version):
                yield Wait(patroni.kernel.now + NS_PER_S)
            if (yield from self.race.is_failover_possible(patroni.server.position())):
                patroni.control.role = "demoted"
                yield from self.release_lock()
                released = True
            patroni.watchdog.disable()

        yield from patroni.control.stop(
            "fast",
            checkpoint=checkpoint,
            on_safepoint=patroni.watchdog.on_safepoint,
            on_shutdown=hand_over,
        )
        if not released and patroni.is_leader and patroni.dcs.is_available:
            # ``delete_leader`` first publishes the position of the shutdown checkpoint.
            server = patroni.server
            patroni.dcs.keys.put_implicitly("status", Status(server.position(), server.timeline))
        return released

    def shut_down(self) -> Work[None]:
        """Stop the server cleanly, hand over if this is the leader, and exit (``shutdown``)."""
        if not self.patroni.paused:
            yield from self._stop_server()
        self.patroni.watchdog.disable()
        self.patroni.process.finished()

    def _stop_server(self) -> Work[None]:
        patroni = self.patroni
        # Use the state that the skipped cycles would have read.
        was_leader, self.cluster, patroni.dcs.last_read = (
            patroni.is_leader,
            patroni.cached_cluster,
            patroni.dcs.items,
        )
        released = False
        if was_leader:
            released = yield from self._stop_gracefully(checkpoint=False)
        else:
            yield from patroni.synchronous.leave()
            yield from patroni.control.stop("fast")
        if was_leader and not released:
            yield from self.release_lock()
        else:
            yield from self._touch_member()

    def release_lock(self) -> Work[None]:
        """Delete the leader key voluntarily."""
        self.patroni.lose_lock()
        if (yield from self.patroni.dcs.delete_leader()):
            self.patroni.record("released-lock")
        yield from self._touch_member()


# Recovery of a server that is down, starting or diverged ------------------------------------------
#
# Source: ``recover``, ``handle_starting_instance``, ``handle_long_action_in_progress``,
# ``_handle_crash_recovery`` and ``_handle_rewind_or_reinitialize`` in ``ha.py``.


_STARTING: Final = "PostgreSQL is still starting up"
CRASH_RECOVERY: Final = "doing crash recovery in a single user mode"


class Recovery:
    """The part of a cycle that restarts, rewinds or reinitialises a server."""

    def __init__(self, ha: Ha) -> None:
        self.ha = ha
        self.patroni = ha.patroni
        self.reset()

    def reset(self) -> None:
        """Reset the state to that of a newly started process."""
        self.is_start_pending = False
        self._crash_recovery_ns = -1

    # During a background action ----------------------------------------------------------------

    def handle_long_action(self) -> Work[str]:
        """Renew the key during a background action, or demote if the key is lost."""
        patroni, ha = self.patroni, self.ha
        action = patroni.executor.action
        if ha.has_lock and (yield from ha.update_lock()):
            deadline_ns = self._crash_recovery_ns + patroni.spec.primary_start_timeout
            timed_out = action == CRASH_RECOVERY and deadline_ns <= patroni.kernel.now
            if timed_out and (yield from ha.race.is_failover_possible()):
                patroni.executor.cancel()
                yield from ha.demote("immediate")
                return "terminated crash recovery because of startup timeout"
            return f"updated leader lock during {action}"
        if not patroni.paused and patroni.control.role == "primary":
            yield from ha.demote("immediate-nolock")
            return f"lost leader lock during {action}"
        return f"{action} in progress"

    def wait_for_start(self) -> Work[str]:
        """Hold the key while the server starts, for at most ``primary_start_timeout``."""
        patroni, ha = self.patroni, self.ha
        if not (yield from ha.update_lock()):
            yield from ha.demote("immediate-nolock")
            return "stopped PostgreSQL while starting up because leader key was lost"
        deadline_ns = patroni.control.since_ns + patroni.spec.primary_start_timeout
        if patroni.kernel.now >= deadline_ns:
            if (yield from ha.race.is_failover_possible()):
                yield from ha.demote("immediate")
                return "stopped PostgreSQL because of startup timeout"
            return "primary start has timed out, but failover is not possible"
        if ha.cluster.switchover is not None:
            return (yield from ha.begin_switchover(ha.cluster.switchover)) or _STARTING
        return _STARTING

    # A server that is down ---------------------------------------------------------------------

    def check_start_result(self) -> Work[str]:
        """Check the outcome of a start; return a message if it failed."""
        patroni, ha = self.patroni, self.ha
        self.is_start_pending = False
        if not patroni.rewind.is_needed and not patroni.server.process.alive:
            patroni.watchdog.disable()
            if not ha.has_lock:
                return "failed to start postgres"
            yield from ha.release_lock()
            return "removed leader key after trying and failing to start postgres"
        self._crash_recovery_ns = -1
        if patroni.rewind.status == "success":
            patroni.rewind.reset()
        return ""

    def recover(self) -> Work[str]:
        """Start a stopped server in the role that it should have."""
        patroni, ha = self.patroni, self.ha
        control, spec = patroni.control, patroni.spec
        if control.phase in ("running", "starting"):
            control.enter("crashed")
        timeout_ns = None
        if ha.has_lock and (yield from ha.update_lock()):
            timeout_ns = spec.primary_start_timeout
            if not timeout_ns and (yield from ha.race.is_failover_possible()):
                yield from ha.demote("immediate")
                return "stopped PostgreSQL to fail over after a crash"
        was_primary = control.phase == "crashed" and control.role == "primary"
        if timeout_ns and was_primary and RESTARTS_AS_PRIMARY.applies_to(spec.version):
            start = control.start(standby=False, primary=None, timeout_ns=timeout_ns)
            self.is_start_pending = patroni.executor.try_run(
                "starting primary after failure", start
            )
            return "starting primary after failure"
        patroni.watchdog.disable()
        if (
            not patroni.server.clean
            and not patroni.server.in_recovery
            and self._start_crash_recovery()
        ):
            return CRASH_RECOVERY
        yield from ha.load()
        leader = ha.leader_server()
        if ha.has_lock:
            message = "starting as readonly because i had the session lock"
        else:
            if not patroni.rewind.was_executed:
                patroni.rewind.schedule_check()
            action = self.rewind_or_reinitialize()
            if action:
                return action
            message = "starting as a secondary"
            patroni.server.set_synchronous_standby_names(())
        follow = control.follow(leader, timeout_ns=timeout_ns)
        self.is_start_pending = patroni.executor.try_run("restarting after failure", follow)
        return message

    def _start_crash_recovery(self) -> bool:
        """Start crash recovery in single-user mode, at most once; return whether it started."""
        patroni = self.patroni
        can_rewind = patroni.spec.postgresql.use_pg_rewind
        if self._crash_recovery_ns >= 0 or not (can_rewind or not self.ha.cluster.leader):
            return False
        self._crash_recovery_ns = patroni.kernel.now

        def replay() -> Work[bool | None]:
            yield Wait(patroni.kernel.now + patroni.server.recover())
            return patroni.server.clean or None

        return patroni.executor.try_run(CRASH_RECOVERY, replay())

    # Diverged timelines ------------------------------------------------------------------------

    def rewind_or_reinitialize(self) -> str:
        """Start a rewind or reinitialisation if the server has diverged; return the log message."""
        patroni, ha = self.patroni, self.ha
        leader: PostgresqlServer | None = ha.leader_server()
        if (
            leader is None
            or not patroni.rewind.check_if_needed(leader)
            or patroni.rewind.is_backing_off
        ):
            return ""
        if patroni.spec.postgresql.use_pg_rewind:
            member = ha.cluster.members.get(ha.cluster.leader)
            ready = member is not None and member.checkpoint_after_promote
            work = patroni.rewind.execute(leader, after_checkpoint=ready)
            patroni.executor.try_run("running pg_rewind", work)
            return "running pg_rewind"
        patroni.executor.try_run("reinitializing", patroni.rewind.copy(leader))
        return "reinitializing due to diverged timelines"


# The leader race: each replica polls the others and compares WAL positions ------------------------
#
# Source: ``is_healthiest_node``, ``_is_healthiest_node``, ``is_failover_possible`` and
# ``manual_failover_process_no_leader`` in ``ha.py``. **The poll has a 2 s timeout**, and includes
# the unresponsive old primary. A replica yields to any member that is ahead of it. While an old
# primary is still writing, the others always appear slightly ahead, because a replica reads its own
# position before it polls them.


_POLL_TIMEOUT_NS: Final = from_seconds(2)

# The time to read the responses of healthy members. Measured from ``key_gone`` to ``key_taken`` of
# the ``patroni-killed`` trials in tests/fidelity/data/patroni-real (medians 0.17 s with 3.0, 0.145
# s with 4.1), minus 0.043 s to write the key and the delay below.
_READ_RESPONSES_NS: Final = from_seconds(0.09)

# The delay between a replica's reading of its own WAL position and of another member's. Estimated
# from how often both replicas yielded to each other at 20 writes a second: 19 of 26 trials with
# 3.0.2, 0 of 12 with 4.1.5 (tests/fidelity/data/patroni-real). Older versions start a thread pool
# for each race.
_POLL_DELAY_NS: Final = from_seconds(0.002)
_POLL_DELAY_WITHOUT_POOL_NS: Final = from_seconds(0.036)


class MemberStatus(NamedTuple):
    """Another member's response on ``/patroni``."""

    name: str
    in_recovery: bool
    position: float
    timeline: int
    priority: int


class Race:
    """The leader race, from the point of view of one Patroni."""

    def __init__(self, patroni: Patroni) -> None:
        self.patroni = patroni

    # Polling other members ---------------------------------------------------------------------

    def poll(self, members: Iterable[str]) -> Work[list[MemberStatus]]:
        """Poll members in parallel; return the status of each one whose server is available."""
        patroni = self.patroni
        started_ns = patroni.kernel.now
        others = [patroni.members[name] for name in members if name != patroni.name]
        if not others:
            return []
        has_pool = SHARES_THREAD_POOL.applies_to(patroni.spec.version)
        yield patroni.control.scaled_wait(
            _POLL_DELAY_NS if has_pool else _POLL_DELAY_WITHOUT_POOL_NS
        )
        outcomes = [patroni.call_outcome(other) for other in others]
        statuses = [
            other.api.member_status()
            for other, outcome in zip(others, outcomes, strict=True)
            if outcome == "answered"
        ]
        if "silent" in outcomes or "hung" in outcomes:
            yield Wait(started_ns + _POLL_TIMEOUT_NS)
        yield patroni.control.scaled_wait(_READ_RESPONSES_NS)
        return [status for status in statuses if status is not None]

    def is_failover_possible(
        self, position: float | None = None, *, without_candidate: bool = False
    ) -> Work[bool]:
        """Return whether any member could take over, and has reached ``position`` if given.

        If an operator has named a candidate, only that member is polled
        (``get_failover_candidates``).
        """
        cluster = self.patroni.ha.cluster
        candidate = cluster.switchover.candidate if cluster.switchover is not None else ""
        names = [name for name in cluster.members if self._may_take_over(cluster, name)]
        if without_candidate:
            names = [name for name in names if name != candidate]
        elif candidate:
            names = [name for name in names if name == candidate]
        return (yield from self.has_candidate(names, position))

    def _may_take_over(self, cluster: Cluster, name: str) -> bool:
        """Return whether synchronous mode lets a member take over; a manual failover allows any."""
        is_synchronous = self.patroni.spec.synchronous_mode and bool(cluster.sync.leader)
        is_manual = cluster.switchover is not None and not cluster.switchover.leader
        return is_manual or not is_synchronous or cluster.sync.includes(name)

    def has_candidate(self, names: Iterable[str], position: float | None = None) -> Work[bool]:
        """Poll these members; return whether any is running and within the allowed lag."""
        statuses = yield from self.poll(self._promotable_members(names))
        if position is not None:
            return any(status.position >= position - 0.5 for status in statuses)
        return any(not self._is_lagging(status.position) for status in statuses)

    def _promotable_members(self, names: Iterable[str]) -> list[str]:
        return [name for name in names if not self.patroni.members[name].tags.is_unpromotable]

    def _is_lagging(self, position: float) -> bool:
        patroni = self.patroni
        status = patroni.dcs.keys.implicit_values.get("status", patroni.ha.cluster.status)
        assert isinstance(status, Status)
        behind = int(status.position) - int(position)
        return behind * patroni.server.bytes_per_write > patroni.spec.maximum_lag_on_failover

    # The race ----------------------------------------------------------------------------------

    def is_winner(
        self, cluster: Cluster, known_members: Iterable[str], last_leader: str
    ) -> Work[bool]:
        """Return whether this member should take the free key (``is_healthiest_node``)."""
        patroni = self.patroni
        request = cluster.switchover
        if patroni.paused and request is not None and not patroni.tags.is_unpromotable:
            # An operator's choice of candidate applies in maintenance mode too.
            return request.candidate == patroni.name
        if patroni.control.phase == "starting":
            return False
        if patroni.control.is_primary:
            checks_timeline = (
                KNOWS_LAST_TIMELINE.applies_to(patroni.spec.version) and not patroni.paused
            )
            return not checks_timeline or self._is_on_latest_timeline(cluster)
        if patroni.paused or patroni.tags.is_unpromotable:
            return False
        if cluster.switchover is not None:
            return (yield from self._is_switchover_target(cluster))
        if patroni.spec.watchdog.mode == "required" and not patroni.spec.watchdog.is_usable:
            return False
        names = set(known_members) | set(cluster.members)
        if patroni.spec.synchronous_mode and cluster.sync.leader:
            if not (self._is_quorum_commit_active(cluster) or cluster.sync.includes(patroni.name)):
                return False
            names = {name for name in names if cluster.sync.includes(name)}
        return (yield from self._is_healthiest(cluster, names, last_leader))

    def _is_on_latest_timeline(self, cluster: Cluster) -> bool:
        return self.patroni.server.timeline >= cluster.status.timeline

    def _is_healthiest(
        self, cluster: Cluster, names: Iterable[str], last_leader: str, *, any_lag: bool = False
    ) -> Work[bool]:
        patroni = self.patroni
        own_position = int(patroni.server.position())
        if not any_lag and self._is_lagging(own_position):
            if not patroni.exceeds_lag:
                patroni.record("My wal position exceeds maximum replication lag")
            patroni.exceeds_lag = True
            return False
        statuses = yield from self.poll(self._promotable_members(sorted(names)))
        in_sync_mode = patroni.spec.synchronous_mode and bool(cluster.sync.leader)
        by_quorum, sync = self._is_quorum_commit_active(cluster), cluster.sync
        votes = 0 if sync.includes(patroni.name) else -1
        for status in statuses:
            if not status.in_recovery:
                return False
            if int(status.position) > own_position:
                if not (in_sync_mode and status.name == cluster.sync.leader):
                    return False
                continue
            votes += sync.includes(status.name)
            if int(status.position) == own_position and HAS_PRIORITIES.applies_to(
                patroni.spec.version
            ):
                preferred = status.priority > patroni.tags.failover_priority
                is_eligible = not by_quorum or sync.includes(status.name)
                if preferred and is_eligible and status.name != last_leader:
                    return False
        return not by_quorum or votes >= sync.quorum or sync.leader == patroni.name

    def _is_quorum_commit_active(self, cluster: Cluster) -> bool:
        """Return whether quorum commit is active (``quorum_commit_mode_is_active``)."""
        return self.patroni.spec.synchronous_mode == "quorum" and bool(cluster.sync.leader)

    def _is_switchover_target(self, cluster: Cluster) -> Work[bool]:
        """Return whether this member should become the leader in the pending switchover."""
        patroni, request = self.patroni, cluster.switchover
        assert request is not None
        if request.candidate == patroni.name:
            return True
        is_synchronous = patroni.spec.synchronous_mode and bool(cluster.sync.leader)
        if is_synchronous and not cluster.sync.includes(patroni.name):
            return False
        if request.candidate and (yield from self.poll([request.candidate])):
            return False
        if request.leader == patroni.name:
            return not (yield from self.is_failover_possible(without_candidate=True))
        names = [name for name in cluster.members if name != request.leader]
        if patroni.spec.synchronous_mode and cluster.sync.leader:
            names = [name for name in names if cluster.sync.includes(name)]
        return (yield from self._is_healthiest(cluster, names, "", any_lag=True))


# ``failsafe_mode``: a primary without the DCS stays up if all live members acknowledge it ---------
#
# Source: ``Failsafe`` and ``check_failsafe_topology`` in ``ha.py``. A member that has acknowledged
# the primary treats it as the leader for one ttl, even if the leader key has expired.


# ``call_failsafe_member`` has a 2 s timeout and one retry.
_TWO_TRIES_NS: Final = from_seconds(4)


class Failsafe:
    """One Patroni's state and messages in failsafe mode."""

    def __init__(self, patroni: Patroni) -> None:
        self.patroni = patroni
        self.reset()

    def reset(self) -> None:
        """Reset the state to that of a newly started process."""
        self._claimant = ""
        self._claimed_ns = 0

    @property
    def leader(self) -> str:
        """The member that has claimed leadership within the last ttl; empty if none has."""
        if not self.patroni.spec.failsafe_mode or not self._claimant:
            return ""
        ends_ns = self._claimed_ns + self.patroni.spec.timers.ttl_ns
        return self._claimant if self.patroni.kernel.now < ends_ns else ""

    def acknowledge(self, leader: str) -> bool:
        """Accept a primary's claim to leadership; return False if this member is a primary too."""
        if self.patroni.control.is_primary:
            return False
        self._claimant, self._claimed_ns = leader, self.patroni.kernel.now
        return True

    def is_acknowledged_by_all(self) -> Work[bool]:
        """Send ``POST /failsafe`` to all other members; return whether all acknowledge it.

        The members come from the ``failsafe`` key, which the leader writes in each cycle. That key
        omits any member that has been dead for one ttl (``_failsafe_config``).
        """
        patroni, started_ns = self.patroni, self.patroni.kernel.now
        known_members = patroni.ha.last_healthy.members
        others = [patroni.members[name] for name in known_members if name != patroni.name]
        outcomes = [patroni.call_outcome(other) for other in others]
        acknowledgements = [
            outcome == "answered" and other.failsafe.acknowledge(patroni.name)
            for other, outcome in zip(others, outcomes, strict=True)
        ]
        if "silent" in outcomes or "hung" in outcomes:
            yield Wait(started_ns + _TWO_TRIES_NS)
        return all(acknowledgements)


# Operator requests through ``patronictl`` ---------------------------------------------------------
#
# Source: ``do_POST_failover`` and ``do_POST_reinitialize`` in ``api.py``; ``is_eligible`` in
# ``ha.py``. A request is rejected or written to the DCS, and the HA loop acts on it.


class Requests:
    """The handler of ``patronictl`` requests to one Patroni."""

    def __init__(self, patroni: Patroni) -> None:
        self.patroni: Final = patroni
        path, process = f"{patroni.path}/requests", patroni.process
        self.thread: Final = Thread(path, process, lambda reason: None)

    @property
    def accepts_switchover(self) -> bool:
        """Whether a switchover to this member would be accepted (``is_eligible``)."""
        patroni, sync = self.patroni, self.patroni.cached_cluster.sync
        is_synchronous = patroni.spec.synchronous_mode and bool(sync.leader)
        return not patroni.tags.is_unpromotable and (
            not is_synchronous or sync.includes(patroni.name)
        )

    @property
    def is_switchover_pending(self) -> bool:
        """Whether this member sees a pending switchover."""
        return self.patroni.process.running and self.patroni.cached_cluster.switchover is not None

    def switch_over(self, candidate: str = "") -> None:
        """Request a switchover from this leader to ``candidate``, or to any member."""
        self.thread.run(self._request_switchover(Switchover(self.patroni.name, candidate)))

    def fail_over(self) -> None:
        """Request a failover to this member, in a cluster without a leader."""
        self.thread.run(self._write_request(Switchover(candidate=self.patroni.name)))

    def restart(self) -> None:
        """Restart the server cleanly, in the same role."""
        self.patroni.executor.try_run("restart", self._restart())

    def _restart(self) -> Work[bool | None]:
        """Checkpoint, stop and start, as ``restart`` in ``postgresql/__init__.py`` does."""
        control, server = self.patroni.control, self.patroni.server
        standby, primary = server.in_recovery, server.primary
        yield from control.stop("fast", checkpoint=True)
        return (yield from control.start(standby=standby, primary=primary))

    def reinitialize(self) -> None:
        """Replace the server's data with a copy of the leader's (``reinit``)."""
        patroni = self.patroni
        leader = patroni.members.get(patroni.cached_cluster.leader)
        if leader is not None and leader is not patroni:
            patroni.executor.try_run("reinitialize", patroni.rewind.copy(leader.server))

    def _request_switchover(self, request: Switchover) -> Work[None]:
        candidates = [request.candidate] if request.candidate else list(self.patroni.members)
        if (yield from self.patroni.ha.race.has_candidate(candidates)):
            yield from self._write_request(request)

    def _write_request(self, request: Switchover) -> Work[None]:
        if (yield from self.patroni.dcs.put("failover", request)):
            self.patroni.wake_up()
