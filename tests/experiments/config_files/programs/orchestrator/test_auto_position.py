"""Orchestrator needs auto-positioning, which the replication statement sets."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

RULE = "failover-needs-gtids"
FILES = {
    **{f"db{n}/my.cnf": f"[mysqld]\nreport_host=db{n}\ngtid_mode=ON\n" for n in (1, 2, 3)},
    "orchestrator.conf.json": '{"RecoverMasterClusterFilters": ["*"]}',
}
CHANGE = "CHANGE MASTER TO MASTER_HOST='db1'"
PLAIN = {"replica.sql": f"{CHANGE};"}


def script(options: str, variables: str = "") -> dict[str, str]:
    return {"setup.sh": f'#!/bin/sh\n{variables}\nmysql -h db2 -e "{CHANGE}, {options}"\n'}


def playbook(options: str) -> dict[str, str]:
    task = f"mysql_replication: {{mode: changeprimary, primary_host: db1, {options}}}"
    return {"inventory.ini": "[db]\ndb2\ndb3\n", "site.yml": f"- hosts: db\n  tasks:\n  - {task}\n"}


@pytest.mark.parametrize(
    "files",
    [
        PLAIN,
        {"a.sql": "change replication source to\n source_host='db1',\n source_auto_position = 0;"},
        {"a.sql": f"STOP SLAVE; {CHANGE}, MASTER_PASSWORD='a$b';"},
        {"a.sql": f"{CHANGE} /* , MASTER_AUTO_POSITION=1 */;\n-- MASTER_AUTO_POSITION=1\n"},
        script("MASTER_LOG_FILE='$FILE', MASTER_LOG_POS=$POS"),
        script("MASTER_AUTO_POSITION=$AUTO", "AUTO=0"),
        {"setup.sh": f"mysql <<END\n{CHANGE}, MASTER_LOG_POS=$(cat pos)\nEND\necho $A\n"},
        playbook(""),
        playbook("primary_auto_position: false"),
    ],
)
def test_replication_by_file_is_an_error(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a cluster whose replicas cannot be repointed passes the check."""
    (finding,) = (
        each for each in sengu.check(write(tmp_path, FILES | files)) if each.rule.name == RULE
    )
    assert "_AUTO_POSITION=1" in finding.breach.instead
    assert "[failover-needs-gtids] [decisive]" in " ".join(design_of(tmp_path).provenance.uncertain)


@pytest.mark.parametrize(
    "files",
    [
        {},
        {"a.sql": "CHANGE MASTER TO MASTER_HEARTBEAT_PERIOD=2;"},
        {"a.sql": f"{CHANGE}, MASTER_PASSWORD='a;b', MASTER_AUTO_POSITION = 1;"},
        {"a.sql": f"{CHANGE}, MASTER_PASSWORD='a # b', MASTER_AUTO_POSITION = 1;"},
        {"a.sql": f"{CHANGE}, MASTER_USE_GTID=slave_pos;"},
        {"a.sql": f"{CHANGE}, {{{{ options }}}};"},
        PLAIN | {"later.sql": "STOP SLAVE; CHANGE MASTER TO MASTER_AUTO_POSITION=1;"},
        PLAIN | {"db1/my.cnf": "[mariadb]\nserver_id=1\nlog_bin=on\n"},
        PLAIN
        | {"orchestrator.conf.json": '{"RecoverMasterClusterFilters": [], "AutoPseudoGTID": true}'},
        script("MASTER_AUTO_POSITION=$AUTO"),
        script("$OPTIONS"),
        playbook("primary_auto_position: true"),
        playbook("primary_auto_position: '{{ undefined }}'"),
    ],
)
def test_possible_gtid_use_is_no_error(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a cluster that may fail over correctly fails the check."""
    assert RULE not in rules(write(tmp_path, FILES | files))


ON, OFF = (f"{CHANGE}, MASTER_AUTO_POSITION={value};\n" for value in (1, 0))
NO_GTID = f"{CHANGE}, MASTER_USE_GTID=no;\n"
COORDINATES = "MASTER_LOG_FILE='bin.000003', MASTER_LOG_POS=344"
BY_FILE = f"{CHANGE}, {COORDINATES};\n"
SLAVE_POS = f"{CHANGE}, MASTER_USE_GTID=slave_pos;\n"
MARIADB = {f"db{n}/my.cnf": f"[mariadb]\nreport_host=db{n}\nlog_bin=on\n" for n in (1, 2, 3)}


def commands(*statements: tuple[str, str]) -> dict[str, str]:
    lines = (f'mysql -h {host} -e "{sql.strip()}"\n' for host, sql in statements)
    return {"setup.sh": "".join(("#!/bin/sh\n", *lines))}


@pytest.mark.parametrize(
    ("files", "place"),
    [
        ({"db2/a.sql": ON, "db3/a.sql": OFF}, "db3/a.sql:1"),
        ({"db2/a.sql": OFF, "db3/a.sql": ON}, "db2/a.sql:1"),
        ({"db2.sql": OFF, "db3.sql": ON}, "db2.sql:1"),
        ({"db2/a.sql": ON, "db3/a.sql": f"{CHANGE};"}, "db3/a.sql:1"),
        ({"replicas.sql": ON, "db3/a.sql": OFF}, "db3/a.sql:1"),
        ({"replicas.sql": OFF, "db2/a.sql": ON, "db3/a.sql": ON}, ""),
        ({"a.sql": ON + OFF}, "a.sql:2"),
        ({"a.sql": OFF + ON}, ""),
        ({"a.sql": f"{ON}{CHANGE};"}, ""),
        ({"db3/01.sql": OFF, "db3/02.sql": ON}, ""),
        (commands(("db2", OFF), ("db3", ON)), "setup.sh:2"),
        (commands(("db2", OFF), ("db3", ON), ("db2", ON)), ""),
        (MARIADB | {"a.sql": NO_GTID}, "a.sql:1"),
        (MARIADB | {"a.sql": f"{NO_GTID}CHANGE MASTER TO MASTER_USE_GTID=current_pos;"}, ""),
        (MARIADB | playbook("primary_use_gtid: disabled"), "site.yml:3"),
        (MARIADB | {"db2/a.sql": BY_FILE}, "db2/a.sql:1"),
        (MARIADB | {"a.sql": f"{SLAVE_POS}change master to master_log_pos = 4;"}, "a.sql:2"),
        (MARIADB | {"a.sql": BY_FILE + SLAVE_POS}, ""),
        (MARIADB | {"a.sql": f"{CHANGE}, {COORDINATES}, MASTER_USE_GTID=slave_pos;"}, ""),
        (MARIADB | script("MASTER_LOG_FILE='$FILE', MASTER_LOG_POS=$POS"), "setup.sh:3"),
        (MARIADB | script(f"{COORDINATES}, $OPTIONS"), ""),
        (MARIADB | playbook("primary_log_file: bin.000003, primary_log_pos: 344"), "site.yml:3"),
        ({"a.sql": ON + BY_FILE}, ""),
    ],
)
def test_each_replica_has_its_last_value(tmp_path: Path, files: dict[str, str], place: str) -> None:
    """If this fails, one statement hides another replica's, or a later one."""
    findings = sengu.check(write(tmp_path, FILES | files))
    places = [finding.place for finding in findings if finding.rule.name == RULE]
    assert places == ([str(tmp_path / place)] if place else [])
