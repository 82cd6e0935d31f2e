"""Find the start script that takes a Redis server's role from a Sentinel's reply."""

import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.containers import Container, Frequency
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.files import Span, first_gap
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.programs.redis.start_command import find_start_commands
from sengu.experiments.spec.errors import Mark

SENTINEL_QUERY: Final = re.compile(r"get-(?:master|primary)-addr|sentinel\s+master", re.IGNORECASE)

_MASTER_ADDRESS: Final = re.compile(r"\b(?:replicaof|slaveof)\s+(.*)", re.IGNORECASE)
_MASTER_VARIABLE: Final = re.compile(r"(?:REDIS|VALKEY)_(?:MASTER|PRIMARY)_HOST")
"""The variable from which the entrypoint of Bitnami's images writes ``replicaof``."""


class SentinelQuery(NamedTuple):
    """The command that asks a Sentinel for the master, and how often it runs."""

    mark: Mark
    frequency: Frequency


def list_used_queries(container: Container) -> Iterator[SentinelQuery]:
    """Yield the queries whose reply may decide the server's role, unlike those that only wait."""
    if not _has_variable_role(container):
        return

    for step in (container, *container.before):
        for command in step.commands:
            text = _join((*command.spans, *command.stdin))
            if command.is_output_used and SENTINEL_QUERY.search(text):
                frequency = _find_frequency(step, command)
                if frequency == "each start" and step is not container:
                    frequency = "each pod"
                yield SentinelQuery(command.mark, frequency)


def _has_variable_role(container: Container) -> bool:
    """Return whether the start chooses the server's master at run time."""
    starts = find_start_commands(container)
    if len({_join(command.spans) for command in starts}) != 1:
        return True
    if any(map(_may_be_role_flags, starts[0].spans[1:], starts[0].spans, strict=False)):
        return True

    for step in (*container.before, container):
        lines = [(line,) for text in step.written_files().values() for line in text]
        commands = [(*command.spans, *command.stdin) for command in step.commands]
        if any(map(_names_variable_master, (*lines, *commands))):
            return True

    variables = starts[0].variables.items()
    return any(_MASTER_VARIABLE.fullmatch(name) and not is_known(text) for name, text in variables)


def _may_be_role_flags(argument: Span, previous: Span) -> bool:
    """Return whether an argument is chosen at run time, and is not just the value of a flag."""
    is_chosen = not is_known(argument.text) or argument.mark.gap != previous.mark.gap
    return is_chosen and not previous.text.startswith("--")


def _names_variable_master(spans: Sequence[Span]) -> bool:
    """Return whether a line or command has a ``replicaof`` that is conditional or computed."""
    address = _MASTER_ADDRESS.search(_join(spans))
    if address is None:
        return False
    return not is_known(address[1]) or first_gap(spans) is not None


def _find_frequency(step: Container, query: Command) -> Frequency:
    """Return how often a query runs, given the files whose existence skips it."""
    created = {*step.written_files()}
    for command in step.commands:
        if command.name == "touch":
            paths = (posixpath.join(command.directory, word) for word in command.operands)
            created.update(map(posixpath.normpath, paths))

    frequency: Frequency = "each start"
    for path in created.intersection(query.tested_files):
        mount = step.find_mount(path)
        if mount is None or not mount.is_temporary:
            return "once"
        if mount.target != "/":
            frequency = "each pod"
    return frequency


def _join(spans: Sequence[Span]) -> str:
    return " ".join(span.text for span in spans)
