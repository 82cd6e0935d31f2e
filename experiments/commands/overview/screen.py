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
        answer: all that comes before the advice.
        advice, saved_advice: the brief advice without and with ``--save``.
        more: the values of the last field.
        settings: the overrides of all steps.
        has_warning: one of the steps has a warning.
    """

    answer: Recording
    advice: Recording
    saved_advice: Recording
    more: tuple[str, ...]
    settings: tuple[str, ...]
    has_warning: bool

    def restore(self, *, is_saved: bool) -> Iterator[Table | str]:
        """Yield the answer and the advice as they were printed."""
        advice = self.saved_advice if is_saved else self.advice
        for part in (*self.answer, *advice):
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
