"""``python -m tests.benchmarks.reading``: the cost of reading a study of 10,000 years.

Prints the CPU time and peak memory of each command, start-up included.
"""

import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from sengu.experiments.study.execution import Execution, resume_study
from sengu.experiments.workers.pool import process_pool
from tests.benchmarks.memory import DESIGN, PROFILE, build_study

YEARS: Final = 10_000
PLOTS: Final = ("nines", "ccdf", "waterfall", "convergence", "names", "timeline")


def main() -> int:
    """Run the benchmark and print the results. Always returns 0."""
    with TemporaryDirectory(prefix="sengu-reading-") as temporary:
        study = Path(temporary, "study")
        # Build it in a separate process, since a command inherits its parent's peak memory.
        with process_pool(1) as pool:
            pool.submit(write_study, study).result()
        print(f"{YEARS:,} years of {DESIGN} under {PROFILE}:")
        measure_command("incidents", "incidents", str(study))
        for kind in PLOTS:
            measure_command(
                f"plot {kind}", "plot", kind, str(study), "--out", str(Path(temporary, "plot.png"))
            )
    return 0


def write_study(directory: Path) -> None:
    """Write a complete study."""
    build_study(directory, YEARS)
    resume_study(directory, Execution())


def measure_command(name: str, *arguments: str) -> None:
    """Run a ``sengu`` command and print its resource usage."""
    command = [sys.executable, "-m", "sengu", *arguments]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, command)
    print_usage(name, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)


def print_usage(name: str, cpu_s: float, peak_mb: float) -> None:
    """Print one row of results."""
    print(f"  {name:<20}{cpu_s:>6.1f} s of CPU {peak_mb:>6,.0f} MB")


if __name__ == "__main__":
    sys.exit(main())
