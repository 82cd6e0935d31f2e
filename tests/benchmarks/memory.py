"""``python -m tests.benchmarks.memory``: peak memory of a study's parent process.

A worker holds only one chunk, but the parent merges and summarises all of them. Both steps are
measured in a separate process, with the production code, on a study whose chunks are already
complete. The chunks repeat a few simulated years.
"""

import argparse
import json
import resource
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

lazy import numpy as np
lazy import pyarrow as pa
lazy from pyarrow import parquet

from sengu.experiments.results.parquet import to_arrow
from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.simulation.recording.simulation import simulate_all
from sengu.experiments.study.chunk_files import PackedChunk, to_arrow_stream
from sengu.experiments.study.chunk_work import chunk_tables
from sengu.experiments.study.execution import Execution, resume_study
from sengu.experiments.study.plan import Chunk, Study, StudyPoint
from sengu.experiments.study.storage import begin_study
from tests.support.shipped_specs import design_of, profile_of

DESIGN: Final = "deck-redis"
PROFILE: Final = "cloud-2015"
RUNS: Final = 1_000_000
GOAL_MB: Final = 1000.0
TEMPLATE_RUNS: Final = 5
INCIDENTS_PER_RUN: Final = 20
"""The incidents stored per run; typical of a quieter profile."""
CHUNK_RUNS: Final = 1000


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Returns 1 if the goal is missed."""
    parser = argparse.ArgumentParser(prog="memory", description="Peak memory of a study's parent.")
    parser.add_argument("--runs", type=int, default=RUNS)
    parser.add_argument("--finish", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if options.finish is not None:
        print(json.dumps(finish_study(options.finish)))
        return 0
    usage = measure(options.runs)
    print(
        f"{options.runs:,} runs, {usage['incidents']:,.0f} incidents: peak "
        f"{usage['peak_mb']:,.0f} MB"
        f" (goal: under {GOAL_MB:,.0f}; {usage['idle_mb']:,.0f} before the first chunk is read), "
        f"{usage['cpu_s']:.0f} s of CPU"
    )
    return int(usage["peak_mb"] >= GOAL_MB)


def measure(runs: int) -> dict[str, float]:
    """Return `read_peak_mb`, `idle_mb` (after imports), `cpu_s` and `incidents` for a study."""
    with TemporaryDirectory(prefix="sengu-memory-") as temporary:
        build_study(Path(temporary), runs)
        command = [sys.executable, "-m", "tests.benchmarks.memory", "--finish", temporary]
        output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return dict(json.loads(output))


def build_study(directory: Path, runs: int) -> None:
    """Write a study whose chunks are complete but not yet merged."""
    point = StudyPoint(DESIGN, design_of(DESIGN), PROFILE, profile_of(PROFILE))
    study = Study((point,), runs)
    files = begin_study(directory, study)
    orders = tuple(study.order(0, number) for number in range(TEMPLATE_RUNS))
    tables = chunk_tables([*simulate_all(orders)])
    template = {name: to_arrow(name, getattr(tables, name)) for name in RECORDED_TABLES}
    first_incidents = tables.incidents[tables.incidents["incident"] < INCIDENTS_PER_RUN]
    template["incidents"] = to_arrow("incidents", first_incidents)
    for first in range(0, runs, CHUNK_RUNS):
        last = min(first + CHUNK_RUNS, runs) - 1
        rows = {name: repeat_runs(table, first, last) for name, table in template.items()}
        streams = {name: to_arrow_stream(table) for name, table in rows.items()}
        files.add(Chunk(0, first, last), PackedChunk(streams, 1.0))


def repeat_runs(template: Any, first: int, last: int) -> Any:
    """Repeat the template's rows, renumbered as the runs ``first`` to ``last``."""
    copies = -(-(last - first + 1) // TEMPLATE_RUNS)
    table = pa.concat_tables([template] * copies)
    shift = first + TEMPLATE_RUNS * np.repeat(np.arange(copies), template.num_rows)
    numbers = table["replication"].to_numpy() + shift
    index = table.schema.get_field_index("replication")
    table = table.set_column(index, table.schema.field(index), pa.array(numbers))
    return table.filter(pa.array(numbers <= last)).combine_chunks()


def finish_study(directory: Path) -> dict[str, float]:
    """Merge and summarise the chunks, and return this process's resource usage."""
    idle_mb = read_peak_mb()
    result = resume_study(directory, Execution())
    result.summaries()
    rows = parquet.ParquetFile(directory / "incidents.parquet").metadata.num_rows
    cpu_s = time.process_time()
    return {"peak_mb": read_peak_mb(), "idle_mb": idle_mb, "cpu_s": cpu_s, "incidents": float(rows)}


def read_peak_mb() -> float:
    """Return the peak resident memory of this process, in MB."""
    status = Path("/proc/self/status")
    if status.exists():
        # Unlike getrusage, VmHWM does not inherit the parent's peak.
        lines = dict(line.split(":", 1) for line in status.read_text().splitlines())
        if "VmHWM" in lines:
            return int(lines["VmHWM"].split()[0]) * 1024 / 1e6
    # Linux counts in kB, macOS in bytes.
    unit = 1 if sys.platform == "darwin" else 1024
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit / 1e6


if __name__ == "__main__":
    sys.exit(main())
