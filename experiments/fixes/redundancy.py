"""Extend a change that would add a single point of failure, such as by another replica."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Final

from sengu.experiments.fixes.candidates import adds_second_site, may_mitigate, proposed_changes
from sengu.experiments.fmea.evaluator import BASELINE, FixEvaluator, Scenario
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.wording import fault_row
from sengu.models.base.changes import combine

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

MAX_RESTORERS: Final = 3
"""Heuristic: the changes that are tried to restore the redundancy that another change gives up."""


def preserve_redundancy(
    evaluator: FixEvaluator,
    change: ProposedChange,
    helps: Callable[[ProposedChange], bool] = lambda change: True,
) -> ProposedChange | None:
    """Extend a change, if necessary, so that it adds no single point of failure.

    The result is the change itself, or the change combined with one that restores redundancy
    and still ``helps``. Returns None if there is neither.
    """
    fatal_sites: dict[ProposedChange, int] = {}
    for variant in list_redundant_variants(evaluator, change, helps):
        if variant == change:
            return change
        fatal = find_new_fatal_losses(evaluator, variant, evaluator.design.spec.sites)
        if not fatal:
            return variant
        fatal_sites[variant] = len(fatal)
    return min(fatal_sites, key=fatal_sites.__getitem__, default=None)


def list_redundant_variants(
    evaluator: FixEvaluator,
    change: ProposedChange,
    helps: Callable[[ProposedChange], bool] = lambda change: True,
) -> Iterator[ProposedChange]:
    """Yield a change if it makes the loss of no host fatal, or else its extensions that do not."""
    changed = evaluator.build(Scenario(change.settings))
    if changed is None:
        return
    spec = evaluator.design.spec
    hosts = {program.host for program in spec.programs() if program.place[0] != "applications"}
    if not (fatal := find_new_fatal_losses(evaluator, change, hosts)):
        yield change
        return
    for restorer in islice(_propose_restorers(changed, fatal), MAX_RESTORERS):
        both = combine(change, restorer)
        if (
            helps(both)
            and evaluator.build(Scenario(both.settings))
            and not find_new_fatal_losses(evaluator, both, [each.target for each in fatal])
        ):
            yield both


def find_new_fatal_losses(
    evaluator: FixEvaluator, change: ProposedChange, targets: Container[str]
) -> list[Fault]:
    """Return the losses of some targets that only the changed design does not survive."""
    table = evaluator.faults(BASELINE).items()
    losses = [mode for fault, mode in table if fault.is_loss and fault.target in targets]
    screened = evaluator.replay(Scenario(change.settings), losses, evaluator.seeds[:1])
    fatal = [mode for mode, after in screened.items() if not fault_row(after).worst.is_brief]
    return [
        mode.fault
        for mode, before in evaluator.replay(BASELINE, fatal).items()
        if fault_row(before).down.is_brief
    ]


def _propose_restorers(design: DesignSpec, losses: Sequence[Fault]) -> Iterator[ProposedChange]:
    """Yield the changes that may mitigate all ``losses``, the most specific first."""
    changes = [change for change in proposed_changes(design) if change.against == "down_s"]
    changes.sort(key=partial(adds_second_site, design))
    specific = (change for change in changes if change.struck)
    yield from (each for each in specific if all(may_mitigate(each, loss) for loss in losses))
    yield from (change for change in changes if not change.struck)
