"""Mark the edited values of a draft, whose comments cite the user's configuration files."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.spec.rewriting.source import Source, ValueSpan, is_same
from sengu.models.base.spec.sourced import SOURCES_HEADING

_CHANGED: Final = "# changed;"


def mark_changes(before: str, after: str) -> str:
    """Return ``after``, with a comment on each value that no longer comes from the files."""
    heading = after.find(SOURCES_HEADING)
    if heading < 0:
        return after

    old, new = Source(before), Source(after)
    changes = list(_iter_changes(old.root, new.root))

    # Edit from the end, so that the earlier positions stay valid.
    for position, old_span in reversed(changes):
        if position < heading:
            break

        end = position + len(after[position:].splitlines()[0])
        start = next((start for start in new.comments if position <= start < end), end)
        comment = after[start:end]
        if comment.startswith(_CHANGED):
            continue

        mark = f"{_CHANGED} was {_describe_value(old, old_span)}"
        mark = f"{mark} ({comment.lstrip('# ')})" if comment else f"  {mark}"
        after = after[:start] + mark + after[end:]
    return after


def _iter_changes(old: ValueSpan, new: ValueSpan) -> Iterator[tuple[int, ValueSpan | None]]:
    """Yield where each changed entry of a block mapping starts, and its old value, if any."""
    old_spans = {item.key.value: item.span for item in old.items if item.key}
    for item in new.items:
        assert item.key is not None
        old_span = old_spans.get(item.key.value)
        if old_span is not None and is_same(old_span.value, item.span.value):
            continue

        is_block_mapping = item.span.form == "block" and isinstance(item.span.value, dict)
        if old_span is not None and old_span.form == "block" and is_block_mapping:
            yield from _iter_changes(old_span, item.span)
        else:
            yield item.start, old_span


def _describe_value(source: Source, span: ValueSpan | None) -> str:
    if span is None:
        return "not set"
    return " ".join(source.text[span.start : span.end].split())
