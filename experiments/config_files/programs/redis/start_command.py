"""Read the command line of a Redis server or a Sentinel, and the role that its settings give it."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.containers import ENTRYPOINT, Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import split_arguments
from sengu.experiments.config_files.base.shell.files import Span
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark, SpecError

_WITH_SEVERAL_VALUES: Final = (
    *("save", "bind", "replicaof", "slaveof", "client-output-buffer-limit", "oom-score-adj-values"),
    *("shutdown-on-sigint", "shutdown-on-sigterm", "latency-tracking-info-percentiles"),
)
"""The options whose argument Redis splits at spaces (7.2.4, ``config.c``, ``MULTI_ARG_CONFIG``)."""


def find_start_commands(container: Container, *, sentinel: bool = False) -> list[Command]:
    """Return the commands by which a container starts Redis, or else Sentinel."""
    commands = list(container.find_commands(r"(?:redis|valkey|keydb)-(?:server|sentinel)"))
    if not commands and "redis-stack" in container.image:
        commands = list(_follow_stack_entrypoint(container))
    if not commands and re.search("redis|valkey", container.image):
        commands = list(container.find_commands(rf"{ENTRYPOINT}|run\.sh"))

    return [command for command in commands if _starts_sentinel(command) == sentinel]


def _follow_stack_entrypoint(container: Container) -> Iterator[Command]:
    """Yield the command of Redis Stack's ``entrypoint.sh``, if it appends ``REDIS_ARGS``."""
    flags = container.variables.get("REDIS_ARGS")
    is_replaced = container.commands and not any(container.find_commands(r"entrypoint\.sh"))
    if flags is None or is_replaced:
        return

    file = ["/redis-stack.conf"] if container.files.get("/redis-stack.conf") else []
    words = ["redis-server", *file, "--protected-mode", "no", *flags.value.split()]
    yield Command(tuple(Span(word, flags.mark) for word in words))


def find_bitnami_variable(container: Container, name: str) -> str:
    """Return the spelling of a ``REDIS_`` variable that Bitnami's Redis or Valkey image has set.

    Source: ``valkey-env.sh`` of that image.
    """
    renamed = name.replace("REDIS", "VALKEY")
    spellings = (renamed.replace("MASTER", "PRIMARY"), renamed)
    return next((spelling for spelling in spellings if spelling in container.variables), name)


def _starts_sentinel(command: Command) -> bool:
    return command.name.endswith("sentinel") or "--sentinel" in command.arguments


def command_line_options(container: Container, *, sentinel: bool = False) -> Iterator[Directive]:
    """Yield the options of the last Redis or Sentinel that a container starts."""
    commands = find_start_commands(container, sentinel=sentinel)
    if commands:
        command = commands[-1]
        yield Directive((), command.mark, flag_directives(command.spans[1:]))


def flag_directives(spans: Iterable[Span]) -> tuple[Directive, ...]:
    """Convert flags to the lines of a file.

    Source: redis ``src/server.c``, ``main``: each ``--name`` begins a line, and may include its
    values. Any other argument is one value, such as a password with a space.
    """
    lines: list[Directive] = []
    for word, mark in spans:
        if word.startswith("--"):
            name, *arguments = _split_flag(word[2:], mark)
            lines.append(Directive((name.lower(), *arguments), mark))
        elif lines:
            line = lines[-1]
            is_list = line.words[0] in _WITH_SEVERAL_VALUES or line.words == ("sentinel",)
            arguments = word.split() if is_list and word.strip() else [word]
            lines[-1] = replace(line, words=(*line.words, *arguments))

    return tuple(line for line in lines if line.words != ("sentinel",))


def _split_flag(text: str, mark: Mark) -> list[str]:
    try:
        return split_arguments(text, mark)
    except SpecError:  # a variable that was split at spaces may end within quotes
        return text.split()


def master_line(root: Directive) -> Directive | None:
    """Return the line that makes this server a replica."""
    line = root.last("replicaof") or root.last("slaveof")
    if line is None:
        return None

    master = " ".join(line.words[1:])
    return None if master.lower() == "no one" else line
