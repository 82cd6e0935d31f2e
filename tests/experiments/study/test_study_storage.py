"""The files of a running study, resuming from them, and when that is refused."""

import errno
import json
import os
import signal
from pathlib import Path

import pytest
from filelock import FileLock

from sengu.experiments.errors import RunFailed, StudyError, StudyRefused
from sengu.experiments.results.parquet import (
    ROWS_PER_GROUP,
    TableWriter,
    iter_batches,
    read_tables,
    to_arrow,
)
from sengu.experiments.simulation.recording import simulation
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.study import execution
from sengu.experiments.study.chunk_files import ChunkFiles, PackedChunk, count_saved_runs
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.execution import Execution, resume_study, run_study
from sengu.experiments.study.plan import Chunk, ChunkQueue, Study, StudyPoint
from sengu.experiments.study.rare_causes import account_for_rare_causes
from sengu.experiments.study.serialization import from_json, to_json
from sengu.experiments.study.spec_json import (
    encode_document,
    study_from_document,
    study_to_document,
)
from sengu.experiments.study.storage import LOCK, begin_study, lock_directory, read_document, reopen
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.sim.distributions import (
    Distribution,
    Empirical,
    Exponential,
    Lognormal,
    Mixture,
    Replay,
    Weibull,
)
from tests.support.small_study import DAY_NS, interrupted, study, tables_of
from tests.support.stored_tables import summarise, write_tables


@pytest.fixture(scope="module")
def uninterrupted(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return the study, run without interruption."""
    directory = tmp_path_factory.mktemp("whole")
    run_study(study(), directory=directory)
    return directory


@pytest.mark.parametrize(("after_runs", "chunk_runs", "workers"), [(1, 1, 1), (5, 3, 2), (8, 1, 1)])
def test_a_resumed_study_has_the_same_bytes(
    uninterrupted: Path, tmp_path: Path, after_runs: int, chunk_runs: int, workers: int
) -> None:
    """If this fails, an interruption, or another machine, would change the numbers of a review."""
    interrupted(tmp_path, after_runs, chunk_runs=1 if chunk_runs > 1 else 2)
    assert not (tmp_path / "complete.json").exists()
    resume_study(tmp_path, Execution(workers, chunk_runs))
    assert tables_of(tmp_path) == tables_of(uninterrupted)
    assert (tmp_path / "spec.json").read_bytes() == (uninterrupted / "spec.json").read_bytes()
    assert sorted(path.name for path in tmp_path.iterdir()) == sorted(
        path.name for path in uninterrupted.iterdir()
    )


def test_finished_runs_are_not_run_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a week of computing would be done a second time."""
    interrupted(tmp_path, 5)
    requested: list[int] = []
    original = execution.run_and_pack

    def counted(configs: tuple[simulation.RunConfig, ...]) -> PackedChunk:
        requested.extend(config.replication for config in configs)
        return original(configs)

    monkeypatch.setattr(execution, "run_and_pack", counted)
    reports: list[tuple[int, int]] = []
    resume_study(
        tmp_path,
        Execution(),
        begun=lambda saved_runs, damaged: reports.append((saved_runs, damaged)),
    )
    assert (reports, len(requested)) == ([(5, 0)], 3)


def test_ctrl_c_waits_for_a_chunk_to_be_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, Ctrl-C loses a finished chunk, or leaves its file half written."""
    add = ChunkFiles.add

    def interrupted_add(*args: object) -> None:
        signal.raise_signal(signal.SIGINT)
        add(*args)

    monkeypatch.setattr(ChunkFiles, "add", interrupted_add)
    with pytest.raises(KeyboardInterrupt):
        run_study(study(), Execution(chunk_runs=1), directory=tmp_path)
    with lock_directory(tmp_path):
        _, files = reopen(tmp_path)
        assert [chunk.runs for chunk in files.scan()[0]] == [1]


def cut(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:-40])


def flip(path: Path) -> None:
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)


def empty(path: Path) -> None:
    path.write_bytes(b"")


@pytest.mark.parametrize("damage", [cut, flip, empty])
def test_damaged_chunks_are_run_again(damage: object, uninterrupted: Path, tmp_path: Path) -> None:
    """If this fails, a flipped bit would reach the report, or prevent the study from resuming."""
    interrupted(tmp_path, 4)
    victims = sorted((tmp_path / "chunks").iterdir())[:2]
    for victim in victims:
        damage(victim)  # type: ignore[operator]
    (tmp_path / "chunks" / ".0-7-7.zip.1.tmp").write_bytes(b"half")
    reports: list[tuple[int, int]] = []
    resume_study(
        tmp_path,
        Execution(),
        begun=lambda saved_runs, damaged: reports.append((saved_runs, damaged)),
    )
    assert reports == [(2, 2)]
    assert tables_of(tmp_path) == tables_of(uninterrupted)


def test_chunks_of_another_study_do_not_count(uninterrupted: Path, tmp_path: Path) -> None:
    """If this fails, a file copied from another directory would add another seed's years."""
    other = tmp_path / "other"
    begin_study(other, study(seed=4))
    interrupted(tmp_path / "this", 2)
    name = sorted((tmp_path / "this" / "chunks").iterdir())[0].name
    foreign = execution.run_and_pack((study(seed=4).order(0, 0),))
    ChunkFiles(other, "another").add(Chunk(0, 0, 0), foreign)
    (tmp_path / "this" / "chunks" / name).write_bytes((other / "chunks" / "0-0-0.zip").read_bytes())
    resume_study(tmp_path / "this", Execution())
    assert tables_of(tmp_path / "this") == tables_of(uninterrupted)


def test_a_full_disk_gives_a_one_line_error_and_loses_nothing(
    uninterrupted: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a full disk would end in a traceback and lose the finished runs."""
    original = ChunkFiles.add
    added: list[Chunk] = []

    def fills(self: ChunkFiles, chunk: Chunk, finished: PackedChunk) -> None:
        if len(added) == 3:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        added.append(chunk)
        original(self, chunk, finished)

    monkeypatch.setattr(ChunkFiles, "add", fills)
    with pytest.raises(StudyError, match="cannot be written: no space left on device"):
        run_study(study(), Execution(chunk_runs=1), directory=tmp_path)
    monkeypatch.setattr(ChunkFiles, "add", original)
    assert count_saved_runs(tmp_path) == 3
    resume_study(tmp_path, Execution())
    assert tables_of(tmp_path) == tables_of(uninterrupted)


def test_chunks_survive_a_full_disk_while_writing_tables(
    uninterrupted: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the chunks would be removed before the tables exist."""

    def refuses(self: TableWriter, piece: object) -> None:
        raise OSError(errno.ENOSPC, "x")

    with monkeypatch.context() as patch:
        patch.setattr(TableWriter, "add", refuses)
        with pytest.raises(StudyError, match="no space left on device"):
            run_study(study(), directory=tmp_path)
    assert count_saved_runs(tmp_path) == study().runs
    assert not list(tmp_path.glob("*.parquet")) and not list(tmp_path.glob(".*.tmp"))
    resume_study(tmp_path, Execution())
    assert tables_of(tmp_path) == tables_of(uninterrupted)


def test_the_first_failed_run_can_end_a_study(
    uninterrupted: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, debugging a failure would mean waiting for all other runs."""
    original = simulation.simulate

    def broken(config: simulation.RunConfig, run: simulation.DrivenWorld) -> simulation.RunRecord:
        if config.replication == 2:
            raise RuntimeError("the third run is broken")
        return original(config, run)

    with monkeypatch.context() as patch:
        patch.setattr(simulation, "simulate", broken)
        with pytest.raises(
            RunFailed, match="run deck-redis/cloud-2015/2 failed: RuntimeError: the third"
        ):
            run_study(study(), Execution(chunk_runs=1, on_error="raise"), directory=tmp_path)
    resume_study(tmp_path, Execution())
    assert tables_of(tmp_path) == tables_of(uninterrupted)


def test_two_processes_never_share_a_study(tmp_path: Path) -> None:
    """If this fails, two processes would overwrite and remove each other's chunks."""
    interrupted(tmp_path, 2)
    with (
        FileLock(tmp_path / LOCK),
        pytest.raises(StudyRefused, match="is in use by another sengu process"),
    ):
        resume_study(tmp_path, Execution())


def test_the_lock_file_of_a_killed_process_does_no_harm(tmp_path: Path) -> None:
    """If this fails, a directory would need --force, or a finished study would keep the file."""
    (tmp_path / LOCK).touch()
    claim_directory(tmp_path, study=study())
    run_study(study(), directory=tmp_path)
    assert not (tmp_path / LOCK).exists()


def test_resuming_creates_no_directory(tmp_path: Path) -> None:
    """If this fails, a typo in a study's name would leave an empty directory behind."""
    with pytest.raises(StudyRefused, match="no such directory"):
        resume_study(tmp_path / "typo", Execution())
    assert not (tmp_path / "typo").exists()


def test_an_unfinished_study_is_not_overwritten(tmp_path: Path) -> None:
    """If this fails, a second command would discard the first one's work."""
    interrupted(tmp_path, 3)
    claim_directory(tmp_path, study=study())
    with pytest.raises(StudyRefused, match=r"another unfinished.*: seed: was 3, now 9;.*--force"):
        claim_directory(tmp_path, study=study(seed=9))
    claim_directory(tmp_path, force=True, study=study())


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"seed": "x", "points": 3}, "cannot be read back"),
        (
            {"horizon_s": 5.0},
            "cannot be run as it was stored: horizon_s: was 5.0, now 345600.0",
        ),
    ],
)
def test_an_inconsistent_spec_is_refused(
    change: dict[str, object], message: str, tmp_path: Path
) -> None:
    """If this fails, some of a study's years would come from a different design."""
    begin_study(tmp_path, study())
    path = tmp_path / "spec.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | change))
    with pytest.raises(StudyRefused, match=message):
        reopen(tmp_path)


def test_a_changed_timer_is_named(tmp_path: Path) -> None:
    """If this fails, the reader would have to compare two designs of 300 values."""
    begin_study(tmp_path, study())
    path = tmp_path / "spec.json"
    document = json.loads(path.read_text())
    del document["designs"]["deck-redis"]["sentinel"]["foo"]["failover-timeout"]
    path.write_text(json.dumps(document))
    with pytest.raises(StudyRefused, match=r"deck-redis.sentinel.foo.failover-timeout: was unset"):
        reopen(tmp_path)


@pytest.mark.parametrize("kind", ["design", "profile"])
def test_every_shipped_spec_reads_back_exactly(kind: str) -> None:
    """If this fails, a distribution would change slightly when its study is resumed."""
    load, model = {
        "design": (load_design, DesignSpec),
        "profile": (load_profile, ProfileSpec),
    }[kind]
    for name in shipped("design" if kind == "design" else "profile"):
        spec = load(name)[1]
        assert isinstance(spec, StrictModel)
        assert from_json(json.loads(json.dumps(to_json(spec))), model) == spec


@pytest.mark.parametrize(
    "law",
    [
        Weibull.from_mean_shape(1e6, 0.7),
        Lognormal.from_median_p95(64.1, 9999.7),
        Mixture((0.1, 0.2, 0.3), (Exponential(1e5), Exponential(1e6 / 3), Empirical((30.0, 0.1)))),
        Replay((3.25, 1 / 3, 2.0)),
    ],
)
def test_every_distribution_round_trips_exactly(law: Distribution) -> None:
    """If this fails, a resumed study would draw other repair times, or need a file that is gone."""
    _, profile = load_profile("clean-lab")
    cause, fault = next(iter(profile.faults.items()))
    changed = profile.model_copy(
        update={"faults": {cause: fault.model_copy(update={"every": law})}}
    )
    back = from_json(json.loads(json.dumps(to_json(changed))), ProfileSpec)
    assert repr(back.faults[cause].every) == repr(law)


def test_an_unknown_distribution_is_refused() -> None:
    """If this fails, an unknown distribution would be misread, or executed as code."""
    with pytest.raises(ValueError, match="the distribution Accelerated cannot be read back"):
        from_json({"people": {"=law": "Accelerated", "text": "x"}}, ProfileSpec)


def test_different_specs_of_one_name_are_stored_separately(tmp_path: Path) -> None:
    """If this fails, a sweep over a profile would be resumed with one of its profiles for all
    points.
    """
    first, other = study().points
    changed = first.profile.model_copy(update={"title": "changed"})
    other = StudyPoint("x=2", first.design, first.profile_name, changed)
    swept = Study((first, other), 2, 0, DAY_NS)
    document = json.loads(encode_document(study_to_document(swept)))
    assert study_from_document(document, tmp_path) == swept
    with pytest.raises(StudyRefused, match="two points are both named deck-redis under cloud-2015"):
        study_to_document(Study((first, first), 2))


@pytest.mark.parametrize("fixed_runs", [None, 1, 3, 1000])
def test_gaps_are_filled_exactly_once(fixed_runs: int | None) -> None:
    """If this fails, a year would be missing from a resumed study, or be there twice."""
    saved = {Chunk(0, 0, 0): 0.1, Chunk(0, 5, 9): 0.1, Chunk(1, 0, 19): 2.0}
    queue = ChunkQueue(study(years=20), fixed_runs, saved)
    chunks = list(saved)
    while (chunk := queue.next()) is not None:
        chunks.append(chunk)
        queue.record_cost(chunk, 0.01 * chunk.runs)
    runs = sorted((c.point, r) for c in chunks for r in c.replications)
    assert runs == [(point, r) for point in (0, 1) for r in range(20)]
    assert queue.cpu_left_s() == 0


def test_the_remaining_time_is_estimated_from_saved_chunks() -> None:
    """If this fails, a resumed study would have to run for a while before it says how long it
    takes.
    """
    assert ChunkQueue(study(years=20)).cpu_left_s() is None
    saved = {Chunk(0, 0, 9): 5.0}
    assert ChunkQueue(study(years=20), None, saved).cpu_left_s() == pytest.approx(15.0)


def test_summaries_from_files_match_those_from_tables(uninterrupted: Path) -> None:
    """If this fails, streaming would omit a column that a summary needs."""
    result = run_study(study())
    document = read_document(result.directory)
    assert result.summaries() == account_for_rare_causes(
        summarise(read_tables(uninterrupted)), document
    )
    assert result.directory.exists()
    directory = result.directory
    del result
    assert not directory.exists()


def test_a_file_does_not_depend_on_the_batch_size(uninterrupted: Path, tmp_path: Path) -> None:
    """If this fails, the files of two equal studies would differ, and no checksum could compare
    them.
    """
    incidents = read_tables(uninterrupted).incidents
    many = incidents.loc[incidents.index.repeat(1 + 3 * ROWS_PER_GROUP // len(incidents))]
    many = many.reset_index(drop=True)
    written = []
    for size in (len(many), 1000, ROWS_PER_GROUP + 1):
        path = tmp_path / "incidents.parquet"
        with TableWriter(path, "incidents") as writer:
            for first in range(0, len(many), size):
                writer.add(to_arrow("incidents", many.iloc[first : first + size]))
        written.append(path.read_bytes())
    assert written[0] == written[1] == written[2]
    rows = [batch.num_rows for batch in iter_batches(tmp_path, "incidents", ["id"])]
    assert rows[:-1] == [ROWS_PER_GROUP] * (len(many) // ROWS_PER_GROUP)
    part = [b for b in iter_batches(tmp_path, "incidents", ["id"], ROWS_PER_GROUP - 2, 5)]
    ids = [*batch["id"].to_pylist() for batch in part]
    assert ids == list(many["id"].iloc[ROWS_PER_GROUP - 2 : ROWS_PER_GROUP + 3])
    write_tables(tmp_path / "again", read_tables(uninterrupted))
    assert tables_of(tmp_path / "again") == tables_of(uninterrupted)
