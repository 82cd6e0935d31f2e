"""Labelled fields for a terminal: a label, and one fact a line."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.display.rendering import Labelled, Verbatim, width
from sengu.experiments.display.wrapping import fill

_GAP: Final = "  "
_MIN_COLUMNS: Final = 40


class Field(NamedTuple):
    """A label and its values. Each value begins a line, and a `Verbatim` one is never wrapped."""

    label: str
    values: Sequence[str]


def format_heading(text: str) -> str:
    """Return a heading, which is bold in a terminal."""
    wrapped = _wrap(text, first="", rest=_GAP)
    return Labelled(wrapped, len(wrapped))


def format_fields(
    fields: Iterable[Field], indent: int = 0, label_width: int = 0, gap: str = _GAP
) -> Iterator[str]:
    """Yield the fields that have a value, with all values in one column."""
    shown = [field for field in fields if field.values]
    label_width = max([label_width, *(len(field.label) for field in shown)])
    margin = " " * (indent + label_width) + gap

    for label, values in shown:
        head = " " * indent + label
        # Among several values, a continued line must not look like the next value.
        continuation = margin + _GAP if len(values) > 1 else margin

        lines = [_wrap(values[0], first=head.ljust(len(margin)), rest=continuation)]
        lines += [_wrap(value, first=margin, rest=continuation) for value in values[1:]]
        yield Labelled("\n".join(lines), len(head))


def _wrap(text: str, *, first: str, rest: str) -> str:
    if isinstance(text, Verbatim):
        return first + text
    return fill(
        text,
        max(width(), _MIN_COLUMNS),
        initial_indent=first,
        subsequent_indent=rest,
        break_long_words=False,
        break_on_hyphens=False,
    )
