"""Whole tables of incidents are cached, and no other input gets the same table."""

import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.integration import Effort, Integration
from sengu.experiments.workers import process_map

DESIGN = {
    "hosts": {"a": "east", "b": "west"},
    "redis": {"db": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"db": {"processes": ["a", "b"], "quorum": 1}},
    "applications": {"web": ["a"]},
}
FAULTS = {
    "power": {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": "10min"},
    "cut": {"fault": "cut", "on": "site-paths", "mtbf": "1y", "mttr": "2min"},
}
SWEEP = "sweep design.yaml --profile profile.yaml --vary hosts.a.boot=1min,9min --all"
SMALL = Effort(error_share=0.5, max_events=500, min_occupancy=0.05)


@pytest.fixture(autouse=True)
def _inputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("design.yaml").write_text(json.dumps(DESIGN))
    Path("profile.yaml").write_text(json.dumps({"faults": FAULTS}))
    monkeypatch.setattr(estimator, "FULL", SMALL)


@pytest.fixture
def sweep(capsys):
    """Run the sweep as a new process would, and return its output."""

    def run(options="", workers=1):
        forget_outcomes()
        assert main(f"{SWEEP} {options} --workers {workers}".split()) == 0
        return capsys.readouterr().out

    return run


def test_a_repeated_sweep_samples_nothing_and_starts_no_worker(sweep, monkeypatch):
    """A repeat would solve every round of the sampling again, or wait for idle processes."""
    cold = sweep()

    monkeypatch.setattr(Integration, "run", lambda *_: pytest.fail("sampled again"))
    monkeypatch.setattr(process_map, "WorkerProcess", lambda _: pytest.fail("started a worker"))
    monkeypatch.setattr(process_map, "_should_use_pool", lambda spent_s, done, left: done > 0)

    assert sweep(workers=2) == cold


@pytest.mark.parametrize(
    "options",
    [
        "--set profile.faults.cut.mtbf=20d",
        "--long-split-brain 5s",
        "--seed 1",
        "--vary profile.faults.cut.mtbf=1y,20d",
    ],
)
def test_other_options_give_their_own_table(sweep, options):
    """A table that was sampled for other rates would stand in for the right one."""
    before = sweep()
    warm = sweep(options)

    assert warm != before
    assert warm == sweep(f"{options} --no-cache")


def test_another_precision_gives_its_own_table(sweep, monkeypatch):
    """A rough table would be printed as a precise one."""
    rough = sweep()
    monkeypatch.setattr(estimator, "FULL", SMALL._replace(error_share=0.05, max_events=8000))
    warm = sweep()

    assert warm != rough
    assert warm == sweep("--no-cache")


@pytest.mark.parametrize(
    ("options", "kept"),
    [("", "the simulations so far are cached"), ("--no-cache", "nothing is kept")],
)
def test_an_interrupted_table_is_not_stored(sweep, monkeypatch, capsys, options, kept):
    """After Ctrl-C, a repeat would print an unfinished estimate, or the user would not dare one."""

    def interrupt(*_):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(Integration, "_refine", interrupt)
        assert main(f"{SWEEP} {options} --workers 1".split()) == 130

    assert f"interrupted; {kept}" in capsys.readouterr().err
    assert sweep() == sweep("--no-cache")
