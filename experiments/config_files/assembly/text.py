"""Read the text of configuration files.

Names and numbers are ASCII, so a comment in another encoding than UTF-8 does no harm.
"""

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.base.formats.mappings import is_yaml
from sengu.experiments.spec.contents import MAX_BYTES as MAX_YAML_BYTES
from sengu.experiments.spec.contents import is_stream, read_bytes, size_error
from sengu.experiments.spec.errors import SpecError
from sengu.sim.encoding import NUL_CAUSE, decode_text

MAX_BYTES: Final = 10_000_000
_UNPRINTABLE: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x84\x86-\x9f\ufffe\uffff]")
_STREAMS: Final = ContextVar[tuple[str, ...]]("streams", default=())
"""The streams that the user named. Any reader may open a path, and must get no other stream."""


class BinaryFileError(SpecError):
    """A file is not text."""


@contextmanager
def allow_streams(words: Iterable[str]) -> Iterator[None]:
    """Allow reading from the streams, such as standard input, among these command-line arguments.

    A path that is mentioned inside a file is never read as a stream.
    """
    token = _STREAMS.set(tuple(filter(is_stream, words)))
    try:
        yield
    finally:
        _STREAMS.reset(token)


def read_text(path: Path) -> str:
    """Read a file and normalise its newlines. Raises SpecError if that fails."""
    data = read_bytes(path, MAX_BYTES)
    if is_yaml(path.name) and len(data) > MAX_YAML_BYTES and b"\nkind:" not in data:
        raise size_error(str(path), f"the file has {len(data):,} bytes", MAX_YAML_BYTES)

    text = decode_text(data, errors="replace")
    if "\0" in text:
        raise BinaryFileError(str(path), 0, 0, f"{NUL_CAUSE}; save a text file as UTF-8")

    text = text.replace("\r\n", "\n").replace("\r", "\n")
    return _UNPRINTABLE.sub("\ufffd", text)


def read_text_or_empty(file: str | Path) -> str:
    """Return the text of a referenced file, or an empty string if it cannot be read."""
    if not os.path.isfile(file) and str(file) not in _STREAMS.get():
        return ""

    try:
        return read_text(Path(file))
    except SpecError:
        return ""
