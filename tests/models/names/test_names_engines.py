"""The naive, fast and audit engines give the same trace of names under many random faults."""

from collections.abc import Mapping

import pytest

from sengu.models.consul.scripts import HooksSpec, deregister_master_db, register_master_db
from sengu.models.consul.spec import Era
from sengu.models.resolver.runtimes import Runtime
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.streams import Stream, Streams
from sengu.sim.trace import Record
from sengu.sim.watch import Watch
from tests.support.names_worlds import Health, NamesWorld
from tests.support.parameters import slow_unless

HOSTS = "abcd"
HEALTHS: tuple[Health, ...] = ("passing", "warning", "critical", "hung")
RUNTIMES: tuple[Runtime, ...] = ("libc", "go", "jvm", "nginx", "pool")
NAMES = ("foo-db-master", "foo-app.service.dc1.consul", "foo-db-master.node.dc1.consul")
FAULTS_PER_RUN = 50
RUN_S = 300.0

SPECS: tuple[Mapping[str, object], ...] = (
    {"dnsmasq": {"init": "bare", "restart": "2s"}, "consul-template": {"restart": "3s"}},
    {
        "dnsmasq": {"init": "sysv-debian"},
        "consul-template": {"wait": {"min": "2s", "max": "8s"}},
        "resolver": {"nscd": "yes", "multi": "yes"},
    },
    {
        "dnsmasq": {"init": "systemd", "restart": "1s"},
        "consul-template": {"version": "0.39", "wait": {"min": "1s"}, "restart": "5s"},
        "resolver": {"hosts": "dns"},
    },
    {
        "dnsmasq": {"init": "systemd"},
        "consul-template": {"version": "0.39", "restart": "5s"},
        "resolver": {"nscd": "yes", "hosts": "dns"},
    },
)


def _schedule_fault(world: NamesWorld, draw: Stream, at_s: float) -> None:
    """Schedule one fault and its end."""
    host = draw.choice(HOSTS)
    length_s = draw.choice((0.02, 0.3, 2.0, 8.0, 40.0)) * (0.5 + draw.uniform())
    kind = draw.choice(
        ("kill", "hang", "power", "pause", "isolate", "health", "hooks", "resolv", "reload")
    )
    program = draw.choice(("consul", "dnsmasq", "consul-template"))
    process, machine = world.process(f"{program}@{host}"), world.hosts[host]
    application = world.applications[draw.choice(sorted(world.applications))]
    health, typo = draw.choice(HEALTHS), draw.uniform() < 0.3
    master = draw.choice(("db01", "db02"))
    api, hooks = world.consul.http(host), HooksSpec(typo=typo)

    def record_result(code: int) -> None:
        world.trace.add(world.kernel.now, f"hook@{host}", "ended", code=code)

    def resolv(by: int) -> None:
        machine.resolv_conf_lost += by

    starts = {
        "kill": process.kill,
        "hang": process.hang,
        "power": machine.power_off,
        "pause": machine.pause,
        "isolate": lambda: world.isolate(host),
        "health": lambda: setattr(application, "health", health),
        "hooks": lambda: deregister_master_db(api, hooks, record_result),
        "resolv": lambda: resolv(1),
        "reload": world.names.dnsmasqs[host].reload,
    }
    ends = {
        "hang": lambda: process.end_hang() if process.hung else None,
        "power": machine.power_on,
        "pause": machine.resume,
        "isolate": lambda: world.isolate(host, -1),
        "hooks": lambda: register_master_db(api, hooks, master, record_result),
        "resolv": lambda: resolv(-1),
    }
    kernel = world.kernel
    rank = kernel.claim_rank(f"fault/{at_s}")
    kernel.call_at(from_seconds(at_s), rank, starts[kind])
    if kind in ends:
        kernel.call_at(from_seconds(at_s + length_s), rank, ends[kind])


def _trace_answers(world: NamesWorld) -> None:
    """Trace every change of each name, for each runtime on each host."""
    for host in HOSTS:
        process = world.process(f"consul@{host}")
        for name in NAMES:
            for runtime in RUNTIMES:
                cached_name = world.names.cached_name(process, name, runtime)

                def record_result(answer: object, path: str = cached_name.path) -> None:
                    world.trace.add(world.kernel.now, path, "answer", now=answer)

                Watch(
                    world.kernel,
                    f"test/{host}/{name}/{runtime}",
                    lambda cached_name=cached_name: cached_name.answer,
                    record_result,
                    cached_name.answer,
                )


def trace_random_faults(seed: int, engine: Engine, era: Era) -> list[Record]:
    """Return the trace of five minutes with a fault every six seconds."""
    world = NamesWorld(
        HOSTS,
        {"foo-app": "abcd", "bar-app": "bc"},
        names=SPECS[seed % len(SPECS)],
        era=era,
        engine=engine,
        seed=seed,
        boot_s=5.0,
    )
    _trace_answers(world)
    draw = Streams(seed, 0).stream("faults")
    for _ in range(FAULTS_PER_RUN):
        _schedule_fault(world, draw, RUN_S * draw.uniform())
    world.run(RUN_S + 200.0)
    return world.trace.records


@pytest.mark.parametrize("era", ["2015", "new"])
@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 1, range(2)))
def test_engines_agree(seed: int, era: Era) -> None:
    """If this fails, a guard in the name models reads unobservable state."""
    fast = trace_random_faults(seed, "fast", era)
    assert trace_random_faults(seed, "naive", era) == fast
    assert trace_random_faults(seed, "audit", era) == fast
    assert len(fast) > 5 * FAULTS_PER_RUN


def test_an_idle_world_has_no_events() -> None:
    """If this fails, the name models generate events in an idle world."""
    world = NamesWorld(HOSTS, {"foo-app": "abc"}, names=SPECS[1])
    _trace_answers(world)
    world.run(200.0)
    so_far = world.kernel.events
    world.run(365 * 86400.0)
    assert world.kernel.events == so_far


def test_a_permanent_failure_causes_no_further_events() -> None:
    """If this fails, the name models keep generating events while Consul has no leader."""
    world = NamesWorld(HOSTS, {"foo-app": "abc"}, names=SPECS[1])
    _trace_answers(world)
    for host in "ab":
        world.process(f"consul@{host}").stop()
    world.process("dnsmasq@c").stop()
    world.run(3600.0)
    so_far = world.kernel.events
    world.run(100 * 86400.0)
    assert world.kernel.events - so_far < 5
