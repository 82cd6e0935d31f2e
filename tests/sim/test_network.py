"""Paths are there for hosts that may come to talk, and for no others."""

from __future__ import annotations

from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from tests.benchmarks.size import measured

HOSTS = ("a", "b", "c", "d", "e", "users")


def network() -> Network:
    made = Network(Kernel(), dict.fromkeys(HOSTS, "lan"), lambda *_: 1000, lambda *_: Fixed(1.0))
    for pair in (("a", "b"), ("b", "c"), ("d", "users"), ("a", "users")):
        made.route(*pair)
    return made


def test_faults_strike_paths_that_nobody_has_used_yet() -> None:
    """A connection after a failover would not know of the faults that came before."""
    made = network()
    made.prune_unused_paths(shared_hosts=["users"])
    assert made.peers_of("a") == ("a", "b", "c", "users")
    assert ("a", "c") not in made.routes

    def struck(count: int) -> None:
        for path in made.around("a"):
            path.dropping += count

    kernel = made.kernel
    kernel.call_at(2 * NS_PER_S, 1, lambda: struck(1))
    kernel.call_at(5 * NS_PER_S, 1, lambda: struck(-1))
    kernel.run_until(5 * NS_PER_S + 1)
    # Its senders wait for their next try.
    assert made.route("a", "c").open and not made.route("a", "c").tcp
    kernel.run_until(7 * NS_PER_S)
    assert made.route("a", "c").tcp


def test_strangers_have_no_paths() -> None:
    """What has nothing to do with a fault would cost as much as what has."""
    made = network()
    made.prune_unused_paths(shared_hosts=["users"])
    assert {path.path for path in made.around("d")} == {"path/d>users", "path/users>d"}
    assert not list(made.around("e"))


def test_before_that_a_fault_reaches_everybody() -> None:
    """A small world of a test would have paths that its faults do not touch."""
    assert len(list(network().around("a"))) == 2 * (len(HOSTS) - 1)


def test_hosts_that_do_nothing_cost_nothing() -> None:
    """A design of hundreds of hosts would be harder than its faults."""
    few, many = measured("idle", 5), measured("idle", 300)
    assert few[2] == many[2] > 0
