"""Symmetry reduction: skip faults of interchangeable hosts, and hosts that a fault cannot reach."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace

from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.spec.fleet import Fleet, find_fleet
from sengu.experiments.spec.parts import SHARED, DesignParts, SideEffects
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design
from sengu.sim.engine import Kernel


def equivalence_key(symmetry: HostSymmetry, fault: FailureMode) -> object:
    """Return a key that is equal for faults with equivalent consequences."""
    if len(fault.script) > 1:
        return fault  # a pair may hit two equivalent hosts, or one twice
    (command,) = fault.script
    return replace(command, target=symmetry.representative(command.target))


def find_fleet_for(design: DesignSpec, fault: FailureMode) -> Fleet | None:
    """Return a design's fleet if the fault hits each class as a whole, or its representative."""
    fleet = find_fleet(design)
    if fleet is None or any(
        command.options.share or fleet.find_hosts(command.target) - fleet.representatives
        for command in fault.script
    ):
        return None
    return fleet


class FaultScopes:
    """The smallest design in which each fault has the same consequences as in the whole.

    A fault is noticed only by the hosts that communicate with its target, and a fault of one data
    store needs no other store. Simulating one of ten stores takes a tenth of the time.
    """

    def __init__(self, design: DesignSpec) -> None:
        self._design = design
        self._is_divisible = max(len(design.applications), len(design.stores)) > 1
        self._parts: dict[frozenset[str], DesignParts] = {}
        self._scopes: dict[tuple[frozenset[str], str], DesignSpec] = {}

    def design_for(self, fault: FailureMode, observed: Iterable[SideEffects] = ()) -> DesignSpec:
        """Return the design without the hosts and stores that cannot notice a fault.

        ``observed`` are the side effects of its trials. If they reach another store, as fencing
        may, that design keeps all stores.
        """
        targets = [command.target for command in fault.script]
        places = {target.rpartition("@")[2] for target in targets}
        is_local = self._is_divisible and places <= self._design.hosts.keys()
        peers = _peer_groups(self._design) if is_local else {}
        if not all(map(peers.get, places)):  # An idle host has no peers, and is in no group.
            return self._design
        hosts = frozenset[str]().union(*(peers[place] for place in places))
        if hosts not in self._parts:
            group = self._scopes[hosts, SHARED] = _restrict_to(hosts, self._design)
            self._parts[hosts] = DesignParts(group)
        parts = self._parts[hosts]
        part, *others = scope = parts.touched_by(", ".join(targets))
        is_wide = others or any(any(parts.find_couplings(part, scope, each)) for each in observed)
        key = hosts, SHARED if is_wide else part
        if key not in self._scopes:
            self._scopes[key] = parts.design_of(part)
        return self._scopes[key]


@cache_per_design
def _peer_groups(design: DesignSpec) -> dict[str, frozenset[str]]:
    """Return each host's peers, or an empty dict if the design cannot be split."""
    world = build_world(design, no_faults(), Kernel(), traced=False)
    # A weakness that exists at rest is part of the consequences of every fault.
    if world.service.availability_class != "good":
        return {}
    everyone = frozenset(design.hosts)  # An operator acts on all hosts.
    return {
        host: everyone if design.operator else everyone.intersection(world.network.find_peers(host))
        for host in design.hosts
        if host not in design.sites
    }


def _restrict_to(hosts: Collection[str], design: DesignSpec) -> DesignSpec:
    """Return the part of a design that runs on a closed group of hosts, if it serves users."""
    if len(hosts) == len(design.hosts):
        return design
    places = {program.place[:2] for program in design.programs() if program.host in hosts}
    keys = {place[0] for place in places}
    part: dict[str, object] = {"hosts": {name: design.hosts[name] for name in sorted(hosts)}}
    for key in dict.fromkeys(program.place[0] for program in design.programs()):
        block = getattr(design, str(key))
        if isinstance(block, dict):
            part[str(key)] = {name: group for name, group in block.items() if (key, name) in places}
        elif key not in keys:
            part[str(key)] = None
    group = design.model_copy(update=part)
    return group if group.applications else design
