"""Identify the program of a systemd unit by its ``ExecStart=``."""

from __future__ import annotations

import re
from typing import Final

from sengu.models.assembly.configs.programs import PROGRAMS
from sengu.models.base.files.directives import Directive

_STARTED_AS: Final = {
    **{name: program.started_as[0] for program in PROGRAMS for name in program.started_as},
    "dnsmasq": "dnsmasq",
}
"""The canonical program name of each executable."""

_STARTED: Final = re.compile(rf"(?:^|[\s/'\"])({'|'.join(_STARTED_AS)})(?:\.py)?(?=[\s'\"]|$)")


def program_started(unit: Directive) -> str:
    """The program that a unit starts, such as ``redis-server``; empty if it is unknown.

    With ``--sentinel``, ``redis-server`` is a Sentinel (redis ``src/server.c``,
    ``checkForSentinelMode``).
    """
    line = unit.at("service", "execstart")
    found = _STARTED.search(line.value) if line is not None else None
    if line is None or found is None:
        return ""
    program = _STARTED_AS[found[1]]
    is_sentinel = program == "redis-server" and "--sentinel" in line.value.split()
    return "redis-sentinel" if is_sentinel else program


def supervises_itself(unit: Directive) -> bool:
    """Whether the program of a unit restarts after a crash, whatever ``Restart=`` says.

    ProxySQL's parent process does so, except in the foreground or with ``--exit-on-error``
    (``handleProcessRestart`` in ``src/main.cpp``). Its own unit therefore has ``Restart=no``.
    """
    flags = {*unit.text("service", "execstart").split()}
    without_parent = {"-f", "--foreground", "-e", "--exit-on-error"}
    return program_started(unit) == "proxysql" and not flags & without_parent
