"""Whole repositories: which programs run where, what is guessed, and what the rules then find.

The folders in ``data/deployments`` are small copies of kinds of public repositories and reports.
"""

import json
import shutil
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.cli import main
from sengu.experiments.commands.tune.patch import build_patch, find_timeout_edits
from sengu.experiments.config_files.inputs.drafts.build import (
    draft_yaml,
    list_not_simulated,
    summarise,
)
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.results.assumed_parts import assumed_targets
from sengu.models.application.system import APPLICATION
from tests.support.deployments import design_of, programs, rules, without_lookup_guess, write

DATA = Path(__file__).parent / "data" / "deployments"
GALERA = {"Galera": "ga gb gc"}
GROUP = {"Group Replication": "ma mb mc"}
RESTARTS = {"update-without-switchover"}
MAY_MEET = {"pods-apart-if-possible"}
PODS = {"CloudNativePG": "shop-1 shop-2 shop-3"}


@pytest.mark.parametrize(
    ("name", "hosts", "expected"),
    [
        ("options-in-command", GROUP, {"same-server-id", "writes-without-a-group"}),
        ("new-cluster-at-each-start", GALERA, {"begins-a-new-cluster"}),
        ("one-proxy", GALERA | {"HAProxy": "front"}, set()),
        ("one-file-for-three", {"MySQL replication": "sa sb sc", "Orchestrator": "watcher"}, set()),
        ("with-a-playbook", GALERA, set()),
        ("cnpg-update", {"CloudNativePG": "orders-1 orders-2 orders-3"}, RESTARTS | MAY_MEET),
        ("with-a-chart", PODS, RESTARTS),
        ("helm-values", PODS, RESTARTS),
        ("kustomize-patch", PODS, RESTARTS),
        ("ansible-inventory", {"Galera": "ga gb gc gd ge"}, set()),
        ("own-name-left-open", GALERA, set()),
        ("old-seed-list", GROUP, set()),
        ("proxy-before-proxy", GALERA | {"ProxySQL": "pa pb"}, set()),
        ("sql-of-proxysql", GALERA, set()),
        ("leftover-group-option", {"MySQL replication": "sa sb"}, set()),
        ("set-persist", {"MySQL replication": "sa sb"}, set()),
        ("rsync-by-default", GALERA, {"copy-stops-the-donor"}),
    ],
)
def test_inventory_rules_and_design_agree(
    name: str, hosts: dict[str, str], expected: set[str]
) -> None:
    """Servers are counted correctly, and the rules check the same system as the design."""
    deployment = read_deployment([DATA / name])
    guesses = [guess.partition(" (")[0] for guess in summarise(deployment).uncertain]
    expected_guesses = {
        "sql-of-proxysql": ["that ProxySQL follows the writer"],
        "options-in-command": ["that an error is corrected"],  # same-server-id
    }
    assert guesses == expected_guesses.get(name, [])
    assert programs(deployment) == hosts
    assert rules(DATA / name) == expected
    design = design_of(DATA / name)
    stores = [program.host for program in design.programs() if program.system.stores_data]
    assert " ".join(stores) == next(iter(hosts.values()))
    assert design.provenance and design.provenance.summary_line == str(summarise(deployment))


@pytest.mark.parametrize(
    ("name", "guess"),
    [
        ("proxy-alone", "ga, gb, gc are a single server"),
        ("three-on-one-host", "several on box"),
        ("multi-primary", "multi-primary mode fails (simulated with a single primary, ma.cnf:8)"),
        ("spare-slots", "that listen writes (haproxy.cfg:7) follows the source"),
    ],
)
def test_a_guessed_store_is_inconclusive(
    name: str, guess: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a system that sengu invented would get "no findings"."""
    assert main(["check", str(DATA / name)]) == 0
    out = capsys.readouterr().out
    assert out.startswith("Read as: ") and "no findings" not in out
    assert guess in out.partition("inconclusive: ")[2]
    main(["check", str(DATA / name), "--json"])
    assert json.loads(capsys.readouterr().out)["read_as"]["conclusive"] is False


@pytest.mark.parametrize(
    ("name", "guess"),
    [
        ("one-file-for-three", "that sa is the source"),
        ("gtids-turned-on", "(gtid_mode OFF, sa.cnf:5) [failover-needs-gtids]"),
        ("proxy-before-proxy", "that clients bypass HAProxy"),
        ("dead-sentinels", "3 have no file here"),
    ],
)
def test_guesses_are_named(name: str, guess: str) -> None:
    """If this fails, a guess that determines the result would go unreported."""
    assert guess in str(summarise(read_deployment([DATA / name]))).partition("Guessed: ")[2]


def test_a_saved_design_records_its_guesses(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a reader of the YAML mistakes guessed numbers for the real system's."""
    saved = write(tmp_path, {"saved.yaml": sengu.draft(DATA / "one-proxy")}) / "saved.yaml"
    for source in (saved, DATA / "one-proxy"):
        assert main(["inject", str(source), "--fault", "down front at 5s", "--until", "10s"]) == 0
        err = capsys.readouterr().err
        assert err.startswith("sengu: Read as: Galera on ga, gb, gc (MariaDB 11.4, compose.yaml)")
        assert err.count("Read as") == 1


def test_provenance_reaches_the_json(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """The JSON has the guesses beside the numbers, and brackets are not read as a range."""
    text = "[mysqld]\nserver_id = 1\nlog_bin = binlog\ninnodb_doublewrite = 0\n"
    draft = sengu.draft(write(tmp_path, {"my[1].cnf": text}))
    saved = write(tmp_path, {"saved.yaml": draft}) / "saved.yaml"
    assert main(["inject", str(saved), "--fault", "down db1 at 5s", "--until", "9s", "--json"]) == 0
    (provenance,) = json.loads(capsys.readouterr().out)["provenance"]
    assert provenance["not_simulated"] == ["my[1].cnf: innodb-doublewrite"]
    assert not provenance["conclusive"] and "app1" in provenance["assumed_hosts"]
    output = sengu.design(saved).yaml
    assert sengu.parse_design(output).spec.provenance == sengu.design(saved).spec.provenance


def test_downtime_of_assumed_parts_is_separated() -> None:
    """Outages of an assumed application do not count against the user's database."""
    design = design_of(DATA / "one-proxy")
    (process, *_) = (name for name in design.processes_of(APPLICATION) if name.endswith("@app2"))
    assert assumed_targets(design) & {"app1", process, "ga", "front"} == {"app1", process}


def test_compose_gives_options_and_versions() -> None:
    """If this fails, a container's command and image tag would not reach the design."""
    group = design_of(DATA / "options-in-command").group_replication["mysql"]
    assert (group.version, group.group_replication_member_expel_timeout) == ("8.0", 12 * 10**9)
    assert design_of(DATA / "new-cluster-at-each-start").galera["mysql"].begins_alone == ("ga",)
    alone = read_deployment([DATA / "one-proxy" / "compose.yaml"])
    assert programs(alone) == GALERA | {"HAProxy": "front"}


def test_rules_use_the_version_and_members_of_the_design() -> None:
    """Rules use the design's timeout (an hour), and advise a node to list all members."""
    (late,) = (
        finding for finding in sengu.check(DATA / "mysql-5.6") if "notice-late" in finding.rule.name
    )
    assert design_of(DATA / "mysql-5.6").mysql["mysql"].net_timeout_ns == 3600 * 10**9
    assert "3600 (default)" in late.breach.values and "MASTER_HEARTBEAT" in late.breach.instead
    (alone,) = sengu.check(DATA / "advice-names-itself")
    assert alone.breach.instead.endswith("gcomm://ga,gb,gc")


def test_the_writer_is_the_node_that_proxysql_chooses() -> None:
    """If this fails, the headline and the runbook would name Galera's first member."""
    assert [*hosts_of_masters(design_of(DATA / "galera-writer"))] == ["db3"]


def test_sites_come_from_own_files_and_networks() -> None:
    """A shared file moves no server to another zone, and Consul keeps its separate sites."""
    hosts = design_of(DATA / "orchestrator-raft").hosts
    assert [hosts[f"db{number}"].site for number in (1, 2, 3)] == ["zone-a", "zone-b", "zone-c"]
    assert len(design_of(DATA / "consul-two-sites").sites) == 2


def test_a_shared_file_is_patched_once_and_compose_never() -> None:
    """`tune` patches a shared my.cnf once, and writes none of its lines into compose.yaml."""
    path = ("mysql", "mysql", "slave-net-timeout")
    shared = build_patch(
        find_timeout_edits(read_deployment([DATA / "one-file-for-three"]), path, "8s")
    )
    assert (shared.text.count(b"+replica_net_timeout = 8"), shared.by_hand) == (1, ())
    path = ("group-replication", "mysql", "group-replication-member-expel-timeout")
    composed = build_patch(
        find_timeout_edits(read_deployment([DATA / "options-in-command"]), path, "8s")
    )
    assert (composed.text, len(composed.by_hand)) == (b"", 3)


SENTINEL = (
    "sentinel resolve-hostnames yes\nsentinel monitor shop main 6379 ${QUORUM}\n"
    "sentinel down-after-milliseconds shop 4000\n"
)
COMPOSED = {
    "InnoDB Cluster": (
        {
            "compose.yaml": "services:\n"
            "  a: {image: 'mysql/mysql-server:8.0.32'}\n"
            "  b: {image: 'mysql/mysql-server:8.0.32'}\n"
            "  c: {image: 'mysql/mysql-server:8.0.32'}\n"
            "  setup: {image: 'mysql/mysql-server:8.0.32', command: mysqlsh -f /setup.js}\n"
            "  router: {image: mysql/mysql-router, environment: [MYSQL_HOST=a]}\n"
        },
        {"Group Replication": "a b c", "MySQL Router": "router"},
    ),
    "Dockerfile and replicas": (
        {
            "compose.yaml": "services:\n"
            "  main: {image: 'redis:${TAG}'}\n"
            "  sessions: {image: redis}\n"
            "  copy: {image: redis, command: redis-server --replicaof main 6379}\n"
            "  watch: {build: watch, deploy: {replicas: 3}}\n",
            ".env": "TAG=7.2.4\n",
            "watch/Dockerfile": "FROM redis:7\nENV QUORUM 2\nCOPY sentinel.conf /etc/\n",
            "watch/sentinel.conf": SENTINEL,
        },
        {"Redis": "main copy", "Sentinel": "watch-1 watch-2 watch-3"},
    ),
    "Bitnami": (
        {
            "compose.yaml": "services:\n"
            "  redis: {image: bitnami/redis, environment: {REDIS_REPLICATION_MODE: master}}\n"
            "  copy:\n    image: bitnami/redis\n"
            "    environment: {REDIS_REPLICATION_MODE: slave, REDIS_MASTER_HOST: redis}\n"
            "  watch: {image: bitnami/redis-sentinel, scale: 3}\n"
        },
        {"Redis": "redis copy", "Sentinel": "watch-1 watch-2 watch-3"},
    ),
    "two deployments": (
        {
            "compose.yaml": "services:\n"
            "  a: {image: mysql, command: --server-id=1}\n"
            "  b: {image: mysql, command: --server-id=2 --read-only}\n",
            "old/compose.yaml": "services:\n"
            "  c: {image: mysql, command: --server-id=1}\n"
            "  d: {image: mysql, command: --server-id=2}\n",
        },
        {"MySQL replication": "a b"},
    ),
}


@pytest.mark.parametrize("kind", COMPOSED)
def test_containers_are_counted_by_what_they_run(kind: str, tmp_path: Path) -> None:
    """Every real server is counted, but a set-up job or an unrelated cache is not."""
    files, hosts = COMPOSED[kind]
    deployment = read_deployment([write(tmp_path, files)])
    uncertain = without_lookup_guess(summarise(deployment).uncertain)
    assert (programs(deployment), uncertain) == (hosts, ())
    assert not sengu.check(tmp_path).at_least("error")
    sengu.parse_design(draft_yaml(deployment)).require_service()


def test_the_rules_count_the_sentinels_of_compose(tmp_path: Path) -> None:
    """Two containers with a quorum of two are reported, although their file lists no peers."""
    files = COMPOSED["Dockerfile and replicas"][0]
    write(tmp_path, files | {"compose.yaml": files["compose.yaml"].replace("s: 3", "s: 2")})
    assert "too-few-sentinels-left" in rules(tmp_path)


def test_a_development_database_is_not_a_cluster(tmp_path: Path) -> None:
    """An application's MySQL and its test database are not treated as a cluster."""
    text = (
        "services:\n  db: {image: mysql, command: --max-connections=9}\n  test: {image: mysql}\n"
        "  web: {image: shop, environment: ['URL=mysql://db/shop']}\n"
    )
    assert programs(read_deployment([write(tmp_path, {"compose.yaml": text})])) == {}


ANSIBLE = {
    "inventories/staging/hosts": "[pg]\ntest1\ntest2\n",
    "inventories/production/hosts.yml": "all:\n  children:\n    pg:\n      hosts:\n"
    "        pg[1:2]:\n    dcs:\n      hosts:\n        e1: {ansible_host: 192.0.2.9}\n",
    "inventories/production/group_vars/all.yml": "ttl: '{{ 2 * base }}'\nbase: 20\n",
    "site.yml": "- hosts: pg\n  roles: [patroni]\n",
    "roles/patroni/tasks/main.yml": "- template: src=patroni.yml.j2 dest=/etc/patroni.yml\n",
    "roles/patroni/defaults/main.yml": "ttl: 30\nscope: shop\n",
    "roles/patroni/templates/patroni.yml.j2": """\
scope: {{ scope }}
name: {{ inventory_hostname }}
{% if from_a_fact %}
watchdog: {mode: required}
{% endif %}
{# one line for each member #}
etcd3:
  hosts:
{% for host in groups['dcs'] %}
    - {{ hostvars[host].ansible_host }}:2379
{% endfor %}
bootstrap:
  dcs:
    ttl: {{ ttl | int }}
postgresql:
  connect_address: {{ ansible_eth0.ipv4.address }}:5432
  pgpass: {{ lookup('env', 'HOME') | basename }}
""",
}


def test_ansible_renders_templates_for_the_hosts_of_their_play(tmp_path: Path) -> None:
    """One etcd and two PostgreSQL servers do not become three of each, hiding the weak point."""
    deployment = read_deployment([write(tmp_path, ANSIBLE)])
    assert programs(deployment) == {"Patroni": "pg1 pg2", "etcd": "192.0.2.9"}
    assert "ttl: 40s" in (text := draft_yaml(deployment)) and "patroni.yml.j2:14" in text
    (single,) = (entry for entry in sengu.check(tmp_path) if entry.rule.name == "single-member")
    assert single.breach.mark.line == 10
    assert "staging/hosts (another Ansible inventory" in deployment.unread[0]
    assert "do not define from_a_fact" in text


def test_a_template_that_cannot_be_rendered_keeps_its_hosts(tmp_path: Path) -> None:
    """A template that fails in the sandbox neither stops the command nor loses the inventory."""
    template = "[mysqld]\nwsrep_on = ON\nport = {{ 1 // 0 }}\n"
    files = {"hosts": "[galera]\nga\ngb\ngc\n", "templates/my.cnf.j2": template}
    assert programs(read_deployment([write(tmp_path, files)])) == GALERA


CLUSTER = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: shop}\nspec:\n"


@pytest.mark.parametrize(
    "patch",
    [
        "patches:\n  - target: {kind: Cluster}\n    patch: |-\n"
        "      - {op: replace, path: /spec/instances, value: 3}\n",
        "patchesStrategicMerge: [more.yaml]\n",
    ],
)
def test_the_production_overlay_is_applied(patch: str, tmp_path: Path) -> None:
    """The production overlay is simulated, not the base or the overlay for development."""
    files = {
        "base/kustomization.yaml": "resources: [cluster.yaml]\n",
        "base/cluster.yaml": f"{CLUSTER}  instances: 1\n  failoverDelay: 7\n",
        "dev/kustomization.yaml": "resources: [../base]\n",
        "prod/kustomization.yaml": f"resources: [../base]\n{patch}",
        **({"prod/more.yaml": f"{CLUSTER}  instances: 3\n"} if "more" in patch else {}),
    }
    text = read_deployment([write(tmp_path, files)])
    assert programs(text) == programs(read_deployment([tmp_path / "prod"])) == PODS
    assert "failover-delay: 7s" in draft_yaml(text)
    assert "dev/kustomization.yaml (another overlay" in text.unread[0]


def test_helm_conditions_follow_the_values(tmp_path: Path) -> None:
    """A conditional cluster gets the right pods, and an unknown count is reported."""
    template = (
        f"{CLUSTER}  {{{{- if .Values.ha }}}}\n  instances: {{{{ .Values.pods | default 3 }}}}\n"
        "  {{- else }}\n  instances: 1\n  {{- end }}\n"
    )
    write(tmp_path, {"values.yaml": "ha: true\n", "templates/cluster.yaml": template})
    assert programs(read_deployment([tmp_path])) == PODS
    write(tmp_path, {"templates/cluster.yaml": f"{CLUSTER}  instances: {{{{ include 'n' . }}}}\n"})
    gap, count = summarise(read_deployment([tmp_path])).uncertain
    assert "helm template" in gap and "the number of pods of shop" in count


ORDINARY = {
    "redis.conf": "bind 127.0.0.1\nport 6379\ntcp-backlog 511\nloglevel notice\ndatabases 16\n"
    "rdbcompression yes\nreplica-read-only yes\nlazyfree-lazy-expire no\nhz 10\n",
    "sentinel.conf": "port 26379\ndir /tmp\nsentinel monitor shop db1 6379 2\nlogfile a\n",
    "my.cnf": "[client]\nport = 3306\n[mysqld]\ndatadir = /data\nserver_id = 1\nlog_bin = binlog\n"
    "innodb_buffer_pool_size = 1G\nmax_connections = 500\ncharacter_set_server = utf8mb4\n",
    "patroni.yml": "scope: shop\nname: db1\nrestapi: {listen: ':8008'}\nbootstrap:\n"
    "  initdb: [data-checksums]\npostgresql:\n  data_dir: /data\n  parameters:\n    jit: off\n",
}


@pytest.mark.parametrize(
    ("name", "line", "reported"),
    [
        ("redis.conf", "shutdown-timeout 60", "shutdown-timeout"),
        ("redis.conf", "replica-read-only no", "replica-read-only"),
        ("sentinel.conf", "sentinel of-a-later-release shop 3", "of-a-later-release"),
        ("my.cnf", "replicate_do_db = shop", "replicate-do-db"),
        ("patroni.yml", "  pre_promote: /usr/bin/fence", "pre_promote"),
    ],
)
def test_an_option_is_reported_unless_it_is_used_or_harmless(
    name: str, line: str, reported: str, tmp_path: Path
) -> None:
    """An unforeseen option is neither dropped silently nor buried among harmless options."""
    assert list_not_simulated(read_deployment([write(tmp_path, {name: ORDINARY[name]})])) == []
    write(tmp_path, {name: f"{ORDINARY[name]}{line}\n"})
    assert list_not_simulated(read_deployment([tmp_path])) == [f"{name}: {reported}"]


@pytest.mark.parametrize(
    ("name", "reported"),
    [
        ("bitnami-restart", "replica.podManagementPolicy"),
        ("haproxy-of-redis-ha", "values.yaml: haproxy"),
    ],
)
def test_settings_behind_reported_outages_are_named(name: str, reported: str) -> None:
    """If this fails, a result that ignores such a setting looks as certain as any other."""
    assert reported in "\n".join(list_not_simulated(read_deployment([DATA / name])))


def test_a_decimal_number_is_read() -> None:
    """``"InstancePollSeconds": 2.0`` is simulated, instead of the default of 5 s."""
    orchestrator = design_of(DATA / "number-with-a-point").orchestrator["mysql"]
    assert orchestrator.instance_poll_seconds == 2 * 10**9


def test_a_single_declared_sentinel_stays_single(tmp_path: Path) -> None:
    """No further Sentinels are assumed, and an old image does not crash the version rule."""
    files = COMPOSED["Dockerfile and replicas"][0] | {".env": "TAG=3.2.1\n"}
    files["compose.yaml"] = files["compose.yaml"].replace("s: 3", "s: 1")
    files["watch/Dockerfile"] = files["watch/Dockerfile"].replace("QUORUM 2", "QUORUM 1")
    files["watch/sentinel.conf"] = SENTINEL.replace("4000", "1000")
    deployment = read_deployment([write(tmp_path, files)])
    (sentinel,) = deployment.inventory.groups_of("sentinel")
    assert (sentinel.hosts, deployment.unread) == (["watch"], [])
    assert {"too-few-sentinels-left", "sentinel-forgets-to-ping"} <= rules(tmp_path)


def test_sentinels_below_their_quorum(tmp_path: Path) -> None:
    """A chart's three Sentinels do not become seven, and a lone file keeps its failover."""
    chart = write(tmp_path / "chart", {"values.yaml": "sentinel: {enabled: true, quorum: 4}\n"})
    assert "too-few-sentinels-left" in rules(chart)
    (sentinels,) = design_of(chart).sentinel.values()
    assert (sentinels.quorum, len(sentinels.processes)) == (4, 3)
    assert len(programs(read_deployment([chart]))["Sentinel"].split()) == 3
    text = "sentinel monitor shop 192.0.2.11 6379 2\nsentinel myid 0a\n"
    design = design_of(write(tmp_path / "lone", {"sentinel.conf": text}))
    assert len(design.sentinel["shop"].processes) == 3
    assert design.provenance and "2 more Sentinels than the 1" in design.provenance.decisive[0]


def test_a_service_template_implies_consul_template() -> None:
    """The design includes consul-template, which exits while Consul is unavailable."""
    design = design_of(DATA / "consul-template")
    assert design.names and design.names.consul_template.restart is None
    assert design.applications["app"].calls["api"].resolver == "system"


@pytest.mark.parametrize("name", ["spare-slots", "proxy-before-proxy"])
def test_haproxy_without_database_servers_adds_none(name: str) -> None:
    """If this fails, a floating address would become a server, and ProxySQL an application."""
    design = design_of(DATA / name)
    assert (design.haproxy, [*design.applications]) == ({}, ["app"])
    assert "192.0.2.50" not in design.hosts


def test_check_lists_unused_options(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users who only run `check` would never learn that sengu ignores an option."""
    text = "appendonly yes\nrepl-timeout 30\nmaxclients 9\nrepl-backlog-tll 1\n"
    assert main(["check", str(write(tmp_path, {"redis.conf": text}))]) == 0
    assert "not simulated: redis.conf: repl-backlog-tll\n" in capsys.readouterr().err


_STRANGERS = {
    "web/locales/en.json": '{"postgresql": "a", "namespace": "b", "c":1,"d":2,"e":3,"f":4,"g":5}',
    "infra/versions.tf": 'terraform {\n  source = "a"\n  template = "b"\n}\n',
    "schema/cluster.schema.json": '{"title": "a", "description": "b", "network": {}}',
    "web/index.js": "const help = `\nsentinel monitor a 127.0.0.1 6379 2\n`\n",
    "ci/broken.yml": "namespace: [\n",
    "examples/haproxy.cfg": "listen old\n  server a 192.0.2.9:3306 check\n",
}


def test_other_files_of_a_repository_change_nothing(tmp_path: Path) -> None:
    """A translation file is not read as Patroni's, and an old example adds no servers."""
    folder = write(Path(shutil.copytree(DATA / "one-proxy", tmp_path / "repo")), _STRANGERS)
    assert str(summarise(read_deployment([folder]))) == str(
        summarise(read_deployment([DATA / "one-proxy"]))
    )


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        (
            {
                "db/galera.cnf": "[mysqld]\nwsrep_cluster_address = gcomm://a,b,c\n",
                "maxscale/run": "x",
            },
            "that MaxScale is irrelevant (see maxscale/run)",
        ),
        (
            dict.fromkeys(
                ("a.cnf.j2", "b.cnf.j2"), "[mysqld]\nwsrep_cluster_address = {{ all }}\n"
            ),
            "the number of servers of Galera (the files are templates)",
        ),
    ],
)
def test_hints_in_a_repository_are_reported_as_guesses(
    files: dict[str, str], guess: str, tmp_path: Path
) -> None:
    """A program without a readable file, and templates counted as servers, are reported."""
    assert summarise(read_deployment([write(tmp_path, files)])).uncertain == (guess,)


def test_compose_files_of_single_hosts_add_no_nodes(tmp_path: Path) -> None:
    """A host's Compose file and its bootstrap variant count as one node."""
    service = "services: {db: {image: mariadb, command: '--wsrep-cluster-address=gcomm://a,b,c'}}\n"
    names = [f"compose-{host}{variant}.yml" for host in "abc" for variant in ("", "-first")]
    deployment = read_deployment([write(tmp_path, dict.fromkeys(names, service))])
    assert programs(deployment) == {"Galera": "a b c"}


_PROXY = "listen db\n  server a ga:3306 check\n  server b gb:3306 check\n"
_ANSIBLE = {
    "inventory.ini": "[galera]\nga\ngb\ngc\n[front]\nlb\n",
    "galera.cnf.j2": "[mysqld]\nwsrep_cluster_address = gcomm://ga,gb,gc\n",
}
_TASK = "- hosts: {}\n  tasks:\n  - template: {{src: haproxy.cfg.j2}}\n    when: {}\n"
_NODE = "{image: redis, command: redis-server --cluster-enabled yes}"
_MOUNTS = "{image: mysql, volumes: ['./conf/made.cnf:/etc/my.cnf']}"
_MEMBER = "[mysqld]\nserver_id = ${ID}\ngroup_replication_group_name = a\n"


@pytest.mark.parametrize(
    ("files", "hosts"),
    [
        (
            _ANSIBLE
            | {
                "haproxy.cfg.j2": _PROXY,
                "site.yml": _TASK.format("all", "\"'front' in group_names\""),
            },
            GALERA | {"HAProxy": "lb"},
        ),
        (_ANSIBLE | {"haproxy.cfg.j2": _PROXY, "site.yml": _TASK.format("absent", "true")}, GALERA),
        (
            _ANSIBLE
            | {"roles/lb/tasks/main.yml": "- copy: src=haproxy.cfg dest=/etc/haproxy/\n"}
            | {"roles/lb/files/haproxy.cfg": _PROXY, "site.yml": "- hosts: front\n  roles: [lb]\n"},
            GALERA | {"HAProxy": "lb"},
        ),
        (
            {
                "compose.yaml": "services:\n"
                + "".join(f"  {name}: {_NODE}\n" for name in "abcdef")
                + "  join: {image: redis, command: redis-cli --cluster-replicas 1}\n"
            },
            {"Redis Cluster": "a d b e c f"},
        ),
        (
            {
                "compose.yaml": "services:\n"
                + "".join(f"  m{name}: {_MOUNTS}\n" for name in "abc")
                + "  router: {build: ., environment: {BOOT_MYSQL_HOST: ma}}\n",
                **dict.fromkeys(("templates/setup.cnf", "templates/final.cnf"), _MEMBER),
            },
            GROUP | {"MySQL Router": "router"},
        ),
        (
            {
                "compose.yaml": "services:\n  a: {image: redis, command: redis-server}\n"
                "  b: {image: redis, command: redis-server --replicaof a 6379}\n",
                "values.yaml": "replica: {replicaCount: 1}\n",
            },
            {"Redis": "redis-master-0 redis-replicas-0"},
        ),
        (
            {
                "my.cnf": f"{_MEMBER}group_replication_start_on_boot = off\n",
                "start.sql": "CHANGE MASTER TO MASTER_HOST = 'sa';\n",
            },
            {"MySQL replication": "sa db2"},
        ),
    ],
    ids=[
        "when",
        "play without hosts",
        "file of a role",
        "redis-cli creates",
        "generated files",
        "two platforms",
        "dormant group",
    ],
)
def test_programs_run_where_they_are_deployed(
    files: dict[str, str], hosts: dict[str, str], tmp_path: Path
) -> None:
    """If this fails, a single proxy would run on all hosts, or declared servers be missed."""
    summary = summarise(read_deployment([write(tmp_path, files)]))
    assert {name: " ".join(group.hosts) for name, group in summary.programs} == hosts


def test_two_sentinels_on_one_host_are_both_counted() -> None:
    """If this fails, the rules would count one Sentinel fewer than the design has."""
    values = [finding.breach.values for finding in sengu.check("deck-redis", "sentinel-2-hosts")]
    assert any("3 known - 2 on a02" in text for text in values)
    assert any("Sentinels of foo: 3 - 2 at west" in text for text in values)


def test_assumed_hosts_are_marked_in_the_design() -> None:
    """A reader of the YAML can distinguish real hosts from those that sengu added."""
    lines = sengu.draft(DATA / "one-proxy").splitlines()
    marked = [line.split(":")[0].strip() for line in lines if "not mentioned in any file" in line]
    assert marked == ["app1", "app2"]


def test_different_image_tags_are_a_guess(tmp_path: Path) -> None:
    """If this fails, one container's version would silently apply to all."""
    folder = write(tmp_path, COMPOSED["Dockerfile and replicas"][0])
    guesses = summarise(read_deployment([folder])).guesses
    assert "that all servers run Redis 7.2.4 (compose.yaml:2)" in guesses


def test_a_directory_above_the_repository_hides_no_inventory(tmp_path: Path) -> None:
    """A checkout below a directory named like one of a role's would lose its servers."""
    copy = shutil.copytree(DATA / "ansible-inventory", tmp_path / "tasks" / "shop")
    assert programs(read_deployment([copy])) == {"Galera": "ga gb gc gd ge"}
