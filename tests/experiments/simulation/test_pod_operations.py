"""Routine operations: rolling updates, preStop hooks, and a clean stop of all servers."""

import pytest

import sengu
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import survey_faults
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds

HOOKED = {
    "hosts": {f"r{n}": {"site": "dc", "pod": True, "hands-over": "safely"} for n in range(3)}
    | {"k": "dc"},
    "redis": {"cache": ["r0", "r1", "r2"]},
    "sentinel": {"cache": ["r0", "r1", "r2"]},
    "applications": {"web": ["k"]},
}
ZALANDO = {
    "hosts": {f"p{n}": {"site": "dc", "pod": True} for n in range(2)} | {"k": "dc"},
    "postgresql": {"pg": ["p0", "p1"]},
    "patroni": {"pg": {"postgresql": {"use-pg-rewind": "yes"}}},
    "kubernetes": ["k"],
    "applications": {"web": ["k"]},
}


def down_s(design: object, fault: str, *settings: str) -> float:
    trials = sengu.inject(design, fault, until="15min", settings=[*settings])  # type: ignore[arg-type]
    return float(trials.rows[0]["class_down_s"])


@pytest.mark.parametrize(
    ("method", "stays", "least_s", "most_s"),
    [("restart", True, 120, 140), ("switchover", False, 0.1, 6)],
)
def test_the_update_method_decides_whether_a_replica_is_promoted(
    method: str, stays: bool, least_s: float, most_s: float
) -> None:
    """With CloudNativePG's default, a new image stops writes until the new pod has started."""
    setting = f"cloudnative-pg.orders.primary-update-method={method}"
    spec = sengu.Design.of("cloudnative-pg", [setting]).spec
    script = parse_script(spec, ("rolling-update orders at 60s",))
    trial = run_trial(TrialConfig(spec, script, from_seconds(900), engine="audit"))
    store = trial.world.stores["orders"]
    (master,) = store.writable_masters
    assert (master.process.host.name == "node-a") is stays
    assert {server.process.incarnation for server in store.servers.values()} == {2}
    assert least_s < dict(trial.class_seconds())["down"] < most_s


def test_a_switchover_without_the_lease_waits_for_the_old_primary() -> None:
    """Before 1.30 the target was promoted at once, and a planned switchover lost writes."""
    settings = ["cloudnative-pg.orders.version=1.26"]
    trials = sengu.inject("cloudnative-pg", "switchover orders at 60s", settings=settings, trials=8)
    assert not trials.milestones["db_lost"].any()


def test_the_patroni_operator_switches_over_during_an_update() -> None:
    """If this fails, the primary's pod is deleted first, as by a plain StatefulSet."""
    assert 0 < down_s(ZALANDO, "rolling-update pg at 60s") < 8


@pytest.mark.parametrize("fault", ["evict r0 at 60s", "rolling-update cache at 60s"])
def test_a_prestop_hook_runs_at_every_deletion(fault: str) -> None:
    """If this fails, `kubectl delete pod` costs a whole down-after-milliseconds."""
    assert down_s(HOOKED, fault) < 8
    assert down_s(HOOKED, fault, "hosts.r0.hands-over=null") > 25


def test_only_pods_have_a_rolling_update() -> None:
    """If this fails, a rolling update evicts hosts that are not pods."""
    with pytest.raises(ValueError, match="sengu plan"):
        sengu.inject("sentinel-3-hosts", "rolling-update foo at 60s")


def test_a_clean_stop_of_all_nodes_is_in_the_table_of_faults() -> None:
    """Galera does not re-form by itself, which no crash of a single node reveals."""
    spec = sengu.Design.of("galera-haproxy").spec
    stops = [mode for mode in possible_faults(spec, REPAIRED_NS) if mode.name == "stop-all db"]
    (outcome,) = survey_faults(spec, stops, trials=1, seed=0, workers=1)
    assert build_finding(outcome, spec).effect == "nobody can write until an operator acts"


def test_all_pods_start_only_when_the_last_has_stopped() -> None:
    """If this fails, the replicas return while the primary still waits for its clients."""
    trials = sengu.inject(
        "cloudnative-pg", "stop-all orders at 60s for 10s", trials=6, until="10min"
    )
    assert trials.milestones["class_down_s"].between(120, 150).all()
    # A replica that passes its probe first is not promoted while the primary is up.
    assert not trials.milestones["db_lost"].any()


def test_all_shards_of_a_cluster_stop_together() -> None:
    """If this fails, a Redis Cluster has no such row, or one for each shard."""
    design = {
        "hosts": [*"abck"],
        "redis-cluster": {"cache": [["a"], ["b"], ["c"]]},
        "applications": {"web": ["k"]},
    }
    modes = possible_faults(sengu.Design.of(design).spec, REPAIRED_NS)
    stops = {mode.name: len(mode.script) for mode in modes if mode.name.startswith("stop-all")}
    assert stops == {"stop-all cache": 3}


def test_a_trial_lasts_until_its_update_is_done() -> None:
    """If this fails, the trial ends before the primary's turn, and reports no outage."""
    assert (
        sengu.inject("cloudnative-pg", "rolling-update orders at 60s").rows[0]["class_down_s"] > 120
    )


def test_a_supervised_update_leaves_the_primary_alone() -> None:
    """In a supervised update, the Kubernetes operator waits for a manual switchover."""
    supervised = "cloudnative-pg.orders.primary-update-strategy=supervised"
    assert down_s("cloudnative-pg", "rolling-update orders at 60s", supervised) == 0


def test_the_budget_of_a_single_instance_blocks_its_drain() -> None:
    """If this fails, the only instance is evicted. For a reboot, the runbook lifts the budget."""
    alone = "postgresql.orders.replicas=[]"
    drained = sengu.inject("cloudnative-pg", "drain node-a at 60s", settings=[alone])
    assert drained.rows[0]["class_down_s"] == 0
    assert down_s("cloudnative-pg", "reboot node-a at 60s", alone) > 0


def test_the_budget_allows_one_replica_eviction_at_a_time() -> None:
    """If this fails, two drains evict both replicas, and synchronous commits block for minutes."""
    drains = [f"drain node-{host} at 60s for 5min" for host in "bc"]
    synchronous = ["cloudnative-pg.orders.synchronous={number: 1}"]
    assert sengu.inject("cloudnative-pg", drains, settings=synchronous).rows[0]["class_down_s"] < 1
