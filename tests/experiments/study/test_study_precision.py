"""Studies with a precision target: when they check, when they stop, and reproducibility."""

import json
import math
from itertools import pairwise
from pathlib import Path

import numpy as np
import pytest

from sengu.experiments.errors import StudyRefused
from sengu.experiments.results.estimates import downtime_min
from sengu.experiments.results.parquet import read_columns
from sengu.experiments.results.sample import Sample
from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.stopping import (
    GROWTH,
    MIN_EVENTS,
    allowed_half_width,
    interim_sample_sizes,
    relative_half_width,
)
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study import precision
from sengu.experiments.study.execution import Execution, resume_study, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.precision import GoalDistance, Precision
from sengu.experiments.study.spec_json import (
    encode_document,
    study_from_document,
    study_to_document,
)
from sengu.experiments.study.stopping import Look, Stopping
from sengu.experiments.study.storage import begin_study, read_stopping_outcome, reopen
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S
from tests.support.lone_design import LONE
from tests.support.parameters import slow_unless

HOUR_NS = 3600 * NS_PER_S
FILES = tuple(RECORDED_TABLES)
POINT = ("lone", "crashes")


CRASHES = """
title: Crashes of which a day or two has some
faults:
  crash:
    fault: kill
    on: redis
    every: {law: exponential, mean: 20h}
    source: assumed
people:
  crew: 1
  acknowledge: {law: exponential, mean: 1min}
  fix: {law: exponential, mean: 1h}
  restart: {law: exponential, mean: 1min}
  manual-failover: {law: exponential, mean: 1min}
  source: assumed
"""


def study(max_runs: int = 400, *, hours: int = 2, **options: object) -> Study:
    """Return a study whose runs take about 5 ms and have almost no faults."""
    design = parse_spec(LONE, POINT[0], DesignSpec)
    point = StudyPoint(POINT[0], design, POINT[1], parse_spec(CRASHES, POINT[1], ProfileSpec))
    target = Precision(**{"error_share": 0.05, **options})  # type: ignore[arg-type]
    return Study((point,), max_runs, 1, hours * HOUR_NS, precision=target)


def read_table_bytes(directory: Path) -> list[bytes]:
    """Return the bytes of the tables and of ``complete.json``."""
    names = [f"{name}.parquet" for name in FILES]
    return [(directory / name).read_bytes() for name in (*names, "complete.json")]


def precise_from_142(sample: Sample) -> Interval:
    """Return a fake downtime that is precise from 142 runs on."""
    reach = 0.04 if sample.runs >= 142 else 0.9
    return Interval(10.0, 10 - 10 * reach, 10 + 10 * reach, "known", sample.runs, 100)


@pytest.fixture
def use_fake_precision(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make studies stop by `precise_from_142`."""
    monkeypatch.setitem(precision.PRECISION_ESTIMATORS, "downtime", precise_from_142)  # type: ignore[arg-type]


@pytest.fixture(scope="module")
def uninterrupted(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The uninterrupted study that stops by `precise_from_142`."""
    directory = tmp_path_factory.mktemp("whole")
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(precision.PRECISION_ESTIMATORS, "downtime", precise_from_142)  # type: ignore[arg-type]
        run_study(study(), directory=directory)
    return directory


def test_check_sizes_are_predetermined() -> None:
    """If this fails, the stopping point would depend on the execution, or every year would be
    checked.
    """
    sizes = list(interim_sample_sizes(100, 1000))
    assert sizes == [100, 142, 200, 283, 400, 566, 800, 1000]
    assert all(b <= math.ceil(a * GROWTH) for a, b in pairwise(sizes))
    assert list(interim_sample_sizes(100, 100)) == [100]
    assert list(Precision(0.1).check_sizes(30)) == [30]


def test_the_relative_error_is_met_if_the_interval_covers() -> None:
    """If this fails, `5 %` would be relative to the estimate, and could exceed 5 % of the true
    value.
    """
    error_share = 0.25
    reach = allowed_half_width(error_share)
    for truth in (1 - reach, 1 + reach):
        assert abs(1 - truth) / truth <= error_share + 1e-12


def test_a_mean_of_few_events_is_not_precise() -> None:
    """If this fails, three equal outages would stop a study at its first check."""
    few = rare_event_mean(np.array([1.0] * (MIN_EVENTS - 1) + [0.0] * 100))
    many = rare_event_mean(np.array([1.0] * 4 * MIN_EVENTS + [0.0] * 100))
    assert relative_half_width(few) == math.inf
    assert 0.1 < relative_half_width(many) < 0.5
    assert relative_half_width(rare_event_mean(np.zeros(1000), largest=1.0)) == math.inf
    assert relative_half_width(Interval(5.0, None, 6.0, "", 10, 100)) == math.inf


def test_the_years_needed_grow_with_the_square() -> None:
    """If this fails, the progress bar would underestimate the remaining work."""
    precise_from_142, unknown = (
        Look(100, (GoalDistance(*POINT, "downtime", reach, 50),)) for reach in (0.5, math.inf)
    )
    assert precise_from_142.required_sample_size(Precision(0.25)) == 625
    assert unknown.required_sample_size(Precision(0.25)) is None


@pytest.mark.usefixtures("use_fake_precision")
def test_a_study_stops_at_the_first_sufficient_check(tmp_path: Path) -> None:
    """If this fails, the study would run to its limit, or include years that no check has seen."""
    expected: list[int] = []
    result = run_study(study(), Execution(expected=expected.append), directory=tmp_path)
    assert len(result.tables.runs) == 142
    assert list(result.tables.runs["replication"]) == list(range(142))
    stopping = result.stopping
    assert stopping is not None and stopping.is_goal_reached
    assert [look.years for look in stopping.looks] == [100, 142]
    assert stopping.looks[-1].worst() == GoalDistance(*POINT, "downtime", pytest.approx(0.04), 100)
    assert expected == [100, 400]
    assert not (tmp_path / "chunks").exists()


@pytest.mark.usefixtures("use_fake_precision")
@pytest.mark.parametrize(
    ("workers", "chunk_runs"), [pytest.param(1, 33, marks=pytest.mark.slow), (2, 50)]
)
def test_workers_and_chunks_do_not_change_the_stopping_point(
    workers: int, chunk_runs: int, uninterrupted: Path, tmp_path: Path
) -> None:
    """If this fails, the same command would simulate a different number of years on another
    machine.
    """
    run_study(study(), Execution(workers=workers, chunk_runs=chunk_runs), directory=tmp_path)
    assert read_table_bytes(tmp_path) == read_table_bytes(uninterrupted)


class SimulatedInterrupt(KeyboardInterrupt):
    """A simulated Ctrl-C."""


@pytest.mark.usefixtures("use_fake_precision")
@pytest.mark.parametrize("after_runs", [*slow_unless(lambda runs: runs == 120, (30, 100, 120))])
def test_an_interruption_does_not_change_the_stopping_point(
    after_runs: int, uninterrupted: Path, tmp_path: Path
) -> None:
    """If this fails, a resumed study would check at different sizes."""
    done = 0

    def count(runs: int) -> None:
        nonlocal done
        done += runs
        if done >= after_runs:
            raise SimulatedInterrupt

    with pytest.raises(SimulatedInterrupt):
        run_study(study(), Execution(chunk_runs=10, finished=count), directory=tmp_path)
    resume_study(tmp_path, Execution(chunk_runs=7))
    assert read_table_bytes(tmp_path) == read_table_bytes(uninterrupted)
    assert (tmp_path / "spec.json").read_bytes() == (uninterrupted / "spec.json").read_bytes()


def test_reaching_the_year_limit_is_recorded(tmp_path: Path) -> None:
    """If this fails, a study that hit its limit would look as if it had reached its goal."""
    result = run_study(study(120, metrics=("downtime", "split-brain")), directory=tmp_path)
    stopping = read_stopping_outcome(tmp_path)
    assert stopping is not None and not stopping.is_goal_reached
    assert (stopping.limit, [look.years for look in stopping.looks]) == ("years", [100, 120])
    assert [reach.metric for reach in stopping.looks[0].reaches] == ["downtime", "split-brain"]
    assert len(result.tables.runs) == 120
    # JSON cannot store infinity, but it is restored on reading.
    assert "Infinity" not in (tmp_path / "complete.json").read_text()
    assert Stopping.from_json(json.loads(json.dumps(stopping.to_json()))) == stopping


@pytest.mark.slow
def test_a_check_uses_the_printed_interval(tmp_path: Path) -> None:
    """If this fails, the study would stop on a different interval from the one in the report."""
    result = run_study(study(100, hours=240), directory=tmp_path)
    [summary] = result.summaries()
    assert result.stopping is not None
    [reach] = result.stopping.looks[-1].reaches
    interval = summary.numbers["downtime_min_per_year"]
    assert (reach.share, reach.events) == (relative_half_width(interval), interval.events)
    assert math.isfinite(reach.share)
    assert precision.PRECISION_ESTIMATORS["downtime"] is downtime_min


def test_the_time_limit_stops_a_study_at_a_check(tmp_path: Path) -> None:
    """If this fails, a time limit would leave the study incomplete."""
    result = run_study(study(), Execution(max_time_s=0.0), directory=tmp_path)
    assert result.stopping is not None
    assert (result.stopping.limit, len(result.stopping.looks)) == ("time", 1)
    assert len(read_columns(tmp_path, "runs", ["replication"])) == 100
    assert result.summaries()[0].runs == 100


def test_all_points_stop_together(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """If this fails, a paired comparison would lack the years of one design."""
    point = study().points[0]
    both = Study(
        (point, StudyPoint("other", point.design, point.profile_name, point.profile)),
        200,
        1,
        HOUR_NS,
        precision=Precision(0.5),
    )
    calls: list[Sample] = []

    def staggered_estimate(sample: Sample) -> Interval:
        """Return a mean that is precise at the first check for point 1, later for point 2."""
        calls.append(sample)
        reach = 0.9 if len(calls) == 2 else 0.1
        return Interval(1.0, 1 - reach, 1 + reach, "known", 100, 100)

    monkeypatch.setitem(precision.PRECISION_ESTIMATORS, "downtime", staggered_estimate)  # type: ignore[arg-type]
    result = run_study(both, directory=tmp_path)
    assert result.tables.runs.groupby("design").size().to_dict() == {
        POINT[0]: 142,
        "other": 142,
    }


def test_the_precision_is_stored_with_the_study(tmp_path: Path) -> None:
    """If this fails, a resumed study would stop by a different rule."""
    requested = study(metrics=("split-brain", "downtime"), first_look=150)
    document = json.loads(encode_document(study_to_document(requested)))
    assert study_from_document(document, tmp_path) == requested
    begin_study(tmp_path, requested)
    assert reopen(tmp_path)[0] == requested
    plain = Study(requested.points, 400)
    assert "precision" not in study_to_document(plain)
    document["precision"]["error"] = 5
    with pytest.raises(StudyRefused, match="cannot be read back: the error must be between"):
        study_from_document(document, tmp_path)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"error_share": 0.0}, "between 0 % and 100 %"),
        ({"metrics": ("luck",)}, "expected one of downtime, .*got 'luck'"),
        ({"metrics": ()}, "expected one of"),
        ({"first_look": 99}, "at least 100 years"),
    ],
)
def test_an_invalid_target_is_rejected(change: dict[str, object], message: str) -> None:
    """If this fails, a typo would start a study of a hundred thousand years."""
    with pytest.raises(ValueError, match=message):
        study(**change)


def test_the_least_precise_metric_decides() -> None:
    """If this fails, a study would stop as soon as one metric is precise."""
    look = Look(
        100,
        (GoalDistance(*POINT, "downtime", 0.1, 50), GoalDistance(*POINT, "split-brain", 0.3, 40)),
    )
    assert look.worst().metric == "split-brain"
    assert look.reaches_goal(Precision(0.5)) and not look.reaches_goal(Precision(0.2))
    assert look.required_sample_size(Precision(0.5)) == 81
