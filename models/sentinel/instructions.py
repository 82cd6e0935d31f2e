"""The text of a change for Sentinel: edits of its files, and commands at run time."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar, Final, NamedTuple

from sengu.models.base.files.edits import (
    Edit,
    insert_line_after,
    manual_edit,
    replace_value,
)
from sengu.models.base.files.hosts import own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.sourced import as_name
from sengu.models.base.instructions import BlockChange, Renderer, Step

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

TUNED: Final = ("down-after-milliseconds", "failover-timeout", "parallel-syncs", "quorum")
"""The options that ``SENTINEL SET`` accepts."""


def _files(deployment: Deployment | None) -> list[Config]:
    configs = deployment.configs if deployment else ()
    return [config for config in configs if config.program.block == "sentinel"]


def iter_edits(deployment: Deployment, path: Sequence[str], key: str, value: str) -> Iterator[Edit]:
    """Yield the edits of Sentinel files that set a path of the design to this value."""
    for config in _files(deployment):
        monitors = [*config.root.each("sentinel", "monitor")]
        for monitor in monitors:
            name = monitor.words[2]
            if as_name(name) != path[1] and len(monitors) > 1:
                continue
            wanted = f"sentinel {key} {name} {value}"
            line = config.root.last("sentinel", key, name)
            if key == "quorum":
                wanted = " ".join(("sentinel", *monitor.words[1:5], value))
                yield Edit(monitor.mark, replace_value(monitor.words[4:], value), wanted)
            elif line is None:
                yield Edit(monitor.mark, insert_line_after(wanted), wanted)
            else:  # Sentinel does not start with a trailing comment.
                has_no_comment = len(line.words) == 4
                change = replace_value(line.words[1:], value) if has_no_comment else manual_edit
                yield Edit(line.mark, change, wanted)


def format_set(master: str, name: str, value: object) -> str:
    """Return the command that changes an option of one running Sentinel."""
    return shlex.join(("sentinel", "set", master, name, str(value)))


class _SentinelRenderer(Renderer):
    """Sentinel, which ignores a suffix: it reads ``5s`` as 5 ms (``atoi`` in ``sentinel.c``)."""

    unit = "ms"
    members = ("processes",)
    joining = (
        "start a Sentinel on {hosts} with the monitor line and the options of the others, but "
        "without their myid and known-* lines; add it to the clients' list of Sentinels"
    )
    # sentinelGetLeader counts every Sentinel that was ever seen. See "Adding or removing Sentinels"
    # in the manual.
    leaving = (
        "then stop the old Sentinel on {hosts}, and run SENTINEL RESET on each of the others, 30 s "
        "apart, so that they forget it"
    )
    risks: ClassVar = {
        "down-after-milliseconds": "a command that blocks the master for {value} starts a failover"
    }

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if not change.is_new:
            yield from super().steps(change)
            return
        options = self.spell(change.split(*self.members, "quorum", "version")[1]).items()
        lines = (
            f"sentinel monitor {change.name} MASTER_ADDRESS 6379 {change.new.quorum}",
            *(f"sentinel {name} {change.name} {value}" for name, value in options),
        )
        text = f"in sentinel.conf {change.where}, which Sentinel must be able to write"
        yield Step(text, lines, "sentinel.conf")

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield ``SENTINEL SET`` for each Sentinel; Sentinels do not share their settings.

        Each Sentinel then rewrites its file (``sentinelSetCommand`` and ``sentinelFlushConfig`` in
        ``src/sentinel.c``; "Reconfiguring Sentinel at Runtime").
        """
        options = self.spell(change).items()
        for sentinel in _sentinels(_files(change.deployment), change.name):
            lines = (
                f"redis-cli {sentinel.options} {format_set(sentinel.master, name, value)}"
                for name, value in options
            )
            yield Step(sentinel.location and f"on the host of {sentinel.location}", tuple(lines))


RENDERER: Final = _SentinelRenderer()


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
