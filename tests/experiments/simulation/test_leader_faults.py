"""Faults that target whichever host leads Consul or etcd when they occur."""

import pytest

from sengu.experiments.commands.inject.remarks import list_remarks
from sengu.experiments.simulation.trials.trial import parse_script
from tests.support.short_trials import parse_design, run_faults

CONSUL = """
hosts: [s1, s2, s3, app, web]
consul: [s1, s2, s3]
applications: {app: {instances: [app], calls: [web]}, web: [web]}
"""
ETCD = """
hosts: [a, b, c, app]
postgresql: {pg: [a, b, c]}
patroni: {pg: {postgresql: {use-pg-rewind: yes}}}
applications: {app: [app]}
"""


@pytest.mark.parametrize(("text", "cluster"), [(CONSUL, "consul"), (ETCD, "etcd")])
def test_the_fault_hits_the_leader_of_each_trial(text: str, cluster: str) -> None:
    """If this fails, `--repeat` mostly hits followers, and reports that a leader costs nothing."""
    victims = set()
    for number in range(6):
        before = run_faults(text, until_s=10, replication=number).world.clusters[cluster].leader
        fault = f"hang {cluster}@{cluster}-leader at 10s"
        trial = run_faults(text, fault, until_s=60, replication=number)
        assert trial.config.faults[0].target == before.process.path
        assert trial.world.clusters[cluster].leader.process.path != before.process.path
        victims.add(before.process.path)
    assert len(victims) > 1 or cluster == "etcd"


def test_a_fault_waits_for_the_election() -> None:
    """If this fails, a chain hits the dead leader twice, or skips a fault without a word."""
    script = [f"down consul-leader at {at_s}s" for at_s in (10, 11, 100)]
    trial = run_faults(CONSUL, *script, until_s=200)
    first, second, third = trial.config.faults
    assert {first.target, second.target} < {"s1", "s2", "s3"}
    assert first.target != second.target
    assert second.at_ns > 11e9
    assert third.target == "consul-leader"
    assert any("at 100s: not injected" in remark for remark in list_remarks(trial))


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("down leader", "with --fault, use consul-leader"),
        ("down etcd-leader", "with --fault, use consul-leader"),
        ("kill consul-leader", "write down consul-leader, or .* kill consul@consul-leader"),
        ("kill app", "write down app, or name a process, as in kill app1@app"),
    ],
)
def test_a_wrong_target_suggests_the_right_one(fault: str, message: str) -> None:
    """If this fails, the error does not lead to the command that was meant."""
    with pytest.raises(ValueError, match=message):
        parse_script(parse_design(CONSUL), (f"{fault} at 10s",))
