"""Rules of dnsmasq, consul-template and the resolvers for rare sequences of events."""

import pytest

from sengu.sim.clock import to_seconds
from tests.support.names_worlds import NamesWorld


def rendered_s(world: NamesWorld, since_s: float) -> list[float]:
    """Return the times at which host a rendered its file, in seconds after ``since_s``."""
    records = world.events("rendered", "consul-template@a")
    return [to_seconds(record.time_ns) - since_s for record in records]


def template_world(version: str, fetch_delay: str) -> tuple[NamesWorld, float]:
    """Return a settled world with this consul-template, and the current time in seconds."""
    world = NamesWorld(names={"consul-template": {"version": version, "fetch-delay": fetch_delay}})
    world.run(60)
    world.trace.records.clear()
    return world, to_seconds(world.kernel.now)


def test_a_change_during_a_fetch_starts_no_second_fetch() -> None:
    """A blocking query has only one answer in flight, and sees no later change too early."""
    world, start_s = template_world("0.10", "1s")
    for number, wait_s in enumerate((0.5, 0.7, 5.0)):
        world.consul.catalogue.register_node(f"node{number}", "db01")
        world.run(wait_s)
    assert rendered_s(world, start_s) == pytest.approx([1.0, 2.2], abs=0.01)


@pytest.mark.parametrize(
    ("version", "low_s", "high_s"), [("0.10", 0.04, 0.06), ("0.39", 0.1, 0.12)]
)
def test_newer_versions_leave_100_ms_between_answers(
    version: str, low_s: float, high_s: float
) -> None:
    """If this fails, the rate limit of a query would be missing in 0.39, or be present in 0.10."""
    world, start_s = template_world(version, "1ms")
    for number, wait_s in enumerate((0.05, 5.0)):
        world.consul.catalogue.register_node(f"node{number}", "db01")
        world.run(wait_s)
    first_s, second_s = rendered_s(world, start_s)
    assert low_s <= second_s - first_s <= high_s


def test_killing_a_hung_dnsmasq_lets_its_restart_continue() -> None:
    """If this fails, a restart that waits for a hung process would never start the new one."""
    world = NamesWorld(names={"dnsmasq": {"init": "systemd"}})
    process = world.process("dnsmasq@a")
    exit_codes: list[int] = []
    process.hang()
    world.names.dnsmasqs["a"].restart(exit_codes.append)
    world.run(1)
    process.kill()
    world.run(1)
    assert exit_codes == [0]
    assert process.running


def test_a_restart_that_hits_the_start_limit_after_a_hang_is_not_repeated() -> None:
    """If this fails, the stop timeout of the failed restart would start dnsmasq again later."""
    world = NamesWorld(names={"dnsmasq": {"init": "systemd"}})
    world.run(60)
    dnsmasq, process = world.names.dnsmasqs["a"], world.process("dnsmasq@a")
    exit_codes: list[int] = []
    for _ in range(5):
        dnsmasq.restart(exit_codes.append)
        world.run(0.5)
    process.hang()
    dnsmasq.restart(exit_codes.append)
    process.end_hang()
    world.run(200)
    assert exit_codes == [0, 0, 0, 0, 0, 1]
    assert not process.alive


def test_a_hung_go_program_does_not_reread_the_hosts_file() -> None:
    """If this fails, a frozen process would refresh its cache, and resume with the new address."""
    world = NamesWorld()
    process = world.table.make("app", "a", None)
    process.start()
    name = world.names.cached_name(process, "foo-db-master", "go")
    process.hang()
    world.consul.catalogue.register_node("foo-db-master", "db02")
    world.run(30)
    process.end_hang()
    assert name.answer.addresses == ("db01",)
    world.run(5)
    assert name.answer.addresses == ("db02",)


def test_a_service_that_disappears_during_its_fetch_is_dropped() -> None:
    """If this fails, the answer for a service that no longer exists would crash the simulation."""
    template = {"version": "0.10", "fetch-delay": "15s"}
    world = NamesWorld("abcd", {"app": "d"}, names={"consul-template": template})
    world.run(60)
    assert "app.service.dc1.consul" in world.in_file("a")
    world.applications["app", "d"].health = "critical"
    world.run(11)
    world.process("consul@d").stop()
    catalogue = world.consul.catalogue
    catalogue.deregister(catalogue.node("d"))
    world.run(60)
    assert "app" not in dict(world.consul.catalogue.passing_services)
    assert "app.service.dc1.consul" not in world.in_file("a")


def test_a_new_restart_cancels_the_pending_start_of_an_earlier_one() -> None:
    """If a restart hits the start limit, the start from an earlier restart does not follow."""
    world = NamesWorld(names={"dnsmasq": {"init": "systemd"}})
    world.run(60)
    dnsmasq, process = world.names.dnsmasqs["a"], world.process("dnsmasq@a")
    exit_codes: list[int] = []
    for _ in range(4):
        dnsmasq.restart(exit_codes.append)
        world.run(0.5)
    dnsmasq.restart(exit_codes.append)
    process.start()
    dnsmasq.restart(exit_codes.append)
    world.run(60)
    assert exit_codes == [0, 0, 0, 0, 1]
    assert not process.alive
