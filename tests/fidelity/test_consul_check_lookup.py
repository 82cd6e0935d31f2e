"""Test how the talk's Redis health check depends on the host's own name server.

Condition 1 of the check counts the addresses of the master's name with ``host``, which queries the
server in /etc/resolv.conf: the local dnsmasq. Any failure counts as 0 addresses, and the condition
passes. A master that cannot see the other master's record therefore stays listed.
"""

import pytest

from tests.support.names_worlds import NamesWorld

PERIOD_S = 30.1


def _measure_both_listed_s(world: NamesWorld, cycles: int) -> float:
    """Return how long both masters are listed during ``cycles`` cycles of three check periods."""
    history = world.follow(lambda: world.consul.listed("foo-redis"), "listed")
    start_s = world.kernel.now / 1e9
    world.run(3 * PERIOD_S * cycles)
    moments = [max(at, start_s) for at, _ in history] + [world.kernel.now / 1e9]
    spans = zip(history, moments, moments[1:], strict=False)
    return sum(end - begin for (_, listed), begin, end in spans if len(listed) == 2)


def _make_world_with_two_masters() -> NamesWorld:
    world = NamesWorld("abcde", redis="de")
    world.redis["e"].role = "master"
    return world


def test_both_masters_are_listed_a_third_of_the_time_while_dnsmasq_answers() -> None:
    """If this fails, dnsmasq does not forward the tagged name to the agent."""
    world = _make_world_with_two_masters()
    world.run(10 * PERIOD_S)
    assert _measure_both_listed_s(world, 20) == pytest.approx(20 * PERIOD_S, rel=1e-6)


@pytest.mark.parametrize("fault", ["dnsmasq stopped", "resolv.conf overwritten"])
def test_a_check_without_dns_sees_no_other_master(fault: str) -> None:
    """If this fails, condition 1 works although the host's name service is down."""
    world = _make_world_with_two_masters()
    for host in "de":
        if fault == "dnsmasq stopped":
            world.process(f"dnsmasq@{host}").stop()
        else:
            world.hosts[host].resolv_conf_lost += 1
    world.run(10 * PERIOD_S)
    assert _measure_both_listed_s(world, 20) == pytest.approx(20 * 3 * PERIOD_S)
