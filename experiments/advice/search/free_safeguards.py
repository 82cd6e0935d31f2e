"""Free safeguards: changes that buy nothing, and end a grave harm of a single fault.

A *grave harm* is a lasting outage, a lasting split brain or a large loss of writes. Such a change
needs no annual gain, since its fault may be rare or have no rate. It must add no grave harm.

For example, a hung Patroni leaves two primaries for 29 min, and no profile has a rate for that. A
watchdog turns it into an outage of 35 s. If the other steps leave 80 s of weighted harm a year, the
watchdog and all further safeguards may together raise that to 140 s.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.safeguards import list_protective_changes
from sengu.experiments.advice.steps.costs import CLEAN_TRIALS
from sengu.experiments.advice.steps.final_table import (
    list_worse_cases,
    name_fatal_harms,
    screen_faults,
)
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings, make_step
from sengu.experiments.advice.steps.vetoes import adds_constant_split
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import (
    add_joint_changes,
    candidate_fixes,
    may_mitigate,
    proposed_changes,
    select_involved,
)
from sengu.experiments.assessment.candidates.errors import adds_error
from sengu.experiments.assessment.candidates.redundancy import preserve_redundancy
from sengu.experiments.assessment.differences.annual_effect import HOST_GAIN_S
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.base.system import ChangeKind, ProposedChange

_MAX_ADDED_SHARE: Final = 0.1
"""Heuristic: all free safeguards may add this share of the weighted harm, or a minute a year."""

_Measure = Callable[[StepSearch, PlanSteps], float]
"""Returns the weighted harm a year that some steps add to the design of a pass."""


def add_free_safeguards(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps with their free safeguards; None if they lack none.

    The sample of ``search`` must be from the design with all ``steps``.
    """
    left_s = search.measure_left_s(steps)
    if search.sample.has_year:
        left_s = search.history.priorities.weigh_year(search.sample.year)
    spent_s = search.history.safeguards_s
    limit_s = max(HOST_GAIN_S, _MAX_ADDED_SHARE * (left_s - spent_s)) - spent_s

    def measure_in_sample(search: StepSearch, guarded: PlanSteps) -> float:
        return search.measure_left_s(guarded) - search.measure_left_s(steps)

    # One annual estimate usually confirms all of them.
    measure: _Measure = _estimate_added_s if search.sample.has_year else measure_in_sample
    guarded = _add_within(search, steps, limit_s, measure_in_sample)
    if guarded != steps and measure(search, guarded) > limit_s:
        guarded = _add_within(search, steps, limit_s, measure_in_sample, measure)
    if guarded == steps:
        return None

    search.history.safeguards_s += max(0.0, measure(search, guarded))
    return guarded


def adds_grave_harm(current: ChangedEvaluator, change: ProposedChange) -> bool:
    """Return whether a change gives any single fault a grave harm, in any placement."""
    return any(map(_is_grave, list_worse_cases(current, change.settings)))


def name_grave_harms(outcome: FaultOutcome | None) -> set[HarmKind]:
    """Return the grave harms of any trial of a fault."""
    if outcome is None:
        return set()

    harms = name_fatal_harms(outcome)
    if outcome.writes_lost >= MANY_WRITES:
        harms.add("lost writes")
    return harms


def _estimate_added_s(search: StepSearch, steps: PlanSteps) -> float:
    year = estimate_effect(search.evaluator, get_settings(steps)).after
    return -search.history.compare(before=search.sample.year, after=year).net_gain_s


def _add_within(
    search: StepSearch, steps: PlanSteps, limit_s: float, *measures: _Measure
) -> PlanSteps:
    """Add safeguards one by one, while no measure of their joint harm exceeds a limit."""
    current = search.apply(steps)
    for weakness in _list_grave_weaknesses(search, steps):
        for step in _list_cures(search, current, weakness):
            guarded = (*steps, step)
            if any(measure(search, guarded) > limit_s for measure in measures):
                continue
            if not adds_grave_harm(current, step.remedy.change):
                return _add_within(search, guarded, limit_s, *measures)
    return steps


def _list_grave_weaknesses(search: StepSearch, steps: PlanSteps) -> list[Finding]:
    """Return one fault for each root cause of a grave harm that counts, the most severe first."""
    evaluator = search.evaluator
    settings = get_settings(steps)
    design = evaluator.variants.require(Scenario(settings))
    screened = screen_faults(evaluator, settings, is_for_verdict=False)
    tables = {placement: list(table.values()) for placement, table in screened.items()}
    profile = evaluator.variants.profile_for(design)

    by_cause: dict[object, Finding] = {}
    for weakness in list_weaknesses(design, profile, tables[INITIAL], tables):
        harm = weakness.harm
        if harm not in name_grave_harms(weakness.outcome):
            continue
        if harm == "outage" and weakness.fault.kind == STOP_ALL:
            continue  # Nothing can serve while all servers are stopped.
        if search.history.priorities.get_factor(METRIC_OF_HARM[harm]):
            by_cause.setdefault(weakness.root_cause, weakness)
    return list(by_cause.values())


def _list_cures(
    search: StepSearch, current: ChangedEvaluator, weakness: Finding
) -> Iterator[PlanStep]:
    """Yield the free steps that end the harm of a weakness, and make no host's loss fatal."""
    history = search.history

    def cures(change: ProposedChange) -> bool:
        if change.new_hosts or change.adds_site or change.needs_power_control or change.price:
            return False
        if current.is_undone_by(change) or history.is_rejected(change):
            return False
        return _ends_harm(current, change, weakness)

    for candidate in _list_candidates(current, weakness):
        attempt = (candidate.settings, weakness.root_cause)
        if attempt in history.failed_cures:
            continue
        if not cures(candidate):
            history.failed_cures.add(attempt)
            continue

        change = preserve_redundancy(current, candidate, cures)
        if change is None or adds_error(current, change):
            continue
        if not adds_constant_split(search.evaluator, current.add(change.settings)):
            yield make_step(current, change)._replace(
                is_safeguard=True,
                cures_losses=weakness.fault.is_loss and weakness.harm != "lost writes",
                reduced_harm=METRIC_OF_HARM[weakness.harm].name,
            )


def _list_candidates(current: ChangedEvaluator, weakness: Finding) -> list[ProposedChange]:
    """Return the changes that are meant for a weakness. A usual timer only moves its start."""
    design = current.design.spec
    if weakness.harm == "outage":
        proposals = proposed_changes(design)
        changes = [
            change
            for change in candidate_fixes(design, ("outage",))
            if change.against == "outage"
            and (change in proposals or change.kind != ChangeKind.TIMER)
        ]
    else:
        changes = list_protective_changes(design)

    involved = select_involved(design, changes, weakness.stores)
    relevant = [change for change in involved if may_mitigate(change, weakness.fault)]
    return list(add_joint_changes(relevant))


def _ends_harm(current: ChangedEvaluator, change: ProposedChange, weakness: Finding) -> bool:
    """Return whether no trial has the harm after a change; an intermittent one needs many."""
    mode = weakness.outcome.mode

    def list_harmful(scenario: Scenario, seeds: range) -> list[int] | None:
        outcome = current.trials.replay_one(scenario, mode, seeds)
        if outcome is None:
            return None
        singles = (replace(outcome, trials=(trial,)) for trial in outcome.trials)
        harms = zip(seeds, map(name_grave_harms, singles), strict=True)
        return [seed for seed, grave in harms if weakness.harm in grave]

    unchanged = Scenario((), weakness.placement)
    changed = Scenario(change.settings, weakness.placement)
    seed, *_ = list_harmful(unchanged, weakness.outcome.seeds) or weakness.outcome.seeds
    if list_harmful(changed, range(seed, seed + 1)) != []:
        return False

    seeds = current.seeds
    if list_harmful(changed, seeds):
        return False
    if list_harmful(unchanged, seeds) == list(seeds):
        return True
    return not list_harmful(changed, range(seeds.stop, seeds.start + CLEAN_TRIALS))


def _is_grave(cost: Regression) -> bool:
    """Return whether a cost is a new grave harm.

    As in the final check, a planned restart counts only with a split brain, and the side of a
    partition that had a second master may be down instead.
    """
    before = name_grave_harms(cost.before)
    if cost.harm not in name_grave_harms(cost.outcome) or (before and not cost.is_serious):
        return False
    if cost.harm == "split brain":
        return True
    if cost.harm == "lost writes":
        return not cost.is_planned

    fault = cost.mode.fault
    replaces_split = "split brain" in before and not fault.is_loss
    return not (cost.is_planned or fault.kind == STOP_ALL or replaces_split)
