"""Warnings about input that is valid but probably unintended."""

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
    deduplicate = not _wants_every_warning()
    if deduplicate and text in _WARNED:
        return
    if deduplicate:
        _WARNED.add(text)
    warnings.warn(text, UserWarning, stacklevel=user_stacklevel())


def _wants_every_warning() -> bool:
    """Return whether the newest filter applies to all warnings; libraries add narrower ones."""
    if not warnings.filters:
        return False
    _, message, category, module, _ = warnings.filters[0]
    return category is Warning and message is None and module is None


def user_stacklevel() -> int:
    """Return the ``stacklevel`` that attributes the caller's warning to the user's program."""
    frame, level = sys._getframe(1), 1
    while frame.f_back is not None and _package(frame.f_globals) in _INTERNAL_PACKAGES:
        frame, level = frame.f_back, level + 1
    return level


def _package(names: dict[str, object]) -> str:
    return str(names.get("__name__", "")).partition(".")[0]
