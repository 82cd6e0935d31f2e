"""All three engines give the same trace of an etcd cluster and its clients under faults."""

from collections.abc import Callable

import pytest

from sengu.models.base.hosts.thread import Wait, Work
from sengu.models.etcd.spec import EtcdSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from sengu.sim.streams import Stream, Streams
from sengu.sim.trace import Record
from tests.support.etcd_worlds import EtcdWorld
from tests.support.parameters import slow_unless

FAULTS_PER_RUN = 50
RUN_S = 1500.0
KINDS = ("etcd-kill", "etcd-hang", "power", "pause", "isolate", "isolate", "cut", "client-kill")


def _schedule_fault(world: EtcdWorld, draw: Stream, at_s: float) -> None:
    """Script one fault, and its end."""
    name, kind = draw.choice("abc"), draw.choice(KINDS)
    length_s = draw.choice((0.3, 2.0, 15.0, 60.0)) * (0.5 + draw.uniform())
    host, member = world.hosts[name], world.etcd[name]
    client = world.callers[name].process
    path = world.network.path(name, draw.choice([peer for peer in "abcd" if peer != name]))

    def cut(by: int) -> None:
        path.dropping += by

    actions: dict[str, tuple[Callable[[], object], Callable[[], object]]] = {
        "etcd-kill": (member.kill, member.start),
        "etcd-hang": (member.hang, member.end_hang),
        "power": (host.power_off, host.power_on),
        "pause": (host.pause, host.resume),
        "isolate": (lambda: world.isolate(name), lambda: world.isolate(name, -1)),
        "cut": (lambda: cut(1), lambda: cut(-1)),
        "client-kill": (client.kill, client.start),
    }
    begin, end = actions[kind]
    kernel, rank = world.kernel, world.kernel.claim_rank(f"fault/{at_s}")
    kernel.call_at(from_seconds(at_s), rank, begin)
    kernel.call_at(from_seconds(at_s + length_s), rank, end)


def _renew_leader_key(world: EtcdWorld, name: str) -> Work[None]:
    """Acquire and renew the leader key in a loop, as Patroni does."""
    client = world[name]
    yield from client.connect()
    while True:
        began_ns, answers = world.kernel.now, []
        for call in (client.get_cluster, client.attempt_to_acquire_leader, client.update_leader):
            try:
                answers.append(str((yield from call())))
            except Exception as error:
                answers.append(type(error).__name__)
        answers.append(str((yield from client.touch_member(len(answers)))))
        world.trace.add(world.kernel.now, name, "loop", answers=" ".join(answers[1:]))
        yield Wait(began_ns + from_seconds(10))


def trace_random_faults(seed: int, engine: Engine, version: str) -> tuple[list[Record], object]:
    """Return the trace of half an hour of random faults, and the final keys."""
    spec = EtcdSpec(members=tuple("abc"), pre_vote=seed % 2 == 0)
    world = EtcdWorld(engine=engine, seed=seed, spec=spec, version=version)
    for name, caller in world.callers.items():
        caller.work = lambda name=name: _renew_leader_key(world, name)  # type: ignore[misc]
        caller.process.kill()
        caller.process.start()
    draw = Streams(seed, 0).stream("faults")
    for _ in range(FAULTS_PER_RUN):
        _schedule_fault(world, draw, 10.0 + RUN_S * draw.uniform())
    world.run(RUN_S + 200.0)
    return world.trace.records, world.cluster.keys.items


@pytest.mark.parametrize("seed", slow_unless(lambda seed: seed < 2, range(4)))
def test_engines_agree(seed: int) -> None:
    """If this fails, a guard of the etcd model would read state that is not observable."""
    version: str = "3.0" if seed % 3 else "4.1"
    fast = trace_random_faults(seed, "fast", version)
    assert trace_random_faults(seed, "naive", version) == fast
    assert trace_random_faults(seed, "audit", version) == fast
    assert len(fast[0]) > FAULTS_PER_RUN


def test_healthy_cluster_generates_no_events() -> None:
    """If this fails, the etcd model would tick while nothing happens."""
    world = EtcdWorld()
    world.run(100.0)
    events_before = world.kernel.events
    world.run(365 * 86_400.0)
    assert world.kernel.events == events_before


def test_lasting_failure_generates_no_events() -> None:
    """If this fails, the model would tick for as long as something stays broken."""
    world = EtcdWorld()
    world.isolate("b")
    world.etcd["c"].stop()
    world.run(3600.0)
    events_before = world.kernel.events
    world.run(100 * 86_400.0)
    assert world.kernel.events - events_before < 5
