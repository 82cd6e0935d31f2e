"""Too few years say so: how many it takes until an interval holds what a rare cause costs."""

from __future__ import annotations

import numpy as np
import pytest

import sengu
from sengu.experiments.api.planning import ADVANCED_OPTIONS, AdvancedOptions, build_study
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.results.statistics.compound_poisson import rare_mean
from sengu.experiments.study.execution import run_study
from sengu.experiments.study.rare_causes import MIN_FAULTS_PER_TARGET, rare_causes
from tests.support.downtime_samples import downtime_samples, holds

SAMPLES = 1_500
EVERY_YEARS, OUTAGE_MIN = 20.0, 144.0
FAILOVERS, FAILOVER_MIN = 6.0, 0.6


def coverage(years: int) -> float:
    """How often the interval holds, with short failovers and a long outage once in 20 years."""
    rare = OUTAGE_MIN * downtime_samples("rare", SAMPLES, years, 1 / EVERY_YEARS, 0.7)
    short = FAILOVER_MIN * downtime_samples("short", SAMPLES, years, FAILOVERS, 0.9)
    truth = OUTAGE_MIN / EVERY_YEARS + FAILOVERS * FAILOVER_MIN
    # The sum of a year's failovers stands for each of them: parts must add up to the years.
    found = [
        rare_mean(one + other, np.concatenate([one[one > 0], other[other > 0]]))
        for one, other in zip(rare, short, strict=True)
    ]
    return sum(holds(one, truth) for one in found) / SAMPLES


def test_so_many_years_are_enough_for_a_rare_cause() -> None:
    """An interval would be printed that holds in 75 of 100 studies and promises 95."""
    assert coverage(int(EVERY_YEARS)) < 0.8
    assert coverage(int(MIN_FAULTS_PER_TARGET * EVERY_YEARS)) > 0.94


def test_a_study_that_may_have_missed_a_cause_says_so() -> None:
    """Ten years without a lost zone would promise 3 minutes a year where 11 are true."""
    results = sengu.run(["patroni-2-sites", "patroni-3-sites"], "cloud-2026", years=2)
    few = results.summary().designs[0]
    assert few.too_few.endswith("zone-outage affects east once in 20 years, 80 needed")
    told = few.numbers["downtime_minutes_per_year"], few.seconds_by_class["down"]
    for one in told:
        assert one.text() == "too few years (about 80 needed)"
    assert few.seconds_by_class["good"].needed is None
    downtime = results.compare().frame.query("metric == 'downtime, min/year'")
    assert not downtime["sure"].any()


@pytest.mark.slow
def test_a_comparison_decides_nothing_before_it_can_have_met_the_causes_that_matter() -> None:
    """Ten years would decide by the short failovers, and the lost zones come later."""
    designs = ["patroni-2-sites", "patroni-3-sites"]
    before = ADVANCED_OPTIONS.set(AdvancedOptions(only_years=True))
    asked = build_study(designs, "cloud-2026", years=10, decide="downtime", max_years=10)
    ADVANCED_OPTIONS.reset(before)
    found = Results(run_study(asked))
    assert found.decisions[0].startswith("Not decided after 10 years")
    assert found.tables.runs["downtime_s"].gt(0).all()


@pytest.mark.parametrize(("years", "minutes", "causes"), [
    (79, 11.0, ["zone-outage"]), (80, 11.0, []), (10, 5_000.0, []),
])  # fmt: skip
def test_only_what_could_change_the_answer_counts(
    years: int, minutes: float, causes: list[str]
) -> None:
    """Every study would ask for more years, or none."""
    design, profile = sengu.design("patroni-2-sites"), sengu.profile("cloud-2026")
    found = rare_causes(design.spec, profile.spec, years, minutes)
    assert [one.cause for one in found] == causes
