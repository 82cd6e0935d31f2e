"""Match the items of a list or mapping in a text with the entries that replace them."""

from collections.abc import Iterator
from contextlib import suppress
from difflib import SequenceMatcher
from typing import Any, NamedTuple

from sengu.experiments.spec.rewriting.source import (
    OrderedTable,
    ValueSpan,
    format_canonical,
    is_same,
)
from sengu.models.base.spec.host_ranges import expand_range, is_range


class KeyedValue(NamedTuple):
    """A value with its key; the key of a list item is None."""

    key: str | None
    value: Any


class Alignment(NamedTuple):
    """The fate of a collection's items.

    Attributes:
        leading: the entries to insert before the first item.
        successors: for each item, the entry that takes its place and those to insert after it;
            none if it is removed.
    """

    leading: list[KeyedValue]
    successors: list[list[KeyedValue]]


def list_entries(value: Any) -> list[KeyedValue]:
    """Return the entries of a mapping or list; a scalar has none."""
    if isinstance(value, dict):
        return [KeyedValue(key, inner) for key, inner in value.items()]
    if isinstance(value, list):
        return [KeyedValue(None, inner) for inner in value]
    return []


def collect_words(value: Any) -> set[str]:
    """Return the keys and scalars in a value, with its ranges expanded."""
    return {*_iter_words(value)}


def _iter_words(value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from _iter_words(key)
            yield from _iter_words(inner)
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from _iter_words(inner)
    elif value is not None:
        yield str(value)
        if is_range(value):
            with suppress(ValueError):  # Not every text with brackets is a range.
                yield from expand_range(value)


def align(span: ValueSpan, value: Any) -> Alignment | None:
    """Align a collection with its new value; None if it must be written anew."""
    if not span.items or not isinstance(value, type(span.value)):
        return None
    if span.form == "block" and _is_reordered(span.value, value):
        return None  # In new lines, each comment follows its item.

    if isinstance(value, dict):
        alignment = _align_mapping(span.value, value)
    else:
        alignment = _align_list(span.value, value)

    keys = [entry.key for entries in alignment.successors for entry in entries]
    if isinstance(value, OrderedTable) and keys != [*value]:
        return None
    return alignment if keys else None


def _is_reordered(old: Any, new: Any) -> bool:
    """Return whether a list has the same names in another order."""
    are_names = isinstance(new, list) and all(isinstance(item, str) for item in (*old, *new))
    return are_names and old != new and sorted(old) == sorted(new)


def _align_mapping(old: dict[str, Any], new: dict[str, Any]) -> Alignment:
    """Match entries by key. A new key follows the entry that it comes from, or else the last."""
    successors = {key: [KeyedValue(key, new[key])] if key in new else [] for key in old}
    removed = [key for key in old if key not in new]
    added = [KeyedValue(key, value) for key, value in new.items() if key not in old]

    # The hosts of a range, or of a site's list, may become keys of their own.
    mentions = {word: key for key in removed for word in collect_words(KeyedValue(key, old[key]))}
    unrelated = []
    for entry in added:
        origins = sorted(mentions[word] for word in collect_words(entry.key) if word in mentions)
        if origins:
            successors[origins[0]].append(entry)
        elif len(removed) == len(added) == 1 and is_same(old[removed[0]], entry.value):
            successors[removed[0]].append(entry)  # It was renamed.
        else:
            unrelated.append(entry)

    if remaining := [entries for entries in successors.values() if entries]:
        remaining[-1] += unrelated
    return Alignment(leading=[], successors=[*successors.values()])


def _align_list(old: list[Any], new: list[Any]) -> Alignment:
    """Match equal items, and the others by their position among them."""
    entries = list_entries(new)
    old_texts = [*map(format_canonical, old)]
    new_texts = [*map(format_canonical, new)]
    if sorted(old_texts) == sorted(new_texts):
        # Items that only change places are edited, so that no line loses its comment.
        return Alignment(leading=[], successors=[[entry] for entry in entries])

    alignment = Alignment(leading=[], successors=[[] for _ in old])
    latest = alignment.leading
    matcher = SequenceMatcher(None, old_texts, new_texts, autojunk=False)
    for _, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        for offset, entry in enumerate(entries[new_start:new_end]):
            if old_start + offset < old_end:
                latest = alignment.successors[old_start + offset]
            latest.append(entry)
    return alignment
