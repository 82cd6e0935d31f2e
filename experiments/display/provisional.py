"""Provisional results, which a terminal shows below the progress bar until the final ones exist."""

import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

lazy from rich.console import Console
lazy from rich.text import Text

from sengu.experiments.display.progress import Part, is_printing
from sengu.experiments.display.rendering import render_text
from sengu.experiments.display.terminal import TransientDisplay, pin_details


def is_watched() -> bool:
    """Return whether the command line shows its progress in a terminal."""
    return is_printing() and sys.stderr.isatty()


@contextmanager
def show_provisional(status: str = "") -> Iterator[Callable[[Sequence[Part]], None]]:
    """Yield a function that replaces the provisional results. A pipe gets none of them."""
    if not is_watched():
        yield lambda parts: None
        return

    console = Console(stderr=True)
    heading = f"Provisional: {status}" if status else "Provisional:"
    with pin_details(TransientDisplay(console, Text(""))) as pin:
        yield lambda parts: pin(Text(render_text([heading, *parts], console.width)))
