"""An immutable tree for YAML documents, in which every value has a source position.

The tree sits between the YAML parser and validation. Overrides rebuild parts of it, validation
reads it as plain data, and errors look up their line in it. Because it is immutable, YAML aliases
can share a subtree.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.scalars import Scalar


@dataclass(frozen=True, slots=True)
class ScalarNode:
    """A string, number, boolean or null. ``text`` is its spelling, if it was parsed."""

    value: Scalar
    mark: Mark
    text: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class ListNode:
    """A list of nodes, in the file's order."""

    items: tuple[Node, ...]
    mark: Mark


@dataclass(frozen=True, slots=True)
class Entry:
    """One `key: value` pair of a mapping; `mark` is the position of the key."""

    mark: Mark
    node: Node


@dataclass(frozen=True, slots=True)
class MappingNode:
    """A mapping from string keys to entries, in the file's order."""

    entries: Mapping[str, Entry]
    mark: Mark


type Node = ScalarNode | ListNode | MappingNode


def record_spelling(mark: Mark, key: str, written: str) -> Mark:
    """Return a key's position with the user's spelling of it, such as `mtbf`, for errors."""
    return mark if written == key else replace(mark, alias=(key, written))


def recall_spelling(mark: Mark | None, key: str) -> str:
    """Return a key as the user wrote it at this position."""
    if mark is None or mark.alias is None:
        return key
    canonical, written = mark.alias
    return written if canonical == key else key


def to_plain(node: Node) -> Any:
    """Convert a node to dicts, lists and scalars, without positions."""
    match node:
        case ScalarNode():
            return node.value
        case ListNode():
            return [to_plain(item) for item in node.items]
        case MappingNode():
            return {key: to_plain(entry.node) for key, entry in node.entries.items()}


def to_node(value: Any, mark: Mark) -> Node:
    """Convert dicts, lists and scalars to a node, all at the position `mark`."""
    match value:
        case dict():
            entries = {key: Entry(mark, to_node(item, mark)) for key, item in value.items()}
            return MappingNode(entries, mark)
        case list():
            return ListNode(tuple(to_node(item, mark) for item in value), mark)
        case _:
            return ScalarNode(value, mark)


def update_node(node: Node, value: Any, mark: Mark) -> Node:
    """Return a node with this plain value, and with the positions of ``node``.

    A new key gets the position of its block, which is ``mark`` at the top level.
    """
    if not isinstance(node, MappingNode) or not isinstance(value, dict):
        return node if to_plain(node) == value else to_node(value, node.mark)

    entries = {}
    for key, inner in value.items():
        if old := node.entries.get(key):
            entries[key] = Entry(old.mark, update_node(old.node, inner, old.mark))
        else:
            entries[key] = Entry(mark, to_node(inner, mark))
    return MappingNode(entries, node.mark)


def relocate(node: Node, mark: Mark) -> Node:
    """Return a copy of a node in which everything is at the position `mark`."""
    match node:
        case ScalarNode():
            return replace(node, mark=mark)
        case ListNode():
            return ListNode(tuple(relocate(item, mark) for item in node.items), mark)
        case MappingNode():
            entries = node.entries.items()
            moved = {key: Entry(mark, relocate(entry.node, mark)) for key, entry in entries}
            return MappingNode(moved, mark)


def collect_sources(node: Node) -> set[str]:
    """Return the sources of the values in a node: its file and any overrides."""
    sources = {node.mark.source}
    match node:
        case ListNode():
            for item in node.items:
                sources |= collect_sources(item)
        case MappingNode():
            for entry in node.entries.values():
                sources.add(entry.mark.source)
                sources |= collect_sources(entry.node)
    return sources


@dataclass(frozen=True, slots=True)
class ExpandedSize:
    """The size of a node with its aliases expanded."""

    values: int
    characters: int
    height: int


def measure_extent(node: Node) -> ExpandedSize:
    """Count the values and characters in `node`, and measure its height (1 for a scalar)."""
    match node:
        case ScalarNode():
            return ExpandedSize(values=1, characters=len(str(node.value)), height=1)
        case ListNode():
            parts = [measure_extent(item) for item in node.items]
            key_characters = 0
        case MappingNode():
            parts = [measure_extent(entry.node) for entry in node.entries.values()]
            key_characters = sum(len(key) for key in node.entries)

    return ExpandedSize(
        values=1 + sum(part.values for part in parts),
        characters=key_characters + sum(part.characters for part in parts),
        height=1 + max((part.height for part in parts), default=0),
    )
