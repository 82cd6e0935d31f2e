"""What the steps reduce and raise comes from the annual estimates, by fault."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from sengu.experiments.advice.effects import credit
from sengu.experiments.advice.effects.credit import (
    Credit,
    judge_groups,
    select_first_step,
    select_steps,
)
from sengu.experiments.advice.effects.residual import (
    RemainingCost,
    Residual,
    _find_rated_fault,
)
from sengu.experiments.advice.effects.rises import find_rises
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.changes import is_reduced, measure_alike
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.assessment.verdict.failovers import Failover
from sengu.experiments.assessment.verdict.survival import Survival, select_slowest
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.failure_modes import QUICK_RESTART
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.target_roles import TargetRole
from sengu.experiments.text.advice.proposals import describe_steps, describe_unfixed
from sengu.experiments.text.advice.remaining import describe_residual
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import make_outcome, year_with

TWO_SITES = parse_design("{hosts: {a: east, b: west}, redis: [a, b], applications: {web: [a]}}")
NOTHING_LEFT = Residual((), Survival(TWO_SITES.spec), ())
STEPS = tuple(PlanStep(Remedy(ProposedChange(text, ())), (), None) for text in "ABC")


def year_of(noise=1, **total_downtime_s):
    """Return an estimate with the downtime of each cause, known to ``noise`` percent."""
    faults = []
    for cause, seconds in total_downtime_s.items():
        (fault,) = year_with(total_downtime_s=seconds).faults
        source = IncidentSource(cause, "a", 1.0)
        faults.append(fault._replace(source=source, errors=noise * fault.errors))
    return YearlyTotal(tuple(faults), sample_size=1000)


def pauses(total_downtime_s, target="a", *, is_severe=True):
    source = IncidentSource("pause", target, 1.0)
    return HarmGroup(source, "outage", is_severe, total_downtime_s, (), (target,))


def wait(seconds, serving="by itself", failover_s=None):
    return Consequences(seconds, 0, 0, serving, "never gone", "by itself", failover_s=failover_s)


@pytest.mark.parametrize(
    ("after", "groups_after", "expected"),
    [
        (year_of(pause=100, crash=900), [pauses(40)], "falls"),
        (year_of(pause=100), [pauses(40, is_severe=False)], "falls"),
        (year_of(pause=100, noise=500), [pauses(40)], "seems to fall"),
        (year_of(pause=1000), [pauses(400)], "persists"),
        (year_of(pause=400), [pauses(400)], "persists"),
        (year_of(pause=1000, noise=30), [pauses(400)], "unknown"),
        (year_of(pause=1000), [pauses(400, "b")], "unknown"),
    ],
    ids=["less", "shorter", "noisy", "same", "other incidents", "same but noisy", "moved"],
)
def test_a_finding_is_judged_by_its_own_fault(monkeypatch, after, groups_after, expected):
    """A step would get credit for another finding's gain, or be denied its own."""
    monkeypatch.setattr(credit, "group_incidents", lambda year: groups_after)
    effect = AnnualEffect(year_of(pause=1000, crash=100), after)
    assert judge_groups([pauses(400)], effect) == expected


@pytest.mark.parametrize(
    ("amounts", "expected"),
    [
        ([1200, 0, 800, 0, 400], (1, 3)),
        ([1200, 0, 400, 0, 800], (3, 1)),
        ([1200, 60, 160, 1100, 60], (2,)),
        ([1200, 0, 0, 0], ()),
        ([600, 2, 2, 1000], (2,)),
        ([100, 100, 100, 300], ()),
        ([0, 0, 0, 0], ()),
    ],
)
def test_only_a_step_that_a_finding_needs_is_credited(amounts, expected):
    """A user would skip one of two steps that a finding needs, or buy a site that it does not.

    The amounts are today's harm, that with all steps, and that without each step in turn.
    """
    assert select_steps(*amounts) == expected


def test_a_finding_has_one_step_in_json():
    """A finding would not name the one step that gains most."""
    credits = {1: Credit(is_reduced=True, steps=(2, 1)), 2: Credit(is_reduced=True)}
    plan = AdvicePlan(STEPS, credits=credits)
    assert plan.reduced_by == {1: 2, 2: 3}
    titles = [step.title for step in describe_steps(plan)]
    assert titles == ["A (finding 1).", "B (finding 1).", "C."]
    assert [*describe_unfixed(plan)] == ["Together, the steps reduce finding 2."]


@pytest.mark.parametrize(("persists", "words"), [(True, "reduces"), (False, "clearly reduces")])
def test_a_denial_needs_evidence(persists, words):
    """An imprecise estimate would pass for proof that no step helps."""
    finding = Finding("outage", "", "", "a cause", make_outcome("down a", wait(90)))
    plan = AdvicePlan(STEPS, findings=[finding], credits={1: Credit(persists=persists)})
    (text,) = describe_unfixed(plan)
    assert text == f"No step {words} finding 1."


def test_outages_that_a_trial_cuts_off_are_equal():
    """609 s against 607 s would deny a gain, although both outages last until an operator acts."""
    before = make_outcome("hang a", *[wait(607, "by a person")] * 4)
    after = make_outcome("hang a", wait(609, "by a person"), *[wait(20)] * 3)
    assert is_reduced(before, after, "outage")

    later = make_outcome("hang a", *[wait(250, "by a person")] * 4)
    assert not is_reduced(before, later, "outage")

    ended = make_outcome("hang a", replace(wait(250, "by a person"), mended=True))
    assert measure_alike("outage", before, ended)[1] == [250]


def test_a_rise_is_found_although_the_total_falls():
    """A step would turn a harmless crash into an outage, and only its gain would be printed."""
    before = year_of(pause=400, crash=8, cut=100, stall=1)
    after = year_of(pause=40, crash=84, cut=101, stall=3, reboot=30)
    assert [rise.text for rise in find_rises(AnnualEffect(before, after))] == [
        "The steps raise the downtime due to crash from 8 s to 84 s a year.",
        "The steps raise the downtime due to reboot from none to 30 s a year.",
    ]


COST = "Remaining cost of step 1: when mysql on a crashes"


@pytest.mark.parametrize(
    ("sources", "harm", "ends", "line"),
    [
        (("crash",), "outage", "after repair", None),
        (
            ("crash",),
            "outage",
            "by a person",
            f"{COST} (a rare fault), users are down until an operator acts.",
        ),
        (
            ("hang",),
            "outage",
            "after repair",
            f"{COST} (a rare fault), users are down until it is repaired or worked around.",
        ),
        ((), "outage", "after repair", "The steps make 1 more fault worse; see --all."),
        ((), "lost writes", "by itself", f"{COST} (no rate), no write is lost."),
    ],
)
def test_a_rise_replaces_the_trials_of_its_fault(sources, harm, ends, line):
    """One cost would be printed twice, or a mean would hide an outage that needs an operator."""
    outcome = make_outcome("kill mysql@a", wait(600, ends))
    roles = (TargetRole(outcome.mode.fault),)
    regression = Regression(outcome, INITIAL, roles, is_serious=True, harm=harm, is_rare=True)
    cost = RemainingCost(1, regression, has_rate=bool(sources), sources=sources)
    rises = find_rises(AnnualEffect(year_of(crash=8), year_of(crash=84)))
    residual = NOTHING_LEFT._replace(rises=rises, costs=(cost,))

    _, rise, *costs = describe_residual(residual)
    assert rise == "The steps raise the downtime due to crash from 8 s to 84 s a year."
    assert costs == ([line] if line else [])
    assert len(residual.to_json()["costs"]) == 1


@pytest.mark.parametrize(
    ("restart", "kind"), [("100ms", "kill"), ("1s", "kill"), ("30s", QUICK_RESTART)]
)
def test_a_quick_restart_has_the_rate_of_a_supervised_crash(restart, kind):
    """The cost of every other crash would be called a bad moment with no rate."""
    design = parse_design(
        f"hosts: [a, b]\nredis: {{kv: {{master: a, replicas: [b], restart: {restart}}}}}\n"
        "applications: {web: [a]}"
    )
    fault = Fault(QUICK_RESTART, "process", ("redis", "a"))
    assert _find_rated_fault(fault, design.spec).kind == kind


@pytest.mark.parametrize(
    ("trial", "verb", "ending"),
    [
        (
            wait(1320, failover_s=1300),
            "recovers from",
            "site, but a failover from db1 takes 22 min.",
        ),
        (wait(1320), "recovers from", "site, but users wait 22 min without db1."),
        (wait(240, failover_s=200), "survives", "site."),
    ],
)
def test_a_slow_failover_qualifies_the_survival(trial, verb, ending):
    """A design would be said to survive a loss, and its users would wait 22 minutes."""
    outcome = make_outcome("down db1", trial)
    slowest = select_slowest([Failover(outcome)])
    residual = NOTHING_LEFT._replace(survival=Survival(TWO_SITES.spec, slowest=slowest))
    (survival,) = describe_residual(residual)
    assert survival == f"Then it {verb} the loss of any host or {ending}"


@pytest.mark.parametrize(
    ("lost_writes", "expected"),
    [("falls", "The steps reduce finding 1 only in part."), ("persists", "No step reduces")],
)
def test_a_split_brain_that_loses_fewer_writes_is_partly_reduced(
    monkeypatch, lost_writes, expected
):
    """A problem would be called not reduced, although all its lost writes vanish."""
    trends = {"split brain": "persists", "lost writes": lost_writes}
    monkeypatch.setattr(credit, "judge_groups", lambda groups, effect: trends[groups[0].harm])
    groups = [SimpleNamespace(harm=harm) for harm in trends]
    finding = SimpleNamespace(
        annual=SimpleNamespace(group=groups[0]),
        groups=groups,
        reason="two masters",
        inherent="",
    )
    effect = AnnualEffect(year_of(pause=1), year_of(pause=1))

    credits = {1: credit.credit_steps(finding, None, [()], effect, None)}
    (sentence,) = describe_unfixed(AdvicePlan(STEPS, effect, [finding], credits))
    assert sentence.startswith(expected)


def test_of_two_steps_that_each_suffice_the_first_is_credited():
    """Fencing and a read-only start would both be lesser steps, and the split brain have none."""
    assert select_steps(100, 0, 0, 0, 0) == ()
    assert select_first_step(100, 95, 0, 0) == (2,)
    assert select_first_step(100, 100, 100) == ()
