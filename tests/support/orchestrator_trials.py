"""Trials of MySQL replication with Orchestrator, behind ProxySQL."""

import sengu
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.sim.clock import from_seconds

SHORT = {
    "hosts": {"a": "east", "b": "east", "c": "west", "x": "north", "y": "north"},
    "mysql": {"db": {"source": "a", "replicas": ["b", "c"], "replica-net-timeout": "4s"}},
    "orchestrator": {"db": ["y"]},
    "proxysql": {"db": ["x"]},
    "applications": {"app": ["x"]},
}
ORCHESTRATOR = "orchestrator.db"
STEADY = ("mysql.db.io-thread-lag=1ms", "mysql.db.sql-thread-lag=1ms")
DEAD = "down a at 10s for 1h"


def run_faults(
    fault: str, *settings: str, lasts_s: float = 120, people: PeopleSpec | None = None
) -> Trial:
    design = sengu.Design.of(SHORT, [*STEADY, *settings]).spec
    script = parse_script(design, tuple(fault.split("; ")))
    return run_trial(TrialConfig(design, script, from_seconds(lasts_s), people=people))


def writers(trial: Trial) -> str:
    """Return the hosts of all servers that accept writes at the end."""
    return "".join(server.process.host.name for server in trial.world.stores["db"].writable_masters)


def down_s(trial: Trial) -> float:
    return dict(trial.class_seconds()).get("down", 0.0)
