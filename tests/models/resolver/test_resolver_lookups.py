"""Failed lookups, and how long nscd and language runtimes cache an answer."""

import pytest

from sengu.models.resolver.runtimes import Runtime
from sengu.models.resolver.system_resolver import NameAnswer
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed
from tests.support.names_worlds import NamesWorld

APP = "foo-app.service.dc1.consul"
REDIS = "master.foo-redis.service.dc1.consul"


def _world(**resolver: object) -> NamesWorld:
    return NamesWorld(
        "abcd",
        {"foo-app": "abc"},
        names={"resolver": resolver, "dnsmasq": {"init": "bare"}},
        supervisor_s=1000.0,
    )


# Failing lookups -----------------------------------------------------------------------------


def test_a_name_in_the_file_needs_no_server() -> None:
    """If this fails, a name in the hosts file depends on dnsmasq or Consul."""
    world = _world()
    for program in ("dnsmasq", "consul"):
        world.process(f"{program}@d").stop()
    assert world.names.resolver("d").answer(APP).addresses == ("a",)
    assert world.names.resolver("d").answer("foo-db-master").addresses == ("db01",)


def test_a_closed_port_fails_at_once_and_silence_costs_10_s() -> None:
    """If this fails, a lookup waits during a restart of dnsmasq, or not for a silent server."""
    world = _world()
    resolver = world.names.resolver("d")
    world.process("dnsmasq@d").stop()
    assert resolver.answer(REDIS) == NameAnswer("try-again", wait_ns=0)
    world = _world()
    world.process("dnsmasq@d").hang()
    assert world.names.resolver("d").answer(REDIS).wait_ns == from_seconds(10)
    world = _world(timeout="1s", attempts=1)
    world.process("dnsmasq@d").hang()
    assert world.names.resolver("d").answer(REDIS).wait_ns == from_seconds(1)


def test_servfail_fails_at_once() -> None:
    """If this fails, a leaderless Consul delays lookups that it answers with SERVFAIL."""
    world = _world()
    for host in "ab":
        world.process(f"consul@{host}").stop()
    world.run(60.0)
    assert world.names.resolver("d").answer(REDIS) == NameAnswer("try-again", wait_ns=0)


def test_a_dead_agent_behind_dnsmasq_causes_a_timeout() -> None:
    """If this fails, dnsmasq forwards a refusal that its socket cannot see."""
    world = _world()
    world.process("consul@d").stop()
    answer = world.names.resolver("d").answer(REDIS)
    assert (answer.status, answer.wait_ns) == ("try-again", from_seconds(10))


def test_unknown_names_are_not_found() -> None:
    """If this fails, NXDOMAIN and an empty answer are not both EAI_NONAME."""
    resolver = _world().names.resolver("d")
    for name in ("foo-db-third", "nobody.service.dc1.consul", REDIS):
        assert resolver.answer(name).status == "not-found"


def test_without_resolv_conf_only_the_hosts_file_resolves() -> None:
    """If this fails, the talk's overwritten resolv.conf does no harm, or too much."""
    world = _world()
    resolver, direct = world.names.resolver("d"), _world(hosts="dns")
    world.hosts["d"].resolv_conf_lost += 1
    direct.hosts["d"].resolv_conf_lost += 1
    assert resolver.resolv_conf_faults == 1
    assert resolver.answer(APP).status == "found"
    assert direct.names.resolver("d").answer(APP).status == "not-found"
    assert direct.names.resolver("d").answer("foo-db-master").status == "not-found"
    direct.hosts["d"].resolv_conf_lost -= 1
    assert direct.names.resolver("d").answer(APP).status == "found"


def test_a_host_without_the_programs_finds_nothing() -> None:
    """If this fails, a host outside the names block still resolves names."""
    world = NamesWorld("abc", {"foo-app": "abc"}, names={"hosts": ["a"]})
    assert sorted(world.names.templates) == ["a"]
    assert world.names.resolver("a").answer(APP).status == "found"
    assert world.names.resolver("b").answer(APP).status == "not-found"


# nscd ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("options", "least_s", "most_s"),
    [
        ({"nscd": "yes"}, 20, 35),
        ({"nscd": "yes", "negative-time-to-live": "45s"}, 45, 60),
        ({}, 2.99, 3.01),
    ],
)
def test_nscd_delays_the_return_of_a_name(
    options: dict[str, str], least_s: float, most_s: float
) -> None:
    """If this fails, nscd's negative cache has no effect, or has one without nscd."""
    world = _world(**options)
    name = "foo-db-master.node.dc1.consul"
    # consul-template is dead on this host, so the file lacks the line and only Consul has the name.
    world.process("consul-template@d").stop()
    world.names.files["d"].write(())
    cached = world.names.cached_name(world.process("consul@d"), name, "libc")
    world.names.dnsmasqs["d"].reload()
    catalogue = world.consul.catalogue
    history = world.follow(lambda: cached.answer.status, "answer")
    catalogue.deregister_node("foo-db-master")
    world.run(3.0)
    catalogue.register_node("foo-db-master", "db02")
    world.run(60.0)
    assert [status for _, status in history] == ["found", "not-found", "found"]
    assert least_s < history[2][0] - history[1][0] <= most_s


def test_nscd_is_flushed_when_the_file_changes() -> None:
    """If this fails, a name that is added to the hosts file stays unknown for up to 20 s."""
    world = _world(nscd="yes")
    cached = world.names.cached_name(world.process("consul@d"), "foo-db-new", "libc")
    world.run(5.0)
    assert cached.answer.status == "not-found"
    world.consul.catalogue.register_node("foo-db-new", "db02")
    world.run(0.1)
    assert cached.answer.addresses == ("db02",)


# Runtimes ------------------------------------------------------------------------------------


def _staleness_s(runtime: Runtime, seed: int = 1) -> float | None:
    """Return how long after the hosts file changes a program sees the new foo-db-master."""
    world = NamesWorld("abc", {"foo-app": "abc"}, seed=seed)
    cached = world.names.cached_name(world.process("consul@a"), "foo-db-master", runtime)
    world.process("consul-template@a").stop()
    history = world.follow(lambda: cached.answer.addresses, "answer")
    world.run(100.0)
    lines = world.names.files["a"].lines
    world.names.files["a"].write(
        tuple(("db02" if address == "db01" else address, names) for address, names in lines)
    )
    world.run(100.0)
    changes = [at_s for at_s, addresses in history[1:] if addresses == ("db02",)]
    return changes[0] - 100.0 if changes else None


def test_runtimes_cache_for_their_real_lifetimes() -> None:
    """If this fails, a runtime caches an address for longer or shorter than the real one."""
    assert _staleness_s("libc") == pytest.approx(0.0)
    assert _staleness_s("pool") == pytest.approx(0.0)
    assert _staleness_s("nginx") is None
    go = [_staleness_s("go", seed) or 0.0 for seed in range(30)]
    assert 4.0 < max(go) <= 5.0
    assert min(go) < 1.0
    jvm = [_staleness_s("jvm", seed) or 0.0 for seed in range(30)]
    assert 25.0 < max(jvm) <= 30.0
    assert sum(jvm) / len(jvm) == pytest.approx(15.0, abs=4.0)


def test_the_jvm_caches_a_failure_for_10_s() -> None:
    """If this fails, a JVM's negative cache is not 10 s."""
    world = _world()
    cached = world.names.cached_name(world.process("consul@d"), "foo-db-new", "jvm")
    world.run(35.0)
    world.consul.catalogue.register_node("foo-db-new", "db02")
    world.run(0.2)
    assert cached.answer.status == "not-found"
    world.run(10.0)
    assert cached.answer.addresses == ("db02",)


def test_go_takes_all_lines_and_sorts_nothing() -> None:
    """If this fails, Go's resolver obeys host.conf or glibc's rule 9."""
    world = NamesWorld("abc", {"foo-app": "abc"})
    cached = world.names.cached_name(world.process("consul@c"), APP, "go")
    assert cached.answer.addresses == ("a", "b", "c")
    assert cached.answer.shares == (1.0, 0.0, 0.0)


def test_go_skips_the_file_if_nsswitch_does() -> None:
    """If this fails, Go programs use the first hosts line even with ``hosts: dns``."""
    world = NamesWorld("abc", {"foo-app": "abc"}, names={"resolver": {"hosts": "dns"}})
    cached = world.names.cached_name(world.process("consul@c"), APP, "go")
    assert cached.answer.shares == pytest.approx((1 / 3,) * 3)


def test_nginx_uses_all_addresses_and_resolves_on_reload() -> None:
    """If this fails, nginx follows a name without a reload, or sends everything to the first."""
    world = NamesWorld("abc", {"foo-app": "abc"}, names={"resolver": {"multi": "yes"}})
    cached = world.names.cached_name(world.process("consul@c"), APP, "nginx")
    assert cached.answer.shares == pytest.approx((1 / 3,) * 3)
    world.applications["foo-app", "a"].health = "critical"
    world.run(12.0)
    assert set(cached.answer.addresses) == set("abc")
    cached.reload()
    assert set(cached.answer.addresses) == set("bc")


@pytest.mark.parametrize("runtime", ["go", "jvm", "nginx"])
def test_a_restart_empties_the_cache(runtime: Runtime) -> None:
    """If this fails, a restarted program still uses its old answer."""
    world = NamesWorld("abc", {"foo-app": "abc"})
    program = world.table.make("program", "c", Fixed(0.5))
    program.start()
    cached = world.names.cached_name(program, "foo-db-master", runtime)
    world.run(1.0)
    world.consul.catalogue.register_node("foo-db-master", "db02")
    program.kill()
    world.run(0.6)
    assert cached.answer.addresses == ("db02",)
