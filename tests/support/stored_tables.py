"""Store a test's tables as the files of a study."""

from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from sengu.experiments.results.parquet import TableWriter, to_arrow
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.summary import DesignSummary, summarise_stored
from sengu.experiments.results.tables import Tables, conform


def write_tables(directory: Path | str, tables: Tables) -> None:
    """Write all tables. Raises ResultsError before writing if any violates its schema."""
    place = Path(directory)
    checked = {name: conform(name, getattr(tables, name)) for name in TABLES}
    place.mkdir(parents=True, exist_ok=True)
    for name, frame in checked.items():
        with TableWriter(place / f"{name}.parquet", name) as writer:
            writer.add(to_arrow(name, frame))


def summarise(tables: Tables) -> list[DesignSummary]:
    """Return the summaries of a study with these rows, after grouping the rows by point."""

    def group_by_point(table: pd.DataFrame) -> pd.DataFrame:
        points = [rows for _, rows in table.groupby(["design", "profile"], sort=False)]
        return pd.concat(points) if points else table

    with TemporaryDirectory() as place:
        write_tables(place, Tables(*map(group_by_point, tables)))
        return [*summarise_stored(Path(place))]
