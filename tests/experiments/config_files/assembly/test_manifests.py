"""Databases on Kubernetes, from resources of their operators and values of their charts."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.plan.command_rewriter import CommandRewriter
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, list_not_simulated
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.patroni.system import PATRONI, propose_default_lease


def draft_design(text: str) -> DesignSpec:
    return sengu.parse_design(draft_yaml(Deployment(parse_configs(text, "orders.yaml")))).spec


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
def test_a_resource_is_read_as_the_cluster_its_operator_creates(operator: str) -> None:
    """A resource gives the right cluster, even without PostgreSQL's own files."""
    design = draft_design(RESOURCES[operator])
    servers = design.postgresql["orders"]
    assert len(servers.hosts) == 3
    assert len({design.hosts[host].site for host in servers.hosts}) == 3
    assert design.kubernetes is not None
    assert design.endpoint["orders"].provider == "kubernetes"
    expected = design.cloudnative_pg or design.patroni
    assert getattr(expected["orders"], "failover_delay", 20_000_000_000) == 20_000_000_000
    assert getattr(expected["orders"], "ttl", 40_000_000_000) == 40_000_000_000


def test_a_single_instance_is_down_until_its_node_is_back() -> None:
    """The simulation confirms the outage and the fix that the single-instance rule states."""
    text, down_s = RESOURCES["CloudNativePG"], list[float]()
    for count in (1, 3):
        result = draft_yaml(Deployment(parse_configs(text.replace("3", str(count)), "orders.yaml")))
        trial = sengu.inject(sengu.parse_design(result), "down orders-1 at 60s for 10min")
        down_s.append(trial.rows[0]["class_down_s"])
    alone_s, replaced_s = down_s
    assert alone_s > 10 * 60
    assert replaced_s < 2 * 60


def test_chart_values_are_merged_with_the_defaults() -> None:
    """The chart's default of 60 s, which values files rarely mention, is applied."""
    values = "redis:\n  architecture: replication\n  sentinel: {enabled: true, quorum: 2}\n"
    design = draft_design(values)
    assert len(design.redis["mymaster"].hosts) == 3
    assert design.sentinel["mymaster"].down_after_milliseconds == 60_000_000_000
    assert len(design.sentinel["mymaster"].processes) == 3
    pods = draft_design("cluster: {instances: 2}\n").postgresql["cluster"].hosts
    assert pods == ("cluster-1", "cluster-2")


def test_pods_are_in_one_zone_unless_spread() -> None:
    """If this fails, the design would survive a zone loss that the real cluster does not."""
    text = RESOURCES["CloudNativePG"].replace(ZONES, "affinity: {}")
    deployment = Deployment(parse_configs(text, "orders.yaml"))
    assert "simulated in one zone" in " ".join(list_not_simulated(deployment))
    assert len(draft_design(text).sites) == 1


def test_pods_are_drained_instead_of_rebooted_over_ssh() -> None:
    """If this fails, the runbook would contain ``ssh redis-node-0 systemctl reboot``."""
    design = sengu.parse_design(
        draft_yaml(Deployment(parse_configs("redis: {architecture: replication}\n", "values.yaml")))
    )
    sheet = str(sengu.plan(design, hosts=["redis-replicas-0"], trials=1))
    assert "kubectl drain $NODE" in sheet
    assert "ssh redis-" not in sheet
    with pytest.raises(ValueError, match="upgrade it by changing the image"):
        sengu.plan(design, upgrade="redis", trials=1)


def test_kubectl_output_places_the_pods() -> None:
    """If this fails, two replicas on one node would appear to fail independently."""
    table = (
        "NAME  IP  NODE\norders-4  10.0.0.1  n7\norders-5  10.0.0.2  n7\norders-2  10.0.0.3  n4\n"
    )
    text = RESOURCES["CloudNativePG"].replace(ZONES, "affinity: {}")
    configs = [*parse_configs(text, "orders.yaml"), *parse_configs(table, "pods.txt")]
    design = sengu.parse_design(draft_yaml(Deployment(configs))).spec
    assert {design.hosts[f"orders-{entry}"].site for entry in (4, 5)} == {"n7"}
    assert design.hosts["orders-2"].site == "n4"


def test_an_upgrade_of_the_control_plane_is_a_fault_of_its_own() -> None:
    """A control plane upgrade that stops the writes of untouched databases is simulated."""
    design = sengu.parse_design(draft_yaml(read_deployment(**{"a.yaml": RESOURCES["Zalando"]})))
    tried = {entry.name: entry.orders for entry in possible_faults(design.spec, REPAIRED_NS)}
    assert {"drain orders-0", "evict orders-0"} <= tried.keys()
    result = sengu.inject(design, [*tried["upgrade kubernetes"]], until="35min")
    assert result.rows[0]["class_down_s"] > 1700
    failsafe = ["patroni.orders.failsafe-mode=yes"]
    result = sengu.inject(design, [*tried["upgrade kubernetes"]], until="5min", settings=failsafe)
    assert result.rows[0]["class_down_s"] == 0


def read_deployment(**texts: str) -> Deployment:
    return Deployment([*parse_configs(text, name) for name, text in texts.items()])


def find_rule_names(*texts: str) -> set[str]:
    configs = [*parse_configs(text, "orders.yaml") for text in texts]
    return {finding.rule.name for finding in check_configs(configs)}


def cnpg(spec: str) -> str:
    return HEAD.format("postgresql.cnpg.io/v1", "Cluster") + f"spec: {{{spec}}}\n"


PINNED = (
    "nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: "
    "[{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]}}"
)


def test_pods_that_are_pinned_to_a_zone_are_not_spread() -> None:
    """If this fails, the design would survive a zone loss that the real cluster does not."""
    design = draft_design(cnpg(f"instances: 3, affinity: {{{PINNED}}}, {ZONES}"))
    assert {entry.site for entry in design.hosts.values() if entry.pod} == {"a"}


def test_surplus_pods_share_zones() -> None:
    """If this fails, five pods would get five zones instead of three."""
    assert len(draft_design(cnpg(f"instances: 5, {ZONES}")).sites) == 3


def test_values_may_repeat_the_default_of_their_chart() -> None:
    """If this fails, pods that the values keep in three zones would be simulated in one."""
    values = "cluster: {instances: 3, affinity: {topologyKey: topology.kubernetes.io/zone}}\n"
    assert len(draft_design(values).sites) == 3


def test_options_are_read_from_any_location_in_the_resource() -> None:
    """If this fails, a legacy setting for synchronous replicas would be ignored."""
    settings = (
        "instances: 3, maxSyncReplicas: 1, stopDelay: 60, primaryLease: {leaseDurationSeconds: 9}"
    )
    cluster = draft_design(cnpg(settings)).cloudnative_pg["orders"]
    assert (cluster.stop_delay, cluster.lease_duration) == (60 * 10**9, 9 * 10**9)
    assert cluster.synchronous is not None
    assert cluster.synchronous.data_durability == "preferred"


ZALANDO = HEAD.format("acid.zalan.do/v1", "postgresql") + "spec: {numberOfInstances: 2}\n"
BUDGET = HEAD.format("policy/v1", "PodDisruptionBudget") + (
    "spec: {minAvailable: 70%, selector: {matchLabels: {cnpg.io/cluster: orders}}}\n"
)


@pytest.mark.parametrize(
    ("rule", "expected", "right"),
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
def test_findings_in_manifests(rule: str, expected: list[str], right: list[str]) -> None:
    """Problems in manifests are reported, and correct manifests get no finding."""
    assert rule in find_rule_names(*expected)
    assert rule not in find_rule_names(*right)


@pytest.mark.parametrize(
    "text", [ZALANDO.replace(": 2", ": 1"), "redis: {architecture: standalone}"]
)
def test_no_replica_is_assumed_beside_a_single_pod(text: str) -> None:
    """If this fails, a single pod would appear to fail over."""
    assert [entry.pod for entry in draft_design(text).hosts.values()].count(True) == 1


SETTINGS = HEAD.format("v1", "ConfigMap") + (
    "data:\n  redis.conf: |\n    appendonly yes\n    min-replicas-to-write 1\n"
    "  sentinel.conf: |\n    sentinel down-after-milliseconds shop 7000\n"
)
STATEFUL_SET = HEAD.format("apps/v1", "StatefulSet") + (
    "spec:\n  replicas: 4\n  template:\n    spec:\n      containers:\n"
    "      - {name: db, image: redis:7, lifecycle: {preStop: {exec: {command: [/failover.sh]}}}}\n"
    "      - {name: sentinel, image: redis:7}\n      - {name: metrics, image: redis_exporter}\n"
)


def test_a_stateful_set_determines_how_many_pods_read_a_config_map() -> None:
    """If this fails, the output of Helm and Kustomize would be simulated on invented hosts."""
    text = draft_yaml(read_deployment(**{"a.yaml": SETTINGS, "b.yaml": STATEFUL_SET}))
    design, pods = sengu.parse_design(text).spec, tuple(f"orders-{entry}" for entry in range(4))
    assert design.redis["shop"].hosts == tuple(design.sentinel["shop"].processes.values()) == pods
    assert design.redis["shop"].min_replicas_to_write == 1
    assert design.sentinel["shop"].down_after_milliseconds == 7 * 10**9
    assert {design.hosts[entry].hands_over for entry in pods} == {"plain"}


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
    """Deployments with Flux or Argo CD are read, although they have no values file."""
    assert draft_design(text).redis["mymaster"].master == "orders-redis-node-0"


def test_skipped_kinds_are_reported_once(tmp_path: Path) -> None:
    """An invalid manifest does not stop the others, and skipped Services share one line."""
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
    notes = " ".join(text.partition("not-simulated:")[2].partition("assumed-hosts:")[0].split())
    assert (notes.count("Kafka"), notes.count("Service")) == (1, 0)
    for words in ("not read: not valid YAML", "other is a different cluster", "helm template"):
        assert words in notes


def test_kubectl_output_gives_names_primary_and_operator() -> None:
    """A runbook names the real pods, and the worst zone loss is found."""
    pods = (
        "NAMESPACE  NAME  IP  NODE  ROLE\nshop  orders-4  10.0.0.1  n1  replica\n"
        "shop  orders-7  10.0.0.2  n2  primary\n"
        "cnpg  cnpg-controller-manager-6f9c-x2k4p  10.0.0.3  n3\n"
    )
    nodes = "NAME  STATUS  ZONE\nn1  Ready  eu-a\nn2  Ready  eu-b\nn3  Ready  eu-b\n"
    files = {"a.yaml": cnpg("instances: 2"), "pods": pods, "nodes": nodes}
    design = sengu.parse_design(draft_yaml(read_deployment(**files))).spec
    assert design.postgresql["orders"].primary == "orders-7"
    assert design.postgresql["orders"].replicas == ("orders-4",)
    (operator,) = design.cloudnative_pg["orders"].operator
    assert design.hosts[operator].site == design.hosts["orders-7"].site == "eu-b"


def test_the_hook_of_a_chart_makes_a_drain_cheap() -> None:
    """If this fails, a drain would cause a minute of downtime, like the loss of a node."""
    design = sengu.parse_design(
        draft_yaml(read_deployment(**{"v.yaml": "sentinel: {enabled: true}"}))
    )
    drained, lost = (
        sengu.inject(design, f"{kind} redis-node-0 at 60s for 2min", until="5min").rows[0]
        for kind in ("drain", "down")
    )
    assert drained["class_down_s"] < 10
    assert lost["class_down_s"] > 60


def test_proposed_changes_are_expressible_in_a_manifest() -> None:
    """If this fails, sengu would propose a replica on a given host, or a watchdog for a pod."""
    for text in (cnpg("instances: 2"), ZALANDO):
        design = draft_design(text)
        changes = [*drafted(design, system) for system in SYSTEMS for drafted in system.changes]
        proposals = " ".join(entry.text for entry in changes)
        assert "of orders to 3" in proposals
        assert "over three zones" in proposals
        assert "watchdog" not in proposals
        assert "Add a" not in proposals


def test_every_command_accepts_a_manifest(tmp_path: Path) -> None:
    """`faults` and `compare` accept a manifest that describes a whole design."""
    (tmp_path / "two.yaml").write_text(cnpg("instances: 2"))
    design = Design.of(tmp_path / "two.yaml")
    assert (design.name, len(design.spec.postgresql["orders"].hosts)) == ("two", 2)


def test_a_disruption_budget_delays_a_second_drain() -> None:
    """If this fails, draining quickly would show an outage that the disruption budget prevents."""
    drains = ["drain orders-0 at 60s for 2min", "drain orders-1 at 90s for 2min"]
    design = sengu.parse_design(draft_yaml(read_deployment(**{"a.yaml": ZALANDO})))
    assert sengu.inject(design, drains, until="10min").rows[0]["class_down_s"] < 15


def test_a_runbook_switches_over_and_lifts_a_single_instances_budget() -> None:
    """If this fails, draining the node of a single instance would wait forever."""
    two, entry = (
        str(
            sengu.plan(
                sengu.parse_design(draft_yaml(read_deployment(**{"a.yaml": text}))),
                hosts=["orders-1"],
                trials=1,
            )
        )
        for text in (cnpg("instances: 2"), cnpg("instances: 1"))
    )
    assert two.index("kubectl cnpg promote orders orders-2") < two.index("kubectl cordon")
    assert "enablePDB" not in two
    assert (
        entry.index('"enablePDB":false')
        < entry.index("kubectl drain")
        < entry.index('"enablePDB":true')
    )


def test_a_shorter_lease_is_proposed_with_the_operators_option() -> None:
    """The search proposes a shorter lease, because each failover waits for the lease."""
    design = draft_design(RESOURCES["Crunchy Data"])
    (change,) = propose_default_lease(design, PATRONI)
    assert "leaderLeaseDurationSeconds" in change.text
    assert "patroni.orders.ttl=30s" in change.settings


def test_values_that_the_chart_drops_are_reported_and_not_simulated() -> None:
    """If this fails, the cluster wrongly looks synchronous and safe from split brain."""
    values = "cluster: {instances: 3, smartShutdownTimeout: 0, maxSyncReplicas: 1, stopDelay: 60}\n"
    cluster = draft_design(values).cloudnative_pg["cluster"]
    assert (cluster.smart_shutdown_timeout, cluster.synchronous) == (180 * 10**9, None)
    assert (cluster.stop_delay, cluster.primary_update_method) == (60 * 10**9, "switchover")
    findings = check_configs(parse_configs(values, "values.yaml"))
    dropped = {
        result.breach.values for result in findings if result.rule.name == "chart-drops-value"
    }
    assert dropped == {"cluster.smartShutdownTimeout", "cluster.maxSyncReplicas"}


@pytest.mark.parametrize(("patroni", "mib"), [("{}", 32), ("{maximum_lag_on_failover: 0}", 0)])
def test_zalando_promotes_a_replica_with_the_lag_that_spilo_allows(patroni: str, mib: int) -> None:
    """A failover may lose up to Spilo's 32 MiB, not only Patroni's default of 1 MiB."""
    design = draft_design(ZALANDO.replace(": 2", f": 2, patroni: {patroni}"))
    assert design.patroni["orders"].maximum_lag_on_failover == mib * 2**20


@pytest.mark.parametrize("columns", ["master", "          master"])
def test_the_role_of_a_pod_may_be_in_any_column(columns: str) -> None:
    """The guide's command lists the role labels of three operators, and two are empty."""
    table = f"NAME  IP  NODE  ROLE  SPILO-ROLE  ROLE\norders-1  10.0.0.1  n1  {columns}\n"
    table += "orders-0  10.0.0.2  n2  replica\n"
    design = sengu.parse_design(
        draft_yaml(read_deployment(**{"a.yaml": ZALANDO, "pods.txt": table}))
    )
    assert design.spec.postgresql["orders"].primary == "orders-1"


def test_psql_in_a_pod_names_its_user() -> None:
    """The printed command must name a user, because Spilo's container runs as root."""
    design = sengu.parse_design(draft_yaml(read_deployment(**{"a.yaml": ZALANDO})))
    command = CommandRewriter(design, None)("ssh orders-0 runuser -u postgres psql")
    assert command == "kubectl exec -i orders-0 -- psql -U postgres"


@pytest.mark.parametrize(("version", "grace_s"), [("v1.31.4-eks-2d5f260", 40), ("v1.32.0", 50)])
def test_the_version_of_the_nodes_decides_the_grace_period(version: str, grace_s: int) -> None:
    """If this fails, the loss of a node in an older cluster would cause 10 s too much downtime."""
    nodes = f"NAME  STATUS  VERSION  ZONE\nn1  Ready  {version}  a\n"
    files = {"a.yaml": cnpg("instances: 3"), "nodes.txt": nodes}
    kubernetes = sengu.parse_design(draft_yaml(read_deployment(**files))).spec.kubernetes
    assert kubernetes is not None
    assert kubernetes.node_monitor_grace_period == grace_s * 10**9


@pytest.mark.parametrize(
    ("version", "stated"), [("1.28.2", True), ("1.28.3", False), ("1.29.0", True), ("1.30", False)]
)
def test_the_failover_on_a_failed_status_call_is_stated(version: str, stated: bool) -> None:
    """If this fails, an old operator would appear to rely on readiness alone, as the model does."""
    configs = parse_configs(cnpg("instances: 3"), "orders.yaml")
    notes = list_not_simulated(Deployment(configs, versions={"cloudnative-pg": version}))
    assert ("status call" in " ".join(notes)) is stated
