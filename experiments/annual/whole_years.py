"""The annual estimate from the whole years of `sengu run`, where the model does not apply."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from typing import Final

import numpy as np

from sengu.experiments.annual.distribution import SimulatedYears
from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal, rank_by_harm
from sengu.experiments.annual.harm import (
    COUNTS,
    LONG,
    Floats,
    count_long_split_brains,
    harm_names,
    to_vector,
)
from sengu.experiments.annual.model import random_signs
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.results.statistics.clustering import design_effect
from sengu.experiments.simulation.recording.driven_world import (
    SERVICE_LIFE_YEARS,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.rest_state import read_masters
from sengu.experiments.simulation.recording.rows import Row
from sengu.experiments.simulation.recording.simulation import RunRecord, simulate_all
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

_COLUMNS: Final = {"down_s": "unserved_s"} | {
    name: name for name in ("split_brain_s", "writes_lost", "escalated_s", *COUNTS[:2])
}
"""The column of ``incidents`` for each harm that has one."""


def simulate_years(
    design: DesignSpec,
    profile: ProfileSpec,
    sources: list[IncidentSource],
    seed: int,
    years: int,
    reason: str,
    on_progress: Callable[[float], object],
) -> YearlyTotal:
    """Estimate the annual harm from the first ``years`` of a study with the same seed."""
    stores, life = tuple(design.stores), SERVICE_LIFE_YEARS
    configs = [RunConfig("", design, "", profile, seed, n, life_runs=life) for n in range(years)]
    placements = Counter({read_masters(build_run(configs[0]).world): 0})
    incidents: list[Row] = []
    vectors: list[Floats] = []
    for year, record in enumerate(simulate_all(configs, strict=True), 1):
        incidents += record.rows["incidents"]
        vectors += _read_harms(record, stores)
        placements[record.masters] += 1
        on_progress(year / years)
    harms = np.array(vectors).reshape(-1, len(harm_names(stores)))
    times = np.array([row["replication"] + row["start_s"] / YEAR_S for row in incidents])
    return YearlyTotal(
        rank_by_harm(_summarise(sources, incidents, harms, years, stores)),
        sample_size=years,
        fallback=reason,
        placements={masters: count / years for masters, count in placements.items()},
        distribution=SimulatedYears(years, times, harms, [row["cause"] for row in incidents]),
    )


def _read_harms(record: RunRecord, stores: tuple[str, ...]) -> Iterator[Floats]:
    """Yield the harm vector of each incident. Harms known only for the year are shared pro rata."""
    run, by_store = record.run, record.rows["stores"]
    failovers = run["failovers_true"] + run["failovers_false"]
    for row in record.rows["incidents"]:
        harms = {name: max(0.0, row[column]) for name, column in _COLUMNS.items()}
        harms["split_unserved_s"] = row["unserved_s"] - row["downtime_s"]
        split_share = row["split_brain_s"] / (run["split_brain_s"] or 1.0)
        harms["split_written_s"] = split_share * run["split_brain_written_s"]
        failover_share = (row["failovers_true"] + row["failovers_false"]) / (failovers or 1)
        harms["needless_failovers"] = failover_share * run["failovers_needless"]
        alike = [part for part in by_store if part["cause"] == row["cause"]]
        for name in ("writes_lost", "split_brain_s"):
            total = sum(part[name] for part in alike) or 1.0
            harms |= {f"{name}:{part['store']}": harms[name] * part[name] / total for part in alike}
        vector = to_vector(harms, stores)
        vector[LONG] = count_long_split_brains(vector)
        yield vector


def _summarise(
    sources: list[IncidentSource],
    incidents: list[Row],
    harms: Floats,
    years: int,
    stores: tuple[str, ...],
) -> Iterator[YearlyFault]:
    """Yield the annual harm of each source; its errors allow for the correlation of the years."""
    by_origin = {
        (source.cause, target): source for source in sources for target in source.target.split(", ")
    }
    origins = [(row["cause"], row["target"]) for row in incidents]
    for origin, count in Counter(origins).items():
        # Planned work and late after-effects have no source.
        by_origin.setdefault(origin, IncidentSource(*origin, count / years))
    shape = years, harms.shape[1]
    samples = defaultdict(lambda: np.zeros(shape), {source: np.zeros(shape) for source in sources})
    for origin, row, harm in zip(origins, incidents, harms, strict=True):
        samples[by_origin[origin]][row["replication"]] += harm
    totals = sum(samples.values(), np.zeros(shape))
    widening = np.sqrt([design_effect(column, SERVICE_LIFE_YEARS) for column in totals.T])
    signs = random_signs(years, "years") / years
    for source, sample in samples.items():
        mean = sample.mean(axis=0)
        errors = signs @ (sample - mean) * widening
        yield YearlyFault(source, stores, mean, errors, sample.max(axis=0) / years)
