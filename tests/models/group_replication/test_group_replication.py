"""MySQL Group Replication: expulsion, election, rejoining, and when an operator is needed."""

from functools import cache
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


def run_faults(
    fault: str, lasts_s: float = 90, *, people: PeopleSpec | None = None, **options: Any
) -> Trial:
    """Inject faults into a group of three, or of ``members``; the application has its own host."""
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
    """Return the servers that accept writes at the end."""
    return [server.address for server in trial.world.service.accepting_masters]


@pytest.mark.parametrize(("timeout", "least_s"), [("0s", 6), ("5s", 21), ("15s", 21), ("16s", 36)])
def test_the_expel_timeout_has_steps_of_15_s(timeout: str, least_s: float) -> None:
    """If this fails, an ineffective timeout is recommended, or a useful one is missed."""
    trial = run_faults("kill mysql@a at 5s", **{"group-replication-member-expel-timeout": timeout})
    assert least_s < trial.class_seconds()["down"] < least_s + 2.5


@pytest.mark.parametrize(
    ("fault", "failovers"),
    [("kill mysql@a at 5s", 1), ("isolate a at 5s for 60s", 1), ("kill mysql@b at 5s", 0)],
)
def test_an_election_counts_as_a_failover(fault: str, failovers: int) -> None:
    """A group that replaces its primary several times a year does not report "no failovers"."""
    counter = run_faults(fault, 200).recorder.failovers
    assert (counter.true_count, counter.false_count) == (failovers, 0)


def test_a_host_rejoins_after_a_long_outage() -> None:
    """A host reboot does not leave a server that accepts writes outside the group."""
    trial = run_faults("down b at 5s for 4min", 500)
    states = [member.member_state for member in trial.world.stores["db"].servers.values()]  # type: ignore[attr-defined]
    assert states == ["ONLINE"] * 3
    assert masters(trial) == ["mysql@a"]


def test_the_member_with_the_highest_weight_is_elected() -> None:
    """If this fails, configured member weights would be ignored."""
    for successor in "bc":
        trial = run_faults("kill mysql@a at 5s", 40, **{"member-weights": {successor: 80}})
        assert masters(trial) == [f"mysql@{successor}"]


def test_two_crashed_members_do_not_rejoin_automatically() -> None:
    """If this fails, a lost majority would look like a short outage."""
    both = "kill mysql@b at 5s; kill mysql@c at 5s"
    alone = run_faults(both, 60)
    assert masters(alone) == []
    helped = run_faults(both, 900, people=AT_ONCE)
    assert masters(helped) == ["mysql@a"]
    assert helped.world.managers["db"].is_protected


def test_each_server_accepts_writes_without_a_group() -> None:
    """If this fails, the worst outcome of a power loss would be hidden."""
    cut = "; ".join(f"restart mysql@{host} at 5s after 1s" for host in "abc")
    assert len(masters(run_faults(cut, 80))) == 3
    assert masters(run_faults(cut, 80, **{"super-read-only": "yes"})) == []


def test_isolated_member_rejoins() -> None:
    """If this fails, an old primary would stay primary, or never rejoin."""
    trial = run_faults("isolate a at 5s for 60s", 200)
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    expelled = log.first("was-expelled")
    assert expelled is not None
    assert 100 < expelled.at_s < 135
    assert len(trial.world.stores["db"].group.agreed.members) == 3
    assert trial.writes_lost == 0


def test_a_member_without_autorejoin_stays_expelled() -> None:
    """With auto-rejoin disabled, an expelled member needs an operator."""
    never = {"group-replication-autorejoin-tries": 0}
    trial = run_faults("isolate a at 5s for 60s", 300, **never)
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
    """If this fails, a guard would read state that is not declared as observable."""
    fast, naive = (run_faults(script, 200, engine=engine) for engine in ("audit", "naive"))
    assert fast.world.trace.records == naive.world.trace.records


def test_a_broken_link_expels_one_member_once() -> None:
    """A member does not rejoin through the third member only to be expelled every minute."""
    trial = run_faults("cut a-b at 5s for 1h", 900)
    assert sum(record.event == "expelled" for record in trial.world.trace.records) == 1


def test_a_long_silent_member_can_be_suspected_again() -> None:
    """If this fails, overlapping faults would cause a traceback."""
    faults = (
        *("cut b-c at 31.36s for 2s", "cut b-c at 7.25s for 8s", "cut a-c at 34.71s for 20s"),
        *("shutdown b at 30.87s for 20s", "down mysql@a at 10.91s for 8s"),
        *("hang mysql@c at 38.76s for 0.5s", "down a at 32.62s for 8s"),
    )
    assert run_faults("; ".join(faults), 400, people=AT_ONCE).class_seconds()["down"] > 0


def test_an_election_is_a_milestone() -> None:
    """If this fails, `inject` would report no failover for a group that has a new primary."""
    trials = sengu.inject("innodb-cluster", faults=["hang mysql@a at 10s for 1min"])
    (row,) = trials.milestones.to_dict("records")
    assert row["db_failover"] == 1
    assert row["db_first_write"] >= row["db_promoted"] >= row["db_elected"]
    assert "Sentinel" not in str(sengu.inject("innodb-cluster", "down a at 10s", trials=2))


def test_a_switchover_is_refused_while_a_member_is_unreachable() -> None:
    """A switchover does not replace an unresponsive primary before the group expels it."""
    assert masters(run_faults("isolate c at 10s; switchover db at 17s", 19)) == ["mysql@a"]
    assert masters(run_faults("switchover db at 17s", 25)) == ["mysql@b"]


def test_forced_members_have_their_own_local_addresses() -> None:
    """If this fails, the command would be wrong for every group that does not use port 33061."""
    runbook = run_faults("down a at 10s; down b at 10s", 400, people=AT_ONCE).world.runbooks["db"]
    (command,) = (typed for typed in runbook.typed if "force_members" in typed)
    assert "'$(mysql -h c -NBe 'SELECT @@group_replication_local_address')'" in command


def run_after_quick_restart(fault: str, recovery_s: float, **options: Any) -> Trial:
    """Restart the primary a, which b expels; then inject a fault into the new primary, c."""
    faults = f"restart mysql@a at 5s after 1s; {fault}"
    options |= {"crash-recovery": f"{recovery_s}s", "member-weights": {"c": 90}}
    return run_faults(faults, options.pop("lasts_s", 300), **options)


def has_pending_expulsion(trial: Trial) -> bool:
    """Return whether a member rejoined between its expulsion and the next view."""
    return any(record.event == "expulsion-pending" for record in trial.world.trace.records)


@cache
def sort_recovery_times() -> dict[bool, list[float]]:
    """Return 200 usual recovery times, by `has_pending_expulsion`."""
    times: dict[bool, list[float]] = {True: [], False: []}
    for step in range(200):
        recovery_s = 2 + step / 128
        trial = run_faults("restart mysql@a at 5s after 1s", **{"crash-recovery": f"{recovery_s}s"})
        times[has_pending_expulsion(trial)].append(recovery_s)
    return times


def test_a_quarter_of_quick_restarts_leave_an_expulsion_pending() -> None:
    """Measured: 3 of 12."""
    assert len(sort_recovery_times()[True]) / 200 == pytest.approx(3 / 12, abs=0.07)


@pytest.mark.parametrize("engine", ["fast", "naive", "audit"])
@pytest.mark.parametrize("is_pending", [True, False])
def test_a_pending_expulsion_prevents_the_next_failover(is_pending: bool, engine: str) -> None:
    """Measured: a hung primary was replaced in 0 of 6 trials, and in both control trials."""
    recovery_s = sort_recovery_times()[is_pending][0]
    trial = run_after_quick_restart("hang mysql@c at 120s", recovery_s, engine=engine)
    assert len(masters(trial)) == (0 if is_pending else 1)


@pytest.mark.parametrize("member", ["a", "b"])
def test_a_pending_expulsion_ends_when_either_member_leaves(member: str) -> None:
    """If this fails, one quick restart disables failovers for the rest of a group's life."""
    faults = f"down mysql@{member} at 100s for 5s; hang mysql@c at 220s"
    assert len(masters(run_after_quick_restart(faults, sort_recovery_times()[True][0]))) == 1


def test_an_operator_repairs_a_group_that_expels_nobody() -> None:
    """If this fails, the outage lasts until the primary's host is back."""
    recovery_s = sort_recovery_times()[True][0]
    trial = run_after_quick_restart("down c at 120s", recovery_s, people=AT_ONCE, lasts_s=900)
    assert len(masters(trial)) == 1
    assert 60 < trial.class_seconds()["down"] < 400
    assert trial.world.stores["db"].servers["mysql@b"].member_state == "ONLINE"
