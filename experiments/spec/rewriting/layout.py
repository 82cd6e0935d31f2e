"""Write new YAML values, and move comments to the lines that replace theirs."""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.spec.rewriting.alignment import KeyedValue, collect_words, list_entries
from sengu.experiments.spec.rewriting.source import Item, Source
from sengu.experiments.spec.scalars import parse_plain_scalar

_PLAIN: Final = re.compile(r"[\w./]([\w ./%@+()=-]*[\w./%@+()=-])?")
"""The texts that need no quotes anywhere, unless they look like another type."""

_RANGE: Final = re.compile(r"(?<=[A-Za-z0-9_.-])\[[\w,-]+\]")

_INDENT: Final = 2


class Remark(NamedTuple):
    """A comment or a blank line, and the words of the line that it belongs to.

    ``text`` is a whole line if it ``is_above`` that line, and otherwise the end of that line.
    """

    text: str
    is_above: bool
    words: set[str]


def format_value(value: Any, *, in_flow: bool = False, quote: str = "") -> str:
    """Write a value on one line. A string has the quotation mark ``quote``, or as few as it can."""
    if isinstance(value, dict | list):
        inside = ", ".join(format_entry(entry, in_flow=True) for entry in list_entries(value))
        return f"{{{inside}}}" if isinstance(value, dict) else f"[{inside}]"
    if not isinstance(value, str):
        return json.dumps(value)

    if not value.isprintable():
        return json.dumps(value)
    if quote == '"':
        return json.dumps(value, ensure_ascii=False)
    if not quote and _is_plain(value, in_flow=in_flow):
        return value
    return "'" + value.replace("'", "''") + "'"


def _is_plain(text: str, *, in_flow: bool) -> bool:
    # Other YAML parsers reject the brackets of a range inside a flow collection.
    if not _PLAIN.fullmatch(text if in_flow else _RANGE.sub("", text)):
        return False
    try:
        return isinstance(parse_plain_scalar(text), str)
    except ValueError:
        return False


def format_entry(entry: KeyedValue, *, in_flow: bool) -> str:
    """Write an entry of a flow or block collection on one line."""
    value = format_value(entry.value, in_flow=in_flow)
    if entry.key is not None:
        return f"{format_value(entry.key, in_flow=in_flow)}: {value}"
    return value if in_flow else f"- {value}"


def rewrite_item(source: Source, item: Item, entries: Sequence[KeyedValue]) -> list[str]:
    """Return the lines that replace an item of a block, whose value has several lines.

    Each comment goes to the new line that has most of the words of its old line. If no line has
    any, what it described is gone.
    """
    column = source.get_column(item.start)
    remarks = [*_list_remarks(source, item)]

    lines: list[str] = []
    for entry, own in zip(entries, _distribute(remarks, entries), strict=True):
        is_same_key = entry.key == (item.key.value if item.key else None)
        indent = _measure_indent(source, item, entry.value)
        lines += _lay_out(entry, own, column, is_block=is_same_key, indent=indent)
    return lines


def _measure_indent(source: Source, item: Item, value: Any) -> int:
    """Return the indentation of a new value. A block keeps its own, unless its type changes."""
    span = item.span
    if span.form != "block" or not isinstance(value, type(span.value)):
        return _INDENT
    return source.get_column(span.items[0].start) - source.get_column(item.start)


def _list_remarks(source: Source, item: Item) -> Iterator[Remark]:
    """Yield the comments and blank lines in the lines of an item."""
    words_by_line: dict[int, set[str]] = {}
    for span in item.walk():
        if span.form in ("scalar", "alias"):
            line = source.find_line_start(span.end)
            words_by_line.setdefault(line, set()).update(collect_words(span.value))
    comments = {source.find_line_start(position): position for position in source.comments}

    above: list[str] = []
    words: set[str] = set()
    line = source.find_line_start(item.start)
    while line < item.end:
        text = source.get_rest_of_line(line)
        if source.ends_line(line):
            above.append(text)
        else:
            # A line with only a bracket belongs to the one before it.
            words = words_by_line.get(line, words)
            yield from (Remark(each, is_above=True, words=words) for each in above)
            above = []
            if line in comments:
                content = text[: comments[line] - line].rstrip()
                yield Remark(text.removeprefix(content), is_above=False, words=words)
        line = source.find_next_line(line)


def _distribute(remarks: Sequence[Remark], entries: Sequence[KeyedValue]) -> list[list[Remark]]:
    """Give each remark to the first entry that shares the most words with it, if any does."""
    entry_words = [collect_words(entry) for entry in entries]
    shares: list[list[Remark]] = [[] for _ in entries]
    for remark in remarks:
        counts = [len(remark.words & words) for words in entry_words]
        if any(counts):
            shares[counts.index(max(counts))].append(remark)
    return shares


def _lay_out(
    entry: KeyedValue, remarks: list[Remark], column: int, *, is_block: bool, indent: int = _INDENT
) -> list[str]:
    """Write an entry on one line, or as a block if its remarks need several lines."""
    children = list_entries(entry.value)
    if not (children and (is_block or len(remarks) > 1)):
        return _attach(remarks, format_entry(entry, in_flow=False), column)

    own = [remark for remark in remarks if entry.key in remark.words]
    others = [remark for remark in remarks if entry.key not in remark.words]
    heading = "-" if entry.key is None else f"{format_value(entry.key)}:"

    lines = _attach(own, heading, column)
    for child, child_remarks in zip(children, _distribute(others, children), strict=True):
        lines += _lay_out(child, child_remarks, column + indent, is_block=False)
    return lines


def _attach(remarks: Sequence[Remark], content: str, column: int) -> list[str]:
    """Return a line with its remarks. Only the last comment fits at its end."""
    indentation = " " * column
    inline = [remark for remark in remarks if not remark.is_above][-1:]

    lines = []
    for remark in remarks:
        if remark.is_above:
            lines.append(remark.text)
        elif remark is not inline[0]:
            lines.append(indentation + remark.text.lstrip())
    return [*lines, indentation + content + "".join(remark.text for remark in inline)]
