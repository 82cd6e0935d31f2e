"""A step that clearly raises the annual downtime says so, with both figures."""

from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.downtime_costs import add_downtime_costs
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.steps.step import make_steps
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.text.advice.proposals import describe_downtime_costs
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import year_with

SHOP = Design.of(Path(__file__).parents[1] / "designs" / "my-design.yaml")
PERSIST = ProposedChange("Persist", ("redis.shop.appendonly=yes",))
GUARD = ProposedChange("Guard", ("redis.shop.min-replicas-to-write=1",))

SENTENCE = "Step 2 raises the downtime from 47 min to 62 min a year."


@pytest.mark.parametrize(
    ("sampled_s", "estimated_s", "sentences", "estimates"),
    [
        ([1500, 1320], 2820, [SENTENCE], 2),
        ([1500, 1320], 3700, [], 2),
        ([2350, 1320], 2820, [], 1),
        ([1500, 2300], 2820, [], 1),
    ],
    ids=["clear", "the estimate disagrees", "small in the sample", "another incident gains"],
)
def test_a_clear_rise_is_stated(sampled_s, estimated_s, sentences, estimates):
    """The screen would hide the price of a safeguard, or every step would cost an estimate."""
    estimated = set()

    def measure_downtime(settings, base=(), numbers=None):
        downtimes_s = np.array([2400, 1320] if GUARD.settings[0] in settings else sampled_s)
        return downtimes_s if numbers is None else downtimes_s[numbers]

    def confirm(settings, on_progress):
        estimated.add(settings)
        year = year_with(total_downtime_s=3720 if GUARD.settings[0] in settings else estimated_s)
        return AnnualEffect(year, year)

    evaluator = FixEvaluator(SHOP, map)
    evaluator.years.confirm = confirm
    sample = SimpleNamespace(settings=(), has_year=True, measure_downtime=measure_downtime)
    search = StepSearch(evaluator, sample, SearchHistory(4000, [sample]))

    steps = add_downtime_costs(search, make_steps(evaluator, [PERSIST, GUARD]))
    plan = AdvicePlan(steps, effect=confirm(steps[-1].settings, None))

    assert list(describe_downtime_costs(plan)) == sentences
    assert len(estimated) == estimates
