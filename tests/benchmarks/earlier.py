"""Check out an earlier version and time commands, for before-and-after benchmarks."""

import os
import subprocess
import tarfile
import time
from collections.abc import Sequence
from io import BytesIO
from pathlib import Path
from typing import NamedTuple


def unpack(commit: str, directory: Path) -> None:
    """Extract the files of a commit into a directory."""
    archive = subprocess.run(["git", "archive", commit], check=True, capture_output=True).stdout
    with tarfile.open(fileobj=BytesIO(archive)) as files:
        files.extractall(directory, filter="data")


class Usage(NamedTuple):
    """What a command has cost, with its workers; ``peak_bytes`` is that of the largest process."""

    cpu_s: float
    wall_s: float
    peak_bytes: int
    code: int
    output: bytes


def measure(
    command: Sequence[str], directory: Path, source: Path | None = None, cache: Path | None = None
) -> Usage:
    """Run a command in a directory, with the sengu of ``source`` or else of that directory.

    It has a cache on disk only if ``cache`` names a directory.
    """
    environment = os.environ | {"PYTHONPATH": str((source or directory).resolve())}
    if cache is not None:
        environment |= {"SENGU_NO_CACHE": "0", "SENGU_CACHE_DIR": str(cache)}
    started_s = time.monotonic()
    with subprocess.Popen(
        command, cwd=directory, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    ) as process:
        assert process.stdout is not None
        output = process.stdout.read()
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = code = os.waitstatus_to_exitcode(status)
    wall_s = time.monotonic() - started_s
    return Usage(used.ru_utime + used.ru_stime, wall_s, 1024 * used.ru_maxrss, code, output)
