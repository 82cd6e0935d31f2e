"""Safeguards: the changes on the existing sites that prevent split brains or lost writes."""

from collections.abc import Callable, Collection, Iterator
from typing import Final

from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.steps.step import PlanSteps
from sengu.experiments.advice.steps.vetoes import adds_constant_split
from sengu.experiments.assessment.candidates.changes import candidate_fixes, select_involved
from sengu.experiments.assessment.candidates.redundancy import preserve_redundancy
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ChangeKind, ProposedChange

_PROTECTIVE_KINDS: Final = ChangeKind.PROTECTION, ChangeKind.WRITE_GUARD


def list_protective_changes(design: DesignSpec) -> list[ProposedChange]:
    """Return the changes that may prevent a split brain or a loss of writes."""
    changes = candidate_fixes(design, ("split brain", "lost writes"))
    return [each for each in changes if each.against != "outage" or each.kind in _PROTECTIVE_KINDS]


def list_safeguards(
    search: StepSearch,
    steps: PlanSteps,
    succeeds: Callable[[Settings], bool],
    stores: Collection[str] = (),
) -> Iterator[ProposedChange]:
    """Yield the safeguards after some steps with which a test ``succeeds``, each with any replica.

    The test gets the overrides of the original design. ``stores`` are those to protect, or all.
    """
    current = search.apply(steps)
    design = current.design.spec

    def helps(change: ProposedChange) -> bool:
        if change.adds_site or current.is_undone_by(change) or search.history.is_rejected(change):
            return False
        if current.variants.build(Scenario(change.settings)) is None:
            return False

        settings = current.add(change.settings)
        return succeeds(settings) and not adds_constant_split(search.evaluator, settings)

    for change in select_involved(design, list_protective_changes(design), stores):
        if helps(change):
            redundant = preserve_redundancy(current, change, helps)
            if redundant:
                yield redundant
