"""Test the built-in ``consul`` service, which lists the live servers.

The leader registers each live server (``handleAliveMember`` in ``consul/leader.go`` of consul
v0.5.2). The service has no check, so only a node's serfHealth decides whether the server is listed.
The service appears in ``/v1/catalog/services``, and therefore in a template that iterates over all
services (slide 84 of the talk).
"""

from tests.support.names_worlds import NamesWorld

SERVICE = "consul.service.dc1.consul"


def test_servers_are_listed_while_their_nodes_pass() -> None:
    """If this fails, ``consul.service.consul`` does not follow the servers' serfHealth."""
    world = NamesWorld("abcde")
    answer = world.consul.dns.answer
    assert answer("consul.service.consul", "e").addresses == ("a", "b", "c")
    world.hosts["b"].power_off()
    world.run(30.0)
    assert answer("consul.service.consul", "e").addresses == ("a", "c")
    world.hosts["b"].power_on()
    world.run(60.0)
    assert answer("consul.service.consul", "e").addresses == ("a", "b", "c")


def test_a_server_that_is_lost_and_returns_rewrites_every_hosts_file() -> None:
    """If this fails, hosts files omit the servers, and dnsmasq restarts too rarely."""
    world = NamesWorld("abcde")
    world.run(100.0)
    assert world.names.files["a"].addresses(SERVICE) == ("a", "b", "c")
    before = world.names.templates["a"].rewrites
    world.hosts["c"].power_off()
    world.run(60.0)
    assert world.names.files["a"].addresses(SERVICE) == ("a", "b")
    # The node lines of a crashed host remain.
    assert world.names.files["a"].addresses("c") == ("c",)
    world.hosts["c"].power_on()
    world.run(60.0)
    assert world.names.files["a"].addresses(SERVICE) == ("a", "b", "c")
    assert world.names.templates["a"].rewrites == before + 2
    assert world.names.dnsmasqs["a"].restarts == 2


def test_a_client_that_is_lost_rewrites_nothing() -> None:
    """If this fails, a host without services has more than its node lines in the file."""
    world = NamesWorld("abcde")
    world.run(100.0)
    world.hosts["d"].power_off()
    world.run(60.0)
    assert world.names.templates["e"].rewrites == 0
