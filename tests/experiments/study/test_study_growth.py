"""A complete study gets more years, and keeps those that it has."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest

from sengu.experiments.api.studies import finish_study
from sengu.experiments.cli import main
from sengu.experiments.study import execution
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.execution import Execution, end_study, run_study
from sengu.experiments.study.plan import Study
from tests.support.small_study import interrupted, study, tables_of


def grown(asked: Study, directory: Path) -> int:
    """Ask for a study where its first years are; returns how many runs were simulated."""
    runs: list[int] = []
    finish_study(asked, Execution(finished=runs.append), directory)
    return sum(runs)


def test_more_years_are_those_of_a_study_that_had_them_from_the_beginning(tmp_path: Path) -> None:
    """Hours of simulation would be done again, or the tables would be those of another study."""
    run_study(study(years=4), directory=tmp_path / "grown")
    run_study(study(years=9), directory=tmp_path / "whole")
    assert grown(study(years=9), tmp_path / "grown") == 2 * 5
    assert tables_of(tmp_path / "grown") == tables_of(tmp_path / "whole")
    told = [(tmp_path / name / "complete.json").read_bytes() for name in ("grown", "whole")]
    assert told[0] == told[1] and not (tmp_path / "grown" / "chunks").exists()


@pytest.mark.slow
def test_a_question_that_was_left_open_goes_on(tmp_path: Path) -> None:
    """The hint to try a greater --max-years would mean to begin anew."""
    goal = Decision("writes-lost", worth_share=0.01)
    asked = replace(study(years=10), precision=goal)
    run_study(asked, directory=tmp_path / "grown")
    longer = replace(asked, replications=20)
    run_study(longer, directory=tmp_path / "whole")
    assert grown(longer, tmp_path / "grown") == 2 * 10
    assert tables_of(tmp_path / "grown") == tables_of(tmp_path / "whole")


def test_other_years_or_fewer_are_refused(tmp_path: Path) -> None:
    """Years of two studies would be mixed, or some of them lost."""
    run_study(study(years=4), directory=tmp_path)
    for other, reason in (
        (study(years=9, seed=4), "seed: was 3"),
        (study(years=2), "years: was 4"),
    ):
        with pytest.raises(StudyRefused, match=reason):
            grown(other, tmp_path)


@pytest.mark.parametrize("late", [False, True])
def test_a_cluster_that_refuses_leaves_a_study_as_it_was(
    late: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A typing error in the address would close a finished study."""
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
def test_a_study_that_was_ended_early_goes_on(tmp_path: Path) -> None:
    """Who looked at the first results would have to simulate them again."""
    run_study(study(), directory=tmp_path / "whole")
    interrupted(tmp_path / "ended", 5)
    end_study(tmp_path / "ended")
    assert grown(study(), tmp_path / "ended") == 2 * 4 - 5
    assert tables_of(tmp_path / "ended") == tables_of(tmp_path / "whole")


@pytest.mark.slow
def test_a_study_that_ran_out_of_time_gets_more(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Nothing but a new beginning would be left to somebody who was in a hurry."""
    words = ["run", "deck-redis", "sentinel-3-hosts", "--profile", "cloud-2015", "--horizon", "4d"]
    asked = ["--years", "10", "--max-years", "20", "--decide", "writes-lost", "--worth", "1%"]
    main([*words, *asked, "--max-time", "10ms", "--out", str(tmp_path), "--workers", "1"])
    capsys.readouterr()
    before = json.loads((tmp_path / "complete.json").read_text("utf-8"))
    # Who takes it as it is changes nothing.
    main(["resume", str(tmp_path), "--max-time", "1s", "--as-is"])
    assert before == json.loads((tmp_path / "complete.json").read_text("utf-8"))
    main(["resume", str(tmp_path), "--max-time", "1h", "--workers", "1"])
    after = json.loads((tmp_path / "complete.json").read_text("utf-8"))
    assert before["stopping"]["limit"] == "time" and after["stopping"]["limit"] != "time"
    assert f"{before['runs']} of at most 40 runs already done" in capsys.readouterr().err
