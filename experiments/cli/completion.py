"""What the tab key completes: names of designs and profiles, and YAML files beside them.

``sengu --install-completion`` switches it on.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Final

from sengu.experiments.spec.shipped import Kind, shipped

_MOST: Final = 200


def designs_like(incomplete: str) -> list[str]:
    """The designs that begin so."""
    return [*_shipped("design", incomplete), *_files(incomplete)]


def profiles_like(incomplete: str) -> list[str]:
    """The profiles that begin so."""
    return [*_shipped("profile", incomplete), *_files(incomplete)]


def _shipped(kind: Kind, incomplete: str) -> list[str]:
    return [name for name in shipped(kind) if name.startswith(incomplete)]


def _files(incomplete: str) -> Iterator[str]:
    """The YAML files and the folders that begin so, as they would be typed on."""
    folder = incomplete.rpartition("/")[0]
    beside = Path(folder or ("/" if incomplete.startswith("/") else "."))
    if not beside.is_dir():
        return
    typed = incomplete.removesuffix(incomplete.rpartition("/")[2])
    for path in sorted(islice(beside.iterdir(), _MOST)):
        name = f"{typed}{path.name}"
        if name.startswith(incomplete) and not path.name.startswith("."):
            if path.is_dir():
                yield f"{name}/"
            elif path.suffix in (".yaml", ".yml"):
                yield name
