"""What a check tests is read from its command and script, whatever its labels say."""

import json
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

ROLE = "#!/bin/sh\nredis-cli info replication | grep -q role:master\n"
SCRIPT = {"args": ["/usr/local/bin/is-master.sh"]}
TCP = {"tcp": "localhost:6379"}


def cluster(check: dict[str, object], tags: tuple[str, ...] = ("master",) * 3) -> dict[str, str]:
    files = {}
    for number, tag in enumerate(tags, 1):
        host, bind = f"n{number}", f"bind 192.0.2.{number}\n"
        agent = {"node_name": host, "server": True, "bind_addr": f"192.0.2.{number}"}
        service = {"name": "cache", "tags": [tag], "check": {**check, "interval": "5s"}}
        files[f"{host}/consul.d/agent.json"] = json.dumps(agent | {"service": service})
        files[f"{host}/redis.conf"] = f"{bind}appendonly yes\n"
        files[f"{host}/sentinel.conf"] = f"{bind}sentinel monitor cache 192.0.2.1 6379 2\n"
    return files


@pytest.mark.parametrize(
    "files",
    [
        cluster(TCP),
        cluster({"args": ["nc", "-z", "127.0.0.1", "6379"]}),
        cluster({"args": ["bash", "-c", "</dev/tcp/127.0.0.1/6379"]}),
        cluster({"args": ["systemctl", "is-active", "redis"]}),
        cluster({"args": ["redis-cli", "-h", "redis-master", "ping"]}),
        cluster(SCRIPT)
        | {"is-master.sh": "#!/bin/sh\nredis-cli ping || exit 2\necho 'master ok'\n"},
    ],
)
def test_a_port_check_is_no_role_check(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, the tag "master" makes a name that lists every server look sound."""
    assert "replicas-pass-the-check" in rules(write(tmp_path, files))
    assert design_of(tmp_path).consul.services["cache"].check.script == "ping"


@pytest.mark.parametrize(
    "files",
    [
        cluster(TCP, ("redis",) * 3),
        cluster(TCP, ("master", "replica", "replica")),
        cluster(TCP) | {"app.env": "URL=redis://192.0.2.1\n"},
        cluster(SCRIPT) | {"is-master.sh": "#!/bin/sh\nredis-cli ping && redis-cli -e set a 1\n"},
        cluster(SCRIPT) | {"is-master.sh": "#!/bin/sh\nredis-cli ping && /opt/other.sh\n"},
    ],
)
def test_a_name_that_may_be_right_is_no_error(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a check for monitoring, or an unusual role check, is an error."""
    assert "replicas-pass-the-check" not in rules(write(tmp_path, files))


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("n1/is-master.sh", ROLE),
        ("scripts/is-master.sh", ROLE.replace("\n", "\r\n")),
        ("n2/usr/local/bin/is-master.sh", ROLE.partition("\n")[2]),
    ],
)
def test_a_supplied_script_is_read(tmp_path: Path, path: str, text: str) -> None:
    """If this fails, a script is said to be missing although it was passed."""
    files = cluster(SCRIPT) | {path: text}
    assert design_of(write(tmp_path, files)).consul.services["cache"].check.exit_code == 1
    findings = sengu.check(*(tmp_path / name for name in files))
    assert "role-check-only-warns" in {finding.rule.name for finding in findings}


def test_each_host_runs_its_own_copy(tmp_path: Path) -> None:
    """If this fails, one host's script hides the mistake in another's."""
    scripts = {"n1/bin/is-master.sh": f"{ROLE.strip()} || exit 2\n", "n3/bin/is-master.sh": ROLE}
    findings = sengu.check(write(tmp_path, cluster(SCRIPT) | scripts))
    (place,) = (each.place for each in findings if each.rule.name == "role-check-only-warns")
    assert "n3" in Path(place).parts


def test_keepalived_reads_a_supplied_script(tmp_path: Path) -> None:
    """If this fails, keepalived's check is judged by its name."""
    keepalived = (
        'vrrp_script redis {\n script "/opt/is-master.sh"\n}\nvrrp_instance vip {\n'
        " virtual_router_id 1\n virtual_ipaddress {\n 192.0.2.9\n }\n"
        " track_script {\n redis\n }\n}\n"
    )
    files = {name: text for name, text in cluster(TCP).items() if "consul" not in name}
    files |= {"keepalived.conf": keepalived, "bin/is-master.sh": "#!/bin/sh\nredis-cli ping\n"}
    assert "asks: answers" in sengu.draft(write(tmp_path, files))
