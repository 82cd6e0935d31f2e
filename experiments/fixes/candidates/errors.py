"""The errors of `sengu check` in a changed design, and the changes that would remove each."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.fixes.candidates.changed_design import ChangedEvaluator
from sengu.experiments.fixes.candidates.changes import candidate_fixes, proposed_changes, undoes
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.differences.variants import Scenario, Settings
from sengu.experiments.fmea.differences.violations import list_violations
from sengu.models.base.spec.cache import cache_per_design

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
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
    """

    error: CheckError
    fix: ErrorFix | None
    undoes_step: bool
    sites: int
    is_new: bool
    advice: str


@cache_per_design
def count_errors(design: DesignSpec) -> Counter[CheckError]:
    """Return how often a design has each error."""
    rules = (violation.rule for violation in list_violations(design))
    return Counter(CheckError(rule.name, rule.title) for rule in rules if rule.level == "error")


def adds_error(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change gives a design an error that it does not have."""
    changed = evaluator.variants.build(Scenario(change.settings))
    return changed is not None and bool(count_errors(changed) - count_errors(evaluator.design.spec))


def list_error_fixes(evaluator: FixEvaluator) -> list[ErrorFix]:
    """Return the candidates that remove an error and add none, the cheapest first."""
    design = evaluator.design.spec
    errors = count_errors(design)
    if not errors:
        return []

    changes = [*proposed_changes(design, only_for_errors=True), *candidate_fixes(design, ())]
    evaluator.variants.preload([Scenario(change.settings) for change in changes])

    fixes = []
    for change in changes:
        changed = evaluator.variants.build(Scenario(change.settings))
        if changed is not None and count_errors(changed) < errors:
            removed = errors - count_errors(changed)
            fixes.append(ErrorFix(change, tuple(removed)))
    return sorted(fixes, key=lambda fix: (fix.change.adds_site, len(fix.change.new_hosts)))


def list_remaining_errors(
    evaluator: FixEvaluator, settings: Settings
) -> tuple[RemainingError, ...]:
    """Return the errors of the design with some overrides, each with what it needs."""
    changed = ChangedEvaluator(evaluator, settings)
    design = changed.design.spec
    fixes = list_error_fixes(changed)
    advice = {each.rule.title: each.breach.instead for each in list_violations(design)}

    remaining = []
    for error in count_errors(design):
        fix = next((fix for fix in fixes if error in fix.errors), None)
        remaining.append(
            RemainingError(
                error=error,
                fix=fix,
                undoes_step=fix is not None and undoes(fix.change, settings),
                sites=len(design.sites),
                is_new=error not in count_errors(evaluator.design.spec),
                advice=advice[error.title],
            )
        )
    return tuple(remaining)
