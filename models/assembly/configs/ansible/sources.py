"""The files of an Ansible repository: found by the names that tasks use, and loaded on demand."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, Final

from sengu.models.assembly.configs.paths import closeness
from sengu.models.assembly.configs.text import text_or_nothing

Variables = dict[str, Any]

_ENDING: Final = re.compile(r"(?:\.ya?ml|\.json)?(?:[.-](?:example|sample|dist))?$")
_ROLE: Final = ("tasks", "meta")


def load_yaml(text: str) -> Any:
    """Load YAML as Ansible does; None if the text is broken."""
    from sengu.models.assembly.configs.ansible.loader import load  # ruamel is slow to import

    return load(text)


def mapping(value: object) -> Variables:
    """Return the value if it is a mapping, else an empty one."""
    return value if isinstance(value, dict) else {}


def listed(value: object) -> list[Any]:
    """Return a list as it is, and any other value as a list of one."""
    if value is None:
        return []
    return value if isinstance(value, list) else [value]


class Sources:
    """The given files; a task never reads another one.

    Attributes:
        roles: the folders that have ``tasks`` or ``meta``.
        used: the files that were found or loaded; ``loaded``: the characters of the latter.
    """

    def __init__(self, files: Sequence[str]) -> None:
        self.files = [*map(os.path.normpath, files)]
        self.used: set[str] = set()
        self.loaded = 0
        self.text = cache(text_or_nothing)
        self._content: Variables = {}
        self._by_stem = {_ENDING.sub("", file, 1): file for file in reversed(self.files)}
        self._by_stem |= {file: file for file in self.files}
        self._within: dict[str, list[str]] = {}
        for file in self.files:
            self._within.setdefault(os.path.dirname(file), []).append(file)
        self.yaml = [file for file in self.files if file.endswith((".yml", ".yaml"))]
        self._depth = closeness(min(self.files, default=""), max(self.files, default=""))
        folders = map(Path, self._within)
        self.roles = [*dict.fromkeys(folder.parent for folder in folders if folder.name in _ROLE)]

    def is_test(self, file: str) -> bool:
        """Whether a file is in a folder of tests, below the one that was given."""
        return bool({"test", "tests", "molecule"} & {*Path(file).parts[self._depth : -1]})

    def load(self, file: str, needed: str = "") -> Any:
        """Return the content of a YAML file; to save time, None if it lacks a pattern."""
        self.used.add(file)
        if file not in self._content and re.search(needed, text := self.text(file)):
            self._content[file], self.loaded = load_yaml(text), self.loaded + len(text)
        return self._content.get(file)

    def variables(self, place: Path) -> Variables:
        """Return the variables in a file, whatever its ending, or in the files of a folder."""
        name = os.path.normpath(place)
        files = filter(None, (self._by_stem.get(name), *self._within.get(name, ())))
        return {key: value for file in files for key, value in mapping(self.load(file)).items()}

    def glob(self, pattern: str, folders: Sequence[Path]) -> list[str]:
        """Return the files that match a pattern, in the first folder that has any."""
        for path in (os.path.normpath(folder / pattern) for folder in folders):
            near = self._within.get(os.path.dirname(path), ())
            exact = self._by_stem.get(path) or self._by_stem.get(_ENDING.sub("", path, 1))
            if found := [exact] if exact else [file for file in near if fnmatchcase(file, path)]:
                return found
        return []

    def find(self, name: object, folders: Sequence[Path]) -> str:
        """Return the file of a name; an absolute path may end like one in the repository."""
        parts = str(name).split("/")
        starts = [0] if parts[0] else range(len(parts))
        tails = ("/".join(parts[start:]) for start in starts)
        found = (file for tail in tails for file in self.glob(tail, [*folders, Path()]))
        file = next(found, "")
        self.used.add(file)
        return file

    def included(self, name: str, template: str) -> str:
        """Return the text of a template that another one includes."""
        return self.text(self.find(name, Path(template).parents[:3]))

    def role(self, name: str, playbook: Path) -> Path | None:
        """Return the nearest role of a name; a repository that is one role has any name."""
        names = {Path(name).name, name.rpartition(".")[2]}
        same = [role for role in self.roles if role.name in names]
        above = [role for role in self.roles if playbook.is_relative_to(role)]
        return max(same or above, key=lambda role: closeness(role, playbook), default=None)
