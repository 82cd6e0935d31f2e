"""A fault that stays fatal gets a separate fix, whatever the rank of its finding."""

from pathlib import Path

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.fixes.advice import fix_fatal_faults
from sengu.experiments.fixes.plan import Plan

VIRTUAL_IP = Path(__file__).parent / "designs/virtual-ip.yaml"


def test_a_hung_proxy_gets_a_track_script_outside_the_first_findings():
    """A fault without a rate would stay fatal, although one setting ends it."""
    crashes = {"fault": "kill", "on": "stores", "mtbf": "3y"}
    profile = sengu.profile({"faults": {"crash": crashes}}).spec
    faults = analyse_design(Design.of(VIRTUAL_IP), trials=1, workers=1, profile=profile)
    findings = faults._analysis.findings
    others = [finding for finding in findings if finding.fault.name != "hang haproxy@app1"]

    plan = fix_fatal_faults(faults._evaluator, Plan(findings=others), findings)

    (flaw,) = plan.further_flaws
    assert "track_script check that lb answers" in flaw.remedy.change.text
