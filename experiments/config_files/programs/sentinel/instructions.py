"""The text of a change for Sentinel: edits of its files, and commands at run time."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import (
    Edit,
    insert_line_after,
    manual_edit,
    replace_value,
)
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    require,
    warn,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.places import FilePlace
from sengu.experiments.config_files.programs.redis.instructions import (
    MANUAL,
    format_login,
    list_server_files,
)
from sengu.models.base.spec.sourced import as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

TUNED: Final = ("down-after-milliseconds", "failover-timeout", "parallel-syncs", "quorum")
"""The options that ``SENTINEL SET`` accepts."""

AUTH_WARNING: Final = (
    "if Redis has a password, Sentinels without auth-pass mark the healthy master down, and their "
    "clients find none"
)

_USUAL_LOGIN: Final = "-p 26379"


def _files(deployment: Deployment | None) -> list[Config]:
    configs = deployment.configs if deployment else ()
    return [config for config in configs if config.program.block == "sentinel"]


def iter_edits(deployment: Deployment, path: Sequence[str], key: str, value: str) -> Iterator[Edit]:
    """Yield the edits of Sentinel files that set a path of the design to this value."""
    for config in _files(deployment):
        monitors = [*config.root.each("sentinel", "monitor")]
        for monitor in monitors:
            if _is_meant(monitor.words[2], path[1], len(monitors)):
                yield _build_edit(config, monitor, key, value)


def _is_meant(master: str, store: str, monitor_count: int) -> bool:
    """Return whether a master is the design's store. A file's only master always is."""
    return as_name(master) == store or monitor_count == 1


def _build_edit(config: Config, monitor: Directive, key: str, value: str) -> Edit:
    """Return the edit that sets one option of a monitored master."""
    if key == "quorum":
        wanted = " ".join(("sentinel", *monitor.words[1:5], value))
        return Edit(monitor.mark, replace_value(monitor.words[4:], value), wanted)

    name = monitor.words[2]
    wanted = f"sentinel {key} {name} {value}"
    line = config.root.last("sentinel", key, name)
    if line is None:
        return Edit(monitor.mark, insert_line_after(wanted), wanted)

    # Sentinel does not start with a trailing comment.
    has_no_comment = len(line.words) == 4
    change = replace_value(line.words[1:], value) if has_no_comment else manual_edit
    return Edit(line.mark, change, wanted)


def format_set(master: str, name: str, value: object) -> str:
    """Return the command that changes an option of one running Sentinel."""
    return shlex.join(("sentinel", "set", master, name, str(value)))


def format_reset(master: str) -> str:
    """Return the advice that makes the Sentinels forget dead peers.

    The pause is from Sentinel's manual, "Adding or removing Sentinels". A reset also forgets any
    Redis server that is down.
    """
    command = shlex.join(("sentinel", "reset", master))
    return f"while all servers are up, on one Sentinel at a time and 30 s apart: {command}"


class _SentinelRenderer(Renderer):
    """Sentinel, which ignores a suffix: it reads ``5s`` as 5 ms (``atoi`` in ``sentinel.c``)."""

    file = "sentinel.conf"
    unit = "ms"
    activation = (
        "a running Sentinel overwrites this file, so it needs SENTINEL SET instead, but no restart"
    )
    overrides_file = True
    saves_commands = True
    members = ("processes",)
    joining = "a Sentinel on {hosts} monitors the master as the others do, with their options"
    # sentinelGetLeader counts every Sentinel that was ever seen.
    leaving = "the others have forgotten the Sentinel on {hosts}"
    procedure = f"{MANUAL}/sentinel.md#adding-or-removing-sentinels"
    risks: ClassVar = {
        "down-after-milliseconds": "a command that blocks the master for {value} starts a failover"
    }

    def steps(self, change: BlockChange) -> Iterator[Step]:
        if not change.is_new:
            stale, change = change.split("stale-entries")
            if stale:
                advice = format_reset(_name_in_files(change))
                yield require(f"no Sentinel counts a dead one; {advice}", self.procedure)

            yield from super().steps(change)
            if ("version",) in change.values:
                yield require(f"every Sentinel runs Redis {change.version} or later")
            return

        servers = change.design.redis[change.name].hosts
        files = list_server_files(change._replace(hosts=servers)).values()
        has_password = any("--askpass" in format_login(file, 6379) for file in files)
        if has_password or not files:
            yield warn(AUTH_WARNING, "if Redis has a password, give each Sentinel auth-pass")

        _, settings = change.split(*self.members, "version")
        options = ", ".join(f"{name} {value}" for name, value in self.spell(settings).items())
        yield require(
            f"Sentinels {change.where} monitor the master under the name {change.name}, with "
            f"{options}. With a password, every server has masterauth, the master too",
            f"{MANUAL}/sentinel.md#configuring-sentinel",
            targets=change.member_targets,
        )

    def locate(self, change: BlockChange, path: Path) -> Iterable[FilePlace]:
        files = _files(change.deployment)
        monitors = {line.mark for file in files for line in file.root.each("sentinel", "monitor")}

        single_change = change._replace(values={path: change.values[path]})
        for mark, _, _ in self._list_edits(single_change):
            is_insertion = mark in monitors and path != ("quorum",)
            yield FilePlace(mark.source, mark.line, is_insertion=is_insertion)

    def _list_edits(self, change: BlockChange) -> Iterator[Edit]:
        if not change.deployment:
            return
        for key, value in self.spell(change).items():
            yield from iter_edits(change.deployment, ("sentinel", change.name), key, value)

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        wanted = [edit.wanted for edit in self._list_edits(change)]
        if wanted:
            return tuple(dict.fromkeys(wanted))

        lines = []
        for name, value in self.spell(change).items():
            if name == "quorum":
                lines.append(f"sentinel monitor {change.name} MASTER_ADDRESS PORT {value}")
            else:
                lines.append(f"sentinel {name} {change.name} {value}")
        return tuple(lines)

    def write(self, change: BlockChange) -> Iterator[Step]:
        yield from super().write(change)

        sentinels = _sentinels(_files(change.deployment), change.name)
        known = [sentinel for sentinel in sentinels if not is_placeholder(sentinel.options)]
        if not known:
            usual = _Sentinel(_USUAL_LOGIN, _name_in_files(change))
            text = f"{change.where}, for each running Sentinel, with its own port and password"
            yield from self._list_commands(change, [usual], text)
            return

        yield from self._list_commands(change, known, "for the running Sentinels")
        if change.added or len(known) < len(change.hosts):
            yield Step("each other Sentinel needs it too, since they do not share their settings")

    def commands(self, change: BlockChange) -> Iterator[Step]:
        sentinels = _sentinels(_files(change.deployment), change.name)
        if len(sentinels) < 2:
            first = sentinels[0] if sentinels else _Sentinel(_USUAL_LOGIN, change.name)
            sentinels = [first._replace(location="each Sentinel")]
        return self._list_commands(change, sentinels)

    def _list_commands(
        self, change: BlockChange, sentinels: Iterable[_Sentinel], text: str = ""
    ) -> Iterator[Step]:
        """Yield ``SENTINEL SET`` for each Sentinel; Sentinels do not share their settings.

        Each Sentinel then rewrites its file (``sentinelSetCommand`` and ``sentinelFlushConfig`` in
        ``src/sentinel.c``; "Reconfiguring Sentinel at Runtime").
        """
        for options, master, location in sentinels:
            lines = (
                f"redis-cli {options} {format_set(master, name, value)}"
                for name, value in self.spell(change).items()
            )
            heading = f"on the host of {location}" if location else text
            yield Step(heading, tuple(lines))


RENDERER: Final = _SentinelRenderer()


class _Sentinel(NamedTuple):
    """The ``redis-cli`` options that reach a Sentinel, and its name for the master.

    ``location`` describes its host if the address is unknown.
    """

    options: str
    master: str
    location: str = ""


def _name_in_files(change: BlockChange) -> str:
    """Return the Sentinels' own name for the master of a change."""
    sentinels = _sentinels(_files(change.deployment), change.name)
    return sentinels[0].master if sentinels else change.name


def _sentinels(files: list[Config], name: str) -> list[_Sentinel]:
    """Return the Sentinels of a master: those with a file, and their known peers."""
    by_id: dict[str, _Sentinel] = {}
    for config in files:
        monitors = [line.words[2] for line in config.root.each("sentinel", "monitor")]
        for master in monitors:
            if not _is_meant(master, name, len(monitors)):
                continue
            by_id.update(_known_peers(config, master))

            myid = config.root.last("sentinel", "myid")
            owner_id = myid.value if myid else config.name
            owner = _file_owner(config, master)
            if owner.location:  # a peer may know its address
                by_id.setdefault(owner_id, owner)
            else:
                by_id[owner_id] = owner

    return [*by_id.values()]


def _known_peers(config: Config, master: str) -> dict[str, _Sentinel]:
    """Return the peers that a file lists, by ID or else by address."""
    peers = {}
    for line in config.root.each("sentinel", "known-sentinel", master):
        host, port, peer_id, *_ = (*line.words[3:], "", "", "")
        if port == "0":  # a dead Sentinel
            continue

        login = format_login(config.root, 26379, port)
        options = f"-h {shlex.quote(host)} {login}"
        peers[peer_id or f"{host}:{port}"] = _Sentinel(options, master)
    return peers


def _file_owner(config: Config, master: str) -> _Sentinel:
    """Return the Sentinel that a file belongs to."""
    options = format_login(config.root, 26379)
    addresses = [*aliases.addresses for aliases in own_aliases(config)]
    host = next((word for word in addresses if not is_placeholder(word)), "")
    if host:
        return _Sentinel(f"-h {shlex.quote(host)} {options}", master)
    return _Sentinel(options, master, location=config.name)
