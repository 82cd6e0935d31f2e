"""Containers and set-up scripts: the programs that they start, and their settings."""

import pytest

from sengu.experiments.api.configs import read_deployment
from sengu.experiments.cli import main
from sengu.experiments.config_files.assembly.dockerfile import read_dockerfile
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.config_files.inputs.drafts.build import summarise
from sengu.experiments.config_files.programs.redis_cluster.creation import cluster_nodes
from sengu.experiments.config_files.programs.redis_cluster.reader import node_host
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.sim.clock import to_seconds
from tests.support.deployments import design_of, programs, rules, write

SERVERS = """services:
  main: {image: 'redis:7.2.4'}
  copy: {image: 'redis:7.2.4', command: redis-server --replicaof main 6379}
"""
WRITES = "sentinel monitor shop main 6379 2\nsentinel down-after-milliseconds shop {}\n"
WATCH = "  watch:\n    deploy: {replicas: 3}\n"
SENTINELS = {
    "here-document in the command": {
        "compose.yaml": f"""{SERVERS}{WATCH}    image: redis
    environment: {{AFTER: 4000}}
    command:
      - sh
      - -c
      - |
        cat > /s.conf <<EOF
        sentinel monitor shop $$(getent hosts main | cut -d' ' -f1) 6379 2
        sentinel down-after-milliseconds shop $$AFTER
        EOF
        exec redis-server /s.conf --sentinel
"""
    },
    "entrypoint that fills a template": {
        "compose.yaml": f"{SERVERS}{WATCH}    build: watch\n    environment: [AFTER=4000]\n",
        "watch/Dockerfile": "FROM redis\nENV AFTER 30000\nWORKDIR /etc/redis\nCOPY . .\n"
        'ENTRYPOINT ["./start.sh"]\n',
        "watch/start.sh": 'sed -i "s/@AFTER@/$AFTER/" s.conf\nredis-sentinel s.conf\n',
        "watch/s.conf": WRITES.format("@AFTER@"),
    },
    "arguments": {
        "compose.yaml": f"{SERVERS}{WATCH}    image: redis\n    command: redis-sentinel /s.conf "
        "--sentinel monitor shop main 6379 2 --sentinel down-after-milliseconds shop 4000\n"
    },
    "variables of an unknown image": {
        "compose.yaml": f"{SERVERS}{WATCH}    image: shop/redis-sentinel\n    environment:\n"
        "      [MASTER_NAME=shop, MASTER_HOST=main, SENTINEL_QUORUM=2, SENTINEL_DOWN_AFTER=4000]\n"
    },
    "absolute path on the Docker host": {
        "compose.yaml": f"{SERVERS}{WATCH}    image: redis\n    command: redis-sentinel /s.conf\n"
        "    volumes: ['/srv/shop/conf/s.conf:/s.conf']\n",
        "conf/s.conf": WRITES.format(4000),
        "conf/old.conf": WRITES.format(9000),
    },
    "extends and an override file": {
        "compose.yaml": f"{SERVERS}{WATCH}    extends: {{file: base.yaml, service: sentinel}}\n",
        "base.yaml": "services:\n  sentinel:\n    image: bitnami/redis-sentinel\n"
        "    environment: {REDIS_MASTER_SET: shop, REDIS_MASTER_HOST: main}\n",
        "compose.override.yaml": "services:\n  watch:\n"
        "    environment: {REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS: 4000}\n",
    },
    "here-document inside another": {
        "compose.yaml": f"{SERVERS}{WATCH}    image: bitnami/redis-sentinel\n    entrypoint: |\n"
        "      bash -c 'bash -s <<EOF\n      sh -c \"cat <<EOF > /s.conf\n"
        + "".join(f"      {line}\n" for line in WRITES.format(4000).splitlines())
        + "      EOF\"\n      redis-sentinel /s.conf\n      EOF'\n"
    },
    "scaled by hand, from an image that is built by hand": {
        "compose.yaml": f"{SERVERS}  watch: {{image: shop/redis-watch}}\n",
        "Makefile": "up:\n\tdocker compose up --scale watch=3\n",
        "docker/Dockerfile": "FROM redis\nCOPY s.conf /\nCMD redis-sentinel /s.conf\n",
        "docker/s.conf": WRITES.format(4000),
    },
    "named volume that binds a folder": {
        "compose.yaml": f"{SERVERS}{WATCH}    image: redis\n    command: redis-sentinel /c/s.conf\n"
        "    volumes: ['conf:/c']\nvolumes: {conf: {driver_opts: {device: '${PWD}/conf'}}}\n",
        "conf/s.conf": WRITES.format(4000) + "sentinel announce-ip main\n",
        "old/s.conf": WRITES.format(9000),
    },
    "docker run": {
        "up.sh": f"cat > s.conf <<EOF\n{WRITES.format(4000)}EOF\n"
        "docker run -d --name seed redis redis-server --port 1\ndocker kill seed\n"
        "docker run -d --name main redis\n"
        "docker run -d --name copy redis redis-server --replicaof main 6379\n"
        "for i in 1 2 3; do\n"
        "  docker run -d --name watch-$i -v $PWD/s.conf:/s.conf redis redis-sentinel /s.conf\n"
        "done\n"
    },
}


@pytest.mark.parametrize("kind", SENTINELS)
def test_a_sentinel_has_the_settings_that_its_container_gives_it(kind, tmp_path):
    """If this fails, a timer would silently keep its default of 30 s."""
    deployment = read_deployment([write(tmp_path, SENTINELS[kind])])
    assert programs(deployment) == {"Redis": "main copy", "Sentinel": "watch-1 watch-2 watch-3"}
    sentinel = design_of(tmp_path).sentinel["shop"]
    assert (sentinel.quorum, to_seconds(sentinel.down_after_milliseconds)) == (2, 4)


NODES = "services:\n" + "".join(
    f"  n{n}: {{image: redis, command: redis-server --cluster-enabled yes}}\n" for n in range(1, 7)
)
BITNAMI = "services:\n" + "".join(
    f"  n{n}:\n    image: bitnami/redis-cluster\n    environment: [REDIS_NODES=n1 n2 n3 n4 n5 n6"
    + (", REDIS_CLUSTER_CREATOR=yes]\n" if n == 6 else "]\n")
    for n in range(1, 7)
)
CREATE = "redis-cli --cluster create {} --cluster-replicas {}\n"
ALONE = [[f"n{n}"] for n in range(1, 7)]
PAIRS = [["n1", "n4"], ["n2", "n5"], ["n3", "n6"]]


@pytest.mark.parametrize(
    ("files", "shards", "is_guess"),
    [
        ({"up.sh": CREATE.format("n{1..6}:6379", 1)}, PAIRS, False),
        ({"up.sh": CREATE.format("127.0.0.1:{7001..7006}", 1)}, PAIRS, False),
        (
            {"Makefile": "up:\n\t" + CREATE.format("n{1..6}:6379", 0)},
            ALONE,
            False,
        ),
        ({"compose.yaml": BITNAMI}, PAIRS, False),
        ({}, PAIRS, True),
    ],
)
def test_redis_cluster_shards_come_from_the_create_command(files, shards, is_guess, tmp_path):
    """A cluster without CLUSTER NODES output is accepted, and guessed shards are reported."""
    write(tmp_path, {"compose.yaml": NODES} | files)
    assert [[*shard] for shard in design_of(tmp_path).redis_cluster["cache"].shards] == shards
    assert ("3 masters and 3 replicas" in str(summarise(read_deployment([tmp_path])))) == is_guess


def test_a_replica_is_not_on_the_host_of_its_master():
    """If this fails, two nodes on each of three hosts would lose a whole shard with one host."""
    hosts = [*map(node_host, cluster_nodes([*"aabbcc"], 3, Mark("up.sh", 1, 1)).inside)]
    assert hosts == [*"abcbca"]


def test_unread_parts_of_a_container_are_reported(tmp_path):
    """An unread proxy (a single point of failure) or image variable is reported."""
    compose = SERVERS.replace("6379}", "6379, environment: [SYNC_MODE=strict, TZ=UTC]}")
    compose += "  front: {image: nginx, volumes: ['./nginx.conf:/etc/nginx/nginx.conf']}\n"
    compose += "  web: {image: nginx}\n"
    write(tmp_path, {"compose.yaml": compose, "nginx.conf": "upstream r { server main:6379; }\n"})
    deployment = read_deployment([tmp_path])
    services = [guess for guess in summarise(deployment).guesses if "service" in guess]
    assert services == ["that the service front (nginx) is irrelevant"]
    assert deployment.notes == [f"{tmp_path}/compose.yaml: ignored variables: SYNC_MODE"]


GALERA = "[mysqld]\nwsrep_on = ON\nwsrep_cluster_address = gcomm://a\n"
SUPERVISED = {
    "compose.yaml": "services:\n  a: {build: .}\n  b: {build: .}\n  c: {build: .}\n",
    "Dockerfile": "FROM debian\nCOPY *.cnf /etc/mysql/\nCOPY supervisord.conf /etc/\n"
    "RUN rm /etc/mysql/single.cnf\nCMD supervisord -c /etc/supervisord.conf && mysql -e 'DO 1'\n",
    "supervisord.conf": "[program:db]\ncommand = /usr/sbin/mysqld\n",
    "galera.cnf": GALERA,
    "single.cnf": "[mysqld]\nwsrep_on = OFF\n",
}
VERSION_1 = {
    "docker-compose.yml": "".join(
        f"{name}:\n  image: mariadb\n  volumes: ['./galera.cnf:/etc/my.cnf']\n" for name in "abc"
    ),
    "galera.cnf": GALERA,
}


@pytest.mark.parametrize("files", [SUPERVISED, VERSION_1])
def test_each_declared_server_is_counted(files, tmp_path):
    """All servers are found, also with supervisord or with version 1 of the Compose format."""
    assert programs(read_deployment([write(tmp_path, files)])) == {"Galera": "a b c"}


def test_a_variant_of_the_compose_file_is_left_out(tmp_path):
    """The variant's proxy and servers are not added to those of the main file."""
    variant = "services:\n  copy: {image: redis, command: redis-server --port 1}\n"
    variant += "  front: {image: haproxy}\n"
    files = {"compose.yaml": SERVERS, "compose-dev.yaml": variant, "a.conf": "appendonly yes\n"}
    deployment = read_deployment([write(tmp_path, files)])
    assert programs(deployment) == {"Redis": "main copy"}
    assert any("compose-dev.yaml (another deployment" in note for note in deployment.notes)


def test_numbered_servers_without_settings_count(tmp_path):
    """If this fails, servers that only a script outside the Compose file joins would be dropped."""
    compose = "services:\n" + "".join(f"  db{n}: {{image: 'mysql:8.4'}}\n" for n in (1, 2, 3))
    files = {"compose.yaml": compose, "up.js": "dba.createCluster('shop')\n"}
    assert programs(read_deployment([write(tmp_path, files)])) == {
        "Group Replication": "db1 db2 db3"
    }


def test_a_single_cache_is_not_a_cluster(tmp_path):
    """A lone cache gets no invented replica, and leaves the database's reading conclusive."""
    compose = "services:\n  cache: {image: redis, command: redis-server --appendonly yes}\n"
    compose += "".join(f"  db{n}: {{image: mysql, command: --server-id={n}}}\n" for n in (1, 2))
    deployment = read_deployment([write(tmp_path, {"compose.yaml": compose})])
    assert programs(deployment) == {"MySQL replication": "db1 db2"}
    assert deployment.notes == ["left out: cache (a single Redis)"]


def test_a_refused_deployment_is_inconclusive(tmp_path, capsys):
    """If this fails, `check` would print "no findings" for a cluster of which it knows one node."""
    assert main(["check", str(write(tmp_path, {"redis.conf": "cluster-enabled yes\n"}))]) == 0
    output = capsys.readouterr().out
    assert "inconclusive: sengu cannot simulate" in output
    assert "no findings" not in output


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        (
            SENTINELS["arguments"] | {"win.bat": "redis-cli sentinel set failover-timeout 900\n"},
            "that failover-timeout 900 (",
        ),
        (
            {
                "compose.yaml": "services:\n"
                + "".join(f"  {n}: {{image: mysql, command: --log-bin}}\n" for n in "abc"),
                "haproxy.cfg": "listen db\n server a a:3306\n server b b:3306\n",
            },
            "that the cluster includes c",
        ),
    ],
)
def test_evidence_against_a_reading_is_reported(files, guess, tmp_path):
    """If this fails, a timer in an unread file, or an extra server, would go unreported."""
    assert guess in str(summarise(read_deployment([write(tmp_path, files)])))


def test_each_directory_with_the_same_service_is_a_host(tmp_path):
    """If this fails, the proxies of two hosts would be merged into a single point of failure."""
    proxy = "services: {front: {image: haproxy}}\n"
    files = {"compose.yaml": SERVERS, "lb1/compose.yaml": proxy, "lb2/compose.yaml": proxy}
    assert programs(read_deployment([write(tmp_path, files)]))["HAProxy"] == "lb1 lb2"


def test_argo_cd_takes_values_from_the_repository(tmp_path):
    """The release's values replace the chart's defaults, which have no Sentinel."""
    application = (
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: redis}\n"
        "spec: {sources: [{chart: redis, helm: {valueFiles: [$values/redis/own.yaml]}}]}\n"
    )
    values = "sentinel: {enabled: true}\nreplica: {replicaCount: 2}\n"
    files = {"apps/redis.yaml": application, "redis/own.yaml": values}
    assert programs(read_deployment([write(tmp_path, files)]))["Sentinel"].count("redis-node") == 2


@pytest.mark.parametrize(("other", "is_found"), [("mysqld", False), ("mysqld {0}", True)])
def test_a_conditional_bootstrap_is_not_an_error(other, is_found, tmp_path):
    """Galera's usual first-start check is not reported as a new cluster at each start."""
    script = f"if first_start; then mysqld {{0}}; else {other}; fi".format("--wsrep-new-cluster")
    files = SUPERVISED | {"Dockerfile": f"FROM mariadb\nCOPY galera.cnf /etc/\nCMD {script}\n"}
    assert ("begins-a-new-cluster" in rules(write(tmp_path, files))) == is_found


def test_the_etcd_of_another_cluster_has_no_vote(tmp_path):
    """The etcd member of a standby cluster does not turn three members into an even number."""
    peers = ",".join(f"{name}=http://{name}:2380" for name in "abc")
    lists = dict.fromkeys("abc", peers) | {"d": "d=http://d:2380"}
    compose = (
        "services:\n  p1: &p {image: patroni, environment: [PATRONI_ETCD3_HOST=a]}\n  p2: *p\n"
    )
    for name, members in lists.items():
        compose += f"  {name}: {{image: etcd, command: 'etcd --initial-cluster {members}'}}\n"
    assert (
        programs(read_deployment([write(tmp_path, {"compose.yaml": compose})]))["etcd"] == "a b c"
    )


def test_a_control_character_in_yaml_is_a_syntax_error():
    """If this fails, a template that renders one would end in a traceback."""
    with pytest.raises(SpecError, match="control character"):
        read_yaml("scope: \x01\n", "patroni.yml")


@pytest.mark.parametrize("pattern", ["*.cnf", "my*", "**.cnf"])
def test_copy_expands_a_wildcard_anywhere_in_a_name(pattern, tmp_path):
    """A wildcard in COPY gives the image its configuration file, and causes no crash."""
    write(tmp_path, {"Dockerfile": f"FROM mysql\nCOPY {pattern} /etc/\n", "my.cnf": GALERA})
    image = read_dockerfile(tmp_path / "Dockerfile", tmp_path, {})
    assert image.files.paths() == ["/etc/my.cnf"]


STATEFUL = (
    "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: r}\n"
    "spec: {replicas: 2, template: {spec: {containers: [{name: r, image: redis, "
    "command: [redis-server, --bind, '* -::*']}]}}}\n"
)
WATCHERS = STATEFUL.replace("name: r", "name: s").replace(
    "[redis-server, --bind, '* -::*']", "[redis-sentinel], ports: [{containerPort: 5000}]"
)
SPARE = {
    "compose.yaml": "services:\n" + "".join(f"  db{n}: {{image: mysql}}\n" for n in range(1, 5)),
    "up.js": "shell.connect('root@db1:3306')\nvar c = dba.createCluster('a')\n"
    "c.addInstance('root@db2:3306')\nc.addInstance('root@db3:3306')\n",
}
SPRING = "spring:\n  redis:\n    cluster:\n      nodes: ['localhost:7000']\n"


@pytest.mark.parametrize(
    ("files", "hosts"),
    [
        ({"r.yaml": STATEFUL}, {"Redis": "r-0 r-1"}),
        ({"r.yaml": STATEFUL, "s.yaml": WATCHERS}, {"Redis": "r-0 r-1", "Sentinel": "s-0 s-1"}),
        (SPARE, {"Group Replication": "db1 db2 db3"}),
        (
            {"compose.yaml": NODES, "application.yml": SPRING},
            {"Redis Cluster": "n1 n4 n2 n5 n3 n6"},
        ),
        (
            {f"{name}/redis.conf": f"bind {name}\nsave ''\n" for name in "ab"}
            | {"redis-default.conf": "save ''\n"},
            {"Redis": "a b"},
        ),
    ],
)
def test_only_real_servers_are_counted(files, hosts, tmp_path):
    """A wildcard address, spare container, client setting or sample is not a server."""
    assert programs(read_deployment([write(tmp_path, files)])) == hosts


def test_scripts_inside_a_vagrantfile_are_read(tmp_path):
    """If this fails, a repository whose only file is a Vagrantfile would be refused."""
    vagrantfile = """$setup = <<-SCRIPT
cat > /etc/mysql/conf.d/galera.cnf <<EOF
[mysqld]
wsrep_cluster_name=#{name}
wsrep_cluster_address=gcomm://ga,gb,gc
EOF
SCRIPT
Vagrant.configure("2") { |config| config.vm.provision "shell", inline: $setup }
"""
    folder = write(tmp_path, {"Vagrantfile": vagrantfile})
    assert programs(read_deployment([folder])) == {"Galera": "ga gb gc"}


def test_a_longer_member_list_makes_the_reading_inconclusive(tmp_path):
    """If the third node's file is missing, two nodes are not taken for the whole cluster."""
    command = "--wsrep-cluster-address=gcomm://a,b,c"
    nodes = "".join(f"  {name}: {{image: mariadb, command: '{command}'}}\n" for name in "ab")
    summary = summarise(read_deployment([write(tmp_path, {"compose.yaml": f"services:\n{nodes}"})]))
    assert summary.uncertain == ("that c (compose.yaml:2) is not an additional server",)


def test_each_replica_keeps_its_priority_under_the_old_name(tmp_path):
    """If this fails, Sentinel would promote a replica that must never be promoted."""
    replica = "  {}: {{image: redis, command: --slaveof main 6379 --slave-priority {}}}\n"
    replicas = replica.format("near", 10) + replica.format("far", 0)
    folder = write(tmp_path, {"compose.yaml": f"services:\n  main: {{image: redis}}\n{replicas}"})
    assert design_of(folder).redis["redis"].replica_priorities == {"near": 10, "far": 0}


def test_prometheus_targets_are_not_an_application(tmp_path):
    """Prometheus' URLs cause no timeout warning, and do not replace the assumed application."""
    targets = "scrape_configs:\n- static_configs:\n  - targets:\n    - redis://main:6379\n"
    folder = write(tmp_path, {"compose.yaml": SERVERS, "prometheus.yml": targets})
    assert "no-answer-timeout" not in rules(folder)


def test_one_variable_may_hold_address_and_port(tmp_path):
    """The line is accepted, and two templates are not read as a cluster of two Sentinels."""
    line = "sentinel monitor shop $MASTER 2\n"
    folder = write(tmp_path, {"on-master.conf": line, "on-replica.conf": line})
    assert design_of(folder).sentinel["shop"].quorum == 2
    assert not rules(folder) & {"refused-line", "too-few-sentinels-left"}


@pytest.mark.parametrize(("tag", "tries"), [("8.0.16", 0), ("8.0.21", 3), ("8.0", 3)])
def test_an_old_group_has_the_defaults_of_its_version(tag, tries, tmp_path):
    """A member does not rejoin in the simulation if ``check`` says that it never does."""
    entry = f"{{image: 'mysql:{tag}', command: '--group-replication-group-seeds=a:1,b:1,c:1'}}"
    compose = "services:\n" + "".join(f"  {name}: {entry}\n" for name in "abc")
    group = design_of(write(tmp_path, {"compose.yaml": compose})).group_replication["mysql"]
    assert group.group_replication_autorejoin_tries == tries
    assert (group.group_replication_member_expel_timeout == 0) == (tries == 0)


def test_a_shell_script_is_not_reported_as_invalid_python(tmp_path):
    """A variable named like Django's setting does not cause "not valid Python here"."""
    script = "DATABASES=$(psql -Atc 'select 1')\nfor name in $DATABASES; do echo; done\n"
    folder = write(tmp_path, {"compose.yaml": SERVERS, "backup.sh": script})
    (note,) = read_deployment([folder]).unread
    assert "backup.sh" in note and "Python" not in note
