"""Stale reads on a server that has restarted, and has not heard from a leader since."""

import pytest

from sengu.experiments.simulation.trials.trial import Trial
from tests.support.short_trials import run_faults

DESIGN = """
hosts: [k1, k2, k3, w, a]
consul: {servers: [k1, k2, k3], dns-config: {allow-stale: yes, max-stale: 87600h}}
names: {consul-template: {version: "0.39"}}
applications:
  web: {instances: [w], calls: {api: consul-template}}
  api: [a]
"""
LEADERLESS = ("down consul@k2 at 10s", "down consul@k3 at 10s")
RESTART = "restart consul@k1 at 30s after 1s"


def run_without_leader(version: str, *faults: str) -> Trial:
    """Leave only the server on k1."""
    sets = (f"consul.version={version}",)
    return run_faults(DESIGN, *LEADERLESS, *faults, until_s=1200, sets=sets)


@pytest.mark.parametrize("version", ["0.5.2", "0.7.0", "1.2.2", "1.2.3"])
def test_dns_has_no_stale_answer_after_a_restart(version: str) -> None:
    """If this fails, a restarted server answers from a state that it has not loaded."""

    def look_up(*faults: str) -> str:
        consul = run_without_leader(version, *faults).world.consul
        return consul.dns.answer("a.node.consul", "k1").status

    assert look_up() == "noerror"
    assert look_up(RESTART) == "servfail"


@pytest.mark.parametrize(
    ("version", "exits"), [("0.7.0", False), ("1.2.2", False), ("1.2.3", True)]
)
def test_only_a_refused_stale_query_uses_up_the_retries(version: str, exits: bool) -> None:
    """If this fails, consul-template exits although each empty answer resets its retries."""
    world = run_without_leader(version, RESTART).world
    assert (world.processes["consul-template@w"].incarnation > 1) == exits
    assert world.service.success_share == 1.0
