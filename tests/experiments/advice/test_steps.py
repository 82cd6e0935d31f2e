"""The recommended steps work together, and their annual figures are true."""

from dataclasses import replace

import pytest

import sengu
from sengu.experiments.advice.advise import (
    plan_changes,
)
from sengu.experiments.advice.cached_plan import credit_findings
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.attempts import _shorten
from sengu.experiments.advice.search.confirmation import confirm_first
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.incident_sample import IncidentSample
from sengu.experiments.advice.search.race import Finalist, choose
from sengu.experiments.advice.steps.details import check_step, examine_steps
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import proposed_changes, undoes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.text.advice.proposals import (
    describe_steps,
    describe_unfixed,
)
from sengu.models.base.stores.cause import Cause
from sengu.models.base.system import ProposedChange
from tests.support.paths import ROOT

SHOP = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
SETTING = ProposedChange("Set it", ("a=1",))


def profile_of(**faults):
    faults = {name: fault | {"source": "assumed"} for name, fault in faults.items()}
    return sengu.profile({"title": "A test", "faults": faults}).spec


CUTS = profile_of(cut={"fault": "cut", "on": ["east-west"], "mtbf": "5y", "mttr": "1h"})


def analyse(workers=1):
    return analyse_design(SHOP, trials=1, workers=workers, profile=CUTS)


@pytest.fixture(scope="module")
def faults():
    """A design whose partitions need one change against split brain, and one against downtime."""
    return analyse()


def match_findings(evaluator, plan, findings, sample=None):
    credits = credit_findings(evaluator, plan, findings, sample)
    return replace(plan, findings=findings, credits=credits)


def make_steps(evaluator, *settings):
    steps = []
    for setting in settings:
        changed = ChangedEvaluator(evaluator, steps[-1].settings if steps else ())
        steps.append(check_step(changed, ProposedChange("Set it", (setting,)), []))
    return tuple(steps)


def test_the_steps_remove_most_harm_with_any_seed(faults):
    """The printed year would hold only for the incidents on which the steps were chosen."""
    plan = faults._plan
    other = estimate_year(Design.of(SHOP, plan.settings).spec, CUTS, seed=7)
    assert len(plan.steps) > 1
    assert NO_PRIORITIES.weigh_year(other) < 0.1 * NO_PRIORITIES.weigh_year(plan.effect.before)
    printed, true = (year.interval_of("total_downtime_s") for year in (plan.effect.after, other))
    assert printed.low <= true.high and true.low <= printed.high
    costs = [*step.remedy.regressions for step in plan.steps]
    fatal = [cost.fault for cost in costs if cost.mode.fault.is_loss and cost.is_serious]
    assert (plan.purchases, fatal) == ((0, 0), ["down west"])  # The profile loses no site.


def test_json_includes_the_earlier_steps(faults):
    """A script that applies one `set` to its file would get a design that nobody simulated."""
    rows = faults.json()
    steps = {step["step"]: step for row in rows for step in row["steps"]}
    assert {*steps[1]["set"]} < {*steps[2]["set"]}
    assert steps[1]["annual"]["after"] != steps[len(steps)]["annual"]["after"]
    assert [number for number in steps if "remaining" in steps[number]] == [len(steps)]


def test_details_change_no_step(faults):
    """The first screen and --all would advise different steps, or hide an open finding."""
    plan = plan_changes(
        faults._evaluator, faults._analysis.findings, faults._year, with_details=False
    )
    assert plan.settings == faults._plan.settings

    (text,) = describe_unfixed(AdvicePlan(plan.steps, findings=plan.findings[:1]))
    assert text == "No step reduces finding 1."


@pytest.mark.slow
def test_workers_change_no_step(faults):
    """The advice would depend on the machine."""
    assert str(analyse(workers=2)) == str(faults)


def test_a_harmful_last_step_is_dropped(faults):
    """A change that only looked good in the sample would be recommended."""
    good = "applications.web.readiness-check={fail-open: yes}"
    steps = make_steps(faults._evaluator, good, "applications.web.stores.shop.write-rate=9000/s")
    sample = IncidentSample(faults._evaluator, faults._year)
    history = SearchHistory(original_s=NO_PRIORITIES.weigh_year(faults._year), samples=[sample])
    search = StepSearch(faults._evaluator, sample, history)
    attempts = _shorten(search, steps, start=())
    assert confirm_first(search, start=(), attempts=attempts) == steps[:1]


def test_a_step_that_needs_the_next_says_so():
    """A user would stop after a step that makes the loss of the only replica fatal."""
    settings = "redis.shop.min-replicas-to-write=1", "redis.shop.replicas=[b, c]"
    design = Design.of(SHOP, ["hosts=[a, b, c]"])
    evaluator = FixEvaluator(design, map, analyse_design(design, trials=1, workers=1).outcomes)
    steps = examine_steps(evaluator, make_steps(evaluator, *settings), [])
    first, second = (" ".join(step.list_remarks()) for step in describe_steps(AdvicePlan(steps)))
    assert "Do not stop here: step 2 removes" in first
    assert "Do not stop" not in second


def test_a_fatal_loss_is_printed_beside_a_worse_cost(faults):
    """A user would not learn that the design no longer survives the loss of a host."""
    (step,) = make_steps(faults._evaluator, "redis.shop.min-replicas-to-write=1")
    other = next(cost for cost in step.remedy.regressions if not cost.mode.fault.is_loss)
    costs = step.remedy._replace(worst_cost=other).main_costs
    assert [cost.mode.fault.is_loss for cost in costs[:2]] == [False, True]


def test_a_step_is_not_credited_with_a_harm_that_remains(faults):
    """A step that only moves a weakness would end the search for a real fix."""
    plan, evaluator = faults._plan, faults._evaluator
    unchanged = AdvicePlan(plan.steps, plan.effect._replace(after=plan.effect.before))
    assert match_findings(evaluator, plan, plan.findings[:1]).reduced_by
    assert not match_findings(evaluator, unchanged, plan.findings[:1]).reduced_by


def test_a_finding_without_an_example_gets_its_credit(faults):
    """A harm that only the year's incidents show would seem untouched by the steps that end it."""
    plan, evaluator = faults._plan, faults._evaluator
    finding = plan.findings[0]._replace(reason=Cause())
    matched = match_findings(evaluator, plan, [finding], IncidentSample(evaluator, faults._year))
    assert matched.credits == {1: plan.credits[1]}


def test_a_brief_split_brain_of_another_store_earns_no_credit():
    """Ending 10 s of split brain in Redis would pass for a fix of MySQL's lasting one."""
    design = Design.of(ROOT / "notebooks/baseline.yaml")
    evaluator = FixEvaluator(design, map)
    (mode,) = (
        mode for mode in evaluator.variants.faults(BASELINE).values() if mode.name == "down east"
    )
    outcome = evaluator.trials.replay_one(BASELINE, mode)
    finding = describe_harm(outcome, "split brain", design.spec, BASELINE.placement)
    redis = "redis.cache.min-replicas-to-write=1", "redis.cache.replicas=[web02, consul02]"
    plan = AdvicePlan((PlanStep(Remedy(SETTING), redis, None),))
    assert {*outcome.two_masters_of} == {"cache", "db"}
    assert not match_findings(evaluator, plan, [finding]).reduced_by


def test_the_sample_has_the_harm_of_overlapping_faults():
    """No step would address a fault that lasts weeks, and is harmless until a second one."""
    profile = profile_of(
        silent={"fault": "down", "on": ["c"], "mtbf": "2y", "mttr": "21d"},
        crash={"fault": "down", "on": ["a", "b"], "mtbf": "1y", "mttr": "4h"},
    )
    year = estimate_year(SHOP.spec, profile, rough=True)
    sample = IncidentSample(FixEvaluator(SHOP, map, profile=profile), year)
    pairs = [number for number, case in enumerate(sample.cases) if case.second]
    assert 0.5 < sample.measure((), (), pairs).sum() / NO_PRIORITIES.weigh_year(year) < 1.5


def test_the_cheapest_of_nearly_equal_changes_wins():
    """Users would buy a site for what a setting does, or save one by a fatal loss."""
    finalists = [
        Finalist(SETTING, 80),
        Finalist(SETTING, 82, adds_error=True),
        Finalist(SETTING._replace(needs_power_control=True), 85),
        Finalist(SETTING._replace(new_hosts=("d",)), 90),
        Finalist(SETTING._replace(adds_site=True), 95),
        Finalist(SETTING, 100, is_fragile=True),
        Finalist(SETTING, 50),
    ]
    assert [choose(finalists[first:]) for first in range(7)] == finalists


@pytest.mark.parametrize(
    ("earlier", "later", "expected"),
    [
        ("s.s3=a", "s.s3=b", True),
        ("mysql.a.rpl-semi-sync-source-timeout=1s", "mysql.a.rpl_semi_sync_master_timeout=2", True),
        ("s.s3=a", "s.s30=b", False),
        ("r.replicas=[b, c]", "r.replicas=[b, c, d]", False),
        ("r.replicas=[b, c]", "r.replicas=[b, d]", True),
        ("hosts.n={site: x}", "hosts.n={site: x}", False),
        ("hosts.n={site: x}", "hosts.n.site=y", True),
        ("w.check={fail-open: yes}", "w.check.interval=2s", False),
        ("w.check.interval=2s", "w.check=null", True),
    ],
)
def test_no_step_undoes_another(earlier, later, expected):
    """A later step would take back what the user has just been told to do."""
    assert undoes(ProposedChange("", (later,)), [earlier]) == expected


@pytest.mark.parametrize("name", shipped("design"))
def test_a_change_states_what_it_needs(name):
    """A new host, a new site or power control would be ranked as a free setting."""
    design = Design.of(name)
    for change in proposed_changes(design.spec):
        try:
            changed = Design.of(design, change.settings).spec
        except sengu.SpecError:
            continue
        assert {*change.new_hosts} == changed.hosts.keys() - design.spec.hosts.keys(), change.text
        assert change.adds_site == bool({*changed.sites} - {*design.spec.sites}), change.text
        assert change.changes_topology or changed.hosts == design.spec.hosts, change.text
        assert change.needs_power_control == ("out-of-band" in str(change.settings)), change.text
