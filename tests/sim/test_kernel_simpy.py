"""SimPy's processes, events and resources on the kernel, compared with plain SimPy."""

import random
from collections.abc import Callable, Iterator
from typing import Any

import pytest
import simpy

from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine, Kernel
from sengu.sim.environment import Environment
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

ENGINES: tuple[Engine, ...] = ("naive", "fast", "audit")
Log = list[tuple[object, ...]]


class Server(Entity):
    alive: bool = state(True)
    repairs: int = state(0)


def in_seconds(engine: Engine = "audit") -> Environment:
    return Environment(Kernel(engine=engine), "program")


def workshop(env: simpy.Environment, log: Log, delay: Callable[[random.Random], float]) -> None:
    """Start customers that use interrupts, timeouts, preemption and stores, with many ties."""
    rng = random.Random(7)
    crew = simpy.PreemptiveResource(env, capacity=2)
    tank = simpy.Container(env, capacity=20, init=5)
    shelf = simpy.PriorityStore(env, capacity=3)

    def job(name: int) -> Iterator[Any]:
        try:
            with crew.request(priority=name % 3) as request:
                result = yield request | env.timeout(delay(rng), "late")
                log.append((env.now, name, "crew" if request in result else "late"))
                yield env.timeout(delay(rng)) & env.timeout(delay(rng))
                yield tank.get(1) | env.timeout(delay(rng))
                yield shelf.put(simpy.PriorityItem(-name, name))
        except simpy.Interrupt as interrupt:
            log.append((env.now, name, type(interrupt.cause).__name__))
        return name

    def customer(name: int) -> Iterator[Any]:
        yield env.timeout(delay(rng) * (name % 5))
        work = env.process(job(name))
        if name % 4 == 0:
            yield env.timeout(delay(rng))
            if work.is_alive:
                work.interrupt("recalled")
        log.append((env.now, name, "done", (yield work)))

    def supplier() -> Iterator[Any]:
        while True:
            yield env.timeout(delay(rng))
            yield tank.put(1)
            log.append((env.now, "fetched", (yield shelf.get()).item, tank.level))

    env.process(supplier())
    for name in range(60):
        env.process(customer(name))


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(
    "delay",
    [
        lambda rng: rng.randint(0, 3),
        lambda rng: rng.randint(0, 9) / 10,
        lambda rng: rng.expovariate(1.0),
    ],
    ids=["whole", "tenths", "any"],
)
def test_a_program_behaves_as_on_plain_simpy(
    engine: Engine, delay: Callable[[random.Random], float]
) -> None:
    """If this fails, a program ported from SimPy would get different times or a different order."""
    logs: list[Log] = []
    for env in (simpy.Environment(), in_seconds(engine)):
        log: Log = []
        workshop(env, log, delay)
        for until in (0.3, 1, 2.5, 50):
            env.run(until)
            log.append(("until", env.now))
        logs.append(log)
    assert len(logs[0]) > 100
    assert logs[1] == logs[0]


def test_the_kernel_itself_is_an_environment_in_nanoseconds() -> None:
    """If this fails, a kernel could not be used like any other SimPy environment."""
    logs: list[Log] = []
    for env in (simpy.Environment(), Kernel(engine="audit")):
        log: Log = []
        workshop(env, log, lambda rng: rng.randint(0, 3))
        env.run(until=50)
        log.append((env.now,))
        logs.append(log)
    assert logs[1] == logs[0]


def test_seconds_are_not_mistaken_for_nanoseconds() -> None:
    """If this fails, half a second would silently pass in no time."""
    kernel = Kernel()
    with pytest.raises(ValueError, match=r"0\.5 ns: the kernel counts whole nanoseconds"):
        kernel.timeout(0.5)
    with pytest.raises(ValueError, match=r"1\.5 ns: the kernel counts whole nanoseconds"):
        kernel.run(until=1.5)
    assert kernel.peek() == float("inf")


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("path", ["a", "b", "c", "d"])
def test_a_process_and_a_ticker_share_one_order(engine: Engine, path: str) -> None:
    """If this fails, a tie between a script and a model would depend on the engine."""
    seen = {kind: run_tied_events(kind, path) for kind in ("naive", engine)}
    assert seen[engine] == seen["naive"]
    assert len(seen["naive"]) > 20


def run_tied_events(engine: Engine, path: str) -> Log:
    kernel = Kernel(engine=engine)
    env = Environment(kernel, path)
    server = Server(kernel, "server")
    log: Log = []

    def repair() -> None:
        if not server.alive:
            server.alive = True
            server.repairs += 1
            log.append((kernel.now, "repaired"))

    def breaks() -> Iterator[Any]:
        for step in range(40):
            yield env.timeout(step % 3)
            log.append((kernel.now, server.alive, server.repairs))
            server.alive = False

    Ticker(kernel, "repair", Regular(0, NS_PER_S), lambda: not server.alive, repair)
    env.process(breaks())
    env.run(until=60)
    return log


@pytest.mark.parametrize("engine", ENGINES)
def test_changes_by_a_process_are_settled(engine: Engine) -> None:
    """If this fails, a meter or a guard would miss a script's changes, including its last one."""
    env = in_seconds(engine)
    server = Server(env.kernel, "server")
    seen: Log = []
    down = env.event()

    def react(alive: bool) -> None:
        seen.append((env.now, alive))
        down.succeed("down")

    def stop() -> Iterator[Any]:
        yield env.timeout(1.5)
        server.alive = False

    Watch(env.kernel, "watch", lambda: server.alive, react, initial=True)
    stopped = env.process(stop())
    assert env.run(until=stopped) is None
    assert env.run(until=down) == "down"
    assert seen == [(1.5, False)]


def test_a_program_shares_the_kernel_clock() -> None:
    """If this fails, a delay would count from the program's last event instead of from now."""
    env = in_seconds()
    env.kernel.run_until(2_500_000_000)
    assert env.now == 2.5
    env.timeout(0.25)
    assert env.peek() == 2.75
    env.step()
    assert (env.now, env.kernel.now) == (2.75, 2_750_000_000)
    with pytest.raises(simpy.core.EmptySchedule):
        env.step()
    with pytest.raises(ValueError, match="must be greater than the current simulation time"):
        env.run(until=1)


def test_no_event_is_lost_to_rounding_over_a_year() -> None:
    """If this fails, a float that is coarser than a nanosecond would schedule an event in
    the past.
    """
    env = in_seconds("fast")
    env.kernel.run_until(300 * 86_400 * NS_PER_S + 1)
    ticks: list[float] = []

    def loop() -> Iterator[Any]:
        for step in range(2000):
            yield env.timeout(step % 2 * 1e-9)
            ticks.append(env.now)

    env.process(loop())
    env.run()
    assert len(ticks) == 2000
    assert ticks == sorted(ticks)


def test_an_infinite_delay_never_ends() -> None:
    """If this fails, a machine that never fails would end the run with an error."""
    env = in_seconds()
    result = env.run(until=env.timeout(float("inf")) | env.timeout(3, "first"))
    assert [*result.values()] == ["first"]
    env.run()
    assert env.now == 3


def test_a_run_ends_with_its_last_event() -> None:
    """If this fails, a cancelled sixty-day alarm would keep a finished run going."""
    kernel = Kernel()
    kernel.call_at(60, kernel.claim_rank("alarm"), lambda: None).cancel()
    kernel.timeout(5)
    kernel.run()
    assert kernel.now == 5
    with pytest.raises(RuntimeError, match="was not triggered"):
        kernel.run(until=kernel.event())


def test_an_error_in_a_process_ends_the_run() -> None:
    """If this fails, a crashed script would look like an idle one."""
    env = in_seconds()

    def fails() -> Iterator[Any]:
        yield env.timeout(1)
        raise KeyError("no such host")

    env.process(fails())
    with pytest.raises(KeyError, match="no such host"):
        env.run()
