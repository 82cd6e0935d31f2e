"""Planned work with Patroni (pause, switchover, clean stops), against real clusters.

Measured with Patroni 4.1.5, PostgreSQL 15.18 and etcd 3.4.23 on three servers, with ttl 30,
loop_wait 10 and retry_timeout 10. The clean stops are those of ``fidelity/data/planned-real``,
under systemd. They take a second longer if the postmaster is not reaped immediately.
"""

import pytest

from sengu.experiments.simulation.trials.trial import Trial
from tests.support.patroni_trials import PatroniTrial, cluster_of

PAUSED = "pause=yes"
NO_ETCD = tuple(f"kill etcd@{host} at 0s" for host in "abc")
SLOW_ETCD_RESTART = ("etcd.restart=3min",)


def switch_over(trial: Trial) -> None:
    """Schedule ``patronictl switchover`` from a to b, 5 s into the trial."""
    old = cluster_of(trial).patronis["a"]
    rank = trial.world.kernel.claim_rank("test")
    trial.world.kernel.call_at(
        trial.start_ns + 5 * 10**9, rank, lambda: old.requests.switch_over("b")
    )


def write_outage_s(result: PatroniTrial) -> float:
    return result.at("connected", "writer@k") - result.at("disconnected", "writer@k")


def test_a_paused_primary_serves_without_etcd() -> None:
    """A paused primary stays up without etcd; the real ``/primary`` stayed at 200."""
    result = PatroniTrial(*NO_ETCD, sets=(PAUSED,), also=SLOW_ETCD_RESTART, until_s=170)
    pages = {
        name: patroni.api.status_code("/primary")
        for name, patroni in result.cluster.patronis.items()
    }
    assert pages == {"a": 200, "b": 503, "c": 503}
    assert result.writes_to == ["a"]


def test_a_pause_turns_the_watchdog_off() -> None:
    """As in reality, the watchdog does not reset a paused primary while etcd is down."""
    watchdog = "watchdog={device: /dev/watchdog}"
    result = PatroniTrial(*NO_ETCD, sets=(PAUSED, watchdog), also=SLOW_ETCD_RESTART, until_s=170)
    assert not result.log.find_all("watchdog-resets-host")
    assert result.writes_to == ["a"]


def test_a_pause_leaves_a_dead_server_down() -> None:
    """If this fails, Patroni would start a server that was stopped for maintenance."""
    result = PatroniTrial("kill postgresql@a at 0s", sets=(PAUSED,), until_s=300)
    assert not result.store.servers["postgresql@a"].process.alive
    assert result.writes_to == []


def test_a_pause_allows_a_switchover() -> None:
    """A switchover in maintenance mode leaves a leader; in reality, b took over."""
    result = PatroniTrial(sets=(PAUSED,), prepare=switch_over)
    assert result.writes_to == ["b"]
    assert len(result.store.servers["postgresql@b"].streaming_standbys) == 2


def test_a_switchover_does_not_wait_for_a_silent_replica() -> None:
    """If this fails, a switchover would take up to a minute; the real one took 2.8 s."""
    result = PatroniTrial("isolate c at 0s", prepare=switch_over)
    assert result.writes_to == ["b"]
    assert write_outage_s(result) == pytest.approx(2.8, abs=0.3)


def test_clean_stop_hands_over() -> None:
    """`systemctl restart patroni` costs a short outage, not a ttl. Measured: 1.5 to 2.1 s."""
    result = PatroniTrial("down patroni@a at 0s for 5s")
    assert result.new_primary == result.writes_to[0] != "a"
    assert 1.5 < write_outage_s(result) < 2.1
    assert result.store.lost_writes == 0
    assert len(result.store.servers[f"postgresql@{result.new_primary}"].streaming_standbys) == 2


def test_clean_stop_in_maintenance_mode_leaves_the_server_running() -> None:
    """If this fails, Patroni could not be upgraded without a failover."""
    result = PatroniTrial("down patroni@a at 0s for 5s", sets=(PAUSED,))
    assert result.writes_to == ["a"]
    assert not result.log.find_all("shutdown")


def test_stopping_a_synchronous_standby_blocks_no_commits() -> None:
    """If this fails, commits would wait for a standby that was stopped on purpose."""
    result = PatroniTrial(
        "down patroni@b at 0s for 5min", sets=("synchronous-mode=yes",), until_s=60
    )
    assert result.at("shutdown", "postgresql@b") < 21
    assert result.writes_to == ["a"]


def test_failsafe_mode_forgets_a_replica_that_is_long_dead() -> None:
    """A long-dead replica does not defeat failsafe mode; in reality, writes continued."""
    faults = ("down c at 0s for 30min", "kill etcd@a at 60s", "kill etcd@b at 60s")
    result = PatroniTrial(*faults, sets=("failsafe-mode=yes",), also=SLOW_ETCD_RESTART, until_s=200)
    assert result.writes_to == ["a"]
    assert not result.log.find_all("demoting-self")


def test_a_planned_reboot_hands_over() -> None:
    """If this fails, a planned reboot would cost a ttl; measured: 1.5 to 2.1 s."""
    result = PatroniTrial("shutdown a at 0s for 1min", until_s=300)
    assert result.new_primary == result.writes_to[0] != "a"
    assert 1.5 < write_outage_s(result) < 2.1
    assert result.store.lost_writes == 0
    assert len(result.store.servers[f"postgresql@{result.new_primary}"].streaming_standbys) == 2


def test_shutdown_does_not_wait_forever_for_a_hung_program() -> None:
    """If this fails, a hung program would keep its host from shutting down and rebooting."""
    hangs = "hang patroni@a at 0s"
    result = PatroniTrial(hangs, "shutdown a at 1s for 1min", until_s=300)
    assert result.at("up", "host/a") == pytest.approx(61.0, abs=0.1)
    assert len(result.store.writable_masters) == 1


def test_pause_does_not_hide_a_hung_etcd() -> None:
    """Behind HAProxy, writes stop for 6 s, half a minute after etcd hangs.

    Patroni 3.0.2 and 4.1.5 trust their cache of etcd until it times out, and the leader key's ttl
    expires first.
    """
    hang = tuple(f"hang etcd@{host} at 0s" for host in "abc")
    ends = [PatroniTrial(*hang, sets=(PAUSED,), until_s=until_s) for until_s in (15, 30, 60)]
    codes = [result.cluster.patronis["a"].api.status_code("/primary") for result in ends]
    assert codes == [200, 503, 200]
