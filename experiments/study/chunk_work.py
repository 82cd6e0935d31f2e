"""The task of a worker: simulate some runs of a point, and pack their tables."""

from __future__ import annotations

import time
from typing import NamedTuple

from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.tables import Tables, table_from_rows
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.recording.simulation import simulate_all
from sengu.experiments.study.chunk_files import PackedChunk, pack_tables
from sengu.experiments.study.result import failed_run


class ChunkRows(NamedTuple):
    """The rows of a chunk by table, and its CPU time in seconds."""

    rows: dict[str, list[Row]]
    cpu_s: float


def run_chunk(configs: tuple[RunConfig, ...]) -> ChunkRows:
    """Simulate ``configs`` in sequence; a failed run becomes a row with status "failed"."""
    started_s = time.process_time()
    rows: dict[str, list[Row]] = {name: [] for name in TABLES}
    for record in simulate_all(configs):
        for name, run_rows in record.rows.items():
            rows[name] += run_rows
    return ChunkRows(rows, time.process_time() - started_s)


def chunk_tables(rows: ChunkRows) -> Tables:
    """Return the rows of a chunk as tables."""
    return Tables(**{name: table_from_rows(name, rows.rows[name]) for name in TABLES})


def run_and_pack(configs: tuple[RunConfig, ...]) -> PackedChunk:
    """Simulate ``configs`` and pack their tables."""
    started_s, began_s = time.process_time(), time.monotonic()
    chunk = run_chunk(configs)
    failures = (row for row in chunk.rows["runs"] if row["status"] == "failed")
    first = next(map(failed_run, failures), None)
    streams = pack_tables(chunk_tables(chunk))
    failure = f"{first.name} failed: {first.reason}" if first is not None else ""
    cpu_s = time.process_time() - started_s
    return PackedChunk(streams, cpu_s, failure, time.monotonic() - began_s)
