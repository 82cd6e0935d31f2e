"""Describe a systemd service as a container: its command, its hooks and its read-only paths.

Source: systemd.exec(5) and systemd.service(5) of systemd 252.
"""

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.base.containers import Container, Mount, start_command
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_enabled

_PROTECTED: Final = {
    **dict.fromkeys(("1", "yes", "true", "on"), ("/usr",)),
    "full": ("/usr", "/etc"),
    "strict": ("/",),
}
"""The directories that each value of ``ProtectSystem=`` makes read-only, except for ``/boot``."""

_READ_ONLY: Final = ("readonlypaths", "readonlydirectories")
_WRITABLE: Final = {
    **dict.fromkeys(("readwritepaths", "readwritedirectories", "bindpaths"), "/"),
    "configurationdirectory": "/etc",
    "statedirectory": "/var/lib",
    "cachedirectory": "/var/cache",
    "logsdirectory": "/var/log",
    "runtimedirectory": "/run",
}
"""The options that list writable paths, each with the directory that they are relative to."""


def unit_as_container(unit: Config, configs: Sequence[Config]) -> Container:
    """Return the service of a unit, together with its drop-ins among ``configs``."""
    files = _list_unit_files(unit, configs)
    lines = [*file.root.inside_of("service") for file in files]
    service = Directive(("service",), unit.root.mark, tuple(lines))
    mounts = [*_list_mounts(service)]

    def build(line: Directive) -> Container:
        command = replace(line, words=("command", line.value.lstrip("-+!:")))
        start = start_command(replace(service, inside=(command,)), "command")
        directory = service.text("workingdirectory").lstrip("-") or "/"
        return Container(service, "", {}, directory=directory, start=start, mounts=mounts)

    main = build(service.section("execstart"))
    hooks = _list_lines(service, "execstartpre") + _list_lines(service, "execstartpost")
    return replace(main, before=[build(hook) for hook in hooks])


def _list_unit_files(unit: Config, configs: Sequence[Config]) -> list[Config]:
    """Return a unit's main file and its drop-ins, in the order in which systemd reads them."""
    same_unit = [
        config
        for config in configs
        if config.program is SYSTEMD
        and config.hosts == unit.hosts
        and _unit_name(config) == _unit_name(unit)
    ]

    # Each host may have a copy of each file.
    nearest_first = sorted(same_unit, key=lambda file: -shared_path_depth(file.name, unit.name))
    by_name: dict[tuple[bool, str], Config] = {}
    for file in (unit, *nearest_first):
        key = (_is_drop_in(file), PurePath(file.name).name)
        by_name.setdefault(key, file)
    return [by_name[key] for key in sorted(by_name)]


def _is_drop_in(file: Config) -> bool:
    return PurePath(file.name).parent.name.endswith(".service.d")


def _unit_name(file: Config) -> str:
    path = PurePath(file.name)
    return path.parent.stem if _is_drop_in(file) else path.name


def _list_lines(service: Directive, option: str) -> list[Directive]:
    """Return the lines of a list option; an empty value clears the earlier ones."""
    lines: list[Directive] = []
    for line in service.each(option):
        if line.value:
            lines.append(line)
        else:
            lines.clear()
    return lines


def _list_mounts(service: Directive) -> Iterator[Mount]:
    protection = service.section("protectsystem")
    dynamic_user = service.last("dynamicuser")
    if dynamic_user and is_enabled(dynamic_user):
        protection = replace(dynamic_user, words=("protectsystem", "strict"))
    for path in _PROTECTED.get(protection.value.lower(), ()):
        yield Mount(path, protection.mark, path, is_read_only=True)

    for option in (*_READ_ONLY, *_WRITABLE):
        for line in _list_lines(service, option):
            for word in line.value.split():
                name = word.strip("\"'").lstrip("-+")
                path = posixpath.normpath(posixpath.join(_WRITABLE.get(option, "/"), name))
                yield Mount(path, line.mark, path, is_read_only=option in _READ_ONLY)
