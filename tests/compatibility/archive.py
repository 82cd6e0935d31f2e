"""The released versions: a folder each, with snapshots of the interface and users' files."""

from __future__ import annotations

import json
import shutil
from functools import cache
from pathlib import Path
from typing import Any, Final

from sengu.models.base.spec.host_ranges import natural_key
from tests.support.paths import RELEASES

NAMES: Final = sorted((file.parent.name for file in RELEASES.glob("*/api.json")), key=natural_key)


@cache
def snapshots(kind: str) -> list[dict[str, Any]]:
    """Return `api.json` or `cli.json` of every release, the oldest first."""
    return [json.loads((RELEASES / name / f"{kind}.json").read_bytes()) for name in NAMES]


def working_copy(directory: Path) -> Path:
    """Copy all releases into ``directory``: commands write beside the files that they read."""
    return shutil.copytree(RELEASES, directory / "releases")
