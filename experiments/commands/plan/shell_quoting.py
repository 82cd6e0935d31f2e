"""Shell quoting for user-supplied text in runbook commands.

Commands are templates that several rewrites change in turn, so a word may land inside quotes. A
rewrite therefore inserts an inert marker, and `expand_markers` finally replaces the marker with the
word, quoted as its context requires.
"""

import re
import shlex
from typing import Final

_MARKER: Final = re.compile("\0([0-9a-f]*)\0")
_TOKEN: Final = re.compile(rf"{_MARKER.pattern}|\$\(|.", re.DOTALL)


def mark_local_word(text: str) -> str:
    """Mark text to be quoted as a single word for the local shell."""
    is_plain = shlex.quote(text) == text
    return text if is_plain else f"\0{text.encode(errors='surrogatepass').hex()}\0"


def mark_remote_word(text: str) -> str:
    """Mark text to be quoted as a single word for both the local and the remote (ssh) shell."""
    return mark_local_word(shlex.quote(text))


def expand_markers(command: str) -> str:
    """Replace each marker with its text, escaped for the surrounding quotes."""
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
