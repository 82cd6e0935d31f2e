"""Read a Dockerfile: its base image, files, variables and start command.

Source: the Dockerfile reference.
"""

import json
import os
import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.files import Files, Span, lines_at
from sengu.experiments.config_files.base.shell.interpreter import Shell
from sengu.experiments.spec.errors import Mark

_COMMENT: Final = re.compile(r"(?m)^[ \t]*#.*$")
_CONTINUATION: Final = re.compile(r"\\[ \t]*\n")
_INSTRUCTION: Final = re.compile(
    rf"(?m)^[ \t]*(?P<keyword>[A-Za-z]+)[ \t]+(?P<rest>(?:.*{_CONTINUATION.pattern})*.*)"
)
_WORD: Final = re.compile(r"""(?:"[^"]*"|'[^']*'|\S)+""")
_HARMLESS: Final = (
    "EXPOSE",
    "USER",
    "LABEL",
    "MAINTAINER",
    "VOLUME",
    "HEALTHCHECK",
    "STOPSIGNAL",
    "SHELL",
)
_EVALUATED: Final = ("FROM", "ENV", "ARG", "WORKDIR", "COPY", "ADD", "RUN", "ENTRYPOINT", "CMD")
_OPAQUE: Final = re.compile(r"""<<-?["']?\w|(?:--from=|https?://).*\.(?:conf|cnf|cfg|ya?ml|sh)\b""")
"""A here-document, or a configuration file or script from another image or a URL."""


@dataclass
class Image:
    """A container image.

    Attributes:
        base: the reference of the public image that this image is built on.
        skipped: the instructions that were not evaluated, each with its position.
    """

    base: str = ""
    files: Files = field(default_factory=lambda: Files(read_text_or_empty))
    variables: dict[str, Directive] = field(default_factory=dict)
    directory: str = "/"
    entrypoint: list[Span] = field(default_factory=list)
    command: list[Span] = field(default_factory=list)
    skipped: list[tuple[str, Mark]] = field(default_factory=list)


def read_dockerfile(file: Path, context: Path, arguments: dict[str, str]) -> Image:
    """Return the image of the last stage; ``arguments`` override the defaults of ``ARG``."""
    image = Image()
    stages: dict[str, Image] = {}
    shell = Shell(arguments, image.files)

    for keyword, rest, mark in _parse_instructions(file):
        words = [*shell.expander.expand_words(part) for part in _WORD.findall(rest)]
        operands = [word for word in words if not word.startswith("--")]
        if keyword not in (*_EVALUATED, *_HARMLESS) or _OPAQUE.search(rest):
            image.skipped.append((f"the instruction {keyword}", mark))

        if keyword == "FROM" and operands:
            # FROM base AS stage
            base = operands[0]
            stage = operands[-1]
            image = stages.get(base) or Image(base)
            stages[stage] = image
            shell.files = image.files
        elif keyword == "ENV" and words:
            for name, value in _parse_assignments(words):
                shell.assign(name, [value])
                shell.export(name)
                image.variables[name] = Directive((name, value), mark)
        elif keyword == "ARG" and words:
            for name, value in _parse_assignments(words):
                if name not in arguments and (value or name not in shell.variables):
                    shell.assign(name, [value])
                    shell.export(name)
        elif keyword == "WORKDIR" and words:
            image.directory = posixpath.normpath(posixpath.join(image.directory, words[0]))
        elif keyword in ("COPY", "ADD") and "--from" not in rest:
            _copy(image, context, _parse_exec_form(rest) or operands)
        elif keyword == "RUN":
            shell.directory = image.directory
            with shell.subshell():
                shell.run(lines_at(rest, mark))
        elif keyword == "ENTRYPOINT":
            image.entrypoint = _parse_command(rest, mark)
        elif keyword == "CMD":
            image.command = _parse_command(rest, mark)

    return image


def _parse_command(text: str, mark: Mark) -> list[Span]:
    """Return the words of a command in exec form or shell form."""
    words = _parse_exec_form(text) or ["sh", "-c", text]
    return [Span(word, mark) for word in words]


def _parse_instructions(file: Path) -> Iterator[tuple[str, str, Mark]]:
    """Yield the keyword, arguments and position of each instruction."""
    # Replace each comment with a continuation: a comment may be inside an instruction, and line
    # numbers must not change.
    text = _COMMENT.sub(r"\\", read_text_or_empty(file))
    for match in _INSTRUCTION.finditer(text):
        line_number = text.count("\n", 0, match.start()) + 1
        mark = Mark(os.path.normpath(file), line_number, 1)
        arguments = _CONTINUATION.sub("", match["rest"]).strip()
        yield match["keyword"].upper(), arguments, mark


def _parse_assignments(words: list[str]) -> Iterator[tuple[str, str]]:
    """Yield the names and values of ``A=1 B=2``, or of the legacy form ``A 1``."""
    if "=" not in words[0]:
        yield words[0], " ".join(words[1:])
        return

    for word in words:
        name, _, value = word.partition("=")
        yield name, value


def _parse_exec_form(text: str) -> list[str]:
    """Return the words of ``["a", "b"]``; empty for the shell form."""
    if not text.startswith("["):
        return []
    try:
        return [str(word) for word in json.loads(text)]
    except ValueError, RecursionError:
        return []


def _copy(image: Image, context: Path, words: list[str]) -> None:
    """Mount the sources of a ``COPY`` instruction at the destination, which is the last word."""
    if not words:
        return

    *patterns, last_word = words
    target = posixpath.normpath(posixpath.join(image.directory, last_word))
    is_renamed = "." in posixpath.basename(target) and not last_word.endswith(("/", ".d"))

    for pattern in patterns:
        path = context / pattern.lstrip("/")
        name = re.sub(r"\*+", "*", path.name)  # pathlib rejects ** inside a name
        sources = sorted(path.parent.glob(name)) if "*" in name else [path]
        for source in sources:
            if is_renamed or os.path.isdir(source):
                destination = target
            else:
                destination = f"{target}/{source.name}"
            image.files.mounts.append((destination.replace("//", "/"), os.path.normpath(source)))
