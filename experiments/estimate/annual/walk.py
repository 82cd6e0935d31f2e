"""Draw the faults of many service lives, and follow the states that they lead to.

Each source has its own stationary renewal process, as in whole years. Each fault then takes the
outcome of a simulated incident of its source, in the state that the earlier ones have left. A fault
that touches several parts selects its outcome in each of them with the same random number, so a
long partition moves all the masters that it can move.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import LONG, Floats, Ints
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.table import CellSample, IncidentTable
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.sim.clock import YEAR_NS, YEAR_S
from sengu.sim.streams import ArrayGenerator, Streams

NO_ROW: Final = -1

_MIN_LIVES: Final = 16
_MAX_LIVES: Final = 8192
_MAX_FAULTS: Final = 1_000_000
"""Heuristic: the number of lives is halved until they have at most this many faults."""

_THINNING: Final = 4
"""Heuristic: joint states and rough estimates are drawn with this many times fewer lives."""

_LOOKS: Final = 8
"""The number of moments in each life at which the joint state is read."""

_UPTIME_QUANTILES: Final = 2048
_GOLDEN_RATIO: Final = (5**0.5 - 1) / 2


class Path(NamedTuple):
    """The faults that meet one part, or the joint states.

    Attributes:
        times: the time of each fault, in years; lives are laid end to end.
        sources: its representative source.
        rows: the row of its outcome, or `NO_ROW` if it has no effect.
        states, targets: the state before and after it.
    """

    times: Floats
    sources: Ints
    rows: Ints
    states: Ints
    targets: Ints


class JointStates(NamedTuple):
    """Distinct rows of the parts' states, their shares of the time, and the lives drawn."""

    states: Ints
    shares: Floats
    lives: int


class _Outcomes:
    """The incidents with a change of state or a headline harm, for drawing by inversion.

    Attributes:
        p_relevant: by source, the highest probability of such an incident in any state. The other
            faults need not be drawn.
        has_cell: ``[state, source]`` is whether the source meets the state.
    """

    def __init__(
        self, table: IncidentTable, min_shares: Floats | float, *, moves_only: bool
    ) -> None:
        cells = table.cells
        self._sources = len(table.representatives)
        places = [_find_relevant(cell, moves_only=moves_only) for cell in cells]
        self.p_relevant = np.zeros(self._sources) + min_shares
        self.has_cell = np.zeros((table.state_count, self._sources), np.bool_)
        for cell, relevant in zip(cells, places, strict=True):
            p_any = cell.weights[relevant].sum()
            self.p_relevant[cell.source] = max(self.p_relevant[cell.source], p_any)
            self.has_cell[cell.state, cell.source] = True

        # Each cell's distribution function fills its own unit interval, so one search serves all.
        bounds: list[float] = []
        rows: list[int] = []
        targets: list[int] = []
        first_rows = np.cumsum([0, *(cell.size for cell in cells)])
        offsets = [cell.state * self._sources + cell.source for cell in cells]
        # The cells of a stored table may be in any order.
        for number in np.argsort(offsets).tolist():
            cell = cells[number]
            relevant = places[number]
            offset = offsets[number]
            if relevant.size:
                cumulative = cell.weights[relevant].cumsum() / (self.p_relevant[cell.source] or 1.0)
                bounds += (offset + np.minimum(cumulative, 1.0)).tolist()
                rows += (first_rows[number] + relevant).tolist()
                targets += cell.targets[relevant].tolist()
            bounds.append(offset + 1.0)
            rows.append(NO_ROW)
            targets.append(cell.state)
        self._bounds = np.array(bounds)
        self._rows = np.array(rows)
        self._targets = np.array(targets)

    def select(self, states: Ints, sources: Ints, uniforms: Floats) -> tuple[Ints, Ints]:
        """Return the row and the next state of each fault."""
        positions = states * self._sources + sources + uniforms * (1 - 1e-9)
        places = np.searchsorted(self._bounds, positions, side="right")
        return self._rows[places], self._targets[places]


class Walk:
    """Drawn service lives. Designs with the same sources meet the same faults.

    With ``moves_only``, it has only the faults that change a state, and all arrive exponentially.
    ``min_shares`` of each source's faults are drawn even if they have no effect.

    Attributes:
        lives: their number.
        paths: the path of each part.
    """

    def __init__(
        self,
        table: IncidentTable,
        sources: Sequence[IncidentSource],
        seed: int,
        *,
        moves_only: bool = False,
        rough: bool = False,
        min_shares: Floats | float = 0.0,
    ) -> None:
        self._table = table
        self._outcomes = _Outcomes(table, min_shares, moves_only=moves_only)
        if moves_only:
            sources = [source._replace(every=None, planned=None) for source in sources]
        representatives = np.array(table.representatives)
        p_effective = np.array([source.p_effective for source in sources])
        shares = self._outcomes.p_relevant[representatives] * p_effective
        drawn = np.flatnonzero(shares)
        thinned = [(sources[number], shares[number]) for number in drawn.tolist()]

        self.lives = _count_lives(thinned)
        if moves_only or rough:
            self.lives = max(_MIN_LIVES, self.lives // _THINNING)

        arrivals = [
            _draw_arrivals(source, share, self.lives, make_generator(seed, source.name))
            for source, share in thinned
        ]
        times, uniforms = np.concatenate([np.zeros((2, 0)), *arrivals], axis=1)
        order = np.argsort(times)  # No ties: times are random, or those of separate windows.
        counts = np.array([draws.shape[1] for draws in arrivals], np.int64)
        numbers = np.repeat(representatives[drawn], counts)
        self._faults = times[order], numbers[order], uniforms[order]
        self.paths = [self._follow(start) for start in table.starts]

    def follow_joint(self) -> Path:
        """Return the path of the faults that touch several parts."""
        times, sources, uniforms = self._faults_in(len(self._table.masters))
        states = self._table.locate(self._states_at(times))
        rows, targets = self._outcomes.select(states, sources, uniforms)
        return Path(times, sources, rows, states, targets)

    def count_joint_states(self, years: float = SERVICE_LIFE_YEARS) -> JointStates:
        """Return the states of all parts during the first ``years`` of the lives."""
        states = self._states_at(self._spread_moments(years))
        # Sort the rows, and measure each run of equal ones.
        states = states[np.lexsort(states.T[::-1])]
        firsts = np.flatnonzero(np.diff(states, axis=0, prepend=-1).any(axis=1))
        shares = np.diff(firsts, append=len(states)) / len(states)
        return JointStates(states[firsts], shares, self.lives)

    def list_moments(self, state: int) -> Floats:
        """Return a sample of the times that the lives spend in a state, single or joint."""
        times = self._spread_moments(SERVICE_LIFE_YEARS)
        states = self._states_at(times)
        if state >= len(self._table.masters):
            states = self._table.locate(states)[:, None]
        moments: Floats = times[(states == state).any(axis=1)]
        return moments

    def list_sources_before(self, moment: float) -> Ints:
        """Return the source of each earlier fault in the life of a moment."""
        times, sources, _ = self._faults
        first, end = np.searchsorted(times, [moment - moment % SERVICE_LIFE_YEARS, moment])
        earlier: Ints = sources[first:end]
        return earlier

    def _spread_moments(self, years: float) -> Floats:
        """Return `_LOOKS` times in the first ``years`` of each life."""
        lives = np.arange(self.lives)[:, None]
        ages = (np.arange(_LOOKS) + (lives * _GOLDEN_RATIO) % 1.0) * years / _LOOKS
        moments: Floats = (SERVICE_LIFE_YEARS * lives + ages).ravel()
        return moments

    def _faults_in(self, state: int) -> tuple[Floats, Ints, Floats]:
        """Return the time, source and random number of the faults that have a cell in a state."""
        times, sources, uniforms = self._faults
        meets = self._outcomes.has_cell[state][sources]
        return times[meets], sources[meets], uniforms[meets]

    def _follow(self, start: int) -> Path:
        """Return the path of the part that starts in a state; all lives step together."""
        times, sources, uniforms = self._faults_in(start)
        bounds = np.searchsorted(times, SERVICE_LIFE_YEARS * np.arange(self.lives + 1))
        faults = bounds[:-1]
        ends = bounds[1:]
        current = np.full(self.lives, start)
        rows, states, targets = np.zeros((3, times.size), np.int64)
        while (has_more := faults < ends).any():
            faults = faults[has_more]
            ends = ends[has_more]
            current = current[has_more]
            states[faults] = current
            rows[faults], current = self._outcomes.select(
                current, sources[faults], uniforms[faults]
            )
            targets[faults] = current
            faults = faults + 1
        return Path(times, sources, rows, states, targets)

    def _states_at(self, times: Floats) -> Ints:
        """Return the state of each part just before each time; shape (times, parts)."""
        columns = []
        births = times - times % SERVICE_LIFE_YEARS
        for start, path in zip(self._table.starts, self.paths, strict=True):
            last = np.searchsorted(path.times, times)
            has_moved = np.append(-1.0, path.times)[last] >= births
            columns.append(np.where(has_moved, np.append(start, path.targets)[last], start))
        return np.column_stack(columns)


def draw_joint_states(
    table: IncidentTable, sources: Sequence[IncidentSource], years: float
) -> JointStates:
    """Return the states that the parts are in together during the first ``years`` of service."""
    return Walk(table, sources, seed=0, moves_only=True).count_joint_states(years)


def make_generator(seed: int, name: str) -> ArrayGenerator:
    """Return the random numbers with which the faults of one name are drawn."""
    return Streams(seed, 0).stream("annual", "lives", name).generator()


def _find_relevant(cell: CellSample, *, moves_only: bool) -> Ints:
    """Return the places of the incidents that change the state, or have a headline harm."""
    is_relevant = cell.targets != cell.state
    if not moves_only:
        is_relevant |= cell.harms[:, :LONG].any(axis=1)
    return np.flatnonzero(is_relevant)


def _count_lives(thinned: Sequence[tuple[IncidentSource, float]]) -> int:
    """Return how many lives to draw, given each source and the share of its faults that matter."""
    # A renewal process must be drawn in full before it is thinned; a Poisson process need not.
    drawn_per_life = SERVICE_LIFE_YEARS * sum(
        source.per_year * (1 if source.has_memory else share) for source, share in thinned
    )
    lives = _MAX_LIVES
    while lives > _MIN_LIVES and lives * drawn_per_life > _MAX_FAULTS:
        lives //= 2
    return lives


def _draw_arrivals(
    source: IncidentSource, share: float, lives: int, generator: ArrayGenerator
) -> Floats:
    """Return the times of a ``share`` of a source's faults, and a uniform number for each."""
    shift = generator.random()
    years = lives * SERVICE_LIFE_YEARS
    if source.has_memory:
        times = _draw_renewals(source, lives, generator)
        times = times[generator.random(times.size) < share]
    else:
        times = years * generator.random(round(source.per_year * share * years))
    # The outcomes follow a low-discrepancy sequence, whose order is independent of the times.
    uniforms = (shift + _GOLDEN_RATIO * np.arange(times.size)) % 1.0
    if source.has_memory:
        uniforms = generator.permutation(uniforms)
    return np.array([times, uniforms])


def _draw_renewals(source: IncidentSource, lives: int, generator: ArrayGenerator) -> Floats:
    """Return the times of a stationary renewal process in each life, or those of a calendar."""
    starts = SERVICE_LIFE_YEARS * np.arange(lives)
    times = [np.zeros(0)]
    if source.every is None:
        windows: Floats = np.add.outer(starts, np.array(source.windows_ns) / YEAR_NS)
        return windows.ravel()
    quantiles = (np.arange(_UPTIME_QUANTILES) + 0.5) / _UPTIME_QUANTILES
    uptimes = np.array([source.every.value_at(quantile) for quantile in quantiles.tolist()])
    gaps = uptimes * source.every.mean_s / (uptimes.mean() or 1.0) / YEAR_S
    gaps += 1 / source.per_year - gaps.mean()  # The fault's own duration.
    # A life begins at a uniform point of a gap that is chosen in proportion to its length.
    ages = generator.choice(gaps, lives, p=gaps / gaps.sum()) * generator.random(lives)
    while (is_alive := ages < SERVICE_LIFE_YEARS).any():
        starts = starts[is_alive]
        ages = ages[is_alive]
        times.append(starts + ages)
        ages = ages + generator.choice(gaps, ages.size)
    return np.concatenate(times)
