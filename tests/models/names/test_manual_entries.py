"""A hand-written hosts file: its first line wins, and no health check removes it."""

from dataclasses import replace

import pytest

from sengu.experiments.simulation.trials.trial import run_trial
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import profile_of
from tests.support.short_trials import downtime_s, parse_design, run_faults

CALLS = """
hosts: [a, b, app]
applications:
  web: {instances: [app], calls: [api]}
  api: [a, b]
"""
STORE = """
hosts: [a, b, c, app]
redis: {cache: [a, b]}
sentinel: {cache: {processes: [a, b, c], down-after-milliseconds: 5s}}
hosts-file: {entries: {cache: [a, b]}}
applications: {web: [app]}
"""


@pytest.mark.parametrize("kind", ["hang", "isolate"])
@pytest.mark.parametrize(
    ("hosts_file", "first", "second"),
    [("", "a", "b"), ("hosts-file: {entries: {api: [b, a]}}", "b", "a")],
)
def test_only_the_first_line_matters(kind: str, hosts_file: str, first: str, second: str) -> None:
    """If this fails, a static hosts file balances the load, or fails over."""
    text = CALLS + hosts_file
    lost = run_faults(text, f"{kind} {first} at 10s for 10min", until_s=610)
    spared = run_faults(text, f"{kind} {second} at 10s for 10min", until_s=610)
    assert (downtime_s(lost), downtime_s(spared)) == (600.0, 0.0)


@pytest.mark.parametrize(("multi", "expected_s"), [("yes", 0.0), ("no", 60.0)])
def test_the_second_line_is_tried_only_with_multi(multi: str, expected_s: float) -> None:
    """If this fails, a caller tries an address that the C library never returned."""
    text = CALLS.replace("[api]", "{api: {tries-next-address: yes}}")
    trial = run_faults(f"{text}hosts-file: {{multi: {multi}}}", "down a at 10s", until_s=70)
    assert downtime_s(trial) == expected_s


def test_the_second_host_gets_all_requests_if_the_first_is_down() -> None:
    """If this fails, the overflow is spread over all lines, and no backend is overloaded."""
    text = CALLS.replace("[a, b", "[a, b, c").replace("[api]", "{api: {tries-next-address: yes}}")
    trial = run_faults(f"{text}hosts-file: {{multi: yes}}", "down a at 10s", until_s=20)
    first, second, third = (instance.load_per_s for instance in trial.world.applications["api"])
    assert first == third == 0 < second


def test_a_manual_line_hides_the_name_in_consul() -> None:
    """If this fails, Consul's health checks reach a name that is pinned in the hosts file."""
    text = f"{CALLS}consul: {{servers: [app], services: [api]}}\nnames: {{}}\n"
    pinned = f"{text}hosts-file: {{entries: {{api: [a]}}}}"
    assert downtime_s(run_faults(text, "down a at 10s", until_s=130)) < 30
    assert downtime_s(run_faults(pinned, "down a at 10s", until_s=130)) == 120


def test_the_line_of_a_store_waits_for_an_operator() -> None:
    """If this fails, a failover rewrites a hand-written file, or nobody ever corrects it."""
    unattended = run_faults(STORE, "down a at 10s", until_s=600)
    assert [server.address for server in unattended.store.writable_masters] == ["redis@b"]
    assert downtime_s(unattended) == 590
    people, until_ns = profile_of("evidence-2026").people, from_seconds(6 * 3600)
    world = run_trial(replace(unattended.config, people=people, until_ns=until_ns)).world
    assert world.names.files["app"].addresses("cache") == ("b", "a")
    assert not world.service.failing_applications


@pytest.mark.parametrize("block", ["consul: [app]", "haproxy: {lb: [app]}"])
def test_no_hosts_file_is_assumed_beside_service_discovery(block: str) -> None:
    """If this fails, an assumed hosts file bypasses the design's Consul or HAProxy."""
    assert parse_design(CALLS + block).hosts_file is None
