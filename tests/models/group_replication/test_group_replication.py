"""MySQL Group Replication: who is expelled, who leads, who comes back, and who needs people."""

from __future__ import annotations

from typing import Any

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed

AT_ONCE = PeopleSpec(
    crew=1,
    acknowledge=Fixed(10.0),
    fix=Fixed(3600.0),
    restart=Fixed(60.0),
    manual_failover=Fixed(60.0),
    source="-",
)


def tried(
    fault: str, lasts_s: float = 90, *, people: PeopleSpec | None = None, **options: Any
) -> Trial:
    """Strike a group of three, or of ``members``, with an application on a host of its own."""
    engine = options.pop("engine", "fast")
    group = {"members": ["a", "b", "c"], **options}
    use = {"resolver": "hosts", "write-rate": "30/s"}
    design = sengu.design(
        {
            "hosts": dict.fromkeys("abcdex", "lan"),
            "group-replication": {"db": group},
            "applications": {"app": {"instances": ["x"], "stores": {"db": use}}},
        }
    ).spec
    script = parse_script(design, tuple(fault.split("; ")))
    return run_trial(
        TrialConfig(design, script, from_seconds(lasts_s), people=people, engine=engine)
    )


def masters(trial: Trial) -> list[str]:
    """The servers that take writes in the end."""
    return [one.address for one in trial.world.service.accepting]


@pytest.mark.parametrize(("timeout", "least_s"), [("0s", 6), ("5s", 21), ("15s", 21), ("16s", 36)])
def test_the_expel_timeout_has_steps_of_15_s(timeout: str, least_s: float) -> None:
    """If this fails, a shorter time-out is advised that changes nothing, or one that would."""
    trial = tried("kill mysql@a at 5s", **{"group-replication-member-expel-timeout": timeout})
    assert least_s < trial.class_seconds()["down"] < least_s + 2.5


@pytest.mark.parametrize(
    ("fault", "failovers"),
    [("kill mysql@a at 5s", 1), ("isolate a at 5s for 60s", 1), ("kill mysql@b at 5s", 0)],
)
def test_an_election_counts_as_a_failover(fault: str, failovers: int) -> None:
    """If this fails, a group that replaces its primary several times a year has "no failovers"."""
    counter = tried(fault, 200).recorder.failovers
    assert (counter.true, counter.false) == (failovers, 0)


def test_a_host_that_was_down_for_long_is_a_member_again() -> None:
    """If this fails, each reboot of a host ends with a server that takes writes of its own."""
    trial = tried("down b at 5s for 4min", 500)
    states = [one.member_state for one in trial.world.stores["db"].servers.values()]  # type: ignore[attr-defined]
    assert states == ["ONLINE"] * 3
    assert masters(trial) == ["mysql@a"]


def test_the_heaviest_member_is_the_next_primary() -> None:
    """If this fails, weights that people have set are not used."""
    for heir in "bc":
        trial = tried("kill mysql@a at 5s", 40, **{"member-weights": {heir: 80}})
        assert masters(trial) == [f"mysql@{heir}"]


def test_two_crashed_members_do_not_come_back_by_themselves() -> None:
    """If this fails, a lost majority looks like a short outage."""
    both = "kill mysql@b at 5s; kill mysql@c at 5s"
    alone = tried(both, 60)
    assert masters(alone) == []
    helped = tried(both, 900, people=AT_ONCE)
    assert masters(helped) == ["mysql@a"]
    assert helped.world.managers["db"].protected


def test_without_a_group_each_server_takes_writes() -> None:
    """If this fails, the worst outcome of a power cut is hidden."""
    cut = "; ".join(f"restart mysql@{one} at 5s after 1s" for one in "abc")
    assert len(masters(tried(cut, 80))) == 3
    assert masters(tried(cut, 80, **{"super-read-only": "yes"})) == []


def test_a_member_that_was_cut_off_comes_back() -> None:
    """If this fails, an old primary stays one, or is taken for lost."""
    trial = tried("isolate a at 5s for 60s", 200)
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    told = log.first("was-expelled")
    assert told is not None
    assert 100 < told.at_s < 135
    assert len(trial.world.stores["db"].group.agreed.members) == 3
    assert trial.writes_lost == 0


def test_a_member_without_tries_stays_out() -> None:
    """If this fails, an option that needs people looks harmless."""
    never = {"group-replication-autorejoin-tries": 0}
    trial = tried("isolate a at 5s for 60s", 300, **never)
    assert len(trial.world.stores["db"].group.agreed.members) == 2


@pytest.mark.parametrize(
    "script",
    [
        "isolate b at 20s for 40s; restart mysql@a at 90s after 3s",
        "shutdown a at 20s for 30s",
        "hang a at 20s for 30s; kill mysql@b at 25s",
        "cut a-b at 20s for 60s",
    ],
)
def test_engines_agree(script: str) -> None:
    """If this fails, a state that a guard reads is not declared."""
    fast, naive = (tried(script, 200, engine=engine) for engine in ("audit", "naive"))
    assert fast.world.trace.records == naive.world.trace.records


def test_a_cut_between_two_members_expels_one_of_them_once() -> None:
    """If this fails, a member joins through the third and is expelled again, every minute."""
    trial = tried("cut a-b at 5s for 1h", 900)
    assert sum(one.event == "expelled" for one in trial.world.trace.records) == 1


def test_a_member_may_be_silent_for_long_before_it_is_suspected_anew() -> None:
    """If this fails, several faults at a time end in a traceback."""
    faults = (
        *("cut b-c at 31.36s for 2s", "cut b-c at 7.25s for 8s", "cut a-c at 34.71s for 20s"),
        *("shutdown b at 30.87s for 20s", "down mysql@a at 10.91s for 8s"),
        *("hang mysql@c at 38.76s for 0.5s", "down a at 32.62s for 8s"),
    )
    assert tried("; ".join(faults), 400, people=AT_ONCE).class_seconds()["down"] > 0


def test_an_election_is_a_milestone() -> None:
    """If this fails, `inject` reports no failover of a group that has a new primary."""
    trials = sengu.inject("innodb-cluster", faults=["hang mysql@a at 10s for 1min"])
    (row,) = trials.milestones.to_dict("records")
    assert row["db_failover"] == 1
    assert row["db_first_write"] >= row["db_promoted"] >= row["elected"]


def test_a_switchover_is_refused_while_a_member_is_unreachable() -> None:
    """If this fails, a switchover replaces a silent primary before the group has expelled it."""
    assert masters(tried("isolate c at 10s; switchover db at 17s", 19)) == ["mysql@a"]
    assert masters(tried("switchover db at 17s", 25)) == ["mysql@b"]


def test_forced_members_have_their_own_local_addresses() -> None:
    """If this fails, the command is wrong for every group that does not use port 33061."""
    runbook = tried("down a at 10s; down b at 10s", 400, people=AT_ONCE).world.runbooks["db"]
    (command,) = (typed for typed in runbook.typed if "force_members" in typed)
    assert "'$(mysql -h c -NBe 'SELECT @@group_replication_local_address')'" in command
