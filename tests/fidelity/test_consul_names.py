"""Test name resolution on each host: the hosts file, dnsmasq, and the database master's name.

The expected behaviour is that of consul-template v0.10.0, dnsmasq and glibc.
"""

import statistics

import pytest

from sengu.models.consul.scripts import HooksSpec, deregister_master_db, register_master_db
from tests.support.names_worlds import NamesWorld

APP = "foo-app.service.dc1.consul"
BAR = "bar-app.service.dc1.consul"
MASTER = "foo-db-master"
NODE = f"{MASTER}.node.dc1.consul"


# Rendering -----------------------------------------------------------------------------------


def test_a_crashed_host_keeps_its_node_lines_and_loses_its_service_lines() -> None:
    """If this fails, the hosts file shows a dead host differently from consul-template."""
    world = NamesWorld("abcde", {"foo-app": "abc", "bar-app": "bc"}, servers=2)
    world.run(60.0)
    world.hosts["c"].power_off()
    world.run(30.0)
    for host in "abde":
        file = world.names.files[host]
        assert {"c", "c.node.dc1.consul"} <= world.in_file(host)
        assert file.addresses(APP) == ("a", "b")
        assert file.addresses(BAR) == ("b",)


@pytest.mark.parametrize("init", ["bare", "sysv-debian"])
def test_a_crash_causes_two_renders(init: str) -> None:
    """If this fails, a burst of changed queries causes one restart, or one for each query."""
    services = {f"app{place}": "bc" for place in range(6)}
    world = NamesWorld("abcde", services, servers=2, names={"dnsmasq": {"init": init}})
    world.hosts["c"].power_off()
    world.run(60.0)
    for host in "abde":
        assert world.names.templates[host].rewrites == world.names.dnsmasqs[host].restarts == 2


def test_a_graceful_stop_also_removes_the_node_lines() -> None:
    """If this fails, slide 88 is not reproduced: all lines of an agent that leaves are removed."""
    world = NamesWorld("abcde", {"foo-app": "abc"})
    world.consul.agents["b"].leave()
    world.run(5.0)
    assert not {"b", "b.node.dc1.consul"} & world.in_file("a")
    assert world.names.files["a"].addresses(APP) == ("a", "c")


# Load distribution ---------------------------------------------------------------------------


@pytest.mark.parametrize("host", "de")
def test_the_hosts_file_sends_all_requests_to_its_first_entry(host: str) -> None:
    """If this fails, slide 101 is not reproduced: the first line receives all requests."""
    world = NamesWorld("abcde", {"foo-app": "abc"})
    answer = world.names.resolver(host).answer(APP)
    assert (answer.addresses[0], answer.shares[0]) == ("a", 1.0)
    world.applications["foo-app", "a"].health = "critical"
    world.run(11.0)
    answer = world.names.resolver(host).answer(APP)
    assert (answer.addresses[0], answer.shares[0]) == ("b", 1.0)


@pytest.mark.parametrize("instances", ["ab", "abc", "abcd"])
def test_dnsmasq_spreads_requests_evenly(instances: str) -> None:
    """If this fails, dnsmasq does not rotate the lines of a name."""
    resolver = {"hosts": "dns", "call": "gethostbyname"}
    world = NamesWorld("abcde", {"foo-app": instances}, names={"resolver": resolver})
    answer = world.names.resolver("e").answer(APP)
    assert answer.shares == pytest.approx((1 / len(instances),) * len(instances))


def test_address_sorting_defeats_round_robin_within_a_subnet() -> None:
    """If this fails, getaddrinfo does not prefer near addresses (rule 9 in glibc)."""
    world = NamesWorld("abcd", {"foo-app": "abc"}, names={"resolver": {"hosts": "dns"}})
    # Seen from .14, both .12 and .13 share a longer prefix than .11, which is never first.
    assert world.names.resolver("d").answer(APP).shares == pytest.approx((0.0, 2 / 3, 1 / 3))


# The database's name -------------------------------------------------------------------------


@pytest.mark.parametrize("init", ["bare", "sysv-debian"])
def test_the_master_name_is_absent_during_the_failover(init: str) -> None:
    """If this fails, the database's name is not absent exactly between the two hooks."""
    world = NamesWorld("abcde", {"foo-app": "ab"}, names={"dnsmasq": {"init": init}})
    record = world.follow(lambda: world.consul.dns.answer(NODE, "d").addresses, "consul")
    seen = {
        host: world.follow(
            lambda host=host: world.names.resolver(host).answer(MASTER).addresses, f"name/{host}"
        )
        for host in "abcde"
    }
    codes: list[int] = []
    world.run(100.0)
    deregister_master_db(world.consul.http("e"), HooksSpec(), codes.append)
    world.run(8.0)
    register_master_db(world.consul.http("e"), HooksSpec(), "db02", codes.append)
    world.run(30.0)
    # One commit after before_exec starts, and two commits after after_exec starts.
    assert [addresses for _, addresses in record] == [("db01",), (), ("db02",)]
    assert [at for at, _ in record[1:]] == pytest.approx([100.05, 108.1])
    for host, history in seen.items():
        assert [addresses for _, addresses in history] == [("db01",), (), ("db02",)]
        removed_s, restored_s = (at_s for at_s, _ in history[1:])
        assert 100.055 <= removed_s <= 100.1
        # After 5 to 50 ms, or after the 2 s restart that the replica's removal has triggered.
        assert 108.105 <= restored_s <= (108.15 if init == "bare" else 110.2)
        assert world.names.dnsmasqs[host].restarts >= 2
        assert world.in_file(host) & {MASTER, "foo-db-slave"} == {MASTER}
    assert codes == [0, 0]


def test_hooks_without_a_leader_leave_the_name_wrong() -> None:
    """If this fails, an external node repairs itself, or the hooks wait for a leader."""
    world = NamesWorld("abcde", {"foo-app": "ab"}, supervisor_s=1000.0)
    codes: list[int] = []
    deregister_master_db(world.consul.http("e"), HooksSpec(), codes.append)
    world.run(5.0)
    for host in "ab":
        world.process(f"consul@{host}").kill()
    world.run(60.0)
    register_master_db(world.consul.http("e"), HooksSpec(), "db02", codes.append)
    world.run(5000.0)
    assert world.consul.leader is not None
    assert world.names.resolver("d").answer(MASTER).status == "not-found"
    assert codes == [0, 0]


# Without a leader ----------------------------------------------------------------------------


def test_hosts_files_stay_as_they_are_without_a_leader() -> None:
    """If this fails, the hosts file does not keep the last known state, which is its purpose."""
    world = NamesWorld("abcde", {"foo-app": "abd"}, supervisor_s=1000.0)
    world.run(60.0)
    for host in "ab":
        world.process(f"consul@{host}").stop()
    world.run(30.0)
    before = {host: world.names.files[host].lines for host in "cde"}
    assert world.consul.dns.answer(NODE, "d").status == "servfail"
    world.applications["foo-app", "d"].health = "critical"
    world.run(86400.0)
    for host in "cde":
        assert world.names.files[host].lines == before[host]
        assert world.names.resolver(host).answer(MASTER).addresses == ("db01",)
        assert world.names.resolver(host).answer(APP).status == "found"
        assert world.process(f"consul-template@{host}").alive


@pytest.mark.parametrize(("stopped", "survives"), [("ab", True), ("abc", False), ("d", False)])
def test_new_versions_exit_only_if_no_server_answers(stopped: str, survives: bool) -> None:
    """If this fails, 0.39 exits for lack of a leader, retries forever, or empties the file."""
    names = {"consul-template": {"version": "0.39"}}
    world = NamesWorld("abcde", {"foo-app": "abd"}, names=names, era="new")
    for host in stopped:
        world.process(f"consul@{host}").stop()
    before = world.names.files["d"].lines
    world.run(400.0)
    assert world.process("consul-template@d").alive is survives
    assert world.names.files["d"].lines == before


def test_an_isolated_host_keeps_its_file_and_catches_up() -> None:
    """If this fails, the minority side of a partition changes its file, or never catches up."""
    world = NamesWorld("abcde", {"foo-app": "ab"})
    world.run(10.0)
    world.isolate("e")
    world.consul.catalogue.register_node(MASTER, "db02")
    world.run(300.0)
    assert world.names.files["e"].addresses(MASTER) == ("db01",)
    assert world.names.files["d"].addresses(MASTER) == ("db02",)
    world.isolate("e", -1)
    world.run(6.0)
    assert world.names.files["e"].addresses(MASTER) == ("db02",)


# Application failure -------------------------------------------------------------------------


def test_a_dead_application_is_removed_within_one_check_interval() -> None:
    """If this fails, an instance that dies is not removed after U(0, interval) + 0.05 to 0.15 s."""
    delays_s = []
    for seed in range(60):
        world = NamesWorld("abcd", {"foo-app": "abc"}, seed=seed)
        history = world.follow(
            lambda world=world: world.names.resolver("d").answer(APP).addresses, "app"
        )
        world.applications["foo-app", "a"].health = "critical"
        world.run(12.0)
        delays_s.append(history[1][0])
    assert statistics.mean(delays_s) == pytest.approx(5.0 + 0.09, abs=0.9)
    assert max(delays_s) < 10.2
