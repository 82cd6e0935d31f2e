"""The printed lines suit the real program and its version, not only the simulated one."""

import json
import re
import shutil
from collections.abc import Mapping
from pathlib import Path

import pytest

from sengu import Design
from sengu.experiments.api.designs import draft_document
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import format_steps
from sengu.experiments.config_files.programs.orchestrator.rules import replicas_notice_late
from sengu.models.mysql.system import MYSQL, propose_orchestrator
from tests.validation.advice.trial import parse_files
from tests.validation.fixes import mysql_versions
from tests.validation.fixes.deployments import DEPLOYMENTS, mysql_pair
from tests.validation.fixes.table import run_isolated

pytestmark = pytest.mark.filterwarnings("ignore:.*than any version that the model")

SEMI_SYNC = [f"mysql.mysql.rpl-semi-sync-{side}-enabled=yes" for side in ("master", "slave")]
NET_TIMEOUT = "mysql.mysql.slave-net-timeout=4s"
ACCEPTED = mysql_versions.read_table()


def print_for_files(files: Mapping[str, str], version: str, *settings: str) -> list[str]:
    versions = dict([version.split("=")]) if version else {}
    deployment = Deployment(parse_files(files), {}, versions)
    before = Design(draft_document(deployment, "files", "files"))
    return format_steps(list_steps(before.spec, Design.of(before, settings).spec, deployment))


@pytest.mark.parametrize(
    ("version", "release", "owner"),
    [
        ("mysql=8.4.5", "Percona's Orchestrator 3.2.6-15", "percona"),
        ("mysql=5.7.44", "Percona's Orchestrator 3.2.6-15", "percona"),
        ("mariadb=10.11.19", "ProxySQL's Orchestrator 4.32.0", "ProxySQL"),
    ],
)
def test_a_new_orchestrator_reads_the_servers(version: str, release: str, owner: str) -> None:
    """If this fails, the step would install a release that cannot discover the master."""
    files = DEPLOYMENTS["mysql-semi-sync"].texts
    design = Design(draft_document(Deployment(parse_files(files), {}, {}), "files", "files"))
    (change,) = propose_orchestrator(design.spec, MYSQL)
    text = "\n".join(print_for_files(files, version, *change.settings))

    assert re.findall(r"\w+'s Orchestrator [\d.-]+", text) == [release]
    assert f"github.com/{owner}/orchestrator/blob/master/docs/install.md" in text
    assert "openark" not in text
    assert "3.2.5" not in text
    assert '"AuthenticationMethod": "basic"' in text


def without_comments(lines: list[str]) -> list[str]:
    return [line for line in lines if not line.startswith("#")]


@pytest.mark.parametrize(
    ("version", "name", "statements"),
    [
        ("mysql=5.7.44", "slave_net_timeout", ["MASTER"]),
        ("mysql=8.0.25", "slave_net_timeout", ["MASTER"]),
        ("mysql=8.0.26", "replica_net_timeout", ["REPLICATION SOURCE"]),
        ("mysql=9.1.0", "replica_net_timeout", ["REPLICATION SOURCE"]),
        ("mariadb=11.4.2", "slave_net_timeout", ["MASTER"]),
        ("", "slave_net_timeout", ["REPLICATION SOURCE", "MASTER"]),
    ],
)
def test_mysql_gets_its_own_names(version: str, name: str, statements: list[str]) -> None:
    """If this fails, a server would exit at its next start with "unknown variable"."""
    lines = print_for_files(mysql_pair(), version, NET_TIMEOUT)
    assert without_comments(lines) == [f"{name} = 4"]
    changes = (line.partition("CHANGE ")[2] for line in lines if "CHANGE " in line)
    assert [change.partition(" TO ")[0] for change in changes] == statements


def test_a_saved_draft_of_mysql_8_0_gets_the_names_of_the_whole_series() -> None:
    """If this fails, the draft of 8.0.25 would get lines that its files did not get."""
    before = Design.of("mysql-orchestrator", ["mysql.db.version=8.0"])
    after = Design.of(before, ["mysql.db.skip-slave-start=yes"])
    assert format_steps(list_steps(before.spec, after.spec))[-1] == "skip_slave_start = ON"


def test_semi_sync_has_both_spellings_if_the_release_is_unknown() -> None:
    """If this fails, MySQL 9.5 or 5.7 would exit at its next start with "unknown variable"."""
    spellings: dict[str, list[str]] = {}
    condition = ""
    for line in print_for_files(mysql_pair(), "", *SEMI_SYNC):
        if line.startswith("#"):
            condition = line.partition(",")[0]
        else:
            spellings.setdefault(condition, []).append(line)

    new, old = (
        print_for_files(mysql_pair(), f"mysql={v}", *SEMI_SYNC) for v in ("9.5.0", "5.7.44")
    )
    assert spellings == {
        "# since MySQL 8.0.26": without_comments(new),
        "# before MySQL 8.0.26": without_comments(old),
    }


def test_one_plugin_in_the_files_decides_the_spelling_of_the_other() -> None:
    """If this fails, a server would be given a choice that its own file has already made."""
    files = {
        name: f"{text}plugin_load_add = semisync_slave.so\n" for name, text in mysql_pair().items()
    }
    assert without_comments(print_for_files(files, "", SEMI_SYNC[0])) == [
        "plugin_load_add = semisync_master.so",
        "rpl_semi_sync_master_enabled = ON",
    ]


@pytest.mark.parametrize(
    ("source", "setting", "known", "note"),
    [
        (
            "sentinel",
            "redis.shop.min-replicas-to-write=1",
            "redis=7.0.15",
            "before Redis 5.0.0, write min-slaves-to-write for min-replicas-to-write below",
        ),
        (
            "patroni",
            "patroni.shop.primary-start-timeout=60s",
            "patroni=3.0.2",
            "before Patroni 3.0.0, write master_start_timeout for primary_start_timeout below",
        ),
        (
            "orchestrator",
            NET_TIMEOUT,
            "mysql=8.4.2",
            "since MySQL 8.0.26, you may also write slave_net_timeout as replica_net_timeout",
        ),
    ],
)
def test_a_renamed_option_has_both_names_above_its_line(
    source: str, setting: str, known: str, note: str
) -> None:
    """If this fails, an older release would get a name that it rejects or ignores."""
    files = DEPLOYMENTS[source].texts
    assert print_for_files(files, "", setting)[0] == f"# {note}"
    assert f"# {note}" not in print_for_files(files, known, setting)


@pytest.mark.parametrize("wait_point", ["", "AFTER_SYNC"])
def test_mariadb_gets_only_its_own_options(wait_point: str) -> None:
    """If this fails, MariaDB would not start, or would commit at another point than simulated."""
    keys = ["gtid-mode=yes", "super-read-only=yes", "master-retry-count=500"]
    if wait_point:
        keys.append(f"rpl-semi-sync-master-wait-point={wait_point}")
    settings = [*SEMI_SYNC, *(f"mysql.mysql.{key}" for key in keys)]
    lines = print_for_files(mysql_pair(), "mariadb=10.11.6", *settings)
    assert sorted(without_comments(lines)) == [
        "master_retry_count = 500",
        "read_only = ON",
        "rpl_semi_sync_master_enabled = ON",
        f"rpl_semi_sync_master_wait_point = {wait_point or 'AFTER_COMMIT'}",
        "rpl_semi_sync_slave_enabled = ON",
    ]
    assert "MASTER_USE_GTID = slave_pos" in "".join(lines)
    assert "gtid_mode" not in "".join(lines)


def test_an_old_mariadb_loads_the_plugins_of_semi_sync() -> None:
    """If this fails, MariaDB 10.2 would not know the options."""
    lines = print_for_files(mysql_pair(), "mariadb=10.2.44", *SEMI_SYNC)
    assert "plugin_load_add = semisync_master.so" in lines


def test_semi_sync_keeps_the_plugin_that_is_in_use() -> None:
    """If this fails, a server would get the options of a plugin that it does not load."""
    files = mysql_pair()
    for name, side in zip(files, ("master", "slave"), strict=True):
        files[name] += f"plugin_load_add = semisync_{side}.so\nrpl_semi_sync_{side}_enabled = ON\n"

    lines = print_for_files(files, "mysql=8.0.40", "mysql.mysql.rpl-semi-sync-master-timeout=5s")
    assert without_comments(lines) == [
        "plugin_load_add = semisync_master.so",
        "rpl_semi_sync_master_timeout = 5000",
    ]


@pytest.mark.parametrize(
    ("source", "setting", "program", "old", "first"),
    [
        (
            "group-replication",
            "group-replication.mysql.group-replication-member-expel-timeout=2s",
            "mysql",
            "5.7.44",
            "8.0.13",
        ),
        (
            "redis-cluster",
            "redis-cluster.cache.cluster-allow-reads-when-down=yes",
            "redis",
            "5.0.14",
            "6.0.0",
        ),
        ("patroni", "patroni.shop.failsafe-mode=yes", "patroni", "2.1.7", "3.0.0"),
        (
            "cloudnative-pg",
            "cloudnative-pg.orders.synchronous={data-durability: preferred}",
            "cloudnative-pg",
            "1.24.0",
            "1.25.0",
        ),
    ],
)
def test_a_newer_option_names_its_release(
    source: str, setting: str, program: str, old: str, first: str
) -> None:
    """If this fails, a program would get a line that it rejects or ignores, without any notice."""
    files = DEPLOYMENTS[source].texts
    too_old, unknown, new_enough = (
        print_for_files(files, version, setting)
        for version in (f"{program}={old}", "", f"{program}={first}")
    )
    assert f"{first} or later runs on" in too_old[0]
    assert without_comments(too_old) == []

    assert unknown[0].endswith(f"{first} or later")
    assert unknown[1:] == new_enough
    assert without_comments(new_enough)


def test_check_advises_the_heartbeat_in_the_words_of_the_real_server() -> None:
    """If this fails, MySQL 8.0.20 would get a keyword that it does not have."""
    files = parse_files(DEPLOYMENTS["orchestrator"].texts)
    breach, *_ = replicas_notice_late.look(Deployment(files, {}, {"mysql": "8.0.20"}))
    assert "slave_net_timeout = 4, and MASTER_HEARTBEAT_PERIOD = 2" in breach.instead


def test_patroni_2_says_master() -> None:
    """If this fails, Patroni would store the timeout, and never read it."""
    setting = "patroni.shop.primary-start-timeout=60s"
    lines = print_for_files(DEPLOYMENTS["patroni"].texts, "patroni=2.1.7", setting)
    assert without_comments(lines) == ["master_start_timeout: 60"]


@pytest.mark.parametrize(
    ("name", "text", "line"),
    [
        ("etcd.yml", "initial-cluster: {}\n", "election-timeout: 500"),
        ("etcd.conf", 'ETCD_INITIAL_CLUSTER="{}"\n', "ETCD_ELECTION_TIMEOUT=500"),
        (
            "etcd.service",
            "[Service]\nExecStart=/usr/bin/etcd --initial-cluster {}\n",
            "--election-timeout=500",
        ),
    ],
)
def test_etcd_gets_the_syntax_of_its_file(name: str, text: str, line: str) -> None:
    """If this fails, a line of YAML would go into a file of variables, which ignores it."""
    members = ",".join(f"e{number}=http://192.0.2.1{number}:2380" for number in (1, 2, 3))
    files = {key: value for key, value in DEPLOYMENTS["patroni"].texts.items() if "/" in key}
    files[name] = text.format(members)
    assert without_comments(print_for_files(files, "", "etcd.election-timeout=500ms")) == [line]


@pytest.mark.slow
@pytest.mark.parametrize("release", ACCEPTED, ids="-".join)
def test_a_real_server_has_accepted_every_line(release: mysql_versions.Release) -> None:
    """If this fails, a line has changed since the real server ran; see ``mysql_versions.py``."""
    assert mysql_versions.list_printed(mysql_versions.list_trials(release)) == ACCEPTED[release]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["mysqld", "mariadbd"])
def test_the_installed_server_starts_with_every_line(name: str) -> None:
    """If this fails, an advised line would keep this release from starting."""
    mysqld = shutil.which(name)
    if not (mysqld and shutil.which("unshare") and shutil.which("ip")):
        pytest.skip(f"needs {name}, unshare and ip")
    if Path(mysqld).resolve().name != name:
        pytest.skip(f"{name} is a link to another server")
    assert json.loads(run_isolated(mysql_versions.__name__, "--isolated", mysqld))
