"""Find the starts of a Redis server that do not see the result of CONFIG REWRITE.

Sentinel sends that command with each change of role, and nothing else saves a failover. Sources:
``sentinelSendSlaveOf`` in ``sentinel.c``, ``configRewriteCommand`` and
``rewriteConfigOverwriteFile`` in ``config.c``, and ``loadServerConfig``, which reads the command
line after the file, all of Redis 7.0.15.
"""

import posixpath
import re
from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from sengu.experiments.config_files.base.containers import ENTRYPOINT, Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.files import is_below
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.programs.redis.sentinel_query import (
    SENTINEL_QUERY,
    SentinelQuery,
    list_used_queries,
)
from sengu.experiments.config_files.programs.redis.start_command import (
    find_bitnami_variable,
    find_start_commands,
    flag_directives,
    master_line,
)
from sengu.experiments.spec.errors import Mark

Cause = Literal[
    "flag",
    "variable",
    "include",
    "no-file",
    "read-only",
    "mounted-file",
    "overwritten",
    "temporary",
    "design",
]

_ROLE_OPTIONS: Final = ("replicaof", "slaveof")
_ROLE_LINE: Final = re.compile(r"\s*(?:replicaof|slaveof)\s", re.IGNORECASE)
_SERVER_QUERY: Final = re.compile(
    r"-cli\b.* (?:role|info(?! persistence| server))\b", re.IGNORECASE
)
_ROLE_CHANGE: Final = re.compile(r"(?<!-)\b(?:replicaof|slaveof)\b", re.IGNORECASE)

_OFFICIAL_IMAGE: Final = re.compile(r"(?:library/|docker\.io/)?redis|valkey/valkey")
"""Images whose default command is the server without a file (``CMD`` of their Dockerfiles)."""

_OFFICIAL_DIRECTORY: Final = "/data"
"""Their working directory, which Redis's image also declares as a volume."""

_BITNAMI_IMAGE: Final = re.compile(r"bitnami\w*/(?:redis|valkey)")


class RoleReset(NamedTuple):
    """The reason why a server returns to its initial role at each start.

    Attributes:
        mark: the line that causes it.
        subject: the flag, variable or file that the cause concerns.
        role: the role that the server starts with; empty for a unit that may start any server.
    """

    cause: Cause
    mark: Mark
    subject: str = ""
    role: Literal["master", "replica", ""] = ""


def find_container_reset(container: Container, settings: Directive) -> RoleReset | None:
    """Return the reset of a container's Redis, which has these ``settings``."""
    reset = find_role_reset(container)
    if reset is None or reset.role:
        return reset

    line = master_line(settings)
    if line is not None and _is_conditional(line.mark):
        return None
    return reset._replace(role="replica" if line else "master")


def find_role_reset(container: Container) -> RoleReset | None:
    """Return why a start restores the initial role; None if it does not, or if that is unknown."""
    if _asks_for_role(container):
        return None

    commands = find_start_commands(container)
    roles = {_list_role_words(command) for command in commands}
    if len(roles) > 1:
        return None  # a script chooses at run time

    command = commands[-1] if commands else None
    flag = _find_role_flag(command) if command else None
    if command and flag:
        # A condition that the whole command depends on does not choose the role.
        is_optional = _is_conditional(flag.mark) and flag.mark.gap != command.mark.gap
        return None if is_optional else _describe_flag(flag)

    runs_server = command is not None and command.name not in (ENTRYPOINT, "run.sh")
    if command and runs_server:
        return _check_file(container, command, command.arguments)
    if _BITNAMI_IMAGE.fullmatch(container.image) and (command or not container.commands):
        return _check_bitnami(container)
    if _OFFICIAL_IMAGE.fullmatch(container.image):
        return _check_official_entrypoint(container)
    return None


def find_sentinel_query(container: Container) -> SentinelQuery | None:
    """Return the most frequent query whose reply decides the role with which the server starts."""
    if _has_literal_role(container):
        return None

    queries = [query for query in list_used_queries(container) if query.frequency != "once"]
    return min(queries, key=lambda query: query.frequency != "each start", default=None)


def _asks_for_role(container: Container) -> bool:
    """Return whether the start, or a hook after it, asks a Sentinel or a server for the master."""
    hooks = list(_list_hook_texts(container))
    if any(list_used_queries(container)) or any(map(SENTINEL_QUERY.search, hooks)):
        return True

    texts = [*_list_command_texts(container), *hooks]
    only_waits = _has_literal_role(container) and not any(map(_ROLE_CHANGE.search, texts))
    return not only_waits and any(map(_SERVER_QUERY.search, texts))


def _list_command_texts(container: Container) -> Iterator[str]:
    """Yield the text of each command of a start."""
    for step in (*container.before, container):
        for command in step.commands:
            yield " ".join(span.text for span in (*command.spans, *command.stdin))


def _list_hook_texts(container: Container) -> Iterator[str]:
    """Yield the text of each hook that runs after a start."""
    service = container.service
    for hook in (service.section("lifecycle", "postStart"), *service.each("post_start")):
        yield " ".join(line.value for line in hook.everywhere())


def _has_literal_role(container: Container) -> bool:
    """Return whether the server's only start command has a ``--replicaof`` that cannot vary."""
    commands = find_start_commands(container)
    flag = _find_role_flag(commands[0]) if len(commands) == 1 else None
    if flag is None:
        return False

    is_chosen = any(_is_conditional(span.mark) for span in commands[0].spans)
    return not is_chosen and all(map(is_known, flag.words))


def _is_conditional(mark: Mark) -> bool:
    return mark.gap is not None and mark.gap.is_condition


def _find_role_flag(command: Command) -> Directive | None:
    flags = flag_directives(command.spans[1:])
    return next((flag for flag in reversed(flags) if flag.words[0] in _ROLE_OPTIONS), None)


def _list_role_words(command: Command) -> tuple[str, ...]:
    flag = _find_role_flag(command)
    return flag.words if flag else ()


def _describe_flag(flag: Directive) -> RoleReset:
    settings = Directive((), flag.mark, (flag,))
    return RoleReset(
        cause="flag",
        mark=flag.mark,
        subject=f"--{flag.words[0]}",
        role="replica" if master_line(settings) else "master",
    )


def _check_official_entrypoint(container: Container) -> RoleReset | None:
    """Follow ``docker-entrypoint.sh``, which passes flags or a ``.conf`` file on to the server."""
    if not container.commands:
        return RoleReset("no-file", container.mark)

    command = container.commands[0]
    if command.name == ENTRYPOINT:
        return RoleReset("no-file", command.mark)
    if not command.name.endswith(".conf"):
        return None
    if flag := _find_role_flag(command):
        return _describe_flag(flag)
    return _check_file(container, command, [span.text for span in command.spans])


def _check_bitnami(container: Container) -> RoleReset | None:
    """Follow ``redis_initialize`` in ``libredis.sh`` of Bitnami's 7.0, which runs at each start."""
    variables = container.variables
    extra = variables.get(find_bitnami_variable(container, "REDIS_EXTRA_FLAGS"))
    if extra and (flag := re.search(r"--(?:replicaof|slaveof)\b", extra.value)):
        return RoleReset("flag", extra.mark, flag[0])

    name = posixpath.basename(container.image)
    if container.files.get(f"/opt/bitnami/{name}/mounted-etc/{name}.conf"):
        return RoleReset("overwritten", container.mark, f"/opt/bitnami/{name}/etc/{name}.conf")

    mode = variables.get(find_bitnami_variable(container, "REDIS_REPLICATION_MODE"))
    asks_sentinel = bool(container.setting(find_bitnami_variable(container, "REDIS_SENTINEL_HOST")))
    if mode and mode.value in ("slave", "replica") and not asks_sentinel:
        variable = find_bitnami_variable(container, "REDIS_MASTER_HOST")
        return RoleReset("variable", mode.mark, subject=variable, role="replica")
    return None


def _check_file(container: Container, command: Command, arguments: list[str]) -> RoleReset | None:
    """Check that the server's file, its first argument, can be rewritten and then stays."""
    if not arguments or arguments[0].startswith("-"):
        return RoleReset("no-file", command.mark)
    if not is_known(arguments[0]):
        return None

    path = posixpath.normpath(posixpath.join(command.directory, arguments[0]))
    if mark := next(_list_overwrites(container, path), None):
        return RoleReset("overwritten", mark, path)

    is_in_image_directory = container.image and command.directory == "/"
    if is_in_image_directory and not posixpath.isabs(arguments[0]):
        if not _OFFICIAL_IMAGE.fullmatch(container.image):
            return None
        path = f"{_OFFICIAL_DIRECTORY}{path}"
    return _check_mount(container, path)


def _check_mount(container: Container, path: str) -> RoleReset | None:
    mount = container.find_mount(path)
    if mount is None:
        return None

    is_on_image_volume = container.image and is_below(path, _OFFICIAL_DIRECTORY)
    if is_on_image_volume and mount.target == "/" and not mount.is_temporary:
        return None
    if mount.is_read_only:
        return RoleReset("read-only", mount.mark, path)
    if mount.target == path:
        return RoleReset("mounted-file", mount.mark, path)
    if mount.is_temporary:
        return RoleReset("temporary", mount.mark, path)
    return None


def _list_overwrites(container: Container, path: str) -> Iterator[Mark]:
    """Yield the commands that replace a file at each start, or append a role to it."""
    location = container.locate(path)
    for step in (*container.before, container):
        for write in step.blind_writes:
            has_role_line = any(_ROLE_LINE.match(line.text) for line in write.lines)
            sets_role = has_role_line or not write.appends
            if sets_role and step.locate(write.path) == location:
                yield write.mark


def find_included_role(file: str, settings: Directive) -> RoleReset | None:
    """Return the reset by a ``replicaof`` line in an included file, which Redis never rewrites."""
    line = master_line(settings)
    if line is None or line.mark.source == file:
        return None
    if not file.endswith(".conf") or not line.mark.source.endswith(".conf"):
        return None
    return RoleReset("include", line.mark, subject=line.words[0], role="replica")
