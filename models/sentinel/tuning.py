"""Apply new timers to Sentinels: as edits of their files, and as commands at run time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.edits import Edit, by_hand, in_style, line_after, other_value
from sengu.models.base.files.hosts import calls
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


def edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """Yield the edit of each file that gives a path of the design this value."""
    key, written = path[-1], in_style(value, "", "ms")
    for config in _files(deployment):
        monitors = [*config.root.each("sentinel", "monitor")]
        for monitor in monitors:
            name = monitor.words[2]
            if as_name(name) != path[1] and len(monitors) > 1:
                continue
            wanted = f"sentinel {key} {name} {written}"
            line = config.root.last("sentinel", key, name)
            if key == "quorum":
                wanted = " ".join(("sentinel", *monitor.words[1:5], written))
                yield Edit(monitor.mark, other_value(monitor.words[4:], written), wanted)
            elif line is None:
                yield Edit(monitor.mark, line_after(wanted), wanted)
            else:  # Sentinel knows no comment behind a value, and starts with none.
                is_sound = len(line.words) == 4
                change = other_value(line.words[1:], written) if is_sound else by_hand
                yield Edit(line.mark, change, wanted)


def commands(values: Values, deployment: Deployment | None) -> Iterator[str]:
    """Yield ``SENTINEL SET`` for each Sentinel, as none passes its timers on.

    It then rewrites its file (redis ``src/sentinel.c``,
    ``sentinelFlushConfig`` and ``sentinelSetCommand``; its documentation, "Reconfiguring Sentinel
    at Runtime").
    """
    files = _files(deployment)
    for path, value in values.items():
        if path[0] == "sentinel" and path[-1] in TUNED:
            setting = f"{path[-1]} {in_style(value, '', 'ms')}"
            for sentinel in _sentinels(files, path[1]):
                if sentinel.where:
                    yield f"# on the host of {sentinel.where}:"
                yield f"redis-cli {sentinel.options} sentinel set {sentinel.master} {setting}"


class _Sentinel(NamedTuple):
    """How to reach a Sentinel, and what it calls the master; ``where``: if it has no address."""

    options: str
    master: str
    where: str = ""


def _sentinels(files: list[Config], name: str) -> list[_Sentinel]:
    """Each Sentinel of a master of the design: those that have files, and those that these know."""
    found: dict[str, _Sentinel] = {}
    for config in files:
        monitors = [line.words[2] for line in config.root.each("sentinel", "monitor")]
        for master in monitors:
            if as_name(master) != name and len(monitors) > 1:
                continue
            more = _login(config)
            for line in config.root.each("sentinel", "known-sentinel", master):
                host, port, who = [*line.words[3:], "", "", ""][:3]
                found[who or f"{host}:{port}"] = _Sentinel(f"-h {host} -p {port}{more}", master)
            myid = config.root.last("sentinel", "myid")
            own = _own(config, master, more)
            if own.where:  # others may know where it is
                found.setdefault(myid.value if myid else config.name, own)
            else:
                found[myid.value if myid else config.name] = own
    if len(found) > 1:
        return [*found.values()]
    options, master = next(
        ((sentinel.options, sentinel.master) for sentinel in found.values()), ("", name)
    )
    return [_Sentinel(options or "-p 26379", master, "each Sentinel")]


def _own(config: Config, master: str, more: str) -> _Sentinel:
    """The Sentinel whose file this is; without an address, its host is that of the file."""
    port = config.root.last("port")
    if port is None or port.value == "0":
        port = config.root.last("tls-port")
    options = f"-p {port.value if port else 26379}{more}"
    addresses = [word for called in calls(config) for word in called.addresses]
    host = next((word for word in addresses if not is_placeholder(word)), "")
    if host:
        return _Sentinel(f"-h {host} {options}", master)
    return _Sentinel(options, master, config.name)


def _login(config: Config) -> str:
    """The flags of ``redis-cli`` for a password and TLS."""
    asks = " --askpass" if config.root.last("requirepass") else ""
    return f"{asks} --tls" if config.root.last("tls-port") else asks
