"""CPU and memory limits of this process, from its control groups.

Linux exposes them in files: ``cpu.max`` and ``memory.max`` of version 2 (Documentation/admin-guide/
cgroup-v2.rst), ``cpu.cfs_quota_us`` and ``memory.limit_in_bytes`` of version 1 (scheduler/
sched-bwc.rst, cgroup-v1/memory.rst). The limits of all ancestor groups also apply.
"""

from __future__ import annotations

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
