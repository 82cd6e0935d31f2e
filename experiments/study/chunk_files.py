"""Store the finished chunks of a running study, one file per chunk.

``chunks/<point>-<first>-<last>.zip`` contains the tables of these replications as Arrow streams.
The zip checksums reveal a damaged file, whose runs are then simulated again.
"""

import json
import re
import zipfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from typing import Any, Final, NamedTuple

lazy import pyarrow as pa

from sengu.experiments.migration.tables import ADDED_TABLES, RETIRED_TABLES, migrate_table
from sengu.experiments.results.atomic_write import atomic_replace, remove_unfinished
from sengu.experiments.results.parquet import arrow_schema, to_arrow
from sengu.experiments.results.schema import RECORDED_TABLES, TABLES
from sengu.experiments.study.plan import Chunk
lazy from sengu.experiments.results.tables import Tables

CHUNKS: Final = "chunks"
_METADATA: Final = "about.json"
_NAME: Final = re.compile(r"(\d+)-(\d+)-(\d+)\.zip")


class PackedChunk(NamedTuple):
    """A worker's result: the streams of `pack_tables`, the CPU time, and the first failure.

    ``failure`` names the run and ends with the last line of its traceback; it is empty if no run
    failed. ``lasted_s`` is wall-clock time, which is longer on a shared processor. If there is
    an ``interruption``, the streams lack the chunk's last ``missing_runs`` runs.
    """

    streams: Mapping[str, bytes]
    cpu_s: float
    failure: str = ""
    lasted_s: float = 0.0
    missing_runs: int = 0
    interruption: BaseException | None = None


class DamagedChunk(Exception):
    """Raised if a chunk file is corrupt, or its contents do not match its name."""


class ForeignChunk(DamagedChunk):
    """Raised if a chunk file belongs to a study with a different ``spec.json``."""


class ChunkFiles:
    """The chunk files of the study in ``directory``; ``digest`` is its ``spec.json`` hash."""

    def __init__(self, directory: Path, digest: str) -> None:
        self.directory = directory / CHUNKS
        self.digest = digest

    def add(self, chunk: Chunk, packed: PackedChunk) -> None:
        """Save a chunk; may raise OSError."""
        metadata = {"study": self.digest, "cpu_s": packed.cpu_s}
        with (
            atomic_replace(self._path(chunk)) as path,
            zipfile.ZipFile(path, "w", zipfile.ZIP_STORED) as file,
        ):
            file.writestr(zipfile.ZipInfo(_METADATA), json.dumps(metadata))
            for name, data in packed.streams.items():
                file.writestr(zipfile.ZipInfo(f"{name}.arrow"), data)

    def tables(self, chunk: Chunk, names: Iterable[str] = TABLES) -> dict[str, Any]:
        """Read a chunk's Arrow tables; ``names`` must include "runs". Raises DamagedChunk.

        A retired table is returned only if the chunk has it.
        """
        return self._read(chunk, names)[0]

    def scan(self) -> tuple[dict[Chunk, float], int]:
        """Return the intact chunks with their CPU seconds, and the number of damaged ones.

        Damaged and half-written files are removed. If no chunk is intact and some belong to another
        study, ``spec.json`` must have been edited or replaced. In that case, ForeignChunk is raised
        and no chunk is removed.
        """
        remove_unfinished(self.directory, _NAME.fullmatch)
        intact: dict[Chunk, float] = {}
        damaged: list[Chunk] = []
        foreign, last = None, Chunk(-1, -1, -1)
        for chunk in sorted(list_chunks(self.directory)):
            try:
                if (last.point, last.last) >= (chunk.point, chunk.first):
                    raise DamagedChunk("overlaps another")
                intact[chunk] = self._read(chunk)[1]
                last = chunk
            except DamagedChunk as error:
                damaged.append(chunk)
                foreign = error if isinstance(error, ForeignChunk) else foreign
        if foreign is not None and not intact:
            raise foreign
        for chunk in damaged:
            self.remove(chunk)
        return intact, len(damaged)

    def remove(self, chunk: Chunk) -> None:
        """Remove the file of a chunk."""
        self._path(chunk).unlink(missing_ok=True)

    def remove_all(self) -> None:
        """Remove all chunk files, and their directory if it is then empty."""
        remove_unfinished(self.directory, _NAME.fullmatch)
        for chunk in list(list_chunks(self.directory)):
            self.remove(chunk)
        with suppress(OSError):
            self.directory.rmdir()

    def _path(self, chunk: Chunk) -> Path:
        return self.directory / f"{chunk.point}-{chunk.first}-{chunk.last}.zip"

    def _read(self, chunk: Chunk, names: Iterable[str] = TABLES) -> tuple[dict[str, Any], float]:
        try:
            with zipfile.ZipFile(self._path(chunk)) as file:
                metadata = json.loads(file.read(_METADATA))
                if metadata["study"] != self.digest:
                    raise ForeignChunk(f"{self._path(chunk).name}: belongs to another study")
                tables = dict(_read_tables(file, names))
            if tables["runs"]["replication"].to_pylist() != list(chunk.replications):
                raise DamagedChunk("contains other runs")
            return tables, float(metadata["cpu_s"])
        except ForeignChunk:
            raise
        # Zip and Arrow can raise almost anything on corrupt data.
        except Exception as error:
            raise DamagedChunk(f"{self._path(chunk).name}: {error}") from None


def _read_tables(file: zipfile.ZipFile, names: Iterable[str]) -> Iterator[tuple[str, Any]]:
    """Yield the tables of a chunk with their names; raises KeyError if it lacks a required one."""
    members = file.namelist()
    for name in names:
        member = f"{name}.arrow"
        if member in members or name not in (*ADDED_TABLES, *RETIRED_TABLES):
            yield name, unpack_table(name, file.read(member))
        elif name in ADDED_TABLES:
            yield name, arrow_schema(name).empty_table()


def list_chunks(directory: Path) -> Iterator[Chunk]:
    """Yield the chunks that the file names in a directory denote, in no particular order."""
    for entry in directory.iterdir() if directory.is_dir() else ():
        if match := _NAME.fullmatch(entry.name):
            yield Chunk(*map(int, match.groups()))


def count_saved_runs(directory: Path) -> int:
    """Count the runs in a study's chunk files from the file names."""
    return sum(chunk.runs for chunk in list_chunks(directory / CHUNKS))


def pack_tables(tables: Tables) -> dict[str, bytes]:
    """Return the recorded tables as Arrow streams, by name.

    A year has about a hundred rows. As Python objects they take a hundred times the memory of their
    values, which matters in a study of ten thousand years.
    """
    return {
        name: to_arrow_stream(to_arrow(name, getattr(tables, name))) for name in RECORDED_TABLES
    }


def to_arrow_stream(table: Any) -> bytes:
    """Return an Arrow table as a stream, compressed with LZ4."""
    buffer = BytesIO()
    options = pa.ipc.IpcWriteOptions(compression="lz4")
    with pa.ipc.new_stream(buffer, table.schema, options=options) as writer:
        writer.write_table(table)
    return buffer.getvalue()


def unpack_table(name: str, stream: bytes) -> Any:
    """Return one of the streams of :func:`pack_tables` as an Arrow table.

    Raises ValueError for the wrong schema, and Arrow's own errors for an invalid stream.
    """
    schema = arrow_schema(name)
    table = migrate_table(name, pa.ipc.open_stream(stream).read_all(), schema)
    if not table.schema.equals(schema):
        raise ValueError(f"the columns do not match the schema of table {name}")
    return table
