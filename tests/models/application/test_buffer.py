"""Buffered requests: the closed-form totals, compared with a simulation of each request."""

from collections import deque
from typing import NamedTuple

import pytest

from sengu.models.application.buffer import Buffer
from sengu.sim.clock import from_seconds
from tests.support.application_worlds import PoolWorld

RATE_PER_S = 200.0
"""A high rate, so that an error of one request is negligible."""


class Count(NamedTuple):
    saved: int
    failed_at_once: int
    failed_late: int
    waited_s: float
    first_failure_s: float


def simulate_requests(outage_s: float, size: int, timeout_s: float) -> Count:
    """Simulate each request of an outage that starts at time 0."""
    waiting: deque[float] = deque()
    at_once = late = 0
    waited_s, first_s = 0.0, float("inf")
    for number in range(int(outage_s * RATE_PER_S)):
        at_s = (number + 0.5) / RATE_PER_S
        while waiting and waiting[0] + timeout_s <= at_s:
            first_s = min(first_s, waiting.popleft() + timeout_s)
            late += 1
            waited_s += timeout_s
        if len(waiting) < size:
            waiting.append(at_s)
        else:
            at_once += 1
            first_s = min(first_s, at_s)
    while waiting and waiting[0] + timeout_s <= outage_s:
        first_s = min(first_s, waiting.popleft() + timeout_s)
        late += 1
        waited_s += timeout_s
    waited_s += sum(outage_s - at_s for at_s in waiting)
    return Count(len(waiting), at_once, late, waited_s, first_s)


def make_world(size: int, timeout_s: float) -> tuple[PoolWorld, Buffer]:
    buffer_spec = {"size": size, "timeout": from_seconds(timeout_s)}
    world = PoolWorld(options={"write_rate": RATE_PER_S, "buffer": buffer_spec})
    assert world.pool.buffer is not None
    return world, world.pool.buffer


def outage(world: PoolWorld, start_s: float, lasts_s: float) -> None:
    server = world.servers[0]
    world.at(start_s, lambda: setattr(server, "accepts", False))
    world.at(start_s + lasts_s, lambda: setattr(server, "accepts", True))


CASES = [
    (outage_s, size, timeout_s)
    for size, timeout_s in [(200, 5.0), (900, 5.0), (1000, 5.0), (100_000, 5.0), (1, 2.0)]
    for outage_s in (0.5, 0.99, 3.0, 4.75, 5.5, 6.5, 12.0, 27.3)
]


@pytest.mark.parametrize(("outage_s", "size", "timeout_s"), CASES)
def test_totals_match_individual_requests(outage_s: float, size: int, timeout_s: float) -> None:
    """If this fails, failed requests are counted as saved, or the reverse."""
    world, buffer = make_world(size, timeout_s)
    outage(world, 10.0, outage_s)
    world.run_until(100.0)
    counted = simulate_requests(outage_s, size, timeout_s)
    turns = outage_s // timeout_s + 1
    assert buffer.saved == pytest.approx(counted.saved, abs=turns + 1)
    assert buffer.late_failures == pytest.approx(counted.failed_late, abs=turns + 1)
    assert buffer.waited_s == pytest.approx(counted.waited_s, rel=0.02, abs=2 * timeout_s)
    arrived = outage_s * RATE_PER_S
    at_once = arrived - buffer.saved - buffer.late_failures
    assert at_once == pytest.approx(counted.failed_at_once, abs=2 * turns + 2)


@pytest.mark.parametrize(("size", "timeout_s"), [(200, 5.0), (100_000, 5.0)])
def test_no_request_fails_before_overflow_or_timeout(size: int, timeout_s: float) -> None:
    """If this fails, the first error of an outage occurs at the wrong time."""
    world, buffer = make_world(size, timeout_s)
    outage(world, 10.0, 20.0)
    first_s = simulate_requests(20.0, size, timeout_s).first_failure_s
    world.run_until(10.0 + first_s - 0.1)
    assert buffer.is_buffering and world.pool.is_serving
    assert world.application.success_share == 1.0 and world.application.is_buffering
    world.run_until(10.0 + first_s + 0.1)
    assert not buffer.is_buffering and not world.pool.is_serving
    assert world.application.success_share == 0.0 and not world.application.is_buffering
    world.run_until(31.0)
    assert world.application.success_share == 1.0 and not world.application.is_buffering


def test_each_outage_begins_with_an_empty_buffer() -> None:
    """If this fails, an outage is charged with requests of the previous one."""
    world, buffer = make_world(1000, 5.0)
    outage(world, 10.0, 2.0)
    outage(world, 12.5, 2.0)
    world.run_until(14.0)
    assert buffer.is_buffering
    world.run_until(20.0)
    assert buffer.saved == pytest.approx(800)
    assert buffer.late_failures == 0.0
    assert buffer.waited_s == pytest.approx(2 * RATE_PER_S * 2.0**2 / 2)


def test_a_dead_instance_drops_waiting_requests() -> None:
    """If this fails, requests that died with their process are counted as saved."""
    world, buffer = make_world(1000, 5.0)
    world.at(10.0, lambda: setattr(world.servers[0], "accepts", False))
    world.at(12.0, world.application.process.kill)
    world.at(12.5, lambda: setattr(world.servers[0], "accepts", True))
    world.at(13.0, world.application.process.start)
    world.run_until(12.25)
    assert not world.application.is_buffering
    world.run_until(40.0)
    # The 400 waiting requests are lost. New ones wait until the first connection is open.
    assert buffer.late_failures == pytest.approx(400)
    assert 0 <= buffer.saved <= RATE_PER_S * 1.0
    assert world.application.success_share == 1.0


def test_a_hung_instance_saves_no_requests() -> None:
    """If this fails, pausing the instance during an outage counts waiting requests as answered."""
    world, buffer = make_world(100_000, 60.0)
    outage(world, 10.0, 20.0)
    world.at(15.0, world.application.process.hang)
    world.at(18.0, world.application.process.end_hang)
    world.run_until(17.0)
    assert buffer.saved == 0.0 and not buffer.is_buffering
    assert world.application.success_share == 0.0
    world.run_until(25.0)
    assert buffer.saved == 0.0 and buffer.is_buffering
    world.run_until(40.0)
    assert buffer.saved == pytest.approx(20.0 * RATE_PER_S)


def test_an_open_outage_is_included_in_the_totals() -> None:
    """If this fails, an outage that lasts to the end of the run causes no failed requests."""
    world, buffer = make_world(1000, 5.0)
    world.at(10.0, lambda: setattr(world.servers[0], "accepts", False))
    world.run_until(100.0)
    counted = simulate_requests(90.0, 1000, 5.0)
    assert buffer.saved == 0.0
    assert buffer.late_failures == pytest.approx(counted.failed_late, abs=90 / 5 + 2)
    assert buffer.waited_s == pytest.approx(counted.waited_s, rel=0.01)


def test_engines_agree_about_a_buffer() -> None:
    """If this fails, the buffer's totals depend on the engine."""

    def sums(engine: str) -> tuple[float, float, float]:
        buffer_spec = {"size": 30, "timeout": from_seconds(3.0)}
        world = PoolWorld(engine=engine, options={"buffer": buffer_spec})  # type: ignore[arg-type]
        outage(world, 10.0, 2.0)
        outage(world, 15.0, 8.1)
        world.at(20.0, world.application.process.hang)
        world.at(22.0, world.application.process.end_hang)
        world.at(30.0, world.servers[0].process.kill)
        world.at(31.0, world.application.process.kill)
        world.at(35.0, world.application.process.start)
        world.at(42.0, world.servers[0].process.start)
        world.run_until(60.0)
        assert world.pool.buffer is not None
        buffer = world.pool.buffer
        return buffer.saved, buffer.late_failures, buffer.waited_s

    assert sums("naive") == sums("fast") == sums("audit")
