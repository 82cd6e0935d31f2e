"""Configuration embedded in Kubernetes manifests and in the settings of containers.

A ConfigMap or a Secret holds whole files. A container has settings in its environment or in its
command. Each is given as the file that the program itself would read, at the lines where it stands.

Sources: Kubernetes' API reference (ConfigMap, Secret, EnvVar); the Compose Specification
(``environment``, interpolation).
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from sengu.models.application.config import APPLICATION_FILES
from sengu.models.application.connections.lines import connections_in, is_auxiliary
from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.parsing import Parser, parse_lines, parse_plain
from sengu.models.assembly.configs.programs import IN_ORDER
from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.shell.files import Text, lines_at


@dataclass(frozen=True)
class EmbeddedConfig:
    """A file or a container's settings inside another file.

    Attributes:
        name: of the file inside, or of the container.
        text: of the file, where it is one.
        program: the one that a container runs.
        root: its settings, as directives.
        hosts: what others call the container.
        mark: where it begins.
    """

    name: str
    mark: Mark
    text: str = ""
    program: ConfiguredProgram | None = None
    root: Directive | None = None
    hosts: tuple[str, ...] = ()

    def parse(self, lines: Sequence[str], parse: Parser = parse_plain) -> list[Config]:
        """Return its configurations; ``lines`` are those of the file around it."""
        if self.program and self.root:
            return [Config(self.program, self.mark.source, self.root, (), self.hosts)]
        found = parse_lines(block_at(self.text, self.mark, lines), self.name, parse)
        return [replace(config, hosts=self.hosts or config.hosts) for config in found]


def block_at(text: str, mark: Mark, lines: Sequence[str]) -> Text:
    """Return the lines of a YAML scalar; those of a literal block have their own numbers."""
    first = text.split("\n", 1)[0].strip()
    in_place = mark.line < len(lines) and lines[mark.line].strip() == first
    return lines_at(text, replace(mark, line=mark.line + in_place), numbered=in_place)


def is_manifest(document: Directive) -> bool:
    """Whether it is an object of Kubernetes."""
    return document.last("apiVersion") is not None and document.last("kind") is not None


def find_embedded(document: Directive) -> Iterator[EmbeddedConfig]:
    """Yield the files and the containers in a manifest."""
    entries = entries_of(document)
    variables = [(line.words[0], line) for line in entries if "\n" not in line.value.strip()]
    connected = [*_connections(variables, document)]
    yield from connected
    used = {line.mark for held in connected if held.root for line in held.root.inside}
    yield from (
        EmbeddedConfig(line.words[0], line.mark, line.value)
        for line in entries
        if line.mark not in used and " " in line.value.strip().replace("\n", " ")
    )
    for line in document.everywhere():
        if line.words == ("containers",):
            yield from settings_of(Container(line, "", dict(environment_of(line))), ())
            yield from connections_of(line)


def entries_of(document: Directive) -> list[Directive]:
    """Return the keys and values of a ConfigMap or a Secret."""
    decode = _plain if document.text("kind") == "Secret" else str
    data = (
        replace(line, words=(line.words[0], decode(line.value)))
        for line in document.inside_of("data")
    )
    return [*data, *document.inside_of("stringData")]


def _plain(encoded: str) -> str:
    try:
        return base64.b64decode(encoded).decode("utf-8", "replace")
    except ValueError:
        return ""


def settings_of(container: Container, hosts: tuple[str, ...]) -> Iterator[EmbeddedConfig]:
    """Yield the settings of each program that the container has some of."""
    name = hosts[0] if hosts else "container"
    for program in IN_ORDER:
        for found in program.from_command(container):
            if found.words:  # a variable that holds a whole file
                yield EmbeddedConfig(name, found.mark, found.value, hosts=hosts)
            else:
                yield EmbeddedConfig(name, found.mark, program=program, root=found, hosts=hosts)


def connections_of(container: Directive, near: Collection[str] = ()) -> Iterator[EmbeddedConfig]:
    """Yield the connections in a container's environment and command; ``near``: its neighbours."""
    words = ((key, line) for key in ("command", "args") for line in container.each(key))
    return _connections((*environment_of(container), *words), container, near)


def _connections(
    variables: Iterable[tuple[str, Directive]], about: Directive, near: Collection[str] = ()
) -> Iterator[EmbeddedConfig]:
    """Yield the database connections in variables; ``near``: hosts on the same machine."""
    if is_auxiliary("".join(about.words[:1])):
        return
    found = connections_in((line.mark, f"{name}={line.value}") for name, line in variables)
    if found:
        root = Directive((), about.mark, tuple(_placed(line, near) for line in found))
        yield EmbeddedConfig("container", about.mark, program=APPLICATION_FILES, root=root)


def _placed(line: Directive, near: Collection[str]) -> Directive:
    """A connection that says so if it leads to its own machine."""
    hosts = [host.partition(":")[0] for host in line.inside[0].words[1:]]
    is_near = bool(hosts) and all(host in near for host in hosts)
    return (
        replace(line, inside=(*line.inside, Directive(("near",), line.mark))) if is_near else line
    )


def environment_of(about: Directive, key: str = "environment") -> Iterator[tuple[str, Directive]]:
    """Each variable with its value: a mapping, ``NAME=value``, or ``name:`` and ``value:``."""
    for child in about.each(key):
        pairs = [(line.words[0], line.value, line.mark) for line in child.inside]
        if child.value:
            name, _, value = child.value.partition("=")
            pairs.append((name, value, child.mark))
        for name, value, mark in pairs:
            yield name, Directive((name, value), mark)
    for child in about.each("env"):
        name_, value_ = child.last("name"), child.last("value")
        if name_ is not None:
            text = value_.value if value_ else ""
            yield name_.value, Directive((name_.value, text), (value_ or name_).mark)
