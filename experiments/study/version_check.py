"""Whether this version of sengu gives the results that another one has stored.

Years of models that behave differently must not be mixed. A hash says quickly that the source is
the same. If it is not, some of the stored runs are simulated anew and compared bit by bit: evenly
spaced among those that are there, a tenth as many as the runs at stake, at most 20, and beyond
that one of each design and profile: a release may change one model only.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from shlex import quote
from typing import Any, Final

from sengu.experiments.results.parquet import arrow_schema, batches, to_arrow
from sengu.experiments.results.schema import ADDED, ADDED_TABLES, TABLES
from sengu.experiments.results.tables import table_from_rows
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.recording.simulation import simulate_all
from sengu.experiments.study.chunk_files import ChunkFiles
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.plan import Chunk, Study
from sengu.experiments.study.spec_json import is_of_this_source
from sengu.experiments.study.storage import read_document
from sengu.models.script.code import missing_code_error

AT_STAKE_FOR_ONE: Final = 10
MOST_COMPARED: Final = 20

_NO_RESULTS: Final = ("error", "kernel_events")
"""A traceback names the files and lines of its version, and the other counts the work it had."""

Runs = list[tuple[int, int]]
"""Point and replication of each."""


def require_code(directory: Path, study: Study) -> None:
    """Raise StudyRefused if a script of the study cannot run: each year would fail."""
    for point in study.points:
        for name, script in point.design.scripts.items():
            if not script.has_code:
                raise StudyRefused(
                    f"{directory}: script {name}: {missing_code_error(name, script.code)}; "
                    "`sengu resume "
                    f"{quote(str(directory))} --as-is` ends the study with the runs that are there"
                )


def require_same_results(
    directory: Path, study: Study, files: ChunkFiles, kept: Mapping[Chunk, float]
) -> None:
    """Raise StudyRefused if this version would add years to ``kept`` that are not of their kind."""
    document = read_document(directory)
    if not kept or is_of_this_source(document):
        return
    there = sum(chunk.runs for chunk in kept)
    runs = chosen_runs(kept, study.runs - there)
    needed = [c for c in sorted(kept) if any(c.point == p and r in c.replications for p, r in runs)]
    tables = [files.tables(chunk) for chunk in needed]
    difference = first_difference(study, runs, lambda name: (one[name] for one in tables))
    if difference:
        raise StudyRefused(
            f"{directory}: {there} of {study.runs} runs are there, {_stored_by(document)}: "
            f"{difference}; `sengu resume {quote(str(directory))} --as-is` ends the study with "
            "them, or run it anew in another directory"
        )


def require_same_results_of_all(directory: Path, study: Study, at_stake: int) -> None:
    """The same for a complete study, of which so many runs need not be run, or are to be added."""
    document = read_document(directory)
    if is_of_this_source(document):
        return
    runs = chosen_runs(_runs_there(directory, study), at_stake)
    columns = {name: [column.name for column in table] for name, table in TABLES.items()}
    difference = first_difference(study, runs, lambda name: batches(directory, name, columns[name]))
    if difference:
        raise StudyRefused(
            f"{directory}: holds this very study, {_stored_by(document)}: {difference}; read it "
            "as it is, name another directory, or run it anew with --force"
        )


def _runs_there(directory: Path, study: Study) -> Iterator[Chunk]:
    """The runs of a complete study: one that was ended early may have any of them."""
    names = ("design", "profile", "replication")
    points = {(one.design_name, one.profile_name): n for n, one in enumerate(study.points)}
    for rows in batches(directory, "runs", names):
        for design, profile, run in zip(*(rows[name].to_pylist() for name in names), strict=True):
            yield Chunk(points[design, profile], run, run)


def _stored_by(document: Mapping[str, Any]) -> str:
    return f"by sengu {document['version']}, and this sengu gives other results"


def chosen_runs(there: Iterable[Chunk], at_stake: int) -> Runs:
    """The stored runs to be simulated anew, if so many are to be added, or need not be run."""
    runs = [(chunk.point, one) for chunk in sorted(there) for one in chunk.replications]
    number = min(len(runs), MOST_COMPARED, max(1, at_stake // AT_STAKE_FOR_ONE))
    spread = [runs[place * len(runs) // number] for place in range(number)]
    covered = {point for point, _ in spread}
    first_runs = dict(reversed(runs))
    return sorted([*spread, *(run for run in first_runs.items() if run[0] not in covered)])


def first_difference(study: Study, runs: Runs, stored: Callable[[str], Iterable[Any]]) -> str:
    """Describe the first run that differs from its stored result; empty if none does.

    ``stored`` gives the rows of a table in their order, as Arrow tables.
    """
    from pyarrow import compute

    rows: dict[str, list[Row]] = {name: [] for name in TABLES}
    for point, point_runs in groupby(runs, key=itemgetter(0)):
        for record in simulate_all(study.order(point, number) for _, number in point_runs):
            for name, run_rows in record.rows.items():
                rows[name] += run_rows
    for name in TABLES:
        here = to_arrow(name, table_from_rows(name, rows[name]))
        there = _rows_of(name, study, runs, stored(name))
        if name in ADDED_TABLES:
            here = _rows_of(name, study, _runs_in(there, study), [here])
        if there.num_rows != here.num_rows:
            return f"{there.num_rows} rows of {name} there, {here.num_rows} here"
        for column in here.column_names:
            if (name, column) in ADDED:
                # Runs that were stored before there was such a column have none.
                known = compute.coalesce(there[column], here[column])
                there = there.set_column(there.column_names.index(column), column, known)
            if column not in _NO_RESULTS and not there[column].equals(here[column]):
                return _in_words(column, there, here)
    return ""


def _rows_of(name: str, study: Study, runs: Runs, pieces: Iterable[Any]) -> Any:
    """The rows of some runs."""
    import pyarrow as pa
    from pyarrow import compute

    points = [(point.design_name, point.profile_name) for point in study.points]
    wanted = {(*points[point], replication) for point, replication in runs}
    numbers = pa.array({replication for _, replication in runs}, pa.int64())
    found = [arrow_schema(name).empty_table()]
    for piece in pieces:
        near = piece.filter(compute.is_in(piece["replication"], value_set=numbers))
        columns = (near[column].to_pylist() for column in ("design", "profile", "replication"))
        is_wanted = [run in wanted for run in zip(*columns, strict=True)]
        found.append(near.filter(pa.array(is_wanted, pa.bool_())))
    return pa.concat_tables(found)


def _runs_in(table: Any, study: Study) -> Runs:
    """The runs that have rows in a table."""
    points = {(one.design_name, one.profile_name): n for n, one in enumerate(study.points)}
    columns = (table[column].to_pylist() for column in ("design", "profile", "replication"))
    return [*dict.fromkeys((points[one[:2]], one[2]) for one in zip(*columns, strict=True))]


def _in_words(column: str, there: Any, here: Any) -> str:
    """The first row in which a column differs."""
    pairs = zip(there[column].to_pylist(), here[column].to_pylist(), strict=True)
    row, (was, found) = next((n, pair) for n, pair in enumerate(pairs) if pair[0] != pair[1])
    run = "/".join(str(here[name][row]) for name in ("design", "profile", "replication"))
    return f"{column} of {run} is {was} there and {found} here"
