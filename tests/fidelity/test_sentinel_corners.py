"""Test corner cases during a Sentinel failover against ``sentinel.c`` of Redis 7.0.

Each docstring names the function in the Redis source, and the measurement if there is one. The
hosts a, b and c each run a Sentinel and a Redis server; the master is on a.
"""

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine
from tests.support.sentinel_worlds import log_of, only, trial

FIVE_HOSTS = (
    *(f"hosts.{host}={{site: lan, boot: 30s}}" for host in "de"),
    "redis.foo.replicas=[b, c, d, e]",
)
RESTART_TIMES = 24
RECONF_SENT = "+slave-reconf-sent"


@pytest.mark.parametrize("share", range(RESTART_TIMES))
def test_a_leader_restarted_after_the_promotion_knows_the_new_master(share: int) -> None:
    """If this fails, the leader demotes the new master (``rewriteConfigSentinelOption``)."""
    options = {"until_s": 360, "replication": share}
    leader = only(log_of(trial("kill redis@a at 60s", **options)).first("+elected-leader")).entity
    restart = f"restart {leader} at {65 + 3 * share / RESTART_TIMES:.2f}s after 2s"
    finished = trial("kill redis@a at 60s", restart, **options)
    group = finished.world.managers["foo"].group
    answers = {member.reported_master for member in group.members}
    assert len(answers) == 1 and answers != {"redis@a"}


def test_a_ring_of_replicas_keeps_its_data() -> None:
    """If this fails, two replicas of each other loop forever (``syncCommand``, NOMASTERLINK)."""
    finished = trial("kill redis@a at 1s", until_s=30)
    store = finished.world.stores["foo"]
    first, second = (store.servers[f"redis@{host}"] for host in "bc")
    first.replicaof(second)
    second.replicaof(first)
    finished.world.kernel.run_until(finished.world.kernel.now + 10 * NS_PER_S)
    assert {first.role, second.role} == {"slave"}
    assert first.current_head().offset == pytest.approx(second.current_head().offset)
    assert not first.follows and not second.follows


def test_a_ring_of_three_keeps_replicating() -> None:
    """If this fails, reading the offsets of a replication ring never terminates."""
    finished = trial("hang redis@a at 1s for 10ms", until_s=20)
    kernel, servers = finished.world.kernel, finished.world.stores["foo"].servers
    first, second, third = (servers[f"redis@{host}"] for host in "abc")
    third.replicaof(second)
    kernel.run_until(kernel.now + 10 * NS_PER_S)
    assert third.follows
    first.replicaof(third)
    kernel.run_until(kernel.now + 10 * NS_PER_S)
    assert {server.role for server in (first, second, third)} == {"slave"}
    assert all(server.current_head().offset >= 0 for server in (first, second, third))


def test_a_returned_master_that_was_not_converted_is_not_chosen() -> None:
    """If this fails, the old master is promoted although its recorded offset is 0.

    ``compareSlavesForPromotion``: a master's INFO has no replica offset.
    """
    chosen = []
    for replication in range(16):
        faults = ("hang redis@a at 60s for 6.5s", "kill redis@c at 71s")
        log = log_of(trial(*faults, until_s=95, replication=replication))
        names = [event.words["name"] for event in log.find_all("+selected-slave")]
        if names[0] == "redis@c" and len(names) > 1:
            chosen.append(names[1])
    assert len(chosen) > 4 and set(chosen) == {"redis@b"}


def test_a_replica_of_the_wrong_master_is_corrected_during_a_failover_too() -> None:
    """If this fails, a failover in progress blocks the correction of a replica.

    ``sentinelRefreshInstanceInfo`` only tests whether, and for how long, the master looks sane.
    This failover is manual, so the master is healthy. It waits for a hung replica, and the other
    Sentinels, which would also correct the replica, are paused.
    """
    sets = ("sentinel.foo.failover-timeout=30s", "redis.foo.replica-priorities={c: 0}")
    hung = (f"hang {process} at 40s for 60s" for process in ("redis@b", "s2@b", "s3@c"))
    finished = trial(*hung, until_s=20, sets=sets)
    kernel, store = finished.world.kernel, finished.world.stores["foo"]
    store.servers["redis@c"].replicaof(store.servers["redis@b"])
    kernel.run_until(finished.start_ns + 41 * NS_PER_S)
    leader = finished.world.managers["foo"].group.members[0]
    assert leader.failover.force()
    kernel.run_until(finished.start_ns + 70 * NS_PER_S)
    assert leader.is_failing_over
    assert log_of(finished).first("+fix-slave-config", entity=leader.name)


def test_a_replica_of_an_aborted_promotion_keeps_its_offset() -> None:
    """If this fails, the second leader never chooses the replica that was already promoted.

    ``sentinelRefreshInstanceInfo``: a master's INFO leaves ``slave_repl_offset`` unchanged. The
    first leader dies after +promoted-slave. Measured (``M4b_kill_promoted`` in ``data/own``), the
    next leader chose the same replica in 49 of 60 trials. It chose the other replica if its last
    INFO from the promoted one predated the last write.
    """
    sets = ("sentinel.foo.failover-timeout=10s",)
    same = []
    for replication in range(40):
        options = {"sets": sets, "replication": replication}
        promoted = only(
            log_of(trial("kill redis@a at 60s", until_s=70, **options)).first("+promoted-slave")
        )
        kill = f"kill {promoted.entity} at {60.003 + promoted.at_s:.3f}s"
        log = log_of(trial("kill redis@a at 60s", kill, until_s=90, **options))
        later_choices = [event.words["name"] for event in log.find_all("+selected-slave")][1:]
        same += [later_choices[0] == promoted.words["name"]] if later_choices else []
    assert len(same) > 30 and 0.6 < sum(same) / len(same) < 0.95


def hang_before_reconfiguration(sets: tuple[str, ...]) -> tuple[EventLog, str]:
    """Hang the first replica just before it is reconfigured; return the log and its name."""
    first_sent = only(
        log_of(trial("kill redis@a at 60s", until_s=100, sets=sets)).first(RECONF_SENT)
    )
    name = str(first_sent.words["name"])
    faults = ("kill redis@a at 60s", f"hang {name} at {60 + first_sent.at_s - 0.02:.3f}s")
    return log_of(trial(*faults, until_s=150, sets=sets)), name


def test_a_stuck_replica_blocks_the_following_ones() -> None:
    """If this fails, a stuck replica is skipped although parallel-syncs is 1.

    ``sentinelFailoverReconfNextSlave``: the failover ends after failover-timeout (60 s), in the
    same tick as the switch, which frees the connections. The other replicas are corrected only
    later, by +fix-slave-config.
    """
    log, stuck = hang_before_reconfiguration(FIVE_HOSTS)
    promoted = only(log.first("+promoted-slave"))
    over = only(log.first("+failover-end-for-timeout")).at_s
    assert over == pytest.approx(promoted.at_s + 60, abs=0.3)
    assert only(log.first("+failover-end")).at_s == over
    assert log.first("-slave-reconf-sent-timeout") is None
    assert [event.words["name"] for event in log.find_all(RECONF_SENT)] == [stuck]
    others = {f"redis@{host}" for host in "bcde"} - {stuck, promoted.words["name"]}
    followed = {
        event.entity: event.at_s for event in log.find_all("role", master=promoted.words["name"])
    }
    assert others <= set(followed) and all(followed[replica] > over for replica in others)


def test_with_two_parallel_syncs_a_stuck_replica_is_skipped() -> None:
    """If this fails, with parallel-syncs 2 a replica is not skipped after 10 s without progress.

    With a down-after of 5 s it would be SDOWN by then, and those replicas are skipped anyway.
    """
    two = ("sentinel.foo.parallel-syncs=2", "sentinel.foo.down-after-milliseconds=20s")
    log, stuck = hang_before_reconfiguration((*FIVE_HOSTS, *two))
    sent = only(log.first(RECONF_SENT, name=stuck))
    timeout = only(log.first("-slave-reconf-sent-timeout", name=stuck))
    assert timeout.at_s == pytest.approx(sent.at_s + 10, abs=0.3)
    assert log.first("+failover-end-for-timeout") is None


def test_no_timeout_while_the_promoted_replica_is_down() -> None:
    """If this fails, Sentinel switches to a dead server (``sentinelFailoverDetectEnd``)."""
    faults = ("hang redis@a at 60s for 6s", "kill redis@c at 68s", "kill redis@b at 68s")
    promotions = 0
    for replication in range(6):
        log = log_of(trial(*faults, until_s=260, replication=replication))
        promotions += len(log.find_all("+promoted-slave"))
        assert log.first("+failover-end-for-timeout") is None
    assert promotions > 3


def test_an_unreachable_sentinel_does_not_vote() -> None:
    """If this fails, vote requests arrive over a one-way link, although TCP needs both."""
    log = log_of(trial("isolate a at 60s for 30s outbound", until_s=89))
    assert log.first("+elected-leader") is not None
    assert log.find_all("+vote-for-leader", entity="s1@a") == []


def test_a_sentinel_in_tilt_sends_no_queries() -> None:
    """If this fails, Sentinel 2 knows of the failure in the very tick in which TILT ends.

    ``sentinelHandleRedisInstance`` returns early in TILT, so Sentinel 2 must ask the others after
    the TILT. It cannot reach the master, which dies during the TILT; Sentinel 3 notices.
    """
    alone = ("kill s1@a at 50s", "cut a-b at 60s", "hang s2@b at 70s for 3s", "kill redis@a at 76s")
    for replication in range(4):
        log = log_of(trial(*alone, until_s=106, replication=replication))
        left = only(log.first("-tilt", entity="s2@b"))
        agreed = only(log.first("+odown", entity="s2@b"))
        assert left.at_s < agreed.at_s < left.at_s + 0.25


def test_down_reports_carry_over_to_the_new_master() -> None:
    """If this fails, a Sentinel forgets the others' "down" reports when the master changes.

    ``sentinelResetMasterAndChangeAddress`` keeps their records and flags. With a down-after of 1 s,
    Sentinel 1 loses the new master while those reports are under 5 s old, and fails over a master
    that only it cannot see. This does not affect a leader: it switches last, after the others have
    withdrawn their reports.
    """
    sets = ("sentinel.foo.down-after-milliseconds=1s",)
    kill = "kill redis@a at 60s"
    lags = []
    for replication in range(6):
        options = {"until_s": 75, "sets": sets, "replication": replication}
        first = log_of(trial(kill, **options))
        if only(first.first("+elected-leader")).entity == "s1@a":
            continue
        switch = only(first.first("+switch-master", entity="s1@a"))
        name = str(switch.words["new"])
        cut = f"cut a-{name.partition('@')[2]} at {60.2 + switch.at_s:.3f}s"
        log = log_of(trial(kill, cut, **options))
        alone = only(log.first("+sdown", entity="s1@a", name=name, role="master"))
        agreed = only(log.first("+odown", entity="s1@a", name=name))
        lags.append(agreed.at_s - alone.at_s)
    assert len(lags) >= 2 and max(lags) < 0.01


def test_a_candidate_does_not_vote_in_a_newer_epoch() -> None:
    """If this fails, a rival loses a vote; ``sentinelGetLeader`` votes in the attempt's epoch."""
    sets = ("sentinel.foo.quorum=1",)
    alone = ("kill s2@b at 50s", "kill s3@c at 50s", "kill redis@a at 60s")
    finished = trial(*alone, until_s=67, sets=sets)
    kernel, group = finished.world.kernel, finished.world.managers["foo"].group
    (candidate,) = (member for member in group.members if member.name == "s1@a")
    assert candidate.failover.stage == "wait-start"
    newer = candidate.current_epoch + 1
    candidate.adopt_epoch(newer)
    kernel.run_until(kernel.now + 2 * NS_PER_S)
    assert candidate.failover.stage == "wait-start"
    assert candidate.election.vote(newer, "s2@b") == ("s2@b", newer)


@pytest.mark.parametrize(("priorities", "chosen"), [("c: 10", "redis@c"), ("b: 10", "redis@b")])
def test_the_lowest_priority_is_promoted(priorities: str, chosen: str) -> None:
    """If this fails, replica-priority has no effect (``compareSlavesForPromotion``)."""
    for rule, expected in ((priorities, {chosen}), ("b: 0, c: 0", set())):
        sets = (f"redis.foo.replica-priorities={{{rule}}}",)
        logs = [
            log_of(trial("kill redis@a at 60s", until_s=75, sets=sets, replication=replication))
            for replication in range(4)
        ]
        assert {
            event.words["name"] for log in logs for event in log.find_all("+selected-slave")
        } == expected


def test_slaveof_no_one_is_sent_a_tick_after_its_state_is_logged() -> None:
    """If this fails, the model logs the command a tick earlier than a real Sentinel does.

    ``sentinelFailoverSelectSlave`` logs the state at the selection, and the next state is logged
    when the command is sent. In all trials of ``data/own`` that have both lines,
    +failover-state-wait-promotion follows 0.07 s later.
    """
    log = log_of(trial("kill redis@a at 60s", until_s=75))
    chosen = only(log.first("+selected-slave"))
    to_send = only(log.first("+failover-state-send-slaveof-noone"))
    sent = only(log.first("+failover-state-wait-promotion"))
    assert to_send.at_s == chosen.at_s and to_send.words["name"] == chosen.words["name"]
    assert 0.05 < sent.at_s - chosen.at_s < 0.11


def test_a_new_record_logs_a_role_change() -> None:
    """If this fails, the old master's -role-change is not logged.

    ``createSentinelRedisInstance`` sets ``role_reported`` to the configured role. Measured
    (``M3b_hoststop20`` in ``data/own``), the event comes at the first INFO, 20.0 to 20.1 s after
    the master and its Sentinel were stopped for 20 s.
    """
    faults = ("hang redis@a at 60s for 20s", "hang s1@a at 60s for 20s")
    log = log_of(trial(*faults, until_s=82))
    role_changes = log.find_all("-role-change", name="redis@a")
    assert {event.entity for event in role_changes} == {"s1@a", "s2@b", "s3@c"}
    assert all(20 < event.at_s < 20.3 for event in role_changes)
    assert log.first("+role-change", name="redis@a") is None


@pytest.mark.slow
def test_replicas_are_reconfigured_in_hash_table_order() -> None:
    """If this fails, the dead replica is always reconfigured first, and blocks the others.

    ``dictGetIterator`` over ``master->slaves`` gives each Sentinel its own order; within a bucket,
    the newest entry comes first. Measured (``M11_five_two_down`` and ``M11b`` in ``data/own``), the
    dead replica, which the master lists first, was first in 20 of 108 trials, second in 40 and
    third in 48.
    """
    sets = (*FIVE_HOSTS, "sentinel.foo.processes={s1: a, s2: b, s3: c, s4: d, s5: e}")
    two_down = ("down a at 60s", "down b at 60s")
    places = []
    for replication in range(60):
        quorum = (*sets, "sentinel.foo.quorum=3")
        log = log_of(trial(*two_down, until_s=75, sets=quorum, replication=replication))
        order = [event.words["name"] for event in log.find_all(RECONF_SENT)]
        places.append(order.index("redis@b"))
    assert set(places) == {0, 1, 2}
    assert places.count(0) < places.count(2) < 2 / 3 * len(places)


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_all_engines_agree(engine: Engine) -> None:
    """If this fails, a guard of the state machine is narrower than its action."""
    faults = ("kill redis@a at 6s", "hang redis@d at 11.3s", "restart s2@b at 12s after 2s")
    traces = [
        trial(*faults, until_s=100, sets=FIVE_HOSTS, engine=engine_name).world.trace.records
        for engine_name in (engine, "fast")
    ]
    assert traces[0] == traces[1]


def test_an_old_master_is_not_demoted_while_it_loads_its_data() -> None:
    """If this fails, Redis obeys REPLICAOF while loading (no LOADING flag in replicaof.json)."""
    sets = ("redis.foo.appendonly=yes", "redis.foo.dataset.load-time=1min")
    log = log_of(trial("restart redis@a at 60s after 20s", until_s=200, sets=sets))
    loaded_s = only(log.first("started", entity="redis@a")).at_s + 60
    assert only(log.first("+convert-to-slave")).at_s < loaded_s
    obeys_s = only(log.first("role", entity="redis@a", role="slave")).at_s
    assert loaded_s < obeys_s < loaded_s + 11
