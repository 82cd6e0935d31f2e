"""What users stored with any release opens, whole."""

import shutil
from collections import defaultdict
from zipfile import ZipFile

import pyarrow as pa
import pyarrow.parquet
import pytest
from ruamel.yaml import YAML

import sengu
from tests.support.paths import STORED_FILES, STORED_STUDIES

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")

STUDIES = sorted(path.name for path in STORED_STUDIES.iterdir())
FILES = sorted(path.relative_to(STORED_FILES).as_posix() for path in STORED_FILES.glob("*/*.yaml"))

RENAMED = {
    "availability": "request_success_share",
    "downtime_ns": "class_down_ns",
    "downtime_s": "class_down_s",
    "split_brain_unserved_s": "split_brain_downtime_s",
    "unserved_s": "total_downtime_s",
}


def read_stored_tables(study):
    """Return the parts of each table, as pyarrow alone reads them from a study's files."""
    parts = defaultdict(list)
    for file in study.glob("*.parquet"):
        parts[file.stem].append(pyarrow.parquet.read_table(file))

    chunks = sorted(study.glob("chunks/*.zip"), key=lambda file: [*map(int, file.stem.split("-"))])
    for chunk in chunks:
        with ZipFile(chunk) as archive:
            for name in archive.namelist():
                if name.endswith(".arrow"):
                    table = pa.ipc.open_stream(archive.read(name)).read_all()
                    parts[name.removesuffix(".arrow")].append(table)
    return {name: pa.concat_tables(tables) for name, tables in parts.items()}


def list_cells(column):
    """Return the values of a column, with None for NaN."""
    return [cell if cell == cell else None for cell in column.to_pylist()]  # noqa: PLR0124


def read_files(study):
    return {file.relative_to(study): file.read_bytes() for file in study.rglob("*.*")}


@pytest.mark.parametrize("name", STUDIES)
def test_a_study_opens_with_every_cell(name, tmp_path):
    """An upgrade would lose or change results that a user has stored, or rewrite their files."""
    stored = read_stored_tables(STORED_STUDIES / name)
    study = shutil.copytree(STORED_STUDIES / name, tmp_path / "study")

    if (study / "complete.json").exists():
        results = sengu.open_study(study)
    else:
        results = sengu.resume(study, as_is=True, workers=1)

    # A study of the annual model alone has no runs.
    assert stored["runs"].num_rows if stored else (study / "annual").is_dir()
    for table_name, table in stored.items():
        opened = pa.Table.from_pandas(getattr(results.tables, table_name))
        for column in table.column_names:
            cells = list_cells(opened[RENAMED.get(column, column)])
            assert cells == list_cells(table[column]), (table_name, column)

    if (STORED_STUDIES / name / "complete.json").exists():
        files = read_files(STORED_STUDIES / name)
        assert read_files(study) == files

        # The estimates may add an annual table that an interruption left out.
        assert not results.frame.empty
        assert read_files(study).items() >= files.items()


@pytest.mark.parametrize("name", FILES)
def test_a_file_loads_with_all_its_hosts_or_faults(name):
    """An upgrade would refuse a design or a profile that a release wrote or accepted."""
    path = STORED_FILES / name
    written = YAML(typ="safe").load(path)

    if "hosts" in written:
        assert len(sengu.design(path).spec.hosts) >= len(written["hosts"])
    else:
        faults = {name for name, fault in written.get("faults", {}).items() if fault}
        assert faults <= sengu.profile(path).spec.faults.keys()
