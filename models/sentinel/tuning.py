"""Apply new timers to Sentinels: as edits of their files, and as commands at run time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.edits import (
    Edit,
    format_like,
    insert_line_after,
    manual_edit,
    replace_value,
)
from sengu.models.base.files.hosts import own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.sourced import Values, as_name

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

TUNED: Final = ("down-after-milliseconds", "failover-timeout", "parallel-syncs", "quorum")
"""The options that ``SENTINEL SET`` accepts."""


def _files(deployment: Deployment | None) -> list[Config]:
    configs = deployment.configs if deployment else ()
    return [config for config in configs if config.program.block == "sentinel"]


def iter_edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """Yield the edits of Sentinel files that set a path of the design to this value."""
    key, file_value = path[-1], format_like(value, "", "ms")
    for config in _files(deployment):
        monitors = [*config.root.each("sentinel", "monitor")]
        for monitor in monitors:
            name = monitor.words[2]
            if as_name(name) != path[1] and len(monitors) > 1:
                continue
            wanted = f"sentinel {key} {name} {file_value}"
            line = config.root.last("sentinel", key, name)
            if key == "quorum":
                wanted = " ".join(("sentinel", *monitor.words[1:5], file_value))
                yield Edit(monitor.mark, replace_value(monitor.words[4:], file_value), wanted)
            elif line is None:
                yield Edit(monitor.mark, insert_line_after(wanted), wanted)
            else:  # Sentinel does not start with a trailing comment.
                has_no_comment = len(line.words) == 4
                change = (
                    replace_value(line.words[1:], file_value) if has_no_comment else manual_edit
                )
                yield Edit(line.mark, change, wanted)


def iter_commands(values: Values, deployment: Deployment | None) -> Iterator[str]:
    """Yield a ``SENTINEL SET`` command for each Sentinel; Sentinels do not share their settings.

    Each Sentinel then rewrites its file (``sentinelSetCommand`` and ``sentinelFlushConfig`` in
    ``src/sentinel.c``; "Reconfiguring Sentinel at Runtime").
    """
    files = _files(deployment)
    for path, value in values.items():
        if path[0] == "sentinel" and path[-1] in TUNED:
            setting = f"{path[-1]} {format_like(value, '', 'ms')}"
            for sentinel in _sentinels(files, path[1]):
                if sentinel.location:
                    yield f"# on the host of {sentinel.location}:"
                yield f"redis-cli {sentinel.options} sentinel set {sentinel.master} {setting}"


class _Sentinel(NamedTuple):
    """The ``redis-cli`` options that reach a Sentinel, and its name for the master.

    ``location`` describes its host if the address is unknown.
    """

    options: str
    master: str
    location: str = ""


def _sentinels(files: list[Config], name: str) -> list[_Sentinel]:
    """Return the Sentinels of a master: those with a file, and their known peers."""
    by_id: dict[str, _Sentinel] = {}
    for config in files:
        monitors = [line.words[2] for line in config.root.each("sentinel", "monitor")]
        for master in monitors:
            if as_name(master) != name and len(monitors) > 1:
                continue
            auth_flags = _auth_flags(config)
            for line in config.root.each("sentinel", "known-sentinel", master):
                host, port, peer_id = [*line.words[3:], "", "", ""][:3]
                by_id[peer_id or f"{host}:{port}"] = _Sentinel(
                    f"-h {host} -p {port}{auth_flags}", master
                )
            myid = config.root.last("sentinel", "myid")
            owner = _file_owner(config, master, auth_flags)
            if owner.location:  # a peer may know its address
                by_id.setdefault(myid.value if myid else config.name, owner)
            else:
                by_id[myid.value if myid else config.name] = owner
    if len(by_id) > 1:
        return [*by_id.values()]
    options, master = next(
        ((sentinel.options, sentinel.master) for sentinel in by_id.values()), ("", name)
    )
    return [_Sentinel(options or "-p 26379", master, "each Sentinel")]


def _file_owner(config: Config, master: str, auth_flags: str) -> _Sentinel:
    """Return the Sentinel that a file belongs to."""
    port = config.root.last("port")
    if port is None or port.value == "0":
        port = config.root.last("tls-port")
    options = f"-p {port.value if port else 26379}{auth_flags}"
    addresses = [word for aliases in own_aliases(config) for word in aliases.addresses]
    host = next((word for word in addresses if not is_placeholder(word)), "")
    if host:
        return _Sentinel(f"-h {host} {options}", master)
    return _Sentinel(options, master, config.name)


def _auth_flags(config: Config) -> str:
    """Return the flags of ``redis-cli`` for a password and TLS."""
    password = " --askpass" if config.root.last("requirepass") else ""
    return f"{password} --tls" if config.root.last("tls-port") else password
