"""The evaluator of fixes: simulates a change against the table of single faults.

Every command that recommends a change gets its costs from here. The design is simulated with and
without the change on the same seeds, so a fault that the change does not affect has the same
consequences; it is not simulated if it touches only other data stores. Each fault is screened with
one seed, and replayed with all seeds if that trial is worse or ends differently, or if the outcome
depends on the phases of timers. A change with erratic effects is screened with all seeds.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.candidates import adds_second_site, affects, proposed_changes
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.clauses import describe_effect, describe_fault
from sengu.experiments.fmea.counterparts import match_faults
from sengu.experiments.fmea.exposure import FaultRates
from sengu.experiments.fmea.failure_modes import (
    QUICK_RESTART,
    REPAIRED_NS,
    FailureMode,
    possible_faults,
    quick_restarts,
)
from sengu.experiments.fmea.placements import INITIAL, PLACEMENT_FAULTS, Placement
from sengu.experiments.fmea.survey import FaultOutcome, survey_with
from sengu.experiments.fmea.wording import LONG, fault_row
from sengu.experiments.results.formatting import short_number
from sengu.experiments.spec.parts import SHARED, DesignParts
from sengu.experiments.study.annual_study import estimate_year
from sengu.models.assembly.instructions import list_steps
from sengu.models.base.changes import combine
from sengu.models.base.files.errors import SpecError
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.simulation.trials.causes import HarmKind
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.workers import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.instructions import Step
    from sengu.models.base.system import ProposedChange

TRIALS = 8
"""Heuristic: the seeds of each fault, unless the caller's own table has another number."""

MAX_RESTORERS: Final = 3
"""Heuristic: the changes that are tried to restore the redundancy that another change gives up."""

MARGIN_S: Final = 10.0
MARGIN_WRITES: Final = 50
MARGIN_FACTOR: Final = 1.5
"""Heuristic: a harm that ends by itself is worse if it exceeds this multiple plus the margin."""


class Regression(NamedTuple):
    """A fault that a change makes worse.

    Attributes:
        fault: its name in the changed design.
        when, effect: the fault and its effect after the change, as clauses.
        is_serious: its harm has become lasting or total, or it loses much more data.
        harm: the harm that has grown; None if only redundancy is lost.
        is_rare: the fault is rare under the evaluator's profile.
        annual_s: the harm that it adds to a year; see `FaultRates.annual_harm_s`.
    """

    fault: str
    when: str
    effect: str
    is_serious: bool
    harm: HarmKind | None = None
    is_rare: bool = False
    annual_s: float = 0.0

    @property
    def priority(self) -> tuple[bool, bool]:
        """A sort key that puts serious regressions first, and of those the frequent ones."""
        return not self.is_serious, self.is_rare

    @property
    def text(self) -> str:
        """The fault and its effect, as one clause."""
        return f"when {self.when}{' (a rare fault)' * self.is_rare}, {self.effect}"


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
    costs = (*(regression.text for regression in regressions), latency * bool(change.slower_ns))
    return tuple(filter(None, (*costs, change.price)))


def summarise_regressions(regressions: Sequence[Regression]) -> str:
    """Describe the first regression, and count the others."""
    first, *others = regressions
    count = f"{len(others)} more {'fault gets' if len(others) == 1 else 'faults get'} worse"
    return first.text + f" ({count})" * bool(others)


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
    ) -> None:
        self._profile, self._years = profile, dict[tuple[str, bool], "YearlyTotal"]()
        self.design, self.map_over, self._lasts_ns = design, map_over, lasts_ns
        self.seeds = outcomes[0].seeds if outcomes else range(seed, seed + TRIALS)
        self._designs: dict[Scenario, DesignSpec | None] = {BASELINE: design.spec}
        self._modes: dict[Scenario, dict[str, FailureMode]] = {}
        self._outcomes = {(BASELINE, outcome.fault, self.seeds): outcome for outcome in outcomes}

    @cached_property
    def profile(self) -> ProfileSpec:
        """The failure rates of the annual estimates."""
        return self._profile or choose_profile(self.design, None).spec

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

        The workers share the designs, or the incidents of a single one.
        """
        keys = [design.model_dump_json() for design in designs]
        jobs = dict(zip(keys, designs, strict=True))
        new = [job for job in jobs.items() if (job[0], rough) not in self._years]
        on_finished(len(keys) - len(new))
        estimate = partial(_estimate, self.profile, self.seeds.start, rough)
        spread = map(partial(estimate, map_over=self.map_over), new)
        for key, year in self.map_over(estimate, new) if len(new) > 1 else spread:
            self._years[key, rough] = year
            on_finished(1)
        return [self._years[key, rough] for key in keys]

    def reuse_baseline(self, year: YearlyTotal) -> None:
        """Use the caller's full estimate of the unchanged design, instead of simulating it."""
        self._years[self.design.spec.model_dump_json(), False] = year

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

    def _load(self, scenario: Scenario) -> DesignSpec | None:
        settings = scenario.settings
        if scenario.placement != INITIAL:
            unmoved = self.build(Scenario(settings))
            if unmoved is None or not (move := scenario.placement.settings(unmoved)):
                return None
            settings += move
        try:
            # The design's warnings have been reported once already.
            with warnings.catch_warnings(action="ignore"):
                return Design.of(self.design, settings).spec
        except SpecError:
            return None

    def faults(self, scenario: Scenario) -> dict[str, FailureMode]:
        """Return a scenario's single faults and quick restarts by name; none if it is invalid."""
        if scenario not in self._modes:
            design = self.build(scenario)
            modes = possible_faults(design, self._lasts_ns) if design else ()
            modes += tuple(quick_restarts(design, modes) if design else ())
            self._modes[scenario] = {mode.name: mode for mode in modes}
        return self._modes[scenario]

    def _site_faults(self, scenario: Scenario) -> dict[str, FailureMode]:
        """Return the baseline's site faults, which a scenario omits for a site with one host."""
        design = self.build(scenario)
        return {
            name: mode
            for name, mode in self.faults(BASELINE).items()
            if design and name.partition(" ")[2] in {*design.sites} - design.hosts.keys()
        }

    def replay(
        self, scenario: Scenario, faults: Iterable[str], seeds: range | None = None
    ) -> dict[str, FaultOutcome]:
        """Simulate the faults that a scenario has, by default with all seeds."""
        seeds, cache = seeds or self.seeds, self._outcomes
        modes = self._site_faults(scenario) | self.faults(scenario)
        names = [name for name in faults if name in modes]
        for name in names:
            if complete := cache.get((scenario, name, self.seeds)):
                trials = complete.trials[seeds.start - self.seeds.start :][: len(seeds)]
                cache[scenario, name, seeds] = replace(
                    complete, first_seed=seeds.start, trials=trials
                )
        missing = [name for name in names if (scenario, name, seeds) not in cache]
        if missing and (design := self.build(scenario)):
            origin = Scenario((), scenario.placement) if scenario.settings else BASELINE
            same = self._list_untouched(scenario, origin).intersection(missing)
            known = self.replay(origin, sorted(same), seeds) if same else {}
            others = [modes[name] for name in missing if name not in known]
            for outcome in (*known.values(), *survey_with(self.map_over, design, others, seeds)):
                cache[scenario, outcome.fault, seeds] = outcome
        return {name: cache[scenario, name, seeds] for name in names}

    def list_steps(self, change: ProposedChange) -> tuple[Step, ...]:
        """Return the lines and commands that apply a valid change to the real programs."""
        before, after = self.build(BASELINE), self.build(Scenario(change.settings))
        assert before is not None
        assert after is not None
        return list_steps(before, after, self.design.deployment)

    def _list_untouched(self, scenario: Scenario, origin: Scenario) -> set[str]:
        """Return the faults that touch only data stores in which two scenarios do not differ."""
        design, before = self.build(scenario), self.build(origin)
        if scenario == origin or design is None or before is None or len(design.stores) < 2:
            return set()
        parts = DesignParts(design)
        changed = parts.changed_from(before) | {SHARED}
        return {
            name
            for name, fault in self.faults(origin).items()
            if not any(parts.touched_by(command.target) & changed for command in fault.script)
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
        kinds = ("",) if placement == INITIAL else PLACEMENT_FAULTS
        untouched = self._list_untouched(*scenarios)
        screens = []
        for scenario in scenarios:
            faults = [name for name in self.faults(scenario) if name.startswith(kinds)]
            touched = (name for name in faults if name not in untouched)
            screens.append(self.replay(scenario, touched, seeds).values())
        suspects = [
            (after.fault, before.fault if before else "")
            for _, (after, before) in match_faults([(changed, screens[0]), (unchanged, screens[1])])
            if after is not None and (_may_be_worse(before, after) or self._is_race(before))
        ]
        now, earlier = (
            self.replay(scenario, [names[side] for names in suspects])
            for side, scenario in enumerate(scenarios)
        )
        suspects.sort(key=lambda names: now[names[0]].severity, reverse=True)
        rates = FaultRates(changed, self.profile)
        regressions = (
            _find_regression(earlier.get(before), now[after], changed, rates)
            for after, before in dict(suspects).items()
        )
        is_erratic = any(
            len({trial.serving == "by a person" for trial in now[after].trials}) > 1
            and earlier[before].service != "by a person"
            for after, before in suspects
            if before
        )
        found = sorted(filter(None, regressions), key=lambda regression: regression.priority)
        return found, is_erratic

    def _is_race(self, outcome: FaultOutcome | None) -> bool:
        """Return whether a fault is a quick restart, or its known trials end in different ways."""
        if outcome is None or outcome.fault.startswith(QUICK_RESTART):
            return outcome is not None
        trials = self._outcomes.get((BASELINE, outcome.fault, self.seeds), outcome).trials
        return len({(trial.service, trial.failover_s is None) for trial in trials}) > 1

    def preserve_redundancy(
        self, change: ProposedChange, helps: Callable[[ProposedChange], bool] = lambda change: True
    ) -> ProposedChange | None:
        """Extend a change, if necessary, so that it adds no single point of failure.

        The result is the change itself, or the change combined with one that restores redundancy
        and still ``helps``. Returns None if there is neither.
        """
        changed = self.build(Scenario(change.settings))
        if changed is None:
            return None
        spec = self.design.spec
        hosts = {program.host for program in spec.programs() if program.place[0] != "applications"}
        if not (fatal := self._find_new_fatal_losses(change, sorted(hosts))):
            return change
        restored: dict[ProposedChange, int] = {}
        for restorer in islice(_propose_restorers(changed, fatal), MAX_RESTORERS):
            both = combine(change, restorer)
            if (
                helps(both)
                and self.build(Scenario(both.settings))
                and not self._find_new_fatal_losses(both, fatal)
            ):
                restored[both] = len(self._find_new_fatal_losses(both, spec.sites))
                if not restored[both]:
                    break
        return min(restored, key=restored.__getitem__, default=None)

    def _find_new_fatal_losses(self, change: ProposedChange, targets: Iterable[str]) -> list[str]:
        """Return the hosts or sites that a change turns into single points of failure."""
        faults = [f"down {target}" for target in targets]
        screened = self.replay(Scenario(change.settings), faults, self.seeds[:1])
        fatal = [fault for fault, after in screened.items() if not fault_row(after).worst.is_brief]
        return [
            fault.removeprefix("down ")
            for fault, before in self.replay(BASELINE, fatal).items()
            if fault_row(before).down.is_brief
        ]


def _estimate(
    profile: ProfileSpec,
    seed: int,
    rough: bool,
    job: tuple[str, DesignSpec],
    map_over: MapInOrder = map,
) -> tuple[str, YearlyTotal]:
    """Return an annual estimate with its key, since workers may finish in any order."""
    key, design = job
    return key, estimate_year(design, profile, seed, rough=rough, map_over=map_over)


def _propose_restorers(design: DesignSpec, hosts: Sequence[str]) -> Iterator[ProposedChange]:
    """Yield the changes that may mitigate the loss of ``hosts``, the most specific first."""
    changes = [change for change in proposed_changes(design) if change.against == "down_s"]
    changes.sort(key=partial(adds_second_site, design))
    yield from (change for change in changes if all(affects(host, change.struck) for host in hosts))
    yield from (change for change in changes if not change.struck)


def _may_be_worse(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether one trial of a fault is worse, or recovers differently, after a change."""
    old, new = fault_row(before), fault_row(after)
    ends_differently = (old.returns, old.unprotected) != (new.returns, new.unprotected)
    return (ends_differently and not after.harmless) or worsened_harm(before, after) is not None


def is_serious(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a change makes a fault's harm lasting or total, or loses much more data."""
    old, new = fault_row(before), fault_row(after)
    was_total, is_total = (not (row.worst.is_brief or row.share) for row in (old, new))
    is_split = old.two_masters.is_brief and not new.two_masters.is_brief
    is_lasting = new.is_lasting and not old.is_lasting
    return is_lasting or (is_total and not was_total) or is_split or loses_far_more(before, after)


def loses_far_more(before: FaultOutcome | None, after: FaultOutcome) -> bool:
    """Return whether a fault loses far more writes after a change."""
    return fault_row(after).writes_lost > 2 * fault_row(before).writes_lost + MANY_WRITES


def _find_regression(
    before: FaultOutcome | None, after: FaultOutcome, design: DesignSpec, rates: FaultRates
) -> Regression | None:
    """Return the most serious way in which a fault has become worse, if there is one."""
    old, new = fault_row(before), fault_row(after)
    if harm := worsened_harm(before, after):
        effect = describe_effect(after, harm)
    elif new.requires_operator and not old.requires_operator:
        effect = "redundancy stays lost until an operator acts"
    else:
        return None
    when, is_rare = describe_fault(after, design), rates.is_rare(after.fault)
    annual_s = 0.0
    if harm:
        annual_s = rates.annual_harm_s(after, harm)
        annual_s -= rates.annual_harm_s(replace(before, fault=after.fault), harm) if before else 0.0
    return Regression(after.fault, when, effect, is_serious(before, after), harm, is_rare, annual_s)


def worsened_harm(before: FaultOutcome | None, after: FaultOutcome) -> HarmKind | None:
    """Return the most serious harm of a fault that has grown by more than the margins."""
    old, new = fault_row(before), fault_row(after)
    if new.two_masters > old.two_masters and new.two_masters >= LONG:
        is_lasting = new.two_masters.ends > old.two_masters.ends
        if is_lasting or _has_grown(old.two_masters.seconds, new.two_masters.seconds):
            return "split brain"
    if new.worst.is_brief:
        # The median, since one split vote more or less among a few trials is chance.
        is_worse = old.worst.is_brief and _has_grown(old.down.seconds, new.down.seconds)
    else:
        is_wider = before is not None and after.unserved.share > before.unserved.share + 0.1
        is_worse = new.worst.ends > old.worst.ends or (
            new.worst.ends == old.worst.ends and is_wider
        )
    if is_worse:
        return "outage"
    is_lossier = new.writes_lost > MARGIN_FACTOR * old.writes_lost + MARGIN_WRITES
    return "lost writes" if is_lossier else None


def _has_grown(before_s: float, after_s: float) -> bool:
    return after_s > MARGIN_FACTOR * before_s + MARGIN_S
