"""Check out an earlier version and time commands, for before-and-after benchmarks."""

from __future__ import annotations

import resource
import subprocess
import tarfile
from collections.abc import Sequence
from io import BytesIO
from pathlib import Path


def unpack(commit: str, directory: Path) -> None:
    """Extract the files of a commit into a directory."""
    archive = subprocess.run(["git", "archive", commit], check=True, capture_output=True).stdout
    with tarfile.open(fileobj=BytesIO(archive)) as files:
        files.extractall(directory, filter="data")


def measure_cpu(command: Sequence[str], directory: Path) -> tuple[float, bytes]:
    """Run a command and return its CPU seconds and stdout, whatever its exit code."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output = subprocess.run(command, cwd=directory, capture_output=True, check=False).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, output
