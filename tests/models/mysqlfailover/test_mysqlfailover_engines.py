"""The three engines give the same trace of mysqlfailover under frequent random faults."""

from collections.abc import Callable
from itertools import product

import pytest

from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.engine import Engine
from sengu.sim.streams import Stream, Streams
from sengu.sim.trace import Record
from sengu.sim.watch import Watch
from tests.support.mysqlfailover_worlds import FailoverWorld, FakeServer, Script
from tests.support.parameters import slow_unless

FAULTS_PER_RUN = 40
RUN_S = 2400.0
KINDS = (
    *("kill", "power", "hang", "pause", "cut", "refuse", "isolate", "slow"),
    *("recovering", "denied", "errant", "lag", "master"),
)


def _effect(world: FailoverWorld, kind: str, draw: Stream) -> tuple[Callable[[], object], ...]:
    """Return the functions that begin and end a fault."""
    name = draw.choice(sorted(world.servers))
    server, admin = world.servers[name], draw.choice(sorted(world.tools))
    process = draw.choice((server.process, server.process, world.tools[admin].process))
    host = world.hosts[draw.choice(sorted(world.hosts))]
    other = world.servers[draw.choice(sorted(world.servers))]

    def setter(target: object, field: str, value: object) -> Callable[[], object]:
        return lambda: setattr(target, field, value)

    def restart() -> None:
        if not process.alive:
            process.start()

    def point(at: FakeServer | None) -> Callable[[], object]:
        return setter(server, "master", None if at is server else at)

    effects: dict[str, tuple[Callable[[], object], ...]] = {
        "kill": (process.kill, restart),
        "power": (host.power_off, host.power_on),
        "hang": (process.hang, lambda: process.end_hang() if process.hung else None),
        "pause": (host.pause, host.resume),
        "cut": (lambda: world.cut(admin, name), lambda: world.cut(admin, name, -1)),
        "refuse": (
            lambda: world.cut(admin, name, refuse=True),
            lambda: world.cut(admin, name, -1, refuse=True),
        ),
        "isolate": (lambda: world.isolate(host.name), lambda: world.isolate(host.name, -1)),
        "slow": (setter(host, "slow_factor", 7.0), setter(host, "slow_factor", 1.0)),
        "recovering": (setter(server, "recovering", True), setter(server, "recovering", False)),
        "denied": (setter(server, "refuses_logins", True), setter(server, "refuses_logins", False)),
        "errant": (setter(server, "sources", (name,)), setter(server, "sources", ())),
        "lag": (setter(server, "relay_s", 40.0), setter(server, "relay_s", None)),
        "master": (point(other), point(world.servers["db01"])),
    }
    return effects[kind]


def trace_random_faults(
    seed: int, engine: Engine, *, daemon: bool, slaves: int = 2
) -> list[Record]:
    """Return the trace of forty minutes with one fault per minute.

    A sole replica is partitioned for most of that time, so the tool keeps probing it.
    """
    world = FailoverWorld(
        engine=engine,
        seed=seed,
        slaves=slaves,
        admins=("admin01", "admin02") if seed % 2 else ("admin01",),
        site_of={"db02": "far"} if seed % 3 else {},
        settled=None if seed % 4 == 0 else 2.0,
        supervisor_s=3.0,
        hooks=lambda kernel: {"exec_before": Script(kernel, "before", 7.0)},
        daemon=daemon,
        discover_slaves_login=seed % 5 == 0,
        pedantic=seed % 7 == 0,
        force=seed % 2 == 0,
        candidates=("db03",) if seed % 4 == 1 and slaves > 1 else (),
        tcp_syn_retries=3,
        tcp_retries2=8,
    )
    draw = Streams(seed, 0).stream("faults")
    for number in range(FAULTS_PER_RUN):
        begin, end = _effect(world, draw.choice(KINDS), draw)
        at_s = RUN_S * draw.uniform()
        lasts_s = draw.choice((0.4, 3.0, 12.0, 35.0, 150.0)) * (0.5 + draw.uniform())
        world.at(at_s, begin, f"begin {number}")
        world.at(at_s + lasts_s, end, f"end {number}")
    if slaves == 1:
        for begin_s in (100.0, 900.0, 1700.0):
            world.at(begin_s, lambda: world.isolate("db02"), f"lost {begin_s}")
            world.at(begin_s + 500.7, lambda: world.isolate("db02", -1), f"found {begin_s}")
    world.run(RUN_S + 300.0)
    return world.trace.records


@pytest.mark.parametrize("daemon", [False, True])
@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 5, range(15)))
def test_engines_agree(seed: int, daemon: bool) -> None:
    """If this fails, the fast engine would skip a tick that changes something."""
    fast = trace_random_faults(seed, "fast", daemon=daemon)
    assert trace_random_faults(seed, "naive", daemon=daemon) == fast
    assert trace_random_faults(seed, "audit", daemon=daemon) == fast
    assert from_seconds(RUN_S) > fast[0].time_ns
    assert len(fast) > FAULTS_PER_RUN


@pytest.mark.parametrize("daemon", [False, True])
@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 4, range(10)))
def test_engines_agree_on_a_lost_slave(seed: int, daemon: bool) -> None:
    """If this fails, the engines would disagree on the progress of probing a silent replica."""
    fast = trace_random_faults(seed, "fast", daemon=daemon, slaves=1)
    assert trace_random_faults(seed, "naive", daemon=daemon, slaves=1) == fast
    assert trace_random_faults(seed, "audit", daemon=daemon, slaves=1) == fast


@pytest.mark.parametrize(
    ("far", "daemon", "interval"),
    [
        *product([False, True], [False, True], ["60s"]),
        (True, False, "5s"),
        pytest.param(False, False, "5s", marks=pytest.mark.slow),
    ],
)
def test_skipping_probes_does_not_change_when_a_slave_is_found(
    far: bool, daemon: bool, interval: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, skipping the probes would find a returning replica at a different time.

    With an interval of 5 s, the probes leave a console no time to sleep.
    """

    def found_at_s(heal_s: float) -> list[float]:
        world = FailoverWorld(
            slaves=1,
            site_of={"db02": "far"} if far else {},
            daemon=daemon,
            interval=interval,
            tcp_syn_retries=3,
            tcp_retries2=5,
        )
        link = world.tool.link(world.servers["db02"])
        seen_s: list[float] = []
        Watch(
            world.kernel,
            "seen",
            lambda: link.incarnation,
            lambda _: seen_s.append(to_seconds(world.kernel.now)),
            initial=link.incarnation,
        )
        world.at(1.0, lambda: world.isolate("db02"), "lost")
        world.at(heal_s, lambda: world.isolate("db02", -1), "found")
        world.run(heal_s + 200.0)
        return seen_s

    # Never at the instant of a probe: the order of simultaneous events is arbitrary.
    heal_times_s = [600.0001 + 0.7 * number for number in range(130)]
    skipping = [found_at_s(heal_s) for heal_s in heal_times_s]
    assert all(len(seen_s) == 2 for seen_s in skipping)
    monkeypatch.setattr(MysqlFailover, "stays_silent", lambda tool, slave: False)
    assert [found_at_s(heal_s) for heal_s in heal_times_s] == skipping


@pytest.mark.parametrize("site_of", [{}, {"db02": "far"}])
def test_probes_of_a_lost_replica_are_skipped(site_of: dict[str, str]) -> None:
    """If this fails, every probe of a lost replica would be simulated, one per 22 s."""
    world = FailoverWorld(slaves=1, site_of=site_of)
    world.at(60.0, lambda: world.isolate("db02"), "lost")
    world.run(366 * 86_400.0)
    assert world.kernel.events < 1000
    assert world.tool.phase == "calm"


def test_healthy_cycles_are_skipped() -> None:
    """If this fails, all 1.7 million healthy cycles of a year would be simulated."""
    world = FailoverWorld()
    world.run(366 * 86_400.0)
    assert world.kernel.events < 10
    assert world.tool.phase == "calm"
