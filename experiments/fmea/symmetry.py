"""Symmetry reduction: skip faults of interchangeable hosts, and hosts that a fault cannot reach."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.engine import Kernel


def equivalence_key(symmetry: HostSymmetry, fault: FailureMode) -> object:
    """Return a key that is equal for faults with equivalent consequences."""
    if len(fault.script) > 1:
        return fault.name  # a pair may hit two equivalent hosts, or one twice
    (command,) = fault.script
    return replace(command, target=symmetry.representative(command.target))


class DesignParts:
    """The independent parts of a design: groups of hosts that communicate, and their programs.

    Unrelated stores do not notice each other's faults. Simulating one of ten such stores gives the
    same consequences in a tenth of the time.
    """

    def __init__(self, design: DesignSpec) -> None:
        self.design = design
        self._peers = _peer_groups(design) if len(design.applications) > 1 else {}
        self._parts: dict[frozenset[str], DesignSpec] = {}

    def part_affected_by(self, fault: FailureMode) -> DesignSpec:
        """Return the design without the hosts that cannot notice a fault."""
        hosts: frozenset[str] = frozenset()
        for command in fault.script:
            peers = self._peers.get(command.target.rpartition("@")[2])
            if not peers:
                return self.design
            hosts |= peers
        if hosts not in self._parts:
            part = _restrict_to(hosts, self.design)
            self._parts[hosts] = part if part.applications else self.design
        return self._parts[hosts]


def _peer_groups(design: DesignSpec) -> dict[str, frozenset[str]]:
    """Return each host's peers, or an empty dict if the design cannot be split."""
    world = build_world(design, no_faults(), Kernel(), traced=False)
    # A weakness that exists at rest is part of the consequences of every fault.
    if design.operator is not None or world.service.availability_class != "good":
        return {}
    return {
        host: frozenset(world.network.find_peers(host)) & design.hosts.keys()
        for host in design.hosts
        if host not in design.sites
    }


def _restrict_to(hosts: Collection[str], design: DesignSpec) -> DesignSpec:
    """Return the part of a design that runs on a closed group of hosts."""
    places = {program.place[:2] for program in design.programs() if program.host in hosts}
    keys = {place[0] for place in places}
    part: dict[str, object] = {"hosts": {name: design.hosts[name] for name in sorted(hosts)}}
    for key in dict.fromkeys(program.place[0] for program in design.programs()):
        block = getattr(design, str(key))
        if isinstance(block, dict):
            part[str(key)] = {name: group for name, group in block.items() if (key, name) in places}
        elif key not in keys:
            part[str(key)] = None
    return design.model_copy(update=part)
