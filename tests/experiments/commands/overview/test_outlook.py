"""The first screen's few rows, and its statements on what gets worse and what remains."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

import sengu
from sengu.experiments.advice.effects.credit import Credit
from sengu.experiments.advice.effects.final_survival import find_final_survival
from sengu.experiments.advice.effects.residual import RemainingCost, Residual, find_residual
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.costs import assign_final_costs
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.assess import assess_faults
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import find_regression
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.harm_coverage import HarmCoverage, UnexplainedSource
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.text.advice.brief_changes import format_advice
from sengu.experiments.text.advice.brief_outlook import format_outlook
from sengu.models.base.system import ProposedChange
from tests.support.made_up_trials import (
    DOWN,
    HALF_DOWN,
    MOVED,
    NONE,
    QUICK,
    SLOW,
    SPLIT,
    TWO,
    build_evaluator,
    judge,
    outage,
    outcomes_of,
)
from tests.support.single_faults import survey

LOSS = outage(20, lost=4000)
LATE_SPLIT = replace(SPLIT, splits_after_repair=True)


@pytest.fixture(autouse=True)
def _use_long_lines(monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")


def make_plan(survival):
    """Return a plan of one step, which ends with this verdict."""
    step = PlanStep(Remedy(ProposedChange("Do it", ())), (), example=None)
    return AdvicePlan((step,), residual=Residual((), survival, ()))


def summarise(before, after=None, examples=(), design=TWO):
    """Return the outlook and the plan for verdicts on made-up trials."""
    findings = []
    for name, placement in examples:
        (outcome,) = outcomes_of(design, {name: [NONE]})
        fault = outcome.mode.fault
        findings.append(SimpleNamespace(outcome=outcome, fault=fault, placement=placement))

    plan = make_plan(after.survival) if after else AdvicePlan()
    return BeforeAfter(build_evaluator(design), before, findings).summarise(plan), plan


def read_rows(verdict, **options):
    outlook, _ = summarise(verdict, **options)
    return {line.label: line.texts[0] for line in outlook.table.lines}


def read_statements(before, after=None, coverage=()):
    lines = "\n".join(format_outlook(*summarise(before, after), coverage)).splitlines()
    return [" ".join(line.split()) for line in lines]


@pytest.mark.parametrize(
    ("initial", "moved", "text"),
    [
        ([QUICK], [outage(25)], "20 s"),
        ([QUICK], [outage(90)], "20 s; 90 s if b is master"),
        ([QUICK] * 99 + [DOWN], [QUICK], "20 s"),
        ([QUICK], [QUICK] * 6 + [SLOW], "20 s; 16 min in 1 of 7 if b is master"),
        ([outage(114)] * 55 + [SLOW] * 45, [QUICK], "114 s; 16 min in 45 %"),
        (
            [outage(200)] * 60 + [outage(450)] + [SLOW] * 39,
            [QUICK],
            "200 s; over 5 min in 40 %",
        ),
        ([LOSS] * 6 + [SLOW], [QUICK], "20 s, 4,000 writes lost; 16 min in 1 of 7"),
        ([QUICK], [LOSS] * 6 + [DOWN], "20 s; down in 1 of 7 if b is master"),
        ([QUICK] * 6 + [SPLIT], [DOWN], "20 s; two masters in 1 of 7"),
        ([SPLIT], [SPLIT], "20 s, then two masters"),
        ([LATE_SPLIT], [LATE_SPLIT], "20 s, two masters after the repair"),
        ([DOWN] * 3 + [QUICK], [QUICK], "down, in 3 of 4"),
        ([QUICK], [DOWN], "20 s; down if b is master"),
        ([QUICK], [SPLIT], "20 s; 20 s, then two masters if b is master"),
        ([SPLIT], [DOWN], "20 s, then two masters; down if b is master"),
        (
            [DOWN],
            [outage(1800, "after repair", lost=750)],
            "down; also 750 writes lost if b is master",
        ),
        ([HALF_DOWN], [DOWN], "half down; down if b is master"),
    ],
)
def test_a_cell_has_todays_outcome_and_the_gravest_other(initial, moved, text):
    """The death of the master would seem harmless because the file names the better host."""
    verdict = judge({"down a": initial, "down b": [NONE]}, {"down b": moved})
    assert read_rows(verdict) == {"shop's master dies": text}


def test_the_examples_follow_the_masters_and_repeat_no_row():
    """A finding's fault would have no row, or the row of a replica, which shows no harm."""
    initial = {"down a": [QUICK], "down b": [NONE], "down west": [NONE], "kill redis@a": [NONE]}
    moved = {"down b": [QUICK], "down west": [DOWN], "kill redis@b": [LOSS]}
    examples = [("kill redis@b", MOVED), ("down b", MOVED), ("down west", MOVED)]

    assert read_rows(judge(initial, moved), examples=examples) == {
        "shop's master dies": "20 s",
        "shop's redis crashes": "no outage; 20 s, 4,000 writes lost if b is master",
        "site west is lost": "no outage; down if b is master",
    }


def test_of_many_stores_the_worst_have_a_row():
    """Ten stores would fill the screen, or leave no row for a finding."""
    stores = {f"s{number}": [f"m{number}", f"r{number}"] for number in range(6)}
    design = sengu.parse_design(
        f"{{hosts: ['m[0-5]', 'r[0-5]', w], redis: {stores}, applications: {{web: [w]}}}}"
    )
    trials = {f"down m{number}": [DOWN if number == 4 else QUICK] for number in range(6)}
    verdict = judge(trials | {"down w": [DOWN]}, design=design)

    labels = list(read_rows(verdict, examples=[("down w", INITIAL)], design=design))
    assert labels == ["s4's master dies", "s0's master dies", "w dies"]


@pytest.mark.parametrize(
    ("fault", "before", "after", "text"),
    [
        ("hang c", [QUICK], [DOWN], "users are down when c hangs"),
        ("hang c", [QUICK], [DOWN] + [QUICK] * 3, "users are sometimes down when c hangs"),
        ("hang c", [QUICK], [HALF_DOWN], "half of the users are down when c hangs"),
        ("hang c", [QUICK], [SLOW], "users wait over 5 min when c hangs"),
        ("hang c", [QUICK], [outage(90)], "users wait 1.5 min instead of 20 s when c hangs"),
        ("hang c", [QUICK], [LOSS], "4,000 writes are lost when c hangs"),
        (
            "down c",
            [NONE],
            [SPLIT],
            "there are two masters when c returns from an outage (once in 5 years)",
        ),
    ],
)
def test_a_fault_that_gets_worse_is_stated_once(fault, before, after, text):
    """The advice would hide its price, since the table has no row for that fault."""
    statements = read_statements(judge({fault: before}), judge({fault: after}))
    assert statements == [f"Worse With the changes, {text}."]


def test_an_outage_that_stops_more_users_is_stated():
    """A cut that stops all users after a failover would go unnamed, as another placement did so."""
    other = MOVED._replace(host="c")
    verdicts = []
    for moved in (HALF_DOWN, DOWN):
        trials = {INITIAL: [HALF_DOWN], other: [DOWN], MOVED: [moved]}
        tables = {key: outcomes_of(TWO, {"cut east-west": trials[key]}) for key in trials}
        verdicts.append(design_verdict(TWO.spec, tables[INITIAL], [], evidence=tables))

    assert read_statements(*verdicts)[0] == (
        "Worse With the changes, all users, not just half, are down when east-west is cut, "
        "with b as master."
    )


def test_the_gravest_three_are_stated_and_the_others_counted():
    """A longer wait would displace an outage, or a fault that gets worse would vanish."""
    after = {"hang b": [outage(90)], "hang c": [SLOW], "hang d": [DOWN], "isolate d": [SPLIT]}
    *stated, count = read_statements(judge(dict.fromkeys(after, (QUICK,))), judge(after))

    assert [line.rpartition(" when ")[2] for line in stated] == [
        "d is isolated.",
        "d hangs.",
        "c hangs.",
    ]
    assert count == "The steps make 1 more fault worse."


def test_lines_that_differ_only_by_the_store_are_merged():
    """The same shutdown would take two of the three lines, and hide another fault."""
    design = sengu.Design.of(TWO, ["redis.cart={master: c, replicas: [d]}"])
    after = {"stop-all cart": [DOWN], "stop-all shop": [DOWN], "hang c": [SLOW], "hang d": [SLOW]}
    verdicts = judge(dict.fromkeys(after, (QUICK,)), design=design), judge(after, design=design)
    outlook, plan = summarise(*verdicts, design=design)

    first, *others = "\n".join(format_outlook(outlook, plan, ())).splitlines()
    assert first.endswith("when all servers of cart or shop are shut down and started again.")
    assert [line.rpartition(" when ")[2] for line in others] == ["c hangs.", "d hangs."]


def test_the_likeliest_fault_is_always_stated():
    """A fault that the profile lacks would hide one that it has, or a new split brain would go."""
    after = {"down c": [outage(90)], "hang c": [DOWN], "hang d": [DOWN], "isolate d": [SPLIT]}
    after["hang b"] = [DOWN]
    before = judge(dict.fromkeys(after, (QUICK,)))
    first, _, last, count, _remaining = read_statements(before, judge(after))

    assert first.endswith("two masters when d is isolated.")
    assert last.endswith("when c dies (once in 5 years).")
    assert count == "The steps make 2 more faults worse."


def test_only_one_outage_of_a_step_is_stated(monkeypatch):
    """One step's outages would fill the lines, and hide what another step makes worse."""

    def blame(self, effect, plan):
        return effect._replace(step=2 if effect.fault.kind == "stop-all" else 1)

    monkeypatch.setattr(BeforeAfter, "_blame_step", blame)
    after = {"hang c": [DOWN], "hang d": [DOWN], "isolate d": [SPLIT], "stop-all shop": [DOWN]}
    *stated, count, _remaining = read_statements(
        judge(dict.fromkeys(after, (QUICK,))), judge(after)
    )

    assert sum("hangs" in line for line in stated) == 1
    assert any(line.endswith("two masters when d is isolated.") for line in stated)
    assert stated[-1].startswith("After step 2, users are down when all servers")
    assert count == "The steps make 1 more fault worse."


def test_a_loss_of_writes_in_place_of_an_outage_is_stated():
    """The screen would hide a new loss of writes, because the fault is no worse overall."""
    before, after = (judge({"isolate c": [trial]}) for trial in (DOWN, LOSS))
    (old,), (new,) = (outcomes_of(TWO, {"isolate c": [trial]}) for trial in (DOWN, LOSS))
    evaluator = build_evaluator()
    cost = RemainingCost(1, find_regression(old, new, INITIAL, TWO.spec, evaluator.rates), True)
    plan = replace(make_plan(after.survival), residual=Residual((), after.survival, (cost,)))

    outlook = BeforeAfter(evaluator, before, []).summarise(plan)
    (line,) = format_outlook(outlook, plan, ())
    assert line.endswith("After step 1, 4,000 writes are lost when c is isolated.")


def test_the_steps_are_blamed_only_for_a_loss_that_was_survived():
    """A step would be blamed for an outage that the design has today, or not for a new one."""
    final = judge({"down west": [HALF_DOWN]}, {"down west": [HALF_DOWN]})
    (remaining,) = read_statements(final, final)
    (worse,) = read_statements(judge({"down west": [NONE]}, {"down west": [HALF_DOWN]}), final)

    assert remaining == "Remaining When west is lost, half of the users are down."
    assert worse == "Worse With the changes, half of the users are down when west is lost."


def test_without_steps_the_fatal_faults_are_listed():
    """A fatal loss would be on no screen, or a rare one would read as certain."""
    initial = {"down c": [DOWN], "down d": [DOWN], "down west": [NONE], "hang c": [DOWN]}
    initial["down east"] = [QUICK] * 99 + [DOWN]
    assert read_statements(judge(initial, {"down west": [SPLIT]})) == [
        "Fatal When west returns from an outage that began with b as master, "
        "there are two masters.",
        "When c or d dies, users are down.",
        "Recovery can also fail when site east is lost, or in 1 other case.",
    ]


def test_no_count_hides_a_site_that_is_left_to_an_operator():
    """The screen would not say that the plan relies on an operator when a site is lost."""
    trials = {"down a": [SPLIT], "down b": [HALF_DOWN], "down c": [DOWN], "down d": [DOWN]}
    trials["down west"] = [outage(2400, "by a person", unserved=HALF_DOWN.unserved)]
    *stated, last = read_statements(judge(trials))

    assert not any("west" in line for line in stated)
    assert last == "The loss of west needs an operator."


def test_no_count_hides_a_split_brain():
    """A count of other cases would be all that is said of two masters."""
    trials = {"down c": [DOWN], "hang c": [DOWN], "hang d": [DOWN], "hang a": [SPLIT]}
    _, split, others = read_statements(judge(trials))
    assert split == "There can be two masters when a hangs."
    assert others == "Recovery can fail in 2 other cases."

    faults = [f"{kind} {host}" for kind in ("hang", "isolate") for host in "cd"]
    before, after = (judge(dict.fromkeys(faults, (trial,))) for trial in (QUICK, SPLIT))
    assert "The steps make 1 more fault worse (1 with two masters)." in read_statements(
        before, after
    )


def test_a_loss_that_is_fatal_anyway_can_get_worse_after_failovers():
    """A step that turns 3 s into half an hour once two masters have moved would have no price."""
    design = sengu.parse_design("""
        hosts: {east: [a, b, s], west: [c, d]}
        redis: {one: [a, c], two: [b, d]}
        sentinel: {one: [a, c, s], two: [b, d, s]}
        applications: {web: {instances: [s, c], stores: [one, two]}}
    """)
    evaluator = build_evaluator(design)
    before = assess_faults(
        FixEvaluator(design, map, survey(design, "down a", "down b", "down east"))
    )
    settings = ("redis.one.min-replicas-to-write=1",)
    after = find_final_survival(evaluator, settings)
    plan = make_plan(after)
    plan = replace(plan, steps=(plan.steps[0]._replace(settings=settings),))

    outlook = BeforeAfter(evaluator, before.verdict, []).summarise(plan)
    worse = {effect.fault.name: effect for effect in (*outlook.worse, *outlook.more_worse)}
    assert worse["down east"].placement.moves == {"one": "c", "two": "d"}
    assert "down east" in [effect.fault.name for effect in outlook.fatal_losses]


def test_other_fatal_faults_are_named_by_kind():
    """The screen would only count the faults that still need an operator, or fill up with them."""
    rare = [QUICK] * 99 + [DOWN]
    (line,) = read_statements(judge(dict.fromkeys(["hang c", "hang d"], rare)))
    assert line.endswith("fail when c or d hangs.")

    names = "hang c", "hang d", "isolate c", "cut east-west"
    (line,) = read_statements(judge(dict.fromkeys(names, rare)))
    assert line.endswith("fail when east-west is cut, or in 3 other cases.")


def test_a_harm_without_a_finding_names_its_largest_source():
    """The largest figure of the screen would have no explanation at all."""
    gap = UnexplainedSource("zone-cut", "east-west is cut", share=0.8)
    coverage = [HarmCoverage(DOWNTIME, 0.6, gap), HarmCoverage(WRITES_LOST, 0.1, gap)]
    (line,) = read_statements(judge({"down c": [NONE]}), coverage=coverage)
    assert "most of the lost writes" in line and "80 %" in line and "east-west is cut" in line


def test_the_step_that_makes_a_loss_fatal_is_found_by_simulation():
    """The user would leave out the wrong step, or not learn how often its price is paid."""
    design = sengu.parse_design("{hosts: [a, b, w], redis: {db: [a, b]}, applications: {web: [w]}}")
    evaluator = build_evaluator(design)
    first = ("redis.db.appendonly=yes",)
    second = (*first, "redis.db.min-replicas-to-write=1")
    third = (*second, "redis.db.repl-timeout=50s")
    before = SimpleNamespace(survival=find_final_survival(evaluator, ()))
    remedy = Remedy(ProposedChange("Do it", ()))
    steps = tuple(PlanStep(remedy, settings, example=None) for settings in (first, second, third))
    steps = assign_final_costs(evaluator, steps)
    plan = AdvicePlan(steps, residual=find_residual(evaluator, steps))

    outlook = BeforeAfter(evaluator, before, []).summarise(plan)
    text = next(format_outlook(outlook, plan, ()))
    assert "After step 2, users are down when b dies (once in 5 years)." in text


def test_a_harm_in_a_new_placement_begins_with_the_step_that_adds_the_replica():
    """The user would not learn which step lets that host become master."""
    replica = ("redis.shop.replicas=[b, c]",)
    design = sengu.Design.of(TWO, replica)
    trials = {INITIAL: [NONE], Placement("shop", "c"): [SLOW]}
    tables = {key: outcomes_of(design, {"down c": trials[key]}) for key in trials}
    plan = make_plan(design_verdict(design.spec, tables[INITIAL], [], evidence=tables).survival)
    (step,) = plan.steps
    plan = replace(plan, steps=(step, step._replace(settings=replica)))

    outlook = BeforeAfter(build_evaluator(), judge({"down c": [NONE]}), []).summarise(plan)
    (text,) = format_outlook(outlook, plan, ())
    assert text == "Worse  After step 2, users wait over 5 min when c dies as master."


@pytest.mark.parametrize(("after", "reason"), [(QUICK, "(for A)"), (DOWN, "(partly for A)")])
def test_a_step_is_only_partly_for_a_loss_that_stays_fatal(after, reason):
    """A step would seem to cure the loss that the same screen lists as remaining."""
    (outcome,) = outcomes_of(TWO, {"down west": [DOWN]})
    finding = describe_harm(outcome, "outage", TWO.spec, INITIAL)
    verdict = judge({"down west": [after]})
    credits = {1: Credit(is_reduced=True, steps=(1,))}
    plan = replace(make_plan(verdict.survival), findings=[finding], credits=credits)
    assert f"Do it {reason}." in " ".join(" ".join(format_advice(plan, verdict)).split())


@pytest.mark.parametrize(
    ("setting", "fault", "wider_fault", "label"),
    [
        ("hosts.d=north", "cut east-west", "partition west", "east-west is cut"),
        ("hosts.d=east", "down a", "down east", "shop's master dies"),
    ],
)
def test_a_row_shows_the_fault_that_it_names(setting, fault, wider_fault, label):
    """If this fails, a fault gets the outcome of a wider one, which it equals only today."""
    today = TWO.set("hosts.d", "west")
    changed = sengu.Design.of(today, [setting])
    before = judge({fault: [DOWN]}, design=today)
    after = judge({fault: [QUICK], wider_fault: [SPLIT]}, design=changed)

    outlook, _ = summarise(before, after, examples=[(fault, INITIAL)], design=today)
    assert {line.label: line.texts for line in outlook.table.lines} == {label: ("down", "20 s")}
