"""Express an expanded design in the short forms, ranges and spellings that its file uses.

Each rule proposes how a value could be written, and the first proposal that expands to the wanted
value is taken. So the meaning of a form is defined only by ``short_forms.py`` and ``ranges.py``.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Any, Final

from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.nodes import to_node, to_plain
from sengu.experiments.spec.ranges import expand_node_ranges
from sengu.experiments.spec.rewriting.source import OrderedTable, format_canonical, is_same
from sengu.experiments.spec.short_forms import (
    HOST_LIST_TABLES,
    expand_node,
    is_unnamed,
    name_unnamed_blocks,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.host_ranges import (
    compress_names,
    compress_table,
    expand_range,
    is_range,
)
from sengu.models.base.spec.shapes import Shape, child_shape, is_table, known_key, spec_classes
from sengu.sim.distributions import Distribution, rename_distribution_key

Tree = dict[str, Any]

_NOWHERE: Final = Mark("design", 0, 0)
_NUMBERED_TABLES: Final = ("instances", "processes")


@dataclass(frozen=True)
class _Place:
    """A place in a design, and the rules for writing its value.

    Attributes:
        unnamed: the name of an unnamed block, by its table.
        may_renumber: whether the names of processes, such as ``s1``, may change.
    """

    shape: Shape
    path: tuple[str, ...]
    unnamed: dict[str, str]
    may_renumber: bool

    @property
    def key(self) -> str:
        return self.path[-1] if self.path else ""

    @property
    def is_ordered(self) -> bool:
        """Whether this is a table whose order a hosts file may follow."""
        is_instances = self.path[:1] == ("applications",) and self.path[2:] == ("instances",)
        return is_instances and not self.may_renumber

    def enter(self, key: str) -> _Place:
        return replace(self, shape=child_shape(self.shape, key), path=(*self.path, key))

    def respell(self, key: str) -> str:
        """Return the canonical spelling of a key in this place."""
        if Distribution in self.shape:
            (key,) = rename_distribution_key({key: None})
        return known_key(key, self.shape)

    def expand(self, written: Any) -> Any:
        node = expand_node_ranges(to_node(written, _NOWHERE), self.shape)
        return to_plain(expand_node(node, self.shape, self.path, self.unnamed))

    def means(self, written: Any, target: Any) -> bool:
        """Return whether a written value expands to the target."""
        try:
            expanded = self.expand(written)
        except SpecError:
            return False
        return is_same(self._reduce(expanded), self._reduce(target))

    def _reduce(self, value: Any) -> Any:
        """Return an expanded value without the differences that do not matter."""
        if not isinstance(value, dict):
            return value
        if self.is_ordered:
            return OrderedTable(value)
        if self.may_renumber and self.key in _NUMBERED_TABLES:
            return sorted(map(format_canonical, value.values()))
        return {self.respell(key): self.enter(key)._reduce(inner) for key, inner in value.items()}


def express_design(written: Tree, target: Tree, *, may_renumber: bool) -> Tree:
    """Return the document that expands to ``target``, and is most like the ``written`` one."""
    redis = target.get("redis")
    root = _Place(
        shape=(DesignSpec,),
        path=(),
        unnamed=name_unnamed_blocks(redis if isinstance(redis, dict) else ()),
        may_renumber=may_renumber,
    )
    return _express_mapping(written, target, root)


def _express(written: Any, target: Any, place: _Place) -> Any:
    if written is None and target == {}:
        return None  # In a table, an omitted value is an empty block.
    if place.means(written, target):
        return written

    for proposal in _propose(written, target, place):
        if place.means(proposal, target):
            return proposal
    return _express_new(target, place)


def _express_new(target: Any, place: _Place) -> Any:
    """Return a value that the file lacks: a host by its site, and a table as a list."""
    if not (target and isinstance(target, dict)):
        return target

    proposals: list[Any] = []
    if [*target] == ["site"]:
        proposals = [target["site"]]
    elif is_table(place.shape):
        proposals = [[*target.values()], [*target]]
    for proposal in proposals:
        is_flat = not any(isinstance(item, dict | list) for item in _as_list(proposal))
        if is_flat and place.means(proposal, target):
            return proposal
    return {key: _express_new(inner, place.enter(key)) for key, inner in target.items()}


def _propose(written: Any, target: Any, place: _Place) -> Iterator[Any]:
    """Yield ways to write the target, those closest to the written value first."""
    if written is None:
        return
    if isinstance(target, list):
        yield from _propose_list(written, target)
    elif not isinstance(target, dict):
        return
    elif is_table(place.shape):
        yield from _propose_table(written, target, place)
    elif isinstance(written, dict):
        yield _express_mapping(written, target, place)
    elif (models := spec_classes(place.shape)) and models[0].short_form:
        yield from _propose_short_block(written, target, place, models[0].short_form)


def _propose_table(written: Any, target: Tree, place: _Place) -> Iterator[Any]:
    listed = written if isinstance(written, dict) else _as_list(written)
    if is_unnamed(to_node(listed, _NOWHERE), place.shape):
        name = place.unnamed.get(place.key, place.key)
        named = _express_mapping({name: written}, target, place)
        if len(named) == 1:
            yield from named.values()
        yield named
    elif place.path == ("hosts",) and _is_by_site(written):
        yield from _propose_sites(written, target, place)
    elif isinstance(written, dict) and place.is_ordered:
        yield OrderedTable(_express_mapping(written, target, place))
        yield OrderedTable(target)
    elif isinstance(written, dict):
        yield _express_mapping(written, target, place)
    elif place.is_ordered:
        yield from _propose_list(written, [*target.values()])
    elif place.key in _NUMBERED_TABLES:
        yield from _propose_members(written, [*target.values()])
    elif place.key in HOST_LIST_TABLES:  # Hosts in order of priority.
        yield from _propose_list(written, [*target])
    else:
        yield from _propose_names(written, target, place)


def _propose_short_block(
    written: Any, target: Tree, place: _Place, keys: Sequence[str]
) -> Iterator[Any]:
    """Propose a block that is written as one value, or as its master followed by its replicas."""
    if len(keys) == 1 or not (isinstance(written, list) or is_range(written)):
        block = _express_mapping({keys[0]: written}, target, place)
        yield block.get(keys[0])
    else:
        block = _express_new(target, place)

    if len(keys) == 2 and isinstance(replicas := target.get(keys[1]), list):
        yield from _propose_list(written, [target.get(keys[0]), *replicas])
    yield block


def _express_mapping(written: Tree, target: Tree, place: _Place) -> Tree:
    """Keep each key in its spelling, and add the new ones."""
    pending = {place.respell(key): value for key, value in target.items()}
    result: Tree = {}
    removed = []
    for spelling, value in written.items():
        key = place.respell(spelling)
        if is_range(spelling):
            result |= _express_range(spelling, value, pending, place)
        elif key in pending:
            result[spelling] = _express(value, pending.pop(key), place.enter(key))
        else:
            removed.append(value)

    for spelling in target:
        key = place.respell(spelling)
        if key not in pending:
            continue
        is_renamed = len(removed) == 1 and place.enter(key).means(removed[0], pending[key])
        result[spelling] = (
            removed[0] if is_renamed else _express_new(pending[key], place.enter(key))
        )
    return result


def _express_range(key: str, value: Any, pending: Tree, place: _Place) -> Tree:
    """Take the names of a range from ``pending``; it is split only where they come to differ."""
    names = expand_range(key)
    values = expand_range(value) if is_range(value) else [value] * len(names)
    old = dict(zip(names, values, strict=True))
    new = {
        name: _express(old[name], pending.pop(name), place.enter(name))
        for name in names
        if name in pending
    }

    if is_same(old, new):
        return {key: value}
    if len(new) == len(old) and len({*map(format_canonical, new.values())}) == 1:
        return {key: new[names[0]]}
    return compress_table(new)


def _is_by_site(hosts: Any) -> bool:
    """Return whether the hosts are written as ``{east: [a, b]}``, or ``{east: 'web[1-3]'}``."""
    if not isinstance(hosts, dict):
        return False
    return any(
        isinstance(value, list) or (is_range(value) and not is_range(key))
        for key, value in hosts.items()
    )


def _propose_sites(written: Tree, target: Tree, place: _Place) -> Iterator[Tree]:
    """Propose hosts that are listed by site; if one has options, they are listed by name."""
    members: dict[Any, list[str]] = {}
    for name, host in target.items():
        site = host.get("site") if isinstance(host, dict) else None
        members.setdefault(site, []).append(name)

    if all(isinstance(site, str) for site in members):
        by_site = {
            site: next(_propose_members(written.get(site, []), hosts))
            for site, hosts in members.items()
        }
        yield by_site
        yield {site: _as_list(hosts) for site, hosts in by_site.items()}

    by_host = {host: site for site, hosts in written.items() for host in _as_list(hosts)}
    yield _express_mapping(by_host, target, place)


def _propose_names(written: Any, target: Tree, place: _Place) -> Iterator[Any]:
    """Propose a table that is written as a list, such as ``[cart, {orders: {pool: 5}}]``."""
    groups = [item if isinstance(item, dict) else {item: None} for item in _as_list(written)]
    old = {key: value for group in groups for key, value in group.items()}
    new = _express_mapping(old, target, place)

    had_options = any(value is not None for value in old.values())
    if not had_options and all(new.values()):
        yield new

    parts = [{key: new[key] for key in group if key in new} for group in groups]
    parts += ({key: value or None} for key, value in new.items() if key not in old)
    items = []
    for part in filter(None, parts):
        is_name = [*part.values()] == [None] and part not in _as_list(written)
        items.append(next(iter(part)) if is_name else part)

    if not isinstance(written, list) and len(items) == 1:
        yield items[0]
    yield items
    yield new


def _propose_members(written: Any, members: list[Any]) -> Iterator[Any]:
    """Propose a list whose order does not matter. A new member takes the place of a removed one."""
    old = [*_expand_item(item) for item in _as_list(written)]
    remaining = [*members]
    places: list[Any] = []
    for name in old:
        places.append(remaining.pop(remaining.index(name)) if name in remaining else None)

    ordered = []
    for name in places:
        if name is not None:
            ordered.append(name)
        elif remaining:
            ordered.append(remaining.pop(0))
    yield from _propose_list(written, [*ordered, *remaining])


def _propose_list(written: Any, target: list[Any]) -> Iterator[Any]:
    """Propose a list that keeps the written ranges, and a single value if one was written."""
    old = _as_list(written)
    expansions = [(item, _expand_item(item)) for item in old]
    ranged = [(item, names) for item, names in expansions if names != [item]]

    items: list[Any] = []
    loose: list[Any] = []
    position = 0
    while position < len(target):
        for item, names in ranged:
            end = position + len(names)
            if target[position:end] == names:
                items += [*_compress(loose, old), item]
                loose = []
                position = end
                break
        else:
            loose.append(target[position])
            position += 1
    items += _compress(loose, old)

    if not isinstance(written, list) and len(items) == 1:
        yield items[0]
    yield items


def _compress(names: list[Any], old: list[Any]) -> list[Any]:
    """Write names as ranges where the list has ranges, except those that are items of it."""
    if not any(map(is_range, old)):
        return names

    items: list[Any] = []
    for is_own, group in groupby(names, key=lambda name: name in old or not isinstance(name, str)):
        run = [*group]
        items += run if is_own else compress_names(run)
    return items


def _expand_item(item: Any) -> list[Any]:
    """Return the items that a list item stands for."""
    items: list[Any] = to_plain(expand_node_ranges(to_node([item], _NOWHERE), ()))
    return items


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]
