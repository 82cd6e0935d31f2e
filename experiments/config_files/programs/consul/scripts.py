"""Read a check's script by what it does: its exit code on a master, a replica and a dead server.

The script is evaluated, and never run. Consul takes 0 as passing, 1 as a warning and any other code
as critical (``CheckMonitor`` in ``agent/checks/check.go``).
"""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.local_scripts import (
    find_local_script,
    script_name,
    strip_comments,
)
from sengu.experiments.config_files.base.shell.exit_status import Status, find_exit_statuses
from sengu.experiments.config_files.base.shell.files import Text, lines_at
from sengu.experiments.config_files.programs.consul import redis_stub
from sengu.experiments.config_files.programs.consul.redis_stub import LocalServer, RedisStub
from sengu.experiments.spec.errors import Mark

MASTER: Final = re.compile("master|primary", re.IGNORECASE)
PASSING: Final = 0
WARNING: Final = 1
CRITICAL: Final = 2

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

_TEMPLATE_TAGS: Final = (
    (r"(?m)^[ \t]*\{%-? *if [^%\n]*%\}[ \t]*$", 'if [ -n "${condition}" ]; then :'),
    (r"(?m)^[ \t]*\{%-? *else *-?%\}[ \t]*$", "else :"),
    (r"(?m)^[ \t]*\{%-? *endif *-?%\}[ \t]*$", "fi"),
    (r"\{\{[^{}\n]*\}\}|<%=[^%\n]*%>", "${value}"),
)
"""The tags of a template, and the shell's text for the same unknown condition or value."""


class ExitCodes(NamedTuple):
    """The codes with which a script can exit in each state; None stands for an unknown code.

    Attributes:
        master: on a master, with or without replicas.
        second_master: on a master, while Consul's DNS lists two.
        replica: on a replica that follows its master.
        orphaned_replica: on a replica whose master is unreachable.
        dead: while Redis refuses connections.
        asks_redis: whether the script calls ``redis-cli``.
        unknown: the first line whose effect is unknown.
    """

    master: frozenset[Status]
    second_master: frozenset[Status]
    replica: frozenset[Status]
    orphaned_replica: frozenset[Status]
    dead: frozenset[Status]
    asks_redis: bool
    unknown: Mark | None


def _passes(codes: frozenset[Status]) -> bool:
    return codes == {PASSING}


def _fails(codes: frozenset[Status]) -> bool:
    return not codes & {PASSING, None}


def _find_common_code(codes: frozenset[Status]) -> Status:
    """Return the lowest code if Consul treats all alike; otherwise None."""
    known = [code for code in codes if code is not None]
    results = {min(code, CRITICAL) for code in known}
    return min(known) if len(results) == 1 and None not in codes else None


@dataclass(frozen=True)
class CheckScript:
    """The command of a script check, followed by its file's text if that was provided.

    In that case, ``text`` omits the file's name: ``is-master.sh`` need not test the role.
    """

    command: Directive
    file: str
    text: str
    codes: ExitCodes

    @property
    def hints(self) -> str:
        """The whole command and the text, which hint at the script's purpose."""
        return " ".join((*self.command.words[1:], self.text))

    @property
    def kind(self) -> str:
        """The simulated script that behaves like this one; empty if none is known to."""
        codes = self.codes
        if codes.asks_redis and _passes(codes.replica):
            return "replica-only" if _fails(codes.master) else "ping"

        rejects_replicas = _fails(codes.replica | codes.orphaned_replica)
        if codes.asks_redis and _passes(codes.master) and rejects_replicas:
            return "role-only" if _passes(codes.second_master) else "three-conditions"
        return "ping" if self._seems_to_ping else ""

    @property
    def passes_on_replicas(self) -> bool:
        """Whether a healthy replica passes the check."""
        return self.kind in ("ping", "replica-only")

    @property
    def _seems_to_ping(self) -> bool:
        """Whether a script of any data store probes a server, and has no sign of a role test."""
        return bool(_PING.search(self.text)) and not self.asks_role

    @property
    def asks_role(self) -> bool:
        """Whether the script has a sign of a role test, whatever it does with the answer."""
        without_labels = _LABEL.sub("", self.text)
        return bool(_ROLE_HINT.search(without_labels))

    @property
    def exit_code(self) -> Status:
        """The exit code on a running server that fails the check; None if it is unknown."""
        codes = self.codes
        if self.kind == "replica-only":
            return _find_common_code(codes.master)

        code = _find_common_code(codes.replica - {PASSING})
        if code == WARNING:  # a healthy replica then stays in DNS, whatever else happens
            return code
        failures = codes.replica | codes.orphaned_replica | codes.second_master
        return _find_common_code(failures - {PASSING})

    @property
    def down_exit_code(self) -> Status:
        """The exit code while Redis refuses connections; None if it is unknown."""
        return _find_common_code(self.codes.dead)

    def with_other_check(self, down_exit_code: Status) -> CheckScript:
        """Return the script with the worse of its own code and this one on a dead server."""
        other_codes = (PASSING, CRITICAL) if down_exit_code is None else (down_exit_code,)
        dead = {max(own or PASSING, other) for own in self.codes.dead for other in other_codes}
        if None in self.codes.dead:
            dead.add(max(CRITICAL, *other_codes))
        return replace(self, codes=self.codes._replace(dead=frozenset(dead)))


def read_script(command: Directive, supplied: Sequence[str], server: LocalServer) -> CheckScript:
    """Return the script that a check's command runs, which may be one of the ``supplied`` files."""
    path, source = find_local_script(command, supplied)
    codes = _find_exit_codes(command, path, source, server)

    line = " ".join(command.words[1:])
    if path:
        script_path = rf"[\w./-]*{re.escape(script_name(path))}"
        line = re.sub(script_path, "", line, count=1)
    return CheckScript(command, PurePath(path).name, f"{line}\n{strip_comments(source)}", codes)


@lru_cache(maxsize=256)
def _find_exit_codes(command: Directive, path: str, source: str, server: LocalServer) -> ExitCodes:
    # Consul passes a single string to the shell, and starts a list of arguments directly.
    words = command.words[1:]
    line = words[0] if len(words) == 1 else shlex.join(words)
    start = lines_at(_replace_tags(line), command.mark)

    scripts: dict[str, Text] = {}
    if path:
        scripts[script_name(path)] = lines_at(
            _replace_tags(source), Mark(path, 1, 1), numbered=True
        )

    master = RedisStub(server, redis_stub.MASTER)
    stubs = {
        "master": master,
        "lone_master": replace(master, state=redis_stub.LONE_MASTER),
        "second_master": replace(master, listed=2),
        "replica": replace(master, state=redis_stub.REPLICA),
        "orphaned_replica": replace(master, state=redis_stub.ORPHANED_REPLICA),
        "dead": replace(master, state=redis_stub.DEAD),
    }
    results = {
        name: find_exit_statuses(start, scripts, stub.answer) for name, stub in stubs.items()
    }
    statuses = {name: result.statuses for name, result in results.items()}
    statuses["master"] |= statuses.pop("lone_master")

    unknown = next((result.unknown for result in results.values() if result.unknown), None)
    return ExitCodes(**statuses, asks_redis=master.was_asked, unknown=unknown)


def _replace_tags(source: str) -> str:
    for tag, text in _TEMPLATE_TAGS:
        source = re.sub(tag, text, source)
    return source
