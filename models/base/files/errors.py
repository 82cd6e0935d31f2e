"""`SpecError`, the error of an invalid spec, and `Mark`, its position in a file.

A person who mistyped a key needs four things: the file, the line, the column and one sentence.
A `SpecError` holds exactly these and prints as compilers do, so that editors can jump to it.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from sengu.models.base.errors import SenguError
from sengu.models.base.spec.quantities import printable

if TYPE_CHECKING:
    from sengu.models.base.files.gaps import Gap

_SECRETS = re.compile(
    r"(?P<before>(?:[\w.+-]+|//):)[^\s@/'\"]+(?=@)"
    r"|(?P<key>(?:pass(?:word|wd|phrase)?|pwd|secret|token)['\"]?\s*[=:]\s*"
    r"|(?:requirepass|masterauth|auth_pass|auth-pass(?:\s+\S+)?|identified\s+by)\s+"
    # mysql -pPASSWORD
    r"|(?<![\w-])-p(?=[^\s-]))[^\s,;]+",
    re.IGNORECASE,
)


def without_secrets(text: str) -> str:
    """The text with passwords and tokens as `***`, in case it quotes a file given by mistake."""
    return _SECRETS.sub(lambda found: f"{found['before'] or found['key']}***", text)


class SpecError(SenguError):
    """A spec file, or an override of it, cannot be used.

    Attributes:
        file: path as the user gave it, or `--set some.path` for an override.
        line: counted from 1; 0 when the fault is not at a place in a file.
        column: counted from 1; 0 like `line`.
        message: one sentence on one line.
    """

    has_location = True

    def __init__(self, file: str, line: int, column: int, message: str) -> None:
        # Text of the file is quoted in messages, and may hold line breaks or terminal codes.
        message = printable(without_secrets(message)[:500])
        super().__init__(file, line, column, message)
        self.file = file
        self.line = line
        self.column = column
        self.message = message

    def __str__(self) -> str:
        # A URL may stand where a file was expected.
        file = without_secrets(self.file)
        where = f"{file}:{self.line}:{self.column}" if self.line else file
        return f"{where}: {self.message}"


@dataclass(frozen=True, slots=True)
class Mark:
    """A position in a file, with line and column counted from 1; line 0 is an override.

    ``gap`` is set if the line at this position depends on something that was not evaluated.
    """

    source: str
    line: int
    column: int
    gap: Gap | None = field(default=None, compare=False, repr=False)

    def error(self, message: str) -> SpecError:
        """A `SpecError` at this place."""
        return SpecError(self.source, self.line, self.column, message)
