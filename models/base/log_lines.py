"""Log message patterns: the types behind each system's ``log_lines.py``.

Each system has one table, next to its model. A pattern is written as in the program's source, with
``{word}`` for a one-word value and ``{several words...}`` for a longer one. An event that also
appears in the trace or in timelines has the same name there.

The same table parses real logs and renders simulated ones, so a wrong pattern shows in both.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from functools import cached_property
from string import Formatter
from typing import Any, Literal, NamedTuple
from zlib import crc32

Meaning = Literal[
    # The stages of a failover, in their order.
    "noticed",
    "agreed",
    "elected",
    "promoted",
    "published",
    # The role of a server.
    "leads",
    "follows",
    "steps down",
    "withdrawn",
    # Causes and related events.
    "ordered",
    "killed",
    "refused",
    "crashed",
    "hung",
    "slow disk",
    "full disk",
    "full memory",
    "overloaded",
    "cut off",
    "held back",
    "shuts down",
    "boots",
    "starts",
    "restarts",
    "reloads",
    "found",
    # A timeline event without further meaning.
    "",
]
"""The meaning of a log line for the analysis of an outage."""


class LogLine(NamedTuple):
    """A message pattern: its event name, the text that the program writes, and its meaning.

    Attributes:
        shared_id: identifies the event on all hosts that log it at once, to compare clocks.
        setting: the option that controls the logged behaviour.
        at: the prefix of the trace record that produces this line; empty if it is not simulated.
        suffix, level: the rest of the line and its log level, for simulated logs.
        repeats: whether the program repeats it every ten seconds.
    """

    event: str
    template: str
    means: Meaning = ""
    shared_id: str = ""
    setting: str = ""
    at: str = ""
    suffix: str = ""
    level: str = ""
    repeats: bool = False

    @property
    def literal(self) -> str:
        """The longest fixed part of the pattern, which the scanner searches for."""
        return max((text for text, *_ in Formatter().parse(self.template)), key=len)

    def text(self, values: Mapping[str, str]) -> str:
        """Render the line as the program writes it."""
        return "".join(
            literal + ("" if name is None else str(values[name.removesuffix("...")]))
            for literal, name, *_ in Formatter().parse(self.template + self.suffix)
        )

    def pattern(self) -> re.Pattern[str]:
        """Compile the pattern to a regular expression with a named group for each value."""
        parts = []
        for text, name, *_ in Formatter().parse(self.template):
            parts.append(re.escape(text))
            if name is not None:
                value = ".+?" if name.endswith("...") else r"[^\s,;]+?"
                parts.append(f"(?P<{name.removesuffix('...')}>{value})")
        if self.template.endswith("...}"):
            parts.append("$")
        elif self.template.endswith("}"):
            parts.append(r"(?=[\s,;]|:\s|$)")
        return re.compile("".join(parts))


class Notice(NamedTuple):
    """A condition that a program would log but the trace omits, expressed as a trace record.

    ``record`` is emitted once the condition has lasted ``after_s``, and ``ends`` is emitted when
    the condition clears.
    """

    record: str
    after_s: float = 0.0
    ends: str = ""


class LogContext(NamedTuple):
    """The values needed to render a log line, other than those in the trace event.

    ``group`` is the cluster's name, ``leader`` the host of its master, and ``address_of`` maps a
    host to its address.
    """

    host: str
    group: str
    leader: str
    address_of: Callable[[str], str]

    def member_id(self, host: str) -> str:
        """Return the ID by which etcd members and Sentinels refer to a host."""
        return f"{crc32(host.encode()):08x}{crc32(self.group.encode() + host.encode()):08x}"


Values = Callable[[Mapping[str, str], LogContext], Mapping[str, str]]
"""A function that maps the fields of a trace record to those of a log line."""


class ProgramLog:
    """The log format and message table of one program.

    Attributes:
        tags: its identifiers in syslog and the journal.
        form: a pattern for the prefix (such as a timestamp) that precedes each message. Without
            ``tags`` and ``form``, the lines may appear anywhere in any other program's log.
        known_by: words that distinguish its log from others of the same format.
        child: a program that it starts, whose lines may be mixed with its own.
        begins, ends: the prefix and suffix of each simulated line.
        level: the default log level.
        file: its log file below ``/var/log``; empty if it logs to syslog.
        values: supplies the fields of a simulated line.
        notices: returns the conditions that its model currently observes.
    """

    def __init__(
        self,
        name: str,
        lines: tuple[LogLine, ...],
        tags: tuple[str, ...] = (),
        form: str = "",
        known_by: tuple[str, ...] = (),
        child: ProgramLog | None = None,
        begins: str = "",
        ends: str = "",
        level: str = "INFO",
        file: str = "",
        values: Values = lambda event_fields, context: {},
        notices: Callable[[Any], Iterable[Notice]] | None = None,
    ) -> None:
        self.name, self.lines, self.tags = name, lines, tags
        self.form = re.compile(form) if form else None
        self.known_by, self.child = known_by, child
        self.begins, self.ends, self.level = begins, ends, level
        self.file, self.values, self.notices = file, values, notices

    def head(self, text: str) -> re.Match[str] | None:
        """Match the prefix of a line; return None if it is not in this program's format."""
        return self.form.match(text) if self.form is not None else None

    def lines_at(self, record: str) -> list[LogLine]:
        """Return the lines caused by a trace record, such as ``role role=master``."""
        candidates = self._lines_by_event.get(record.partition(" ")[0], ())
        return [line for line in candidates if f"{record} ".startswith(f"{line.at} ")]

    @cached_property
    def _lines_by_event(self) -> dict[str, list[LogLine]]:
        by_event: dict[str, list[LogLine]] = {}
        for line in self.lines:
            if line.at:
                by_event.setdefault(line.at.partition(" ")[0], []).append(line)
        return by_event

    @cached_property
    def patterns(self) -> tuple[tuple[LogLine, str, re.Pattern[str]], ...]:
        """Each line with its search literal and its regular expression."""
        return tuple((line, line.literal, line.pattern()) for line in self.lines)
