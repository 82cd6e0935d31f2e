"""Describe the differences between two designs."""

from collections.abc import Iterator, Mapping
from itertools import starmap
from typing import Any, Final, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.experiments.spec.resolved import resolved_tree
from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.models.base.system import System

_AMBIGUOUS_KEYS: Final = ("version", "restart", "mode", "interval", "of", "check")
"""Keys that are ambiguous without the name of their block."""

_REMARKS: Final = ("title", "description", "provenance")

Path = tuple[str, ...]


class _ChangedOption(NamedTuple):
    """An option that differs between two designs; its value is None in a design without it."""

    path: Path
    old: Any
    new: Any

    @property
    def name(self) -> str:
        """The option's key, after the name of its block if the key alone is ambiguous."""
        key = self.path[-1]
        return " ".join(self.path[-2:]) if key in _AMBIGUOUS_KEYS else key


def list_differences(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List how ``other`` differs from ``first``: hosts, then programs, then options."""
    return [
        *_compare_hosts(first, other),
        *_compare_programs(first, other),
        *_compare_options(first, other, brief=False),
    ]


def list_goal_differences(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List the sections of ``other`` that differ, and affect only the advice."""
    before, after = (resolved_tree(design, brief=True) for design in (first, other))
    differences = []
    for section in sorted(DESCRIPTIVE - {*_REMARKS}):
        values = after.get(section) or {}
        if values != (before.get(section) or {}):
            listed = ", ".join(starmap(_format_goal, values.items()))
            differences.append(f"{section}: {listed}" if values else f"no {section}")
    return differences


def _format_goal(key: str, value: Any) -> str:
    is_zero = value == 0 and not isinstance(value, bool)
    return f"{key} 0" if is_zero else f"{key}{_format_value(value)}"


def list_settings(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List the moves and the new values of ``other``; none if it has other hosts or programs."""
    before, after = (
        {system: len(hosts) for system, hosts in group_hosts_by_system(design).items()}
        for design in (first, other)
    )
    if first.hosts.keys() != other.hosts.keys() or before != after:
        return []

    moves = [*_compare_hosts(first, other), *_compare_programs(first, other)]
    return [*moves, *_compare_options(first, other, brief=True)]


def _compare_hosts(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the hosts that were moved, and those that only one design has."""
    for name, host in other.hosts.items():
        if name in first.hosts and first.hosts[name].site != host.site:
            yield f"{name} at {_name_site(host.site, first)}"

    added = [name for name in other.hosts if name not in first.hosts]
    removed = [name for name in first.hosts if name not in other.hosts]
    if added and removed:
        yield f"{join_words(added)} in place of {join_words(removed)}"
    elif removed:
        yield f"no host {join_words(removed, 'or')}"
    else:
        for name in added:
            yield f"one more host ({name}) at {_name_site(other.hosts[name].site, first)}"


def _name_site(site: str, first: DesignSpec) -> str:
    return site if site in first.sites else f"a new site ({site})"


def _compare_programs(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the changes in the number or the placement of programs."""
    before = group_hosts_by_system(first)
    after = group_hosts_by_system(other)

    for system in before | after:
        old, new = before.get(system, []), after.get(system, [])
        noun = system.singular if len(new) == 1 else system.plural
        if not new:
            yield f"no {system.singular}"
        elif len(old) != len(new):
            yield f"{len(new)} {noun} in place of {len(old) or 'none'}"
        elif sorted(old) != sorted(new):
            yield f"{noun} on {', '.join(new)}"

    for service, new in other.line_order.items():
        old = first.line_order.get(service, [])
        if old != new and sorted(old) == sorted(new):
            yield f"{service} in the order {', '.join(new)}"


def group_hosts_by_system(design: DesignSpec) -> dict[System, list[str]]:
    """Return the hosts of each system that a drawing shows."""
    hosts: dict[System, list[str]] = {}
    for program in design.programs():
        if program.text:
            hosts.setdefault(program.system, []).append(program.host)
    return hosts


def _compare_options(first: DesignSpec, other: DesignSpec, *, brief: bool) -> Iterator[str]:
    """Yield the options that were removed, added or changed."""
    for option in _find_changed_options(first, other):
        if option.new is None:
            yield f"no {option.name}"
        elif option.old is None or brief:
            yield f"{option.name}{_format_value(option.new)}"
        else:
            yield f"{option.name}{_format_value(option.new)} in place of{_format_value(option.old)}"


def _find_changed_options(first: DesignSpec, other: DesignSpec) -> Iterator[_ChangedOption]:
    """Yield the changed options of programs and of the network.

    Descriptive text is skipped, as is whatever `_compare_hosts` and `_compare_programs` report.
    """
    common_hosts = first.hosts.keys() & other.hosts.keys()
    program_paths = {
        tuple(str(key) for key in program.place)
        for program in (*first.programs(), *other.programs())
        if len(program.place) > 2
    }

    for option in _find_changed_values(resolved_tree(first), resolved_tree(other)):
        path = option.path
        section = path[0]
        if section in DESCRIPTIVE:
            continue
        if section == "hosts" and (path[-1] == "site" or path[1] not in common_hosts):
            continue

        contains_program = any(program_path[: len(path)] == path for program_path in program_paths)
        if not contains_program:
            yield option


def _format_value(value: Any) -> str:
    """Format a value with a leading space; a block or a missing value is empty."""
    if value is None or isinstance(value, Mapping):
        return ""
    if isinstance(value, bool):
        return " yes" if value else " no"
    if isinstance(value, list):
        return f" {', '.join(map(str, value)) or 'none'}"
    return f" {value or 'none'}"


def _find_changed_values(
    before: Mapping[str, Any], after: Mapping[str, Any], prefix: Path = ()
) -> Iterator[_ChangedOption]:
    """Yield the innermost values in which two nested mappings differ."""
    for key in dict.fromkeys([*before, *after]):
        old, new = before.get(key), after.get(key)
        path = (*prefix, str(key))
        if old == new:
            continue
        if isinstance(old, dict) and isinstance(new, dict):
            yield from _find_changed_values(old, new, path)
        else:
            yield _ChangedOption(path, old, new)
