"""Find the script that a directive runs, if it was copied along with the configuration file."""

from __future__ import annotations

import os
import re
from pathlib import Path, PurePath
from typing import Final

from sengu.models.base.files.contents import MAX_BYTES, read_bytes
from sengu.models.base.files.directives import Directive

_COMMENT: Final = re.compile(r"(?m)^\s*#.*")


def read_local_script(command: Directive) -> tuple[str, str]:
    """Return the path of the script and its text without comments, or two empty strings.

    The script's path is first resolved against the parent directory of ``etc``. Failing that, the
    script is looked for next to the configuration file.
    """
    directory = Path(command.mark.source).parent
    roots = [parent.parent for parent in (directory, *directory.parents) if parent.name == "etc"]
    for word in " ".join(command.words[1:]).split():
        copies = (root / word.lstrip("/") for root in roots[:1] if root != Path(root.anchor or "/"))
        for path in (*copies, directory / PurePath(word).name):
            if not os.path.isfile(path) or path.stat().st_size > MAX_BYTES:
                continue
            if (data := read_bytes(path, MAX_BYTES)).startswith(b"#!"):
                return str(path), _COMMENT.sub("", data.decode(errors="replace"))
    return "", ""
