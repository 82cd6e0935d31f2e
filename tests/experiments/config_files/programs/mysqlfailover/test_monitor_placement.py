"""mysqlfailover should not share a host with a server that it watches."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import write

SERVERS = {f"db{n}/etc/my.cnf": f"[mysqld]\nreport_host=db{n}\n" for n in (1, 2)}
COMMAND = "mysqlfailover --master=root@db1 --slaves=root@db2\n"
DESIGN = """hosts: [db1, db2, ops]
mysql: {shop: {version: "5.7", master: db1, replicas: [db2]}}
mysqlfailover: {monitor: {host: %s}}
applications: {web: {instances: [ops]}}
"""


@pytest.mark.parametrize(
    ("host", "expected"), [("db1", ["warning"]), ("db2", ["notice"]), ("ops", [])]
)
def test_a_shared_host_is_reported(tmp_path: Path, host: str, expected: list[str]) -> None:
    """If this fails, a monitor that dies with the master passes the check."""
    by_directory = write(tmp_path / "a", SERVERS | {f"{host}/etc/start.sh": COMMAND})
    by_option = write(tmp_path / "b", SERVERS | {"start.sh": COMMAND})
    write(tmp_path, {"design.yaml": DESIGN % host})
    for findings in (
        sengu.check(by_directory),
        sengu.check(by_option, places={"mysqlfailover": [host]}),
        sengu.check(tmp_path / "design.yaml"),
    ):
        levels = [f.rule.level for f in findings if f.rule.name == "monitor-on-watched-server"]
        assert levels == expected


@pytest.mark.parametrize("host", ["db1", "ops"])
def test_the_monitor_is_lost_with_its_host(host: str) -> None:
    """If this fails, the warning describes a consequence that the simulation does not have."""
    design = sengu.parse_design(DESIGN % host)
    outcome = sengu.inject(design, "down db1 at 60s", until="10min")
    assert (outcome.json()["total_downtime_s"] > 500) == (host == "db1")
