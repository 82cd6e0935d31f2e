"""Complete the findings of a design by simulation: other placements, causes and fixes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import islice
from statistics import fmean
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimator import AnnualEstimator
from sengu.experiments.fmea.attribution import find_decisive_timer, verify_hints
from sengu.experiments.fmea.candidates import affects, candidate_fixes, combine
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.clauses import (
    describe_effect,
    describe_fault,
    describe_outage,
    hosts_of_masters,
)
from sengu.experiments.fmea.evaluator import (
    BASELINE,
    FixEvaluator,
    Scenario,
    is_serious,
    worsened_harm,
)
from sengu.experiments.fmea.findings import (
    FEW_WRITES,
    Finding,
    PlacedTable,
    Remedy,
    generalise_cause,
    harms_of,
    weaknesses_of,
)
from sengu.experiments.fmea.placements import INITIAL, host_signature, reached_placements
from sengu.experiments.fmea.wording import LONG, PERSON, fault_row
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from sengu.experiments.api.designs import Design
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.workers import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import Harm, ProposedChange

MAX_SCREENED: Final = 16
"""Heuristic: the changes that are tried against the worst trial of one finding."""

MAX_EVALUATED: Final = 3
"""Heuristic: the helpful changes for one finding that are tried against all faults."""

MAX_UNCOVERING: Final = 2
MAX_SECOND_CHANGES: Final = 8
"""Heuristic: the changes that begin a pair, and those that are tried with each of them."""

MAX_PLACEMENTS: Final = 4
"""Heuristic: the master placements that are examined besides the initial one."""

ENOUGH: Final = 0.5
"""Heuristic: a change helps if at most this share of the harm remains."""

PLACEMENT_FAULTS: Final = ("down ", "cut ", "partition ")
"""The fault kinds whose effect depends on the site and the host of the master."""

_TARGETED_HARMS: Final[dict[HarmKind, tuple[Harm, ...]]] = {
    "outage": ("down_s",),
    "split brain": ("split_brain_s", "writes_lost"),
    "lost writes": ("writes_lost", "split_brain_s"),
}


class _Demerits(NamedTuple):
    """The drawbacks of a remedy, the most important first; remedies are ranked by them."""

    has_serious_cost: bool
    outage_still_lasts: bool
    is_partial: bool
    misses_faults: bool
    opens_split_brain: bool
    serious_costs: int


def survey_placements(
    evaluator: FixEvaluator, profile: ProfileSpec, annual: AnnualEstimator | None = None
) -> list[PlacedTable]:
    """Return the weaknesses of each other master placement that failovers lead to.

    A host that is interchangeable with one already examined is skipped. Each placement is weighted
    by its share of the service life under ``profile``. Pass ``annual`` to reuse that estimate.
    """
    design, screen = evaluator.design.spec, evaluator.seeds[:1]
    deaths = [f"down {host}" for host in hosts_of_masters(design)]
    seen = {
        (program.group, host_signature(design, program.copies))
        for program in design.programs()
        if program.copies
    }
    queue, tables = reached_placements(evaluator.replay(BASELINE, deaths).values()), []
    for placement in islice(queue, MAX_PLACEMENTS):
        scenario = Scenario((), placement)
        key = placement.store, host_signature(design, placement.host)
        if key in seen or (moved := evaluator.build(scenario)) is None:
            continue
        seen.add(key)
        faults = [name for name in evaluator.faults(scenario) if name.startswith(PLACEMENT_FAULTS)]
        screened = evaluator.replay(scenario, faults, screen)
        queue += [new for new in reached_placements(screened.values()) if new not in queue]
        weak = [name for name, outcome in screened.items() if fault_row(outcome).is_lasting]
        initial = evaluator.replay(BASELINE, weak)
        worse = [name for name in weak if worsened_harm(initial.get(name), screened[name])]
        if worse:
            outcomes = [*evaluator.replay(scenario, worse).values()]
            tables.append(PlacedTable(placement, moved, outcomes))
    if not tables:
        return []
    annual = annual or AnnualEstimator(design, profile, evaluator.seeds.start)
    shares = annual.estimate(rough=True).placements
    return [table._replace(share=table.placement.share_in(design, shares)) for table in tables]


def add_remedies(
    findings: Sequence[Finding],
    design: Design,
    outcomes: Sequence[FaultOutcome],
    map_over: MapInOrder,
) -> list[Finding]:
    """Apply `complete_findings`. ``outcomes`` is the design's table of single faults."""
    return [*complete_findings(findings, FixEvaluator(design, map_over, outcomes))]


def complete_findings(findings: Iterable[Finding], evaluator: FixEvaluator) -> Iterator[Finding]:
    """Yield each finding with its best fix, and with the settings that are shown to cause it.

    The fixes of earlier findings are tried first, so that one change serves as many as it can.
    """
    chosen: list[ProposedChange] = []
    for finding in findings:
        verified = verify_cause(finding, evaluator)
        remedy = find_remedy(verified, evaluator, chosen)
        chosen += [remedy.change] if remedy else []
        yield verified._replace(remedy=remedy)


def verify_cause(finding: Finding, evaluator: FixEvaluator) -> Finding:
    """Add to a cause the settings whose change alters the harm of the finding's worst trial."""
    outcome, design = finding.outcome, evaluator.design.spec
    if not (cause := outcome.cause_of(finding.harm, hints=True)):
        return finding
    harm = max(trial.amount_of(finding.harm) for trial in outcome.trials)

    def harm_with(settings: tuple[str, ...]) -> float | None:
        after = _replay_worst(finding, evaluator, settings)
        return after.trials[0].amount_of(finding.harm) if after else None

    cause = verify_hints(cause, design, harm, harm_with)
    is_delay = finding.harm == "outage" and not finding.is_lasting and not cause.endswith(")")
    if is_delay and (timer := find_decisive_timer(design, harm, harm_with)):
        cause += f" ({timer})"
    return finding._replace(cause=f"{cause}.")


def find_remedy(
    finding: Finding, evaluator: FixEvaluator, preferred: Sequence[ProposedChange] = ()
) -> Remedy | None:
    """Return the best remedy, preferring one that is complete and has no serious cost.

    Two changes are combined if no single change helps, or if the best one causes a split brain or
    leaves a long outage. A change with a serious cost is rejected if the harm is minor, or if the
    outage still lasts until the repair.
    """
    is_minor = not finding.is_lasting and finding.outcome.writes_lost < MANY_WRITES
    demerits: dict[Remedy, _Demerits] = {}

    def evaluate(changes: Iterable[ProposedChange]) -> Remedy | None:
        for change in islice(_select_helpful(finding, evaluator, changes), MAX_EVALUATED):
            remedy, after = _evaluate(finding, change, evaluator)
            serious = sum(regression.is_serious for regression in remedy.regressions)
            serious += is_serious(finding.outcome, after)
            outage = fault_row(after).worst
            is_partial = finding.harm == "outage" and outage >= LONG
            still_lasts = is_partial and not outage.is_brief
            if serious and (is_minor or still_lasts):
                continue
            demerits[remedy] = _Demerits(
                has_serious_cost=bool(serious),
                outage_still_lasts=still_lasts,
                is_partial=is_partial,
                misses_faults=bool(remedy.remains),
                opens_split_brain=bool(_new_splits(remedy)),
                serious_costs=serious,
            )
            if not (serious or remedy.remains):
                break
        return min(demerits, key=demerits.__getitem__, default=None)

    singles = [*dict.fromkeys((*preferred, *_list_candidates(finding, evaluator.design.spec)))]
    best = evaluate(singles) or evaluate(_propose_pairs(finding, evaluator, singles, preferred))
    if best and demerits[best].is_partial:
        best = evaluate(_propose_completions(finding, evaluator, best.change, singles))
    fenced = best and evaluate(_propose_fencing(best, evaluator))
    return best if fenced and _new_splits(fenced) else fenced


def _replay_worst(
    finding: Finding, evaluator: FixEvaluator, settings: tuple[str, ...]
) -> FaultOutcome | None:
    """Replay a finding's worst trial with some overrides; None if they are invalid."""
    fault, seeds = finding.outcome.fault, range(finding.seed, finding.seed + 1)
    return evaluator.replay(Scenario(settings, finding.placement), [fault], seeds).get(fault)


def _helps_worst(finding: Finding, evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change reduces the harm of a finding's worst trial."""
    before, after = (_replay_worst(finding, evaluator, each) for each in ((), change.settings))
    return before is not None and after is not None and _is_reduced(before, after, finding.harm)


def _list_candidates(finding: Finding, design: DesignSpec) -> list[ProposedChange]:
    """Return the changes of a design that may help against a finding, the likeliest first."""
    targets = finding.outcome.fault.partition(" ")[2]
    return [
        change
        for change in candidate_fixes(design, _TARGETED_HARMS[finding.harm])
        if not change.struck or affects(targets, change.struck)
    ][:MAX_SCREENED]


def _select_helpful(
    finding: Finding, evaluator: FixEvaluator, changes: Iterable[ProposedChange]
) -> Iterator[ProposedChange]:
    """Yield changes that reduce a finding's harm over all its trials without losing redundancy."""
    fault, before = finding.outcome.fault, finding.outcome
    helps_worst = partial(_helps_worst, finding, evaluator)
    for change in filter(helps_worst, changes):
        if safe := evaluator.preserve_redundancy(change, helps_worst):
            after = evaluator.replay(Scenario(safe.settings, finding.placement), [fault])[fault]
            if _is_reduced(before, after, finding.harm):
                yield safe


def _propose_pairs(
    finding: Finding,
    evaluator: FixEvaluator,
    singles: Sequence[ProposedChange],
    preferred: Sequence[ProposedChange],
) -> Iterator[ProposedChange]:
    """Yield pairs of changes, for a finding against which no single change helps.

    A change that helps but is unsafe alone joins the fixes of earlier findings. A change that only
    uncovers another cause joins the candidates against that. A partial outage gets no pairs: they
    are expensive to try, and usually only move it to other users.
    """
    if finding.harm == "outage" and fault_row(finding.outcome).share:
        return
    design, uncovering = evaluator.design.spec, []
    cause = generalise_cause(finding.outcome.cause_of(finding.harm), design)
    for change in singles:
        if _helps_worst(finding, evaluator, change):
            yield from (combine(earlier, change) for earlier in preferred if earlier != change)
        elif after := _replay_worst(finding, evaluator, change.settings):
            changed = evaluator.build(Scenario(change.settings))
            if changed and generalise_cause(after.cause_of(finding.harm), changed) != cause:
                uncovering.append((change, changed))
    for change, changed in uncovering[:MAX_UNCOVERING]:
        seconds = _list_candidates(finding, changed)[:MAX_SECOND_CHANGES]
        yield from (combine(change, second) for second in seconds)


def _propose_completions(
    finding: Finding,
    evaluator: FixEvaluator,
    change: ProposedChange,
    singles: Sequence[ProposedChange],
) -> Iterator[ProposedChange]:
    """Yield ``change`` together with each other change that shortens the remaining outage."""
    before = _replay_worst(finding, evaluator, change.settings)
    changed_keys = {setting.partition("=")[0] for setting in change.settings}
    for second in singles[:MAX_SECOND_CHANGES]:
        if changed_keys.isdisjoint(setting.partition("=")[0] for setting in second.settings):
            both = combine(change, second)
            after = _replay_worst(finding, evaluator, both.settings)
            if before and after and _shortens_outage(before, after):
                yield both


def _shortens_outage(before: FaultOutcome, after: FaultOutcome) -> bool:
    """Return whether an outage is much shorter, or no longer lasts until the repair."""
    ends_by_itself = fault_row(after).worst.is_brief and not fault_row(before).worst.is_brief
    return ends_by_itself or _is_reduced(before, after, "outage")


def _new_splits(remedy: Remedy) -> list[str]:
    """Return the faults that cause a lasting split brain only with a remedy."""
    return [
        regression.fault
        for regression in remedy.regressions
        if regression.is_serious and regression.harm == "split brain"
    ]


def _propose_fencing(remedy: Remedy, evaluator: FixEvaluator) -> Iterator[ProposedChange]:
    """Yield a remedy together with each change that prevents the split brain that it opens."""
    changed = evaluator.build(Scenario(remedy.change.settings))
    if not (faults := _new_splits(remedy)[:1]) or changed is None:
        return
    for second in candidate_fixes(changed, _TARGETED_HARMS["split brain"])[:MAX_SCREENED]:
        both = combine(remedy.change, second)
        screened = evaluator.replay(Scenario(both.settings), faults, evaluator.seeds[:1])
        if any(fault_row(outcome).two_masters.is_brief for outcome in screened.values()):
            yield both


def _evaluate(
    finding: Finding, change: ProposedChange, evaluator: FixEvaluator
) -> tuple[Remedy, FaultOutcome]:
    """Simulate a change against all faults; return it with the new outcome of the finding's."""
    scenario, fault = Scenario(change.settings, finding.placement), finding.outcome.fault
    changed = evaluator.build(scenario)
    assert changed is not None
    others = {outcome.fault: outcome for outcome in finding.others}
    outcomes = evaluator.replay(scenario, [fault, *others])
    remaining = (
        describe_fault(after, changed)
        for name, after in outcomes.items()
        if name in others
        and finding.harm in weaknesses_of(after)
        and not _is_reduced(others[name], after, finding.harm)
    )
    regressions = {
        regression.fault: regression
        for placement in dict.fromkeys((INITIAL, finding.placement))
        for regression in evaluator.regressions(change, placement)
        # The result already describes the finding's own fault.
        if (regression.fault, placement) != (fault, finding.placement)
    }
    remedy = Remedy(
        change,
        _describe_result(finding, outcomes[fault]),
        next(remaining, ""),
        tuple(sorted(regressions.values(), key=lambda regression: not regression.is_serious)),
    )
    return remedy, outcomes[fault]


def _is_reduced(before: FaultOutcome, after: FaultOutcome, harm: HarmKind) -> bool:
    """Return whether a harm is much smaller, on average and at worst, without a loss of data."""
    old, new = fault_row(before), fault_row(after)
    is_lossy = new.writes_lost > 2 * old.writes_lost + MANY_WRITES
    if is_lossy or worsened_harm(before, after) == "split brain":
        return False
    if harm == "outage" and new.worst.ends < old.worst.ends == PERSON:
        return True
    if harm == "split brain":
        if set() < {*new.two_masters_of} < {*old.two_masters_of}:
            return True  # Each data store needs its own change.
        if old.writes_lost > FEW_WRITES and new.writes_lost > ENOUGH * old.writes_lost:
            return False
    earlier, now = map(partial(_harm_per_trial, harm), (before, after))
    return fmean(now) <= ENOUGH * fmean(earlier) and max(now) <= ENOUGH * max(earlier)


def _harm_per_trial(harm: HarmKind, outcome: FaultOutcome) -> list[float]:
    """Return a harm in each trial; an outage is weighted by the share of users affected."""
    return [
        trial.amount_of(harm) * (trial.unserved.share if harm == "outage" else 1.0)
        for trial in outcome.trials
    ]


def _describe_result(finding: Finding, after: FaultOutcome) -> str:
    """Describe the effect of a finding's fault after a change, as a clause."""
    row = fault_row(after)
    outage = describe_outage(row, masterless=after.masterless)
    if finding.harm == "outage":
        is_lossier = worsened_harm(finding.outcome, after) == "lost writes"
        return outage + f", but {describe_effect(after, 'lost writes')}" * is_lossier
    fixed = [name for name in finding.outcome.two_masters_of if name not in after.two_masters_of]
    if finding.harm == "split brain" and fixed and after.two_masters_of:
        return f"{join_words(fixed)} has one master; the other stores need their own fix"
    if finding.harm == "split brain" and "split brain" in harms_of(after):
        data = describe_effect(after, "split brain")
    elif row.writes_lost:
        data = "there is only one master, but " * (finding.harm == "split brain")
        data += describe_effect(after, "lost writes")
    else:
        data = "there is only one master" if finding.harm == "split brain" else "no write is lost"
    if not row.worst.is_brief and worsened_harm(finding.outcome, after) != "outage":
        return f"{data}; as before, {outage}"
    return f"{data}, {'and' if row.worst.is_brief or ', but ' in data else 'but'} {outage}"
