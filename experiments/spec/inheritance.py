"""Merge a profile with the base profile that it ``extends``.

A fault with a new rate does not inherit the old source, whether a file or ``--set`` changed it.
"""

from typing import Final

from sengu.experiments.spec.nodes import Entry, MappingNode, Node
from sengu.experiments.spec.overrides import set_value
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.models.base.spec.quantities import file_key, format_value
from sengu.models.base.spec.shapes import known_key, known_keys
from sengu.sim.suggestions import did_you_mean

ASSUMED: Final = "assumed"
"""The source of an entry that states none."""

RATE_KEYS: Final = frozenset({"every", "at-boot"})


def merge_profiles(base: MappingNode, derived: MappingNode) -> dict[str, Entry]:
    """Return a profile's entries, with the faults, planned work and people that it inherits."""
    entries = {**base.entries, **derived.entries}
    mergers = {"faults": _merge_faults, "planned": _merge_planned, "people": _merge_people}
    for key, merge in mergers.items():
        if key not in base.entries or key not in derived.entries:
            continue

        inherited = base.entries[key].node
        own = derived.entries[key].node
        if isinstance(inherited, MappingNode) and isinstance(own, MappingNode):
            merged = MappingNode(merge(inherited, own), own.mark)
            entries[key] = Entry(entries[key].mark, merged)
    return entries


def _merge_planned(base: MappingNode, own: MappingNode) -> dict[str, Entry]:
    return {**base.entries, **own.entries}


def _merge_people(base: MappingNode, own: MappingNode) -> dict[str, Entry]:
    """Inherit the values that a profile's own ``people`` omit, unless they have a default."""
    skipped = {*map(file_key, own.entries), "escalation", "source"}
    inherited = {key: entry for key, entry in base.entries.items() if file_key(key) not in skipped}
    return {**inherited, **own.entries}


def _merge_faults(base: MappingNode, own: MappingNode) -> dict[str, Entry]:
    """Let a fault with ``fault`` and ``on`` replace the inherited one, and any other change it."""
    faults = {**base.entries, **own.entries}
    for name, entry in own.entries.items():
        if not isinstance(entry.node, MappingNode) or {"fault", "on"} <= entry.node.entries.keys():
            continue

        if name in base.entries:
            faults[name] = Entry(entry.mark, _change_fault(base.entries[name].node, entry.node))
        elif "fault" not in entry.node.entries and (hint := did_you_mean(name, [*base.entries])):
            raise entry.mark.error(f"the base profile has no fault {format_value(name)}{hint}")
    return faults


def _change_fault(inherited: Node, changes: MappingNode) -> Node:
    """Apply each key as ``--set`` would. The old source does not support a new rate."""
    if not isinstance(inherited, MappingNode):
        return inherited

    stated = expand_short_forms(changes, FaultSpec).entries
    fault = expand_short_forms(inherited, FaultSpec)
    for key, entry in changes.entries.items():
        if known_key(key, (FaultSpec,)) in known_keys((FaultSpec,)):
            fault = set_value(fault, FaultSpec, [key], entry.node)

    entries = dict(fault.entries)
    for key, entry in stated.items():
        # Validation must see the keys that are unknown, or conflict with each other.
        entries[key] = Entry(entry.mark, entries.get(key, entry).node)

    if stated.keys() & RATE_KEYS and "source" not in stated:
        entries.pop("source", None)
    return MappingNode(entries, changes.mark)


def drop_outdated_sources(base: ProfileSpec, overridden: ProfileSpec) -> ProfileSpec:
    """Remove the source of each fault that overrides have given a new rate, but no new source."""
    faults = dict(overridden.faults)
    for name in faults.keys() & base.faults.keys():
        old = base.faults[name]
        new = faults[name]
        has_new_rate = (new.every, new.at_boot) != (old.every, old.at_boot)
        if has_new_rate and new.source == old.source:
            faults[name] = new.model_copy(update={"source": ASSUMED})
    return overridden.model_copy(update={"faults": faults})
