"""Escape user text for Markdown documents.

The rules are those of GitHub Flavored Markdown (https://github.github.com/gfm/, sections 2.4 and
6). ``$`` is escaped too, because GitHub renders text between two of them as mathematics.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Final

_MARKUP: Final = re.compile(
    r"[\\`*\[\]<|~$]"
    # An underscore inside a word, and an ampersand that starts no entity, are literal.
    r"|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)"
)


def escape_markdown(text: str) -> str:
    """Escape text for a paragraph or a table cell."""
    return _MARKUP.sub(r"\\\g<0>", text.replace("\n", " "))


def format_code(text: str) -> str:
    """Format text as an inline code span."""
    longest = max(map(len, re.findall("`+", text)), default=0)
    fence = "`" * (longest + 1)
    # Markdown strips one space from each end of a code span.
    space = " " if longest or text != text.strip() else ""
    return f"{fence}{space}{text.replace(chr(10), ' ')}{space}{fence}"


def table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Format a table whose cells are already Markdown."""
    lines = [heads, ["---"] * len(heads), *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
