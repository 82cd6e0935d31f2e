"""Parse untrusted YAML into nodes.

A spec may be hostile: a gigabyte in size, nested a thousand levels deep, or a "billion laughs" of
aliases. The size is therefore checked before reading, and the parser is consumed as an event
stream. Each limit is checked before memory is allocated, and no object is ever constructed.
"""

from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml import events as yaml

from sengu.experiments.spec.contents import MAX_BYTES, read_bytes, size_error
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.nodes import (
    Entry,
    ListNode,
    MappingNode,
    Node,
    ScalarNode,
    measure_extent,
)
from sengu.experiments.spec.ranges import mask_ranges, unmask_ranges
from sengu.experiments.spec.scalars import check_characters, join_surrogates, parse_plain_scalar
from sengu.experiments.spec.syntax_errors import (
    MAX_CHARACTERS,
    check_text,
    is_split_by_decimal_comma,
    no_break_space_error,
    syntax_error,
)
from sengu.models.base.spec.quantities import format_value
from sengu.sim.encoding import DecodeError, decode_text

MAX_DEPTH = 20
MAX_VALUES = 50_000


def read_text(path: Path) -> str:
    """Read a spec file; raise `SpecError` if it is unreadable, too large or not UTF-8."""
    return decode(read_bytes(path, MAX_BYTES), str(path))


def decode(data: bytes, name: str) -> str:
    """Decode `data` and strip any byte order mark; raise `SpecError` at the first invalid byte.

    The encoding is UTF-8, unless a byte order mark indicates UTF-16.
    """
    try:
        return decode_text(data)
    except DecodeError as error:
        raise SpecError(name, error.line, error.column, str(error)) from None


@lru_cache(maxsize=4)
def parse_document(text: str, name: str) -> MappingNode:
    """Parse a spec file; raise `SpecError` unless it contains exactly one mapping.

    Results are cached: a command reads the same file several times, and a thousand hosts take a
    second to parse.
    """
    node = parse_value(text, name)
    if node is None:
        raise SpecError(name, 1, 1, "the file is empty")

    if not isinstance(node, MappingNode):
        kind = "a list" if isinstance(node, ListNode) else format_value(node.value)
        if error := no_break_space_error(text, name):
            raise error
        raise node.mark.error(f"expected 'key: value' at the top level, got {kind}")
    return node


def parse_value(text: str, name: str) -> Node | None:
    """Parse one YAML value, or return None if there is none; raise `SpecError` if it is invalid."""
    if len(text) > MAX_BYTES:
        raise size_error(name, f"has {len(text):,} characters", MAX_BYTES)
    text = text.removeprefix("\ufeff")
    check_text(text, name)

    builder = _Builder(name, YAML(typ="safe", pure=True).parse(mask_ranges(text)))
    try:
        return builder.document()
    except SpecError:
        raise
    # On hostile input ruamel also raises OverflowError, IndexError and others.
    except Exception as error:
        raise no_break_space_error(text, name) or syntax_error(error, builder.last, text) from None


class _Builder:
    """A builder of nodes from parser events, which enforces the size limits."""

    def __init__(self, name: str, events: Iterator[Any]) -> None:
        self.name = name
        self.events = events
        self.anchors: dict[str, Node] = {}
        self.values = 0
        self.characters = 0
        self.last = Mark(name, 1, 1)

    def document(self) -> Node | None:
        node: Node | None = None
        for event in self.events:
            if not isinstance(event, yaml.DocumentStartEvent):
                continue
            if node is not None:
                raise self.mark(event).error("a second document begins here; only one is allowed")
            if event.version or event.tags:
                raise self.mark(event).error("YAML directives (%) are not allowed")
            node = self.node(next(self.events), 1)

        if isinstance(node, ScalarNode) and node.value is None:
            return None
        return node

    def node(self, event: Any, depth: int) -> Node:
        mark = self.mark(event)
        if isinstance(event, yaml.AliasEvent):
            return self.alias(event.anchor, mark, depth)
        if event.tag is not None:
            raise mark.error(f"tag {format_value(_short_tag(event.tag))} is not allowed")
        if depth > MAX_DEPTH:
            raise mark.error(f"nested more than {MAX_DEPTH} levels deep")

        characters = len(event.value) if isinstance(event, yaml.ScalarEvent) else 0
        self.count(1, characters, mark)

        node: Node
        if isinstance(event, yaml.SequenceStartEvent):
            node = self.list_node(mark, depth)
        elif isinstance(event, yaml.MappingStartEvent):
            node = self.mapping(mark, depth)
        else:
            node = self.scalar(event, mark)

        if event.anchor is not None:
            self.anchors[event.anchor] = node
        return node

    def scalar(self, event: Any, mark: Mark) -> ScalarNode:
        try:
            text = join_surrogates(unmask_ranges(event.value))
            check_characters(text)
            return ScalarNode(text if event.style else parse_plain_scalar(text), mark, text)
        except ValueError as error:
            raise mark.error(str(error)) from None

    def list_node(self, mark: Mark, depth: int) -> ListNode:
        items = []
        while not isinstance(event := next(self.events), yaml.SequenceEndEvent):
            items.append(self.node(event, depth + 1))
        return ListNode(tuple(items), mark)

    def mapping(self, mark: Mark, depth: int) -> MappingNode:
        entries: dict[str, Entry] = {}
        value_event: Any = None
        while not isinstance(event := next(self.events), yaml.MappingEndEvent):
            key_mark = self.mark(event)
            key_node = self.node(event, depth + 1)

            previous_value = value_event
            value_event = next(self.events)
            if is_split_by_decimal_comma(previous_value, event, value_event):
                number = f"{previous_value.value}.{event.value}"
                raise key_mark.error(f"a comma ends a value in {{ }}; write {number}")

            key = self.key(key_node, key_mark)
            if key in entries:
                first = entries[key].mark.line
                raise key_mark.error(f"duplicate key {format_value(key)}, first on line {first}")

            value = self.node(value_event, depth + 1)
            if isinstance(value, ScalarNode) and value.value is None:
                # The parser gives a missing value the position of a later line.
                value = ScalarNode(None, key_mark)
            entries[key] = Entry(key_mark, value)
        return MappingNode(entries, mark)

    def key(self, node: Node, mark: Mark) -> str:
        if not isinstance(node, ScalarNode):
            raise mark.error("a key must be text, not a list or mapping; put { } in quotes")
        if node.value == "<<":
            raise mark.error("merge keys (<<) are not supported; write the keys out")
        if isinstance(node.value, str):
            return node.value
        raise mark.error(f"key {format_value(node.value)} must be text; write it in quotes")

    def alias(self, anchor: str, mark: Mark, depth: int) -> Node:
        # An anchor is known only once its node is complete, so no node can contain itself.
        if anchor not in self.anchors:
            raise mark.error(f"alias '*{anchor}' has no anchor '&{anchor}' before it")

        node = self.anchors[anchor]
        size = measure_extent(node)
        self.count(size.values, size.characters, mark)
        if depth + size.height - 1 > MAX_DEPTH:
            raise mark.error(f"nested more than {MAX_DEPTH} levels deep through alias '*{anchor}'")
        return node

    def count(self, values: int, characters: int, mark: Mark) -> None:
        self.values += values
        self.characters += characters

        if self.values > MAX_VALUES:
            raise mark.error(f"more than {MAX_VALUES:,} values after expanding aliases")
        if self.characters > MAX_CHARACTERS:
            raise mark.error(f"more than {MAX_CHARACTERS:,} characters after expanding aliases")

    def mark(self, event: Any) -> Mark:
        self.last = Mark(self.name, event.start_mark.line + 1, event.start_mark.column + 1)
        return self.last


def _short_tag(tag: str) -> str:
    return tag.replace("tag:yaml.org,2002:", "!!")
