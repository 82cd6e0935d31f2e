"""Raft elections with randomised timeouts: split votes and the time without a leader.

Follows the analysis in Ongaro's dissertation ("Consensus: Bridging Theory and Practice", 2014,
chapter on leader election), in units of the minimum election timeout. Timeouts are uniform from 1
to 2 after the last heartbeat, heartbeats are 1/2 apart, and a message has latency l. The vote is
split if so many servers time out within l of the first that it cannot get a majority. As in the
analysis, heartbeats have no latency, and all timers, including the candidates', restart when the
first candidate's request arrives, so rounds do not overlap.
"""

from functools import partial
from math import comb
from typing import Final, NamedTuple

from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.distributions import Exponential, Uniform
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from tests.validation.exact.model import Family, Model, Row, Samples, ratio_of
from tests.validation.exact.parts import board_of, wear

UNIT_NS: Final = NS_PER_S
"""The minimum election timeout, simulated as one second."""

TIMEOUT: Final = Uniform(1.0, 2.0)
HEARTBEAT: Final = 0.5
_CRASHES: Final = 200
_BETWEEN_CRASHES_S: Final = 500.0


class Cluster(NamedTuple):
    """A cluster, the servers alive after the leader's crash, and the published figures."""

    servers: int
    alive: int
    latency: float
    printed_split: str
    printed_time: str = ""

    @property
    def majority(self) -> int:
        """The number of votes needed to win."""
        return self.servers // 2 + 1


CLUSTERS: Final = (
    Cluster(3, 2, 0.05, ".0975", "1.3328"),
    Cluster(3, 2, 0.2, ".3600", "2.3458"),
    Cluster(5, 4, 0.1, ".0523", "1.2217"),
    Cluster(5, 4, 0.2, ".1808", "1.6590"),
    Cluster(5, 3, 0.05, ".1426"),
    Cluster(5, 3, 0.2, ".4880"),
)


def p_split(cluster: Cluster) -> float:
    """Return the probability of a split vote in one round."""
    alive, latency = cluster.alive, cluster.latency
    too_many = alive - cluster.servers // 2
    return sum(
        comb(alive, k) * latency**k * (1 - latency) ** (alive - k)
        for k in range(too_many, alive + 1)
    )


def compute_mean_election_time(cluster: Cluster) -> float:
    """Return the mean time from the leader's crash to the next leader, in minimum timeouts."""
    round_length = 1 + 1 / (cluster.alive + 1) + cluster.latency
    return round_length / (1 - p_split(cluster)) + cluster.latency - HEARTBEAT / 2


class Election(Entity):
    """The election among the surviving servers.

    ``leader`` is None during an election. A round is one term: every server that times out before
    the first request arrives is a candidate in that term and votes for itself.
    """

    cluster: Final[Cluster]
    heartbeats: Final[Regular]
    latency_ns: Final[int]
    ranks: Final[tuple[int, ...]]
    leader: int | None = state(0)
    candidates: tuple[int, ...] = hidden(())
    rounds: int = hidden(0)
    splits: int = hidden(0)
    crashed_ns: int = hidden(0)
    elections: int = hidden(0)
    leaderless_ns: int = hidden(0)
    first_timeouts_ns: int = hidden(0)

    def __init__(self, kernel: Kernel, cluster: Cluster) -> None:
        super().__init__(kernel, "election")
        self.cluster = cluster
        period_ns = from_seconds(HEARTBEAT)
        self.heartbeats = Regular(phase_ns=0, period_ns=period_ns)
        self.latency_ns = from_seconds(cluster.latency)
        self.ranks = tuple(
            kernel.claim_rank(f"election/server/{number}") for number in range(cluster.alive)
        )

    def crash(self) -> None:
        """Crash the leader, if any; it is replaced once a new leader is elected."""
        if self.leader is None:
            return
        now = self.kernel.now
        self.leader, self.crashed_ns = None, now
        self.elections += 1
        last = self.heartbeats.last_tick_at_or_before(now)
        self._begin_round(now if last is None else last)

    def _begin_round(self, from_ns: int) -> None:
        self.candidates = ()
        self.rounds += 1
        waits = [
            TIMEOUT.sample_ns(self.kernel.stream("election", f"timeout/{number}"))
            for number in range(self.cluster.alive)
        ]
        first = min(waits)
        self.first_timeouts_ns += first
        request_arrives_ns = from_ns + first + self.latency_ns
        for number, wait_ns in enumerate(waits):
            # A server that receives a request before its own timeout does not become a candidate.
            if from_ns + wait_ns < request_arrives_ns:
                self._schedule(from_ns + wait_ns, number, partial(self._become_candidate, number))

    def _schedule(self, at_ns: int, number: int, call: partial[None]) -> None:
        self.kernel.call_at(at_ns, self.ranks[number], call)

    def _become_candidate(self, number: int) -> None:
        self.candidates = (*self.candidates, number)
        if len(self.candidates) == 1:
            self._schedule(
                self.kernel.now + self.latency_ns, number, partial(self._on_vote_request, number)
            )

    def _on_vote_request(self, first: int) -> None:
        """Count the votes; all servers that are not candidates vote for the first one."""
        votes = 1 + self.cluster.alive - len(self.candidates)
        if votes >= self.cluster.majority:
            self._schedule(self.kernel.now + self.latency_ns, first, partial(self._win, first))
        else:
            self.splits += 1
            self._begin_round(self.kernel.now)

    def _win(self, number: int) -> None:
        self.leaderless_ns += self.kernel.now - self.crashed_ns
        self.leader = number


def _run(cluster: Cluster, kernel: Kernel) -> list[float]:
    """Return rounds, split votes, the sum of first timeouts, elections and leaderless time."""
    election = Election(kernel, cluster)
    board = board_of(kernel)
    effect = Effect(election.crash, lambda: None)
    wear(kernel, board, "leader", effect, Exponential(_BETWEEN_CRASHES_S), cause="crash")
    kernel.run_until(from_seconds(_CRASHES * _BETWEEN_CRASHES_S))
    return [
        election.rounds,
        election.splits,
        to_seconds(election.first_timeouts_ns),
        election.elections,
        to_seconds(election.leaderless_ns),
    ]


def _make_rows(cluster: Cluster, samples: Samples) -> list[Row]:
    rounds, splits, timeouts, elections, leaderless = samples.T
    first = 1 + 1 / (cluster.alive + 1)
    name = f"{cluster.servers} servers, {cluster.alive} alive, latency {cluster.latency:g}"
    split = ratio_of(splits, rounds)
    time = ratio_of(leaderless, elections)
    return [
        Row(f"{name}: P(split vote)", p_split(cluster), *split, printed=cluster.printed_split),
        Row("    first timeout of a round", first, *ratio_of(timeouts, rounds)),
        Row(
            "    time without a leader",
            compute_mean_election_time(cluster),
            *time,
            printed=cluster.printed_time,
        ),
    ]


FAMILY: Final = Family(
    "Raft elections, times in minimum election timeouts",
    tuple(
        Model(
            f"raft/{cluster.servers}/{cluster.alive}/{cluster.latency:g}",
            partial(_run, cluster),
            partial(_make_rows, cluster),
            500,
            30,
        )
        for cluster in CLUSTERS
    ),
)
