"""vip-manager: the address follows Patroni's leader, or stays where nobody takes it away."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.vip_manager.spec import VipManagerSpec
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.shipped_specs import design_of

DAEMON = "vip-manager.pg-address"
AWAY = "down patroni@a at 10s for 10min"
"""Patroni releases the key when it is stopped, so b takes it at once."""


def tried(
    *faults: str, until_s: float = 60.0, sets: tuple[str, ...] = (), replication: int = 0
) -> Trial:
    """Run a trial of the shipped design: a leads, and has the address."""
    design = design_of("patroni-vip-manager", sets)
    script = parse_script(design, faults)
    return run_trial(TrialConfig(design, script, from_seconds(until_s), 0, replication))


def holders(trial: Trial) -> list[str]:
    (address,) = trial.world.fronts["vip_manager"].values()
    return [one.host for one in address.holders if one.holds]


def moves(trial: Trial, event: str) -> list[tuple[float, str]]:
    """Who took the address, or gave it up, and when, s since the fault."""
    return [
        (to_seconds(one.time_ns - trial.fault_ns), one.entity.partition("@")[2])
        for one in trial.world.trace.records
        if one.event == f"{event} address"
    ]


def acquired_s(trial: Trial) -> float:
    """When another host became the leader."""
    taken = next(one for one in trial.world.trace.records if one.event == "acquired-lock")
    return to_seconds(taken.time_ns - trial.fault_ns)


def test_the_address_follows_the_leader_at_once() -> None:
    """If this fails, a failover lasts longer for clients of the address than for all others."""
    trial = tried("down a at 10s for 10min")
    ((taken_s, who),) = moves(trial, "Configuring")
    assert holders(trial) == [who]
    assert taken_s == acquired_s(trial)


@pytest.mark.parametrize("verb", ["kill vip-manager@a at 5s", "down vip-manager@a at 5s for 10min"])
def test_one_that_has_ended_leaves_the_address_behind(verb: str) -> None:
    """If this fails, an old leader gives up an address that nobody takes away from it.

    systemd stops it by SIGTERM, for which it does nothing.
    """
    trial = tried(verb, AWAY, sets=(f"{DAEMON}.restart=null",))
    assert holders(trial) == ["a", moves(trial, "Configuring")[0][1]]


def test_a_new_one_takes_away_what_the_old_one_left() -> None:
    """If this fails, two hosts have the address for ever after one crash."""
    trial = tried("kill vip-manager@a at 5s", AWAY, sets=(f"{DAEMON}.restart=20s",))
    assert moves(trial, "Removing") == [(20.0, "a")]


@pytest.mark.parametrize(("version", "gives_up"), [("5.0.0", True), ("4.2.0", False)])
def test_a_leader_without_etcd_gives_the_address_up(version: str, gives_up: bool) -> None:
    """If this fails, clients go on writing to a host that will lose it, or stop too soon.

    5.0.0 needed 5.5 to 7 s, and 4.2.0 kept the address until the cut was over.
    """
    cuts = "cut a-b at 10s for 10min", "cut a-c at 10s for 10min"
    trial = tried(*cuts, until_s=25.0, sets=(f"{DAEMON}.version={version}",))
    given = moves(trial, "Removing")
    assert holders(trial) == ([] if gives_up else ["a"])
    assert all(5.0 < at_s < 7.0 for at_s, _ in given) and len(given) == gives_up


def test_one_whose_etcd_is_gone_hears_nothing() -> None:
    """If this fails, the address leaves an old leader whose member of etcd is down.

    With all members to ask, it hears of the new leader as before.
    """
    faults = "down etcd@a at 5s for 50s", AWAY
    assert "a" in holders(tried(*faults, until_s=50.0))
    known = (f"{DAEMON}.dcs-endpoints=[a, b, c]",)
    assert "a" not in holders(tried(*faults, until_s=50.0, sets=known))
    # It was down for 50 s: the next attempt to connect comes up to 27 s later, give or take 20 %.
    ((given_s, who),) = moves(tried(*faults, until_s=120.0), "Removing")
    assert who == "a" and 50.0 < given_s < 90.0


@pytest.mark.parametrize(
    ("sets", "most_s"),
    [
        ((f"{DAEMON}.version=2.0.0", f"{DAEMON}.interval=4s"), 4.0),
        ((f"{DAEMON}.dcs-type=patroni", f"{DAEMON}.trigger-key=/leader"), 1.0),
        (("etcd=null", "consul={servers: [a, b, c]}", f"{DAEMON}.dcs-type=consul"), 1.0),
    ],
)
def test_who_has_to_ask_is_told_later(sets: tuple[str, ...], most_s: float) -> None:
    """If this fails, an option that says how often it asks has no effect."""
    late_s = []
    for replication in range(5):
        trial = tried(AWAY, sets=sets, replication=replication)
        ((taken_s, who),) = moves(trial, "Configuring")
        assert holders(trial) == [who]
        late_s.append(taken_s - acquired_s(trial))
    assert 0.0 < max(late_s) < most_s


def test_the_same_trigger_value_on_all_hosts() -> None:
    """If this fails, a file that was copied from host to host works as well as one for each."""
    trial = tried(AWAY, sets=(f"{DAEMON}.trigger-value=a",))
    assert holders(trial) == []
    assert sorted(who for _, who in moves(trial, "Removing")) == ["a", "b", "c"]


def test_the_address_is_back_when_consul_is() -> None:
    """If this fails, news that come together with older ones are lost, and nobody has it again."""
    design = {
        "hosts": ["h1", "h2"],
        "postgresql": {"pg": ["h1"]},
        "patroni": ["pg"],
        "vip-manager": {"pg-address": {"hosts": ["h1"], "interval": "1ms"}},
        "consul": ["h2"],
        "applications": {"app": {"instances": {"app2": "h1"}}},
    }
    trials = sengu.inject(sengu.design(design), "down h2 at 60s for 1min", until="10min", trials=8)
    assert max(float(row["down_s"]) for row in trials.rows) < 300.0


def test_old_ones_wait_for_a_silent_member() -> None:
    """If this fails, clients of 2.2 are down for half a minute, where TCP really costs 15.

    Measured with ``tcp_retries2`` 8, which stands for 102 s: 2.2.0 saw the new leader 77 s after
    the key had changed, and later versions at once.
    """
    ask_all = f"{DAEMON}.dcs-endpoints=[a, b, c]"
    old, new = (
        tried("down a at 10s for 30min", until_s=1200.0, sets=(ask_all, f"{DAEMON}.version={one}"))
        for one in ("2.2.0", "4.2.0")
    )
    assert moves(new, "Configuring")[0][0] == acquired_s(new)
    assert 924.6 < moves(old, "Configuring")[0][0] < 930.0


def test_a_start_without_etcd_is_not_made_up_for() -> None:
    """If this fails, an address comes back by itself that 5.0 leaves away until the next failover.

    Measured with etcd away for the first 10 s: 4.2.0 had the answer 1.1 s after it was back, and
    5.0.0 had none within 60 s.
    """
    faults = "down etcd@c at 10s for 30s", "restart vip-manager@a at 20s after 1s"
    sets = f"{DAEMON}.dcs-endpoints=[c]", "etcd.members=[c]", "patroni.pg.failsafe-mode=yes"
    held = {
        version: holders(tried(*faults, until_s=600.0, sets=(*sets, f"{DAEMON}.version={version}")))
        for version in ("4.2.0", "5.0.0")
    }
    assert held == {"4.2.0": ["a"], "5.0.0": []}
    ((_, who),) = moves(
        tried(*faults, AWAY.replace("10s", "300s"), until_s=600.0, sets=sets), "Configuring"
    )
    assert who != "a"


def test_a_pause_of_etcds_leader_costs_no_address() -> None:
    """If this fails, 2.4 s without etcd's leader cost the address, and it may never come back."""
    faults = "down etcd@b at 10s for 1h", "hang etcd@c at 60s for 2.4s"
    sets = (f"{DAEMON}.dcs-endpoints=[a, b, c]",)
    for replication in range(6):
        trial = tried(*faults, until_s=120.0, sets=sets, replication=replication)
        assert holders(trial) == ["a"] and not moves(trial, "Removing")


def test_either_of_two_answers_a_client_that_has_booted() -> None:
    """If this fails, clients always, or never, find the host that kept the address by mistake."""
    faults = "down patroni@a at 10s for 1h", "down c at 30s for 10s"
    sets = (
        f"{DAEMON}.dcs-type=patroni",
        f"{DAEMON}.trigger-key=/leader",
        f"{DAEMON}.version=4.0.0",
        "applications.app.instances=[c]",
    )
    down = [
        "down" in tried(*faults, until_s=200.0, sets=sets, replication=one).world.service.second
        for one in range(12)
    ]
    assert 0 < sum(down) < len(down)


def test_old_ones_cannot_ask_patroni() -> None:
    """A design would be simulated that nobody can build."""
    values = {"hosts": ("a",), "trigger-key": "/leader", "dcs-type": "patroni"}
    VipManagerSpec.model_validate({**values, "version": "2.8.0"})
    with pytest.warns(UserWarning, match="came with 2.8.0"):
        VipManagerSpec.model_validate({**values, "version": "2.0"})
