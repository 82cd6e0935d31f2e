"""All three engines give the same trace of a PostgreSQL cluster under many random faults."""

from collections.abc import Callable

import pytest

from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform
from sengu.sim.engine import Engine
from sengu.sim.streams import Stream, Streams
from sengu.sim.trace import Record
from tests.support.postgresql_worlds import PostgresqlWorld, make_spec

EVENTS_PER_RUN = 80
RUN_S = 2000.0
FAULTS = ("kill", "power", "hang", "pause", "isolate", "isolate", "cut")
COMMANDS = (
    "start",
    "start",
    "start",
    "stop",
    "promote",
    "follow",
    "rewind",
    "copy",
    "sync",
    "clients",
)


def _schedule_event(world: PostgresqlWorld, draw: Stream, at_s: float) -> None:
    """Script one fault and its end, or one command."""
    names = sorted(world.servers)
    name = draw.choice(names)
    length_s = draw.choice((0.3, 2.0, 15.0, 90.0)) * (0.5 + draw.uniform())
    kind = draw.choice((*FAULTS, *COMMANDS))
    server, host = world[name], world.hosts[name]
    other = world[draw.choice([peer for peer in names if peer != name])]
    path = world.network.path(name, other.process.host.name)
    rate_per_s, standby = draw.choice((0.0, 10.0, 100.0)), draw.uniform() < 0.8
    names_waited_for = draw.choice(((), ("*",), (other.address,)))
    mode = "fast" if draw.uniform() < 0.5 else "immediate"

    def cut(by: int) -> None:
        path.dropping += by

    def replace_data(by: Callable[..., int]) -> None:
        if not server.process.alive:
            by(other)

    begins: dict[str, Callable[[], object]] = {
        "kill": server.process.kill,
        "power": host.power_off,
        "hang": server.process.hang,
        "pause": host.pause,
        "isolate": lambda: world.isolate(name),
        "cut": lambda: cut(1),
        "start": lambda: server.start(standby=standby, primary=other),
        "stop": lambda: server.stop("fast" if mode == "fast" else "immediate"),
        "promote": server.promote,
        "follow": lambda: server.follow(other),
        "rewind": lambda: replace_data(server.rewind),
        "copy": lambda: replace_data(server.copy),
        "sync": lambda: server.set_synchronous_standby_names(names_waited_for),
        "clients": lambda: setattr(world.clients[name], "rate_per_s", rate_per_s),
    }
    ends: dict[str, Callable[[], object]] = {
        "power": host.power_on,
        "hang": server.process.end_hang,
        "pause": host.resume,
        "isolate": lambda: world.isolate(name, -1),
        "cut": lambda: cut(-1),
    }
    kernel, rank = world.kernel, world.kernel.claim_rank(f"event/{at_s}")
    kernel.call_at(from_seconds(at_s), rank, begins[kind])
    if kind in ends:
        kernel.call_at(from_seconds(at_s + length_s), rank, ends[kind])


def trace_random_faults(seed: int, engine: Engine) -> tuple[list[Record], float]:
    """Return the trace of half an hour of random faults and commands, and the writes lost."""
    spec = make_spec(
        synchronous_commit=("on", "off", "local")[seed % 3],
        start_time=Uniform(0.1, 3.0),
        crash_recovery=Uniform(1.0, 30.0),
        wal_sender_timeout=from_seconds(20.0 + seed),
        wal_receiver_timeout=from_seconds(30.0),
    )
    world = PostgresqlWorld(3, spec, engine=engine, seed=seed)
    draw = Streams(seed, 0).stream("events")
    for _ in range(EVENTS_PER_RUN):
        _schedule_event(world, draw, RUN_S * draw.uniform())
    world.run(RUN_S + 200.0)
    return world.trace.records, world.branches.lost


@pytest.mark.parametrize("seed", range(15))
def test_engines_agree(seed: int) -> None:
    """If this fails, a guard of the PostgreSQL model would read state that is not observable."""
    fast = trace_random_faults(seed, "fast")
    assert trace_random_faults(seed, "naive") == fast
    assert trace_random_faults(seed, "audit") == fast
    assert len(fast[0]) > EVENTS_PER_RUN / 2


def test_healthy_cluster_generates_no_events() -> None:
    """If this fails, the PostgreSQL model would tick while nothing happens."""
    world = PostgresqlWorld()
    world.run(100.0)
    events_before = world.kernel.events
    world.run(365 * 86_400.0)
    assert world.kernel.events == events_before


def test_lasting_failure_generates_no_events() -> None:
    """If this fails, the model would tick for as long as something stays broken."""
    world = PostgresqlWorld()
    world.isolate("db03")
    world.do(world["db01"].process.kill)
    world.run(3600.0)
    events_before = world.kernel.events
    world.run(100 * 86_400.0)
    assert world.kernel.events - events_before < 5
