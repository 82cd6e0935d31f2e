"""Galera: which component accepts writes, how nodes rejoin, and when an operator is needed."""

from typing import Any

import pytest

import sengu
from sengu.experiments.figures.drawings.topology import build_topology
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.base.changes import propose_local_proxies
from sengu.models.proxysql.system import PROXYSQL
from sengu.sim.clock import from_seconds
from tests.support.prompt_operator import AT_ONCE

CHECKED = {"check": "httpchk", "uri": "/", "on-marked-down": "shutdown-sessions"}


def run_faults(
    fault: str,
    lasts_s: float = 60,
    *,
    people: PeopleSpec | None = None,
    engine: Any = "fast",
    proxy: dict[str, str] | None = None,
    **options: Any,
) -> Trial:
    """Inject faults into a cluster of three, or of ``members``.

    The application runs on its own host. It lists all nodes, or uses HAProxy with ``proxy`` checks.
    """
    use = {"resolver": "hosts", "write-rate": "30/s"}
    more: dict[str, Any] = {}
    if proxy is not None:
        use = {"resolver": "fixed", "haproxy": "db", "write-rate": "30/s"}
        section = {"on-marked-down": "shutdown-sessions", **proxy}
        more = {"haproxy": {"proxy": {"hosts": ["x"], "listen": {"db": section}}}}
    design = sengu.design(
        {
            "hosts": dict.fromkeys("abcdex", "lan"),
            "galera": {"db": {"members": ["a", "b", "c"], **options}},
            "applications": {"app": {"instances": ["x"], "stores": {"db": use}}},
            **more,
        }
    ).spec
    script = parse_script(design, tuple(fault.split("; ")))
    config = TrialConfig(design, script, from_seconds(lasts_s), people=people, engine=engine)
    return run_trial(config)


def writers(trial: Trial) -> str:
    """Return the hosts of all nodes that accept writes at the end."""
    nodes = trial.world.stores["db"].servers.values()
    return "".join(node.process.host.name for node in nodes if node.accepts_writes)


@pytest.mark.parametrize("fault", ["down a", "down c", "isolate b"])
def test_any_silent_node_stops_all_writes(fault: str) -> None:
    """If this fails, the loss of a node would look harmless, or like the loss of a master."""
    trial = run_faults(f"{fault} at 5s for 10min")
    assert 6.0 < trial.class_seconds()["down"] < 8.0
    assert writers(trial) == "abc".replace(fault[-1], "")


def test_shorter_timeout_shortens_the_outage() -> None:
    """If this fails, `sengu tune` would have nothing to optimise."""
    sooner = {"evs-suspect-timeout": "3s", "evs-keepalive-period": "1s"}
    assert 4.0 < run_faults("down c at 5s for 10min", **sooner).class_seconds()["down"] < 6.0


def test_clean_stop_is_free_but_the_rejoin_blocks_writes() -> None:
    """If this fails, a rolling restart would cause a long outage, or no pause at all."""
    assert "down" not in run_faults("shutdown c at 5s for 10min").class_seconds()
    assert 0.5 < run_faults("down mysql@c at 5s for 30s").class_seconds()["down"] < 3.0


def test_half_of_the_votes_are_not_enough() -> None:
    """If this fails, a two-node cluster would appear to survive a crash."""
    two = {"members": ["a", "b"]}
    cut = "down b at 5s for 10min"
    assert writers(run_faults(cut, **two)) == ""
    assert writers(run_faults(cut, garbd=["c"], **two)) == "a"
    assert writers(run_faults(cut, weights={"a": 2}, **two)) == "a"
    assert writers(run_faults(cut, 900, people=AT_ONCE, **two)) in ("a", "ab")


def test_a_lone_arbitrator_admits_no_node() -> None:
    """If this fails, a stale node would serve alongside ``garbd``, where real nodes abort."""
    options = {"members": ["a", "b"], "garbd": ["c"]}
    both = "shutdown b at 5s for 60s; shutdown a at 30s for 90s"
    assert writers(run_faults(both, 600, **options)) == ""
    assert writers(run_faults(both, 900, people=AT_ONCE, **options)) == "ab"
    assert writers(run_faults("shutdown b at 5s for 60s", 600, **options)) == "ab"


def test_ignore_sb_causes_a_split_brain() -> None:
    """If this fails, ``pc.ignore_sb`` would look like a safe remedy."""
    options = {"members": ["a", "b"], "pc-ignore-sb": "yes"}
    trial = run_faults("cut a-b at 5s for 60s", 120, **options)
    assert trial.class_seconds()["split-brain"] > 50


def test_a_split_brain_loses_all_writes_of_one_side() -> None:
    """If this fails, two sides that write equally fast would appear to lose almost nothing."""
    design = {
        "hosts": {"a": "east", "b": "west"},
        "galera": {"db": {"members": ["a", "b"], "pc-ignore-sb": "yes"}},
        "applications": {
            "app": {
                "instances": ["a", "b"],
                "stores": {"db": {"resolver": "hosts", "write-rate": "30/s"}},
            }
        },
    }
    spec = sengu.design(design).spec
    script = parse_script(spec, ("cut east-west at 5s for 600s",))
    trial = run_trial(TrialConfig(spec, script, from_seconds(900)))
    assert trial.writes_lost == pytest.approx(30 * 600, rel=0.05)


def test_cluster_recovers_automatically_after_all_nodes_crash() -> None:
    """If this fails, a power loss would always need an operator, or never."""
    crash = "restart mysql@{} at 5s after 5s"
    assert writers(run_faults("; ".join(map(crash.format, "abc")))) == "abc"
    assert (
        writers(run_faults("down c at 5s for 10min; " + "; ".join(map(crash.format, "ab")))) == ""
    )
    forgets = {"pc-recovery": "no"}
    assert writers(run_faults("; ".join(map(crash.format, "abc")), **forgets)) == ""


def test_mysql_check_misses_a_non_primary_node() -> None:
    """If this fails, ``mysql-check`` would look as good as clustercheck."""
    cut = "cut c-a at 5s for 10min; cut c-b at 5s for 10min"
    blind = run_faults(cut, 90, proxy={"check": "mysql-check"})
    assert blind.world.service.success_share == pytest.approx(2 / 3)
    assert run_faults(cut, 90, proxy=CHECKED).world.service.success_share == 1.0


def test_desync_before_a_stop_avoids_the_check_delay() -> None:
    """If this fails, planned work would cost HAProxy's clients the full health-check delay."""
    checks = {**CHECKED, "backup": ["b", "c"]}
    naive = run_faults("down mysql@a at 5s for 20s", proxy=checks)
    careful = run_faults("switchover db at 5s; down mysql@a at 20s for 20s", proxy=checks)
    assert careful.class_seconds().get("down", 0) < naive.class_seconds()["down"] - 2


@pytest.mark.parametrize(("fault", "least_s"), [("kill mysql@c", 5), ("isolate c", 10)])
def test_proxysql_drops_a_failed_node(fault: str, least_s: float) -> None:
    """If this fails, ProxySQL would stay on a dead node, or detect it instantly."""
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
    assert pool.write_target is trial.world.stores["db"].servers["mysql@b"]


def test_messages_are_relayed_around_a_broken_link() -> None:
    """If this fails, one broken link between two nodes would remove one of them."""
    trial = run_faults("cut a-b at 5s for 30s")
    assert 2.0 < trial.class_seconds()["down"] < 5.0
    assert writers(trial) == "abc"


def test_isolated_node_rejoins() -> None:
    """If this fails, a short partition would need an operator, or lose writes."""
    trial = run_faults("isolate a at 5s for 30s", 90)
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
    """If this fails, a guard would read state that is not declared as observable."""
    fast, naive = (
        run_faults(script, 150, proxy=CHECKED, engine=engine) for engine in ("audit", "naive")
    )
    assert fast.world.trace.records == naive.world.trace.records


@pytest.mark.parametrize(("delay", "least_s", "most_s"), [("2s", 12, 16), ("8s", 6, 9.5)])
def test_a_quick_restart_stalls_writes_longer(delay: str, least_s: float, most_s: float) -> None:
    """If this fails, a shorter RestartSec would look like an improvement."""
    trial = run_faults(f"restart mysql@a at 5s after {delay}")
    assert least_s < trial.class_seconds()["down"] < most_s
    assert writers(trial) == "abc"


def test_one_of_two_nodes_that_start_together_merges_later() -> None:
    """If this fails, both nodes would rejoin at once, without a second pause."""
    starts = "down mysql@a at 5s for 10s; down mysql@b at 7s for 8.3s"
    trial = run_faults(starts, **{"start-time": "1s"})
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
    """If this fails, a review would draw the cluster as a master with replicas."""
    arrows = build_topology(sengu.design(BEHIND_ONE_PROXYSQL).spec).replication
    assert len(arrows) == 6
    assert {(target, source) for source, target in arrows} == {*arrows}


def test_a_single_proxysql_is_proposed_beside_each_application() -> None:
    """If this fails, sengu would miss the one host whose loss stops everything."""
    design = sengu.design(BEHIND_ONE_PROXYSQL)
    (change,) = propose_local_proxies(design.spec, PROXYSQL)
    better = sengu.Design.of(design, change.settings).spec
    assert better.proxysql["db"].hosts == ("x", "y")
    assert not [*propose_local_proxies(better, PROXYSQL)]


def test_runbook_sends_no_query_to_an_arbitrator() -> None:
    """If this fails, an operator would wait for a response from a host without MySQL."""
    design = {**BEHIND_ONE_PROXYSQL, "galera": {"db": {"members": ["a", "b"], "garbd": ["c"]}}}
    assert "for h in a b; do" in sengu.plan(sengu.design(design), trials=1).sheet()


def test_runbook_waits_for_proxysql() -> None:
    """If this fails, an operator would be told to wait for a state of HAProxy."""
    sheet = sengu.plan(sengu.design(BEHIND_ONE_PROXYSQL), upgrade="mysql", trials=1).sheet()
    assert "is not among the writers" in sheet


def test_second_partition_during_the_reconnect() -> None:
    """If this fails, two faults in a row would cause a traceback."""
    trial = run_faults("isolate c at 5s for 10s; isolate c at 15.05s for 10s")
    assert writers(trial) == "abc"


def test_a_runbook_hands_over_from_the_node_that_proxysql_writes_to() -> None:
    """If this fails, the runbook drains an idle node, and reboots the writer under load."""
    design = {
        "hosts": ["a", "b", "c", "x"],
        "galera": {"db": ["a", "b", "c"]},
        "proxysql": {"db": ["x"]},
        "applications": {"app": ["x"]},
    }
    text = str(sengu.plan(design, hosts=["a", "c"], trials=1))
    assert "hand db over from c" in text
    assert "hand db over from a" not in text
