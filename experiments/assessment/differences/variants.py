"""The variants of a design: with the overrides of a change, and with its masters moved."""

from collections.abc import Sequence
from copy import copy
from functools import cached_property, partial
from typing import Final, NamedTuple, Self

from sengu.experiments.assessment.differences.added_targets import extend_profile
from sengu.experiments.assessment.differences.design_source import DesignSource
from sengu.experiments.assessment.differences.workers import Workers
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.outcomes.failure_modes import (
    OPERATIONS,
    REPAIRED_NS,
    FailureMode,
    possible_faults,
    vary_restarts,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placement_check import check_placement
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.site_kinds import infer_site_kind
from sengu.models.assembly.design.constraints import ConstraintsSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import ProposedChange

_MAX_APPLIED: Final = 32
"""Heuristic: the changed designs whose documents are kept."""


Settings = tuple[str, ...]
"""The ``--set`` arguments of a change."""


class Scenario(NamedTuple):
    """The overrides of a change, and the placement of the master; by default the baseline."""

    settings: tuple[str, ...] = ()
    placement: Placement = INITIAL


BASELINE: Final = Scenario()


class Variants:
    """Builds the design of each scenario once, and lists its single faults.

    ``lasts_ns`` is the time to repair each fault. ``profile`` is by default the design's own.
    """

    def __init__(
        self,
        design: DesignSource,
        workers: Workers,
        lasts_ns: int = REPAIRED_NS,
        profile: ProfileSpec | None = None,
    ) -> None:
        self.design = design
        self.workers = workers
        self.lasts_ns = lasts_ns
        self._profile = profile
        self._designs: dict[Scenario, DesignSpec | None] = {BASELINE: design.spec}
        self._applied: dict[Settings, DesignSource] = {}
        self._modes: dict[Scenario, dict[Fault, FailureMode]] = {}
        self.constraints: ConstraintsSpec | None = None
        self._is_allowed: dict[Settings, bool] = {}

    def constrain(self, constraints: ConstraintsSpec | None) -> Self:
        """Return these variants, of which those that break some constraints count as invalid."""
        constrained = copy(self)
        constrained.constraints = constraints
        constrained._is_allowed = {}
        return constrained

    def allows(self, settings: Settings) -> bool:
        """Return whether some overrides break no constraint."""
        if self.constraints is None:
            return True

        if settings not in self._is_allowed:
            design = self.build_any(Scenario(settings))
            broken = self.constraints.list_broken(self.design.spec, design) if design else ()
            self._is_allowed[settings] = not any(broken)
        return self._is_allowed[settings]

    @cached_property
    def profile(self) -> ProfileSpec:
        """The failure rates of the annual estimates."""
        if self._profile:
            return self._profile
        _, default = load_profile(infer_site_kind(self.design.spec).profile)
        return default

    def profile_for(self, design: DesignSpec) -> ProfileSpec:
        """Return the profile for a changed design: a moved or new part fails like its peers."""
        return extend_profile(self.profile, self.design.spec, design)

    def build(self, scenario: Scenario) -> DesignSpec | None:
        """Return the design of a scenario; None if it is invalid, or breaks a constraint."""
        return self.build_any(scenario) if self.allows(scenario.settings) else None

    def build_any(self, scenario: Scenario) -> DesignSpec | None:
        """Return the design of a scenario, or None if the settings or placement are invalid.

        The overrides of a placement keep a valid design valid. If they do not, a warning says so.
        """
        if scenario not in self._designs:
            overrides = self._list_overrides(scenario)
            self.keep(scenario, self._load(overrides))

            is_placed = scenario.placement != INITIAL and overrides is not None
            if is_placed and self._designs[scenario] is None:
                warn_once(
                    f"no single fault was tried {scenario.placement.premise}, because that design "
                    "cannot be built; this is a bug in sengu, and findings may be missing"
                )
        return self._designs[scenario]

    def apply(self, settings: Settings) -> DesignSource:
        """Return the design with some overrides; raises SpecError.

        The latest ones are kept, since a search often continues from one that it has just tried.
        """
        design = self._applied.pop(settings, None) or self.design.apply_change(settings)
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
        return self.workers.local_count > 1 and not self.design.spec.scripts

    def _load_in_workers(self, scenarios: Sequence[Scenario]) -> None:
        """Give each worker one share, so that the unchanged design is sent only once."""
        missing = [each for each in dict.fromkeys(scenarios) if each not in self._designs]
        count = min(self.workers.local_count, len(missing))
        shares = [missing[first::count] for first in range(count)]

        tasks = [[self._list_overrides(scenario) for scenario in share] for share in shares]
        results = self.workers.map_over(partial(_load_all, self.design), tasks)
        for share, designs in zip(shares, results, strict=True):
            for scenario, design in zip(share, designs, strict=True):
                # `build` reports a placement that fails.
                if design is not None or scenario.placement == INITIAL:
                    self.keep(scenario, design)

    def require(self, scenario: Scenario) -> DesignSpec:
        """Return the design of a scenario that is known to be valid."""
        design = self.build_any(scenario)
        assert design is not None
        return design

    def _list_overrides(self, scenario: Scenario) -> Settings | None:
        """Return the overrides of a scenario; None if its placement is impossible."""
        settings = scenario.settings
        if scenario.placement != INITIAL:
            unmoved = self.build_any(Scenario(settings))
            if unmoved is None:
                return None
            move = scenario.placement.settings(unmoved)
            if not move:
                return None
            settings += move
        return settings

    def faults(self, scenario: Scenario) -> dict[Fault, FailureMode]:
        """Return a scenario's single faults and variants of restarts; none if it is invalid."""
        if not self.allows(scenario.settings):
            return {}
        if scenario in self._modes:
            return self._modes[scenario]

        modes: list[FailureMode] = []
        design = self.build(scenario)
        if design is not None:
            single = possible_faults(design, self.lasts_ns, self.profile_for(design))
            modes = [*single, *vary_restarts(design, single)]

        self._modes[scenario] = {mode.fault: mode for mode in modes}
        return self._modes[scenario]

    def find_counterpart(self, scenario: Scenario, mode: FailureMode) -> FailureMode | None:
        """Return a fault as a scenario has it; None if the scenario lacks its target."""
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

    def keep(self, scenario: Scenario, design: DesignSpec | None) -> None:
        """Keep the design of a scenario; raises StudyError if clients miss its moved master."""
        if design is not None and scenario.placement != INITIAL:
            check_placement(scenario.placement, self.require(Scenario(scenario.settings)), design)
        self._designs.setdefault(scenario, design)

    def list_steps(self, change: ProposedChange) -> tuple[Step, ...]:
        """Return the lines and commands that apply a valid change to the real programs."""
        before = self.require(BASELINE)
        after = self.require(Scenario(change.settings))
        return list_steps(before, after, self.design.deployment)


def _load_all(design: DesignSource, changes: Sequence[Settings | None]) -> list[DesignSpec | None]:
    variants = Variants(design, Workers(map))
    return [variants._load(settings) for settings in changes]
