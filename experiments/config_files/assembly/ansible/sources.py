"""Find and lazily load the files of an Ansible repository, by the names that tasks use."""

import os
import re
from collections.abc import Collection, Sequence
from fnmatch import fnmatchcase
from functools import cache, cached_property
from pathlib import Path
from typing import Any, Final

from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.spec.gap import Gap
lazy from sengu.experiments.config_files.base.formats.yaml_1_1 import load

Variables = dict[str, Any]

_ENDING: Final = re.compile(r"(?:\.ya?ml|\.json)?(?:[.-](?:example|sample|dist))?$")
_ROLE: Final = ("tasks", "meta")


def load_yaml(text: str, name: str = "an Ansible expression") -> Any:
    """Load YAML as Ansible does; return None if the text is invalid or too large."""
    return load(text, name)


def as_mapping(value: object) -> Variables:
    """Return the value if it is a mapping, else an empty one."""
    return value if isinstance(value, dict) else {}


def as_list(value: object) -> list[Any]:
    """Return a list unchanged, None as an empty list, and any other value as a one-item list."""
    if value is None:
        return []
    return value if isinstance(value, list) else [value]


class Sources:
    """The files of a repository. Tasks cannot read any other file.

    Attributes:
        named: the files that are among the ``arguments`` of the command line.
        roles: the directories that have ``tasks`` or ``meta``.
        used: the files that were found or loaded.
        loaded_length: the total length of the loaded files, in characters.
        gaps: the variables files that are unreadable, or are only examples.
        inventory_parts: the files that ``ansible.cfg`` combines into one inventory.
    """

    def __init__(self, files: Sequence[str], arguments: Collection[str] = ()) -> None:
        self.files = [*map(os.path.normpath, files)]
        named = {*map(os.path.abspath, arguments)}
        self.named = {file for file in self.files if os.path.abspath(file) in named}
        self.used: set[str] = set()
        self.loaded_length = 0
        self.gaps: dict[str, Gap] = {}
        self.inventory_parts: set[str] = set()
        self.text = cache(read_text_or_empty)
        self._content: Variables = {}

        self._by_stem = {_ENDING.sub("", file, 1): file for file in reversed(self.files)}
        self._by_stem |= {file: file for file in self.files}

        self._files_by_directory: dict[str, list[str]] = {}
        for file in self.files:
            self._files_by_directory.setdefault(os.path.dirname(file), []).append(file)
        self._directories = {
            str(parent) for name in self._files_by_directory for parent in Path(name, "_").parents
        }

        self.yaml = [file for file in self.files if file.endswith((".yml", ".yaml"))]
        self._depth = shared_path_depth(min(self.files, default=""), max(self.files, default=""))
        directories = map(Path, self._files_by_directory)
        roles = (directory.parent for directory in directories if directory.name in _ROLE)
        self.roles = list(dict.fromkeys(roles))

    @cached_property
    def _outside(self) -> str:
        """The directory above the one that has all files."""
        directories = [os.path.dirname(os.path.abspath(file)) for file in self.files]
        return os.path.dirname(os.path.commonpath(directories))

    def shorten(self, file: str) -> str:
        """Return a path without the directories above the repository, whose names mean nothing."""
        return os.path.relpath(file, self._outside)

    def is_test(self, file: str) -> bool:
        """Return whether a file is in a test directory below the directory that the user passed."""
        directories = Path(file).parts[self._depth : -1]
        return any(name in ("test", "tests", "molecule") for name in directories)

    def load(self, file: str, required_pattern: str = "") -> Any:
        """Load a YAML file.

        To save time, return None if the text does not match ``required_pattern``.
        """
        self.used.add(file)
        if file in self._content:
            return self._content[file]

        text = self.text(file)
        if not re.search(required_pattern, text):
            return None

        self._content[file] = load_yaml(text, file)
        self.loaded_length += len(text)
        return self._content[file]

    def variables(self, path: Path) -> Variables:
        """Load the variables from a file (the suffix is optional), or from a directory of files."""
        name = os.path.normpath(path)
        if name in self._directories:
            files = sorted(file for file in self.files if file.startswith(f"{name}/"))
            files = [file for file in files if Path(file).suffix in ("", ".yml", ".yaml", ".json")]
        elif name in self._by_stem:
            files = [self._by_stem[name]]
        else:
            return {}

        variables = {}
        for file in files:
            variables.update(self.load_variables(file))
        return variables

    def load_variables(self, file: str) -> Variables:
        """Load a variables file, recording a gap if it is encrypted, invalid or an example."""
        content = self.load(file)
        if not isinstance(content, dict) and re.search(r"(?m)^[\w$]", self.text(file)):
            is_vault = self.text(file).startswith("$ANSIBLE_VAULT")
            reason = "encrypted" if is_vault else "not valid YAML"
            self.gaps[file] = Gap(f"that {file} has no settings", reason, is_minor=is_vault)
        elif re.search(r"[.-](?:example|sample|dist)$", file):
            self.gaps[file] = Gap("that the example values are used", file)
        return as_mapping(content)

    def glob(self, pattern: str, directories: Sequence[Path]) -> list[str]:
        """Return the files that match a pattern, in the first directory that has any."""
        for directory in directories:
            path = os.path.normpath(directory / pattern)
            exact = self._by_stem.get(path) or self._by_stem.get(_ENDING.sub("", path, 1))
            if exact:
                return [exact]

            siblings = self._files_by_directory.get(os.path.dirname(path), ())
            matches = [file for file in siblings if fnmatchcase(file, path)]
            if matches:
                return matches
        return []

    def find(self, name: object, directories: Sequence[Path]) -> str:
        """Find a file by name. An absolute path is matched by its trailing components."""
        parts = str(name).split("/")
        is_absolute = not parts[0]
        starts = range(len(parts)) if is_absolute else [0]

        file = ""
        for start in starts:
            tail = "/".join(parts[start:])
            if matches := self.glob(tail, [*directories, Path()]):
                file = matches[0]
                break

        self.used.add(file)
        return file

    def read_included(self, name: str, template: str) -> str:
        """Return the text of a template that is included by ``template``."""
        file = self.find(name, Path(template).parents[:3])
        if not file:
            self.gaps[name] = Gap(f"that {name} has no settings", f"{template} includes it")
        return self.text(file)

    def role(self, name: str, playbook: Path) -> Path | None:
        """Find the nearest role with this name, or else the role that contains the playbook."""
        names = {Path(name).name, name.rpartition(".")[2]}
        name_matches = [role for role in self.roles if role.name in names]
        enclosing = [role for role in self.roles if playbook.is_relative_to(role)]
        return max(
            name_matches or enclosing,
            key=lambda role: shared_path_depth(role, playbook),
            default=None,
        )
