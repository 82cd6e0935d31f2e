"""MySQL deployments that scripts, SQL and image variables set up."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.assembly.programs import program_of
from sengu.experiments.config_files.inputs.drafts.build import list_not_simulated, summarise
from sengu.models.assembly.design.design import DesignSpec

DATA = Path(__file__).parent / "data" / "deployments"


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).write_text(text)


def draft_design(folder: Path) -> DesignSpec:
    return sengu.parse_design(sengu.draft(folder)).spec


def programs(folder: Path) -> dict[str, str]:
    summary = summarise(read_deployment([folder])).programs
    return {name: " ".join(group.known_hosts) for name, group in summary}


def rules(folder: Path) -> set[str]:
    return {finding.rule.name for finding in sengu.check(folder)}


def compose(*extra: str, image: str = "mysql:8.0", flags: str = "--server-id={}") -> str:
    """Return a Compose file with the servers a to c, and extra services."""
    servers = (
        f"{name}: {{image: '{image}', command: '{flags.format(number)}'}}"
        for number, name in enumerate("abc", 1)
    )
    return "services:\n" + "".join(f"  {service}\n" for service in (*servers, *extra))


def follow(replica: str, source: str) -> str:
    return f"docker exec {replica} mysql -e \"CHANGE MASTER TO MASTER_HOST='{source}'\"\n"


def guesses(folder: Path) -> str:
    summary = summarise(read_deployment([folder]))
    assert not summary.uncertain
    return "; ".join(summary.guesses)


def test_a_failover_script_does_not_change_the_source(tmp_path: Path) -> None:
    """If this fails, the server that a drill promotes would be simulated as the first source."""
    scripts = {"setup.sh": "S=b\n" + follow("a", "$S") + follow("c", "$S")}
    write(tmp_path, {"compose.yaml": compose(), "failover.sh": follow("c", "a"), **scripts})
    assert draft_design(tmp_path).mysql["mysql"].master == "b"
    assert "source" not in guesses(tmp_path)


def test_two_sources_are_reported(tmp_path: Path) -> None:
    """If this fails, a source-source pair would be mistaken for a source with its replica."""
    write(tmp_path, {"compose.yaml": compose(), "up.sh": follow("a", "b") + follow("b", "a")})
    assert "with a as the only source" in summarise(read_deployment([tmp_path])).inconclusive_reason


def test_interleaved_keys_imply_two_sources(tmp_path: Path) -> None:
    """A pair that is joined manually is not mistaken for a source with its replica."""
    options = "[mysqld]\nserver-id={0}\nauto_increment_increment=2\nauto_increment_offset={0}\n"
    write(tmp_path, {f"db{number}.cnf": options.format(number) for number in (1, 2)})
    assert "several MySQL sources" in summarise(read_deployment([tmp_path])).inconclusive_reason


def test_options_that_a_script_sets_count_on_their_host(tmp_path: Path) -> None:
    """If this fails, semi-sync would be missed, or be reported as switched on at one side only."""
    script = """mysql -h a -e "SET GLOBAL rpl_semi_sync_master_enabled = 1"
for n in b c; do mysql -h$n <<END
SET GLOBAL rpl_semi_sync_slave_enabled=1; SET PERSIST read_only=ON;
-- SET PERSIST sync_binlog=0;
CHANGE MASTER TO MASTER_HOST='a', MASTER_DELAY=60;
END
done"""
    write(tmp_path, {"compose.yaml": compose(), "up.sh": script})
    spec = draft_design(tmp_path).mysql["mysql"]
    assert spec.rpl_semi_sync_master_enabled
    assert spec.read_only == "replicas"
    assert not rules(tmp_path)
    assert "survives a restart" in guesses(tmp_path)
    assert "up.sh: master-delay" in list_not_simulated(read_deployment([tmp_path]))


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("up.js", "c = dba.createCluster('x', {expelTimeout: 20})\nc.addInstance('u@b:3306')"),
        ("up.sh", "mysqlsh u@a -- dba create-cluster x --expelTimeout=20"),
    ],
)
def test_mysql_shell_makes_a_group_of_all_servers(tmp_path: Path, name: str, text: str) -> None:
    """An InnoDB Cluster keeps all members, and gets no findings on options set by the shell."""
    write(tmp_path, {"compose.yaml": compose("r: {image: mysql/mysql-router}"), name: text})
    assert programs(tmp_path) == {
        "Group Replication": "a b c",
        "MySQL Router": "r",
    }
    assert draft_design(tmp_path).group_replication[
        "mysql"
    ].group_replication_member_expel_timeout > (19 * 10**6)
    assert not rules(tmp_path)


def test_a_replica_set_is_not_a_group(tmp_path: Path) -> None:
    """A ReplicaSet's Router does not turn asynchronous replication into Group Replication."""
    router = "r: {image: mysql/mysql-router, environment: {MYSQL_HOST: a}}"
    write(tmp_path, {"compose.yaml": compose(router), "up.js": "dba.createReplicaSet('x')"})
    assert programs(tmp_path) == {"MySQL replication": "a b c"}


@pytest.mark.parametrize("name", ["proxy.sql", "up.sh"])
def test_sql_configures_a_declared_proxysql(tmp_path: Path, name: str) -> None:
    """If this fails, backends, weights and monitor settings would be the defaults."""
    sql = """INSERT INTO mysql_servers (hostgroup_id, hostname, weight)
  VALUES (1, 'a', 5), -- the first
  (1, 'b', 9), (1, 'c', 1);
INSERT INTO main.mysql_galera_hostgroups VALUES (1, 2, 3, 4, 1, 2, 0, 0, '');
SET mysql-monitor_galera_healthcheck_max_timeout_count = 7;
INSERT INTO scheduler (id, filename) VALUES (1, 'check');
"""
    servers = compose("p: {image: proxysql/proxysql}", flags="--wsrep-on=ON")
    text = f"mysql -P6032 <<END\n{sql}END\n" if name == "up.sh" else sql
    write(tmp_path, {"compose.yaml": servers, name: text})
    spec = draft_design(tmp_path).proxysql["mysql"]
    assert (spec.hosts, spec.max_writers, spec.weights["b"]) == (("p",), 2, 9)
    assert spec.monitor_galera_healthcheck_max_timeout_count == 7
    assert f"{name}: scheduler" in list_not_simulated(read_deployment([tmp_path]))


def test_proxysql_without_settings_is_simulated_with_guesses(tmp_path: Path) -> None:
    """If this fails, clients would bypass a proxy that the Compose file declares."""
    servers = compose("p: {image: proxysql/proxysql}")
    write(tmp_path, {"compose.yaml": servers, "up.sh": follow("b", "a")})
    assert draft_design(tmp_path).proxysql["mysql"].hosts == ("p",)
    read_only, hostgroups = draft_design(tmp_path).provenance.decisive
    assert "replicas are read-only" in read_only
    assert "ProxySQL follows the writer" in hostgroups


def test_the_orchestrator_backend_is_not_a_replica(tmp_path: Path) -> None:
    """If this fails, Orchestrator would promote its own database."""
    manager = "o: {image: openarkcode/orchestrator}"
    write(tmp_path, {"compose.yaml": compose(manager, "meta: {image: 'mysql:8.0'}")})
    assert programs(tmp_path)["MySQL replication"] == "a b c"


@pytest.mark.parametrize(
    "variable", ["CLUSTER_JOIN: a", "WSREP_CLUSTER_ADDRESS: 'gcomm://a,b,g'"], ids=["pxc", "wsrep"]
)
@pytest.mark.parametrize("garbd", ["image: me/garbd", "image: mariadb, command: garbd -g x"])
def test_garbd_in_a_container_only_votes(tmp_path: Path, variable: str, garbd: str) -> None:
    """If this fails, an arbitrator would hold data, or its vote would be missing."""
    node = f"{{image: mariadb, environment: {{{variable}}}}}"
    write(tmp_path, {"compose.yaml": f"services:\n  a: {node}\n  b: {node}\n  g: {{{garbd}}}"})
    spec = draft_design(tmp_path).galera["mysql"]
    assert (spec.members, spec.garbd) == (("a", "b"), ("g",))
    assert "even-number-of-nodes" not in rules(tmp_path)


def test_php_ini_is_not_an_option_file() -> None:
    """If this fails, a PHP application would add a MySQL server to the design."""
    assert program_of("[PHP]\nengine = On\n[mysqlnd]\nmysqlnd.debug = 0\n", "php.ini") is None


def test_fixed_hostgroups_are_reported() -> None:
    """Without a hostgroup table, the real ProxySQL never moves its writer."""
    summary = summarise(read_deployment([DATA / "sql-of-proxysql"]))
    assert "mysql_galera_hostgroups" in summary.inconclusive_reason


def test_an_unrelated_database_is_not_a_replica(tmp_path: Path) -> None:
    """A monitoring tool's database is never promoted, even with a proxy in the deployment."""
    extra = ("p: {image: proxysql}", "z: {image: mysql}", "t: {image: percona/percona-toolkit}")
    write(tmp_path, {"compose.yaml": compose(*extra), "up.sh": follow("b", "a")})
    assert programs(tmp_path)["MySQL replication"] == "a c b"


def test_two_shards_are_inconclusive(tmp_path: Path) -> None:
    """If this fails, two pairs would be mistaken for one source with three replicas."""
    servers = compose("d: {image: mysql, command: --server-id=4}")
    write(tmp_path, {"compose.yaml": servers, "up.sh": follow("b", "a") + follow("d", "c")})
    assert summarise(read_deployment([tmp_path])).uncertain


@pytest.mark.parametrize("connect", ["shell.connect('u:p@a:3306')", "shell.connect(uri)"])
def test_a_script_alone_shows_the_members(tmp_path: Path, connect: str) -> None:
    """If this fails, the server that creates the group would be missing without a warning."""
    script = "c = dba.createCluster('x')\nc.addInstance('u@b')\nc.addInstance('u@c')"
    write(tmp_path, {"up.js": f"{connect}\n{script}"})
    is_right = programs(tmp_path) == {"Group Replication": "a b c"}
    assert is_right == ("@a" in connect) != bool(summarise(read_deployment([tmp_path])).uncertain)


@pytest.mark.parametrize(
    "member", ["'c:3306'", "'u:p@c'", "{user: 'u', host: 'c'}", "'u@' + name", "f'u@{name}'"]
)
def test_a_member_is_found_or_reported(tmp_path: Path, member: str) -> None:
    """If this fails, a group of three would be simulated with two members."""
    script = "shell.connect('u@a')\nc = dba.create_cluster('x')\nc.add_instance('u@b')"
    write(tmp_path, {"up.py": f"{script}\nc.add_instance({member})"})
    assert programs(tmp_path)["Group Replication"] == ("a b" if "name" in member else "a b c")
    assert bool(summarise(read_deployment([tmp_path])).uncertain) == ("name" in member)


def test_a_copied_node_name_merges_no_containers(tmp_path: Path) -> None:
    """If this fails, three containers would be simulated as fewer nodes."""
    flags = "--wsrep-cluster-address=gcomm://a,b,c --wsrep-node-name=c"
    write(tmp_path, {"compose.yaml": compose(flags=flags)})
    assert programs(tmp_path) == {"Galera": "a b c"}
