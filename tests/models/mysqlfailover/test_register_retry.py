"""Publishing a new master in Consul from a third site that is cut off from Consul's leader."""

import pytest

from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.candidates.tiebreakers import list_monitor_moves
from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.study.serialization import from_json, to_json
from sengu.models.assembly.design.design import DesignSpec
from tests.support.short_trials import downtime_s, parse_design, run_faults

DESIGN = """
hosts: {db1: east, db2: west, admin: third, web1: east, web2: west}
mysql: {db: {master: db1, slaves: [db2]}}
mysqlfailover:
  m:
    host: admin
    exec-before: [power-off-old-master, deregister-master-db.sh]
    exec-after: register-master-db.sh
    fencing: {power-control: out-of-band}
    tcp-retries2: 5
    tcp-syn-retries: 2
consul: {servers: [admin, web1, web2]}
applications: {web: {instances: [web1, web2], stores: {db: {resolver: consul}}}}
"""
RETRY = "mysqlfailover.m.register-retry=5s"
UNFENCED = "mysqlfailover.m.exec-before=deregister-master-db.sh"
CUT = "cut east-third at 60s for 10min"


def run_trials(faults: list[str], *sets: str, count: int = 1) -> list[Trial]:
    return [
        run_faults(DESIGN, *faults, until_s=900, sets=sets, replication=replication)
        for replication in range(count)
    ]


def is_down_at_end(trial: Trial) -> bool:
    return trial.classes[-1][0] == "down"


@pytest.mark.parametrize("version", ["0.5.2", "1.7.3"])
def test_a_cut_off_monitor_publishes_through_another_server(version: str) -> None:
    """If this fails, a monitor would power off a healthy master, and never publish the new one."""
    consul = f"consul.version='{version}'"
    once = run_trials([CUT], consul, count=6)
    repeated = run_trials([CUT], consul, RETRY, count=6)
    assert not any(map(is_down_at_end, repeated))

    # In the other trials, Consul's leader is on the monitor's host, and accepts at once.
    cured = [trial for before, trial in zip(once, repeated, strict=True) if is_down_at_end(before)]
    assert cured
    assert max(map(downtime_s, cured)) < 60


def test_the_registration_waits_for_a_quorum() -> None:
    """If this fails, the hook would give up while no Consul server can commit."""
    faults = [f"down consul@{host} at 50s for 5min" for host in ("admin", "web1")]
    faults.append("down db1 at 60s")
    (once,), (repeated,) = run_trials(faults), run_trials(faults, RETRY)
    assert is_down_at_end(once)
    assert not is_down_at_end(repeated)
    assert 290 < downtime_s(repeated) < 340


def test_fencing_is_proposed_with_the_retry() -> None:
    """If this fails, the advice would add the outage that the retry prevents."""
    changes = proposed_changes(parse_design(DESIGN, (UNFENCED,)))
    (change,) = (change for change in changes if RETRY in change.settings)
    assert change.needs_power_control


def test_a_monitor_that_fences_gets_the_retry_alone_or_with_its_move() -> None:
    """If this fails, a design that fences already would never get the retry."""
    assert (RETRY,) in [change.settings for change in proposed_changes(parse_design(DESIGN))]
    (move,) = list_monitor_moves(parse_design(DESIGN, ("hosts.admin.site=west",)))
    assert RETRY in move.settings


def test_the_retry_is_stored() -> None:
    """If this fails, a saved study would lose the option."""
    design = parse_design(DESIGN, (RETRY,))
    assert from_json(to_json(design), DesignSpec) == design
