"""Parse a program's own file: plain, a template, or written by a script."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from pathlib import Path
from typing import Final

from sengu.models.application.config import APPLICATION_FILES
from sengu.models.assembly.configs.config import TEMPLATE_NOTE, Config
from sengu.models.assembly.configs.includes import Includes
from sengu.models.assembly.configs.programs import SYSTEMD, is_unit, is_weak_match, program_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import read_documents
from sengu.models.base.files.placeholders import strip_template, trim_blocks
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.shell.files import Text, join_lines, lines_at
from sengu.models.consul_template.config import CONSUL_TEMPLATE_FILES, HOSTS_TEMPLATES
from sengu.models.etcd.config import ETCD_FILES
from sengu.models.mysqlfailover.config import MYSQLFAILOVER_FILES
from sengu.models.patroni.config import PATRONI_FILES

Parser = Callable[[str, str], list[Config]]
"""A function that parses a text, given the name of its file."""

_ParsedFiles = list[tuple[Directive, Directive | None]]
"""Parsed files, each with its variant that includes a template's conditional lines."""

_WITH_TEMPLATES: Final = (CONSUL_TEMPLATE_FILES, HOSTS_TEMPLATES)
"""Programs whose own syntax has template tags."""


def parse_plain(text: str, name: str) -> list[Config]:
    """Detect the program of a text and parse it; empty if no program matches."""
    program = program_of(text, name)
    return parse_detected(program, text, name) if program else []


def parse_lines(lines: Text, name: str, parse: Parser = parse_plain) -> list[Config]:
    """Parse an in-memory file. Each directive gets the position that its line came from."""
    if not lines:
        return []
    source = lines[0].mark.source
    virtual_name = (
        str(Path(source).with_name(Path(name).name or "file")) if Path(source).name else name
    )

    def relocate(line: Directive) -> Directive:
        mark = line.mark
        if mark.source == virtual_name:
            origin = lines[min(max(mark.line, 1), len(lines)) - 1].mark
            mark = replace(origin, column=mark.column)
        return Directive(line.words, mark, tuple(map(relocate, line.inside)))

    return [
        replace(
            config,
            name=source,
            root=relocate(config.root),
            perhaps=config.perhaps and relocate(config.perhaps),
            unread=tuple(note.replace(f"{virtual_name}:", f"{source}:") for note in config.unread),
        )
        for config in parse(join_lines(lines), virtual_name)
    ]


def parse_synthetic(program: ConfiguredProgram, text: str, mark: Mark) -> tuple[Directive, ...]:
    """Parse the settings that an operator, image or role implies, all at one position."""
    configs = parse_lines(lines_at(text, mark), "pod", partial(parse_as, program))
    return tuple(line for config in configs for line in config.root.inside)


def parse_detected(program: ConfiguredProgram, text: str, name: str) -> list[Config]:
    """Parse a text whose program was detected by its content."""
    try:
        configs = parse_as(program, text, name)
    except SpecError:
        if is_weak_match(program, text):
            return []
        raise
    if program in (SYSTEMD, MYSQLFAILOVER_FILES) and is_unit(text):
        other_program = (
            APPLICATION_FILES if program is SYSTEMD else SYSTEMD
        )  # the program that it starts, or the unit
        configs += parse_as(ETCD_FILES, text, name) if "initial-cluster" in text else []
        return [
            *configs,
            *(config for config in parse_as(other_program, text, name) if config.root.inside),
        ]
    if program is APPLICATION_FILES:  # many mention a database without connecting to it
        return [config for config in configs if (config.perhaps or config.root).inside]
    return configs


def parse_as(program: ConfiguredProgram, text: str, name: str) -> list[Config]:
    """Parse a text whose program is known."""
    if program in _WITH_TEMPLATES or not (template := strip_template(text).template):
        read: _ParsedFiles = [(root, None) for root in _parse_roots(program, text, name)]
        unread: list[str] = []
    else:
        read = _parse_template(program, text, name)
        unread = [f"{name}:{template}: {TEMPLATE_NOTE}"]
    configs = []
    for root, perhaps in read:
        include = Includes(program, [Path(name)])
        inlined = include.inline(root, Path(name).parent)
        configs.append(Config(program, name, inlined, (*unread, *include.unread), perhaps=perhaps))
    return configs


def _parse_template(program: ConfiguredProgram, template: str, name: str) -> _ParsedFiles:
    """Parse a template twice: without its conditional lines, and with all of them."""
    for text in (template, trim_blocks(template)):
        try:
            roots = _parse_roots(program, strip_template(text).text, name)
        except SpecError as error:
            last_error = error
            continue
        full_roots: list[Directive] = []
        with contextlib.suppress(SpecError):  # both branches of a condition may conflict
            full_roots = _parse_roots(
                program, strip_template(text, keep_conditionals=True).text, name
            )
        return [*zip_longest(roots, full_roots[: len(roots)])]
    problem = last_error.message.partition(";")[0]
    reason = f"a template that is invalid or has too many unknowns: {problem}"
    raise SpecError(name, last_error.line, last_error.column, f"{reason}; pass the rendered file")


def _parse_roots(program: ConfiguredProgram, text: str, name: str) -> list[Directive]:
    return read_documents(text, name) if program is PATRONI_FILES else [program.read(text, name)]
