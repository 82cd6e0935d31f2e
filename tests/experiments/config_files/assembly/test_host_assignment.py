"""``--place`` puts a program on the hosts that the user names."""

from pathlib import Path
from unittest.mock import Mock

import pytest

import sengu
from sengu.experiments.config_files.base.servers import Roster

PATRONI = "scope: shop\nname: db1\npostgresql: {connect_address: '192.0.2.11:5432'}\n"
HAPROXY = """listen shop
    bind :5000
    option httpchk OPTIONS /primary
    server db1 192.0.2.11:5432 check port 8008
    server db2 192.0.2.12:5432 check port 8008
"""


@pytest.fixture
def patroni_files(tmp_path: Path) -> Path:
    (tmp_path / "patroni.yml").write_text(PATRONI)
    (tmp_path / "haproxy.cfg").write_text(HAPROXY)
    return tmp_path


def test_placed_programs_replace_guessed_hosts(patroni_files: Path) -> None:
    """A proxy that shares its host with the only etcd member is simulated on that host."""
    places = {"haproxy": ["front"], "etcd": ["front"], "app": ["front", "192.0.2.12"]}
    design = sengu.parse_design(sengu.draft(patroni_files, places=places)).spec
    assert design.haproxy["proxy"].hosts == design.etcd.members == ("front",)
    assert design.applications["app"].instances == {"app1": "front", "app2": "db2"}
    assert {*design.hosts} == {"front", "db1", "db2"}
    assert design.provenance.guessed == ("the application",)


def test_the_first_placed_server_is_the_primary(patroni_files: Path) -> None:
    """If this fails, the order of the hosts would be ignored."""
    draft = sengu.draft(patroni_files, places={"patroni": ["db2", "db1", "db3"]})
    servers = sengu.parse_design(draft).spec.postgresql["shop"]
    assert (servers.primary, servers.replicas) == ("db2", ("db1", "db3"))


def test_rules_use_the_placed_hosts(tmp_path: Path) -> None:
    """If this fails, ``check`` would miss two Sentinels on one host."""
    (tmp_path / "sentinel.conf").write_text("sentinel monitor shop 192.0.2.11 6379 2\n")
    for hosts, expected in ((["a", "b", "c"], False), (["a", "b", "b"], True)):
        report = str(sengu.check(tmp_path, places={"sentinel": hosts}))
        assert ("too-few-sentinels-left" in report) == expected


@pytest.mark.parametrize(
    ("places", "message"),
    [
        ({"haprxy": ["a"]}, "choose from app, etcd, haproxy, patroni"),
        ({"haproxy": ["a", "a"]}, "listed twice"),
        ({"app": ["a", ""]}, "expected a list of host names"),
        ({"app": "a"}, "expected a list of host names"),
    ],
)
def test_a_wrong_placement_is_refused(
    patroni_files: Path, places: dict[str, list[str]], message: str
) -> None:
    """If this fails, a misspelled option would be ignored."""
    for command in (sengu.draft, sengu.check):
        with pytest.raises((sengu.SpecError, ValueError), match=message):
            command(patroni_files, places=places)


@pytest.mark.parametrize(
    ("name", "head", "line"),
    [
        ("sentinel.conf", "sentinel monitor shop a 6379 2", "sentinel known-replica shop {0} 6379"),
        (
            "haproxy.cfg",
            "listen db\n bind :6379\n option redis-check",
            " server {0} {0}:6379",
        ),
    ],
)
def test_too_many_servers_are_refused_before_they_are_matched(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, head: str, line: str
) -> None:
    """If this fails, the refusal of 2,000 replicas would take a minute."""
    servers = (line.format(f"10.0.{number // 250}.{number % 250 + 1}") for number in range(600))
    (tmp_path / name).write_text("\n".join([head, *servers, ""]))
    matches = Mock(return_value=None)
    monkeypatch.setattr(Roster, "_find_matching_server", matches)

    with pytest.raises(sengu.SpecError, match="needs more than 500 hosts"):
        sengu.draft(tmp_path / name)
    assert matches.call_count < 10
