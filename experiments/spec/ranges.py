"""Host name ranges: `app[01-20]: fra` in a document expands to twenty entries.

A range is allowed wherever names are: as a key, as a list item, or in place of a list. Each name
inherits the position of its range, so errors point at the original text.
"""

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.nodes import (
    Entry,
    ListNode,
    MappingNode,
    Node,
    ScalarNode,
    measure_extent,
)
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.host_ranges import expand_range, is_range
from sengu.models.base.spec.quantities import format_value
from sengu.models.base.spec.shapes import Shape, child_shape, is_list, is_table, spec_classes

MAX_EXPANDED_VALUES: Final = 50_000
"""The maximum number of values that the ranges of one document may expand to."""

_IN_NAME: Final = re.compile(r"(?<=[A-Za-z0-9_.\]-])\[[^][{}\n\"'#]*\]")
_MASKS: Final = {ord("["): "\ue0f0", ord("]"): "\ue0f1", ord(","): "\ue0f2"}
_UNMASKS: Final = {ord(mask): chr(code) for code, mask in _MASKS.items()}


def mask_ranges(text: str) -> str:
    """Mask the brackets of ranges, so that YAML does not read `[app[01-20], db1]` as nested lists.

    All positions are preserved. `unmask_ranges` restores the brackets.
    """
    if any(mask in text for mask in _MASKS.values()):
        return text
    return _IN_NAME.sub(lambda match: match[0].translate(_MASKS), text)


def unmask_ranges(text: str) -> str:
    """Restore the brackets in a value that was parsed after `mask_ranges`."""
    return text.translate(_UNMASKS)


def expand_ranges(document: MappingNode, model: type[StrictModel]) -> MappingNode:
    """Return the document with all ranges expanded; raise `SpecError` for an invalid range."""
    return _RangeExpander().expand_mapping(document, (model,))


def expand_node_ranges(node: Node, shape: Shape) -> Node:
    """Like `expand_ranges`, for one value of a document."""
    return _RangeExpander().node(node, shape)


class _RangeExpander:
    """A range expander with a size limit, since a short range can produce millions of names."""

    def __init__(self) -> None:
        self.count = 0

    def node(self, node: Node, shape: Shape) -> Node:
        match node:
            case MappingNode():
                return self.expand_mapping(node, shape)
            case ListNode():
                items: list[Node] = []
                for index, item in enumerate(node.items):
                    items += self.item(item, child_shape(shape, index))
                return ListNode(tuple(items), node.mark)
            case ScalarNode() if is_list(shape) or is_table(shape) or spec_classes(shape):
                items = list(self.item(node, ()))
                if items != [node]:
                    return ListNode(tuple(items), node.mark)
        return node

    def item(self, item: Node, shape: Shape) -> Iterator[Node]:
        if not isinstance(item, ScalarNode) or not is_range(item.value):
            yield self.node(item, shape)
            return

        for name in self.names(str(item.value), item.mark):
            yield ScalarNode(name, item.mark)

    def expand_mapping(self, node: MappingNode, shape: Shape) -> MappingNode:
        entries: dict[str, Entry] = {}
        for key, entry in node.entries.items():
            if is_range(key):
                names = self.names(key, entry.mark)
                values = self.values(entry.node, names, shape)
            else:
                names = [key]
                values = [self.node(entry.node, child_shape(shape, key))]

            for name, value in zip(names, values, strict=True):
                _add(entries, name, Entry(entry.mark, value))
        return MappingNode(entries, node.mark)

    def values(self, value: Node, names: list[str], shape: Shape) -> list[Node]:
        """Return a value for each name.

        If the value is also a range, as in `{shop[1-3]: app[1-3]}`, the two ranges are paired item
        by item. Otherwise all names share the value.
        """
        if not isinstance(value, ScalarNode) or not is_range(value.value):
            shared = self.node(value, child_shape(shape, names[0]))
            self.add_count(measure_extent(shared).values * len(names), value.mark)
            return [shared] * len(names)

        values = self.names(str(value.value), value.mark)
        if len(values) != len(names):
            raise value.mark.error(
                f"{format_value(value.value)} expands to {len(values)} names, "
                f"but its key expands to {len(names)}"
            )
        return [ScalarNode(name, value.mark) for name in values]

    def names(self, text: str, mark: Mark) -> list[str]:
        try:
            names = expand_range(text)
        except ValueError as error:
            raise mark.error(str(error)) from None

        self.add_count(len(names), mark)
        return names

    def add_count(self, values: int, mark: Mark) -> None:
        self.count += values
        if self.count > MAX_EXPANDED_VALUES:
            raise mark.error(
                f"the ranges so far expand to more than {MAX_EXPANDED_VALUES:,} values"
            )


def _add(entries: dict[str, Entry], name: str, entry: Entry) -> None:
    if name in entries:
        first = entries[name].mark.line
        raise entry.mark.error(f"duplicate name {format_value(name)}, first on line {first}")
    entries[name] = entry
