"""Reading MySQL's configuration files, the output of its tools, and Connector/J URLs."""

import json
import shlex
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.cli import main
from sengu.experiments.commands.tune.patch import apply_edits, find_timeout_edits
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs, read_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, list_not_simulated
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds

HOSTS = ("one", "two", "three")
GALERA = {"my.cnf": "[galera]\nwsrep_cluster_address = gcomm://one,two,three\n"}
ROUTER = "[metadata_cache:c]\nttl = 0.5\n[routing:rw]\nbind_port = 6446\n"


def read(files: dict[str, str]) -> list[Config]:
    return [*parse_configs(text, name) for name, text in files.items()]


def design(files: dict[str, str]) -> DesignSpec:
    return sengu.parse_design(draft_yaml(Deployment(read(files)))).spec


def make_shell_group_files() -> dict[str, str]:
    """Return a group as MySQL Shell sets it up: empty my.cnf, and no member in its own seeds."""
    files = {}
    for number, host in enumerate(HOSTS):
        values = {
            "group_replication_local_address": f"{host}:3306",
            "group_replication_group_seeds": ",".join(f"{x}:3306" for x in HOSTS if x != host),
            "group_replication_member_weight": str(54 - number),
            "super_read_only": "ON",
        }
        kept = {name: {"Value": value} for name, value in values.items()}
        persisted = json.dumps({"Version": 2, "mysql_dynamic_variables": kept})
        files[f"{host}/etc/my.cnf"] = "[mysqld]\ndatadir = /var/lib/mysql\n"
        files[f"{host}/var/lib/mysql/mysqld-auto.cnf"] = persisted
    return files


def test_persisted_options_belong_to_their_host() -> None:
    """An InnoDB Cluster is not read as three standalone servers, six, or a group of two."""
    group = design(make_shell_group_files()).group_replication["mysql"]
    assert (group.members, group.member_weights["three"]) == (HOSTS, 52)
    assert not check_configs(read(make_shell_group_files()))


@pytest.mark.parametrize(
    "printed",
    [
        "| MEMBER_HOST | MEMBER_PORT | MEMBER_STATE | MEMBER_ROLE |\n"
        "| one | 3306 | ONLINE | SECONDARY |\n| two | 3306 | ONLINE | PRIMARY |\n",
        "CHANNEL_NAME\tMEMBER_HOST\tMEMBER_STATE\tMEMBER_ROLE\n"
        "group_replication_applier\ttwo\tONLINE\tPRIMARY\n",
        '{"defaultReplicaSet": {"topology": {"two:3306": {\n"address": "two:3306",\n'
        '  "memberRole": "PRIMARY"}}}}',
    ],
)
def test_a_member_list_identifies_the_primary(printed: str) -> None:
    """If this fails, a runbook would begin with the primary."""
    group = design({**make_shell_group_files(), "members.txt": printed}).group_replication["mysql"]
    assert (group.members[0], len(group.members)) == ("two", 3)


def test_the_state_of_router_names_the_members() -> None:
    """Router's state file gives the members, and is not mistaken for an application."""
    servers = [f"mysql://{host}:3306" for host in HOSTS]
    state = json.dumps({"metadata-cache": {"cluster-metadata-servers": servers}}, indent=1)
    files = {"mysqlrouter.conf": ROUTER, "state.json": state}
    assert design(files).group_replication["mysql"].members == HOSTS
    assert not check_configs(read(files))


@pytest.mark.parametrize(
    ("printed", "version", "retry_s"),
    [
        ("two:3306   [0s,ok,8.4.2,rw,ROW,>>,GTID]\n+ one:3306 [0s,ok,8.4.2,ro,ROW]\n", "8.4", 60),
        ("CHANGE REPLICATION SOURCE TO\n SOURCE_HOST='two', SOURCE_CONNECT_RETRY=5;", "8.0", 5),
    ],
)
def test_tool_output_and_sql_identify_the_source(printed: str, version: str, retry_s: int) -> None:
    """If all option files are identical, the first is not simply taken for the source."""
    files = {f"{one}.cnf": f"[mysqld]\nreport_host = {one}\nread_only\n" for one in HOSTS[:2]}
    found = design({**files, "told.txt": printed}).mysql["mysql"]
    assert (found.master, found.version) == ("two", version)
    assert found.master_connect_retry == from_seconds(retry_s)


@pytest.mark.parametrize(
    ("url", "fails_over"),
    [
        ("mysql://one,two,three/db?", False),
        ("mysql://one,two,three/db?failOverReadOnly=false&", True),
        ("mysql:loadbalance://one,two,three/db?", True),
        ("mysql:replication://one,two,three/db?", False),
        ("mariadb:sequential://one,two,three/db?", True),
        ("mariadb:replication://one,two,three/db?", False),
    ],
)
def test_connector_j_fails_writes_over_only_if_configured(url: str, fails_over: bool) -> None:
    """A host list does not imply write failover: by default, the other hosts only serve reads."""
    line = f"spring.datasource.url=jdbc:{url}connectTimeout=1000&socketTimeout=1000"
    spec = design({**GALERA, "application.properties": line})
    script = parse_script(spec, ("down one at 10s for 1h",))
    down_s = dict(run_trial(TrialConfig(spec, script, from_seconds(100))).class_seconds())["down"]
    assert (down_s < 30) == fails_over


def test_the_first_host_that_answers_may_be_read_only() -> None:
    """If this fails, Connector/J would appear to search for the primary of a group."""
    url = "jdbc:mysql://one,two,three/db?failOverReadOnly=false&connectTimeout=1000&socketTimeout=1000"
    spec = design({**make_shell_group_files(), "app.env": f"URL={url}"})
    trial = run_trial(
        TrialConfig(spec, parse_script(spec, ("down one at 10s",)), from_seconds(200))
    )
    assert dict(trial.class_seconds())["down"] > 180


def test_a_url_with_the_port_of_router_goes_through_it() -> None:
    """A Router next to a member is not bypassed, so clients follow the primary."""
    files = {
        "mysqlrouter.conf": ROUTER,
        "app.env": "URL=jdbc:mysql://one:6446/db?socketTimeout=7000",
    }
    use = design({**make_shell_group_files(), **files}).applications["app"].stores["mysql"]
    assert (use.resolver, use.read_timeout) == ("router", from_seconds(7))


@pytest.mark.parametrize("order", [1, -1])
def test_each_file_has_its_own_side_of_semi_sync(order: int) -> None:
    """The last file read does not turn off the semi-sync side that the source waits for."""
    sides = "rpl_semi_sync_source_enabled = {}\nrpl_semi_sync_replica_enabled = {}\n"
    files = [
        ("one.cnf", f"[mysqld]\nserver_id = 1\n{sides.format(1, 0)}"),
        ("two.cnf", f"[mysqld]\nserver_id = 2\n{sides.format(0, 1)}"),
    ]
    found = design(dict(files[::order])).mysql["mysql"]
    assert (found.semi_sync, found.rpl_semi_sync_slave_enabled) == ("after_sync", True)
    assert found.is_semi_sync_on_master_only


def test_an_arbitrator_may_list_the_nodes_with_commas() -> None:
    """If this fails, the arbitrator, garbd, would be placed on the host of a node."""
    files = {**GALERA, "witness/etc/default/garb": 'GALERA_NODES="one:4567,two:4567,three:4567"'}
    assert design(files).galera["mysql"].garbd == ("witness",)


def test_the_application_runs_next_to_its_routers() -> None:
    """If this fails, all clients would use the first Router, a single point of failure."""
    routers = {f"{host}/etc/mysqlrouter.conf": ROUTER for host in ("web-a", "web-b")}
    instances = design({**make_shell_group_files(), **routers}).applications["app"].instances
    assert sorted(instances.values()) == ["web-a", "web-b"]


def test_a_group_upgrade_needs_no_switchover() -> None:
    """If this fails, a runbook would contain a command that a real group rejects."""
    short = {"hosts": [*HOSTS, "x"], "group-replication": {"db": [*HOSTS]}, "applications": ["x"]}
    assert "set_as_primary" not in str(sengu.plan(sengu.design(short), upgrade="mysql", trials=2))


def test_tune_does_not_edit_persisted_options() -> None:
    """If this fails, a my.cnf line would be added to mysqld-auto.cnf, and MySQL would not start."""
    files = make_shell_group_files()
    path = ("group-replication", "mysql", "group-replication-member-expel-timeout")
    edits = find_timeout_edits(Deployment(read(files)), path, "0s")
    assert len(edits) == len(HOSTS)
    for edit in edits:
        before = files[edit.mark.source].splitlines(keepends=True)
        assert apply_edits(before, [edit]) == (before, [edit])
        assert edit.wanted == "SET PERSIST group_replication_member_expel_timeout = 0"


@pytest.mark.usefixtures("few_trials")
def test_faults_takes_sites_and_prints_commands_that_run(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """The loss of a site can be simulated without a design file, with several sites."""
    monkeypatch.chdir(tmp_path)
    Path("my.cnf").write_text(GALERA["my.cnf"])
    sites = ["--site", "main=one,two", "--site", "annex=three"]
    assert main(["faults", "my.cnf", *sites, "--repeat", "1", "--workers", "1", "--all"]) == 0
    out, err = capsys.readouterr()
    make, _, file = err[err.index("sengu design") :].splitlines()[0].partition(" > ")
    assert main(shlex.split(make)[1:]) == 0
    Path(file).write_text(capsys.readouterr().out)
    draws = next(line for line in out.splitlines() if "--fault 'down main" in line)
    assert main(shlex.split(draws.partition(" --timeline")[0])[1:]) == 0


@pytest.mark.parametrize(
    ("folders", "sites"), [(("fra", "fra", "ams"), 2), (("primary", "replicas", "replicas"), 1)]
)
@pytest.mark.parametrize("file", ["etc/my.cnf", "my.cnf"])
def test_directories_above_host_directories_are_sites(
    folders: tuple[str, ...], sites: int, file: str
) -> None:
    """The loss of a data centre is tried, and a role is not mistaken for a site."""
    files = {
        f"{folder}/{host}/{file}": f"{GALERA['my.cnf']}wsrep_node_address = {host}\n"
        for folder, host in zip(folders, HOSTS, strict=True)
    }
    assert len(design(files).sites) == sites


def test_includes_resolve_within_a_copied_mysql_directory(tmp_path: Path) -> None:
    """Included options are read from the copy, not from the machine that runs sengu."""
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d" / "cluster.cnf").write_text(GALERA["my.cnf"])
    (tmp_path / "my.cnf").write_text("!includedir /etc/mysql/conf.d/\n")
    (config,) = read_configs(str(tmp_path / "my.cnf"))
    assert config.root.last("galera")


def test_options_of_the_other_plugin_do_nothing() -> None:
    """If this fails, asynchronous replication would be simulated as semi-synchronous."""
    old = "loose_rpl_semi_sync_master_enabled = 1\nloose_rpl_semi_sync_slave_enabled = 1"
    files = {"my.cnf": f"[mysqld]\nplugin_load_add = semisync_source.so\n{old}"}
    assert design(files).mysql["mysql"].semi_sync == "off"
    (found,) = (one for one in check_configs(read(files)) if one.rule.level == "error")
    assert found.breach.instead.startswith("rpl_semi_sync_source_enabled")


def test_manual_failover_is_offered_orchestrator() -> None:
    """The search tries the change that removes the wait for an operator."""
    made = sengu.parse_design(draft_yaml(Deployment(read({"my.cnf": "[mysqld]\nsync_binlog = 0"}))))
    changed = [sengu.Design.of(made, one.settings).spec for one in proposed_changes(made.spec)]
    assert sum(bool(one.orchestrator) for one in changed) == 1
    assert sum(one.mysql["mysql"].commits_per_sync for one in changed) == 1


def find_violated_rules(files: dict[str, str]) -> set[str]:
    return {finding.rule.name for finding in check_configs(read(files))}


def jdbc(url: str, *lines: str) -> dict[str, str]:
    text = "\n".join((f"spring.datasource.url=jdbc:{url}", *lines))
    return {"application.properties": text}


FAILS_OVER = "mysql://one,two,three/db?failOverReadOnly=false"
ORCHESTRATED = {"orchestrator.conf.json": '{"RecoverMasterClusterFilters": ["*"]}'}
PROXYSQL = (
    'mysql_variables={monitor_enabled=%s}\nmysql_servers=({address="one"})\n'
    "mysql_galera_hostgroups=({writer_hostgroup=1, active=%s})\n"
)
UNIT = "[Service]\nExecStart=/usr/bin/proxysql %s -c /etc/proxysql.cnf\nRestart=no\n"


@pytest.mark.parametrize(
    ("rule", "wrong", "right"),
    [
        (
            "balances-over-replicas",
            make_shell_group_files() | jdbc("mariadb:load-balance://one,two/db"),
            make_shell_group_files() | jdbc("mysql:loadbalance://one:6446,two:6446/db"),
        ),
        (
            "replica-cannot-be-a-source",
            ORCHESTRATED | {"my.cnf": "[mariadb]\nserver_id = 1\n"},
            ORCHESTRATED | {"my.cnf": "[mariadb]\nlog_slave_updates\n"},
        ),
        ("monitor-disabled", {"proxysql.cnf": PROXYSQL % ("true", 0)}, GALERA),
        ("nobody-restarts-it", {"proxysql.service": UNIT % "-f"}, {"proxysql.service": UNIT % ""}),
    ],
)
def test_a_rule_follows_the_source_of_its_program(
    rule: str, wrong: dict[str, str], right: dict[str, str]
) -> None:
    """If this fails, a harmful setting would pass, or a stock file would get a warning."""
    assert rule in find_violated_rules(wrong)
    assert rule not in find_violated_rules(right)


@pytest.mark.parametrize("url", ["mysql:loadbalance://one,two,three/db", FAILS_OVER])
def test_unmodelled_connector_j_behaviour_is_reported(url: str) -> None:
    """If this fails, the simulated 10 s would appear to be the driver's whole delay."""
    assert ": the driver " in " ".join(list_not_simulated(Deployment(read(GALERA | jdbc(url)))))


@pytest.mark.parametrize(
    ("option", "timeout_s"), [("maximum-pool-size=5", 30), ("connection-timeout=4000", 4)]
)
def test_connector_j_connects_for_as_long_as_its_pool_waits(option: str, timeout_s: int) -> None:
    """If this fails, each silent host would cost the 10 s default of PostgreSQL's driver."""
    spec = design(GALERA | jdbc(FAILS_OVER, f"spring.datasource.hikari.{option}"))
    (use,) = (use for app in spec.applications.values() for use in app.stores.values())
    assert use.connect_timeout == from_seconds(timeout_s)


@pytest.mark.parametrize(("flags", "restarts"), [("--idle-threads", True), ("-e", False)])
def test_proxysql_restarts_itself(flags: str, restarts: bool) -> None:
    """If this fails, a crash under its stock unit would be an outage until an operator responds."""
    files = {"proxysql.cnf": PROXYSQL % ("true", 1), "proxysql.service": UNIT % flags}
    assert (design(GALERA | files).proxysql["mysql"].restart is not None) is restarts


def test_the_connect_timeout_of_a_route_is_not_that_of_the_metadata_cache() -> None:
    """If this fails, Router would appear to skip a silent member sooner than it does."""
    text = f"{ROUTER}connect_timeout = 1\n[DEFAULT]\nconnect_timeout = 4\n"
    router = design(make_shell_group_files() | {"mysqlrouter.conf": text}).mysql_router["mysql"]
    assert router.connect_timeout == from_seconds(4)


def test_galera_does_not_start_with_a_slow_inactive_check() -> None:
    """If this fails, options with which mysqld exits at once would be accepted."""
    options = 'wsrep_provider_options="evs.suspect_timeout=PT3S;evs.inactive_check_period=PT2S"'
    with pytest.raises(sengu.SpecError, match="exceeds half of evs-suspect-timeout"):
        design({"my.cnf": GALERA["my.cnf"] + options})


def test_the_parameters_of_a_route_are_reported() -> None:
    """If this fails, a Router that closes its connections is silently simulated as keeping them."""
    uri = "metadata-cache://c/?role=PRIMARY&disconnect_on_metadata_unavailable=yes"
    files = make_shell_group_files() | {"mysqlrouter.conf": f"{ROUTER}destinations = {uri}\n"}
    assert "mysqlrouter.conf: disconnect_on_metadata_unavailable" in list_not_simulated(
        Deployment(read(files))
    )


def test_the_advice_on_a_failover_url_fits_galera() -> None:
    """The advice does not ask for the address of a primary, which Galera does not have."""
    findings = check_configs(read(GALERA | jdbc("mysql://one,two,three/db")))
    (advice,) = (found.breach.instead for found in findings if found.rule.name == "takes-any-host")
    followed = jdbc(f"mysql://one,two,three/db?{advice.removesuffix(' in the URL')}")
    assert not find_violated_rules(GALERA | followed) & {"takes-any-host", "retries-first-host"}


def test_a_member_that_always_bootstraps_is_reported_with_every_answer() -> None:
    """`inject` shows the member rejoining, so it warns that the real member does not."""
    files = make_shell_group_files() | {
        "one/etc/my.cnf": "[mysqld]\ngroup_replication_bootstrap_group = ON\n"
    }
    assert "bootstrap" in " ".join(list_not_simulated(Deployment(read(files))))
