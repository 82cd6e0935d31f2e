"""A study holds only its own figures, and a result never reads those of another."""

import errno
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.base import studies
from sengu.experiments.errors import StudyError, StudyRefused
from sengu.experiments.estimate import annual_tables
from sengu.experiments.study import saved_years, storage
from sengu.experiments.study.claiming import claim_directory
from sengu.experiments.study.storage import LOCK, TABLE_FILES, lacks_tables

QUICK = sengu.parse_design("""
hosts: [a, b, c, web]
redis: {shop: [a, b]}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: [web]}
""")
SLOW = QUICK.set("sentinel.shop.down-after-milliseconds", "2min", name=QUICK.name)
CRASHES = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "8y", "mttr": "1h"}}}

both_methods = pytest.mark.parametrize("years", [None, 30], ids=["annual", "years"])


@pytest.fixture(autouse=True)
def out(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Path("study")


def run(design, **options):
    return sengu.run(design, CRASHES, workers=1, **options)


def is_slow(results):
    """Return whether the incidents of some results are those of the slow design."""
    return results.tables.incidents["total_downtime_s"].max() > 100


def read_files(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@both_methods
@pytest.mark.parametrize("new_is_read_first", [False, True])
def test_a_replaced_study_and_its_successor_keep_their_own_years(out, years, new_is_read_first):
    """An earlier cell of a notebook would store its years in the new study, or show that one's."""
    old = run(SLOW, out=out, years=years)
    new = run(QUICK, out=out, years=years, force=True)
    if new_is_read_first:
        assert not is_slow(new)

    assert is_slow(old)
    assert not is_slow(new)
    assert not is_slow(sengu.open_study(out))


def test_years_are_not_stored_in_a_study_that_arrives_meanwhile(out, monkeypatch):
    """`sengu incidents` would put its years into the study that replaced its own."""
    old = run(SLOW, out=out)
    run(QUICK, out="other")
    simulate = studies._simulate_years

    def replace_study(*args, **options):
        shutil.copytree("other", out, dirs_exist_ok=True)
        return simulate(*args, **options)

    monkeypatch.setattr(studies, "_simulate_years", replace_study)
    assert is_slow(old)
    assert lacks_tables(out)


@both_methods
@pytest.mark.parametrize("is_reopened", [False, True])
def test_a_result_outlives_its_directory(out, years, is_reopened):
    """Deleting the directory would break the tables, the text or the JSON of a result."""
    expected = run(SLOW, years=years, long_split_brain="5s")
    results = run(SLOW, out=out, years=years, long_split_brain="5s")
    if is_reopened:
        results = sengu.open_study(out)
    shutil.rmtree(out)

    assert results.frame.equals(expected.frame)
    assert results.tables.incidents.equals(expected.tables.incidents)
    assert results.json() == expected.json()
    assert "sengu resume" not in str(results)
    assert not out.exists()


@both_methods
def test_a_result_finds_its_study_from_another_working_directory(out, years, monkeypatch):
    """After `os.chdir`, a relative `out` would name nothing, or another study."""
    results = run(SLOW, out=out, years=years)
    home = out.absolute()

    Path("elsewhere").mkdir()
    monkeypatch.chdir("elsewhere")
    run(QUICK, out=out, years=years)
    assert is_slow(results)
    assert results.directory == home


def test_years_that_cannot_be_reproduced_are_refused(out, monkeypatch):
    """The result of another version would mix its figures with this version's years."""
    results = run(SLOW, out=out, years=5)
    run(QUICK, out=out, years=5, force=True)

    monkeypatch.setattr(saved_years, "has_same_source", lambda document: False)
    with pytest.raises(StudyRefused, match="study no longer contains the whole years"):
        is_slow(results)


@pytest.mark.parametrize("force", [False, True])
@pytest.mark.parametrize("is_resumed", [False, True])
def test_an_annual_estimate_holds_the_lock(out, force, is_resumed, monkeypatch):
    """A second run would replace the study, and get the first one's figures under its name."""
    tabulate = annual_tables.tabulate
    errors = []

    def interrupt(*args, **options):
        raise KeyboardInterrupt

    def claim_meanwhile(*args, **options):
        with ThreadPoolExecutor() as thread:
            errors.append(thread.submit(claim_directory, out, force=force).exception())
        return tabulate(*args, **options)

    monkeypatch.setattr(annual_tables, "tabulate", interrupt)
    if is_resumed:
        with pytest.raises(KeyboardInterrupt):
            run(SLOW, out=out)

    monkeypatch.setattr(annual_tables, "tabulate", claim_meanwhile)
    sengu.resume(out, workers=1) if is_resumed else run(SLOW, out=out)
    assert list(map(str, errors)) == ["study is in use by another sengu process"]
    assert not (out / LOCK).exists()


@pytest.mark.parametrize("has_tables", [False, True])
@pytest.mark.parametrize("years", [3, 101])
def test_whole_years_replace_an_estimate_only_by_force(out, has_tables, years):
    """`--years` would silently delete the stored estimate."""
    results = run(SLOW, out=out)
    if has_tables:
        assert is_slow(results)

    files = read_files(out)
    with pytest.raises(StudyRefused, match=r"contains an annual estimate, .* force=True"):
        run(SLOW, out=out, years=years)
    assert read_files(out) == files

    assert len(run(SLOW, out=out, years=years, force=True).tables.runs) == years


@pytest.mark.parametrize("deleted", [TABLE_FILES, ("runs.parquet",), ("stages.parquet",)])
def test_an_estimate_opens_without_its_years(out, deleted):
    """Deleting the optional tables would make an intact estimate unreadable."""
    results = run(SLOW, out=out)
    assert is_slow(results)
    files = read_files(out)

    for name in deleted:
        (out / name).unlink()
    assert sengu.resume(out).frame.equals(results.frame)
    assert run(SLOW, out=out).frame.equals(results.frame)

    assert len(sengu.incidents(out).frame)
    assert read_files(out) == files


@both_methods
def test_a_command_that_failed_on_a_full_disk_can_be_repeated(out, years, monkeypatch):
    """What the failure left behind would count as foreign files, and need `--force`."""

    def fail(*args, **options):
        raise OSError(errno.ENOSPC, "No space left on device")

    with monkeypatch.context() as full_disk:
        full_disk.setattr(storage, "atomic_replace", fail)
        with pytest.raises(StudyError, match="no space left on device"):
            run(SLOW, out=out, years=years)

    assert run(SLOW, out=out, years=years).frame.equals(run(SLOW, years=years).frame)


def test_a_replaced_sensitivity_study_takes_its_table_along(out):
    """The new study's directory would show the effects of the old one."""
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "10s"]}
    sengu.sensitivity(SLOW, CRASHES, vary=vary, years=2, workers=1, out=out)
    assert (out / "sensitivity.csv").exists()

    run(QUICK, out=out, force=True)
    assert not (out / "sensitivity.csv").exists()
