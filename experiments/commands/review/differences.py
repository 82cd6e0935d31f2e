"""Describe a design, and the differences between two designs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.figures.drawings.drawing import Drawing, draw
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.spec.resolved import resolved_tree

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import System

MAX_OPTIONS: Final = 4
"""Heuristic: designs that differ in more options have too little in common to list them."""

_MAX_NAMED: Final = 4
_ORDINALS: Final = ("", "", "second", "third", "fourth", "fifth")

Path = tuple[str, ...]


def describe_layout(design: DesignSpec) -> str:
    """Describe where a design's hosts and programs are; long lists are only counted."""

    def name(hosts: Iterable[str]) -> str:
        unique = [*dict.fromkeys(hosts)]
        return join_words(unique) if len(unique) <= _MAX_NAMED else f"{len(unique)} hosts"

    sites = (
        f"{name(key for key, host in design.hosts.items() if host.site == site)} at {site}"
        for site in design.sites
    )
    together: dict[tuple[str, ...], list[str]] = {}
    for system, hosts in _group_hosts_by_system(design).items():
        noun = system.plural if len(hosts) > 1 and " " in system.singular else system.singular
        together.setdefault(tuple(sorted({*hosts})), []).append(noun)
    programs = (f"{join_words(systems)} on {name(hosts)}" for hosts, systems in together.items())
    return f"{'; '.join(programs)}. Sites: {'; '.join(sites)}."


def group_by_drawing(designs: Mapping[str, DesignSpec]) -> list[tuple[Drawing, list[str]]]:
    """Return each distinct small drawing, with the names of the designs that have it."""
    groups: dict[str, tuple[Drawing, list[str]]] = {}
    for name, design in designs.items():
        drawing = draw(design, small=True)
        groups.setdefault(svg(drawing), (drawing, []))[1].append(name)
    return [*groups.values()]


def list_own_options(design: DesignSpec, designs: Iterable[DesignSpec]) -> list[str]:
    """List what sets a design apart from the first one with the same programs, if that is little.

    That first design lists its own values of whatever the others change.
    """
    systems = _count_by_system(design).keys()
    similar = [other for other in designs if _count_by_system(other).keys() == systems]
    if similar and similar[0] != design:
        similar = similar[:1]
    options = {option for other in similar for option in _list_own_values(design, other)}
    return sorted(options) if len(options) <= MAX_OPTIONS else []


def _list_own_values(design: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield a design's sites, placements and options, where another design differs."""
    for name, host in design.hosts.items():
        if name in other.hosts and other.hosts[name].site != host.site:
            yield f"{name} at {host.site}"
    if design.hosts.keys() == other.hosts.keys():
        yield from _compare_programs(other, design)
    for path, name, old, new in _find_changed_options(other, design):
        if len(path) > 1 and path[0] != "network" and not isinstance(old or new, list):
            yield f"{name}:{_format_value(new) or (' no' if new is None else ' yes')}"


def list_differences(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List how ``other`` differs from ``first``: hosts, then programs, then options."""
    return [
        *_compare_hosts(first, other),
        *_compare_programs(first, other),
        *_compare_options(first, other),
    ]


def _compare_hosts(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the hosts that were added, moved or removed."""
    site_count = len(first.sites)
    known_sites = {*first.sites}
    servers = _count_by_system(first)
    for name, host in other.hosts.items():
        if name in first.hosts and first.hosts[name].site == host.site:
            continue
        is_new_site = host.site not in known_sites
        site_count += is_new_site
        known_sites.add(host.site)
        location = (
            f"a {_format_ordinal(site_count)} site ({host.site})" if is_new_site else host.site
        )
        if name in first.hosts:
            yield f"{name} at {location}"
            continue
        system = next((program.system for program in other.programs()
                       if program.host == name and program.system.stores_data), None)  # fmt: skip
        if system is None:
            yield f"one more host ({name}) at {location}"
        else:
            servers[system] = servers.get(system, 0) + 1
            ordinal = _format_ordinal(servers[system])
            yield f"a {ordinal} {system.singular} server ({name}) at {location}"
    if removed := [name for name in first.hosts if name not in other.hosts]:
        yield f"no host {join_words(removed, 'or')}"


def _compare_programs(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield changes in the number or placement of programs on the hosts that both designs have."""
    before, after = _group_hosts_by_system(first), _group_hosts_by_system(other)
    common_hosts = {*first.hosts} & {*other.hosts}
    for system in {**before, **after}:
        old, new = (
            [host for host in places.get(system, []) if host in common_hosts]
            for places in (before, after)
        )
        if len(old) != len(new):
            words = system.singular if len(new) == 1 else system.plural
            yield f"{len(new)} {words} in place of {len(old)}" if new else f"no {words}"
        elif sorted(old) != sorted(new):
            yield f"{system.plural} on {', '.join(new)}"


def _group_hosts_by_system(design: DesignSpec) -> dict[System, list[str]]:
    hosts: dict[System, list[str]] = {}
    for program in design.programs():
        if program.text:
            hosts.setdefault(program.system, []).append(program.host)
    return hosts


def _count_by_system(design: DesignSpec) -> dict[System, int]:
    return {system: len(hosts) for system, hosts in _group_hosts_by_system(design).items()}


def _format_ordinal(number: int) -> str:
    return _ORDINALS[number] if 1 < number < len(_ORDINALS) else "further"


def _compare_options(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    for _, name, old, new in _find_changed_options(first, other):
        if old is None or new is None:
            yield f"{'no ' if new is None else ''}{name}{_format_value(new)}"
        else:
            yield f"{name}{_format_value(new)} in place of{_format_value(old)}"


def _find_changed_options(
    first: DesignSpec, other: DesignSpec
) -> Iterator[tuple[Path, str, Any, Any]]:
    """Yield the changed options of programs and of the network: (path, name, old, new)."""
    placed = {tuple(map(str, program.place)) for program in (*first.programs(), *other.programs())}
    for path, old, new in _find_changed_values(resolved_tree(first), resolved_tree(other)):
        is_text = path[0] in ("title", "description", "provenance")
        if is_text or (path[0] == "hosts" and path[-1] == "site"):
            continue
        if path[0] == "hosts" and path[1] not in {*first.hosts} & {*other.hosts}:
            continue
        if any(place[: len(path)] == path for place in placed if len(place) > 2):
            continue
        yield path, " ".join(path[-2:]) if path[-1] in _AMBIGUOUS_KEYS else path[-1], old, new


_AMBIGUOUS_KEYS: Final = ("version", "restart", "mode", "interval", "of", "check")
"""Keys that are ambiguous without the name of their block."""


def _format_value(value: Any) -> str:
    if isinstance(value, bool):
        return " yes" if value else " no"
    if isinstance(value, list):
        return f" {', '.join(map(str, value)) or 'none'}"
    return "" if value is None or isinstance(value, Mapping) else f" {value or 'none'}"


def _find_changed_values(
    before: Mapping[str, Any], after: Mapping[str, Any], prefix: Path = ()
) -> Iterator[tuple[Path, Any, Any]]:
    for key in dict.fromkeys([*before, *after]):
        old, new = before.get(key), after.get(key)
        path = (*prefix, str(key))
        if old == new:
            continue
        if isinstance(old, dict) and isinstance(new, dict):
            yield from _find_changed_values(old, new, path)
        else:
            yield path, old, new
