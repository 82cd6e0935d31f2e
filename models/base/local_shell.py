"""Shell quoting and wildcards for commands that the user types on this machine.

The functions are named as in `shlex`. Commands for a server use `shlex` itself, on any platform.
"""

import glob
import os
import re
import shlex
from collections.abc import Iterable, Iterator
from typing import Final

IS_WINDOWS: Final = os.name == "nt"

_PLAIN_ON_WINDOWS: Final = re.compile(r"(?!@)[\w@+=:./\\-]+")
"""A word that needs no quotes in cmd.exe or PowerShell."""


def quote(word: str) -> str:
    """Quote a word if necessary; with double quotes on Windows, where cmd.exe has no others."""
    if not IS_WINDOWS:
        return shlex.quote(word)
    if _PLAIN_ON_WINDOWS.fullmatch(word):
        return word

    # Backslashes are special only before a quotation mark (see `subprocess.list2cmdline`).
    escaped = re.sub(r'(\\+)(?="|\Z)', r"\1\1", word).replace('"', r"\"")
    return f'"{escaped}"'


def join(words: Iterable[str]) -> str:
    """Return the command line of some words."""
    return " ".join(map(quote, words))


def split(command: str) -> list[str]:
    """Return the words of a command line that `join` has made."""
    if IS_WINDOWS:
        # Escape the literal backslashes, which `shlex` would drop.
        command = re.sub(r'(\\+)(?![\\"])', r"\1\1", command)
    return shlex.split(command)


def expand_wildcards(words: Iterable[str]) -> Iterator[str]:
    """Expand ``*`` and ``?`` on Windows, whose shells leave that to the program.

    As in a POSIX shell, a pattern without a match stays as it is.
    """
    for word in words:
        matches = []
        if IS_WINDOWS and ("*" in word or "?" in word):
            pattern = word.replace("[", "[[]")
            matches = sorted(glob.glob(pattern))
        yield from matches or [word]
