"""One run gives the whole advice, says each change once, and names what it has rejected."""

from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.confirmation import estimate_final_effect
from sengu.experiments.advice.search.incident_sample import Case
from sengu.experiments.advice.search.race import Race
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.advice.steps.vetoes import Veto, select_vetoes
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator, merge_changes
from sengu.experiments.assessment.candidates.changes import omit_applied, proposed_changes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.text.advice.report import format_changes
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange

DESIGNS = Path(__file__).parent / "designs"
SHOP = Design.of(DESIGNS / "my-design.yaml")
PERSIST = ProposedChange("Persist", ("redis.shop.appendonly=yes",))
MOVE = ProposedChange("Move c", ("hosts.c.site=north",), adds_site=True)
GUARD = ProposedChange("Guard", ("redis.shop.min-replicas-to-write=1",))


def make_step(change):
    return PlanStep(Remedy(change), change.settings, None)


def make_sample(downtimes_s):
    """Return a sample from the downtime of each source, after 0, 1 and more settings."""

    def measure(settings, base=(), numbers=None):
        return np.array([[row[len(settings)], 0.0, 0.0] for row in downtimes_s.values()])

    cases = [Case(INITIAL, Injection(source, None, (), 0)) for source in downtimes_s]
    exposures_s = [900] * len(cases)
    return SimpleNamespace(
        settings=(), cases=cases, measure=measure, exposures_s=exposures_s, priorities=NO_PRIORITIES
    )


@pytest.mark.slow
def test_a_loss_of_all_data_hides_no_other_harm():
    """The steps of a later pass would have the settings, or the year, of another design."""
    rates = {
        "crash": {"fault": "kill", "on": "stores", "mtbf": "3y"},
        "cut": {"fault": "cut", "on": "site-paths", "mtbf": "5y", "mttr": "1h"},
    }
    profile = sengu.profile({"faults": rates}).spec
    design = Design.of(SHOP, ['redis.shop.save=""'])
    faults = analyse_design(design, trials=1, workers=1, profile=profile)
    drafts = []
    plan = plan_changes(
        faults._evaluator,
        faults._analysis.findings,
        faults._year,
        drafts.append,
        with_details=False,
    )

    assert plan.effect.after.mean_of("split_brain_s") < 5
    assert plan.effect == estimate_final_effect(faults._evaluator, plan.settings)
    for draft in drafts:
        assert set(draft.settings) == set(merge_changes(step.remedy.change for step in draft.steps))


@pytest.mark.parametrize(
    ("site_of_a", "change", "gain_s"),
    [("west", PERSIST, 70), ("east", PERSIST, 0), ("west", MOVE, 0)],
    ids=["one site", "two sites", "a new site"],
)
def test_outages_of_the_only_site_do_not_raise_the_threshold(site_of_a, change, gain_s):
    """A setting would have to save a tenth of outages that no setting can shorten."""
    design = Design.of(SHOP, [f"hosts.a.site={site_of_a}"])
    sample = make_sample({"outage west": (900, 900), "pause a": (100, 30)})
    race = Race(sample, ChangedEvaluator(FixEvaluator(design, map), ()), set(), host_price_s=60)
    assert race.measure_gain_s(change) == gain_s


def test_a_step_lists_only_what_is_new():
    """A step would repeat the instruction and the needs of an earlier one."""
    change = combine(combine(MOVE, PERSIST), GUARD)
    new = omit_applied(change, MOVE.settings, Design.of(SHOP, MOVE.settings).spec)
    assert new == combine(PERSIST, GUARD)
    assert omit_applied(change, (), SHOP.spec) == change


def test_a_step_omits_the_applied_part_of_one_action():
    """A step would ask for two options, of which an earlier step has set one."""
    both = ProposedChange("Guard and persist", (*GUARD.settings, *PERSIST.settings))
    new = omit_applied(both, GUARD.settings, Design.of(SHOP, GUARD.settings).spec)
    assert new.text == "Set appendonly to yes in Redis shop"


def test_a_shared_action_is_listed_once():
    """A change would move the monitor twice, since its fencing includes that move."""
    changes = proposed_changes(Design.of(DESIGNS / "no-persistence.yaml").spec)
    fence = next(change for change in changes if change.needs_power_control)
    assert combine(fence.actions[0], fence).text == fence.text


def test_only_vetoes_outside_the_plan_are_named():
    """A change would be both advised and rejected, or rejected twice."""
    relevant = Veto(MOVE, objection="negligible")
    vetoes = select_vetoes([Veto(PERSIST), Veto(MOVE), relevant], PERSIST.settings)
    assert vetoes == (relevant,)

    plan = AdvicePlan((make_step(PERSIST),), vetoes=vetoes)
    assert list(format_changes(plan, everything=True))[-2:] == [
        "-  Move c.",
        "   Why: it gains next to nothing over a year.",
    ]
    assert "Move c" not in " ".join(format_changes(plan))


@pytest.mark.slow
def test_a_harmful_first_fix_does_not_spoil_the_others():
    """Without operators, "start read-only" is rejected, and fencing would go with it."""
    design = sengu.parse_design("""
        hosts: {a: east, b: west, c: west, d: west}
        mysql: {db: [a, b]}
        mysqlfailover: {monitor: a}
        consul: [a, b, c]
        applications: {web: {instances: [d], stores: [db]}}
    """)
    rates = {
        "host-crash": {"fault": "down", "on": "hosts", "mtbf": "3y", "mttr": "20min"},
        "store-crash": {"fault": "kill", "on": "stores", "mtbf": "3y"},
        "site-outage": {"fault": "down", "on": "sites", "mtbf": "20y", "mttr": "1h"},
        "link-cut": {"fault": "cut", "on": "site-paths", "mtbf": "4y", "mttr": "20min"},
    }
    profile = sengu.profile({"faults": rates}).spec
    faults = analyse_design(design, trials=2, workers=1, profile=profile)
    findings = faults._analysis.findings
    plan = plan_changes(faults._evaluator, findings, faults._year, with_details=False)
    assert plan.effect.after.mean_of("split_brain_s") < 5
