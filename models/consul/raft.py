"""Consul servers: Raft elections, leadership, and stale state without a leader.

Source: ``raft.go`` of hashicorp/raft (``runFollower``, ``runCandidate``, ``electSelf``,
``requestVote``). Before Consul 1.20.2, a server that returns from a partition disrupts the
cluster. It has raised its term at each failed election; the leader sees that term and steps down,
and the returning server cannot win with its older log. In measurements, the leader steps down 0.6 s
after a partition of up to a minute heals, and 5 s (at most 13 s) after a longer one
(``raft_cuts.csv`` in ``tests/fidelity/data/own``). The model always takes 0.2 s.

Later versions hold a pre-vote (``preElectSelf`` and ``requestPreVote`` of raft 1.7). A candidate
then raises its term only if a majority would vote for it, so a returning server just follows.

The quorum counts voters only. A server that leaves gracefully loses its vote, and with autopilot so
does a dead one (``autopilot.py``).

Simplifications: votes arrive at once, not after 2 ms. A candidate that reverts to follower keeps
its timer. Elections that cannot succeed are not simulated, but counted when the term is needed. Two
candidates on the same minority side do not raise each other's term.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.consul.catalogue import Catalogue, Snapshot
from sengu.models.consul.spec import ConsulSpec, Era
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform
from sengu.sim.engine import Kernel
from sengu.sim.grid import Paired
from sengu.sim.network import Network
from sengu.sim.packet_loss import LossyConnection, PacketLoss, p_silence, silence_s
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Role = Literal["follower", "candidate", "leader"]
Suffrage = Literal["voter", "nonvoter", "none"]

# The value at multiplier 1. The election timeout is the same (``DefaultConfig`` in raft's
# ``config.go``).
HEARTBEAT_TIMEOUT_S: Final = 1.0
# A new leader waits for a barrier and loads leader-only state (``leaderLoop`` in
# ``consul/leader.go``). The duration is an estimate.
ESTABLISH_LOW_NS: Final = from_seconds(0.05)
ESTABLISH_HIGH_NS: Final = from_seconds(0.5)


# A leader retries a server that refuses connections with exponential backoff, from 10 ms to 10.24 s
# (``backoff`` in raft's ``util.go``). In measurements with raft 1.1.2, the late retries come 13.4,
# 23.7 and 33.9 s after the kill (``raft_restarts.csv`` in ``tests/fidelity/data/own``).
_LONGEST_BACKOFF_NS: Final = from_seconds(10.24)
_FIRST_LATE_RETRY_NS: Final = from_seconds(13.4)
# Consul's Raft transport times out after 10 s (``setupRaft`` in ``agent/consul/server.go``). Within
# that time, Linux sends the last SYN of a connection attempt after 7 s.
_TRANSPORT_TIMEOUT_NS: Final = from_seconds(10)
_LAST_SYN_NS: Final = from_seconds(7)


class Server(Entity):
    """A Consul server.

    Attributes:
        suffrage: Its role in the other servers' Raft configuration. A removed server ("none") does
            not know that it was removed.
        known_leader: The server that it considers leader, possibly itself; None if there is none.
        has_seen_leader: Whether it has heard from a leader since it started.
        established: Whether it leads and has finished taking over, so that it answers queries.
        stale_view: Its catalogue when it lost the leader; None while it receives all commits.
        awaited_leader: A leader that has not noticed yet that this server is back.
        final_caller: A leader that has removed this server, and will call it once more.
        cannot_win_since_ns: The start of the failed elections that are not yet added to its term;
            -1 if there are none.
    """

    host: Final[str]
    process: Final[Process]
    network: Final[Network]
    catalogue: Final[Catalogue]
    era: Final[Era]
    has_pre_vote: Final[bool]
    heartbeat_timeout_ns: Final[int]
    heartbeat_timeout: Final[Alarm]
    election_timer: Final[Ticker]
    establish_rank: Final[int]
    call_rank: Final[int]
    lease: Final[Lease]
    final_call: Final[Timer]
    vote_request: Final[Timer]
    others: tuple[Server, ...] = state(())
    heartbeats: tuple[Heartbeats, ...] = state(())
    suffrage: Suffrage = state("voter")
    role: Role = state("follower")
    term: int = state(0)
    known_leader: Server | None = state(None)
    has_seen_leader: bool = state(False)
    established: bool = state(False)
    stale_view: Snapshot | None = state(None)
    awaited_leader: Server | None = state(None)
    final_caller: Server | None = state(None)
    stopped_at_ns: int = hidden(-1)
    stale_index: int = hidden(0)
    cannot_win_since_ns: int = hidden(-1)

    def __init__(
        self, process: Process, network: Network, catalogue: Catalogue, spec: ConsulSpec
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"consul/server/{process.host.name}")
        multiplier = spec.multiplier
        self.era = spec.simulated_era
        self.has_pre_vote = spec.has_pre_vote
        self.host = process.host.name
        self.process = process
        self.network = network
        self.catalogue = catalogue
        self.heartbeat_timeout_ns = from_seconds(HEARTBEAT_TIMEOUT_S * multiplier)

        self.heartbeat_timeout = Alarm(kernel, f"{self.path}/heartbeat-timeout")
        self.heartbeat_timeout.arm(0)
        self.establish_rank = kernel.claim_rank(f"{self.path}/establish")
        self.call_rank = kernel.claim_rank(f"{self.path}/called")
        self.lease = Lease(self, multiplier)
        self.final_call = Timer(kernel, f"{self.path}/final-call")
        self.vote_request = Timer(kernel, f"{self.path}/vote-request")

        # Followers and candidates both wait U(1, 2) times the same timeout (``randomTimeout``), so
        # they share one ticker.
        self.election_timer = Ticker(
            kernel,
            f"{self.path}/timer",
            self._election_grid(),
            self._should_start_election,
            self._start_election,
        )

        Watch(
            kernel,
            f"{self.path}/contact",
            self._heartbeat_source,
            self._on_leader_change,
            initial=None,
        )
        Watch(
            kernel,
            f"{self.path}/in-vain",
            self._cannot_win,
            self._on_cannot_win_change,
            initial=False,
        )

    # Current state ---------------------------------------------------------------------------

    def reaches(self, other: Server) -> bool:
        """Return whether ``other`` answers a call from this server."""
        if not (self.process.running and other.process.running):
            return False

        route = self.network.route(self.host, other.host)
        if not route.tcp:
            return False
        heartbeats = self.heartbeats[self.others.index(other)]
        return not heartbeats.stalled

    @property
    def voters(self) -> int:
        """The number of voters, including dead ones."""
        return sum(1 for server in (self, *self.others) if server.suffrage == "voter")

    @property
    def majority(self) -> int:
        """The quorum size."""
        return self.voters // 2 + 1

    @computed
    def has_quorum(self) -> bool:
        """Whether the server is running and can reach enough voters to commit as leader."""
        voters = [other for other in self.others if other.suffrage == "voter"]
        reached = sum(1 for other in voters if self.reaches(other))
        return self.process.running and reached + 1 >= self.majority

    @computed
    def reachable_leader(self) -> Server | None:
        """The leader to which the server forwards requests, possibly itself."""
        known_leader = self.known_leader
        if known_leader is None:
            return None
        is_serving = known_leader.role == "leader" and known_leader.established
        if not is_serving:
            return None

        if known_leader is self:
            return self if self.process.running else None
        return known_leader if self.reaches(known_leader) else None

    @property
    def index(self) -> int:
        """The server's last log index. Voters reject a candidate whose log is behind their own."""
        return self.catalogue.index if self.stale_view is None else self.stale_index

    # Followers and candidates ----------------------------------------------------------------

    def _election_grid(self, *key: str) -> Paired:
        timeout_ns = self.heartbeat_timeout_ns
        incarnation = self.process.incarnation
        stream = self.kernel.stream(self.path, "election-timer", str(incarnation), *key)
        first_ns = self.kernel.now + timeout_ns + stream.between(0, timeout_ns)
        return Paired(first_ns, timeout_ns, 2 * timeout_ns, stream)

    def _heartbeat_source(self) -> Server | None:
        """Return the leader whose heartbeats this server receives."""
        heard = []
        for other in self.others:
            if other.role != "leader":
                continue
            is_called = self.suffrage != "none" or other is self.final_caller
            if is_called and other is not self.awaited_leader and self.reaches(other):
                heard.append(other)

        return max(heard, key=lambda other: other.term, default=None)

    def _on_leader_change(self, leader: Server | None) -> None:
        self._count_failed_elections()
        if leader is None:
            if self.role != "leader":
                self._lose_contact()
        elif leader.term < self.term:
            self._depose(leader)
        else:
            self._follow(leader)

    def _follow(self, leader: Server) -> None:
        if self.role == "leader":
            self.step_down("newer-term")

        self.role = "follower"
        self.term = leader.term
        self.known_leader = leader
        self.has_seen_leader = True
        self.stale_view = None
        self.heartbeat_timeout.disarm()

    def _depose(self, leader: Server) -> None:
        """Make the leader step down, by replying with the higher term reached in a partition.

        The leader steps down without adopting the term (``handleStaleTerm``). It learns the term
        of a voter in its next election. A server without a vote is not asked, so its term becomes
        known only through its own next vote request; a leader elected before that is deposed too.
        """
        leader.step_down("newer-term")
        self.final_caller = None

        if self.suffrage == "voter":
            leader.term = self.term
        elif not self.vote_request.is_pending:
            next_election_ns = self.election_timer.grid.first_tick_after(self.kernel.now)
            self.vote_request.set(next_election_ns, self._share_term)

    def _share_term(self) -> None:
        self._count_failed_elections()
        for other in self.others:
            if other.known_leader is None and other.term < self.term and self.reaches(other):
                other.term = self.term

    def _lose_contact(self) -> None:
        """Start the heartbeat timeout, assuming a last heartbeat up to one interval ago."""
        timeout_s = self.heartbeat_timeout_ns / 1e9
        heartbeat_gap = Uniform(timeout_s / 10, timeout_s / 5)
        age_ns = heartbeat_gap.first_residual_ns(self.kernel.stream(self.path, "last-contact"))
        self.heartbeat_timeout.arm(self.kernel.now - age_ns + self.heartbeat_timeout_ns)

        if self.stale_view is None:
            self.stale_index = self.catalogue.index
            self.stale_view = self.catalogue.snapshot()

    def _may_get_vote_from(self, other: Server) -> bool:
        """Return whether ``other`` would consider a vote request (``requestVote``).

        A server that knows a leader rejects the request. Since raft 32051c1 (January 2016) it makes
        an exception for that leader, so a deposed leader is re-elected after a single timeout.
        """
        both_vote = self.suffrage == "voter" and other.suffrage == "voter"
        is_free = other.known_leader is None or (other.known_leader is self and self.era == "new")
        return both_vote and is_free and self.reaches(other)

    def _may_win(self) -> bool:
        possible_votes = sum(1 for other in self.others if self._may_get_vote_from(other))
        return self.suffrage == "voter" and possible_votes + 1 >= self.majority

    def _should_start_election(self) -> bool:
        if not self.process.running or self.role == "leader":
            return False
        if not self.heartbeat_timeout.due:
            return False

        # The first timeout drops the known leader. Later hopeless elections are only counted.
        return self.known_leader is not None or self._may_win()

    def _cannot_win(self) -> bool:
        """Return whether the server keeps starting elections but cannot get enough votes."""
        has_timed_out = (
            self.process.running and self.role != "leader" and self.heartbeat_timeout.due
        )
        if self.suffrage == "nonvoter":
            return False
        return has_timed_out and self.known_leader is None and not self._may_win()

    def _on_cannot_win_change(self, cannot_win: bool) -> None:
        self._count_failed_elections()
        self.cannot_win_since_ns = self.kernel.now if cannot_win else -1

    def _count_failed_elections(self) -> None:
        """Raise the term by one for each failed election that is not counted yet."""
        since_ns = self.cannot_win_since_ns
        if since_ns < 0 or self.has_pre_vote:
            return

        now = self.kernel.now
        grid = self.election_timer.grid
        assert isinstance(grid, Paired)
        self.term += grid.count_ticks_until(now) - grid.count_ticks_until(since_ns)
        self.cannot_win_since_ns = now

    def _start_election(self) -> None:
        """Start an election. A server that rejects the request also ignores its term."""
        if self._is_disk_too_slow():
            return
        self.known_leader = None
        if self.suffrage == "nonvoter":
            return

        self.role = "candidate"
        if self.has_pre_vote and not self._hold_pre_vote():
            return

        self.term += 1
        votes = 1  # its own
        highest_term = self.term

        for other in self.others:
            if not self._may_get_vote_from(other):
                continue
            other._count_failed_elections()
            if other.term >= self.term:
                highest_term = max(highest_term, other.term)
                continue

            # The voter adopts the term, but rejects a candidate whose log is behind its own.
            other.term = self.term
            other.role = "follower"
            other.known_leader = None
            if self.index >= other.index:
                votes += 1

        if highest_term > self.term:
            self.term = highest_term
            self.role = "follower"
        elif self.suffrage == "voter" and votes >= self.majority:
            self.lead()

    def _hold_pre_vote(self) -> bool:
        """Return whether a majority would vote for this server. Their terms stay as they are."""
        voters = [other for other in self.others if self._may_get_vote_from(other)]
        highest_term = max((other.term for other in voters), default=0)
        if highest_term > self.term + 1:
            self.term = highest_term
            self.role = "follower"
            return False

        promises = sum(1 for other in voters if self.index >= other.index)
        return promises + 1 >= self.majority

    def _is_disk_too_slow(self) -> bool:
        return self.process.host.fsync_ns > self.heartbeat_timeout_ns

    # Leadership ------------------------------------------------------------------------------

    def lead(self) -> None:
        """Become the leader, and serve the catalogue once the takeover is complete."""
        self.role = "leader"
        self.known_leader = self
        self.stale_view = None
        self.has_seen_leader = True

        # Its first log entry. A server that misses it has an older log from now on.
        self.catalogue.index += 1
        self.heartbeat_timeout.disarm()
        self.record("leader-elected", term=self.term)

        term = self.term
        stream = self.kernel.stream(self.path, "establish")
        at_ns = self.kernel.now + stream.between(ESTABLISH_LOW_NS, ESTABLISH_HIGH_NS)
        self.kernel.call_at(at_ns, self.establish_rank, lambda: self._establish(term))

    def _establish(self, term: int) -> None:
        if self.role == "leader" and self.term == term and self.process.alive:
            self.established = True
            self.record("leader-established", term=term)

    def commit(self, apply: Callable[[], object]) -> bool:
        """Commit a write to the catalogue; return False, without writing, if that is impossible.

        Assumption: a leader whose fsync takes longer than the heartbeat timeout loses its
        leadership. In the source, heartbeats have their own goroutine (``heartbeat`` in
        ``replication.go``), so a slow disk alone only delays writes. But I/O starvation can stall
        the whole process, as in consul issue 1212.
        """
        can_commit = self.role == "leader" and self.established and self.has_quorum
        if not can_commit:
            return False
        if self._is_disk_too_slow():
            self.step_down("slow-fsync")
            return False

        apply()
        return True

    def step_down(self, reason: str) -> None:
        """Step down, if this server is the leader."""
        if self.role != "leader":
            return

        self.role = "follower"
        self.known_leader = None
        self.established = False
        self.record("leader-lost", reason=reason)
        self._lose_contact()

        # ``runFollower`` starts a new timer.
        grid = self._election_grid("deposed", str(self.term))
        self.election_timer.reschedule_ticks(grid)

    # Suffrage --------------------------------------------------------------------------------

    def leave(self) -> None:
        """Leave the Raft quorum before a graceful stop, if a leader can commit the change.

        Source: ``Leave`` in ``consul/server.go``.
        """
        leader = self.reachable_leader
        if leader is not None and leader.has_quorum:
            self.suffrage = "none"

    def remove(self, leader: Server) -> None:
        """Drop this server from the Raft configuration of ``leader``.

        Since Consul 0.7, the leader makes one last call to it once the current call has timed out
        (``replicate`` in ``replication.go``). If a partition heals by then, the removed server
        deposes the leader.
        """
        if self.era == "new" and self.suffrage != "none" and self.process.alive:
            wait_ns = self.kernel.stream(self.path, "final-call").between(0, _TRANSPORT_TIMEOUT_NS)
            self.final_caller = leader
            self.final_call.set(self.kernel.now + wait_ns + _LAST_SYN_NS, self._end_final_call)
        self.suffrage = "none"

    def _end_final_call(self) -> None:
        self.final_caller = None

    def rejoin(self) -> None:
        """Rejoin the Raft configuration: as a voter before Consul 0.7, otherwise as a non-voter."""
        if self.suffrage == "none":
            self.suffrage = "voter" if self.era == "2015" else "nonvoter"

    # Process lifecycle -----------------------------------------------------------------------

    def on_start(self) -> None:
        """Start as a follower, with the log on disk and no known leader."""
        self.has_seen_leader = False
        self.heartbeat_timeout.arm(self.kernel.now)
        self._await_leader_contact()
        self.election_timer.reschedule_ticks(self._election_grid())

    def _await_leader_contact(self) -> None:
        """Wait for the leader's next retry. Before Consul 0.7, retries back off in a long outage.

        By then this server has started an election, and its newer term deposes the leader for about
        1.6 s. In measurements, that happened for 38 of 41 servers that were down for 25 to 35 s,
        for half of those down for 15 s (in the model, for all), and for none that returned within
        6 s (``raft_restarts.csv`` in ``tests/fidelity/data/own``). Since raft 1.3.7, the leader
        waits at most half a heartbeat timeout.
        """
        self.awaited_leader = None
        is_first_start = self.stopped_at_ns < 0
        if is_first_start or self.era == "new":
            return

        now = self.kernel.now
        overdue_ns = now - self.stopped_at_ns - _FIRST_LATE_RETRY_NS
        if overdue_ns < 0:
            return

        incarnation = self.process.incarnation
        self.awaited_leader = next((peer for peer in self.others if peer.role == "leader"), None)
        next_try_ns = now + _LONGEST_BACKOFF_NS - overdue_ns % _LONGEST_BACKOFF_NS
        self.kernel.call_at(next_try_ns, self.call_rank, lambda: self._on_leader_call(incarnation))

    def _on_leader_call(self, incarnation: int) -> None:
        if incarnation == self.process.incarnation:
            self.awaited_leader = None

    def on_stop(self) -> None:
        """Stop. The term and the log stay on disk."""
        self.stopped_at_ns = self.kernel.now
        self._count_failed_elections()
        self.step_down("stopped")
        self.role = "follower"
        self.known_leader = None

    def on_resume(self, paused_ns: int) -> None:
        """Continue after the process was paused."""
        self.lease.on_resume(paused_ns)

    def record(self, event: str, **fields: object) -> None:
        """Trace an event of this server."""
        self.catalogue.trace.add(self.kernel.now, self.path, event, **fields)


# Packet loss between leader and followers, and the leader's lease ---------------------------------
#
# A leader has two connections to each follower. One carries heartbeats; the other carries entries
# and, every 50 to 100 ms, the commit index (``heartbeat`` and ``replicate`` in raft's
# ``replication.go``). Either counts as contact, so a follower loses contact only if both stall.
#
# A leader that cannot reach a quorum steps down when its lease expires (``checkLeaderLease`` in
# ``raft.go``). Until then it serves reads from old data, and cannot commit.


# Heartbeats are sent every U(1, 2) tenths of the heartbeat timeout (1 s at multiplier 1). Entries
# or the commit index are sent every U(1, 2) times 50 ms (``CommitTimeout``).
HEARTBEATS_PER_S: Final = 1 / 0.15
ENTRIES_PER_S: Final = 1 / 0.075
RETRANSMIT_S: Final = 0.25
"""The first retransmission timeout of a mostly idle connection with 10 % packet loss."""


class Heartbeats(LossyConnection):
    """The two connections between two servers; ``stalled`` while packet loss stalls both.

    Stalls shorter than the leader's lease, half the heartbeat timeout, are left out. Validated
    against hashicorp/raft on lossy links (``raft_loss.csv`` in ``tests/fidelity/data/own``).
    """

    multiplier: Final[int]

    def __init__(self, kernel: Kernel, path: str, loss: PacketLoss, multiplier: int) -> None:
        self.multiplier = multiplier
        super().__init__(kernel, path, loss, shortest_s=0.5 * multiplier)

    def stalls_per_s(self) -> float:
        """Return the rate at which both connections stall together, per second."""
        p_stall = p_silence(self.loss.p, RETRANSMIT_S, self.shortest_s)
        heartbeat_stalls_per_s = HEARTBEATS_PER_S / self.multiplier * p_stall
        p_entries_stall_too = min(1.0, ENTRIES_PER_S * p_stall * self.shortest_s)
        return heartbeat_stalls_per_s * p_entries_stall_too

    def draw_stall_length_s(self) -> float:
        """Return the length of a stall of both connections, in seconds."""
        # For a stall of twice the length, both must lose one more packet (p squared), and they have
        # twice the time to overlap (times two).
        p_doubles = min(2.0 * self.loss.p**2, self.loss.p)
        return silence_s(p_doubles, RETRANSMIT_S, self.shortest_s, self.uniform())


LEADER_LEASE_S: Final = 0.5
# The lease starts at the last contact, up to 0.1 s before the partition. The leader checks it
# slightly after it expires.
_LEASE_CHECK_DELAY_NS: Final = from_seconds(0.05)


class Lease(Entity):
    """The lease timer of a leader without a quorum; ``length_ns`` is the minimum duration.

    In measurements, an isolated leader steps down after 0.475 to 0.62 s (median 0.52), and at
    multiplier 5 after 2.48 to 2.52 s (``raft_cuts.csv`` in ``tests/fidelity/data/own``).
    """

    server: Final[Server]
    length_ns: Final[int]
    expiry_timer: Final[Timer]

    def __init__(self, server: Server, multiplier: int) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.path}/lease")
        self.server = server
        self.length_ns = from_seconds(LEADER_LEASE_S * multiplier)
        self.expiry_timer = Timer(kernel, self.path)
        Watch(
            kernel, f"{self.path}/quorum", self._lacks_quorum, self._on_quorum_change, initial=False
        )

    def _lacks_quorum(self) -> bool:
        return self.server.role == "leader" and not self.server.has_quorum

    def _on_quorum_change(self, lacks_quorum: bool) -> None:
        self.expiry_timer.clear()
        if lacks_quorum:
            draw = self.kernel.stream(self.server.path, "lease")
            at_ns = self.kernel.now + self.length_ns + draw.between(0, _LEASE_CHECK_DELAY_NS)
            self.expiry_timer.set(at_ns, self._expire)

    def _expire(self) -> None:
        # A paused process steps down when it resumes.
        if self.server.process.running:
            self.server.step_down("lease")

    def on_resume(self, paused_ns: int) -> None:
        """Step down if the lease expired while the process was paused."""
        if paused_ns >= self.length_ns:
            self.server.step_down("lease")
