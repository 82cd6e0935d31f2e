"""Requests follow the design: over its links, to the backends that their callers choose."""

import pytest

from sengu.experiments.commands.inject.remarks import list_remarks
from sengu.experiments.outcomes.failure_modes import possible_faults
from sengu.experiments.outcomes.symmetry import FaultScopes
from tests.support.short_trials import PROXIED_REDIS, downtime_s, parse_design, run_faults

BALANCED = """
hosts: [lb1, lb2, web1, web2, app1, app2, spare]
haproxy: {lb: {hosts: [lb1, lb2], listen: {web: {of: web}}}}
keepalived: {address: {priority: [lb1, lb2], track-script: {haproxy: {of: lb}}}}
applications:
  app: {instances: [app1, app2], calls: {web: {resolver: keepalived, haproxy: web}}}
  web: {instances: [web1, web2], traffic: internal}
"""
DISCOVERED = """
hosts: [s1, s2, s3, app1, web1, web2]
consul: {servers: [s1, s2, s3], services: {web: {of: web, http-check: {interval: 10s}}}}
applications:
  app: {instances: [app1], calls: {web: {resolver: consul}}}
  web: {instances: [web1, web2], traffic: internal}
"""


@pytest.mark.parametrize("resolver", ["keepalived", "fixed"])
@pytest.mark.parametrize("fault", ["cut app1-lb1", "partition app1,web1"])
def test_a_partition_between_caller_and_proxy_is_an_outage(resolver: str, fault: str) -> None:
    """If this fails, faults skip a link that no data store happens to use."""
    sets = (f"applications.app.calls.web.resolver={resolver}",)
    trial = run_faults(BALANCED, f"{fault} at 60s for 60s", until_s=200, sets=sets)
    assert 60.0 <= downtime_s(trial) < 65.0


def test_a_caller_is_never_simulated_without_its_backends() -> None:
    """If this fails, `sengu faults` drops hosts that an application needs, and crashes."""
    design = parse_design(BALANCED)
    parts = FaultScopes(design)
    for fault in possible_faults(design, 60 * 10**9):
        assert parts.design_for(fault).hosts.keys() >= design.hosts.keys() - {"spare"}


def test_a_cut_that_no_traffic_crosses_is_reported() -> None:
    """If this fails, a cut between unrelated hosts is reported as one that the design survives."""
    (remark,) = list_remarks(run_faults(BALANCED, "cut spare-lb1 at 10s for 10s", until_s=30))
    assert remark.endswith("no programs of the design communicate across this link")


def test_a_hung_backend_costs_nothing_once_consul_has_removed_it() -> None:
    """If this fails, an instance that gets no requests counts as an outage."""
    trial = run_faults(DISCOVERED, "hang web1 at 60s for 10min", until_s=700)
    (recovery,) = [r for r in trial.world.trace.records if r.event == "calls-succeed"]
    assert downtime_s(trial) == pytest.approx(trial.since_start_s(recovery.time_ns) - 60)
    assert 0 < downtime_s(trial) < 20


def test_a_hung_public_instance_gets_requests_only_from_callers() -> None:
    """If this fails, the load balancer removes a dead instance, but not a hung one."""
    sets = ("applications.web.traffic=public",)
    trial = run_faults(DISCOVERED, "hang web1@web1 at 60s for 10min", until_s=700, sets=sets)
    assert 0 < downtime_s(trial) < 20


def count_lost_writes(lifetime: str, replication: int = 0) -> float:
    """Return the writes lost while HAProxy routes to a restarted master too (redis#1813)."""
    sets = (f"applications.app.stores.shop.max-lifetime={lifetime}",)
    fault = "down redis@a at 10s for 40s"
    trial = run_faults(PROXIED_REDIS, fault, until_s=100, sets=sets, replication=replication)
    return trial.writes_lost


def test_short_connections_lose_writes_to_a_returning_master() -> None:
    """If this fails, only clients that connect for each request ever reach a second master."""
    means = {
        lifetime: sum(count_lost_writes(lifetime, number) for number in range(8)) / 8
        for lifetime in ("10ms", "1s", "2s", "1h")
    }
    # Half of 100 writes a second, from HAProxy's `rise` until Sentinel demotes it after about 10 s.
    assert 250 < means["10ms"] < 800
    assert means["1s"] == pytest.approx(means["10ms"], rel=0.01)
    assert means["2s"] == pytest.approx(means["10ms"], rel=0.5)
    assert means["1h"] == 0
