"""Studies from earlier versions open, and their years are never mixed with different results."""

import gzip
import json
import shutil
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pandas as pd
import pytest

import sengu
from sengu.experiments import version
from sengu.experiments.cli import main
from sengu.experiments.commands.base.studies import finish_study
from sengu.experiments.errors import StudyRefused
from sengu.experiments.migration.document import FORMAT, migrate
from sengu.experiments.migration.operators import turn_off_disaster_recovery
from sengu.experiments.results import parquet
from sengu.experiments.results.parquet import read_columns, read_tables
from sengu.experiments.results.schema import TABLES, ResultsError
from sengu.experiments.results.tables import table_from_rows
from sengu.experiments.simulation.recording import simulation
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.study import spec_json
from sengu.experiments.study.chunk_files import count_saved_runs
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.execution import Execution, end_study, resume_study, run_study
from sengu.experiments.study.plan import Chunk, Study, StudyPoint
from sengu.experiments.study.spec_json import (
    encode_document,
    study_from_document,
    study_to_document,
)
from sengu.experiments.study.storage import read_document, reopen
from sengu.experiments.study.stored_years import load_if_complete
from sengu.experiments.study.version_check import choose_runs, describe_first_difference
from sengu.sim.clock import NS_PER_S
from tests.support.paths import ROOT, STORED_STUDIES

COMPLETE = STORED_STUDIES / "0.1.0a-run-two-designs"
INTERRUPTED = STORED_STUDIES / "0.1.0a-interrupted"

DAY_NS = 86_400 * NS_PER_S


def copy_study(stored: Path, directory: Path) -> Path:
    return Path(shutil.copytree(stored, directory / "results"))


def test_show_prints_a_stored_design_as_an_equivalent_file(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a design could not be recovered from a study whose input files are lost."""
    study = study_from_document(read_document(COMPLETE), COMPLETE)
    assert main(["show", str(COMPLETE)]) == 0
    shown = capsys.readouterr().out
    assert "# profile cloud-2015: " in shown
    for text, point in zip(shown.split("\n---\n"), study.points, strict=True):
        (tmp_path / "shown.yaml").write_text(text)
        assert load_design(str(tmp_path / "shown.yaml"))[1] == point.design
    for wrong in (["--profile", "clean-lab"], ["--set", "hosts.a01.site=b"]):
        assert main(["show", str(COMPLETE), *wrong]) == 2


def test_an_old_study_opens_from_python() -> None:
    """If this fails, a notebook that reads a stored study would fail."""
    results = sengu.open_study(COMPLETE)
    study = study_from_document(read_document(results.directory), results.directory)
    assert len(results.summary().designs) == len(study.points)
    assert len(results.tables.runs) == study.runs


def test_an_unfinished_study_can_be_ended(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the runs of a study that cannot be resumed would be lost."""
    directory = copy_study(INTERRUPTED, tmp_path)
    (study, _), saved_runs = reopen(directory), count_saved_runs(directory)
    assert 0 < saved_runs < study.runs
    assert main(["resume", str(directory), "--as-is", "--json"]) == 0
    assert len(read_tables(directory).runs) == saved_runs
    document = json.loads(capsys.readouterr().out)
    simulated_years = max(point["sample"]["runs"] for point in document["points"])
    assert document["years"] == simulated_years < study.replications
    assert load_if_complete(directory, study) is None


def contents(place: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in place.rglob("*") if path.is_file()}


def study(years: int = 6) -> Study:
    """Return two designs for four days, which take about 20 ms a run."""
    profile = load_profile("cloud-2015")
    names = ("deck-redis", "sentinel-3-hosts")
    return Study(
        tuple(StudyPoint(*load_design(name), *profile) for name in names), years, 3, 4 * DAY_NS
    )


def run_as_other_version(
    directory: Path, monkeypatch: pytest.MonkeyPatch, runs: int = 12, **offsets: int
) -> None:
    """Run ``runs`` runs of the study as another version, which adds ``offsets`` to columns."""
    original = simulation.simulate
    done = 0

    def other(config: simulation.RunConfig, run: simulation.DrivenWorld) -> simulation.RunRecord:
        record = original(config, run)
        for column, number in offsets.items():
            record.run[column] += number
        return record

    def count(finished: int) -> None:
        nonlocal done
        done += finished
        if done >= runs:
            raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(spec_json, "source_digest", lambda: "0" * 12)
        patch.setattr(spec_json, "program_version", lambda: "0.0.9")
        patch.setattr(simulation, "simulate", other)
        if runs < study().runs:
            with pytest.raises(KeyboardInterrupt):
                run_study(study(), Execution(chunk_runs=2, finished=count), directory=directory)
        else:
            run_study(study(), directory=directory)


def test_the_digest_fails_on_a_missing_package(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, after a package had moved, changes to it would not count as another
    version.
    """
    monkeypatch.setattr(version, "_SIMULATION", ("moved",))
    with pytest.raises(FileNotFoundError, match="moved"):
        version.source_digest.__wrapped__()


def test_the_version_comes_from_the_checkout(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a checkout would report the version that was installed earlier."""
    pyproject = (ROOT / "pyproject.toml").read_text("utf-8")
    assert main(["--version"]) == 0
    number = capsys.readouterr().out.removeprefix("sengu ").strip()
    assert f'\nversion = "{number}"\n' in pyproject and sengu.__version__ == number


def test_a_new_format_has_a_new_version() -> None:
    """If this fails, a release would answer a newer study with "upgrade to" its own version."""
    formats = {"0.4.0": 2, "0.5.0": 4, "0.6.0": 5, "0.7.0": 6, "0.8.0": 7, "0.9.0": 8, "0.10.0": 8}
    formats |= {"0.11.0": 9, "0.12.0": 9, "0.13.0": 9, "0.14.0": 9, "0.15.0": 9, "0.16.0": 9}
    formats |= {"0.17.0": 9, "0.18.0": 10, "0.19.0": 11, "0.20.0": 12, "0.21.0": 13}
    assert formats[sengu.__version__.partition(".dev")[0]] == FORMAT


def test_a_study_resumes_under_a_version_with_the_same_results(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, after every update a week of computing would be thrown away."""
    run_as_other_version(tmp_path, monkeypatch, 4)
    resumed = resume_study(tmp_path, Execution()).tables
    assert all(map(pd.DataFrame.equals, resumed, run_study(study()).tables, strict=True))


@pytest.mark.parametrize(
    ("options", "credit"),
    [
        (["--workers", "1"], "sengu 0.0.9 began this study"),
        (["--as-is"], "computed by sengu 0.0.9"),
    ],
)
def test_a_resumed_study_credits_the_versions_that_computed_it(
    options: list[str],
    credit: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, users are told to repeat runs that this version has just computed."""
    run_as_other_version(tmp_path, monkeypatch, 4)
    main(["resume", str(tmp_path), *options])
    assert credit in " ".join("".join(capsys.readouterr()).split())


def test_a_study_is_refused_under_a_version_with_different_results(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, some of a study's years would come from different models."""
    run_as_other_version(tmp_path, monkeypatch, 4, pages=1)
    pattern = (
        r"4 of 12 runs were saved by sengu 0\.0\.9, but this version gives different results: "
        r"pages of deck-redis/cloud-2015/0 was \d+, now \d+; "
        r"run `sengu resume .* --as-is` to finish"
    )
    with pytest.raises(StudyRefused, match=pattern):
        resume_study(tmp_path, Execution())
    assert end_study(tmp_path).tables.runs["pages"].min() >= 1


def test_a_complete_study_is_reused_only_if_its_results_match(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, after an update, the same command would rerun everything, or show outdated
    numbers.
    """
    same, other = tmp_path / "same", tmp_path / "other"
    run_as_other_version(same, monkeypatch)
    run_as_other_version(other, monkeypatch, pages=1)
    claim_directory(same, study=study())
    assert load_if_complete(same, study()) is not None
    assert load_if_complete(same, replace(study(), seed=4)) is None
    with pytest.raises(
        StudyRefused, match=r"already contains this study, saved by sengu 0\.0\.9, but this"
    ):
        load_if_complete(other, study())


def test_a_new_column_is_not_a_difference(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, each new metric would prevent all stored studies from being extended."""
    run_as_other_version(tmp_path, monkeypatch)
    runs = read_tables(tmp_path).runs
    runs.drop(columns=["failovers_needless"]).to_parquet(tmp_path / "runs.parquet")
    (tmp_path / "complete.json").unlink()
    columns = {name: [column.name for column in table] for name, table in TABLES.items()}
    stored = partial(parquet.iter_batches, tmp_path)
    assert not describe_first_difference(
        study(), [(0, 0)], lambda name: stored(name, columns[name])
    )


def test_the_event_count_is_not_a_difference(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a faster version would refuse years with identical results."""
    run_as_other_version(tmp_path, monkeypatch, kernel_events=8)
    assert load_if_complete(tmp_path, study()) is not None
    longer = finish_study(study(years=7), Execution(), tmp_path)
    assert len(longer.tables.runs) == 2 * 7


def test_a_refused_extension_leaves_the_study_unchanged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, asking for more years would destroy a study that could still be read."""
    run_as_other_version(tmp_path, monkeypatch, pages=1)
    before = contents(tmp_path)
    with pytest.raises(StudyRefused, match="this version gives different results: pages of"):
        finish_study(study(years=9), Execution(), tmp_path)
    assert contents(tmp_path) == before


def test_a_fault_that_affects_nothing_is_not_a_difference(tmp_path: Path) -> None:
    """If this fails, adding a fault to a shipped profile would invalidate the studies of all
    designs.
    """

    def asked(*on: str) -> Study:
        faults = study().points[0].profile.faults
        kill = next(fault for fault in faults.values() if fault.fault == "kill")
        more = {f"new-{name}": kill.model_copy(update={"on": name}) for name in on}
        now = {"faults": {**faults, **more}}
        points = (replace(p, profile=p.profile.model_copy(update=now)) for p in study().points)
        return replace(study(), points=tuple(points))

    before = study_to_document(study())
    assert spec_json.describe_changes(before, asked("vip-manager", "etcd"), tmp_path) == ""
    assert "new-redis" in spec_json.describe_changes(
        before, asked("vip-manager", "redis"), tmp_path
    )


def test_descriptive_text_is_not_a_difference(tmp_path: Path) -> None:
    """If this fails, improving a citation would invalidate stored studies."""
    now = {"title": "Another title"}
    points = (
        replace(point, profile=point.profile.model_copy(update=now)) for point in study().points
    )
    requested = replace(study(), points=tuple(points))
    assert spec_json.describe_changes(study_to_document(study()), requested, tmp_path) == ""


def test_a_small_evenly_spaced_sample_of_runs_is_compared() -> None:
    """If this fails, resuming would take as long as starting over, or a design would go
    unchecked.
    """
    chunks = [Chunk(0, 0, 99), Chunk(1, 0, 99)]
    assert choose_runs(chunks, 45) == [(0, 0), (0, 50), (1, 0), (1, 50)]
    assert choose_runs(chunks, 3) == [(0, 0), (1, 0)]
    assert len(choose_runs(chunks, 100_000)) == 20
    assert len(choose_runs(chunks[:1], 100_000)) == 20
    assert choose_runs([Chunk(1, 3, 4)], 100_000) == [(1, 3), (1, 4)]


def stored(**changed: object) -> dict[str, Any]:
    """Return the document that another version wrote for the study."""
    document: dict[str, Any] = json.loads(encode_document(study_to_document(study())))
    return {**document, "source": "0" * 12, **changed}


def test_an_option_added_later_has_its_default(tmp_path: Path) -> None:
    """If this fails, a new option of a design would make every study unreadable that was stored
    before.
    """
    document = stored()
    del document["designs"]["deck-redis"]["sentinel"]["foo"]["failover-timeout"]
    read = study_from_document(document, tmp_path)
    assert read.points[0].design == study().points[0].design


def test_a_file_of_an_earlier_format_is_migrated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a study could only be read by the version that stored it."""
    document = stored()
    document["replications"] = document.pop("years")
    del document["format"]

    def renamed(old: dict[str, Any]) -> dict[str, Any]:
        return {"years": old.pop("replications"), **old}

    monkeypatch.setattr(spec_json, "FORMAT", 2)
    monkeypatch.setattr("sengu.experiments.migration.document.FORMAT", 2)
    monkeypatch.setattr("sengu.experiments.migration.document.MIGRATIONS", {1: renamed})
    assert study_from_document(migrate(document, tmp_path), tmp_path) == study()


def test_format_3_has_no_provenance(tmp_path: Path) -> None:
    """If this fails, studies that were stored before designs had a provenance would not open."""
    document = stored(format=3)
    del document["designs"]["deck-redis"]["provenance"]
    expected = study_from_document(turn_off_disaster_recovery(stored()), tmp_path)
    assert study_from_document(migrate(document, tmp_path), tmp_path) == expected


def test_a_newer_format_names_the_required_version(tmp_path: Path) -> None:
    """If this fails, users would be told that the study is damaged."""
    document = stored(format=FORMAT + 1, version="9.1.0")
    (tmp_path / "spec.json").write_text(json.dumps(document))
    with pytest.raises(
        StudyRefused, match=r"has storage format 14.* upgrade to sengu 9\.1\.0 or later"
    ):
        read_document(tmp_path)


def test_a_column_added_later_is_filled_in(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a new metric would make every study unreadable that was stored before."""
    run_study(study(), directory=tmp_path)
    now = read_tables(tmp_path).runs
    now.drop(columns=["swaps"]).to_parquet(tmp_path / "runs.parquet")
    # It has the checksum of the original table.
    (tmp_path / "complete.json").unlink()
    with pytest.raises(ResultsError, match="missing column swaps"):
        read_tables(tmp_path)
    monkeypatch.setattr("sengu.experiments.migration.tables.ADDED", {("runs", "swaps"): 0})
    assert read_tables(tmp_path).runs.equals(now)
    assert read_columns(tmp_path, "runs", ["swaps"])["swaps"].sum() == 0


def test_a_study_of_format_7_shows_what_it_showed(tmp_path: Path) -> None:
    """If this fails, a study of two data stores that 0.8.0 saved would be lost, or would change."""
    directory = shutil.copytree(Path(__file__).parent / "data/format-7", tmp_path / "study")
    assert json.loads((directory / "spec.json").read_text())["format"] == 7
    results = sengu.open_study(directory)
    assert [len(table) for table in results.tables] == [100, 370, 148, 0, 476, 200, 264]
    figures = results.frame[["downtime_min_per_year", "writes_lost_per_year"]].round(4)
    assert figures.to_numpy().tolist() == [[0.4507, 13.4066]]


def test_a_new_study_stores_no_controls(tmp_path: Path) -> None:
    """If this fails, a study would have an empty file, or the table of the one that it replaced."""
    directory = copy_study(COMPLETE, tmp_path)
    controls = run_study(study(years=1), directory=directory).tables.controls
    assert not (directory / "controls.parquet").exists()
    assert controls.empty
    assert [*controls] == [column.name for column in TABLES["controls"]]

    shutil.copy(COMPLETE / "controls.parquet", directory)
    assert read_tables(directory).controls.empty


def test_an_extended_study_keeps_its_controls(tmp_path: Path) -> None:
    """If this fails, adding years would delete a table that new runs no longer record."""
    run_study(study(years=1), directory=tmp_path)
    row = read_tables(tmp_path).runs.iloc[0][["design", "profile", "replication"]].to_dict()
    controls = table_from_rows("controls", [{**row, "control": "every/vpn-flap", "value": 0.5}])
    controls.to_parquet(tmp_path / "controls.parquet")
    record = json.loads((tmp_path / "complete.json").read_text())
    del record["tables"], record["checksum"]  # as in the earliest studies
    (tmp_path / "complete.json").write_text(json.dumps(record))

    longer = finish_study(study(years=2), Execution(), tmp_path).tables
    assert len(longer.runs) == 4
    assert longer.controls.equals(controls)

    (tmp_path / "controls.parquet").unlink()
    with pytest.raises(ResultsError, match=r"controls\.parquet: table not found"):
        read_tables(tmp_path)


def test_the_figures_of_another_version_are_marked(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a figure that was corrected since would pass for a new one."""
    old = shutil.copytree(STORED_STUDIES / "0.8.0a-two-stores", tmp_path / "old")
    plot = ["plot", "nines", str(old), "--out", str(tmp_path / "nines.svg")]
    for command in (["resume", str(old)], ["resume", str(old), "--json"], plot):
        assert main(command) == 0
        assert "computed by sengu 0.8.0" in " ".join("".join(capsys.readouterr()).split())
    for path in (old / "annual").iterdir():  # as if this version had added the tables
        table = json.loads(gzip.decompress(path.read_bytes()))
        table["version"] = version.program_version()
        path.write_bytes(gzip.compress(json.dumps(table).encode()))
    assert "computed by" not in str(sengu.open_study(old))


def test_resume_is_offered_before_force() -> None:
    """If this fails, the only advice on an old study would be to delete it."""
    other = replace(study_from_document(read_document(COMPLETE), COMPLETE), seed=99)
    with pytest.raises(StudyRefused, match=r"sengu resume .* --force to delete"):
        claim_directory(COMPLETE, study=other)
