"""The suspects of a finding: the changes whose options may be its cause, the likeliest first."""

from collections.abc import Iterable, Sequence
from typing import Final

from sengu.experiments.assessment.candidates.changes import (
    add_joint_changes,
    candidate_fixes,
    join_compatible,
    may_mitigate,
    select_involved,
)
from sengu.experiments.assessment.causes.finding_trials import replay_worst
from sengu.experiments.assessment.differences.changes import is_reduced
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.base.override import parse_override
from sengu.models.base.system import Harm, ProposedChange

TARGETED_HARMS: Final[dict[HarmKind, tuple[Harm, ...]]] = {
    "outage": ("outage",),
    "lost redundancy": ("outage",),
    "split brain": ("split brain", "lost writes"),
    "lost writes": ("lost writes", "split brain"),
}
"""The changes that may help against each harm, by what they are meant for; the main one first."""


MAX_SUSPECTS: Final = 24
"""Heuristic: the changes that are tried against the worst trial of a finding."""


def _helps_worst(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial."""
    before = replay_worst(finding, evaluator, ())
    after = replay_worst(finding, evaluator, change.settings)
    return before is not None and after is not None and is_reduced(before, after, finding.harm)


def _addresses_cause(finding: Finding, settings: Iterable[str]) -> bool:
    """Return whether some overrides change an option that is shown to cause a finding."""
    keys = {parse_override(setting).key for setting in settings}
    return not keys.isdisjoint(option.key for option in finding.blamed)


def list_candidates(finding: Finding, evaluator: FixEvaluator) -> list[ProposedChange]:
    """Return the changes that may help against a finding, the likeliest first.

    The likeliest are those of a setting that its cause names, and then the settings that `sengu
    check` advises, singly and together.
    """
    design = evaluator.design.spec
    changes = candidate_fixes(design, TARGETED_HARMS[finding.harm])
    changes.sort(key=lambda change: not _addresses_cause(finding, change.settings[:1]))

    involved = select_involved(design, changes, finding.stores)
    relevant = [change for change in involved if may_mitigate(change, finding.fault)]
    candidates = list(add_joint_changes(relevant))[:MAX_SUSPECTS]

    advised = _list_advised(finding, evaluator, candidates)
    return list(dict.fromkeys(advised + candidates))


def _list_advised(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> list[ProposedChange]:
    """Return the settings that `sengu check` advises, if any, after those that a cause names."""
    cures = []
    for change in changes:
        is_plain_setting = not change.needs_power_control and not change.changes_topology
        if is_plain_setting and _cures_violation(evaluator, change):
            cures.append(change)
    if not cures:
        return []

    blamed = [change for change in changes if _addresses_cause(finding, change.settings[:1])]
    return [*blamed, *cures, _join_needed(finding, evaluator, cures)]


def _join_needed(
    finding: Finding, evaluator: FixEvaluator, changes: Sequence[ProposedChange]
) -> ProposedChange:
    """Merge some changes, but leave out each without which they still help against a finding."""
    joined = join_compatible(changes)
    if not _helps_worst(finding, evaluator, joined):
        return joined

    needed = list(changes)
    for change in reversed(changes):
        fewer = [other for other in needed if other != change]
        if fewer and _helps_worst(finding, evaluator, join_compatible(fewer)):
            needed = fewer
    return join_compatible(needed)


def _cures_violation(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change removes an error or a warning of `sengu check`."""
    violations = count_violations(evaluator.design.spec)
    if not violations:
        return False

    changed = evaluator.variants.build(Scenario(change.settings))
    if changed is None:
        return False

    cured = violations - count_violations(changed)
    return bool(cured)
