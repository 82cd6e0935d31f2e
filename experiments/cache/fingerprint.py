"""A hash of the code that computes an outcome: sengu, its data, Python and the libraries."""

import platform
import sys
from functools import cache
from hashlib import sha256
from importlib import import_module
from typing import Final

from sengu._source import ROOT, STAMPS_AT_IMPORT, read_stamps

_LIBRARIES: Final = ("numpy", "scipy", "simpy", "pydantic", "pydantic_core", "ruamel.yaml")


def read_fingerprint() -> bytes | None:
    """Return the hash of the running code; None if its files have changed since the import.

    Modules and data are loaded on demand, so the process may then run a mix of two versions.
    """
    try:
        fingerprint = _hash_code()
    except OSError:
        return None
    is_unchanged = STAMPS_AT_IMPORT and read_stamps() == STAMPS_AT_IMPORT
    return fingerprint if is_unchanged else None


@cache
def _hash_code() -> bytes:
    # Ask the loaded modules: after an upgrade, the installed metadata describes other code.
    versions = [import_module(name).__version__ for name in _LIBRARIES]
    system = sys.version, sys.platform, platform.machine(), platform.libc_ver()
    digest = sha256(repr((system, versions)).encode())
    for path in sorted(STAMPS_AT_IMPORT):
        with open(path, "rb") as file:
            content = file.read()
        name = path.removeprefix(str(ROOT))
        digest.update(f"{name!a} {len(content)}\n".encode())
        digest.update(content)
    return digest.digest()
