"""Infer the host of a log from its path."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Sequence
from itertools import filterfalse
from pathlib import Path
from typing import Final

from sengu.models.assembly.systems import SYSTEMS

_PROGRAM: Final = (
    r"redis-server|redis-sentinel|valkey-server|valkey|postgresql?(?:-\d+)?(?:-main)?|postgres"
    rf"|{'|'.join(system.name.replace('_', '[_-]') for system in SYSTEMS)}"
    r"|docker|container|syslog|messages|journal|daemon|kern|system|logs?|error|output|export"
)
_PROGRAM_WORDS: Final = re.compile(rf"(?i)(?:^|(?<=[\W_]))(?:{_PROGRAM})(?=[\W_]|$)")
_SUFFIXES: Final = re.compile(
    r"(?i)(?:[.-](?:log|txt|export|json|jsonl|csv|out|gz|xz|bz2|zst|\d{1,3}|\d{4}-?\d\d-?\d\d))+$"
)
_IN_PARENTHESES: Final = re.compile(r"\((?:host )?([\w.-]+)\)")
"""A host name in parentheses, as in the name of a copied file."""
_NUMBER: Final = re.compile(r"[-_]\d+$")
_POD_PATH: Final = re.compile(
    r"(?:^|/)[a-z\d-]+_(?P<pod>[a-z\d.-]+)_[\da-f-]{32,36}/(?P<container>[^/]+)/\d+\.log"
    r"|(?:^|/)(?P<link_pod>[a-z\d.-]+)_[a-z\d-]+_(?P<link_container>[a-z\d-]+)-[\da-f]{64}\.log"
)
"""The kubelet's log paths: ``pods/NAMESPACE_POD_UID/CONTAINER/0.log``, and its symbolic links
``containers/POD_NAMESPACE_CONTAINER-ID.log``."""

_GENERIC_DIRECTORY: Final = re.compile(
    rf"(?i)(?:{_PROGRAM}|var|tmp|home|root|mnt|srv|opt|config|conf|etc|hosts|servers|nodes|files"
    r"|incident|outage|containers|pods|[\d_.-]*)"
)
"""Directory names that are not host names."""


def extract_host(name: str) -> str:
    """Extract the host from the name of a file or container by removing the program's name."""
    if match := _IN_PARENTHESES.search(name):
        return match[1]
    remainder = _PROGRAM_WORDS.sub("", name).strip("-_. ")
    return "" if remainder.isdecimal() else remainder


def infer_container_host(container: str, containers: Collection[str]) -> str:
    """Return the host of a container: its pod, or its Compose service.

    ``redis-db1`` and ``sentinel-db1`` are both on ``db1``.
    """
    if "/" in container:
        return container.partition("/")[0]
    service = _NUMBER.sub("", container)
    others = [_NUMBER.sub("", other) for other in containers if other != container]
    if service in others:
        return container
    host = extract_host(service)
    return host if host and (host[-1].isdigit() or host in map(extract_host, others)) else service


def infer_hosts_from_paths(paths: Sequence[Path]) -> dict[Path, str]:
    """Infer the host of each file from its path, for logs whose lines contain no host name.

    All host directories are assumed to be at the same depth: given ``db1/syslog``, the file
    ``web1/shop/x.log`` belongs to ``web1``. If all files are in one directory, the host is the
    file name with the program's name removed.
    """
    absolute_paths = {path: path.absolute() for path in paths}
    common_root = (
        Path(os.path.commonpath([absolute.parent for absolute in absolute_paths.values()]))
        if absolute_paths
        else Path()
    )
    host_directories = {
        path: [
            *filterfalse(
                _GENERIC_DIRECTORY.fullmatch, absolute.parent.relative_to(common_root).parts
            )
        ]
        for path, absolute in absolute_paths.items()
    }
    depth = min((len(parts) for parts in host_directories.values() if parts), default=0)
    hosts = {}
    for path, absolute in absolute_paths.items():
        if pod := _POD_PATH.search(absolute.as_posix()):
            hosts[path] = pod["pod"] or pod["link_pod"]
        else:
            hosts[path] = (
                host_directories[path][depth - 1]
                if host_directories[path]
                else extract_host(_SUFFIXES.sub("", absolute.name))
            )
    return hosts


def infer_container_name(path: Path) -> str:
    """Return a log's container name, from its kubelet path or else from its file name."""
    pod = _POD_PATH.search(path.absolute().as_posix())
    return pod["container"] or pod["link_container"] if pod else _SUFFIXES.sub("", path.name)


def strip_domain(host: str) -> str:
    """Return a host name without its domain; an IP address is returned unchanged."""
    return host if host.replace(".", "").isdecimal() else host.partition(".")[0]


def parse_address_host(address: str) -> str:
    """Return the host of ``tcp://user@host:port``, without its domain."""
    return strip_domain(address.rpartition("//")[2].rpartition("@")[2].partition(":")[0])
