"""Markdown helpers: tables, fenced code blocks, and the generated parts of a page."""

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).parents[2]
BLOCK: Final = re.compile(r"^```(?P<info>[^\n`]*)\n(?P<text>.*?)^```$", re.MULTILINE | re.DOTALL)
LINK: Final = re.compile(r"\]\((?P<target>[^)\s]+)\)")


def table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Format a Markdown table."""
    lines = [heads, ["---"] * len(heads), *rows]
    escaped = [[cell.replace("|", "\\|") for cell in line] for line in lines]
    return "\n".join(f"| {' | '.join(line)} |" for line in escaped)


def fenced(info: str, text: str) -> str:
    """Return a fenced code block."""
    return f"```{info}\n{text.rstrip()}\n```"


def fill(text: str, parts: Mapping[str, str]) -> str:
    """Return a page with each part inserted between ``<!-- name -->`` and ``<!-- /name -->``."""
    for name, part in parts.items():
        pattern = re.compile(f"(<!-- {name} -->\n).*?(<!-- /{name} -->)", re.DOTALL)
        # Use a function, not a replacement pattern: the part may contain backslashes.
        text = pattern.sub(partial(_insert_between, part), text)
    return text


def _insert_between(part: str, markers: re.Match[str]) -> str:
    return f"{markers[1]}{part}\n{markers[2]}"
