"""A design whose estimate has no incidents gets steps too, ranked on its single faults."""

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.search.fault_sample import FaultSample
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from tests.support.single_faults import HOST_CRASHES, year_with

SLOW = """
hosts: [a, b, c, w]
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 50s}}
applications: {web: {instances: [w, c], stores: [shop]}}
"""
FAST = ("sentinel.shop.down-after-milliseconds=5s",)
CRASH = {"fault": "down", "on": ["a", "b"], "mtbf": "100d", "mttr": "20min"}


def test_the_sample_has_the_harm_of_the_year_and_every_placement():
    """Thresholds would meet harms of another scale, or the second failover would not count."""
    design = sengu.design(SLOW)
    evaluator = FixEvaluator(design, map, profile=HOST_CRASHES)
    year = year_with(total_downtime_s=40)
    sample = FaultSample(evaluator, year)

    assert sample.measure(()).sum() == pytest.approx(NO_PRIORITIES.weigh_year(year))
    assert sample.measure(FAST).sum() < NO_PRIORITIES.weigh_year(year) / 2
    assert {case.sources for case in sample.cases} == {(f"crash {host}",) for host in "abcw"}


def advise(design, profile):
    faults = analyse_design(design, trials=1, workers=1, profile=sengu.profile(profile).spec)
    assert not isinstance(faults._year.distribution, DrawnYears)
    return plan_changes(
        faults._evaluator, faults._analysis.findings, faults._year, with_details=False
    )


@pytest.mark.slow
def test_a_design_with_a_script_gets_steps():
    """Only the usual changes that happen to be in the recipe would be tried, or none."""

    def watcher(host):
        while True:
            yield host.timeout(86_400)

    design = sengu.design(f"{SLOW}scripts: {{watcher: c}}\n", scripts=[watcher])
    plan = advise(design, {"faults": {"crash": CRASH}})

    assert FAST[0] in plan.settings
    assert (
        NO_PRIORITIES.weigh_year(plan.effect.after)
        < NO_PRIORITIES.weigh_year(plan.effect.before) / 2
    )


@pytest.mark.slow
def test_a_design_with_planned_switchovers_gets_steps():
    """A calendar of switchovers would leave a slow failover without advice."""
    design = sengu.design(
        f"{SLOW}operator: {{swaps: {{every: 180d, takes: 10min, stores: [shop]}}}}\n"
    )
    plan = advise(design, {"faults": {"crash": CRASH}})

    assert FAST[0] in plan.settings
    before, after = (year.downtime_by_cause["crash"] for year in plan.effect[:2])
    assert after < before / 2


@pytest.mark.usefixtures("few_trials")
def test_a_design_without_a_failover_gets_steps():
    """A replica gains nothing without its Sentinels, so neither would be advised."""
    design = sengu.parse_design(
        "{hosts: [a, b, c], redis: {shop: [a]}, applications: {web: [b, c]}}"
    )
    profile = sengu.profile({"faults": {"crash": CRASH | {"on": "hosts"}}}).spec
    faults = analyse_design(design, workers=1, profile=profile)
    plan = plan_changes(
        faults._evaluator, faults._analysis.findings, faults._year, with_details=False
    )

    assert sengu.Design.of(design, plan.settings).spec.sentinel
    assert (
        NO_PRIORITIES.weigh_year(plan.effect.after)
        < NO_PRIORITIES.weigh_year(plan.effect.before) / 4
    )
