"""The text of a change for Redis: the line of ``redis.conf``, and ``CONFIG SET``."""

import shlex
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    require,
    warn,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.places import FilePlace, find_places
from sengu.models.redis.versions import REDIS_RELEASES, USES_REPLICA_TERM, option_for_version

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

MANUAL: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"


def format_login(file: Directive, default_port: int, port: str = "") -> str:
    """Return the options of ``redis-cli`` for the port, password and TLS of a server's file.

    ``port`` replaces the file's own, for another server that is assumed to be set up alike.
    """
    plain_port = file.text("port") or str(default_port)
    tls_port = file.text("tls-port")
    if not port:
        is_tls_only = plain_port == "0" and tls_port != ""
        port = tls_port if is_tls_only else plain_port
    options = f"-p {shlex.quote(port)}"

    default_user = file.last("user", "default")
    has_acl = "nopass" not in default_user.words if default_user else file.last("aclfile")
    if file.text("requirepass") or has_acl:
        options += " --askpass"

    has_tls = tls_port not in ("", "0")
    if has_tls and port != plain_port:
        options += " --tls"
    return options


def list_server_files(change: BlockChange) -> dict[str, Directive]:
    """Return the file of each server of a change that has one, by host."""
    if not change.deployment:
        return {}

    group = change.deployment.inventory.groups.get(("redis", change.name))
    if group is None:
        return {}
    return {host: file for host, _, file in group.members if file and host in change.hosts}


class RedisRenderer(Renderer):
    """Redis, whose durations are bare seconds (``config.c``)."""

    file = "redis.conf"
    switch = ("no", "yes")
    activation = "needs no restart if the running server gets it too, with CONFIG SET"
    members: ClassVar[tuple[str, ...]] = ("master", "replicas")
    joining = "Redis on {hosts} is a replica of the master, with the options of the others"
    leaving = "{hosts} has no replica, and no Sentinel remembers it"
    procedure = f"{MANUAL}/replication.md"
    by_host: ClassVar = {"replica-priorities": "replica-priority"}
    advice: ClassVar = {
        "forgets-role": "{value} of the servers forget their role at a restart. To keep it, a "
        "server needs its own redis.conf, in a persistent directory that Redis can write, with "
        "its current role in that file and no replicaof in its start command",
        "asks-sentinel": "whether each server's start script asks the Sentinels for the master "
        "(SENTINEL get-master-addr-by-name), and takes its role from the reply: {value}",
        "asks-sentinel-at-boot": "whether an init container asks the Sentinels for the master, "
        "and writes the server's role from the reply: {value}",
    }
    warnings: ClassVar = {
        # "How I can switch to AOF" in persistence.md.
        "appendonly": "a server that restarts with appendonly, before it has written an AOF, "
        "starts empty. Before you edit the file, run CONFIG SET and wait until INFO persistence "
        "shows no rewrite running, scheduled or failed"
    }
    precautions: ClassVar = {
        "appendonly": "run CONFIG SET, and let the rewrite finish before any restart"
    }
    title = "Redis"
    renamed_in = USES_REPLICA_TERM.first[0]
    releases = REDIS_RELEASES
    risks: ClassVar = {
        "repl-timeout": "a full sync that stalls for {value}, as a large one may, starts over",
        "min-replicas-max-lag": "a replica that is busy for {value} no longer counts for writes",
    }

    def name(self, path: Path, version: str = "") -> str:
        return option_for_version(path[-1], version)

    def old_name(self, path: Path) -> str:
        return self.name(path, REDIS_RELEASES.oldest)

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        yield from super().change_members(change)
        if ("version",) in change.values and not change.is_new:
            yield warn("upgrade all replicas before the master")
            yield require(f"every server runs Redis {change.version} or later")

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        return list_server_files(change).values()

    def locate(self, change: BlockChange, path: Path) -> Iterable[FilePlace]:
        if change.deployment is None:
            return ()
        return find_places(self.list_sections(change, change.deployment, path), path[-1])

    def write(self, change: BlockChange) -> Iterator[Step]:
        edits = [*super().write(change)]
        commands = [*self._update_running_servers(change)]
        starts_aof = change.values.get(("appendonly",))
        yield from commands + edits if starts_aof else edits + commands
        yield from self._warn_of_refusals(change)

    def _warn_of_refusals(self, change: BlockChange) -> Iterator[Step]:
        count = change.values.get(("min-replicas-to-write",))
        if not count:
            return

        refusal = f"the master refuses writes while its connected replicas are fewer than {count}"
        yield Step(refusal, is_limit=True)
        if change.added:
            option = self.name(("min-replicas-to-write",), change.version)
            yield warn(
                "the new replica must be in sync first, or the master can refuse writes",
                precaution=f"set {option} only once the new replica is in sync",
            )

    def _update_running_servers(self, change: BlockChange) -> Iterator[Step]:
        """Yield ``CONFIG SET`` for each server whose file shows how to send it.

        Without files, the port is left open: another Redis may have the usual one.
        """
        files = list_server_files(change)
        if not files:
            text = f"{change.where}, for each running server, with its own port and password"
            yield Step(text, self._format_config_set(change, "redis-cli -p PORT"))
            return

        covered = set()
        for host, file in files.items():
            is_uncertain = is_placeholder(file.text("port")) or file.last("rename-command")
            if host in change.added or is_uncertain:
                continue
            yield self._build_config_set(change, host, file)
            covered.add(host)

        others = [host for host in change.hosts if host not in covered]
        if covered and others:
            yield Step(f"Redis on {', '.join(others)} needs it too: at its start, or by CONFIG SET")

    def _build_config_set(self, change: BlockChange, host: str, file: Directive) -> Step:
        login = format_login(file, 6379)
        addresses = host_aliases(file.values("bind")).addresses
        if addresses:
            heading = "for the running servers"
            client = f"redis-cli -h {shlex.quote(addresses[0])} {login}"
        else:
            heading = f"on {host}"
            client = f"redis-cli {login}"
        return Step(heading, self._format_config_set(change, client))

    def _format_config_set(self, change: BlockChange, client: str) -> tuple[str, ...]:
        options = self.spell(change).items()
        return tuple(f"{client} CONFIG SET {shlex.join(option)}" for option in options)


RENDERER: Final = RedisRenderer()
