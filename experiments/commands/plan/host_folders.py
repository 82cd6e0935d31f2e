"""Facts from copies of hosts' files: host folders, the Linux distribution, current masters."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.spec.configs.folders import files_of
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.files.hosts import names_site
from sengu.sim.encoding import decode_text

_MAX_BYTES: Final = 100_000
"""Bytes: the answer of a command is shorter."""

_NUMBERED: Final = re.compile(r"[a-zA-Z][\w.-]*\d[\w.-]*")

_MASTER_PATTERNS: Final = (
    # patronictl list: member, host, role. Before 2.0 the cluster stands first.
    ("", re.compile(r"(?m)^\|.*?([^\s|]+) +\| +([^\s|:]+)\S* +\| +Leader +\|")),
    # INFO replication of a replica of Redis; SHOW REPLICA STATUS\G of MySQL.
    ("", re.compile(r"(?m)^ *(?:master_host:|(?:Master|Source)_Host: )(\S+)")),
    # consul operator raft list-peers: node, id, address, state.
    ("consul", re.compile(r"(?m)^(\S+) +\S+ +(\S+):\d+ +leader +true")),
)


def list_paths(files: Sequence[object]) -> list[Path]:
    """Return the folders and files that were given; a shipped design is neither."""
    words = (str(file) for file in files if isinstance(file, (str, Path)))
    return [Path(word) for word in words if word not in shipped("design") and os.path.exists(word)]


def find_host_folders(given: Sequence[Path]) -> list[Path]:
    """Return the folders that are copies of a host each; one alone may be called anything.

    They stand above an ``etc``, or beside each other: with numbers in their names, or with a file
    that each host has.
    """
    given = [path for path in given if path.is_dir()]
    above = {etc.parent for folder in given for etc in folder.rglob("etc") if etc.parent.name}
    found = [root for root in above if not {*root.parents} & above]
    beside = [*given] if len(given) > 1 else [child for top in given for child in top.iterdir()]
    found = found or [
        child
        for child in beside
        if child.is_dir()
        and (_NUMBERED.fullmatch(child.name) or any(map(Path.is_file, _list_host_markers(child))))
        if not names_site(child.name)
    ]
    return sorted(found) if len(found) > 1 else []


def _list_host_markers(folder: Path) -> Iterator[Path]:
    return (folder / name for name in ("hosts", "hostname", "os-release", "redhat-release"))


def is_red_hat(given: Sequence[Path]) -> bool:
    """Whether the hosts have RPMs, as their ``os-release`` says (os-release(5)).

    Without one, ``/etc/my.cnf`` tells it: Debian's packages have theirs in ``/etc/mysql``.
    """
    files = [file for folder in given for file in folder.rglob("*-release") if file.is_file()]
    if not files:
        return any(True for folder in given for _ in folder.rglob("etc/my.cnf"))
    like = re.compile(r"^ID(?:_LIKE)?=.*(?:rhel|fedora|centos)", re.MULTILINE)
    return any(file.name == "redhat-release" or like.search(_read_text(file)) for file in files)


def read_reported_masters(folder: Path) -> Iterator[tuple[str, tuple[str, ...], str]]:
    """Yield the masters named in saved command output: program, host aliases and file."""
    for file in files_of(folder):
        text = _read_text(Path(file))
        for of, pattern in _MASTER_PATTERNS:
            yield from ((of, found.groups(), file) for found in pattern.finditer(text))


def _read_text(file: Path) -> str:
    try:
        return decode_text(file.read_bytes()) if file.stat().st_size < _MAX_BYTES else ""
    except (OSError, UnicodeDecodeError):
        return ""


def place_master(design: DesignSpec, host: str, store: str = "") -> list[str]:
    """Return the overrides that put the master of a store, or of the only one, on a host.

    Raises ArgumentError if that is not one store.
    """
    found = {}
    for place, name, block in design.blocks():
        keys = [*(getattr(block, "short_form", None) or ())]
        if name in design.stores and store in ("", name) and len(keys) == 2:
            first, others = keys
            hosts = [getattr(block, first), *getattr(block, others)]
            path, rest = (
                ".".join(map(str, place)),
                ", ".join(peer for peer in hosts if peer != host),
            )
            if host in hosts:
                found[name] = [f"{path}.{first}={host}", f"{path}.{others}=[{rest}]"]
    if len(found) > 1:
        examples = " or ".join(f"{store_name}={host}" for store_name in found)
        raise ArgumentError("masters", f"{host} has several data stores: say {examples}")
    if not found:
        of = f"of {store} " if store else ""
        raise ArgumentError("masters", f"{host} has no server {of}that could be named its master")
    return found.popitem()[1]
