"""Draw the harmful incidents of many service lives from the annual model."""

from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import LONG, Floats, Ints
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.table import IncidentTable
from sengu.experiments.estimate.annual.walk import NO_ROW, Path, Walk, make_generator
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS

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

    def list_periods(self, per_year: int, spans: Ints) -> tuple[Ints, Ints]:
        """Return the period and the row of each incident, once for each period that it spans.

        ``spans`` has an entry for each row. The last period is followed by the first.
        """
        periods = (self.times * per_year).astype(np.int64)
        if (spans == 1).all():
            return periods, self.rows

        counts = spans[self.rows]
        offsets = np.arange(counts.sum()) - np.repeat(counts.cumsum() - counts, counts)
        periods = (np.repeat(periods, counts) + offsets) % (self.years * per_year)
        return periods, np.repeat(self.rows, counts)


def draw_lives(model: AnnualModel, seed: int, *, rough: bool = False) -> Lives:
    """Draw service lives. Designs with the same sources meet the same faults."""
    walk = Walk(model.table, model.sources, seed, rough=rough)
    years = walk.lives * SERVICE_LIFE_YEARS
    paths = list(walk.paths)
    if model.table.joint:
        paths.append(walk.follow_joint())
    times = [path.times[path.rows != NO_ROW] for path in paths]
    rows = [path.rows[path.rows != NO_ROW] for path in paths]
    pair_times, pair_rows = _draw_overlaps(model, years, seed)
    return Lives(
        years=years,
        times=np.concatenate([*times, pair_times]),
        rows=np.concatenate([*rows, pair_rows]),
        shares=_measure_shares(model, paths, _measure_occupancy(model.table, walk)),
    )


def _measure_occupancy(table: IncidentTable, walk: Walk) -> Floats:
    """Return the share of the drawn time in each state.

    All of it starts in the initial states, and each fault moves the rest of its life to its target.
    """
    count = table.state_count
    years = walk.lives * SERVICE_LIFE_YEARS
    shares = np.bincount(table.starts, minlength=count).astype(np.float64)
    for path in walk.paths:
        remaining = (-path.times % SERVICE_LIFE_YEARS) / years
        entered = np.bincount(path.targets, weights=remaining, minlength=count)
        left = np.bincount(path.states, weights=remaining, minlength=count)
        shares += entered - left
    if table.joint:
        joint = walk.count_joint_states()
        shares += np.bincount(table.locate(joint.states), weights=joint.shares, minlength=count)
    return shares


def _measure_shares(model: AnnualModel, paths: list[Path], in_state: Floats) -> Floats:
    """Return `Lives.shares`. Poisson arrivals see time averages (PASTA), ``in_state``."""
    shares = np.tile(in_state[:, None], len(model.sources))
    blocks = [*model.table.parts, slice(len(model.table.masters), None)]
    numbers = [number for number, source in enumerate(model.sources) if source.has_memory]
    for block, path in zip(blocks, paths, strict=False):
        arrivals = np.bincount(path.sources, minlength=len(model.sources))
        for number in numbers:
            if arrivals[number] >= _MIN_ARRIVALS:
                met = np.bincount(path.states[path.sources == number], minlength=in_state.size)
                shares[block, number] = met[block] / arrivals[number]
    return shares


def _draw_overlaps(model: AnnualModel, years: int, seed: int) -> tuple[Floats, Ints]:
    """Return the times and rows of overlapping faults; their excess harm counts as an incident."""
    generator = make_generator(seed, "overlaps")
    rows = np.arange(model.singles, len(model.harms))
    rows = rows[(model.harms[rows, :LONG] > 0).any(axis=1)]
    rows = np.repeat(rows, generator.poisson(model.frequencies[rows] * years))
    return years * generator.random(rows.size), rows
