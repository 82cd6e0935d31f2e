"""Commands on a Dask cluster give the same results as locally, even if a worker dies."""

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
from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.study import execution
from sengu.experiments.workers import worker_map
from sengu.experiments.workers.pool import InlineExecutor
from tests.support.estimates import drop_estimates
from tests.support.notes import DECK_REDIS_NOTE

DESIGNS = ["deck-redis", "deck-redis-never-moved"]
SHORT = ["--profile", "cloud-2015", "--horizon", "5d"]
VARIED = ["deck-redis", *SHORT, "--years", "2", "--vary", "sentinel.foo.quorum=1,2"]
COMMANDS = {
    "run": ["run", "deck-redis", *SHORT, "--years", "2"],
    "compare": ["compare", *DESIGNS, *SHORT, "--years", "2"],
    "sweep": ["sweep", *VARIED],
    "sensitivity": ["sensitivity", *VARIED],
    "faults": ["faults", "deck-redis", "--repeat", "1"],
    "review": ["review", "deck-redis", *SHORT, "--years", "2", "--incidents", "0"],
}
"""All commands that simulate years or incidents."""


@pytest.mark.slow
@pytest.mark.parametrize("arguments", COMMANDS.values(), ids=COMMANDS)
def test_every_long_command_can_use_dask(
    arguments: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a long-running command would ignore ``--dask``, or give different results with
    it.
    """
    addresses = []

    @contextmanager
    def fake_executor(address: str, workers: int) -> Iterator[tuple[InlineExecutor, int]]:
        addresses.append(address)
        yield InlineExecutor(), 1

    for module in (execution, worker_map):
        monkeypatch.setattr(module, "dask_executor", fake_executor)
    # Rendering the page takes longer than simulating its contents.
    monkeypatch.setattr(answer, "render_page", lambda review, images: "a page")
    monkeypatch.chdir(tmp_path)
    assert main([*arguments, "--workers", "1"]) == 0
    local_output = capsys.readouterr().out
    assert not addresses
    assert main([*arguments, "--dask", "tcp://there"]) == 0
    assert set(addresses) == {"tcp://there"}
    assert capsys.readouterr().out == local_output


def test_python_functions_can_use_dask(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a Python function would ignore its ``dask`` argument."""
    monkeypatch.setattr("sengu.experiments.workers.dask_cluster._TIMEOUT_S", 0.05)
    design, profile, unreachable = "deck-redis", "no-faults", "tcp://127.0.0.1:1"
    vary = {"sentinel.foo.quorum": [1, 2]}
    for simulate in (
        lambda: sengu.run(design, profile, dask=unreachable),
        lambda: sengu.compare(DESIGNS, profile, dask=unreachable),
        lambda: sengu.sweep(design, profile, vary, dask=unreachable),
        lambda: sensitivity(design, profile, vary, dask=unreachable),
        lambda: sengu.faults(design, dask=unreachable),
        lambda: sengu.review(design, profile, dask=unreachable),
    ):
        with pytest.raises(
            sengu.StudyError, match=r"tcp://127\.0\.0\.1:1: cannot reach the scheduler"
        ):
            simulate()


class Cluster:
    """A scheduler and two workers, none of which is restarted if it dies."""

    def __init__(self, directory: Path) -> None:
        self.directory, address = directory, directory / "scheduler.json"
        options = ["--no-dashboard", "--host", "127.0.0.1"]
        self.scheduler = self.start(
            "scheduler", *options, "--port", "0", "--scheduler-file", address
        )
        wait_until(address.exists)
        self.address = json.loads(address.read_text())["address"]
        worker_options = [*options, "--nthreads", "1", "--no-nanny"]
        self.workers = [self.start("worker", self.address, *worker_options) for _ in range(2)]

    def start(self, *arguments: object) -> subprocess.Popen[str]:
        command = [sys.executable, "-m", "dask", *map(str, arguments)]
        with (self.directory / "log").open("a") as log:
            return subprocess.Popen(command, stdout=log, stderr=log, cwd=self.directory, text=True)


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """A cluster of separate processes, as in production."""
    local_cluster = Cluster(tmp_path)
    yield local_cluster
    for process in (local_cluster.scheduler, *local_cluster.workers):
        process.kill()
        process.wait()


NOTES = DECK_REDIS_NOTE.replace("deck-redis", " and ".join(DESIGNS))


def wait_until(condition: object) -> None:
    end_s = time.monotonic() + 60
    while not condition():  # type: ignore[operator]
        assert time.monotonic() < end_s
        time.sleep(0.02)


def build_decision_arguments(out: Path) -> list[str]:
    """Return the arguments of a comparison that takes several seconds."""
    goal = ["--decide", "downtime", "--worth", "30%", "--years", "10", "--seed", "5", "--json"]
    return ["compare", *DESIGNS, "--profile", "cloud-2015", *goal, "--out", str(out)]


def start_on_cluster(cluster: Cluster, out: Path) -> subprocess.Popen[str]:
    """Start the comparison on the cluster, and wait until some years are complete."""
    command = [
        sys.executable,
        "-m",
        "sengu",
        *build_decision_arguments(out),
        "--dask",
        cluster.address,
    ]
    process = subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True
    )
    wait_until(lambda: process.poll() is not None or len([*(out / "chunks").glob("*.zip")]) > 2)
    assert process.poll() is None
    return process


@pytest.mark.slow
def test_a_decision_stays_the_same_when_a_worker_dies(cluster: Cluster, tmp_path: Path) -> None:
    """If this fails, the result would depend on which workers survived."""
    remote, local = tmp_path / "there", tmp_path / "here"
    process = start_on_cluster(cluster, remote)
    cluster.workers[0].kill()
    output, errors = process.communicate(timeout=600)
    assert (process.returncode, drop_estimates(errors)) == (0, NOTES)
    # Use a subprocess, because this process is limited to one trial per fault.
    local_command = [
        sys.executable,
        "-m",
        "sengu",
        *build_decision_arguments(local),
        "--workers",
        "1",
    ]
    assert (
        output == subprocess.run(local_command, capture_output=True, text=True, check=True).stdout
    )
    for name in (*(f"{name}.parquet" for name in RECORDED_TABLES), "complete.json"):
        assert (remote / name).read_bytes() == (local / name).read_bytes()


@pytest.mark.slow
def test_a_dead_scheduler_is_reported_in_one_line(cluster: Cluster, tmp_path: Path) -> None:
    """If this fails, the advice on how to resume would be buried under Dask's tracebacks."""
    out = tmp_path / "results"
    process = start_on_cluster(cluster, out)
    cluster.scheduler.kill()
    _, errors = process.communicate(timeout=600)
    (line,) = errors.removeprefix(NOTES).splitlines()
    assert process.returncode == 1
    assert "Dask" in line and f"`sengu resume {out}` continues" in line
