"""Merge the explanations of annual incidents, so that each cause is one finding.

Incidents of one fault that differ only in their targets are added up. Another fault with the same
cause becomes one of the ``repeats`` of the costliest.
"""

from collections.abc import Iterable, Sequence

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.explanation import Explanation, build_explanation
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.ranking import covers, explains, is_example_for
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.harm_groups import (
    METRIC_OF_HARM,
    is_negligible,
    is_notable_risk,
)
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec


def merge_causes(explanations: Iterable[Explanation], evaluator: FixEvaluator) -> list[Finding]:
    """Return a finding for each distinct cause. One without an example must be notable."""
    distinct: list[Explanation] = []
    for explanation in _merge_targets(explanations, evaluator):
        if explanation.finding.known_cause and _absorb(distinct, explanation, evaluator):
            continue
        if not explanation.finding.reason:
            distinct.append(explanation)
            continue

        # One seed has shown a new cause. The worst of all seeds may still have a known one.
        confirmed = _replay_all_seeds(explanation, evaluator)
        if not _absorb(distinct, confirmed, evaluator):
            distinct.append(confirmed)

    findings = []
    for explanation in distinct:
        finding = explanation.finding._replace(repeats=explanation.repeats)
        if finding.reason or is_notable(finding.shares, explanation.harm):
            findings.append(finding)
    return findings


def is_notable(shares: Sequence[AnnualShare], harm: HarmKind) -> bool:
    """Return whether some incidents together are a notable part of a harm that matters."""
    if harm == "split brain" and is_notable_risk(shares[0].long_splits_per_year):
        risk_share = sum(share.risk_share for share in shares)
        if risk_share >= ANNUAL_SHARE:
            return True

    combined = sum(share.share_of(harm) for share in shares)
    return combined >= ANNUAL_SHARE and not is_negligible(harm, shares[0].totals)


def _merge_targets(
    explanations: Iterable[Explanation], evaluator: FixEvaluator
) -> list[Explanation]:
    """Join those that differ only in their targets; within each harm, the costliest comes first."""
    merged: dict[object, Explanation] = {}
    for explanation in explanations:
        key = _merge_key(explanation, evaluator.design.spec)
        if key in merged:
            merged[key] = _join(merged[key], explanation, evaluator)
        else:
            merged[key] = explanation

    harms = list(METRIC_OF_HARM)
    return sorted(
        merged.values(),
        key=lambda explanation: (harms.index(explanation.harm), -explanation.annual.weighted_s),
    )


def _merge_key(explanation: Explanation, design: DesignSpec) -> tuple[object, ...]:
    """Return a key that is equal for the same fault, severity, cause and data stores."""
    group = explanation.annual.group
    finding = explanation.finding
    if not finding.known_cause:
        return group.family, group.targets
    return group.family, finding.root_cause, _name_stores(finding, design)


def _name_stores(finding: Finding, design: DesignSpec) -> frozenset[str]:
    """Return the data stores of a finding; the shards of a cluster count as one."""
    return frozenset(name for part, name in design.used_store_of.items() if part in finding.stores)


def _join(first: Explanation, second: Explanation, evaluator: FixEvaluator) -> Explanation:
    """Add up two explanations. The first gives the example, unless the second's takes priority."""
    if second.priority > first.priority:
        first, second = second, first

    annual = first.annual._replace(others=(*first.annual.others, *second.annual.groups))
    joined = build_explanation(annual, first.example, evaluator)
    return joined._replace(repeats=(*first.repeats, *second.repeats))


def _absorb(distinct: list[Explanation], new: Explanation, evaluator: FixEvaluator) -> bool:
    """Add ``new`` to a known explanation with the same cause; return whether there is one."""
    design = evaluator.design.spec

    # The same fault: add up the incidents.
    for index, known in enumerate(distinct):
        has_same_key = _merge_key(known, design) == _merge_key(new, design)
        is_same_fault = has_same_key or _is_loss_of_split_brain(new, known)
        if is_same_fault and covers(known.finding, new.finding):
            distinct[index] = _join(known, new, evaluator)
            return True

    # Another fault: list it as a repeat.
    repeated_index = _find_repeated(distinct, new, design)
    if repeated_index is None:
        return False

    known = distinct[repeated_index]
    repeats = (*known.repeats, new.annual)
    if known.finding.incident and is_example_for(known.finding, new.finding):
        # The known cause has no trial on which to try fixes, but the new fault has one.
        example = _replay_all_seeds(new, evaluator).example
        known = build_explanation(known.annual, example, evaluator)

    distinct[repeated_index] = known._replace(repeats=repeats)
    return True


def _find_repeated(
    distinct: Sequence[Explanation], new: Explanation, design: DesignSpec
) -> int | None:
    """Return the index of the explanation whose cause another fault repeats, if there is one.

    Two overlapping faults are no repetition, and neither is a notable harm to another store.
    """
    if new.finding.is_pair:
        return None

    has_same_cause = explains if new.example.is_required else covers
    candidates = [
        index for index, known in enumerate(distinct) if has_same_cause(known.finding, new.finding)
    ]

    new_stores = _name_stores(new.finding, design)
    for index in candidates:
        if new_stores <= _name_stores(distinct[index].finding, design):
            return index

    if not candidates or is_notable([new.annual], new.harm):
        return None
    return candidates[0]


def _is_loss_of_split_brain(loss: Explanation, split: Explanation) -> bool:
    """Return whether lost writes come from the fault, targets and stores of a split brain."""
    if split.harm != "split brain" or loss.harm != "lost writes":
        return False

    loss_group = loss.annual.group
    split_group = split.annual.group
    return (
        loss_group.causes == split_group.causes
        and loss_group.is_severe == split_group.is_severe
        and set(loss.annual.targets) <= set(split.annual.targets)
        and loss.finding.stores <= split.finding.stores
    )


def _replay_all_seeds(explanation: Explanation, evaluator: FixEvaluator) -> Explanation:
    """Return an explanation whose example is simulated with every seed."""
    example = explanation.example
    mode = example.outcome.mode
    outcomes = evaluator.trials.replay(Scenario((), example.placement), [mode])

    replayed = example._replace(outcome=outcomes[mode])
    return build_explanation(explanation.annual, replayed, evaluator)
