"""The faults of a profile or a script that reach a program whose model ignores them."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import product
from typing import Final

from sengu.experiments.phrases import join_words
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.coverage import SYMPTOMS, find_symptoms, get_status, name_system
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import TargetNames
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import System

_MAX_NAMED: Final = 3
"""Heuristic: more programs than this are counted, so that the note stays short."""


def describe_unmodelled_faults(
    profile: ProfileSpec, *designs: tuple[DesignSpec, TargetNames]
) -> str:
    """Return a clause that lists the ignored symptoms with their programs; empty if none."""
    reached = {symptom: set[System]() for symptom in SYMPTOMS}
    for fault, (design, names) in product(profile.faults.values(), designs):
        for symptom in list_optional_symptoms(fault.fault, fault.options):
            targets = resolve_targets(fault, design)
            reached[symptom].update(find_reached_systems(design, names, fault.fault, targets))

    omissions = describe_omissions(reached)
    return f"the figures omit the effect of {omissions}" if omissions else ""


def list_optional_symptoms(kind: str, options: FaultOptions) -> list[str]:
    """Return the symptoms of a fault that only some models implement."""
    return [name for name in find_symptoms(kind, options) if SYMPTOMS[name].default is None]


def describe_omissions(reached: Mapping[str, set[System]]) -> str:
    """Return each symptom with the reached programs that ignore it: "packet loss on Consul"."""
    clauses = []
    for symptom, systems in reached.items():
        programs = [
            name_system(system)
            for system in SYSTEMS
            if system in systems and get_status(system, symptom) == "not modelled"
        ]
        if len(programs) > _MAX_NAMED:
            clauses.append(f"{SYMPTOMS[symptom].text} on {len(programs)} programs")
        elif programs:
            clauses.append(f"{SYMPTOMS[symptom].text} on {join_words(programs)}")

    return "; ".join(clauses)


def find_reached_systems(
    design: DesignSpec, names: TargetNames, kind: str, target_texts: Iterable[str]
) -> Iterator[System]:
    """Yield the systems of the targeted processes, and of all programs on the targeted hosts."""
    targets = [resolve_target(kind, text, names) for text in target_texts]
    ends = {*target.names for target in targets}
    hosts = {*names.hosts_of(end) for end in ends}

    for program in design.programs():
        is_reached = program.host in hosts or f"{program.process}@{program.host}" in ends
        if not is_reached:
            continue
        yield program.system

        # A block may add a system of its own to its programs, as Redis Cluster does.
        block = program.place[0] if program.place else ""
        if block != program.system.name:
            yield from (system for system in SYSTEMS if system.name == block)
