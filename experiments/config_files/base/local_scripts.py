"""Find the script that a directive runs, if it was copied along with the configuration file."""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePath
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.contents import MAX_BYTES, read_bytes
from sengu.experiments.spec.errors import SpecError
from sengu.sim.encoding import decode_text

_COMMENT: Final = re.compile(r"(?m)^\s*#.*")
_WORD: Final = re.compile(r"""[^\s"';&|()]+""")
_SUFFIXES: Final = {".sh", ".bash", ".py", ".pl", ".rb"}
"""The suffixes of scripts, which need no ``#!`` line if an interpreter is named."""


def read_local_script(command: Directive, supplied: Sequence[str]) -> tuple[str, str]:
    """Return the path of the script and its text without comments, or two empty strings."""
    path, text = find_local_script(command, supplied)
    return path, strip_comments(text)


def strip_comments(script: str) -> str:
    """Return a script without the lines that are comments."""
    return _COMMENT.sub("", script)


def find_local_script(command: Directive, supplied: Sequence[str]) -> tuple[str, str]:
    """Return the path of the script and its text, or two empty strings.

    The script's path is first resolved against the parent directory of ``etc``. Failing that, the
    script is looked for next to the configuration file, and then among the ``supplied`` files.
    """
    directory = Path(command.mark.source).parent
    root = _find_copied_root(directory)

    for word in command_words(command):
        copies = [root / word.lstrip("/")] if root else []
        nearest = _find_nearest(word, directory, supplied)
        for path in (*copies, directory / PurePath(word).name, *nearest):
            if text := _read_script(path):
                return str(path), text
    return "", ""


def _find_copied_root(directory: Path) -> Path | None:
    """Return the directory above the nearest ``etc``, unless that is the file system's root."""
    for ancestor in (directory, *directory.parents):
        if ancestor.name == "etc":
            root = ancestor.parent
            is_system_root = root == Path(root.anchor or "/")
            return None if is_system_root else root
    return None


def command_words(command: Directive) -> list[str]:
    """Return the words of a command, without the shell's quotes and operators."""
    return _WORD.findall(" ".join(command.words[1:]))


def script_name(path: str) -> str:
    """Return the name that a script, or its template, has on the server."""
    return os.path.basename(path).removesuffix(".j2")


def _find_nearest(word: str, directory: Path, supplied: Sequence[str]) -> Iterator[Path]:
    """Yield the script of this name that is nearest to a directory, unless several differ."""
    files = [Path(file) for file in supplied if script_name(file) == script_name(word)]
    start = Path(os.path.abspath(directory))
    for parent in (start, *start.parents):
        nearby = [file for file in files if Path(os.path.abspath(file)).is_relative_to(parent)]
        if not nearby:
            continue

        with_same_path = [file for file in nearby if file.as_posix().endswith(word)]
        candidates = with_same_path or nearby
        contents = {_read_script(file) for file in candidates}
        if len(contents) == 1:
            yield candidates[0]
        return


def _read_script(path: Path) -> str:
    """Return the text of a script; empty for any other file, or one that cannot be read."""
    if not os.path.isfile(path):
        return ""
    try:
        text = decode_text(read_bytes(path, MAX_BYTES), errors="replace")
    except SpecError:
        return ""

    is_script = text.startswith("#!") or _SUFFIXES.intersection(path.suffixes)
    return text.replace("\r\n", "\n") if is_script else ""
