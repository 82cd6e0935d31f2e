"""Line wrapping that never separates a number from its unit."""

from __future__ import annotations

import re
import textwrap
from typing import Any, Final

_UNIT: Final = r"(?:(?:ms|s|min|h|d|days?|years?|million|billion|writes?)\b|%)"
_BEFORE_UNIT: Final = re.compile(
    rf"(?<=\d) (?={_UNIT})|(?<=\d h) (?=\d+ min)|(?<=\d min) (?=\d+ s\b)|(?<=,) (?={_UNIT}$)"
)
"""Matches a space inside a quantity (``84 %``, ``3 min 50 s``) or before the unit of a label."""

_NO_BREAK: Final = "\N{NO-BREAK SPACE}"


def keep_units_attached(text: str) -> str:
    """Join each number to its unit with a no-break space."""
    return _BEFORE_UNIT.sub(_NO_BREAK, text)


def wrap(text: str, width: int, **options: Any) -> list[str]:
    """Like `textwrap.wrap`, but keep each number on the same line as its unit."""
    lines = textwrap.wrap(keep_units_attached(text), width, **options)
    return [line.replace(_NO_BREAK, " ") for line in lines]


def fill(text: str, width: int, **options: Any) -> str:
    """Like `wrap`, but return a single string."""
    return "\n".join(wrap(text, width, **options))
