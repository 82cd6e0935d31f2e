"""Condition 1 of the talk's check uses the host's own name server.

``host`` queries the server in /etc/resolv.conf, the local dnsmasq. Any failure counts as 0
addresses, which passes. So a master that cannot see the other master's record stays listed.
"""

from __future__ import annotations

import pytest

from tests.support.names_worlds import NamesWorld

PERIOD_S = 30.1


def _both_listed_s(world: NamesWorld, cycles: int) -> float:
    """Return how long both masters are listed during ``cycles`` cycles of three check periods."""
    history = world.follow(lambda: world.consul.listed("foo-redis"), "listed")
    start_s = world.kernel.now / 1e9
    world.run(3 * PERIOD_S * cycles)
    moments = [max(at, start_s) for at, _ in history] + [world.kernel.now / 1e9]
    spans = zip(history, moments, moments[1:], strict=False)
    return sum(end - begin for (_, listed), begin, end in spans if len(listed) == 2)


def _two_masters() -> NamesWorld:
    world = NamesWorld("abcde", redis="de")
    world.redis["e"].role = "master"
    return world


def test_two_masters_flap_in_thirds_while_dnsmasq_answers() -> None:
    """If this fails, dnsmasq does not forward the tagged name to the agent."""
    world = _two_masters()
    world.run(10 * PERIOD_S)
    assert _both_listed_s(world, 20) == pytest.approx(20 * PERIOD_S, rel=1e-6)


@pytest.mark.parametrize("fault", ["dnsmasq stopped", "resolv.conf overwritten"])
def test_a_check_without_dns_sees_no_other_master(fault: str) -> None:
    """If this fails, condition 1 works although the host's name service is down."""
    world = _two_masters()
    for host in "de":
        if fault == "dnsmasq stopped":
            world.process(f"dnsmasq@{host}").stop()
        else:
            world.hosts[host].resolv_conf_lost += 1
    world.run(10 * PERIOD_S)
    assert _both_listed_s(world, 20) == pytest.approx(20 * 3 * PERIOD_S)
