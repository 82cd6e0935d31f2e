"""The shortcuts of single incidents save events, and change neither the harm nor the budget."""

import json
from dataclasses import replace

import pytest

from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.recording.incident_shortcuts import (
    enable_shortcuts,
    find_client_hosts,
)
from sengu.experiments.simulation.trials.trial import Trial, build_idle_trial, run_trial
from tests.benchmarks.stores import build_service
from tests.support.paths import ROOT
from tests.support.short_trials import run_faults

DESIGN = json.dumps(build_service(2, 16))
STALL = "disk-stall s2a at 10s for 71s"


def enable(trial: Trial) -> None:
    enable_shortcuts(DrivenWorld(trial.world, trial.recorder))


@pytest.mark.parametrize(
    "faults",
    [
        (STALL,),
        ("disk-stall s2a at 10s for 72s",),
        (STALL, "kill mysql@s2a at 60s"),
        (STALL, "kill mysql@s2a at 61s"),
        (STALL, "cut z1-z2 at 50s for 9s"),
        (STALL, "hang s2a at 50s for 9s", "down web5 at 40s for 5s"),
        ("cut z1-z2 at 10s for 60s",),
        tuple(f"isolate web{number} at 10s for 60s" for number in range(4, 10)),
        ("partition z3 at 10s for 60s",),
    ],
)
def test_shortcuts_change_only_the_events(faults: tuple[str, ...]) -> None:
    """If this fails, a pool wakes out of phase, or a route that is in use misses a partition."""
    slow = run_faults(DESIGN, *faults, until_s=300)
    fast = run_trial(slow.config, enable)
    assert fast.class_seconds() == pytest.approx(slow.class_seconds())
    assert fast.recorder.stages.totals_ns == slow.recorder.stages.totals_ns
    assert fast.writes_lost == pytest.approx(slow.writes_lost)
    kernel = fast.world.kernel
    assert kernel.events < slow.world.kernel.events
    assert kernel.events + kernel.saved_events == pytest.approx(slow.world.kernel.events, rel=0.05)
    clients = find_client_hosts(fast.world)
    assert len(clients) == 10
    new_paths = fast.world.network.paths.keys() - build_idle_trial(slow.config).world.network.paths
    assert not any(clients.issuperset(pair) for pair in new_paths)


@pytest.mark.parametrize("ending", [(), ("kill mysql@db01 at 50min",), ("down db01 at 50min",)])
def test_retries_on_a_hung_server_stop_and_resume(ending: tuple[str, ...]) -> None:
    """If this fails, a pool retries for hours, or misses the end of the hang."""
    design = (ROOT / "experiments/designs/deck-mysql.yaml").read_text(encoding="utf-8")
    slow = run_faults(design, "hang mysql@db01 at 10s for 1h", *ending, until_s=4000)
    fast = run_trial(slow.config, enable)
    assert fast.total_downtime_s == pytest.approx(slow.total_downtime_s, rel=0.01)
    assert fast.world.kernel.events < slow.world.kernel.events / 2


def test_cached_sums_agree_with_the_naive_engine() -> None:
    """If this fails, a sum over many clients misses the change of one."""
    fast = run_faults(DESIGN, "isolate s1a at 1s for 45s", "down web7 at 5s", until_s=70)
    naive = run_trial(replace(fast.config, engine="naive"))
    assert fast.total_downtime_s > 0
    assert fast.world.trace.records == naive.world.trace.records
    assert fast.recorder.stages.totals_ns == naive.recorder.stages.totals_ns
    assert fast.recorder.acked.total() == naive.recorder.acked.total()
