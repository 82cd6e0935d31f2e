"""Symmetry reduction: skip faults of interchangeable hosts, and hosts that a fault cannot reach."""

from collections.abc import Collection, Iterable
from dataclasses import replace

from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import strip_process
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
    # A pair may hit two equivalent hosts, or one twice.
    if len(fault.script) > 1:
        return fault

    (command,) = fault.script
    return replace(command, target=symmetry.representative(command.target))


def find_fleet_for(design: DesignSpec, fault: FailureMode) -> Fleet | None:
    """Return a design's fleet if the fault hits each class as a whole, or its representative."""
    fleet = find_fleet(design)
    if fleet is None:
        return None

    for command in fault.script:
        if command.options.share:
            return None
        other_members = fleet.find_hosts(command.target) - fleet.representatives
        if other_members:
            return None
    return fleet


class FaultScopes:
    """The smallest design in which each fault has the same consequences as in the whole.

    A fault is noticed only by the hosts that communicate with its target, and a fault of one data
    store needs no other store. Simulating one of ten stores takes a tenth of the time.
    """

    def __init__(self, design: DesignSpec) -> None:
        self._design = design
        self._is_divisible = len(design.applications) > 1 or len(design.stores) > 1

        # The parts of each group of hosts, and the design of each part; SHARED is the whole group.
        self._parts: dict[frozenset[str], DesignParts] = {}
        self._scopes: dict[tuple[frozenset[str], str], DesignSpec] = {}

    def design_for(self, fault: FailureMode, observed: Iterable[SideEffects] = ()) -> DesignSpec:
        """Return the design without the hosts and stores that cannot notice a fault.

        ``observed`` are the side effects of its trials. If they reach another store, as fencing
        may, that design keeps all stores.
        """
        targets = [command.target for command in fault.script]
        hosts = self._find_peers(targets)
        if hosts is None:
            return self._design

        if hosts not in self._parts:
            group = _restrict_to(hosts, self._design)
            self._scopes[hosts, SHARED] = group
            self._parts[hosts] = DesignParts(group)
        parts = self._parts[hosts]

        touched = parts.touched_by(", ".join(targets))
        part, *other_parts = touched
        if other_parts:
            return self._scopes[hosts, SHARED]
        for side_effects in observed:
            if any(parts.find_couplings(part, touched, side_effects)):
                return self._scopes[hosts, SHARED]

        if (hosts, part) not in self._scopes:
            self._scopes[hosts, part] = parts.design_of(part)
        return self._scopes[hosts, part]

    def _find_peers(self, targets: Iterable[str]) -> frozenset[str] | None:
        """Return the hosts that can notice a fault of some targets; None if any host may."""
        places = {strip_process(target) for target in targets}
        if not self._is_divisible or not places.issubset(self._design.hosts):
            return None

        peer_groups = _peer_groups(self._design)
        hosts: set[str] = set()
        for place in places:
            peers = peer_groups.get(place)
            if not peers:  # An idle host has no peers, and is in no group.
                return None
            hosts |= peers
        return frozenset(hosts)


@cache_per_design
def _peer_groups(design: DesignSpec) -> dict[str, frozenset[str]]:
    """Return each host's peers, or an empty dict if the design cannot be split."""
    world = build_world(design, no_faults(), Kernel(), traced=False)

    # A weakness that exists at rest is part of the consequences of every fault.
    if world.service.availability_class != "good":
        return {}

    all_hosts = frozenset(design.hosts)
    hosts = [host for host in design.hosts if host not in design.sites]
    if design.operator:  # An operator acts on all hosts.
        return dict.fromkeys(hosts, all_hosts)
    return {host: all_hosts.intersection(world.network.find_peers(host)) for host in hosts}


def _restrict_to(hosts: Collection[str], design: DesignSpec) -> DesignSpec:
    """Return the part of a design that runs on a closed group of hosts, if it serves users."""
    if len(hosts) == len(design.hosts):
        return design

    # A program's place begins with a key of the design, and the name of an entry under that key.
    all_keys = dict.fromkeys(program.place[0] for program in design.programs())
    programs = [program for program in design.programs() if program.host in hosts]
    used_keys = {program.place[0] for program in programs}
    used_entries = {program.place[:2] for program in programs}

    update: dict[str, object] = {"hosts": {name: design.hosts[name] for name in sorted(hosts)}}
    for key in all_keys:
        block = getattr(design, str(key))
        if isinstance(block, dict):
            update[str(key)] = {
                name: entry for name, entry in block.items() if (key, name) in used_entries
            }
        elif key not in used_keys:
            update[str(key)] = None

    restricted = design.model_copy(update=update)
    return restricted if restricted.applications else design
