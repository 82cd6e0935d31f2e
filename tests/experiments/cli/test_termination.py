"""SIGTERM ends long commands promptly with one line, whether sent to the process or its group."""

import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.notes import DECK_REDIS_NOTE

STUDY = ["deck-redis", "--profile", "cloud-2015", "--workers", "2"]
VARIED = ["--vary", "sentinel.foo.quorum=1,2"]
YEARS = ["run", *STUDY, "--years", "100000"]
LONG = [
    pytest.param(["sweep", *STUDY, *VARIED, "--years", "100000"], marks=pytest.mark.slow),
    YEARS,
    ["inject", "deck-redis", "--fault", "kill redis@a01 at 60s", "--repeat", "100000"],
]
NAMES = ["sweep", "run", "inject"]
TIMEOUT_S = 60.0

Start = Callable[..., subprocess.Popen[str]]


def list_descendants(process: int) -> list[int]:
    """Return the running children of a process, and theirs: one worker may fork the others."""
    children = Path(f"/proc/{process}/task/{process}/children").read_text().split()
    return [pid for child in map(int, children) for pid in (child, *list_descendants(child))]


def handles_sigterm(process: int) -> bool:
    """Return whether the process has installed its SIGTERM handler."""
    status = Path(f"/proc/{process}/status").read_text()
    caught = next(line for line in status.splitlines() if line.startswith("SigCgt:"))
    return bool(int(caught.split()[1], 16) >> (signal.SIGTERM - 1) & 1)


def start_and_wait(words: list[str], in_terminal: Start) -> subprocess.Popen[str]:
    """Start the command, and wait until it is working."""
    process = in_terminal(*words)
    # Two workers and multiprocessing's resource tracker; inject runs without workers.
    children = 0 if words[0] == "inject" else 3
    end_s = time.monotonic() + TIMEOUT_S
    while len(list_descendants(process.pid)) < children or not handles_sigterm(process.pid):
        assert time.monotonic() < end_s and process.poll() is None, "no worker was started"
        time.sleep(0.05)
    time.sleep(1.0)
    return process


@pytest.mark.slow
@pytest.mark.skipif(not Path("/proc/self/task").exists(), reason="looks for workers in /proc")
def test_killed_worker_is_reported_in_one_line(in_terminal: Start) -> None:
    """If this fails, an out-of-memory kill would print a long traceback."""
    process = start_and_wait(YEARS, in_terminal)
    for child in list_descendants(process.pid):
        if "spawn_main" in Path(f"/proc/{child}/cmdline").read_text():
            os.kill(child, signal.SIGKILL)
            break
    output, errors = process.communicate(timeout=TIMEOUT_S)
    assert (process.returncode, output) == (1, "")
    assert (
        errors.removeprefix(DECK_REDIS_NOTE)
        == "sengu: a worker process was killed (out of memory?)\n"
    )


@pytest.mark.skipif(not Path("/proc/self/task").exists(), reason="looks for workers in /proc")
@pytest.mark.parametrize("whole_group", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize("words", LONG, ids=NAMES)
def test_sigterm_ends_a_long_command_in_one_line(
    words: list[str], whole_group: bool, in_terminal: Start
) -> None:
    """If this fails, a shutdown would wait for the command, get a traceback, or leave workers
    behind.
    """
    process = start_and_wait(words, in_terminal)
    (os.killpg if whole_group else os.kill)(process.pid, signal.SIGTERM)
    # The pipes close only when the workers have exited too.
    output, errors = process.communicate(timeout=TIMEOUT_S)
    errors = errors.removeprefix(DECK_REDIS_NOTE)
    assert (process.returncode, output, errors) == (143, "", "sengu: terminated\n")
