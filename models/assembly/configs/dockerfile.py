"""What a Dockerfile gives its containers: base image, files, variables and the start command.

Source: the Dockerfile reference.
"""

from __future__ import annotations

import json
import os
import posixpath
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from sengu.models.assembly.configs.text import text_or_nothing
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.files import Files, Span, lines_at
from sengu.models.base.files.shell.interpreter import Shell


@dataclass
class Image:
    """An image; ``base`` is the reference of the public image that it is built on."""

    base: str = ""
    files: Files = field(default_factory=lambda: Files(text_or_nothing))
    variables: dict[str, Directive] = field(default_factory=dict)
    folder: str = "/"
    entrypoint: list[Span] = field(default_factory=list)
    command: list[Span] = field(default_factory=list)


def read_dockerfile(file: Path, context: Path, arguments: dict[str, str]) -> Image:
    """Return the image of the last stage; ``arguments`` override the defaults of ``ARG``."""
    image, stages = Image(), dict[str, Image]()
    shell = Shell(arguments, image.files)
    for keyword, rest, mark in _instructions(file):
        words = [word for part in _split(rest) for word in shell.expander.words(part)]
        if keyword == "FROM" and (names := [word for word in words if word[:2] != "--"]):
            image = stages[names[-1]] = stages.get(names[0]) or Image(names[0])
            shell.files = image.files
        elif keyword in ("ENV", "ARG") and words:
            is_old = "=" not in words[0]
            pairs = [(words[0], " ".join(words[1:]))] if is_old else map(_pair, words)
            for name, value in (
                pair for pair in pairs if keyword == "ENV" or pair[0] not in arguments
            ):
                shell.variables[name] = [value]
                image.variables |= (
                    {name: Directive((name, value), mark)} if keyword == "ENV" else {}
                )
        elif keyword == "WORKDIR" and words:
            image.folder = posixpath.normpath(posixpath.join(image.folder, words[0]))
        elif keyword in ("COPY", "ADD") and "--from" not in rest:
            _copy(image, context, _exec_form(rest) or [w for w in words if w[:2] != "--"])
        elif keyword == "RUN":
            shell.folder = image.folder
            shell.run(lines_at(rest, mark))
        elif keyword in ("ENTRYPOINT", "CMD"):
            start = [Span(word, mark) for word in _exec_form(rest) or ("sh", "-c", rest)]
            setattr(image, "command" if keyword == "CMD" else "entrypoint", start)
    return image


def _instructions(file: Path) -> Iterator[tuple[str, str, Mark]]:
    text = re.sub(r"(?m)^[ \t]*#.*$", r"\\", text_or_nothing(file))
    for found in re.finditer(r"(?m)^[ \t]*([A-Za-z]+)[ \t]+((?:.*\\[ \t]*\n)*.*)", text):
        mark = Mark(os.path.normpath(file), text.count("\n", 0, found.start()) + 1, 1)
        yield found[1].upper(), re.sub(r"\\[ \t]*\n", "", found[2]).strip(), mark


def _split(text: str) -> list[str]:
    return re.findall(r"""(?:"[^"]*"|'[^']*'|\S)+""", text)


def _pair(word: str) -> tuple[str, str]:
    name, _, value = word.partition("=")
    return name, value


def _exec_form(text: str) -> list[str]:
    try:
        return [*map(str, json.loads(text))] if text.startswith("[") else []
    except (ValueError, RecursionError):
        return []


def _copy(image: Image, context: Path, words: list[str]) -> None:
    for pattern in words[:-1]:
        target = posixpath.normpath(posixpath.join(image.folder, words[-1]))
        path = context / pattern.lstrip("/")
        for source in (
            sorted(path.parent.glob(path.name))
            if "*" in path.name.strip("*") + path.name[:1]
            else [path]
        ):
            is_renamed = "." in posixpath.basename(target) and not words[-1].endswith(("/", ".d"))
            into = target if is_renamed or os.path.isdir(source) else f"{target}/{source.name}"
            image.files.mounts.append((into.replace("//", "/"), os.path.normpath(source)))
