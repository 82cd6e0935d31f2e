"""Check a finding after a failover against the masters as designed.

"With b as master" suggests that the design's own placement is safe. The typical incident of a year
may well have a moved master, although the harm does not depend on that.
"""

from collections.abc import Iterator

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import BASELINE
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.incidents.examples import SIMILAR
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.trial_summary import summarise


def prefer_initial(finding: Finding, evaluator: FixEvaluator) -> Finding:
    """Return a finding with an example as designed, if one has the same harm and cause.

    If that harm occurs as designed but the example must stay, the finding is marked.
    """
    if not (finding.placement.moves and finding.reason):
        return finding

    # Its other faults were tried in its placement, and need it.
    is_movable = not (finding.others or finding.fatal_loss)
    for mode in _list_counterparts(finding, evaluator):
        if not _may_have_harm(mode, finding, evaluator):
            continue

        outcome = evaluator.trials.replay_one(BASELINE, mode, finding.outcome.seeds)
        if outcome is None:
            continue

        has_duration = bool(finding.untimed_when) and mode == finding.outcome.mode
        design = evaluator.design.spec
        initial = describe_harm(outcome, finding.harm, design, with_duration=has_duration)
        if not _has_harm_of(initial, finding):
            continue

        candidate = _replace_example(finding, initial)
        has_causes = candidate.root_causes >= finding.root_causes
        if is_movable and has_causes and candidate.stores >= finding.stores:
            return candidate
        finding = finding._replace(occurs_as_designed=True)
    return finding


def _list_counterparts(finding: Finding, evaluator: FixEvaluator) -> Iterator[FailureMode]:
    """Yield the finding's fault and, if that hits a moved master, the same of the initial one."""
    mode = finding.outcome.mode
    yield mode
    if len(mode.faults) > 1:
        return

    fault = mode.fault
    table = evaluator.variants.faults(BASELINE)
    for host, stores in list_stores_by_master(evaluator.design.spec).items():
        if any(finding.placement.moves.get(store) == fault.host for store in stores):
            counterpart = fault._replace(names=(*fault.names[:-1], host))
            if counterpart in table:
                yield table[counterpart]


def _may_have_harm(mode: FailureMode, finding: Finding, evaluator: FixEvaluator) -> bool:
    """Screen a fault as designed by one trial, and by the trials that the table has of it."""
    outcomes = [evaluator.trials.replay_one(BASELINE, mode, finding.outcome.seeds[:1])]
    outcomes += [each for each in evaluator.table if each.mode.faults == mode.faults]

    design = evaluator.design.spec
    screened = [describe_harm(each, finding.harm, design) for each in filter(None, outcomes)]
    return len(screened) < 2 or any(_has_harm_of(each, finding) for each in screened)


def _has_harm_of(initial: Finding, moved: Finding) -> bool:
    """Return whether the trials as designed have about as much harm, to the same users or data."""
    if moved.harm == "outage":
        is_total = summarise(moved.outcome).can_affect_all_users
        has_same_extent = summarise(initial.outcome).can_affect_all_users or not is_total
    else:
        has_same_extent = initial.stores >= moved.stores
    if not (initial.reason and has_same_extent):
        return False

    if moved.loses_all_data:
        return initial.loses_all_data
    if moved.is_lasting:
        return initial.is_lasting
    return initial.amount >= moved.amount / SIMILAR


def _replace_example(finding: Finding, example: Finding) -> Finding:
    return finding._replace(
        when=example.when,
        untimed_when=example.untimed_when,
        effect=example.effect,
        reason=example.reason,
        outcome=example.outcome,
        placement=example.placement,
        settings=example.settings,
        rare_faults=(example.outcome.fault,) if finding.is_rare else (),
        occurs_as_designed=False,
    )
