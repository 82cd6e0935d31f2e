"""The paths of ``keep``: the settings and places of a design that each one protects.

A path has the keys of ``--set``. A host's name may stand for the blocks that run on that host, as
in ``redis.a.appendonly``, or for its entry in a list or table, as in ``sentinel.shop.processes.c``.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.blocks import listed
from sengu.models.base.spec.quantities import file_key, format_value
from sengu.models.base.spec.shapes import (
    Shape,
    child_shape,
    is_list,
    is_table,
    known_key,
    known_keys,
    spec_classes,
)
from sengu.sim.suggestions import did_you_mean

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

type Keys = tuple[str, ...]

ADDED_MANAGERS: Final = {"sentinel": "redis", "orchestrator": "mysql"}
"""The tables to which a change can add the block of a store, each with the table of that store."""


class Kept(NamedTuple):
    """A setting or block by its canonical keys; with a ``host``, only what concerns that host."""

    keys: Keys
    host: str = ""

    def read(self, design: DesignSpec) -> object:
        """Return the value that must not change; None if the design lacks its block."""
        value: object = design
        for key in self.keys:
            value = _list_entries(value).get(key)
        if not self.host:
            return value

        if len(self.keys) == 1:
            names = _list_blocks_on(design, self.keys[0], self.host)
            value = {name: _list_entries(value)[name] for name in names}
        own = Counter(_list_host_values(value, self.host, design.hosts))
        return (own, design.hosts[self.host].site) if own else None

    def covers(self, design: DesignSpec, path: str) -> bool:
        """Return whether an option that all hosts of its block share must not change."""
        option = tuple(key.name for key in _split_path(design, path))
        if option[: len(self.keys)] != self.keys:
            return False
        return not self.host or option[1] in _list_blocks_on(design, option[0], self.host)


class _Key(NamedTuple):
    """One key of a path, with the shape and the entries of what contains it."""

    name: str
    shape: Shape
    entries: Mapping[str, object]


def check_spelling(design: DesignSpec, path: str) -> None:
    """Raise LookupError for a key that is neither an option nor the name of a store or host."""
    keys = _split_path(design, path)
    for index, key in enumerate(keys):
        if is_table(key.shape):
            is_known = key.name in (*key.entries, *design.used_stores, *design.hosts)
        else:
            is_listed_host = is_list(key.shape) and key.name in design.hosts
            is_known = is_listed_host or key.name in known_keys(key.shape)
        if not is_known:
            raise LookupError(_describe_missing_key(keys, index))


def resolve_path(design: DesignSpec, path: str) -> list[Kept]:
    """Return what a well-spelt path protects; raises LookupError if that can be nothing."""
    keys = _split_path(design, path)
    names = tuple(key.name for key in keys)

    for index, key in enumerate(keys):
        is_name = is_table(key.shape) or is_list(key.shape)
        if not is_name or key.name in key.entries or _may_be_added(design, names[: index + 1]):
            continue

        kept = _resolve_host(design, keys, index) if key.name in design.hosts else []
        if not kept:
            raise LookupError(_describe_missing_key(keys, index))
        return kept
    return [Kept(names)]


def _resolve_host(design: DesignSpec, keys: Sequence[_Key], index: int) -> list[Kept]:
    """Return what a path protects whose key at ``index`` names a host, but no entry."""
    names = tuple(key.name for key in keys)
    parents, host, options = names[:index], names[index], names[index + 1 :]
    section = parents[0]

    if index > 1 or not is_table(keys[index].shape):
        holds_blocks = spec_classes(child_shape(keys[index].shape, host))
        return [] if holds_blocks else [Kept(parents, host)]
    if not options:
        can_run = section in ADDED_MANAGERS or _list_blocks_on(design, section, *design.hosts)
        return [Kept(parents, host)] if can_run else []

    blocks = _list_blocks_on(design, section, host)
    return [*resolve_path(design, ".".join((section, block, *options))) for block in blocks]


def _may_be_added(design: DesignSpec, keys: Keys) -> bool:
    """Return whether these are the keys of a manager's block that a change can add."""
    stores = _list_entries(design).get(ADDED_MANAGERS.get(keys[0], ""))
    return len(keys) == 2 and keys[1] in _list_entries(stores)


def _split_path(design: DesignSpec, path: str) -> list[_Key]:
    """Return the canonical keys of a path. A name may contain dots."""
    value: object = design
    shape: Shape = (type(design),)
    words = path.split(".")
    keys = []

    while words:
        entries = _list_entries(value)
        lengths = range(len(words), 1, -1)
        names = (*entries, *design.hosts)
        length = next((each for each in lengths if ".".join(words[:each]) in names), 1)
        name = known_key(".".join(words[:length]), shape)
        keys.append(_Key(name, shape, entries))

        value = entries.get(name)
        shape = child_shape(shape, name)
        words = words[length:]
    return keys


def _list_entries(value: object) -> dict[str, object]:
    if isinstance(value, StrictModel):
        return {file_key(name): entry for name, entry in value}
    return value if isinstance(value, dict) else {}


def _list_blocks_on(design: DesignSpec, section: str, *hosts: str) -> list[str]:
    """Return the names of a section's blocks that have a program on one of some hosts."""
    places = (program.place for program in design.programs() if program.host in hosts)
    names = (str(place[1]) for place in places if file_key(str(place[0])) == section)
    return list(dict.fromkeys(names))


def _list_host_values(
    value: object, host: str, hosts: Mapping[str, object], keys: Keys = ()
) -> Iterator[tuple[Keys, str]]:
    """Yield the single values inside a value, except those that name other hosts or are theirs."""
    if isinstance(value, StrictModel | dict):
        for key, entry in _list_entries(value).items():
            if entry == host and isinstance(value, dict):  # The program's name does not matter.
                yield keys, host
            elif key == host or key not in hosts:
                yield from _list_host_values(entry, host, hosts, (*keys, key))
    elif isinstance(value, tuple):
        for entry in value:
            yield from _list_host_values(entry, host, hosts, keys)
    elif value is not None and (value == host or str(value) not in hosts):
        yield keys, str(value)


def _describe_missing_key(keys: Sequence[_Key], index: int) -> str:
    """Say that a key of a path does not exist, and suggest one that does."""
    key = keys[index]
    parent = ".".join(each.name for each in keys[:index])
    place = f"under '{parent}'" if parent else "in a design"
    problem = f"no {format_value(key.name)} {place}"
    if not is_table(key.shape):
        valid = known_keys(key.shape)
        if not valid:
            return f"{problem}, which is a single value"
        return problem + (did_you_mean(key.name, valid) or f"; the keys are {listed(valid)}")

    if not key.entries:
        return f"{problem}, which is empty; remove this path, or write '{parent}' alone"

    options = [each.name for each in keys[index + 1 :]]
    if key.name in known_keys(child_shape(key.shape, key.name)):  # The block's name is missing.
        options.insert(0, key.name)
    if options:
        paths = (".".join((parent, name, *options)) for name in key.entries)
        return f"{problem}; did you mean {' or '.join(map(format_value, paths))}?"

    names = [*key.entries]
    return problem + (did_you_mean(key.name, names) or f"; the keys are {listed(names)}")
