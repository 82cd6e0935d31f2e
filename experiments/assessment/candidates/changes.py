"""Candidate fixes: the changes that are worth simulating in a design.

They come from the systems' own proposals, and from the options of its programs (``options.py``).
The package ``differences`` decides what each of them does.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import reduce

from sengu.experiments.assessment.candidates.options import list_option_blocks
from sengu.experiments.spec.catalogue import read_path
from sengu.experiments.spec.overrides import read_override, read_value
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.changes import combine
from sengu.models.base.system import Harm, ProposedChange
lazy from sengu.experiments.outcomes.fault import Fault


def proposed_changes(design: DesignSpec, *, only_for_errors: bool = False) -> list[ProposedChange]:
    """Return the changes that the systems of a design propose, without duplicates.

    With ``only_for_errors``, return instead those that are reserved for errors of `sengu check`.
    """
    used_systems = {program.system for program in design.programs()}
    changes: list[ProposedChange] = []
    for system in SYSTEMS:
        if system in used_systems:
            for propose in system.changes:
                changes.extend(propose(design, system))

    wanted = [change for change in changes if change.is_only_for_errors == only_for_errors]
    return _filter_supported(design, wanted)


def candidate_fixes(design: DesignSpec, harms: Sequence[Harm]) -> list[ProposedChange]:
    """Return the changes to try against some harms, in order of preference.

    First come the proposals for these harms, then options reset to their defaults, safeguards,
    timers, and all other proposals. Options come before changes to the topology.
    """
    proposed = proposed_changes(design)
    proposed.sort(key=lambda change: (measure_change(change), adds_second_site(design, change)))

    changes: list[ProposedChange] = []
    for harm in harms:
        changes += [change for change in proposed if change.against == harm]
    changes += _list_option_changes(design)
    changes.sort(key=lambda change: change.changes_topology)

    # A proposal describes its change better than the same option does.
    by_settings = {change.settings: change for change in proposed}
    changes = [by_settings.get(change.settings, change) for change in changes]
    return _filter_supported(design, (*changes, *proposed))


def _list_option_changes(design: DesignSpec) -> list[ProposedChange]:
    """Return the defaults, the safeguards and the timers, except those with a price."""
    blocks = list_option_blocks(design)
    changes: list[ProposedChange] = []
    for block in blocks:
        changes += block.propose(block.list_defaults())
    for block in blocks:
        changes += block.propose(block.spec.safeguards)
    for block in blocks:
        changes += block.propose(block.list_timers())
    return [change for change in changes if not change.price]


def guessed_fixes(design: DesignSpec) -> list[ProposedChange]:
    """Return last-resort changes that toggle a boolean option. Those that add risk come last."""
    preferred = {change.settings for change in candidate_fixes(design, ())}

    guesses = []
    for block in list_option_blocks(design):
        choices = (*block.list_defaults(), *block.list_toggles())
        for change in block.propose(choices):
            if change.settings not in preferred:
                guesses.append(change)

    guesses.sort(key=lambda change: bool(change.price))
    return _filter_supported(design, guesses)


def select_involved(
    design: DesignSpec, changes: Iterable[ProposedChange], involved: Collection[str]
) -> list[ProposedChange]:
    """Drop the changes that concern only data stores which took no part in an incident."""
    if not involved:
        return list(changes)

    other_stores = set()
    for store in design.stores:
        if {store, *design.parts_of(store)}.isdisjoint(involved):
            other_stores.add(store)

    store_of_path = _map_paths_to_stores(design)
    other_paths = tuple(path for path, store in store_of_path.items() if store in other_stores)
    return [change for change in changes if not change.settings[-1].startswith(other_paths)]


def list_stores_of(design: DesignSpec, setting: str) -> tuple[str, ...]:
    """Return the data store that an override concerns, and its shards; nothing if it is shared."""
    for path, store in _map_paths_to_stores(design).items():
        if setting.startswith(path):
            return store, *design.parts_of(store)
    return ()


def _map_paths_to_stores(design: DesignSpec) -> dict[str, str]:
    """Return the data store of each block that has one, by the prefix of its overrides."""
    stores = {}
    for block in list_option_blocks(design):
        parent, _, name = block.path.rpartition(".")
        store = getattr(block.spec, "of", name)
        if parent != "applications" and store in design.stores:
            stores[f"{block.path}."] = store
    return stores


def add_joint_changes(changes: Sequence[ProposedChange]) -> Iterator[ProposedChange]:
    """Yield each change, plus a combined one for each option that several blocks share.

    Users wait for every service that they need, so the fix of only one client may gain nothing.
    """
    # For each option of a section, collect the first change of each block.
    by_option = defaultdict[object, dict[str, "ProposedChange"]](dict)
    for change in changes:
        if change.changes_topology:
            continue
        override = change.overrides[0]
        section = override.keys[0]
        by_option[section, override.key].setdefault(override.path, change)

    # A combined change follows the first of its parts.
    joint_after = {}
    for by_path in by_option.values():
        parts = list(by_path.values())
        joint_after[parts[0]] = join_compatible(parts)

    for change in changes:
        yield change
        joint = joint_after.get(change, change)
        if joint != change:
            yield joint


def join_compatible(changes: Sequence[ProposedChange]) -> ProposedChange:
    """Merge one or more changes into one, except those that contradict an earlier one."""
    joined, *others = changes
    for change in others:
        added = tuple(setting for setting in change.settings if setting not in joined.settings)
        if added and are_disjoint(joined, change._replace(settings=added)):
            joined = combine(joined, change)
    return joined


def omit_applied(
    change: ProposedChange, applied: Collection[str], design: DesignSpec
) -> ProposedChange:
    """Return what is new in a change, for a design that already has the overrides ``applied``."""
    new_settings = set(change.settings).difference(applied)
    if not new_settings or new_settings == set(change.settings):
        return change

    # If part of an action is applied, a candidate of the design may describe just the rest.
    candidates = {frozenset(other.settings): other for other in candidate_fixes(design, ())}
    new_paths = {read_path(setting) for setting in new_settings}
    actions = []
    for action in change.actions:
        rest = frozenset(action.settings).difference(applied)
        if rest == set(action.settings) and new_paths.intersection(map(read_path, rest)):
            actions.append(action)
        elif rest & new_settings:
            actions.append(candidates.get(rest, action))

    ordered = tuple(setting for setting in change.settings if setting in new_settings)
    return reduce(combine, actions)._replace(settings=ordered)


def are_disjoint(first: ProposedChange, second: ProposedChange) -> bool:
    """Return whether two changes set different keys, apart from a new host that both use."""
    first_paths = {read_path(setting) for setting in first.settings}
    second_paths = {read_path(setting) for setting in second.settings}
    return all(path.startswith("hosts.new-") for path in first_paths & second_paths)


def undoes(change: ProposedChange, earlier: Iterable[str]) -> bool:
    """Return whether a change replaces a value of some overrides. It may extend a list."""
    values = _read_values(change.settings)
    overrides = [read_override(setting, DesignSpec) for setting in change.settings]
    for keys, old in _read_values(earlier).items():
        is_replaced = any(override.replaces(keys) for override in overrides)
        if is_replaced and not _includes(values.get(keys), old):
            return True
    return False


def _includes(new: object, old: object) -> bool:
    if isinstance(old, list) and isinstance(new, list):
        return all(item in new for item in old)
    return new == old


def _read_values(settings: Iterable[str]) -> dict[tuple[str, ...], object]:
    """Return the scalars and lists that some overrides set, by their paths."""
    values: dict[tuple[str, ...], object] = {}
    for setting in settings:
        values.update(_flatten(read_override(setting, DesignSpec).keys, read_value(setting)))
    return values


def _flatten(keys: tuple[str, ...], value: object) -> Iterator[tuple[tuple[str, ...], object]]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _flatten((*keys, *key.split(".")), item)
    else:
        yield keys, value


def may_mitigate(change: ProposedChange, fault: Fault) -> bool:
    """Return whether a change is meant for all faults, or for the target of this one."""
    if not change.struck:
        return True
    return any(name in change.struck for name in (fault.target, *fault.names))


def measure_change(change: ProposedChange) -> tuple[int, bool, int]:
    """Return a sort key that puts the smallest change first."""
    return len(change.new_hosts), change.changes_topology, len(change.settings)


def adds_second_site(design: DesignSpec, change: ProposedChange) -> bool:
    """Return whether a change needs a second site, which is a last resort."""
    return len(design.sites) == 1 and change.adds_site


def _filter_supported(
    design: DesignSpec, changes: Iterable[ProposedChange]
) -> list[ProposedChange]:
    """Drop duplicates, and changes to options that the design's versions do not have."""
    unsupported = _list_unsupported_options(design)
    distinct: dict[tuple[str, ...], ProposedChange] = {}
    for change in changes:
        if unsupported.isdisjoint(override.path for override in change.overrides):
            distinct.setdefault(change.settings, change)
    return list(distinct.values())


def _list_unsupported_options(design: DesignSpec) -> set[str]:
    """Return the paths of the options that the versions of a design's programs do not have."""
    paths = set()
    for place, _, block in design.blocks():
        block_path = ".".join(str(key) for key in place)
        version = str(getattr(block, "version", ""))
        for system in SYSTEMS:
            if system.name != place[0]:
                continue
            for option, release in system.option_releases.items():
                if not release.applies_to(version):
                    paths.add(f"{block_path}.{option}")
    return paths
