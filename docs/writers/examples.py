"""Run the examples of a page as a reader would, and paste their output and figures into it.

The info string of a fenced block says what it is:

- ``yaml NAME.yaml``, ``csv NAME.csv``: a file to save;
- ``python``: code that continues the page's earlier blocks, but not ``python skip``;
- ``sh``: commands, of which those that begin with ``sengu`` are run, but not in ``sh skip``;
- ``text output``: the output of the block above it. ``text output PATTERN`` keeps the lines
  that match a regular expression, ``head=N`` the first N lines, and ``from=PATTERN`` the paragraph
  that matches and the next one, such as a caption and its table. ``match=PATTERN`` keeps
  each match, which may span lines.

A PNG file that a command writes is copied to ``docs/images`` if the page shows one of that name.
"""

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import chdir, redirect_stdout
from io import StringIO
from itertools import dropwhile, islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

lazy from PIL import Image

from docs.writers.markdown import BLOCK, LINK, ROOT, fenced

_GUIDES: Final = ("assessing", "tutorial", "gallery", "python", "comparing", "profiles", "studies")
PAGES: Final = {
    "readme": ROOT / "README.md",
    **{name: ROOT / f"docs/{name}.md" for name in _GUIDES},
}
_DESIGNS: Final = ROOT / "docs/designs.md"
"""The page whose files the other pages may use."""

_FAILURES: Final = ("Traceback", "sengu: internal error", "sengu: a worker process")
_COLUMNS: Final = "100"
# Figures have few flat colours: a palette makes the file a third of its size.
_COLOURS: Final = 256


class Command(NamedTuple):
    """The arguments of a ``sengu`` command, and the file that its output is redirected to."""

    arguments: list[str]
    target: str | None


def parse_commands(script: str) -> Iterator[Command]:
    """Yield the ``sengu`` commands of a shell block."""
    for line in script.replace("\\\n", " ").splitlines():
        words = shlex.split(line, comments=True)
        if words[:1] == ["sengu"]:
            yield Command(words[1:-2], words[-1]) if ">" in words else Command(words[1:], None)


def save_files(text: str, directory: Path) -> None:
    """Save the files shown on a page, concatenating blocks that have the same name."""
    for block in BLOCK.finditer(text):
        if named := re.fullmatch(r"(?:yaml|csv) (\S+\.\w+)", block["info"]):
            with (directory / named[1]).open("a", encoding="utf-8") as file:
                file.write(block["text"])


def run_examples(text: str, directory: Path) -> str:
    """Run a page's commands in ``directory``, and return the page with their current output."""
    save_files(_DESIGNS.read_text(encoding="utf-8"), directory)
    save_files(text, directory)
    names: dict[str, object] = {}
    printed = ""

    def update(block: re.Match[str]) -> str:
        nonlocal printed
        if block["info"] == "sh":
            printed = "".join(_run(command, directory) for command in parse_commands(block["text"]))
        elif block["info"] == "python":
            printed = _run_python(block["text"], names, directory)
        elif block["info"].startswith("text output"):
            selector = block["info"].removeprefix("text output").strip()
            return fenced(block["info"], _select_excerpt(printed, selector))
        return block[0]

    return BLOCK.sub(update, text)


def write(page: Path) -> None:
    """Update the output and the figures of a page."""
    with TemporaryDirectory() as directory:
        text = run_examples(page.read_text(encoding="utf-8"), Path(directory))
        page.write_text(text, encoding="utf-8")
        for link in LINK.finditer(text):
            image = page.parent / link["target"]
            if image.suffix == ".png" and (drawn := Path(directory) / image.name).exists():
                _compress_image(drawn, image)


def _run(command: Command, directory: Path) -> str:
    process = subprocess.run(
        [sys.executable, "-m", "sengu", *command.arguments],
        cwd=directory,
        env={**os.environ, "COLUMNS": _COLUMNS},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if has_failed(process):
        raise RuntimeError(f"sengu {shlex.join(command.arguments)}: {process.stderr}")
    if command.target is None:
        return process.stdout
    (directory / command.target).write_text(process.stdout, encoding="utf-8")
    return ""


def _run_python(code: str, names: dict[str, object], directory: Path) -> str:
    with chdir(directory), redirect_stdout(StringIO()) as printed:
        exec(code, names)
    return printed.getvalue()


def has_failed(process: subprocess.CompletedProcess[str]) -> bool:
    """Return whether a command ended without a result. Exit code 1 may only report a finding."""
    if process.returncode not in (0, 1):
        return True
    return any(sign in process.stderr for sign in _FAILURES)


def _select_excerpt(printed: str, selector: str) -> str:
    lines = [line.rstrip() for line in printed.splitlines()]
    if selector.startswith("head="):
        lines = lines[: int(selector.removeprefix("head="))]
    elif selector.startswith("match="):
        matches = re.finditer(selector.removeprefix("match="), printed, re.MULTILINE)
        lines = [line.rstrip() for line in "".join(match[0] for match in matches).splitlines()]
    elif selector.startswith("from="):
        paragraphs = "\n".join(lines).split("\n\n")
        pattern = re.compile(selector.removeprefix("from="))
        rest = dropwhile(lambda paragraph: not pattern.search(paragraph), paragraphs)
        lines = "\n\n".join(islice(rest, 2)).splitlines()
    else:
        lines = [line for line in lines if re.search(selector, line)]
    if not any(lines):
        raise LookupError(f"{selector!r} matches nothing in:\n{printed}")
    return "\n".join(lines).strip("\n")


def _compress_image(drawn: Path, image: Path) -> None:
    with Image.open(drawn) as full:
        small = full.convert("RGB").quantize(
            _COLOURS, method=Image.Quantize.MAXCOVERAGE, dither=Image.Dither.NONE
        )
    small.save(image, optimize=True)
