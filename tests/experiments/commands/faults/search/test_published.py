"""Published accidents and analyses: the search finds their mechanism from the design alone."""

import re
from typing import NamedTuple

import pytest

import sengu
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import GOALS
from sengu.experiments.commands.faults.search.space import FaultSpace

FIVE_NODES = """
hosts: {n1: lan, n2: lan, n3: lan, n4: lan, n5: lan}
redis: {shop: {master: n1, replicas: [n2, n3, n4, n5], restart: 100ms}}
sentinel: {shop: {processes: [n1, n2, n3, n4, n5], quorum: 3, down-after-milliseconds: 5s}}
applications: {web: {instances: [n1, n2, n3, n4, n5], stores: [shop]}}
"""
THREE_BOXES = """
hosts: {a: lan, b: lan, c: lan}
redis: {shop: {master: a, replicas: [b, c], restart: 100ms}}
sentinel: {shop: {processes: [a, b, c], quorum: 2}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
CLIENT_APART = THREE_BOXES.replace("c: lan", "c: lan, w: lan").replace("[a, b],", "[w],")


class Report(NamedTuple):
    """A design like the published one, its harm, and a pattern for the chain in the source."""

    design: str
    harm: str
    chain: str


REPORTS = {
    # Kingsbury, aphyr.com/posts/283-jepsen-redis: five nodes, the master on the smaller side.
    "jepsen-sentinel": Report(FIVE_NODES, "lost-writes", "(isolate|partition) n1.*"),
    # Redis manual, "High availability with Redis Sentinel", example 2.
    "sentinel-example-2": Report(THREE_BOXES, "split-brain", "isolate a"),
    # Redis manual, "Safety of replication when master has persistence turned off".
    "redis-restart": Report(CLIENT_APART, "lost-writes", "kill redis@a"),
    # Patroni, docs/watchdog.rst: PostgreSQL goes on accepting writes while Patroni cannot run.
    "patroni-watchdog": Report("patroni-3-hosts", "split-brain", "hang patroni@a"),
    # GitHub, "October 21 post-incident analysis" (2018): a failover during a partition.
    "github-2018": Report("mysql-orchestrator", "lost-writes", "isolate a|partition b,c"),
    # Percona XtraDB Cluster manual, "Crash recovery": all three nodes are gracefully stopped.
    "galera-stopped": Report(
        "galera-haproxy", "outage", "(reboot|shutdown) a, then .* b, then .* c"
    ),
}


@pytest.mark.parametrize("name", REPORTS)
def test_a_published_mechanism_is_found(name: str) -> None:
    """The search would miss what has happened to real clusters, or what their makers warn of."""
    text, harm, chain = REPORTS[name]
    design = sengu.design(text).spec
    search = ChainSearch(Experiment(design, GOALS[harm]), FaultSpace(design), 3)
    while not any(re.fullmatch(chain, run.chain.name) for run in search.harmful_runs):
        chains = search.next_round(200)
        assert chains, [run.chain.texts for run in search.harmful_runs]
        search.evaluate(chains)
