"""Extend a change that would add a single point of failure, such as by another replica.

The loss of a host or site is *fatal* if the outage that follows is not brief. A *restorer* is a
second change that makes such a loss survivable again.
"""

from collections.abc import Callable, Container, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import Final

from sengu.experiments.assessment.candidates.changes import (
    adds_second_site,
    may_mitigate,
    proposed_changes,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import combine
from sengu.models.base.system import ProposedChange

MAX_RESTORERS: Final = 3
"""Heuristic: the changes that are tried to restore the redundancy that another change gives up."""

_USUAL_TRIALS: Final = 5
"""Heuristic: the trials whose median says whether a design usually survives a loss."""


def preserve_redundancy(
    evaluator: FixEvaluator,
    change: ProposedChange,
    helps: Callable[[ProposedChange], bool] = lambda change: True,
) -> ProposedChange | None:
    """Extend a change, if necessary, so that it adds no single point of failure.

    The result is the change itself, or the change combined with one that restores redundancy
    and still ``helps``. Returns None if there is neither.
    """
    fatal_site_counts: dict[ProposedChange, int] = {}
    for variant in list_redundant_variants(evaluator, change, helps):
        if variant == change:
            return change
        fatal_losses = find_new_fatal_losses(evaluator, variant, evaluator.design.spec.sites)
        if not fatal_losses:
            return variant
        fatal_site_counts[variant] = len(fatal_losses)

    # Every variant makes the loss of some site fatal, so take the one with the fewest.
    return min(fatal_site_counts, key=lambda variant: fatal_site_counts[variant], default=None)


def list_redundant_variants(
    evaluator: FixEvaluator,
    change: ProposedChange,
    helps: Callable[[ProposedChange], bool] = lambda change: True,
    sites: Sequence[str] = (),
) -> Iterator[ProposedChange]:
    """Yield the change if it makes no host and none of ``sites`` fatal; else its safe variants."""
    changed_design = evaluator.variants.build(Scenario(change.settings))
    if changed_design is None:
        return

    programs = evaluator.design.spec.programs()
    hosts = {program.host for program in programs if program.place[0] != "applications"}
    fatal_losses = find_new_fatal_losses(evaluator, change, {*hosts, *sites})
    if not fatal_losses:
        yield change
        return

    critical_targets = [loss.target for loss in fatal_losses]
    for restorer in islice(_propose_restorers(changed_design, fatal_losses), MAX_RESTORERS):
        extended = combine(change, restorer)
        if not helps(extended) or not evaluator.variants.build(Scenario(extended.settings)):
            continue
        if not find_new_fatal_losses(evaluator, extended, critical_targets):
            yield extended


def find_new_fatal_losses(
    evaluator: FixEvaluator, change: ProposedChange, targets: Container[str]
) -> list[Fault]:
    """Return the losses of some targets that only the changed design does not survive."""
    table = evaluator.variants.faults(BASELINE).items()
    losses = [mode for fault, mode in table if fault.is_loss and fault.target in targets]

    after = evaluator.trials.replay(Scenario(change.settings), losses, evaluator.seeds[:1])
    fatal = [
        mode for mode, outcome in after.items() if not summarise(outcome).worst_outage.is_brief
    ]

    before = evaluator.trials.replay(BASELINE, fatal, evaluator.seeds[:_USUAL_TRIALS])
    return [
        mode.fault for mode, outcome in before.items() if summarise(outcome).median_outage.is_brief
    ]


def _propose_restorers(design: DesignSpec, losses: Sequence[Fault]) -> Iterator[ProposedChange]:
    """Yield the changes that may mitigate all ``losses``, the most specific first."""
    changes = [change for change in proposed_changes(design) if change.against == "outage"]
    changes.sort(key=partial(adds_second_site, design))

    # `struck` lists the targets that a change is meant for; a general change has none.
    for change in changes:
        if change.struck and all(may_mitigate(change, loss) for loss in losses):
            yield change
    for change in changes:
        if not change.struck:
            yield change
