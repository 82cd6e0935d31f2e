"""Read log files in chunks: plain, compressed, or exported from the journal."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import re
import zlib
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.explain.line_parser import parse_line

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

CHUNK_BYTES: Final = 1 << 20
"""The size of one read. A line that spans two chunks can double the memory needed."""

LONGEST_LINE_BYTES: Final = 1 << 20
"""The length at which a line is truncated; no pattern matches that far into a line."""

HEAD_BYTES: Final = 20_000
HEAD_LINES: Final = 50
"""How much of a file is read to distinguish a log from a configuration file."""

_MIN_TIMESTAMPS: Final = 3
"""Heuristic: a file is a log if this many lines have a timestamp, including the first line."""

_COMPRESSED: Final[tuple[tuple[bytes, Callable[[Path], io.BufferedIOBase]], ...]] = (
    (b"\x1f\x8b", gzip.GzipFile),
    (b"\xfd7zXZ\0", lzma.LZMAFile),
    (b"BZh", bz2.BZ2File),
)
_LOG_NAME: Final = re.compile(
    r"(?:\.log|^(?:[bw]tmp|lastlog|faillog|dmesg))(?:[.-][\d-]+)?(?:\.[gx]z)?$"
)
_JOURNAL_EXPORT_PREFIXES: Final = (b"__CURSOR=", b"__REALTIME_TIMESTAMP=")


class UnreadableLog(Exception):
    """Raised for a file that is not a text log; the message says what to do."""


def open_log(path: Path) -> io.BufferedIOBase:
    """Open a log as uncompressed bytes; raises OSError and UnreadableLog."""
    with path.open("rb") as file:
        head = file.read(8)
    if head == b"LPKSHHRH":
        raise UnreadableLog("a binary journal; convert it with journalctl -o export")
    if head.startswith(b"\x28\xb5\x2f\xfd"):
        raise UnreadableLog("compressed with zstd; unpack it first")
    for magic, opener in _COMPRESSED:
        if head.startswith(magic):
            return opener(path)
    return path.open("rb")


def is_log(path: Path) -> bool:
    """Return whether a file is a log, judging by its name or the timestamps in its first lines."""
    if _LOG_NAME.search(path.name) and path.stat().st_size:
        return True
    try:
        with open_log(path) as file:
            head = file.read(HEAD_BYTES)
    except (UnreadableLog, EOFError, lzma.LZMAError):
        return True  # read_logs reports the reason
    if head.lstrip().startswith(_JOURNAL_EXPORT_PREFIXES):
        return True
    lines = [line for line in head.decode(errors="replace").splitlines() if line.strip()][
        :HEAD_LINES
    ]
    timed = [parse_line(line, 0.0) is not None for line in lines]
    # A traceback has a timestamp only in its first line.
    return sum(timed) > len(lines) / 3 or (timed[:1] == [True] and sum(timed) >= _MIN_TIMESTAMPS)


def read_chunks(file: io.BufferedIOBase) -> Iterator[bytes]:
    """Yield whole lines, about a megabyte at a time; stop where an archive is damaged."""
    start = _read(file, CHUNK_BYTES)
    if start.lstrip().startswith(_JOURNAL_EXPORT_PREFIXES):
        yield from _convert_journal_export(start, file)
        return
    if start.startswith((b"\xff\xfe", b"\xfe\xff")):
        text = io.TextIOWrapper(io.BytesIO(start + file.read()), "utf-16", errors="replace")
        yield text.read().encode()
        return
    rest = b""
    while start:
        complete, newline, partial_line = start.rpartition(b"\n")
        if newline:
            yield rest + complete
            rest = partial_line
        elif len(rest) < LONGEST_LINE_BYTES:
            rest += partial_line
        start = _read(file, CHUNK_BYTES)
    if rest:
        yield rest


def _read(file: io.BufferedIOBase, size: int) -> bytes:
    """Read up to ``size`` bytes, stopping without an error where an archive is truncated."""
    parts, missing = [], size
    try:
        while missing > 0 and (part := file.read1(missing)):
            parts.append(part)
            missing -= len(part)
    except (EOFError, OSError, lzma.LZMAError, zlib.error):
        pass
    return b"".join(parts)


def _convert_journal_export(start: bytes, file: io.BufferedIOBase) -> Iterator[bytes]:
    """Convert each entry of `journalctl -o export` to one line of syslog.

    The format is https://systemd.io/JOURNAL_EXPORT_FORMATS/. Binary values are length-prefixed.
    """
    stream = io.BufferedReader(_PrefixedStream(start, file), CHUNK_BYTES)
    entry: dict[bytes, bytes] = {}
    lines: list[bytes] = []
    size = 0
    for line in stream:
        name, equals, value = line.rstrip(b"\n").partition(b"=")
        if equals:
            entry[name] = value
        elif name:
            length = int.from_bytes(stream.read(8), "little")
            entry[name] = stream.read(min(length, LONGEST_LINE_BYTES))
            stream.readline()
        elif entry:
            lines.append(_format_as_syslog(entry))
            size += len(lines[-1])
            entry = {}
            if size > CHUNK_BYTES:
                yield b"\n".join(lines)
                lines, size = [], 0
    yield b"\n".join([*lines, *([_format_as_syslog(entry)] if b"MESSAGE" in entry else [])])


class _PrefixedStream(io.RawIOBase):
    """A stream of bytes that were already read, followed by the rest of the file."""

    def __init__(self, start: bytes, file: io.BufferedIOBase) -> None:
        self._start, self._file = start, file

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: WriteableBuffer) -> int:
        view = memoryview(buffer)
        data = self._start[: len(view)] or _read(self._file, len(view))
        self._start = self._start[len(view) :]
        view[: len(data)] = data
        return len(data)


def _format_as_syslog(entry: dict[bytes, bytes]) -> bytes:
    at_us = int(entry.get(b"__REALTIME_TIMESTAMP", b"0") or 0)
    stamp = datetime.fromtimestamp(at_us / 1e6, UTC).isoformat(timespec="microseconds").encode()
    tag = entry.get(b"SYSLOG_IDENTIFIER") or entry.get(b"_COMM") or b"-"
    pid = entry.get(b"_PID") or entry.get(b"SYSLOG_PID") or b"0"
    text = entry.get(b"MESSAGE", b"").replace(b"\n", b" ")
    return b"%s %s %s[%s]: %s" % (stamp, entry.get(b"_HOSTNAME", b"-"), tag, pid, text)
