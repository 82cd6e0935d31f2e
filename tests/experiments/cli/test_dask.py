"""Commands on a Dask cluster: the same answers as on one machine, also when some of it dies."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.review import answer
from sengu.experiments.commands.sensitivity.question import sensitivity
from sengu.experiments.results.schema import TABLES
from sengu.experiments.study import execution, worker_map
from sengu.experiments.study.workers import InThisProcess

DESIGNS = ["deck-redis", "deck-redis-never-moved"]
SHORT = ["--profile", "cloud-2015", "--horizon", "5d"]
VARIED = ["deck-redis", *SHORT, "--years", "2", "--vary", "sentinel.foo.quorum=1,2"]
COMMANDS = {
    "run": ["run", "deck-redis", *SHORT, "--years", "2"],
    "split years": [
        *("run", "deck-redis", *SHORT, "--years", "2"),
        *("--estimator", "splitting", "--splits", "1,2"),
    ],
    "compare": ["compare", *DESIGNS, *SHORT, "--years", "2"],
    "sweep": ["sweep", *VARIED],
    "sensitivity": ["sensitivity", *VARIED],
    "faults": ["faults", "deck-redis", "--repeat", "1"],
    "review": ["review", "deck-redis", *SHORT, "--years", "2", "--incidents", "0"],
}
"""Everything that simulates years or incidents."""


@pytest.mark.slow
@pytest.mark.parametrize("words", COMMANDS.values(), ids=COMMANDS)
def test_all_that_takes_long_can_leave_the_machine(
    words: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """What takes hours would have to be done on a laptop, with a cluster at hand."""
    asked = []

    @contextmanager
    def elsewhere(address: str, workers: int) -> Iterator[tuple[InThisProcess, int]]:
        asked.append(address)
        yield InThisProcess(), 1

    for module in (execution, worker_map):
        monkeypatch.setattr(module, "dask_executor", elsewhere)
    # To draw it takes longer than to simulate what is on it.
    monkeypatch.setattr(answer, "render_page", lambda review: "a page")
    monkeypatch.chdir(tmp_path)
    assert main([*words, "--workers", "1"]) == 0
    alone = capsys.readouterr().out
    assert not asked
    assert main([*words, "--dask", "tcp://there"]) == 0
    assert set(asked) == {"tcp://there"}
    assert capsys.readouterr().out == alone


def test_python_can_leave_the_machine_too(monkeypatch: pytest.MonkeyPatch) -> None:
    """A notebook would have to call commands."""
    monkeypatch.setattr("sengu.experiments.study.dask_cluster._PATIENCE_S", 0.05)
    one, under, nobody = "deck-redis", "no-faults", "tcp://127.0.0.1:1"
    vary = {"sentinel.foo.quorum": [1, 2]}
    for simulate in (
        lambda: sengu.run(one, under, dask=nobody),
        lambda: sengu.compare(DESIGNS, under, dask=nobody),
        lambda: sengu.sweep(one, under, vary, dask=nobody),
        lambda: sensitivity(one, under, vary, dask=nobody),
        lambda: sengu.faults(one, dask=nobody),
        lambda: sengu.review(one, under, dask=nobody),
        lambda: sengu.incident_mode(one, "cloud-2015", dask=nobody),
        lambda: sengu.splitting(one, under, dask=nobody),
    ):
        with pytest.raises(sengu.StudyError, match=r"tcp://127\.0\.0\.1:1: cannot be reached"):
            simulate()


class Cluster:
    """A scheduler and two workers, none of which anybody starts again."""

    def __init__(self, place: Path) -> None:
        self.place, address = place, place / "scheduler.json"
        told = ["--no-dashboard", "--host", "127.0.0.1"]
        self.scheduler = self.begun("scheduler", *told, "--port", "0", "--scheduler-file", address)
        wait_until(address.exists)
        self.address = json.loads(address.read_text())["address"]
        alone = [*told, "--nthreads", "1", "--no-nanny"]
        self.workers = [self.begun("worker", self.address, *alone) for _ in range(2)]

    def begun(self, *words: object) -> subprocess.Popen[str]:
        command = [sys.executable, "-m", "dask", *map(str, words)]
        with (self.place / "log").open("a") as log:
            return subprocess.Popen(command, stdout=log, stderr=log, cwd=self.place, text=True)


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """A cluster of other processes, as users have it."""
    made = Cluster(tmp_path)
    yield made
    for process in (made.scheduler, *made.workers):
        process.kill()
        process.wait()


def wait_until(condition: object) -> None:
    end_s = time.monotonic() + 60
    while not condition():  # type: ignore[operator]
        assert time.monotonic() < end_s
        time.sleep(0.02)


def deciding(out: Path) -> list[str]:
    """A question that takes some seconds."""
    goal = ["--decide", "downtime", "--worth", "30%", "--seed", "5", "--json"]
    return ["compare", *DESIGNS, "--profile", "cloud-2015", *goal, "--out", str(out)]


def begun_there(cluster: Cluster, out: Path) -> subprocess.Popen[str]:
    """The command at work on the cluster, with some years done."""
    command = [sys.executable, "-m", "sengu", *deciding(out), "--dask", cluster.address]
    process = subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True
    )
    wait_until(lambda: len([*(out / "chunks").glob("*.zip")]) > 2)
    assert process.poll() is None
    return process


@pytest.mark.slow
def test_a_decision_stays_the_same_when_a_worker_dies(cluster: Cluster, tmp_path: Path) -> None:
    """The answer would depend on the luck of the machines that have found it."""
    there, here = tmp_path / "there", tmp_path / "here"
    process = begun_there(cluster, there)
    cluster.workers[0].kill()
    told, errors = process.communicate(timeout=600)
    assert (process.returncode, errors) == (0, "")
    # Not in this process, in which each fault is tried only once.
    alone = [sys.executable, "-m", "sengu", *deciding(here), "--workers", "1"]
    assert told == subprocess.run(alone, capture_output=True, text=True, check=True).stdout
    for name in (*(f"{name}.parquet" for name in TABLES), "complete.json"):
        assert (there / name).read_bytes() == (here / name).read_bytes()


@pytest.mark.slow
def test_a_scheduler_that_dies_is_one_line(cluster: Cluster, tmp_path: Path) -> None:
    """What helps would stand below a page of Dask's tracebacks."""
    out = tmp_path / "results"
    process = begun_there(cluster, out)
    cluster.scheduler.kill()
    _, errors = process.communicate(timeout=600)
    (line,) = errors.splitlines()
    assert process.returncode == 1
    assert "Dask" in line and f"`sengu resume {out}` continues" in line
