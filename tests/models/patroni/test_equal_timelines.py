"""Two servers that are promoted independently can have the same timeline ID."""

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.prompt_operator import AT_ONCE
from tests.support.short_trials import parse_design, run_faults

DESIGN = """
hosts: [a, b, e1, e2, e3, w]
postgresql: {orders: [a, b]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
etcd: [e1, e2, e3]
applications: {web: {instances: [w], stores: {orders: {resolver: hosts, max-lifetime: 1s}}}}
"""
BOTH_PROMOTED = ("hang patroni@a at 60s for 100s", "hang patroni@b at 120s for 90s")
REINITIALISES = "patroni.orders.postgresql={remove-data-directory-on-diverged-timelines: yes}"


@pytest.mark.parametrize("sets", [(), (REINITIALISES,)])
def test_patroni_does_not_repair_an_equal_timeline(sets: tuple[str, ...]) -> None:
    """On PostgreSQL 15, pg_rewind said "no rewind required", and the server never streamed."""
    store = run_faults(DESIGN, *BOTH_PROMOTED, until_s=600, sets=sets).world.stores["orders"]
    assert [server.timeline for server in store.servers.values()] == [2, 2]
    assert store.diverged_servers == ("postgresql@b",)


def test_an_operator_reinitialises_an_equal_timeline() -> None:
    """If this fails, the cluster would stay without a replica for the rest of the year."""
    design = parse_design(DESIGN, ("operator={restore-redundancy: {after: 10min}}",))
    script = parse_script(design, BOTH_PROMOTED)
    trial = run_trial(TrialConfig(design, script, from_seconds(3600), people=AT_ONCE))
    store = trial.world.stores["orders"]
    (primary,) = store.writable_masters
    assert len(store.in_sync_replicas(primary)) == 1


def test_a_server_that_has_seen_a_timeline_chooses_a_later_one() -> None:
    """A diverged standby fetches the history file, so its promotion does not repeat the ID."""
    faults = ("isolate a at 60s for 60s", "down b at 300s")
    sets = (
        "patroni.orders.postgresql={use-pg-rewind: no}",
        "patroni.orders.version=3.0.2",
        "patroni.orders.maximum-lag-on-failover=1000000000",
    )
    servers = run_faults(DESIGN, *faults, until_s=400, sets=sets).world.stores["orders"].servers
    assert [server.timeline for server in servers.values()] == [3, 2]
