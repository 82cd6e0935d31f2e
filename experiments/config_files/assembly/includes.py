"""Follow the ``include`` directives of a configuration file."""

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.text import read_text
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.programs import ConfiguredProgram

_MAX_INCLUDES: Final = 100
"""The maximum number of files that one file may include, directly or indirectly."""


@dataclass
class Includes:
    """An expander for the ``include`` directives of one file.

    Attributes:
        program: the program that reads the files.
        stack: the files that are being read, each included by the one before it.
        remaining: the number of files that may still be opened.
        unread: the includes that were not followed, and why.
    """

    program: ConfiguredProgram
    stack: list[Path]
    remaining: int = _MAX_INCLUDES
    unread: list[str] = field(default_factory=list)

    def inline(self, root: Directive, directory: Path) -> Directive:
        """Return the root with each include replaced by the contents of the included files."""
        if not self.program.include:
            return root
        return replace(root, inside=tuple(self._expand(root.inside, directory)))

    def _expand(self, directives: Sequence[Directive], directory: Path) -> Iterator[Directive]:
        for line in directives:
            if line.words and line.words[0] in self.program.include and line.value:
                yield from self._read_include(line, directory)
            elif line.inside:
                yield self.inline(line, directory)
            else:
                yield line

    def _read_include(self, line: Directive, directory: Path) -> Iterator[Directive]:
        files = _resolve(line.value, directory)
        problem = "" if files else "which was not found"
        for file in files:
            if any(file.samefile(ancestor) for ancestor in self.stack if ancestor.exists()):
                problem = "which includes this file"
            elif self.remaining <= 0:
                problem = f"as {_MAX_INCLUDES} files are already included"
            else:
                self.remaining -= 1
                self.stack.append(file)
                included = self.program.read(read_text(file), str(file))
                yield from self.inline(included, directory).inside
                self.stack.pop()

        reason = f"{line.mark.source}:{line.mark.line}: not read: {line.value}, {problem}"
        if problem and reason not in self.unread:
            self.unread.append(reason)


def _resolve(pattern: str, directory: Path) -> list[Path]:
    """Find the files of an include at the given path, or else next to the including file.

    A glob is resolved only at the given path, because it could match other programs' files in the
    directory of the including file.
    """
    path = _locate(pattern, directory)
    if path.is_dir():
        return sorted(file for file in path.iterdir() if file.suffix in (".cnf", ".conf"))

    try:
        matches = sorted(file for file in path.parent.glob(path.name) if file.is_file())
    except OSError, ValueError:
        matches = []
    if matches:
        return matches

    sibling = directory / Path(pattern).name
    is_pattern = re.search(r"[*?\[]", pattern) is not None
    return [sibling] if not is_pattern and sibling.is_file() else []


def _locate(pattern: str, directory: Path) -> Path:
    """Locate an include. For ``db1/etc/mysql/my.cnf``, ``/etc/mysql`` means ``db1/etc/mysql``."""
    target = Path(pattern)
    if not target.is_absolute():
        return directory / target

    absolute = directory.absolute()
    top = target.parts[1:2]
    roots = [root for root in absolute.parents if absolute.relative_to(root).parts[:1] == top]
    if not roots and (directory / target.name).is_dir():  # copied without its parent directories
        return directory / target.name
    if not roots:
        return target

    located = roots[0] / target.relative_to(target.anchor)
    return located if directory.is_absolute() else Path(os.path.relpath(located))
