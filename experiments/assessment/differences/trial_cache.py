"""The trials of single faults in the variants of a design.

All variants get the same seeds, so a fault that a change does not affect has the same consequences.
It is not simulated again if it touches only other data stores.
"""

from collections.abc import Container, Iterable, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import replace
from functools import partial
from itertools import chain
from typing import Self

from sengu.experiments.assessment.differences.design_source import DesignSource
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings, Variants
from sengu.experiments.assessment.differences.workers import Workers
from sengu.experiments.outcomes.failure_modes import (
    OPERATIONS,
    QUICK_RESTART,
    FailureMode,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.operator_trials import OperatorTrial, attend_outcomes
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.spec.parts import SHARED, DesignParts
from sengu.models.assembly.design.design import DesignSpec


class TrialCache:
    """Simulates single faults in the variants of a design, and keeps every trial.

    ``table`` has the known outcomes of the unchanged design, for all ``seeds``.
    """

    def __init__(
        self, variants: Variants, seeds: range, table: Sequence[FaultOutcome] = ()
    ) -> None:
        self.variants = variants
        self.seeds = seeds
        self._table_seeds = seeds
        self._adapted: dict[tuple[Scenario, FailureMode], FailureMode | None] = {}
        self._outcomes = {(BASELINE, outcome.mode, seeds): outcome for outcome in table}
        self._prefetched: dict[tuple[Scenario, tuple[FailureMode, ...], range], FaultOutcome] = {}
        self._attended: dict[Scenario, dict[OperatorTrial, bool]] = {}

    def fork(self) -> Self:
        """Return a copy whose further trials this cache does not see.

        Symmetry lets an outcome depend on the faults that were simulated with it. Work that the
        cache may skip must therefore leave no trials behind.
        """
        forked = copy(self)
        forked._adapted = dict(self._adapted)
        forked._outcomes = dict(self._outcomes)
        forked._prefetched = dict(self._prefetched)
        forked._attended = {key: dict(known) for key, known in self._attended.items()}
        return forked

    def _adapt(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        """Return a fault as a scenario has it; None if the scenario lacks its target."""
        if not self.variants.allows(scenario.settings):
            return None
        if (scenario, mode) not in self._adapted:
            self._adapted[scenario, mode] = self.variants.find_counterpart(scenario, mode)
        return self._adapted[scenario, mode]

    def replay(
        self, scenario: Scenario, modes: Iterable[FailureMode], seeds: range | None = None
    ) -> dict[FailureMode, FaultOutcome]:
        """Simulate those of some faults that a scenario can have, by default with all seeds."""
        seeds = seeds or self.seeds

        counterparts: dict[FailureMode, FailureMode] = {}
        for mode in modes:
            adapted = self._adapt(scenario, mode)
            if adapted is not None:
                counterparts[mode] = adapted

        missing = []
        for adapted in counterparts.values():
            self._reuse_trials(scenario, adapted, seeds)
            if (scenario, adapted, seeds) not in self._outcomes:
                missing.append(adapted)
        if missing:
            self._simulate(scenario, missing, seeds)

        return {
            mode: self._outcomes[scenario, adapted, seeds] for mode, adapted in counterparts.items()
        }

    def _reuse_trials(self, scenario: Scenario, mode: FailureMode, seeds: range) -> None:
        """Cache a fault's outcome for some seeds, if it is part of the outcome for all seeds."""
        complete = self._outcomes.get((scenario, mode, self.seeds))
        if complete is None or not set(seeds).issubset(self.seeds):
            return

        first = seeds.start - self.seeds.start
        trials = complete.trials[first : first + len(seeds)]
        outcome = replace(complete, first_seed=seeds.start, trials=trials)
        self._outcomes[scenario, mode, seeds] = outcome

    def _simulate(self, scenario: Scenario, modes: Sequence[FailureMode], seeds: range) -> None:
        """Cache the outcomes of some faults, simulating only those that the scenario affects."""
        design = self.variants.build(scenario)
        if design is None:
            return

        # A change is compared with the same placement, and a placement with the baseline.
        origin = Scenario(placement=scenario.placement) if scenario.settings else BASELINE
        untouched = self.list_untouched(scenario, origin, {*mode.faults for mode in modes})
        unaffected = [mode for mode in modes if untouched.issuperset(mode.faults)]
        inherited = self.replay(origin, unaffected, seeds)

        remaining = [mode for mode in modes if mode not in inherited]
        prefetched = self._prefetched.pop((scenario, tuple(remaining), seeds), None)
        if prefetched is None:
            simulated = survey_with(self.variants.workers.map_over, design, remaining, seeds)
        else:
            simulated = [prefetched]

        for outcome in (*inherited.values(), *simulated):
            self._outcomes[scenario, outcome.mode, seeds] = outcome

    def replay_one(
        self, scenario: Scenario, mode: FailureMode, seeds: range | None = None
    ) -> FaultOutcome | None:
        """Simulate one fault; return None if the scenario cannot have it."""
        return self.replay(scenario, [mode], seeds).get(mode)

    def attend(self, cases: Sequence[FaultCase], settings: Settings = ()) -> list[FaultOutcome]:
        """Return the outcomes of some cases, each with whether an operator ends its outage."""
        attended = [case.outcome for case in cases]
        for placement in dict.fromkeys(case.placement for case in cases):
            scenario = Scenario(settings, placement)
            design = self.variants.build_any(scenario)
            if design is None:
                continue

            indices = [index for index, case in enumerate(cases) if case.placement == placement]
            outcomes = attend_outcomes(
                self.variants.workers.map_over,
                design,
                self.variants.profile,
                [attended[index] for index in indices],
                known=self._attended.setdefault(scenario, {}),
            )
            for index, outcome in zip(indices, outcomes, strict=True):
                attended[index] = outcome
        return attended

    def prefetch(self, scenarios: Iterable[Scenario], mode: FailureMode, seeds: range) -> None:
        """Speculative execution: run in parallel what `replay_one` will probably be asked for.

        An outcome replaces only the very same survey, so a wrong guess changes no result.
        """
        # An operation differs between scenarios.
        if not self.variants.can_load_in_workers or mode.fault.kind in OPERATIONS:
            return

        distinct = dict.fromkeys(scenarios)
        untried = [scenario for scenario in distinct if (scenario, mode) not in self._adapted]
        results = self.variants.workers.map_over(
            partial(_try_scenario, self.variants.design, mode, seeds), untried
        )

        for scenario, result in zip(untried, results, strict=True):
            if result is None:
                continue
            changed, outcome = result
            self.variants.keep(scenario, changed)
            self._adapted[scenario, mode] = mode
            self._prefetched[scenario, (mode,), seeds] = outcome

    def list_untouched(
        self, scenario: Scenario, origin: Scenario, among: Container[Fault] | None = None
    ) -> set[Fault]:
        """Return the faults that touch only data stores in which two scenarios do not differ."""
        design = self.variants.build(scenario)
        original = self.variants.build(origin)
        if scenario == origin or design is None or original is None or len(design.stores) < 2:
            return set()

        parts = DesignParts(design)
        changed_parts = parts.changed_from(original) | {SHARED}
        candidates = []
        for mode in self.variants.faults(origin).values():
            touched = (parts.touched_by(command.target) for command in mode.script)
            is_asked = among is None or mode.fault in among
            if is_asked and changed_parts.isdisjoint(chain.from_iterable(touched)):
                candidates.append(mode)

        # Fencing and watchdogs reach further than the fault itself.
        seeds = self._table_seeds if origin == BASELINE else self.seeds[:1]
        untouched = set()
        for mode, outcome in self.replay(origin, candidates, seeds).items():
            reached = (parts.reached_by(trial.side_effects) for trial in outcome.trials)
            if changed_parts.isdisjoint(chain.from_iterable(reached)):
                untouched.add(mode.fault)
        return untouched

    def is_race(self, outcome: FaultOutcome | None) -> bool:
        """Return whether a fault is a quick restart, or its known trials end in different ways."""
        if outcome is None:
            return False
        if outcome.mode.fault.kind == QUICK_RESTART:
            return True

        known = self._outcomes.get((BASELINE, outcome.mode, self.seeds), outcome)
        endings = {(trial.service, trial.failover_s is None) for trial in known.trials}
        return len(endings) > 1


def _try_scenario(
    design: DesignSource, mode: FailureMode, seeds: range, scenario: Scenario
) -> tuple[DesignSpec, FaultOutcome] | None:
    """Load a scenario in a worker, and simulate a fault in it; None if either is invalid."""
    variants = Variants(design, Workers(map))

    # If the search does need a trial that fails, it runs again and raises there.
    with suppress(Exception):
        changed = variants.build(scenario)
        if changed is not None and variants.find_counterpart(scenario, mode):
            (outcome,) = survey_with(map, changed, [mode], seeds)
            return changed, outcome
    return None
