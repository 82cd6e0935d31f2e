"""Warnings about input that is valid but probably unintended."""

from __future__ import annotations

import sys
import warnings
from typing import Final

_INTERNAL_PACKAGES: Final = frozenset({"sengu", "pydantic"})
"""Packages whose stack frames are skipped when attributing a warning."""


_WARNED: Final[set[str]] = set()


def warn_once(text: str) -> None:
    """Issue a warning once, attributed to the calling line of the user's program.

    A design is parsed again whenever it is changed, run or opened, so duplicates are suppressed,
    unless a warnings filter records all warnings or turns them into errors.
    """
    deduplicate = not warnings.filters or warnings.filters[0][2] is not Warning
    if deduplicate and text in _WARNED:
        return
    if deduplicate:
        _WARNED.add(text)
    warnings.warn(text, UserWarning, stacklevel=user_stacklevel())


def user_stacklevel() -> int:
    """Return the ``stacklevel`` that attributes the caller's warning to the user's program."""
    frame, level = sys._getframe(1), 1
    while frame.f_back is not None and _package(frame.f_globals) in _INTERNAL_PACKAGES:
        frame, level = frame.f_back, level + 1
    return level


def _package(names: dict[str, object]) -> str:
    return str(names.get("__name__", "")).partition(".")[0]
