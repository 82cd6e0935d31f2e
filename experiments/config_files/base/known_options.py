"""Find the options of a file that are neither used in the design nor known to be harmless.

Each system lists its options in ``options.toml``, and cites the source of that list. The keys are:

``harmless``
    Names or shell patterns of options and sections that do not affect failovers, or that are read
    by the lint rules or the inventory.
``[defaults]``
    Options that matter although a pattern or section above covers them, or that are harmless with
    some values only. Each lists its harmless values, in lower case; shell patterns are allowed. A
    name may include the first word of the value.
``includes``
    The directories of other programs whose options may also appear in this program's file.
``flags_from_depth``
    The nesting depth from which a name without a value is a switch, not an empty section.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from fnmatch import fnmatchcase, translate
from functools import cached_property
from math import inf
from pathlib import Path
from typing import Any, Final
lazy import tomllib

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.spec.errors import Mark

_CONFIG_FILES: Final = Path(__file__).parents[1]


def split_option(line: Directive) -> tuple[str, list[str]]:
    """Return the name and values of an option, without the prefix ``sentinel``."""
    words = line.words
    if words and words[0] == "sentinel":
        words = words[1:]
    if not words:
        return "", []
    return words[0], list(words[1:])


class KnownOptions:
    """A program's known options, loaded on first use from its directory in ``models``."""

    def __init__(self, directory: str, file: str = "options.toml") -> None:
        self._path = _CONFIG_FILES / directory / file

    @cached_property
    def _table(self) -> dict[str, Any]:
        table = tomllib.loads(self._path.read_text(encoding="utf-8"))
        table.setdefault("defaults", {})
        for other in map(KnownOptions, table.get("includes", ())):
            table["harmless"] += other._table["harmless"]
            table["defaults"] |= other._table["defaults"]
        return table

    @cached_property
    def _harmless_pattern(self) -> re.Pattern[str]:
        globs = self._table["harmless"].split()
        return re.compile("|".join(translate(glob) for glob in globs))

    @property
    def defaults(self) -> dict[str, tuple[str, ...]]:
        """The options that can change a result, each with its harmless values."""
        return {name: tuple(values) for name, values in self._table["defaults"].items()}

    def is_harmless(self, name: str) -> bool:
        """Return whether an option or a section is listed as harmless."""
        return self._harmless_pattern.match(name) is not None

    def is_significant(self, name: str, values: Sequence[str]) -> bool:
        """Return whether an option is under ``[defaults]``, and its value is not a harmless one."""
        harmless_values = self._table["defaults"].get(name)
        if harmless_values is None:
            return False

        value = " ".join(values).lower()
        return not any(fnmatchcase(value, glob) for glob in harmless_values)

    def unaccounted(
        self, section: Directive, used: Collection[Mark], depth: int = 0, *, quiet: bool = False
    ) -> Iterator[tuple[str, str]]:
        """Yield the file and name of each option that is neither ``used`` nor harmless.

        If ``quiet`` is true, the section is harmless, and only options under ``[defaults]`` count.
        """
        defaults = self._table["defaults"]
        has_flags = depth >= self._table.get("flags_from_depth", inf)

        for line in section.inside:
            name, values = split_option(line)
            if values and f"{name} {values[0]}" in defaults:
                name = f"{name} {values.pop(0)}"

            is_quiet = quiet or self.is_harmless(name) or is_placeholder(name)
            is_setting = has_flags or any(values)
            if name in defaults and line.mark not in used:
                if self.is_significant(name, values):
                    yield line.mark.source, name
            elif line.inside:
                yield from self.unaccounted(line, used, depth + 1, quiet=is_quiet)
            elif is_setting and not is_quiet and line.mark not in used:
                # In a file without that syntax, name=value is one word, and may hold a password.
                yield line.mark.source, name.partition("=")[0]
