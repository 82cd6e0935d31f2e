"""Patroni and PostgreSQL give the same trace whether or not idle ticks are skipped."""

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import from_seconds

HANG = "hang etcd@a at 40s for 50s; hang etcd@b at 40s for 50s; hang etcd@c at 40s for 50s"

STRICT_5 = "version=5.0.0; synchronous-mode=yes; synchronous-mode-strict=yes"


@pytest.mark.filterwarnings("ignore:Patroni 5")
@pytest.mark.parametrize(
    ("script", "option"),
    [
        ("disk-full postgresql@a at 20s for 40s", "version=3.0"),
        ("disk-full postgresql@a at 20s for 40s", "version=4.1"),
        ("kill-backend postgresql@a at 20s", "version=4.1"),
        ("shutdown a at 20s for 40s", "synchronous-mode=quorum"),
        ("isolate b at 20s for 60s; isolate a at 90s for 20s", "synchronous-mode=quorum"),
        ("down patroni@a at 20s for 5s", "synchronous-node-count=2"),
        ("down a at 20s for 60s", "tags={b: {nofailover: yes}, c: {nofailover: yes}}"),
        (HANG, "pause=yes"),
        ("down b at 20s for 50s; down c at 30s; down a at 100s", STRICT_5),
        ("kill postgresql@a at 20s", "pause=yes"),
    ],
)
def test_engines_agree(script: str, option: str) -> None:
    """If this fails, a guard would read state that is not declared as observable."""
    _, design = load_design(
        "patroni-3-hosts", [f"patroni.pg.{each}" for each in option.split("; ")]
    )
    faults = parse_script(design, tuple(script.split("; ")))
    fast, naive = (
        run_trial(TrialConfig(design, faults, from_seconds(150.0), engine=engine))
        for engine in ("audit", "naive")
    )
    assert fast.world.trace.records == naive.world.trace.records
