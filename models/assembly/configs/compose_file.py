"""A Compose file as Docker resolves it: with its override file, ``extends`` and ``.env``.

Source: the Compose Specification (``extends``, ``links``, interpolation and merging).
"""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.processes import interpolated, overlaid
from sengu.models.assembly.configs.text import text_or_nothing
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import read_yaml
from sengu.models.base.files.shell.files import Text

_ASSIGNMENT: Final = re.compile(r"^(?:export )?\s*(\w+)\s*[=:]\s*(.*)$")
_SCALE: Final = re.compile(r"(?:--scale[ =]|compose scale |(?<=\d ))([\w-]+)=(\d{1,2})\b")


def is_compose(document: Directive) -> bool:
    """Whether the file is a Docker Compose or Swarm file."""
    keys = ("image", "build", "extends")
    return any(service.last(key) for service in _services(document) for key in keys)


def _services(document: Directive) -> Sequence[Directive]:
    """The entries of ``services``; in version 1 of the format they stand at the top level."""
    is_old = "compose" in Path(document.mark.source).name and not document.last("services")
    return document.inside if is_old else document.inside_of("services")


class ComposeFile:
    """The services of a Compose file.

    Attributes:
        entries: the services, merged and interpolated.
        files: in-memory files of the Docker host.
        inputs: the further Compose files that were read.
        builds: the ``build`` section of each image that a service builds.
        aliases: the service behind each unambiguous link or network alias.
    """

    def __init__(
        self, document: Directive, lines: Sequence[str], files: Mapping[str, Text]
    ) -> None:
        path = Path(document.mark.source)
        self.lines, self.files, self.folder = lines, files, path.parent
        self.inputs = [path.with_name(f"{path.stem}.override{path.suffix}")]
        examples = (".env.example", ".env.sample", ".env.template", ".env.dist")
        found = (read_env_file(self.folder / name) for name in (".env", *examples))
        self.values = {name: line.value for name, line in next(filter(None, found), {}).items()}
        more = self._read(self.inputs[0]).inside_of("services")
        self.document = document = interpolated(document, self.values)
        entries = {entry.words[0]: self._extended(entry) for entry in _services(document)}
        for entry in more:
            name = entry.words[0]
            entries[name] = _overridden(entries[name], entry) if name in entries else entry
        self.entries = [*entries.values()]
        self.builds = {e.text("image"): build for e in self.entries if (build := e.last("build"))}
        pairs = {
            (alias, owner)
            for entry in self.entries
            for owner, alias in (
                *(link.partition(":")[::2] for link in entry.values("links")),
                *((entry.words[0], alias) for alias in in_networks(entry, "aliases")),
            )
        }
        owners = Counter(alias for alias, _ in pairs)
        self.aliases = {alias: owner for alias, owner in sorted(pairs) if owners[alias] == 1}

    @cached_property
    def scaled(self) -> dict[str, tuple[str, str]]:
        """The first count that a Makefile or script gives a service, with that file."""
        patterns = ("[Mm]akefile", "*.sh")
        files = (file for pattern in patterns for file in sorted(self.folder.glob(pattern)))
        found = [
            (name, (count, file.name))
            for file in files
            for line in text_or_nothing(file).split("\n")
            for name, count in (_SCALE.findall(line) if "scale" in line else ())
            if int(count) > 1
        ]
        return dict(reversed(found))

    def _read(self, file: Path) -> Directive:
        try:
            return interpolated(
                read_yaml(text_or_nothing(file), os.path.normpath(file)), self.values
            )
        except SpecError:
            return Directive((), Mark(str(file), 1, 1))

    def _extended(self, entry: Directive) -> Directive:
        if (extends := entry.last("extends")) is None:
            return entry
        self.inputs += [self.folder / file for file in extends.values("file")]
        other = self._read(self.inputs[-1]) if extends.last("file") else self.document
        base = other.section("services", extends.value or extends.text("service"))
        return replace(_overridden(base, entry), words=entry.words, mark=entry.mark)


def _overridden(entry: Directive, more: Directive) -> Directive:
    replaced = [key for key in ("command", "entrypoint") if more.last(key)]
    kept = tuple(line for line in entry.inside if line.words[0] not in replaced)
    return overlaid(replace(entry, inside=kept), more)


def in_networks(entry: Directive, key: str) -> Iterator[str]:
    """Yield the values of a key, such as ``aliases``, in all networks of a service."""
    return (word for network in entry.inside_of("networks") for word in network.values(key))


def read_env_file(file: Path) -> dict[str, Directive]:
    """The variables of an env file; none if there is no file."""
    found = {}
    for number, line in enumerate(text_or_nothing(file).split("\n"), 1):
        if pair := _ASSIGNMENT.match(line):
            value = pair[2].partition(" #")[0].strip().strip("\"'")
            found[pair[1]] = Directive((pair[1], value), Mark(os.path.normpath(file), number, 1))
    return found
