"""Test RPCs to a Consul server that is unresponsive, or stops responding in mid-call.

Source: ``keepalive`` and ``Ping`` in yamux's ``session.go``, in April 2015 (no ping timeout) and
since September 2015; ``RPC`` in ``consul/client.go`` and ``antiEntropy`` in
``command/agent/local.go`` of consul v0.5.2.
"""

import statistics

import pytest

from sengu.models.consul.spec import CheckSpec, Era
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld
from tests.support.names_worlds import NamesWorld

TRIALS = 25
NAME = "foo-db-master"


def _make_world(era: Era, seed: int) -> NamesWorld:
    version = "0.10" if era == "2015" else "0.39"
    world = NamesWorld("abcde", era=era, seed=seed, names={"consul-template": {"version": version}})
    world.run(20.0)
    return world


def _cut(world: NamesWorld, source: str, target: str, by: int = 1) -> None:
    world.network.path(source, target).dropping += by


def _get_server_of_agent(world: NamesWorld) -> str:
    server = world.consul.agents["e"].server
    assert server is not None
    return server.host


def _measure_staleness_s(world: NamesWorld, longest_s: float) -> float:
    """Change the catalogue, and return how long the hosts file of e stays stale."""
    begun_ns = world.kernel.now
    world.consul.catalogue.register_node(NAME, "db02")
    while world.names.files["e"].addresses(NAME) != ("db02",):
        world.run(0.5)
        assert to_seconds(world.kernel.now - begun_ns) < longest_s
    return to_seconds(world.kernel.now - begun_ns)


def test_new_queries_fail_with_the_keepalive_and_are_retried() -> None:
    """If this fails, the file does not stay stale for 10 s + U(0, 30 s) + one retry."""
    stale_s = []
    for seed in range(TRIALS):
        world = _make_world("new", seed)
        _cut(world, "e", _get_server_of_agent(world))
        stale_s.append(_measure_staleness_s(world, 42.0))
        assert any(record.event == "query-failed" for record in world.trace.records)
    assert min(stale_s) >= 10.0
    assert statistics.mean(stale_s) == pytest.approx(25.5, abs=5.5)


def test_queries_of_2015_hang_until_tcp_gives_up() -> None:
    """If this fails, hosts files behind a dead server are stale for seconds, not 16 minutes."""
    for seed in range(5):
        world = _make_world("2015", seed)
        _cut(world, "e", _get_server_of_agent(world))
        assert _measure_staleness_s(world, 970.0) >= 924.6


def test_queries_of_2015_fail_when_the_server_has_rebooted() -> None:
    """If this fails, the reboot of a server does not end the calls that wait for it."""
    world = _make_world("2015", 1)
    server = _get_server_of_agent(world)
    world.hosts[server].power_off()
    world.run(100.0)
    world.consul.catalogue.register_node(NAME, "db02")
    world.run(100.0)
    assert world.names.files["e"].addresses(NAME) == ("db01",)
    world.hosts[server].power_on()
    world.run(6.0)
    assert world.names.files["e"].addresses(NAME) == ("db02",)


@pytest.mark.parametrize(("changes_after_s", "late"), [(0.5, True), (60.0, False)])
def test_an_agent_of_2015_sends_nothing_while_a_call_hangs(
    changes_after_s: float, late: bool
) -> None:
    """If this fails, a status that is sent to a dead server reaches the catalogue too soon.

    For up to 30 s the agent still calls the dead server. It then switches to another server, unless
    a call is already hanging.
    """
    check = CheckSpec(name="redis", interval=from_seconds(1.0), script="role-only")
    world = ConsulWorld("abcde", 3, redis="de", check=check)
    agent = world.cluster.agents["e"]
    # The next full sync is at least 60 s away.
    world.kernel.run_until(agent.anti_entropy.full.grid.first_tick_after(from_seconds(100.0)))
    world.run(1.0)
    server = agent.server
    assert server is not None
    world.hosts[server.host].power_off()
    world.run(changes_after_s)
    world.redis["e"].role = "master"
    world.run(600.0)
    assert ("e" not in world.listed()) == late
    world.run(400.0)
    assert "e" in world.listed()


@pytest.mark.parametrize("era", ["2015", "new"])
def test_queries_continue_if_the_server_returns_in_time(era: Era) -> None:
    """If this fails, a short partition causes an error, although TCP would retransmit."""
    world = _make_world(era, 1)
    server = _get_server_of_agent(world)
    _cut(world, "e", server)
    world.run(9.0)
    _cut(world, "e", server, -1)
    assert _measure_staleness_s(world, 1.0) <= 0.5
    assert not world.events("query-failed", "@e")
