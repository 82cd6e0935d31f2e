"""Which instances send writes: only those that have requests."""

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.short_trials import parse_design, run_faults

PAIR = """
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
TIERS = """
hosts: {w: west, m: east, a: east, b: west}
redis: {shop: {master: a}}
applications:
  web: {instances: [w], calls: [middle]}
  middle: {instances: [m], calls: [api]}
  api: {instances: [a], stores: {shop: {write-rate: 10/s}}}
"""
PUBLIC_API = "applications.api.traffic=public"
CYCLE = "applications.api.calls=[web]"


def final_writes_per_s(trial: Trial) -> float:
    """Return the writes that the master on host a acknowledged in the trial's last second."""
    return trial.servers["redis@a"].count_acked(trial.end_ns - from_seconds(1), trial.end_ns)


@pytest.mark.parametrize("sets", [(), ("applications.web.readiness-check={fail-open: yes}",)])
def test_an_instance_that_no_user_reaches_loses_no_writes(sets: tuple[str, ...]) -> None:
    """Measured: a master that is isolated together with an instance loses no write."""
    trial = run_faults(PAIR, "isolate a at 10s", until_s=120, sets=sets)
    assert trial.servers["redis@a"].count_acked(trial.fault_ns, trial.end_ns) == 0
    assert trial.world.service.availability_class == "split-brain"
    assert not trial.world.service.has_split_writes


@pytest.mark.parametrize(
    ("fault", "sets"),
    [
        ("cut east-west at 10s", ()),
        ("isolate a at 10s for 5s", ()),
        ("isolate a at 10s", ("applications.web.traffic=internal",)),
    ],
)
def test_an_instance_with_work_keeps_writing(fault: str, sets: tuple[str, ...]) -> None:
    """If this fails, users behind a partition, or background jobs, lose too few writes."""
    assert final_writes_per_s(run_faults(PAIR, fault, until_s=120, sets=sets)) >= 50


@pytest.mark.parametrize(
    ("fault", "sets", "writes_per_s"),
    [
        ("isolate b", (), 10),
        ("isolate a", (), 0),
        ("isolate w", (), 0),
        ("down m", (), 0),
        ("cut w-public", (), 0),
        ("cut w-public", ("applications.web.traffic=internal",), 10),
        ("cut a-public", (PUBLIC_API,), 10),
        ("isolate a", (PUBLIC_API,), 0),
        ("isolate b", (CYCLE, "applications.web.traffic=internal"), 10),
        ("cut w-public", (CYCLE, "applications.web.traffic=public"), 0),
    ],
)
def test_a_backend_writes_while_calls_reach_it(
    fault: str, sets: tuple[str, ...], writes_per_s: int
) -> None:
    """If this fails, a backend writes for users who never reached its callers, or never writes."""
    trial = run_faults(TIERS, f"{fault} at 10s", until_s=20, sets=sets)
    assert final_writes_per_s(trial) == pytest.approx(writes_per_s)


@pytest.mark.parametrize(("fault", "writes_per_s"), [("isolate b", 350), ("isolate a", 0)])
def test_a_weighted_instance_stops_writing_too(fault: str, writes_per_s: int) -> None:
    """If this fails, an instance that stands for many hosts ignores its users, or its weight."""

    def weigh(trial: Trial) -> None:
        trial.world.applications["web"][0].weight = 7

    design = parse_design(PAIR)
    script = parse_script(design, (f"{fault} at 10s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(20)), weigh)
    assert final_writes_per_s(trial) == pytest.approx(writes_per_s)


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_the_engines_agree(engine: Engine) -> None:
    """If this fails, a change of an instance's requests does not wake the meter of writes."""
    design = parse_design(TIERS)
    script = parse_script(design, ("cut w-public at 5s for 5s", "down m at 15s for 5s"))
    fast, other = (
        run_trial(TrialConfig(design, script, from_seconds(90), engine=name))
        for name in ("fast", engine)
    )
    acked = [trial.servers["redis@a"].count_acked(0, trial.end_ns) for trial in (fast, other)]
    assert acked[0] == acked[1] < 800
