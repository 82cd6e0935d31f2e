"""`estimate_year`: the one source of the annual figures outside studies of whole years."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from sengu.experiments.annual.estimate import YearlyTotal, rank_by_harm
from sengu.experiments.annual.incidents import NotIntegrable
from sengu.experiments.annual.integration import Effort, Integration
from sengu.experiments.annual.sources import IncidentSource, list_sources
from sengu.experiments.annual.whole_years import simulate_service_lives
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

FULL: Final = Effort(error_share=0.04, max_events=100_000, min_occupancy=0.005, overtime=4)
"""Heuristic: the effort of every figure that is printed. 10,000 events take about a CPU second."""

ROUGH: Final = Effort(error_share=0.15, max_events=12_000, min_occupancy=0.05)
"""Heuristic: the effort with which candidate designs are screened."""

_RARE_PER_YEAR: Final = 0.2
"""Heuristic: a rarer fault is treated as exponential, whatever the distribution of its arrivals.

Its rate is exact either way, and whole years would contain too few such faults to do better.
"""


def estimate_year(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int = 0,
    *,
    rough: bool = False,
    sources: list[IncidentSource] | None = None,
    on_progress: Callable[[float], object] = lambda share: None,
) -> YearlyTotal:
    """Estimate the mean annual harm of a design over its service life.

    The result depends only on the arguments. With ``sources``, other faults may be left out.
    ``on_progress`` is called with a lower bound on the share of the work that is done.
    """
    return AnnualEstimator(design, profile, seed, sources).estimate(on_progress, rough=rough)


class AnnualEstimator:
    """`estimate_year` in two steps: the full estimate extends the sample of the rough one."""

    def __init__(
        self,
        design: DesignSpec,
        profile: ProfileSpec,
        seed: int = 0,
        sources: list[IncidentSource] | None = None,
    ) -> None:
        self._design, self._profile, self._seed, self._sources = design, profile, seed, sources
        self._integration: Integration | None = None

    def estimate(
        self, on_progress: Callable[[float], object] = lambda share: None, *, rough: bool = False
    ) -> YearlyTotal:
        """Return the estimate. A rough one must be requested first, if at all."""
        design, profile, seed = self._design, self._profile, self._seed
        sources = list_sources(design, profile) if self._sources is None else self._sources
        try:
            _require_memoryless(design, profile, sources)
            if (integration := self._integration) is None:
                integration = Integration(design, profile, sources, seed)
                integration.run(ROUGH, on_progress if rough else lambda share: None)
            self._integration = integration if rough else None
            if not rough:
                integration.run(FULL, on_progress)
            return _summarise(integration)
        except NotIntegrable as error:
            reason = str(error)
        finally:
            integration = None  # The collection below must be able to free its worlds.
            collect_after_run()
        budget = (ROUGH if rough else FULL).max_events
        return simulate_service_lives(design, profile, sources, seed, budget, reason, on_progress)


def _summarise(integration: Integration) -> YearlyTotal:
    return YearlyTotal(
        rank_by_harm(integration.faults()),
        sample_size=integration.incidents,
        placements=integration.placement_shares(),
        first_year_down_s=sum(fault.mean_of("down_s") for fault in integration.faults(years=1)),
    )


def _require_memoryless(
    design: DesignSpec, profile: ProfileSpec, sources: list[IncidentSource]
) -> None:
    """Raise NotIntegrable unless the next fault is independent of the time and of earlier ones."""
    if not sources:
        raise NotIntegrable("no random fault affects the design")
    for source in sources:
        if source.has_memory and source.per_year > _RARE_PER_YEAR:
            raise NotIntegrable(f"the time between {source.cause} faults is not exponential")
    if design.swapped_stores or any(
        resolve_targets(work, design) for work in profile.planned.values()
    ):
        raise NotIntegrable("planned work follows a calendar")
