"""Fit a profile's lists of targets to designs that differ in their sites, hosts and processes."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import product

from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.profile import FaultSpec, PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import Target

_Role = tuple[str, str]
"""The system of a process, and the name of its block."""


def fit_profile(
    profile: ProfileSpec, design: DesignSpec, all_designs: Sequence[DesignSpec]
) -> ProfileSpec:
    """Return the profile for one of several designs, or for a changed copy of a design.

    A target follows a process that has moved to another host. Any other target that exists only in
    other designs is dropped. One that exists in no design is retained, so that a typo is still an
    error. Each target has its own random stream, so the unchanged targets fail at the same times in
    all designs.
    """
    others = [other for other in all_designs if other is not design]
    causes: list[FaultSpec | PlannedSpec] = [*profile.faults.values(), *profile.planned.values()]
    listed = {*cause.on for cause in causes if not isinstance(cause.on, str)}
    if not others or not listed:
        return profile

    def fit_targets[Cause: (FaultSpec, PlannedSpec)](spec: Cause) -> Iterator[str]:
        for text in spec.on:
            if find_target(design, spec, text):
                yield text
                continue

            origin = next((other for other in others if find_target(other, spec, text)), None)
            if origin is None:
                yield text
                continue

            # A profile that names the new process as well already covers both designs.
            successor = _find_successor(origin, design, find_target(origin, spec, text))
            if successor is not None and successor not in listed:
                yield successor

    def fit[Cause: (FaultSpec, PlannedSpec)](specs: dict[str, Cause]) -> dict[str, Cause]:
        fitted = {}
        for name, spec in specs.items():
            if isinstance(spec.on, str):
                fitted[name] = spec
            elif targets := tuple(dict.fromkeys(fit_targets(spec))):
                fitted[name] = spec.model_copy(update={"on": targets})
        return fitted

    faults = fit(profile.faults)
    planned = fit(profile.planned)
    if (faults, planned) == (profile.faults, profile.planned):
        return profile  # Much is cached by its identity.
    return profile.model_copy(update={"faults": faults, "planned": planned})


def find_target(design: DesignSpec, spec: FaultSpec | PlannedSpec, text: str) -> Target | None:
    """Return a listed target in a design; None if it is unknown or ambiguous there."""
    names = list_targets(design)
    try:
        if isinstance(spec, FaultSpec):
            return resolve_target(spec.fault, text, names)
        return names.resolve(text, ("host", "process"))
    except ValueError:
        return None


def _find_successor(before: DesignSpec, after: DesignSpec, target: Target | None) -> str | None:
    """Return the full name that a process has in another design; None if it has none there."""
    if target is None or target.sort != "process":
        return None

    # A short name becomes ambiguous when a second process of that name is added.
    if target.text in list_targets(after).processes:
        return target.text

    # If its host is gone too, the designs just name their hosts differently.
    _, _, host = target.text.partition("@")
    if host not in after.hosts:
        return None
    return dict(list_moves(before, after)).get(target.text)


def list_moves(before: DesignSpec, after: DesignSpec) -> Iterator[tuple[str, str]]:
    """Pair the processes that a design loses with new ones of the same role."""
    new_processes = _group_by_role(after)
    for role, old in _group_by_role(before).items():
        new = new_processes[role]
        removed = [process for process in old if process not in new]
        added = [process for process in new if process not in old]

        for old_process, new_process in sorted(product(removed, added), key=_rank_pair):
            if old_process in removed and new_process in added:
                removed.remove(old_process)
                added.remove(new_process)
                yield old_process, new_process


def _rank_pair(processes: tuple[str, str]) -> tuple[bool, bool]:
    """Prefer the same host, since a move renumbers a list of Sentinels; then the same name."""
    (old_name, old_host), (new_name, new_host) = (process.split("@") for process in processes)
    return old_host != new_host, old_name != new_name


def _group_by_role(design: DesignSpec) -> defaultdict[_Role, list[str]]:
    processes = defaultdict[_Role, list[str]](list)
    for program in design.programs():
        processes[program.system.name, program.group].append(f"{program.process}@{program.host}")
    return processes
