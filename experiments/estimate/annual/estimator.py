"""Simulate the table of incidents of a design, and read the annual harm from it."""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

import numpy as np

from sengu.experiments.cache.memoize import cached
from sengu.experiments.estimate.annual.cache_keys import make_table_key
from sengu.experiments.estimate.annual.distribution import DrawnYears
from sengu.experiments.estimate.annual.estimate import YearlyFault, YearlyTotal, rank_by_harm
from sengu.experiments.estimate.annual.harm import DOWN
from sengu.experiments.estimate.annual.incidents import Incident, NotIntegrable, release_worlds
from sengu.experiments.estimate.annual.integration import Effort, Integration
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.table import IncidentTable
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.distributions import Replay

FULL: Final = Effort(
    error_share=0.04,
    max_events=100_000,
    min_occupancy=0.005,
    overtime=3,
    years=100,
    joint_worlds=32,
    ages_worlds=True,
    race_size=16,
    bound_events=100_000,
    triples=64,
)
"""Heuristic: the effort of every printed estimate. 10,000 events take about a CPU second."""

ROUGH: Final = Effort(error_share=0.15, max_events=12_000, min_occupancy=0.05)
"""Heuristic: the effort with which candidate designs are screened."""

OnProgress = Callable[[float], object]
"""Called with the share of the planned work that is done; it falls if the plan grows."""


def count_fallback_years(sources: Sequence[IncidentSource], *, rough: bool) -> int:
    """Return the whole years that replace one estimate of the model."""
    return (FULL if sources and not rough else ROUGH).count_years(sources)


def _make_key(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int,
    rates: Sequence[list[IncidentSource]],
    *,
    rough: bool = False,
    min_levels: tuple[float, ...] = (),
    effort_factor: float = 1.0,
    map_over: object = None,
    on_progress: object = None,
) -> object:
    full = FULL.scaled(effort_factor)
    effort = ROUGH if rough else full
    return make_table_key(Setup(design, profile, seed), rates, (effort, full, min_levels))


@cached(_make_key)
def build_tables(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int,
    rates: Sequence[list[IncidentSource]],
    *,
    rough: bool = False,
    min_levels: tuple[float, ...] = (),
    effort_factor: float = 1.0,
    map_over: MapInOrder = map,
    on_progress: OnProgress = lambda share: None,
) -> list[IncidentTable]:
    """Simulate the incidents of a design; raises NotIntegrable if the model does not apply.

    ``rates`` are its sources at one or more sets of rates. Each gets a table, with the same single
    incidents and its own pairs. The result does not depend on ``map_over``, which spreads the
    incidents over workers. See `Effort` for the levels, and `Effort.scaled` for the factor.
    """
    by_rate = sorted(rates, key=count_faults, reverse=True)
    distinct = {_list_rates(sources): sources for sources in by_rate}
    highest, *others = distinct.values()
    require_integrable(design, highest)
    try:
        integration = Integration(design, profile, highest, seed, map_over)
        full = FULL.scaled(effort_factor)
        effort = ROUGH if rough else full
        integration.run(effort._replace(min_levels=min_levels), on_progress)
        if not others:
            return [integration.finish(effort._replace(min_levels=min_levels))] * len(rates)

        # Other states and faults may matter most at the lowest rates.
        integration.change_rates(others[-1])
        more = integration.cost + full.max_events
        integration.run(full._replace(max_events=more, overtime=1), on_progress)
        tables = {}
        for key, sources in distinct.items():
            integration.change_rates(sources)
            integration.sample_pairs(effort)
            tables[key] = integration.finish(effort)
        return [tables[_list_rates(sources)] for sources in rates]
    finally:
        release_worlds()


def recall_incidents(
    design: DesignSpec,
    profile: ProfileSpec,
    sources: list[IncidentSource],
    seed: int,
    map_over: MapInOrder = map,
) -> tuple[YearlyTotal, list[Incident | None]]:
    """Return the full estimate of a design, and the incident of each single fault and pair.

    A table holds only the harms, so this repeats its sampling. The outcomes are usually remembered.
    """
    try:
        integration = Integration(design, profile, sources, seed, map_over)
        integration.run(FULL, lambda share: None)
        table = integration.finish(FULL)
    finally:
        release_worlds()
    return summarise_table(table, sources, seed), integration.list_incidents()


def count_faults(sources: Sequence[IncidentSource]) -> float:
    """Return the faults a year of all sources together."""
    return sum(_list_rates(sources))


def _list_rates(sources: Sequence[IncidentSource]) -> tuple[float, ...]:
    return tuple(source.per_year for source in sources)


def may_need_whole_years(design: DesignSpec, profile: ProfileSpec) -> bool:
    """Return whether the input has a calendar, a script or a trace, without building a world."""
    has_trace = any(isinstance(fault.every, Replay) for fault in profile.faults.values())
    return has_trace or bool(_explain_whole_years(design))


def _explain_whole_years(design: DesignSpec) -> str:
    """Return why a design needs whole years under any profile; empty if it does not."""
    if design.swapped_stores:
        return "planned switchovers follow a calendar"
    if design.scripts:
        return "a script may act at any time"
    return ""


def require_integrable(design: DesignSpec, sources: Sequence[IncidentSource]) -> None:
    """Raise NotIntegrable if the input alone shows that single incidents will not do."""
    if reason := _explain_whole_years(design):
        raise NotIntegrable(reason)
    if not sources:
        raise NotIntegrable("no random fault affects the design")
    for source in sources:
        if isinstance(source.every, Replay):
            raise NotIntegrable(f"{source.cause} replays a trace")
    mixes = {(source.name, source.follows_shares) for source in sources if source.follows}
    if len(mixes) > len(dict(mixes)):
        raise NotIntegrable("the varied rates change which faults an at-boot fault follows")


def summarise_table(
    table: IncidentTable,
    sources: Sequence[IncidentSource],
    seed: int,
    life_years: int = SERVICE_LIFE_YEARS,
    *,
    rough: bool = False,
) -> YearlyTotal:
    """Return the annual harm that a table of incidents implies at the rates of ``sources``.

    ``life_years`` applies only to the means, and only if the sources have no memory.
    """
    distribution = DrawnYears(AnnualModel(table, sources, life_years), seed, rough=rough)
    model = distribution.model
    first_year = AnnualModel(table, sources, years=1)
    return YearlyTotal(
        rank_by_harm(_split_by_source(model)),
        sample_size=table.size,
        placements=model.placement_shares(),
        first_year_downtime_s=max(0.0, float(first_year.frequencies @ first_year.harms[:, DOWN])),
        distribution=distribution,
    )


def _split_by_source(model: AnnualModel) -> Iterator[YearlyFault]:
    """Yield the annual harm of each source; interchangeable hosts share their representative's."""
    for source, number in zip(model.sources, model.table.representatives, strict=True):
        share = source.effective_per_year / model.rates[number]
        rows = model.origins == number
        hidden = model.hidden_origins == number
        harms = share * model.harms[rows]
        hidden_harms = model.hidden_frequencies[hidden, None] * model.hidden_harms[hidden]
        yield YearlyFault(
            source=source,
            stores=model.table.stores,
            mean=model.frequencies[rows] @ harms,
            errors=model.deviations[:, rows] @ harms,
            # These add in quadrature, so the hosts together have their representative's.
            unseen=share**0.5 * np.linalg.norm(hidden_harms, axis=0),
        )
