"""The fallback of the annual estimate: whole service lives with random faults."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from math import log2
from typing import Final

import numpy as np

from sengu.experiments.fmea.annual.estimate import (
    YearlyFault,
    YearlyTotal,
    multipliers,
    rank_by_harm,
)
from sengu.experiments.fmea.annual.harm import MEASURED, Floats, split_by_incident
from sengu.experiments.fmea.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import (
    SERVICE_LIFE_YEARS,
    RunOrder,
    build_run,
)
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS

_EVENTS_PER_FAULT: Final = 10
"""Measured: 5 to 20 for most shipped designs."""

_MAX_LIVES: Final = 32

Origin = tuple[str, str]
"""The cause and the target of an incident's first fault."""


def simulate_lives(
    design: DesignSpec,
    profile: ProfileSpec,
    sources: list[IncidentSource],
    seed: int,
    max_events: int,
    reason: str,
    on_progress: Callable[[float], object],
) -> YearlyTotal:
    """Estimate the annual harm from the years that `sengu run` simulates with the same seed."""
    years = SERVICE_LIFE_YEARS * _count_lives(sources, max_events)
    shape = years, len(MEASURED) + len(design.stores)
    by_origin = {
        (source.cause, target): source for source in sources for target in source.target.split(", ")
    }
    harms = {source.name: np.zeros(shape) for source in sources}
    others, counts = defaultdict[Origin, Floats](lambda: np.zeros(shape)), Counter[Origin]()
    placements = Counter[tuple[str, ...]]()
    for year, recorder in enumerate(_simulate_years(design, profile, seed, years, placements)):
        for incident, harm in zip(recorder.incidents, split_by_incident(recorder), strict=True):
            source = by_origin.get(origin := (incident.cause, incident.target))
            (others[origin] if source is None else harms[source.name])[year] += harm
            counts[origin] += 1
        on_progress((year + 1) / years)
    # Planned work and late after-effects have no source.
    samples = [(source, harms[source.name]) for source in sources]
    samples += [(IncidentSource(*key, counts[key] / years), others[key]) for key in others]
    signs, stores = multipliers(years, "years") / years, tuple(design.stores)
    faults = (
        YearlyFault(source, stores, mean, signs @ (sample - mean), sample.max(axis=0) / years)
        for source, sample in samples
        for mean in [sample.mean(axis=0)]
    )
    shares = {masters: count / years for masters, count in placements.items()}
    return YearlyTotal(rank_by_harm(faults), sample_size=years, fallback=reason, placements=shares)


def _count_lives(sources: list[IncidentSource], max_events: int) -> int:
    """Return a power of two, so that similar designs get the same years and can be paired."""
    faults = SERVICE_LIFE_YEARS * sum(source.per_year for source in sources)
    affordable = max_events / (_EVENTS_PER_FAULT * max(faults, 1.0))
    return int(np.clip(2 ** round(log2(affordable)), 2, _MAX_LIVES if sources else 2))


def _simulate_years(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int,
    years: int,
    placements: Counter[tuple[str, ...]],
) -> Iterator[Recorder]:
    """Yield the closed recorder after each year, and count the masters in the middle of each."""
    for first in range(0, years, SERVICE_LIFE_YEARS):
        collect_after_run()
        world, recorder = build_run(RunOrder("", design, "", profile, seed, first))
        placements[read_rest_state(world).masters] += 0
        for _ in range(SERVICE_LIFE_YEARS):
            world.kernel.run_until(recorder.start_ns + YEAR_NS // 2)
            placements[read_rest_state(world).masters] += 1
            world.kernel.run_until(recorder.start_ns + YEAR_NS)
            recorder.close()
            yield recorder
            recorder.start_next_run()
