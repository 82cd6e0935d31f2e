"""The names of the shipped designs and profiles, available without loading any spec."""

from pathlib import Path
from typing import Literal

Kind = Literal["design", "profile"]


def shipped_directory(kind: Kind) -> Path:
    """Return the directory of the shipped designs or profiles."""
    return Path(__file__).parents[1] / f"{kind}s"


def shipped(kind: Kind) -> tuple[str, ...]:
    """Return the sorted names of the shipped designs or profiles."""
    return tuple(sorted(file.stem for file in shipped_directory(kind).glob("*.yaml")))
