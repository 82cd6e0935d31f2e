"""Expand the short forms of a design, such as `hosts: {a: east}` and `stores: [shop]`.

A spec declares its short form in `short_form`. Values keep their positions, so errors point at the
original text. Defaults are filled in later; see ``assumptions.py``.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from sengu.experiments.spec.assumptions import REQUIRED
from sengu.experiments.spec.nodes import (
    Entry,
    ListNode,
    MappingNode,
    Node,
    ScalarNode,
    recall_spelling,
    record_spelling,
)
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.host_ranges import natural_key
from sengu.models.base.spec.quantities import format_value, read_name
from sengu.models.base.spec.shapes import (
    Shape,
    child_shape,
    is_list,
    is_table,
    known_key,
    known_keys,
    spec_classes,
)

HOST_LIST_TABLES: Final = ("instances", "processes", "priority")
"""The tables that also accept a list of hosts.

The list is expanded to numbered processes or to descending priorities.
"""

_PRIORITY: Final = 100
"""The default priority of keepalived (``VRRP_PRIO_DFL`` in its ``vrrp.h``)."""


def expand_short_forms(document: MappingNode, model: type[StrictModel]) -> MappingNode:
    """Return the document with all short forms expanded."""
    redis_names: Iterable[str] = ()
    if "redis" in document.entries:
        shape = child_shape((model,), "redis")
        redis = expand_node(document.entries["redis"].node, shape, ("redis",), {})
        redis_names = redis.entries if isinstance(redis, MappingNode) else ()

    return _expand_entries(document, (model,), (), name_unnamed_blocks(redis_names))


def name_unnamed_blocks(redis_names: Iterable[str]) -> dict[str, str]:
    """Return the name of an unnamed block, for the tables in which it is not the table's own."""
    unnamed = {"applications": "app"}
    # Unnamed Sentinels take the name of the Redis that they monitor.
    if name := next(iter(redis_names), ""):
        unnamed["sentinel"] = name
    return unnamed


def is_mean(spelling: str, key: str, value: Node) -> bool:
    """Return whether a duration is a mean, as in `mtbf: 30d`; `every: 30d` is a fixed time."""
    is_duration = isinstance(value, ScalarNode) and value.value is not None
    return is_duration and spelling in ("mtbf", "mttr") and spelling != key


def exponential(mean: Node) -> MappingNode:
    """Return the node of an exponential distribution with this mean."""
    return _make_mapping(
        ["distribution", "mean"], [ScalarNode("exponential", mean.mark), mean], mean
    )


def _expand_entries(
    node: MappingNode, shape: Shape, path: tuple[str, ...], unnamed: Mapping[str, str]
) -> MappingNode:
    entries: dict[str, Entry] = {}
    for spelling, entry in node.entries.items():
        key = known_key(spelling, shape)
        if key in entries:
            first = format_value(recall_spelling(entries[key].mark, key))
            raise entry.mark.error(f"{first} is named twice, here as {format_value(spelling)}")

        expanded = expand_node(entry.node, child_shape(shape, key), (*path, key), unnamed)
        if is_mean(spelling, key, expanded):
            expanded = exponential(expanded)
        entries[key] = Entry(record_spelling(entry.mark, key, spelling), expanded)
    return MappingNode(entries, node.mark)


def expand_node(
    node: Node, shape: Shape, path: tuple[str, ...], unnamed: Mapping[str, str]
) -> Node:
    """Expand the short forms of the value at ``path``; see `name_unnamed_blocks`."""
    is_text = isinstance(node, ScalarNode) and isinstance(node.value, str)
    if is_text and _accepts_list(shape, path):
        node = ListNode((node,), node.mark)

    if is_table(shape):
        if is_unnamed(node, shape):
            name = unnamed.get(path[-1], path[-1])
            node = _make_mapping([name], [node], node)
        node = _expand_table(node, shape, path)
    elif models := spec_classes(shape):
        node = _expand_block(node, models[0].short_form)

    if isinstance(node, MappingNode):
        return _expand_entries(node, shape, path, unnamed)
    return node


def _accepts_list(shape: Shape, path: tuple[str, ...]) -> bool:
    """Return whether a value may be a list, so that a single name is a list of one."""
    if is_list(shape) or path[-1] in HOST_LIST_TABLES:
        return True
    if not is_table(shape):
        return False

    blocks = spec_classes(child_shape(shape, "any"))
    return any(block.short_form is not None for block in blocks)


def is_unnamed(node: Node, shape: Shape) -> bool:
    """Return whether a single block is given in place of a table of blocks: `redis: [a, b]`.

    For blocks that need only a name, such as hosts, a list is a list of names instead.
    """
    for model in spec_classes(child_shape(shape, "any")):
        if not model.short_form or model.short_form[0] in REQUIRED.get(model, {}):
            return False

        match node:
            case ListNode():
                return not any(isinstance(item, MappingNode) for item in node.items)
            case MappingNode():
                block_options = {
                    key: entry.node
                    for key, entry in node.entries.items()
                    if known_key(key, (model,)) in known_keys((model,))
                }
                return any(not isinstance(value, MappingNode) for value in block_options.values())
    return False


def _expand_table(node: Node, shape: Shape, path: tuple[str, ...]) -> Node:
    """Expand a list of names or hosts to a table."""
    blocks = spec_classes(child_shape(shape, "any"))
    if path == ("hosts",) and isinstance(node, MappingNode):
        node = _invert_sites(node)

    if blocks and blocks[0].short_form is not None:
        named = _names_to_mapping(node) if isinstance(node, ListNode) else node
        return _fill_empty_blocks(named) if isinstance(named, MappingNode) else named

    if not isinstance(node, ListNode) or path[-1] not in HOST_LIST_TABLES:
        return node
    if path[-1] != "priority":
        prefix = "s" if path[-1] == "processes" else path[-2]
        return _number_processes(prefix, node)

    hosts = [_read_node_name(item) for item in node.items]
    priorities = [ScalarNode(_PRIORITY - index, item.mark) for index, item in enumerate(node.items)]
    return _make_mapping(hosts, priorities, node)


def _number_processes(prefix: str, hosts: ListNode) -> MappingNode:
    """Expand `[b, a]` to `{s2: b, s1: a}`: numbers follow the sorted host names."""
    indices = range(len(hosts.items))
    by_name = sorted(indices, key=lambda index: natural_key(_read_node_name(hosts.items[index])))
    numbers = {index: number for number, index in enumerate(by_name, 1)}

    processes = [f"{prefix}{numbers[index]}" for index in indices]
    return _make_mapping(processes, hosts.items, hosts)


def _names_to_mapping(names: ListNode) -> MappingNode:
    """Convert `[a, b]` or `[a: east, b: west]` to a mapping."""
    keys: list[str] = []
    values: list[Node] = []
    for item in names.items:
        if isinstance(item, MappingNode):
            keys += item.entries.keys()
            values += [entry.node for entry in item.entries.values()]
        else:
            keys.append(_read_node_name(item))
            values.append(ScalarNode(None, item.mark))
    return _make_mapping(keys, values, names)


def _invert_sites(hosts: MappingNode) -> MappingNode:
    """Invert `{east: [a, b], west: c}` to a mapping by host.

    A list implies that the keys are sites, since a host has only one site.
    """
    sites = [key for key, entry in hosts.entries.items() if isinstance(entry.node, ListNode)]
    if not sites:
        return hosts
    if any(isinstance(entry.node, MappingNode) for entry in hosts.entries.values()):
        raise hosts.entries[sites[0]].mark.error(
            "a site cannot list its hosts here; give each host its site instead: "
            "`HOST: SITE` in a file, or --set hosts.HOST=SITE"
        )

    names = []
    site_nodes = []
    for site, entry in hosts.entries.items():
        members = entry.node.items if isinstance(entry.node, ListNode) else (entry.node,)
        for host in members:
            names.append(_read_node_name(host))
            site_nodes.append(ScalarNode(site, entry.mark))
    return _make_mapping(names, site_nodes, hosts)


def _fill_empty_blocks(table: MappingNode) -> MappingNode:
    """Replace each null value of a table with an empty block."""
    entries = dict(table.entries)
    for key, entry in table.entries.items():
        if isinstance(entry.node, ScalarNode) and entry.node.value is None:
            entries[key] = Entry(entry.mark, MappingNode({}, entry.node.mark))
    return MappingNode(entries, table.mark)


def _expand_block(node: Node, keys: tuple[str, ...] | None) -> Node:
    """Expand a scalar or list to a block with the keys of its short form."""
    if not keys or isinstance(node, MappingNode):
        return node
    if isinstance(node, ScalarNode):
        return node if node.value is None else _make_mapping(keys[:1], [node], node)
    if len(keys) == 1 or not node.items:
        return _make_mapping(keys[:1], [node], node)

    first = node.items[0]
    others = ListNode(node.items[1:], node.mark)
    return _make_mapping(keys, [first, others], node)


def _make_mapping(keys: Sequence[str], values: Sequence[Node], short: Node) -> MappingNode:
    entries: dict[str, Entry] = {}
    for key, value in zip(keys, values, strict=True):
        if key in entries:
            raise value.mark.error(f"{format_value(key)} is named twice")
        entries[key] = Entry(value.mark, value)
    return MappingNode(entries, short.mark)


def _read_node_name(node: Node) -> str:
    try:
        return read_name(node.value if isinstance(node, ScalarNode) else [])
    except ValueError as error:
        raise node.mark.error(str(error)) from None
