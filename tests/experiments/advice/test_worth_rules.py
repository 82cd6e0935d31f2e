"""The rule for "worth making", on made-up annual estimates: a case on each side of each part."""

import pytest

from sengu.experiments.advice.search.confirmation import is_worth_making
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import year_with


def make_step(hosts=0, fixed_rules=()):
    remedy = Remedy(ProposedChange("Change it", ()), added_hosts=hosts)
    return PlanStep(remedy, settings=(), example=None, fixed_rules=fixed_rules)


def make_effect(total_downtime_s, split_brain_s=(0, 0)):
    """Return the effect of a change, from each harm's mean before and after it."""
    years = [
        year_with(total_downtime_s=down, split_brain_s=split)
        for down, split in zip(total_downtime_s, split_brain_s, strict=True)
    ]
    return AnnualEffect(*years)


OPTION = make_step()
NEW_HOST = make_step(hosts=1)
ERROR_FIX = make_step(hosts=1, fixed_rules=("a-rule",))


@pytest.mark.parametrize(
    ("steps", "effect", "expected"),
    [
        ([OPTION], make_effect((600, 560)), True),
        ([OPTION], make_effect((600, 590)), False),
        ([OPTION], make_effect((600, 700)), False),
        # A host must save a minute a year, or a quarter of all harm.
        ([NEW_HOST], make_effect((600, 539)), True),
        ([NEW_HOST], make_effect((600, 541)), False),
        ([NEW_HOST], make_effect((80, 59)), True),
        ([NEW_HOST], make_effect((80, 61)), False),
        ([NEW_HOST, NEW_HOST], make_effect((600, 479)), True),
        ([NEW_HOST, NEW_HOST], make_effect((600, 481)), False),
        # A trade-off needs a net gain.
        ([OPTION], make_effect((600, 700), split_brain_s=(300, 190)), True),
        ([OPTION], make_effect((600, 700), split_brain_s=(300, 210)), False),
        # No gain pays for a day of downtime.
        ([OPTION], make_effect((600, 86_000), split_brain_s=(1e6, 0)), True),
        ([OPTION], make_effect((600, 88_000), split_brain_s=(1e6, 0)), False),
        # The fix of an error needs no gain, and its host is free.
        ([ERROR_FIX], make_effect((600, 600)), True),
        ([ERROR_FIX], make_effect((600, 610)), True),
        ([ERROR_FIX], make_effect((600, 700)), False),
        ([ERROR_FIX], make_effect((600, 700), split_brain_s=(300, 0)), False),
        ([OPTION, ERROR_FIX], make_effect((600, 560)), True),
        ([OPTION, ERROR_FIX], make_effect((600, 600)), False),
    ],
)
def test_steps_are_worth_making_if_their_gain_pays_for_them(steps, effect, expected):
    """A plan would buy a host for nothing, or drop a change that clearly helps."""
    assert is_worth_making(steps, effect, NO_PRIORITIES.weigh_year(effect.before)) is expected
