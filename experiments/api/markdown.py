"""Texts of a user in a Markdown document: they stay what they are, whatever signs they have.

The rules are those of GitHub Flavored Markdown (https://github.github.com/gfm/, sections 2.4 and
6), and ``$``, between two of which GitHub sets mathematics.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Final

_MARKUP: Final = re.compile(
    r"[\\`*\[\]<|~$]"
    # Within a word these two are only themselves.
    r"|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)"
)


def escaped(text: str) -> str:
    """The text for a paragraph or a cell of a table."""
    return _MARKUP.sub(r"\\\g<0>", text.replace("\n", " "))


def as_code(text: str) -> str:
    """The text as it stands, in the letters of code."""
    longest = max(map(len, re.findall("`+", text)), default=0)
    fence = "`" * (longest + 1)
    # One space at each end belongs to the fence.
    space = " " if longest or text != text.strip() else ""
    return f"{fence}{space}{text.replace(chr(10), ' ')}{space}{fence}"


def table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A table of cells that are Markdown."""
    lines = [heads, ["---"] * len(heads), *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
