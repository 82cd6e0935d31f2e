"""Databases on Kubernetes, from resources of their operators and values of their charts."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.plan.command_rewriter import CommandRewriter
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.spec.configs.drafts.every import drafted, left_out
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.reading import parse_configs
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.patroni.system import PATRONI, propose_default_lease


def design_of(text: str) -> DesignSpec:
    return sengu.parse_design(drafted(Deployment(parse_configs(text, "orders.yaml")))).spec


HEAD = "apiVersion: {}\nkind: {}\nmetadata: {{name: orders}}\n"
ZONES = "topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone}]"
RESOURCES = {
    "CloudNativePG": HEAD.format("postgresql.cnpg.io/v1", "Cluster")
    + f"spec: {{instances: 3, failoverDelay: 20, {ZONES}}}\n",
    "Zalando": HEAD.format("acid.zalan.do/v1", "postgresql")
    + f"spec: {{numberOfInstances: 3, patroni: {{ttl: 40}}, {ZONES}}}\n",
    "Crunchy Data": HEAD.format("postgres-operator.crunchydata.com/v1beta1", "PostgresCluster")
    + f"spec:\n  instances: [{{replicas: 3, {ZONES}}}]\n"
    + "  patroni: {leaderLeaseDurationSeconds: 40}\n",
    "Percona": HEAD.format("pgv2.percona.com/v2", "PerconaPGCluster")
    + f"spec:\n  instances: [{{replicas: 3, {ZONES}}}]\n"
    + "  patroni: {leaderLeaseDurationSeconds: 40, dynamicConfiguration: {ttl: 99}}\n",
}


@pytest.mark.parametrize("operator", RESOURCES)
def test_a_resource_is_the_cluster_that_its_operator_makes(operator: str) -> None:
    """Whoever has no file of PostgreSQL would get no answer, or that of another cluster."""
    design = design_of(RESOURCES[operator])
    servers = design.postgresql["orders"]
    assert len(servers.hosts) == 3
    assert len({design.hosts[host].site for host in servers.hosts}) == 3
    assert design.kubernetes is not None
    assert design.endpoint["orders"].provider == "kubernetes"
    found = design.cloudnative_pg or design.patroni
    assert getattr(found["orders"], "failover_delay", 20_000_000_000) == 20_000_000_000
    assert getattr(found["orders"], "ttl", 40_000_000_000) == 40_000_000_000


def test_a_single_instance_is_down_until_its_node_is_back() -> None:
    """That is what the rule of this name says, and its advice ends."""
    text, down_s = RESOURCES["CloudNativePG"], list[float]()
    for count in (1, 3):
        made = drafted(Deployment(parse_configs(text.replace("3", str(count)), "orders.yaml")))
        trial = sengu.inject(sengu.parse_design(made), "down orders-1 at 60s for 10min")
        down_s.append(trial.rows[0]["down_s"])
    alone_s, replaced_s = down_s
    assert alone_s > 10 * 60
    assert replaced_s < 2 * 60


def test_the_values_of_a_chart_count_with_its_defaults() -> None:
    """The chart waits for 60 s, and nobody writes that down."""
    values = "redis:\n  architecture: replication\n  sentinel: {enabled: true, quorum: 2}\n"
    design = design_of(values)
    assert len(design.redis["mymaster"].hosts) == 3
    assert design.sentinel["mymaster"].down_after_milliseconds == 60_000_000_000
    assert len(design.sentinel["mymaster"].processes) == 3
    pods = design_of("cluster: {instances: 2}\n").postgresql["cluster"].hosts
    assert pods == ("cluster-1", "cluster-2")


def test_nobody_is_told_that_pods_are_in_zones_if_nothing_keeps_them_there() -> None:
    """The loss of a zone would be survived on paper."""
    text = RESOURCES["CloudNativePG"].replace(ZONES, "affinity: {}")
    deployment = Deployment(parse_configs(text, "orders.yaml"))
    assert "in which zones the nodes" in " ".join(left_out(deployment))
    assert len(design_of(text).sites) == 1


def test_pods_are_drained_and_not_logged_in_to() -> None:
    """The sheet said ``ssh redis-node-0 systemctl reboot``."""
    design = sengu.parse_design(
        drafted(Deployment(parse_configs("redis: {architecture: replication}\n", "values.yaml")))
    )
    sheet = str(sengu.plan(design, hosts=["redis-replicas-0"], trials=1))
    assert "kubectl drain $NODE" in sheet
    assert "ssh redis-" not in sheet
    with pytest.raises(ValueError, match="upgrade it by changing the image"):
        sengu.plan(design, upgrade="redis", trials=1)


def test_kubectl_tells_where_the_pods_are() -> None:
    """Two copies on one node would count as two that fail apart."""
    table = (
        "NAME  IP  NODE\norders-4  10.0.0.1  n7\norders-5  10.0.0.2  n7\norders-2  10.0.0.3  n4\n"
    )
    text = RESOURCES["CloudNativePG"].replace(ZONES, "affinity: {}")
    configs = [*parse_configs(text, "orders.yaml"), *parse_configs(table, "pods.txt")]
    design = sengu.parse_design(drafted(Deployment(configs))).spec
    assert {design.hosts[f"orders-{one}"].site for one in (4, 5)} == {"n7"}
    assert design.hosts["orders-2"].site == "n4"


def test_an_upgrade_of_the_control_plane_is_a_fault_of_its_own() -> None:
    """It stops the writes of databases that nobody has touched."""
    design = sengu.parse_design(drafted(deployment_of(**{"a.yaml": RESOURCES["Zalando"]})))
    tried = {one.name: one.orders for one in possible_faults(design.spec, REPAIRED_NS)}
    assert {"drain orders-0", "evict orders-0"} <= tried.keys()
    found = sengu.inject(design, [*tried["upgrade kubernetes"]], until="35min")
    assert found.rows[0]["down_s"] > 1700
    failsafe = ["patroni.orders.failsafe-mode=yes"]
    found = sengu.inject(design, [*tried["upgrade kubernetes"]], until="5min", settings=failsafe)
    assert found.rows[0]["down_s"] == 0


def deployment_of(**texts: str) -> Deployment:
    return Deployment([one for name, text in texts.items() for one in parse_configs(text, name)])


def found_in(*texts: str) -> set[str]:
    configs = [one for text in texts for one in parse_configs(text, "orders.yaml")]
    return {one.rule.name for one in check_configs(configs)}


def cnpg(spec: str) -> str:
    return HEAD.format("postgresql.cnpg.io/v1", "Cluster") + f"spec: {{{spec}}}\n"


PINNED = (
    "nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: "
    "[{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]}}"
)


def test_pods_that_are_pinned_to_a_zone_are_not_spread() -> None:
    """The loss of that zone would be survived on paper."""
    design = design_of(cnpg(f"instances: 3, affinity: {{{PINNED}}}, {ZONES}"))
    assert {one.site for one in design.hosts.values() if one.pod} == {"a"}


def test_more_pods_than_zones_share_these() -> None:
    """Five pods got five zones, which no region has."""
    assert len(design_of(cnpg(f"instances: 5, {ZONES}")).sites) == 3


def test_values_may_repeat_the_default_of_their_chart() -> None:
    """Pods that the values keep in three zones would be simulated in one."""
    values = "cluster: {instances: 3, affinity: {topologyKey: topology.kubernetes.io/zone}}\n"
    assert len(design_of(values).sites) == 3


def test_options_are_read_where_the_resource_has_them() -> None:
    """An old way to ask for synchronous replicas would be simulated as none."""
    said = (
        "instances: 3, maxSyncReplicas: 1, stopDelay: 60, primaryLease: {leaseDurationSeconds: 9}"
    )
    cluster = design_of(cnpg(said)).cloudnative_pg["orders"]
    assert (cluster.stop_delay, cluster.lease_duration) == (60 * 10**9, 9 * 10**9)
    assert cluster.synchronous is not None
    assert cluster.synchronous.data_durability == "preferred"


ZALANDO = HEAD.format("acid.zalan.do/v1", "postgresql") + "spec: {numberOfInstances: 2}\n"
BUDGET = HEAD.format("policy/v1", "PodDisruptionBudget") + (
    "spec: {minAvailable: 70%, selector: {matchLabels: {cnpg.io/cluster: orders}}}\n"
)


@pytest.mark.parametrize(
    ("rule", "wrong", "right"),
    [
        ("single-instance", [ZALANDO.replace(": 2", ": 1")], [ZALANDO]),
        (
            "pods-may-share-a-node",
            [ZALANDO],
            [ZALANDO, HEAD.format("v1", "ConfigMap") + "data: {enable_pod_antiaffinity: 'true'}"],
        ),
        ("no-watchdog", [ZALANDO], [ZALANDO.replace(": 2", ": 1")]),
        (
            "reconciliation-disabled",
            ["cluster: {instances: 3, annotations: {cnpg.io/reconciliationLoop: disabled}}"],
            ["cluster: {instances: 3}"],
        ),
        (
            "single-pooler",
            ["cluster: {instances: 3}\npoolers: [{name: rw, instances: 1}]"],
            ["cluster: {instances: 3}\npoolers: [{name: rw, instances: 2}]"],
        ),
        ("no-eviction-allowed", [cnpg("instances: 3"), BUDGET], [cnpg("instances: 4"), BUDGET]),
    ],
)
def test_what_is_wrong_with_a_manifest(rule: str, wrong: list[str], right: list[str]) -> None:
    """It would be found in an outage, or be said of files that are right."""
    assert rule in found_in(*wrong)
    assert rule not in found_in(*right)


@pytest.mark.parametrize(
    "text", [ZALANDO.replace(": 2", ": 1"), "redis: {architecture: standalone}"]
)
def test_no_replica_is_assumed_beside_a_single_pod(text: str) -> None:
    """Who has one would be told of a failover."""
    assert [one.pod for one in design_of(text).hosts.values()].count(True) == 1


SETTINGS = HEAD.format("v1", "ConfigMap") + (
    "data:\n  redis.conf: |\n    appendonly yes\n    min-replicas-to-write 1\n"
    "  sentinel.conf: |\n    sentinel down-after-milliseconds shop 7000\n"
)
STATEFUL_SET = HEAD.format("apps/v1", "StatefulSet") + (
    "spec:\n  replicas: 4\n  template:\n    spec:\n      containers:\n"
    "      - {name: db, image: redis:7, lifecycle: {preStop: {exec: {command: [/failover.sh]}}}}\n"
    "      - {name: sentinel, image: redis:7}\n      - {name: metrics, image: redis_exporter}\n"
)


def test_a_stateful_set_says_how_many_pods_read_a_config_map() -> None:
    """What Helm and kustomize print would be simulated on hosts that nobody has."""
    text = drafted(deployment_of(**{"a.yaml": SETTINGS, "b.yaml": STATEFUL_SET}))
    design, pods = sengu.parse_design(text).spec, tuple(f"orders-{one}" for one in range(4))
    assert design.redis["shop"].hosts == tuple(design.sentinel["shop"].processes.values()) == pods
    assert design.redis["shop"].min_replicas_to_write == 1
    assert design.sentinel["shop"].down_after_milliseconds == 7 * 10**9
    assert {design.hosts[one].hands_over for one in pods} == {"plain"}


@pytest.mark.parametrize(
    "text",
    [
        HEAD.format("helm.toolkit.fluxcd.io/v2", "HelmRelease")
        + "spec: {chart: {spec: {chart: redis}}, values: {sentinel: {enabled: true}}}\n",
        HEAD.format("argoproj.io/v1alpha1", "Application")
        + "spec:\n  source:\n    chart: redis\n    helm:\n      values: |\n"
        + "        sentinel: {enabled: true}\n",
    ],
)
def test_values_are_read_inside_a_release(text: str) -> None:
    """Who deploys with Flux or Argo CD has no file of values."""
    assert design_of(text).redis["mymaster"].master == "orders-redis-node-0"


def test_what_is_not_read_is_named_once_and_the_rest_goes_on(tmp_path: Path) -> None:
    """One broken manifest stopped all, and each Service had a line of its own."""
    other, service = HEAD.format("kafka.strimzi.io/v1", "Kafka"), HEAD.format("v1", "Service")
    files = {
        "a.yaml": "---\n".join(["kind: Job\napiVersion: [\n", cnpg("instances: 2"), service]),
        "b.yaml": other,
        "c.yaml": other,
        "d.yaml": service,
        "e.yaml": ZALANDO.replace("orders", "other"),
        "values.yaml": "ingress: {enabled: true}\n",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    text = sengu.draft(tmp_path)
    assert sengu.parse_design(text).spec.postgresql["orders"].hosts == ("orders-1", "orders-2")
    said = " ".join(text.partition("not-simulated:")[2].partition("assumed-hosts:")[0].split())
    assert (said.count("Kafka"), said.count("Service")) == (1, 0)
    for words in ("not read: not valid YAML", "other, another cluster", "helm template"):
        assert words in said


def test_kubectl_tells_the_names_the_primary_and_the_operator() -> None:
    """A sheet would name pods that do not exist, and the worst loss of a zone be missed."""
    pods = (
        "NAMESPACE  NAME  IP  NODE  ROLE\nshop  orders-4  10.0.0.1  n1  replica\n"
        "shop  orders-7  10.0.0.2  n2  primary\n"
        "cnpg  cnpg-controller-manager-6f9c-x2k4p  10.0.0.3  n3\n"
    )
    nodes = "NAME  STATUS  ZONE\nn1  Ready  eu-a\nn2  Ready  eu-b\nn3  Ready  eu-b\n"
    files = {"a.yaml": cnpg("instances: 2"), "pods": pods, "nodes": nodes}
    design = sengu.parse_design(drafted(deployment_of(**files))).spec
    assert design.postgresql["orders"].primary == "orders-7"
    assert design.postgresql["orders"].replicas == ("orders-4",)
    (operator,) = design.cloudnative_pg["orders"].operator
    assert design.hosts[operator].site == design.hosts["orders-7"].site == "eu-b"


def test_the_hook_of_a_chart_makes_a_drain_cheap() -> None:
    """A drain would cost the chart's minute, as the loss of a node does."""
    design = sengu.parse_design(drafted(deployment_of(**{"v.yaml": "sentinel: {enabled: true}"})))
    drained, lost = (
        sengu.inject(design, f"{kind} redis-node-0 at 60s for 2min", until="5min").rows[0]
        for kind in ("drain", "down")
    )
    assert drained["down_s"] < 10
    assert lost["down_s"] > 60


def test_changes_are_those_that_a_manifest_can_say() -> None:
    """Nobody can put a replica on a host, or give a pod a watchdog."""
    for text in (cnpg("instances: 2"), ZALANDO):
        design = design_of(text)
        changes = [
            one for system in SYSTEMS for made in system.changes for one in made(design, system)
        ]
        said = " ".join(one.text for one in changes)
        assert "of orders to 3" in said
        assert "over three zones" in said
        assert "watchdog" not in said
        assert "Add a" not in said


def test_a_manifest_stands_for_its_design_in_every_question(tmp_path: Path) -> None:
    """It says all that a design does, and `faults`, `compare` and `improve` turned it down."""
    (tmp_path / "two.yaml").write_text(cnpg("instances: 2"))
    design = Design.of(tmp_path / "two.yaml")
    assert (design.name, len(design.spec.postgresql["orders"].hosts)) == ("two", 2)


def test_an_operators_budget_holds_a_second_drain_until_a_replica_is_back() -> None:
    """Who drains too fast would be told of an outage that the budget prevents."""
    drains = ["drain orders-0 at 60s for 2min", "drain orders-1 at 90s for 2min"]
    design = sengu.parse_design(drafted(deployment_of(**{"a.yaml": ZALANDO})))
    assert sengu.inject(design, drains, until="10min").rows[0]["down_s"] < 15


def test_a_sheet_has_the_operators_switchover_and_lifts_the_budget_of_a_single_instance() -> None:
    """The drain of its node would wait for ever."""
    two, one = (
        str(
            sengu.plan(
                sengu.parse_design(drafted(deployment_of(**{"a.yaml": text}))),
                hosts=["orders-1"],
                trials=1,
            )
        )
        for text in (cnpg("instances: 2"), cnpg("instances: 1"))
    )
    assert two.index("kubectl cnpg promote orders orders-2") < two.index("kubectl cordon")
    assert "enablePDB" not in two
    assert (
        one.index('"enablePDB":false') < one.index("kubectl drain") < one.index('"enablePDB":true')
    )


def test_a_long_lease_is_proposed_to_be_shorter_in_the_operators_words() -> None:
    """Each failover takes that long, and `improve` had nothing to say."""
    design = design_of(RESOURCES["Crunchy Data"])
    (change,) = propose_default_lease(design, PATRONI)
    assert "leaderLeaseDurationSeconds" in change.text
    assert "patroni.orders.ttl=30s" in change.settings


def test_values_that_the_chart_drops_are_reported_and_not_simulated() -> None:
    """The cluster looked synchronous, and safe from two primaries, while it was neither."""
    values = "cluster: {instances: 3, smartShutdownTimeout: 0, maxSyncReplicas: 1, stopDelay: 60}\n"
    cluster = design_of(values).cloudnative_pg["cluster"]
    assert (cluster.smart_shutdown_timeout, cluster.synchronous) == (180 * 10**9, None)
    assert (cluster.stop_delay, cluster.primary_update_method) == (60 * 10**9, "switchover")
    findings = check_configs(parse_configs(values, "values.yaml"))
    dropped = {found.breach.values for found in findings if found.rule.name == "chart-drops-value"}
    assert dropped == {"cluster.smartShutdownTimeout", "cluster.maxSyncReplicas"}


@pytest.mark.parametrize(("patroni", "mib"), [("{}", 32), ("{maximum_lag_on_failover: 0}", 0)])
def test_zalando_promotes_a_replica_with_the_lag_that_spilo_allows(patroni: str, mib: int) -> None:
    """With Patroni's own 1 MiB, a failover that loses up to 32 MiB would seem impossible."""
    design = design_of(ZALANDO.replace(": 2", f": 2, patroni: {patroni}"))
    assert design.patroni["orders"].maximum_lag_on_failover == mib * 2**20


@pytest.mark.parametrize("columns", ["master", "          master"])
def test_the_role_of_a_pod_may_be_in_any_column(columns: str) -> None:
    """The guide's command lists the role labels of three operators, and two are empty."""
    table = f"NAME  IP  NODE  ROLE  SPILO-ROLE  ROLE\norders-1  10.0.0.1  n1  {columns}\n"
    table += "orders-0  10.0.0.2  n2  replica\n"
    design = sengu.parse_design(drafted(deployment_of(**{"a.yaml": ZALANDO, "pods.txt": table})))
    assert design.spec.postgresql["orders"].primary == "orders-1"


def test_psql_in_a_pod_names_its_user() -> None:
    """Spilo's container runs as root, so the printed command failed."""
    design = sengu.parse_design(drafted(deployment_of(**{"a.yaml": ZALANDO})))
    command = CommandRewriter(design, None)("ssh orders-0 runuser -u postgres psql")
    assert command == "kubectl exec -i orders-0 -- psql -U postgres"


@pytest.mark.parametrize(("version", "grace_s"), [("v1.31.4-eks-2d5f260", 40), ("v1.32.0", 50)])
def test_the_version_of_the_nodes_decides_the_grace_period(version: str, grace_s: int) -> None:
    """A lost node of an older cluster would cost 10 s too much."""
    nodes = f"NAME  STATUS  VERSION  ZONE\nn1  Ready  {version}  a\n"
    files = {"a.yaml": cnpg("instances: 3"), "nodes.txt": nodes}
    kubernetes = sengu.parse_design(drafted(deployment_of(**files))).spec.kubernetes
    assert kubernetes is not None
    assert kubernetes.node_monitor_grace_period == grace_s * 10**9


@pytest.mark.parametrize(
    ("version", "stated"), [("1.28.2", True), ("1.28.3", False), ("1.29.0", True), ("1.30", False)]
)
def test_the_failover_on_a_failed_status_call_is_stated(version: str, stated: bool) -> None:
    """An old operator would seem to go by readiness alone, as the model does."""
    configs = parse_configs(cnpg("instances: 3"), "orders.yaml")
    notes = left_out(Deployment(configs, versions={"cloudnative-pg": version}))
    assert ("status call" in " ".join(notes)) is stated
