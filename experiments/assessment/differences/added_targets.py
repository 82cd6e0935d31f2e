"""Give the hosts, sites and processes that a change adds the faults of those that they copy.

A selector such as ``on: hosts`` includes new targets, but a list of names does not. The advice
would otherwise gain by moving the master to a host that never fails.
"""

from collections.abc import Iterator, Mapping, Set
from typing import NamedTuple

from sengu.experiments.estimate.profile_targets import find_target, fit_profile, list_moves
from sengu.experiments.spec.profile import FaultSpec, PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

_Ends = tuple[str, ...]
"""A target by its full names: one host, site or process, or the two ends of a link."""


class _Twin(NamedTuple):
    """A new host, site or process, and the existing one whose faults it gets.

    ``shares_causes`` says whether it also fails together with that one. A rack's power supply does
    not reach another site, but a bad rollout reaches every process.
    """

    new: str
    model: str
    is_site: bool = False
    shares_causes: bool = False


def extend_profile(profile: ProfileSpec, before: DesignSpec, after: DesignSpec) -> ProfileSpec:
    """Return the profile for a changed design, with its new parts in the lists of targets."""
    fitted = fit_profile(profile, after, [before])
    causes: list[FaultSpec | PlannedSpec] = [*fitted.faults.values(), *fitted.planned.values()]
    targets = [*_list_ends(cause, after) for cause in causes]
    if not targets:
        return fitted

    listed = {*ends for ends in targets}
    twins = [
        *_pair_sites(before, after, listed),
        *_pair_hosts(before, after, listed),
        *_pair_processes(before, after, listed),
    ]

    def extend[Cause: (FaultSpec, PlannedSpec)](causes: Mapping[str, Cause]) -> dict[str, Cause]:
        return {name: _extend_cause(cause, after, twins) for name, cause in causes.items()}

    faults = extend(fitted.faults)
    planned = extend(fitted.planned)
    if (faults, planned) == (fitted.faults, fitted.planned):
        return fitted  # Much is cached by its identity.
    return fitted.model_copy(update={"faults": faults, "planned": planned})


def _list_ends(cause: FaultSpec | PlannedSpec, design: DesignSpec) -> Iterator[_Ends]:
    """Yield the targets that a cause lists by name."""
    if isinstance(cause.on, str):
        return

    for text in cause.on:
        target = find_target(design, cause, text)
        if target is not None and target.sort != "store":
            yield target.names if target.sort == "pair" else (target.text,)


def _extend_cause[Cause: (FaultSpec, PlannedSpec)](
    cause: Cause, design: DesignSpec, twins: list[_Twin]
) -> Cause:
    """Return a fault or planned work that also targets the twins of its targets."""
    original = list(_list_ends(cause, design))
    is_common_cause = _fails_together(cause)

    targets = list(original)
    for twin in twins:
        if twin.shares_causes or not is_common_cause:
            targets += list(_copy_targets(targets, twin))

    added: dict[str, None] = dict.fromkeys(
        "-".join(ends) for ends in targets if ends not in original
    )
    return cause.model_copy(update={"on": (*cause.on, *added)}) if added else cause


def _fails_together(cause: FaultSpec | PlannedSpec) -> bool:
    return isinstance(cause, FaultSpec) and cause.together


def _copy_targets(targets: list[_Ends], twin: _Twin) -> Iterator[_Ends]:
    """Yield the model's targets with the twin in its place; a site also has a link to its model."""
    for ends in targets:
        if twin.model not in ends or twin.new in ends:
            continue

        yield tuple(twin.new if name == twin.model else name for name in ends)
        if twin.is_site and len(ends) == 2:
            yield twin.model, twin.new


def _pair_sites(before: DesignSpec, after: DesignSpec, listed: Set[str]) -> Iterator[_Twin]:
    """Pair each new site with the first one that the profile lists."""
    models = [site for site in before.sites if site in listed]
    for site in after.sites:
        if models and site not in before.sites and site not in listed:
            yield _Twin(site, models[0], is_site=True)


def _pair_hosts(before: DesignSpec, after: DesignSpec, listed: Set[str]) -> Iterator[_Twin]:
    """Pair each new host, and each that gets its first data server, with the most similar host.

    The model shares the most roles with it. Of several, one that the profile lists is preferred,
    so that a change does not gain from a host's omission.
    """
    old_roles = _list_roles(before)
    new_roles = _list_roles(after)
    new_servers = _list_data_hosts(after) - _list_data_hosts(before)

    def rank(host: str, model: str) -> tuple[int, bool, int, bool]:
        shared = len(new_roles[host] & old_roles[model])
        is_at_same_site = after.hosts[host].site == after.hosts[model].site
        return shared, model in listed, -len(old_roles[model]), is_at_same_site

    for host in sorted(after.hosts.keys() - listed):
        if host in before.hosts and host not in new_servers:
            continue

        candidates = (before.hosts.keys() & after.hosts.keys()) - {host}
        if host in new_servers:
            candidates = (candidates & _list_data_hosts(before)) or candidates
        ranks = {model: rank(host, model) for model in sorted(candidates)}
        if ranks:
            model = max(ranks, key=ranks.__getitem__)
            is_at_same_site = after.hosts[host].site == after.hosts[model].site
            yield _Twin(host, model, shares_causes=is_at_same_site)


def _list_roles(design: DesignSpec) -> dict[str, set[tuple[str, str]]]:
    """Return the programs of each host, each as its system and the name of its block."""
    roles: dict[str, set[tuple[str, str]]] = {host: set() for host in design.hosts}
    for program in design.programs():
        roles[program.host].add((program.system.name, program.group))
    return roles


def _list_data_hosts(design: DesignSpec) -> set[str]:
    return {program.host for program in design.programs() if program.system.stores_data}


def _pair_processes(before: DesignSpec, after: DesignSpec, listed: Set[str]) -> Iterator[_Twin]:
    """Pair each new process with the first one of its role that the profile lists."""
    existing = {f"{program.process}@{program.host}" for program in before.programs()}
    existing.update(moved for _, moved in list_moves(before, after))

    models: dict[tuple[str, str], str] = {}
    added = []
    for program in after.programs():
        process = f"{program.process}@{program.host}"
        role = program.system.name, program.group
        if process in listed:
            models.setdefault(role, process)
        elif process not in existing:
            added.append((process, role))

    for process, role in added:
        if role in models:
            yield _Twin(process, models[role], shares_causes=True)
