"""Options of the real programs that change a failure's cost, each compared with its default."""

import pytest

from sengu.experiments.spec.errors import SpecError
from sengu.models.consul.spec import DnsConfigSpec, Era
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.redis.spec import RedisSpec
from sengu.sim.engine import Engine
from tests.support.consul_worlds import ConsulWorld
from tests.support.mysql_worlds import MySqlWorld, make_mysql_spec
from tests.support.redis_worlds import RATE_PER_S, RedisWorld
from tests.support.sentinel_worlds import log_of, only, trial
from tests.support.shipped_specs import design_of

ENGINES = ("naive", "fast", "audit")
NAME = "master.foo-redis.service.dc1.consul"


def _count_writes_lost_at_power_off(appendfsync: str) -> float:
    options = RedisSpec.model_validate({"appendonly": True, "appendfsync": appendfsync})
    world = RedisWorld(1, options, boot_s=5.0)
    world.run(100.0)
    world.do(world.servers["r1"].process.host.power_off)
    world.run(1.0)
    return world.history.lost


def test_appendfsync_bounds_the_loss_at_a_power_failure() -> None:
    """If this fails, the safest setting would lose as many writes as the others."""
    everysec = _count_writes_lost_at_power_off("everysec")
    assert 0 < everysec <= RATE_PER_S
    assert _count_writes_lost_at_power_off("always") == 0
    assert _count_writes_lost_at_power_off("no") == pytest.approx(30 * everysec)


@pytest.mark.parametrize("engine", ENGINES)
def test_skip_slave_start_needs_an_operator(engine: Engine) -> None:
    """If this fails, a replica that is not replicating would count as protection."""
    world = MySqlWorld(2, make_mysql_spec(skip_slave_start=True), engine=engine)
    world.run(10.0)
    slave = world["db02"]
    assert slave.io_thread.is_receiving
    world.do(slave.process.kill)
    world.run(300.0)
    assert world.is_open("db02")
    assert (slave.io_thread.running, slave.sql_running) == ("No", False)
    world.do(slave.start_slave)
    world.run(1.0)
    assert slave.io_thread.is_receiving and slave.sql_running


def test_super_read_only_switches_read_only_on() -> None:
    """If this fails, a promoted replica would accept writes that the real one rejects."""
    slave = make_mysql_spec(version="5.7", super_read_only=True)
    world = MySqlWorld(2, specs={"db02": slave})
    assert (world["db01"].read_only, world["db02"].read_only) == (False, True)


def test_super_read_only_is_refused_where_unsupported() -> None:
    """If this fails, a design that the real programs reject would be simulated."""
    with pytest.raises(ValueError, match=r"which needs 5\.7\.8"):
        MySqlSpec(master="a", super_read_only=True)
    monitored = ("mysql.foo-db.version=5.7", "mysqlfailover.monitor.version=1.6.5")
    with pytest.raises(SpecError, match="drops a table on each replica at start"):
        design_of("deck-mysql", (*monitored, "mysql.foo-db.super-read-only=yes"))


@pytest.mark.parametrize(
    ("era", "options", "answers_s"),
    [
        ("2015", {}, 0),
        ("2015", {"allow-stale": True}, 5),
        ("2015", {"allow-stale": True, "max-stale": "1min"}, 60),
        ("new", {}, 3600),
        ("new", {"allow-stale": False}, 0),
    ],
)
def test_allow_stale_sets_how_long_names_resolve_without_a_leader(
    era: Era, options: dict[str, object], answers_s: int
) -> None:
    """Without a leader, Consul answers DNS queries only for as long as its options allow."""
    dns_config = DnsConfigSpec.model_validate(options)
    world = ConsulWorld("abcde", 3, era=era, redis="de", dns_config=dns_config)
    world.run(50.0)
    for host in "ab":
        world.processes[host].stop()
    statuses = []
    for _ in range(3600):
        world.run(1.0)
        statuses.append(world.cluster.dns.answer(NAME, "e").status)
    assert statuses.count("noerror") == pytest.approx(answers_s, abs=1)
    assert statuses == sorted(statuses)


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("limit_s", [0, 15])
def test_a_loading_master_has_a_time_limit(limit_s: int, engine: Engine) -> None:
    """If this fails, a restarted master with much data would be failed over too soon, or never."""
    sets = (
        "redis.foo.appendonly=yes",
        "redis.foo.dataset.load-time=5min",
        f"sentinel.foo.master-reboot-down-after-period={limit_s}s",
    )
    log = log_of(trial("restart redis@a at 60s after 1s", until_s=200, sets=sets, engine=engine))
    if not limit_s:
        assert log.first("+sdown") is None
        return
    noticed, down = only(log.first("+reboot")), only(log.first("+sdown"))
    assert down.at_s - noticed.at_s == pytest.approx(limit_s, abs=0.2)
    assert log.first("+switch-master") is not None
