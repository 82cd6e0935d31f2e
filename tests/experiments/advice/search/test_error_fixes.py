"""Each error of `sengu check` gets its fix, or a clause that says what it needs."""

import numpy as np
import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search import required_steps
from sengu.experiments.advice.search.attempts import _shorten
from sengu.experiments.advice.search.confirmation import is_worth_making
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.errors import (
    count_errors,
    list_error_fixes,
    list_remaining_errors,
)
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.text.advice.before_after import Outlook
from sengu.experiments.text.advice.brief_outlook import format_outlook
from sengu.experiments.text.advice.error_line import count_error_needs, describe_errors
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import year_with

STORE = "redis: {kv: [a, b]}\napplications: {web: [a, b]}\n"
TWO_SITES = "hosts: {east: [a, d], west: [b, c]}\n" + STORE
TWO_ERRORS = parse_design(
    "hosts: {east: [a, d], west: [b], north: [c]}\n"
    + STORE
    + "sentinel: {kv: {quorum: 3, processes: [a, b, c]}}\nconsul: [a, d, c]"
)


class FixedSample:
    """Stands in for the sample of incidents: only some overrides add downtime."""

    settings = ()

    def __init__(self, added_s=None):
        self._added_s = added_s or {}

    def measure(self, settings, base=()):
        added_s = sum(self._added_s.get(setting, 0) for setting in settings)
        return np.array([[600.0 + added_s, 0.0, 0.0]])


def step_with(*settings):
    return PlanStep(Remedy(ProposedChange("Set it", settings)), settings, None)


@pytest.fixture
def make_search(monkeypatch):
    """Return a search in which the setting ``splitting`` causes a split brain without any fault."""

    def make(added_s=None, splitting=""):
        monkeypatch.setattr(
            required_steps, "adds_constant_split", lambda _, settings: splitting in settings
        )
        monkeypatch.setattr(required_steps, "list_shortening_changes", lambda *_: [])
        sample = FixedSample(added_s)
        history = SearchHistory(original_s=600, samples=[sample])
        return StepSearch(FixEvaluator(TWO_ERRORS, map), sample, history)

    return make


def describe(design, *settings):
    return describe_errors(list_remaining_errors(FixEvaluator(design, map), settings))


def count(design):
    return list(count_error_needs(list_remaining_errors(FixEvaluator(design, map), ())))


def test_each_error_gets_a_step_without_a_gain(make_search):
    """A user would follow all steps, and keep an error that one edit cures."""
    ranked = (step_with("redis.kv.appendonly=yes"),)
    steps = add_required_steps(make_search(), ranked)
    rules = {*step.fixed_rules for step in steps[1:]}
    assert rules == {"too-few-sentinels-left", "majority-at-one-site"}

    final = Design.of(TWO_ERRORS, steps[-1].settings).spec
    assert not count_errors(final)
    assert final.hosts.keys() == TWO_ERRORS.spec.hosts.keys()


@pytest.mark.parametrize(
    ("options", "is_taken"),
    [
        ({"added_s": {"sentinel.kv.quorum=2": 10}}, True),
        ({"added_s": {"sentinel.kv.quorum=2": 100}}, False),
        ({"splitting": "sentinel.kv.quorum=2"}, False),
    ],
    ids=["small rise", "material rise", "constant split brain"],
)
def test_the_fix_of_an_error_does_no_harm(make_search, options, is_taken):
    """A design would pass `check`, and be worse than before."""
    steps = add_required_steps(make_search(**options), ())
    assert ("sentinel.kv.quorum=2" in steps[-1].settings) == is_taken


def test_the_fix_of_an_error_undoes_no_step(make_search):
    """The last step would take back the first."""
    steps = add_required_steps(make_search(), (step_with("sentinel.kv.quorum=3"),))
    assert "sentinel.kv.quorum=3" in steps[-1].settings
    assert describe(TWO_ERRORS, *steps[-1].settings).endswith("to 2”, which would undo a step.")


def test_no_fix_trades_one_error_for_another():
    """A majority would move from one site to the other, and pass for a fix."""
    design = parse_design(TWO_SITES + "sentinel: {kv: [a, b, c]}")
    fixes = list_error_fixes(FixEvaluator(design, map))
    assert fixes
    assert not [fix.change.text for fix in fixes if fix.is_free]


def test_one_estimate_confirms_the_steps_with_the_fixes(make_search):
    """Each fix would cost an annual estimate."""
    ranked = (step_with("redis.kv.appendonly=yes"),)
    (steps,) = _shorten(make_search(), ranked, start=())
    assert steps[:1] == ranked
    assert len(steps) == 3


def test_only_the_fix_of_an_error_needs_no_gain():
    """A useless step would be recommended, or the only fix would be dropped."""
    step = step_with("a=1")
    fix = step._replace(fixed_rules=("a-rule",))
    before = year_with(total_downtime_s=600)
    assert is_worth_making([fix], AnnualEffect(before, before), 600)
    assert not is_worth_making([step, fix], AnnualEffect(before, before), 600)
    assert not is_worth_making([fix], AnnualEffect(before, year_with(total_downtime_s=900)), 600)


def test_remaining_errors_take_one_line():
    """The screen would repeat each error, and not say what it needs."""
    design = parse_design(TWO_SITES + "sentinel: {kv: [a, b, c]}\nconsul: [a, b, c]")
    assert count(design) == ["2 errors need a third site."]
    assert "“Consul: no failover once west is lost”" in describe(design)


def test_an_error_can_need_a_host():
    """A user would not learn why no step removes the error."""
    text = "hosts: [a, b]\nsentinel: {kv: {processes: {s1: a, s2: b, s3: b}}}\n"
    expected = "The error too-few-sentinels-left needs 1 more host."
    assert count(parse_design(STORE + text)) == [expected]


def test_a_new_error_has_its_title():
    """The screen would name a rule that it has never explained."""
    design = parse_design("hosts: [a, b, c]\n" + STORE + "sentinel: {kv: [a, b, c]}")
    text = describe(design, "sentinel.kv.quorum=3")
    assert "“No failover once one host is lost” [too-few-sentinels-left], which the steps" in text


def test_a_design_without_steps_learns_what_its_error_needs():
    """The screen would end with "no change", although `check` fails."""
    design = parse_design(TWO_SITES + "sentinel: {kv: [a, b, c]}")
    plan = AdvicePlan(errors=list_remaining_errors(FixEvaluator(design, map), ()))
    (text,) = format_outlook(Outlook(table=None, design=design.spec), plan, ())
    assert text == "Also  The error majority-at-one-site needs a third site."


@pytest.mark.slow
@pytest.mark.parametrize("guard", [1, 0], ids=["harmless", "adds a split brain"])
def test_an_error_without_a_rate_is_fixed_safely(guard):
    """An error whose fault has no rate would get no step, or one that adds a split brain."""
    design = parse_design(f"""
        hosts: {{x: [a, web1], y: [b, web2], z: [c]}}
        redis: {{kv: {{master: a, replicas: [b, c], min-replicas-to-write: {guard}}}}}
        sentinel: {{kv: [a, web1, c]}}
        applications: {{web: [web1, web2]}}
    """)
    crash = {"fault": "down", "on": ["web2"], "mtbf": "5y", "mttr": "5min"}
    profile = sengu.profile({"faults": {"crash": crash}}).spec
    faults = analyse_design(design, trials=2, workers=1, profile=profile)
    plan = plan_changes(faults._evaluator, faults._analysis.findings, faults._year)

    assert ("majority-at-one-site",) in [step.fixed_rules for step in plan.steps]
    assert plan.purchases == (0, 0)
    assert not plan.residual.errors and not plan.residual.survival.losses

    safeguards = [step.remedy.change.settings[0] for step in plan.steps if step.is_safeguard]
    assert safeguards == ([] if guard else ["redis.kv.min-replicas-to-write=1"])
    assert not [cost for cost in plan.residual.costs if cost.regression.harm == "split brain"]
