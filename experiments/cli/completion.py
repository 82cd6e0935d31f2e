"""Shell completion of design and profile names, and of YAML files.

``sengu --install-completion`` enables it.
"""

from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Final

from sengu.experiments.spec.shipped import Kind, shipped

_MAX_ENTRIES: Final = 200


def complete_design(incomplete: str) -> list[str]:
    """Complete the name or path of a design."""
    return [*_match_shipped("design", incomplete), *_match_files(incomplete)]


def complete_profile(incomplete: str) -> list[str]:
    """Complete the name or path of a profile."""
    return [*_match_shipped("profile", incomplete), *_match_files(incomplete)]


def _match_shipped(kind: Kind, incomplete: str) -> list[str]:
    return [name for name in shipped(kind) if name.startswith(incomplete)]


def _match_files(incomplete: str) -> Iterator[str]:
    """Yield the YAML files and directories that start with ``incomplete``, keeping its spelling."""
    parent = incomplete.rpartition("/")[0]
    directory = Path(parent or ("/" if incomplete.startswith("/") else "."))
    if not directory.is_dir():
        return
    prefix = incomplete.removesuffix(incomplete.rpartition("/")[2])
    for path in sorted(islice(directory.iterdir(), _MAX_ENTRIES)):
        name = f"{prefix}{path.name}"
        if name.startswith(incomplete) and not path.name.startswith("."):
            if path.is_dir():
                yield f"{name}/"
            elif path.suffix in (".yaml", ".yml"):
                yield name
