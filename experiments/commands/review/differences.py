"""Describe the differences between two designs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.spec.resolved import resolved_tree

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import System

MAX_DIFFERENCES: Final = 4
"""A sentence lists at most this many; beyond that, the drawings show them better."""

_ORDINALS: Final = ("", "", "second", "third", "fourth", "fifth")

Path = tuple[str, ...]


def describe_differences(first: DesignSpec, other: DesignSpec) -> str:
    """Describe how ``other`` differs in one sentence; empty if it does not, or in too many ways."""
    changes = differences(first, other)
    if not 0 < len(changes) <= MAX_DIFFERENCES:
        return ""
    *leading, last = changes
    return f"{', '.join(leading)}, and {last}" if leading else last


def differences(first: DesignSpec, other: DesignSpec) -> list[str]:
    """List how ``other`` differs from ``first``: hosts, then programs, then options."""
    return [*_hosts(first, other), *_programs(first, other), *_values(first, other)]


def _hosts(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the hosts that were added, moved or removed."""
    sites = len(first.sites)
    seen = {*first.sites}
    servers = _count(first)
    for name, host in other.hosts.items():
        if name in first.hosts and first.hosts[name].site == host.site:
            continue
        new = host.site not in seen
        sites += new
        seen.add(host.site)
        where = f"a {_ordinal(sites)} site ({host.site})" if new else host.site
        if name in first.hosts:
            yield f"{name} at {where}"
            continue
        data = next((program.system for program in other.programs()
                     if program.host == name and program.system.stores_data), None)  # fmt: skip
        if data is None:
            yield f"one more host ({name}) at {where}"
        else:
            servers[data] = servers.get(data, 0) + 1
            yield f"a {_ordinal(servers[data])} {data.singular} server ({name}) at {where}"
    if gone := [name for name in first.hosts if name not in other.hosts]:
        yield f"no {' and no '.join(gone)}"


def _programs(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield changes in the number or placement of programs on the hosts that both designs have."""
    before, now = _places(first), _places(other)
    both = {*first.hosts} & {*other.hosts}
    for system in {**before, **now}:
        old, new = (
            [host for host in places.get(system, []) if host in both] for places in (before, now)
        )
        if len(old) != len(new):
            words = system.singular if len(new) == 1 else system.plural
            yield f"{len(new) or 'no'} {words} in place of {len(old)}"
        elif sorted(old) != sorted(new):
            yield f"{system.plural} on {', '.join(new)}"


def _places(design: DesignSpec) -> dict[System, list[str]]:
    hosts: dict[System, list[str]] = {}
    for program in design.programs():
        if program.text:
            hosts.setdefault(program.system, []).append(program.host)
    return hosts


def _count(design: DesignSpec) -> dict[System, int]:
    return {system: len(hosts) for system, hosts in _places(design).items()}


def _ordinal(number: int) -> str:
    return _ORDINALS[number] if 1 < number < len(_ORDINALS) else "further"


def _values(first: DesignSpec, other: DesignSpec) -> Iterator[str]:
    """Yield the changed options of programs and of the network."""
    placed = {tuple(map(str, program.place)) for program in (*first.programs(), *other.programs())}
    for path, old, new in _changes(resolved_tree(first), resolved_tree(other)):
        is_text = path[0] in ("title", "description", "provenance")
        if is_text or (path[0] == "hosts" and path[-1] == "site"):
            continue
        if path[0] == "hosts" and path[1] not in {*first.hosts} & {*other.hosts}:
            continue
        if any(place[: len(path)] == path for place in placed if len(place) > 2):
            continue
        name = " ".join(path[-2:]) if path[-1] in _AMBIGUOUS_KEYS else path[-1]
        if old is None or new is None:
            yield f"{'no ' if new is None else ''}{name}{_format_value(new)}"
        else:
            yield f"{name}{_format_value(new)} in place of{_format_value(old)}"


_AMBIGUOUS_KEYS: Final = ("version", "restart", "mode", "interval", "of", "check")
"""Keys that are ambiguous without the name of their block."""


def _format_value(value: Any) -> str:
    if isinstance(value, bool):
        return " yes" if value else " no"
    if isinstance(value, list):
        return f" {', '.join(map(str, value)) or 'none'}"
    return "" if value is None or isinstance(value, Mapping) else f" {value or 'none'}"


def _changes(
    before: Mapping[str, Any], now: Mapping[str, Any], above: Path = ()
) -> Iterator[tuple[Path, Any, Any]]:
    for key in dict.fromkeys([*before, *now]):
        old, new = before.get(key), now.get(key)
        path = (*above, str(key))
        if old == new:
            continue
        if isinstance(old, dict) and isinstance(new, dict):
            yield from _changes(old, new, path)
        else:
            yield path, old, new
