"""ProxySQL routes writes to the writable MySQL servers."""

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.orchestrator_trials import (
    DEAD,
    SHORT,
    down_s,
)


def test_proxysql_follows_the_primary_of_a_group() -> None:
    """If this fails, a group behind ProxySQL would stay down after its primary dies."""
    group = {"mysql": {}, "orchestrator": {}, "group-replication": {"db": ["a", "b", "c"]}}
    design = sengu.design(SHORT | group).spec
    trial = run_trial(TrialConfig(design, parse_script(design, (DEAD,)), from_seconds(120)))
    assert 20 < down_s(trial) < 35


def test_proxysql_spreads_writes_over_two_sources() -> None:
    """If this fails, a client would stay on one source, so a split brain might lose no writes."""
    trials = sengu.inject("mysql-orchestrator", "isolate a at 60s for 3min", trials=4)
    assert trials.milestones["db_lost"].min() > 1000


def test_a_lone_server_behind_proxysql_serves_or_is_refused() -> None:
    """If this fails, a proxy that starts without a writer is an internal error."""
    lone = {key: block for key, block in SHORT.items() if key != "orchestrator"}
    lone["mysql"] = {"db": ["a"]}
    sengu.Design.of(lone).require_service()
    with pytest.raises(sengu.SpecError, match="db"):
        sengu.Design.of(lone, ["mysql.db.read-only=yes"]).require_service()
