"""keepalived: takeover and release of the virtual IP, and where clients send their packets."""

from functools import cache

import pytest

from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.keepalived.vrrp import VrrpInstance
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.shipped_specs import design_of

FAULT_S = 10.0


def run_faults(
    *faults: str, until_s: float = 100.0, replication: int = 0, sets: tuple[str, ...] = ()
) -> Trial:
    """Run a trial of the shipped pair: lb1 holds the address, and both hosts proxy to Redis."""
    design = design_of("keepalived-pair", sets)
    script = parse_script(design, faults)
    return run_trial(TrialConfig(design, script, from_seconds(until_s), 0, replication))


def list_state_entries(trial: Trial, role: str) -> list[tuple[float, str]]:
    """Return the seconds since the fault and the process for each entry into a state."""
    return [
        (to_seconds(record.time_ns - trial.fault_ns), record.entity)
        for record in trial.world.trace.records
        if record.event == f"Entering {role} STATE"
    ]


def holders(trial: Trial) -> list[str]:
    (address,) = trial.world.frontends["keepalived"].values()
    return [holder.host for holder in address.holders if holder.has_address]


@cache
def run_partition_trials() -> tuple[Trial, ...]:
    """Return trials in which the two hosts are partitioned for a while."""
    return tuple(
        run_faults("cut lb1-lb2 at 10s for 20s", replication=number) for number in range(16)
    )


def test_the_address_moves_after_three_advertisements() -> None:
    """If this fails, the takeover is slower or faster than with the real program."""
    for trial in run_partition_trials():
        ((taken_s, process),) = list_state_entries(trial, "MASTER")
        assert process == "keepalived@lb2"
        assert 2.6 < taken_s < 3.62


def test_one_of_two_masters_steps_down() -> None:
    """If this fails, two hosts keep the address after their link has healed."""
    for trial in run_partition_trials():
        ((released_s, process),) = list_state_entries(trial, "BACKUP")
        assert process == "keepalived@lb2"
        assert 20.0 <= released_s < 21.0
        assert holders(trial) == ["lb1"]


def test_a_healed_partition_can_leave_stale_arp_entries() -> None:
    """If this fails, a healed link never causes stale ARP entries, or always does."""
    down_s = [trial.class_seconds().get("down", 0.0) for trial in run_partition_trials()]
    long_outages = [seconds for seconds in down_s if seconds > 20.0]
    assert 2 <= len(long_outages) <= 10
    assert max(long_outages) < 60.0


def test_a_killed_keepalived_leaves_the_address_behind() -> None:
    """If this fails, a killed keepalived removes its address, which only a running one can do."""
    sets = ("keepalived.shop-address.restart=30s",)
    trial = run_faults("kill keepalived@lb1 at 10s", until_s=30.0, sets=sets)
    assert holders(trial) == ["lb1", "lb2"]
    later = run_faults("kill keepalived@lb1 at 10s", until_s=60.0, sets=sets)
    assert holders(later) == ["lb1"]


def test_a_stopped_keepalived_releases_the_address_at_once() -> None:
    """If this fails, planned work on a proxy costs as much as a crash."""
    trial = run_faults("down keepalived@lb1 at 10s for 30s", until_s=30.0)
    ((taken_s, process),) = list_state_entries(trial, "MASTER")
    assert process == "keepalived@lb2"
    assert 0.6 < taken_s < 0.62
    assert holders(trial) == ["lb2"]


def test_nopreempt_leaves_the_address_where_it_is() -> None:
    """If this fails, a returning host breaks all connections a second time."""
    for nopreempt, expected in (("yes", "lb2"), ("no", "lb1")):
        sets = (f"keepalived.shop-address.nopreempt={nopreempt}",)
        trial = run_faults("down lb1 at 10s for 10s", until_s=200.0, sets=sets)
        assert holders(trial) == [expected]


@pytest.mark.parametrize(("weight", "least_s", "most_s"), [(0, 0.6, 2.7), (2, 2.6, 5.7)])
def test_a_failed_script_moves_the_address(weight: int, least_s: float, most_s: float) -> None:
    """If this fails, a host whose HAProxy is dead keeps the address."""
    sets = (
        f"keepalived.shop-address.track-script.haproxy.weight={weight}",
        "haproxy.lb.restart=40s",
    )
    trial = run_faults("kill haproxy@lb1 at 10s", until_s=30.0, sets=sets)
    ((taken_s, process),) = list_state_entries(trial, "MASTER")
    assert process == "keepalived@lb2"
    assert least_s < taken_s < most_s


def test_priorities_stay_within_the_protocol() -> None:
    """If this fails, scripts raise a priority above 254, which VRRP reserves for the owner."""
    trial = run_faults(
        "hang redis@db2 at 10s for 1s",
        until_s=12.0,
        sets=("keepalived.shop-address.track-script.haproxy.weight=200",),
    )
    (address,) = trial.world.frontends["keepalived"].values()
    first: VrrpInstance = address.first
    assert first.priority == 254


def test_a_host_that_has_recovered_waits_like_any_backup() -> None:
    """If this fails, a script that passes again takes the address from a healthy master."""
    sets = (
        "keepalived.shop-address.track-script.haproxy.weight=0",
        "keepalived.shop-address.nopreempt=yes",
        "haproxy.lb.restart=20s",
    )
    trial = run_faults("kill haproxy@lb1 at 10s", until_s=60.0, sets=sets)
    assert [process for _, process in list_state_entries(trial, "MASTER")] == ["keepalived@lb2"]
    assert holders(trial) == ["lb2"]


def test_an_unaware_master_gets_the_address_back() -> None:
    """If this fails, clients keep using a host that held the address only briefly.

    lb1 cannot hear lb2, and loses HAProxy for a minute. keepalived 2.2.7 on lb2 released the
    address within a second after that; the client reached no host for 31 and 38 s.
    """
    faults = ("cut lb2-lb1 at 10s one-way", "down haproxy@lb1 at 20s for 60s")
    trial = run_faults(*faults, until_s=200.0)
    ((taken_s, _),), ((released_s, process),) = (
        list_state_entries(trial, "MASTER"),
        list_state_entries(trial, "BACKUP"),
    )
    assert 12.0 < taken_s < 15.0
    assert process == "keepalived@lb2" and 70.0 < released_s < 72.1
    assert holders(trial) == ["lb1"]
    assert 20.0 < trial.class_seconds()["down"] < 75.0


def test_state_master_does_not_speed_up_a_takeover() -> None:
    """If this fails, a restart takes 1.6 s. keepalived 2.2.7 needs 3.7 s in either state."""
    for initial_state in ("MASTER", "BACKUP"):
        sets = (f"keepalived.shop-address.state={{lb1: {initial_state}}}",)
        trial = run_faults(
            "down lb1 at 10s for 5min", "down lb2 at 10s for 1h", until_s=600.0, sets=sets
        )
        starts = [record for record in trial.world.trace.records if record.event == "started"]
        started_s = next(
            to_seconds(start.time_ns - trial.fault_ns)
            for start in starts
            if start.entity == "keepalived@lb1" and start.time_ns > trial.fault_ns
        )
        ((taken_s, _),) = list_state_entries(trial, "MASTER")
        assert 3.5 < taken_s - started_s < 3.8


def test_advert_interval_is_rounded_to_whole_seconds() -> None:
    """If this fails, VRRP version 2 fails over in under 2.6 s. keepalived rounds 100ms to 1 s."""
    with pytest.warns(UserWarning, match="whole seconds"):
        trial = run_faults(
            "down lb1 at 10s for 5min",
            until_s=20.0,
            sets=("keepalived.shop-address.advert-int=100ms",),
        )
    ((taken_s, _),) = list_state_entries(trial, "MASTER")
    assert taken_s > 2.6


def test_a_moved_address_changes_the_retained_state() -> None:
    """If this fails, single incidents are weighted as if the address always returned."""
    states = {
        read_rest_state(run_faults("down lb1 at 10s for 1min", until_s=400.0, sets=sets).world)
        for sets in ((), ("keepalived.shop-address.nopreempt=yes",))
    }
    assert len(states) == 2


def test_a_hung_script_fails_at_its_timeout() -> None:
    """If this fails, `timeout` has no effect, and a hung server loses the address too soon."""
    taken_s = []
    for timeout in ("1s", "10s"):
        script = f"{{of: cart, asks: answers, interval: 1s, timeout: {timeout}, weight: -10}}"
        sets = (
            "keepalived.shop-address.priority={db1: 101, db2: 100}",
            f"keepalived.shop-address.track-script={{redis: {script}}}",
            "haproxy.lb.hosts=[db1, db2]",
        )
        trial = run_faults("hang redis@db1 at 10s for 1min", until_s=40.0, sets=sets)
        taken_s.append(list_state_entries(trial, "MASTER")[0][0])
    assert 8.9 < taken_s[1] - taken_s[0] < 10.1


@pytest.mark.parametrize(
    ("target", "option", "is_stale"),
    [("lb1", "no", True), ("keepalived@lb1", "no", False), ("lb1", "yes", False)],
)
def test_only_a_paused_machine_leaves_stale_arp_entries(
    target: str, option: str, is_stale: bool
) -> None:
    """If this fails, a paused machine reads advertisements that it never received.

    Measured on 2.2.7 with the master stopped for 5 to 6 s, four trials of each case.
    """
    sets = (f"keepalived.shop-address.higher-prio-send-advert={option}",)
    for number in range(4):
        trial = run_faults(
            f"hang {target} at 10s for 5s", until_s=25.0, replication=number, sets=sets
        )
        (address,) = trial.world.frontends["keepalived"].values()
        assert holders(trial) == ["lb1"]
        assert {entry.cached.host for entry in address.entries.values()} == {
            "lb2" if is_stale else "lb1"
        }


@pytest.mark.parametrize(("target", "takeovers"), [("lb2", 1), ("keepalived@lb2", 0)])
def test_a_paused_backup_machine_claims_the_address(target: str, takeovers: int) -> None:
    """If this fails, a paused backup hears the master, or keeps the address afterwards."""
    trial = run_faults(f"hang {target} at 10s for 5s", until_s=30.0)
    assert len(list_state_entries(trial, "MASTER")) == takeovers
    assert holders(trial) == ["lb1"]
