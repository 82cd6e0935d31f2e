"""Edit a YAML text so that it has a given value, and leave all other characters as they are."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from sengu.experiments.spec.rewriting.alignment import (
    Alignment,
    KeyedValue,
    align,
    collect_words,
    list_entries,
)
from sengu.experiments.spec.rewriting.layout import format_entry, format_value, rewrite_item
from sengu.experiments.spec.rewriting.source import (
    BYTE_ORDER_MARK,
    Item,
    Source,
    ValueSpan,
    detect_newline,
    is_same,
)


class _Splice(NamedTuple):
    """The characters from ``start`` to ``end``, and the text that replaces them."""

    start: int
    end: int
    text: str


def splice_value(text: str, value: dict[str, Any]) -> str:
    """Return a YAML document with as few changes as give it this value; keys keep their order."""
    body = text.removeprefix(BYTE_ORDER_MARK)
    newline = detect_newline(body)
    # With a line break after every line, the last line is like any other.
    padding = "" if body.endswith(("\n", "\r")) else newline

    editor = _Editor(Source(body, padding))
    editor.edit_root(value)
    edited = editor.apply()
    if padding:
        edited = edited.removesuffix("\n").removesuffix("\r")
    return text.removesuffix(body) + edited


def list_lost_comments(before: str, after: str) -> list[str]:
    """Return the comments of a YAML document that another version of it lacks."""
    old = Source(before.removeprefix(BYTE_ORDER_MARK)).comments
    new = Source(after.removeprefix(BYTE_ORDER_MARK)).comments
    lost = Counter(old.values()) - Counter(new.values())
    return [comment.rstrip() for comment in lost.elements()]


class _Editor:
    """The splices that change a text. Spans must be edited in the order of the text."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._newline = detect_newline(source.text)
        self._splices: list[_Splice] = []
        self._aliased = {span.anchor for span in source.root.walk() if span.form == "alias"}
        # The value of each anchor that is still defined at this point of the edited text.
        self._anchors: dict[str, Any] = {}

    def apply(self) -> str:
        """Return the edited text. Removals may overlap."""
        pieces = []
        position = 0
        for splice in sorted(self._splices, key=lambda splice: splice.start):
            pieces += [self._source.text[position : splice.start], splice.text]
            position = max(position, splice.end)
        return "".join([*pieces, self._source.text[position:]])

    def edit_root(self, value: dict[str, Any]) -> None:
        """Give the document a value."""
        root = self._source.root
        self._edit(Item(root.start, None, root), value, in_flow=False)

    # Values ----------------------------------------------------------------------------------

    def _edit(self, item: Item, value: Any, *, in_flow: bool) -> None:
        """Give an item a value, by the smallest change that can."""
        span = item.span
        if span.form == "alias":
            self._edit_alias(span, value, in_flow=in_flow)
        elif is_same(span.value, value):
            self._keep(span)
        elif alignment := self._align(span, value):
            self._remove_anchor(span)
            self._edit_items(span, alignment)
        elif key := self._find_nesting_key(item, value):
            self._nest(span, key, value)
        else:
            self._replace(item, format_value(value, in_flow=in_flow, quote=span.quote))

    def _keep(self, span: ValueSpan) -> None:
        """Leave a value as it is. Its aliases still need their anchors."""
        if not self._aliased:
            return
        for item in span.items:
            key = item.key.value if item.key else None
            self._edit_item(span, item, [KeyedValue(key, item.span.value)])
        if span.anchor:
            self._anchors[span.anchor] = span.value

    def _edit_alias(self, alias: ValueSpan, value: Any, *, in_flow: bool) -> None:
        """Write out an alias if it changes, or if its anchor has changed."""
        is_defined = alias.anchor in self._anchors
        if is_defined and is_same(self._anchors[alias.anchor], value):
            return

        text = format_value(value, in_flow=in_flow)
        if not is_defined and is_same(alias.value, value):
            # The anchor moves here, so that the other aliases can stay.
            text = f"&{alias.anchor} {text}"
            self._anchors[alias.anchor] = value
        self._replace_text(alias.start, alias.end, text)

    def _remove_anchor(self, span: ValueSpan) -> None:
        """Remove the anchor of a collection that changes, since its aliases must not change."""
        if span.anchor not in self._aliased:
            return
        start = span.start
        end = start + len(f"&{span.anchor}")
        if self._source.ends_line(end):
            start = self._skip_spaces_back(start)
        else:
            end = self._skip_spaces(end)
        self._delete(start, end)

    def _replace(self, item: Item, text: str) -> None:
        span = item.span
        if item.key is not None and span.form in ("empty", "block"):
            self._replace_text(item.key.end, span.end, f": {text}")
        elif span.form == "empty":
            self._replace_text(span.start, span.end, f" {text}")
        else:
            self._replace_text(span.start, span.end, text)

    def _replace_text(self, start: int, end: int, text: str) -> None:
        """Replace some characters. A comment after them keeps its column, if there is room."""
        following = self._skip_spaces(end)
        room = following - start - len(text)
        has_comment = self._source.text.startswith("#", following)
        if has_comment and room > 0 and self._source.is_one_line(start, end):
            self._splices.append(_Splice(start, following, text + " " * room))
        else:
            self._splices.append(_Splice(start, end, text))

    # Collections -----------------------------------------------------------------------------

    def _align(self, span: ValueSpan, value: Any) -> Alignment | None:
        """Align a collection with a value, if its items can be edited one by one."""
        alignment = align(span, value)
        if alignment is None:
            return None

        first = alignment.successors[0]
        if span.form == "pair":
            return alignment if len(first) == 1 else None
        if span.form == "block" and not self._source.starts_line(span.items[0].start):
            # The first item shares its line with a dash, as in `- key: value`.
            return alignment if first and not alignment.leading else None
        return alignment

    def _edit_items(self, collection: ValueSpan, alignment: Alignment) -> None:
        if alignment.leading:
            self._insert_first(collection, alignment.leading)

        for item, entries in zip(collection.items, alignment.successors, strict=True):
            if entries:
                self._edit_item(collection, item, entries)
            elif collection.form == "block":
                self._replace_lines(item, [])
            else:
                self._remove_flow_item(item)

        if collection.form == "flow" and not alignment.successors[-1]:
            self._remove_last_comma(collection, alignment)

    def _edit_item(self, collection: ValueSpan, item: Item, entries: Sequence[KeyedValue]) -> None:
        """Turn an item into the first of some entries, and add the others after it."""
        first, *others = entries
        in_flow = collection.form != "block"
        if not in_flow and self._needs_new_lines(item, first.value):
            self._replace_lines(item, rewrite_item(self._source, item, entries))
            return

        if item.key is not None:
            self._edit(Item(item.key.start, None, item.key), first.key, in_flow=in_flow)
        self._edit(item, first.value, in_flow=in_flow)

        if others and in_flow:
            self._insert_flow_items(item, others)
        elif others:
            self._insert_block_items(item, others)

    def _needs_new_lines(self, item: Item, value: Any) -> bool:
        """Return whether a collection of several lines changes too much to be edited in place."""
        span = item.span
        if not span.items or self._source.is_one_line(item.start, item.end):
            return False
        if is_same(span.value, value) or not self._source.starts_line(item.start):
            return False
        return not (self._align(span, value) or self._find_nesting_key(item, value))

    def _find_nesting_key(self, item: Item, value: Any) -> str | None:
        """Return the key under which a collection can stay in place, when it becomes a mapping."""
        span = item.span
        if not isinstance(value, dict):
            return None
        if span.form == "block":
            # A list may have the indentation of its key, so it can stay if there is room for one.
            column = self._source.get_column(span.items[0].start)
            has_room = item.key is not None and column > self._source.get_column(item.start)
            if not (has_room and isinstance(span.value, list)):
                return None
        elif span.form != "flow":
            return None

        words = collect_words(span.value)
        for key, inner in value.items():
            # A word that moves to another key would lose its comment.
            moved = (words - collect_words(inner)) & collect_words(value)
            if not moved and words & collect_words(inner) and self._align(span, inner):
                return str(key)
        return None

    def _nest(self, span: ValueSpan, key: str, value: dict[str, Any]) -> None:
        """Make a collection the value of one key of a new mapping."""
        others = [entry for entry in list_entries(value) if entry.key != key]
        alignment = self._align(span, value[key])
        assert alignment is not None

        if span.form == "flow":
            self._insert(span.start, f"{{{format_value(key, in_flow=True)}: ")
        else:
            self._insert_above(span.items[0], [f"{format_value(key)}:"])
        self._remove_anchor(span)
        self._edit_items(span, alignment)

        if span.form == "flow":
            texts = (f", {format_entry(entry, in_flow=True)}" for entry in others)
            self._insert(span.end, "".join(texts) + "}")
        else:
            self._insert_block_items(span.items[-1], others)

    # Insertion and removal -------------------------------------------------------------------

    def _insert_first(self, collection: ValueSpan, entries: Sequence[KeyedValue]) -> None:
        first = collection.items[0]
        if collection.form == "block":
            self._insert_above(first, [format_entry(entry, in_flow=False) for entry in entries])
            return

        texts = [f"{format_entry(entry, in_flow=True)}," for entry in entries]
        if self._source.starts_line(first.start):
            self._insert_above(first, texts)
        else:
            self._insert(first.start, " ".join(texts) + " ")

    def _insert_above(self, item: Item, texts: Iterable[str]) -> None:
        """Insert lines before an item, and before the comments that introduce it."""
        position = self._source.find_line_start(item.start)
        while position:
            previous = self._source.find_line_start(position - len(self._newline))
            if not self._source.get_rest_of_line(previous).lstrip().startswith("#"):
                break
            position = previous
        self._insert_lines(position, item, texts)

    def _insert_block_items(self, item: Item, entries: Sequence[KeyedValue]) -> None:
        """Insert lines after an item and its own comments, and so before the next heading."""
        texts = [format_entry(entry, in_flow=False) for entry in entries]
        if item.key is not None and self._source.ends_in_open_text(item):
            self._insert_above(item, texts)
            return

        deeper = " " * (self._source.get_column(item.start) + 1)
        position = self._source.find_next_line(item.end)
        while True:
            line = self._source.get_rest_of_line(position)
            if not (line.startswith(deeper) and line.lstrip().startswith("#")):
                break
            position = self._source.find_next_line(position)
        self._insert_lines(position, item, texts)

    def _insert_flow_items(self, item: Item, entries: Sequence[KeyedValue]) -> None:
        """Insert items after another: on lines of their own, if that one ends its line."""
        source = self._source
        texts = [format_entry(entry, in_flow=True) for entry in entries]
        comma = source.find_comma(item)
        next_line = source.find_next_line(item.end)

        if comma is not None and comma < next_line and source.ends_line(comma + 1):
            self._insert_lines(next_line, item, [f"{text}," for text in texts])
        elif comma is None and source.starts_line(item.start) and source.ends_line(item.end):
            self._insert(item.end, ",")
            self._insert_lines(next_line, item, [*(f"{text}," for text in texts[:-1]), texts[-1]])
        else:
            self._insert(item.end, "".join(f", {text}" for text in texts))

    def _remove_flow_item(self, item: Item) -> None:
        source = self._source
        start = item.start
        end = item.end
        comma = source.find_comma(item)
        if comma is not None and source.is_one_line(end, comma):
            end = comma + 1
        elif comma is not None:
            self._delete(comma, comma + 1)

        if source.starts_line(start) and source.ends_line(end):
            self._replace_lines(item, [])
        elif source.ends_line(end):
            self._delete(self._skip_spaces_back(start), end)
        elif comma is None:
            self._delete(start, end)
        else:
            self._delete(start, self._skip_spaces(end))

    def _remove_last_comma(self, collection: ValueSpan, alignment: Alignment) -> None:
        """Remove the comma before the removed end of a flow collection, if its line changes."""
        last = max(index for index, entries in enumerate(alignment.successors) if entries)
        kept = collection.items[last]
        final = collection.items[-1]
        if self._source.find_comma(final) is None and self._source.is_one_line(kept.end, final.end):
            self._delete(kept.end, final.end)

    def _replace_lines(self, item: Item, lines: Iterable[str]) -> None:
        start = self._source.find_line_start(item.start)
        end = self._source.find_next_line(item.end)
        # A line that is written again keeps its own line break, in a file that mixes them.
        old_lines = self._source.text[start:end].splitlines(keepends=True)
        unchanged = {line.rstrip("\r\n"): line for line in old_lines}
        text = "".join(unchanged.get(line, line + self._newline) for line in lines)
        self._splices.append(_Splice(start, end, text))

    def _insert_lines(self, position: int, sibling: Item, texts: Iterable[str]) -> None:
        indentation = " " * self._source.get_column(sibling.start)
        self._insert(position, "".join(indentation + text + self._newline for text in texts))

    def _insert(self, position: int, text: str) -> None:
        self._splices.append(_Splice(position, position, text))

    def _delete(self, start: int, end: int) -> None:
        self._splices.append(_Splice(start, end, ""))

    def _skip_spaces(self, position: int) -> int:
        while self._source.text.startswith((" ", "\t"), position):
            position += 1
        return position

    def _skip_spaces_back(self, position: int) -> int:
        while self._source.text.endswith((" ", "\t"), 0, position):
            position -= 1
        return position
