"""The fields of the first screen are plain, aligned, and keep every condition."""

import re
from dataclasses import replace

import pytest

import sengu
from sengu.experiments.advice.effects.credit import Credit
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.assessment.verdict.verdict import DesignVerdict, design_verdict
from sengu.experiments.cli.output import show
from sengu.experiments.commands.assess.brief_remarks import (
    describe_blocking_errors,
    describe_decisive_assumptions,
)
from sengu.experiments.commands.overview.saving import list_warning_comments
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import caution, warn, warn_of_side_effect
from sengu.experiments.config_files.blocking_errors import BlockingError
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.display.rendering import Verbatim, render_text
from sengu.experiments.estimate.annual.amounts import write_downtime
from sengu.experiments.outcomes.clauses import describe_any
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.results.metrics import SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.spec.fault_names import is_named_by_user
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.text.advice.brief_changes import format_advice
from sengu.models.assembly.design.provenance import DECISIVE
from sengu.models.base.system import ChangeKind, ProposedChange
from tests.support.single_faults import make_trial, modes_of, outcome_rows, year_with

DESIGN = sengu.parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
VERDICT = DesignVerdict("", Survival(DESIGN.spec))


def make_plan(risks=()):
    """Return a plan of nine steps, the first of which needs the second."""
    remedy = Remedy(ProposedChange("Do it", ("a=1",)), steps=risks, added_hosts=1)
    step = PlanStep(remedy=remedy, settings=("a=1",), example=None)
    return AdvicePlan(steps=(step._replace(completed_by=2), *[step] * 8))


def print_advice(risks=()):
    return render_text(format_advice(make_plan(risks), VERDICT))


def test_values_share_a_column_and_a_command_stays_whole(monkeypatch, capsys):
    """A pipe would get escape codes, or a command that cannot be pasted."""
    monkeypatch.setenv("COLUMNS", "40")
    command = Verbatim("sengu [bold]" + " word" * 9)
    show(format_fields([Field("Why", ["long " * 7, "next"]), Field("Save", [command])]))

    assert capsys.readouterr().out.splitlines() == [
        "Why   long long long long long long long",
        "      next",
        f"Save  {command}",
    ]


def test_a_blocking_error_is_repeated_below_the_table():
    """After many steps, a user would read the table without the error that it omits."""
    error = BlockingError("rule", "Sentinel cannot authenticate", "", "", "")
    verdict = VERDICT._replace(errors=(error,))
    (line,) = describe_blocking_errors(make_plan(), verdict)
    assert line == "All this holds only once you fix: Sentinel cannot authenticate."
    assert not list(describe_blocking_errors(AdvicePlan(), verdict))


def test_a_decisive_guess_is_stated_and_no_host_is_called_harmless():
    """The table would state as a fact what the draft has only guessed."""
    design = DESIGN.set("provenance", {"uncertain": [f"the quorum{DECISIVE}"]})
    outcomes = [FaultOutcome(*modes_of(design, "down w"), "1h", 0, (make_trial(),))]
    verdict = design_verdict(design.spec, outcomes, [])

    (line,) = describe_decisive_assumptions(verdict)
    assert line == "The result of losing a host is inconclusive: sengu guessed the quorum."
    assert "any other host dies" not in outcome_rows(design, verdict)


@pytest.mark.parametrize(("last_setting", "is_printed"), [("b=1", False), ("c=1", True)])
def test_a_precaution_is_omitted_if_a_step_automates_it(last_setting, is_printed):
    """The screen would ask for the same thing twice, or omit what keeps the data safe."""
    change = ProposedChange("Do it", ("a=1",), precaution="take care", automated_by="b=1")
    step = PlanStep(Remedy(change), settings=("a=1", last_setting), example=None)
    assert (
        "Take care." in " ".join(format_advice(AdvicePlan(steps=(step,)), VERDICT))
    ) == is_printed


@pytest.mark.parametrize(
    ("fields", "change", "text"),
    [
        ({"fixed_rules": ("a-rule",)}, {}, "1  Do it (for the error a-rule)."),
        ({"shortens_failover": True}, {}, "1  Do it (for a faster failover)."),
        ({"cures_losses": True}, {}, "1  Do it (to survive the loss of a host or site)."),
        ({"reduced_harm": SPLIT_BRAIN.name}, {}, "1  Do it (against split brains)."),
        ({"reduced_harm": WRITES_LOST.name}, {}, "1  Do it (for fewer lost writes)."),
        ({}, {"kind": ChangeKind.WRITE_GUARD, "against": "lost writes"}, "1  Do it."),
        (
            {"fixed_rules": ("sentinel-forgets-to-ping",)},
            {"fixes_defect": "sentinel-forgets-to-ping"},
            "1  Do it.\n   Sentinel before 4.0.10 can miss a failed master.",
        ),
    ],
)
def test_a_reason_is_measured_or_needs_no_gain(fields, change, text):
    """A step would have to be taken on trust, or claim a gain that was only intended."""
    remedy = Remedy(ProposedChange("Do it", ("a=1",), **change))
    plan = AdvicePlan(steps=(PlanStep(remedy, ("a=1",), example=None, **fields),))
    assert render_text(format_advice(plan, VERDICT)).strip() == f"Change\n{text}"

    credits = dict.fromkeys((1, 3), Credit(is_reduced=True, steps=(1,)))
    credited = render_text(format_advice(replace(plan, credits=credits), VERDICT))
    assert "1  Do it (for A and C)." in credited


def test_a_step_keeps_its_purchase_and_its_precaution():
    """A step that can stop writes would look harmless, or minor risks would fill the screen."""
    risks = (caution("minor"), warn("in full", "take care"), warn_of_side_effect("aside"))

    advice = print_advice(risks)
    assert "1  Do it (needs 1 more host and step 2).\n   Take care.\n2  " in advice
    assert "minor" not in advice and "aside" not in advice

    comments = list(list_warning_comments(make_plan(risks)))
    assert comments[:4] == [
        "Step 1: Do it",
        "   - not simulated: minor",
        "   - in full",
        "   - aside",
    ]


@pytest.mark.parametrize(
    ("total_downtime_s", "cells"),
    [
        (89, r"89 s \(8\d to 9\d\)"),
        (5280, r"88 min \(8\d to \d\d\)"),
        (6360, r"106 min \(10\d to 1\d\d\)"),
        (36_000, r"10 h \(9\.\d to 10\)"),
    ],
)
def test_an_interval_has_the_unit_of_its_estimate(total_downtime_s, cells):
    """A reader would have to compare seconds with minutes."""
    assert re.fullmatch(cells, write_downtime(year_with(total_downtime_s=total_downtime_s)).join())


def test_a_process_is_named_without_fault_syntax():
    """The screen would need the reference of `inject`."""
    targets = [("mysql", "a"), ("redis", "a"), ("redis", "b")]
    faults = [Fault("kill", "process", names) for names in targets]
    assert describe_any(faults) == "process mysql on a, redis on a or b crashes"


@pytest.mark.parametrize("name", shipped("profile"))
def test_each_shipped_fault_has_a_plain_name(name):
    """The screen would print a key that the user has never seen."""
    profile = sengu.profile(name).spec
    assert not [key for key in (*profile.faults, *profile.planned) if is_named_by_user(key)]


def test_a_step_that_can_stop_writes_needs_care():
    """min-replicas-to-write would be advised without a word on its refusals."""
    before = DESIGN.set("redis.db.replicas", ["w"])
    after = before.set("redis.db.min-replicas-to-write", 1)
    comments = " ".join(list_warning_comments(make_plan(list_steps(before.spec, after.spec))))
    assert "the master refuses writes while its connected replicas are fewer than 1" in comments

    with_replica = list_steps(DESIGN.spec, after.spec)
    assert "only once the new replica is in sync." in print_advice(with_replica)
