"""Skipping the probes of a silent replica gives the trace of step-by-step polling."""

from random import Random

import pytest

import sengu
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.models.mysqlfailover import connections
from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.clock import NS_PER_S

LAYOUTS = {
    "one replica": {"db1": "east", "db2": "west"},
    "two replicas": {"db1": "east", "db2": "west", "db3": "east"},
    "one site": {"db1": "west", "db2": "west", "db3": "west"},
    "three replicas": {"db1": "east", "db2": "west", "db3": "east", "db4": "west"},
}


def build_design(servers, daemon):
    blocks = {
        "hosts": servers | {"ops": "west", "web1": "west"},
        "mysql": {"orders": list(servers)},
        "mysqlfailover": {"monitor": {"of": "orders", "host": "ops", "daemon": daemon}},
        "applications": {"web": {"instances": ["web1"], "stores": ["orders"]}},
    }
    return sengu.design(blocks).spec


def draw_faults(servers, draw):
    """Silence a replica for 45 min, and add a second fault in the last 15."""
    master, *replicas = servers
    silence = draw.choice(["down", "isolate"])

    kind = draw.choice(["down ", "isolate ", "hang ", "down mysql@", "hang mysql@"])
    targets = [master, *servers]
    if "@" not in kind:
        targets.append("ops")
    begins_s = draw.uniform(1860, 2760)
    lasts_s = draw.choice([2, 20, 200, 2000])

    return (
        f"{silence} {draw.choice(replicas)} at 60s for 45min",
        f"{kind}{draw.choice(targets)} at {begins_s:.4f}s for {lasts_s}s",
        # The time of this failover shows the phase of the loop.
        f"down mysql@{master} at 5500s for 200s",
    )


@pytest.mark.parametrize("cases", [6, pytest.param(50, marks=pytest.mark.slow)])
@pytest.mark.parametrize("daemon", [False, True])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_second_fault_is_noticed_as_with_polling(layout, daemon, cases, monkeypatch):
    """The shortcut would move a failover, or save no events."""
    # The two paths draw the lifetime of an ARP entry a different number of times.
    monkeypatch.setattr(connections, "REACHABLE_TIME_NS", (30 * NS_PER_S, 30 * NS_PER_S + 1))
    design = build_design(LAYOUTS[layout], daemon)
    runner = TrialRunner(TrialConfig(design, (), 0))
    draw = Random(f"{layout} {daemon}")
    rules = {"skipping": MysqlFailover.stays_silent, "polling": lambda tool, slave: False}

    events = dict.fromkeys(rules, 0)
    for _ in range(cases):
        faults = draw_faults(LAYOUTS[layout], draw)
        traces = {}
        for name, rule in rules.items():
            monkeypatch.setattr(MysqlFailover, "stays_silent", rule)
            trial = runner.run(parse_script(design, faults), 6000 * NS_PER_S)
            traces[name] = list(trial.world.trace.records)
            events[name] += trial.world.kernel.events
        assert traces["skipping"] == traces["polling"], faults

    assert events["skipping"] < events["polling"] / 2
