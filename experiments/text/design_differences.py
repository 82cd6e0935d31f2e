"""Describe the differences between two designs."""

from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.experiments.spec.resolved import resolved_tree
from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.models.base.system import System

_ORDINALS: Final = {2: "second", 3: "third", 4: "fourth", 5: "fifth"}

_AMBIGUOUS_KEYS: Final = ("version", "restart", "mode", "interval", "of", "check")
"""Keys that are ambiguous without the name of their block."""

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


def list_differences(first: DesignSpec, other: DesignSpec, *, brief: bool = False) -> list[str]:
    """List how ``other`` differs from ``first``: hosts, then programs, then options.

    A ``brief`` list omits the old values of the options.
    """
    return [
        *_compare_hosts(first, other),
        *_compare_programs(first, other),
        *_compare_options(first, other, brief=brief),
    ]


def _compare_hosts(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the hosts that were added, moved or removed."""
    known_sites = list(first.sites)
    server_counts = _count_by_system(first)

    for name, host in other.hosts.items():
        if name in first.hosts and first.hosts[name].site == host.site:
            continue

        location = host.site
        if host.site not in known_sites:
            known_sites.append(host.site)
            location = f"a {_format_ordinal(len(known_sites))} site ({host.site})"

        if name in first.hosts:
            yield f"{name} at {location}"
            continue

        system = _find_data_store(other, name)
        if system is None:
            yield f"one more host ({name}) at {location}"
        else:
            server_counts[system] = server_counts.get(system, 0) + 1
            ordinal = _format_ordinal(server_counts[system])
            yield f"a {ordinal} {system.singular} server ({name}) at {location}"

    removed = [name for name in first.hosts if name not in other.hosts]
    if removed:
        yield f"no host {join_words(removed, 'or')}"


def _find_data_store(design: DesignSpec, host: str) -> System | None:
    """Return the first system that stores data on a host, if any does."""
    for program in design.programs():
        if program.host == host and program.system.stores_data:
            return program.system
    return None


def _compare_programs(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield changes in the number or placement of programs on the hosts that both designs have."""
    before = group_hosts_by_system(first)
    after = group_hosts_by_system(other)
    common_hosts = first.hosts.keys() & other.hosts.keys()

    for system in before | after:
        old = [host for host in before.get(system, []) if host in common_hosts]
        new = [host for host in after.get(system, []) if host in common_hosts]
        if len(old) != len(new):
            noun = system.singular if len(new) == 1 else system.plural
            yield f"{len(new)} {noun} in place of {len(old)}" if new else f"no {noun}"
        elif sorted(old) != sorted(new):
            yield f"{system.plural} on {', '.join(new)}"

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


def _count_by_system(design: DesignSpec) -> dict[System, int]:
    return {system: len(hosts) for system, hosts in group_hosts_by_system(design).items()}


def _format_ordinal(number: int) -> str:
    return _ORDINALS.get(number, "further")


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
