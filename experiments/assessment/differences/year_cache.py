"""The annual estimates of the variants of a design."""

from collections.abc import Callable, Sequence
from functools import partial

from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings, Variants
from sengu.experiments.estimate.annual.bounds import WIDE_RISK_BOUND
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.estimator import OnProgress
from sengu.experiments.estimate.annual.harm import LONG
from sengu.experiments.estimate.annual_study import estimate_year, read_levels
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.simulation.maps import MapInOrder, map_nested
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec


class YearCache:
    """Estimates a year of the variants of a design, each only once, and all with one seed."""

    def __init__(self, variants: Variants, seed: int) -> None:
        self.variants = variants
        self.seed = seed
        # The key is a design's JSON, and whether the estimate is rough.
        self._years: dict[tuple[str, bool], YearlyTotal] = {}
        self._quick: dict[tuple[Settings, tuple[float, ...]], YearlyTotal] = {}

    def estimate(self, *changes: Settings, rough: bool = False) -> list[YearlyTotal]:
        """Return the annual estimate of the design with each of some valid overrides."""
        designs = [self.variants.build(Scenario(settings)) for settings in changes]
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

        points = [(design, self.variants.profile_for(design)) for design in missing.values()]
        estimate = partial(_estimate_point, seed=self.seed, rough=rough)
        years = map_nested(self.variants.workers.map_over, estimate, points)
        for key, year in zip(missing, years, strict=True):
            self._years[key, rough] = year
            on_finished(1)

        return [self._years[key, rough] for key in keys]

    def reuse_baseline(self, year: YearlyTotal) -> None:
        """Use the caller's full estimate of the unchanged design, instead of simulating it."""
        key = self.variants.design.spec.model_dump_json()
        is_rough = False
        self._years[key, is_rough] = year

    def confirm(
        self, settings: Settings, on_progress: OnProgress = lambda share: None
    ) -> AnnualEffect:
        """Return the quick estimate of valid overrides: at the baseline's absolute precision."""
        (before,) = self.estimate(BASELINE.settings)
        if not settings:
            return AnnualEffect(before, before)

        after = self._estimate_quickly(settings, read_levels(before), on_progress)
        return AnnualEffect(before, after)

    def confirm_final(
        self, settings: Settings, on_progress: OnProgress = lambda share: None
    ) -> AnnualEffect:
        """Like `confirm`, but sample on if no split brain was seen and its bound says little."""
        before, after = self.confirm(settings, on_progress).years
        risk = after.risk()
        if is_unseen(risk) and (risk.high or 0.0) > WIDE_RISK_BOUND:
            after = self._estimate_quickly(settings, read_levels(before)[:LONG], on_progress)
        return AnnualEffect(before, after)

    def _estimate_quickly(
        self, settings: Settings, min_levels: tuple[float, ...], on_progress: OnProgress
    ) -> YearlyTotal:
        if (settings, min_levels) not in self._quick:
            design = self.variants.require(Scenario(settings))
            self._quick[settings, min_levels] = estimate_year(
                design,
                self.variants.profile_for(design),
                self.seed,
                min_levels=min_levels,
                on_progress=on_progress,
                map_over=self.variants.workers.map_over,
            )
        return self._quick[settings, min_levels]


def _estimate_point(
    point: tuple[DesignSpec, ProfileSpec], *, seed: int, rough: bool, map_over: MapInOrder = map
) -> YearlyTotal:
    design, profile = point
    return estimate_year(design, profile, seed, rough=rough, map_over=map_over)
