"""The edits that an operator makes to configuration files."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Final

from tests.validation.plans.printed import InstructionError

_INDENT: Final = "    "
_CHECKS: Final = ("option httpchk", "option tcp-check", "http-check ", "tcp-check ")


def replace_options(file: Path, lines: Sequence[str], name_of: Callable[[str], object]) -> None:
    """Append lines to a file, in place of those that set the same options."""
    names = {*map(name_of, lines)}
    old = file.read_text(encoding="utf-8").splitlines() if file.exists() else []
    kept = [line for line in old if name_of(line) not in names]
    file.write_text("".join(f"{line}\n" for line in (*kept, *lines)), encoding="utf-8")


class HaproxyFile:
    """The sections of a ``haproxy.cfg``, each with its lines. Every edit is saved at once."""

    def __init__(self, file: Path) -> None:
        self.file = file
        self.sections = _parse_sections(file.read_text(encoding="utf-8").splitlines())

    def append(self, section: str, lines: Iterable[str]) -> None:
        """Add lines at the end of a section."""
        self.sections[section] += lines
        self._save()

    def replace_check(self, section: str, lines: Iterable[str]) -> None:
        """Remove the lines that define a section's check, and add these at its end."""
        self.sections[section] = _without(self.sections[section], *_CHECKS)
        self.append(section, lines)

    def insert_above_servers(self, section: str, lines: Iterable[str]) -> None:
        """Add lines above the first server of a section."""
        old = self.sections[section]
        first = next(index for index, line in enumerate(old) if line.startswith("server "))
        old[first:first] = lines
        self._save()

    def replace_backend(self, lines: Iterable[str]) -> None:
        """Put some backends in place of the first of them, each with its other options."""
        backends = _parse_sections(lines)
        others = _without(self.sections[next(iter(backends))], "server ", *_CHECKS)
        self.sections |= {name: [*others, *own] for name, own in backends.items()}
        self._save()

    def _save(self) -> None:
        lines = []
        for name, options in self.sections.items():
            lines += [name, *(_INDENT + option for option in options)]
        self.file.write_text("\n".join([*lines, ""]), encoding="utf-8")


def _without(lines: Iterable[str], *prefixes: str) -> list[str]:
    return [line for line in lines if not line.startswith(prefixes)]


def _parse_sections(lines: Iterable[str]) -> dict[str, list[str]]:
    sections: dict[str, list[str]] = {}
    for line in lines:
        if re.match(r"(global|defaults|frontend|backend|listen)\b", line):
            sections[line] = []
        elif sections:
            sections[next(reversed(sections))].append(line.strip())
        else:
            raise InstructionError(f"this line of HAProxy is in no section: {line}")
    return sections
