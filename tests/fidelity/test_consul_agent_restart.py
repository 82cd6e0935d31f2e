"""Test how a Consul agent's restart affects the DNS record of a healthy Redis master.

Source: ``AddCheck`` in ``command/agent/agent.go`` and ``handleReload`` in
``command/agent/command.go`` of consul v0.5.2.
"""

import statistics

import pytest

from sengu.models.consul.spec import CheckSpec
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld


def test_restart_removes_the_record_until_the_check_first_runs() -> None:
    """If this fails, an agent restart does not remove the record for U(0, 30 s)."""
    world = ConsulWorld("abcde", 3, redis="d", supervisor_s=1.0)
    absences_s = []
    for _ in range(3000):
        world.run(50.0)
        assert world.listed() == ("d",)
        world.history = world.history[-1:]
        world.processes["d"].kill()
        world.run(50.0)
        (_, _), (lost_ns, without), (back_ns, _) = world.history
        assert without == ()
        absences_s.append(to_seconds(back_ns - lost_ns))
    assert statistics.mean(absences_s) == pytest.approx(15.0, rel=0.03)
    assert max(absences_s) <= 30.2
    assert statistics.quantiles(absences_s, n=4)[0] == pytest.approx(7.5, rel=0.07)


def test_status_passing_keeps_the_record() -> None:
    """If this fails, the ``status`` of a check definition is ignored."""
    check = CheckSpec(name="redis", status="passing")
    world = ConsulWorld("abcde", 3, redis="d", check=check)
    world.run(50.0)
    world.processes["d"].kill()
    world.run(60.0)
    assert world.history == [(0, ("d",))]


def test_reload_keeps_the_record_and_redraws_the_phase() -> None:
    """If this fails, a reload acts like a restart (``restoreCheckState``)."""
    world = ConsulWorld("abcde", 3, redis="d")
    world.run(50.0)
    before = world.checks["d"].ticker.grid.first_tick_after(world.kernel.now)
    world.cluster.agents["d"].reload()
    after = world.checks["d"].ticker.grid.first_tick_after(world.kernel.now)
    assert after != before
    assert after <= world.kernel.now + from_seconds(30)
    world.run(60.0)
    assert world.history == [(0, ("d",))]


def test_reboot_does_not_list_the_old_status() -> None:
    """If this fails, a rebooted host is listed before its check first runs."""
    world = ConsulWorld("abcde", 3, redis="de", boot_s=30.0)
    world.run(50.0)
    world.hosts["d"].power_off()
    world.redis["d"].role = "slave"
    world.run(60.0)
    assert world.listed() == ()
    world.hosts["d"].power_on()
    world.run(100.0)
    assert world.listed() == ()
