"""Interim checks in incident mode: when they replace years, and what is stored."""

from __future__ import annotations

import json
import math
import re
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.planning import StudyRequest, build_study
from sengu.experiments.results.statistics.decision import distance_of_excess
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import INCIDENT, Interval
from sengu.experiments.results.summary import summarise_stored
from sengu.experiments.results.summary_table import _caption
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.execution import run_study
from sengu.experiments.study.incident_looks import IncidentChecks
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.precision import GoalDistance, IncidentMean, PointMetric, Precision
from sengu.experiments.study.stopping import Costs, Look, Stopping
from sengu.models.assembly.design.design import DesignSpec
from tests.support.lone_design import LONE
from tests.support.paths import ROOT
from tests.support.shipped_specs import design_of, profile_of

LAB = "clean-lab"
A, B = PointMetric("a", LAB, "downtime"), PointMetric("b", LAB, "downtime")


def mean(estimate: float, low: float, high: float | None) -> Interval:
    return Interval(estimate, low, high, "known", 1024, 100)


def estimate(value: float, error: float) -> Interval:
    return mean(value, value - 2 * error, value + 2 * error)


def test_the_difference_of_two_means_keeps_their_asymmetry() -> None:
    """If this fails, symmetric bounds would favour a design whose rare outage has not occurred
    yet.
    """
    interval = difference_of_means(mean(10, 7, 18), mean(4, 1, 8))
    assert (interval.estimate, interval.low, interval.high) == (
        6,
        6 - math.hypot(3, 4),
        6 + math.hypot(8, 3),
    )
    assert difference_of_means(mean(10, 7, 18), mean(0, 0, None)).low is None


def test_two_means_are_decided_as_different_or_equivalent() -> None:
    """If this fails, means from incidents would not be decided by the same rule as those from
    years.
    """
    assert distance_of_excess(mean(6, 4.5, 7.5), 0.2) <= 1
    assert distance_of_excess(mean(0.0, -0.15, 0.15), 0.5) <= 1
    assert distance_of_excess(mean(1, -6, 8), 0.45) > 1
    # The paired sample may contradict the order of the means.
    assert distance_of_excess(mean(-1, -1.1, -0.9), 0.5) > 1


def test_incidents_decide_between_the_designs_of_an_undecided_profile() -> None:
    """If this fails, the ranking would ignore incidents that contradict the years."""
    goal = Decision("downtime", incidents=True)
    open_, closed = (
        GoalDistance("b", LAB, "downtime", 7.0, 3),
        GoalDistance("b", "cloud", "downtime", 0.5, 90),
    )
    names = [("a", LAB), ("b", LAB), ("a", "cloud"), ("b", "cloud")]
    assert goal.pending_means([open_, closed], names) == [A, B]
    means = {
        A: IncidentMean(*A, estimate(9, 0.1), "b", estimate(6, 0.1)),
        B: IncidentMean(*B, estimate(3, 0.1)),
    }
    reaches = list(goal.measure_with_incident_means([open_, closed], means))
    assert [reach.design for reach in reaches] == ["a", "b"] and reaches[0].share < 1
    assert reaches[1] == closed


def test_a_higher_confidence_widens_the_interval() -> None:
    """If this fails, repeated checks at 95 % would stop a study by chance."""
    nominal, strict = (
        difference_of_means(mean(10, 7, 18), mean(4, 1, 8), confidence=share)
        for share in (0.95, 0.999)
    )
    assert strict.low is not None and nominal.low is not None and strict.low < nominal.low


def test_years_continue_if_they_are_cheaper() -> None:
    """If this fails, a thousand incidents would be simulated where ten more years suffice."""
    point = StudyPoint("a", design_of("deck-redis"), LAB, profile_of(LAB))
    goal = Precision(0.05, incidents=True)
    looks = IncidentChecks(Study((point,), 1000, precision=goal), map, lambda times: None)
    near = Look(100, (GoalDistance("a", LAB, "downtime", 1.05 * goal.bound, 50),))
    assert (
        looks.run_check(near, Costs(1000.0, 100.0), lambda times: True) is None
        and not looks.samples
    )
    unsupported = Look(100, (GoalDistance("a", LAB, "recovery-debt", 9.0, 50),))
    assert (
        looks.run_check(unsupported, Costs(1000.0, 100.0), lambda times: True) is None
        and not looks.samples
    )


def test_incidents_wait_until_the_years_have_cost_as_much() -> None:
    """If this fails, incidents of unknown use could cost far more than the years so far."""
    point = StudyPoint("a", parse_spec(LONE, "lone", DesignSpec), LAB, profile_of("no-faults"))
    started: list[float] = []
    study = Study((point,), 10_000, precision=Precision(0.3, incidents=True))
    checks = IncidentChecks(study, map, started.append)
    unknown = (GoalDistance("a", LAB, "downtime", math.inf, 0),)
    for years, starts in ((100, 0), (1024, 1), (2048, 1)):
        # The model does not apply here, so it is tried only once.
        assert checks.run_check(Look(years, unknown), Costs(100.0, 100.0), lambda _: True) is None
        assert len(started) == starts


def test_a_study_can_end_in_incident_mode_and_stores_its_means(tmp_path: Path) -> None:
    """If this fails, the study would need hundreds of years, or its means would be lost on
    reopening.
    """
    point = StudyPoint("lone", parse_spec(LONE, "lone", DesignSpec), LAB, profile_of(LAB))
    study = Study((point,), 20_000, 1, precision=Precision(0.2, incidents=True))
    result = run_study(study, directory=tmp_path)
    document = json.loads((tmp_path / "complete.json").read_text("utf-8"))["stopping"]
    stopping = Stopping.from_json(document)
    assert stopping.to_json() == document and stopping.is_goal_reached
    first, last = stopping.looks
    assert (first.years, first.incidents, last.years) == (100, 0, 100) and last.incidents >= 1024
    [summary] = result.summaries()
    number = summary.numbers["downtime_min_per_year"]
    by_years = summarise_stored(tmp_path)[0].numbers["downtime_min_per_year"]
    assert number.period == INCIDENT and by_years.low < number.estimate < by_years.high
    assert f"Estimated from {last.incidents:,} individual incidents per design" in _caption(
        [summary]
    )


@pytest.mark.slow
def test_a_decision_pairs_the_incidents(tmp_path: Path) -> None:
    """If this fails, the common error of two means would hide a small difference between them."""
    designs = [tmp_path / "quick.yaml", tmp_path / "slow.yaml"]
    designs[0].write_text(LONE, "utf-8")
    designs[1].write_text(LONE.replace("boot: 30s", "boot: 2min"), "utf-8")
    crash = "{fault: down, on: hosts, mtbf: 1y, mttr: {law: exponential, mean: 1h}}"
    profile = sengu.parse_profile(f"faults: {{crash: {crash}}}")
    request = StudyRequest(years=100, max_years=100, decide="downtime", worth=0.01)
    study = build_study(designs, profile, request)
    with pytest.MonkeyPatch.context() as patch:
        # Leave the decision to the incidents.
        patch.setattr("sengu.experiments.study.decision.decision_distance", lambda *_: math.inf)
        run_study(study, directory=tmp_path / "out")
    results = sengu.open_study(tmp_path / "out")
    stopping = json.loads((tmp_path / "out" / "complete.json").read_text("utf-8"))["stopping"]
    assert Stopping.from_json(stopping).to_json() == stopping
    quick, slow, *_ = Stopping.from_json(stopping).means
    assert slow.best == "quick" and slow.excess.is_significantly_positive
    assert not difference_of_means(slow.interval, quick.interval).is_significant
    assert results.compare().decisions[0].startswith("quick has less downtime")
    json.dumps(results.json())


@pytest.mark.slow
def test_incidents_can_rank_designs() -> None:
    """Incident mode ranks designs for which rare long repairs would need over 1,000 years."""
    base = sengu.design(ROOT / "tests/benchmarks/inputs/readme.yaml")
    designs = [base.set("sentinel.shop.quorum", n, name=f"quorum-{n}") for n in (2, 3)]
    comparison = sengu.run(designs, "two-regions", years=20, decide="downtime").compare()
    assert comparison.decisions[0].startswith("quorum-2 has less downtime")
    match = re.match(
        r"Decided after (\d+) years and [\d,]+ single incidents", comparison.decisions[-1]
    )
    assert match is not None and int(match[1]) <= 100
