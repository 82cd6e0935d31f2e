"""The version of sengu, and a hash of its source."""

import hashlib
import tomllib
from contextlib import suppress
from functools import cache
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Final

from sengu import experiments, models, sim

_SIMULATION: Final = ("spec", "simulation/world", "simulation/recording", "estimate/annual")
"""The packages of ``experiments`` that a run executes; the rest plan and analyse studies."""


def program_version() -> str:
    """Return sengu's version, or ``unknown`` if it is not installed.

    In a checkout, ``pyproject.toml`` takes precedence over the installed metadata.
    """
    pyproject = Path(sim.__path__[0]).resolve().parent / "pyproject.toml"
    with suppress(FileNotFoundError):
        return str(tomllib.loads(pyproject.read_text(encoding="utf-8"))["project"]["version"])
    try:
        return version("sengu")
    except PackageNotFoundError:
        return "unknown"


@cache
def source_digest() -> str:
    """Return a 12-digit hexadecimal hash of the source code that a simulation executes.

    Raises:
        FileNotFoundError: a package has no source, so changes to it would go unnoticed.
    """
    experiments_path = Path(experiments.__path__[0])
    packages = [Path(sim.__path__[0]), Path(models.__path__[0])]
    digest = hashlib.sha256()
    for package in (*packages, *(experiments_path / name for name in _SIMULATION)):
        files = sorted(package.rglob("*.py"))
        if not files:
            raise FileNotFoundError(f"no source in {package}")
        for file in files:
            name = file.relative_to(package.parent).as_posix()
            digest.update(f"{name}\0".encode() + file.read_bytes() + b"\0")
    return digest.hexdigest()[:12]
