"""Galera: which part of a cluster takes writes, who comes back, and who needs people."""

from __future__ import annotations

from typing import Any

import pytest

import sengu
from sengu.experiments.figures.drawings.topology import topology_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.base.changes import propose_local_proxies
from sengu.models.proxysql.system import PROXYSQL
from sengu.sim.clock import from_seconds
from tests.support.prompt_operator import AT_ONCE

CHECKED = {"check": "httpchk", "uri": "/", "on-marked-down": "shutdown-sessions"}


def tried(
    fault: str,
    lasts_s: float = 60,
    *,
    people: PeopleSpec | None = None,
    engine: Any = "fast",
    proxy: dict[str, str] | None = None,
    **options: Any,
) -> Trial:
    """Strike a cluster of three, or of ``members``, with an application on a host of its own.

    That knows all nodes, or connects through HAProxy with these checks.
    """
    use = {"resolver": "hosts", "write-rate": "30/s"}
    more: dict[str, Any] = {}
    if proxy is not None:
        use = {"resolver": "fixed", "haproxy": "db", "write-rate": "30/s"}
        more = {"haproxy": {"proxy": {"hosts": ["x"], "listen": {"db": proxy}}}}
    design = sengu.design(
        {
            "hosts": dict.fromkeys("abcdex", "lan"),
            "galera": {"db": {"members": ["a", "b", "c"], **options}},
            "applications": {"app": {"instances": ["x"], "stores": {"db": use}}},
            **more,
        }
    ).spec
    script = parse_script(design, tuple(fault.split("; ")))
    order = TrialConfig(design, script, from_seconds(lasts_s), people=people, engine=engine)
    return run_trial(order)


def writers(trial: Trial) -> str:
    """The hosts of all nodes that take writes in the end."""
    nodes = trial.world.stores["db"].servers.values()
    return "".join(one.process.host.name for one in nodes if one.accepts_writes)


@pytest.mark.parametrize("fault", ["down a", "down c", "isolate b"])
def test_any_silent_node_stops_all_writes(fault: str) -> None:
    """If this fails, the loss of a node looks harmless, or as that of a master."""
    trial = tried(f"{fault} at 5s for 10min")
    assert 6.0 < trial.class_seconds()["down"] < 8.0
    assert writers(trial) == "abc".replace(fault[-1], "")


def test_a_shorter_timeout_ends_that_sooner() -> None:
    """If this fails, `sengu tune` has nothing to choose."""
    sooner = {"evs-suspect-timeout": "3s", "evs-keepalive-period": "1s"}
    assert 4.0 < tried("down c at 5s for 10min", **sooner).class_seconds()["down"] < 6.0


def test_an_orderly_stop_stops_nobody_and_the_start_stops_all() -> None:
    """If this fails, a rolling restart looks like an outage, or as if it cost nothing."""
    assert "down" not in tried("shutdown c at 5s for 10min").class_seconds()
    assert 0.5 < tried("down mysql@c at 5s for 30s").class_seconds()["down"] < 3.0


def test_half_of_the_votes_are_not_enough() -> None:
    """If this fails, two nodes look like a cluster that survives a crash."""
    two = {"members": ["a", "b"]}
    cut = "down b at 5s for 10min"
    assert writers(tried(cut, **two)) == ""
    assert writers(tried(cut, garbd=["c"], **two)) == "a"
    assert writers(tried(cut, weights={"a": 2}, **two)) == "a"
    assert writers(tried(cut, 900, people=AT_ONCE, **two)) in ("a", "ab")


def test_a_lone_arbitrator_admits_no_node() -> None:
    """If this fails, a stale node serves beside ``garbd``; real nodes abort there."""
    options = {"members": ["a", "b"], "garbd": ["c"]}
    both = "shutdown b at 5s for 60s; shutdown a at 30s for 90s"
    assert writers(tried(both, 600, **options)) == ""
    assert writers(tried(both, 900, people=AT_ONCE, **options)) == "ab"
    assert writers(tried("shutdown b at 5s for 60s", 600, **options)) == "ab"


def test_two_halves_that_both_go_on_are_a_split_brain() -> None:
    """If this fails, ``pc.ignore_sb`` looks like a remedy."""
    options = {"members": ["a", "b"], "pc-ignore-sb": "yes"}
    trial = tried("cut a-b at 5s for 60s", 120, **options)
    assert trial.class_seconds()["split-brain"] > 50


def test_all_nodes_that_crashed_come_back_by_themselves() -> None:
    """If this fails, a power cut always needs people, or never does."""
    crash = "restart mysql@{} at 5s after 5s"
    assert writers(tried("; ".join(map(crash.format, "abc")))) == "abc"
    assert writers(tried("down c at 5s for 10min; " + "; ".join(map(crash.format, "ab")))) == ""
    forgets = {"pc-recovery": "no"}
    assert writers(tried("; ".join(map(crash.format, "abc")), **forgets)) == ""


def test_a_login_tells_nothing_of_a_node_that_refuses_everything() -> None:
    """If this fails, ``mysql-check`` looks as good as clustercheck."""
    cut = "cut c-a at 5s for 10min; cut c-b at 5s for 10min"
    blind = tried(cut, 90, proxy={"check": "mysql-check"})
    assert blind.world.service.success_share == pytest.approx(2 / 3)
    assert tried(cut, 90, proxy=CHECKED).world.service.success_share == 1.0


def test_a_node_is_left_alone_before_it_stops() -> None:
    """If this fails, planned work costs the clients of HAProxy the time of its checks."""
    checks = {**CHECKED, "backup": ["b", "c"]}
    careless = tried("down mysql@a at 5s for 20s", proxy=checks)
    careful = tried("switchover db at 5s; down mysql@a at 20s for 20s", proxy=checks)
    assert careful.class_seconds().get("down", 0) < careless.class_seconds()["down"] - 2


@pytest.mark.parametrize(("fault", "least_s"), [("kill mysql@c", 5), ("isolate c", 10)])
def test_proxysql_leaves_a_node_that_fails(fault: str, least_s: float) -> None:
    """If this fails, ProxySQL stays with a dead node, or knows of it at once."""
    design = sengu.design(
        {
            "hosts": dict.fromkeys("abcx", "lan"),
            "galera": {"db": {"members": ["a", "b", "c"], "restart": None}},
            "proxysql": {"db": ["x"]},
            "applications": {"app": ["x"]},
        }
    ).spec
    script = parse_script(
        design, (f"{fault} at 5s for 90s" if "iso" in fault else f"{fault} at 5s",)
    )
    trial = run_trial(TrialConfig(design, script, from_seconds(60)))
    assert least_s < trial.class_seconds()["down"] < least_s + 8
    (pool,) = trial.world.instances[0].pools
    assert pool.writes_to is trial.world.stores["db"].servers["mysql@b"]


def test_messages_find_a_way_around_a_cut() -> None:
    """If this fails, one broken link between two nodes costs one of them."""
    trial = tried("cut a-b at 5s for 30s")
    assert 2.0 < trial.class_seconds()["down"] < 5.0
    assert writers(trial) == "abc"


def test_a_node_that_was_cut_off_comes_back() -> None:
    """If this fails, a short cut needs people, or loses writes."""
    trial = tried("isolate a at 5s for 30s", 90)
    assert writers(trial) == "abc"
    assert trial.writes_lost == 0


@pytest.mark.parametrize(
    "script",
    [
        "isolate b at 20s for 40s; restart mysql@a at 90s after 3s",
        "shutdown a at 20s for 30s",
        "hang a at 20s for 30s; kill mysql@b at 25s",
        "cut a-b at 20s for 60s; cut a-c at 30s for 5s",
    ],
)
def test_engines_agree(script: str) -> None:
    """If this fails, a state that a guard reads is not declared."""
    fast, naive = (tried(script, 150, proxy=CHECKED, engine=one) for one in ("audit", "naive"))
    assert fast.world.trace.records == naive.world.trace.records


@pytest.mark.parametrize(("delay", "least_s", "most_s"), [("2s", 12, 16), ("8s", 6, 9.5)])
def test_a_quick_restart_stalls_writes_longer(delay: str, least_s: float, most_s: float) -> None:
    """If this fails, a shorter RestartSec looks like an improvement."""
    trial = tried(f"restart mysql@a at 5s after {delay}")
    assert least_s < trial.class_seconds()["down"] < most_s
    assert writers(trial) == "abc"


def test_of_two_nodes_that_start_together_one_merges_later() -> None:
    """If this fails, both are back at once, without a second pause."""
    starts = "down mysql@a at 5s for 10s; down mysql@b at 7s for 8.3s"
    trial = tried(starts, **{"start-time": "1s"})
    views = [record for record in trial.world.trace.records if record.event == "view"]
    assert [dict(view.fields)["members"] for view in views] == [2, 1, 2, 1, 3]
    assert views[-1].time_ns - views[2].time_ns > from_seconds(2.2)


BEHIND_ONE_PROXYSQL: dict[str, Any] = {
    "hosts": [*"abcpxy"],
    "galera": {"db": [*"abc"]},
    "proxysql": {"db": ["p"]},
    "applications": {"app": {"instances": ["x", "y"], "stores": ["db"]}},
}


def test_no_node_is_drawn_as_a_master() -> None:
    """If this fails, a review shows a cluster as a master with standbys."""
    arrows = topology_of(sengu.design(BEHIND_ONE_PROXYSQL).spec).replication
    assert len(arrows) == 6
    assert {(target, source) for source, target in arrows} == {*arrows}


def test_a_single_proxysql_is_proposed_beside_each_application() -> None:
    """If this fails, `sengu improve` leaves the one host alone whose loss stops all."""
    design = sengu.design(BEHIND_ONE_PROXYSQL)
    (change,) = propose_local_proxies(design.spec, PROXYSQL)
    better = sengu.Design.of(design, change.settings).spec
    assert better.proxysql["db"].hosts == ("x", "y")
    assert not [*propose_local_proxies(better, PROXYSQL)]


def test_a_sheet_sends_no_query_to_an_arbitrator() -> None:
    """If this fails, people wait for an answer of a host that has no MySQL."""
    design = {**BEHIND_ONE_PROXYSQL, "galera": {"db": {"members": ["a", "b"], "garbd": ["c"]}}}
    assert "for h in a b; do" in sengu.plan(sengu.design(design), trials=1).sheet()


def test_a_sheet_waits_for_what_proxysql_shows() -> None:
    """If this fails, people wait for a word of HAProxy."""
    sheet = sengu.plan(sengu.design(BEHIND_ONE_PROXYSQL), upgrade="mysql", trials=1).sheet()
    assert "is not among the writers" in sheet


def test_a_link_is_cut_again_before_it_is_made_anew() -> None:
    """If this fails, two faults in a row end in a traceback."""
    trial = tried("isolate c at 5s for 10s; isolate c at 15.05s for 10s")
    assert writers(trial) == "abc"


def test_a_runbook_hands_over_from_the_node_that_proxysql_writes_to() -> None:
    """The runbook would drain an idle node, and reboot the writer under its clients."""
    design = {
        "hosts": ["a", "b", "c", "x"],
        "galera": {"db": ["a", "b", "c"]},
        "proxysql": {"db": ["x"]},
        "applications": {"app": ["x"]},
    }
    text = str(sengu.plan(design, hosts=["a", "c"], trials=1))
    assert "hand db over from c" in text
    assert "hand db over from a" not in text
