"""A warm cache gives the same results as none, whichever input has changed."""

from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest

import sengu
from sengu.experiments.cache.codec import encode
from sengu.experiments.cache.session import flush_cache
from sengu.experiments.cache.settings import disable_cache
from sengu.experiments.cli import main
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import TrialBatch, run_batch
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.trials import trial
from sengu.experiments.simulation.trials.waits import find_master_hosts, measure_waits_s
from tests.support.shipped_specs import design_of, profile_of

DESIGN = """
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: %(setting)s}}
applications: {web: {instances: [c], stores: [shop]}}
"""
PROFILE = """
people: {crew: 1, acknowledge: %(operators)s, fix: 1h, restart: 5min, manual-failover: 20min}
faults:
  crash: {fault: down, on: [a], mtbf: %(crash_rate)s, repaired-by: crew}
  reset: {fault: down, on: [a], mtbf: 1y, mttr: %(duration)s}
  cut: {fault: cut, on: site-paths, mtbf: %(cut_rate)s, lasts: {law: trace, file: cuts.txt}}
"""
AT_BOOT = "  stuck: {fault: hang, on: [redis@a], at-boot: 0.5, lasts: 10min}\n"
INPUTS = {
    "setting": "30s",
    "operators": "5min",
    "crash_rate": "1y",
    "cut_rate": "1y",
    "duration": "10min",
    "trace": "100s",
    "seed": 0,
}


@pytest.fixture
def resets(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[None]:
    """Record each use of a world, which every simulation begins with."""
    monkeypatch.chdir(tmp_path)
    calls = []
    reset = Resettable.reset
    monkeypatch.setattr(Resettable, "reset", lambda self: calls.append(None) or reset(self))
    return calls


def write_inputs(more_faults: str = "", **changes: object) -> Setup:
    inputs = INPUTS | changes
    Path("design.yaml").write_text(DESIGN % inputs)
    Path("profile.yaml").write_text(PROFILE % inputs + more_faults)
    Path("cuts.txt").write_text(f"{inputs['trace']}\n")
    design = sengu.design("design.yaml")
    return Setup(design.spec, sengu.profile("profile.yaml").spec, inputs["seed"])


def simulate_sample(setup: Setup, size: int = 36) -> object:
    """Return the outcomes of some random incidents and trials, with all their fields."""
    random = Random(0)
    sources = list_sources(setup.design, setup.profile)
    outcomes = []
    for source in random.choices(sources, k=size):
        injection = Injection(source.name, random.random(), (), random.getrandbits(32))
        outcomes.append(simulate(Incident(setup, None, History(0), injection)))
    seeds = range(setup.seed, setup.seed + 1)
    for fault in random.sample(possible_faults(setup.design, REPAIRED_NS), size // 9):
        outcomes.append(run_batch(TrialBatch(setup.design, seeds, fault)))
    hosts = find_master_hosts(setup.design)
    outcomes.append(measure_waits_s(setup.design, trial.no_faults(), setup.seed, 0, hosts))
    flush_cache()
    return encode(outcomes)


@pytest.mark.usefixtures("resets")
@pytest.mark.parametrize(
    ("more_faults", "change"),
    [
        ("", {"setting": "31s"}),
        ("", {"duration": "11min"}),
        ("", {"operators": "6min"}),
        ("", {"trace": "101s"}),
        ("", {"seed": 1}),
        (AT_BOOT, {"crash_rate": "1000y"}),
    ],
)
def test_a_changed_input_is_simulated_again(more_faults: str, change: dict[str, object]) -> None:
    """An edit would give the results of the design before it."""
    before = simulate_sample(write_inputs(more_faults))
    changed = write_inputs(more_faults, **change)
    warm = simulate_sample(changed)
    with disable_cache():
        assert warm == simulate_sample(changed)
    assert warm != before


@pytest.mark.parametrize(
    ("more_faults", "change"),
    [
        ("", {"crash_rate": "1000y"}),
        ("", {"cut_rate": "{law: weibull, shape: 3, mean: 9d}"}),
        (AT_BOOT, {"cut_rate": "9d"}),
    ],
)
def test_a_changed_rate_still_hits(
    more_faults: str, change: dict[str, object], resets: list[None]
) -> None:
    """A corrected rate would cost a whole run, or an outcome would depend on an omitted rate."""
    simulate_sample(write_inputs(more_faults))
    changed = write_inputs(more_faults, **change)
    resets.clear()
    warm = simulate_sample(changed)
    assert not resets
    with disable_cache():
        assert warm == simulate_sample(changed)


@pytest.mark.slow
@pytest.mark.parametrize("name", sengu.designs())
def test_the_outcomes_of_every_system_are_cached(name: str, resets: list[None]) -> None:
    """A value of an unexpected type would silently be simulated each time."""
    setup = Setup(design_of(name), profile_of("evidence-2026"), 0)
    cold = simulate_sample(setup)
    resets.clear()
    assert simulate_sample(setup) == cold
    assert not resets


@pytest.mark.usefixtures("resets")
def test_a_known_design_is_validated_without_a_world(monkeypatch: pytest.MonkeyPatch) -> None:
    """A repeated search would build a world for each of hundreds of candidates."""
    simulate_sample(write_inputs(), size=1)
    expected = trial.list_targets(sengu.design("deck-full").spec)
    monkeypatch.setattr(trial, "build_world", lambda *_, **__: pytest.fail("a world was built"))
    assert trial.list_targets(sengu.design("deck-full").spec) == expected


def test_a_design_with_scripts_bypasses_the_cache(cache_file: Path, resets: list[None]) -> None:
    """A script may read files and variables that no key covers."""
    Path("idle.py").write_text("def idle(host):\n    yield host.timeout(1)\n")
    Path("design.yaml").write_text(DESIGN % INPUTS + "scripts: {idle: c}\n")
    design = sengu.design("design.yaml", scripts=["idle.py"]).spec
    run_batch(TrialBatch(design, range(1), possible_faults(design, REPAIRED_NS)[0]))
    flush_cache()
    assert resets
    assert not cache_file.exists()


@pytest.fixture
def run_command(capsys: pytest.CaptureFixture[str], resets: list[None]) -> Callable[[str], object]:
    """Run a command as a new process would, and return its exit code and output."""

    def run(command: str) -> object:
        forget_outcomes()
        resets.clear()
        code = main(command.split())
        assert code in (0, 1)
        return code, capsys.readouterr().out

    return run


@pytest.mark.parametrize(
    "command",
    [
        pytest.param("run design.yaml --profile clean-lab --json", marks=pytest.mark.slow),
        "faults design.yaml --repeat 1 --no-fixes --json",
        pytest.param("faults design.yaml --find outage --budget 60", marks=pytest.mark.slow),
        pytest.param("design.yaml --profile clean-lab --no-fixes", marks=pytest.mark.slow),
    ],
)
def test_the_cache_is_invisible(
    command: str, run_command: Callable[[str], object], resets: list[None]
) -> None:
    """The output would depend on earlier commands, or a repeated command would save nothing."""
    write_inputs()
    expected = run_command(f"{command} --workers 1 --no-cache")
    uncached_resets = len(resets)
    assert run_command(f"{command} --workers 2") == expected
    assert run_command(f"{command} --workers 1") == expected
    assert len(resets) < uncached_resets / 10
