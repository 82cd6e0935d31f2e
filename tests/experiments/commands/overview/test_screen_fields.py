"""The fields of the first screen are plain, aligned, and keep every condition."""

import re

import pytest

import sengu
from sengu.experiments.api.display import Verbatim, render_text
from sengu.experiments.api.fields import Field, format_fields
from sengu.experiments.cli.output import show
from sengu.experiments.commands.overview.brief_changes import format_advice
from sengu.experiments.commands.overview.brief_year import compare_years
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import caution, warn
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.residual import Residual
from sengu.experiments.fixes.steps import PlanStep
from sengu.experiments.fixes.unlisted import UnlistedTargets
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.clauses import describe_any
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.remedy import Remedy
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.survival import FatalFault, Survival
from sengu.experiments.fmea.verdict import DesignVerdict
from sengu.experiments.spec.blocking_errors import BlockingError
from sengu.experiments.spec.fault_names import is_named_by_user
from sengu.experiments.spec.shipped import shipped
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import make_trial, modes_of, year_with

DESIGN = sengu.parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
VERDICT = DesignVerdict("", None, None)


def print_advice(verdict=VERDICT, risks=(), **options):
    """Return the advice of nine steps, after which a hang is still fatal."""
    remedy = Remedy(ProposedChange("Do it", ("a=1",)), "", steps=risks, added_hosts=1)
    step = PlanStep(remedy=remedy, settings=("a=1",), example=None)
    lasting = make_trial(unserved_s=1800, serving="after repair")
    hang = FatalFault(FaultOutcome(*modes_of(DESIGN, "hang redis@a"), "1h", 0, (lasting,)))
    plan = Plan(
        steps=(step._replace(completed_by=2), *[step] * 8),
        effect=AnnualEffect(year_with(down_s=600), year_with(down_s=60)),
        residual=Residual((), Survival(DESIGN.spec, other_faults=(hang,)), (), UnlistedTargets()),
    )
    return render_text(format_advice(plan, verdict, **options))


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


def test_the_result_and_its_condition_come_last():
    """After many steps, a user would see "Survives" without the error that prevents it."""
    error = BlockingError("rule", "Sentinel cannot authenticate", "", "", "")
    ending = " ".join(print_advice(VERDICT._replace(errors=(error,))).splitlines()[-20:])

    parts = [error.title, "Once this is fixed", "10 min", "Survives", "redis on a hangs: down"]
    assert sorted(parts, key=ending.index) == parts


def test_a_decisive_guess_outlasts_the_changes():
    """The closing verdict would state as a fact what the opening one withholds."""
    advice = print_advice(VERDICT._replace(decisive_guesses=("the quorum",)))

    assert "sengu guessed the quorum" in advice
    assert "Survives" not in advice


@pytest.mark.parametrize(
    ("risks", "care"),
    [((caution("minor"), warn("in full", "in short")), "in short"), ((caution("minor"),), "minor")],
)
def test_a_risky_step_keeps_a_line(risks, care):
    """A step that can stop writes would look harmless."""
    advice = print_advice(risks=risks)
    assert f"2  Do it\n   Care  {care}\n3  " in advice
    assert "1  Do it\n   Care  harmful alone; apply it with step 2\n" in advice
    assert "9 more hosts" in advice

    in_full = print_advice(risks=risks, full_warnings=True)
    assert all(risk.text.removeprefix("warning: ") in in_full for risk in risks)
    assert "warning:" not in in_full


@pytest.mark.parametrize(
    ("down_s", "cells"),
    [
        (89, r"89 s +8\d to 9\d s"),
        (5280, r"88 min +8\d to \d\d min"),
        (36_000, r"10 h +9\.\d to 10 h"),
    ],
)
def test_an_interval_has_the_unit_of_its_estimate(down_s, cells):
    """A reader would have to compare seconds with minutes."""
    table = compare_years(year_with(down_s=1), year_with(down_s=down_s))
    assert re.search(f"{cells}\n", render_text([table]))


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
    screen = print_advice(risks=tuple(list_steps(before.spec, after.spec)))
    assert "the master refuses writes while too few replicas are up" in str(screen)
