"""Infer what the script of a check tests, and its exit code on failure."""

from __future__ import annotations

import re
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.local_scripts import read_local_script

MASTER: Final = re.compile("master|primary", re.IGNORECASE)
_CLIENT: Final = re.compile("(?:redis|valkey)-cli", re.IGNORECASE)
_ROLE: Final = re.compile(r"\b(?:role|info)\b", re.IGNORECASE)
_COUNTS_MASTERS: Final = re.compile(r"\b(?:host|dig|nslookup) .*(?:>|-gt) *1\b", re.DOTALL)
"""The first condition of the talk's script (slide 47): DNS lists more than one master."""

_PING: Final = re.compile(
    r"(?:-cli|mysqladmin|mariadb-admin)\b.*\bping\b|pg_isready|\bnc .*-\w*z", re.I
)
_ROLE_HINT: Final = re.compile("role|info|master|primary|slave|replica|read.?only|recovery", re.I)

_EXIT: Final = re.compile(r"\bexit[ (\"']*(\d{1,3}\b|\$\{?\w+)")
_ENDS_WITH_TEST: Final = re.compile(
    r"(?:^|[|;&\n])[ \t]*(?:e?grep|test|\[\[?) [^|;&\n]*"
    r"(?:&& *exit 0|[;\n]\s*exit(?: \"?\$\?\"?)?)?\s*\Z"
)
"""A script whose exit code is that of grep(1) or test(1): 1 if the condition is false."""


class CheckScript(NamedTuple):
    """The command of a script check, followed by its file's text if that was provided."""

    command: Directive
    file: str
    text: str

    @property
    def kind(self) -> str:
        """The simulated script that tests the Redis role like this one; empty if none does."""
        if not all(pattern.search(self.text) for pattern in (_CLIENT, _ROLE, MASTER)):
            return ""
        return "three-conditions" if _COUNTS_MASTERS.search(self.text) else "role-only"

    @property
    def is_ping(self) -> bool:
        """Whether the script only tests that a server answers."""
        return bool(_PING.search(self.text)) and not _ROLE_HINT.search(self.text)

    @property
    def exit_code(self) -> int | None:
        """The exit code on failure; None if it is unknown, or is 1 for only some failures."""
        codes = {1} if _ENDS_WITH_TEST.search(self.text) else set()
        for word in _EXIT.findall(self.text):
            assignment = rf"\b{word.lstrip('${')}=[\"']?(\d{{1,3}})\b"
            values = [word] if word.isdecimal() else re.findall(assignment, self.text)
            if not values:
                return None
            codes |= {int(value) % 256 for value in values} - {0}
        return min(codes) if codes == {1} or (codes and 1 not in codes) else None


def read_script(command: Directive) -> CheckScript:
    """Return the script that a check's command runs."""
    path, text = read_local_script(command)
    return CheckScript(command, PurePath(path).name, f"{' '.join(command.words[1:])}\n{text}")
