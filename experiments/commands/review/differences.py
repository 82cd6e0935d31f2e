"""Describe a design, and the differences between two designs."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.figures.drawings.drawing import Drawing, draw
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.phrases import join_words
from sengu.experiments.spec.resolved import resolved_tree
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import System

MAX_OPTIONS: Final = 4
"""Heuristic: designs that differ in more options have too little in common to list them."""

_MAX_NAMED: Final = 4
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


def describe_layout(design: DesignSpec) -> str:
    """Describe where a design's hosts and programs are; long lists are only counted."""
    systems_by_hosts: dict[tuple[str, ...], list[str]] = {}
    for system, hosts in _group_hosts_by_system(design).items():
        is_phrase = " " in system.singular
        noun = system.plural if len(hosts) > 1 and is_phrase else system.singular
        distinct_hosts = tuple(sorted(set(hosts)))
        systems_by_hosts.setdefault(distinct_hosts, []).append(noun)

    programs = [
        f"{join_words(systems)} on {_name_hosts(hosts)}"
        for hosts, systems in systems_by_hosts.items()
    ]

    sites = []
    for site in design.sites:
        site_hosts = [name for name, host in design.hosts.items() if host.site == site]
        sites.append(f"{_name_hosts(site_hosts)} at {site}")
    return f"{'; '.join(programs)}. Sites: {'; '.join(sites)}."


def _name_hosts(hosts: Sequence[str]) -> str:
    return join_words(list(hosts)) if len(hosts) <= _MAX_NAMED else f"{len(hosts)} hosts"


def group_by_drawing(designs: Mapping[str, DesignSpec]) -> list[tuple[Drawing, list[str]]]:
    """Return each distinct small drawing, with the names of the designs that have it."""
    groups: dict[str, tuple[Drawing, list[str]]] = {}
    for name, design in designs.items():
        drawing = draw(design, small=True)
        _, names = groups.setdefault(svg(drawing), (drawing, []))
        names.append(name)
    return list(groups.values())


def list_own_options(design: DesignSpec, designs: Iterable[DesignSpec]) -> list[str]:
    """List what sets a design apart from the first one with the same programs, if that is little.

    That first design lists its own values of whatever the others change.
    """
    systems = _count_by_system(design).keys()
    similar = [other for other in designs if _count_by_system(other).keys() == systems]
    if similar and similar[0] != design:
        similar = similar[:1]
    options = {*_list_own_values(design, other) for other in similar}
    return sorted(options) if len(options) <= MAX_OPTIONS else []


def _list_own_values(design: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield a design's sites, placements and options, where another design differs."""
    for name, host in design.hosts.items():
        if name in other.hosts and other.hosts[name].site != host.site:
            yield f"{name} at {host.site}"
    if design.hosts.keys() == other.hosts.keys():
        yield from _compare_programs(other, design)

    for option in _find_changed_options(other, design):
        is_program_option = len(option.path) > 1 and option.path[0] != "network"
        is_list = isinstance(option.old or option.new, list)
        if not is_program_option or is_list:
            continue

        if option.new is None:
            yield f"{option.name}: no"
        elif isinstance(option.new, Mapping):
            yield f"{option.name}: yes"
        else:
            yield f"{option.name}:{_format_value(option.new)}"


def list_differences(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List how ``other`` differs from ``first``: hosts, then programs, then options."""
    return [
        *_compare_hosts(first, other),
        *_compare_programs(first, other),
        *_compare_options(first, other),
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
    before = _group_hosts_by_system(first)
    after = _group_hosts_by_system(other)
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


def _group_hosts_by_system(design: DesignSpec) -> dict[System, list[str]]:
    hosts: dict[System, list[str]] = {}
    for program in design.programs():
        if program.text:
            hosts.setdefault(program.system, []).append(program.host)
    return hosts


def _count_by_system(design: DesignSpec) -> dict[System, int]:
    return {system: len(hosts) for system, hosts in _group_hosts_by_system(design).items()}


def _format_ordinal(number: int) -> str:
    return _ORDINALS.get(number, "further")


def _compare_options(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the options that were removed, added or changed."""
    for option in _find_changed_options(first, other):
        if option.new is None:
            yield f"no {option.name}"
        elif option.old is None:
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
        if section in ("title", "description", "provenance"):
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
