"""A clean terminal: transient displays that make way for output, and lines that wrap at spaces."""

import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final, TextIO

lazy from rich.cells import cell_len
lazy from rich.console import Console, Group, RenderableType
lazy from rich.live import Live
lazy from rich.segment import SegmentLines

lazy from sengu.experiments.display.wrapping import keep_units_attached

_WORD: Final = re.compile(r"""( *)((?:(?<!\w)'[^']*'|"[^"]*"|\\.|[^ ])+)""")
"""Matches spaces and the next word. As in a shell, quoted or escaped spaces do not end a word."""

_HANGING_INDENT: Final = 2


class TransientDisplay:
    """Lines at the bottom of a terminal that are redrawn, and leave nothing behind."""

    def __init__(self, console: Console, heading: RenderableType) -> None:
        self._console = console
        self._heading = heading
        self._content = heading
        self._live: Live | None = None

    def show_below(self, details: RenderableType) -> None:
        """Show the top of ``details`` below the heading; what scrolls away cannot be erased."""
        free_lines = max(0, self._console.height - 3)
        lines = self._console.render_lines(details, pad=False)[:free_lines]
        self._content = Group(self._heading, SegmentLines(lines, new_lines=True))
        if self._live is not None:
            self._live.update(self._content)

    def start(self) -> None:
        """Draw the display."""
        # Rich would send stdout to this console, even if the user has redirected it to a file.
        self._live = Live(
            self._content, console=self._console, transient=True, redirect_stdout=False
        )
        self._live.start(refresh=True)

    def stop(self) -> None:
        """Erase the display."""
        if self._live is not None:
            self._live.stop()
            self._live = None


_VISIBLE: Final = ContextVar[TransientDisplay | None]("visible", default=None)
"""The one display of the terminal, which any output must hide first, also a warning."""

_PINNED: Final = ContextVar["list[RenderableType]"]("pinned")
"""The details below every display of the terminal: none, or one."""


@contextmanager
def pin_details(display: TransientDisplay) -> Iterator[Callable[[RenderableType], None]]:
    """Show a display; yield a function that sets details below it, and below any in its place."""
    pinned: list[RenderableType] = []

    def pin(details: RenderableType) -> None:
        pinned[:] = [details]
        display.show_below(details)
        if visible := _VISIBLE.get():
            visible.show_below(details)

    token = _PINNED.set(pinned)
    try:
        with show_display(display):
            yield pin
    finally:
        _PINNED.reset(token)


@contextmanager
def show_display(display: TransientDisplay) -> Iterator[None]:
    """Show a display during the block, in place of any other."""
    with hide_display():
        token = _VISIBLE.set(display)
        try:
            for details in _PINNED.get([]):
                display.show_below(details)
            display.start()
            yield
        finally:
            _VISIBLE.reset(token)
            display.stop()


@contextmanager
def hide_display() -> Iterator[None]:
    """Erase the visible display, if any, so that the block can print."""
    display = _VISIBLE.get()
    if display is None:
        yield
        return
    token = _VISIBLE.set(None)
    try:
        display.stop()
        yield
    finally:
        _VISIBLE.reset(token)
        display.start()


def print_to_stderr(text: str) -> None:
    """Print a note or an error."""
    with hide_display():
        print(wrap_softly(text, sys.stderr), file=sys.stderr, flush=True)


def wrap_softly(text: str, stream: TextIO) -> str:
    """Pad long lines so that a terminal wraps them between words; leave a pipe's unchanged.

    No line break is added, so a command is still one line when it is copied.
    """
    try:
        columns = os.get_terminal_size(stream.fileno()).columns if stream.isatty() else 0
    except OSError:
        columns = 0
    if not columns:
        return text
    return "\n".join(pad_line(line, columns) for line in text.split("\n"))


def pad_line(line: str, columns: int) -> str:
    """Insert spaces before each word that would cross the right margin."""
    if cell_len(line) <= columns or not line.isprintable():
        return line
    indent = len(line) - len(line.lstrip()) + _HANGING_INDENT
    padded = []
    column = 0
    for match in _WORD.finditer(keep_units_attached(line)):
        gap = len(match[1])
        word = line[match.start(2) : match.end(2)]
        length = cell_len(word)
        if column + gap + length > columns and length < columns:
            gap = columns - column + min(indent, columns - length)
        padded.append(" " * gap + word)
        column = (column + gap + length - 1) % columns + 1
    return "".join(padded)
