"""Real-world configuration files: in any encoding, copied, embedded, or as templates."""

import re
from base64 import b64encode
from pathlib import Path

import pytest

from sengu.experiments.api.configs import draft
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.kubernetes.manifests import Manifest
from sengu.experiments.config_files.assembly.reading import parse_configs, read_configs
from sengu.experiments.config_files.base.placeholders import is_placeholder, strip_template
from sengu.experiments.config_files.programs.mysql.reader import mysql_servers
from sengu.experiments.spec.errors import SpecError


def read(folder: Path, name: str, text: str | bytes) -> list[Config]:
    """Return the configurations in a file with this text."""
    path = folder / name
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    return read_configs(str(path))


PATRONI = "# don’t touch – it works\nscope: shop\nname: db1\n"


def embedded_configs(text, name):
    """Return the configurations inside manifests, without the manifests themselves."""
    return [config for config in parse_configs(text, name) if not isinstance(config, Manifest)]


@pytest.mark.parametrize(
    "data",
    [
        PATRONI.encode("cp1252"),
        PATRONI.encode("utf-16"),
        f"\ufeff{PATRONI}".encode("utf-16-be"),
        "# 共有サーバー\nscope: shop\nname: db1\n".encode("shift-jis"),
        f"```yaml\n{PATRONI}```\n".encode(),
        PATRONI.replace("\n", "\r\n").encode(),
    ],
    ids=["windows", "utf-16", "big endian", "japanese", "markdown", "line ends"],
)
def test_a_file_is_read_in_any_encoding(data: bytes, tmp_path: Path) -> None:
    """If this fails, a comment in another encoding would stop sengu with a traceback."""
    (config,) = read(tmp_path, "patroni.yml", data)
    name = config.root.last("name")
    assert name is not None
    assert name.value == "db1"


@pytest.mark.parametrize(
    ("name", "text", "program"),
    [
        ("server.json", '{\n\t"server": true,\n\t"ui": true\n}', "Consul"),
        ("bootstrap.json", '{ "server": true, "bootstrap": true }', "Consul"),
        ("config.json", '{"ttl": 20, "loop_wait": 10, "postgresql": {"a": true}}', "Patroni"),
        ("redis.conf", "bind 0.0.0.0\nport 6379\n", "Redis"),
        ("my.cnf", "[mysqld]\nslave-net-timeout = 60\nslave-skip-errors = all", "MySQL"),
        (
            "sentinel.conf",
            "daemonize yes\nprotected-mode no\nrequirepass a\nsentinel monitor a b 6379 2",
            "Redis Sentinel",
        ),
        ("etcd.conf.yml", "name: a\ninitial-cluster: a=http://192.0.2.21:2380", "etcd"),
        ("etcd", "ETCD_NAME=a\nETCD_INITIAL_CLUSTER='a=http://192.0.2.21:2380'", "etcd"),
        ("redis.conf", '#requirepass "a"\n', "Redis"),
        ("hosts", "127.0.0.1 localhost\n192.0.2.11 db1 # first\n", "/etc/hosts"),
    ],
)
def test_a_program_is_detected_from_its_file(
    name: str, text: str, program: str, tmp_path: Path
) -> None:
    """A known program's file is not rejected as an invalid design or an unknown file."""
    assert [config.program.name for config in read(tmp_path, name, text)] == [program]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("[pgbouncer]\nlisten_port = 6432\n", "has no connection to a supported data store"),
        ("max_connections = 100\n#wal_level = replica\n", "configures PostgreSQL, .* patroni.yml"),
        ("primary_conninfo 'host=192.0.2.11 user=a'\n", "configures PostgreSQL"),
        ("local all all peer\nhost all all 192.0.2.0/24 md5\n", "configures PostgreSQL"),
        ("DATABASES = {\n'ENGINE' 'django.db.backends.mysql' {}}", "file:2:1: not valid Python"),
        (
            "#!/bin/sh\ncat > a <<E\nserver = true\ndatacenter = 1\nE\n",
            "a script that sengu cannot evaluate",
        ),
        (
            '{"datacenter": {% if a %}"b"{% endif %}, {% if c %}1{% endif %}',
            "a template that is invalid or has",
        ),
    ],
)
def test_an_unreadable_file_gets_a_specific_error(text: str, message: str, tmp_path: Path) -> None:
    """If this fails, the message would blame a missing bracket or an arbitrary line."""
    with pytest.raises(SpecError, match=message):
        read(tmp_path, "file", text)


def test_a_file_of_another_program_is_left_out(tmp_path: Path) -> None:
    """If this fails, one unknown file would prevent drafting a design from the others."""
    for name, text in {"nginx.conf": "worker_processes 1;\n", "patroni.yml": PATRONI}.items():
        (tmp_path / name).write_text(text)
    text = draft(tmp_path / "nginx.conf", tmp_path / "patroni.yml")
    assert re.search(
        r"left out: \S*nginx.conf \(belongs to no supported program", " ".join(text.split())
    )
    with pytest.raises(SpecError, match="no supported program"):
        draft(tmp_path / "nginx.conf")


def test_an_access_log_is_not_a_hosts_file(tmp_path: Path) -> None:
    """Each line begins with an address, as in /etc/hosts."""
    line = '192.0.2.1 - - [23/Dec/2026:00:50:20 +0000] "GET / HTTP/1.1" 200 5\n'
    with pytest.raises(SpecError, match="this is a log"):
        read(tmp_path, "access.log", 3 * line)


MANIFEST = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data:
  start.sh: exec redis-server /etc/redis.conf
  sentinel.conf: |
    port 26379
    sentinel monitor shop 192.0.2.11 6379 2
"""


def test_files_in_a_config_map_keep_their_line_numbers() -> None:
    """If this fails, Kubernetes users would have to extract the files from the ConfigMap first."""
    (config,) = embedded_configs(MANIFEST, "redis.yaml")
    (monitor,) = config.root.each("sentinel")
    assert (config.program.name, monitor.mark.source, monitor.mark.line) == (
        "Redis Sentinel",
        "redis.yaml",
        8,
    )


def test_a_secret_is_decoded() -> None:
    """If this fails, base64 text would not be recognised as configuration."""
    embedded = b64encode(b"scope: shop\nname: db1\n").decode()
    secret = f"apiVersion: v1\nkind: Secret\ndata: {{patroni.yml: {embedded}}}\n"
    assert [config.program.name for config in embedded_configs(secret, "a.yml")] == ["Patroni"]


COMPOSE = """\
services:
  db1:
    image: patroni
    environment:
      PATRONI_NAME: one
      PATRONI_ETCD3_HOSTS: "'etcd1:2379', 'etcd2:2379'"
      PATRONI_RESTAPI_LISTEN: 0.0.0.0:${PORT:-8008}
      PATRONI_SUPERUSER_PASSWORD: hunter2
  cache:
    image: redis:7
    command: redis-server --replicaof first 6379 --save "" --appendonly no
  proxy:
    image: patroni
    command: haproxy
    environment: {PATRONI_SCOPE: shop}
  watch:
    image: redis:7
    command: redis-server /etc/sentinel.conf --sentinel
"""


def test_containers_have_their_settings_in_docker_compose() -> None:
    """If this fails, Patroni's variables and Redis' command-line options would be ignored."""
    configs = Deployment(parse_configs(COMPOSE, "docker-compose.yml")).configs
    patroni, redis, proxy, sentinel = configs
    assert (proxy.program.name, proxy.hosts) == ("HAProxy", ("proxy",))
    assert (sentinel.program.name, sentinel.hosts) == ("Redis Sentinel", ("watch",))
    assert (patroni.hosts, redis.hosts) == (("db1",), ("cache",))
    assert patroni.root.values("etcd3", "hosts") == ("etcd1:2379,etcd2:2379",)
    assert patroni.root.values("restapi", "listen") == ("0.0.0.0:8008",)
    assert [config.words for config in redis.root.inside] == [
        ("replicaof", "first", "6379"),
        ("save", ""),
        ("appendonly", "no"),
    ]
    assert "hunter2" not in str(patroni)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "apiVersion: kubegres.reactive-tech.io/v1\nkind: Kubegres\n",
            "Kubernetes manifest .Kubegres. with no supported settings",
        ),
        ("services: {web: {image: nginx}}\n", "a Compose file .*such as patroni.yml"),
    ],
)
def test_a_file_without_settings_gets_a_specific_error(text: str, message: str) -> None:
    """If this fails, the message would describe a design with 220 unknown keys."""
    with pytest.raises(SpecError, match=message):
        parse_configs(text, "cluster.yaml")


def test_a_patroni_file_is_not_mistaken_for_chart_values() -> None:
    """If this fails, a section named after Pgpool would cause the whole file to be rejected."""
    text = "scope: a\nrestapi: {listen: b}\npostgresql: {listen: b}\npgpool: {replicaCount: 1}\n"
    assert [config.program.name for config in parse_configs(text, "patroni.yml")] == ["Patroni"]


def test_each_document_of_a_file_is_read() -> None:
    """If this fails, the second of two servers would be lost, or the whole file rejected."""
    configs = parse_configs("---\nscope: shop\nname: db1\n---\nscope: shop\nname: db2\n", "a.yml")
    assert [config.root.values("name") for config in configs] == [("db1",), ("db2",)]


TEMPLATE = """\
scope: {{ cluster | default('shop') }}
{% if with_etcd %}
etcd3: {hosts: "{{ etcd }}"}
{% endif %}
bootstrap:
  dcs:
    ttl: 40{# as on the old servers #}
    loop_wait: {{ wait }}
restapi:
  listen: {% for a in all %}{{ a }}{% endfor %}
"""


def test_only_unconditional_template_lines_are_read() -> None:
    """A template is valid input, and its conditional values are not shown as facts."""
    (config,) = parse_configs(TEMPLATE, "patroni.yml.j2")
    assert config.root.last("etcd3") is None
    assert config.root.values("bootstrap", "dcs", "ttl") == ("40",)
    for keys in (("scope",), ("bootstrap", "dcs", "loop_wait"), ("restapi", "listen")):
        assert is_placeholder(config.root.values(*keys)[0])
    assert config.unread[0].startswith("patroni.yml.j2:1: a template,")


@pytest.mark.parametrize(
    ("text", "left"),
    [
        ('{{- if .Values.a }}\nsave ""\n{{- end }}\nport 1\n', "\n\n\nport 1\n"),
        ('<% if @a -%>\nsave ""\n<% end -%>\nport <%= @port %>\n', "\n\n\nport <port>\n"),
        ("port {{ .Values.redis.port }}\n", "port <Values_redis_port>\n"),
        ("default-server fall 3{% if tls %} check-ssl{% endif %}\n", "default-server fall 3\n"),
        ("%{ for a in b ~}\n- ${a}\n%{ endfor ~}\nlog %{+Q}r\n", "\n- ${a}\n\nlog %{+Q}r\n"),
        ("{{#a}}\nx\n{{/a}}\nstate {{{b}}}\n", "\n\n\nstate <b>\n"),
        ("<% if (a) { %>\nx\n<% } else { %>\ny\n<% } %>\nport 1", "\n\n\n\n\nport 1"),
        ("{% if a %}{% if b %}\nx\n{% endif %}\ny\n{% endif %}z", "\n\n\n\nz"),
    ],
    ids=["Helm", "Puppet", "one value", "the end", "Terraform", "Mustache", "Perl", "two"],
)
def test_templates_of_all_kinds(text: str, left: str) -> None:
    """Templates of all supported kinds are read, with correct line numbers."""
    assert strip_template(text).text == left


def test_an_invalid_template_is_reported_as_a_template() -> None:
    """If this fails, users look for a missing bracket although the brackets are balanced."""
    text = '{"server": true, "retry_join":\n{% if a %}\n["b"],\n{% endif %}\n"ui": true}'
    with pytest.raises(SpecError, match="a template that is invalid or has too many unknowns"):
        parse_configs(text, "consul.json.j2")


def test_keepalived_variables_are_expanded() -> None:
    """If this fails, each host's priority would appear to be a placeholder."""
    (config,) = parse_configs("$P=90\nvrrp_instance a {\n priority $P\n nopreempt ${Q}\n}", "a")
    assert config.root.values("vrrp_instance", "priority") == ("90",)
    assert config.root.values("vrrp_instance", "nopreempt") == ("${Q}",)


@pytest.mark.parametrize(
    "word",
    ["192.0.2.11", "db1.example", "x1.example", "%h", "3000", "a$b", "[::1]:5432", "[fe80::a]"],
)
def test_ordinary_words_are_not_placeholders(word: str) -> None:
    """If this fails, a host or number that the file states would be marked as assumed."""
    assert not is_placeholder(word)


def test_an_include_never_matches_an_unrelated_file(tmp_path: Path) -> None:
    """The design does not get its master from an unrelated file in the same directory."""
    (tmp_path / "other.conf").write_text("replicaof 192.0.2.99 6379\n")
    (config,) = read(tmp_path, "redis.conf", "appendonly yes\ninclude /nowhere/conf.d/*.conf\n")
    assert [entry.words[0] for entry in config.root.inside] == ["appendonly"]
    assert "redis.conf:2: not read: /nowhere/conf.d/*.conf, which was not found" in config.unread[0]


def test_includes_resolve_inside_a_copied_directory(tmp_path: Path) -> None:
    """If this fails, the include would resolve to this machine's files, or to none."""
    folder = tmp_path / "db1/etc/mysql"
    (folder / "conf.d").mkdir(parents=True)
    (folder / "conf.d/a.cnf").write_text("[mysqld]\nserver_id = 5\n")
    (config,) = read(folder, "my.cnf", "!includedir /etc/mysql/conf.d/\n")
    assert config.root.values("mysqld", "server-id") == ("5",)


def test_the_files_in_a_directory_are_one_server() -> None:
    """If this fails, a server with its settings in three files would be three servers."""
    texts = {
        "a/mysql.conf.d/mysqld.cnf": "[mysqld]\nserver_id = 1\n",
        "a/mysql.conf.d/group.cnf": "[mysqld]\nserver_id = 2\n",
        "a/my.cnf": "[mysqld]\nserver_id = 3\n",
        "b/one.cnf": "[mysqld]\nserver_id = 4\n",
        "b/two.cnf": "[mysqld]\nserver_id = 5\n",
    }
    configs = [*parse_configs(text, name) for name, text in texts.items()]
    servers = [*mysql_servers(Deployment(configs))]
    assert [entry.last("server-id").value for entry in servers] == ["2", "4", "5"]  # type: ignore[union-attr]


def test_persisted_variables_are_read() -> None:
    """MySQL Shell writes the options of a cluster only to mysqld-auto.cnf."""
    text = """{"Version": 1, "mysql_server": {"group_replication_consistency": {"Value": "BEFORE",
    "Metadata": {"User": "a"}}, "mysql_server_static_options": {"server_id": {"Value": "7"}}}}"""
    (config,) = parse_configs(text, "mysqld-auto.cnf")
    assert config.root.values("mysqld", "group-replication-consistency") == ("BEFORE",)
    assert config.root.values("mysqld", "server-id") == ("7",)


def test_includes_are_bounded(tmp_path: Path) -> None:
    """Files that include each other, or a whole directory, are read quickly."""
    (tmp_path / "b.conf").write_text("include a.conf\nport 2\n")
    (config,) = read(tmp_path, "a.conf", "appendonly yes\ninclude b.conf\n")
    assert [entry.words for entry in config.root.inside] == [("appendonly", "yes"), ("port", "2")]
    assert config.unread[0].endswith("b.conf:1: not read: a.conf, which includes this file")
    for number in range(12):
        (tmp_path / f"{number}.conf").write_text("include *.conf\n")
    (config,) = read_configs(str(tmp_path / "1.conf"))
    assert "as 100 files are already included" in " ".join(config.unread)
    assert len(config.unread) < 30


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("keepalived.conf", "vrrp_instance a " + "{ a " * 500 + "}" * 500),
        ("agent.json", '{"datacenter": ' + '{"a":' * 500),
    ],
)
def test_deep_nesting_gives_a_one_line_error(name: str, text: str) -> None:
    """If this fails, five hundred braces would end in a traceback."""
    with pytest.raises(SpecError, match="nested more than 50 deep"):
        parse_configs(text, name)


def test_trim_blocks_moves_indentation_to_the_next_line() -> None:
    """Templates that Ansible renders correctly are not rejected for their indentation."""
    text = """\
scope: shop
bootstrap:
  pg_hba:
    - local all all trust
  {% for host in hosts %}
  - host all all {{ host }}/32 md5
  {% endfor %}
  - host all all 192.0.2.0/24 md5
  dcs: {ttl: 45}
"""
    (config,) = parse_configs(text, "patroni.yml.j2")
    assert config.root.at("bootstrap", "dcs", "ttl").words == ("ttl", "45")
    assert len(config.root.values("bootstrap", "pg_hba")) == 3


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("empty.conf", "\n \n", "the file is empty"),
        (
            "pg1.log",
            "2026-12-15 03:12:01,123 INFO: no action. I am (pg1), the leader with the lock\n"
            "2026-12-15 03:12:11,125 ERROR: failed to update leader lock\nTraceback:\n",
            "this is a log of Patroni",
        ),
        (
            "s",
            "9:X 15 Dec 2026 03:12:11.1 # +sdown master a 192.0.2.1 1",
            "a log of Redis Sentinel",
        ),
        ("messages", "Dec 15 03:12:11 lb1 haproxy[9]: Server pg/a is DOWN", "a log of HAProxy"),
        ("m", "2026-12-15T03:12:11.1Z 0 [ERROR] [MY-010584] [Repl] a", "this is a log of MySQL"),
        ("k", "Dec 15 03:12:11 a Keepalived_vrrp[9]: (a) Entering MASTER STATE", "of keepalived"),
        ("app.log", "2026-12-15 03:12:11 cannot reach postgres://db1/shop", "this is a log;"),
        (
            "out.csv",
            "start,end,cause\n2026-01-03 03:12,2026-01-03 03:55,net\n",
            "this is a CSV file",
        ),
        (
            "outages",
            "start;end;cause\n03.01.2026 03:12;03.01.2026 03:55;net\n",
            "this is a CSV file",
        ),
    ],
)
def test_logs_and_tables_get_a_specific_error(
    name: str, text: str, message: str, tmp_path: Path
) -> None:
    """A user who passes a log is told the next step, instead of getting a list of programs."""
    file = tmp_path / name
    file.write_text(text, encoding="utf-8")
    with pytest.raises(SpecError, match=message):
        read_configs(str(file))


def test_an_empty_file_is_reported_as_empty(tmp_path: Path) -> None:
    """If this fails, users would look for an error in a design that does not exist."""
    (tmp_path / "a.yaml").touch()
    (tmp_path / "redis.conf").write_text("appendonly yes\n", encoding="utf-8")
    text = draft(tmp_path / "a.yaml", tmp_path / "redis.conf")
    assert "a.yaml (the file is empty)" in " ".join(text.replace("#", "").split())
