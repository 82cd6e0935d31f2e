"""Describe a systemd service as a container: its command, its hooks and its read-only paths.

Source: systemd.exec(5) and systemd.service(5) of systemd 252.
"""

import posixpath
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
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


def unit_as_container(unit: Config) -> Container:
    """Return the service of a unit."""
    service = Directive(("service",), unit.root.mark, unit.root.inside_of("service"))
    mounts = [*_list_mounts(service)]

    def build(line: Directive) -> Container:
        command = replace(line, words=("command", line.value.lstrip("-+!:")))
        start = start_command(replace(service, inside=(command,)), "command")
        directory = service.text("workingdirectory").lstrip("-") or "/"
        return Container(service, "", {}, directory=directory, start=start, mounts=mounts)

    main = build(service.section("execstart"))
    hooks = (*service.each("execstartpre"), *service.each("execstartpost"))
    return replace(main, before=[build(hook) for hook in hooks])


def _list_mounts(service: Directive) -> Iterator[Mount]:
    protection = service.section("protectsystem")
    dynamic_user = service.last("dynamicuser")
    if dynamic_user and is_enabled(dynamic_user):
        protection = replace(dynamic_user, words=("protectsystem", "strict"))
    for path in _PROTECTED.get(protection.value.lower(), ()):
        yield Mount(path, protection.mark, path, is_read_only=True)

    for option in (*_READ_ONLY, *_WRITABLE):
        for line in service.each(option):
            for word in line.value.split():
                name = word.strip("\"'").lstrip("-+")
                path = posixpath.normpath(posixpath.join(_WRITABLE.get(option, "/"), name))
                yield Mount(path, line.mark, path, is_read_only=option in _READ_ONLY)
