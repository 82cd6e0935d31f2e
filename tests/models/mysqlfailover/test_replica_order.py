"""The order of `--slaves` decides each promotion, so it must outlast the operator's restart."""

from itertools import permutations

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.sim.engine import Kernel


@pytest.mark.parametrize(("master", "first", "second"), list(permutations("abc")))
def test_a_restart_keeps_the_configured_order(master, first, second):
    """The names of the hosts would decide which replica is promoted."""
    design = sengu.design(
        {
            "hosts": {"east": ["a", "b", "c", "web"]},
            "mysql": {"db": [master, first, second]},
            "mysqlfailover": {"monitor": {"of": "db", "host": "web"}},
            "applications": {"shop": ["web"]},
        }
    )
    monitors = build_world(design.spec, no_faults(), Kernel(), traced=False).managers["db"]
    servers = monitors.store.on_hosts
    (tool,) = monitors.programs

    monitors.restart(servers[master])
    assert tool.command_line.force
    assert tool.command_line.slaves == (first, second)

    commands = " ".join(monitors.restart_commands(servers[first]))
    assert f"--master={first} --slaves={master},{second}," in commands
