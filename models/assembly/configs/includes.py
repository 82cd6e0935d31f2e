"""Follow the ``include`` directives of a configuration file."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.text import read_text
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.programs import ConfiguredProgram

_MOST_INCLUDED: Final = 100
"""Files that one file may include, and those that these include."""


@dataclass
class Includes:
    """Puts the directives of included files in the place of the lines that name them.

    Attributes:
        program: the program that reads the files.
        opened: the files that are being read, each included by the one before it.
        left: how many more may be opened.
        unread: the includes that were not followed, and why.
    """

    program: ConfiguredProgram
    opened: list[Path]
    left: int = _MOST_INCLUDED
    unread: list[str] = field(default_factory=list)

    def into(self, root: Directive, folder: Path) -> Directive:
        """Return the root with the directives of its included files."""
        if not self.program.include:
            return root
        return replace(root, inside=tuple(self._followed(root.inside, folder)))

    def _followed(self, directives: Sequence[Directive], folder: Path) -> Iterator[Directive]:
        for line in directives:
            if line.words and line.words[0] in self.program.include and line.value:
                yield from self._included(line, folder)
            elif line.inside:
                yield self.into(line, folder)
            else:
                yield line

    def _included(self, line: Directive, folder: Path) -> Iterator[Directive]:
        files = _files(line.value, folder)
        why = "" if files else "which is not here"
        for file in files:
            if any(file.samefile(above) for above in self.opened if above.exists()):
                why = "which includes this file"
            elif self.left <= 0:
                why = f"as {_MOST_INCLUDED} files are included already"
            else:
                self.left -= 1
                self.opened.append(file)
                yield from self.into(self.program.read(read_text(file), str(file)), folder).inside
                self.opened.pop()
        reason = f"{line.mark.source}:{line.mark.line}: not read: {line.value}, {why}"
        if why and reason not in self.unread:
            self.unread.append(reason)


def _files(word: str, folder: Path) -> list[Path]:
    """Resolve an include: at its own path, or beside the file if both were copied here.

    A pattern is looked up only where it says: beside the file it could find anybody's.
    """
    place = _place(word, folder)
    beside = folder / Path(word).name
    if place.is_dir():
        return sorted(file for file in place.iterdir() if file.suffix in (".cnf", ".conf"))
    try:
        found = sorted(file for file in place.parent.glob(place.name) if file.is_file())
    except (OSError, ValueError):
        found = []
    is_pattern = re.search(r"[*?\[]", word) is not None
    return found or ([beside] if not is_pattern and beside.is_file() else [])


def _place(word: str, folder: Path) -> Path:
    """The path of an include: for ``db1/etc/mysql/my.cnf``, ``/etc/mysql`` is that of ``db1``."""
    asked, here = Path(word), folder.absolute()
    if not asked.is_absolute():
        return folder / asked
    top = asked.parts[1:2]
    of_copy = [root for root in here.parents if here.relative_to(root).parts[:1] == top]
    if not of_copy and (folder / asked.name).is_dir():  # copied without the folders above
        return folder / asked.name
    if not of_copy:
        return asked
    place = of_copy[0] / asked.relative_to(asked.anchor)
    return place if folder.is_absolute() else Path(os.path.relpath(place))
