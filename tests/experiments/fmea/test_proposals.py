"""The table of changes has each fix once, with its annual effect, worst cost and warnings."""

import pytest

from sengu.experiments.api.designs import parse_design
from sengu.experiments.api.display import render_text
from sengu.experiments.fixes.remedies import RemedySearch
from sengu.experiments.fixes.report import format_changes
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings import build_finding
from sengu.experiments.fmea.remedy import Remedy
from sengu.experiments.fmea.violations import count_violations
from sengu.models.base.changes import combine
from sengu.models.base.instructions import Step, warn
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import survey, year_with

LONE = parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
FENCE = ProposedChange("Fence the old master by cutting its power", ("a=1",), labels=("fencing",))


@pytest.fixture(scope="module")
def finding():
    """An outage without a rate."""
    return build_finding(survey(LONE, "down a")[0], LONE.spec, "outage")


def print_changes(*findings, **options):
    return " ".join(render_text(format_changes(findings, **options)).split())


def test_a_fix_of_two_findings_has_one_row_and_one_warning(finding):
    """A fix would be applied twice, or be printed without the way in which it stops a cluster."""
    steps = warn("it can stop the cluster"), Step("in patroni.yml", ("watchdog:",))
    remedy = Remedy(FENCE, "all is well", steps=steps, is_complete=True, added_hosts=1)
    fixed, helped = (finding._replace(remedy=remedy._replace(is_complete=c)) for c in (True, False))
    assert print_changes(fixed, finding, helped).endswith(
        "lost writes A fence the old master by cutting its power 1, 3 - - - "
        "A: Removes finding 1. A: Mitigates finding 3. A: Cost: 1 more host. "
        "A: Warning: it can stop the cluster. "
        "No further change worth making was found for finding 2; sengu improve tries more."
    )
    assert print_changes(fixed, helped, everything=True).count("watchdog:") == 1


def test_several_edits_have_a_short_name(finding):
    """The table would have a sentence of three lines, or the edits would be printed nowhere."""
    both = combine(FENCE, ProposedChange("Start each server read-only", ("db.read-only=yes",)))
    fixed = finding._replace(remedy=Remedy(both, "all is well"))
    assert "A fencing + read-only 1" in print_changes(fixed)
    assert both.text not in print_changes(fixed)
    assert both.text in print_changes(fixed, everything=True)


@pytest.mark.parametrize(("before_s", "after_s", "cell"), [
    (1000, 380, "-60 %"), (1000, 1320, "+30 %"), (1000, 990, "no clear change"),
    (1000, 1, "-90 % or more"), (0, 600, "+10 min"), (0, 0, "no clear change"),
])  # fmt: skip
def test_a_ratio_is_rough_or_absent(before_s, after_s, cell):
    """Noise would be printed as a gain, or a new harm as an infinite percentage."""
    effect = AnnualEffect(year_with(down_s=before_s), year_with(down_s=after_s), is_rough=True)
    assert effect.format_ratio("down_s") == cell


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
    remedy = next(iter(RemedySearch(build_finding(outcomes[0], design.spec, "outage"), evaluator)))
    changed = evaluator.build(Scenario(remedy.change.settings))
    assert "majority-at-one-site" not in count_violations(changed)
    assert (remedy.added_hosts, remedy.added_sites, remedy.is_complete) == (1, 1, True)
