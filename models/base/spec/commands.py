"""Parse the commands that scripts send to programs, such as ``REPLICAOF <host> <port>``."""

import re
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from sengu.sim.suggestions import did_you_mean


class Command(NamedTuple):
    """A command that scripts can send to a program.

    Attributes:
        words: the syntax, with a ``<name>`` placeholder for each argument.
        answer: the handler, which receives the target and the arguments.
        returns: a description of the result, for the documentation.
        acts: whether the command changes any state.
        takes_ns: returns the time that the target needs to reply.
    """

    words: str
    answer: Callable[..., Any]
    returns: str
    acts: bool = False
    takes_ns: Callable[[Any], int] = lambda target: 0


class ServerTarget[S, R](NamedTuple):
    """The server that a command is sent to, and the runbook that can change its role."""

    server: S
    runbook: R

    def require_other_server(self, server: S | None, host: str) -> S:
        """Return ``server``. Raises ValueError unless it is another server of this group."""
        if server is None or server is self.server:
            raise ValueError(f"'{host}' does not run another server of this group")
        return server


class ParsedCommand(NamedTuple):
    """A parsed command with its arguments."""

    command: Command
    arguments: tuple[str, ...]


def parse_command(text: str, table: Sequence[Command], program: str) -> ParsedCommand:
    """Parse a command.

    Raises ValueError if it is not in ``table``. The message suggests supported commands.
    """
    normalised = " ".join(text.split()).rstrip("; ")
    for command in table:
        if match := _pattern(command.words).fullmatch(normalised):
            return ParsedCommand(command, match.groups())
    known = [command.words for command in table]
    hint = did_you_mean(normalised, known) or f"; supported commands: {', '.join(known)}"
    raise ValueError(f"{program} does not support '{normalised[:60]}'{hint}")


@lru_cache(maxsize=256)
def _pattern(words: str) -> re.Pattern[str]:
    """Compile a case-insensitive pattern in which each ``<name>`` matches one argument."""
    parts = re.split(r"<[a-z-]+>", words)
    return re.compile(r"([^\s']+)".join(re.escape(part) for part in parts), re.IGNORECASE)
