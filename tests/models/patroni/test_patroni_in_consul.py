"""Patroni with Consul as its DCS, in all engines."""

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.stores.dcs import find
from sengu.models.consul.spec import ConsulSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.trace import Record
from tests.support.patroni_trials import PatroniTrial

IN_CONSUL = ("etcd=null", "consul={version: 1.19.2, servers: [k], restart: null}")


def _in_consul() -> DesignSpec:
    _, design = load_design("patroni-3-hosts")
    consul = ConsulSpec(servers=("a", "b", "c"), raft_multiplier=1)
    return design.model_copy(update={"etcd": None, "consul": consul})


def _events(fault: str, engine: Engine) -> list[Record]:
    design = _in_consul()
    config = TrialConfig(design, parse_script(design, (fault,)), from_seconds(150.0), 1, 0, engine)
    return run_trial(config).world.trace.records


@pytest.mark.parametrize(
    "fault",
    ["isolate a at 10s for 60s", "down a at 10s for 60s", "kill patroni@a at 10s", "hang a at 10s"],
)
def test_engines_agree(fault: str) -> None:
    """If this fails, a guard of Patroni's Consul client would read state that is not observable."""
    fast = _events(fault, "fast")
    assert _events(fault, "naive") == fast
    assert _events(fault, "audit") == fast


def test_a_silent_host_is_replaced_after_the_ttl() -> None:
    """If this fails, Patroni could not fail over with Consul as its DCS."""
    result = PatroniTrial("isolate a at 0s", also=IN_CONSUL)
    assert 20.0 < result.at("acquired-lock") < 37.0


def test_stopping_the_local_agent_releases_the_leader_key() -> None:
    """Stopping the primary's agent causes a lasting outage, not just a failover.

    Measured with Patroni 3.0.2 by removing the key at that moment: in 3 of 3 trials there was no
    primary until the DCS was reachable again. The replicas see that the old primary still writes,
    stop following it, and so fall behind.
    """
    consul = "consul={version: 1.19.2, servers: [k], restart: null}"
    stopped = "down consul@a at 0s for 5min"
    result = PatroniTrial(stopped, sets=("version=3.0",), also=("etcd=null", consul), until_s=280)
    assert result.at("lease-expired", "consul") < 1
    assert 5 < result.at("demoting-self", "patroni@a") < 22
    assert result.writes_to == []


def test_crashed_agent_keeps_its_sessions() -> None:
    """If this fails, a crash of the agent would end its sessions as a graceful leave does."""
    consul = "consul={version: 1.19.2, servers: [k], restart: null}"
    result = PatroniTrial("kill consul@a at 0s", also=("etcd=null", consul), until_s=15)
    assert result.at("lease-expired", "consul") > 15


def test_session_ends_when_its_consul_server_is_deregistered() -> None:
    """If this fails, with Consul servers on the database hosts, the failover would be too late.

    ``deleteNodeTxn`` of Consul 1.19.2 deletes a node's sessions, and autopilot removes an
    unresponsive server.
    """
    consul = "consul={version: 1.19.2, raft-multiplier: 1, servers: [a, b, c], restart: null}"
    result = PatroniTrial("isolate a at 0s for 2min", also=("etcd=null", consul))
    gone = result.log.first("deregister")
    assert gone is not None
    assert result.at("lease-expired", "consul") - gone.at_s < 0.1


def test_leader_key_stays_known_during_a_read() -> None:
    """If this fails, a switchover may keep the key, and the leader demotes itself forever."""
    dcs = PatroniTrial("kill patroni@a at 0s", also=IN_CONSUL, until_s=60).cluster.patronis["a"].dcs
    known = find(dcs.last_read, "leader")
    assert known is not None
    next(dcs.get_cluster())
    assert find(dcs.last_read, "leader") is known


@pytest.mark.parametrize("store", [IN_CONSUL, ("patroni.pg.version=3.0.2",)])
def test_a_patroni_that_is_stopped_hands_over(store: tuple[str, ...]) -> None:
    """If this fails, a planned stop would cost as much as a crash."""
    result = PatroniTrial("down patroni@a at 0s", also=store)
    assert result.at("released-lock", "patroni@a") < 3.0
    assert result.at("acquired-lock") < 4.0


@pytest.mark.parametrize(("version", "has_outage"), [({}, False), ({"version": "1.19.2"}, True)])
def test_a_consul_without_a_version_is_current(version: dict[str, str], has_outage: bool) -> None:
    """If this fails, a returning server would depose Consul's leader, and stop PostgreSQL."""
    design = sengu.design(
        {
            "hosts": ["db1", "db2", "c1", "c2", "c3", "w"],
            "postgresql": {"pg": {"primary": "db1", "replicas": ["db2"]}},
            "patroni": {"pg": {}},
            "applications": {"web": ["w"]},
            "consul": {"servers": ["c1", "c2", "c3"], **version},
        }
    )
    trial = sengu.inject(design, "isolate c3 at 60s for 60s", seed=7).milestones.iloc[0]
    assert (trial["total_downtime_s"] > 0) == has_outage
