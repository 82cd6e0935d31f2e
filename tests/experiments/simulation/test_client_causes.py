"""The cause of an outage starts from what the client met."""

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds

REDIS = "redis: {db: {master: a, replicas: [b, c], min-replicas-to-write: 1}}"
SEMISYNC = (
    "mysql: {db: {master: a, replicas: [b, c], rpl_semi_sync_master_enabled: yes,"
    " rpl_semi_sync_slave_enabled: yes, rpl_semi_sync_master_timeout: 1d}}"
)


def find_cause(text: str, *faults: str) -> str:
    design, recorders = parse_design(text, "design").spec, list[CauseRecorder]()
    script = parse_script(design, tuple(f"{fault} at 10s for 10min" for fault in faults))
    config = TrialConfig(design, script, from_seconds(500))
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    return recorders[0].causes(trial)["outage"].text


@pytest.mark.parametrize("verb", ["isolate", "down", "hang"])
@pytest.mark.parametrize(
    "store",
    [
        REDIS,
        REDIS + "\nsentinel: {db: [a, b, c]}",
        SEMISYNC,
        SEMISYNC.replace("master: a", "master: a, read-only: yes")
        + "\norchestrator: {db: [a, b, c]}",
    ],
    ids=["redis", "sentinel", "mysql", "orchestrator"],
)
def test_a_master_that_refuses_writes_is_the_cause(store: str, verb: str) -> None:
    """If this fails, the manager is blamed although no failover is needed."""
    design = f"hosts: [a, b, c, w]\n{store}\napplications: {{web: [w]}}"
    cause = find_cause(design, f"{verb} b", f"{verb} c")
    assert cause.startswith("the master on a acknowledges no writes while it waits for b and c")


@pytest.mark.parametrize(
    ("resolver", "expected"),
    [
        ("consul-template", "the name of db still points to the old master"),
        ("{resolver: fixed}", "clients use a fixed address"),
    ],
)
def test_a_failover_is_not_blamed_for_clients_that_miss_it(resolver: str, expected: str) -> None:
    """If this fails, a user would turn the failover off, and have the same outage."""
    design = f"""
    hosts: {{east: [db1, web1], west: [db2, web2, admin]}}
    mysql: {{db: {{master: db1, slaves: [db2], read-only: yes}}}}
    orchestrator: {{db: [admin]}}
    consul: [db1, web1, admin]
    applications: {{shop: {{instances: [web1, web2], stores: {{db: {resolver}}}}}}}
    """
    assert expected in find_cause(design, "cut east-west")


@pytest.mark.parametrize("servers", ["find1, find2, find3", "find1", "find2"])
def test_consul_is_not_blamed_for_a_healthy_backend_out_of_reach(servers: str) -> None:
    """If this fails, a reader would move the Consul servers to no effect."""
    design = (
        "hosts: {north: [shop1, find1], south: [shop2, find2], isle: [find3]}\n"
        f"consul: [{servers}]\n"
        "applications:\n"
        "  shop: {instances: [shop1, shop2], calls: {find: {resolver: consul-template}}}\n"
        "  find: {instances: [find1, find2, find3], traffic: internal}"
    )
    cause = find_cause(design, "cut north-south")
    assert cause.startswith("shop on shop2 cannot reach find") and "Consul" not in cause
