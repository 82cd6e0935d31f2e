"""The fallback of the annual estimate: whole service lives with random faults."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from math import sqrt
from typing import Final

import numpy as np

from sengu.experiments.annual.estimate import (
    YearlyFault,
    YearlyTotal,
    random_signs,
    rank_by_harm,
)
from sengu.experiments.annual.harm import MEASURED, Floats, split_by_incident
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import (
    SERVICE_LIFE_YEARS,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS

_LIFE_COUNTS: Final = (2, 4, 8, 16, 32)
"""The possible numbers of lives. They are few, so that similar designs get the same years."""

Origin = tuple[str, str]
"""The cause and the target of an incident's first fault."""


def simulate_service_lives(
    design: DesignSpec,
    profile: ProfileSpec,
    sources: list[IncidentSource],
    seed: int,
    max_events: int,
    reason: str,
    on_progress: Callable[[float], object],
) -> YearlyTotal:
    """Estimate the annual harm from the years that `sengu run` simulates with the same seed."""
    shape = SERVICE_LIFE_YEARS * _LIFE_COUNTS[-1], len(MEASURED) + len(design.stores)
    by_origin = {
        (source.cause, target): source for source in sources for target in source.target.split(", ")
    }
    harms = {source.name: np.zeros(shape) for source in sources}
    others, counts = defaultdict[Origin, Floats](lambda: np.zeros(shape)), Counter[Origin]()
    placements = Counter[tuple[str, ...]]()
    years = 0
    budget = max_events if sources else 0
    for recorder in _simulate_years(design, profile, seed, budget, placements, on_progress):
        for incident, harm in zip(recorder.incidents, split_by_incident(recorder), strict=True):
            source = by_origin.get(origin := (incident.cause, incident.target))
            (others[origin] if source is None else harms[source.name])[years] += harm
            counts[origin] += 1
        years += 1
    # Planned work and late after-effects have no source.
    samples = [(source, harms[source.name][:years]) for source in sources]
    samples += [(IncidentSource(*key, counts[key] / years), others[key][:years]) for key in others]
    signs, stores = random_signs(years, "years") / years, tuple(design.stores)
    faults = (
        YearlyFault(source, stores, mean, signs @ (sample - mean), sample.max(axis=0) / years)
        for source, sample in samples
        for mean in [sample.mean(axis=0)]
    )
    shares = {masters: count / years for masters, count in placements.items()}
    return YearlyTotal(rank_by_harm(faults), sample_size=years, fallback=reason, placements=shares)


def _simulate_years(
    design: DesignSpec,
    profile: ProfileSpec,
    seed: int,
    max_events: int,
    placements: Counter[tuple[str, ...]],
    on_progress: Callable[[float], object],
) -> Iterator[Recorder]:
    """Yield the closed recorder after each year, and tally the master placement at mid-year.

    It stops at the number of lives whose kernel events come nearest to ``max_events``.
    """
    events = 0
    for life in range(_LIFE_COUNTS[-1]):
        if life in _LIFE_COUNTS and events * sqrt(2) >= max_events:
            return
        collect_after_run()
        first = life * SERVICE_LIFE_YEARS
        world, recorder = build_run(RunConfig("", design, "", profile, seed, first))
        placements[read_rest_state(world).masters] += 0
        for _ in range(SERVICE_LIFE_YEARS):
            world.kernel.run_until(recorder.start_ns + YEAR_NS // 2)
            placements[read_rest_state(world).masters] += 1
            world.kernel.run_until(recorder.start_ns + YEAR_NS)
            recorder.close()
            yield recorder
            recorder.start_next_run()
        events += world.kernel.events
        on_progress((life + 1) / _LIFE_COUNTS[-1])
