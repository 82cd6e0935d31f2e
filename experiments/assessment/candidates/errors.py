"""The errors of `sengu check` in a changed design, and the changes that would remove each."""

from collections import Counter
from typing import NamedTuple

from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import (
    candidate_fixes,
    proposed_changes,
    undoes,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.differences.violations import list_violations, locate_violations
from sengu.experiments.spec.catalogue import read_path
from sengu.experiments.spec.loose_ends import find_unread_part
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import merge_settings
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.system import ProposedChange


class CheckError(NamedTuple):
    """An error of `sengu check`: the name of its rule, and its title."""

    rule: str
    title: str

    @property
    def text(self) -> str:
        """The error as `sengu check` prints it."""
        return f"{self.title} [{self.rule}]"


class ErrorFix(NamedTuple):
    """A change that removes some errors, and adds none."""

    change: ProposedChange
    errors: tuple[CheckError, ...]

    @property
    def is_free(self) -> bool:
        """Whether it needs neither a new host nor a new site."""
        return not (self.change.new_hosts or self.change.adds_site)


class RemainingError(NamedTuple):
    """An error that the recommended steps leave.

    Attributes:
        fix: the cheapest candidate that would remove it; None if none does.
        undoes_step: that candidate contradicts a step.
        sites: the number of sites in the final design.
        is_new: the unchanged design does not have this error.
        advice: the fix that its rule states.
        is_abandoned: it concerns only a part that no client uses any more, so it gets no step.
        constraint: the constraint of the design that forbids its fix, if one does.
    """

    error: CheckError
    fix: ErrorFix | None
    undoes_step: bool
    sites: int
    is_new: bool
    advice: str
    is_abandoned: bool = False
    constraint: str = ""


@cache_per_design
def count_errors(design: DesignSpec) -> Counter[CheckError]:
    """Return how often a design has each error."""
    rules = (violation.rule for violation in list_violations(design))
    return Counter(CheckError(rule.name, rule.title) for rule in rules if rule.level == "error")


def is_abandoned(original: DesignSpec, design: DesignSpec, path: str) -> bool:
    """Return whether a key belongs to a part that clients use only in the original design.

    A part that they never used may serve something that the design omits.
    """
    return bool(find_unread_part(design, path)) and not find_unread_part(original, path)


def count_abandoned_errors(original: DesignSpec, design: DesignSpec) -> Counter[CheckError]:
    """Return how often the parts that no client uses any more have each error."""
    errors = Counter[CheckError]()
    for path, violation in locate_violations(design):
        rule = violation.rule
        if rule.level == "error" and is_abandoned(original, design, path):
            errors[CheckError(rule.name, rule.title)] += 1
    return errors


def count_removed_errors(
    original: DesignSpec, *, before: DesignSpec, after: DesignSpec
) -> Counter[CheckError]:
    """Return the errors that a change removes, except in parts that no client uses any more."""
    removed = count_errors(before) - count_errors(after)
    if not removed:
        return removed

    abandoned = count_abandoned_errors(original, before) - count_abandoned_errors(original, after)
    return removed - abandoned


def adds_error(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change gives a design an error that it does not have."""
    changed = evaluator.variants.build(Scenario(change.settings))
    return changed is not None and bool(count_errors(changed) - count_errors(evaluator.design.spec))


def list_error_fixes(evaluator: FixEvaluator, settings: Settings = ()) -> list[ErrorFix]:
    """Return the candidates that remove an error and add none, the cheapest first.

    They are for the design with the overrides ``settings``.
    """
    current = ChangedEvaluator(evaluator, settings)
    design = current.design.spec
    errors = count_errors(design)
    if not errors:
        return []

    changes = [*proposed_changes(design, only_for_errors=True), *candidate_fixes(design, ())]
    current.variants.preload([Scenario(change.settings) for change in changes])

    fixes = []
    for change in changes:
        changed = current.variants.build(Scenario(change.settings))
        if changed is None or not count_errors(changed) < errors:
            continue
        if removed := count_removed_errors(evaluator.design.spec, before=design, after=changed):
            fixes.append(ErrorFix(change, tuple(removed)))
    return sorted(fixes, key=lambda fix: (fix.change.adds_site, len(fix.change.new_hosts)))


def name_broken_constraint(
    evaluator: FixEvaluator, settings: Settings, change: ProposedChange
) -> str:
    """Return the first constraint that a valid change breaks after some overrides; or empty."""
    design = evaluator.design.spec
    if design.constraints is None:
        return ""

    merged = merge_settings(*settings, *change.settings, identify=read_path)
    changed = evaluator.variants.require(Scenario(merged))
    return next(design.constraints.list_broken(design, changed), "")


def list_remaining_errors(
    evaluator: FixEvaluator, settings: Settings
) -> tuple[RemainingError, ...]:
    """Return the errors of the design with some overrides, each with what it needs."""
    design = evaluator.variants.require(Scenario(settings))
    fixes = list_error_fixes(evaluator.constrain(None), settings)
    fixes.sort(key=lambda fix: bool(name_broken_constraint(evaluator, settings, fix.change)))
    abandoned = count_abandoned_errors(evaluator.design.spec, design)
    advice = {each.rule.title: each.breach.instead for each in list_violations(design)}

    remaining = []
    for error, count in count_errors(design).items():
        fix = next((fix for fix in fixes if error in fix.errors), None)
        remaining.append(
            RemainingError(
                error=error,
                fix=fix,
                undoes_step=fix is not None and undoes(fix.change, settings),
                sites=len(design.sites),
                is_new=error not in count_errors(evaluator.design.spec),
                advice=advice[error.title],
                is_abandoned=abandoned[error] == count,
                constraint=name_broken_constraint(evaluator, settings, fix.change) if fix else "",
            )
        )
    return tuple(remaining)
