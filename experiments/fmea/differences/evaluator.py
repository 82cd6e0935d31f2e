"""The evaluator of fixes: simulates a change against the table of single faults.

Every command that recommends a change gets its costs from here. The design is simulated with and
without the change on the same seeds, so a fault that the change does not affect has the same
consequences; it is not simulated if it touches only other data stores. Each fault is screened with
one seed, and replayed with all seeds if that trial is worse or ends differently, or if the outcome
depends on the phases of timers. A change with erratic effects is screened with all seeds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import copy
from dataclasses import replace
from functools import cached_property, partial
from itertools import chain
from typing import TYPE_CHECKING, Final, NamedTuple, Self

from sengu.experiments.api.added_targets import extend_profile
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design, apply_change
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.errors import SpecError
from sengu.experiments.fmea.differences.annual_effect import AnnualEffect
from sengu.experiments.fmea.differences.changes import worsened_harm
from sengu.experiments.fmea.differences.counterparts import match_faults
from sengu.experiments.fmea.differences.regressions import Regression, find_regression
from sengu.experiments.fmea.trials.failure_modes import (
    OPERATIONS,
    QUICK_RESTART,
    REPAIRED_NS,
    FailureMode,
    possible_faults,
    vary_restarts,
)
from sengu.experiments.fmea.trials.fault import Fault
from sengu.experiments.fmea.trials.fault_row import fault_row
from sengu.experiments.fmea.trials.placements import INITIAL, Placement, list_exposed_masters
from sengu.experiments.fmea.trials.rates import FaultRates
from sengu.experiments.fmea.trials.survey import FaultOutcome, survey_with
from sengu.experiments.simulation.maps import count_local_workers, map_nested
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.spec.parts import SHARED, DesignParts
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.spec.remarks import warn_once

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.estimator import OnProgress
    from sengu.experiments.config_files.base.instructions import Step
    from sengu.experiments.simulation.maps import MapInOrder
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

TRIALS = 8
"""Heuristic: the seeds of each fault, unless the caller's own table has another number."""

_MAX_APPLIED: Final = 32
"""Heuristic: the changed designs whose documents are kept."""


Settings = tuple[str, ...]
"""The ``--set`` arguments of a change."""


class Scenario(NamedTuple):
    """The overrides of a change, and the placement of the master; by default the baseline."""

    settings: tuple[str, ...] = ()
    placement: Placement = INITIAL


BASELINE: Final = Scenario()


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


class FixEvaluator:
    """Simulates changes to one design, and caches every trial.

    ``outcomes`` is the design's table of single faults, if the caller has it; its seeds then
    replace those from ``seed`` on. ``lasts_ns`` is the time to repair each fault. Annual
    effects are estimated under ``profile``, by default the design's default profile. With
    ``has_fixed_trials``, a fault whose trials differ gets no more of them.
    """

    def __init__(
        self,
        design: Design,
        map_over: MapInOrder,
        outcomes: Sequence[FaultOutcome] = (),
        *,
        seed: int = 0,
        lasts_ns: int = REPAIRED_NS,
        profile: ProfileSpec | None = None,
        has_fixed_trials: bool = False,
    ) -> None:
        self.design = design
        self.map_over = map_over
        self.lasts_ns = lasts_ns
        self.has_fixed_trials = has_fixed_trials
        self.seeds = outcomes[0].seeds if outcomes else range(seed, seed + TRIALS)
        self._table = tuple(outcomes)
        self._table_seeds = self.seeds
        self._profile = profile

        # The design and the faults of each scenario.
        self._designs: dict[Scenario, DesignSpec | None] = {BASELINE: design.spec}
        self._applied: dict[Settings, Design] = {}
        self._modes: dict[Scenario, dict[Fault, FailureMode]] = {}
        self._adapted: dict[tuple[Scenario, FailureMode], FailureMode | None] = {}

        # Trials, by scenario, fault and seeds.
        self._outcomes = {(BASELINE, outcome.mode, self.seeds): outcome for outcome in outcomes}
        self._prefetched: dict[tuple[Scenario, tuple[FailureMode, ...], range], FaultOutcome] = {}

        # Annual estimates. The key of `_years` is a design's JSON, and whether it is rough.
        self._years: dict[tuple[str, bool], YearlyTotal] = {}
        self._confirmed: dict[Settings, YearlyTotal] = {}

    @property
    def table(self) -> tuple[FaultOutcome, ...]:
        """The ``outcomes`` that it was given."""
        return self._table

    @cached_property
    def profile(self) -> ProfileSpec:
        """The failure rates of the annual estimates."""
        return self._profile or choose_profile(self.design, None).spec

    def profile_for(self, design: DesignSpec) -> ProfileSpec:
        """Return the profile for a changed design: a moved or new part fails like its peers."""
        return extend_profile(self.profile, self.design.spec, design)

    @cached_property
    def rates(self) -> FaultRates:
        """The rates of the unchanged design's faults."""
        return FaultRates(self.design.spec, self.profile)

    def fork(self) -> Self:
        """Return a copy whose further trials this evaluator does not see.

        Symmetry lets an outcome depend on the faults that were simulated with it. Work that the
        cache may skip must therefore leave no trials behind.
        """
        forked = copy(self)
        forked._adapted = dict(self._adapted)
        forked._outcomes = dict(self._outcomes)
        forked._prefetched = dict(self._prefetched)
        return forked

    @contextmanager
    def use_workers(self, workers: int, dask: str | None = None) -> Iterator[None]:
        """Simulate on a `worker_map` during the block; the evaluator may outlive its processes."""
        previous = self.map_over
        try:
            with worker_map(workers, dask) as map_over:
                self.map_over = map_over
                yield
        finally:
            self.map_over = previous

    def estimate_years(self, *changes: Settings, rough: bool = False) -> list[YearlyTotal]:
        """Return the annual estimate of the design with each of some valid overrides."""
        designs = [self.build(Scenario(settings)) for settings in changes]
        valid = [design for design in designs if design is not None]
        return self.estimate_designs(valid, rough=rough)

    def estimate_designs(
        self,
        designs: Sequence[DesignSpec],
        *,
        rough: bool,
        on_finished: Callable[[int], object] = lambda estimates: None,
    ) -> list[YearlyTotal]:
        """Return the annual estimates of some designs; each is simulated only once.

        The workers share many designs, or the incidents of a few.
        """
        keys = [design.model_dump_json() for design in designs]
        missing = {
            key: design
            for key, design in zip(keys, designs, strict=True)
            if (key, rough) not in self._years
        }
        on_finished(len(keys) - len(missing))

        points = [(design, self.profile_for(design)) for design in missing.values()]
        estimate = partial(_estimate_point, seed=self.seeds.start, rough=rough)
        years = map_nested(self.map_over, estimate, points)
        for key, year in zip(missing, years, strict=True):
            self._years[key, rough] = year
            on_finished(1)

        return [self._years[key, rough] for key in keys]

    def reuse_baseline(self, year: YearlyTotal) -> None:
        """Use the caller's full estimate of the unchanged design, instead of simulating it."""
        key = self.design.spec.model_dump_json()
        is_rough = False
        self._years[key, is_rough] = year

    def confirm(
        self, settings: Settings, on_progress: OnProgress = lambda share: None
    ) -> AnnualEffect:
        """Return the annual effect of valid overrides, at the baseline's absolute precision."""
        (before,) = self.estimate_years(BASELINE.settings)

        if settings not in self._confirmed:
            design = self.require(Scenario(settings))
            self._confirmed[settings] = estimate_year(
                design,
                self.profile_for(design),
                self.seeds.start,
                relative_to=before,
                on_progress=on_progress,
                map_over=self.map_over,
            )
        return AnnualEffect(before, self._confirmed[settings])

    def build(self, scenario: Scenario) -> DesignSpec | None:
        """Return the design of a scenario, or None if the settings or placement are invalid.

        The overrides of a placement keep a valid design valid. If they do not, a warning says so.
        """
        if scenario not in self._designs:
            overrides = self._list_overrides(scenario)
            self._designs[scenario] = self._load(overrides)

            is_placed = scenario.placement != INITIAL and overrides is not None
            if is_placed and self._designs[scenario] is None:
                warn_once(
                    f"no single fault was tried {scenario.placement.premise}, because that design "
                    "cannot be built; this is a bug in sengu, and findings may be missing"
                )
        return self._designs[scenario]

    def apply(self, settings: Settings) -> Design:
        """Return the design with some overrides; raises SpecError.

        The latest ones are kept, since a search often continues from one that it has just tried.
        """
        design = self._applied.pop(settings, None) or apply_change(self.design, settings)
        self._applied[settings] = design
        if len(self._applied) > _MAX_APPLIED:
            del self._applied[next(iter(self._applied))]
        return design

    def _load(self, settings: Settings | None) -> DesignSpec | None:
        """Return the design with some overrides; None if there are no valid ones."""
        if settings is None:
            return None
        try:
            return self.apply(settings).spec
        except SpecError:
            return None

    def preload(self, scenarios: Sequence[Scenario]) -> None:
        """Let the workers `build` some scenarios, since each takes as long as a trial."""
        if not self.can_load_in_workers:
            return

        # The overrides of a placement depend on the unmoved design.
        self._load_in_workers([Scenario(scenario.settings) for scenario in scenarios])
        self._load_in_workers(scenarios)

    @property
    def can_load_in_workers(self) -> bool:
        """Whether there are local workers, and they need no file of ``--script``."""
        return count_local_workers(self.map_over) > 1 and not self.design.spec.scripts

    def _load_in_workers(self, scenarios: Sequence[Scenario]) -> None:
        """Give each worker one share, so that the unchanged design is sent only once."""
        missing = [each for each in dict.fromkeys(scenarios) if each not in self._designs]
        count = min(count_local_workers(self.map_over), len(missing))
        shares = [missing[first::count] for first in range(count)]

        tasks = [[self._list_overrides(scenario) for scenario in share] for share in shares]
        results = self.map_over(partial(_load_all, self.design), tasks)
        for share, designs in zip(shares, results, strict=True):
            for scenario, design in zip(share, designs, strict=True):
                # `build` reports a placement that fails.
                if design is not None or scenario.placement == INITIAL:
                    self._designs[scenario] = design

    def require(self, scenario: Scenario) -> DesignSpec:
        """Return the design of a scenario that is known to be valid."""
        design = self.build(scenario)
        assert design is not None
        return design

    def _list_overrides(self, scenario: Scenario) -> Settings | None:
        """Return the overrides of a scenario; None if its placement is impossible."""
        settings = scenario.settings
        if scenario.placement != INITIAL:
            unmoved = self.build(Scenario(settings))
            if unmoved is None:
                return None
            move = scenario.placement.settings(unmoved)
            if not move:
                return None
            settings += move
        return settings

    def faults(self, scenario: Scenario) -> dict[Fault, FailureMode]:
        """Return a scenario's single faults and variants of restarts; none if it is invalid."""
        if scenario in self._modes:
            return self._modes[scenario]

        modes: list[FailureMode] = []
        design = self.build(scenario)
        if design is not None:
            single = possible_faults(design, self.lasts_ns, self.profile_for(design))
            modes = [*single, *vary_restarts(design, single)]

        self._modes[scenario] = {mode.fault: mode for mode in modes}
        return self._modes[scenario]

    def _adapt(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        """Return a fault as a scenario has it; None if the scenario lacks its target."""
        if (scenario, mode) not in self._adapted:
            self._adapted[scenario, mode] = self._find_counterpart(scenario, mode)
        return self._adapted[scenario, mode]

    def _find_counterpart(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        # The commands of an operation depend on the scenario's servers.
        if mode.fault.kind in OPERATIONS:
            return self.faults(scenario).get(mode.fault)

        design = self.build(scenario)
        if design is None:
            return None

        try:
            script = parse_script(design, mode.orders)
        except ValueError:
            return None
        return mode if script == mode.script else None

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
        design = self.build(scenario)
        if design is None:
            return

        # A change is compared with the same placement, and a placement with the baseline.
        origin = Scenario(placement=scenario.placement) if scenario.settings else BASELINE
        untouched = self._list_untouched(scenario, origin)
        unaffected = [mode for mode in modes if untouched.issuperset(mode.faults)]
        inherited = self.replay(origin, unaffected, seeds)

        remaining = [mode for mode in modes if mode not in inherited]
        prefetched = self._prefetched.pop((scenario, tuple(remaining), seeds), None)
        if prefetched is None:
            simulated = survey_with(self.map_over, design, remaining, seeds)
        else:
            simulated = [prefetched]

        for outcome in (*inherited.values(), *simulated):
            self._outcomes[scenario, outcome.mode, seeds] = outcome

    def replay_one(
        self, scenario: Scenario, mode: FailureMode, seeds: range | None = None
    ) -> FaultOutcome | None:
        """Simulate one fault; return None if the scenario cannot have it."""
        return self.replay(scenario, [mode], seeds).get(mode)

    def prefetch(self, scenarios: Iterable[Scenario], mode: FailureMode, seeds: range) -> None:
        """Speculative execution: run in parallel what `replay_one` will probably be asked for.

        An outcome replaces only the very same survey, so a wrong guess changes no result.
        """
        # An operation differs between scenarios.
        if not self.can_load_in_workers or mode.fault.kind in OPERATIONS:
            return

        distinct = dict.fromkeys(scenarios)
        untried = [scenario for scenario in distinct if (scenario, mode) not in self._adapted]
        results = self.map_over(partial(_try_scenario, self.design, mode, seeds), untried)

        for scenario, result in zip(untried, results, strict=True):
            if result is None:
                continue
            changed, outcome = result
            self._designs.setdefault(scenario, changed)
            self._adapted[scenario, mode] = mode
            self._prefetched[scenario, (mode,), seeds] = outcome

    def list_steps(self, change: ProposedChange) -> tuple[Step, ...]:
        """Return the lines and commands that apply a valid change to the real programs."""
        before = self.require(BASELINE)
        after = self.require(Scenario(change.settings))
        return list_steps(before, after, self.design.deployment)

    def _list_untouched(self, scenario: Scenario, origin: Scenario) -> set[Fault]:
        """Return the faults that touch only data stores in which two scenarios do not differ."""
        design = self.build(scenario)
        original = self.build(origin)
        if scenario == origin or design is None or original is None or len(design.stores) < 2:
            return set()

        parts = DesignParts(design)
        changed_parts = parts.changed_from(original) | {SHARED}
        candidates = []
        for mode in self.faults(origin).values():
            touched = (parts.touched_by(command.target) for command in mode.script)
            if changed_parts.isdisjoint(chain.from_iterable(touched)):
                candidates.append(mode)

        # Fencing and watchdogs reach further than the fault itself.
        seeds = self._table_seeds if origin == BASELINE else self.seeds[:1]
        untouched = set()
        for mode, outcome in self.replay(origin, candidates, seeds).items():
            reached = (parts.reached_by(trial.side_effects) for trial in outcome.trials)
            if changed_parts.isdisjoint(chain.from_iterable(reached)):
                untouched.add(mode.fault)
        return untouched

    def regressions(
        self, change: ProposedChange, placement: Placement = INITIAL
    ) -> list[Regression]:
        """Return the single faults that a change makes worse, the most serious first."""
        return self.list_worse_faults(change.settings, BASELINE.settings, placement)

    def list_worse_faults(
        self, settings: Settings, reference: Settings, placement: Placement = INITIAL
    ) -> list[Regression]:
        """Return the single faults that are worse with some overrides than with others.

        One trial of each fault selects the suspects. If a suspect now needs an operator in only
        some trials, one trial would miss similar faults, and all trials select them instead.
        """
        changed = Scenario(settings, placement)
        unchanged = Scenario(reference, placement)
        design = self.build(changed)
        original = self.build(unchanged)
        if design is None or original is None:
            return []

        suspects = self._screen(changed, unchanged, self.seeds[:1])
        if any(suspect.is_erratic for suspect in suspects):
            suspects = self._screen(changed, unchanged, self.seeds)

        rates = FaultRates(design, self.profile_for(design))
        regressions = []
        for before, after in suspects:
            regression = find_regression(before, after, placement, design, rates)
            if regression is not None:
                regressions.append(regression)
        return sorted(regressions, key=lambda regression: regression.priority)

    def _screen(self, changed: Scenario, unchanged: Scenario, seeds: range) -> list[_Comparison]:
        """Return the faults that look worse with some seeds, replayed with all; the worst first."""
        untouched = self._list_untouched(changed, unchanged)
        is_moved = changed.placement != INITIAL
        fenced = self._list_fenced_faults(changed)

        surveys = []
        for scenario in (changed, unchanged):
            modes = [
                mode
                for fault, mode in self.faults(scenario).items()
                if fault not in untouched
                and (fault.depends_on_placement or fault in fenced or not is_moved)
            ]
            outcomes = self.replay(scenario, modes, seeds)
            surveys.append((self.require(scenario), outcomes.values()))

        # Each suspect, with its counterpart in the unchanged design.
        suspects: dict[FailureMode, FailureMode | None] = {}
        for match in match_faults(surveys):
            after, before = match.found
            if after is not None and (_may_be_worse(before, after) or self._is_race(before)):
                suspects[after.mode] = before.mode if before else None

        new_outcomes = self.replay(changed, suspects)
        old_modes = [mode for mode in suspects.values() if mode is not None]
        old_outcomes = self.replay(unchanged, old_modes)

        comparisons = []
        for new_mode, old_mode in suspects.items():
            before = old_outcomes[old_mode] if old_mode else None
            comparisons.append(_Comparison(before=before, after=new_outcomes[new_mode]))
        return sorted(comparisons, key=lambda comparison: comparison.severity, reverse=True)

    def _list_fenced_faults(self, scenario: Scenario) -> set[Fault]:
        """Return the faults of a moved master that take down further programs on its host.

        Fencing or a watchdog turns them into a loss of that host, so they depend on the placement.
        """
        design = self.require(Scenario(scenario.settings))
        masters = list_exposed_masters(design, scenario.placement)
        modes = [mode for fault, mode in self.faults(scenario).items() if fault.target in masters]

        fenced = set()
        for mode, outcome in self.replay(scenario, modes, self.seeds[:1]).items():
            if any(trial.side_effects.hosts for trial in outcome.trials):
                fenced.add(mode.fault)
        return fenced

    def _is_race(self, outcome: FaultOutcome | None) -> bool:
        """Return whether a fault is a quick restart, or its known trials end in different ways."""
        if outcome is None:
            return False
        if outcome.mode.fault.kind == QUICK_RESTART:
            return True

        known = self._outcomes.get((BASELINE, outcome.mode, self.seeds), outcome)
        endings = {(trial.service, trial.failover_s is None) for trial in known.trials}
        return len(endings) > 1


def _estimate_point(
    point: tuple[DesignSpec, ProfileSpec], *, seed: int, rough: bool, map_over: MapInOrder = map
) -> YearlyTotal:
    design, profile = point
    return estimate_year(design, profile, seed, rough=rough, map_over=map_over)


def _load_all(design: Design, changes: Sequence[Settings | None]) -> list[DesignSpec | None]:
    evaluator = FixEvaluator(design, map)
    return [evaluator._load(settings) for settings in changes]


def _try_scenario(
    design: Design, mode: FailureMode, seeds: range, scenario: Scenario
) -> tuple[DesignSpec, FaultOutcome] | None:
    """Load a scenario in a worker, and simulate a fault in it; None if either is invalid."""
    evaluator = FixEvaluator(design, map)

    # If the search does need a trial that fails, it runs again and raises there.
    with suppress(Exception):
        changed = evaluator.build(scenario)
        if changed is not None and evaluator._adapt(scenario, mode):
            (outcome,) = survey_with(map, changed, [mode], seeds)
            return changed, outcome
    return None


def _may_be_worse(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether one trial of a fault is worse, or recovers differently, after a change."""
    old = fault_row(before)
    new = fault_row(after)
    ends_differently = old.returns != new.returns or old.unprotected != new.unprotected
    if ends_differently and not after.harmless:
        return True
    return worsened_harm(before, after) is not None
