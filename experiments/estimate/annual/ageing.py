"""Aged worlds: the slow path for faults whose harm depends on what a state omits.

Saved worlds are few and young. They fix the leader of Consul, the server of each agent and the
offsets between timers. If they disagree on the harm of a cause, or faults move those choices one
way, each incident gets a new world, which first replays the latest faults of a drawn service life.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import Floats, Ints
from sengu.experiments.estimate.annual.sampling import Injection, select_spared_hosts
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.table import IncidentTable
from sengu.experiments.estimate.annual.walk import Walk
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.streams import Stream, Streams

_SIGNIFICANT: Final = 2.5
"""Heuristic: worlds disagree if their variance exceeds this many of its standard errors."""

_MAX_FAULTS: Final = 14
_MAX_REPEATS: Final = 4
"""Heuristic: a world replays at most this many faults, and this many of one source."""

_UNEVEN: Final = 3
"""Heuristic: servers are uneven if one has this many times the faults of another, and one more."""

_BRIEF_S: Final = 2.0
"""Heuristic: a shorter pause or partition causes no election, and is not replayed."""


class WorldEffect(NamedTuple):
    """The variance that shared worlds add to each harm, and the variance of that estimate."""

    variance: Floats
    noise: Floats


def measure_world_effect(
    frequencies: Floats, harms: Floats, lasts_s: Floats, worlds: Ints
) -> WorldEffect:
    """Return the covariance of incidents that share a world, beyond the effect of duration.

    It is the cluster-robust variance of the residuals of a linear fit, minus their variance if they
    were independent: the sum of the products of two different residuals in the same world.
    """
    trend = frequencies[:, None] * np.column_stack([np.ones_like(lasts_s), lasts_s])
    terms = frequencies[:, None] * harms
    terms -= trend @ np.linalg.lstsq(trend, terms, rcond=None)[0]
    members = np.equal.outer(np.unique(worlds), worlds)
    squares = members @ terms**2
    variance = ((members @ terms) ** 2 - squares).sum(axis=0)
    noise = 2 * (squares**2 - members @ terms**4).sum(axis=0)
    return WorldEffect(variance, noise)


def do_worlds_disagree(effects: Iterable[WorldEffect], max_errors: Floats) -> bool:
    """Return whether the effect on any harm is significant, and above its largest allowed error."""
    variance, noise = np.sum(list(effects), axis=0)
    is_large = variance > max_errors**2
    is_significant = variance**2 > _SIGNIFICANT**2 * noise
    return bool((is_large & is_significant).any())


class PastSampler:
    """The faults that precede a state in drawn lives: those of one cause, and of Consul or etcd."""

    def __init__(
        self, setup: Setup, table: IncidentTable, sources: Sequence[IncidentSource], cause: str
    ) -> None:
        self._sources = sources
        self._shares = np.array([_find_share(setup.design, source, cause) for source in sources])
        self._walk = Walk(table, sources, setup.seed, moves_only=True, min_shares=self._shares)
        self._list_moments = cache(self._walk.list_moments)

    def draw(self, state: int, nonce: int) -> tuple[Injection, ...]:
        """Return the latest faults before a random moment in a state of the table."""
        moments = self._list_moments(state)
        if not moments.size:
            return ()
        stream = Streams(nonce, 0).stream("annual", "past")
        moment = moments[stream.between(0, moments.size)]
        earlier = self._walk.list_sources_before(moment)
        repeats = Counter[int]()
        latest = list[int]()
        for number in reversed(earlier.tolist()):
            repeats[number] += 1
            if self._shares[number] and repeats[number] <= _MAX_REPEATS:
                latest.append(number)
        return tuple(self._draw_fault(number, stream) for number in reversed(latest[:_MAX_FAULTS]))

    def _draw_fault(self, number: int, stream: Stream) -> Injection:
        source = self._sources[number]
        quantile = None
        if source.duration is not None:
            quantile = 1 - float(self._shares[number]) * stream.uniform()
        spared = select_spared_hosts(source, stream.uniform())
        nonce = stream.between(0, 2**52)
        return Injection(source.name, quantile, spared, nonce, has_boot_faults=False)


def list_drifting_causes(design: DesignSpec, sources: Sequence[IncidentSource]) -> set[str]:
    """Return the causes that affect a cluster whose servers fail at very different rates.

    Its leader and its clients gather on the most reliable server. Young worlds cannot show that,
    and may well agree with each other.
    """
    causes: set[str] = set()
    for servers in _list_clusters(design):
        counts = np.zeros(len(servers))
        own = set[str]()
        for source in sources:
            hits = np.array([source.can_affect(design, [server]) for server in servers])
            if hits.any():
                own.add(source.cause)
            if not hits.all():
                per_year = source.per_year * source.p_affected * _find_long_share(source)
                counts += hits * per_year * SERVICE_LIFE_YEARS
        if counts.max() > _UNEVEN * counts.min() + 1:
            causes |= own
    return causes


def _list_clusters(design: DesignSpec) -> Iterator[list[str]]:
    """Yield the server processes of Consul, and of etcd."""
    if design.consul:
        yield [f"consul@{host}" for host in design.consul.servers]
    if design.etcd:
        yield [f"etcd@{host}" for host in design.etcd.members]


def _find_share(design: DesignSpec, source: IncidentSource, cause: str) -> float:
    """Return the share of a source's faults, the longest ones, that age the worlds of a cause."""
    hits_server = any(source.can_affect(design, servers) for servers in _list_clusters(design))
    if source.follows or not (source.cause == cause or hits_server):
        return 0.0
    return _find_long_share(source)


def _find_long_share(source: IncidentSource) -> float:
    if source.is_transient and source.duration is not None:
        return 1 - source.duration.cdf(_BRIEF_S)
    return 1.0
