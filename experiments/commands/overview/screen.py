"""The simulated part of the first screen as plain records, so that the cache can repeat it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from rich.table import Table

from sengu.experiments.api.display import Labelled, Verbatim, fit_parts, width


class Line(NamedTuple):
    """Text that is never wrapped; it has a ``label_length`` if it is `Labelled`."""

    text: str
    label_length: int | None


Recording = tuple[Line | str | Table, ...]
"""Printed parts. The cache refuses a `Table`, so a screen that needs one is simulated each time."""


class Screen(NamedTuple):
    """The output of the simulations, and what the closing lines need.

    Attributes:
        parts: all that was printed.
        commands: further commands to suggest.
        settings: the overrides of the design that ``--save`` writes.
        comments: the warnings that it writes with them.
    """

    parts: Recording
    commands: tuple[str, ...]
    settings: tuple[str, ...]
    comments: tuple[str, ...]

    def restore(self) -> Iterator[Table | str]:
        """Yield the parts as they were printed."""
        for part in self.parts:
            if not isinstance(part, Line):
                yield part
            elif part.label_length is None:
                yield Verbatim(part.text)
            else:
                yield Labelled(part.text, part.label_length)


def record(parts: Iterable[Table | str]) -> Recording:
    """Return some parts as records, with each table fitted to the terminal."""
    fitted: list[Table | str] = []
    for part in parts:
        fitted += [part] if isinstance(part, str) else fit_parts([part], width())
    return tuple(map(_record_part, fitted))


def _record_part(part: Table | str) -> Line | str | Table:
    if isinstance(part, Labelled):
        return Line(str(part), part.label_length)
    if isinstance(part, Verbatim):
        return Line(str(part), None)
    return part
