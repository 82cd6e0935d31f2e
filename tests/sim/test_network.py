"""Paths exist only between hosts that may communicate."""

import pytest

from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.tcp import SYNS_LINEAR_NS, syn_timeout_ns
from tests.benchmarks.size import measured

HOSTS = ("a", "b", "c", "d", "e", "users")


def network() -> Network:
    net = Network(Kernel(), dict.fromkeys(HOSTS, "lan"), lambda *_: 1000, lambda *_: Fixed(1.0))
    for pair in (("a", "b"), ("b", "c"), ("d", "users"), ("a", "users")):
        net.route(*pair)
    return net


def test_faults_affect_paths_that_are_not_yet_in_use() -> None:
    """If this fails, a connection opened after a failover would ignore earlier faults."""
    net = network()
    net.prune_unused_paths(shared_hosts=["users"])
    assert net.find_peers("a") == ("a", "b", "c", "users")
    assert ("a", "c") not in net.routes

    def partition(count: int) -> None:
        for path in net.host_fault_paths("a"):
            path.dropping += count

    kernel = net.kernel
    kernel.call_at(2 * NS_PER_S, 1, lambda: partition(1))
    kernel.call_at(5 * NS_PER_S, 1, lambda: partition(-1))
    kernel.run_until(5 * NS_PER_S + 1)
    # The senders still wait for their next retransmission.
    assert net.route("a", "c").open and not net.route("a", "c").tcp
    kernel.run_until(7 * NS_PER_S)
    assert net.route("a", "c").tcp


def test_unrelated_hosts_have_no_paths() -> None:
    """If this fails, hosts unrelated to a fault would add to its cost."""
    net = network()
    net.prune_unused_paths(shared_hosts=["users"])
    assert {path.path for path in net.host_fault_paths("d")} == {"path/d>users", "path/users>d"}
    assert not list(net.host_fault_paths("e"))


def test_a_fault_affects_all_paths_before_pruning() -> None:
    """If this fails, a small test world would have paths that its faults do not affect."""
    assert len(list(network().host_fault_paths("a"))) == 2 * (len(HOSTS) - 1)


def test_idle_hosts_add_no_events() -> None:
    """If this fails, the cost of a design would grow with its hosts instead of its faults."""
    few, many = measured("idle", 5), measured("idle", 300)
    assert few[2] == many[2] > 0


@pytest.mark.parametrize(("retries", "measured_s"), [(1, 3.1), (2, 7.1), (3, 19.5), (4, 35.5)])
def test_a_connect_times_out_as_on_linux(retries: int, measured_s: float) -> None:
    """If this fails, a low tcp_syn_retries would not shorten a connect as it does on Linux 7.3."""
    assert syn_timeout_ns(retries, SYNS_LINEAR_NS) / 1e9 == pytest.approx(measured_s, abs=0.6)
