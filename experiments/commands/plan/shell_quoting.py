"""Shell quoting of text from the user's files, for wherever it ends up in a runbook command.

Commands are templates that several rewrites change in turn, so a word may land inside quotes. A
rewrite therefore inserts an inert marker, and `expand_markers` quotes it last, for its context.
"""

from __future__ import annotations

import re
import shlex
from typing import Final

_MARKER: Final = re.compile("\0([0-9a-f]*)\0")
_TOKEN: Final = re.compile(rf"{_MARKER.pattern}|\$\(|.", re.DOTALL)


def local_word(text: str) -> str:
    """Mark a text that must stay one word for the operator's own shell."""
    is_plain = shlex.quote(text) == text
    return text if is_plain else f"\0{text.encode(errors='surrogatepass').hex()}\0"


def remote_word(text: str) -> str:
    """Mark a text that must stay one word for both the local and the remote shell of ssh."""
    return local_word(shlex.quote(text))


def expand_markers(command: str) -> str:
    """Replace each marker by its text, quoted for the quotes that are open at that point."""
    opened, parts, is_escaped = [""], [], False
    for token in _TOKEN.finditer(command):
        symbol, inner = token[0], opened[-1]
        if token[1] is not None:
            symbol = _quote(bytes.fromhex(token[1]).decode(errors="surrogatepass"), inner)
        elif is_escaped or (inner == "'" and symbol != "'"):
            pass
        elif symbol == {"$(": ")"}.get(inner, inner):
            opened.pop()
        elif symbol == "$(" or (symbol in "'\"" and inner != '"'):
            opened.append(symbol)
        is_escaped = symbol == "\\" and inner != "'" and not is_escaped
        parts.append(symbol)
    return "".join(parts)


def _quote(text: str, open_quote: str) -> str:
    if open_quote == "'":
        return text.replace("'", r"'\''")
    return f'"{shlex.quote(text)}"' if open_quote == '"' else shlex.quote(text)
