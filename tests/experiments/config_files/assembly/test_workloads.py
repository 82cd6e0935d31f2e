"""Pods of StatefulSets, Deployments, MySQL operators and home-made Helm charts."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.assembly.kubernetes.helm import render
from sengu.experiments.config_files.base.shell.files import join_lines
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, summarise
from sengu.experiments.config_files.inputs.file_set import read_files


def resource(kind: str, name: str, body: str, version: str = "v1") -> str:
    return f"---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}}}\n{body}\n"


def workload(name: str, replicas: object, pod: str, kind: str = "StatefulSet") -> str:
    template = f"{{metadata: {{labels: {{app: {name}}}}}, spec: {{{pod}}} }}"
    return resource(kind, name, f"spec: {{replicas: {replicas}, template: {template} }}", "apps/v1")


def service(name: str, app: str) -> str:
    return resource("Service", name, f"spec: {{selector: {{app: {app}}}}}")


def config_map(name: str, files: dict[str, str]) -> str:
    entries = (f"  {key}: |\n    " + text.replace("\n", "\n    ") for key, text in files.items())
    return resource("ConfigMap", name, "data:\n" + "\n".join(entries))


def container_with_mount(image: str, name: str, path: str, extra: str = "") -> str:
    container = f"name: main, image: '{image}', volumeMounts: [{{name: c, mountPath: {path}}}]"
    volume = f"name: c, configMap: {{name: {name}}}"
    return f"containers: [{{{container}, {extra}}}], volumes: [{{{volume}}}]"


def read(folder: Path, files: dict[str, str]) -> tuple[dict[str, str], str, str]:
    """Return the hosts of each program, the guesses, and the design, which must load."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    deployment = read_files([folder]).require_readable().deployment()
    summary, design = summarise(deployment), draft_yaml(deployment)
    sengu.parse_design(design)
    guesses = "; ".join((*(f"UNCERTAIN {text}" for text in summary.uncertain), *summary.guesses))
    return {name: " ".join(group.hosts) for name, group in summary.programs}, guesses, design


BY_ORDINAL = config_map(
    "db",
    {
        "primary.cnf": "[mysqld]\nlog-bin",
        "replica.cnf": "[mysqld]\nsuper-read-only\nslave_net_timeout = 7",
        "init.sh": "[[ $HOSTNAME =~ -([0-9]+)$ ]] || exit 1\nn=${BASH_REMATCH[1]}\n"
        "printf '[mysqld]\\nserver-id=%s\\n' $((100 + n)) > /out/id.cnf\n"
        "if [[ $n -eq 0 ]]; then cp /in/primary.cnf /out/; else cp /in/replica.cnf /out/; fi",
    },
) + workload(
    "db",
    3,
    "initContainers: [{name: init, image: 'mysql:8.0', command: [bash, /in/init.sh], volumeMounts: "
    "[{name: in, mountPath: /in}, {name: out, mountPath: /out}]}], containers: [{name: db, image: "
    "'mysql:8.0', volumeMounts: [{name: out, mountPath: /etc/mysql/conf.d}]}], "
    "volumes: [{name: in, configMap: {name: db}}, {name: out, emptyDir: {}}]",
)
GALERA = "[galera]\nwsrep_on=ON\nwsrep_cluster_address=gcomm://peers.default.svc.cluster.local"
REDIS = "containers: [{{name: main, image: 'redis:7.2.4', command: [redis-server, {}]}}]"
WATCH = "sentinel monitor shop cache 6379 2\nsentinel down-after-milliseconds shop 4000"
SENTINELS = config_map("watch", {"s.conf": WATCH}) + workload(
    "watch", 3, container_with_mount("redis", "watch", "/c", "command: [redis-sentinel, /c/s.conf]")
)
PAIR = {
    "master/all.yaml": workload("cache-master", 1, REDIS.format("--port, '6379'"), "Deployment")
    + service("cache", "cache-master"),
    "slave/all.yaml": workload(
        "cache-slave", 2, REDIS.format("--replicaof, cache, '6379'"), "Deployment"
    ),
}
PATRONI = (
    "containers: [{name: db, image: example/db, envFrom: [{configMapRef: {name: env}}], env: "
    "[{name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]}]"
)
ETCD = (
    "containers: [{name: etcd, image: coreos/etcd, command: [etcd, '--name=$(HOSTNAME)', '"
    "--initial-cluster=" + ",".join(f"kv-{n}=http://kv-{n}.kv:2380" for n in range(3)) + "']}]"
)
HAPROXY = "listen pg\n bind *:5000\n option httpchk /primary\n" + "".join(
    f" server s{n} pg-{n}.pg.default.svc:5432 check port 8008 resolvers dns\n" for n in range(2)
)
THREE = "db-0 db-1 db-2"

CASES = {
    "an init container picks the file": ({"a.yaml": BY_ORDINAL}, {"MySQL replication": THREE}),
    "a hand-made ConfigMap, and a headless Service": (
        {
            "a.yaml": workload(
                "db", 3, container_with_mount("mariadb:11.4", "by-hand", "/etc/mysql/conf.d")
            )
            + service("peers", "db"),
            "galera.cnf": GALERA,
        },
        {"Galera": THREE},
    ),
    "an image from the repository": (
        {
            "a.yaml": workload("db", 3, "containers: [{name: db, image: me/shop-store}]"),
            "store/Dockerfile": "FROM mariadb:11.4\nCOPY g.cnf /etc/mysql/conf.d/\n",
            "store/g.cnf": "[galera]\nwsrep_on=ON\n",
        },
        {"Galera": THREE},
    ),
    "a Deployment for each role": (
        PAIR | {"sentinel/all.yaml": SENTINELS},
        {
            "Redis": "cache-master cache-slave-0 cache-slave-1",
            "Sentinel": "watch-0 watch-1 watch-2",
        },
    ),
    "a Job creates the cluster": (
        {
            "a.yaml": workload("db", 3, "containers: [{name: redis, image: me/redis}]")
            + workload(
                "create",
                1,
                "containers: [{name: c, image: redis, command: [sh, -c, "
                "'redis-cli --cluster create db-0.db:6379 db-1.db:6379 db-2.db:6379']}]",
                "Job",
            )
        },
        {"Redis Cluster": THREE},
    ),
    "etcd and a proxy beside Patroni": (
        {
            "env.yaml": resource(
                "ConfigMap", "env", "data: {PATRONI_SCOPE: shop, PATRONI_ETCD3_HOSTS: 'kv:2379'}"
            ),
            "pg.yaml": workload("pg", 2, PATRONI),
            "kv.yaml": workload("kv", 3, ETCD) + service("kv", "kv"),
            "lb.yaml": config_map("lb", {"haproxy.cfg": HAPROXY})
            + workload(
                "lb",
                2,
                container_with_mount("haproxy", "lb", "/usr/local/etc/haproxy"),
                "Deployment",
            ),
        },
        {"Patroni": "pg-0 pg-1", "etcd": "kv-0 kv-1 kv-2", "HAProxy": "lb-0 lb-1"},
    ),
    "a cache and an application beside the cluster": (
        {
            "a.yaml": BY_ORDINAL
            + workload("cache", 1, REDIS.format("--appendonly, 'yes'"), "Deployment")
            + workload("web", 3, "containers: [{name: web, image: me/my-redis-demo}]", "Deployment")
        },
        {"MySQL replication": THREE},
    ),
    "an OpenShift template": (
        {
            "a.yaml": resource(
                "Template",
                "t",
                "parameters: [{name: APP, value: db}]\nobjects:\n- {kind: StatefulSet, metadata: "
                "{name: '${APP}'}, spec: {replicas: 3, template: {spec: {containers: [{name: db, "
                "image: me/mariadb, ports: [{containerPort: 3306}, {containerPort: 4567}]}]}}}}",
            )
        },
        {"Galera": THREE},
    ),
    "Percona raises an unsafe size": (
        {
            "a.yaml": resource(
                "PerconaXtraDBCluster",
                "db",
                "spec: {pxc: {size: 2}, haproxy: {enabled: true, size: 2}}",
                "pxc.percona.com/v1",
            )
        },
        {"Galera": "db-pxc-0 db-pxc-1 db-pxc-2", "HAProxy": "db-haproxy-0 db-haproxy-1"},
    ),
    "Percona with ProxySQL": (
        {
            "a.yaml": resource(
                "PerconaXtraDBCluster",
                "db",
                "spec: {pxc: {size: 3}, proxysql: {enabled: true, size: 2}}",
                "pxc.percona.com/v1",
            )
        },
        {"Galera": "db-pxc-0 db-pxc-1 db-pxc-2", "ProxySQL": "db-proxysql-0 db-proxysql-1"},
    ),
    "InnoDBCluster": (
        {"a.yaml": resource("InnoDBCluster", "db", "spec: {instances: 3}", "mysql.oracle.com/v2")},
        {"Group Replication": THREE, "MySQL Router": "db-router-0"},
    ),
    "mariadb-operator": (
        {
            "a.yaml": resource(
                "MariaDB",
                "db",
                "spec: {replicas: 3, galera: {enabled: true}}",
                "k8s.mariadb.com/v1",
            )
        },
        {"Galera": THREE},
    ),
    "Bitnami's Galera": (
        {"values.yaml": "fullnameOverride: db\nrootUser: {user: a}\ngalera: {name: shop}\n"},
        {"Galera": THREE},
    ),
    "Bitnami's MySQL": (
        {"values.yaml": "architecture: replication\nsecondary: {replicaCount: 2}\n"},
        {"MySQL replication": "mysql-primary-0 mysql-secondary-0 mysql-secondary-1"},
    ),
    "a chart whose values look like Bitnami's": (
        {
            "Chart.yaml": "name: db\n",
            "values.yaml": "replica: {replicaCount: 2}\n",
            "values-prod.yaml": "replica: {replicaCount: 3}\n",
            "templates/_a.tpl": '{{- define "n" }}{{ .Release.Name | trunc 63 }}{{ end }}',
            "templates/a.yaml": workload(
                "db",
                "{{ .Values.replica.replicaCount }}",
                REDIS.format("--replicaof, db-0, '6379'"),
            ).replace("{name: db}", '{name: {{ include "n" . }} }'),
        },
        {"Redis": THREE},
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_each_pod_is_a_host(name: str, tmp_path: Path) -> None:
    """If this fails, servers would be missed, counted twice, or simulated on assumed hosts."""
    files, expected = CASES[name]
    programs, guesses, _ = read(tmp_path, files)
    assert programs == expected
    assert "UNCERTAIN" not in guesses and "an additional server" not in guesses
    assert "that a pod starts in 2min" in guesses


def test_the_settings_of_a_pod_keep_their_lines(tmp_path: Path) -> None:
    """A value that an init container copies is kept, and cites the correct line."""
    line = BY_ORDINAL.split("\n").index("    slave_net_timeout = 7") + 1
    design = read(tmp_path, {"a.yaml": BY_ORDINAL})[2]
    assert any("7s" in row and f"a.yaml:{line}" in row for row in design.split("\n"))


def test_the_choice_among_clusters_is_reported(tmp_path: Path) -> None:
    """If this fails, examples in several directories would be merged into one cluster."""
    sharded = workload("db", 3, REDIS.format("--cluster-enabled, 'yes'"))
    programs, guesses, _ = read(tmp_path, PAIR | {"sharded/a.yaml": sharded})
    assert programs == {"Redis Cluster": THREE} and "to simulate, not cache-master" in guesses


def test_independent_pods_are_only_guessed_to_be_replicas(tmp_path: Path) -> None:
    """If this fails, three independent servers would be mistaken for a master with replicas."""
    guesses = read(tmp_path, {"a.yaml": workload("db", 3, REDIS.format("--port, '6379'"))})[1]
    assert "UNCERTAIN that db-0 has replicas" in guesses


@pytest.mark.parametrize(
    ("template", "output"),
    [
        ("{{ range $i, $e := until (int .Values.size) }}a-{{ $i }},{{ end }}", "a-0,a-1,"),
        ("{{ if eq .Values.size 1 }}a{{ else if .Values.no }}b{{ else }}c{{ end }}", "c"),
        ("a:\n  {{- with .Values.m }}{{ toYaml . | nindent 2 }}{{ end -}}\n ", "a:\n  k: v"),
        ('{{ $x := printf "%s-%d" .Values.m.k 3 }}{{ .Values.no | default $x | quote }}', '"v-3"'),
        ('{{/* a "}} */}}a: {{ randAlpha 3 }}', "a: <value>"),
        ('{{ .Files.Get "../../etc/hosts" }}{{ end }}{{ ( }}', ""),
    ],
)
def test_templates_are_rendered_like_helm(template: str, output: str, tmp_path: Path) -> None:
    """If this fails, member lists and names that a chart computes would stay placeholders."""
    (tmp_path / "values.yaml").write_text("size: 2\nm: {k: v}\n")
    assert join_lines(render(template, str(tmp_path / "templates/a.yaml")) or ()) == output


@pytest.mark.parametrize(
    "template",
    [
        '{{ define "a" }}{{ include "a" . }}{{ include "a" . }}{{ end }}{{ include "a" . }}',
        "{{ range until 999 }}" * 4 + "x" + "{{ end }}" * 4,
        "{{ " * 20_000,
        "{{ a" + " " * 50_000,
    ],
    ids=["recursion", "loops", "open tags", "spaces"],
)
def test_rendering_terminates(template: str, tmp_path: Path) -> None:
    """If this fails, a broken template would hang the whole run."""
    (tmp_path / "values.yaml").write_text("n: 2\n")
    assert len(render(template, str(tmp_path / "templates/a.yaml")) or ()) < 2


def test_an_init_container_that_only_writes_a_file_counts(tmp_path):
    """The Sentinels get the file's timers, although ``cat`` and ``cp`` start no program."""
    mount = "volumeMounts: [{name: conf, mountPath: /c}]"
    script = "printf '%s\\\\n' " + " ".join(f"'{line}'" for line in WATCH.split("\n"))
    init = f'name: init, image: busybox, command: [sh, -c, "{script} > /c/s.conf"], {mount}'
    main = f"name: main, image: redis, command: [redis-sentinel, /c/s.conf], {mount}"
    pod = f"initContainers: [{{{init}}}], containers: [{{{main}}}], volumes: [{{name: conf}}]"
    files = {"all.yaml": workload("cache", 3, REDIS.format("--port, '6379'"))}
    *_, design = read(tmp_path, files | {"watch.yaml": workload("watch", 3, pod)})
    assert "down-after-milliseconds: 4s" in design


def test_a_redis_without_a_role_is_not_a_replica(tmp_path):
    """A development server next to ``cache-primary`` does not count as another replica."""
    roles = {"cache-primary": "--port, '6379'", "cache": "--port, '6379'"}
    roles["cache-replica"] = "--replicaof, cache-primary-0, '6379'"
    text = "".join(workload(name, 1, REDIS.format(flags)) for name, flags in roles.items())
    hosts, guesses, _ = read(tmp_path, {"all.yaml": text})
    assert hosts["Redis"] == "cache-primary-0 cache-replica-0"
    assert "to simulate, not cache " in guesses
