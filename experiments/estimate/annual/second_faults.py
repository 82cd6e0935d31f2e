"""The faults that can meet an incident in progress, and the harm that such pairs could do.

These figures only guide the sampling of pairs, and bound what a sample may have missed.
"""

from collections.abc import Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.estimate.annual.cells import Cell
from sengu.experiments.estimate.annual.harm import MEAN_AGE_S, Floats
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.redundancy import Redundancy
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

Bools = NDArray[np.bool_]

_MIN_DURATION_S: Final = 1.0
"""Heuristic: even a fault that is over at once can disturb another incident."""

_UNRELATED: Final = 0.1
"""Heuristic: faults of different parts share only the operators, so they are sampled less often."""

_MIN_P_FAILOVER: Final = 0.01
"""Heuristic: a fault of a master may cause a failover, even if it never did so alone."""

_DISRUPTIVE_S: Final = 60.0
"""Heuristic: a harmful pause or partition of this length breaks connections, as a crash does."""

_WITHOUT_FAILOVER: Final = 0.1
"""Heuristic: a lasting outage is this much less plausible after a fault that moves no master."""


class FirstFault(NamedTuple):
    """An incident in progress.

    Attributes:
        number: the index of its source.
        active_s: the duration of its fault.
        duration_s: the time until the world is at rest.
        age_s: the fault's mean age when another one meets it. As much of it remains.
        stores: the condition in which it leaves the data stores meanwhile.
    """

    number: int
    active_s: float
    duration_s: float
    age_s: float
    stores: tuple[Redundancy, ...]


class Potential(NamedTuple):
    """The expected overlaps of one incident, and their harm at worst; each by second source.

    Attributes:
        pairs: their number.
        worst_downtime_s: an outage for the rest of the first fault, after each restart, failover or
            broken connection. With a dead consul-template, for example, a name stays stale.
        downtime_s: the plausible part of that; at least the time in which both faults are active.
        failovers: the number in which the second fault moves a master.
        split_s, writes_lost: the harm of those failovers.
    """

    pairs: Floats
    worst_downtime_s: Floats
    downtime_s: Floats
    failovers: Floats
    split_s: Floats
    writes_lost: Floats

    def select(self, seconds: Bools) -> Potential:
        """Return the potential of some second sources; that of the others is 0."""
        return Potential(*(field * seconds for field in self))

    @property
    def worst_harms(self) -> Floats:
        """The total downtime, split brain and lost writes if every pair did its worst."""
        return np.array([self.worst_downtime_s.sum(), self.split_s.sum(), self.writes_lost.sum()])


class SecondGroup(NamedTuple):
    """The second faults of one sample: those of some sources that hit a master, or that do not."""

    sources: Bools
    hits_master: bool


class SecondFaults:
    """The sources as second faults, described by their single incidents.

    ``shares`` has the occupancy of each cell's state. ``are_related`` says which pairs of sources
    touch a common part.

    Attributes:
        rates: the faults a year of each source.
        active_s: the mean time for which each one disturbs the design.
        is_harmful: whether any of its incidents had an effect.
    """

    def __init__(
        self,
        design: DesignSpec,
        sources: Sequence[IncidentSource],
        representatives: Sequence[int],
        shares: Mapping[Cell, float],
        are_related: Bools,
    ) -> None:
        self.sources = sources
        self.rates = np.array([source.effective_per_year for source in sources])
        active_s = np.zeros(len(sources))
        p_failover = np.zeros(len(sources))
        p_disruption = np.array([0.0 if source.is_transient else 1.0 for source in sources])
        is_harmful = np.zeros(len(sources), np.bool_)
        for cell, share in shares.items():
            active_s[cell.number] += share * cell.mean_disturbance_s
            p_failover[cell.number] = max(p_failover[cell.number], cell.p_failover)
            is_harmful[cell.number] |= not cell.is_harmless
            if cell.source.is_transient and not cell.is_harmless:
                p_disruption[cell.number] = min(1.0, cell.mean_active_s / _DISRUPTIVE_S)
        twins = list(representatives)
        self.active_s = np.maximum(active_s[twins], _MIN_DURATION_S)
        self.is_harmful = is_harmful[twins]
        self._p_failover = np.maximum(p_failover[twins], _MIN_P_FAILOVER)
        self._p_disruption = np.maximum(p_disruption[twins], self._p_failover)
        self._relevance = np.where(are_related, 1.0, _UNRELATED)
        self._is_planned = np.array([_follows_calendar(source) for source in sources])

        @cache
        def find_hits(masters: tuple[str, ...]) -> Bools:
            hits = [source.can_affect(design, masters) for source in sources]
            return np.array(hits & self.is_harmful)

        self._find_hits = find_hits

    def find_windows_s(self, first: FirstFault) -> Floats:
        """Return the time before the end of an incident in which each source can join it."""
        windows_s = np.full(self.rates.size, first.duration_s)
        # A source cannot fail again while its fault lasts, and its rate already allows for that.
        windows_s[first.number] = max(0.0, first.duration_s - first.active_s)
        if self._is_planned[first.number]:
            windows_s[self._is_planned] = 0.0  # Their windows are known to be apart.
        return windows_s

    def assess(self, first: FirstFault, *, hits_master: bool) -> Potential:
        """Return the potential of the sources that hit a master meanwhile, or of the others."""
        masters = tuple(master for store in first.stores for master in store.masters)
        rates = self.rates * self._relevance[first.number]
        rates *= self._find_hits(masters) == hits_master
        windows_s = self.find_windows_s(first)
        pairs = rates * windows_s / YEAR_S
        rest_s = np.full(rates.size, max(first.age_s, _MIN_DURATION_S))
        rest_s[first.number] = min(rest_s[first.number], windows_s[first.number])
        both_s = np.minimum(rest_s, self.active_s)

        failovers, split_s, writes_lost = np.zeros((3, rates.size))
        for store in first.stores:
            hits = pairs * self._find_hits(store.masters)
            moves = hits * self._p_failover
            gaps_s = first.age_s if store.has_stale_replica else both_s
            failovers = np.maximum(failovers, moves)
            split_s = np.maximum(split_s, moves * gaps_s)
            writes_lost += moves * gaps_s * store.writes_per_s
            if store.is_volatile and store.has_dead_server:
                writes_lost += moves * MEAN_AGE_S * store.writes_per_s

        disruptions = pairs * self._p_disruption
        plausible = np.maximum(failovers, _WITHOUT_FAILOVER * disruptions)
        return Potential(
            pairs=pairs,
            worst_downtime_s=np.maximum(pairs * both_s, disruptions * rest_s),
            downtime_s=np.maximum(pairs * both_s, plausible * rest_s),
            failovers=failovers,
            split_s=split_s,
            writes_lost=writes_lost,
        )

    def rate_promotions(self, first: FirstFault, second: int) -> float:
        """Return the failovers a year of a store with a stale replica, if ``second`` hits it."""
        for store in first.stores:
            hits = self._find_hits(store.masters)
            if store.has_stale_replica and hits[second]:
                rates = self.rates * self._p_failover * hits
                return float(rates.sum() - rates[first.number])
        return 0.0


def _follows_calendar(source: IncidentSource) -> bool:
    """Return whether a source is planned work, or an at-boot fault that mostly follows that."""
    boots = zip(source.follows, source.follows_shares, strict=True)
    return bool(source.planned) or sum(share for boot, share in boots if boot.planned) > 0.5
