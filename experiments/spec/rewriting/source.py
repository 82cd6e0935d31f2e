"""A YAML text with the exact position of each value and comment."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Final, Literal

from ruamel.yaml import YAML
from ruamel.yaml import events as yaml

from sengu.experiments.spec.ranges import mask_ranges, unmask_ranges
from sengu.experiments.spec.scalars import join_surrogates, parse_plain_scalar

BYTE_ORDER_MARK: Final = "\ufeff"

_NEWLINE: Final = re.compile(r"\r\n|\n|\r")
_BLANKS: Final = re.compile(r"(?:\s|#[^\r\n]*)*")
_COMMENT: Final = re.compile(r"#[^\r\n]*")
_COLON: Final = re.compile(r"(?:[ \t]*:)?")


@dataclass(frozen=True)
class ValueSpan:
    """A value, and the characters from ``start`` to ``end`` that state it, with any anchor.

    Attributes:
        value: dicts, lists and scalars, with aliases resolved.
        form: "pair" is a mapping without braces in a flow list, as in ``[a: east]``.
        anchor: the name that it defines, or that an alias refers to.
        quote: the quotation mark of a scalar.
    """

    value: Any
    form: Literal["scalar", "empty", "alias", "block", "flow", "pair"]
    start: int
    end: int
    anchor: str = ""
    quote: str = ""
    items: tuple[Item, ...] = ()

    def walk(self) -> Iterator[ValueSpan]:
        """Yield this span and all keys and values within it, in the order of the text."""
        yield self
        for item in self.items:
            yield from item.walk()


@dataclass(frozen=True)
class Item:
    """An entry of a mapping, or an item of a list; it starts at its key or dash."""

    start: int
    key: ValueSpan | None
    span: ValueSpan

    @property
    def end(self) -> int:
        """The position after its value."""
        return self.span.end

    def walk(self) -> Iterator[ValueSpan]:
        """Yield its key, its value and all spans within them."""
        if self.key is not None:
            yield self.key
        yield from self.span.walk()


class OrderedTable(dict[str, Any]):
    """A mapping whose keys must be written in this order."""


def is_same(first: Any, second: Any) -> bool:
    """Return whether two values are equal, and have the same types: ``true`` is not 1.

    The order of keys counts only where ``second`` has an `OrderedTable`.
    """
    is_equal = first == second and format_canonical(first) == format_canonical(second)
    return is_equal and _has_order_of(first, second)


def _has_order_of(first: Any, second: Any) -> bool:
    if isinstance(second, list):
        return all(map(_has_order_of, first, second, strict=True))
    if not isinstance(second, dict):
        return True
    if isinstance(second, OrderedTable) and [*first] != [*second]:
        return False
    return all(_has_order_of(first[key], inner) for key, inner in second.items())


def format_canonical(value: Any) -> str:
    """Return a text that is equal for values that are the same."""
    return json.dumps(value, sort_keys=True)


class Source:
    """A text that `parse_document` accepts, without a byte order mark.

    ``padding`` is added to the text, but not parsed: a final line break could change a value.
    """

    def __init__(self, text: str, padding: str = "") -> None:
        self.text = text + padding
        self._length = len(text)
        self._anchors: dict[str, Any] = {}
        self._events = YAML(typ="safe", pure=True).parse(mask_ranges(text))
        first = next(event for event in self._events if isinstance(event, yaml.NodeEvent))
        self.root = self._read_span(first, 0)

    @cached_property
    def comments(self) -> dict[int, str]:
        """The text of each comment, by its position."""
        bounds = [0]
        for span in self.root.walk():
            if span.form in ("scalar", "alias"):
                bounds += [span.start, span.end]
        bounds.append(len(self.text))

        # A "#" starts a comment only in the gaps between values.
        comments = {}
        for start, end in zip(bounds[::2], bounds[1::2], strict=True):
            for match in _COMMENT.finditer(self.text, start, end):
                comments[match.start()] = match[0]
        return comments

    def find_line_start(self, position: int) -> int:
        """Return the start of the line that has a position."""
        after_feed = self.text.rfind("\n", 0, position) + 1
        return max(after_feed, self.text.rfind("\r", after_feed, position) + 1)

    def find_next_line(self, position: int) -> int:
        """Return the start of the following line, or the end of the text."""
        newline = _NEWLINE.search(self.text, position)
        return newline.end() if newline else len(self.text)

    def get_column(self, position: int) -> int:
        """Return the number of characters before a position in its line."""
        return position - self.find_line_start(position)

    def get_rest_of_line(self, position: int) -> str:
        """Return the text from a position to the end of its line, without the line break."""
        return self.text[position : self.find_next_line(position)].rstrip("\r\n")

    def starts_line(self, position: int) -> bool:
        """Return whether only indentation precedes a position."""
        return not self.text[self.find_line_start(position) : position].strip()

    def ends_line(self, position: int) -> bool:
        """Return whether at most a comment follows a position."""
        return self.get_rest_of_line(position).lstrip()[:1] in ("", "#")

    def is_one_line(self, start: int, end: int) -> bool:
        """Return whether two positions are in the same line."""
        return _NEWLINE.search(self.text, start, end) is None

    def ends_in_open_text(self, item: Item) -> bool:
        """Return whether the file ends in an item's block scalar, which a line break would join."""
        *_, last = item.walk()
        return last.end == self._length and self.text.startswith(("|", ">"), last.start)

    def find_comma(self, item: Item) -> int | None:
        """Return the position of the comma that follows an item of a flow collection."""
        position = self._skip(_BLANKS, item.end)
        return position if self.text.startswith(",", position) else None

    def _skip(self, pattern: re.Pattern[str], position: int) -> int:
        match = pattern.match(self.text, position)
        return match.end() if match else position

    def _read_span(self, event: Any, earliest: int) -> ValueSpan:
        """Read a value; ``earliest`` is where it would start if it were not omitted."""
        anchor = event.anchor or ""
        if isinstance(event, yaml.AliasEvent):
            value = self._anchors[anchor]
            return ValueSpan(value, "alias", event.start_mark.index, event.end_mark.index, anchor)

        if isinstance(event, yaml.ScalarEvent):
            span = self._read_scalar(event, earliest)
        else:
            span = self._read_collection(event)
        if anchor:
            self._anchors[anchor] = span.value
        return span

    def _read_scalar(self, event: Any, earliest: int) -> ValueSpan:
        anchor = event.anchor or ""
        if not (event.value or event.style):
            # The parser gives an omitted value the position of whatever follows it.
            end = event.end_mark.index if anchor else earliest
            return ValueSpan(None, "empty", earliest, end, anchor)

        text = join_surrogates(unmask_ranges(event.value))
        value = text if event.style else parse_plain_scalar(text)
        start = event.start_mark.index
        # A block scalar extends over the blank lines after it.
        end = start + len(self.text[start : event.end_mark.index].rstrip(" \t\r\n"))
        quote = event.style if event.style in ("'", '"') else ""
        return ValueSpan(value, "scalar", start, end, anchor, quote)

    def _read_collection(self, opening: Any) -> ValueSpan:
        is_mapping = isinstance(opening, yaml.MappingStartEvent)
        anchor = opening.anchor or ""
        start = opening.start_mark.index
        position = start + len(anchor) + 1 if anchor else start

        items = []
        while not isinstance(event := next(self._events), yaml.CollectionEndEvent):
            item_start = event.start_mark.index
            if not opening.flow_style:
                item_start = self._skip(_BLANKS, position)
            items.append(self._read_item(event, item_start, is_mapping=is_mapping))
            position = items[-1].end

        value: Any = [item.span.value for item in items]
        if is_mapping:
            value = {item.key.value: item.span.value for item in items if item.key is not None}
        if not opening.flow_style:
            return ValueSpan(value, "block", start, position, anchor, items=tuple(items))
        if event.end_mark.index == event.start_mark.index:
            return ValueSpan(value, "pair", start, position, anchor, items=tuple(items))
        return ValueSpan(value, "flow", start, event.end_mark.index, anchor, items=tuple(items))

    def _read_item(self, event: Any, start: int, *, is_mapping: bool) -> Item:
        if not is_mapping:
            return Item(start, None, self._read_span(event, start + 1))

        key = self._read_span(event, start)
        value = self._read_span(next(self._events), self._skip(_COLON, key.end))
        return Item(start, key, value)


def detect_newline(text: str) -> str:
    """Return the line break that a text uses."""
    first = _NEWLINE.search(text)
    return first[0] if first else "\n"
