"""A design has no safeguard that it does not state, and sengu names those that it lacks."""

from typing import Any

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.assessment.candidates.changes import proposed_changes

COMMON = {"hosts": ["a", "b", "c", "l1", "l2", "w"], "applications": {"app": ["w"]}}
PROXIED = {**COMMON, "haproxy": {"lb": ["l1", "l2"]}, "keepalived": {"vip": ["l1", "l2"]}}
REDIS = {**PROXIED, "redis": {"db": ["a", "b"]}, "sentinel": ["a", "b", "c"]}
GALERA = {**PROXIED, "galera": {"db": ["a", "b", "c"]}}
GROUP = {**PROXIED, "group-replication": {"db": ["a", "b", "c"]}}
PATRONI = {**PROXIED, "postgresql": {"db": ["a", "b", "c"]}, "patroni": ["db"]}
MYSQL = {**COMMON, "mysql": {"db": ["a", "b"]}, "orchestrator": {"db": ["c"]}}

CLOSE_SESSIONS = "haproxy.lb.listen.db.on-marked-down=shutdown-sessions"
REWIND = "patroni.db.postgresql.use-pg-rewind=yes"

MISSING = [
    (REDIS, "sessions-stay", CLOSE_SESSIONS),
    (PATRONI, "sessions-stay", CLOSE_SESSIONS),
    (GROUP, "sessions-stay", CLOSE_SESSIONS),
    (GALERA, "sessions-stay-on-node", CLOSE_SESSIONS),
    (GALERA, "login-tells-nothing", "haproxy.lb.listen.db.check=httpchk"),
    (PATRONI, "nothing-tracked", "keepalived.vip.track-script={haproxy: {of: lb}}"),
    (PATRONI, "no-rewind", REWIND),
    (MYSQL, "old-source-starts-writable", "mysql.db.read-only=yes"),
]


def list_rules(document: dict[str, Any], *settings: str) -> set[str]:
    return {finding.rule.name for finding in check_design(sengu.Design.of(document, settings))}


@pytest.mark.parametrize(("document", "rule", "setting"), MISSING)
def test_check_names_a_missing_safeguard(document: dict[str, Any], rule: str, setting: str) -> None:
    """If this fails, a design gets a safeguard that its system lacks, or nothing reports that."""
    assert sengu.Design.of(document, [setting]).spec != sengu.design(document).spec
    assert rule in list_rules(document)
    assert rule not in list_rules(document, setting)


@pytest.mark.parametrize(
    ("document", "rule"), [(document, rule) for document, rule, _ in MISSING if rule != "no-rewind"]
)
def test_a_proposed_change_adds_the_safeguard(document: dict[str, Any], rule: str) -> None:
    """If this fails, the search cannot recommend the safeguard, however much it gains."""
    changes = proposed_changes(sengu.design(document).spec)

    assert any(rule not in list_rules(document, *change.settings) for change in changes)


def test_proxysql_implies_read_only() -> None:
    """If this fails, a design with ProxySQL is refused for a setting that each such system has."""
    assert sengu.design({**MYSQL, "proxysql": {"db": ["w"]}}).spec.mysql["db"].read_only is True


def test_a_uri_asks_for_clustercheck() -> None:
    """If this fails, `uri: /` alone is refused for Galera, though it is accepted elsewhere."""
    design = sengu.Design.of(GALERA, ["haproxy.lb.listen.db.uri=/"])

    assert design.spec.haproxy["lb"].listen["db"].check == "httpchk"


def test_a_backup_server_is_no_second_writer() -> None:
    """If this fails, a Galera design is warned of several writers whatever it says."""
    rule = "several-nodes-written"

    assert rule in list_rules(GALERA)
    assert rule not in list_rules(GALERA, "haproxy.lb.listen.db.backup=[b, c]")


def test_reinitialising_replaces_pg_rewind() -> None:
    """If this fails, a cluster whose old primary does rejoin is advised to change."""
    setting = "patroni.db.postgresql.remove-data-directory-on-diverged-timelines=yes"

    assert "no-rewind" not in list_rules(PATRONI, setting)
