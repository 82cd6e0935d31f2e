"""Draw service lives from a table of incidents.

Each source has its own stationary renewal process, as in whole years. Each fault then takes the
outcome of a simulated incident of its source, in the state that the earlier ones have left.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import LONG, Floats, Ints
from sengu.experiments.annual.model import AnnualModel
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.sim.clock import YEAR_NS, YEAR_S
from sengu.sim.streams import Streams

if TYPE_CHECKING:
    from sengu.sim.streams import ArrayGenerator

_MAX_LIVES: Final = 8192
_MAX_FAULTS: Final = 1_000_000
"""Heuristic: the number of lives is halved until they have at most this many faults."""

_UPTIME_QUANTILES: Final = 2048
_GOLDEN_RATIO: Final = (5**0.5 - 1) / 2
_NO_ROW: Final = -1

_MIN_ARRIVALS: Final = 2000
"""Heuristic: fewer faults of a source do not show which states it tends to meet."""


class Lives(NamedTuple):
    """Drawn service lives, laid end to end.

    Attributes:
        years: their total length.
        times: the time of each harmful incident, in years.
        rows: its row of the model.
        shares: ``[state, source]`` is the share of a source's faults that meet the state.
    """

    years: int
    times: Floats
    rows: Ints
    shares: Floats


class _Outcomes:
    """The incidents with a headline harm or a change of state, for drawing by inversion.

    Attributes:
        p_relevant: by source, the highest probability of such an incident in any state. The other
            faults need not be drawn.
    """

    def __init__(self, model: AnnualModel) -> None:
        cells, self._sources = model.table.cells, len(model.sources)
        places = [
            np.flatnonzero(cell.harms[:, :LONG].any(axis=1) | (cell.targets != cell.state))
            for cell in cells
        ]
        self.p_relevant = np.zeros(self._sources)
        for cell, relevant in zip(cells, places, strict=True):
            p_any = cell.weights[relevant].sum()
            self.p_relevant[cell.source] = max(self.p_relevant[cell.source], p_any)
        bounds, rows, targets, first_row = [], [], [], 0
        for cell, relevant in zip(cells, places, strict=True):
            cumulative = cell.weights[relevant].cumsum() / (self.p_relevant[cell.source] or 1.0)
            offset = cell.state * self._sources + cell.source
            bounds.append(offset + np.append(np.minimum(cumulative, 1.0), 1.0))
            rows.append(np.append(first_row + relevant, _NO_ROW))
            targets.append(np.append(cell.targets[relevant], cell.state))
            first_row += cell.size
        self._bounds, self._rows, self._targets = map(np.concatenate, (bounds, rows, targets))

    def select(self, states: Ints, sources: Ints, uniforms: Floats) -> tuple[Ints, Ints]:
        """Return the row and the next state of each fault."""
        positions = states * self._sources + sources + uniforms * (1 - 1e-9)
        places = np.searchsorted(self._bounds, positions, side="right")
        return self._rows[places], self._targets[places]


def draw_lives(model: AnnualModel, seed: int) -> Lives:
    """Draw service lives. Designs with the same sources meet the same faults."""
    outcomes, lives = _Outcomes(model), _MAX_LIVES
    representatives = np.array(model.table.representatives)
    kept = outcomes.p_relevant[representatives] * [source.p_effective for source in model.sources]
    drawn_per_life = SERVICE_LIFE_YEARS * sum(
        source.per_year * (bool(share) if source.has_memory else share)
        for source, share in zip(model.sources, kept, strict=True)
    )
    while lives > 16 and lives * drawn_per_life > _MAX_FAULTS:
        lives //= 2
    arrivals = [
        _draw_arrivals(source, share, lives, _make_generator(seed, source.name))
        for source, share in zip(model.sources, kept, strict=True)
    ]
    times, uniforms = np.concatenate(arrivals, axis=1)
    order = np.argsort(times)
    sources = np.repeat(representatives, [draws.shape[1] for draws in arrivals])[order]
    times = times[order]
    rows, states, targets = _walk(outcomes, times, sources, uniforms[order], lives)
    years = lives * SERVICE_LIFE_YEARS
    shares = _measure_shares(model, times, sources, states, targets, years)
    pair_times, pair_rows = _draw_overlaps(model, years, _make_generator(seed, "overlaps"))
    is_drawn = rows != _NO_ROW
    times, rows = np.append(times[is_drawn], pair_times), np.append(rows[is_drawn], pair_rows)
    return Lives(years, times, rows, shares)


def _make_generator(seed: int, name: str) -> ArrayGenerator:
    return Streams(seed, 0).stream("annual", "lives", name).generator()


def _draw_arrivals(
    source: IncidentSource, share: float, lives: int, generator: ArrayGenerator
) -> Floats:
    """Return the times of a ``share`` of a source's faults, and a uniform number for each."""
    shift, years = generator.random(), lives * SERVICE_LIFE_YEARS
    if source.has_memory and share:
        times = _draw_renewals(source, lives, generator)
        times = times[generator.random(times.size) < share]
    else:
        times = years * generator.random(round(source.per_year * share * years))
    # The outcomes follow a low-discrepancy sequence, whose order is independent of the times.
    uniforms = (shift + _GOLDEN_RATIO * np.arange(times.size)) % 1.0
    return np.array([times, generator.permutation(uniforms) if source.has_memory else uniforms])


def _draw_renewals(source: IncidentSource, lives: int, generator: ArrayGenerator) -> Floats:
    """Return the times of a stationary renewal process in each life, or those of a calendar."""
    starts, times = SERVICE_LIFE_YEARS * np.arange(lives), [np.zeros(0)]
    if source.every is None:
        return np.add.outer(starts, np.array(source.windows_ns) / YEAR_NS).ravel()
    quantiles = (np.arange(_UPTIME_QUANTILES) + 0.5) / _UPTIME_QUANTILES
    uptimes = np.array([source.every.value_at(quantile) for quantile in quantiles.tolist()])
    gaps = uptimes * source.every.mean_s / (uptimes.mean() or 1.0) / YEAR_S
    gaps += 1 / source.per_year - gaps.mean()  # The fault's own duration.
    # A life begins at a uniform point of a gap that is chosen in proportion to its length.
    ages = generator.choice(gaps, lives, p=gaps / gaps.sum()) * generator.random(lives)
    while (is_alive := ages < SERVICE_LIFE_YEARS).any():
        starts, ages = starts[is_alive], ages[is_alive]
        times.append(starts + ages)
        ages = ages + generator.choice(gaps, ages.size)
    return np.concatenate(times)


def _walk(
    outcomes: _Outcomes, times: Floats, sources: Ints, uniforms: Floats, lives: int
) -> tuple[Ints, Ints, Ints]:
    """Return the row of each fault, and the state before and after it; all lives step together."""
    bounds = np.searchsorted(times, SERVICE_LIFE_YEARS * np.arange(lives + 1))
    faults, ends, current = bounds[:-1], bounds[1:], np.zeros(lives, np.int64)
    rows, states, targets = np.zeros((3, times.size), np.int64)
    while (has_more := faults < ends).any():
        faults, ends, current = faults[has_more], ends[has_more], current[has_more]
        states[faults] = current
        rows[faults], current = outcomes.select(current, sources[faults], uniforms[faults])
        targets[faults], faults = current, faults + 1
    return rows, states, targets


def _measure_shares(
    model: AnnualModel, times: Floats, sources: Ints, states: Ints, targets: Ints, years: int
) -> Floats:
    """Return `Lives.shares`. Exponential arrivals see time averages."""
    count = model.occupancy.size
    remaining = (-times % SERVICE_LIFE_YEARS) / years
    in_state = np.bincount(targets, remaining, count) - np.bincount(states, remaining, count)
    in_state[0] += 1.0
    shares = np.tile(in_state[:, None], len(model.sources))
    for number, source in enumerate(model.sources):
        if source.has_memory and (met := states[sources == number]).size >= _MIN_ARRIVALS:
            shares[:, number] = np.bincount(met, minlength=count) / met.size
    return shares


def _draw_overlaps(
    model: AnnualModel, years: int, generator: ArrayGenerator
) -> tuple[Floats, Ints]:
    """Return the times and rows of overlapping faults; their excess harm counts as an incident."""
    rows = np.arange(model.frequencies.size - model.table.overlaps.weights.size, len(model.harms))
    rows = rows[(model.harms[rows, :LONG] > 0).any(axis=1)]
    rows = np.repeat(rows, generator.poisson(model.frequencies[rows] * years))
    return years * generator.random(rows.size), rows
