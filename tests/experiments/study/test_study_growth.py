"""Extending a complete study with more years."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.commands.base.studies import finish_study
from sengu.experiments.errors import StudyRefused
from sengu.experiments.study import execution
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.execution import Execution, end_study, run_study
from sengu.experiments.study.plan import Study
from tests.support.small_study import interrupted, study, tables_of


def extend(requested: Study, directory: Path) -> int:
    """Finish a study in a directory with its first years; return the number of new runs."""
    runs: list[int] = []
    finish_study(requested, Execution(finished=runs.append), directory)
    return sum(runs)


def test_an_extended_study_equals_a_fresh_one(tmp_path: Path) -> None:
    """If this fails, hours of simulation would be repeated, or the tables would differ."""
    run_study(study(years=4), directory=tmp_path / "grown")
    run_study(study(years=9), directory=tmp_path / "whole")
    assert extend(study(years=9), tmp_path / "grown") == 2 * 5
    assert tables_of(tmp_path / "grown") == tables_of(tmp_path / "whole")
    records = [(tmp_path / name / "complete.json").read_bytes() for name in ("grown", "whole")]
    assert records[0] == records[1] and not (tmp_path / "grown" / "chunks").exists()


@pytest.mark.slow
def test_an_undecided_study_can_be_extended(tmp_path: Path) -> None:
    """If this fails, the advice to raise --max-years would mean starting over."""
    goal = Decision("writes-lost", margin_share=0.01)
    short = replace(study(years=10), precision=goal)
    run_study(short, directory=tmp_path / "grown")
    longer = replace(short, replications=20)
    run_study(longer, directory=tmp_path / "whole")
    assert extend(longer, tmp_path / "grown") == 2 * 10
    assert tables_of(tmp_path / "grown") == tables_of(tmp_path / "whole")


def test_a_different_or_shorter_study_is_refused(tmp_path: Path) -> None:
    """If this fails, years of two studies would be mixed, or some of them lost."""
    run_study(study(years=4), directory=tmp_path)
    for other, reason in (
        (study(years=9, seed=4), "seed: was 3"),
        (study(years=2), "years: was 4"),
    ):
        with pytest.raises(StudyRefused, match=reason):
            extend(other, tmp_path)


@pytest.mark.parametrize("late", [False, True])
def test_a_dask_error_leaves_the_study_unchanged(
    late: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a typo in the address would make a finished study incomplete."""
    run_study(study(years=4), directory=tmp_path)
    before = {path.name: path.read_bytes() for path in tmp_path.iterdir()}

    def refused(*_: object) -> None:
        raise StudyRefused("--dask: a worker has a different sengu")

    if late:
        monkeypatch.setattr(execution, "run_and_pack", refused)
    with pytest.raises(StudyRefused, match="--dask"):
        finish_study(study(years=9), Execution(dask=None if late else "nobody"), tmp_path)
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == before


@pytest.mark.slow
def test_a_study_that_was_ended_early_can_continue(tmp_path: Path) -> None:
    """If this fails, looking at early results would mean simulating them again."""
    run_study(study(), directory=tmp_path / "whole")
    interrupted(tmp_path / "ended", 5)
    end_study(tmp_path / "ended")
    assert extend(study(), tmp_path / "ended") == 2 * 4 - 5
    assert tables_of(tmp_path / "ended") == tables_of(tmp_path / "whole")


@pytest.mark.slow
def test_a_study_that_ran_out_of_time_can_continue(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a study that hit its time limit could only be started over."""
    words = ["run", "deck-redis", "sentinel-3-hosts", "--profile", "cloud-2015", "--horizon", "4d"]
    options = ["--years", "10", "--max-years", "20", "--decide", "writes-lost", "--worth", "1%"]
    main([*words, *options, "--max-time", "10ms", "--out", str(tmp_path), "--workers", "1"])
    capsys.readouterr()
    before = json.loads((tmp_path / "complete.json").read_text("utf-8"))
    # --as-is leaves the study unchanged.
    main(["resume", str(tmp_path), "--max-time", "1s", "--as-is"])
    assert before == json.loads((tmp_path / "complete.json").read_text("utf-8"))
    main(["resume", str(tmp_path), "--max-time", "1h", "--workers", "1"])
    after = json.loads((tmp_path / "complete.json").read_text("utf-8"))
    assert before["stopping"]["limit"] == "time" and after["stopping"]["limit"] != "time"
    assert f"{before['runs']} of at most 40 runs already done" in capsys.readouterr().err
