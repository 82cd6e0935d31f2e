"""Read ``ExecStart=`` of a systemd unit: the program that it starts, and its options."""

import re
from collections.abc import Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.programs import PROGRAMS, SYSTEMD
from sengu.experiments.config_files.assembly.unit_sandbox import unit_as_container
from sengu.experiments.config_files.base.containers import Container, start_command
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.programs.redis.role_reset import find_role_reset

_STARTED_AS: Final = {
    **{name: program.started_as[0] for program in PROGRAMS for name in program.started_as},
    "dnsmasq": "dnsmasq",
}
"""The canonical program name of each executable."""

_STARTED: Final = re.compile(rf"(?:^|[\s/'\"])({'|'.join(_STARTED_AS)})(?:\.py)?(?=[\s'\"]|$)")

_UNIT_NAMES: Final = {
    **_STARTED_AS,
    **dict.fromkeys(("redis", "valkey", "keydb"), "redis-server"),
    **dict.fromkeys(("mysql", "mariadb"), "mysqld"),
    "sentinel": "redis-sentinel",
    "garb": "garbd",
}
"""Heuristic: the program of each usual unit name."""

_UNIT: Final = re.compile(r"(.+?)(?:[-_]?\d+|@.*)?\.(?:service|container)")
"""A unit's name, without a port or an instance."""

_WITH_COMMAND_LINE_OPTIONS: Final = ("mysqld", "redis-server", "redis-sentinel", "consul")
"""The programs whose command line can set the options of their configuration file."""


def find_started_program(unit: Directive) -> str:
    """Return the program that a unit starts, such as ``redis-server``; empty if unknown.

    With ``--sentinel``, ``redis-server`` is a Sentinel (redis ``src/server.c``,
    ``checkForSentinelMode``).
    """
    command = unit.text("service", "execstart")
    match = _STARTED.search(command)
    if match is None:
        return ""

    program = _STARTED_AS[match[1]]
    is_sentinel = program == "redis-server" and "--sentinel" in command.split()
    return "redis-sentinel" if is_sentinel else program


def find_named_program(unit_name: str) -> str:
    """Return the program that a unit such as ``redis.service`` is named after; empty if unknown."""
    match = _UNIT.fullmatch(unit_name)
    return _UNIT_NAMES.get(match[1], "") if match else ""


def restarts_itself(unit: Directive) -> bool:
    """Return whether a unit's program restarts itself after a crash, regardless of ``Restart=``.

    ProxySQL's parent process restarts its child, except in the foreground or with
    ``--exit-on-error`` (``handleProcessRestart`` in ``src/main.cpp``). ProxySQL's packaged unit
    therefore has ``Restart=no``. mysqld_safe restarts mysqld in its last loop
    (``scripts/mysqld_safe.sh``).
    """
    flags = {*unit.text("service", "execstart").split()}
    if any(word.endswith("mysqld_safe") for word in flags):
        return True

    without_parent = {"-f", "--foreground", "-e", "--exit-on-error"}
    return find_started_program(unit) == "proxysql" and not flags & without_parent


def apply_unit_options(configs: Sequence[Config]) -> list[Config]:
    """Append the options in each unit's ``ExecStart=`` to the nearest files of its program.

    The options come last, because the command line overrides the file. The function is idempotent.
    """
    result = [*configs]
    units = [config for config in configs if config.program is SYSTEMD]
    for unit in units:
        name = find_started_program(unit.root)
        has_options = " -" in unit.root.text("service", "execstart")
        if name not in _WITH_COMMAND_LINE_OPTIONS or not has_options:
            continue

        nearest = find_nearest_files(unit, name, configs)
        if name == "consul":  # the files in a directory belong to one agent
            first_files = {
                PurePath(configs[index].name).parent: index for index in reversed(nearest)
            }
            nearest = list(first_files.values())

        command = start_command(unit.root.section("service"), "execstart")
        container = Container(unit.root, "", {}, start=command)
        for index in nearest:
            result[index] = _append_options(result[index], name, container)
    return result


def _append_options(config: Config, executable: str, container: Container) -> Config:
    """Return a configuration with those options of the start command that it lacks."""
    program = config.program
    read = program.in_container if executable == "mysqld" else program.from_command

    lines = list(config.root.inside)
    for options in read(container):
        lines.extend(line for line in options.inside if line not in config.root.inside)

    root = replace(config.root, inside=tuple(lines))
    return replace(config, root=root)


def find_nearest_files(unit: Config, program: str, configs: Sequence[Config]) -> list[int]:
    """Return the indices of the program's files that are nearest to its unit."""
    depths = {
        index: shared_path_depth(config.name, unit.name)
        for index, config in enumerate(configs)
        if config.program.started_as[:1] == (program,) and config.hosts == unit.hosts
    }
    greatest_depth = max(depths.values(), default=0)
    return [index for index, depth in depths.items() if depth == greatest_depth]


def apply_role_resets(configs: Sequence[Config]) -> list[Config]:
    """Mark each unit that makes Redis forget its role, and the nearest files of that server."""
    result = [*configs]
    for position, unit in enumerate(configs):
        if unit.program is not SYSTEMD or find_started_program(unit.root) != "redis-server":
            continue

        container = unit_as_container(unit)
        if reset := find_role_reset(container):
            server_files = find_nearest_files(unit, "redis-server", configs)
            for index in (position, *server_files):
                result[index] = replace(result[index], role_reset=reset)
    return result
