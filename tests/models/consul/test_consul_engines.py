"""The naive, fast and audit engines give the same Consul trace under many random faults."""

from typing import Any

import pytest

from sengu.models.consul.spec import CheckSpec, DnsConfigSpec, Era, SoaSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.streams import Stream, Streams
from sengu.sim.trace import Record
from sengu.sim.watch import Watch
from tests.support.consul_worlds import ConsulWorld, Role
from tests.support.parameters import slow_unless

HOSTS = "abcde"
ROLES: tuple[Role, ...] = ("master", "slave", "down", "hung")
FAULTS_PER_RUN = 60
RUN_S = 600.0


def _schedule_fault(world: ConsulWorld, draw: Stream, at_s: float) -> None:
    """Schedule one fault and its end."""
    host = draw.choice(HOSTS)
    length_s = draw.choice((0.3, 2.0, 8.0, 25.0, 60.0)) * (0.5 + draw.uniform())
    kind = draw.choice(("kill", "power", "hang", "pause", "isolate", "cut", "role", "reload"))
    other = draw.choice([name for name in HOSTS if name != host])
    process, machine = world.processes[host], world.hosts[host]
    redis = world.redis[draw.choice(sorted(world.redis))]
    role = draw.choice(ROLES)
    path = world.network.path(host, other)

    def cut(by: int) -> None:
        path.dropping += by

    starts = {
        "kill": process.kill,
        "power": machine.power_off,
        "hang": process.hang,
        "pause": machine.pause,
        "isolate": lambda: world.isolate(host),
        "cut": lambda: cut(1),
        "role": lambda: setattr(redis, "role", role),
        "reload": world.cluster.agents[host].reload,
    }
    ends = {
        "power": machine.power_on,
        "hang": process.end_hang,
        "pause": machine.resume,
        "isolate": lambda: world.isolate(host, -1),
        "cut": lambda: cut(-1),
    }
    kernel = world.kernel
    rank = kernel.claim_rank(f"fault/{at_s}")
    kernel.call_at(from_seconds(at_s), rank, starts[kind])
    if kind in ends:
        kernel.call_at(from_seconds(at_s + length_s), rank, ends[kind])


def trace_random_faults(
    seed: int, engine: Engine, era: Era, servers: int, **options: Any
) -> list[Record]:
    """Return the trace of ten minutes with a fault every ten seconds, with one host's answers."""
    world = ConsulWorld(
        HOSTS, servers, era=era, engine=engine, seed=seed, redis="cde", boot_s=5.0, **options
    )
    Watch(
        world.kernel,
        "test/answer",
        lambda: world.cluster.dns.answer("foo-redis.service.consul", "d"),
        lambda answer: world.trace.add(world.kernel.now, "test", "answer", answer=str(answer)),
        initial=None,
    )
    draw = Streams(seed, 0).stream("faults")
    for _ in range(FAULTS_PER_RUN):
        _schedule_fault(world, draw, RUN_S * draw.uniform())
    if seed % 3 == 0:
        slow = world.hosts[draw.choice(HOSTS[:3])]
        slow.added_fsync_ns = from_seconds(2.0)
    world.run(RUN_S + 200.0)
    return world.trace.records


@pytest.mark.parametrize(("era", "servers"), [("2015", 3), ("new", 3), ("new", 5)])
@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 2, range(7)))
def test_engines_agree(seed: int, era: Era, servers: int) -> None:
    """If this fails, a guard in the Consul model reads unobservable state."""
    fast = trace_random_faults(seed, "fast", era, servers)
    assert trace_random_faults(seed, "naive", era, servers) == fast
    assert trace_random_faults(seed, "audit", era, servers) == fast
    assert len(fast) > 2 * FAULTS_PER_RUN


@pytest.mark.parametrize("servers", [3, 5])
@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 1, range(7)))
def test_engines_agree_with_a_pre_vote(seed: int, servers: int) -> None:
    """If this fails, the fast engine skips a pre-vote that would have changed something."""
    fast, naive, audit = (
        trace_random_faults(seed, engine, "new", servers, version="1.22.7")
        for engine in ("fast", "naive", "audit")
    )
    assert fast == naive == audit


@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 2, range(10)))
def test_engines_agree_with_thresholds_and_ttls(seed: int) -> None:
    """If this fails, the fast engine skips a run that a counter, the reaper or a cache needs."""
    check = CheckSpec(
        name="redis",
        interval=from_seconds(4),
        timeout=from_seconds(2),
        failures_before_critical=3,
        success_before_passing=2,
        deregister_critical_service_after=from_seconds(60),
    )
    dns = DnsConfigSpec(service_ttl=from_seconds(7), soa=SoaSpec(min_ttl=from_seconds(11)))
    fast, naive, audit = (
        trace_random_faults(seed, engine, "new", 3, check=check, dns_config=dns)
        for engine in ("fast", "naive", "audit")
    )
    assert fast == naive == audit


def test_an_idle_world_has_no_events() -> None:
    """If this fails, the Consul model generates events in an idle world."""
    world = ConsulWorld(HOSTS, 3, redis="cd")
    world.run(200.0)
    so_far = world.kernel.events
    world.run(365 * 86400.0)
    assert world.kernel.events == so_far


def test_a_permanent_failure_causes_no_further_events() -> None:
    """If this fails, the model keeps generating events during a permanent failure."""
    world = ConsulWorld(HOSTS, 3, redis="cd")
    for process in (world.processes["a"], world.processes["b"]):
        process.stop()
    world.redis["c"].role = "hung"
    world.run(3600.0)
    so_far = world.kernel.events
    world.run(100 * 86400.0)
    assert world.kernel.events - so_far < 5
