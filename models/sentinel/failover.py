"""A Sentinel's leader election and its failover state machine, which steps once per tick.

Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelStartFailoverIfNeeded`` (attempts are at least 2
x ``failover-timeout`` apart), ``sentinelFailoverStateMachine`` and its callees, and
``sentinelSelectSlave`` (the choice of replica).
"""

from collections import Counter
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.sentinel.redis_view import RedisView
from sengu.models.sentinel.timers import (
    FRESH_NS,
    FRESH_SLOW_INFO_NS,
    MAX_DESYNC_NS,
    MAX_ELECTION_NS,
    RECONF_TIMEOUT_NS,
)
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_MS
from sengu.sim.state import Entity, hidden, state

if TYPE_CHECKING:
    from sengu.models.sentinel.sentinel import Sentinel


MIN_BUCKETS: Final = 4
"""The minimum size of a Redis hash table (``DICT_HT_INITIAL_SIZE`` in ``src/dict.h``)."""

Stage = Literal[
    "none",
    "wait-start",
    "select-slave",
    "send-slaveof-noone",
    "wait-promotion",
    "reconf-slaves",
    "update-config",
]


class Failover(Entity):
    """The failover state machine of one Sentinel.

    ``stage`` is the state of the attempt in progress, and ``chosen`` is the replica being promoted.

    ``next_attempt`` is an alarm that is due when a new attempt is allowed: 2 x ``failover-timeout``
    after the last attempt began, or after a vote for another Sentinel.
    """

    sentinel: Final[Sentinel]
    next_attempt: Final[Alarm]
    election_timeout: Final[Alarm]
    step_timeout: Final[Alarm]
    reconf_timeout: Final[Alarm]
    stage: Stage = state("none")
    chosen: RedisView | None = state(None)
    forced: bool = state(False)
    found_no_replica: bool = state(False)
    epoch: int = state(0)
    start_ns: int = hidden(0)

    def __init__(self, sentinel: Sentinel) -> None:
        kernel = sentinel.kernel
        super().__init__(kernel, f"{sentinel.name}/failover")
        self.sentinel = sentinel

        self.next_attempt = Alarm(kernel, f"{self.path}/may-try")
        self.election_timeout = Alarm(kernel, f"{self.path}/election-over")
        self.step_timeout = Alarm(kernel, f"{self.path}/step-over")
        self.reconf_timeout = Alarm(kernel, f"{self.path}/reconf-over")
        self.next_attempt.arm(kernel.now)

    # Starting --------------------------------------------------------------------------------

    @property
    def is_start_due(self) -> bool:
        """Whether an attempt would start at the next tick."""
        return self.sentinel.odown and self.stage == "none" and self.next_attempt.due

    def postpone(self) -> None:
        """Delay the next attempt by 2 x failover-timeout, after voting for another Sentinel."""
        self._delay_next_attempt()
        if self.stage == "wait-start":
            self._arm_election_timeout()

    def _delay_next_attempt(self) -> None:
        stream = self.kernel.stream(self.path, "desync")
        desync_ms = stream.between(0, MAX_DESYNC_NS // NS_PER_MS)
        self.start_ns = self.kernel.now + desync_ms * NS_PER_MS
        self.next_attempt.arm(self.start_ns + 2 * self.sentinel.spec.failover_timeout)

    def start(self) -> None:
        """Start an attempt: open a new epoch and begin collecting votes."""
        sentinel = self.sentinel
        sentinel.current_epoch += 1
        self.epoch = sentinel.current_epoch
        sentinel.record("+new-epoch", epoch=self.epoch)

        sentinel.record("+try-failover", sentinel.master_view)
        self.stage = "wait-start"
        self._delay_next_attempt()
        self._arm_election_timeout()

    def force(self) -> bool:
        """Handle SENTINEL FAILOVER: promote a replica in a new epoch, without an election.

        Return False if the command fails, because a failover is in progress or no replica is
        suitable. Source: ``SRI_FORCE_FAILOVER`` in ``sentinel.c``.
        """
        if self.stage != "none" or self.best_replica() is None:
            return False

        self.forced = True
        self.start()
        return True

    def _arm_election_timeout(self) -> None:
        timeout_ns = min(MAX_ELECTION_NS, self.sentinel.spec.failover_timeout)
        self.election_timeout.arm(self.start_ns + timeout_ns)

    # Stepping --------------------------------------------------------------------------------

    @property
    def is_step_due(self) -> bool:
        """Whether the state machine would advance at the next tick."""
        match self.stage:
            case "none":
                return False
            case "wait-start":
                election = self.sentinel.election
                return (
                    self.forced
                    or election.may_vote(self.epoch)
                    or self.election_timeout.due
                    or election.winner(self.epoch) == self.sentinel.name
                )
            case "wait-promotion":
                return self.step_timeout.due
            case "reconf-slaves":
                return (
                    self._next_to_reconfigure() is not None
                    or self._all_reconfigured
                    or self._has_timed_out
                )
            case _:
                return True

    def step(self) -> None:
        """Advance the state machine by one step."""
        match self.stage:
            case "wait-start":
                self._elect()
            case "select-slave":
                self._select_replica()
            case "send-slaveof-noone":
                self._send_slaveof_noone()
            case "wait-promotion":
                if self.step_timeout.due:
                    self._abort("-failover-abort-slave-timeout")
            case "reconf-slaves":
                self._reconfigure_replicas()

    def _elect(self) -> None:
        sentinel = self.sentinel
        sentinel.election.cast_own_vote(self.epoch)

        is_leader = self.forced or sentinel.election.winner(self.epoch) == sentinel.name
        if is_leader:
            sentinel.record("+elected-leader", sentinel.master_view)
            self.election_timeout.disarm()
            self.stage = "select-slave"
        elif self.election_timeout.due:
            self._abort("-failover-abort-not-elected")

    def _select_replica(self) -> None:
        self.chosen = self.best_replica()
        self.found_no_replica = self.chosen is None
        if self.chosen is None:
            self._abort("-failover-abort-no-good-slave")
            return

        self.sentinel.record("+selected-slave", self.chosen)
        self.sentinel.record("+failover-state-send-slaveof-noone", self.chosen)
        self.stage = "send-slaveof-noone"
        self.step_timeout.arm(self.kernel.now + self.sentinel.spec.failover_timeout)

    def _send_slaveof_noone(self) -> None:
        assert self.chosen is not None
        if not self.chosen.link.connected:
            if self.step_timeout.due:
                self._abort("-failover-abort-slave-timeout")
            return

        self.sentinel.record("+failover-state-wait-promotion", self.chosen)
        self.chosen.send_replicaof_no_one()
        self.stage = "wait-promotion"
        self.step_timeout.arm(self.kernel.now + self.sentinel.spec.failover_timeout)

    def on_promoted(self) -> None:
        """Handle the confirmed promotion of the replica, after which the attempt cannot abort."""
        sentinel = self.sentinel
        assert self.chosen is not None
        sentinel.config_epoch = self.epoch
        sentinel.event_loop.flush_config()

        self.stage = "reconf-slaves"
        self.step_timeout.arm(self.kernel.now + sentinel.spec.failover_timeout)
        sentinel.record("+promoted-slave", self.chosen)

        sentinel.group.reconfig_script(sentinel.process.host.name, self.chosen.address)
        sentinel.publish_hellos_soon()

    # Reconfiguring the other replicas ----------------------------------------------------------

    def _other_replicas(self) -> list[RedisView]:
        sentinel = self.sentinel
        return [view for view in sentinel.views if not view.is_master and view is not self.chosen]

    @property
    def _all_reconfigured(self) -> bool:
        if self.chosen is None or self.chosen.sdown:
            return False
        return all(view.sdown or view.reconf == "done" for view in self._other_replicas())

    @property
    def _has_timed_out(self) -> bool:
        return self._replica_timed_out or self._failover_timed_out

    @property
    def _replica_timed_out(self) -> bool:
        return self.reconf_timeout.due and self._has_free_sync_slot

    @property
    def _failover_timed_out(self) -> bool:
        return self.step_timeout.due and self.chosen is not None and not self.chosen.sdown

    @property
    def _has_free_sync_slot(self) -> bool:
        syncing = sum(view.reconf in ("sent", "inprog") for view in self._other_replicas())
        return syncing < self.sentinel.spec.parallel_syncs

    def _next_to_reconfigure(self) -> RedisView | None:
        if not self._has_free_sync_slot:
            return None
        pending = [
            view for view in self._other_replicas() if view.reconf == "none" and view.link.connected
        ]
        return min(pending, key=self._hash_table_order, default=None)

    def _hash_table_order(self, view: RedisView) -> tuple[int, int]:
        """Return the sort key for the order in which replicas are sent SLAVEOF.

        The real program iterates over a hash table whose seed changes at each start. It has 4, 8,
        16 ... buckets, at least one per replica. Within a bucket, the newest entry comes first
        (``dictNext`` and ``dictAddRaw`` in ``src/dict.c``).
        """
        sentinel = self.sentinel
        replicas = len(sentinel.views) - 1
        next_power_of_two = 1 << (replicas - 1).bit_length()
        buckets = max(MIN_BUCKETS, next_power_of_two)

        stream = self.kernel.stream(self.path, "table", view.address)
        bucket = int(stream.uniform_at(sentinel.process.incarnation) * buckets)
        return bucket, -sentinel.views.index(view)

    def _reconfigure_replicas(self) -> None:
        assert self.chosen is not None

        # As in the real loop, stalled replicas time out only while parallel-syncs allows more.
        if self._replica_timed_out:
            self._expire_stalled_replicas()

        newly_sent = []
        while (view := self._next_to_reconfigure()) is not None:
            self.sentinel.record("+slave-reconf-sent", view)
            newly_sent.append(view)
            view.reconf = "sent"
            view.reconf_sent_ns = self.kernel.now

        if self._all_reconfigured or self._failover_timed_out:
            if not self._all_reconfigured:
                self.sentinel.record("+failover-end-for-timeout", self.sentinel.master_view)
            self.sentinel.record("+failover-end", self.sentinel.master_view)
            # The master switch at the end of this tick frees all connections before the SLAVEOFs
            # are written (``redisAsyncFree``). These replicas are fixed later, when their INFO
            # shows the wrong master.
            self.stage = "update-config"
            return

        for view in newly_sent:
            view.send_replicaof(self.chosen.address)
        if newly_sent:
            self._arm_reconf_timeout()

    def _expire_stalled_replicas(self) -> None:
        """Mark replicas as done if they have made no progress within 10 s of SLAVEOF."""
        for view in self._other_replicas():
            waited_ns = self.kernel.now - view.reconf_sent_ns
            if view.reconf == "sent" and waited_ns >= RECONF_TIMEOUT_NS:
                self.sentinel.record("-slave-reconf-sent-timeout", view)
                view.reconf = "done"

        self._arm_reconf_timeout()

    def _arm_reconf_timeout(self) -> None:
        """Arm ``reconf_timeout`` for 10 s after the oldest SLAVEOF without progress."""
        sent_ns = [view.reconf_sent_ns for view in self._other_replicas() if view.reconf == "sent"]
        if sent_ns:
            self.reconf_timeout.arm(min(sent_ns) + RECONF_TIMEOUT_NS)
        else:
            self.reconf_timeout.disarm()

    def track_reconfiguration(self, view: RedisView) -> None:
        """Advance a replica from SENT to INPROG to DONE, according to its INFO."""
        if self.stage != "reconf-slaves" or self.chosen is None or view.seen is None:
            return

        if view.reconf == "sent" and view.seen.master == self.chosen.address:
            self.sentinel.record("+slave-reconf-inprog", view)
            view.reconf = "inprog"
        if view.reconf == "inprog" and view.seen.link_up:
            self.sentinel.record("+slave-reconf-done", view)
            view.reconf = "done"

    # Replica selection and clean-up ----------------------------------------------------------

    def best_replica(self) -> RedisView | None:
        """Return the replica that a failover would promote now, if any is suitable."""
        candidates = [view for view in self.sentinel.views if self._is_promotable(view)]
        return min(candidates, key=self._promotion_order, default=None)

    def _promotion_order(self, view: RedisView) -> tuple[int, float, str]:
        """Return a replica's sort key: lowest priority, then highest offset, then lowest run ID."""
        return view.instance.priority(), -self._offset(view), self._runid(view)

    def _offset(self, view: RedisView) -> float:
        """Return the replication offset by which replicas are ranked.

        For a replica this is the current offset; the real program uses that of the last INFO, up to
        1 s old. A master's INFO has no such offset, so the model uses the last offset that the
        server reported as a replica, or 0. That value can be too old, because only INFO replies
        with changes are simulated. As a result, a replica from an aborted failover is promoted
        again in 81 of 100 trials (measured: 49 of 60; ``tests/fidelity/data/own``, M4b).
        """
        assert view.seen is not None
        return view.instance.offset() if view.seen.role == "slave" else view.slave_offset

    def _runid(self, view: RedisView) -> str:
        """Return the run ID that breaks ties between replicas. It is random for each start."""
        stream = self.kernel.stream(view.address, "runid")
        return stream.digest_at(view.link.peer.incarnation).hex()

    def _is_promotable(self, view: RedisView) -> bool:
        """Return whether a server passes the filters of ``sentinelSelectSlave``."""
        sentinel = self.sentinel
        if view.is_master:
            return False
        if view.sdown or not view.link.connected or view.seen is None:
            return False
        if view.instance.priority() == 0:
            return False

        # Its last PONG and its last INFO must be recent.
        master = sentinel.master_view
        info_limit_ns = FRESH_NS if master.sdown else FRESH_SLOW_INFO_NS
        if view.link.pong_age_ns() > FRESH_NS or not view.has_info_within(info_limit_ns):
            return False

        # It must not have stopped replicating long before the master went down.
        master_down_ns = self.kernel.now - master.down_since_ns if master.sdown else 0
        limit_ns = master_down_ns + 10 * sentinel.spec.down_after_milliseconds
        return view.master_link_down_time() <= limit_ns

    def _abort(self, event: str) -> None:
        self.sentinel.record(event, self.sentinel.master_view)
        self._end()

    def _end(self) -> None:
        self.stage = "none"
        self.forced = False
        self.chosen = None

        for alarm in (self.election_timeout, self.step_timeout, self.reconf_timeout):
            alarm.disarm()
        for view in self.sentinel.views:
            view.reconf = "none"

    def clear(self, *, allow_retry: bool) -> None:
        """Abandon any attempt, after a master switch, a reset or a restart."""
        self._end()
        if allow_retry:
            self.next_attempt.arm(self.kernel.now)


class Election(Entity):
    """A Sentinel's latest vote, for ``leader`` in ``leader_epoch``. It survives restarts.

    Each Sentinel has one vote per epoch, and gives it to the first candidate. It votes even if it
    does not consider the master down, and even in TILT mode. The winner needs a majority of all
    known Sentinels, including dead ones, and at least ``quorum`` votes.

    Source: Redis 7.0.15, ``src/sentinel.c``: ``sentinelVoteLeader`` and ``sentinelGetLeader``.
    """

    sentinel: Final[Sentinel]
    leader: str = state("")
    leader_epoch: int = state(0)

    def __init__(self, sentinel: Sentinel) -> None:
        super().__init__(sentinel.kernel, f"{sentinel.name}/election")
        self.sentinel = sentinel

    def vote(self, epoch: int, candidate: str) -> tuple[str, int]:
        """Vote for ``candidate`` if possible in this epoch, and return the latest vote."""
        sentinel = self.sentinel
        if epoch > sentinel.current_epoch:
            sentinel.adopt_epoch(epoch)

        if self.may_vote(epoch):
            self.leader = candidate
            self.leader_epoch = epoch
            sentinel.event_loop.flush_config()
            sentinel.record("+vote-for-leader", leader=candidate, epoch=epoch)
            if candidate != sentinel.name:
                sentinel.failover.postpone()

        return self.leader, self.leader_epoch

    def may_vote(self, epoch: int) -> bool:
        """Return whether this Sentinel has neither voted in ``epoch`` nor seen a later epoch."""
        return self.leader_epoch < epoch and self.sentinel.current_epoch <= epoch

    def _votes_of_others(self) -> Counter[str]:
        epoch = self.sentinel.current_epoch
        peers = self.sentinel.peers
        return Counter(peer.vote for peer in peers if peer.vote and peer.vote_epoch == epoch)

    def winner(self, epoch: int) -> str:
        """Return the winner of the election in ``epoch``, or an empty string.

        Like ``sentinelGetLeader``, this counts the peers' votes in the current epoch and its own
        vote in ``epoch``. The two differ if a newer epoch has started meanwhile.
        """
        sentinel = self.sentinel
        votes = self._votes_of_others()
        if self.leader_epoch == epoch and self.leader:
            votes[self.leader] += 1
        if not votes:
            return ""

        front_runner = min(votes, key=lambda name: (-votes[name], name))
        has_majority = votes[front_runner] > sentinel.voters // 2
        has_quorum = votes[front_runner] >= sentinel.spec.quorum
        return front_runner if has_majority and has_quorum else ""

    def cast_own_vote(self, epoch: int) -> None:
        """Vote for the Sentinel with the most votes so far, or for this one if nobody has voted."""
        if not self.may_vote(epoch):
            return

        votes = self._votes_of_others()
        candidate = min(votes, key=lambda name: (-votes[name], name), default=self.sentinel.name)
        self.vote(epoch, candidate)
