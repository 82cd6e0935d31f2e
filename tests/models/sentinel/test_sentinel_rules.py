"""Individual rules of Sentinel, each checked directly against ``sentinel.c`` of Redis 7.0.15."""

from itertools import chain, pairwise, repeat

import pytest

from sengu.models.sentinel.link import LateAnswers
from sengu.models.sentinel.redis_view import RedisView
from sengu.models.sentinel.sentinel import Sentinel
from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from tests.support.sentinel_worlds import trial


class Cluster:
    """An idle ``sentinel-3-hosts``: down-after 5 s, failover-timeout 60 s and quorum 2.

    The master and s1 run on a, a replica and s2 on b, and a replica and s3 on c.
    """

    def __init__(self, *sets: str, replication: int = 0) -> None:
        self.world = trial(until_s=1, sets=sets, replication=replication).world
        self.kernel = self.world.kernel
        self.processes = self.world.processes
        self.s1, self.s2, self.s3 = self.world.managers["foo"].group.members

    def run(self, seconds: float) -> None:
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def kill(self, *names: str) -> None:
        for name in names:
            self.processes[name].kill()

    def hang(self, name: str, seconds: float) -> None:
        self.processes[name].hang()
        self.run(seconds)
        self.processes[name].end_hang()
        self.kernel.settle()

    def cut(self, first: str, second: str, by: int = 1) -> None:
        """Partition two hosts, or heal the partition with ``by=-1``."""
        self.world.network.fault_path(first, second).dropping += by
        self.world.network.fault_path(second, first).dropping += by

    def times_s(self, event: str, entity: str = "") -> list[float]:
        return [
            to_seconds(record.time_ns)
            for record in self.world.trace.records
            if record.event == event and entity in ("", record.entity)
        ]


def view_of(sentinel: Sentinel, address: str) -> RedisView:
    return next(view for view in sentinel.views if view.address == address)


# Elections ----------------------------------------------------------------------------------------


def test_a_majority_below_the_quorum_does_not_elect() -> None:
    """With quorum 3, two of three votes do not promote a replica (``sentinelGetLeader``)."""
    sentinel = Cluster("sentinel.foo.quorum=3").s1
    sentinel.election.vote(1, sentinel.name)
    winners = []
    for peer in sentinel.peers:
        peer.vote, peer.vote_epoch = sentinel.name, 1
        winners.append(sentinel.election.winner(1))
    assert winners == ["", sentinel.name]


def test_a_lost_election_ends_after_10_s_and_is_retried_after_twice_the_timeout() -> None:
    """A Sentinel without a majority neither waits too long for votes nor retries too early."""
    cluster = Cluster("sentinel.foo.quorum=1")
    cluster.kill("s2@b", "s3@c", "redis@a")
    cluster.run(260)
    attempts_s = cluster.times_s("+try-failover")
    assert len(attempts_s) == 3
    # Each attempt adds a random delay of up to 1 s, and then waits for a tick.
    assert all(120 <= later - earlier <= 121.2 for earlier, later in pairwise(attempts_s))
    assert 10 <= cluster.times_s("-failover-abort-not-elected")[0] - attempts_s[0] <= 11.2


def test_only_a_forced_failover_skips_the_election() -> None:
    """SENTINEL FAILOVER needs no majority, but later automatic failovers do."""
    cluster = Cluster("sentinel.foo.quorum=1")
    cluster.kill("s2@b", "s3@c")
    assert cluster.s1.failover.force()
    cluster.run(30)
    assert cluster.s1.master != "redis@a"
    cluster.kill(cluster.s1.master)
    cluster.run(30)
    assert len(cluster.times_s("+try-failover")) == 2
    assert len(cluster.times_s("+elected-leader")) == 1


def test_an_answered_peer_is_not_asked_at_every_tick() -> None:
    """If this fails, peers would be polled ten times a second, and ODOWN would come too early."""
    cluster = Cluster()
    cluster.cut("a", "b")
    cluster.run(10)
    peer = next(peer for peer in cluster.s2.peers if peer.address == "s3@c")
    assert cluster.s2.master_sdown
    assert not peer.is_unanswered


# Promotion and reconfiguration --------------------------------------------------------------------


@pytest.mark.parametrize(("cut_s", "is_promotable"), [(45, True), (65, False)])
def test_a_replica_is_promotable_for_ten_down_after_periods_without_its_master(
    cut_s: int, is_promotable: bool
) -> None:
    """A recent replica is promoted, but a stale one is not (``sentinelSelectSlave``)."""
    cluster = Cluster("redis.foo.repl-timeout=5s", "redis.foo.replica-priorities={c: 0}")
    cluster.cut("a", "b")
    cluster.run(cut_s)
    assert cluster.s3.failover.force() == is_promotable


@pytest.mark.parametrize("is_down", [False, True])
def test_a_failover_does_not_end_while_the_promoted_replica_is_down(is_down: bool) -> None:
    """Sentinel does not switch to a master that is down (``sentinelFailoverDetectEnd``)."""
    sentinel = Cluster().s1
    promoted = view_of(sentinel, "redis@b")
    sentinel.failover.stage, sentinel.failover.chosen = "reconf-slaves", promoted
    view_of(sentinel, "redis@c").reconf = "done"
    promoted.sdown = is_down
    assert sentinel.failover.is_step_due != is_down


@pytest.mark.parametrize(("down_ago_s", "may_convert"), [(7, False), (9, True)])
def test_a_server_that_was_recently_down_is_not_demoted(down_ago_s: int, may_convert: bool) -> None:
    """No master is demoted before hellos can arrive (``sentinelRedisInstanceNoDownFor``)."""
    cluster = Cluster()
    view = view_of(cluster.s1, "redis@b")
    view.down_since_ns = cluster.kernel.now - down_ago_s * NS_PER_S
    assert view.may_convert() == may_convert


@pytest.mark.parametrize("replication", range(3))
def test_a_promotion_is_announced_at_the_next_tick(replication: int) -> None:
    """Peers need not wait up to 2 s for a hello (``sentinelForceHelloUpdateForMaster``)."""
    cluster = Cluster(replication=replication)
    cluster.kill("redis@a")
    cluster.run(15)
    (promoted_s,) = cluster.times_s("+promoted-slave")
    updates_s = cluster.times_s("+config-update-from")
    assert len(updates_s) == 2
    assert max(updates_s) - promoted_s < 0.15


def test_a_server_relays_a_hello_to_its_subscribers() -> None:
    """A relayed hello crosses the network between the Redis server and the listener."""
    cluster = Cluster()
    cluster.cut("a", "c")
    cluster.world.network.fault_path("b", "c").added_delay_ns = 3 * NS_PER_S
    cluster.s1.adopt_epoch(5)
    cluster.run(2.9)
    assert (cluster.s2.current_epoch, cluster.s3.current_epoch) == (5, 0)
    cluster.run(3)
    assert cluster.s3.current_epoch == 5


# INFO and PING ------------------------------------------------------------------------------------


def test_replicas_are_polled_every_second_only_during_trouble() -> None:
    """Healthy replicas are not polled too often, and the period is never under a second."""
    cluster = Cluster("sentinel.foo.quorum=1")
    view = view_of(cluster.s1, "redis@b")
    assert not view.is_fast_polling
    cluster.kill("s2@b", "s3@c", "redis@a")
    while not view.is_fast_polling:
        cluster.kernel.step()
    assert view.info_phase_ns - view.info_ns > NS_PER_S


def test_an_overdue_info_is_answered_when_the_link_recovers() -> None:
    """If this fails, Sentinel needs up to 10 s more to learn a returned server's role."""
    cluster = Cluster()
    cluster.hang("redis@b", 15)
    assert view_of(cluster.s1, "redis@b").last_answer_ns() == cluster.kernel.now


def test_an_info_at_the_same_tick_as_a_command_shows_its_effect() -> None:
    """If this fails, a promotion at an INFO tick would be noticed one period too late."""
    cluster = Cluster()
    view, kernel = view_of(cluster.s1, "redis@b"), cluster.kernel
    tick_ns = view.info.grid.first_tick_after(kernel.now)
    kernel.call_at(tick_ns, kernel.claim_rank("command"), view.send_replicaof_no_one)
    kernel.run_until(tick_ns + from_seconds(0.01))
    assert view.seen.role == "master"


def test_the_last_pong_ages_from_the_last_ping_before_a_silence() -> None:
    """A replica that has been silent only for a moment can still be promoted."""
    cluster = Cluster()
    cluster.processes["redis@b"].hang()
    cluster.run(2)
    assert 2 <= to_seconds(view_of(cluster.s1, "redis@b").link.pong_age_ns()) <= 3.2


@pytest.mark.parametrize("hang_s", [3.0, 3.5])
def test_the_next_ping_is_due_a_period_after_a_late_reply(hang_s: float) -> None:
    """If this fails, a late reply would not reset the phase of the PINGs."""
    cluster = Cluster()
    cluster.hang("redis@b", hang_s)
    now = cluster.kernel.now
    next_ping_ns = view_of(cluster.s1, "redis@b").link.ping.grid.first_tick_after(now)
    assert 1 <= to_seconds(next_ping_ns - now) <= 1.15


def test_a_killed_master_is_down_after_down_after_and_two_ticks() -> None:
    """After a reset, the first unanswered PING is not delayed by up to a second."""
    cluster = Cluster()
    killed_s = to_seconds(cluster.kernel.now)
    cluster.kill("redis@a")
    cluster.run(6.5)
    for sentinel in (cluster.s1, cluster.s2, cluster.s3):
        assert 5 <= cluster.times_s("+sdown", sentinel.name)[0] - killed_s <= 5.21


def test_a_connection_attempt_succeeds_with_the_first_syn_after_a_partition() -> None:
    """A link connects neither through a partition nor as late as the retry after it heals."""
    cluster = Cluster()
    link = view_of(cluster.s1, "redis@b").link
    cluster.kill("redis@b")
    cluster.kernel.settle()
    cluster.cut("a", "b")
    cluster.processes["redis@b"].start()
    cluster.run(12)
    assert not link.connected
    cluster.cut("a", "b", -1)
    cluster.kernel.settle()
    while not link.tcp.is_delivering:
        cluster.kernel.step()
    assert link.connected


# Packet loss --------------------------------------------------------------------------------------

LOST, ARRIVES = 1e-9, 0.99
"""Uniform numbers with which a packet is lost, and with which it arrives."""


def stall_s(monkeypatch: pytest.MonkeyPatch, age_s: float, *draws: float) -> float:
    """Return the stall at 30 % loss of a connection of this age that never recovers by itself.

    ``draws`` decide the fate of the packets of its replacement.
    """
    cluster = Cluster()
    stalls = view_of(cluster.s1, "redis@b").link.late_answers
    stalls.loss.add(0.3)
    stalls.opened_ns = cluster.kernel.now - from_seconds(age_s)
    uniforms = chain([LOST], draws, repeat(LOST))
    monkeypatch.setattr(LateAnswers, "uniform", lambda self: next(uniforms))
    return stalls.draw_stall_length_s()


@pytest.mark.parametrize(("age_s", "closed_s"), [(20, 2.5), (5, 10)])
def test_a_stalled_connection_is_replaced_after_half_of_down_after_if_15_s_old(
    monkeypatch: pytest.MonkeyPatch, age_s: float, closed_s: float
) -> None:
    """A link reconnects under the two conditions of ``sentinelCheckSubjectivelyDown``."""
    length_s = stall_s(monkeypatch, age_s, ARRIVES, ARRIVES, ARRIVES)
    assert length_s == pytest.approx(closed_s + 0.11, abs=0.01)


def test_a_peer_that_has_received_a_syn_retransmits_its_reply(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, a lost SYN-ACK would need a second SYN to arrive, making stalls too long."""
    # With two SYN-ACKs under way, 0.2 is above the probability 0.3**2 that both are lost.
    length_s = stall_s(monkeypatch, 20, ARRIVES, LOST, 0.2, ARRIVES)
    assert length_s == pytest.approx(2.5 + 0.11 + 1, abs=0.03)
