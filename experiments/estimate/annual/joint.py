"""The joint states of several parts, in which the faults that touch several of them are simulated.

The loss of a site makes users wait for the slowest data store, so its harm is no sum over stores.
Each likely joint state has its own cells. All other joint states share cells, whose incidents are
spread over a sample of them.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Final

import numpy as np

from sengu.experiments.estimate.annual.batches import Steps, find_outline
from sengu.experiments.estimate.annual.cells import Cell, Numbering
from sengu.experiments.estimate.annual.chains import StateChain
from sengu.experiments.estimate.annual.harm import Columns, Floats, Ints
from sengu.experiments.estimate.annual.incidents import History
from sengu.experiments.estimate.annual.model import AnnualModel
from sengu.experiments.estimate.annual.routes import RouteGoal
from sengu.experiments.estimate.annual.sampling import PointSequence
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.strata import Stratum
from sengu.experiments.estimate.annual.table import CellSample
from sengu.experiments.spec.parts import Coupling

_OWN_CELLS: Final = 3
"""Heuristic: a joint state gets its own cells if it would fill this many worlds of the sample."""

_WORLDS: Final = 8
"""Heuristic: the most worlds that represent a joint state with its own cells."""

_MAX_DRIFT: Final = 0.15
"""Heuristic: the sample is drawn again if this share of a part's time has moved to other states."""

_OTHERS: Final = ()


class JointStrata:
    """The cells of the wide ``sources``, in the joint states of some chains.

    Attributes:
        strata: by the place of each part's state in its chain. The empty tuple stands for all
            others.
    """

    def __init__(
        self, whole: Setup, chains: Sequence[StateChain], sources: Mapping[int, IncidentSource]
    ) -> None:
        self._setup = whole
        self._chains = chains
        self._sources = sources
        self._outline = find_outline(whole, frozenset())
        stores = tuple(self._outline.write_rates)
        self._columns = Columns(stores, stores, self._outline.write_rates)
        self.strata: dict[tuple[int, ...], Stratum] = {}
        self._cells: dict[Stratum, list[Cell]] = {}
        self._occupancies: list[Floats] = []

    @property
    def cells(self) -> Iterator[Cell]:
        """The cells of all joint states, in the order of the table."""
        return (cell for stratum in self.strata.values() for cell in self._cells[stratum])

    def is_outdated(self, model: AnnualModel) -> bool:
        """Return whether the joint states must be chosen, for the first time or again."""
        if not self.strata:
            return True
        for before, part in zip(self._occupancies, model.table.parts, strict=True):
            now = model.occupancy[part][: before.size]
            total_variation = np.maximum(0.0, before - now).sum()
            if total_variation > _MAX_DRIFT:
                return True
        return False

    def explore(self, model: AnnualModel, worlds: int) -> list[Steps]:
        """Choose likely joint states and ``worlds`` others; return the work of sampling them."""
        assert model.joint is not None
        self._occupancies = [model.occupancy[part] for part in model.table.parts]
        places: Ints = model.joint.states - model.table.starts
        shares = dict(zip(map(tuple, places.tolist()), model.joint.shares.tolist(), strict=True))
        likely = [state for state, share in shares.items() if share * worlds >= _OWN_CELLS]
        self.strata.pop(_OTHERS, None)
        steps = []
        initial = (0,) * len(self._chains)
        for state in (initial, *likely):
            if state not in self.strata:
                goals = self._find_goals(state)
                steps += self._add(
                    state, [History(replication=n, goals=goals) for n in range(_WORLDS)]
                )
        others = {state: share for state, share in shares.items() if state not in self.strata}
        if others:
            steps += self._add(_OTHERS, self._sample(others, worlds))
        return steps

    def find_coupling(self, model: AnnualModel, max_share: float) -> Coupling | None:
        """Return the parts to merge if more than a share of the time is in unreachable states."""
        shares = model.occupancy[len(model.table.masters) :].tolist()
        strata = zip(self.strata.values(), shares, strict=True)
        missed = {stratum: share * stratum.p_missed for stratum, share in strata}
        if sum(missed.values()) <= max_share:
            return None
        worst = max(missed, key=missed.__getitem__)
        blamed, _ = Counter(worst.missed.values()).most_common(1)[0]
        parts = {chain.name for chain in self._chains if chain.subjects in blamed}
        if len(parts) == 1:  # The part behaves differently in the whole design.
            parts = {chain.name for chain in self._chains}
        return Coupling(frozenset(parts), "unreachable state")

    def number(self, starts: Sequence[int]) -> tuple[tuple[int, ...], ...]:
        """Return `IncidentTable.joint`."""
        return tuple(
            tuple(start + place for start, place in zip(starts, state, strict=False))
            for state in self.strata
        )

    def to_samples(self, start: int) -> Iterator[CellSample]:
        """Yield the samples, with the joint states numbered from ``start``."""
        for number, stratum in enumerate(self.strata.values(), start):
            for cell in self._cells[stratum]:
                yield cell.to_sample(_constant(number), self._columns)

    def _add(self, state: tuple[int, ...], histories: list[History]) -> list[Steps]:
        masters: list[str] = []
        for chain, place in zip(self._chains, state, strict=False):
            masters.extend(list(chain.strata)[place].masters)
        stratum = Stratum(
            setup=self._setup,
            subjects=frozenset(),
            state=self._outline.state,
            key=("joint", *sorted(masters)),
            histories=histories,
            is_pooled=state == _OTHERS,
        )
        cells = [Cell(stratum, number, source) for number, source in self._sources.items()]
        self._cells[stratum] = cells
        self.strata[state] = stratum
        return [cell.explore() for cell in cells]

    def _sample(self, shares: Mapping[tuple[int, ...], float], worlds: int) -> list[History]:
        """Return a systematic sample of some joint states, each with a way to reach it."""
        cumulative = np.cumsum(list(shares.values()))
        states = list(shares)
        shift = PointSequence(self._setup.seed, "joint").position(0)
        positions = (np.arange(worlds) + shift) / worlds
        places = np.searchsorted(cumulative, positions * cumulative[-1])
        numbers = {place: number for number, place in enumerate(dict.fromkeys(places.tolist()))}
        return [
            History(replication=numbers[place], goals=self._find_goals(states[place]))
            for place in places
        ]

    def _find_goals(self, state: tuple[int, ...]) -> tuple[RouteGoal, ...]:
        """Return the route of each part to its place in a joint state."""
        places = zip(self._chains, state, strict=True)
        return tuple(chain.find_route(list(chain.strata)[place]) for chain, place in places)


@cache
def _constant(number: int) -> Numbering:
    """Return the numbering of a joint state: the chains of the parts hold all transitions."""
    return lambda state: number
