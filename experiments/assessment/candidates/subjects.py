"""Split a combined change, so that each step has one subject."""

from collections.abc import Collection
from functools import reduce

from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.spec.catalogue import read_path
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import combine
from sengu.models.base.system import ChangeKind, ProposedChange


def split_subjects(change: ProposedChange, design: DesignSpec) -> list[ProposedChange]:
    """Return one change for each subject of a change to ``design``."""
    if not change.parts:
        return [change]

    proposals = [set(proposal.parts) for proposal in proposed_changes(design)]
    groups: list[list[ProposedChange]] = []
    for action in change.parts:
        for group in groups:
            if any(_share_subject(action, other, proposals) for other in group):
                group.append(action)
                break
        else:
            groups.append([action])

    subjects = [_select_actions(change, group) for group in groups]
    settings = [*subject.settings for subject in subjects]
    if len(subjects) == 1 or sorted(settings) != sorted(change.settings):
        return [change]  # If two subjects set the same key, only their joint value is known.
    return [subject for subject in subjects if subject.settings]


def _share_subject(
    first: ProposedChange, second: ProposedChange, proposals: Collection[set[ProposedChange]]
) -> bool:
    """Return whether two actions belong in one step.

    They do if a system proposes them together, or if they set one option in several blocks. So do
    the moves to a new site, and a safeguard that refuses writes with the replica that it needs.
    """
    if any({first, second} <= actions for actions in proposals):
        return True
    if first.edits == second.edits:
        return True

    kinds = {first.kind, second.kind}
    return ChangeKind.MOVE in kinds and kinds <= {ChangeKind.MOVE, ChangeKind.WRITE_GUARD}


def _select_actions(change: ProposedChange, actions: list[ProposedChange]) -> ProposedChange:
    """Return the part of a change that some of its actions make."""
    selected = reduce(combine, actions)
    paths = {read_path(setting) for setting in selected.settings}
    settings = tuple(setting for setting in change.settings if read_path(setting) in paths)
    return selected._replace(settings=settings)
