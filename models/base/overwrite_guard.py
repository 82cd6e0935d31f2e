"""Overwrite guard: a call never replaces a file that it reads.

A call declares its output files before it starts. Every reader of a user's file checks here first,
so included files and ``extends`` are covered, and the refusal comes before any simulation.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Final

_Identity = tuple[int, int]

_OUTPUTS: Final = ContextVar[tuple[tuple[_Identity, str, Path], ...]]("outputs", default=())
"""The outputs of the running command. An include or a mount can name any of them as an input."""

_REPORT_SUFFIXES: Final = (".md", ".html", ".csv", ".patch", ".diff", ".png", ".svg", ".pdf")
"""Suffixes of reports. No configuration file has them, so a directory scan skips such files."""


class InputIsOutput(Exception):
    """A file about to be read is an output of the same call.

    Neither a SpecError nor a ValueError, which readers catch to skip a file.
    """

    def __init__(self, argument: str, path: Path) -> None:
        super().__init__(argument, path)
        self.argument, self.path = argument, path


@contextmanager
def declare_outputs(outputs: Iterable[tuple[str, Path]]) -> Iterator[None]:
    """Declare the files that the ``with`` block will replace, each with its argument's name."""
    existing = [(known, name, path) for name, path in outputs if (known := _identify(path))]
    token = _OUTPUTS.set((*_OUTPUTS.get(), *existing))
    try:
        yield
    finally:
        _OUTPUTS.reset(token)


def protect_input(path: Path) -> None:
    """Raise InputIsOutput if this file is a declared output, under any name or link."""
    for identity, argument, output in _OUTPUTS.get():
        if identity == _identify(path):
            raise InputIsOutput(argument, output)


def protect_config(path: Path) -> None:
    """Like `protect_input`, for a file that may have been found by scanning a directory."""
    if path.suffix.lower() not in _REPORT_SUFFIXES:
        protect_input(path)


def _identify(path: Path) -> _Identity | None:
    """Return the device and inode of a regular file, or None for anything else."""
    try:
        return (path.stat().st_dev, path.stat().st_ino) if path.is_file() else None
    except OSError, ValueError:
        return None
