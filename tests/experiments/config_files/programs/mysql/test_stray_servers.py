"""A ``server_id`` alone does not make a MySQL server a member of a replication group."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write

SOURCE = "server_id = 1\nlog_bin = mysql-bin\ngtid_mode = ON"
SECOND = SOURCE.replace("= 1", "= 2")
LOCAL = "server_id = 2\nbind_address = 127.0.0.1"
ONLY_ID = "server_id = 1\nmax_connections = 50"


@pytest.mark.parametrize(
    ("servers", "levels", "size"),
    [
        ({"db1": SOURCE, "db2": SECOND, "wiki": ONLY_ID}, [], 2),
        ({"db1": SOURCE, "db2": f"{SECOND}\nread_only = ON", "blog": ONLY_ID}, [], 2),
        ({"db1": SOURCE, "db2": SECOND, "db3": ONLY_ID}, ["warning"], 3),
        ({"db1": SOURCE, "wiki": ONLY_ID}, ["warning"], 2),
        ({"blog": ONLY_ID, "wiki": ONLY_ID}, ["warning"], 2),
        ({"db1": SOURCE, "db2": SECOND, "wiki": SOURCE}, ["error"], 3),
        ({"main": ONLY_ID, "copy": f"{ONLY_ID}\nread_only = ON"}, ["error"], 2),
        ({"db1": SOURCE, "db2": SECOND, "db3": f"{LOCAL}\nskip_log_bin"}, [], 2),
        ({"db1": SOURCE, "db2": SECOND, "db3": "server_id = 2\nskip-networking"}, [], 2),
        ({"db1": SOURCE, "db2": SECOND, "db3": f"{LOCAL},::1\ngtid_mode = ON"}, [], 2),
        ({"db1": SOURCE, "db2": SECOND, "db3": f"{LOCAL}\nlog_bin = bin"}, ["error"], 3),
        ({"db1": SOURCE, "db2": SECOND, "db3": f"{LOCAL}\nrelay_log = relay"}, ["warning"], 3),
        ({"db1": SOURCE, "db2": SECOND, "db3": f"{LOCAL},10.0.0.3"}, ["warning"], 3),
    ],
)
def test_the_same_id_is_an_error_only_between_members(
    servers: dict[str, str], levels: list[str], size: int, tmp_path: Path
) -> None:
    """An unrelated database would get a false error, and become a replica."""
    files = {f"{name}/my.cnf": f"[mysqld]\n{lines}\n" for name, lines in servers.items()}
    findings = list(sengu.check(write(tmp_path, files)))
    assert [each.rule.level for each in findings if each.rule.name == "same-server-id"] == levels

    (group,) = design_of(tmp_path).mysql.values()
    assert len(group.hosts) == size
    if not levels:
        assert "servers-differ" not in [each.rule.name for each in findings]


@pytest.mark.parametrize(("wiki_id", "size"), [(1, 2), (3, 3)])
def test_a_container_is_left_out_only_if_it_repeats_an_id(
    wiki_id: int, size: int, tmp_path: Path
) -> None:
    """A replica that an operator connects would be missing, or a wiki would get an error."""
    flags = {"db1": "1 --log-bin", "db2": "2 --log-bin", "wiki": wiki_id}
    services = [f"  {name}: {{image: mysql, command: --server-id={flags[name]}}}" for name in flags]
    write(tmp_path, {"compose.yaml": "\n".join(["services:", *services])})
    assert "same-server-id" not in [each.rule.name for each in sengu.check(tmp_path)]
    assert len(design_of(tmp_path).mysql["mysql"].hosts) == size


@pytest.mark.parametrize(("program", "delay_s"), [("mysqld", 60), ("mysqld_safe", 0)])
def test_mysqld_safe_ignores_the_delay_of_its_unit(
    program: str, delay_s: float, tmp_path: Path
) -> None:
    """The draft would wait for a failover that the real restart prevents."""
    unit = (
        f"[Service]\nExecStart=/usr/bin/{program} --basedir=/usr\nRestart=always\nRestartSec=60\n"
    )
    files = {"db1/my.cnf": f"[mysqld]\n{SOURCE}", "db2/my.cnf": f"[mysqld]\n{SECOND}"}
    (group,) = design_of(write(tmp_path, files | {"mysql.service": unit})).mysql.values()
    assert group.restart.mean_s == delay_s
