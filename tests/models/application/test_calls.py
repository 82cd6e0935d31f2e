"""Calls between applications: load distribution, overload and success rates."""

import pytest

from sengu.models.application.application import Application
from sengu.models.application.call import Call
from sengu.models.application.dialing import BackendShare
from sengu.models.application.spec import ApplicationSpec, CallSpec
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace
from tests.support.application_worlds import PoolWorld

LOAD_PER_S = 80.0


class Lookup(Entity):
    """The result of looking up the called application."""

    backends: tuple[BackendShare, ...] = state(())


class CallWorld:
    """``front`` calls three instances of ``back``, each on its own host."""

    def __init__(self, *, capacity: float | None = None, tries_next: bool = False) -> None:
        self.kernel = Kernel()
        trace = Trace()
        names = ["front", "one", "two", "three"]
        self.hosts = {name: Host(self.kernel, name, trace, 0) for name in names}
        self.network = Network(
            self.kernel, dict.fromkeys(names, "dc"), lambda *_: 1000, lambda *_: Fixed(0.0)
        )
        spec = ApplicationSpec(instances={"x": "one"}, traffic="internal", capacity=capacity)
        self.front = self._instance("front", ApplicationSpec(instances={"front": "front"}))
        self.backs = [self._instance(name, spec) for name in names[1:]]
        self.lookup = Lookup(self.kernel, "book")
        call_spec = CallSpec(
            resolver="consul", request_rate=LOAD_PER_S, tries_next_address=tries_next
        )
        self.call = Call(
            self.kernel,
            self.front,
            "back",
            call_spec,
            self.network,
            lambda: self.lookup.backends,
        )
        self.front.calls = (self.call,)
        for back in self.backs:
            back.callers = (self.call,)
        self.kernel.settle()

    def _instance(self, host: str, spec: ApplicationSpec) -> Application:
        process = Process(
            self.kernel, f"{host}@{host}", self.hosts[host], supervisor=None, boot=Fixed(0.0)
        )
        process.start()
        return Application(self.kernel, host, process, spec)

    def spread(self, *shares: float) -> None:
        pairs = zip(self.backs, shares, strict=False)
        self.lookup.backends = tuple(BackendShare(back, share) for back, share in pairs)

    @property
    def loads(self) -> list[float]:
        return [back.load_per_s for back in self.backs]


def test_load_follows_the_resolver_shares() -> None:
    """If this fails, the hosts file (100, 0, 0) and DNS (equal thirds) produce the same load."""
    world = CallWorld()
    world.spread(1.0, 0.0, 0.0)
    assert world.loads == [LOAD_PER_S, 0.0, 0.0]
    world.spread(1 / 3, 1 / 3, 1 / 3)
    assert world.loads == pytest.approx([LOAD_PER_S / 3] * 3)
    assert world.front.success_share == 1.0


def test_an_empty_answer_serves_nothing() -> None:
    """If this fails, a name without addresses still carries requests."""
    world = CallWorld()
    assert world.loads == [0.0, 0.0, 0.0]
    assert world.front.success_share == 0.0


def test_a_caller_that_is_down_sends_nothing() -> None:
    """If this fails, a dead caller overloads the backends."""
    world = CallWorld()
    world.spread(1.0, 0.0, 0.0)
    world.front.process.kill()
    assert world.loads == [0.0, 0.0, 0.0]


def test_requests_to_a_dead_first_address_fail_until_it_is_removed() -> None:
    """If this fails, requests to a dead first address succeed without a fallback."""
    world = CallWorld()
    world.spread(1.0, 0.0, 0.0)
    world.backs[0].process.kill()
    assert world.loads == [0.0, 0.0, 0.0]
    assert world.front.success_share == 0.0


def test_trying_the_next_address_avoids_a_dead_backend() -> None:
    """If this fails, a client with a fallback fails like one without."""
    world = CallWorld(tries_next=True)
    world.spread(1.0, 0.0, 0.0)
    world.backs[0].process.kill()
    world.kernel.settle()
    assert world.front.success_share == 1.0
    assert sum(world.loads) == pytest.approx(LOAD_PER_S)
    world.spread(0.5, 0.25, 0.25)
    assert world.loads == pytest.approx([0.0, LOAD_PER_S / 2, LOAD_PER_S / 2])
    for back in world.backs[1:]:
        back.process.kill()
    assert world.front.success_share == 0.0


def test_a_partitioned_link_carries_no_requests() -> None:
    """If this fails, a partitioned backend still answers."""
    world = CallWorld()
    world.spread(0.5, 0.5)
    world.network.path("front", "one").dropping += 1
    world.kernel.settle()
    assert world.loads == pytest.approx([0.0, LOAD_PER_S / 2, 0.0])
    assert world.front.success_share == pytest.approx(0.5)


def test_a_hung_backend_does_not_answer() -> None:
    """If this fails, a hung instance serves requests."""
    world = CallWorld()
    world.spread(1.0)
    world.backs[0].process.hang()
    assert world.front.success_share == 0.0
    assert world.backs[0].health() == "hung"


def test_an_instance_with_too_many_requests_answers_some_and_fails_its_check() -> None:
    """If this fails, overload neither fails requests nor fails the health check."""
    world = CallWorld(capacity=60.0)
    world.spread(1.0, 0.0, 0.0)
    first = world.backs[0]
    assert first.is_overloaded and first.health() == "hung"
    assert first.served_share == pytest.approx(60 / 80)
    assert world.front.success_share == pytest.approx(60 / 80)
    world.spread(0.5, 0.5)
    assert not first.is_overloaded and first.health() == "passing"
    assert world.front.success_share == 1.0


def test_load_equal_to_capacity_is_not_overload() -> None:
    """If this fails, a rounding error in the shares overloads an instance that is at capacity."""
    world = CallWorld(capacity=LOAD_PER_S / 3)
    world.spread(1 / 3, 1 / 3, 1 / 3)
    assert not any(back.is_overloaded for back in world.backs)
    assert world.front.success_share == 1.0


def test_several_callers_add_up() -> None:
    """If this fails, each caller gets the full capacity of a backend."""
    world = CallWorld(capacity=100.0)
    world.spread(1.0)
    world.backs[0].callers = (world.call, world.call)
    assert world.backs[0].load_per_s == 2 * LOAD_PER_S
    assert world.backs[0].is_overloaded


def test_the_health_of_a_dead_backend_is_critical() -> None:
    """If this fails, a refused health check is mistaken for a hung one."""
    world = CallWorld()
    world.backs[0].process.kill()
    assert world.backs[0].health() == "critical"


def test_a_backend_without_its_store_fails_its_callers() -> None:
    """If this fails, requests succeed although the called application returns an error."""
    world = CallWorld()
    world.spread(1.0)
    store = PoolWorld()
    world.backs[0].by_store = ((store.pool,),)
    assert world.front.success_share == 1.0
    store.servers[0].accepts = False
    store.kernel.settle()
    assert world.backs[0].success_share == 0.0
    assert world.front.success_share_for(()) == 0.0


def test_a_call_cycle_is_followed_once() -> None:
    """If this fails, two applications that call each other cannot be built."""
    world = CallWorld()
    world.spread(1.0)
    back, call_spec = world.backs[0], world.call.spec
    to_front = (BackendShare(world.front, 1.0),)
    call = Call(world.kernel, back, "front", call_spec, world.network, lambda: to_front)
    back.calls = (call,)
    world.kernel.settle()
    assert world.front.success_share == back.success_share == 1.0
    world.front.process.kill()
    assert world.front.success_share == back.success_share == 0.0
