"""Symmetry reduction: only one of several interchangeable hosts is simulated."""

from dataclasses import replace

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.outcomes.symmetry import FaultScopes
from sengu.experiments.spec.symmetry import HostSymmetry

SHOP = """
hosts: {a: east, b: west, c: west, app1: east, app2: east, app3: east, app4: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c, app3]}}
applications: {web: {instances: [a, app1, app2, app3, app4], stores: [shop]}}
"""


def test_only_identical_hosts_are_interchangeable() -> None:
    """A host with a Sentinel, or at another site, would never be simulated."""
    symmetry = HostSymmetry(Design.of(sengu.design(SHOP)).spec)
    hosts = ("a", "b", "c", "app1", "app2", "app3", "app4")
    assert {
        host: symmetry.representative(host)
        for host in hosts
        if symmetry.representative(host) != host
    } == {"app2": "app1"}
    assert symmetry.representative("web3@app2") == "web2@app1"


def test_equal_faults_have_the_same_consequences() -> None:
    """A design with twenty application servers would take ten times as long."""
    result = analyse_design(
        Design.of(sengu.design(SHOP)),
        pairs=False,
        lasts="30min",
        trials=1,
        seed=0,
        workers=1,
    )
    by_fault = {outcome.fault: outcome for outcome in result.outcomes}
    one, other = by_fault["hang app1"], by_fault["hang app2"]
    assert one.down_worst_s == other.down_worst_s
    assert (one.orders, other.orders) == (
        ("hang app1 at 60s for 30min",),
        ("hang app2 at 60s for 30min",),
    )


def test_the_nodes_of_a_large_cluster_are_tried_once_for_each_zone() -> None:
    """The table of a cluster with many shards would take minutes, or miss the faults of a zone."""
    nodes = [f"n{number}" for number in range(9)]
    design = {
        "hosts": {"web": "z0"} | {node: f"z{number % 3}" for number, node in enumerate(nodes)},
        "redis-cluster": {"cache": {"shards": [[nodes[n - 1], nodes[n]] for n in range(9)]}},
        "applications": {"web": {"instances": ["web"], "stores": ["cache"]}},
    }
    spec = Design.of(design).spec
    symmetry = HostSymmetry(spec, shards=True)
    tried = {symmetry.representative(node) for node in nodes}
    assert sorted(spec.hosts[node].site for node in tried) == ["z0", "z1", "z2"]
    assert symmetry.name_mapping("n0", "n3") == {
        **{"n0": "n3", "n3": "n0"},
        **{"cache-2": "cache-5", "cache-1": "cache-4"},
    }
    is_replica = {
        f"{program.process}@{program.host}": bool(program.copies) for program in spec.programs()
    }
    assert all(
        is_replica[symmetry.representative(name)] == copies for name, copies in is_replica.items()
    )


def test_two_names_for_the_same_fault_get_the_same_outcome() -> None:
    """With one API server, its hang is also the upgrade of Kubernetes; `sengu FILE` would crash."""
    design = {
        "hosts": ["a", "b", "k", "w"],
        "kubernetes": {"control-plane": ["k"]},
        "postgresql": {"orders": ["a", "b"]},
        "cloudnative-pg": {"orders": {}},
        "applications": {"web": ["w"]},
    }
    spec, names = Design.of(design).spec, ("hang kube-apiserver@k", "upgrade kubernetes")
    faults = [fault for fault in possible_faults(spec, REPAIRED_NS) if fault.name in names]
    hang, upgrade = survey_faults(spec, faults, trials=1, seed=0, workers=1)
    assert (hang.fault, upgrade.fault) == names
    assert hang.trials == upgrade.trials


def test_a_fault_of_an_idle_host_and_another_keeps_both() -> None:
    """A fix that moves a server leaves its host idle, and its trial would end in an error."""
    design = sengu.parse_design(
        "hosts: [a, b, c, idle, web]\n"
        "redis-cluster: {kv: {shards: [[a], [b], [c]]}}\n"
        "applications: {shop: [web]}"
    ).spec
    modes = {mode.name: mode for mode in possible_faults(design, REPAIRED_NS)}
    (command,) = modes["down a"].script
    both = modes["down a"]._replace(script=(command, replace(command, target="idle")))
    assert {"a", "idle"} <= FaultScopes(design).design_for(both).hosts.keys()
