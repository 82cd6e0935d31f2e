"""Extend a complete study with more years, reusing its stored years."""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from typing import Final

import numpy as np

from sengu.experiments.errors import StudyError, StudyRefused
from sengu.experiments.results.atomic_write import atomic_replace
from sengu.experiments.results.checksums import COMPLETE, digest
from sengu.experiments.results.parquet import (
    RowRange,
    count_rows,
    has_table,
    read_row_ranges,
    read_rows,
)
from sengu.experiments.results.schema import RECORDED_TABLES, TABLES
from sengu.experiments.study.chunk_files import CHUNKS, ChunkFiles, PackedChunk, to_arrow_stream
from sengu.experiments.study.plan import Chunk, Study
from sengu.experiments.study.spec_json import (
    SPEC,
    Document,
    describe_changes,
    encode_document,
    study_from_document,
)
from sengu.experiments.study.storage import (
    count_failed_runs,
    read_document,
    refuse_protected_study,
    require_complete,
    translate_disk_errors,
)
from sengu.experiments.study.version_check import require_code, verify_complete_study

_RUNS_PER_CHUNK: Final = 1000

_CPU_S_PER_EVENT: Final = 50e-6
"""The measured CPU time of an event; used only to estimate the remaining time."""


def can_grow(directory: Path, study: Study) -> bool:
    """Return whether ``directory`` contains a complete study with the first years of ``study``."""
    if count_failed_runs(directory) is None:
        return False
    return not describe_changes(
        read_document(directory), study, directory, may_have_fewer_years=True
    )


def plan_extension(directory: Path, years: int) -> tuple[Study, int]:
    """Return the study in ``directory`` extended to ``years``, and the number of stored runs.

    Raises StudyRefused if this version of sengu does not reproduce the stored results.
    """
    require_complete(directory)
    study = study_from_document(_grow(read_document(directory), years), directory)
    require_code(directory, study)
    stored_runs = count_rows(directory, "runs")
    verify_complete_study(directory, study, study.runs - stored_runs)
    return study, stored_runs


def _grow(document: Document, years: int) -> Document:
    """Return the document of the longer study, whose whole years were asked for explicitly."""
    return {**document, "years": years, "estimator": "years"}


@contextmanager
def reopen_extended(directory: Path, study: Study) -> Iterator[ChunkFiles]:
    """Convert the complete study in ``directory`` into the unfinished ``study``.

    Its runs and recorded version are preserved. The complete study is restored if writing fails
    (StudyError) or the block raises StudyRefused.
    """
    refuse_protected_study(directory)
    original_files = {name: (directory / name).read_bytes() for name in (SPEC, COMPLETE)}
    content = encode_document(_grow(read_document(directory), study.replications))
    files = ChunkFiles(directory, digest(content))
    try:
        with translate_disk_errors(directory):
            files.remove_all()
            (directory / CHUNKS).mkdir(exist_ok=True)
            for chunk, packed in _stored_chunks(directory, study):
                files.add(chunk, packed)
            # Remove the marker first: next to the new spec it would look like damage.
            (directory / COMPLETE).unlink()
            _write_atomically(directory / SPEC, content)
        yield files
    except StudyRefused:
        _write_atomically(directory / SPEC, original_files[SPEC])
        _write_atomically(directory / COMPLETE, original_files[COMPLETE])
        files.remove_all()
        raise
    except StudyError:
        if (directory / COMPLETE).exists():
            files.remove_all()
        raise


def _write_atomically(file: Path, content: bytes) -> None:
    with atomic_replace(file, synced=True) as path:
        path.write_bytes(content)


def _stored_chunks(directory: Path, study: Study) -> Iterator[tuple[Chunk, PackedChunk]]:
    """Yield the stored years as packed chunks, none of which spans an interim check."""
    check_sizes = list(study.stages())
    names = [name for name in TABLES if name in RECORDED_TABLES or has_table(directory, name)]
    row_ranges = {name: read_row_ranges(directory, name) for name in names}
    for number, study_point in enumerate(study.points):
        point = study_point.design_name, study_point.profile_name
        ranges = {
            name: by_point.get(point, RowRange(0, 0)) for name, by_point in row_ranges.items()
        }
        replications = {
            name: read_rows(directory, name, ["replication"], row_range)["replication"].to_numpy()
            for name, row_range in ranges.items()
        }
        runs = replications["runs"]
        # A study that was ended early may have gaps.
        gaps = np.flatnonzero(np.diff(runs) != 1) + 1
        cuts = {*range(0, runs.size, _RUNS_PER_CHUNK), *gaps, *np.searchsorted(runs, check_sizes)}
        for start, stop in pairwise(sorted(map(int, {*cuts, runs.size}))):
            first, last = int(runs[start]), int(runs[stop - 1])
            tables = {}
            for name, row_range in ranges.items():
                # Rows are sorted by replication.
                begin, end = np.searchsorted(replications[name], [first, last + 1]).tolist()
                columns = [column.name for column in TABLES[name]]
                rows = RowRange(row_range.first + begin, end - begin)
                tables[name] = read_rows(directory, name, columns, rows)
            events = sum(filter(None, tables["runs"]["kernel_events"].to_pylist()))
            streams = {name: to_arrow_stream(table) for name, table in tables.items()}
            yield Chunk(number, first, last), PackedChunk(streams, events * _CPU_S_PER_EVENT)
