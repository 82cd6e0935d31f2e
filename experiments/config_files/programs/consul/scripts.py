"""Infer what the script of a check tests, and its exit code on failure."""

import re
from collections.abc import Sequence
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.local_scripts import read_local_script, script_name

MASTER: Final = re.compile("master|primary", re.IGNORECASE)
_CLIENT: Final = re.compile("(?:redis|valkey)-cli", re.IGNORECASE)
_ROLE: Final = re.compile(r"\b(?:role|info)\b", re.IGNORECASE)
_COUNTS_MASTERS: Final = re.compile(r"\b(?:host|dig|nslookup) .*(?:>|-gt) *1\b", re.DOTALL)
"""The first condition of the talk's script (slide 47): DNS lists more than one master."""

_PING: Final = re.compile(
    r"(?:-cli|mysqladmin|mariadb-admin)\b.*\bping\b|pg_isready|/dev/tcp/|\bcheck_tcp\b"
    r"|\b(?:nc|ncat|netcat) .*(?:-\w*z|< */dev/null)|\bping\b.*\| *(?:nc|ncat|netcat|socat)\b"
    r"|\b(?:pgrep|pidof|systemctl) .*(?:redis|valkey|mysql|maria|postgres)|\b(?:ss|netstat) +-\w*l",
    re.IGNORECASE,
)
_ROLE_HINT: Final = re.compile(
    r"role|info|master|primary|leader|slave|replica|read.?only|recovery|\bcurl\b|\bip (?:-\w+ )*a"
    r"|-cli\b.*\b(?:set|setex|incr|eval)\b|(?<!\. )(?<!source )(?<!\S)\S+\.(?:sh|py)\b",
    re.IGNORECASE,
)
"""Heuristic: signs of a role test, which may be a write, a virtual IP or another script."""

_LABEL: Final = re.compile(
    r"""(?m) -h +[\w.-]+|\becho +(["'])[^"'`(\n]*\1(?= *(?:;|&&|\|\||>&2|$))"""
)
"""A host name or a message, whose words say nothing about what is tested."""

_EXIT: Final = re.compile(r"\bexit[ (\"']*(\d{1,3}\b|\$\{?\w+)")
_ENDS_WITH_TEST: Final = re.compile(
    r"(?:^|[|;&\n])[ \t]*(?:e?grep|test|\[\[?) [^|;&\n]*"
    r"(?:&& *exit 0|[;\n]\s*exit(?: \"?\$\?\"?)?)?\s*\Z"
)
"""A script whose exit code is that of grep(1) or test(1): 1 if the condition is false."""


class CheckScript(NamedTuple):
    """The command of a script check, followed by its file's text if that was provided.

    In that case, ``text`` omits the file's name: ``is-master.sh`` need not test the role.
    """

    command: Directive
    file: str
    text: str

    @property
    def hints(self) -> str:
        """The whole command and the text, which hint at the script's purpose."""
        return " ".join((*self.command.words[1:], self.text))

    @property
    def kind(self) -> str:
        """The simulated script that tests the Redis role like this one; empty if none does."""
        if self.is_ping:
            return ""

        tests_role = all(pattern.search(self.hints) for pattern in (_CLIENT, _ROLE, MASTER))
        if not tests_role:
            return ""
        return "three-conditions" if _COUNTS_MASTERS.search(self.text) else "role-only"

    @property
    def is_ping(self) -> bool:
        """Whether the script only tests that a server answers."""
        if not _PING.search(self.text):
            return False
        without_labels = _LABEL.sub("", self.text)
        return not _ROLE_HINT.search(without_labels)

    @property
    def exit_code(self) -> int | None:
        """The exit code on failure; None if it is unknown, or is 1 for only some failures."""
        codes = set()
        if _ENDS_WITH_TEST.search(self.text):
            codes.add(1)

        for argument in _EXIT.findall(self.text):
            values = self._list_values(argument)
            if not values:
                return None
            codes.update(int(value) % 256 for value in values)
        codes.discard(0)

        is_mixed = 1 in codes and len(codes) > 1
        if not codes or is_mixed:
            return None
        return min(codes)

    def _list_values(self, argument: str) -> list[str]:
        """Return the numbers that an argument of ``exit``, a number or a variable, can be."""
        if argument.isdecimal():
            return [argument]
        variable = argument.lstrip("${")
        return re.findall(rf"\b{variable}=[\"']?(\d{{1,3}})\b", self.text)


def read_script(command: Directive, supplied: Sequence[str]) -> CheckScript:
    """Return the script that a check's command runs, which may be one of the ``supplied`` files."""
    path, text = read_local_script(command, supplied)
    line = " ".join(command.words[1:])
    if path:
        script_path = rf"[\w./-]*{re.escape(script_name(path))}"
        line = re.sub(script_path, "", line, count=1)
    return CheckScript(command, file=PurePath(path).name, text=f"{line}\n{text}")
