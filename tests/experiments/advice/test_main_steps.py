"""The main steps: those that reduce a finding, and those that they need."""

from dataclasses import replace

import pytest

from sengu.experiments.advice.effects.credit import Credit
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.commands.assess.export import export_step
from sengu.experiments.display.rendering import render_text
from sengu.experiments.text.advice.brief_changes import format_advice
from sengu.experiments.text.advice.proposals import describe_steps
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange


def plan_of(credited: tuple[int, ...], needs: dict[int, int], count: int = 4) -> AdvicePlan:
    """Return steps of which some reduce a finding, and some need a later one."""
    steps = []
    for number in range(1, count + 1):
        change = ProposedChange(f"Set option {number}", (f"option{number}=yes",))
        step = PlanStep(Remedy(change), change.settings, example=None)
        steps.append(step._replace(completed_by=needs.get(number, 0)))
    return AdvicePlan(tuple(steps), credits={1: Credit(is_reduced=True, steps=credited)})


@pytest.mark.parametrize(
    ("credited", "needs", "main"),
    [
        ((), {}, ()),
        ((3, 2), {}, (2, 3)),
        ((1,), {1: 3}, (1, 3)),
        ((1,), {1: 2, 2: 4}, (1, 2, 4)),
        ((3,), {1: 3, 2: 4}, (3,)),
    ],
)
def test_main_steps_reduce_a_finding_or_are_needed(credited, needs, main) -> None:
    """If this fails, a reader who applies only the main steps could make a loss fatal."""
    plan = plan_of(credited, needs)
    exported = [export_step(step) for step in describe_steps(plan)]

    assert plan.main_steps == main
    assert tuple(step["step"] for step in exported if step["is_main"]) == main


def test_the_companions_of_a_main_step_are_main_steps() -> None:
    """If this fails, automatic failover is marked, but not the fencing without which it harms."""
    plan = plan_of(credited=(4,), needs={})
    first, second, third, last = plan.steps
    joint = {"joint_fix": last.settings}
    steps = (first, second._replace(**joint), third, last._replace(**joint))
    assert replace(plan, steps=steps).main_steps == (2, 4)


def test_the_screen_marks_the_main_steps_in_their_order() -> None:
    """If this fails, all steps look equal, or the mark moves the text and costs lines."""
    screen = render_text(format_advice(plan_of(credited=(2,), needs={2: 4}), verdict=None))
    assert screen.strip().splitlines() == [
        "Changes, in this order (* marks the steps that matter most)",
        "1  Set option 1.",
        "2* Set option 2 (for A; needs step 4).",
        "3  Set option 3.",
        "4* Set option 4 (for step 2).",
    ]


def test_the_screen_counts_the_options_that_a_step_does_not_name() -> None:
    """If this fails, a reader would take the sentence for the whole step."""
    first = ProposedChange("Add Sentinels", ("a=1",), further_options=("quorum", "restart"))
    second = ProposedChange("Add a script", ("b=1",), further_options=("fall",))
    change = combine(first, second)
    plan = AdvicePlan((PlanStep(Remedy(change), change.settings, example=None),))

    screen = render_text(format_advice(plan, verdict=None))
    assert "1  Add Sentinels; add a script (--all has 3 more options)." in screen


@pytest.mark.parametrize(("count", "reason"), [(5, " (for a faster failover)"), (6, "")])
def test_a_long_plan_explains_only_its_main_steps_and_safeguards(count, reason) -> None:
    """If this fails, the reasons of lesser steps take the room of the warnings below them."""
    plan = plan_of(credited=(1,), needs={}, count=count)
    main, lesser, safeguard, *others = plan.steps
    lesser = lesser._replace(shortens_failover=True)
    safeguard = safeguard._replace(survives_restart=True)
    plan = replace(plan, steps=(main, lesser, safeguard, *others))

    assert render_text(format_advice(plan, verdict=None)).strip().splitlines()[1:4] == [
        "1* Set option 1 (for A).",
        f"2  Set option 2{reason}.",
        "3  Set option 3 (to fail over after a restart).",
    ]
