"""Find the whole years of a study, which the commands on incidents read."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from sengu.experiments.results.checksums import belongs_to_study
from sengu.experiments.results.schema import RECORDED_TABLES
lazy from sengu.experiments.commands.base.studies import open_years
lazy from sengu.experiments.estimate.result import PlannedYears
lazy from sengu.experiments.study.storage import lacks_tables


@contextmanager
def provide_tables(directory: Path | str) -> Iterator[Path]:
    """Yield a directory with the whole years of a study, simulating them if it lacks them."""
    directory = Path(directory)
    if all(belongs_to_study(directory / f"{name}.parquet") for name in RECORDED_TABLES):
        yield directory  # Importing the simulator would take as long as listing the incidents.
        return

    years = open_years(directory) if lacks_tables(directory) else None
    yield years.simulate().directory if isinstance(years, PlannedYears) else directory
