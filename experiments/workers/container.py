"""CPU and memory limits of this process, from its control groups and its machine.

Linux has a file for each: ``cpu.max`` and ``memory.max`` of version 2 (Documentation/admin-guide/
cgroup-v2.rst), ``cpu.cfs_quota_us`` and ``memory.limit_in_bytes`` of version 1 (scheduler/
sched-bwc.rst, cgroup-v1/memory.rst). The limits of all ancestor groups also apply.
"""

import ctypes
import os
import sys
from collections.abc import Iterator
from contextlib import suppress
from math import inf
from pathlib import Path, PurePosixPath
from typing import NamedTuple


class Limits(NamedTuple):
    """CPU and memory limits; infinite where there is none."""

    processors: float
    memory_bytes: float


def read_limits(root: Path = Path("/")) -> Limits:
    """Return the limits of this process, reading the files below ``root``."""
    by_group = [(_cpu_limit(group), _memory_limit(group)) for group in _cgroup_directories(root)]
    return Limits(*(min(values) for values in zip(*by_group, (inf, inf), strict=True)))


def read_machine_memory_bytes() -> float:
    """Return the size of the physical memory, or infinity if the system does not report it."""
    size_bytes = 0
    if sys.platform == "win32":
        kibibytes = ctypes.c_ulonglong()
        ctypes.windll.kernel32.GetPhysicallyInstalledSystemMemory(ctypes.byref(kibibytes))
        size_bytes = 1024 * kibibytes.value
    else:
        with suppress(ValueError, OSError):
            size_bytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return size_bytes if size_bytes > 0 else inf


def _cgroup_directories(root: Path) -> Iterator[Path]:
    """Yield the directories of this process's control groups and their ancestors."""
    mounted = root / "sys/fs/cgroup"
    for line in _read_text(root / "proc/self/cgroup").splitlines():
        _, controllers, path = line.split(":", 2)
        own_group = PurePosixPath(path.lstrip("/"))
        for controller in controllers.split(","):
            for group in (own_group, *own_group.parents):
                yield mounted / controller / group


def _cpu_limit(group: Path) -> float:
    quota, period = _read_text(group / "cpu.max").split() or ("max", "")
    if quota == "max":
        quota = _read_text(group / "cpu.cfs_quota_us") or "-1"
        period = _read_text(group / "cpu.cfs_period_us")
    return int(quota) / int(period) if int(quota) > 0 else inf


def _memory_limit(group: Path) -> float:
    limit = _read_text(group / "memory.max") or _read_text(group / "memory.limit_in_bytes") or "max"
    return inf if limit == "max" else int(limit)


def _read_text(file: Path) -> str:
    """Return the text of a file, or "" if it cannot be read."""
    with suppress(OSError):
        return file.read_text().strip()
    return ""
