"""Runbooks for realistic directories, with their own names, ports, units and leaders."""

import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.plan.answer import Plan
from sengu.experiments.commands.plan.command_rewriter import CommandRewriter
from sengu.experiments.commands.plan.host_directories import find_host_directories, is_red_hat
from tests.support.paths import TESTS

OWN_NAMES = TESTS / "fidelity/data/run-sheets/own-names"
PATRONICTL = "patronictl -c /etc/patroni/config.yml"


def write_directory(top: Path, files: Mapping[str, str]) -> Path:
    """Write files; a path with ``{n}`` is written for the hosts 1 to 3."""
    for path, text in files.items():
        for number in "123" if "{n}" in path else "1":
            file = top / path.replace("{n}", number)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text.replace("{n}", number))
    return top


def make_rewriter(top: Path) -> CommandRewriter:
    """Return the command rewriter for the files in a directory."""
    design_input = DesignInput.of([top], copies=find_host_directories([top]))
    return CommandRewriter(design_input.design, design_input.deployment, red_hat=is_red_hat([top]))


def list_commands(plan: Plan) -> list[str]:
    """Return all commands."""
    return [*line.commands for line in plan.steps]


PATRONI = """scope: shop
name: member_{n}
restapi: {listen: "192.0.2.{n}:8008", connect_address: "192.0.2.{n}:8008"}
etcd3: {hosts: "192.0.2.1:2379,192.0.2.2:2379,192.0.2.3:2379"}
postgresql: {listen: "192.0.2.{n}:5432", connect_address: "192.0.2.{n}:5432"}
"""
LISTED = "| Member | Host | Role |\n| member_3 | 192.0.2.3 | Leader | running |\n"


def test_the_runbook_uses_the_hosts_and_leader_of_the_directory(tmp_path: Path) -> None:
    """If this fails, a member's name would be used as a host, or the leader would reboot without a
    switchover.
    """
    files = {"pg{n}/etc/patroni.yml": PATRONI, "list.txt": LISTED, "mail1/etc/motd": "Hello\n"}
    files["pg1/etc/systemd/system/patroni.service.d/override.conf"] = "[Service]\nRestart=no\n"
    plan = sengu.plan(write_directory(tmp_path, files), trials=1)
    assert [line.what for line in plan.steps][-2:] == [
        "hand shop over from pg3 to pg1",
        "reboot pg3",
    ]
    hands_over = (
        "ssh pg1 patronictl -c /etc/patroni.yml switchover shop --candidate member_1 --force"
    )
    assert hands_over in list_commands(plan)
    assert "no program that sengu simulates: mail1." in plan.sheet()


def test_the_current_master_can_be_specified(tmp_path: Path) -> None:
    """After a failover the files are out of date, and there is no design file to edit."""
    top = write_directory(tmp_path, {"pg{n}/etc/patroni.yml": PATRONI})
    assert sengu.plan(top, hosts="pg2", masters="pg2", trials=1).masters == ["shop on pg2"]
    with pytest.raises(ValueError, match="app1 has no server that could be the master"):
        sengu.plan(top, masters="app1")


def test_commands_use_the_units_and_programs_of_the_hosts(tmp_path: Path) -> None:
    """If this fails, systemctl stops nothing, and apt cannot upgrade what pip has installed."""
    unit = "[Service]\nExecStart=/opt/venv/bin/patroni /srv/shop.yml\n"
    files = {"pg{n}/etc/a.yml": PATRONI, "pg{n}/etc/systemd/system/ha.service": unit}
    names = make_rewriter(write_directory(tmp_path, files))
    assert names("ssh pg1 systemctl restart patroni") == "ssh pg1 systemctl restart ha"
    assert names(f"ssh pg1 {PATRONICTL} list shop").startswith(
        "ssh pg1 /opt/venv/bin/patronictl -c /srv/shop.yml "
    )
    installs = names("ssh pg1 'apt-get update && apt-get install --only-upgrade patroni'")
    assert installs == "ssh pg1 /opt/venv/bin/pip install --upgrade patroni"


def test_etcd_gets_its_endpoint_and_is_upgraded_with_dnf(tmp_path: Path) -> None:
    """By default etcdctl uses 127.0.0.1 without TLS, and Rocky Linux has no apt."""
    etcd = (
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.{n}:2380\n"
        "ETCD_LISTEN_CLIENT_URLS=https://192.0.2.{n}:2379\nETCD_TRUSTED_CA_FILE=/etc/ca.pem\n"
    )
    files = {"pg{n}/etc/patroni.yml": PATRONI, "pg{n}/etc/etcd/etcd.conf": etcd}
    names = make_rewriter(
        write_directory(tmp_path, files | {"pg1/etc/os-release": 'ID_LIKE="rhel fedora"\n'})
    )
    expected = (
        "ssh pg2 etcdctl --endpoints https://192.0.2.2:2379 --cacert /etc/ca.pem endpoint health"
    )
    assert names("ssh pg2 etcdctl endpoint health") == expected
    installs = names("ssh pg1 'apt-get update && apt-get install --only-upgrade etcd-server'")
    assert installs == "ssh pg1 'dnf upgrade etcd && systemctl restart etcd'"


def test_file_contents_are_not_executed(tmp_path: Path) -> None:
    """If this fails, the local or the remote shell would execute text from the files."""
    files = {"pg{n}/etc/patroni.yml": PATRONI.replace("member_{n}", "a{n}; reboot")}
    command = make_rewriter(write_directory(tmp_path, files))(
        f"ssh pg1 {PATRONICTL} switchover --candidate pg1 "
    )
    assert shlex.split(" ".join(shlex.split(command)))[-1] == "a1; reboot"


def test_redis_switchover_uses_the_configured_port(tmp_path: Path) -> None:
    """If this fails, redis-cli would use the wrong port, or the runbook would contain the
    password.
    """
    for host in OWN_NAMES.iterdir():  # as people copy them, without etc
        shutil.copytree(host / "etc", tmp_path / host.name)
    plan = sengu.plan(tmp_path, hosts="db1", trials=1)
    cli = 'REDISCLI_AUTH="$REDIS_PASSWORD" redis-cli -h db1 -p 6390'
    assert list_commands(plan)[0].startswith(f"{cli} FAILOVER TO $(getent ahostsv4 db2")
    assert plan.steps[0].back == f"{cli} FAILOVER ABORT" and plan.steps[0].back in plan.sheet()
    assert any(
        "/var/lib/haproxy/stats" in command and "first is DOWN" in command
        for command in list_commands(plan)
    )
    assert "not-a-secret" not in plan.sheet() and "read -rs REDIS_PASSWORD" in plan.sheet()


def test_each_node_of_a_cluster_has_its_port(tmp_path: Path) -> None:
    """An operator who has to look up the port may send CLUSTER FAILOVER to the wrong node."""
    lines = [
        line
        for n in (1, 2, 3)
        for line in (
            f"{str(n) * 40} 192.0.2.{n}:7000@17000 master - 0 0 {n} connected {n}-{n}",
            f"{str(n + 3) * 40} 192.0.2.{n % 3 + 1}:7001@17001 slave {str(n) * 40} 0 0 {n} up",
        )
    ]
    names = make_rewriter(write_directory(tmp_path, {"nodes.txt": "\n".join(lines)}))
    command = names("redis-cli -h 192.0.2.2 -p PORT CLUSTER FAILOVER   # PORT: of its", "cache-1")
    assert command == "redis-cli -h 192.0.2.2 -p 7001 CLUSTER FAILOVER"


def test_postgresql_without_patroni_is_planned_from_its_standbys(tmp_path: Path) -> None:
    """If this fails, Patroni would be assumed, or the delayed replica would be promoted."""
    follows = "primary_conninfo = 'host=one user=copies port=5433'\nprimary_slot_name = '{}'\n"
    files = {
        f"{host}/var/lib/postgresql/16/shop/postgresql.auto.conf": follows.format(host)
        for host in ("late", "two")
    }
    files["late/etc/postgresql/16/shop/postgresql.conf"] = "recovery_min_apply_delay = '1h'\n"
    files |= {f"{host}/etc/hostname": f"{host}\n" for host in ("one", "two")}
    commands = "\n".join(
        list_commands(sengu.plan(write_directory(tmp_path, files), hosts="one", trials=1))
    )
    makes = "SELECT pg_create_physical_replication_slot('late', true); SELECT pg_promote()"
    assert f'ssh two runuser -u postgres -- psql -p 5433 <<< "{makes}"' in commands
    assert "cd /var/lib/postgresql/16/shop " in commands
    assert "'host=two port=5433 user=copies'" in commands


def test_consuls_leader_is_the_last_server(tmp_path: Path) -> None:
    """If this fails, the rollout would cause an unnecessary election."""
    server = 'server = true\nbootstrap_expect = 3\nnode_name = "n{n}"\nbind_addr = "192.0.2.{n}"\n'
    peers = "Node ID Address State Voter\nn2 1-2-3 192.0.2.2:8300 leader true 3\n"
    top = write_directory(tmp_path, {"n{n}/consul.hcl": server, "peers.txt": peers})
    plan = sengu.plan(top, upgrade="consul", trials=1)
    assert [line.what for line in plan.steps] == [f"upgrade consul@n{n}" for n in (1, 3, 2)]


@pytest.mark.parametrize(
    ("script", "asks"),
    [
        ("mysql -Ne 'SELECT @@read_only' | grep 0", "role:master"),
        ("# master\nmysqladmin ping", "answers"),
    ],
)
def test_a_keepalived_script_is_read(script: str, asks: str, tmp_path: Path) -> None:
    """The script's name does not show whether the virtual IP follows the master."""
    conf = (
        'vrrp_script look {\n script "/usr/local/bin/look_master.sh"\n}\n'
        "vrrp_instance one {\n priority 10{n}\n virtual_ipaddress {\n 192.0.2.9\n }\n"
        " track_script {\n look\n }\n}\n"
    )
    files = {
        "db{n}/etc/keepalived/keepalived.conf": conf,
        "db{n}/etc/my.cnf": "[mysqld]\nserver-id = {n}\nlog-bin = bin\n",
        "db{n}/usr/local/bin/look_master.sh": f"#!/bin/sh\n{script}\n",
    }
    files["db1/etc/keepalived/keepalived.conf"] = conf.replace("10{n}", "200")
    (address,) = DesignInput.of([write_directory(tmp_path, files)]).design.spec.keepalived.values()
    assert address.track_script["look"].asks == asks


@pytest.mark.parametrize(("file", "rpms"), [("etc/my.cnf", True), ("etc/mysql/my.cnf", False)])
def test_the_location_of_my_cnf_identifies_the_package_format(
    tmp_path: Path, file: str, rpms: bool
) -> None:
    """A runbook for Rocky Linux uses dnf, even without an os-release file."""
    (tmp_path / "db1" / file).parent.mkdir(parents=True)
    (tmp_path / "db1" / file).touch()
    assert is_red_hat([tmp_path]) == rpms


CART = {"h{n}/redis-cart.conf": "bind 192.0.2.{n}\nport 6379\n"}
CART |= {"h2/redis-cart.conf": "bind 192.0.2.2\nport 6379\nreplicaof 192.0.2.1 6379\n"}
CART |= {"h3/redis-cart.conf": "bind 192.0.2.3\nport 6379\nreplicaof 192.0.2.1 6379\n"}
JOBS = {"h{n}/redis-jobs.conf": "bind 192.0.2.{n}\nport 6380\nreplicaof 192.0.2.2 6380\n"}
JOBS |= {"h2/redis-jobs.conf": "bind 192.0.2.2\nport 6380\n"}
SENTINELS = {
    "h{n}/sentinel.conf": "bind 192.0.2.{n}\nsentinel monitor cart 192.0.2.1 6379 2\n"
    "sentinel monitor jobs 192.0.2.2 6380 2\n"
}
REPORTS = PATRONI.replace("shop", "reports").replace("8008", "8009").replace("5432", "5433")
MYSQLD = "[mysqld]\nbind-address=192.0.2.{n}\nport=PORT\nserver-id=PORT{n}\nlog-bin=binlog\n"


@pytest.mark.parametrize(
    ("files", "store"),
    [
        (CART | JOBS | SENTINELS, "the Redis group jobs"),
        (CART | JOBS, "another Redis group"),
        (
            {"h{n}/etc/patroni/a.yml": PATRONI, "h{n}/etc/patroni/b.yml": REPORTS},
            "the Patroni cluster",
        ),
        (
            {f"h{{n}}/{port}.cnf": MYSQLD.replace("PORT", port) for port in ("3306", "3307")},
            "a second database server",
        ),
    ],
)
def test_a_store_that_the_design_lacks_is_not_stopped(
    tmp_path: Path, files: Mapping[str, str], store: str
) -> None:
    """If this fails, a runbook would reboot a master without a handover, at no stated cost."""
    top = write_directory(tmp_path, files)
    for source in (top, sengu.parse_design(sengu.draft(top))):
        with pytest.raises(ValueError, match=f"cannot simulate {store}.* without a handover"):
            sengu.plan(source, trials=1)


def test_only_work_that_stops_another_store_is_refused(tmp_path: Path) -> None:
    """If this fails, apt would restart the other store, or no host at all could be planned."""
    top = write_directory(tmp_path, CART | JOBS | SENTINELS)
    with pytest.raises(ValueError, match="the Redis group jobs beside cart on h1, h2 and h3"):
        sengu.plan(top, upgrade="sentinel", trials=1)

    assert [step.what for step in sengu.plan(top, hosts="app1", trials=1).steps] == ["reboot app1"]


def test_each_store_of_a_design_is_handed_over() -> None:
    """If this fails, the master of a second store would be rebooted without a handover."""
    design = sengu.parse_design("""
        hosts: [a, b, c, web]
        redis: {cart: [a, b]}
        sentinel: {cart: [a, b, c]}
        postgresql: {orders: [b, a, c]}
        patroni: [orders]
        applications: {web: {instances: [web], stores: [cart, orders]}}
    """)
    steps = [step.what.split() for step in sengu.plan(design, trials=1).steps]
    assert {words[1] for words in steps if words[0] == "hand"} == {"cart", "orders"}
