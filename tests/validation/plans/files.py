"""The edits that an operator makes to configuration files."""

import re
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Final

from tests.validation.plans.printed import InstructionError

_INDENT: Final = "    "
_CHECK_LINES: Final = (
    "option httpchk",
    "option tcp-check",
    "http-check",
    "tcp-check",
    "timeout check",
)
_CHECK_OPTIONS: Final = ("track", "addr", "port", "inter", "fastinter", "downinter", "fall", "rise")
"""The options of a server's check. Each takes one value."""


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

    def remove_check(self, section: str, text: str) -> None:
        """Remove those lines and server options of a section's check that a text names."""
        prefixes = tuple(name for name in _CHECK_LINES if _has_word(text, name))
        lines = [line for line in self.sections[section] if not line.startswith(prefixes)]

        for option in _CHECK_OPTIONS:
            if _has_word(text, option):
                lines = [_remove_server_option(line, option) for line in lines]
        self.sections[section] = lines
        self._save()

    def insert_above_servers(self, section: str, lines: Iterable[str]) -> None:
        """Add lines above the first server of a section."""
        old = self.sections[section]
        first = next(index for index, line in enumerate(old) if line.startswith("server "))
        old[first:first] = lines
        self._save()

    def write_backend(self, lines: Iterable[str], kept: Sequence[str]) -> None:
        """Write a printed backend, with the ``kept`` lines and server options of the old one.

        The kept lines come last, where an old check overrides the new one.
        """
        ((section, printed),) = _parse_sections(lines).items()
        old_servers = {line.split()[2]: line for line in kept if line.startswith("server ")}

        options = []
        servers = []
        for line in printed:
            if line.startswith("server "):
                _, _, address, *new = line.split()
                _, name, _, *old = old_servers[address].split()
                old.remove("check")
                servers.append(" ".join(["server", name, address, *new, *old]))
            else:
                options.append(line)

        others = [line for line in kept if not line.startswith("server ")]
        self.sections[section] = [*options, *others, *servers]
        self._save()

    def _save(self) -> None:
        lines = []
        for name, options in self.sections.items():
            lines += [name, *(_INDENT + option for option in options)]
        self.file.write_text("\n".join([*lines, ""]), encoding="utf-8")


def _has_word(text: str, word: str) -> bool:
    return re.search(rf"(?<![\w-]){word}(?![\w-])", text) is not None


def _remove_server_option(line: str, option: str) -> str:
    is_server = line.startswith(("server ", "default-server "))
    return re.sub(rf" {option} \S+", "", line) if is_server else line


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
