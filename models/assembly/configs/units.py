"""Read ``ExecStart=`` of a systemd unit: the program that it starts, and its options."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.paths import shared_path_depth
from sengu.models.assembly.configs.programs import PROGRAMS, SYSTEMD
from sengu.models.assembly.configs.unit_sandbox import unit_as_container
from sengu.models.base.files.containers import Container, start_command
from sengu.models.base.files.directives import Directive
from sengu.models.redis.config.role_reset import find_role_reset

_STARTED_AS: Final = {
    **{name: program.started_as[0] for program in PROGRAMS for name in program.started_as},
    "dnsmasq": "dnsmasq",
}
"""The canonical program name of each executable."""

_STARTED: Final = re.compile(rf"(?:^|[\s/'\"])({'|'.join(_STARTED_AS)})(?:\.py)?(?=[\s'\"]|$)")

_WITH_COMMAND_LINE_OPTIONS: Final = ("mysqld", "redis-server", "redis-sentinel", "consul")
"""The programs whose command line can set the options of their configuration file."""


def find_started_program(unit: Directive) -> str:
    """Return the program that a unit starts, such as ``redis-server``; empty if unknown.

    With ``--sentinel``, ``redis-server`` is a Sentinel (redis ``src/server.c``,
    ``checkForSentinelMode``).
    """
    line = unit.at("service", "execstart")
    match = _STARTED.search(line.value) if line is not None else None
    if line is None or match is None:
        return ""
    program = _STARTED_AS[match[1]]
    is_sentinel = program == "redis-server" and "--sentinel" in line.value.split()
    return "redis-sentinel" if is_sentinel else program


def restarts_itself(unit: Directive) -> bool:
    """Return whether a unit's program restarts itself after a crash, regardless of ``Restart=``.

    ProxySQL's parent process restarts its child, except in the foreground or with
    ``--exit-on-error`` (``handleProcessRestart`` in ``src/main.cpp``). ProxySQL's packaged unit
    therefore has ``Restart=no``.
    """
    flags = {*unit.text("service", "execstart").split()}
    without_parent = {"-f", "--foreground", "-e", "--exit-on-error"}
    return find_started_program(unit) == "proxysql" and not flags & without_parent


def apply_unit_options(configs: Sequence[Config]) -> list[Config]:
    """Append the options in each unit's ``ExecStart=`` to the nearest files of its program.

    The options come last, because the command line overrides the file. The function is idempotent.
    """
    result = [*configs]
    for unit in (config for config in configs if config.program is SYSTEMD):
        name = find_started_program(unit.root)
        if name not in _WITH_COMMAND_LINE_OPTIONS or " -" not in unit.root.text(
            "service", "execstart"
        ):
            continue
        nearest = _find_nearest_files(unit, name, configs)
        if name == "consul":  # the files in a directory belong to one agent
            nearest = [*{PurePath(configs[i].name).parent: i for i in reversed(nearest)}.values()]
        command = start_command(unit.root.section("service"), "execstart")
        container = Container(unit.root, "", {}, start=command)
        for index in nearest:
            program, root = result[index].program, result[index].root
            read = program.in_container if name == "mysqld" else program.from_command
            lines = (line for options in read(container) for line in options.inside)
            inside = (*root.inside, *(line for line in lines if line not in root.inside))
            result[index] = replace(result[index], root=replace(root, inside=inside))
    return result


def _find_nearest_files(unit: Config, program: str, configs: Sequence[Config]) -> list[int]:
    """Return the indices of the program's files that are nearest to its unit."""
    depths = {
        index: shared_path_depth(config.name, unit.name)
        for index, config in enumerate(configs)
        if config.program.started_as[:1] == (program,) and config.hosts == unit.hosts
    }
    return [index for index in depths if depths[index] == max(depths.values())]


def apply_role_resets(configs: Sequence[Config]) -> list[Config]:
    """Mark each unit that makes Redis forget its role, and the nearest files of that server."""
    result = [*configs]
    for position, unit in enumerate(configs):
        if unit.program is not SYSTEMD or find_started_program(unit.root) != "redis-server":
            continue
        if reset := find_role_reset(unit_as_container(unit, configs)):
            for index in (position, *_find_nearest_files(unit, "redis-server", configs)):
                result[index] = replace(result[index], role_reset=reset)
    return result
