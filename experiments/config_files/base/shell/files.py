"""The in-memory file system of a container or host, on top of files from the repository."""

import os
import posixpath
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.gaps import attach_gap
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

SCRIPT_REMEDY: Final = "pass the file that the script writes"


class Span(NamedTuple):
    """A line or word, with its origin in the user's files."""

    text: str
    mark: Mark


Text = tuple[Span, ...]
"""The lines of a file or stream."""


def lines_at(text: str, mark: Mark, *, numbered: bool = False) -> Text:
    """Split a text into lines that all have the position ``mark``.

    With ``numbered``, the line numbers count up from ``mark`` instead.
    """
    spans = []
    lines = text.removesuffix("\n").split("\n")
    for number, line in enumerate(lines, mark.line):
        position = Mark(mark.source, number, 1) if numbered else mark
        spans.append(Span(line, position))
    return tuple(spans)


def join_lines(lines: Text) -> str:
    """Join lines into a string."""
    return "\n".join(line.text for line in lines)


def taint_lines(lines: Text, gap: Gap | None) -> Text:
    """Return the lines with a gap attached to each."""
    if gap is None:
        return lines
    return tuple(Span(text, attach_gap(mark, gap)) for text, mark in lines)


def is_below(path: str, directory: str) -> bool:
    """Return whether an absolute path is this directory, or is inside it."""
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def first_gap(spans: Iterable[Span]) -> Gap | None:
    """Return the first gap attached to any of these lines or words."""
    return next((span.mark.gap for span in spans if span.mark.gap), None)


@dataclass
class Files:
    """A virtual file system, keyed by absolute path. Only mounted files are read from disk.

    Attributes:
        read: returns the text of a real file; empty if it is unreadable.
        mounts: the real file or directory at each path.
        written: files that a script wrote, or that are embedded in a manifest.
        incomplete: files whose original content is unknown; only edits are recorded.
        gaps: the mounted files that a command may have changed.
    """

    read: Callable[[str], str] = lambda file: ""
    mounts: list[tuple[str, str]] = field(default_factory=list)
    written: dict[str, Text] = field(default_factory=dict)
    incomplete: set[str] = field(default_factory=set)
    gaps: dict[str, Gap] = field(default_factory=dict)
    _listed: dict[int, list[str]] = field(default_factory=dict)

    def real_paths(self, path: str) -> Iterator[str]:
        """Yield the real files or directories that are mounted at a path, latest mount first."""
        for target, source in reversed(self.mounts):
            if is_below(path, target):
                file = os.path.normpath(f"{source}/{path[len(target) :]}")
                if os.path.exists(file):
                    yield file

    def _is_real_file(self, path: str) -> bool:
        return any(map(os.path.isfile, self.real_paths(path)))

    def get(self, path: str) -> Text | None:
        """Return the lines of a file; None if there is none."""
        if path in self.written:
            return self.written[path]
        for file in filter(os.path.isfile, self.real_paths(path)):
            lines = lines_at(self.read(file), Mark(file, 1, 1), numbered=True)
            return taint_lines(lines, self.gaps.get(path))
        return None

    def taint(self, path: str, gap: Gap) -> None:
        """Attach a gap to each line of a file that was changed in an unknown way."""
        if path in self.written:
            self.written[path] = taint_lines(self.written[path], gap)
        else:
            self.gaps[path] = gap

    def list_directory(self, directory: str) -> list[str]:
        """List the paths directly in a directory."""
        paths: set[str] = set()
        for source in self.real_paths(directory):
            if os.path.isdir(source) and os.access(source, os.R_OK):
                paths.update(posixpath.join(directory, name) for name in os.listdir(source))

        mount_points = [target for target, _ in self.mounts]
        for path in (*self.written, *mount_points):
            if posixpath.dirname(path) == directory:
                paths.add(path)
        return sorted(paths)

    def paths(self) -> list[str]:
        """List the written and mounted files, and the direct contents of mounted directories."""
        # Mounts are only ever added, so their number serves as the cache key.
        mount_count = len(self.mounts)
        if mount_count not in self._listed:
            self._listed[mount_count] = self._list_mounted_files()

        paths = [*self._listed[mount_count], *self.written]
        return list(dict.fromkeys(paths))

    def _list_mounted_files(self) -> list[str]:
        paths = []
        for target, _ in self.mounts:
            paths.append(target)
            paths.extend(self.list_directory(target))
        return [path for path in dict.fromkeys(paths) if self._is_real_file(path)]

    def find(self, path: str) -> str:
        """Return ``path`` if it exists; otherwise the only file with the same base name, or "".

        The fallback is needed because an image has links, a ``PATH`` and a working directory that
        the repository does not show.
        """
        if path in self.written or self._is_real_file(path):
            return path

        suffix = path[path.rfind("/") :]
        same_name = [other for other in self.paths() if other.endswith(suffix)]
        distinct_files = {next(self.real_paths(other), other) for other in same_name}
        if len(distinct_files) == 1:
            return same_name[0]
        return ""
