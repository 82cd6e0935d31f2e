"""Look for a standard fix among the candidates of the search, or among its steps."""

from functools import reduce

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changes import add_joint_changes, candidate_fixes
from sengu.experiments.assessment.causes.finding_trials import reduces
from sengu.experiments.assessment.causes.verification import verify_cause
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import HOST_CRASHES, survey


def examine(design: Design, fault: str, harm="outage") -> tuple[Finding, FixEvaluator]:
    """Return a fault's finding with its verified cause, and the evaluator that has its trial."""
    outcomes = survey(design, fault)
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    return verify_cause(build_finding(outcomes[0], design.spec, harm), evaluator), evaluator


def find_fix(finding: Finding, evaluator: FixEvaluator, *words: str) -> ProposedChange | None:
    """Return a candidate, or else the recipe, that has some words and reduces a finding."""

    def is_the_fix(change: ProposedChange) -> bool:
        text = " ".join((change.text, *change.settings))
        return all(word in text for word in words) and reduces(finding, evaluator, change.settings)

    candidates = add_joint_changes(candidate_fixes(evaluator.design.spec, ()))
    if single := next(filter(is_the_fix, candidates), None):
        return single

    recipe = build_recipe(evaluator)
    whole = reduce(combine, recipe.changes)._replace(settings=recipe.settings)
    return whole if is_the_fix(whole) else None


def advise(design: Design, fault: str) -> AdvicePlan:
    """Run the whole search, under a profile with only one fault, such as ``down a``."""
    verb, target = fault.split()
    entry = {"fault": verb, "on": [target], "mtbf": "2y"}
    if verb != "kill":
        entry["mttr"] = "30min"
    profile = sengu.profile({"faults": {"only": entry}}).spec

    faults = analyse_design(design, workers=1, profile=profile)
    findings = faults._analysis.findings
    return plan_changes(faults._evaluator, findings, faults._year, with_details=False)


def find_missing(plan: AdvicePlan, *words: str) -> list[str]:
    """Return the words that are in neither the texts nor the overrides of a plan's steps."""
    text = " ".join([*(step.remedy.change.text for step in plan.steps), *plan.settings])
    return [word for word in words if word not in text]
