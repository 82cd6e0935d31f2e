"""Look for a standard fix among the changes from which the search for steps chooses."""

from functools import reduce

from sengu.experiments.api.designs import Design
from sengu.experiments.fixes.candidates.changes import add_joint_changes, candidate_fixes
from sengu.experiments.fixes.causes.finding_trials import reduces
from sengu.experiments.fixes.causes.verification import verify_cause
from sengu.experiments.fixes.search.recipe import build_recipe
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.findings.finding import Finding
from sengu.experiments.fmea.findings.finding_builder import build_finding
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
