"""An etcd member: Raft elections, and request handling without a leader.

Source: ``tickElection``, ``Step`` and ``MsgCheckQuorum`` in ``raft/raft.go`` of etcd 3.4.23. A
member that gets no heartbeat for one to two election timeouts campaigns. No member votes within an
election timeout of a heartbeat. Once per election timeout, the leader checks that a quorum has
responded since its last check, so a partitioned leader steps down after one to two timeouts.

Simplifications: votes arrive instantly (real ones take 1 to 2 ms). Elections that cannot succeed
are not simulated; they are only counted, when the term matters.
"""

from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.dcs import Item
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.etcd.spec import EtcdSpec
from sengu.sim.grid import Paired, Regular
from sengu.sim.network import Network
from sengu.sim.packet_loss import LossyConnection
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Role = Literal["follower", "candidate", "leader"]


class Member(Entity):
    """One etcd member.

    Attributes:
        is_removed: whether operators have rebuilt the cluster without it, and not added it back.
        known_leader: the member that it considers the leader, possibly itself.
        stale_items: its keys when it lost the leader; None while it is in sync.
        heard_at_ns: the time of the last heartbeat; valid only after heartbeats have stopped.
        futile_since_ns: the start of the failed elections not yet added to its term, or -1.
    """

    host: Final[str]
    process: Final[Process]
    network: Final[Network]
    keys: Final[LeasedKeys]
    spec: Final[EtcdSpec]
    timer: Final[Ticker]
    futile_rank: Final[int]
    exit_timer: Final[Timer]
    others: tuple[Member, ...] = state(())
    connections: tuple[LossyConnection, ...] = state(())
    is_removed: bool = state(False)
    role: Role = state("follower")
    term: int = state(0)
    known_leader: Member | None = state(None)
    stale_items: tuple[Item, ...] | None = state(None)
    log_end: tuple[int, int] = hidden((0, 0))
    heard_at_ns: int = hidden(-1)
    leads_since_ns: int = hidden(0)
    futile_since_ns: int = hidden(-1)
    quorum_check: Final[Timer]

    def __init__(
        self, process: Process, network: Network, keys: LeasedKeys, spec: EtcdSpec
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/member")
        self.host = process.host.name
        self.process = process
        self.network = network
        self.keys = keys
        self.spec = spec
        self.quorum_check = Timer(kernel, f"{self.path}/check-quorum")
        self.futile_rank = kernel.claim_rank(f"{self.path}/vain-election")
        self.exit_timer = Timer(kernel, f"{self.path}/end")
        self.timer = Ticker(
            kernel,
            f"{self.path}/timer",
            self._election_times(0),
            self._may_campaign,
            self._campaign,
        )
        process.program = self
        no_leader: Member | None = None
        Watch(
            kernel,
            f"{self.path}/heard",
            lambda: self.heartbeat_source,
            self._on_leader_change,
            no_leader,
        )
        Watch(
            kernel,
            f"{self.path}/in-vain",
            self._is_campaign_futile,
            self._on_futility_change,
            False,
        )
        Watch(kernel, f"{self.path}/quorum", self._lacks_quorum, self._on_quorum_change, False)
        Watch(kernel, f"{self.path}/in-step", lambda: self.is_in_sync, self._on_sync_change, False)

    # Current state -----------------------------------------------------------------------------

    @property
    def takes_part(self) -> bool:
        """Whether it is running, and a member of the cluster."""
        return self.process.running and not self.is_removed

    def reaches(self, other: Member) -> bool:
        """Return whether the two members can exchange messages now."""
        if not (self.takes_part and other.takes_part):
            return False
        route = self.network.route(self.host, other.host)
        return route.tcp and not self.connections[self.others.index(other)].stalled

    @property
    def majority(self) -> int:
        """The size of a quorum, including this member."""
        others = sum(not other.is_removed for other in self.others)
        return (others + 1) // 2 + 1

    @computed
    def has_quorum(self) -> bool:
        """Whether the member is running and can reach enough members to commit as the leader."""
        reached = sum(1 for other in self.others if self.reaches(other))
        return self.takes_part and reached + 1 >= self.majority

    @computed
    def heartbeat_source(self) -> Member | None:
        """The leader whose heartbeats it receives; if there are two, the higher term wins."""
        leaders = [peer for peer in self.others if peer.role == "leader" and self.reaches(peer)]
        return max(leaders, key=lambda peer: peer.term, default=None)

    @computed
    def is_in_sync(self) -> bool:
        """Whether the member is, or follows, a leader with a quorum, and so sees every change."""
        leader = self if self.role == "leader" else self.heartbeat_source
        return leader is not None and leader is self.known_leader and leader.has_quorum

    @property
    def items(self) -> tuple[Item, ...]:
        """The keys that the member returns to a serializable read, and sends to watchers."""
        return self.keys.items if self.stale_items is None else self.stale_items

    def can_serve(self, kind: str) -> bool:
        """Return whether the member can serve a request that needs the leader.

        A leader renews leases even without a quorum, until it steps down.
        """
        leader = self.known_leader
        if leader is None or leader.role != "leader" or not leader.process.running:
            return False
        reached = leader is self or self.reaches(leader)
        return reached and (kind == "renew" or leader.has_quorum)

    def _on_sync_change(self, in_sync: bool) -> None:
        self.stale_items = None if in_sync else self.keys.items
        self.log_end = self.keys.log_end

    def _end_of_log(self) -> tuple[int, int]:
        return self.keys.log_end if self.stale_items is None else self.log_end

    # Followers and candidates ------------------------------------------------------------------

    @property
    def _first_tick_ns(self) -> int:
        """The delay from a heartbeat to the member's next tick; timeouts count whole ticks."""
        incarnation = str(self.process.incarnation)
        phase = self.kernel.stream(self.path, "tick", incarnation).uniform_at(0)
        return round(phase * self.spec.heartbeat_interval)

    def _election_times(self, since_ns: int) -> Paired:
        """Return the times at which it campaigns after a heartbeat at ``since_ns``.

        Each timeout is random: 10 to 19 ticks with the default timers.
        """
        tick_ns, low_ns = self.spec.heartbeat_interval, self.spec.election_timeout
        stream = self.kernel.stream(self.path, "election-timeout")
        ticks = stream.between(low_ns // tick_ns, 2 * (low_ns // tick_ns))
        first_ns = since_ns + self._first_tick_ns + (ticks - 1) * tick_ns
        return Paired(first_ns, low_ns, 2 * low_ns - tick_ns, stream)

    def _on_leader_change(self, leader: Member | None) -> None:
        self._count_failed_elections()
        if leader is None:
            if self.role != "leader":
                self._start_election_timer(self.spec.heartbeat_interval)
        elif leader.term < self.term:
            # This member campaigned during a partition, and now replies with a higher term.
            leader.step_down("newer-term")
            leader.term = self.term
        else:
            self.step_down("newer-term")
            self.role, self.term, self.known_leader = "follower", leader.term, leader

    def _start_election_timer(self, longest_ago_ns: int) -> None:
        """Start the election timer; the last heartbeat came up to ``longest_ago_ns`` ago."""
        # All members received the same last heartbeat.
        age = self.kernel.stream(self.keys.path, "last-heartbeat").uniform_at(self.kernel.now)
        self.heard_at_ns = self.kernel.now - round(age * longest_ago_ns)
        self.timer.reschedule_ticks(self._election_times(self.heard_at_ns))

    def _may_win(self) -> bool:
        voters = [
            peer for peer in self.others if peer.heartbeat_source is None and self.reaches(peer)
        ]
        return len(voters) + 1 >= self.majority

    @property
    def _is_leaderless(self) -> bool:
        return self.takes_part and self.role != "leader" and self.heartbeat_source is None

    def _may_campaign(self) -> bool:
        return self._is_leaderless and self._may_win()

    def _is_campaign_futile(self) -> bool:
        return self._is_leaderless and not self._may_win()

    def _on_futility_change(self, is_futile: bool) -> None:
        self._count_failed_elections()
        self.futile_since_ns = self.kernel.now if is_futile else -1
        if is_futile:
            self._forget_leader()

    def _forget_leader(self) -> None:
        """Clear the known leader at the first failed election, which is when clients notice."""
        self._count_failed_elections()
        if self.futile_since_ns >= 0 and self.known_leader is not None:
            first_ns = self.timer.grid.first_tick_after(self.kernel.now)
            self.kernel.call_at(first_ns, self.futile_rank, self._forget_leader)

    def _count_failed_elections(self) -> None:
        """Raise its term by one for each failed election that has not been counted yet."""
        since_ns, now = self.futile_since_ns, self.kernel.now
        if since_ns < 0:
            return
        grid = self.timer.grid
        assert isinstance(grid, Paired)
        failed = grid.count_ticks_until(now) - grid.count_ticks_until(since_ns)
        self.futile_since_ns = now
        if failed:
            self.role, self.known_leader = "candidate", None
            self.term += 0 if self.spec.pre_vote else failed

    def _campaign(self) -> None:
        """Start an election; with ``pre-vote``, only if a majority accepts this member's log.

        A voter that sees a higher term restarts its election timer, even if it rejects the
        candidate (``becomeFollower``, ``reset``). A member with a high term and a short log, as
        after a partition, therefore delays the election of the others.
        """
        self.role, self.known_leader = "candidate", None
        voters = [other for other in self.others if self.reaches(other)]
        voters = [voter for voter in voters if not voter._ignores_votes()]
        if self.spec.pre_vote and 1 + sum(map(self._is_up_to_date, voters)) < self.majority:
            return
        self.term += 1
        behind = [voter for voter in voters if voter._try_adopt_term(self)]
        if 1 + sum(map(self._is_up_to_date, behind)) >= self.majority:
            self.lead()
            return
        for voter in behind:
            voter.timer.reschedule_ticks(voter._election_times(self.kernel.now))

    def _is_up_to_date(self, voter: Member) -> bool:
        return self._end_of_log() >= voter._end_of_log()

    def _ignores_votes(self) -> bool:
        """Return whether the member's last heartbeat is so recent that it ignores vote requests."""
        heard_ago_ns = self.kernel.now - self.heard_at_ns - self._first_tick_ns
        lease_ns = self.spec.election_timeout - self.spec.heartbeat_interval
        return self.heartbeat_source is not None or (
            self.known_leader is not None and heard_ago_ns < lease_ns
        )

    def _try_adopt_term(self, candidate: Member) -> bool:
        """If the candidate's term is higher, adopt it, become a follower, and return True.

        ``Step`` ignores a ``MsgVote`` with a lower term, but responds to a ``MsgPreVote``.
        Otherwise the candidate learns the term from this member's next campaign. If this member's
        campaigns are only counted, not simulated, the candidate learns the term immediately.
        """
        self._count_failed_elections()
        if self.term >= candidate.term:
            if self.spec.pre_vote or not self._may_campaign():
                candidate.term = self.term
            return False
        self.term, self.role, self.known_leader = candidate.term, "follower", None
        return True

    # The leader --------------------------------------------------------------------------------

    def lead(self) -> None:
        """Become the leader, which restarts every lease."""
        self.role, self.known_leader = "leader", self
        self.leads_since_ns = self.kernel.now
        self.process.record("became-leader", term=self.term)
        self.keys.on_new_leader()

    def _lacks_quorum(self) -> bool:
        return self.role == "leader" and not self.has_quorum

    def _on_quorum_change(self, lacks_quorum: bool) -> None:
        self.quorum_check.clear()
        if lacks_quorum:
            # The next check still counts the responses from before the partition.
            interval_ns = self.spec.election_timeout
            next_check_ns = Regular(self.leads_since_ns, interval_ns).first_tick_after(
                self.kernel.now
            )
            self.quorum_check.set(next_check_ns + interval_ns, self._on_quorum_timeout)

    def _on_quorum_timeout(self) -> None:
        # A suspended process notices only when it resumes.
        if self.process.running:
            self.step_down("no-quorum")

    def step_down(self, reason: str) -> None:
        """Become a follower, if this member is the leader."""
        if self.role == "leader":
            self.role, self.known_leader = "follower", None
            self.process.record("stepped-down", reason=reason)
            self._start_election_timer(0)

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Start as a follower, with the term and the log from disk."""
        self.known_leader = None
        self._start_election_timer(0)

    def terminate(self) -> None:
        """Handle SIGTERM: a leader transfers leadership, and exits one tick later.

        Source: ``Stop`` and ``TransferLeadership`` in ``etcdserver/server.go``.
        """
        successor = next(
            (peer for peer in self.others if self.reaches(peer) and peer.has_quorum), None
        )
        if self.role != "leader" or successor is None:
            self.process.finished()
            return
        self.move_leader(successor)
        self.exit_timer.set(self.kernel.now + self.spec.heartbeat_interval, self.process.finished)

    def move_leader(self, successor: Member) -> None:
        """Apply ``etcdctl move-leader``, which has no effect on a member that is not the leader.

        Source: ``transferLeadershipCommandFunc`` in
        ``etcdctl/ctlv3/command/move_leader_command.go``. ``Step`` ignores a ``MsgTimeoutNow`` from
        an outdated term.
        """
        is_current = self.role == "leader" and successor.term <= self.term
        if is_current and self.reaches(successor) and successor.has_quorum:
            self.step_down("hands-over")
            successor.term = self.term + 1
            successor.lead()

    def on_stop(self) -> None:
        """Handle the death of the process; the term and the log stay on disk."""
        self.exit_timer.clear()
        self._count_failed_elections()
        self.step_down("stopped")
        self.role, self.known_leader = "follower", None

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a suspension; a leader that was suspended for too long steps down."""
        if self._lacks_quorum() and paused_ns >= 2 * self.spec.election_timeout:
            self.step_down("no-quorum")
