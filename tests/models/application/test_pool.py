"""Connection pools: when names are looked up, and what does or does not break a connection."""

from collections import Counter

import pytest
from pydantic import ValidationError

import sengu
from sengu.models.application.clients import CLIENTS
from sengu.models.application.spec import StoreUseSpec
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.application_worlds import READ_S, RETRY_S, FakeServer, PoolWorld

FEW_NS = 1e-6


def connection_events(world: PoolWorld) -> list[tuple[float, str]]:
    return [(at_s, str(fields["server"])) for at_s, fields in world.events("connected")]


def disconnections(world: PoolWorld) -> list[tuple[float, str]]:
    return [(at_s, str(fields["reason"])) for at_s, fields in world.events("disconnected")]


def test_a_name_is_looked_up_only_without_a_connection() -> None:
    """If this fails, a pool follows a name at once, and never writes to a demoted master."""
    world = PoolWorld()
    before = world.lookups
    world.at(1.0, lambda: world.resolve_to(world.servers[1]))
    world.run_until(30.0)
    assert world.pool.write_target is world.servers[0]
    assert world.lookups == before
    world.at(30.5, world.servers[0].process.kill)
    world.run_until(40.0)
    assert disconnections(world) == [(30.5, "closed")]
    assert [server for _, server in connection_events(world)] == ["program@db2"]


@pytest.mark.parametrize("condition", ["readonly", "demoted"])
def test_an_error_reply_keeps_the_connection(condition: str) -> None:
    """If this fails, READONLY makes a pool find the new master by itself."""
    world = PoolWorld()
    world.resolve_to(world.servers[1])

    def turn() -> None:
        world.servers[0].accepts = False
        world.servers[0].is_master = condition != "demoted"

    world.at(1.0, turn)
    world.run_until(600.0)
    assert world.pool.server is world.servers[0]
    assert world.pool.reached_server is world.servers[0]
    assert world.pool.write_target is None and not world.pool.is_serving
    assert not disconnections(world)


def test_an_unanswered_write_drops_the_connection() -> None:
    """If this fails, clients stay connected to a primary for as long as it has no quorum."""
    world = PoolWorld()
    world.resolve_to(world.servers[1])

    def hold() -> None:
        world.servers[0].accepts, world.servers[0].blocks_writes = False, True

    world.at(1.0, hold)
    world.run_until(20.0)
    assert [reason for _, reason in disconnections(world)] == ["timeout"]
    assert world.pool.write_target is world.servers[1]


def test_dropped_clients_connect_again_after_the_retry_interval() -> None:
    """If this fails, CLIENT KILL does not move a pool off a demoted master."""
    world = PoolWorld()

    def kill_clients() -> None:
        world.servers[0].disconnections += 1

    world.at(10.0, kill_clients)
    world.run_until(20.0)
    assert disconnections(world) == [(10.0, "closed")]
    assert connection_events(world) == [(pytest.approx(10.0 + RETRY_S), "program@db1")]


def test_a_refused_attempt_fails_at_once_and_is_retried() -> None:
    """If this fails, a client waits for a timeout although its connection is refused."""
    world = PoolWorld()
    process = world.servers[0].process
    world.at(10.0, process.kill)
    world.at(15.25, process.start)
    world.run_until(30.0)
    assert disconnections(world) == [(10.0, "closed")]
    # Attempts are made at 11, 12, ...; the first after 15.25 succeeds.
    assert connection_events(world) == [(pytest.approx(16.0, abs=FEW_NS), "program@db1")]


def test_silence_costs_the_read_timeout_and_then_connect_timeouts() -> None:
    """If this fails, a dead host is noticed as quickly as a dead process."""
    world = PoolWorld()
    world.at(10.0, world.hosts["db1"].pause)
    world.at(31.5, world.hosts["db1"].resume)
    world.run_until(60.0)
    noticed_s = 10.0 + READ_S
    assert disconnections(world) == [(pytest.approx(noticed_s), "timeout")]
    # Attempts of 3 s each, a second apart: from 15, 19, 23, 27, 31; the second SYN gets through.
    assert connection_events(world) == [(pytest.approx(32.016, abs=FEW_NS), "program@db1")]


def test_a_short_silence_keeps_the_connection() -> None:
    """If this fails, a pause shorter than the read timeout causes a reconnection."""
    world = PoolWorld()
    process = world.servers[0].process
    world.at(10.0, process.hang)
    world.at(10.0 + READ_S - 0.1, process.end_hang)
    world.run_until(60.0)
    assert not disconnections(world)
    assert world.pool.write_target is world.servers[0]


def test_a_connection_to_a_hung_process_opens_and_times_out() -> None:
    """If this fails, SIGSTOP looks like a dead host, although the kernel accepts connections."""
    world = PoolWorld()
    world.at(10.0, world.servers[0].process.hang)
    world.run_until(30.0)
    times = [at_s for at_s, _ in disconnections(world)]
    assert times == pytest.approx([14.0, 19.0, 24.0, 29.0])
    assert {reason for _, reason in disconnections(world)} == {"timeout"}
    assert len(connection_events(world)) == 3


@pytest.mark.parametrize("obstacle", ["recovering", "refuses_logins"])
def test_a_refusing_server_gets_no_connections(obstacle: str) -> None:
    """If this fails, a mysqld in crash recovery, or with too many connections, serves clients."""
    world = PoolWorld()
    server = world.servers[0]

    def stop() -> None:
        setattr(server, obstacle, True)
        server.disconnections += 1

    world.at(10.0, stop)
    world.at(50.5, lambda: setattr(server, obstacle, False))
    world.run_until(49.0)
    assert world.pool.server is None
    world.run_until(60.0)
    assert connection_events(world) == [(pytest.approx(51.0, abs=FEW_NS), "program@db1")]


def test_open_connections_survive_too_many_connections() -> None:
    """If this fails, error 1040 breaks established connections."""
    world = PoolWorld()
    world.at(10.0, lambda: setattr(world.servers[0], "refuses_logins", True))
    world.run_until(60.0)
    assert world.pool.write_target is world.servers[0]


def test_a_slow_failed_lookup_delays_the_next_attempt() -> None:
    """If this fails, an unresponsive name server (2 x 5 s) does not delay a client."""
    world = PoolWorld()
    world.at(9.0, lambda: world.resolve_to(wait_ns=from_seconds(10.0)))
    world.at(10.0, world.servers[0].process.kill)
    world.at(10.5, world.servers[0].process.start)
    world.at(15.0, lambda: world.resolve_to(world.servers[0]))
    world.run_until(60.0)
    # The lookup that started at 11 s ends at 21 s, and the next attempt follows a second later.
    assert connection_events(world) == [(pytest.approx(22.0, abs=FEW_NS), "program@db1")]


def test_an_empty_name_is_retried_each_interval() -> None:
    """If this fails, a name that was missing for a while is not found when it returns."""
    world = PoolWorld()
    world.at(9.0, world.resolve_to)
    world.at(10.0, world.servers[0].process.kill)
    world.at(20.25, lambda: world.resolve_to(world.servers[1]))
    world.run_until(60.0)
    assert connection_events(world) == [(pytest.approx(21.0, abs=FEW_NS), "program@db2")]


def test_a_role_check_rejects_a_replica() -> None:
    """If this fails, a Sentinel client writes to a server that reports being a replica."""
    world = PoolWorld()
    world.resolve_to(world.servers[1], checks_role=True)
    world.servers[1].is_master = False
    world.at(10.0, world.servers[0].process.kill)
    world.at(20.25, lambda: setattr(world.servers[1], "is_master", True))
    world.run_until(19.0)
    assert world.pool.server is None
    world.run_until(30.0)
    assert connection_events(world) == [(pytest.approx(21.0, abs=FEW_NS), "program@db2")]


def test_addresses_are_chosen_with_their_probabilities() -> None:
    """If this fails, the records of a name are not chosen with the resolver's probabilities."""
    world = PoolWorld(servers=3)
    shares = (0.5, 0.3, 0.2)
    world.resolve_to(*world.servers, shares=shares)

    def reject_clients() -> None:
        for server in world.servers:
            server.disconnections += 1

    turns = 2000
    for turn in range(turns):
        world.at(10.0 + 2 * turn, reject_clients)
    world.run_until(10.0 + 2 * turns)
    chosen = Counter(server for _, server in connection_events(world))
    assert sum(chosen.values()) == turns
    for server, share in zip(world.servers, shares, strict=True):
        three_sigma = 3 * (share * (1 - share) / turns) ** 0.5
        assert chosen[server.address] / turns == pytest.approx(share, abs=three_sigma)


def test_without_shares_all_addresses_are_equal() -> None:
    """If this fails, an answer without probabilities is not a round robin."""
    world = PoolWorld(servers=2)
    world.resolve_to(*world.servers)

    def reject_clients() -> None:
        for server in world.servers:
            server.disconnections += 1

    for turn in range(1000):
        world.at(10.0 + 2 * turn, reject_clients)
    world.run_until(2010.0)
    chosen = Counter(server for _, server in connection_events(world))
    assert chosen["program@db1"] == pytest.approx(500, abs=3 * 250**0.5)


def test_a_dead_instance_loses_its_connection_and_finds_the_new_master() -> None:
    """If this fails, restarting an application does not free a stuck pool."""
    world = PoolWorld()
    world.servers[0].accepts = False
    world.resolve_to(world.servers[1])
    process = world.application.process
    world.at(10.0, process.kill)
    world.at(15.0, process.start)
    world.run_until(14.0)
    assert world.pool.server is None and world.application.success_share == 0.0
    world.run_until(20.0)
    ((at_s, server),) = connection_events(world)
    assert server == "program@db2"
    assert 15.0 <= at_s <= 15.0 + RETRY_S
    assert world.application.success_share == 1.0


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_engines_agree_about_a_pool(engine: str) -> None:
    """If this fails, a guard of the pool reads state that is not observable."""

    def run_and_trace(engine_name: str) -> list[str]:
        world = PoolWorld(servers=3, engine=engine_name)  # type: ignore[arg-type]
        world.resolve_to(*world.servers, shares=(0.2, 0.3, 0.5))
        processes = [server.process for server in world.servers]
        world.at(10.0, processes[0].kill)
        world.at(12.3, processes[2].hang)
        world.at(13.1, processes[1].kill)
        world.at(20.0, processes[2].end_hang)
        world.at(33.0, world.application.process.hang)
        world.at(35.0, processes[2].kill)
        world.at(39.0, processes[0].start)
        world.at(50.0, world.application.process.end_hang)
        world.run_until(90.0)
        return [str(record) for record in world.trace.records]

    assert run_and_trace(engine) == run_and_trace("fast")
    assert len(run_and_trace("fast")) > 10


def test_a_pool_leaves_a_read_only_server_if_configured() -> None:
    """If this fails, a pool stays on a demoted master, or leaves it needlessly."""
    for leaves, expected in ((True, "db2"), (False, "db1")):
        world = PoolWorld(options={"leaves_on_read_only": leaves})
        old, new = world.servers

        def demote(world: PoolWorld = world, old: FakeServer = old, new: FakeServer = new) -> None:
            old.accepts, old.is_master, old.read_only = False, False, True
            world.resolve_to(new)

        world.at(10.0, demote)
        world.run_until(13.0)
        assert world.pool.server is not None
        assert world.pool.server.process.host.name == expected


def test_a_pool_replaces_old_connections() -> None:
    """If this fails, max-lifetime moves a pool off a demoted master too early, or never."""
    departures = []
    for seed in range(20):
        world = PoolWorld(options={"max_lifetime": from_seconds(100.0)}, seed=seed)
        world.at(50.0, lambda world=world: world.resolve_to(world.servers[1]))
        world.run_until(300.0)
        assert world.pool.server is world.servers[1]
        (moved,) = [record for record in world.trace.records if record.event == "connected"]
        departures.append(to_seconds(moved.time_ns) - 50.0)
    assert 0.0 < min(departures) < 25.0
    assert 75.0 < max(departures) <= 100.0


def test_a_client_supplies_its_timeouts() -> None:
    """If this fails, `client` applies defaults that differ from those of the real library."""
    plain = {"resolver": "fixed", "write-rate": "5/s"}
    hikari = StoreUseSpec.model_validate({**plain, "client": "hikaricp", "read-timeout": "1s"})
    assert hikari.read_timeout == from_seconds(1.0)
    assert hikari.connect_timeout == from_seconds(10.0)
    assert hikari.max_lifetime == from_seconds(1800.0)
    redis = StoreUseSpec.model_validate({**plain, "client": "redis-py"})
    assert redis.retry_interval == from_seconds(0.2)
    with pytest.raises(ValidationError, match="connect-timeout"):
        StoreUseSpec.model_validate(plain)


@pytest.mark.parametrize("client", CLIENTS)
def test_every_client_is_complete(client: str) -> None:
    """If this fails, a design that names a client must still set options itself."""
    use = {"resolver": "fixed", "write-rate": "5/s", "client": client}
    spec = StoreUseSpec.model_validate(use)
    assert spec.min_idle <= spec.pool_size


def test_a_design_may_name_a_client() -> None:
    """If this fails, a client's defaults are not valid values for a design file."""
    stores = {"pg": {"write-rate": "0.01/s", "client": "sqlalchemy"}}
    design = {
        "hosts": {"a": {}, "b": {}, "web": {}},
        "postgresql": {"pg": {"primary": "a", "replicas": ["b"]}},
        "applications": {"app": {"instances": ["web"], "stores": stores}},
    }
    use = sengu.design(design).spec.applications["app"].stores["pg"]
    assert use.retry_interval == from_seconds(100.0)


def test_only_a_client_of_sentinels_leaves_a_read_only_server() -> None:
    """If this fails, redis-py leaves a replica behind a proxy; the real one stays connected."""
    for resolver, leaves in (("fixed", False), ("sentinel", True)):
        use = {"resolver": resolver, "write-rate": "5/s", "client": "redis-py"}
        assert StoreUseSpec.model_validate(use).leaves_on_read_only is leaves


@pytest.mark.parametrize(("lost_s", "connected_s"), [(5.0, 5.113), (10.0, 11.27)])
@pytest.mark.parametrize("obstacle", ["host", "path"])
def test_an_attempt_succeeds_when_the_link_recovers(
    lost_s: float, connected_s: float, obstacle: str
) -> None:
    """Measured with a 30 s timeout: connected after 5.1 s of a 5 s loss, and 11.2 s of 10 s."""
    options = {"connect_timeout": from_seconds(30.0), "read_timeout": 1, "retry_interval": 1}
    world = PoolWorld(options=options)
    path = world.network.fault_path("web", "db1")

    def lose(turn: int) -> None:
        if obstacle == "path":
            path.dropping += turn
        elif turn > 0:
            world.hosts["db1"].pause()
        else:
            world.hosts["db1"].resume()

    world.at(10.0, lambda: lose(1))
    world.at(10.0 + lost_s, lambda: lose(-1))
    world.run_until(60.0)
    assert connection_events(world) == [
        (pytest.approx(10.0 + connected_s, abs=0.001), "program@db1")
    ]


def test_an_attempt_does_not_follow_a_name() -> None:
    """If this fails, a connection attempt in progress switches to a new address."""
    options = {"connect_timeout": from_seconds(30.0), "read_timeout": 1, "retry_interval": 1}
    world = PoolWorld(options=options)
    world.at(10.0, world.hosts["db1"].pause)
    world.at(15.0, lambda: world.resolve_to(world.servers[1]))
    world.run_until(60.0)
    assert connection_events(world) == [(pytest.approx(40.0, abs=0.001), "program@db2")]


def recovery_time_s(
    options: dict[str, object], moved_s: float = 5.0, watched_s: float = 75.0
) -> float:
    """Return how long the pool takes to move to the new server after the old one goes silent."""
    world = PoolWorld(options=options)
    world.at(10.0, world.hosts["db1"].pause)
    world.at(10.0 + moved_s, lambda: world.resolve_to(world.servers[1]))
    world.run_until(10.0 + watched_s)
    return next((at_s - 10.0 for at_s, _ in connection_events(world)), float("inf"))


@pytest.mark.parametrize(
    ("options", "back_s"),
    [
        ({"client": "ioredis"}, float("inf")),
        ({"client": "ioredis", "tcp_user_timeout": from_seconds(30.0)}, float("inf")),
        ({"client": "ioredis", "read_timeout": from_seconds(30.0)}, 30.0),
    ],
)
def test_only_a_read_timeout_helps_against_a_hung_process(
    options: dict[str, object], back_s: float
) -> None:
    """Measured: the host keeps acknowledging packets, so TCP never times out."""
    world = PoolWorld(options={"write_rate": 2.0, **options})
    process = world.servers[0].process
    world.at(10.0, process.hang)
    world.at(15.0, lambda: world.resolve_to(world.servers[1]))
    world.run_until(3600.0)
    times = [at_s - 10.0 for at_s, _ in connection_events(world)]
    assert (times or [float("inf")])[0] == pytest.approx(back_s, abs=1.0)


def test_hikaricp_validates_only_idle_connections() -> None:
    """Measured: quick recovery at 20 requests/s of 5 ms; none within 56 s at 100/s of 60 ms."""
    calm = {"client": "hikaricp", "write_rate": 20.0, "request_time": from_seconds(0.005)}
    busy = {"client": "hikaricp", "write_rate": 100.0, "request_time": from_seconds(0.06)}
    assert 5.0 < recovery_time_s(calm) < 13.0
    assert recovery_time_s(busy) == float("inf")


_HIKARI_2 = {"retry_interval": from_seconds(0.25), "retry_factor": 1.3}


@pytest.mark.parametrize(
    ("down_s", "back_s", "version"),
    [(1.0, 1.0, _HIKARI_2), (3.0, 3.3, _HIKARI_2), (8.0, 8.3, _HIKARI_2), (3.0, 5.3, {})],
)
def test_backoff_delays_reconnection(
    down_s: float, back_s: float, version: dict[str, object]
) -> None:
    """Measured with HikariCP 2.7.9 and 5.1.0, which doubles its waits."""
    world = PoolWorld(options={"client": "hikaricp", **version})
    process = world.servers[0].process
    world.at(10.0, process.kill)
    world.at(10.0 + down_s, process.start)
    world.run_until(30.0)
    ((at_s, _),) = connection_events(world)
    assert at_s - 10.0 == pytest.approx(back_s, abs=2.0 if version else 0.2)
    assert at_s - 10.0 >= down_s


def test_connection_attempts_time_out_first() -> None:
    """Measured: mysql2 recovers in 10.8 s and knex in 30.8 s, though a request hangs 15 min."""
    for client, back_s in (("mysql2", 10.8), ("knex", 30.8)):
        assert recovery_time_s({"client": client, "write_rate": 2.0}) == pytest.approx(
            back_s, abs=0.3
        )


def test_a_connection_may_carry_many_requests() -> None:
    """Measured: postgres.js opens another connection after 100 requests, 50 s at 2 a second."""
    few, many = ({"client": "postgres.js", "write_rate": rate} for rate in (2.0, 20.0))
    assert recovery_time_s(few) == pytest.approx(50.3, abs=0.5)
    assert recovery_time_s(many) == pytest.approx(5.1, abs=0.5)


def test_pool_size_decides_recovery_from_a_silent_server() -> None:
    """If this fails, a full pool still serves, or a pool with spare capacity blocks."""
    few = {"client": "pgx", "write_rate": 2.0}
    many = {"client": "sqlalchemy", "write_rate": 2.0}
    assert recovery_time_s(few) == float("inf")
    assert recovery_time_s(many) < 6.0
    assert recovery_time_s({**many, "write_rate": 20.0}) == float("inf")
    assert recovery_time_s({**many, "workers": 1}) == float("inf")


@pytest.mark.parametrize("engine", ["naive", "audit"])
@pytest.mark.parametrize("client", ["hikaricp", "pgbouncer", "sqlalchemy"])
def test_engines_agree_about_clients(engine: str, client: str) -> None:
    """If this fails, a guard of the waiting requests reads state that is not observable."""

    def run_and_trace(engine_name: str) -> list[str]:
        world = PoolWorld(engine=engine_name, options={"client": client, "write_rate": 2.0})  # type: ignore[arg-type]
        old, new = world.servers
        world.at(10.0, world.hosts["db1"].pause)
        world.at(15.0, lambda: world.resolve_to(new))
        world.at(40.0, world.hosts["db1"].resume)
        world.at(50.0, new.process.kill)
        world.at(53.0, lambda: world.resolve_to(old))
        world.run_until(90.0)
        return [str(record) for record in world.trace.records]

    assert run_and_trace(engine) == run_and_trace("fast")


@pytest.mark.parametrize(("patience_s", "expected"), [(900.0, "db1"), (5.0, "db2")])
def test_blocked_connections_are_reused_when_the_server_replies(
    patience_s: float, expected: str
) -> None:
    """Measured: behind a proxy, redis-py keeps writing to a server that returned read-only."""
    options = {"client": "redis-py", "read_timeout": from_seconds(patience_s)}
    world = PoolWorld(options=options)
    old, new = world.servers
    world.at(10.0, old.process.hang)
    world.at(14.0, lambda: world.resolve_to(new))

    def come_back() -> None:
        old.accepts, old.read_only = False, True
        old.process.end_hang()

    world.at(40.0, come_back)
    world.run_until(39.0)
    assert world.pool.write_target is new
    world.run_until(600.0)
    assert world.pool.server is not None
    assert world.pool.server.process.host.name == expected


def test_refused_logins_stop_a_client_that_connects_for_each_request() -> None:
    """If this fails, Django keeps using a connection that it has already closed."""
    design = {
        "hosts": {"a": "dc", "w": "dc"},
        "postgresql": {"db": ["a"]},
        "applications": {"web": {"instances": ["w"]}},
    }
    down_s = {
        client: sengu.inject(
            design,
            "logins postgresql@a at 60s for 3min",
            settings=[f"applications.web.stores.db={{resolver: fixed, client: {client}}}"],
        ).rows[0]["class_down_s"]
        for client in ("django", "sqlalchemy")
    }
    assert down_s == {"django": pytest.approx(180, abs=1), "sqlalchemy": 0}


@pytest.mark.parametrize(("max_lifetime", "shares"), [("10ms", [0.5, 0.5]), ("1h", [1.0, 0.0])])
def test_a_client_that_connects_for_each_request_writes_to_both_masters(
    max_lifetime: str, shares: list[float]
) -> None:
    """If this fails, it stays on one of two masters, and loses no writes in a split brain."""
    world = PoolWorld(options={"max-lifetime": max_lifetime})
    world.at(1.0, lambda: world.resolve_to(*world.servers[:2]))
    world.run_until(2.0)
    rates = [world.pool.offered_per_s(server) for server in world.servers[:2]]
    assert rates == [share * world.pool.spec.write_rate for share in shares]


def test_new_connections_go_to_the_first_listed_host_that_accepts_writes() -> None:
    """If this fails, Django never writes to an old primary that comes back writable."""
    design = {
        "hosts": dict.fromkeys("abck", "dc"),
        "mysql": {"db": {"source": "a", "replicas": ["b", "c"], "read-only": "replicas"}},
        "orchestrator": {"db": ["k"]},
        "applications": {"web": {"instances": ["k"]}},
    }
    disconnections = {
        client: sengu.inject(
            design,
            "restart mysql@a at 60s after 30s",
            until="5min",
            settings=[f"applications.web.stores.db={{resolver: hosts, client: {client}}}"],
        ).rows[0]["db_lost"]
        for client in ("django", "sqlalchemy")
    }
    assert disconnections["sqlalchemy"] < 10
    assert disconnections["django"] > 500
