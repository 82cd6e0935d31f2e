"""The task of a worker: simulate some runs of a point, and pack their tables."""

import time
from collections.abc import Sequence

from sengu.experiments.results.schema import TABLES
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import RunRecord, simulate_all
from sengu.experiments.study.chunk_files import PackedChunk, pack_tables
from sengu.experiments.study.stored_years import failed_run
from sengu.experiments.workers.interruption import call_interruptibly, defer_interruptions
from sengu.experiments.workers.pool import WorkStopped
lazy from sengu.experiments.results.tables import Tables, table_from_rows


def chunk_tables(records: Sequence[RunRecord]) -> Tables:
    """Return the rows of some runs as tables."""
    rows = {name: [*record.rows.get(name, ()) for record in records] for name in TABLES}
    return Tables(**{name: table_from_rows(name, rows[name]) for name in TABLES})


def run_and_pack(configs: tuple[RunConfig, ...]) -> PackedChunk:
    """Simulate ``configs`` and pack their tables; a failed run is a row with status "failed".

    An interruption after the first run is returned with the finished runs, so that they are saved.
    """
    started_s, began_s = time.process_time(), time.monotonic()
    records: list[RunRecord] = []
    streams: dict[str, bytes] = {}
    interruption = None
    try:
        with defer_interruptions():
            try:
                call_interruptibly(records.extend, simulate_all(configs))
            finally:
                streams = pack_tables(chunk_tables(records)) if records else {}
    except (KeyboardInterrupt, WorkStopped) as error:
        if not streams:
            raise
        interruption = error
    failures = (failed_run(record.run) for record in records if record.run["status"] == "failed")
    failure = next((f"{run.name} failed: {run.reason}" for run in failures), "")
    cpu_s, lasted_s = time.process_time() - started_s, time.monotonic() - began_s
    return PackedChunk(streams, cpu_s, failure, lasted_s, len(configs) - len(records), interruption)
