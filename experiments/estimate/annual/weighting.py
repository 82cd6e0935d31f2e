"""Move the faults of an incident to the weighted hosts of a `Fleet`, where that is sound."""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource, list_sources
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.fleet import Block, Fleet, find_fleet
from sengu.experiments.spec.symmetry import HostSymmetry


class WeightedFaults(NamedTuple):
    """The faults of an incident in the smaller design, and the weights that they need."""

    injections: tuple[Injection, ...]
    blocks: tuple[Block, ...]


class Weighting:
    """The fleet of a setup. ``sources`` are those of the full design, by name."""

    def __init__(self, setup: Setup, fleet: Fleet) -> None:
        """Raises ValueError if the profile names a host that the smaller design lacks."""
        self._setup = setup
        self.fleet = fleet
        self._symmetry = HostSymmetry(setup.design)
        self._stand_in_sources = {
            (source.cause, self._symmetry.representative(source.target), host): source.name
            for source in list_sources(fleet.design, setup.profile)
            for host in fleet.find_hosts(source.target)
        }
        self.sources = {source.name: source for source in list_sources(setup.design, setup.profile)}

    def place(self, injections: Sequence[Injection]) -> WeightedFaults | None:
        """Return the placement of some faults; None if they need the full design."""
        hits = []
        for injection in injections:
            source = self.sources[injection.source]
            if not self._can_weigh(source):
                return None
            exposed = self.fleet.hosts.intersection(source.exposed_hosts)
            affected = exposed.difference(injection.spared)
            hits.append(self.fleet.find_hosts(source.target) | affected)
        blocks = self.fleet.divide(hits)
        if blocks is None:
            return None
        moved = []
        for injection, hit in zip(injections, hits, strict=True):
            stand_ins = {*block.weights for block in blocks if block.hosts[0] in hit}
            on_stand_ins = self._move(injection, stand_ins)
            if on_stand_ins is None:
                return None
            moved.append(on_stand_ins)
        return WeightedFaults(tuple(moved), blocks)

    def _can_weigh(self, source: IncidentSource) -> bool:
        """Return whether a fault hits no host of the fleet, one of them, or a known share.

        Planned work takes the hosts in turn, and an at-boot fault draws the fault before it.
        """
        if source.planned:
            targets = resolve_targets(source.planned, self._setup.design)
            return not any(map(self.fleet.find_hosts, targets))
        if any(each.exposed_hosts or not self._can_weigh(each) for each in source.follows):
            return False
        named = self.fleet.find_hosts(source.target)
        return not named or named == {source.target.rpartition("@")[2]}

    def _move(self, injection: Injection, stand_ins: set[str]) -> Injection | None:
        """Return the same fault on some stand-ins; None if the profile has none there."""
        source = self.sources[injection.source]
        if self.fleet.find_hosts(source.target):
            (host,) = stand_ins
            target = self._symmetry.representative(source.target)
            name = self._stand_in_sources.get((source.cause, target, host))
            return None if name is None else injection._replace(source=name)
        in_fleet = self.fleet.hosts - stand_ins
        elsewhere = set(injection.spared) - self.fleet.hosts
        spared = [host for host in source.exposed_hosts if host in in_fleet or host in elsewhere]
        return injection._replace(spared=tuple(spared))


@lru_cache(maxsize=64)
def find_weighting(setup: Setup) -> Weighting | None:
    """Return the weighting of a setup, or None if every incident needs the full design.

    An at-boot fault occurs on a random few of the hosts that boot, which no weight can represent.
    """
    fleet = find_fleet(setup.design)
    if fleet is None:
        return None
    try:
        weighting = Weighting(setup, fleet)
    except ValueError:
        return None
    booting = (source.target for source in weighting.sources.values() if source.follows)
    return None if any(map(fleet.find_hosts, booting)) else weighting
