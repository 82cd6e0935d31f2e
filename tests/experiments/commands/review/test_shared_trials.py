"""A fault has the same outage in a review's scorecard and in its outcome table."""

import pytest

import sengu
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.table.cases import ComparedCase
from sengu.experiments.assessment.table.compared import read_case, screen_faults
from sengu.experiments.commands.review.shared_trials import tabulate_with_incidents
from sengu.experiments.outcomes.fault import lose_host

DESIGN = sengu.design({
    "hosts": ["a", "b", "c", "d"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["b", "c", "d"]},
    "applications": {"web": ["c", "d"]},
})  # fmt: skip


@pytest.mark.parametrize(("in_scorecard", "in_table"), [(30, 8), (8, 30)])
def test_both_show_the_larger_sample(in_scorecard: int, in_table: int) -> None:
    """If this fails, one page times the same failover twice, with different results."""
    evaluator = FixEvaluator(DESIGN, map, profile=sengu.profile("no-faults").spec)
    scored, tabulated = screen_faults([evaluator, evaluator], only_losses=True)
    death = ComparedCase(lose_host("a"), (lose_host("a"),))
    death.extend([scored], range(in_scorecard))
    death.extend([tabulated], range(in_table))

    incident = read_case(death, {"shop": scored})
    table, (incident,) = tabulate_with_incidents({"now": tabulated}, ["shop"], [incident], ())

    (line,) = (line for line in table.lines if line.rows and line.rows[0].fault == death.fault)
    assert len(line.rows) == 1
    assert line.trials[0].waits_s == incident.results["shop"].initial.waits_s
    assert incident.results["shop"].initial.trials == 30
