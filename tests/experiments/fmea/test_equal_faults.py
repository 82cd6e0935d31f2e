"""Equal hosts fail alike, so one of them is tried; and what most people ask first is told first."""

from __future__ import annotations

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.fmea.symmetry import HostSymmetry

SHOP = """
hosts: {a: east, b: west, c: west, app1: east, app2: east, app3: east, app4: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c, app3]}}
applications: {web: {instances: [a, app1, app2, app3, app4], stores: [shop]}}
"""


def test_only_hosts_that_differ_in_nothing_are_equal() -> None:
    """The failure of a host that has a Sentinel, or stands elsewhere, would never be tried."""
    equals = HostSymmetry(Design.of(sengu.design(SHOP)).spec)
    hosts = ("a", "b", "c", "app1", "app2", "app3", "app4")
    assert {one: equals.first(one) for one in hosts if equals.first(one) != one} == {"app2": "app1"}
    assert equals.first("web3@app2") == "web2@app1"


def test_equal_faults_have_the_same_consequences() -> None:
    """A design with twenty application servers would take ten times as long."""
    told: list[str] = []
    found = analyse_design(
        Design.of(sengu.design(SHOP)),
        pairs=False,
        lasts="30min",
        trials=1,
        seed=0,
        workers=1,
        at_first=told.append,
    )
    of_fault = {one.fault: one for one in found.found}
    one, other = of_fault["hang app1"], of_fault["hang app2"]
    assert one.down_worst_s == other.down_worst_s
    assert (one.orders, other.orders) == (
        ("hang app1 at 60s for 30min",),
        ("hang app2 at 60s for 30min",),
    )
    # It need not wait for the others, and is said in the same words.
    assert told == [next(iter(found.parts()))]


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
    tried = {symmetry.first(node) for node in nodes}
    assert sorted(spec.hosts[node].site for node in tried) == ["z0", "z1", "z2"]
    assert symmetry.renaming("n0", "n3") == {
        **{"n0": "n3", "n3": "n0"},
        **{"cache-2": "cache-5", "cache-1": "cache-4"},
    }
    is_replica = {f"{one.process}@{one.host}": bool(one.copies) for one in spec.programs()}
    assert all(is_replica[symmetry.first(name)] == copies for name, copies in is_replica.items())
