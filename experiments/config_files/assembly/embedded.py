"""Configuration embedded in Kubernetes manifests and in container definitions.

A ConfigMap or Secret holds whole files; a container has settings in its environment and command.
Both are converted to the file that the program would read, and keep their line numbers.

Sources: the Kubernetes API reference (ConfigMap, Secret, EnvVar); the Compose Specification
(``environment``).
"""

import base64
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.parsing import Parser, parse_lines, parse_plain
from sengu.experiments.config_files.assembly.programs import PROGRAMS_BY_PRECEDENCE
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.files import Text, lines_at
from sengu.experiments.config_files.programs.application.connections.connection import HOST_VARIABLE
from sengu.experiments.config_files.programs.application.connections.lines import (
    find_connections,
    is_auxiliary,
)
from sengu.experiments.config_files.programs.application.reader import APPLICATION_FILES
from sengu.experiments.spec.errors import Mark
from sengu.sim.encoding import decode_text

_INFRASTRUCTURE: Final = re.compile(
    "postgres|patroni|spilo|mysql|maria|percona|galera|redis|valkey|sentinel|orchestrator|router"
    "|proxy|bouncer|pgpool|backup|dump|init|setup|bootstrap|migrat|seed|monitor|adminer|pgadmin"
)
"""Heuristic: containers whose variables name a server because they run or maintain the store."""


@dataclass(frozen=True)
class EmbeddedConfig:
    """A file, or a container's settings, embedded in another file.

    Attributes:
        name: the name of the embedded file, or of the container.
        text: the content of the file; empty for a container.
        program: the program that the container runs.
        root: the container's settings, as directives.
        hosts: the container's host names.
        mark: the position at which the embedded configuration starts.
    """

    name: str
    mark: Mark
    text: str = ""
    program: ConfiguredProgram | None = None
    root: Directive | None = None
    hosts: tuple[str, ...] = ()

    def parse(self, lines: Sequence[str], parse: Parser = parse_plain) -> list[Config]:
        """Parse the embedded configuration; ``lines`` are the lines of the enclosing file."""
        if self.program and self.root:
            return [Config(self.program, self.mark.source, self.root, hosts=self.hosts)]

        text = scalar_lines(self.text, self.mark, lines)
        configs = parse_lines(text, self.name, parse)
        return [replace(config, hosts=self.hosts or config.hosts) for config in configs]


def scalar_lines(text: str, mark: Mark, lines: Sequence[str]) -> Text:
    """Return the lines of a YAML scalar. Each line of a literal block gets its own line number."""
    first = text.split("\n", 1)[0].strip()
    is_literal_block = mark.line < len(lines) and lines[mark.line].strip() == first
    if is_literal_block:  # its content starts on the line after the key
        mark = replace(mark, line=mark.line + 1)
    return lines_at(text, mark, numbered=is_literal_block)


def is_manifest(document: Directive) -> bool:
    """Return whether a document is a Kubernetes object."""
    return document.last("apiVersion") is not None and document.last("kind") is not None


def find_embedded(document: Directive) -> Iterator[EmbeddedConfig]:
    """Yield the files and the containers in a manifest."""
    entries = read_entries(document)
    variables = [(line.words[0], line) for line in entries if "\n" not in line.value.strip()]
    connections = [*_parse_connections(variables, document)]
    yield from connections

    used = {line.mark for embedded in connections if embedded.root for line in embedded.root.inside}
    for line in entries:
        content = line.value.strip()
        has_several_words = " " in content or "\n" in content
        if has_several_words and line.mark not in used:
            yield EmbeddedConfig(name=line.words[0], mark=line.mark, text=line.value)

    for line in document.everywhere():
        if line.words == ("containers",):
            container = Container(line, "", dict(read_environment(line)))
            yield from extract_settings(container, hosts=())
            yield from extract_connections(line)


def read_entries(document: Directive) -> list[Directive]:
    """Return the keys and values of a ConfigMap or a Secret."""
    is_encoded = document.text("kind") == "Secret"
    data = []
    for line in document.inside_of("data"):
        value = _decode_base64(line.value) if is_encoded else line.value
        data.append(replace(line, words=(line.words[0], value)))
    return [*data, *document.inside_of("stringData")]


def _decode_base64(encoded: str) -> str:
    try:
        return decode_text(base64.b64decode(encoded), errors="replace")
    except ValueError:
        return ""


def extract_settings(container: Container, hosts: tuple[str, ...]) -> Iterator[EmbeddedConfig]:
    """Yield the settings in a container's command and environment, for each program."""
    name = hosts[0] if hosts else "container"
    for program in PROGRAMS_BY_PRECEDENCE:
        for root in program.from_command(container):
            if root.words:  # a variable that holds a whole file
                yield EmbeddedConfig(name, root.mark, root.value, hosts=hosts)
            else:
                yield EmbeddedConfig(name, root.mark, program=program, root=root, hosts=hosts)


def extract_connections(
    container: Directive, local_hosts: Collection[str] = ()
) -> Iterator[EmbeddedConfig]:
    """Yield the database connections in a container's environment and command.

    ``local_hosts`` are the names of other containers on the same machine.
    """
    variables = list(read_environment(container))
    for key in ("command", "args"):
        variables.extend((key, line) for line in container.each(key))
    return _parse_connections(variables, container, local_hosts)


def _parse_connections(
    variables: Iterable[tuple[str, Directive]], owner: Directive, local_hosts: Collection[str] = ()
) -> Iterator[EmbeddedConfig]:
    """Yield the database connections found in these variables."""
    if is_auxiliary("".join(owner.words[:1])):
        return

    connections = find_connections((line.mark, f"{name}={line.value}") for name, line in variables)
    image = owner.text("image").rpartition("/")[2]
    owner_names = " ".join((*owner.words[:1], owner.text("name"), image))
    if _INFRASTRUCTURE.search(owner_names.lower()):
        connections = [line for line in connections if line.words[0] != HOST_VARIABLE]

    if connections:
        lines = tuple(_mark_local(line, local_hosts) for line in connections)
        root = Directive((), owner.mark, lines)
        yield EmbeddedConfig("container", owner.mark, program=APPLICATION_FILES, root=root)


def _mark_local(line: Directive, local_hosts: Collection[str]) -> Directive:
    """Mark a connection as ``near`` if all its hosts are on the same machine."""
    hosts = [host.partition(":")[0] for host in line.inside[0].words[1:]]
    is_near = bool(hosts) and all(host in local_hosts for host in hosts)
    if not is_near:
        return line

    marker = Directive(("near",), line.mark)
    return replace(line, inside=(*line.inside, marker))


def read_environment(
    container: Directive, key: str = "environment"
) -> Iterator[tuple[str, Directive]]:
    """Yield the variables of a mapping, of ``NAME=value`` items, or of ``name``/``value`` pairs."""
    for child in container.each(key):
        for line in child.inside:
            name = line.words[0]
            yield name, Directive((name, line.value), line.mark)
        if child.value:
            name, _, value = child.value.partition("=")
            yield name, Directive((name, value), child.mark)

    for child in container.each("env"):
        name_line = child.last("name")
        if name_line is None:
            continue

        name = name_line.value
        if value_line := child.last("value"):
            yield name, Directive((name, value_line.value), value_line.mark)
        else:
            yield name, Directive((name, ""), name_line.mark)
