"""Verify the cause of a finding: name a setting only if another value changes the harm."""

from collections.abc import Iterable, Iterator
from statistics import fmean

from sengu.experiments.assessment.causes.attribution import (
    find_responsible_options,
    list_blamable,
    verify_options,
)
from sengu.experiments.assessment.causes.finding_trials import (
    prefetch_worst,
    replay_worst,
)
from sengu.experiments.assessment.causes.suspects import (
    list_candidates,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.models.base.stores.cause import Cause
from sengu.models.base.system import ChangeKind, ProposedChange


def verify_causes(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with the settings that are shown to cause it."""
    for index, finding in enumerate(findings):
        if _is_worth_examining(index, finding) or finding.reason.kind == "failover":
            yield verify_cause(finding, evaluator)
        else:
            yield finding


def _is_worth_examining(index: int, finding: Finding) -> bool:
    """Return whether to verify the cause of the finding at this index."""
    if not finding.reason:
        return False
    if not finding.inherent:
        return True

    # Sound designs have this limit too, so it is examined only if it is the main wait.
    return index == 0 and bool(finding.annual) and not finding.is_lasting


def verify_cause(finding: Finding, evaluator: FixEvaluator) -> Finding:
    """Add to a cause the settings whose change alters the harm of the finding's worst trial."""
    design = evaluator.design.spec
    if not finding.reason:
        return finding

    def harm_with(settings: tuple[str, ...]) -> float | None:
        after = replay_worst(finding, evaluator, settings)
        return after.trials[0].amount_of(finding.harm) if after else None

    def mean_wait_with(settings: tuple[str, ...]) -> float | None:
        scenario = Scenario(settings, finding.placement)
        after = evaluator.trials.replay_one(
            scenario, finding.outcome.mode, choose_failover_seeds(evaluator)
        )
        return fmean(trial.total_downtime_s for trial in after.trials) if after else None

    suspected_cause = finding.outcome.reason_of(finding.harm)
    cause = verify_options(suspected_cause, design, finding.amount, harm_with)

    # A default explains a wait. Other harms lack a safeguard, which their cause names.
    is_wait = finding.harm == "outage" and not finding.is_lasting
    overridden = not is_wait or bool(cause.root.option)
    suspects = [
        change
        for change in list_candidates(finding, evaluator)
        if list_blamable(design, change, overridden=overridden) and _may_bear_on(finding, change)
    ]
    blamed = find_responsible_options(
        design,
        prefetch_worst(finding, evaluator, suspects),
        finding.amount,
        harm_with,
        overridden=overridden,
        mean_harm_with=mean_wait_with if is_wait else None,
    )

    for store, store_cause in cause.factors:
        is_explained = any(store in option.stores for option in blamed)
        if store_cause.kind == "failover" and not is_explained:
            wait = _isolate_wait(finding, store, store_cause, evaluator)
            if wait is not None:
                blamed += verify_cause(wait, evaluator).blamed
    return finding._replace(reason=cause, blamed=blamed)


def _may_bear_on(finding: Finding, change: ProposedChange) -> bool:
    """Return whether a change can concern a cause. A timer only moves a lasting split's start."""
    is_lasting_split = finding.harm == "split brain" and finding.is_lasting
    return not (is_lasting_split and change.kind is ChangeKind.TIMER)


def _isolate_wait(
    finding: Finding, store: str, cause: Cause, evaluator: FixEvaluator
) -> Finding | None:
    """Return a trial in which users wait only for one store's failover, for the same cause.

    Beside a store that is blocked for longer, no timer of this one would shorten the outage.
    """
    scenario = Scenario((), finding.placement)
    design = evaluator.variants.require(scenario)
    servers = [each for each in design.programs() if each.system.stores_data]
    master = next((each for each in servers if each.group == store and not each.copies), None)
    if master is None:
        return None

    # The host may also run the other store's master.
    faults = lose_host(master.host), Fault("hang", "process", (master.process, master.host))
    for mode in filter(None, map(evaluator.variants.faults(scenario).get, faults)):
        outcome = evaluator.trials.replay(scenario, [mode], evaluator.seeds[:1])[mode]
        wait = describe_harm(outcome, "outage", evaluator.design.spec, finding.placement)
        if not wait.reason.factors and wait.reason.mechanism == cause.mechanism:
            return wait
    return None
