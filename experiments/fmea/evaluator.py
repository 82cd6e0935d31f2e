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
from dataclasses import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design, apply_change
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.changes import is_serious, worsened_harm
from sengu.experiments.fmea.clauses import describe_effect, describe_fault
from sengu.experiments.fmea.counterparts import match_faults
from sengu.experiments.fmea.failure_modes import (
    OPERATIONS,
    QUICK_RESTART,
    REPAIRED_NS,
    FailureMode,
    possible_faults,
    quick_restarts,
)
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.survey import FaultOutcome, survey_with
from sengu.experiments.fmea.violations import count_violations
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.maps import count_local_workers, map_nested
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.spec.parts import SHARED, DesignParts
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.worker_map import worker_map
from sengu.models.assembly.instructions import list_steps
from sengu.models.base.files.errors import SpecError
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.annual.estimator import OnProgress
    from sengu.experiments.simulation.maps import MapInOrder
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.instructions import Step
    from sengu.models.base.system import ProposedChange

TRIALS = 8
"""Heuristic: the seeds of each fault, unless the caller's own table has another number."""


class Budget(NamedTuple):
    """The limits of the search for fixes, which is the same for every command.

    Attributes:
        findings: the findings that get a fix.
        screened: the changes that are tried against the worst trial of each.
        evaluated: the helpful ones that are then tried against all faults.
        pairs: the changes that may begin a pair; ``partners``: those that may complete each.
    """

    findings: int
    screened: int
    evaluated: int
    pairs: int
    partners: int


QUICK, THOROUGH = Budget(3, 24, 3, 2, 10), Budget(5, 60, 4, 4, 20)
"""Heuristic: the budget of a first answer, and that of `sengu improve`."""


class Regression(NamedTuple):
    """A fault that a change makes worse.

    Attributes:
        outcome, placement: its trials in the changed design, and where the master is.
        when, effect: the fault and its effect after the change, as clauses.
        is_serious: its harm has become lasting or total, or it loses much more data.
        harm: the harm that has grown.
        is_rare: the fault is rare under the evaluator's profile.
        before: its trials in the unchanged design, if that has the fault.
    """

    outcome: FaultOutcome
    placement: Placement
    when: str
    effect: str
    is_serious: bool
    harm: HarmKind
    is_rare: bool
    before: FaultOutcome | None = None

    @property
    def mode(self) -> FailureMode:
        """The fault in the changed design."""
        return self.outcome.mode

    @property
    def fault(self) -> str:
        """The name of the fault."""
        return self.mode.name

    @property
    def priority(self) -> tuple[bool, ...]:
        """A sort key that puts serious regressions first, and of those the frequent accidents."""
        return not self.is_serious, self.is_rare, self.mode.fault.kind in OPERATIONS

    @property
    def text(self) -> str:
        """The fault and its effect, as one clause."""
        text = f"when {self.when}{' (a rare fault)' if self.is_rare else ''}, {self.effect}"
        if self.is_slower_failover:
            text += f" (now {fault_row(self.before).downtime_cell})"
        return text

    @property
    def is_slower_failover(self) -> bool:
        """Whether users wait for the loss of a host with and without the change, but longer."""
        fault = self.mode.fault
        is_wait = self.harm == "outage" and fault_row(self.outcome).worst.is_brief
        was_wait = bool(fault_row(self.before).downtime_cell)
        return fault.is_loss and fault.sort == "host" and is_wait and was_wait


Settings = tuple[str, ...]
"""The ``--set`` arguments of a change."""


class Scenario(NamedTuple):
    """The overrides of a change, and the placement of the master; by default the baseline."""

    settings: tuple[str, ...] = ()
    placement: Placement = INITIAL


BASELINE: Final = Scenario()


def list_costs(change: ProposedChange, regressions: Iterable[Regression]) -> tuple[str, ...]:
    """Return all costs of a change as clauses: its regressions, its latency and its price."""
    latency = f"each write takes {short_number(change.slower_ns / NS_PER_S * 1000)} ms longer"
    costs = [regression.text for regression in regressions]
    return tuple(filter(None, (*costs, latency if change.slower_ns else "", change.price)))


def summarise_regressions(regressions: Sequence[Regression]) -> str:
    """Describe the first regression, and count the others."""
    first, *others = regressions
    count = f"{len(others)} more {'fault gets' if len(others) == 1 else 'faults get'} worse"
    return f"{first.text} ({count})" if others else first.text


def summarise_costs(change: ProposedChange, regressions: Sequence[Regression]) -> str:
    """Return the costs of a change in one clause; empty if there are none."""
    worst = [summarise_regressions(regressions)] if regressions else []
    return "; ".join((*worst, *list_costs(change, ())))


class FixEvaluator:
    """Simulates changes to one design, and caches every trial.

    ``outcomes`` is the design's table of single faults, if the caller has it; its seeds then
    replace those from ``seed`` on. ``lasts_ns`` is the time to repair each fault. Annual
    effects are estimated under ``profile``, by default the design's default profile.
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
        budget: Budget = QUICK,
    ) -> None:
        self.budget = budget
        self._profile, self._years = profile, dict[tuple[str, bool], "YearlyTotal"]()
        self.design, self.map_over, self.lasts_ns = design, map_over, lasts_ns
        self.seeds = outcomes[0].seeds if outcomes else range(seed, seed + TRIALS)
        self._table_seeds = self.seeds
        self._designs: dict[Scenario, DesignSpec | None] = {BASELINE: design.spec}
        self._confirmed: dict[Settings, YearlyTotal] = {}
        self._modes: dict[Scenario, dict[Fault, FailureMode]] = {}
        self._adapted: dict[tuple[Scenario, FailureMode], FailureMode | None] = {}
        self._prefetched: dict[tuple[Scenario, tuple[FailureMode, ...], range], FaultOutcome] = {}
        self._outcomes = {(BASELINE, outcome.mode, self.seeds): outcome for outcome in outcomes}

    @cached_property
    def profile(self) -> ProfileSpec:
        """The failure rates of the annual estimates."""
        return self._profile or choose_profile(self.design, None).spec

    @cached_property
    def rates(self) -> FaultRates:
        """The rates of the unchanged design's faults."""
        return FaultRates(self.design.spec, self.profile)

    @contextmanager
    def use_workers(self, workers: int, dask: str | None = None) -> Iterator[None]:
        """Simulate on a `worker_map` during the block; the evaluator may outlive its processes."""
        previous = self.map_over
        try:
            with worker_map(workers, dask) as self.map_over:
                yield
        finally:
            self.map_over = previous

    def estimate_years(self, *changes: Settings, rough: bool = False) -> list[YearlyTotal]:
        """Return the annual estimate of the design with each of some valid overrides."""
        designs = [*filter(None, (self.build(Scenario(settings)) for settings in changes))]
        return self.estimate_designs(designs, rough=rough)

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
        jobs = dict(zip(keys, designs, strict=True))
        new = {key: design for key, design in jobs.items() if (key, rough) not in self._years}
        on_finished(len(keys) - len(new))
        estimate = partial(estimate_year, profile=self.profile, seed=self.seeds.start, rough=rough)
        years = map_nested(self.map_over, estimate, [*new.values()])
        for key, year in zip(new, years, strict=True):
            self._years[key, rough] = year
            on_finished(1)
        return [self._years[key, rough] for key in keys]

    def reuse_baseline(self, year: YearlyTotal) -> None:
        """Use the caller's full estimate of the unchanged design, instead of simulating it."""
        self._years[self.design.spec.model_dump_json(), False] = year

    def confirm(
        self, settings: Settings, on_progress: OnProgress = lambda share: None
    ) -> AnnualEffect:
        """Return the annual effect of valid overrides, at the baseline's absolute precision."""
        (before,) = self.estimate_years(())
        if settings not in self._confirmed:
            design = self.build(Scenario(settings))
            assert design is not None
            self._confirmed[settings] = estimate_year(
                design,
                self.profile,
                self.seeds.start,
                relative_to=before,
                on_progress=on_progress,
                map_over=self.map_over,
            )
        return AnnualEffect(before, self._confirmed[settings])

    def annual_effect(self, change: ProposedChange) -> AnnualEffect:
        """Return the annual effect of a change; it is rough unless that leaves it doubtful."""
        before, after = self.estimate_years((), change.settings, rough=True)
        if (effect := AnnualEffect(before, after, is_rough=True)).is_doubtful:
            before, after = self.estimate_years((), change.settings)
            return AnnualEffect(before, after)
        return effect

    def build(self, scenario: Scenario) -> DesignSpec | None:
        """Return the design of a scenario, or None if the settings or placement are invalid."""
        if scenario not in self._designs:
            self._designs[scenario] = self._load(scenario)
        return self._designs[scenario]

    def require(self, scenario: Scenario) -> DesignSpec:
        """Return the design of a scenario that is known to be valid."""
        design = self.build(scenario)
        assert design is not None
        return design

    def _load(self, scenario: Scenario) -> DesignSpec | None:
        settings = scenario.settings
        if scenario.placement != INITIAL:
            unmoved = self.build(Scenario(settings))
            if unmoved is None or not (move := scenario.placement.settings(unmoved)):
                return None
            settings += move
        try:
            return apply_change(self.design, settings).spec
        except SpecError:
            return None

    def faults(self, scenario: Scenario) -> dict[Fault, FailureMode]:
        """Return a scenario's single faults and quick restarts; none if it is invalid."""
        if scenario not in self._modes:
            design = self.build(scenario)
            modes = possible_faults(design, self.lasts_ns, self.profile) if design else ()
            modes += tuple(quick_restarts(design, modes) if design else ())
            self._modes[scenario] = {mode.fault: mode for mode in modes}
        return self._modes[scenario]

    def _adapt(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        """Return a fault as a scenario has it; None if the scenario lacks its target."""
        if (scenario, mode) not in self._adapted:
            self._adapted[scenario, mode] = self._find_counterpart(scenario, mode)
        return self._adapted[scenario, mode]

    def _find_counterpart(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        if mode.fault.kind in OPERATIONS:
            return self.faults(scenario).get(mode.fault)
        if (design := self.build(scenario)) is None:
            return None
        try:
            return mode if parse_script(design, mode.orders) == mode.script else None
        except ValueError:
            return None

    def replay(
        self, scenario: Scenario, modes: Iterable[FailureMode], seeds: range | None = None
    ) -> dict[FailureMode, FaultOutcome]:
        """Simulate those of some faults that a scenario can have, by default with all seeds."""
        seeds, cache = seeds or self.seeds, self._outcomes
        own = {mode: adapted for mode in modes if (adapted := self._adapt(scenario, mode))}
        for mode in own.values():
            complete = cache.get((scenario, mode, self.seeds))
            if complete and {*seeds} <= {*self.seeds}:
                trials = complete.trials[seeds.start - self.seeds.start :][: len(seeds)]
                cache[scenario, mode, seeds] = replace(
                    complete, first_seed=seeds.start, trials=trials
                )
        missing = [mode for mode in own.values() if (scenario, mode, seeds) not in cache]
        if missing and (design := self.build(scenario)):
            origin = Scenario((), scenario.placement) if scenario.settings else BASELINE
            untouched = self._list_untouched(scenario, origin)
            same = [mode for mode in missing if untouched.issuperset(mode.faults)]
            known = self.replay(origin, same, seeds)
            others = [mode for mode in missing if mode not in known]
            if prefetched := self._prefetched.pop((scenario, tuple(others), seeds), None):
                simulated = [prefetched]
            else:
                simulated = survey_with(self.map_over, design, others, seeds)
            for outcome in (*known.values(), *simulated):
                cache[scenario, outcome.mode, seeds] = outcome
        return {mode: cache[scenario, adapted, seeds] for mode, adapted in own.items()}

    def replay_one(
        self, scenario: Scenario, mode: FailureMode, seeds: range | None = None
    ) -> FaultOutcome | None:
        """Simulate one fault; return None if the scenario cannot have it."""
        return self.replay(scenario, [mode], seeds).get(mode)

    def prefetch(self, scenarios: Iterable[Scenario], mode: FailureMode, seeds: range) -> None:
        """Speculative execution: run in parallel what `replay_one` will probably be asked for.

        An outcome replaces only the very same survey, so a wrong guess changes no result.
        """
        # A worker lacks the files of --script, and an operation differs between scenarios.
        is_portable = not self.design.spec.scripts and mode.fault.kind not in OPERATIONS
        if count_local_workers(self.map_over) == 1 or not is_portable:
            return
        new = [each for each in dict.fromkeys(scenarios) if (each, mode) not in self._adapted]
        results = self.map_over(partial(_try_scenario, self.design, mode, seeds), new)
        for scenario, result in zip(new, results, strict=True):
            if result is not None:
                changed, outcome = result
                self._designs.setdefault(scenario, changed)
                self._adapted[scenario, mode] = mode
                self._prefetched[scenario, (mode,), seeds] = outcome

    def cures_violation(self, change: ProposedChange) -> bool:
        """Return whether a change removes an error or a warning of `sengu check`."""
        if not (before := count_violations(self.design.spec)):
            return False
        changed = self.build(Scenario(change.settings))
        return changed is not None and bool(before - count_violations(changed))

    def list_steps(self, change: ProposedChange) -> tuple[Step, ...]:
        """Return the lines and commands that apply a valid change to the real programs."""
        before, after = self.build(BASELINE), self.build(Scenario(change.settings))
        assert before is not None
        assert after is not None
        return list_steps(before, after, self.design.deployment)

    def _list_untouched(self, scenario: Scenario, origin: Scenario) -> set[Fault]:
        """Return the faults that touch only data stores in which two scenarios do not differ."""
        design, before = self.build(scenario), self.build(origin)
        if scenario == origin or design is None or before is None or len(design.stores) < 2:
            return set()
        parts = DesignParts(design)
        changed = parts.changed_from(before) | {SHARED}
        assumed = {
            mode: fault
            for fault, mode in self.faults(origin).items()
            if not any(parts.touched_by(command.target) & changed for command in mode.script)
        }
        seeds = self._table_seeds if origin == BASELINE else self.seeds[:1]
        # Fencing and watchdogs reach further than the fault itself.
        outcomes = self.replay(origin, assumed, seeds)
        return {
            assumed[mode]
            for mode, outcome in outcomes.items()
            if not any(parts.reached_by(trial.side_effects) & changed for trial in outcome.trials)
        }

    def regressions(
        self, change: ProposedChange, placement: Placement = INITIAL
    ) -> list[Regression]:
        """Return the single faults that a change makes worse, the most serious first.

        One trial of each fault selects the suspects. If a suspect now needs an operator in only
        some trials, one trial would miss similar faults, and all trials select them instead.
        """
        scenarios = Scenario(change.settings, placement), Scenario((), placement)
        regressions, is_erratic = self._screen(scenarios, placement, self.seeds[:1])
        return self._screen(scenarios, placement, self.seeds)[0] if is_erratic else regressions

    def _screen(
        self, scenarios: tuple[Scenario, Scenario], placement: Placement, seeds: range
    ) -> tuple[list[Regression], bool]:
        """Return the regressions that some seeds reveal, and whether one of them is erratic."""
        changed, unchanged = map(self.build, scenarios)
        if changed is None or unchanged is None:
            return [], False
        untouched = self._list_untouched(*scenarios)
        screens = []
        for scenario in scenarios:
            touched = (
                mode
                for fault, mode in self.faults(scenario).items()
                if fault not in untouched and (placement == INITIAL or fault.depends_on_placement)
            )
            screens.append(self.replay(scenario, touched, seeds).values())
        suspects = {
            after.mode: before.mode if before else None
            for _, (after, before) in match_faults([(changed, screens[0]), (unchanged, screens[1])])
            if after is not None and (_may_be_worse(before, after) or self._is_race(before))
        }
        now = self.replay(scenarios[0], suspects)
        earlier = self.replay(scenarios[1], filter(None, suspects.values()))
        pairs = [(old and earlier[old], now[new]) for new, old in suspects.items()]
        pairs.sort(key=lambda pair: pair[1].severity, reverse=True)
        rates = FaultRates(changed, self.profile)
        regressions = (find_regression(*pair, placement, changed, rates) for pair in pairs)
        is_erratic = any(
            len({trial.serving == "by a person" for trial in after.trials}) > 1
            and before.service != "by a person"
            for before, after in pairs
            if before
        )
        found = sorted(filter(None, regressions), key=lambda regression: regression.priority)
        return found, is_erratic

    def _is_race(self, outcome: FaultOutcome | None) -> bool:
        """Return whether a fault is a quick restart, or its known trials end in different ways."""
        if outcome is None or outcome.mode.fault.kind == QUICK_RESTART:
            return outcome is not None
        trials = self._outcomes.get((BASELINE, outcome.mode, self.seeds), outcome).trials
        return len({(trial.service, trial.failover_s is None) for trial in trials}) > 1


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
    old, new = fault_row(before), fault_row(after)
    ends_differently = (old.returns, old.unprotected) != (new.returns, new.unprotected)
    return (ends_differently and not after.harmless) or worsened_harm(before, after) is not None


def find_regression(
    before: FaultOutcome | None,
    after: FaultOutcome,
    placement: Placement,
    design: DesignSpec,
    rates: FaultRates,
) -> Regression | None:
    """Return the most serious way in which a fault has become worse, if there is one."""
    needs_operator = fault_row(after).requires_operator > fault_row(before).requires_operator
    if not (
        harm := worsened_harm(before, after) or ("lost redundancy" if needs_operator else None)
    ):
        return None
    when, effect = describe_fault(after, design), describe_effect(after, harm)
    is_rare = rates.is_rare(after.mode.fault)
    return Regression(
        after, placement, when, effect, is_serious(before, after), harm, is_rare, before
    )
