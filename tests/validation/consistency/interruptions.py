"""Kill studies at random moments, damage some chunk files, and resume them.

Each trial starts a study from the command line and sends it SIGKILL, as the OOM killer or a power
failure would, at a time drawn uniformly over the study's duration. It then resumes with other
workers and another chunk size. The tables must match those of an uninterrupted study byte for byte.
"""

import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from sengu.experiments.results.checksums import COMPLETE
from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.study.chunk_files import CHUNKS, count_saved_runs
from sengu.experiments.study.storage import is_unfinished
from sengu.sim.streams import Streams
from tests.validation.report import Fact, Report

TRIALS: Final = 50
STUDY: Final = ("deck-redis", "--profile", "cloud-2015", "--seed", "5")
YEARS: Final = 30
HORIZON: Final = "120d"

WORKERS: Final[tuple[tuple[str, ...], ...]] = (
    ("--workers", "1"),
    ("--workers", "2"),
    ("--dask", "local", "--workers", "2"),
)
"""The worker options with which studies are started and resumed, in rotation."""


class Outcome(NamedTuple):
    """The outcome of one trial.

    ``saved_runs``: the runs on disk after the kill; None if the study had finished or had not begun
    to write. ``damaged``: whether a chunk file was then truncated.
    """

    started: str
    resumed: str
    killed_after_s: float
    saved_runs: int | None
    damaged: bool
    identical: bool
    error_output: str

    @property
    def sentence(self) -> str:
        """A one-line description of the trial."""
        progress = (
            "nothing to resume" if self.saved_runs is None else f"{self.saved_runs} runs saved"
        )
        damage = ", one chunk file truncated" if self.damaged else ""
        end = "identical tables" if self.identical else f"DIFFERENT TABLES: {self.error_output}"
        return (
            f"{self.started}: killed after {self.killed_after_s:.2f} s, {progress}{damage}; "
            f"{self.resumed}: {end}"
        )


@dataclass(frozen=True)
class _Reference:
    """The tables and the duration of an uninterrupted study."""

    tables: tuple[bytes, ...]
    took_s: float


def validate_interruptions(trials: int = TRIALS) -> list[Report]:
    """Kill and resume ``trials`` studies, and return one report."""
    with TemporaryDirectory(prefix="sengu-interruptions-") as directory:
        references = {
            arguments: _run_reference(Path(directory), arguments) for arguments in WORKERS
        }
        tables = {reference.tables for reference in references.values()}
        if len(tables) != 1:
            fact = Fact("1 worker, 2 workers and Dask write identical tables", holds=False)
            return [Report(_TITLE, facts=[fact])]
        outcomes = list(_run_trials(Path(directory), references, trials))
    return [Report(_TITLE, facts=_summarise(outcomes))]


_TITLE: Final = "Studies killed at random moments and resumed"


def _summarise(outcomes: Sequence[Outcome]) -> list[Fact]:
    in_progress = [outcome for outcome in outcomes if outcome.saved_runs is not None]
    damaged = [outcome for outcome in outcomes if outcome.damaged]
    identical = sum(outcome.identical for outcome in outcomes)
    started = ", ".join(" ".join(arguments) for arguments in WORKERS)
    return [
        Fact(f"without interruption, each of ({started}) writes identical tables", holds=True),
        Fact(
            f"{identical} of {len(outcomes)} killed studies end with identical tables "
            f"({len(in_progress)} were in progress; {len(damaged)} of these also had a truncated "
            "chunk file)",
            identical == len(outcomes),
        ),
        Fact("some studies were in progress, and some were damaged", bool(in_progress and damaged)),
        *(Fact(outcome.sentence, outcome.identical) for outcome in outcomes),
    ]


def _run_trials(
    directory: Path, references: dict[tuple[str, ...], _Reference], trials: int
) -> Iterator[Outcome]:
    kill_times = Streams(seed=0, replication=0).stream("validation", "interruptions")
    for number in range(trials):
        started = WORKERS[number % len(WORKERS)]
        resumed = WORKERS[(number + number % 2) % len(WORKERS)]
        after_s = kill_times.uniform() * references[started].took_s
        out = directory / f"trial-{number}"
        error_output = _run_and_kill(out, started, after_s)
        saved_runs = count_saved_runs(out) if is_unfinished(out) else None
        damaged = bool(saved_runs) and number % 5 == 0 and _truncate_chunk(out / CHUNKS)
        if saved_runs is not None:
            error_output = _run("resume", str(out), *resumed, "--chunk-runs", str(1 + number % 4))
        elif not (out / COMPLETE).exists():
            error_output = _run("run", *_study_arguments(out), *resumed, "--force")
        identical = _read_tables(out) == references[started].tables
        names = " ".join(started), " ".join(resumed)
        yield Outcome(*names, after_s, saved_runs, damaged, identical, error_output)


def _run_reference(directory: Path, arguments: tuple[str, ...]) -> _Reference:
    out = directory / "-".join(["whole", *arguments])
    started_s = time.monotonic()
    error_output = _run("run", *_study_arguments(out), *arguments, "--chunk-runs", "1")
    took_s = time.monotonic() - started_s
    tables = _read_tables(out)
    if tables is None:
        raise RuntimeError(f"the uninterrupted study did not finish: {error_output}")
    return _Reference(tables, took_s)


def _study_arguments(out: Path) -> tuple[str, ...]:
    return (*STUDY, "--years", str(YEARS), "--horizon", HORIZON, "--out", str(out))


def _command(arguments: Sequence[str]) -> list[str]:
    return [sys.executable, "-m", "sengu", *arguments]


def _run(*arguments: str) -> str:
    """Run a command to completion and return its stderr."""
    process = subprocess.run(_command(arguments), capture_output=True, text=True, check=False)
    return process.stderr.strip()


def _run_and_kill(out: Path, arguments: tuple[str, ...], after_s: float) -> str:
    """Start a study, kill it after ``after_s``, wait for its workers, and return its stderr."""
    process = subprocess.Popen(
        _command(["run", *_study_arguments(out), *arguments, "--chunk-runs", "1"]),
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )
    try:
        process.wait(after_s)
    except subprocess.TimeoutExpired:
        os.kill(process.pid, signal.SIGKILL)
    # The pipe closes only after the workers have exited too.
    return process.communicate()[1].strip()


def _truncate_chunk(chunks: Path) -> bool:
    """Truncate the first chunk file to half its size, as a full or faulty disk might."""
    files = sorted(chunks.glob("*.zip"))
    if not files:
        return False
    files[0].write_bytes(files[0].read_bytes()[: files[0].stat().st_size // 2])
    return True


def _read_tables(out: Path) -> tuple[bytes, ...] | None:
    """Return the bytes of all tables, or None if the study has not finished."""
    if not (out / COMPLETE).exists():
        return None
    return tuple((out / f"{name}.parquet").read_bytes() for name in RECORDED_TABLES)
