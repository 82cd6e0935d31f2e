"""An evaluator whose baseline is a design with some changes already made."""

from collections.abc import Iterable, Sequence

from sengu.experiments.assessment.candidates.changes import undoes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.trial_cache import TrialCache
from sengu.experiments.assessment.differences.variants import Scenario, Settings, Variants
from sengu.experiments.assessment.differences.year_cache import YearCache
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.spec.catalogue import read_path
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import merge_settings
from sengu.models.base.system import ProposedChange


class _ChangedVariants(Variants):
    """The variants of a design with ``settings``; the original variants build them."""

    def __init__(self, original: Variants, settings: Settings) -> None:
        design = original.apply(settings)
        profile = original.profile_for(design.spec)
        super().__init__(design, original.workers, original.lasts_ns, profile)
        self._original = original
        self._settings = settings

    def translate(self, scenario: Scenario) -> Scenario:
        """Return the same scenario of the original design."""
        settings = merge_settings(*self._settings, *scenario.settings, identify=read_path)
        return scenario._replace(settings=settings)

    def allows(self, settings: Settings) -> bool:
        return self._original.allows(self.translate(Scenario(settings)).settings)

    def build_any(self, scenario: Scenario) -> DesignSpec | None:
        return self._original.build_any(self.translate(scenario))

    def preload(self, scenarios: Sequence[Scenario]) -> None:
        self._original.preload([self.translate(scenario) for scenario in scenarios])

    def faults(self, scenario: Scenario) -> dict[Fault, FailureMode]:
        return self._original.faults(self.translate(scenario))


class _ChangedTrials(TrialCache):
    """The trials of `_ChangedVariants`; the original cache simulates and keeps them."""

    def __init__(
        self, original: TrialCache, variants: _ChangedVariants, table_seeds: range
    ) -> None:
        super().__init__(variants, original.seeds)
        self._table_seeds = table_seeds
        self._original = original
        self._translate = variants.translate

    def replay(
        self, scenario: Scenario, modes: Iterable[FailureMode], seeds: range | None = None
    ) -> dict[FailureMode, FaultOutcome]:
        return self._original.replay(self._translate(scenario), modes, seeds)

    def prefetch(self, scenarios: Iterable[Scenario], mode: FailureMode, seeds: range) -> None:
        self._original.prefetch(map(self._translate, scenarios), mode, seeds)

    def is_race(self, outcome: FaultOutcome | None) -> bool:
        return self._original.is_race(outcome)


class ChangedEvaluator(FixEvaluator):
    """Simulates changes on top of ``settings``. It shares the trials of the original evaluator."""

    def __init__(self, original: FixEvaluator, settings: Settings) -> None:
        variants = _ChangedVariants(original.variants, settings)
        table_seeds = original.seeds[:1] if settings else original.seeds
        self.settings = settings
        self.table = ()
        self.has_fixed_trials = False
        self.reporter = original.reporter
        self.workers = original.workers
        self.variants = variants
        self.trials = _ChangedTrials(original.trials, variants, table_seeds)
        self.years = YearCache(variants, original.seeds.start)

    def add(self, settings: Settings) -> Settings:
        """Return the overrides of the original design that include further ones."""
        return merge_settings(*self.settings, *settings, identify=read_path)

    def is_undone_by(self, change: ProposedChange) -> bool:
        """Return whether a change takes back one of those made."""
        return undoes(change, self.settings)


def merge_changes(changes: Iterable[ProposedChange]) -> Settings:
    """Return the overrides of some changes that are made in this order."""
    settings = [*change.settings for change in changes]
    return merge_settings(*settings, identify=read_path)
