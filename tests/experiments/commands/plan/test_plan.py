"""Maintenance runbooks: their order, commands, user impact and risks."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.plan.command_rewriter import CommandRewriter
from sengu.experiments.commands.plan.runbook import list_health_checks
from sengu.experiments.simulation.world.host_work import upgrade_commands
from tests.support.paths import TESTS
from tests.support.people_worlds import OperatorWorld

MEASURED = TESTS / "fidelity/data/planned-real/redis.yaml"


def test_the_master_is_handed_over_and_rebooted_last() -> None:
    """If this fails, a runbook moves the master more than once, or names no command for it."""
    plan = sengu.plan(str(MEASURED), hosts=["db1", "db2", "db3"], trials=2)
    *others, hand_over, last = [line.what for line in plan.steps]
    assert others == ["reboot db2", "reboot db3"]
    assert hand_over == "hand shop over from db1"
    assert last == "reboot db1"
    commands = plan.steps[-2].commands
    assert "redis-cli -h db1 -p 26379 SENTINEL FAILOVER shop" in commands
    # Then it waits for HAProxy to notice, and closes the connections that reconnected earlier.
    assert commands[-4:-2] == (
        "redis-cli -h db1 CONFIG SET min-replicas-to-write 0",
        "redis-cli -h db1 CONFIG REWRITE",
    )
    # A command stays on one line however long it is, so that it can be copied.
    assert all(f" 3  {command}\n" in str(plan) for command in commands)
    assert plan.writes_stop_s < plan.careless_s
    assert plan.writes_lost == 0
    assert "Check the masters: shop on db1." in str(plan)
    assert plan.dangers == {"db1": ("db2", "db3"), "db2": ("db1",), "db3": ("db1",)}


def test_patroni_is_upgraded_while_it_is_paused() -> None:
    """The procedure in Patroni's manual costs no writes; a switchover costs about 8 s."""
    plan = sengu.plan("patroni-haproxy", upgrade="patroni", trials=1)
    assert [line.what for line in plan.steps] == [
        "pause pg: no failover meanwhile",
        *(f"upgrade patroni@{host}" for host in "bca"),
        "resume pg",
    ]
    assert plan.steps[0].commands == (
        "ssh a patronictl -c /etc/patroni/config.yml pause --wait pg",
    )
    assert plan.steps[1].commands[-1] == "ssh b systemctl restart patroni"
    assert plan.writes_stop_s == 0 < plan.careless_s
    assert len(plan.frame) == len(plan.steps)


def test_an_upgrade_of_sentinel_counts_the_restart_of_redis() -> None:
    """Debian's packages of the two must have the same version, so apt restarts Redis too."""
    plan = sengu.plan(str(MEASURED), upgrade="sentinel", trials=1)
    assert [line.what for line in plan.steps] == [f"upgrade redis@db{n}" for n in (2, 3, 1)]
    assert plan.writes_stop_s > 0


def test_the_command_prints_the_plan(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, scripts would get no steps from --json, or a misspelt program would be
    accepted.
    """
    words = ["plan", "patroni-haproxy", "--host", "b", "--repeat", "1"]
    assert main([*words, "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    (line,) = output["steps"]
    assert line["commands"][0].startswith("ssh b etcdctl move-leader $(ssh c etcdctl ")
    assert line["commands"][1] == "ssh b systemctl reboot"
    assert line["commands"][2].endswith("# until it answers running or degraded")
    assert main(words) == 0
    # With one trial, the worst and the median are identical.
    assert "Users cannot write for 0 s in total (at worst 0 s)" in capsys.readouterr().out
    assert main(["plan", "patroni-haproxy", "--upgrade", "patrony"]) == 2
    assert "did you mean 'patroni'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("design", "process", "commands"),
    [
        (
            "patroni-haproxy",
            "postgresql@b",
            [
                'ssh b \'apt-get update && apt-get install --only-upgrade "postgresql-*" '
                "--download-only'",
                "ssh b systemctl stop patroni",
                "ssh b 'apt-get install --only-upgrade \"postgresql-*\"'",
                "ssh b systemctl start patroni",
            ],
        ),
        (
            "patroni-haproxy",
            "etcd@b",
            ["ssh b 'apt-get update && apt-get install --only-upgrade etcd-server'"],
        ),
        # The Redis and Sentinel packages must have the same version.
        (
            str(MEASURED),
            "redis@db1",
            [
                "ssh db1 'apt-get update && apt-get install --only-upgrade redis-server "
                "redis-sentinel'"
            ],
        ),
    ],
)
def test_an_upgrade_uses_debian_unit_and_package_names(
    design: str, process: str, commands: list[str]
) -> None:
    """If this fails, the unit would not exist, or a program would be down while apt downloads."""
    assert [*upgrade_commands(sengu.design(design).spec, process)] == commands


def list_switchover_commands(
    design: str, store: str, *sets: str, fenced: str = " fenced"
) -> tuple[str, ...]:
    """Return the commands of a simulated switchover."""
    fault = f"switchover {store} at 60s{fenced}"
    world = OperatorWorld(design, *sets, faults=(fault,), on_call=False)
    world.run_until(120.0)
    return world.world.runbooks[store].take_commands()


def test_patronictl_gets_its_configuration_file() -> None:
    """If this fails, the command would find no configuration, or would not be installed on that
    host.
    """
    (command,) = list_switchover_commands("patroni-3-hosts", "pg", fenced="")
    assert command.startswith("ssh b patronictl -c /etc/patroni/config.yml switchover pg ")


def test_each_sentinel_group_has_its_own_health_check() -> None:
    """SENTINEL SLAVES takes one name, and only that of a Redis master."""
    checks = [
        check for check in list_health_checks(sengu.design("deck-full").spec) if "SENTINEL" in check
    ]
    assert [one.partition(" slaves ")[2].partition(" |")[0] for one in checks] == ["foo", "bar"]


def test_a_redis_cluster_has_a_health_check() -> None:
    """If this fails, operators would continue while a shard has no master."""
    (check,) = list_health_checks(sengu.design("redis-cluster-3-hosts").spec)
    assert check.startswith("redis-cli --cluster call a:6379 INFO replication")


def test_an_old_redis_gets_the_old_command_names() -> None:
    """If this fails, the runbook would have commands that the server does not know."""
    commands = list_switchover_commands("deck-redis", "foo")
    assert commands[0] == "redis-cli -h a01 CONFIG SET min-slaves-to-write 100"
    asks = "redis-cli -h a01 -p 26379 SENTINEL get-master-addr-by-name foo"
    assert f"redis-cli -h a01 SLAVEOF $({asks})" in commands


def test_a_manual_switchover_repoints_all_replicas() -> None:
    """If this fails, a third server would follow the old master, or a reboot would create two
    masters.
    """
    sets = ("sentinel={}", "operator=null", "redis.shop.min-replicas-to-write=1")
    sets += ("applications.direct.stores.shop.resolver=fixed", "redis.shop.version=6.0.16")
    commands = list_switchover_commands(str(MEASURED), "shop", *sets)
    assert "redis-cli -h db3 REPLICAOF db2 6379" in commands
    assert "redis-cli -h db1 CONFIG SET min-replicas-to-write 1" in commands
    assert {command for command in commands if command.endswith("CONFIG REWRITE")} == {
        f"redis-cli -h {host} CONFIG REWRITE" for host in ("db2", "db1", "db3")
    }


def test_a_mysql_switchover_is_complete() -> None:
    """If this fails, a lagging replica would lose writes, or clients would stay with the old
    master.
    """
    commands = list_switchover_commands("deck-mysql", "foo-db")
    words = (
        '-h db01 -e "SET GLOBAL read_only = 1',
        "ssh admin01 ./deregister-master-db.sh db01 3306 db02 3306",
        "AFTER_GTIDS",
        "RESET SLAVE ALL",
        "-h db01 -e \"SET GLOBAL read_only = 1; STOP SLAVE; CHANGE MASTER TO MASTER_HOST='db02'",
        "ssh admin01 ./register-master-db.sh db01 3306 db02 3306",
        "SELECT CONCAT('KILL '",
        "stop mysqlfailover",
        "--master=db02 --slaves=db01",
        "start mysqlfailover",
    )
    places = [next(n for n, command in enumerate(commands) if word in command) for word in words]
    assert places[2:] == sorted(places[2:]) and places[0] == 0


def test_mysql_without_gtids_gets_a_binlog_position() -> None:
    """If this fails, MASTER_AUTO_POSITION would fail with error 1777 in the middle of the
    switchover.
    """
    commands = list_switchover_commands(
        "deck-mysql", "foo-db", "mysql.foo-db.gtid-mode=no", "mysqlfailover={}"
    )
    assert not any("AUTO_POSITION" in command or "GTIDS" in command for command in commands)
    reads, lets_write, follows = (
        next(n for n, one in enumerate(commands) if word in one)
        for word in ("AT=$(mysql -h db02", 'db02 -e "SET GLOBAL read_only = 0', "PASSWORD', $AT;")
    )
    assert reads < lets_write < follows


def test_postgresql_without_patroni_makes_its_old_primary_a_standby() -> None:
    """If this fails, the old primary stays down, or waits forever as an orphaned standby."""
    alone = ("patroni={}", "etcd=null", "postgresql.pg.restart=null", "operator=null")
    commands = list_switchover_commands("patroni-3-hosts", "pg", *alone)
    stops, promotes, follows, starts, other = commands
    # Stopping postgresql.service would not wait until the WAL is sent.
    assert stops == "ssh a \"systemctl stop 'postgresql@*'\""
    assert promotes == 'ssh b runuser -u postgres psql <<< "SELECT pg_promote()"'
    assert "touch standby.signal" in follows and "host=b " in follows
    assert starts == "ssh a systemctl start postgresql"
    assert other.startswith("ssh c runuser -u postgres psql <<<") and "host=b " in other


PATCH_NIGHT = MEASURED.parent.parent / "patch-night/patch.yaml"


@pytest.mark.slow
def test_a_redis_master_behind_haproxy_is_handed_over_before_its_reboot() -> None:
    """Without replicaof in its file, the host boots as a master, and HAProxy sends clients to both.

    On real servers (Redis 7.0.15, HAProxy 2.6.12) two masters took writes for 10 s, and 221 writes
    were lost, where the runbook had predicted none.
    """
    plan = sengu.plan(str(PATCH_NIGHT), hosts=["redis1", "lb2"], trials=1)
    *_, hands_over, reboots = plan.steps
    assert (hands_over.what, reboots.what) == ("hand sessions over from redis1", "reboot redis1")
    assert hands_over.commands[-3:-1] == (
        "redis-cli -h redis1 CONFIG REWRITE",
        "ssh lb1 'echo show stat | socat - /run/haproxy/admin.sock | cut -d, -f1,2,18'"
        "   # until redis1 is DOWN",
    )
    assert (plan.two_masters_s, plan.writes_lost) == (0.0, 0)
    assert "lets two masters accept writes for" in " ".join(str(plan).split())


def test_a_directory_of_files_yields_a_runbook() -> None:
    """If this fails, a host would be missing, or the backup of a virtual IP would reboot after its
    holder.
    """
    plan = sengu.plan(PATCH_NIGHT.parent / "hosts", hosts=["lb1", "lb2"], trials=1)
    assert [line.what for line in plan.steps] == ["reboot lb2", "reboot lb1"]
    assert "- [ ] `ssh lb2 systemctl reboot`\n" in plan.sheet()
    # It takes the address back some seconds after its start, which breaks connections again.
    assert plan.steps[1].commands[-1].endswith("# until it has 10.20.1.30")


ADDRESS = """vrrp_instance web {{
  virtual_router_id 51
  priority {}
  virtual_ipaddress {{ 192.0.2.100 }}
}}
"""


def test_proxies_without_a_database_can_be_planned(tmp_path: Path) -> None:
    """If this fails, a user with only HAProxy and keepalived would be asked for a database's
    files.
    """
    lines = "".join(f"  server w{n} 192.0.2.{n}:80 check\n" for n in (1, 2))
    for host, priority in {"lb1": 101, "lb2": 100}.items():
        (tmp_path / host).mkdir()
        (tmp_path / host / "haproxy.cfg").write_text(f"listen web\n  mode http\n{lines}")
        (tmp_path / host / "keepalived.conf").write_text(ADDRESS.format(priority))
    plan = sengu.plan(tmp_path, trials=1)
    # The web servers have no files here, so they are skipped.
    assert [line.what for line in plan.steps] == ["reboot lb2", "reboot lb1"]
    assert {"w1", "w2"} < {*plan.left_out}
    assert 0 < plan.writes_stop_s < 5 and "Users are not served for" in str(plan)
    assert any("ip -br -4 address" in check for check in plan.healthy_again)


def test_commands_use_the_names_in_the_files() -> None:
    """If this fails, the commands would name a wrong file, member or systemd unit."""
    design_input = DesignInput.of([PATCH_NIGHT.parent / "hosts"])
    design = design_input.design
    assert {"db1", "db2", "db3", "lb1", "lb2", "redis1"} < {*design.spec.hosts}
    names = CommandRewriter(design, design_input.deployment)
    words = "switchover 17-main --candidate {} --force"
    usual = f"ssh db2 patronictl -c /etc/patroni/config.yml {words.format('db2')}"
    own = f"ssh db2 patronictl -c /etc/patroni/17-main.yml {words.format('db2')}"
    assert names(usual) == own
    assert names("ssh db1 systemctl stop patroni") == "ssh db1 systemctl stop patroni@17-main"


def test_a_managed_database_is_left_to_its_provider() -> None:
    """If this fails, the runbook would have commands for Aurora's hosts, which have no shell."""
    plan = sengu.plan("aurora", trials=1)
    assert {line.what for line in plan.steps} == {"reboot web1", "reboot web2"}
    assert "Skipped because their provider manages them: db1, db2." in " ".join(str(plan).split())
    with pytest.raises(ValueError, match="db1 is managed by its provider, aurora"):
        sengu.plan("aurora", hosts=["db1"])


def test_a_file_that_names_no_host_has_a_plan(tmp_path: Path) -> None:
    """If this fails, sengu plan would crash on a my.cnf, which names no host to reboot."""
    (tmp_path / "my.cnf").write_text("[mysqld]\nserver-id = 1\nlog-bin = mysql-bin\n")
    plan = sengu.plan(tmp_path / "my.cnf", trials=1)
    assert {"reboot db1", "reboot db2"} <= {line.what for line in plan.steps}


def test_an_upgrade_repeats_the_warning_of_its_guide() -> None:
    """If this fails, a rolling upgrade of PostgreSQL 14 to 17 would leave no standby and no
    rollback.
    """
    plan = sengu.plan("patroni-3-hosts", upgrade="postgresql", hosts=["b"], trials=1)
    assert "pg_upgrade" in str(plan) and "pg_upgrade" in plan.sheet()


def test_mysql_8_gets_the_new_command_names() -> None:
    """If this fails, the switchover would stop halfway, because 8.4 lacks CHANGE MASTER TO and SHOW
    SLAVE STATUS.
    """
    sets = ("mysql.foo-db.version=8.4", "mysqlfailover={}")
    commands = list_switchover_commands("deck-mysql", "foo-db", *sets)
    assert any("CHANGE REPLICATION SOURCE TO SOURCE_HOST='db02'" in command for command in commands)
    assert not any(" SLAVE" in one or "MASTER_" in one for one in commands)
    # Without a program that promotes, the old master must refuse writes after its reboot, too.
    assert 'mysql -h db01 -e "SET PERSIST read_only = 1"' in commands


def test_the_nodes_of_a_cluster_are_read_as_one_cluster(tmp_path: Path) -> None:
    """If this fails, six nodes.conf files would be read as six clusters, with 18 masters."""
    ids = [str(number) * 40 for number in (1, 2, 3)]
    lines = [
        f"{one} 10.0.0.{n}:7000@17000 master - 0 0 {n} connected {n * 5000}-{n * 5000 + 4999}"
        for n, one in enumerate(ids)
    ]
    for host in "ab":
        (tmp_path / f"{host}.conf").write_text("\n".join([*lines, "vars currentEpoch 6"]) + "\n")
    given = DesignInput.of([tmp_path / "a.conf", tmp_path / "b.conf"])
    assert [*given.design.spec.redis_cluster] == ["cache"]


PAIR = """
hosts: {dc: [db1, db2, web]}
mysql: {shop: [db1, db2]}
keepalived: {vip: {priority: {db1: 101, db2: 100}}}
applications: {app: {instances: [web], stores: {shop: {resolver: keepalived}}}}
"""


def test_an_untracked_virtual_ip_is_moved_by_hand() -> None:
    """If this fails, users would wait for a whole boot, or write to a server that was never
    promoted.
    """
    plan = sengu.plan(sengu.parse_design(PAIR), hosts=["db1", "db2"], trials=1)
    _, switchover, _, back = plan.steps
    assert "ssh db1 systemctl stop keepalived" in switchover.commands
    assert switchover.commands[-1] == "ssh db1 systemctl disable keepalived"
    # db1 takes the address once its keepalived runs, so it must be the master by then.
    assert back.what == "hand shop over from db2 to db1"
    assert back.commands[-1] == "ssh db1 systemctl enable keepalived"
    assert plan.writes_stop_s < 10 and plan.writes_lost == 0 < plan.careless_lost


def test_a_helpful_setting_is_recommended_first() -> None:
    """If this fails, the setting would not be named, or would not have the predicted effect."""
    design, hosts = sengu.parse_design(PAIR), ["db1", "db2"]
    plan = sengu.plan(design, hosts=hosts, trials=1)
    assert plan.notes.saving is not None
    improved = sengu.plan(design, hosts=hosts, trials=1, settings=plan.notes.saving.change.settings)
    assert improved.writes_stop_s < plan.writes_stop_s - 3 and improved.notes.saving is None
    effect = f"in each keepalived. Then users cannot write for {improved.writes_stop_s:g} s."
    assert f"- [ ] Recommended first: Set nopreempt and state BACKUP {effect}" in plan.sheet()


def test_each_store_gets_its_own_strategy() -> None:
    """If this fails, a store whose clients cannot fail over would dictate the strategy of the
    others.
    """
    design = sengu.parse_design("""
hosts: {dc: [a, b, r1, r2, web]}
postgresql: {orders: [a, b]}
redis: {cache: [r1, r2]}
applications:
  shop: {instances: [web], stores: {orders: {resolver: hosts}, cache: {resolver: fixed}}}
""")
    steps = [line.what for line in sengu.plan(design, hosts=["a", "r1"], trials=1).steps]
    assert steps == ["hand orders over from a to b", "reboot a", "reboot r1"]


def test_consuls_leader_goes_last_and_failing_calls_count() -> None:
    """If this fails, each server would cause an election, or the runbook would predict no
    impact.
    """
    plan = sengu.plan(
        MEASURED.parent.parent / "run-sheets/consul.yaml", upgrade="consul", masters="db2", trials=1
    )
    hosts = [line.what.partition("@")[2] for line in plan.steps]
    assert hosts == ["db1", "db3", "db2", "lb1"]
    assert plan.steps[2].writes_stop_s > 3
    assert plan.steps[2].back == "ssh db2 apt-get install --allow-downgrades consul=VERSION"


def test_a_consul_server_regains_its_vote_before_the_next_stops() -> None:
    """If this fails, Patroni would lose its quorum, because Autopilot removes a rebooting server
    from the voters.
    """
    design = sengu.parse_design("""
hosts: {dc: [a, b, c, web]}
postgresql: {orders: [a, b, c]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
consul: {servers: [a, b, c]}
applications: {shop: {instances: [web], stores: [orders]}}
""")
    assert sengu.plan(design, hosts=["a", "b", "c"], trials=1).writes_stop_s < 20
