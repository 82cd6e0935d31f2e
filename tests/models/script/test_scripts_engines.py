"""Skipping idle rounds of a script does not change the trace, for any style of script."""

import pytest

import sengu
from sengu.experiments.outcomes.failure_modes import possible_faults
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, run_trial
from sengu.experiments.simulation.world.building import build_world
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.script.code import Code, use_code
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine, Kernel
from sengu.sim.trace import Record

DESIGN = """\
hosts: {a: east, b: west, c: east}
redis: {shop: [a, b, c]}
applications: {web: {instances: [a, b], stores: [shop]}}
scripts: {watchdog: [b, c], beats: b, jitter: a, cron: b}
"""

CODE = '''
import simpy

rounds = 0

def watchdog(host, patience=4):
    """Remember when a server last replied."""
    last, known = host.now, "master"
    while True:
        for name in ("a", "c"):
            yield host.timeout(0.7)
            try:
                role = yield host.ask("redis@" + name, "ROLE", timeout=0.5)
                last = host.now
                if name == "a" and role != known:
                    host.log(f"a is {role}")
                    known = role
            except TimeoutError:
                pass
            except OSError:
                yield host.timeout(0.05)
        if host.now - last > patience:
            host.log("nobody is there")
            last = host.now

def beats(host):
    """Run several loops with different periods."""
    seen = {}
    def beat(name, every):
        while True:
            yield host.timeout(every)
            try:
                info = yield host.ask("redis@" + name, "INFO replication")
            except OSError as error:
                info = {"role": type(error).__name__}
            if seen.get(name) != info["role"]:
                seen[name] = info["role"]
                host.log(f"{name}: {info['role']}")
    host.process(beat("a", 1))
    host.process(beat("b", 1.5))
    yield from beat("c", 2)

def jitter(host):
    """Never repeat a round exactly."""
    global rounds
    while True:
        yield host.timeout(host.random.uniform(20, 90))
        rounds += 1
        try:
            yield host.ask("b", "ping")
        except OSError as error:
            host.log(f"{error} in round {rounds} after {host.now:.3f} s")

def cron(host):
    """Wait for the first of two events, and hand the work to another process."""
    jobs = simpy.Store(host)
    def worker():
        while True:
            if (yield jobs.get()) == "failed":
                host.log("restarts")
                yield host.ask("b", "systemctl restart redis")
    host.process(worker())
    while True:
        yield host.timeout(60)
        try:
            pong = host.ask("redis@b", "PING", timeout=0.3)
            got = yield pong | host.timeout(0.2)
            yield jobs.put("fine" if pong in got else "failed")
        except OSError:
            yield jobs.put("failed")
'''

PROFILE = """\
title: more than any system has
faults:
  kill: {fault: kill, on: [redis@a, redis@b, watchdog@b, beats@b], every: 20min, source: none}
  hang: {fault: hang, on: [redis@a, redis@b, watchdog@c, cron@b], every: 9min, lasts: 3s, source: x}
  cut: {fault: cut, on: site-paths, every: 10min, lasts: 2.2s, source: none}
  delay: {fault: delay, on: site-paths, every: 17min, lasts: 20s, delay: 40ms, source: none}
  loss: {fault: loss, on: site-paths, every: 25min, lasts: 60s, p-loss: 20%, source: none}
  down: {fault: down, on: hosts, every: 2h, lasts: 20s, source: none}
"""


@pytest.fixture(scope="module")
def design() -> DesignSpec:
    with use_code([Code.from_text(CODE, "own.py")]):
        return sengu.parse_design(DESIGN).spec


def simulated(design: DesignSpec, engine: Engine, minutes: int) -> tuple[list[Record], int]:
    kernel = Kernel(engine=engine, seed=3)
    world = build_world(design, sengu.parse_profile(PROFILE).spec, kernel, traced=True)
    kernel.run_until(minutes * 60 * NS_PER_S)
    return world.trace.records, kernel.events


def test_the_engines_agree(design: DesignSpec) -> None:
    """If this fails, a script would behave differently when its rounds are skipped."""
    naive, naive_events = simulated(design, "naive", 60)
    fast, fast_events = simulated(design, "fast", 60)
    assert fast == naive
    assert fast_events < naive_events / 2
    assert sum(record.event == "says" for record in naive) > 20
    assert simulated(design, "audit", 10)[0] == simulated(design, "fast", 10)[0]


def test_idle_rounds_are_skipped() -> None:
    """If this fails, a year with a watchdog that polls every second would take minutes."""
    with use_code([Code.from_text(CODE, "own.py")]):
        spec = sengu.parse_design(DESIGN.partition(", beats")[0] + "}").spec
    kernel = Kernel()
    build_world(spec, sengu.profile("no-faults").spec, kernel, traced=False)
    kernel.run_until(86_400 * NS_PER_S)
    assert kernel.events < 500


def test_trials_in_a_reused_world_match_fresh_ones(design: DesignSpec) -> None:
    """If this fails, `sengu faults` would report different effects from `sengu inject`."""
    runner = TrialRunner(TrialConfig(design, (), 0))
    for fault in possible_faults(design, 60 * NS_PER_S)[::9]:
        config = TrialConfig(design, fault.script, 150 * NS_PER_S)
        records = runner.run(config.faults, config.until_ns).world.trace.records
        assert records == run_trial(config).world.trace.records
