"""Test simulated fault sequences against real Redis Sentinel and Patroni clusters.

A *chain* is a scripted sequence of overlapping faults. The measurements are in ``data/chains``.
"""

from statistics import median
from typing import get_args

import pytest

from sengu.experiments.commands.inject.milestones import outcome
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from sengu.sim.clock import to_seconds
from sengu.sim.engine import Engine
from sengu.sim.watch import Watch
from tests.support.parameters import slow_unless
from tests.validation.chains.outcomes import (
    DATA,
    Chain,
    find_contradictions,
    read_trials,
    simulate,
    summarise_trial,
)

MEASURED = read_trials(DATA / "random.csv")
FROM_SEARCH = read_trials(DATA / "found.csv") | read_trials(DATA / "lasting.csv")
FIXES = read_trials(DATA / "fixes.csv")
HUNG_REPLICAS = ("hang redis@b at 5s for 2s", "hang redis@c at 5s for 2s")


def simulate_lost_writes(chain: Chain, trials: int = 3) -> list[float]:
    return [simulated.lost for simulated in simulate(chain, trials)]


@pytest.mark.parametrize("name", slow_unless({"redis-h03", "patroni-h1"}.__contains__, MEASURED))
def test_a_chain_has_the_measured_impact(name: str) -> None:
    """If this fails, a model invents or misses an effect of overlapping faults."""
    chain, measured = MEASURED[name]
    assert not find_contradictions(measured, simulate(chain, 20))


@pytest.mark.parametrize("name", slow_unless({"redis-s05"}.__contains__, FROM_SEARCH))
def test_a_chain_from_the_search_happens_as_predicted(name: str) -> None:
    """If this fails, a confirmed prediction has changed, or the known miss redis-s03 is fixed."""
    chain, measured = FROM_SEARCH[name]
    assert bool(find_contradictions(measured, simulate(chain, 20))) == (name == "redis-s03")


@pytest.mark.parametrize("name", slow_unless(lambda name: name.startswith("majority"), FIXES))
def test_a_fix_has_the_measured_effect(name: str) -> None:
    """If this fails, sengu would promise an effect that the fix does not have on real servers."""
    chain, measured = FIXES[name]
    assert not find_contradictions(measured, simulate(chain, 12))


@pytest.mark.parametrize("name", ["redis-x01", "redis-x02", "redis-h04", "redis-h12", "patroni-x4"])
def test_lost_writes_match_the_measurement(name: str) -> None:
    """If this fails, a restarted replica reports an offset (x01, x02), a restarted master counts
    its old replicas (h04), a loss is counted late (h12), or a hung replica receives nothing (x4).
    """
    chain, measured = MEASURED[name]
    assert simulate_lost_writes(chain) == pytest.approx(
        [median(real.lost for real in measured)] * 3, abs=3
    )


def test_strict_synchronous_mode_loses_writes_to_a_resumed_primary() -> None:
    """If this fails, the model provides a guarantee that real Patroni does not."""
    ((chain, measured),) = read_trials(DATA / "strict.csv").values()
    assert simulate_lost_writes(chain) == pytest.approx(
        [median(real.lost for real in measured)] * 3, rel=0.2
    )


def test_repeated_trials_count_writes_that_will_be_lost_later() -> None:
    """If this fails, ``inject --repeat`` hides a loss until the old master has resynchronized."""
    row = outcome(run_trial(MEASURED["redis-h12"][0].order()))
    assert row["lost_in_the_end"] == pytest.approx(100, abs=1)


def test_a_replica_that_resumes_as_its_primary_is_replaced_loses_nothing() -> None:
    """If this fails, a WAL receiver reads from a primary that its Patroni has just cleared."""
    chain, measured = MEASURED["patroni-x2"]
    simulated = simulate(chain, 3)
    assert {(trial.lost, trial.final_master) for trial in simulated} == {(0, "db2")}
    assert not find_contradictions(measured, simulated)


def test_a_crashed_primary_restarts_ahead_of_its_replicas() -> None:
    """If this fails, crash recovery skips no WAL segment. Real trials lost 157 and 218 writes."""
    for simulated in simulate(MEASURED["patroni-x5"][0], 3):
        assert simulated.final_master == "db1"
        assert 80 < simulated.lost < 320


@pytest.mark.parametrize(
    "fault", ["hang redis@a at 6.9s", "down a at 6.9s", "kill redis@a at 6.9s"]
)
def test_a_hung_replica_catches_up_from_its_socket(fault: str) -> None:
    """If this fails, data that arrives during a hang is lost when the master dies first."""
    assert max(simulate_lost_writes(Chain("redis-durable", (*HUNG_REPLICAS, fault), 40))) < 1


def test_buffered_data_is_lost_when_a_hung_replica_is_killed() -> None:
    """If this fails, a replica that is killed during a hang keeps data that it never read."""
    kills = ("down a at 6.5s", "kill redis@b at 6.8s", "kill redis@c at 6.8s")
    assert simulate_lost_writes(
        Chain("redis-durable", (*HUNG_REPLICAS, *kills), 60)
    ) == pytest.approx([75] * 3, abs=1)


def test_a_socket_buffers_at_most_64_kib() -> None:
    """If this fails, a hung replica buffers any amount, such as these 800 writes of 105 bytes."""
    hangs = (f"hang postgresql@{host} at 5s for 41s" for host in ("db2", "db3"))
    chain = Chain("patroni-async", (*hangs, "down db1 at 45s"), 110)
    assert simulate_lost_writes(chain, 1) == pytest.approx([800 - 65536 / 105], abs=1)


def test_a_busy_connection_backs_off_later() -> None:
    """If this fails, the replica stays stale until 26.7 s; the real one caught up at 15.7 s."""
    resumed_s: list[float] = []

    def listen(trial: Trial) -> None:
        link = trial.world.stores["shop"].links["redis@b"]

        def on_change(flows: bool) -> None:
            if flows:
                resumed_s.append(to_seconds(link.kernel.now - trial.fault_ns))

        Watch(link.kernel, "test/flows", lambda: link.is_receiving, on_change, initial=True)

    for replication in range(5):
        run_trial(
            Chain("redis-defaults", ("cut a-b at 5s for 15s",), 35).order(replication), listen
        )
    assert median(resumed_s) == pytest.approx(15.7, abs=0.4)


def test_a_stale_etcd_member_delays_the_election_and_cannot_win() -> None:
    """If this fails, a rejected candidacy does not reset the voter's timer, or a stale log wins.

    In 51 real elections the median was 4.0 s, and the maximum 10.9 s.
    """
    chain, elected_s = MEASURED["patroni-h2"][0]._replace(until_s=36), []
    for replication in range(25):
        trial = run_trial(chain.order(replication), _move_etcd_leader_to_db1)
        elected = EventLog(trial.world.trace.records, trial.fault_ns).first("became-leader")
        assert elected is not None
        assert elected.entity == "etcd@db3"
        elected_s.append(elected.at_s - 7)
    assert 2.8 < median(elected_s) < 5.5
    assert max(elected_s) > 6


def _move_etcd_leader_to_db1(trial: Trial) -> None:
    etcd = trial.world.clusters["etcd"]
    if etcd.leader.host != "db1":
        etcd.leader.move_leader(etcd.members["db1"])


@pytest.mark.parametrize("name", ["redis-h18", "redis-x01", "patroni-h2", "patroni-x4"])
def test_the_engines_agree_on_a_chain(name: str) -> None:
    """If this fails, a guard of one of these mechanisms reads state that is not tracked."""
    chain = MEASURED[name][0]
    fast, *others = (
        summarise_trial(run_trial(chain.order(1, engine))) for engine in get_args(Engine)
    )
    assert others == [fast, fast]
