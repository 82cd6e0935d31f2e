"""Infer host directories, the Linux distribution and current masters from copied files."""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.config_files.base.hosts import is_site_name
from sengu.experiments.config_files.inputs.file_set import list_input_files
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.encoding import decode_text

_MAX_BYTES: Final = 100_000
"""The maximum size of a file that may be saved command output."""

_NUMBERED: Final = re.compile(r"[a-zA-Z][\w.-]*\d[\w.-]*")

_MASTER_PATTERNS: Final = (
    # patronictl list: member, host, role. Before 2.0 the cluster name comes first.
    ("", re.compile(r"(?m)^\|.*?([^\s|]+) +\| +([^\s|:]+)\S* +\| +Leader +\|")),
    # INFO replication of a replica of Redis; SHOW REPLICA STATUS\G of MySQL.
    ("", re.compile(r"(?m)^ *(?:master_host:|(?:Master|Source)_Host: )(\S+)")),
    # consul operator raft list-peers: node, id, address, state.
    ("consul", re.compile(r"(?m)^(\S+) +\S+ +(\S+):\d+ +leader +true")),
)


def list_paths(files: Sequence[object]) -> list[Path]:
    """Return the arguments that are existing paths and not names of shipped designs."""
    arguments = (str(file) for file in files if isinstance(file, (str, Path)))
    return [
        Path(argument)
        for argument in arguments
        if argument not in shipped("design") and os.path.exists(argument)
    ]


def find_host_directories(paths: Sequence[Path]) -> list[Path]:
    """Return the directories that each hold a copy of one host's files.

    These are the directories that contain an ``etc``. If there are none, they are sibling
    directories that have a number in their name or contain a file such as ``hostname``. A single
    directory is not treated as a host, since its name may be arbitrary.
    """
    paths = [path for path in paths if path.is_dir()]
    etc_parents = {
        etc.parent for directory in paths for etc in directory.rglob("etc") if etc.parent.name
    }
    hosts = [root for root in etc_parents if not {*root.parents} & etc_parents]
    siblings = [*paths] if len(paths) > 1 else [*top.iterdir() for top in paths]
    hosts = hosts or [
        child
        for child in siblings
        if child.is_dir()
        and (_NUMBERED.fullmatch(child.name) or any(map(Path.is_file, _list_host_markers(child))))
        if not is_site_name(child.name)
    ]
    return sorted(hosts) if len(hosts) > 1 else []


def _list_host_markers(directory: Path) -> Iterator[Path]:
    return (directory / name for name in ("hosts", "hostname", "os-release", "redhat-release"))


def is_red_hat(paths: Sequence[Path]) -> bool:
    """Return whether the hosts use RPM packages, according to their os-release(5).

    Without that file, ``/etc/my.cnf`` indicates RPMs, because Debian's packages use ``/etc/mysql``.
    """
    files = [file for directory in paths for file in directory.rglob("*-release") if file.is_file()]
    if not files:
        return any(True for directory in paths for _ in directory.rglob("etc/my.cnf"))
    red_hat_id = re.compile(r"^ID(?:_LIKE)?=.*(?:rhel|fedora|centos)", re.MULTILINE)
    return any(
        file.name == "redhat-release" or red_hat_id.search(_read_text(file)) for file in files
    )


def read_reported_masters(directory: Path) -> Iterator[tuple[str, tuple[str, ...], str]]:
    """Yield the masters named in saved command output: program, host aliases and file."""
    for file in list_input_files(directory):
        text = _read_text(Path(file))
        for program, pattern in _MASTER_PATTERNS:
            yield from ((program, match.groups(), file) for match in pattern.finditer(text))


def _read_text(file: Path) -> str:
    try:
        data = file.read_bytes() if file.stat().st_size < _MAX_BYTES else b""
    except OSError:
        return ""
    return decode_text(data, errors="replace")


def place_master(design: DesignSpec, host: str, store: str = "") -> list[str]:
    """Return the overrides that move a data store's master, and its addresses, to a host.

    Raises ArgumentError unless exactly one store matches.
    """
    servers = [
        server
        for server in design.programs()
        if server.system.stores_data and server.host == host and store in ("", server.group)
    ]

    overrides = {}
    for server in servers:
        # The files say where the Sentinels are, so those do not move.
        moves = Placement(server.group, host, is_temporary=True).settings(design)
        if moves or not server.copies:
            overrides[server.group] = list(moves)

    if len(overrides) > 1:
        examples = " or ".join(f"{store_name}={host}" for store_name in overrides)
        raise ArgumentError("masters", f"{host} has several data stores; specify {examples}")
    if not overrides:
        of_store = f"of {store} " if store else ""
        raise ArgumentError("masters", f"{host} has no server {of_store}that could be the master")
    return overrides.popitem()[1]
