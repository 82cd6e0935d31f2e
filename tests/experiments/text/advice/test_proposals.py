"""Each change is printed once, with its needs and warnings, and the command can be pasted."""

import shlex

import pytest

from sengu.experiments.advice.effects.credit import Credit
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.cli import main
from sengu.experiments.commands.base.saving import format_command
from sengu.experiments.config_files.base.instructions import Step, warn
from sengu.experiments.display.rendering import render_text
from sengu.experiments.text.advice.proposals import Proposal, describe_steps
from sengu.experiments.text.advice.report import format_changes
from sengu.experiments.text.outcomes.replay_commands import design_arguments
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import survey, year_with

LONE = parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
FENCE = ProposedChange("Fence the old master by cutting its power", ("a=1",), labels=("fencing",))


@pytest.fixture(scope="module")
def finding():
    """An outage without a rate."""
    return build_finding(survey(LONE, "down a")[0], LONE.spec, "outage")


@pytest.mark.parametrize(
    ("setting", "is_reduced", "findings"),
    [
        ("redis.db.appendonly=yes", True, (1,)),
        ("redis.db.appendonly=yes", False, ()),
        ("redis.other.appendonly=yes", True, ()),
        ("redis.db.repl-timeout=5s", True, ()),
    ],
)
def test_a_step_that_sets_the_blamed_option_is_for_that_finding(
    finding, setting, is_reduced, findings
):
    """A finding would name an option, and the step that sets it would seem to be unrelated."""
    blaming = finding._replace(reason=finding.reason.suspecting("appendonly"))
    step = PlanStep(Remedy(ProposedChange("Do it", (setting,))), (setting,), example=None)
    plan = AdvicePlan((step,), findings=[blaming], credits={1: Credit(is_reduced=is_reduced)})
    assert describe_steps(plan)[0].findings == findings


def test_a_step_for_two_findings_has_one_row_and_one_warning(finding):
    """A step would be applied twice, or be printed without the way in which it stops a cluster."""
    lines = warn("it can stop the cluster"), Step("in patroni.yml", ("watchdog:",))
    remedy = Remedy(FENCE._replace(needs_power_control=True), steps=lines, added_hosts=1)
    credits = dict.fromkeys((1, 3), Credit(is_reduced=True, steps=(1,)))
    plan = AdvicePlan(
        (PlanStep(remedy, FENCE.settings, None),), findings=[finding] * 3, credits=credits
    )

    assert " ".join(render_text(format_changes(plan)).split()).endswith(
        "1 Fence the old master by cutting its power (findings 1 and 3). "
        "Needs: 1 more host; power control that survives a partition. "
        "Warning: it can stop the cluster. "
        "No annual estimate has confirmed these changes. No step reduces finding 2."
    )
    assert render_text(format_changes(plan, everything=True)).count("watchdog:") == 1


def test_several_edits_have_a_short_name():
    """The table would have a sentence of three lines, or the edits would be printed nowhere."""
    both = combine(FENCE, ProposedChange("Start each server read-only", ("db.read-only=yes",)))
    step = Proposal("1", Remedy(both))
    assert step.name == "fencing + read-only"
    assert both.text in step.title


def plan_with(*settings, effect=None):
    return AdvicePlan((PlanStep(Remedy(FENCE), settings, None),), effect)


def test_a_harm_that_rises_is_a_cost():
    """A trade-off would pass as a plain gain."""
    effect = AnnualEffect(
        year_with(total_downtime_s=120, split_brain_s=900), year_with(total_downtime_s=300)
    )
    text = render_text(format_changes(plan_with("a=1", effect=effect)))
    assert "Cost: per year, downtime rises from 2 min to 5 min." in text
    brief = AnnualEffect(
        year_with(total_downtime_s=900, split_brain_s=29), year_with(split_brain_s=55)
    )
    assert brief.cost == "split brain rises from 29 s to 55 s"


def test_the_command_keeps_overrides_and_files(tmp_path, monkeypatch, capsys):
    """It would lose the user's --set, repeat a path, or empty the design that it reads."""
    monkeypatch.chdir(tmp_path)
    for name in ("it's $mine.yaml", "improved.yaml"):
        (tmp_path / name).write_text(LONE.yaml)
    own = design_arguments("it's $mine.yaml", ["hosts.a.boot=7min", "redis.db.appendonly=no"])
    plan = plan_with("redis.db.appendonly=yes", "hosts.b={site: site1}")
    _, *words, _, target = shlex.split(format_command(plan, LONE, own))
    assert (main(words), target) == (0, "improved-2.yaml")
    saved = parse_design(capsys.readouterr().out).spec
    expected = Design.of(LONE, ["hosts.a.boot=7min", *plan.settings]).spec
    assert (saved.hosts, saved.redis) == (expected.hosts, expected.redis)


def test_the_command_saves_a_draft_first(tmp_path, monkeypatch):
    """`sengu show` would refuse a directory of configuration files."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/sentinel.conf").write_text("sentinel monitor shop 192.0.2.11 6379 2\n")
    assert format_command(plan_with("title=new"), Design.of("./etc"), ["./etc"]) == (
        "sengu design ./etc > my-design.yaml && "
        "sengu show my-design.yaml --short --set title=new > improved.yaml"
    )


def test_all_majorities_get_a_third_site_together():
    """Moving either tiebreaker alone gains nothing, so neither would be proposed."""
    design = parse_design("""
hosts: {east: [a, b, w1], west: [c, d, w2]}
redis: {one: [a, c], two: [b, d]}
sentinel: {one: [a, b, c], two: [a, b, d]}
applications: {web: {instances: [w1, w2], stores: [one, two]}}
""")
    outcomes = survey(design, "down east")
    evaluator = FixEvaluator(design, map, outcomes)
    settings = build_recipe(evaluator).settings
    changed = evaluator.variants.build(Scenario(settings))
    assert "majority-at-one-site" not in count_violations(changed)
    assert len(changed.sites) == 3
    assert evaluator.trials.replay_one(Scenario(settings), outcomes[0].mode).service == "by itself"
