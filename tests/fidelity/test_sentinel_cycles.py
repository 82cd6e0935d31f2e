"""Test that Sentinel sends PING, INFO and hello messages when ``sentinel.c`` of Redis 7.0 does.

Each docstring names the function in the Redis source, and the measurement if there is one.
"""

from collections.abc import Callable
from statistics import median

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.sentinel.group import SentinelGroup
from sengu.models.sentinel.peer_view import PeerView
from sengu.models.sentinel.sentinel import Sentinel
from sengu.sim.clock import NS_PER_S
from sengu.sim.watch import Watch
from tests.support.sentinel_worlds import log_of, only, trial

TICK_S = 0.11
DOWN_AFTER_S = 5.0


@pytest.mark.parametrize("replication", range(4))
def test_the_next_ping_counts_from_the_last_answer(replication: int) -> None:
    """If this fails, a late reply does not set the phase of the PINGs.

    ``sentinelPingReplyCallback``: Redis c replies to all Sentinels at 63 s, so each sends its next
    PING at 64 s. That PING detects a failure that began in between.
    """
    faults = ("hang redis@c at 60s for 3s", "hang redis@c at 63.2s for 20s")
    log = log_of(trial(*faults, until_s=75, replication=replication))
    down = [event.at_s for event in log.find_all("+sdown", name="redis@c")]
    assert len(down) == 3
    assert all(3 + 1 + DOWN_AFTER_S < at_s < 3 + 1 + DOWN_AFTER_S + 2 * TICK_S for at_s in down)


def test_a_hang_between_two_pings_does_not_shift_their_phase() -> None:
    """If this fails, a silence without a pending PING shifts the phase."""
    delays_s = []
    for replication in range(6):
        faults = ("hang redis@c at 60s for 20ms", "hang redis@c at 60.1s for 20s")
        log = log_of(trial(*faults, until_s=75, replication=replication))
        delays_s += [
            event.at_s - 0.1 - DOWN_AFTER_S for event in log.find_all("+sdown", name="redis@c")
        ]
    assert min(delays_s) < 0.3 and max(delays_s) > 0.8


def test_cycles_that_began_together_drift_apart() -> None:
    """If this fails, Sentinels that were answered together ping in step forever.

    ``sentinelTimer`` draws a new hz at each tick, so they stay in step for only about a minute.
    """
    spreads_s = []
    for replication in range(6):
        faults = ("hang redis@c at 60s for 3s", "hang redis@c at 960s for 20s")
        log = log_of(trial(*faults, until_s=975, replication=replication))
        down = [event.at_s for event in log.find_all("+sdown", name="redis@c")]
        spreads_s.append(max(down) - min(down))
    assert max(spreads_s) < 1.2 and sum(spread > 2 * TICK_S for spread in spreads_s) >= 4


def test_a_sentinel_queries_its_peers_at_every_tick_until_they_reply(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, too few elections between sites fail (see the model card).

    ``sentinelAskMasterStateToOtherSentinels`` waits one second from the last reply. Replies take
    80 ms, and most ticks come sooner. So two Sentinels that detect the failure within a tick learn
    of each other at the same time.
    """
    query_times_s: list[float] = []
    send_down_query = PeerView.send_down_query

    def record_query(peer: PeerView) -> None:
        if peer.sentinel.name == "s1@a":
            query_times_s.append(peer.kernel.now / NS_PER_S)
        send_down_query(peer)

    monkeypatch.setattr(PeerView, "send_down_query", record_query)
    sets = ("network.within-site=40ms", "sentinel.foo.quorum=3")
    repeated, followed_up = 0, 0
    for replication in range(12):
        query_times_s.clear()
        faults = ("kill s3@c at 50s", "hang redis@a at 60s")
        trial(*faults, until_s=70, sets=sets, replication=replication)
        first = [at_s for at_s in query_times_s if at_s < query_times_s[0] + 0.5]
        assert len(first) in (1, 2) and first[-1] < first[0] + 0.08
        repeated += len(first) == 2
        later = query_times_s[len(first) :]
        followed_up += bool(later)
        assert not later or first[-1] + 1.08 < later[0] < first[-1] + 1.08 + TICK_S
    assert repeated >= 6 and followed_up >= 3


@pytest.mark.slow
def test_attempts_to_reconnect_drift_apart() -> None:
    """If this fails, all Sentinels reconnect at the same time.

    ``sentinelReconnectInstance`` waits one second from the tick of the last attempt. Measured
    (``M9e_replica_down150`` in ``data/own``), the first of three Sentinels is back a median of 0.25
    s after the restart, and the last after 0.97 s. Attempts in step would give 0.54 and 0.64 s.
    """
    first, last = [], []
    for replication in range(40):
        restart = "restart redis@c at 60s after 150.5s"
        log = log_of(trial(restart, until_s=213, replication=replication))
        back = [event.at_s - 150.5 for event in log.find_all("-sdown", name="redis@c")]
        assert len(back) == 3
        first.append(min(back))
        last.append(max(back))
    assert median(first) < 0.45 and median(last) > 0.75


def test_a_short_down_after_shortens_the_ping_period() -> None:
    """If this fails, a down-after below 1 s does not become the PING period.

    Source: ``sentinelSendPeriodicCommands``.
    """
    sets = ("sentinel.foo.down-after-milliseconds=300ms",)
    log = log_of(trial("hang redis@c at 60s", until_s=65, sets=sets))
    down = [event.at_s for event in log.find_all("+sdown", name="redis@c")]
    assert len(down) == 3 and all(0.3 < at_s < 0.6 + 2 * TICK_S for at_s in down)


@pytest.mark.parametrize("replication", range(4))
def test_a_new_record_times_out_from_its_creation(replication: int) -> None:
    """If this fails, down-after counts from the first connection attempt, a tick too late.

    ``createInstanceLink``: the dead old master is SDOWN one down-after period after the switch.
    """
    log = log_of(trial("down a at 60s", until_s=80, replication=replication))
    for switch in log.find_all("+switch-master"):
        down = only(log.first("+sdown", entity=switch.entity, name="redis@a", role="slave"))
        assert switch.at_s + DOWN_AFTER_S < down.at_s < switch.at_s + DOWN_AFTER_S + TICK_S


def simulate_reset(replication: int, for_s: int) -> tuple[SentinelGroup, EventLog]:
    """Reset all Sentinels in the steady state; return them and the subsequent log."""
    finished = trial("hang redis@a at 1s for 10ms", until_s=20, replication=replication)
    kernel, group = finished.world.kernel, finished.world.managers["foo"].group
    reset_ns = kernel.now
    for sentinel in group.members:
        sentinel.reset()
    kernel.run_until(reset_ns + for_s * NS_PER_S)
    return group, EventLog(finished.world.trace.records, reset_ns)


def test_a_reset_keeps_the_info_schedule() -> None:
    """If this fails, the master is asked for INFO as soon as it is reconnected.

    ``sentinelResetMaster`` keeps ``info_refresh``, so the replicas are found up to 10 s later.
    """
    waits = []
    for replication in range(6):
        group, log = simulate_reset(replication, 11)
        for sentinel in group.members:
            first, second = log.find_all("+slave", entity=sentinel.name)
            assert first.at_s == pytest.approx(second.at_s, abs=2e-3)
            assert first.at_s < 10 + 2 * TICK_S
            waits.append(first.at_s)
    assert min(waits) < 3 and max(waits) > 7


def test_a_reset_keeps_the_hello_schedule() -> None:
    """If this fails, a hello is sent as soon as the master is reconnected.

    ``sentinelResetMaster`` keeps ``last_pub_time``, so the other Sentinels are found within 2 s.
    Measured (``M6a_reset`` in ``data/own``), both are known after 0.67, 1.44 and 1.95 s (10th
    percentile, median, 90th percentile).
    """
    waits = []
    for replication in range(12):
        group, log = simulate_reset(replication, 4)
        for sentinel in group.members:
            discovered_s = [event.at_s for event in log.find_all("+sentinel", entity=sentinel.name)]
            assert len(discovered_s) == 2
            waits.append(max(discovered_s))
    assert max(waits) < 2 + 2 * TICK_S
    assert 1.2 < median(waits) < 1.7


def test_a_restarted_sentinel_sends_its_first_hello_after_two_seconds() -> None:
    """If this fails, a restarted Sentinel sends its hello at once.

    ``createSentinelRedisInstance`` sets ``last_pub_time`` to the current time. Measured
    (``M4c_promoted_back3`` in ``data/own``), a leader that dies between +promoted-slave and its
    hello informs the others 2.01 to 2.07 s after its restart.
    """
    delays_s = []
    for replication in range(6):
        options = {"until_s": 75, "replication": replication}
        promoted = only(log_of(trial("kill redis@a at 60s", **options)).first("+promoted-slave"))
        restart = f"restart {promoted.entity} at {60.003 + promoted.at_s:.3f}s after 3s"
        log = log_of(trial("kill redis@a at 60s", restart, **options))
        others = [
            event for event in log.find_all("+switch-master") if event.entity != promoted.entity
        ]
        delays_s.append(others[0].at_s - promoted.at_s - 3.003)
    assert all(2 < wait < 2 + 2 * TICK_S for wait in delays_s)


def test_a_manual_failover_requests_info_at_the_next_tick() -> None:
    """If this fails, the command itself requests INFO, and the promotion is a tick early.

    ``sentinelCommand`` only starts the failover; the timer sends INFO every second. Measured
    (``M12_manual`` in ``data/own``), +promoted-slave follows the command by a median of 1.067 s.
    """
    promoted = []
    for replication in range(24):
        finished = trial("hang redis@a at 1s for 10ms", until_s=20, replication=replication)
        kernel, group = finished.world.kernel, finished.world.managers["foo"].group
        begun_ns = kernel.now
        assert group.member("s2@b").failover.force()
        kernel.run_until(begun_ns + 3 * NS_PER_S)
        promoted.append(
            only(EventLog(finished.world.trace.records, begun_ns).first("+promoted-slave")).at_s
        )
    assert 1.055 < median(promoted) < 1.09


def test_a_restart_is_noticed_at_the_next_info() -> None:
    """If this fails, a new connection alone triggers an INFO.

    ``sentinelSendPeriodicCommands`` sends an INFO at once only if one became due while the server
    was down.
    """
    noticed = []
    for replication in range(6):
        finished = trial("restart redis@c at 60s after 2s", until_s=80, replication=replication)
        noticed += [event.at_s for event in log_of(finished).find_all("+reboot", name="redis@c")]
    assert len(noticed) == 18
    assert min(noticed) < 3 + TICK_S and max(noticed) > 8


def test_the_new_master_inherits_the_info_schedule() -> None:
    """If this fails, a Sentinel asks the new master for INFO at once.

    ``sentinelResetMasterAndChangeAddress`` keeps the master's record, and creates new ones for the
    replicas.
    """
    info_times_ns: list[int] = []

    def listen(new_trial: Trial) -> None:
        for sentinel in new_trial.world.managers["foo"].group.members:
            _on_first_info(sentinel, info_times_ns.append)

    sets = ("sentinel.foo.down-after-milliseconds=1s",)
    waits = []
    for replication in range(6):
        info_times_ns.clear()
        faults = "kill redis@a at 60s"
        finished = trial(faults, until_s=80, sets=sets, replication=replication, attach=(listen,))
        first_switch = only(log_of(finished).first("+switch-master"))
        waits += [
            (at_ns - finished.fault_ns) / NS_PER_S - first_switch.at_s for at_ns in info_times_ns
        ]
    assert len(waits) == 18
    assert max(waits) > 3 and all(wait < 10 for wait in waits)


def _on_first_info(sentinel: Sentinel, callback: Callable[[int], object]) -> None:
    """Call back when the master's record receives its first INFO."""

    def on_change(is_informed: bool) -> None:
        if is_informed:
            callback(sentinel.kernel.now)

    Watch(
        sentinel.kernel,
        f"test/{sentinel.name}/informed",
        lambda: sentinel.master_view.seen is not None,
        on_change,
        initial=True,
    )
