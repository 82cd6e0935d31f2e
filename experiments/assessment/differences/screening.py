"""The search for single faults that a change makes worse.

Each fault is screened with one seed. It is replayed with all seeds if that trial is worse or ends
differently, or if the outcome depends on the phases of timers.
"""

from typing import NamedTuple

from sengu.experiments.assessment.differences.changes import worsened_harm
from sengu.experiments.assessment.differences.counterparts import match_faults
from sengu.experiments.assessment.differences.regressions import Regression, find_regression
from sengu.experiments.assessment.differences.trial_cache import TrialCache
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.outcomes.failure_modes import (
    FailureMode,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement, list_exposed_masters
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.models.base.system import ProposedChange


class _Comparison(NamedTuple):
    """The outcomes of a fault around a change; ``before`` is None if the change adds its target."""

    before: FaultOutcome | None
    after: FaultOutcome

    @property
    def severity(self) -> tuple[float, ...]:
        """A sort key of the new outcome: its worst trial, and then its usual downtime."""
        return *self.after.severity, self.after.down_median_s

    @property
    def is_erratic(self) -> bool:
        """Whether the service now needs an operator in only some trials, and needed none before."""
        if self.before is None or self.before.service == "by a person":
            return False

        needs_operator = [trial.serving == "by a person" for trial in self.after.trials]
        return any(needs_operator) and not all(needs_operator)


def screen_change(
    trials: TrialCache, change: ProposedChange, placement: Placement = INITIAL
) -> list[Regression]:
    """Return the single faults that a change makes worse, the most serious first."""
    changed = Scenario(change.settings, placement)
    return list_worse_faults(trials, changed, Scenario((), placement))


def list_worse_faults(
    trials: TrialCache, changed: Scenario, unchanged: Scenario
) -> list[Regression]:
    """Return the single faults that are worse in one scenario than in another.

    One trial of each fault selects the suspects. If a suspect now needs an operator in only
    some trials, one trial would miss similar faults, and all trials select them instead.
    """
    design = trials.variants.build(changed)
    original = trials.variants.build(unchanged)
    if design is None or original is None:
        return []

    suspects = _screen(trials, changed, unchanged, trials.seeds[:1])
    if any(suspect.is_erratic for suspect in suspects):
        suspects = _screen(trials, changed, unchanged, trials.seeds)

    rates = FaultRates(design, trials.variants.profile_for(design))
    regressions = []
    for before, after in suspects:
        regression = find_regression(before, after, changed.placement, design, rates)
        if regression is not None:
            regressions.append(regression)
    return sorted(regressions, key=lambda regression: regression.priority)


def _screen(
    trials: TrialCache, changed: Scenario, unchanged: Scenario, seeds: range
) -> list[_Comparison]:
    """Return the faults that look worse with some seeds, replayed with all; the worst first."""
    untouched = trials.list_untouched(changed, unchanged)
    is_moved = changed.placement != INITIAL
    fenced = _list_fenced_faults(trials, changed)

    surveys = []
    for scenario in (changed, unchanged):
        modes = [
            mode
            for fault, mode in trials.variants.faults(scenario).items()
            if fault not in untouched
            and (fault.depends_on_placement or fault in fenced or not is_moved)
        ]
        outcomes = trials.replay(scenario, modes, seeds)
        surveys.append((trials.variants.require(scenario), outcomes.values()))

    # Each suspect, with its counterpart in the unchanged design.
    suspects: dict[FailureMode, FailureMode | None] = {}
    for match in match_faults(surveys):
        after, before = match.found
        if after is not None and (_may_be_worse(before, after) or trials.is_race(before)):
            suspects[after.mode] = before.mode if before else None

    new_outcomes = trials.replay(changed, suspects)
    old_modes = [mode for mode in suspects.values() if mode is not None]
    old_outcomes = trials.replay(unchanged, old_modes)

    comparisons = []
    for new_mode, old_mode in suspects.items():
        before = old_outcomes[old_mode] if old_mode else None
        comparisons.append(_Comparison(before=before, after=new_outcomes[new_mode]))
    return sorted(comparisons, key=lambda comparison: comparison.severity, reverse=True)


def _list_fenced_faults(trials: TrialCache, scenario: Scenario) -> set[Fault]:
    """Return the faults of a moved master that take down further programs on its host.

    Fencing or a watchdog turns them into a loss of that host, so they depend on the placement.
    """
    design = trials.variants.require(Scenario(scenario.settings))
    masters = list_exposed_masters(design, scenario.placement)
    modes = [
        mode for fault, mode in trials.variants.faults(scenario).items() if fault.target in masters
    ]

    fenced = set()
    for mode, outcome in trials.replay(scenario, modes, trials.seeds[:1]).items():
        if any(trial.side_effects.hosts for trial in outcome.trials):
            fenced.add(mode.fault)
    return fenced


def _may_be_worse(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether one trial of a fault is worse, or recovers differently, after a change."""
    old = summarise(before)
    new = summarise(after)
    ends_differently = old.recovery != new.recovery or old.is_unprotected != new.is_unprotected
    if ends_differently and not after.harmless:
        return True
    return worsened_harm(before, after) is not None
