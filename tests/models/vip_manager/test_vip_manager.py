"""vip-manager: the address follows Patroni's leader, or is left behind on the old one."""

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.vip_manager.spec import VipManagerSpec
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.shipped_specs import design_of

DAEMON = "vip-manager.pg-address"
STOP_PATRONI = "down patroni@a at 10s for 10min"
"""Patroni releases the key when it is stopped, so b takes it immediately."""


def run_faults(
    *faults: str, until_s: float = 60.0, sets: tuple[str, ...] = (), replication: int = 0
) -> Trial:
    """Run a trial of the shipped design, in which a is the leader and has the address."""
    design = design_of("patroni-vip-manager", sets)
    script = parse_script(design, faults)
    return run_trial(TrialConfig(design, script, from_seconds(until_s), 0, replication))


def holders(trial: Trial) -> list[str]:
    (address,) = trial.world.frontends["vip_manager"].values()
    return [daemon.host for daemon in address.holders if daemon.has_address]


def moves(trial: Trial, event: str) -> list[tuple[float, str]]:
    """Return the time in seconds since the fault, and the host, of each such address event."""
    return [
        (to_seconds(record.time_ns - trial.fault_ns), record.entity.partition("@")[2])
        for record in trial.world.trace.records
        if record.event == f"{event} address"
    ]


def acquired_s(trial: Trial) -> float:
    """Return when another host became the leader, in seconds since the fault."""
    acquired = next(
        record for record in trial.world.trace.records if record.event == "acquired-lock"
    )
    return to_seconds(acquired.time_ns - trial.fault_ns)


def test_the_address_follows_the_leader_at_once() -> None:
    """If this fails, clients of the address would see a longer failover than all others."""
    trial = run_faults("down a at 10s for 10min")
    ((taken_s, host),) = moves(trial, "Configuring")
    assert holders(trial) == [host]
    assert taken_s == acquired_s(trial)


@pytest.mark.parametrize("verb", ["kill vip-manager@a at 5s", "down vip-manager@a at 5s for 10min"])
def test_stopped_daemon_leaves_the_address_behind(verb: str) -> None:
    """If this fails, the old leader would lose the address although no vip-manager runs there.

    systemd stops vip-manager with SIGTERM, which it does not handle.
    """
    trial = run_faults(verb, STOP_PATRONI, sets=(f"{DAEMON}.restart=null",))
    assert holders(trial) == ["a", moves(trial, "Configuring")[0][1]]


def test_restarted_daemon_removes_a_leftover_address() -> None:
    """If this fails, two hosts would have the address forever after one crash."""
    trial = run_faults("kill vip-manager@a at 5s", STOP_PATRONI, sets=(f"{DAEMON}.restart=20s",))
    assert moves(trial, "Removing") == [(20.0, "a")]


@pytest.mark.parametrize(("version", "gives_up"), [("5.0.0", True), ("4.2.0", False)])
def test_a_leader_without_etcd_releases_the_address(version: str, gives_up: bool) -> None:
    """If this fails, clients would keep writing to an isolated leader, or stop too early.

    The real 5.0.0 took 5.5 to 7 s, and 4.2.0 kept the address until the partition ended.
    """
    cuts = "cut a-b at 10s for 10min", "cut a-c at 10s for 10min"
    trial = run_faults(*cuts, until_s=25.0, sets=(f"{DAEMON}.version={version}",))
    removals = moves(trial, "Removing")
    assert holders(trial) == ([] if gives_up else ["a"])
    assert all(5.0 < at_s < 7.0 for at_s, _ in removals) and len(removals) == gives_up


def test_daemon_without_its_etcd_member_misses_the_failover() -> None:
    """If this fails, the address would leave an old leader whose etcd member is down.

    With all members as endpoints, the daemon does see the new leader.
    """
    faults = "down etcd@a at 5s for 50s", STOP_PATRONI
    assert "a" in holders(run_faults(*faults, until_s=50.0))
    all_endpoints = (f"{DAEMON}.dcs-endpoints=[a, b, c]",)
    assert "a" not in holders(run_faults(*faults, until_s=50.0, sets=all_endpoints))
    # After 50 s down, the next connection attempt comes within 27 s, plus or minus 20 %.
    ((removed_s, host),) = moves(run_faults(*faults, until_s=120.0), "Removing")
    assert host == "a" and 50.0 < removed_s < 90.0


@pytest.mark.parametrize(
    ("sets", "most_s"),
    [
        ((f"{DAEMON}.version=2.0.0", f"{DAEMON}.interval=4s"), 4.0),
        ((f"{DAEMON}.dcs-type=patroni", f"{DAEMON}.trigger-key=/leader"), 1.0),
        (("etcd=null", "consul={servers: [a, b, c]}", f"{DAEMON}.dcs-type=consul"), 1.0),
    ],
)
def test_polling_delays_the_address_move(sets: tuple[str, ...], most_s: float) -> None:
    """If this fails, the polling interval would have no effect."""
    late_s = []
    for replication in range(5):
        trial = run_faults(STOP_PATRONI, sets=sets, replication=replication)
        ((taken_s, host),) = moves(trial, "Configuring")
        assert holders(trial) == [host]
        late_s.append(taken_s - acquired_s(trial))
    assert 0.0 < max(late_s) < most_s


def test_the_same_trigger_value_on_all_hosts() -> None:
    """If this fails, a file copied unchanged between hosts would appear to work."""
    trial = run_faults(STOP_PATRONI, sets=(f"{DAEMON}.trigger-value=a",))
    assert holders(trial) == []
    assert sorted(host for _, host in moves(trial, "Removing")) == ["a", "b", "c"]


def test_the_address_returns_when_consul_recovers() -> None:
    """A change that arrives together with an older one is applied, so the address returns."""
    design = {
        "hosts": ["h1", "h2"],
        "postgresql": {"pg": ["h1"]},
        "patroni": {"pg": {"postgresql": {"use-pg-rewind": "yes"}}},
        "vip-manager": {"pg-address": {"hosts": ["h1"], "interval": "1ms"}},
        "consul": ["h2"],
        "applications": {"app": {"instances": {"app2": "h1"}}},
    }
    trials = sengu.inject(sengu.design(design), "down h2 at 60s for 1min", until="10min", trials=8)
    assert max(float(row["class_down_s"]) for row in trials.rows) < 300.0


def test_old_versions_block_on_an_unresponsive_member() -> None:
    """If this fails, clients of 2.2 would be down for 30 s, although TCP really takes 15 min.

    Measured with ``tcp_retries2`` 8, which gives 102 s: 2.2.0 saw the new leader 77 s after the key
    had changed, and later versions immediately.
    """
    ask_all = f"{DAEMON}.dcs-endpoints=[a, b, c]"
    old, new = (
        run_faults(
            "down a at 10s for 30min", until_s=1200.0, sets=(ask_all, f"{DAEMON}.version={version}")
        )
        for version in ("2.2.0", "4.2.0")
    )
    assert moves(new, "Configuring")[0][0] == acquired_s(new)
    assert 924.6 < moves(old, "Configuring")[0][0] < 930.0


def test_version_5_never_recovers_from_a_start_without_etcd() -> None:
    """If this fails, the address would come back, although 5.0 waits for the next failover.

    Measured with etcd down for the first 10 s: 4.2.0 had the value 1.1 s after etcd was back, and
    5.0.0 had none within 60 s.
    """
    faults = "down etcd@c at 10s for 30s", "restart vip-manager@a at 20s after 1s"
    sets = f"{DAEMON}.dcs-endpoints=[c]", "etcd.members=[c]", "patroni.pg.failsafe-mode=yes"
    holders_by_version = {
        version: holders(
            run_faults(*faults, until_s=600.0, sets=(*sets, f"{DAEMON}.version={version}"))
        )
        for version in ("4.2.0", "5.0.0")
    }
    assert holders_by_version == {"4.2.0": ["a"], "5.0.0": []}
    ((_, host),) = moves(
        run_faults(*faults, STOP_PATRONI.replace("10s", "300s"), until_s=600.0, sets=sets),
        "Configuring",
    )
    assert host != "a"


def test_a_pause_of_the_etcd_leader_does_not_remove_the_address() -> None:
    """If this fails, a 2.4 s pause of etcd's leader would remove the address, possibly for good."""
    faults = "down etcd@b at 10s for 1h", "hang etcd@c at 60s for 2.4s"
    sets = (f"{DAEMON}.dcs-endpoints=[a, b, c]",)
    for replication in range(6):
        trial = run_faults(*faults, until_s=120.0, sets=sets, replication=replication)
        assert holders(trial) == ["a"] and not moves(trial, "Removing")


def test_rebooted_client_reaches_either_holder() -> None:
    """Clients sometimes, but not always, reach the host that kept the address by mistake."""
    faults = "down patroni@a at 10s for 1h", "down c at 30s for 10s"
    sets = (
        f"{DAEMON}.dcs-type=patroni",
        f"{DAEMON}.trigger-key=/leader",
        f"{DAEMON}.version=4.0.0",
        "applications.app.instances=[c]",
    )
    down = [
        "down"
        in run_faults(
            *faults, until_s=200.0, sets=sets, replication=replication
        ).world.service.availability_class
        for replication in range(12)
    ]
    assert 0 < sum(down) < len(down)


def test_old_versions_cannot_check_patroni() -> None:
    """If this fails, a design that cannot be built would be simulated without a warning."""
    values = {"hosts": ("a",), "trigger-key": "/leader", "dcs-type": "patroni"}
    VipManagerSpec.model_validate({**values, "version": "2.8.0"})
    with pytest.warns(UserWarning, match="requires 2.8.0"):
        VipManagerSpec.model_validate({**values, "version": "2.0"})
