"""The annual estimate that confirms a pass: a case on each side of each condition."""

from types import SimpleNamespace

import pytest

from sengu.experiments.advice.search import confirmation
from sengu.experiments.advice.search.confirmation import _pays_for_site, is_worth_making
from sengu.experiments.advice.search.forward_pass import SearchHistory
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import year_with


def make_step(name, **purchases):
    return PlanStep(Remedy(ProposedChange(name, (name,)), **purchases), (name,), None)


def make_year(**downtimes_s):
    """Return a year in which each named fault causes some downtime."""

    def restrict_to(faults):
        return year_with(total_downtime_s=sum(downtimes_s[fault.name] for fault in faults))

    faults = [SimpleNamespace(name=name) for name in downtimes_s]
    return SimpleNamespace(faults=faults, restrict_to=restrict_to)


SETTING = make_step("setting")
SITE = make_step("site", added_sites=1)
SAFEGUARD = make_step("safeguard")
STEPS = (SETTING, SITE, SAFEGUARD)


@pytest.mark.parametrize(
    ("joint_gain_s", "marginal_gain_s", "own_harm_s", "new_steps", "has_cases", "pays"),
    [
        (61, 61, 0, STEPS, True, True),
        (59, 59, 0, STEPS, True, False),
        (101, 101, 40, STEPS, True, True),
        (99, 99, 40, STEPS, True, False),
        (500, 41, 40, STEPS, True, True),
        (500, 39, 40, STEPS, True, False),
        (0, 0, 40, (SAFEGUARD,), True, True),
        (0, 0, 40, STEPS, False, True),
    ],
    ids=[
        "above its price",
        "below its price",
        "above its price and its own harm",
        "its own harm takes the gain",
        "later steps share its price",
        "later steps do better without it",
        "an earlier pass bought it",
        "no sample to judge by",
    ],
)
def test_a_new_site_pays_its_price_and_its_own_harm(
    monkeypatch, joint_gain_s, marginal_gain_s, own_harm_s, new_steps, has_cases, pays
):
    """A site would be bought for the gain of other steps, or although its own faults undo it."""
    left_s = {1: 1000, 3: 1000 - joint_gain_s}
    search = SimpleNamespace(
        sample=SimpleNamespace(cases=[object()] if has_cases else [], year=make_year(old=5000)),
        evaluator=None,
        history=SearchHistory(original_s=5000, samples=[]),
        measure_left_s=lambda steps: left_s[len(steps)],
    )
    monkeypatch.setattr(confirmation, "measure_marginal_gain_s", lambda *_: marginal_gain_s)
    year = make_year(old=300, new=own_harm_s)
    assert _pays_for_site(search, new_steps, STEPS, year) == pays


@pytest.mark.parametrize(
    ("steps", "after_s", "is_worth"),
    [
        ([SETTING], 80, True),
        ([SETTING], 100, False),
        ([SITE], 39, True),
        ([SITE], 41, False),
        ([SITE, make_step("host", added_hosts=1)], 39, False),
        ([SETTING._replace(shortens_failover=True)], 100, True),
        ([SETTING._replace(shortens_failover=True)], 150, False),
        ([], 100, True),
        ([], 150, False),
    ],
    ids=[
        "a gain",
        "no gain",
        "a site that pays",
        "a site that does not",
        "each purchase has its price",
        "required, without a gain",
        "required, but harmful",
        "a harmless drop",
        "a harmful drop",
    ],
)
def test_a_pass_pays_for_its_new_steps(steps, after_s, is_worth):
    """Steps would be advised although the year does not improve, or by less than they cost."""
    effect = AnnualEffect(year_with(total_downtime_s=100), year_with(total_downtime_s=after_s))
    assert is_worth_making(steps, effect, original_s=1000) == is_worth


@pytest.mark.parametrize(
    ("new_steps", "has_cost"), [((SAFEGUARD,), True), ((SITE, SAFEGUARD), False)]
)
def test_a_single_later_step_gets_its_annual_cost(monkeypatch, new_steps, has_cost):
    """A step that trades downtime for split brain would hide that, or be blamed for another's."""
    before = year_with(total_downtime_s=100, split_brain_s=1000)
    effect = AnnualEffect(before, year_with(total_downtime_s=300))
    monkeypatch.setattr(confirmation, "estimate_effect", lambda *_: effect)
    search = SimpleNamespace(
        evaluator=None,
        sample=SimpleNamespace(cases=[], year=before),
        history=SearchHistory(original_s=1100, samples=[]),
    )
    attempts = [(SETTING, *new_steps)]
    *_, last = confirmation.confirm_first(search, start=(SETTING,), attempts=attempts)
    assert ("downtime rises" in last.annual_cost) == has_cost
