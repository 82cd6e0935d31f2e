"""Redis servers whose start script asks the Sentinels for their role."""

import pytest

from tests.support.short_trials import run_faults

DESIGN = """
hosts: [a, b, c, web]
redis: {kv: {master: a, replicas: [b, c], appendonly: yes, asks-sentinel: yes, forgets-role: %s}}
sentinel: {kv: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: [web]}
"""
FAILOVER = "down a at 60s for 1min"


@pytest.mark.parametrize("forgets_role", ["none", "all"])
@pytest.mark.parametrize(
    "faults",
    [
        (FAILOVER,),
        (FAILOVER, "kill redis@b at 400s", "kill redis@c at 450s"),
        ("kill redis@a at 60s",),
        ("down a at 60s for 5min", "down b at 200s for 200s", "down c at 200s for 200s"),
    ],
)
def test_one_master_serves_after_any_restart(faults: tuple[str, ...], forgets_role: str) -> None:
    """A start that ignored the Sentinels would leave two masters, or none."""
    trial = run_faults(DESIGN % forgets_role, *faults, until_s=900)

    servers = trial.world.stores["kv"].servers.values()
    assert sorted(server.role for server in servers) == ["master", "slave", "slave"]
    assert trial.world.service.availability_class == "good"
    if len(faults) == 1:
        assert "split-brain" not in trial.class_seconds()
