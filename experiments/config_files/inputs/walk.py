"""List the files below a directory, and report what cannot be listed."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.repository import is_named_after
from sengu.experiments.config_files.base.gaps import is_within, report_gap
from sengu.experiments.spec.gap import Gap

_VENDORED: Final = ("node_modules", "__pycache__", "site-packages")
"""Directories of installed packages, whose sample files are not the user's deployment."""

_FOUND_BY_PATH: Final = {"group_vars", "host_vars", "roles", "templates", "vars", "files", "charts"}
"""Directories that Ansible and Helm find by path, so symlinks to them are always followed."""

_MAX_DEPTH: Final = 250
_MAX_LINKED_ENTRIES: Final = 20_000


class DirectoryWalk:
    """An iterator over the non-hidden files below a directory. Relative symlinks are followed."""

    def __init__(self, top: Path) -> None:
        self._top = os.path.realpath(top)
        self._pending = [(top, 0, False)]
        self._followed: set[str] = set()
        self._linked_entries = 0

    def __iter__(self) -> Iterator[Path]:
        while self._pending:
            directory, depth, is_linked = self._pending.pop()
            if depth > _MAX_DEPTH:
                _skip(f"{Path(*directory.parts[: 3 - depth])}/...", "nested too deeply")
            elif is_linked and self._linked_entries > _MAX_LINKED_ENTRIES:
                _skip(str(directory), "too many files in linked directories")
            else:
                try:
                    yield from self._list(directory, depth, is_linked=is_linked)
                except OSError as error:
                    _skip(str(directory), (error.strerror or "unreadable").lower())

    def _list(self, directory: Path, depth: int, *, is_linked: bool) -> Iterator[Path]:
        names = sorted(name for name in os.listdir(directory) if name[0] != ".")
        if is_linked:
            self._linked_entries += len(names)

        for name in names:
            if name in _VENDORED:
                continue

            path = directory / name
            os.lstat(path)  # raises if the directory can be listed but not entered
            if os.path.isfile(path):
                yield path
            elif path.is_symlink():
                if self._should_follow(path):
                    self._pending.append((path, depth + 1, True))
            elif os.path.isdir(path):
                self._pending.append((path, depth + 1, is_linked))

    def _should_follow(self, link: Path) -> bool:
        target = os.path.realpath(link)
        if not os.path.exists(link):
            if link.suffix in ("", ".conf", ".cnf", ".cfg") or is_named_after(str(link)):
                _skip(str(link), "a broken link", is_minor=True)
            return False

        if not os.path.isdir(link):
            return False  # a device
        ancestors = (os.path.realpath(parent) for parent in link.parents)
        if any(is_within(ancestor, (target,)) for ancestor in ancestors):
            return False  # a loop

        is_inside = is_within(target, (self._top,))
        if os.path.isabs(os.readlink(link)) and not is_inside:
            # In a copy of /etc, an absolute link refers to a directory on the original server.
            _skip(str(link), f"a link to {target}", "pass that directory too")
            return False

        is_hidden = is_inside and "/." in target.removeprefix(self._top)
        is_new = (is_hidden or not is_inside) and target not in self._followed
        self._followed.add(target)
        is_found_by_path = not _FOUND_BY_PATH.isdisjoint(link.parts[-2:])
        return is_new or is_found_by_path


def _skip(path: str, reason: str, remedy: str = "", *, is_minor: bool = False) -> None:
    report_gap(Gap(f"that {path} has no settings", reason, remedy, is_minor=is_minor))
