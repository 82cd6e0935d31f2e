"""The evaluator of fixes: all that is known of a design and of its changed variants."""

from collections.abc import Sequence
from copy import copy
from functools import cached_property
from typing import Self

from sengu.experiments.assessment.differences.design_source import DesignSource
from sengu.experiments.assessment.differences.trial_cache import TrialCache
from sengu.experiments.assessment.differences.variants import Variants
from sengu.experiments.assessment.differences.workers import Workers
from sengu.experiments.assessment.differences.year_cache import YearCache
from sengu.experiments.outcomes.failure_modes import (
    REPAIRED_NS,
)
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.reporter import SILENT, Reporter
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.constraints import ConstraintsSpec

TRIALS = 8
"""Heuristic: the seeds of each fault, unless the caller's own table has another number."""


class FixEvaluator:
    """Joins the variants of one design with their trials and their annual estimates.

    ``outcomes`` is the design's table of single faults, if the caller has it; its seeds then
    replace those from ``seed`` on. ``lasts_ns`` is the time to repair each fault. Annual
    effects are estimated under ``profile``, by default the design's default profile. With
    ``has_fixed_trials``, a fault whose trials differ gets no more of them. ``reporter`` gets the
    progress of all work with this evaluator.
    """

    def __init__(
        self,
        design: DesignSource,
        map_over: MapInOrder,
        outcomes: Sequence[FaultOutcome] = (),
        *,
        seed: int = 0,
        lasts_ns: int = REPAIRED_NS,
        profile: ProfileSpec | None = None,
        has_fixed_trials: bool = False,
        reporter: Reporter = SILENT,
    ) -> None:
        seeds = outcomes[0].seeds if outcomes else range(seed, seed + TRIALS)
        self.table = tuple(outcomes)
        self.has_fixed_trials = has_fixed_trials
        self.reporter = reporter
        self.workers = Workers(map_over)
        self.variants = Variants(design, self.workers, lasts_ns, profile)
        self.trials = TrialCache(self.variants, seeds, outcomes)
        self.years = YearCache(self.variants, seeds.start)

    @property
    def design(self) -> DesignSource:
        """The unchanged design."""
        return self.variants.design

    @property
    def profile(self) -> ProfileSpec:
        """The failure rates of the annual estimates."""
        return self.variants.profile

    @property
    def seeds(self) -> range:
        """The seeds of each fault's trials."""
        return self.trials.seeds

    @cached_property
    def rates(self) -> FaultRates:
        """The rates of the unchanged design's faults."""
        return FaultRates(self.design.spec, self.profile)

    def describe(self) -> object:
        """Return a cache key of all arguments that can change a result."""
        lasts_ns = self.variants.lasts_ns
        return self.design.cache_key, self.profile, self.seeds, lasts_ns, self.has_fixed_trials

    def constrain(self, constraints: ConstraintsSpec | None) -> Self:
        """Return a copy with the same trials, for which a change that breaks these is invalid."""
        constrained = copy(self)
        constrained.variants = self.variants.constrain(constraints)
        constrained.trials = copy(self.trials)
        constrained.trials.variants = constrained.variants
        return constrained

    def fork(self) -> Self:
        """Return a copy whose further trials this evaluator does not see."""
        forked = copy(self)
        forked.trials = self.trials.fork()
        return forked
