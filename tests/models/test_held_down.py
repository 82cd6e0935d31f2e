"""A process stays down for as long as its fault says, whoever would like to start it."""

import pytest

from sengu.experiments.simulation.trials.trial import list_targets
from tests.support.people_worlds import OperatorWorld
from tests.support.shipped_specs import design_of

DESIGNS = (
    *("aurora", "cloudnative-pg", "deck-mysql", "deck-names", "galera-haproxy", "innodb-cluster"),
    *("keepalived-pair", "mysql-orchestrator", "patroni-haproxy", "patroni-kubernetes"),
    *("patroni-vip-manager", "redis-cluster-3-hosts", "sentinel-3-hosts"),
)
END_S = 60 + 2 * 3600
PROMPT_OPERATOR = "operator.restore-redundancy.after=10min"


def list_starts_s(design: str, process: str, *faults: str) -> list[float]:
    world = OperatorWorld(design, PROMPT_OPERATOR, faults=faults)
    world.run_until(END_S + 900)
    return [at_s for at_s, _ in world.log("started", process) if at_s >= 60]


@pytest.mark.parametrize("design", DESIGNS)
def test_no_program_returns_early(design: str) -> None:
    """If this fails, an operator, a supervisor or a provider shortens a fault, or prolongs it."""
    names = list_targets(design_of(design))
    first_of_each = {names.program_of(process): process for process in reversed(names.processes)}
    for process in first_of_each.values():
        starts_s = list_starts_s(design, process, f"down {process} at 60s for 2h")
        assert min(starts_s, default=0) >= END_S, process


@pytest.mark.parametrize(
    "other",
    [
        "reboot a at 60s",
        "reboot a at 10min",
        "down a at 30s for 5min",
        "down redis@a at 30s for 1min",
    ],
)
def test_the_end_of_another_fault_starts_nothing(other: str) -> None:
    """If this fails, a boot or a shorter fault ends a ``down``."""
    fault = "down redis@a at 60001ms for 2h"
    assert list_starts_s("sentinel-3-hosts", "redis@a", other, fault) == [END_S + 0.001]
