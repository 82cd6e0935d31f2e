"""Detecting too few years for a rare cause, and the coverage with enough of them."""

import numpy as np
import pytest

import sengu
from sengu.experiments.commands.base.planning import (
    StudyRequest,
    build_study,
)
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.metrics import SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.study.execution import run_study
from sengu.experiments.study.rare_causes import MIN_FAULTS_PER_TARGET, rare_causes
from sengu.experiments.text.estimates.year_table import read_year
from tests.support.downtime_samples import downtime_samples, holds

SAMPLES = 1_500
EVERY_YEARS, OUTAGE_MIN = 20.0, 144.0
FAILOVERS, FAILOVER_MIN = 6.0, 0.6


def coverage(years: int) -> float:
    """Return the coverage with short failovers and one long outage in 20 years."""
    rare = OUTAGE_MIN * downtime_samples("rare", SAMPLES, years, 1 / EVERY_YEARS, 0.7)
    short = FAILOVER_MIN * downtime_samples("short", SAMPLES, years, FAILOVERS, 0.9)
    truth = OUTAGE_MIN / EVERY_YEARS + FAILOVERS * FAILOVER_MIN
    # Treat a year's failovers as one part, because the parts must add up to the years.
    intervals = [
        rare_event_mean(
            item + failovers, np.concatenate([item[item > 0], failovers[failovers > 0]])
        )
        for item, failovers in zip(rare, short, strict=True)
    ]
    return sum(holds(item, truth) for item in intervals) / SAMPLES


def test_the_required_years_give_nominal_coverage() -> None:
    """If this fails, a 95 % interval would be printed although its coverage is 75 %."""
    assert coverage(int(EVERY_YEARS)) < 0.8
    assert coverage(int(MIN_FAULTS_PER_TARGET * EVERY_YEARS)) > 0.94


def test_a_study_warns_about_a_cause_it_may_have_missed() -> None:
    """If this fails, ten years without a zone outage would report 3 minutes a year instead of
    11.
    """
    results = sengu.run(["patroni-2-sites", "patroni-3-sites"], "cloud-2026", years=2)
    few = results.summary().designs[0]
    assert few.too_few.endswith(
        "zone-outage affects east only once in 20 years, so 80 years are needed"
    )
    means = few.numbers["class_down_min_per_year"], few.seconds_by_class["down"]
    for mean in means:
        assert mean.text() == "too few years (about 80 needed)"
    assert few.seconds_by_class["good"].needed == 80
    downtime = results.differences().query("metric == 'downtime_min_per_year'")
    assert not downtime["significant"].any()


@pytest.mark.slow
def test_a_comparison_waits_for_the_rare_causes() -> None:
    """If this fails, ten years would decide on short failovers alone, before any zone outage."""
    designs = ["patroni-2-sites", "patroni-3-sites"]
    study = build_study(designs, "cloud-2026", StudyRequest(10, decide="downtime", max_years=10))
    results = Results(run_study(study))
    assert results.decisions[0].startswith("Not decided after 10 years")
    assert results.tables.runs["class_down_s"].gt(0).all()


@pytest.mark.parametrize(("years", "minutes", "causes"), [
    (79, 11.0, ["zone-outage"]), (80, 11.0, []), (10, 5_000.0, []),
])  # fmt: skip
def test_only_causes_that_could_change_the_result_count(
    years: int, minutes: float, causes: list[str]
) -> None:
    """If this fails, every study would ask for more years, or none."""
    design, profile = sengu.design("patroni-2-sites"), sengu.profile("cloud-2026")
    rare = rare_causes(design.spec, profile.spec, years, minutes)
    assert [cause.cause for cause in rare] == causes


TRIO = {
    "hosts": {"a": "east", "b": "west", "c": "north", "web": "east"},
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "c"]},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
FLAP = {"fault": "isolate", "on": ["a", "b"], "mtbf": "200d", "mttr": "2min"}
WEB_CRASH = {"fault": "down", "on": ["web"], "mtbf": "100d", "mttr": "10h"}
ISOLATION = {"fault": "isolate", "on": ["a"], "mtbf": "100y", "mttr": "10h"}


def run_trio(**faults: object) -> sengu.Results:
    return sengu.run(TRIO, {"faults": {"flap": FLAP, **faults}}, years=10, workers=1)


@pytest.mark.parametrize(
    ("others", "harms"),
    [
        ({}, "the downtime, split brain and lost writes"),
        ({"crash": WEB_CRASH}, "split brain and lost writes"),
    ],
    ids=["little downtime", "much downtime"],
)
def test_split_brain_and_lost_writes_are_marked_too(others: dict[str, object], harms: str) -> None:
    """If this fails, years without the rare isolation would print a narrow, wrong interval."""
    results = run_trio(isolation=ISOLATION, **others)
    (summary,) = results.summary().designs
    printed = " ".join(str(results).split())

    assert f"10 years are too few to estimate {harms}: isolation affects a only" in printed
    assert summary.numbers[SPLIT_BRAIN.number].estimate > 0
    assert bool(summary.too_few) == ("downtime" in harms)
    for metric in (SPLIT_BRAIN, WRITES_LOST):
        mean = summary.numbers[metric.number]
        estimate = metric.format(mean.estimate) if mean.estimate else "none seen"
        cell = f"{estimate} (too few years)"
        assert summary.is_undersampled(metric.number)
        assert cell in printed
        assert cell in str(results.summary())
        # The figures of a stored study do not change.
        assert mean.needed is None
        assert mean.low is not None


def test_enough_years_have_no_mark() -> None:
    """If this fails, every study of whole years would lose the intervals of its split brain."""
    results = run_trio()

    assert "too few" not in str(results)
    assert not results.summary().designs[0].is_undersampled(SPLIT_BRAIN.number)


def test_an_estimate_that_falls_back_to_whole_years_is_marked() -> None:
    """If this fails, the first screen would print the interval that `sengu run` withholds."""
    swaps = {"operator": {"swaps": {"every": "90d", "stores": ["shop"], "takes": "30s"}}}
    profile = sengu.profile({"faults": {"flap": FLAP, "isolation": ISOLATION}})

    year = estimate_year(sengu.design(TRIO | swaps).spec, profile.spec)

    assert year.fallback
    assert read_year(year).estimates[SPLIT_BRAIN].endswith("(too few years)")


@pytest.mark.parametrize(
    ("metric", "harms"), [("downtime", "the downtime"), ("split-brain", "split brain")]
)
def test_a_sensitivity_warns_about_its_own_metric(metric: str, harms: str) -> None:
    """If this fails, the effects on split brain would look exact without the rare isolation."""
    profile = {"faults": {"flap": FLAP, "isolation": ISOLATION}}
    vary = {"sentinel.shop.down-after-milliseconds": ["5s", "40s"]}

    effects = sengu.sensitivity(TRIO, profile, vary=vary, metric=metric, years=2, workers=1)

    assert f"2 years are too few to estimate {harms}" in str(effects)
