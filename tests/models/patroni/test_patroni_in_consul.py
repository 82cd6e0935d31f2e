"""A PostgreSQL cluster whose Patronis keep their keys in Consul, under all engines."""

from __future__ import annotations

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.stores.dcs import find
from sengu.models.consul.spec import ConsulSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.trace import Record
from tests.support.patroni_trials import Seen

IN_CONSUL = ("etcd=null", "consul={era: new, servers: [k]}")


def _in_consul() -> DesignSpec:
    _, design = load_design("patroni-3-hosts")
    consul = ConsulSpec(era="new", servers=("a", "b", "c"), raft_multiplier=1)
    return design.model_copy(update={"etcd": None, "consul": consul})


def _events(fault: str, engine: Engine) -> list[Record]:
    design = _in_consul()
    order = TrialConfig(design, parse_script(design, (fault,)), from_seconds(150.0), 1, 0, engine)
    return run_trial(order).world.trace.records


@pytest.mark.parametrize(
    "fault",
    ["isolate a at 10s for 60s", "down a at 10s for 60s", "kill patroni@a at 10s", "hang a at 10s"],
)
def test_engines_agree(fault: str) -> None:
    """If this fails, a guard of Patroni's client for Consul reads what is no observable state."""
    fast = _events(fault, "fast")
    assert _events(fault, "naive") == fast
    assert _events(fault, "audit") == fast


def test_a_silent_host_is_replaced_after_the_ttl() -> None:
    """If this fails, Patroni cannot lead a cluster by keys in Consul."""
    seen = Seen("isolate a at 0s", also=IN_CONSUL)
    assert 20.0 < seen.at("acquired-lock") < 37.0


def test_an_agent_that_is_stopped_takes_the_key_with_it() -> None:
    """If this fails, stopping the agent beside the primary costs a failover, and not the service.

    Measured with the key taken away at that moment: no primary until the way to the store was back,
    in 3 of 3 trials of Patroni 3.0.2. The replicas see that the old one still writes, and follow
    nobody; then they are behind it.
    """
    consul = "consul={era: new, servers: [k]}"
    stopped = "down consul@a at 0s for 5min"
    seen = Seen(stopped, sets=("version=3.0",), also=("etcd=null", consul), until_s=280)
    assert seen.at("lease-expired", "consul") < 1
    assert 5 < seen.at("demoting-self", "patroni@a") < 22
    assert seen.writes_to == []


def test_a_crashed_agent_says_no_goodbye() -> None:
    """If this fails, a crash of the agent ends its sessions as if it had left."""
    consul = "consul={era: new, servers: [k], restart: null}"
    seen = Seen("kill consul@a at 0s", also=("etcd=null", consul), until_s=15)
    assert seen.at("lease-expired", "consul") > 15


def test_the_key_of_a_server_goes_with_its_node() -> None:
    """If this fails, Consul's own servers on the database hosts fail over too late.

    ``deleteNodeTxn`` of Consul 1.19.2 deletes the sessions with the node, and its autopilot removes
    a silent server.
    """
    consul = "consul={era: new, raft-multiplier: 1, servers: [a, b, c]}"
    seen = Seen("isolate a at 0s for 2min", also=("etcd=null", consul))
    gone = seen.log.first("deregister")
    assert gone is not None
    assert seen.at("lease-expired", "consul") - gone.at_s < 0.1


def test_a_leader_knows_its_key_while_it_reads_all_keys() -> None:
    """If this fails, a switchover may not release the key: the leader demotes itself for ever."""
    dcs = Seen("kill patroni@a at 0s", also=IN_CONSUL, until_s=60).cluster.patronis["a"].dcs
    known = find(dcs.seen, "leader")
    assert known is not None
    next(dcs.get_cluster())
    assert find(dcs.seen, "leader") is known


@pytest.mark.parametrize("store", [IN_CONSUL, ("patroni.pg.version=3.0.2",)])
def test_a_patroni_that_is_stopped_hands_over(store: tuple[str, ...]) -> None:
    """If this fails, a planned stop costs as much as a crash."""
    seen = Seen("down patroni@a at 0s", also=store)
    assert seen.at("released-lock", "patroni@a") < 3.0
    assert seen.at("acquired-lock") < 4.0
