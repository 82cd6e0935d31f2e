"""The Consul servers: elections, the leader, and what a server knows without one.

Source: ``raft.go`` of hashicorp/raft (``runFollower``, ``runCandidate``, ``electSelf``,
``requestVote``). Both eras work alike; neither has pre-vote. So a server that was cut off disturbs
the cluster when it returns: it has raised its term at each failed election, the leader sees the
newer term and steps down, and the returning server cannot win with its older log. Measured, a cut
of up to a minute ends so 0.6 s after the heal, a cut of minutes after 5 s and at most 13 s
(``raft_cuts.csv`` in ``tests/fidelity/data/own``). Here it is always 0.2 s.

The quorum is counted over the servers that have a vote. A server that leaves on purpose loses it;
in ``new`` a dead one does too (``autopilot.py``).

Simplified: the votes of an election arrive at once (really 2 ms later). A candidate that becomes a
follower again keeps its timer. Elections that cannot succeed are not simulated but counted, when
the term matters; two candidates that are cut off together do not raise each other's term.
"""

from __future__ import annotations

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

# At multiplier 1; the election timeout is the same (raft, ``DefaultConfig`` in ``config.go``).
HEARTBEAT_TIMEOUT_S: Final = 1.0
# A new leader waits for a barrier and reads the state that only leaders keep (``leaderLoop`` in
# ``consul/leader.go``). How long that takes is an estimate, not measured.
ESTABLISH_LOW_NS: Final = from_seconds(0.05)
ESTABLISH_HIGH_NS: Final = from_seconds(0.5)


# A leader calls a server that refuses again after 10 ms, then after twice as long each time, at
# most 10.24 s (``backoff`` in raft's ``util.go``). Measured with raft 1.1.2, late calls come 13.4,
# 23.7 and 33.9 s after the kill (``raft_restarts.csv`` in ``tests/fidelity/data/own``).
_LONGEST_BACKOFF_NS: Final = from_seconds(10.24)
_LATE_TRIES_FROM_NS: Final = from_seconds(13.4)
# Consul's Raft transport times out after 10 s (``setupRaft`` in ``agent/consul/server.go``). Within
# that time, Linux sends the last SYN of a connection attempt after 7 s.
_TRANSPORT_TIMEOUT_NS: Final = from_seconds(10)
_LAST_SYN_NS: Final = from_seconds(7)


class Server(Entity):
    """One Consul server.

    ``known_leader`` is the leader it believes in: itself if it leads, None if it knows none.
    ``established``: it leads and has taken over, so it answers queries. ``stale_view`` is what it
    knew when it lost the leader; None while it hears of every commit. ``not_yet_called_by`` is a
    leader that has not noticed yet that this server is back. ``cannot_win_since_ns``: since when it
    stands for election without a chance (elections before that are counted); -1: it does not.

    ``suffrage`` is what the configuration of the others says: "none" if it is no longer in there,
    which it does not know itself. ``heard_a_leader``: since it started.
    """

    host: Final[str]
    process: Final[Process]
    network: Final[Network]
    catalogue: Final[Catalogue]
    era: Final[Era]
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
    heard_a_leader: bool = state(False)
    established: bool = state(False)
    stale_view: Snapshot | None = state(None)
    not_yet_called_by: Server | None = state(None)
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
        # Followers and candidates both wait U(1, 2) timeouts (``randomTimeout``), and both timeouts
        # are equal, so one loop serves the two.
        self.election_timer = Ticker(
            kernel,
            f"{self.path}/timer",
            self._election_grid(),
            self._would_ask_for_votes,
            self._ask_for_votes,
        )
        Watch(
            kernel,
            f"{self.path}/contact",
            self._leader_heard,
            self._leader_heard_changed,
            initial=None,
        )
        Watch(kernel, f"{self.path}/in-vain", self._cannot_win, self._cannot_win_changed, False)

    # What is true now ------------------------------------------------------------------------

    def reaches(self, other: Server) -> bool:
        """Whether a call from here to the other server is answered now."""
        if not (self.process.running and other.process.running):
            return False
        route = self.network.route(self.host, other.host)
        return route.tcp and not self.heartbeats[self.others.index(other)].stalled

    @property
    def voters(self) -> int:
        """How many servers have a vote, dead ones included."""
        return sum(1 for server in (self, *self.others) if server.suffrage == "voter")

    @property
    def majority(self) -> int:
        """How many servers make a quorum, itself included."""
        return self.voters // 2 + 1

    @computed
    def has_quorum(self) -> bool:
        """Whether it runs and reaches enough servers to commit, if it is the leader."""
        voters = [other for other in self.others if other.suffrage == "voter"]
        reached = sum(1 for other in voters if self.reaches(other))
        return self.process.running and reached + 1 >= self.majority

    @computed
    def leader_in_reach(self) -> Server | None:
        """The leader to which this server forwards a request now (itself, if it leads)."""
        known_leader = self.known_leader
        if known_leader is None or not (known_leader.role == "leader" and known_leader.established):
            return None
        if known_leader is self:
            return self if self.process.running else None
        return known_leader if self.reaches(known_leader) else None

    @property
    def index(self) -> int:
        """Its last log index. A candidate whose log is behind a voter's does not get the vote."""
        return self.catalogue.index if self.stale_view is None else self.stale_index

    # Followers and candidates ----------------------------------------------------------------

    def _election_grid(self, *key: str) -> Paired:
        timeout_ns, life = self.heartbeat_timeout_ns, self.process.incarnation
        stream = self.kernel.stream(self.path, "election-timer", str(life), *key)
        first_ns = self.kernel.now + timeout_ns + stream.between(0, timeout_ns)
        return Paired(first_ns, timeout_ns, 2 * timeout_ns, stream)

    def _leader_heard(self) -> Server | None:
        """Return the leader whose heartbeats arrive here now."""
        heard = [
            other
            for other in self.others
            if other.role == "leader"
            and (self.suffrage != "none" or other is self.final_caller)
            and other is not self.not_yet_called_by
            and self.reaches(other)
        ]
        return max(heard, key=lambda other: other.term, default=None)

    def _leader_heard_changed(self, leader: Server | None) -> None:
        self._count_failed_elections()
        if leader is None:
            if self.role != "leader":
                self._lose_contact()
        elif leader.term < self.term:
            self._depose(leader)
        else:
            if self.role == "leader":
                self.step_down("newer-term")
            self.role, self.term, self.known_leader = "follower", leader.term, leader
            self.heard_a_leader, self.stale_view = True, None
            self.heartbeat_timeout.disarm()

    def _depose(self, leader: Server) -> None:
        """Answer the leader's call with the term that this server raised while it was cut off.

        The leader steps down without adopting the term (``handleStaleTerm``). It learns the term
        of a voter in its next election. A server without a vote is not asked, so its term becomes
        known only through its own next vote request; a leader elected before that is deposed too.
        """
        leader.step_down("newer-term")
        self.final_caller = None
        if self.suffrage == "voter":
            leader.term = self.term
        elif not self.vote_request.pending:
            self.vote_request.set(self.election_timer.grid.after(self.kernel.now), self._share_term)

    def _share_term(self) -> None:
        self._count_failed_elections()
        for other in self.others:
            if other.known_leader is None and other.term < self.term and self.reaches(other):
                other.term = self.term

    def _lose_contact(self) -> None:
        """Note that heartbeats have ended; the last one came up to one heartbeat interval ago."""
        timeout_s = self.heartbeat_timeout_ns / 1e9
        between = Uniform(timeout_s / 10, timeout_s / 5)
        age_ns = between.first_residual_ns(self.kernel.stream(self.path, "last-contact"))
        self.heartbeat_timeout.arm(self.kernel.now - age_ns + self.heartbeat_timeout_ns)
        if self.stale_view is None:
            self.stale_index = self.catalogue.index
            self.stale_view = self.catalogue.snapshot()

    def _may_get_vote_of(self, other: Server) -> bool:
        """Return whether ``other`` would consider a vote request (``requestVote``).

        A server that knows a leader rejects the request. Since raft 32051c1 (January 2016) it makes
        an exception for that leader, so a deposed leader is re-elected after a single timeout.
        """
        both_vote = self.suffrage == "voter" and other.suffrage == "voter"
        is_free = other.known_leader is None or (other.known_leader is self and self.era == "new")
        return both_vote and is_free and self.reaches(other)

    def _may_win(self) -> bool:
        free = sum(1 for other in self.others if self._may_get_vote_of(other))
        return self.suffrage == "voter" and free + 1 >= self.majority

    def _would_ask_for_votes(self) -> bool:
        return (
            self.process.running
            and self.role != "leader"
            and self.heartbeat_timeout.due
            and (self.known_leader is not None or self._may_win())
        )

    def _cannot_win(self) -> bool:
        """Whether it stands for election at each timeout and cannot get enough votes."""
        waits = self.process.running and self.role != "leader" and self.heartbeat_timeout.due
        if self.suffrage == "nonvoter":
            return False
        return waits and self.known_leader is None and not self._may_win()

    def _cannot_win_changed(self, cannot_win: bool) -> None:
        self._count_failed_elections()
        self.cannot_win_since_ns = self.kernel.now if cannot_win else -1

    def _count_failed_elections(self) -> None:
        """Raise its term by one for each failed election that has not been counted yet."""
        since_ns, now = self.cannot_win_since_ns, self.kernel.now
        if since_ns >= 0:
            grid = self.election_timer.grid
            assert isinstance(grid, Paired)
            self.term += grid.count_until(now) - grid.count_until(since_ns)
            self.cannot_win_since_ns = now

    def _ask_for_votes(self) -> None:
        """Stand for election. A server that knows a leader refuses, and does not note the term."""
        if self._disk_too_slow():
            return
        self.known_leader = None
        if self.suffrage == "nonvoter":
            return
        self.role = "candidate"
        self.term += 1
        votes, highest = 1, self.term
        for other in self.others:
            if not self._may_get_vote_of(other):
                continue
            other._count_failed_elections()
            if other.term >= self.term:
                highest = max(highest, other.term)
                continue
            other.term, other.role, other.known_leader = self.term, "follower", None
            votes += self.index >= other.index
        if highest > self.term:
            self.term, self.role = highest, "follower"
        elif self.suffrage == "voter" and votes >= self.majority:
            self.lead()

    def _disk_too_slow(self) -> bool:
        return self.process.host.fsync_ns > self.heartbeat_timeout_ns

    # The leader ------------------------------------------------------------------------------

    def lead(self) -> None:
        """Become leader now, and serve the catalogue once established."""
        self.role, self.known_leader, self.stale_view = "leader", self, None
        self.heard_a_leader = True
        # Its first entry: a server that does not get it has the older log from here on.
        self.catalogue.index += 1
        self.heartbeat_timeout.disarm()
        self.record("leader-elected", term=self.term)
        term, draw = self.term, self.kernel.stream(self.path, "establish")
        at_ns = self.kernel.now + draw.between(ESTABLISH_LOW_NS, ESTABLISH_HIGH_NS)
        self.kernel.call_at(at_ns, self.establish_rank, lambda: self._establish(term))

    def _establish(self, term: int) -> None:
        if self.role == "leader" and self.term == term and self.process.alive:
            self.established = True
            self.record("leader-established", term=term)

    def commit(self, apply: Callable[[], object]) -> bool:
        """Write to the catalogue; return False, with nothing written, if that is impossible now.

        A leader whose disk takes longer for an fsync than the heartbeat timeout loses its place.
        This is an assumption about the effect. In the source heartbeats have a goroutine of their
        own (``heartbeat`` in ``replication.go``), so a slow disk alone only delays writes. But a
        host short of I/O can starve the whole process, and then the leader is lost (such a host:
        consul issue 1212).
        """
        if not (self.role == "leader" and self.established and self.has_quorum):
            return False
        if self._disk_too_slow():
            self.step_down("slow-fsync")
            return False
        apply()
        return True

    def step_down(self, reason: str) -> None:
        """Stop leading (no effect on a server that does not lead)."""
        if self.role == "leader":
            self.role, self.known_leader, self.established = "follower", None, False
            self.record("leader-lost", reason=reason)
            self._lose_contact()
            # ``runFollower`` starts a new timer.
            self.election_timer.regrid(self._election_grid("deposed", str(self.term)))

    # Its vote --------------------------------------------------------------------------------

    def leave(self) -> None:
        """Give up its vote before it stops on purpose; that takes a leader that can commit it.

        Source: ``Leave`` in ``consul/server.go``.
        """
        leader = self.leader_in_reach
        if leader is not None and leader.has_quorum:
            self.suffrage = "none"

    def remove(self, leader: Server) -> None:
        """Drop this server from the Raft configuration of ``leader``.

        In ``new``, the leader makes one last call to it once the current call has timed out
        (``replicate`` in ``replication.go``). If a partition heals by then, it deposes the leader.
        """
        if self.era == "new" and self.suffrage != "none" and self.process.alive:
            wait_ns = self.kernel.stream(self.path, "final-call").between(0, _TRANSPORT_TIMEOUT_NS)
            self.final_caller = leader
            self.final_call.set(self.kernel.now + wait_ns + _LAST_SYN_NS, self._end_final_call)
        self.suffrage = "none"

    def _end_final_call(self) -> None:
        self.final_caller = None

    def rejoin(self) -> None:
        """Be among the servers again: in 2015 with a vote at once, in ``new`` without one."""
        if self.suffrage == "none":
            self.suffrage = "voter" if self.era == "2015" else "nonvoter"

    # The life of the process -----------------------------------------------------------------

    def started(self) -> None:
        """Come up as a follower, with the log that is on disk, and without a known leader."""
        self.heard_a_leader = False
        self.heartbeat_timeout.arm(self.kernel.now)
        self._wait_to_be_called()
        self.election_timer.regrid(self._election_grid())

    def _wait_to_be_called(self) -> None:
        """Wait until the leader calls this server again, which is late after a long absence (2015).

        By then it has stood for election, and its newer term costs the leader its place: about 1.6
        s without a leader. Measured, 38 of 41 servers that were down for 25 to 35 s did this, half
        of those down for 15 s (here all), and none that was back within 6 s (``raft_restarts.csv``
        in ``tests/fidelity/data/own``). Since raft 1.3.7 the leader waits for at most half a
        heartbeat timeout.
        """
        self.not_yet_called_by = None
        now, life = self.kernel.now, self.process.incarnation
        overdue_ns = now - self.stopped_at_ns - _LATE_TRIES_FROM_NS
        if self.stopped_at_ns < 0 or overdue_ns < 0 or self.era == "new":
            return
        self.not_yet_called_by = next((one for one in self.others if one.role == "leader"), None)
        next_try_ns = now + _LONGEST_BACKOFF_NS - overdue_ns % _LONGEST_BACKOFF_NS
        self.kernel.call_at(next_try_ns, self.call_rank, lambda: self._called(life))

    def _called(self, life: int) -> None:
        if life == self.process.incarnation:
            self.not_yet_called_by = None

    def stopped(self) -> None:
        """Die. Term and log stay on disk."""
        self.stopped_at_ns = self.kernel.now
        self._count_failed_elections()
        self.step_down("stopped")
        self.role, self.known_leader = "follower", None

    def resumed(self, paused_ns: int) -> None:
        """Go on after the process stood still."""
        self.lease.resumed(paused_ns)

    def record(self, event: str, **fields: object) -> None:
        """Trace one event of this server."""
        self.catalogue.trace.add(self.kernel.now, self.path, event, **fields)


# Contact between the Consul leader and its followers: lost packets, and the leader's lease --------
#
# A leader has two connections to each follower. One carries heartbeats, the other entries and,
# every 50 to 100 ms, the commit index (``heartbeat`` and ``replicate`` in raft's
# ``replication.go``). Either counts as contact. So a follower misses its leader only while both
# connections are silent.
#
# A leader that cannot reach a quorum steps down when its lease ends (``checkLeaderLease`` in
# ``raft.go``). Until then it answers reads from old data, and cannot commit.


# A heartbeat every U(1, 2) tenths of the heartbeat timeout (1 s at multiplier 1); entries or the
# commit index every U(1, 2) times 50 ms (CommitTimeout).
HEARTBEATS_PER_S: Final = 1 / 0.15
ENTRIES_PER_S: Final = 1 / 0.075
WAIT_S: Final = 0.25
"""Until the first retransmission on a connection that is mostly idle and loses 10 %."""


class Heartbeats(LossyConnection):
    """The connections between two servers. ``stalled``: packet loss keeps both of them silent now.

    Silences shorter than the leader's lease, half of the heartbeat timeout, are left out. Held
    against hashicorp/raft on links that lose packets: ``raft_loss.csv`` in
    ``tests/fidelity/data/own``.
    """

    multiplier: Final[int]

    def __init__(self, kernel: Kernel, path: str, loss: PacketLoss, multiplier: int) -> None:
        self.multiplier = multiplier
        super().__init__(kernel, path, loss, shortest_s=0.5 * multiplier)

    def begins_per_s(self) -> float:
        """Return how often a second both connections fall silent together."""
        p_one = p_silence(self.loss.p, WAIT_S, self.shortest_s)
        one_per_s = HEARTBEATS_PER_S / self.multiplier * p_one
        return one_per_s * min(1.0, ENTRIES_PER_S * p_one * self.shortest_s)

    def length_s(self) -> float:
        """Return how long both stay silent, s."""
        # For a silence of twice the length both must lose one more packet (p squared), and there
        # is twice the time in which the two can meet (times two).
        p_doubles = min(2.0 * self.loss.p**2, self.loss.p)
        return silence_s(p_doubles, WAIT_S, self.shortest_s, self.uniform())


LEADER_LEASE_S: Final = 0.5
# The lease counts from the last contact, up to 0.1 s before the cut; the leader looks at it a
# little later than it ends.
_LOOKED_AT_WITHIN_NS: Final = from_seconds(0.05)


class Lease(Entity):
    """Runs while its server leads without a quorum. ``length_ns`` is the shortest that it lasts.

    Measured, a leader that is cut off steps down after 0.475 to 0.62 s (median 0.52), at multiplier
    5 after 2.48 to 2.52 s (``raft_cuts.csv`` in ``tests/fidelity/data/own``).
    """

    server: Final[Server]
    length_ns: Final[int]
    ending: Final[Timer]

    def __init__(self, server: Server, multiplier: int) -> None:
        kernel = server.kernel
        super().__init__(kernel, f"{server.path}/lease")
        self.server = server
        self.length_ns = from_seconds(LEADER_LEASE_S * multiplier)
        self.ending = Timer(kernel, self.path)
        Watch(kernel, f"{self.path}/quorum", self._lacks_quorum, self._run, False)

    def _lacks_quorum(self) -> bool:
        return self.server.role == "leader" and not self.server.has_quorum

    def _run(self, lacks_quorum: bool) -> None:
        self.ending.clear()
        if lacks_quorum:
            draw = self.kernel.stream(self.server.path, "lease")
            at_ns = self.kernel.now + self.length_ns + draw.between(0, _LOOKED_AT_WITHIN_NS)
            self.ending.set(at_ns, self._over)

    def _over(self) -> None:
        # A process that stands still finds out when it goes on.
        if self.server.process.running:
            self.server.step_down("lease")

    def resumed(self, paused_ns: int) -> None:
        """Step down if the lease has ended while the process stood still."""
        if paused_ns >= self.length_ns:
            self.server.step_down("lease")
