"""Parse the own file of a program: a plain one, a template, or one that a script writes."""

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
from sengu.models.assembly.configs.programs import SYSTEMD, is_guess, is_unit, program_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import read_documents
from sengu.models.base.files.placeholders import strip_template, trim_blocks
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.shell.files import Text, joined, lines_at
from sengu.models.consul_template.config import CONSUL_TEMPLATE_FILES, HOSTS_TEMPLATES
from sengu.models.etcd.config import ETCD_FILES
from sengu.models.mysqlfailover.config import MYSQLFAILOVER_FILES
from sengu.models.patroni.config import PATRONI_FILES

Parser = Callable[[str, str], list[Config]]
"""Takes a text and the name of its file."""

_Read = list[tuple[Directive, Directive | None]]
"""Parsed files, each with its variant that includes a template's conditional lines."""

_WITH_TEMPLATES: Final = (CONSUL_TEMPLATE_FILES, HOSTS_TEMPLATES)
"""Programs whose own syntax has template tags."""


def parse_plain(text: str, name: str) -> list[Config]:
    """Detect the program of a text, and parse it; nothing if it is of none."""
    program = program_of(text, name)
    return parse_detected(program, text, name) if program else []


def parse_lines(lines: Text, name: str, parse: Parser = parse_plain) -> list[Config]:
    """Parse a file that exists only in memory; each directive gets the place of its line."""
    if not lines:
        return []
    source = lines[0].mark.source
    own = str(Path(source).with_name(Path(name).name or "file")) if Path(source).name else name

    def moved(line: Directive) -> Directive:
        mark = line.mark
        if mark.source == own:
            origin = lines[min(max(mark.line, 1), len(lines)) - 1].mark
            mark = replace(origin, column=mark.column)
        return Directive(line.words, mark, tuple(map(moved, line.inside)))

    return [
        replace(
            config,
            name=source,
            root=moved(config.root),
            perhaps=config.perhaps and moved(config.perhaps),
            unread=tuple(note.replace(f"{own}:", f"{source}:") for note in config.unread),
        )
        for config in parse(joined(lines), own)
    ]


def parse_synthetic(program: ConfiguredProgram, text: str, mark: Mark) -> tuple[Directive, ...]:
    """Parse the settings that an operator, image or role implies, all lines at one place."""
    found = parse_lines(lines_at(text, mark), "pod", partial(parse_as, program))
    return tuple(line for config in found for line in config.root.inside)


def parse_detected(program: ConfiguredProgram, text: str, name: str) -> list[Config]:
    """Parse a text whose program was detected by its content."""
    try:
        found = parse_as(program, text, name)
    except SpecError:
        if is_guess(program, text):
            return []
        raise
    if program in (SYSTEMD, MYSQLFAILOVER_FILES) and is_unit(text):
        further = APPLICATION_FILES if program is SYSTEMD else SYSTEMD  # what it starts, or itself
        found += parse_as(ETCD_FILES, text, name) if "initial-cluster" in text else []
        return [*found, *(config for config in parse_as(further, text, name) if config.root.inside)]
    if program is APPLICATION_FILES:  # many speak of databases without a way to one
        return [config for config in found if (config.perhaps or config.root).inside]
    return found


def parse_as(program: ConfiguredProgram, text: str, name: str) -> list[Config]:
    """The configurations of a text whose program is known."""
    if program in _WITH_TEMPLATES or not (template := strip_template(text).template):
        read: _Read = [(root, None) for root in _roots(program, text, name)]
        unread: list[str] = []
    else:
        read = _of_any_branch(program, text, name)
        unread = [f"{name}:{template}: {TEMPLATE_NOTE}"]
    found = []
    for root, perhaps in read:
        include = Includes(program, [Path(name)])
        whole = include.into(root, Path(name).parent)
        found.append(Config(program, name, whole, (*unread, *include.unread), perhaps=perhaps))
    return found


def _of_any_branch(program: ConfiguredProgram, template: str, name: str) -> _Read:
    """Parse a template twice: without its conditional lines, and with all of them."""
    for text in (template, trim_blocks(template)):
        try:
            roots = _roots(program, strip_template(text).text, name)
        except SpecError as error:
            wrong = error
            continue
        more: list[Directive] = []
        with contextlib.suppress(SpecError):  # both branches of a condition may not go together
            more = _roots(program, strip_template(text, perhaps=True).text, name)
        return [*zip_longest(roots, more[: len(roots)])]
    reason = f"a template that is broken or leaves too much open: {wrong.message.partition(';')[0]}"
    raise SpecError(name, wrong.line, wrong.column, f"{reason}; give the file that it makes")


def _roots(program: ConfiguredProgram, text: str, name: str) -> list[Directive]:
    return read_documents(text, name) if program is PATRONI_FILES else [program.read(text, name)]
